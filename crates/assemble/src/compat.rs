//! Handles the records and runs of older releases.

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
        let has_form_of_test_set = item_rules.is_none_or(|version| version < ITEM_RULES_AFTER_0_8);
        Self { has_form_of_test_set, ..self.with_names_of_run(identity) }
    }

    /// Turns `--names auto` into `--names keep` if 0.9.0 or an older release has begun the run with this identity. The
    /// files of such a run have no column that could mark a masked name.
    pub fn with_names_of_run(&self, identity: &Value) -> Self {
        let first_format = identity["first_format"].as_u64();
        let lacks_masked_column = first_format.is_none_or(|format| format < FIRST_FORMAT_WITH_MASKED_COLUMN);

        let names = if self.names == Names::Auto && lacks_masked_column { Names::Keep } else { self.names };
        Self { names, ..self.clone() }
    }

    /// Takes those of a run's `stored` settings that only the flags of 0.11.0 and older could set: `--legacy-columns`,
    /// and the `retired_rule` of `--skip-filters`.
    pub fn restore_retired(&mut self, stored: &Self) {
        self.legacy_columns = stored.legacy_columns;

        for (position, name) in stored.skip_filters.iter().enumerate() {
            if retired_rule(name).is_some() {
                self.skip_filters.insert(position.min(self.skip_filters.len()), name.clone());
            }
        }
    }

    /// A copy without what [`Self::restore_retired`] takes, so that flags can express it.
    pub fn without_retired(&self) -> Self {
        let mut settings = Self { legacy_columns: false, ..self.clone() };
        settings.skip_filters.retain(|name| retired_rule(name).is_none());
        settings
    }
}

/// Recognizes a name that the `skip_filters` of a stored run may have, although it switches nothing off.
///
/// The first release checked `context_too_long` in this crate, and releases up to 0.11.0 accepted the name.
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
