//! The steps that ask a model: it writes example inputs for functions, and takes part in their reviews.
//!
//! Modules, in the order in which a function passes through them:
//!
//! - [`task`]: the pipeline stage. It receives a task, and passes it to one of the modules below
//! - `derive`, `switches`: with `--derive` or `--variants`, ask the model to write the function itself
//! - [`writer`]: gets inputs for a function from the heuristics or from a model, as [`review::writing`] decides
//! - [`model`]: asks a model for inputs, and asks again when an answer is unusable
//! - [`prompt`]: renders a question from a template. `prompts` holds all templates of a run
//! - [`structured`]: asks for answers in JSON, and converts them to Python
//! - `known_calls`: adds the calls that people wrote
//! - `fill`: adds changed copies of inputs, up to `--inputs`
//! - `questions`: asks the questions of a review, and tests which judgements the reviewer can make
//! - `grade`: the result of that test
//! - `opinion`: reads the reviewer's judgements
//!
//! Settings and programs:
//!
//! - [`settings`]: the flags that a user can set
//! - [`roles`]: which model does which step. `role` lists the roles
//! - [`process`]: the program `worker-llm`
//! - [`plan`]: the settings that a run sends to its workers. `standing` is the worker that follows them
//! - `servers`: keeps the servers of a fleet's worker from one run to the next
//!
//! Beside the way of a function:
//!
//! - `compat`: reads the grades of older formats
//! - `easy_task`: the question that tests a server
//! - [`estimate`]: estimates calls, tokens and cost without sending a request
//! - [`metrics`]: Prometheus metrics of the writer and its client
//! - [`published`]: reads rows of published data sets that already contain a model's answers
//! - [`trial`]: tries a server with one small function
//!
//! `docs/glossary.md` defines the words that users know. These comments also use the following words:
//!
//! - *Inputs* are example arguments for a function. A *round* is one question for them (`--rounds`).
//! - A *repair* asks the model again after its answer or its inputs failed.
//! - To *derive* is to let the model write a new function from existing code.
//! - The *reference profile* reproduces how the published data was made.

mod compat;
mod derive;
mod easy_task;
pub mod estimate;
mod fill;
mod grade;
mod known_calls;
pub mod metrics;
pub mod model;
mod opinion;
pub mod plan;
pub mod process;
pub mod prompt;
mod prompts;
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

pub use grade::Grade;
pub use review::builtin;
pub use writer::{WriteTask, Writer};
