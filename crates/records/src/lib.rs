//! The records of the pipeline, one type for each step: [`RawCode`], [`Function`], [`GeneratedInputs`],
//! [`ExecutedFunction`], [`Sample`]. An item that is rejected on the way becomes a [`Rejection`].
//!
//! A record is one JSON object, with the same bytes in files and in messages. Field names must not change
//! (`tests/records/` checks them). Unknown fields are ignored on input. Apart from the name of the
//! sandbox and its Python version, nothing in the records of the pipeline depends on time, machine, number of attempts
//! or load.

pub mod answering_models;
mod comparison;
mod compat;
pub mod derive;
mod evaluation;
mod executed;
mod execution;
pub mod fleet;
mod function;
mod inputs;
pub mod json_size;
mod lineage;
mod lines;
pub mod message;
mod outcome;
mod public_names;
pub mod reason;
mod record;
mod rejection;
pub mod review;
mod sample;
mod skipped_rows;
mod unread;
pub mod variants;

pub use comparison::{Comparison, Difference, Draws, MIN_COMPARED, Unknown};
pub use evaluation::{
    CallStyle, Calls, EvaluationAnswer, EvaluationRequest, ExampleCall, ExecutionEnvironment, RepeatedRun, RunResult,
    ScriptOptions, ScriptRun, SingleRun, Work,
};
pub use executed::ExecutedFunction;
pub use execution::{
    Effects, Execution, Limit, Mark, Mutant, MutantKind, Outcome, PROCESS_ENDED, QuestionChecks, RaisedError,
    SandboxInfo,
};
pub use function::{Call, Extraction, Function, KnownCall, Meta, Origin, REPOSITORY_KEYS, RawCode};
pub use inputs::{GeneratedInputs, Generation, Method, RepairRequest, WriteMethod};
pub use lines::{FilterCounts, line, read_record};
pub use outcome::{ItemOutcome, StageDecision};
pub use public_names::{benchmark_names, public_model_name};
pub use record::{MessageBody, Record, RecordType};
pub use rejection::{FlagCounts, RawRejection, Rejection};
pub use sample::{Difficulty, Example, Measures, Sample, Traits, split_name, text_or_messages};
pub use skipped_rows::SkippedRows;
pub use unread::UnreadFiles;

/// Lets serde leave out a flag that is not set.
fn is_false(flag: &bool) -> bool {
    !*flag
}
