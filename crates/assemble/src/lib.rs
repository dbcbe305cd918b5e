//! Turns an executed function into samples, or rejects it.
//!
//! A sample's task is what it asks for: the function (*induction*), an output (deduction) or an input (abduction). A
//! *rendering* is one of the `--renderings` samples that a function gets for the same task.
//!
//! [`assemble`] is in `samples`, which chooses between the original function, its mended version and its rewrite.
//! [`questions`] makes deductions and abductions. For an induction, `program_samples` takes these steps:
//!
//! 1. `examples` drops calls that show nothing, such as repeated inputs.
//! 2. `program` parses the function and prepares the text of the answer.
//! 3. `filters` and `side_effects` reject functions that would make bad samples.
//! 4. `induction` designs the sample. `coverage` and `facts` find out what each example reveals, and `select` uses this
//!    to choose the shown examples and the tests. `draft` and `not_inferable` have the filters that check this choice.
//! 5. `render` and `notation` write prompt and answer. The phrases come from `wording`, which reads
//!    `prompts/samples.toml`.
//! 6. `finish` adds the examples and the measurements.
//!
//! The crate has these further entry points:
//!
//! - [`with_counterexample`] improves a finished sample, and applies the same filters.
//! - [`review`] prepares a function for a reviewing model.
//! - [`episode`] makes a task in which the model may call the function.
//! - [`chosen`] makes samples from examples that the caller has chosen.
//! - [`control`] shuffles the outputs of a prompt.
//!
//! `compat` converts the old forms of stored records and settings.
//!
//! Filters read the syntax tree and the kinds of mutants, never the layout or the names of locals. All random choices
//! come from the run's seed and the sample's id.

mod assembler;
mod candidate;
pub mod chosen;
mod compat;
pub mod control;
mod counterexample;
mod coverage;
mod draft;
pub mod episode;
mod examples;
mod executed_example;
mod facts;
mod filters;
mod finish;
mod forms;
mod induction;
mod inputs;
mod lengths;
mod listing;
mod masking;
mod not_inferable;
mod notation;
mod own_tests;
mod program;
mod program_samples;
mod provenance;
pub mod published;
mod published_columns;
pub mod questions;
mod readable;
mod render;
pub mod review;
mod samples;
mod select;
mod settings;
mod side_effects;
mod text;
mod wording;

pub use assembler::{Assembler, OfVariants};
pub use counterexample::with_counterexample;
pub use provenance::{LICENCE_COLUMNS, provenance};
pub use samples::{assemble, control_token_of};
pub use settings::{AnswerForm, AssembleSettings, Format, Names, ShownRange, Task};
