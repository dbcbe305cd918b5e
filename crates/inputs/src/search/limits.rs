//! The limits that a sandbox applies while it carries out the rounds of a search. A step is a call or a turn of a loop.
//! An operation on a large value takes several.

use std::time::Duration;

/// The CPU time for one call whose steps are counted. The steps end nearly all calls a hundred times sooner. This limit is
/// for those that take long without steps, as in a regular expression.
pub const TRIAL_LIMIT: Duration = Duration::from_secs(1);

/// A longer program is not measured. No sample contains one.
pub const MAX_PROGRAM_BYTES: usize = 200_000;
/// The search drops an input whose result has more characters than this.
const MAX_RESULT_CHARS: usize = 300;
/// The search ends after its mutants or inputs have ended this many processes.
pub const MAX_PROCESSES: usize = 6;

/// The limits of a round, by their names in the runner.
pub const BUDGET: [(&str, i64); 8] = [
    // Defining the program may take this many steps.
    ("max_steps", 5_000),
    // A definition and a call cost this many steps, besides those that they take themselves.
    ("definition_steps", 40),
    ("call_steps", 4),
    // A mutant may take `step_factor` times the steps of the function, plus `spare_steps`.
    ("step_factor", 3),
    ("spare_steps", 20),
    // The inputs that take one path through the function may use this many steps without a kill.
    ("max_idle_steps", 2_500),
    ("max_finds", 24),
    ("max_result_chars", MAX_RESULT_CHARS as i64),
];

/// The further limits of a round that looks for variety. In other rounds they are 0.
pub const VARIETY: [(&str, i64); 4] = [
    // The number of different returned values.
    ("wanted_values", 14),
    // The number of examples for each of None, True and False, and for each error.
    ("wanted_per_kind", 7),
    ("wanted_per_error", 3),
    // This many paths through the function get two examples each.
    ("max_paths", 16),
];
