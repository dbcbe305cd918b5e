//! Sets up the logs on stderr.

use std::io::IsTerminal;

use tracing::Level;
use tracing_subscriber::{
    EnvFilter, Layer as _, filter::filter_fn, layer::SubscriberExt as _, util::SubscriberInitExt as _,
};

use crate::repeated_errors::{self, ErrorRecorder};

const DEFAULT_FILTER: &str = "info,lapin=off,rustls_platform_verifier=off,lsm_tree=warn,fjall=warn,tk_encode=error";

/// Starts logging: text on a terminal, JSON otherwise. `CASE2CODE_LOG` sets the filter. The default is `info`, without
/// the logs of the AMQP library and the routine logs of the index and the tokenizer.
pub fn init_logs() {
    let filter = std::env::var("CASE2CODE_LOG").unwrap_or_else(|_| DEFAULT_FILTER.into());
    let logs = tracing_subscriber::fmt::layer()
        .with_writer(std::io::stderr)
        // Logging a failed write would panic if nobody reads stderr any more.
        .log_internal_errors(false)
        .with_target(false);
    let logs = if std::io::stderr().is_terminal() { logs.boxed() } else { logs.json().boxed() };

    let errors = ErrorRecorder.with_filter(filter_fn(repeated_errors::should_record).with_max_level_hint(Level::WARN));

    // This fails if logging was started before, which happens in tests.
    let _ = tracing_subscriber::registry().with(logs.with_filter(EnvFilter::new(filter))).with(errors).try_init();
}
