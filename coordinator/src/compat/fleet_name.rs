//! The name of a run that 0.8.0 has begun on a fleet. That release gave runs no id, and named them by their path alone.

use records::message::RunId;
use runtime::error::Failure;
use serde::de::IgnoredAny;
use store::{
    destination::{Destination, names::PLAN_NOTE},
    identity::derive_run_id,
};

/// The default name that 0.8.0 gives the run whose output is at `url`. All default names of that output begin with `stem`.
pub fn name_by_path(stem: &str, url: &str) -> String {
    let RunId(hash) = derive_run_id(url);
    format!("{stem}{hash:.6}")
}

/// Whether 0.8.0 has begun the run in an output that has no id yet. Later releases store the id before the plan.
pub async fn was_begun_without_id(destination: &Destination) -> Result<bool, Failure> {
    let plan = destination.read_note::<IgnoredAny>(PLAN_NOTE).await?;
    Ok(plan.is_some())
}
