//! The steps that ask a model: it writes example inputs for functions, and reviews them once they are executed.
//!
//! Modules, in the order in which a function passes through them:
//!
//! - [`settings`]: the flags that a user can set
//! - [`roles`]: which model does which step
//! - [`task`]: the records that a worker receives, and its answers
//! - [`writer`]: carries out the steps of [`review::writing`]
//! - [`model`]: asks a model about one function, and asks again when an answer is unusable
//! - [`prompt`]: renders the question from a template. `prompts` has all templates of a run
//! - [`structured`]: asks for answers in JSON, and converts them to Python
//! - `known_calls`: adds the calls that people wrote
//! - `fill`: adds changed copies of inputs, up to `--inputs`
//! - `questions`: asks the questions of a review, and finds out whether the model is fit for them
//! - `opinion`: reads a verdict with its calls and its code
//!
//! Beside that path:
//!
//! - `easy_task`: the function that tests a server. `servers` keeps the servers of a fleet's worker
//! - [`estimate`]: estimates calls, tokens and cost without sending a request
//! - [`metrics`]: Prometheus metrics of the writer and its client
//! - [`plan`]: its part of a run's plan, which `standing` follows
//! - [`process`]: the program `worker-llm`. With `--run`, it is part of the `legacy` fleet
//! - [`published`]: reads rows of published data sets that already contain a model's answers
//! - [`trial`]: tries a server with one small function

mod derive;
mod easy_task;
pub mod estimate;
mod fill;
mod fitness;
mod known_calls;
mod legacy;
pub mod metrics;
pub mod model;
mod opinion;
pub mod plan;
pub mod process;
pub mod prompt;
mod prompts;
mod proofs;
pub mod published;
mod questions;
mod role;
pub mod roles;
mod servers;
pub mod settings;
mod standing;
pub mod structured;
mod switches;
pub mod task;
pub mod trial;
pub mod writer;

pub use questions::exam::Grade;
pub use review::builtin;
pub use writer::{WriteTask, Writer};
