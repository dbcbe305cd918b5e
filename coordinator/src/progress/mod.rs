//! How far a run is and what it has cost, for the terminal, for `status` and for Prometheus.

pub mod found;
pub mod metrics;
pub mod review_test;
pub mod run_metrics;
pub mod run_status;
pub mod usage;
