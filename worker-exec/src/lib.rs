//! Runs functions on their example inputs in a sandbox and records what each call did.
//!
//! The modules, from the outside to the inside:
//!
//! - [`settings`]: the command-line settings and the limits of a program
//! - [`task`]: the records that a fleet worker receives, and its answers
//! - [`executor`]: the pipeline stage that turns a function and its inputs into outcomes
//! - [`repair`]: sends inputs back to the model when they show too little
//! - [`evaluate`]: runs programs for the evaluation of a model: its completions and the test items' own code
//! - [`script`]: runs the scripts of `/run_code`
//! - [`script_queue`]: decides which slow script runs next
//! - `function_run`: runs one function on all its inputs, in one or more processes
//! - [`mutants`]: measures how well the inputs determine the function, and adds further ones
//! - [`pool`]: runs programs, keeps sandboxes open for them, checks their health and replaces them
//! - [`session`]: sends jobs to one open sandbox and reads what comes back
//! - [`job`]: the message that tells a sandbox to run one program
//! - [`report`]: what a program's process reported, and how the process ended
//! - [`sandbox`]: the backends that open sandboxes: Docker containers or Linux namespaces
//! - [`survey`]: finds out which backends work on this machine, for `case2code doctor`
//! - [`metrics`]: Prometheus metrics of all this
//! - [`process`]: the program `worker-exec`

pub mod cpu_meter;
pub mod evaluate;
pub mod executor;
mod function_run;
pub mod job;
pub mod metrics;
pub mod mutants;
pub mod pool;
pub mod process;
#[path = "../sandbox-init/src/protocol.rs"]
pub mod protocol;
pub mod repair;
pub mod report;
pub mod sandbox;
pub mod script;
pub mod script_queue;
pub mod session;
pub mod settings;
pub mod survey;
pub mod task;

pub use executor::Executor;
pub use settings::ExecSettings;
