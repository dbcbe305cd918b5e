//! Notices the errors that a process logs again and again, so that `case2code status` can show them.

use std::{
    collections::HashMap,
    fmt::{Debug, Write as _},
    sync::LazyLock,
    time::{Duration, Instant},
};

use parking_lot::{Mutex, MutexGuard};
use tracing::{Event, Level, Metadata, Subscriber, callsite::Identifier, field::Field};
use tracing_subscriber::layer::{Context, Layer};

/// Throttled messages come every 30 s. After a longer pause, a message counts as new.
const MAX_PAUSE: Duration = Duration::from_secs(75);
/// An error must go on for this long. It is over when it stays away for this long and twice its last pause.
const MIN_DURATION: Duration = Duration::from_secs(2);
const MAX_TEXT_BYTES: usize = 1000;

static LOGGED: LazyLock<Mutex<HashMap<Identifier, Series>>> = LazyLock::new(Mutex::default);

/// The messages of one line of the source.
struct Series {
    text: String,
    is_error: bool,
    first: Instant,
    last: Instant,
    pause: Duration,
}

impl Series {
    fn goes_on(&self, now: Instant) -> bool {
        self.last - self.first >= MIN_DURATION && now - self.last < MIN_DURATION + 2 * self.pause
    }
}

fn logged() -> MutexGuard<'static, HashMap<Identifier, Series>> {
    LOGGED.lock()
}

/// The latest text of each error that goes on, with its fields.
pub fn current() -> Vec<String> {
    let mut texts: Vec<String> =
        logged().values().filter(|it| it.goes_on(Instant::now())).map(|it| it.text.clone()).collect();
    texts.sort();
    texts
}

/// Forgets the error with this message at once, because it is known to be over.
pub fn end(message: &str) {
    logged().retain(|_, series| !series.text.starts_with(message));
}

/// Whether one of them is logged as an error, and not only as a warning.
pub fn is_failing() -> bool {
    logged().values().any(|series| series.is_error && series.goes_on(Instant::now()))
}

/// Errors count, and so do warnings that have the field `error`. Those of libraries do not.
pub(crate) fn counts(metadata: &Metadata<'_>) -> bool {
    let is_warning = *metadata.level() == Level::WARN && metadata.fields().field("error").is_some();
    (is_warning || *metadata.level() == Level::ERROR) && !metadata.target().starts_with("lapin")
}

/// The layer of the log that records them.
pub(crate) struct Recorder;

impl<S: Subscriber> Layer<S> for Recorder {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let (mut text, now) = (String::new(), Instant::now());
        event.record(&mut |field: &Field, value: &dyn Debug| match field.name() {
            "message" => text.insert_str(0, &format!("{value:?}")),
            name => _ = write!(text, "; {name}: {value:?}"),
        });
        text.truncate(text.floor_char_boundary(MAX_TEXT_BYTES));
        let (mut logged, metadata) = (logged(), event.metadata());
        let earlier = logged.remove(&metadata.callsite()).filter(|series| now - series.last < MAX_PAUSE);
        let (first, pause) = earlier.map_or((now, Duration::ZERO), |series| (series.first, now - series.last));
        logged.insert(
            metadata.callsite(),
            Series { text, is_error: *metadata.level() == Level::ERROR, first, last: now, pause },
        );
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use tracing_subscriber::layer::SubscriberExt as _;

    use super::{Recorder, Series, end, logged};

    #[test]
    fn only_the_error_that_is_over_is_forgotten() {
        tracing::subscriber::with_default(tracing_subscriber::registry().with(Recorder), || {
            tracing::warn!(error = "refused", "no broker");
            tracing::warn!(error = "full", "no disk");
        });
        end("no broker");
        let is_known = |start: &str| logged().values().any(|series| series.text.starts_with(start));
        assert!(is_known("no disk") && !is_known("no broker"));
    }

    #[test]
    fn an_error_counts_while_it_keeps_its_pace() {
        let first = Instant::now();
        let at = |seconds| first + Duration::from_secs(seconds);
        let goes_on = |last, pause, now| {
            Series { text: String::new(), is_error: true, first, last: at(last), pause: Duration::from_secs(pause) }
                .goes_on(at(now))
        };
        assert!(goes_on(10, 1, 12) && goes_on(30, 30, 80));
        assert!(!goes_on(0, 0, 0) && !goes_on(10, 1, 15));
    }
}
