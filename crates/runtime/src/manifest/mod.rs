//! What an output folder says about itself.
//!
//! - [`Manifest`]: the file `run.json`, which a command writes last
//! - [`Identity`]: the input and the settings of a run
//! - `releases`: what older releases have stored. It is converted when it is read

mod identity;
mod releases;
mod run_json;

pub use identity::{Identity, IdentityFields, minor_version};
pub use run_json::{LastProcess, Manifest, WorkerCount};
