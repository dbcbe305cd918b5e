//! The conditions that look at one sample alone, so that all cores can check them.
//!
//! Each condition has one or more steps. A step is one line with a count of removed samples in the report that `select`
//! prints.

use std::cell::LazyCell;

use collect::Benchmarks;
use dataset::{
    input::{self, Condition, ConditionResult, Dataset},
    output::{Layout, documents::Document, rows::Row as _},
};
use records::Sample;
use runtime::{error::Failure, output_folder::SampleFiles, random::Random};

use crate::{
    SelectSettings,
    counts::Removal,
    hashes::seeded,
    sources::public_name,
    twins::{SampleKeys, SampleSet},
    unfit::Checks,
};

/// All conditions, in the order in which they are checked.
pub(crate) struct Screens {
    screens: Vec<Screen>,
    columns_read: Vec<String>,
}

enum Screen {
    /// Keeps this share of the functions, with this seed.
    Sample(f64, u64),
    /// Keeps these tasks.
    Tasks(Vec<String>),
    /// Keeps the samples from which documents can be made.
    Documents,
    Where(Condition),
    /// An excluded dataset with its name. It has two steps: one for its samples, and one for their twins.
    Exclude(String, SampleSet),
    Benchmarks(Benchmarks),
    /// Removes training samples that a validation split has. Its steps are for another dataset's split, and for their own.
    Validation(Vec<ValidationSplit>),
    /// The checks of each input. There is a step for secrets, and one for control tokens.
    Unfit(Vec<Checks>),
}

/// The validation split of one input.
struct ValidationSplit {
    /// The positions of all inputs that belong to the same dataset. Only the behaviours of their samples are checked
    /// against this split.
    same_dataset: Vec<usize>,
    samples: SampleSet,
}

/// Why a sample is removed.
pub(crate) struct Objection {
    /// The position of the condition among the steps.
    pub step: usize,
    /// Whether the condition could not be decided, because a column that it names has no value.
    pub is_for_empty_value: bool,
}

impl Screens {
    pub fn new(
        inputs: &[Dataset],
        settings: &SelectSettings,
        Layout { has_difficulty, .. }: Layout,
    ) -> Result<Self, Failure> {
        let standard =
            Sample::columns(Layout { has_difficulty, ..Layout::default() }).into_iter().map(|column| column.name);
        let added = inputs.iter().flat_map(|input| &input.columns).map(String::as_str);
        let columns: Vec<&str> = standard.chain(added).collect();

        let seed = settings.seed.unwrap_or_default();
        let mut screens = Vec::from_iter(settings.sample.map(|share| Screen::Sample(share, seed)));
        screens.extend(settings.shares.iter().map(|shares| Screen::Tasks(shares.names().map(str::to_owned).collect())));
        screens.extend(settings.writes_documents().then_some(Screen::Documents));
        let mut columns_read = Vec::new();
        for text in &settings.conditions {
            let condition = Condition::new(text, &columns).map_err(|problem| invalid(text, &problem))?;
            columns_read.extend(condition.columns.iter().cloned());
            screens.push(Screen::Where(condition));
        }
        // `readable` differs from `path` for an unfinished run, of which a snapshot is read.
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

        let splits = validation_splits(inputs)?;
        if !splits.is_empty() {
            screens.push(Screen::Validation(splits));
        }
        screens.push(Screen::Unfit(inputs.iter().map(Checks::of).collect()));
        Ok(Self { screens, columns_read })
    }

    /// The steps of the summary, without counts.
    pub fn steps(&self) -> Vec<Removal> {
        let always_shown = |names: Vec<String>| Vec::from_iter(names.into_iter().map(Removal::new));
        let shown_if_used =
            |names: [&str; 2]| names.map(|name| Removal { is_hidden_at_zero: true, ..Removal::new(name) }).into();

        let steps = self.screens.iter().flat_map(|screen| match screen {
            Screen::Sample(share, _) => always_shown(vec![format!("--sample {share}")]),
            Screen::Tasks(_) => always_shown(vec!["--shares: its task has no share".into()]),
            Screen::Documents => {
                always_shown(vec!["--format text: only inductions with examples and code give documents".into()])
            }
            Screen::Where(condition) => always_shown(vec![format!("--where {}", condition.text)]),
            Screen::Exclude(name, _) => {
                always_shown(vec![format!("--exclude {name}"), format!("--exclude {name}: twins")])
            }
            Screen::Benchmarks(all) => {
                always_shown(all.names().iter().map(|name| format!("--decontaminate {name}")).collect())
            }
            Screen::Validation(_) => shown_if_used([
                "the validation split of another input has it, or a twin",
                "the validation split of its own dataset has a twin",
            ]),
            Screen::Unfit(_) => shown_if_used(["it has a secret", "it has a control token of a chat template"]),
        });
        steps.collect()
    }

