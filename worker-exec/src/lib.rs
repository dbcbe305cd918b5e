//! worker-exec drives the review of each function, and runs all code that the review needs in sandboxes.
//!
//! The crate `review` has a pure *machine* that says which step comes next for a function. This crate asks that machine
//! again and again, and carries out each step that runs code. It stops when the next step is a question for a model,
//! which goes to worker-llm, or when the function has its outcome, which goes to the sink. The model's answer comes
//! back here as a new message, and the review goes on.
//!
//! The review, in the order in which to read it:
//!
//! - [`fleet_stage`]: **the stage of the fleet**, which `case2code run` also uses in its own process
//! - [`messages`]: the records that this stage receives and returns
//! - `review_driver`: **the loop that drives the review** of one function
//! - `sandbox_steps`: carries out one step of a review in the sandboxes
//! - `review_machine`: builds the machine for the settings of a run
//! - [`metrics`]: counts what the reviews have found
//!
//! The program around that stage:
//!
//! - [`process`]: the program `worker-exec`
//! - [`plan`]: the settings that a run prescribes for this worker
//! - `standing`: the worker follows the plan of every run on its broker
//!
//! Apart from all that, [`execute_filter`] **only serves the filter command** `case2code execute`, which has no review.

pub mod execute_filter;
pub mod fleet_stage;
pub mod messages;
pub mod metrics;
pub mod plan;
pub mod process;
mod review_driver;
mod review_machine;
mod sandbox_steps;
mod standing;
