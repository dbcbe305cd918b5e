//! Scores a model's answers to test sets, samples and episodes.
//!
//! The *true function* is the one from which a sample was made. A *fresh call* is a fresh input with the result of that
//! function.
//!
//! An attempt is one try of a model at a task. Every attempt ends in an [`outcome`]. The [`scoreboard`] adds these up,
//! and [`statistics`] gives all intervals.
//!
//! For samples and episodes, a [`source`] gives each [`attempt`]: [`judge`] scores the answer to a prompt, and [`play`]
//! plays an episode. The [`scorecard`] does so for fixed tasks, and the crate `solve` for tasks that it improves.
//!
//! An answer to a test set also gets two verdicts. The *raw* one compares printed text, as the published evaluation does.
//! The *clean* one compares the returned values, and only on inputs whose expected output can be trusted. The steps are:
//!
//! 1. [`item`] reads the test set. [`completion`] takes the answers from an [`answer_file`], or [`generate`] asks a
//!    [`model`] for them.
//! 2. [`runner`] runs programs, either in sandboxes of this process or on the workers of a fleet.
//! 3. [`reference`](mod@reference) runs an item's reference solution to find out which inputs can be scored. Then
//!    [`verdict`] judges the answers to the item: raw by the [`published`] comparison, and clean by value.
//! 4. [`evaluation`] does this for every item and writes the results, among them a [`verdict_file`].
//! 5. [`score`] computes pass@k, and [`summary`] the totals. `html_report` shows them.
//!
//! The other modules stand beside these steps:
//!
//! - [`compare`] compares two evaluations, and [`make_test`] builds a test set from samples.
//! - [`reward`] scores one answer for reinforcement learning, and `lazy` tries the answers that need no work.
//! - [`comparison`] tests an answer on fresh calls of the true function, which the [`oracle`] makes.
//! - In an [`episode`], a model may call the true function before it answers. [`make_episodes`] writes the rows for that.
//! - [`format`](mod@format) stores the settings of an evaluation, and `compat` converts what earlier releases stored.

pub mod answer_file;
pub mod answer_index;
pub mod attempt;
pub mod compare;
pub mod comparison;
mod compat;
pub mod completion;
pub mod episode;
pub mod evaluation;
pub mod expected;
pub mod format;
pub mod generate;
mod html_report;
pub mod item;
pub mod json_lines;
pub mod judge;
mod lazy;
pub mod make_episodes;
pub mod make_test;
pub mod model;
pub mod oracle;
pub mod outcome;
pub mod play;
pub mod prompt;
pub mod published;
mod published_row;
mod recheck;
pub mod reference;
pub mod reward;
pub mod runner;
pub mod score;
pub mod scoreboard;
pub mod scorecard;
mod similarity;
pub mod source;
pub mod statistics;
pub mod summary;
pub mod table;
pub mod verdict;
pub mod verdict_file;

pub use python::equality::DEFAULT_TOLERANCE;

/// Picks up to `max` elements that are evenly spread over the list.
fn evenly_spaced<T>(all: Vec<T>, max: usize) -> Vec<T> {
    let length = all.len();
    let count = length.min(max);
    let mut wanted_positions = (0..count).map(|number| number * length / count).peekable();

    let mut chosen = Vec::with_capacity(count);
    for (position, element) in all.into_iter().enumerate() {
        if wanted_positions.peek() == Some(&position) {
            wanted_positions.next();
            chosen.push(element);
        }
    }
    chosen
}