    /// Whether a condition of `--where` reads this column.
    pub fn read(&self, column: &str) -> bool {
        self.columns_read.iter().any(|name| name == column)
    }

    /// The first condition that a sample of the input at this position fails.
    pub fn objection(&self, sample: &Sample, input: usize) -> Result<Option<Objection>, Failure> {
        let row = LazyCell::new(|| input::as_row_for(sample, |column| self.read(column)));
        let keys = LazyCell::new(|| SampleKeys::of(sample));
        let failed_if = |has_failed| if has_failed { ConditionResult::Failed } else { ConditionResult::Met };

        // There is one verdict for each step, in the order of `steps`.
        let mut verdicts = Vec::new();
        for screen in &self.screens {
            match screen {
                Screen::Sample(share, seed) => {
                    // `run --sample` and the choice of a prompt's wording also use a function's id as their random
                    // seed. The prefix gives this choice another seed, so that it is independent of theirs.
                    let mut random = Random::of(&format!("select {}", seeded(sample.function_id(), *seed)));
                    verdicts.push(failed_if(!random.with_probability(*share)));
                }
                Screen::Tasks(tasks) => verdicts.push(failed_if(!tasks.contains(&sample.task))),
                Screen::Documents => verdicts.push(failed_if(!Document::can_be_made_of(sample))),
                Screen::Where(condition) => {
                    let at_sample = |problem| invalid(&condition.text, &format!("sample {}: {problem}", sample.id));
                    verdicts.push(condition.check(&row).map_err(at_sample)?);
                }
                Screen::Exclude(_, set) => verdicts.extend([set.has(&keys), set.has_twin(&keys)].map(failed_if)),
                Screen::Benchmarks(benchmarks) => {
                    let found = benchmark_with(sample, benchmarks)?;
                    verdicts.extend((0..benchmarks.names().len()).map(|position| failed_if(found == Some(position))));
                }
                Screen::Validation(splits) => {
                    let (own, others): (Vec<_>, Vec<_>) =
                        splits.iter().partition(|split| split.same_dataset.contains(&input));
                    let is_in_other = || others.iter().any(|it| it.samples.has(&keys) || it.samples.has_twin(&keys));
                    let has_twin_in_own = || own.iter().any(|it| it.samples.has_behaviour(&sample.traits.behaviour));

                    let is_for_training = !sample.is_for_validation;
                    verdicts.push(failed_if(is_for_training && is_in_other()));
                    verdicts.push(failed_if(is_for_training && has_twin_in_own()));
                }
                Screen::Unfit(checks) => verdicts.extend(checks[input].faults_of(sample).map(failed_if)),
            }
            if let Some(step) = verdicts.iter().position(|verdict| *verdict != ConditionResult::Met) {
                return Ok(Some(Objection { step, is_for_empty_value: verdicts[step] == ConditionResult::Unknown }));
            }
        }
        Ok(None)
    }
}

/// Reads the validation split of each input.
fn validation_splits(inputs: &[Dataset]) -> Result<Vec<ValidationSplit>, Failure> {
    let origin_of = |input: &Dataset| input.folder.as_ref().unwrap_or(&input.path).canonicalize().ok();
    let origins: Vec<_> = inputs.iter().map(origin_of).collect();

    let mut splits = Vec::new();
    for (input, origin) in inputs.iter().zip(&origins) {
        let same_dataset: Vec<usize> = (0..inputs.len()).filter(|position| origins[*position] == *origin).collect();
        let files: Vec<_> = input.files.iter().filter(|file| file.is_for_validation).collect();
        if !files.is_empty() {
            splits.push(ValidationSplit { same_dataset, samples: SampleSet::read(files)? });
        }
    }
    Ok(splits)
}

fn invalid(condition: &str, problem: &str) -> Failure {
    Failure::Usage(format!("--where '{condition}': {problem}"))
}

/// The position of a benchmark that has the function. Looks at the program, at the original program if a bug in it
/// was fixed, and at the answer, which may be a model's rewrite of the program.
fn benchmark_with(sample: &Sample, benchmarks: &Benchmarks) -> Result<Option<usize>, Failure> {
    let mut programs = markup::fences::closed_python_blocks(&sample.completion);
    programs.extend([&sample.code, &sample.completion].map(String::clone));
    programs.extend(sample.traits.original_code.clone());

    let mut has_function = false;
    let mut first_benchmark = None;
    // A text that is not valid Python is skipped.
    for program in &programs {
        _ = python::with_module(program, |module| {
            let functions = extraction::canonical_functions(module);
            if !functions.is_empty() {
                has_function = true;
                let overlap = benchmarks.overlap(&extraction::similarity_hashes_of_all(module), || functions);
                first_benchmark = first_benchmark.or(overlap.map(|overlap| overlap.benchmark));
            }
        });
    }

    if !has_function {
        return Err(Failure::Usage(format!("--decontaminate: the sample {} has no function to compare", sample.id)));
    }
    Ok(first_benchmark)
}
