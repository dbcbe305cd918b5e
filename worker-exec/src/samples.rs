//! Finds out which samples a run makes, because a review is about these.

use std::sync::Arc;

use assemble::{AssembleSettings, Assembler};
use parking_lot::Mutex;
use queue::BoxFuture;
use review::Machine;
use runtime::error::Failure;

/// Where the settings of the samples come from.
pub enum SampleSettings {
    /// This process or the plan of the run has them.
    Own(Box<AssembleSettings>),
    /// Another process has them, and this function asks for the latest ones.
    Elsewhere(Box<dyn Fn() -> BoxFuture<'static, Result<AssembleSettings, Failure>> + Send + Sync>),
}

/// Keeps the machine for the latest settings and seed.
pub(crate) struct Machines {
    source: SampleSettings,
    defaults: AssembleSettings,
    latest: Mutex<Option<(AssembleSettings, u64, Arc<Machine>)>>,
}

impl Machines {
    pub fn new(source: SampleSettings) -> Self {
        // Without the run's limit, no result may count as too long, because that would cost a repair.
        let defaults = AssembleSettings { max_output_chars: usize::MAX, ..AssembleSettings::default() };
        Self { source, defaults, latest: Mutex::default() }
    }

    /// Only a function that `is_reviewed` waits for settings from elsewhere. The answer of any other is scored with the
    /// default ones.
    pub async fn get(&self, is_reviewed: bool, seed: u64) -> Result<Arc<Machine>, Failure> {
        let settings = match &self.source {
            SampleSettings::Own(settings) => Some(AssembleSettings::clone(settings)),
            SampleSettings::Elsewhere(_) if !is_reviewed => None,
            SampleSettings::Elsewhere(ask) => Some(ask().await?),
        };
        let mut latest = self.latest.lock();
        let settings = settings.as_ref().unwrap_or(&self.defaults);
        match &*latest {
            Some((known, known_seed, machine)) if (known, *known_seed) == (settings, seed) => Ok(Arc::clone(machine)),
            _ => {
                let machine = Arc::new(Machine::new(Assembler::new(settings, seed)?, collect::derived::function_in));
                *latest = Some((settings.clone(), seed, Arc::clone(&machine)));
                Ok(machine)
            }
        }
    }
}
