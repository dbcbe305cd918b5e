//! Asks a model behind OpenAI-compatible servers. It knows nothing of functions or samples.
//!
//! - [`Client`] decides whether the request or the server is at fault when a request fails, and retries.
//! - `pool` chooses the server for a request. [`Servers`] has the slots that all clients share, and `concurrency` decides
//!   how many there are.
//! - `rate_limiter` keeps the limits that the user has set, and `traffic` follows what a server refuses.
//! - `health` tests servers that fail, hang or answer with nonsense.
//! - `http` and `protocol` send one request to one server. `dialect` and `schema` adapt it to that server, and `error`
//!   says why it has failed.
//! - `cache` keeps replies on disk, and `recent` in memory.
//! - [`batch`] collects requests, and has them answered in batches.
//! - [`budget`] counts tokens and cost, and stops the work at a limit; `meter` feeds it. [`price`] says what tokens cost.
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
mod health;
mod http;
mod meter;
mod metrics;
mod pool;
pub mod price;
mod protocol;
mod proxy;
mod rate_limiter;
mod recent;
pub mod salvage;
mod schema;
mod servers;
pub mod settings;
pub mod store;
mod sync;
mod traffic;

pub use answer::Answer;
pub use client::{Check, Client};
pub use client::{OTHER_MODEL, other_model};
pub use error::CallError;
pub use health::EasyTask;
pub use metrics::Metrics;
pub use protocol::{Choice, Reply, Request, request_seed};
pub use recent::RecentReplies;
pub use schema::tuple_key;
pub use servers::Servers;
pub use settings::MAX_WAIT;
