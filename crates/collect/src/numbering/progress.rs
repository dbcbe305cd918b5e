//! Says how far a collector is, and estimates how many items it will find in all.

use records::SkippedRows;

/// The counts of a collector. They include what came before the checkpoint at which it started.
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// The rows that were skipped, and gave no item.
    pub skipped: SkippedRows,
    pub(crate) items: u64,
    /// How many of the items are accepted functions.
    pub(crate) accepted: u64,
    /// Whether `--max-functions` has ended the collecting.
    pub is_at_limit: bool,
    pub(crate) finished_files: FinishedFiles,
}

/// The input files that have been read to their end.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FinishedFiles {
    /// Their share of the input's bytes, from 0 to 1.
    pub share: f64,
    pub items: u64,
}

impl Progress {
    /// Estimates the number of all items. `from_sample` is the estimate that was made before the run started.
    pub fn expected_items(&self, from_sample: u64, max_functions: Option<u64>) -> u64 {
        let finished_items = self.finished_files.items as f64;
        let remaining_share = 1.0 - self.finished_files.share;

        // The finished files may be unlike the rest. So what they show is mixed with `from_sample`, and weighs only as
        // much as their share. This corrected estimate of the whole input is then used for the remaining share.
        let corrected_estimate = finished_items + remaining_share * from_sample as f64;
        let items_in_input = finished_items + remaining_share * corrected_estimate;

        let items_until_limit = match max_functions {
            Some(max) if self.accepted > 0 => self.items as f64 * max as f64 / self.accepted as f64,
            _ => f64::MAX,
        };
        (items_in_input.min(items_until_limit) as u64).max(self.items)
    }
}

#[cfg(test)]
mod tests {
    use super::{FinishedFiles, Progress};

    #[test]
    fn finished_files_and_the_limit_correct_the_estimate() {
        let start = Progress { items: 100, accepted: 10, ..Progress::default() };
        assert_eq!(
            [start.expected_items(5000, None), start.expected_items(5000, Some(30)), start.expected_items(7, None)],
            [5000, 300, 100]
        );
        assert_eq!(
            Progress { finished_files: FinishedFiles { share: 0.25, items: 80 }, ..start }.expected_items(320, None),
            320
        );
        assert_eq!(
            Progress { finished_files: FinishedFiles { share: 0.75, items: 240 }, ..start }.expected_items(640, None),
            340
        );
    }
}
