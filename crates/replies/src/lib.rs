//! Reads the code and the values in a model's answer.
//!
//! The crate `markup` splits the answer into blocks. What happens next depends on what was asked:
//!
//! - For an induction, `statements` finds the Python in each block, `selection` chooses the statements that the final
//!   definition needs, and `program` joins them.
//! - For a deduction or an abduction, `sentences` splits the blocks further, and `stated` decides which answer counts.
//!   `results` knows the forms of a result, and `arguments` those of a call, whose variables `assignments` follows. Both
//!   use `calls`, `doubts` and `notation`. `data` and `names` check that the answer is no code.
//! - During a run, a model writes inputs, which `examples` reads. It also writes derived functions, rewrites and
//!   generators. `functions` reads these in the same way as the program of an induction.

mod arguments;
mod assignments;
mod calls;
mod constructors;
mod data;
mod doubts;
mod examples;
mod functions;
mod names;
mod notation;
mod program;
mod results;
mod selection;
mod sentences;
mod stated;
mod statements;
#[cfg(test)]
mod tests;

pub use arguments::AskedFunction;
pub use constructors::leaves_work_to_class;
pub use data::{Arguments, value as written_result};
pub use examples::{ExamplesBlock, examples_block, follow_up_examples_block, merged, questions_in};
pub use functions::{WrittenFunction, functions_in, generator_in, program_in, value_in};
pub use names::ProgramNames;
pub use program::Program;
pub use results::{AskedCall, final_value};

use markup::{blocks, fences::python_blocks};
use python::with_module;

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
