//! Runs functions on their example inputs in a sandbox and records what each call did.
//!
//! The modules, from the outside to the inside:
//!
//! - [`settings`]: the command-line settings and the limits of a program
//! - [`executor`]: turns a function and its inputs into outcomes
//! - [`evaluate`]: runs programs for the evaluation of a model: its completions and the test items' own code
//! - `draw`: runs generators
//! - [`script`]: runs the scripts of `/run_code`
//! - [`script_queue`]: decides which slow script runs next
//! - `function_run`: runs one function on all its inputs, in one or more processes
//! - `stability`: repeats the calls under other conditions, and compares the outcomes
//! - [`search`]: measures how well the inputs determine the function, and adds further ones
//! - [`pool`]: runs programs, keeps sandboxes open for them, checks their health and replaces them
//! - [`session`]: sends jobs to one open sandbox and reads what comes back
//! - [`job`]: the message that tells a sandbox to run one program
//! - [`report`]: what a program's process reported, and how the process ended
//! - [`backends`]: open sandboxes: Docker containers or Linux namespaces
//! - [`survey`]: finds out which backends work on this machine, for `case2code doctor`
//! - [`metrics`]: Prometheus metrics of the sandboxes and their programs
//! - [`cpu_meter`]: adds up the CPU time of one function, for the log
//!
//! Two programs work inside each sandbox. `sandbox-init` supervises it, and shares the module [`protocol`] with this
//! crate. The *runner* is the Python code that starts a process for each job and calls the function there.

pub mod backends;
pub mod cpu_meter;
mod draw;
pub mod evaluate;
pub mod executor;
mod function_run;
pub mod job;
pub mod metrics;
pub mod pool;
#[path = "../sandbox-init/src/protocol.rs"]
pub mod protocol;
pub mod report;
pub mod script;
pub mod script_queue;
pub mod search;
pub mod session;
pub mod settings;
mod stability;
pub mod survey;

pub use executor::Executor;
pub use inputs::search::Extent;
pub use settings::ExecSettings;
