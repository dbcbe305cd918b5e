//! Shows the progress of a review test that comes before the run's own progress line.

use std::time::Duration;

use llm::{batch::TEST_STEP, budget::Budget};
use runtime::progress::Progress;

const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

/// Waits for the test, and counts its answers meanwhile.
pub async fn shown<T>(budget: &Budget, test: impl Future<Output = T>) -> T {
    let answers = || budget.total().steps.get(TEST_STEP).map_or(0, |step| step.answers);
    let answers_before = answers();
    let mut progress = Progress::start("answers in the review test");
    progress.waits_for(Some("the model"));

    tokio::pin!(test);
    loop {
        progress.update(answers().saturating_sub(answers_before), None, String::new());
        if let Ok(result) = tokio::time::timeout(REDRAW_INTERVAL, &mut test).await {
            return result;
        }
    }
}
