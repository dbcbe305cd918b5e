//! The program in an answer: its limits, and the code that runs before it.

use python::literals::strings::quote;

/// Largest answer that is scored by value. A longer one is wrong.
pub const MAX_ANSWER_BYTES: usize = 1 << 20;
/// An answer may always take this much CPU time for each call.
pub const MIN_ANSWER_TIME_MS: u64 = 1000;

/// Prepends `given`, which is the code that the prompt provides, to a program. The program may define the same names
/// again.
pub fn with_given(given: &str, program: &str) -> String {
    if given.is_empty() {
        program.to_owned()
    } else if program.contains("__future__") {
        // An import from `__future__` must be the first statement of the code that is compiled. So the program cannot
        // simply follow `given`, and `exec` compiles it on its own.
        format!("{given}\nexec({})\n", quote(program))
    } else {
        // Without `pass`, an indented program would continue the last definition.
        format!("{given}\npass\n{program}")
    }
}
