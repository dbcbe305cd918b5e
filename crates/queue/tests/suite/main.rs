//! All tests of this crate in one program, which is faster to build. Tests that wait for a broker run side by side.

#![allow(clippy::expect_used, missing_docs, reason = "a test fails by panicking")]

mod consume;
mod permissions;
mod rabbitmq;
mod repairs;
mod set_aside;
mod set_aside_copies;

use testing::broker;
