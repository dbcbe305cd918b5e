//! All cases. Each has a name, a fault, and the evidence that the fault must leave.

mod broker;
mod cluster;
mod derived;
mod disk;
mod month;
mod network;
mod pauses;
mod processes;
mod records;
mod services;

use super::{context::Case, history};

/// All cases.
pub fn all() -> Vec<Case> {
    [
        broker::CASES, // the longest quick case is first
        month::CASES,
        processes::CASES,
        derived::CASES,
        pauses::CASES,
        network::CASES,
        cluster::CASES,
        records::CASES,
        disk::CASES,
        services::CASES,
        &history::SEEDS_IN_CI.map(history::case),
    ]
    .concat()
}
