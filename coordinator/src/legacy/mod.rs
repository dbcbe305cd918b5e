//! The old fleet, in which the commands `submit` and `sink` are the two halves of a coordinator. Its workers follow no
//! plan, and have their own settings. All of them share a `--run` name on a broker.
//!
//! Both commands keep their released behaviour, and get no new features. `.ci/legacy.py` lists the files that may use this
//! module.
//!
//! `submit` and the sink share no disk, so they tell each other everything through the broker:
//!
//! - `inventory` tells `submit` which items are finished, after the collector has changed.
//! - `lost_output` tells `submit` that the output of its run is gone.
//! - `comparison` compares the sink's settings with those of the other processes.
//! - `other_run` notices that another run was submitted under the sink's name.

mod comparison;
mod inventory;
mod lost_output;
mod other_run;
pub mod sink;
pub mod submit;

use queue::rabbitmq::BrokerSettings;
use runtime::error::Failure;

use crate::part::Part;

/// Returns the part of the run that a `submit` or a sink works on, from `--part` and `--parts`.
pub fn part_of(broker: &BrokerSettings) -> Result<Part, Failure> {
    // The name is not needed here, but making it checks the settings.
    broker.part_name()?;

    let parts = broker.parts;
    match broker.part {
        Some(number) => Ok(Part { number: number.into(), count: parts.into() }),
        None if parts == 1 => Ok(Part::WHOLE),
        None => Err(Failure::Usage(format!("--parts {parts} needs --part K, from 0 to {}", parts - 1))),
    }
}
