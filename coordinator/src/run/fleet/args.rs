//! The flags of `run --fleet`.

use std::path::Path;

use clap::Args;
use queue::rabbitmq::BrokerSettings;
use runtime::error::Failure;

use super::cursor::Cursor;
use crate::{destination::remote::Remote, identity::derive_run_id, part::Part};

#[derive(Debug, Args)]
#[command(next_help_heading = "On a fleet")]
pub struct FleetArgs {
    /// Let the standing workers at --amqp-url do the work. They bring the LLM servers and the sandboxes
    #[arg(long)]
    fleet: bool,
    /// URL of the broker with user, password and virtual host: amqp://user:password@host:5672/%2f, or amqps:// for TLS.
    /// Separate the nodes of a cluster by commas
    #[arg(long, env = "AMQP_URL", hide_env_values = true, default_value = "amqp://127.0.0.1:5672/%2f")]
    amqp_url: String,
    // With the id `run`, a shared settings file would give all runs one name.
    /// Name of the run in `status` and in metrics [default: the last name in --out, and a hash of its path]
    #[arg(id = "run_name", long = "run", value_name = "NAME")]
    name: Option<String>,
    /// Seconds to wait at the start for the broker, for workers that can serve the run, and for its earlier coordinator to end
    #[arg(long, default_value_t = 30)]
    startup_wait: u64,
}

impl FleetArgs {
    /// The broker and the names of the queues. `None` without `--fleet`. `folder` has the state of the run.
    pub fn broker(&self, out: &Path, folder: &Path, part: Part) -> Result<Option<BrokerSettings>, Failure> {
        if !self.fleet {
            return Ok(None);
        }
        let name = self.name.clone().or_else(|| Cursor::saved_name(folder)).map_or_else(|| name_of(out), Ok)?;
        let whole = BrokerSettings::new(self.amqp_url.clone(), &name, self.startup_wait);
        whole.run_name()?;
        Ok(Some(BrokerSettings {
            parts: part.count as u32,
            part: Some(part.number as u32),
            waits_for_lock: true,
            ..whole
        }))
    }
}

/// The same output always has the same name. So a run that starts anew takes over the queues of the deleted one.
pub(super) fn name_of(out: &Path) -> Result<String, Failure> {
    let url = Remote::new(out)?.url();
    let url = url.trim_end_matches('/');
    let last_name = url.rsplit('/').next().unwrap_or_default();
    let plain = last_name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    Ok(format!("{plain:.40}-{:.6}", derive_run_id(url).0).trim_start_matches('-').to_owned())
}
