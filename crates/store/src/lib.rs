//! Stores a run, so that it survives crashes and lost machines. This crate knows no broker and no command line.
//!
//! A run takes these steps:
//!
//! 1. [`restart`] decides whether saved work can be continued. It compares the input and settings, which are the run's
//!    [`identity`].
//! 2. [`items`] finds the items that are left.
//! 3. [`sink`] saves the outcomes of the items, and writes the samples.
//! 4. [`destination`] moves the written files to object storage, where the parts of a run meet.
//!
//! [`sharding`] divides the items into shards, and [`part`] says which shards belong to one process. [`run_status`] has the
//! counts of a run, and [`snapshot`] lets commands read an unfinished one. [`compat`] reads what older releases have stored.

pub mod compat;
pub mod destination;
pub mod identity;
pub mod items;
pub mod part;
pub mod restart;
pub mod run_status;
pub mod sharding;
pub mod sink;
pub mod snapshot;
mod temp_folder;
