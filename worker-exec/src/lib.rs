//! Carries out the steps that run code. The crate `review` decides them, and `sandbox` has the sandboxes.
//!
//! - [`task`]: the records that a worker receives, and its answers
//! - [`plan`]: its part of a run's plan, and how a standing worker follows that
//! - [`samples`]: the settings of the samples that reviews are about
//! - [`metrics`]: what the checks of reviews have found
//! - [`process`]: the program `worker-exec`. With `--run`, it is part of the `legacy` fleet
//! - [`stage`]: the filter `execute`

mod failures;
mod legacy;
pub mod metrics;
pub mod plan;
pub mod process;
pub mod samples;
pub mod stage;
pub mod task;
