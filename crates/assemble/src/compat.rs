//! Handles the records, runs and flags of older releases.

use records::{ExecutedFunction, Execution, Mark, reason::Reason};
use serde_json::Value;

use super::settings::{AssembleSettings, Names};

/// The lowest value of `item_rules` in the identity of a run that a release after 0.8.0 has begun.
const ITEM_RULES_AFTER_0_8: u64 = 4;

/// This is the first format with a column that marks masked names. Release 0.9.0 wrote an earlier one.
const FIRST_FORMAT_WITH_MASKED_COLUMN: u64 = 11;

impl AssembleSettings {
    /// Adapts the settings to the run with this identity, so that a continued run keeps its kind of samples.
    ///
    /// If 0.8.0 or an older release has begun the run, the reference profile keeps the wording of the test set, and
    /// shows at most ten examples. [`Self::with_names_of_run`] is applied too.
    pub fn for_run(&self, identity: &Value) -> Self {
        let item_rules = identity["item_rules"].as_u64();
        let is_of_older_run = item_rules.is_none_or(|version| version < ITEM_RULES_AFTER_0_8);
        Self { is_of_older_run, ..self.with_names_of_run(identity) }
    }

    /// Turns `--names auto` into `--names keep` if 0.9.0 or an older release has begun the run with this identity. The
    /// files of such a run have no column that could mark a masked name.
    pub fn with_names_of_run(&self, identity: &Value) -> Self {
        let first_format = identity["first_format"].as_u64();
        let lacks_masked_column = first_format.is_none_or(|format| format < FIRST_FORMAT_WITH_MASKED_COLUMN);

        let names = if self.names == Names::Auto && lacks_masked_column { Names::Keep } else { self.names };
        Self { names, ..self.clone() }
    }
}

/// Recognizes a name that `--skip-filters` still accepts, although it switches nothing off.
///
/// The first release checked `context_too_long` in this crate. Now only `collect` checks it.
pub(crate) fn retired_rule(name: &str) -> Option<Reason> {
    (name == Reason::ContextTooLong.as_str()).then_some(Reason::ContextTooLong)
}

/// Gives a record of format 4 the marks that a review leaves today.
///
/// A record of format 4 only says on which calls the blind reader's attempt differs from the function. The prompt must
/// show the shortest of these calls, and the others become tests.
pub(crate) fn convert_marks_of_format_4(executed: &mut ExecutedFunction) {
    let mut differing: Vec<&mut Execution> = executed
        .executions
        .iter_mut()
        .filter(|call| matches!(call.mark, Some(Mark::Counterexample | Mark::FailedTest)))
        .collect();
    differing.sort_by_key(|call| call.input.len());

    for (rank, call) in differing.into_iter().enumerate() {
        call.mark = Some(if rank == 0 { Mark::Needed } else { Mark::Test });
    }
}
