//! How far a run is and what it has cost, for the terminal, for `status` and for Prometheus.
//!
//! - [`monitor`] has the current counts of a run, and draws its progress line.
//! - [`metrics`] and [`run_metrics`] serve these figures to Prometheus.
//! - [`review_test`] shows the progress of the test that a reviewer takes before the run.

pub mod metrics;
pub mod monitor;
pub mod review_test;
pub mod run_metrics;
