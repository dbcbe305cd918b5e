//! What an output folder says about itself.
//!
//! - [`Manifest`]: the file `run.json`, which a command writes last
//! - [`Identity`]: the input and the settings of a run

mod home;
mod identity;
mod run_json;

pub use home::{restore_home, without_home};
pub use identity::{Identity, IdentityFields, minor_version};
pub use run_json::{LastProcess, Manifest, WorkerCount};
