//! Reads a model's answer to a task.
//!
//! The module `blocks` splits an answer at code fences and tags. It uses `marks` to set the model's thoughts apart, and
//! `turns` to leave out the output of tools. What happens next depends on the task:
//!
//! - An *induction* asks for a program. `statements` finds the Python in each block, `selection` chooses the statements
//!   that the final definition needs, and `program` joins them.
//! - A *deduction* asks for the result of a call. `finals` finds the last one that the model gives, with the help of
//!   `values`, `equations` and `notation`.
//! - An *abduction* asks for arguments, which `arguments` and `assignments` find. For both, `data` and `names` check that
//!   the answer is no code.
//! - During a run, a model also writes derived functions, rewrites and generators. `functions` reads these in the same
//!   way as the program of an induction.

mod arguments;
mod assignments;
mod blocks;
mod constructors;
mod data;
mod equations;
mod finals;
mod functions;
mod lexing;
mod marks;
mod names;
mod notation;
mod program;
mod selection;
mod statements;
mod turns;
mod values;

pub use arguments::AskedFunction;
pub use blocks::Parts;
pub use constructors::leaves_work_to_class;
pub use data::Arguments;
pub use equations::AskedCall;
pub use finals::final_value;
pub use functions::{WrittenFunction, functions_in, generator_in, program_in, value_in};
pub use marks::opening_of_thoughts;
pub use names::ProgramNames;
pub use program::Program;
pub use turns::BETWEEN_TURNS;
pub use values::value as written_result;

use crate::{code_blocks::python_blocks, with_module};

/// Returns what a model has said, without its thoughts and its control tokens.
pub fn without_reasoning(answer: &str) -> String {
    Parts::of(answer).text
}

/// Whether the block with the last definition of the function `name` is valid Python. The block may stand in a closed
/// fence, between tags, or alone. The result is also true if no block defines the function.
pub fn compiles_as_written(name: &str, text: &str) -> bool {
    let definition = format!("def {name}(");
    let compiles = |code: &str| with_module(code, |_| ()).is_ok();

    // For a text without fences, `python_blocks` returns the whole text. That is no fenced block, and is handled below.
    let fenced = python_blocks(text).into_iter().rfind(|block| block.source.contains(&definition));
    if let Some(fenced) = fenced
        && fenced.source != text
    {
        return fenced.closed && compiles(&fenced.source);
    }

    let unfenced = blocks::blocks(text).into_iter().rfind(|block| block.text.contains(&definition));
    unfenced.is_none_or(|block| compiles(&block.text))
}
