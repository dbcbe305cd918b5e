//! How far a run is and what it has cost, for the terminal, for `status` and for Prometheus.
//!
//! - [`run_status`] has the counts of a run, and [`found`] estimates how many functions it will have.
//! - [`usage`] saves what the run has spent on its models.
//! - [`metrics`] and [`run_metrics`] serve these figures to Prometheus.
//! - [`review_test`] shows the progress of the test that a reviewer takes before the run.

pub mod found;
pub mod metrics;
pub mod review_test;
pub mod run_metrics;
pub mod run_status;

pub use llm::usage;
