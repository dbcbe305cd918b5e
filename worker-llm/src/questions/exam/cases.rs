//! The functions of the review test, and the grading of the answers about each. `cases.toml` has the functions.

use std::sync::LazyLock;

use config::{Config, File, FileFormat};
use records::{
    reason::Reason,
    review::{Judgement, Judgements, Listing},
};
use serde::Deserialize;

use crate::opinion::Answers;

/// The choice of calls still counts as right if it drops this many good ones.
const MAX_WRONGLY_DROPPED: usize = 1;

/// This character marks a call that must be dropped.
const UNREALISTIC: char = '!';

pub(super) static CASES: LazyLock<Vec<ExamCase>> = LazyLock::new(|| {
    let file = File::from_str(include_str!("cases.toml"), FileFormat::Toml);
    let cases = Config::builder().add_source(file).build().and_then(|cases| cases.get("function"));
    cases.expect("a test reads this file")
});

/// A function for which the right answers are known.
#[derive(Deserialize)]
pub(super) struct ExamCase {
    pub name: String,
    program: String,
    /// The calls with their results, one on each line.
    calls: String,
    /// `None` for a good function.
    fault: Option<Reason>,
    /// `None` if the name may be judged either way.
    has_telling_name: Option<bool>,
}

impl ExamCase {
    /// The function and its calls, as the model sees them.
    pub fn listing(&self) -> Listing {
        let calls = self.calls.lines().map(|call| call.trim_start_matches(UNREALISTIC).to_owned());
        Listing {
            program: self.program.trim_end().to_owned(),
            calls: calls.enumerate().collect(),
            long_calls: Vec::new(),
        }
    }

    /// Whether the model has made a judgement rightly. A missing answer is wrong. Returns `None` if this function does not
    /// count for the judgement.
    pub fn is_judged_rightly(&self, judgement: Judgement, answers: &Answers) -> Option<bool> {
        let expected = match judgement {
            Judgement::Realistic if self.fault.is_none() => {
                return Some(answers.kept.as_ref().is_some_and(|kept| self.keeps_right_calls(kept)));
            }
            Judgement::Name => self.has_telling_name?,
            _ if self.fault.is_none() => false,
            _ if self.fault == judgement.fault() => true,
            _ => return None,
        };
        Some(answers.objects(judgement) == Some(expected))
    }

    /// The judgements for which this function counts.
    pub fn graded(&self) -> Judgements {
        let counts = |judgement: &Judgement| self.is_judged_rightly(*judgement, &Answers::default()).is_some();
        Judgements::ALL.iter().filter(counts).fold(Judgements::default(), Judgements::with)
    }

    fn keeps_right_calls(&self, kept: &[usize]) -> bool {
        let (unrealistic, good): (Vec<_>, Vec<_>) =
            self.calls.lines().enumerate().partition(|(_, call)| call.starts_with(UNREALISTIC));
        let count_kept = |calls: &[(usize, &str)]| calls.iter().filter(|(index, _)| kept.contains(index)).count();

        count_kept(&unrealistic) == 0 && good.len() - count_kept(&good) <= MAX_WRONGLY_DROPPED
    }
}

#[cfg(test)]
mod tests {
    use records::review::Judgements;

    use super::{super::MAX_MISTAKES, *};
    use crate::opinion;

    #[test]
    fn no_constant_answer_passes_a_judgement() {
        for (word, drop) in [("yes", "all"), ("no", "none")] {
            let text = format!("buggy: {word}\ntrivial: {word}\nnot_inferable: {word}\nmask: {word}\ndrop: {drop}");
            for judgement in Judgements::ALL.iter() {
                let is_wrong = |case: &&ExamCase| {
                    case.is_judged_rightly(judgement, &opinion::read(&text, &case.listing())) == Some(false)
                };
                assert!(CASES.iter().filter(is_wrong).count() > MAX_MISTAKES, "{word} passes {judgement:?}");
            }
        }
    }
}
