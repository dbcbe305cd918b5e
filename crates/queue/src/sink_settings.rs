//! The settings of a run's sink, for workers with `--run` whose results depend on them.

use tokio::sync::watch;

use crate::statement::Settings;

/// What the sink has stated last. `None` while no unfinished sink was heard. Clones share it.
pub type SinkSettings = watch::Sender<Option<Settings>>;
