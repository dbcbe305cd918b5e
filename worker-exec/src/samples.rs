//! Finds out which samples a run makes, because a review is about these.

use std::{
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use assemble::{AssembleSettings, Assembler};
use queue::sink_settings::SinkSettings;
use review::Machine;
use runtime::error::Failure;

/// A running sink is heard within this time. After it, the record is requeued.
const MAX_WAIT: Duration = Duration::from_secs(20);

/// Where the settings of the samples come from.
pub enum SampleSettings {
    /// This process or the plan of the run has them.
    Own(Box<AssembleSettings>),
    /// Only the sink has them. This is for workers with `--run`.
    OfSink(SinkSettings),
}

/// Keeps the machine for the latest settings and seed.
pub(crate) struct Machines {
    source: SampleSettings,
    defaults: AssembleSettings,
    latest: Mutex<Option<(AssembleSettings, u64, Arc<Machine>)>>,
}

impl Machines {
    pub fn new(source: SampleSettings) -> Self {
        Self { source, defaults: AssembleSettings::default(), latest: Mutex::default() }
    }

    /// The settings matter only if the function `is_reviewed`, so no other function waits for the sink.
    pub async fn get(&self, is_reviewed: bool, seed: u64) -> Result<Arc<Machine>, Failure> {
        let settings = match &self.source {
            SampleSettings::Own(settings) => Some(AssembleSettings::clone(settings)),
            SampleSettings::OfSink(_) if !is_reviewed => None,
            SampleSettings::OfSink(sink) => Some(stated_by(sink).await?),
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

async fn stated_by(sink: &SinkSettings) -> Result<AssembleSettings, Failure> {
    let mut latest = sink.subscribe();
    let _ = tokio::time::timeout(MAX_WAIT, latest.wait_for(Option::is_some)).await;
    let stated = latest.borrow().clone();
    let missing = || Failure::Unavailable("reviews need the settings of the sink, which has not started".into());
    Ok(AssembleSettings::from_identity(&stated.ok_or_else(missing)?)?)
}
