//! The template filters that write numbers for people.

/// Writes a count with thousands separators, such as `1,234,567`.
pub fn number(count: u64) -> String {
    let mut text = count.to_string();
    for position in (1..text.len()).rev().skip(2).step_by(3) {
        text.insert(position, ',');
    }
    text
}

/// Writes a count with its unit, such as `1 sample` or `2,000 samples`.
pub fn counted(count: u64, unit: &str) -> String {
    let ending = if count == 1 { "" } else { "s" };
    format!("{} {unit}{ending}", number(count))
}

/// Writes a cost with two decimal places. A small one gets as many as it needs for three significant digits.
pub fn amount(cost: f64) -> String {
    if cost > 0.0 && cost < 1.0 {
        let decimals = (2.0 - cost.log10().floor()) as usize;
        return format!("{cost:.decimals$}");
    }

    let hundredths = (cost * 100.0).round() as u64;
    format!("{}.{:02}", number(hundredths / 100), hundredths % 100)
}

/// Writes a time in its two largest units, such as `3 h 20 min`.
pub fn duration(seconds: f64) -> String {
    let whole_seconds = seconds.round() as u64;
    let minutes = whole_seconds / 60;
    let hours = minutes / 60;

    match (hours / 24, hours, minutes) {
        (0, 0, 0) => format!("{seconds:.1} s"),
        (0, 0, _) => format!("{minutes} min {} s", whole_seconds % 60),
        (0, _, _) => format!("{hours} h {} min", minutes % 60),
        (days, _, _) => format!("{days} d {} h", hours % 24),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_separators_and_units() {
        assert_eq!([0, 999, 1_000, 123_456, 100_000_000].map(number), ["0", "999", "1,000", "123,456", "100,000,000"]);
        assert_eq!([1, 2_000].map(|count| counted(count, "sample")), ["1 sample", "2,000 samples"]);
        assert_eq!(
            [0.0, 0.000_123_4, 0.5, 1.0, 1_999.999].map(amount),
            ["0.00", "0.000123", "0.500", "1.00", "2,000.00"]
        );
        assert_eq!([0.04, 59.7, 4_000.0, 1e6].map(duration), ["0.0 s", "1 min 0 s", "1 h 6 min", "11 d 13 h"]);
    }
}
