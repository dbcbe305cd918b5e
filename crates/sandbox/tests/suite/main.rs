//! All tests of this crate. As one program they are linked only once, and tests that wait do not hold up others.

#![allow(clippy::expect_used, clippy::print_stdout, missing_docs, reason = "a test fails by panicking")]

mod common;
mod engine_support;

mod engine;
mod hosts;
mod imports;
mod leaks;
mod mutants;
mod pool;
mod runner;
mod sandbox;
mod scripts;
mod unprotected;
