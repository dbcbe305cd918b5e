//! The files in the output folder of a run.
//!
//! - [`columns`]: the columns of samples and rejections
//! - [`rows`]: converts records to rows of these columns, and back
//! - [`answers`]: the rows of the tables that `solve` adds
//! - [`documents`]: the rows of `select --format text`
//! - [`shard_file`]: writes the files of a shard. `float_order` keeps them readable for older programs
//! - `closed_file`: lets the files of a shard appear only when all are complete
//! - [`read`]: reads shard files
//! - [`upgrade_shards`]: gives the shard files of an older release the current columns
//! - [`counts`]: the counts in `run.json`, with the [`funnel`] of the steps at which items were rejected
//! - [`warnings`]: what the summary and the report of a run warn of
//! - [`card`]: the dataset card, `README.md`, with its [`credits`], [`benchmarks`], [`features`] and [`recipes`]
//! - [`distributions`]: counts how long prompts are, how many examples they show, and so on
//! - [`pages`]: what all HTML pages share
//! - [`report`]: the page `report.html`. The report and the card read the [`table_files`]
//! - [`review_counts`]: counts what the reviews of a run have done
//! - [`episodes`]: samples in the form that programs for reinforcement learning read

pub mod answers;
pub mod benchmarks;
pub mod card;
pub(crate) mod closed_file;
pub mod columns;
pub mod counts;
pub mod credits;
pub mod distributions;
pub mod documents;
pub mod episodes;
pub mod features;
mod float_order;
pub mod funnel;
pub(crate) mod layout;
pub mod pages;
pub mod read;
pub mod recipes;
pub mod report;
pub mod review_counts;
pub mod rows;
pub mod shard_file;
pub mod table_files;
mod variety;
pub mod warnings;

pub use assemble::Format;
pub use layout::Layout;
pub use read::{read_rejections, read_samples};
pub use shard_file::ShardFileWriter;

pub use crate::compat::upgrade::upgrade_shards;
