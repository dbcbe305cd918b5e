//! Finds the calls of a function that people wrote.
//!
//! 1. `scan` lists the calls in a file and its docstrings. `evaluate` and `arrays` find the `value` of each argument,
//!    and `expectation` the result that a test expects.
//! 2. `index` follows imports to the function that each call means.
//! 3. `select` chooses the calls and hints for one function.

mod arrays;
mod evaluate;
mod expectation;
mod index;
mod scan;
mod select;
mod value;

pub use index::CallIndex;
use records::{Function, KnownCall, Origin};
pub use scan::FileCalls;

/// Whether the project may have more tests of a function than its record holds.
pub fn may_lack_tests(function: &Function) -> bool {
    let is_full = function.calls.iter().filter(|call| call.origin != Origin::Rules).count() >= select::MAX_CALLS;
    is_full && function.calls.iter().any(|call| call.origin.is_test())
}

/// The complete calls in the function's own docstring.
pub fn doctest_calls(function: &Function) -> Vec<KnownCall> {
    if !function.code.contains(">>>") || !function.attributes().is_empty() {
        return Vec::new();
    }
    let calls = python::with_module(&function.program(), |module| {
        let line = module.line(module.statements.last()?.node.as_function_def_stmt()?.name.range.start());
        Some(CallIndex::new(vec![FileCalls::of(module, "", false, &[])], 1).calls_of(function, "", line))
    });
    calls.into_iter().flatten().flatten().filter(|call| call.origin == Origin::Doctest).collect()
}
