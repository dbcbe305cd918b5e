//! Turns an executed function into samples, or rejects it.
//!
//! The steps, in the order in which [`assemble`] takes them:
//!
//! 1. `examples` drops calls that show nothing, such as repeated inputs.
//! 2. `program` parses the function and prepares the text of the answer.
//! 3. `rules` and `side_effects` reject functions that would make bad samples.
//! 4. `coverage` finds out which statements and branches each example reaches, and `select` uses this to choose the
//!    examples that the prompt shows. `draft` and `not_inferable` have the rules that check this choice.
//! 5. `render` writes prompt and answer. The phrases come from `wording`, which reads `prompts/samples.toml`.
//! 6. `finish` adds the examples and the measurements.
//!
//! [`with_counterexample`] improves a finished sample by the same rules. [`review`] prepares a function for a model.
//! [`episode`] makes a task in which the model may call the function. [`chosen`] words examples that are chosen already.
//! [`control`] shuffles the outputs of a prompt.
//!
//! Rules read the syntax tree and the kinds of mutants, never the layout or the names of locals. All random choices
//! come from the run's seed and the sample's id.

mod assembler;
mod candidate;
pub mod chosen;
pub mod control;
mod counterexample;
mod coverage;
mod draft;
pub mod episode;
mod evidence;
mod examples;
mod finish;
mod induction;
mod inputs;
mod lengths;
mod not_inferable;
mod program;
pub mod published;
mod published_columns;
mod render;
pub mod review;
mod rules;
mod samples;
mod select;
mod settings;
mod side_effects;
mod wording;

pub use assembler::{Assembler, LICENCE_COLUMNS, OfVariants, provenance};
pub use counterexample::with_counterexample;
pub use samples::assemble;
pub use settings::{AnswerForm, AssembleSettings, Format, Names, ShownRange, Task};
