//! Finds out which samples a run makes, because a review is about these.

use std::sync::{Arc, Mutex, PoisonError};

use assemble::{AssembleSettings, Assembler};
use queue::sink_settings::SinkSettings;
use review::Machine;
use runtime::{error::Failure, log_throttle::LogThrottle};

/// Where the settings of the samples come from.
pub enum SampleSettings {
    /// This process makes the samples.
    Own(AssembleSettings),
    /// The sink of a fleet makes them.
    OfSink(SinkSettings),
}

/// Keeps the machine for the latest settings and seed.
pub(crate) struct Machines {
    source: SampleSettings,
    defaults: AssembleSettings,
    latest: Mutex<Option<(AssembleSettings, u64, Arc<Machine>)>>,
    log_throttle: LogThrottle,
}

impl Machines {
    pub fn new(source: SampleSettings) -> Self {
        Self {
            source,
            defaults: AssembleSettings::default(),
            latest: Mutex::default(),
            log_throttle: LogThrottle::default(),
        }
    }

    /// The settings matter only if the function `is_reviewed`, so no other function waits for the sink.
    pub async fn get(&self, is_reviewed: bool, seed: u64) -> Result<Arc<Machine>, Failure> {
        let settings = match &self.source {
            SampleSettings::Own(settings) => Some(settings.clone()),
            SampleSettings::OfSink(_) if !is_reviewed => None,
            SampleSettings::OfSink(sink) => {
                let stated = sink.get().await;
                if stated.is_none() && self.log_throttle.allows("no sink") {
                    tracing::warn!("no sink has stated its settings, so reviews assume the default ones");
                }
                stated.as_ref().map(AssembleSettings::from_identity).transpose()?
            }
        };
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        let settings = settings.as_ref().unwrap_or(&self.defaults);
        match &*latest {
            Some((known, known_seed, machine)) if !is_reviewed || (known, *known_seed) == (settings, seed) => {
                Ok(Arc::clone(machine))
            }
            _ => {
                let machine = Arc::new(Machine::new(Assembler::new(settings, seed)?, collect::derived::function_in));
                *latest = Some((settings.clone(), seed, Arc::clone(&machine)));
                Ok(machine)
            }
        }
    }
}
