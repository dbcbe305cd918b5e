//! How far a collector is.

use records::SkippedRows;

/// The counts of a collector, with those before its checkpoint.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// The rows that were no items.
    pub skipped: SkippedRows,
    pub(crate) items: u64,
    pub(crate) accepted: u64,
    /// The share of the input's bytes that is in finished files, and their items.
    pub(crate) finished: (f64, u64),
}

impl Progress {
    /// Estimates the number of all items.
    pub fn expected_items(&self, from_sample: u64, max_functions: Option<u64>) -> u64 {
        let (share, items) = self.finished;
        // The first files may be unlike the rest. So their density counts only as much as their share.
        let blended = items as f64 + (1.0 - share) * from_sample as f64;
        let in_input = items as f64 + (1.0 - share) * blended;
        let limit = max_functions.filter(|_| self.accepted > 0);
        let until_limit = limit.map_or(f64::MAX, |max| self.items as f64 * max as f64 / self.accepted as f64);
        (in_input.min(until_limit) as u64).max(self.items)
    }
}

#[cfg(test)]
mod tests {
    use super::Progress;

    #[test]
    fn finished_files_and_the_limit_correct_the_estimate() {
        let start = Progress { items: 100, accepted: 10, ..Progress::default() };
        assert_eq!(
            [start.expected_items(5000, None), start.expected_items(5000, Some(30)), start.expected_items(7, None)],
            [5000, 300, 100]
        );
        assert_eq!(Progress { finished: (0.25, 80), ..start }.expected_items(320, None), 320);
        assert_eq!(Progress { finished: (0.75, 240), ..start }.expected_items(640, None), 340);
    }
}
