//! All cases. Each has a name, a fault, and the evidence that the fault must leave.

mod broker;
mod cluster;
mod disk;
mod ends;
mod network;
mod pauses;
mod processes;
mod records;
mod reviews;
mod services;
mod standing;

use super::context::Case;

/// All cases.
pub fn all() -> Vec<Case> {
    [
        broker::CASES, // the longest quick case is first
        processes::CASES,
        standing::CASES,
        reviews::CASES,
        pauses::CASES,
        ends::CASES,
        network::CASES,
        cluster::CASES,
        records::CASES,
        disk::CASES,
        services::CASES,
    ]
    .concat()
}
