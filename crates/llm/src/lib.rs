//! Asks a model behind OpenAI-compatible servers. It knows nothing of functions or samples.
//!
//! A request takes this way:
//!
//! 1. [`Client`] takes it. It reuses a reply from `cache` (on disk) or `recent` (in memory) if it can. In a run with
//!    batches, [`batch`] keeps the request for the next batch.
//! 2. `pool` chooses a server. [`Servers`] has the slots that all clients share, and `concurrency` decides how many
//!    there are. `rate_limiter` keeps the limits that the user has set.
//! 3. `optional_fields` adapts the request to the model's [`Dialect`], with the help of `schema` and `breakpoints`.
//! 4. `http` sends it, and `protocol` reads the reply, with the help of `content_filter`.
//! 5. `meter` adds the tokens to the [`budget`], which stops the work at a limit. [`price`] says what they cost,
//!    and [`usage`] saves the total.
//!
//! If the request fails, `error` describes the failure. The client then decides whether the request or the server is at
//! fault, and retries. For that, `traffic` follows what a server refuses, and `health` tests servers that fail or
//! hang.
//!
//! [`store`] keeps the answers of `eval` and `solve` in their output folders. [`salvage`] rescues paid answers from the
//! work folder of a run, and `compat` reads what older releases have stored.
//!
//! `docs/glossary.md` defines the words that users know. These comments also use the following words:
//!
//! - The *step* of a request names its kind of work, such as writing inputs or reviewing.
//! - The *canary* is a request with the run's settings and a very short, harmless prompt. It shows whether a server
//!   works with these settings.
//! - A function is the Python function that some requests are about.

#![expect(clippy::result_large_err, reason = "moving a `RequestError` costs nothing beside its HTTP request")]

mod answer;
pub mod batch;
pub mod batch_mode;
mod breakpoints;
pub mod budget;
mod cache;
mod client;
mod compat;
mod concurrency;
mod content_filter;
mod count_guard;
mod dialect;
mod entry_files;
mod error;
mod health;
mod http;
mod meter;
mod metrics;
mod optional_fields;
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
mod traffic;
pub mod usage;

pub use answer::Answer;
pub use client::{Check, Client, EasyTask, OTHER_MODEL, other_model};
pub use content_filter::FILTER_REASONS;
pub use dialect::Dialect;
pub use error::CallError;
pub use health::is_same_model;
pub use metrics::Metrics;
pub use protocol::{Choice, Reply, Request, request_seed};
pub use recent::RecentReplies;
pub use schema::tuple_key;
pub use servers::Servers;
