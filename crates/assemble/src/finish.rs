//! Finishes a sample: the columns that depend on its examples. Users select samples by the measurements among them.

use basics::profile::Profile;
use foldhash::HashMap;
use python::presentation::{imports_of_results, with_imports};
use records::{Example, Measures, Sample, reason::Reason};

use super::{
    candidate::Candidate, examples::ExecutedExample, published_columns::published_columns, select::Selection,
    settings::AssembleSettings,
};

pub(crate) const MAX_PROMPT_CHARS: usize = 32_768;
/// Shares are rounded to four decimal places.
const ROUNDING: f64 = 10_000.0;

/// What a sample gives, shows and tests.
pub(crate) struct SampleDesign {
    /// The code that the prompt gives.
    pub given: String,
    pub selection: Selection,
    /// The mutants of the code that is not given.
    pub mutants: Vec<u32>,
    /// See [`records::Traits::episodes_only`].
    pub episodes_only: bool,
}

/// Fills in the examples and the measurements of a sample that has its prompt. Examples that it has already must be
/// the first ones of the plan, and they stay as they are.
///
/// # Errors
/// Returns the number of characters in the prompt if it is too long.
pub(crate) fn finish(
    mut sample: Sample,
    candidate: &Candidate,
    plan: SampleDesign,
    settings: &AssembleSettings,
) -> Result<Sample, usize> {
    let chars = sample.prompt.chars().count();
    if chars > MAX_PROMPT_CHARS && !settings.skip_filters.iter().any(|it| it == Reason::PromptTooLong.as_str()) {
        return Err(chars);
    }
    let (kept, SampleDesign { given, selection: Selection { shown, .. }, mutants, episodes_only }) =
        (plan.selection.all(), plan);
    sample.traits.episodes_only |= episodes_only;
    let killed_by = |indices: &[usize]| {
        mutants.iter().filter(|it| indices.iter().any(|at| candidate.examples[*at].killed.contains(it))).count() as u32
    };
    let (mutants, killed, killed_by_shown) = (mutants.len() as u32, killed_by(&kept), killed_by(&shown));
    let shown: Vec<usize> = shown.iter().filter_map(|index| kept.binary_search(index).ok()).collect();
    let examples: Vec<ExecutedExample> = kept.iter().map(|index| candidate.examples[*index].clone()).collect();
    let candidate = Candidate::new(candidate.executed, candidate.program, &examples);
    sample.examples.extend(examples.iter().skip(sample.examples.len()).map(ExecutedExample::to_record));

    let own_name = &candidate.executed.function.name;
    if sample.function_name != *own_name {
        sample.traits.masked = true;
        sample.provenance.insert("source_name".to_owned(), own_name.as_str().into());
    }
    if settings.profile == Profile::Strict {
        sample.code = with_imports_of_results(&sample.code, &sample.examples);
    }

    Ok(Sample {
        given,
        published: published_columns(settings, &candidate, &shown),
        shown,
        measures: Measures { mutants, killed, killed_by_shown, ..measure(&candidate) },
        ..sample
    })
}

/// The program with the imports under which the results of its examples are code.
pub(crate) fn with_imports_of_results(program: &str, examples: &[Example]) -> String {
    let imports = imports_of_results(examples.iter().filter_map(|example| example.output.as_deref()), program);
    if imports.is_empty() { program.to_owned() } else { with_imports(program, &imports) }
}

fn measure(candidate: &Candidate) -> Measures {
    let Candidate { executed, examples, coverage, .. } = candidate;
    let mut outputs: HashMap<&str, usize> = HashMap::with_capacity_and_hasher(examples.len(), Default::default());
    for example in examples.iter().filter(|example| example.returns()) {
        *outputs.entry(&example.outcome_key).or_default() += 1;
    }
    let returning: usize = outputs.values().sum();
    let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
    Measures {
        parameters: executed.function.parameters.clone(),
        lines: count(coverage.statement_count),
        branches: count(coverage.branch_count),
        coverage: coverage.statement_share().map(rounded),
        distinct_outputs: count(outputs.len()),
        top_output_share: share(outputs.values().copied().max().unwrap_or(0), returning),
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
