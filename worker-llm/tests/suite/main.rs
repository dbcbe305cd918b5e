//! All tests of this crate are one program, because that links faster than one program for each file.

#![allow(clippy::expect_used, missing_docs, reason = "a test fails by panicking")]

#[path = "../chat/mod.rs"]
mod chat;
#[path = "../fake/mod.rs"]
mod fake;

mod answers;
mod budget;
mod builtin;
mod cache;
mod client;
mod completions;
mod engines;
mod known_calls;
mod providers;
mod published;
