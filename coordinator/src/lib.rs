//! The `case2code` program: it connects the stages to whole runs, in one process or in a fleet.
//!
//! - [`cli`]: the command line. `command` is what its commands have in common
//! - `run`: `case2code run`, in one process or on standing workers, for a whole run or one part
//! - `submit`: `case2code submit`, the beginning of a fleet's run
//! - `sink`: writes the results to disk, for `run` as well as for `fleet_sink`, which is `case2code sink`
//! - `feed`: publishes collected items, for both `run` and `submit`
//! - `identity`: the settings that a run must keep when it is resumed
//! - `restart`: decides which stored state a command may use
//! - `resume`: finds the items that a stopped run has left. `item_keys` recognises the finished ones
//! - `run_status`, [`metrics`]: how far a run is, for the terminal, for `status` and for Prometheus
//! - `part`: the share of a run that one job has, or one `submit` and one sink. `division` divides its collecting
//! - `destination`: moves the output to object storage, where the parts of a run meet
//! - `finish`: the files and messages at the end of a run
//! - `usage`: what a run has spent on its model
//! - `reassemble`: makes samples again from the saved records of a run
//! - `show`, `doctor`: explain a run, and what works on this machine
//! - `status`: commands that look after a fleet's run. `fleet_status` reads a run from the broker, and `folder_status` without one

pub mod cli;
mod command;
mod destination;
mod division;
mod doctor;
mod feed;
mod finish;
mod fleet_sink;
mod fleet_status;
mod folder_status;
mod identity;
mod item_keys;
pub mod metrics;
mod part;
mod reassemble;
mod restart;
mod resume;
mod run;
mod run_status;
mod show;
mod sink;
mod status;
mod submit;
mod usage;
mod vary;
