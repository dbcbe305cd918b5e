//! Finds the calls of a function that people wrote.
//!
//! 1. `scan` lists the calls in a file, with the help of `definitions`, `doctests` and `parametrize`. The result is a `file`.
//!    `evaluate`, `operations` and `arrays` find the `value` of each argument, and `expectation` what a test expects.
//!    `circumstances` says whether that binds the function.
//! 2. `index` groups the calls of many files by their callee. For that, `resolve` follows the imports.
//! 3. `select` chooses the calls and hints for one function. A *hint* is a call that lacks arguments, or whose values
//!    were passed to a related function.

mod arrays;
mod circumstances;
mod definitions;
mod doctests;
mod evaluate;
mod expectation;
mod file;
mod index;
mod operations;
mod parametrize;
mod resolve;
mod scan;
mod select;
mod value;

pub use file::FileCalls;
pub use index::CallIndex;
use records::{Function, KnownCall, Origin};

/// Whether the project may have more tests of a function than its record holds, because the record is full.
pub fn may_lack_tests(function: &Function) -> bool {
    let is_full = function.calls.iter().filter(|call| call.origin != Origin::Rules).count() >= select::MAX_CALLS;
    is_full && function.calls.iter().any(|call| call.origin.is_test())
}

/// The complete calls in the function's own docstring. A function that takes attributes of `self` gets none.
pub fn doctest_calls(function: &Function) -> Vec<KnownCall> {
    if !function.code.contains(">>>") || !function.attributes().is_empty() {
        return Vec::new();
    }

    // The function is the last statement of its program, which is read as a project with one file.
    let calls = python::with_module(&function.program(), |module| {
        let definition = module.statements.last()?.node.as_function_def_stmt()?;
        let line = module.line(definition.name.range.start());
        let index = CallIndex::new(vec![FileCalls::of(module, "", false, &[])], 1);
        Some(index.calls_of(function, "", line))
    });
    let calls = calls.ok().flatten().unwrap_or_default();
    calls.into_iter().filter(|call| call.origin == Origin::Doctest).collect()
}
