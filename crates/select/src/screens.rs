//! The conditions that look at one sample alone, so that all cores can check them.

use std::cell::LazyCell;

use collect::Benchmarks;
use dataset::{
    input::{self, Condition, ConditionResult, Dataset, SPLIT},
    output::{Layout, rows::Row as _},
};
use records::Sample;
use runtime::{error::Failure, output_folder::SampleFiles, random::Random};

use crate::{
    SelectSettings,
    counts::Step,
    sources::public_name,
    twins::{Keys, SampleSet},
};

/// All conditions, in the order in which they are checked.
pub(crate) struct Screens(Vec<Screen>);

enum Screen {
    Sample(f64),
    Where(Condition),
    /// It has two steps: the samples, and their twins.
    Exclude(String, SampleSet),
    Benchmarks(Benchmarks),
    /// The validation split of each input, with the positions of the inputs that belong to the same dataset.
    OtherValidation(Vec<(Vec<usize>, SampleSet)>),
}

/// Why a sample is removed.
pub(crate) struct Objection {
    /// The position of the condition among the steps.
    pub step: usize,
    pub is_for_empty_value: bool,
}

impl Screens {
    pub fn new(
        inputs: &[Dataset],
        settings: &SelectSettings,
        Layout { has_difficulty, .. }: Layout,
    ) -> Result<Self, Failure> {
        let own = Sample::columns(Layout { has_difficulty, ..Layout::default() }).into_iter().map(|it| it.name);
        let added = inputs.iter().flat_map(|input| &input.columns).map(String::as_str);
        let columns: Vec<&str> = own.chain(added).chain([SPLIT]).collect();
        let mut screens = Vec::from_iter(settings.sample.map(Screen::Sample));
        for text in &settings.conditions {
            screens.push(Screen::Where(Condition::new(text, &columns).map_err(|problem| invalid(text, &problem))?));
        }
        for (path, readable) in settings.exclude.iter().zip(settings.excluded_paths()) {
            let mut set = SampleSet::read(&SampleFiles::find(&readable)?.files)?;
            if set.lacks_behaviours {
                set.learn_behaviours(inputs.iter().flat_map(|input| &input.files))?;
            }
            screens.push(Screen::Exclude(public_name(path), set));
        }
        if !settings.decontaminate.is_empty() {
            screens.push(Screen::Benchmarks(Benchmarks::read(&settings.decontaminate, &Default::default())?));
        }
        let origins: Vec<_> =
            inputs.iter().map(|it| it.folder.as_ref().unwrap_or(&it.path).canonicalize().ok()).collect();
        let mut splits = Vec::new();
        for (input, origin) in inputs.iter().zip(&origins) {
            let same: Vec<usize> = (0..inputs.len()).filter(|at| origins[*at] == *origin).collect();
            let files: Vec<_> = input.files.iter().filter(|file| file.is_for_validation).collect();
            if same.len() < inputs.len() && !files.is_empty() {
                splits.push((same, SampleSet::read(files)?));
            }
        }
        if !splits.is_empty() {
            screens.push(Screen::OtherValidation(splits));
        }
        Ok(Self(screens))
    }

    /// The steps of the summary, without counts.
    pub fn steps(&self) -> Vec<Step> {
        let names = self.0.iter().flat_map(|screen| match screen {
            Screen::Sample(share) => vec![format!("--sample {share}")],
            Screen::Where(condition) => vec![format!("--where {}", condition.text)],
            Screen::Exclude(name, _) => vec![format!("--exclude {name}"), format!("--exclude {name}: twins")],
            Screen::Benchmarks(all) => all.names().iter().map(|name| format!("--decontaminate {name}")).collect(),
            Screen::OtherValidation(_) => vec!["the validation split of another input has it, or a twin".to_owned()],
        });
        names.map(Step::new).collect()
    }

    /// The first condition that a sample of the input at this position fails.
    pub fn objection(
        &self,
        sample: &Sample,
        is_for_validation: bool,
        input: usize,
    ) -> Result<Option<Objection>, Failure> {
        let row = LazyCell::new(|| input::as_row(sample, is_for_validation));
        let keys = LazyCell::new(|| Keys::of(sample));
        let failed_if = |has_failed| if has_failed { ConditionResult::Failed } else { ConditionResult::Met };
        let mut verdicts = Vec::new();
        for screen in &self.0 {
            match screen {
                Screen::Sample(share) => {
                    // The choice must not follow that of `run --sample`, or that of the wording.
                    let mut random = Random::of(&format!("select {}", Sample::function_id_of(&sample.id)));
                    verdicts.push(failed_if(!random.with_probability(*share)));
                }
                Screen::Where(condition) => {
                    let at_sample = |problem| invalid(&condition.text, &format!("sample {}: {problem}", sample.id));
                    verdicts.push(condition.check(&row).map_err(at_sample)?);
                }
                Screen::Exclude(_, set) => verdicts.extend([set.has(&keys), set.has_twin(&keys)].map(failed_if)),
                Screen::Benchmarks(benchmarks) => {
                    let found = benchmark_with(sample, benchmarks)?;
                    verdicts.extend((0..benchmarks.names().len()).map(|position| failed_if(found == Some(position))));
                }
                Screen::OtherValidation(splits) => {
                    let mut others = splits.iter().filter(|(same, _)| !is_for_validation && !same.contains(&input));
                    verdicts.push(failed_if(others.any(|(_, set)| set.has(&keys) || set.has_twin(&keys))));
                }
            }
            if let Some(step) = verdicts.iter().position(|verdict| *verdict != ConditionResult::Met) {
                return Ok(Some(Objection { step, is_for_empty_value: verdicts[step] == ConditionResult::Unknown }));
            }
        }
        Ok(None)
    }
}

fn invalid(condition: &str, problem: &str) -> Failure {
    Failure::Usage(format!("--where '{condition}': {problem}"))
}

/// The position of a benchmark that has the function. Looks at the program, at its original if it was mended, and at the
/// answer, which may be a rewrite.
fn benchmark_with(sample: &Sample, benchmarks: &Benchmarks) -> Result<Option<usize>, Failure> {
    let mut programs = python::closed_python_blocks(&sample.completion);
    programs.extend([&sample.code, &sample.completion].map(String::clone));
    programs.extend(sample.traits.original_code.clone());
    let overlaps = |module: &python::Module<'_>| {
        let functions = module.canonical_functions();
        functions.first()?;
        Some(benchmarks.overlap(&module.similarity_hashes_of_all(), || functions).map(|overlap| overlap.benchmark))
    };
    let verdicts = programs.iter().filter_map(|program| python::with_module(program, overlaps).ok().flatten());
    let unreadable = || Failure::Usage(format!("--decontaminate: the sample {} has no function to compare", sample.id));
    verdicts.reduce(Option::or).ok_or_else(unreadable)
}
