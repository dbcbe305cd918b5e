//! Builds the machine that decides the steps of a review.
//!
//! A review is about the samples that the run will make of a function. So the machine needs the settings of these
//! samples.

use std::sync::Arc;

use assemble::{AssembleSettings, Assembler};
use parking_lot::Mutex;
use queue::BoxFuture;
use review::Machine;
use runtime::error::Failure;

/// Where the settings of the samples come from.
pub enum SampleSettings {
    /// This process has the settings, from its flags or from the plan of the run.
    Own(Box<AssembleSettings>),
    /// Another process has the settings, and this function asks it for the latest ones. Only the old fleet needs this.
    Elsewhere(Box<dyn Fn() -> BoxFuture<'static, Result<AssembleSettings, Failure>> + Send + Sync>),
}

/// Keeps the latest machine, and builds a new one when the settings or the seed change.
pub(crate) struct MachineCache {
    source: SampleSettings,
    /// The settings for functions without a review, if the real settings are in another process.
    default_settings: AssembleSettings,
    latest: Mutex<Option<CachedMachine>>,
}

/// A machine, and what it was built with.
struct CachedMachine {
    settings: AssembleSettings,
    seed: u64,
    machine: Arc<Machine>,
}

impl MachineCache {
    pub fn new(source: SampleSettings) -> Self {
        // The run's limit for the length of outputs is not known here, so there is none. Too low a guess would reject
        // good inputs, and the model would be paid to repair them.
        let default_settings = AssembleSettings { max_output_chars: usize::MAX, ..AssembleSettings::default() };
        Self { source, default_settings, latest: Mutex::default() }
    }

    /// Returns the machine for a function. If the settings are in another process, only a function that `wants_review`
    /// waits for them. Any other function gets a machine with the default settings.
    pub async fn get(&self, wants_review: bool, seed: u64) -> Result<Arc<Machine>, Failure> {
        match &self.source {
            SampleSettings::Own(settings) => self.get_or_build(settings, seed),
            SampleSettings::Elsewhere(fetch_settings) if wants_review => {
                self.get_or_build(&fetch_settings().await?, seed)
            }
            SampleSettings::Elsewhere(_) => self.get_or_build(&self.default_settings, seed),
        }
    }

    fn get_or_build(&self, settings: &AssembleSettings, seed: u64) -> Result<Arc<Machine>, Failure> {
        let mut latest = self.latest.lock();
        if let Some(cached) = &*latest
            && cached.settings == *settings
            && cached.seed == seed
        {
            return Ok(Arc::clone(&cached.machine));
        }

        let machine = Arc::new(Machine::new(Assembler::new(settings, seed)?, collect::derived::function_in));
        *latest = Some(CachedMachine { settings: settings.clone(), seed, machine: Arc::clone(&machine) });
        Ok(machine)
    }
}
