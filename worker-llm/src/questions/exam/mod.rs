//! The test of `--review auto`: the model reviews functions whose faults are known. A weak model would reject good
//! functions and keep bad ones, and so make a dataset worse.

mod cases;
mod grade;

use std::time::Duration;

use futures_util::{StreamExt as _, future::join_all, stream::FuturesUnordered};
use queue::stage::StageError;

use self::cases::{CASES, ExamCase, Mistake};
pub use self::grade::Grade;
use crate::model::ModelWriter;

/// A model still passes if it misjudges this many of the bad functions. It must be right about every good function.
const MAX_MISJUDGED_FUNCTIONS: usize = 1;

// A *chance* is one run of the test. The two seeds are far apart, because a conversation adds 1 for each further
// request.
const SEED_OF_FIRST_CHANCE: u64 = 1;
const SEED_OF_SECOND_CHANCE: u64 = 101;

/// How long to wait for outstanding answers once the result is certain. They are paid for, and should be counted.
const LAST_ANSWERS_TIME: Duration = Duration::from_secs(10);

/// Tests the model. If it fails, it gets a second chance, because a good model slips now and then.
pub async fn take(model: &ModelWriter) -> Result<Grade, StageError> {
    match take_once(model, SEED_OF_FIRST_CHANCE).await {
        Ok(grade) if !grade.has_passed => take_once(model, SEED_OF_SECOND_CHANCE).await,
        Err(StageError::Deferred) => {
            // The requests wait for a batch. Those of the second chance go into the same batch, which saves a round.
            let _ = take_once(model, SEED_OF_SECOND_CHANCE).await;
            Err(StageError::Deferred)
        }
        result => result,
    }
}

/// Gives the model one chance. If it fails on the first function, it is asked no more.
async fn take_once(model: &ModelWriter, seed: u64) -> Result<Grade, StageError> {
    let [first_case, other_cases @ ..] = &CASES;

    let first_result = first_case.find_mistake(model, seed).await;
    if matches!(first_result, Err(StageError::Deferred)) {
        // The request waits for the provider's batch API. Adding the other cases now avoids waiting for a second batch.
        join_all(other_cases.iter().map(|case| case.find_mistake(model, seed))).await;
    }
    if let Some(Mistake { cause, phrase }) = first_result? {
        return Ok(Grade { has_passed: false, explanation: phrase, cause: Some(cause) });
    }

    let scorecard = review_all_at_once(other_cases, model, seed).await?;
    Ok(scorecard.into_grade())
}

/// Lets the model review all `cases` at the same time, until it is certain whether the model has passed.
async fn review_all_at_once(cases: &[ExamCase], model: &ModelWriter, seed: u64) -> Result<Scorecard, StageError> {
    let review =
        async |(position, case): (usize, &ExamCase)| (position, case.find_mistake_patiently(model, seed).await);
    let mut reviews: FuturesUnordered<_> = cases.iter().enumerate().map(review).collect();

    let mut scorecard = Scorecard::default();
    let mut last_error = None;
    while scorecard.has_passed().is_none()
        && let Some((position, result)) = reviews.next().await
    {
        match result {
            Ok(mistake) => scorecard.note(position, mistake),
            // The other requests may be paid for already, so they go on.
            Err(error) => last_error = Some(error),
        }
    }
    if scorecard.has_passed().is_none()
        && let Some(error) = last_error
    {
        return Err(error);
    }

    let note_last_answers = async {
        while let Some((position, result)) = reviews.next().await {
            if let Ok(mistake) = result {
                scorecard.note(position, mistake);
            }
        }
    };
    let _ = tokio::time::timeout(LAST_ANSWERS_TIME, note_last_answers).await;
    Ok(scorecard)
}

/// How the model has reviewed one function.
#[derive(Default)]
enum ReviewScore {
    /// The review has not come yet.
    #[default]
    Missing,
    Right,
    Wrong(Mistake),
}

/// The scores of all functions after the first. The model has reviewed the first one rightly.
#[derive(Default)]
struct Scorecard {
    scores: [ReviewScore; CASES.len() - 1],
}

impl Scorecard {
    fn note(&mut self, position: usize, mistake: Option<Mistake>) {
        self.scores[position] = mistake.map_or(ReviewScore::Right, ReviewScore::Wrong);
    }

    /// Whether the model has passed. `None` while the missing reviews could change that.
    fn has_passed(&self) -> Option<bool> {
        let passes_at_best = self.passes(|score| matches!(score, ReviewScore::Wrong(_)));
        let passes_at_worst = self.passes(|score| matches!(score, ReviewScore::Wrong(_) | ReviewScore::Missing));
        if passes_at_best == passes_at_worst { Some(passes_at_best) } else { None }
    }

    fn passes(&self, counts_as_wrong: impl Fn(&ReviewScore) -> bool) -> bool {
        let mut misjudged_count = 0;
        for (case, score) in CASES[1..].iter().zip(&self.scores) {
            if counts_as_wrong(score) {
                if case.is_good {
                    return false;
                }
                misjudged_count += 1;
            }
        }
        misjudged_count <= MAX_MISJUDGED_FUNCTIONS
    }

    fn into_grade(self) -> Grade {
        let has_passed = self.has_passed() == Some(true);

        // The first function has no entry in `scores`, and was reviewed rightly.
        let mut right_count = 1;
        let mut mistakes = Vec::new();
        for score in self.scores {
            match score {
                ReviewScore::Missing => {}
                ReviewScore::Right => right_count += 1,
                ReviewScore::Wrong(mistake) => mistakes.push(mistake),
            }
        }
        let reviewed_count = right_count + mistakes.len();
        let cause = mistakes.iter().map(|mistake| mistake.cause).max();

        let mut phrases =
            vec![format!("it judges {right_count} of {reviewed_count} functions with known faults rightly")];
        phrases.extend(mistakes.into_iter().map(|mistake| mistake.phrase));
        Grade { has_passed, explanation: phrases.join("; "), cause }
    }
}

#[cfg(test)]
mod tests {
    use super::{grade::MistakeCause, *};

    #[test]
    fn the_result_is_known_once_no_missing_review_can_change_it() {
        // Each letter is a review: right, wrong or missing. Only the third is of a good function.
        let cases = [
            ("?????", None),
            ("??w??", Some(false)),
            ("?w?w?", Some(false)),
            ("rwrr?", None),
            ("rr?rr", None),
            ("rrr?r", Some(true)),
            ("rrrwr", Some(true)),
        ];
        assert_eq!(CASES.map(|case| case.is_good), [true, false, false, true, false, false]);
        for (letters, expected) in cases {
            let mut scorecard = Scorecard::default();
            for (score, letter) in scorecard.scores.iter_mut().zip(letters.chars()) {
                *score = match letter {
                    'r' => ReviewScore::Right,
                    'w' => ReviewScore::Wrong(Mistake { cause: MistakeCause::Judgement, phrase: String::new() }),
                    _ => ReviewScore::Missing,
                };
            }
            assert_eq!(scorecard.has_passed(), expected, "{letters}");
        }
    }
}
