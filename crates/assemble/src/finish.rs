//! Finishes a sample by filling in the columns that depend on its examples. Among them are the measurements by which
//! users select samples.

use basics::profile::Profile;
use foldhash::HashMap;
use presentation::{imports_of_results, with_imports};
use records::{Example, Measures, Sample, reason::Reason};

use super::{
    candidate::SampleCandidate, executed_example::ExecutedExample, filters::FailedCheck,
    published_columns::published_columns, select::ExampleSelection, settings::AssembleSettings,
};

pub(crate) const MAX_PROMPT_CHARS: usize = 32_768;

/// Shares are rounded to four decimal places.
const ROUNDING: f64 = 10_000.0;

/// What a sample gives, shows and tests.
pub(crate) struct SampleDesign {
    /// The code that the prompt gives, so that an answer need not contain it.
    pub given: String,
    pub selection: ExampleSelection,
    /// The indices of the mutants of the code that is not given.
    pub mutants: Vec<u32>,
    /// See [`records::Traits::episodes_only`].
    pub episodes_only: bool,
}

impl SampleDesign {
    /// Returns a design without given code and without mutants, in which all examples that are not `shown` are tests.
    pub fn testing_the_rest(shown: Vec<usize>, example_count: usize) -> Self {
        let selection = ExampleSelection::testing_the_rest(shown, example_count);
        Self { given: String::new(), selection, mutants: Vec::new(), episodes_only: false }
    }

    /// Like [`Self::testing_the_rest`], but all mutants count.
    pub fn showing(shown: Vec<usize>, candidate: &SampleCandidate) -> Self {
        let mutants = (0..candidate.program.mutants.len() as u32).collect();
        Self { mutants, ..Self::testing_the_rest(shown, candidate.examples.len()) }
    }

    /// Counts the mutants of the design that are killed by the examples with these indices.
    fn count_killed(&self, example_indices: &[usize], examples: &[ExecutedExample]) -> u32 {
        let is_killed = |mutant: &u32| example_indices.iter().any(|&index| examples[index].killed.contains(mutant));
        self.mutants.iter().filter(|mutant| is_killed(mutant)).count() as u32
    }
}

/// Fills in the examples and the measurements of a sample that has its prompt. If the sample has examples already, they
/// must be the first ones of the design, and they stay as they are.
pub(crate) fn finish(
    mut sample: Sample,
    candidate: &SampleCandidate,
    design: SampleDesign,
    settings: &AssembleSettings,
) -> Result<Sample, FailedCheck> {
    check_prompt_length(&sample.prompt, settings)?;

    // The sample has only the examples of the design, so `shown` must refer to their positions among those.
    let kept_indices = design.selection.all();
    let kept_examples: Vec<ExecutedExample> =
        kept_indices.iter().map(|&index| candidate.examples[index].clone()).collect();
    let new_examples = kept_examples.iter().skip(sample.examples.len());
    sample.examples.extend(new_examples.map(ExecutedExample::to_record));
    sample.shown = design.selection.shown.iter().filter_map(|index| kept_indices.binary_search(index).ok()).collect();

    let with_kept_examples = SampleCandidate::new(candidate.executed, candidate.program, &kept_examples);
    sample.published = published_columns(settings, &with_kept_examples, &sample.shown);
    sample.measures = Measures {
        mutants: design.mutants.len() as u32,
        killed: design.count_killed(&kept_indices, candidate.examples),
        killed_by_shown: design.count_killed(&design.selection.shown, candidate.examples),
        ..measure(&with_kept_examples)
    };

    note_masked_name(&mut sample, &candidate.executed.function.name);
    if settings.profile == Profile::Strict {
        sample.code = with_imports_of_results(&sample.code, &sample.examples);
    }
    sample.traits.episodes_only |= design.episodes_only;
    sample.given = design.given;
    Ok(sample)
}

fn check_prompt_length(prompt: &str, settings: &AssembleSettings) -> Result<(), FailedCheck> {
    let chars = prompt.chars().count();
    let allows_any_length = settings.skip_filters.iter().any(|rule| rule == Reason::PromptTooLong.as_str());

    if chars > MAX_PROMPT_CHARS && !allows_any_length {
        let detail = format!("the prompt has {chars} characters; {MAX_PROMPT_CHARS} are allowed");
        return Err(FailedCheck { reason: Reason::PromptTooLong, detail });
    }
    Ok(())
}

/// Marks the sample as masked if the function's original name was replaced in it, and records the original name.
fn note_masked_name(sample: &mut Sample, source_name: &str) {
    if sample.function_name != source_name {
        sample.traits.masked = true;
        sample.provenance.insert("source_name".to_owned(), source_name.into());
    }
}

/// Returns the program with the imports added that are needed to evaluate the outputs of its examples as code.
pub(crate) fn with_imports_of_results(program: &str, examples: &[Example]) -> String {
    let outputs = examples.iter().filter_map(|example| example.output.as_deref());
    let imports = imports_of_results(outputs, program);

    if imports.is_empty() { program.to_owned() } else { with_imports(program, &imports) }
}

/// Returns all measurements except those about mutants.
fn measure(candidate: &SampleCandidate) -> Measures {
    let SampleCandidate { executed, examples, coverage, .. } = candidate;

    let mut count_by_output: HashMap<&str, usize> =
        HashMap::with_capacity_and_hasher(examples.len(), Default::default());
    for example in candidate.returning_examples() {
        *count_by_output.entry(&example.outcome_key).or_default() += 1;
    }
    let returning: usize = count_by_output.values().sum();
    let with_top_output = count_by_output.values().copied().max().unwrap_or(0);

    let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    Measures {
        parameters: executed.function.parameters.clone(),
        lines: to_u32(coverage.statement_count),
        branches: to_u32(coverage.branch_count),
        coverage: coverage.statement_share().map(rounded),
        distinct_outputs: to_u32(count_by_output.len()),
        top_output_share: share(with_top_output, returning),
        error_share: share(examples.len() - returning, examples.len()),
        ..Measures::default()
    }
}

fn share(part: usize, whole: usize) -> f64 {
    if whole == 0 { 0.0 } else { rounded(part as f64 / whole as f64) }
}

fn rounded(share: f64) -> f64 {
    (share * ROUNDING).round() / ROUNDING
}
