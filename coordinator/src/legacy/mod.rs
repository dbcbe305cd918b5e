//! The old fleet: `submit` and `sink` are the two halves of a coordinator, and follow no plan. They keep their released
//! behaviour, and get no new features. `.ci/legacy.py` lists the files that may use this module.
//!
//! The two share no disk. So if the collector has changed, `submit` asks the sink over the broker which items are finished.

mod comparison;
pub mod sink;
mod submission;
pub mod submit;

use queue::rabbitmq::BrokerSettings;
use runtime::error::Failure;

use crate::part::Part;

/// The part of a `submit` or a sink.
pub fn part_of(broker: &BrokerSettings) -> Result<Part, Failure> {
    broker.part_name()?;
    match (broker.part, broker.parts) {
        (None, 1) => Ok(Part::WHOLE),
        (None, parts) => Err(Failure::Usage(format!("--parts {parts} needs --part K, from 0 to {}", parts - 1))),
        (Some(number), count) => Ok(Part { number: number.into(), count: count.into() }),
    }
}
