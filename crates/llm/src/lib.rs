//! Asks a model behind OpenAI-compatible servers. It knows nothing of functions or samples.
//!
//! - [`Client`] decides whether the request or the server is at fault when a request fails, and retries.
//! - `pool` chooses the server for a request, and `concurrency` decides how many it gets at once.
//! - `http` and `protocol` send one request to one server. `dialect` and `schema` adapt it to that server, and `error`
//!   says why it has failed.
//! - `cache` keeps replies on disk, and `recent` in memory.
//! - [`batch`] collects requests, and has them answered in batches.
//! - [`budget`] counts tokens and cost, and stops the work at a limit. [`price`] says what tokens cost.
//! - [`store`] keeps the answers of `eval` and `solve` in their output folders.

mod answer;
pub mod batch;
pub mod batch_mode;
mod breakpoints;
pub mod budget;
mod cache;
mod client;
mod concurrency;
mod dialect;
mod error;
mod http;
mod metrics;
mod pool;
pub mod price;
mod protocol;
mod recent;
pub mod salvage;
mod schema;
pub mod settings;
pub mod store;

pub use answer::Answer;
pub use client::{Client, MAX_WAIT};
pub use error::CallError;
pub use metrics::Metrics;
pub use protocol::{Choice, Reply, Request, request_seed};
pub use recent::RecentReplies;
pub use schema::tuple_key;
