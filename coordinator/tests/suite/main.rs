//! All tests of this crate except `chaos`. As one program they are linked only once, and tests that wait do not hold up
//! others.

#![allow(clippy::expect_used, missing_docs, reason = "a test fails by panicking")]

#[path = "../../../worker-llm/tests/chat/mod.rs"]
mod chat;
#[path = "../process/mod.rs"]
mod process;

mod answer_files;
mod batch_files;
mod batch_provider;
mod batches;
mod bottlenecks;
mod corpora;
mod datasets;
mod derive;
mod episodes;
mod eval_fleet;
mod eval_model;
mod eval_upgrade;
mod failed_functions;
mod failover;
mod fleet;
mod folders;
mod gateways;
mod generated_calls;
mod generators;
mod growing;
mod healing;
mod histories;
mod hub;
mod idle_flags;
mod interface;
mod machine;
mod mending;
mod metrics_doc;
mod mistakes;
mod models;
mod objects;
mod operator;
mod own_completion;
mod part_jobs;
mod parts;
mod playing;
mod projects;
mod questions;
mod records_in_tables;
mod restarts;
mod review;
mod rewards;
mod roles;
mod run;
mod samples;
mod saved_tables;
mod scores;
mod scripts;
mod secrets;
mod sequence;
mod serve;
mod shared_fleet;
mod sizes;
mod solve;
mod sources;
mod spending;
mod stages;
mod standing;
mod starter;
mod stopping;
mod stores;
mod studies;
mod trainers;
mod truth;
mod tutorial;
mod unfinished;
mod unproven;
mod upgrade;
mod uploads;
mod values;
mod variants;
mod view;
mod watching;
mod ways;
mod wide;

use testing::broker;
