//! The settings that say which broker to use, and which run on it.

use runtime::error::Failure;

/// How to connect to the broker.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Broker")]
pub struct BrokerAddress {
    /// URL of the broker with user, password and virtual host: amqp://user:password@host:5672/%2f, or amqps:// for TLS.
    /// Separate the nodes of a cluster by commas
    #[arg(long, env = "AMQP_URL", hide_env_values = true, default_value = "amqp://127.0.0.1:5672/%2f")]
    pub amqp_url: String,
    /// Seconds to wait at the start for a broker that cannot be reached
    #[arg(long, default_value_t = 10)]
    pub startup_wait: u64,
}

/// A broker, and a run on it.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Broker")]
pub struct BrokerSettings {
    /// The broker.
    #[command(flatten)]
    pub address: BrokerAddress,
    /// Name of the run
    #[arg(long, value_name = "NAME")]
    pub run: Option<String>,
    /// Number of parts of the run. Each has its own coordinator and queues, and together they write one dataset
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=256))]
    pub parts: u32,
    /// Only this part of the run, from 0 [default: all]
    #[arg(long, value_name = "K")]
    pub part: Option<u32>,
}

impl BrokerSettings {
    /// Creates the settings for a run that is not divided into parts.
    pub fn new(amqp_url: String, run: &str, startup_wait: u64) -> Self {
        Self { address: BrokerAddress { amqp_url, startup_wait }, run: Some(run.to_owned()), parts: 1, part: None }
    }

    /// Returns the settings of each part that this process works on. Without `--part`, these are all parts.
    pub fn each_part(&self) -> Vec<Self> {
        let all_parts = 0..=self.parts - 1;
        let parts = match self.part {
            Some(part) => part..=part,
            None => all_parts,
        };
        parts.map(|part| Self { part: Some(part), ..self.clone() }).collect()
    }

    /// Returns the name with which the queues of this part begin. Without `--part`, that is the name of the first part.
    pub fn part_name(&self) -> Result<String, Failure> {
        let run = self.run_name()?;
        let part = self.part.unwrap_or(0);

        match self.parts {
            parts if part >= parts => Err(Failure::Usage(format!("--part {part}: must be below --parts {parts}"))),
            1 => Ok(run.to_owned()),
            // With the number of parts in the name, a process with another `--parts` cannot take these messages.
            parts => Ok(format!("{run}.part-{part}-of-{parts}")),
        }
    }

    /// Returns the name of the run, if it is valid as the first part of a queue's name.
    pub fn run_name(&self) -> Result<&str, Failure> {
        let name = self.run.as_deref().unwrap_or_default();

        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        // Names that begin with `amq.` are reserved for the broker.
        let has_valid_start =
            name.starts_with(|first: char| first.is_ascii_alphanumeric()) && !name.starts_with("amq.");
        let is_valid = has_valid_start && name.len() <= 100 && name.bytes().all(is_allowed);

        if !is_valid {
            let message = "--run NAME is required. A name has at most 100 letters, digits, `-`, `_` and `.`. It begins \
                           with a letter or digit, but not with `amq.`";
            return Err(Failure::Usage(message.into()));
        }
        Ok(name)
    }
}
