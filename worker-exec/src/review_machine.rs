//! Builds the machine that decides the steps of a review.
//!
//! A review is about the samples that the run will make of a function. So the machine needs the settings of these
//! samples.

use std::sync::Arc;

use assemble::{AssembleSettings, Assembler};
use parking_lot::Mutex;
use review::Machine;
use runtime::error::Failure;

/// Has the machine of one run. It is built for the first function, because the run's seed comes with its messages.
pub(crate) struct RunMachine {
    settings: AssembleSettings,
    /// The machine, with the seed that it was built for.
    latest: Mutex<Option<(u64, Arc<Machine>)>>,
}

impl RunMachine {
    pub fn new(settings: AssembleSettings) -> Self {
        Self { settings, latest: Mutex::default() }
    }

    pub fn get(&self, seed: u64) -> Result<Arc<Machine>, Failure> {
        let mut latest = self.latest.lock();
        if let Some((known_seed, machine)) = &*latest
            && *known_seed == seed
        {
            return Ok(Arc::clone(machine));
        }

        let machine = Arc::new(Machine::new(Assembler::new(&self.settings, seed)?, collect::derived::function_in));
        *latest = Some((seed, Arc::clone(&machine)));
        Ok(machine)
    }
}
