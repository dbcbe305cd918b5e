//! Reads a model's answer to a task.
//!
//! 1. The module `blocks` splits the text at code fences and tags, and sets the model's thoughts apart by their `marks`.
//! 2. For induction, `statements` finds the Python in each block, and `program` chooses what runs.
//! 3. For deduction and abduction, `finals` finds the last value or call that the model gives. It must be `data`, and may
//!    stand in `equations` or in another `notation`.
//! 4. `functions` reads in the same way what a model writes during a run: derived functions, rewrites and generators.

mod blocks;
mod data;
mod equations;
mod finals;
mod functions;
mod marks;
mod notation;
mod program;
mod statements;
mod turns;

pub use blocks::Parts;
pub use data::Arguments;
pub use equations::Asked;
pub use finals::{final_arguments, final_value};
pub use functions::{WrittenFunction, functions_in, generator_in, program_in, value_in};
pub use marks::opening_of_thoughts;
pub use program::Program;
pub use turns::BETWEEN_TURNS;

/// What a model has said, without its thoughts and its control tokens.
pub fn without_reasoning(answer: &str) -> String {
    Parts::of(answer).text
}

/// Whether the last definition of the function stands in valid Python: in a closed fence, between tags, or alone.
pub fn compiles_as_written(name: &str, text: &str) -> bool {
    let definition = format!("def {name}(");
    let code = match crate::code_blocks::python_blocks(text).into_iter().rfind(|it| it.source.contains(&definition)) {
        Some(fenced) if fenced.source != text => Some(if fenced.closed { fenced.source } else { return false }),
        _ => blocks::blocks(text).into_iter().map(|block| block.text).rfind(|it| it.contains(&definition)),
    };
    code.is_none_or(|code| crate::with_module(&code, |_| ()).is_ok())
}
