//! Notices the errors that a process logs again and again, so that `case2code status` can show them.

use std::{
    collections::HashMap,
    fmt::{Debug, Write as _},
    sync::LazyLock,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use tracing::{Event, Level, Metadata, Subscriber, callsite::Identifier, field::Field};
use tracing_subscriber::layer::{Context, Layer};

/// After a longer pause, an error counts as new. `LogThrottle` lets a repeated error through only every 30 s, so this
/// must be well above that time.
const MAX_PAUSE: Duration = Duration::from_secs(75);
/// An error counts as repeated once it has gone on for this long.
const MIN_DURATION: Duration = Duration::from_secs(2);
const MAX_TEXT_BYTES: usize = 1000;

/// The history of each statement in the source that has logged an error.
static LOGGED: LazyLock<Mutex<HashMap<Identifier, ErrorHistory>>> = LazyLock::new(Mutex::default);

/// What one statement in the source has logged.
struct ErrorHistory {
    /// The latest message, with its fields.
    text: String,
    first: Instant,
    last: Instant,
    /// The time between the last two messages.
    pause: Duration,
}

impl ErrorHistory {
    /// Whether the error is still occurring: it has been repeated for some time, and the time since its last message
    /// is not much longer than the gap between its last two messages.
    fn goes_on(&self, now: Instant) -> bool {
        let has_lasted = self.last - self.first >= MIN_DURATION;
        let is_recent = now - self.last < MIN_DURATION + 2 * self.pause;
        has_lasted && is_recent
    }
}

/// The latest text of each error that is still occurring, with its fields.
pub fn current() -> Vec<String> {
    let mut texts = Vec::new();
    for history in LOGGED.lock().values() {
        if history.goes_on(Instant::now()) {
            texts.push(history.text.clone());
        }
    }

    texts.sort();
    texts
}

/// Forgets the error with this message at once, because it is known to be over.
pub fn end(message: &str) {
    LOGGED.lock().retain(|_, history| !history.text.starts_with(message));
}

/// Whether a log event is recorded. Errors are, and so are warnings that have the field `error`. The events of the AMQP
/// library lapin are not.
pub(crate) fn should_record(metadata: &Metadata<'_>) -> bool {
    let is_error = *metadata.level() == Level::ERROR;
    let is_warning_about_error = *metadata.level() == Level::WARN && metadata.fields().field("error").is_some();
    (is_error || is_warning_about_error) && !metadata.target().starts_with("lapin")
}

/// The layer of the log that records the errors.
pub(crate) struct ErrorRecorder;

impl<S: Subscriber> Layer<S> for ErrorRecorder {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let now = Instant::now();
        let metadata = event.metadata();
        let mut history = ErrorHistory { text: text_of(event), first: now, last: now, pause: Duration::ZERO };

        let mut logged = LOGGED.lock();
        if let Some(earlier) = logged.remove(&metadata.callsite())
            && now - earlier.last < MAX_PAUSE
        {
            history.first = earlier.first;
            history.pause = now - earlier.last;
        }
        logged.insert(metadata.callsite(), history);
    }
}

/// The message of an event, followed by its other fields.
fn text_of(event: &Event<'_>) -> String {
    let mut text = String::new();
    event.record(&mut |field: &Field, value: &dyn Debug| match field.name() {
        "message" => text.insert_str(0, &format!("{value:?}")),
        name => _ = write!(text, "; {name}: {value:?}"),
    });

    text.truncate(text.floor_char_boundary(MAX_TEXT_BYTES));
    text
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use tracing_subscriber::layer::SubscriberExt as _;

    use super::{ErrorHistory, ErrorRecorder, LOGGED, end};

    #[test]
    fn only_the_error_that_is_over_is_forgotten() {
        tracing::subscriber::with_default(tracing_subscriber::registry().with(ErrorRecorder), || {
            tracing::warn!(error = "refused", "no broker");
            tracing::warn!(error = "full", "no disk");
        });
        end("no broker");
        let is_known = |start: &str| LOGGED.lock().values().any(|history| history.text.starts_with(start));
        assert!(is_known("no disk") && !is_known("no broker"));
    }

    #[test]
    fn an_error_counts_while_it_keeps_its_pace() {
        let first = Instant::now();
        let at = |seconds| first + Duration::from_secs(seconds);
        let goes_on = |last, pause, now| {
            ErrorHistory { text: String::new(), first, last: at(last), pause: Duration::from_secs(pause) }
                .goes_on(at(now))
        };
        assert!(goes_on(10, 1, 12) && goes_on(30, 30, 80));
        assert!(!goes_on(0, 0, 0) && !goes_on(10, 1, 15));
    }
}
