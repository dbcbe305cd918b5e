//! Asks a model for answers to test sets, samples and episodes, sums up their scores, and writes the reports. The crate
//! `reward` scores each answer in a sandbox.
//!
//! The commands are [`eval`], [`benchmark`], [`compare`], [`make_test`] and `make-episodes` ([`episode_file`]).
//!
//! An attempt is one try of a model at a task. Every attempt ends in an [`outcome`], and [`scores`] sums these up.
//!
//! For samples and episodes, a [`source`] gives each [`attempt`]: [`judge`] scores the answer to a prompt, and [`play`]
//! plays an episode. The `scorecard` does so for fixed tasks, and the crate `solve` for tasks that it improves. In an
//! [`episode`], a model may call the true function before it answers. [`make_episodes`] makes the rows for that.
//!
//! An answer to a test set also gets two verdicts. The *raw* one compares printed text, as the published evaluation does.
//! The *clean* one compares the returned values, and only on inputs whose expected output can be trusted. The steps are:
//!
//! 1. [`item`] reads the test set. [`completion`] takes the answers from an [`answer_file`], or `generate` asks a
//!    [`model`] for them.
//! 2. [`reference`](mod@reference) runs an item's reference solution to find out which inputs can be scored. Then
//!    [`verdict`] judges the answers to the item: raw by the [`published`] comparison, and clean by value.
//! 3. [`evaluation`] does this for every item, and writes a [`verdict_file`].
//! 4. The [`summary`] has the scores and the counts of the verdicts. `html_report` shows them.
//!
//! `results` saves the summary and the report of any evaluation, and [`format`](mod@format) its settings. `compat`
//! converts old stored forms.

pub mod answer_file;
pub mod answer_index;
pub mod attempt;
pub mod benchmark;
pub mod compare;
mod compat;
pub mod completion;
pub mod episode;
pub mod episode_file;
pub mod eval;
pub mod evaluation;
pub mod format;
mod generate;
mod html_report;
pub mod item;
mod json_lines;
pub mod judge;
pub mod make_episodes;
pub mod make_test;
pub mod model;
pub mod outcome;
pub mod play;
pub mod prompt;
pub mod published;
pub mod reference;
mod results;
mod scorecard;
pub mod scores;
pub mod source;
pub mod summary;
pub mod table;
pub mod verdict;
pub mod verdict_file;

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
