//! Writes times and counts for people.

use std::time::Duration;

use indicatif::HumanCount;

/// Writes a time in whole seconds, such as `1h 30m 5s`.
pub fn duration(time: Duration) -> String {
    humantime::format_duration(Duration::from_secs(time.as_secs())).to_string()
}

/// Like [`duration`], for a number of seconds. A negative or infinite one counts as 0.
pub fn seconds(seconds: f64) -> String {
    duration(Duration::try_from_secs_f64(seconds.round()).unwrap_or_default())
}

/// Writes a count with thousands separators, such as `1,234,567`.
pub fn count(count: u64) -> String {
    HumanCount(count).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_units_and_counts_have_separators() {
        assert_eq!([0.04, 59.7, 4_000.0, -1.0, f64::NAN].map(seconds), ["0s", "1m", "1h 6m 40s", "0s", "0s"]);
        assert_eq!([0, 999, 1_000, 100_000_000].map(count), ["0", "999", "1,000", "100,000,000"]);
    }
}
