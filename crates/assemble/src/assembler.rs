//! Checks the settings for samples, and answers the questions that other steps have about them.
//!
//! `--skip-filters` identifies a filter by its `Reason`.

use basics::{profile::Profile, usage::UsageError};
use records::{ExecutedFunction, Rejection, Sample, reason::Reason};

use super::{
    compat,
    filters::filters_of,
    settings::{AnswerForm, AssembleSettings, Format, Task},
    wording::Wording,
};

/// `--skip-filters` accepts these reasons in addition to those in the module `filters`.
const FURTHER_SKIPPABLE_REASONS: [Reason; 11] = [
    Reason::Buggy,
    Reason::FailsOwnTest,
    Reason::NeedsObjects,
    Reason::Undetermined,
    Reason::NotInferable,
    Reason::WeakTests,
    Reason::NoQuestion,
    Reason::PromptTooLong,
    Reason::ControlToken,
    Reason::Unreviewed,
    Reason::AnswerMismatch,
];

/// The checked settings of [`super::assemble`]. They are the same for all functions of a run.
#[derive(Clone, Debug)]
pub struct Assembler {
    pub(crate) settings: AssembleSettings,
    /// The filters that `--skip-filters` switches off.
    pub(crate) skipped_rules: Vec<Reason>,
    pub(crate) wording: Wording,
    pub(crate) seed: u64,
    /// `None` if the command makes no variants.
    pub(crate) assemble_variants: Option<OfVariants>,
}

/// Makes the samples of a function with switches. The crate `variants` implements this callback. That crate depends on
/// this one, so the callback has to be passed in.
pub type OfVariants = fn(&ExecutedFunction, &Assembler) -> Result<Vec<Sample>, Box<Rejection>>;

impl Assembler {
    /// Checks the settings and reads the wording of prompts. `seed` is the seed of the run.
    ///
    /// # Errors
    /// [`UsageError`] if a setting or the wording file is invalid.
    pub fn new(settings: &AssembleSettings, seed: u64) -> Result<Self, UsageError> {
        check_flags(settings)?;
        let skipped_rules = settings.skip_filters.iter().map(|name| parse_rule(name)).collect::<Result<_, _>>()?;

        let mut settings = settings.clone();
        settings.task.sort_unstable();
        settings.task.dedup();

        let wording = match &settings.wording_text {
            Some(text) => Wording::parse(text, None, settings.base_wording())?,
            None => Wording::load(settings.wording.as_deref(), settings.base_wording())?,
        };
        Ok(Self { settings, skipped_rules, wording, seed, assemble_variants: None })
    }

    /// Returns an assembler that passes functions with switches to `assemble_variants`, instead of rejecting them.
    pub fn with_variants(self, assemble_variants: OfVariants) -> Self {
        Self { assemble_variants: Some(assemble_variants), ..self }
    }

    /// Returns a copy that makes samples for these tasks, instead of those of `--task`.
    pub fn for_tasks(&self, task: Vec<Task>) -> Self {
        let settings = AssembleSettings { task, ..self.settings.clone() };
        Self { settings, ..self.clone() }
    }

    /// The settings, with the tasks sorted and without repeats.
    pub fn settings(&self) -> &AssembleSettings {
        &self.settings
    }

    /// Whether the run makes inductions.
    pub fn asks_for_functions(&self) -> bool {
        self.settings.task.contains(&Task::Induction)
    }

    /// Whether the run makes deductions or abductions.
    pub fn asks_questions(&self) -> bool {
        self.question_tasks().next().is_some()
    }

    pub(crate) fn question_tasks(&self) -> impl Iterator<Item = Task> {
        self.settings.task.iter().copied().filter(|task| task.is_question())
    }

    /// Whether a model's verdict also costs a function its deductions and abductions. The other verdicts only say that
    /// nobody could or should work the function out from examples.
    pub fn rejects_questions_for(&self, verdict: Reason) -> bool {
        verdict == Reason::NeedsObjects && self.is_strict() && !self.skips(verdict)
    }

    /// The seed of the run.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Whether `--skip-filters` keeps functions that would be rejected for this reason.
    pub fn skips(&self, reason: Reason) -> bool {
        self.skipped_rules.contains(&reason)
    }

    /// Whether a usable verdict from the review is required. If so, a function without one counts as failed.
    pub fn needs_verdicts(&self) -> bool {
        self.is_strict() && !self.skips(Reason::Unreviewed)
    }

    /// Whether a sample's own answer must pass its examples. This is not required if the user keeps functions whose
    /// results vary.
    pub fn checks_answers(&self) -> bool {
        let causes_of_mismatches =
            [Reason::AnswerMismatch, Reason::Unstable, Reason::GlobalState, Reason::UndefinedName];
        let accepts_mismatches = causes_of_mismatches.into_iter().any(|reason| self.skips(reason));
        self.is_strict() && !accepts_mismatches
    }

    /// Whether a function in which the reviewer has fixed a bug may take the place of the collected one.
    pub fn mends(&self) -> bool {
        let wants_code_as_written = self.settings.answer_form() == AnswerForm::Source;
        self.is_strict() && !wants_code_as_written && !self.skips(Reason::Buggy)
    }

    /// Whether the run has the strict profile. The other one, `reference`, imitates the published dataset.
    pub(crate) fn is_strict(&self) -> bool {
        self.settings.profile == Profile::Strict
    }
}

/// Refuses flags that ask for no sample, or that do not fit the format.
fn check_flags(settings: &AssembleSettings) -> Result<(), UsageError> {
    if settings.renderings == 0 || settings.task.is_empty() {
        return Err(UsageError("--task needs at least one task, and --renderings must be at least 1".into()));
    }
    if settings.chat && settings.format == Format::Reference {
        return Err(UsageError("--chat: `--format reference` has no messages".into()));
    }

    let wants_published_columns = settings.keep_raw || settings.for_eval;
    if wants_published_columns && settings.format != Format::Reference {
        return Err(UsageError("--keep-raw and --for-eval need `--format reference`".into()));
    }
    Ok(())
}

/// Reads one name of `--skip-filters`.
fn parse_rule(name: &str) -> Result<Reason, UsageError> {
    if let Some(reason) = compat::retired_rule(name) {
        return Ok(reason);
    }

    let mut skippable: Vec<Reason> = filters_of(Profile::Strict).iter().map(|rule| rule.reason).collect();
    skippable.extend(FURTHER_SKIPPABLE_REASONS);
    if let Some(reason) = skippable.iter().find(|reason| reason.as_str() == name) {
        return Ok(*reason);
    }

    let names = skippable.iter().map(|reason| reason.as_str()).collect::<Vec<_>>().join(", ");
    Err(UsageError(format!("--skip-filters {name}: there is no such rule; the rules are {names}")))
}
