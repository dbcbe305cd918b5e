//! The flags of `run --fleet`.

use clap::Args;
use queue::rabbitmq::BrokerSettings;
use runtime::error::Failure;
use store::part::Part;

#[derive(Debug, Args)]
#[command(next_help_heading = "On a fleet")]
pub struct FleetArgs {
    /// Send the work to the workers at --amqp-url. They have the LLM servers and the sandboxes
    #[arg(long)]
    pub fleet: bool,
    /// URL of the broker with user, password and virtual host: amqp://user:password@host:5672/%2f, or amqps:// for TLS.
    /// Separate the nodes of a cluster by commas
    #[arg(long, env = "AMQP_URL", hide_env_values = true, default_value = "amqp://127.0.0.1:5672/%2f")]
    amqp_url: String,
    // The id is not `run`, because the key `run` of a settings file, which `status` reads, would then give all runs one name.
    /// Name of the run in `status` and in metrics [default: the last name in --out, and the run's random id]
    #[arg(id = "run_name", long = "run", value_name = "NAME")]
    pub name: Option<String>,
    /// Seconds to wait at the start for the broker, for workers that can serve the run, and for its earlier coordinator to end
    #[arg(long, default_value_t = 30)]
    pub startup_wait: u64,
}

impl FleetArgs {
    /// The settings for the broker and the queues of `part` of the run called `name`.
    pub fn broker(&self, name: &str, part: Part) -> BrokerSettings {
        let whole_run = BrokerSettings::new(self.amqp_url.clone(), name, self.startup_wait);
        BrokerSettings { parts: part.count as u32, part: Some(part.number as u32), ..whole_run }
    }

    /// The prefix of the names of the part's queues. `None` unless the command has both `--fleet` and `--run`.
    pub fn chosen_part_name(&self, part: Part) -> Result<Option<String>, Failure> {
        match &self.name {
            Some(name) if self.fleet => Ok(Some(self.broker(name, part).part_name()?)),
            _ => Ok(None),
        }
    }
}
