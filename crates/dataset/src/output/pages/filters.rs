//! The template filters that write numbers for people.

use runtime::human;

/// Writes a count with its unit, such as `1 sample` or `2,000 samples`.
pub fn counted(count: u64, unit: &str) -> String {
    let ending = if count == 1 { "" } else { "s" };
    format!("{} {unit}{ending}", human::count(count))
}

/// Writes a cost with two decimal places. A small one gets as many as it needs for three significant digits.
pub fn amount(cost: f64) -> String {
    if cost > 0.0 && cost < 1.0 {
        let decimals = (2.0 - cost.log10().floor()) as usize;
        return format!("{cost:.decimals$}");
    }

    let hundredths = (cost * 100.0).round() as u64;
    format!("{}.{:02}", human::count(hundredths / 100), hundredths % 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_separators_and_units() {
        assert_eq!([1, 2_000].map(|count| counted(count, "sample")), ["1 sample", "2,000 samples"]);
        assert_eq!(
            [0.0, 0.000_123_4, 0.5, 1.0, 1_999.999].map(amount),
            ["0.00", "0.000123", "0.500", "1.00", "2,000.00"]
        );
    }
}
