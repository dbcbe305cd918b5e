//! Estimates how many functions a run will have.

/// What the collector has found for a run or its part, including the work of earlier processes.
#[derive(Clone, Copy, Debug, Default)]
pub struct CollectedCounts {
    /// The number of functions that the collector has accepted.
    pub functions: u64,
    /// The number of all items: the functions, and what the collector has rejected.
    pub items: u64,
    /// Whether the collector has read the whole input.
    pub is_complete: bool,
}

impl CollectedCounts {
    /// Estimates the number of all functions, assuming that the rest of the input has the same share of them. `None` if no
    /// function is found yet, or if `expected_items` is below the items that are found already.
    pub fn expected_functions(self, expected_items: u64) -> Option<u64> {
        if self.is_complete {
            return Some(self.functions);
        }

        let factor = expected_items as f64 / self.items as f64;
        if self.functions > 0 && factor >= 1.0 { Some((self.functions as f64 * factor) as u64) } else { None }
    }
}
