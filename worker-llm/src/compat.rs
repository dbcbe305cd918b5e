//! Reads what older releases have stored.

use records::review::Judgements;
use serde::{Deserialize, Deserializer};

use crate::grade::Grade;

/// A [`Grade`] in any format. Before format 13, a model passed or failed the review test as a whole.
#[derive(Deserialize)]
struct StoredGrade {
    model: Option<String>,
    untrusted: Option<Judgements>,
    has_passed: Option<bool>,
    explanation: String,
    #[serde(default)]
    is_cut_off: bool,
}

impl<'de> Deserialize<'de> for Grade {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let StoredGrade { model, untrusted, has_passed, explanation, is_cut_off } =
            StoredGrade::deserialize(deserializer)?;

        let of_whole_test = if has_passed == Some(true) { Judgements::default() } else { Judgements::ALL };
        Ok(Self { model, untrusted: untrusted.unwrap_or(of_whole_test), explanation, is_cut_off })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grade_of_the_whole_test_holds_for_every_judgement() -> serde_json::Result<()> {
        let untrusted = |json| serde_json::from_str::<Grade>(json).map(|grade| grade.untrusted);
        assert!(untrusted(r#"{"has_passed": true, "explanation": ""}"#)?.is_empty());
        assert_eq!(untrusted(r#"{"has_passed": false, "explanation": "", "cause": "judgement"}"#)?, Judgements::ALL);
        Ok(())
    }
}
