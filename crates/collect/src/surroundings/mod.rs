//! Reads the files around a function, for the parser.
//!
//! A function can take code from other files of its `repository`. The folders around its file (`repository_folder`) are
//! searched for its calls (`projects`) and for `secrets`.

pub(crate) mod file_set;
pub(crate) mod folder_cache;
pub(crate) mod folder_secrets;
pub(crate) mod home;
pub(crate) mod projects;
pub(crate) mod repository;
pub(crate) mod repository_folder;
pub(crate) mod secrets;
