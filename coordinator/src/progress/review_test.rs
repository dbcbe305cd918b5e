//! Shows the progress of the review test. This is needed where the test comes before the run has its own progress line.

use std::time::Duration;

use llm::{batch::TEST_STEP, budget::Budget};
use runtime::progress::ProgressDisplay;

const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

/// Waits for `test`, and meanwhile shows how many of its answers `budget` has counted.
pub async fn with_progress<T>(budget: &Budget, test: impl Future<Output = T>) -> T {
    let answers = || budget.total().steps.get(TEST_STEP).map_or(0, |step| step.answers);
    let answers_before = answers();

    let mut progress = ProgressDisplay::start("answers in the review test");
    progress.waits_for(Some("the model"));

    tokio::pin!(test);
    loop {
        progress.update(answers().saturating_sub(answers_before), None, String::new());
        if let Ok(result) = tokio::time::timeout(REDRAW_INTERVAL, &mut test).await {
            return result;
        }
    }
}
