use basics::{profile::Profile, random::Random, usage::UsageError};
use python::presentation::{hoisted, with_imports, without_unused_imports};
use records::{ExecutedFunction, Rejection, Sample, reason::Reason};
use serde_json::{Map, Value, json};

use super::{
    candidate::Candidate,
    examples::{self, ExecutedExample},
    finish::{MAX_PROMPT_CHARS, SampleDesign, finish},
    induction,
    program::Program,
    render::{self, Rendered},
    rules::rules_of,
    select::{self, Selection},
    settings::{AnswerForm, AssembleSettings, Format, Task},
    wording::Wording,
};

/// The columns of the raw code that may contain its licence.
pub const LICENCE_COLUMNS: [&str; 5] =
    ["license", "licence", "licenses", "max_stars_repo_licenses", "detected_licenses"];

/// The checked settings of [`super::assemble`]. They are the same for all functions of a run.
#[derive(Clone, Debug)]
pub struct Assembler {
    pub(crate) settings: AssembleSettings,
    pub(crate) skipped_rules: Vec<Reason>,
    pub(crate) wording: Wording,
    pub(crate) seed: u64,
    pub(crate) of_variants: Option<OfVariants>,
}

/// Makes the samples of a function with switches. The crate `variants` has it.
pub type OfVariants = fn(&ExecutedFunction, &Assembler) -> Result<Vec<Sample>, Box<Rejection>>;

impl Assembler {
    /// Checks the settings and reads the wording of prompts. `seed` is the seed of the run.
    ///
    /// # Errors
    /// [`UsageError`] if a setting or the wording file is invalid.
    pub fn new(settings: &AssembleSettings, seed: u64) -> Result<Self, UsageError> {
        if settings.renderings == 0 || settings.task.is_empty() {
            return Err(UsageError("--task needs at least one task, and --renderings must be at least 1".into()));
        }
        if settings.chat && settings.format == Format::Reference {
            return Err(UsageError("--chat: `--format reference` has no messages".into()));
        }
        if (settings.keep_raw || settings.for_eval) && settings.format != Format::Reference {
            return Err(UsageError("--keep-raw and --for-eval need `--format reference`".into()));
        }
        let skipped_rules = settings.skip_filters.iter().map(|name| parse_rule(name)).collect::<Result<_, _>>()?;
        let mut settings = settings.clone();
        settings.task.sort_unstable();
        settings.task.dedup();
        let wording = match &settings.wording_text {
            Some(text) => Wording::parse(text, None, settings.base_wording())?,
            None => Wording::load(settings.wording.as_deref(), settings.base_wording())?,
        };
        Ok(Self { settings, skipped_rules, wording, seed, of_variants: None })
    }

    /// The same, which also takes functions with switches.
    pub fn with_variants(self, of_variants: OfVariants) -> Self {
        Self { of_variants: Some(of_variants), ..self }
    }

    /// The seed of the run.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Whether `--skip-filters` keeps functions that would be rejected for this reason.
    pub fn skips(&self, reason: Reason) -> bool {
        self.skipped_rules.contains(&reason)
    }

    /// Whether a function has failed if its review gives no usable verdict.
    pub fn needs_verdicts(&self) -> bool {
        self.settings.profile == Profile::Strict && !self.skips(Reason::Unreviewed)
    }

    /// Whether a sample's own answer must pass its examples. It need not if the user keeps functions whose results vary.
    pub fn checks_answers(&self) -> bool {
        let excuses = [Reason::AnswerMismatch, Reason::Unstable, Reason::GlobalState, Reason::UndefinedName];
        self.settings.profile == Profile::Strict && !excuses.into_iter().any(|reason| self.skips(reason))
    }

    /// Whether a mended function may take the place of a collected one.
    pub fn mends(&self) -> bool {
        let is_as_written = self.settings.answer_form() == AnswerForm::Source;
        self.settings.profile == Profile::Strict && !is_as_written && !self.skips(Reason::Buggy)
    }

    /// The same with other tasks.
    pub fn for_tasks(&self, task: Vec<Task>) -> Self {
        Self { settings: AssembleSettings { task, ..self.settings.clone() }, ..self.clone() }
    }

    /// The settings.
    pub fn settings(&self) -> &AssembleSettings {
        &self.settings
    }
}

fn parse_rule(name: &str) -> Result<Reason, UsageError> {
    // The first release had this rule. Now only `collect` checks it, so there is nothing to switch off here.
    if name == Reason::ContextTooLong.as_str() {
        return Ok(Reason::ContextTooLong);
    }
    let rules = rules_of(Profile::Strict).iter().map(|rule| rule.reason);
    let all: Vec<Reason> = rules
        .chain([
            Reason::Buggy,
            Reason::NeedsObjects,
            Reason::Undetermined,
            Reason::NotInferable,
            Reason::WeakTests,
            Reason::PromptTooLong,
            Reason::Unreviewed,
            Reason::AnswerMismatch,
        ])
        .collect();
    all.iter().copied().find(|reason| reason.as_str() == name).ok_or_else(|| {
        let names = all.iter().map(|reason| reason.as_str()).collect::<Vec<_>>().join(", ");
        UsageError(format!("--skip-filters {name}: there is no such rule; the rules are {names}"))
    })
}

/// A sample, and for each of its examples the index of the execution.
pub(crate) type Assembled = (Sample, Vec<usize>);

/// Makes samples from one program, whose arguments are readable and need these imports.
pub(crate) fn samples_of(
    executed: &ExecutedFunction,
    imports: &str,
    assembler: &Assembler,
) -> Result<Vec<Assembled>, Box<Rejection>> {
    let settings = &assembler.settings;
    let (examples, dropped) = match settings.profile {
        Profile::Strict => examples::useful_examples(executed, imports, settings.max_output_chars),
        Profile::Reference => (examples::all_examples(executed), Default::default()),
    };
    let mut program = Program::new(executed, &examples, settings);
    if !imports.is_empty() {
        program.answer = with_imports(&program.answer, imports);
        program.source = with_imports(&program.source, imports);
    }
    let candidate = Candidate { dropped, ..Candidate::new(executed, &program, &examples) };
    let reject = |reason, detail: String| Err(Box::new(Rejection::of(executed, reason, detail)));
    let mut skipped = assembler.skipped_rules.clone();
    if skipped.contains(&Reason::Undetermined) || settings.min_mutation_score == 0.0 {
        skipped.extend([Reason::NotInferable, Reason::Unmeasured]);
    }
    for rule in rules_of(settings.profile) {
        match ((rule.check)(&candidate), rule.reason) {
            (Some(detail), reason) if !skipped.contains(&reason) => return reject(reason, detail),
            // The user wants such functions, and the later rules would reject nearly all of them.
            (
                Some(_),
                Reason::TooFewExamples | Reason::ConstantOutput | Reason::OnlyNone | Reason::Identity | Reason::Trivial,
            ) => {
                skipped.extend([Reason::Trivial, Reason::SideEffects, Reason::GuessedInputs, Reason::Unmeasured]);
                skipped.extend(
                    (rule.reason != Reason::Trivial)
                        .then_some([Reason::NotInferable, Reason::WeakTests])
                        .into_iter()
                        .flatten(),
                );
            }
            _ => {}
        }
    }

    let function = &executed.function;
    let (mut samples, mut problem, mut longest_prompt) = (Vec::new(), None, 0);
    for task in &settings.task {
        for rendering in 0..settings.renderings {
            let has_one_sample = settings.task.len() == 1 && settings.renderings == 1;
            let id = if has_one_sample {
                function.id.clone()
            } else {
                format!("{}/{}/{rendering}", function.id, task.as_str())
            };
            let (plan, Rendered { prompt, completion }) =
                match assembler.render(&candidate, &skipped, *task, rendering, &id) {
                    Ok(Some(rendered)) => rendered,
                    Ok(None) => continue,
                    Err(failed) => {
                        problem = Some(failed);
                        continue;
                    }
                };
            let sample = Sample {
                id,
                task: task.as_str().to_owned(),
                prompt,
                completion,
                function_name: program.function_name.clone(),
                code: program.source.clone(),
                meta: function.meta.clone(),
                provenance: provenance(executed, assembler.seed),
                ..Sample::default()
            };
            let executions = plan.selection.all().into_iter().map(|at| examples[at].index).collect();
            match finish(sample, &candidate, plan, settings) {
                Ok(sample) => samples.push((sample, executions)),
                Err(chars) => longest_prompt = longest_prompt.max(chars),
            }
        }
    }
    match longest_prompt {
        _ if !samples.is_empty() => Ok(samples),
        _ if let Some((reason, detail)) = problem => reject(reason, detail),
        0 => {
            reject(Reason::TooFewExamples, "no example can be asked about: none returns a literal for literals".into())
        }
        chars => {
            reject(Reason::PromptTooLong, format!("the prompt has {chars} characters; {MAX_PROMPT_CHARS} are allowed"))
        }
    }
}

impl Assembler {
    /// Plans and writes one sample. Returns `None` if the task asks about a single call and no example is left for this
    /// rendering. An error has the reason and the detail of a rejection.
    fn render(
        &self,
        candidate: &Candidate,
        skipped: &[Reason],
        task: Task,
        rendering: u32,
        id: &str,
    ) -> Result<Option<(SampleDesign, Rendered)>, (Reason, String)> {
        let Candidate { executed, program, examples, .. } = candidate;
        let mut random = Random::new(self.seed, id);
        let with_all_examples = |shown: Vec<usize>| SampleDesign {
            given: String::new(),
            selection: Selection { tests: (0..examples.len()).filter(|it| !shown.contains(it)).collect(), shown },
            mutants: (0..program.mutants.len() as u32).collect(),
            episodes_only: false,
        };
        let wording = match task {
            Task::Induction => {
                let mut plan = match self.settings.profile {
                    Profile::Strict => {
                        // The seed must not decide whether a function is accepted.
                        let fixed = induction::plan(
                            candidate,
                            &self.settings,
                            skipped,
                            &mut Random::of(&executed.function.id),
                        )?;
                        let seeded = induction::plan(candidate, &self.settings, skipped, &mut random);
                        seeded.ok().filter(|it| it.episodes_only == fixed.episodes_only).unwrap_or(fixed)
                    }
                    Profile::Reference => {
                        with_all_examples(select::reference(examples, self.settings.is_of_older_run, &mut random))
                    }
                };
                let shown: Vec<&ExecutedExample> = plan.selection.shown.iter().map(|index| &examples[*index]).collect();
                let is_clean = self.settings.answer_form() == AnswerForm::Clean && !plan.given.is_empty();
                let answer = if is_clean { cleaned(candidate, &mut plan) } else { program.answer.clone() };
                let program = &Program { answer, ..(*program).clone() };
                let rendered =
                    render::induction(&executed.function, program, &plan.given, &shown, &self.wording, &mut random);
                return Ok(Some((plan, rendered)));
            }
            Task::Deduction => &self.wording.deduction,
            Task::Abduction => &self.wording.abduction,
        };
        // All renderings of a task share this order, so each asks about another example.
        let mut order = Random::new(self.seed, &format!("{}/{}", executed.function.id, task.as_str()));
        let asked = select::askable(examples, &mut order).get(rendering as usize).copied();
        Ok(asked
            .map(|it| (with_all_examples(vec![it]), render::question(program, &examples[it], wording, &mut random))))
    }
}

/// The answer with the given tables at its top. It and the given code lose the imports that only inputs outside of the
/// sample need.
fn cleaned(candidate: &Candidate, plan: &mut SampleDesign) -> String {
    let kept = plan.selection.shown.iter().chain(&plan.selection.tests);
    let kept: Vec<ExecutedExample> = kept.map(|index| candidate.examples[*index].clone()).collect();
    let (mut texts, answer) = (examples::code_in(&kept), hoisted(&candidate.program.answer, &plan.given));
    if texts.len() == examples::code_in(candidate.examples).len() {
        return answer;
    }
    let answer = without_unused_imports(&answer, &texts);
    texts.push(&answer);
    let given = without_unused_imports(&plan.given, &texts);
    plan.given = if given.trim().is_empty() { String::new() } else { given };
    answer
}

/// The content of the column `provenance`. Nothing in it may depend on the time or the machine.
pub fn provenance(executed: &ExecutedFunction, run_seed: u64) -> Map<String, Value> {
    let (generation, sandbox) = (&executed.generation, &executed.sandbox);
    let licence = LICENCE_COLUMNS.iter().find_map(|column| executed.function.meta.get(*column));
    let entries = [
        ("model", json!(generation.model)),
        ("prompt", json!(generation.prompt)),
        ("prompt_sha256", json!(generation.prompt_sha256)),
        // pandas and polars need integers of 64 bits with a sign.
        ("seed", json!(generation.seed.map(|seed| seed & i64::MAX as u64))),
        ("temperature", json!(generation.temperature)),
        ("method", json!(generation.method)),
        ("run_seed", json!(run_seed)),
        ("python", json!(sandbox.python)),
        ("image_digest", json!(sandbox.image_digest)),
        ("stable", json!(executed.stable)),
        ("pipeline_version", json!(env!("CARGO_PKG_VERSION"))),
        ("license", json!(licence)),
    ];
    let intent = executed.function.lineage.as_ref().map(|lineage| ("intent", json!(lineage.intent)));
    let method = executed.function.extraction.as_ref().and_then(|extraction| extraction.method.as_ref());
    let method = method.map(|method| ("source_method", json!(method)));
    let packages = (!sandbox.packages.is_empty()).then(|| ("packages", json!(sandbox.packages)));
    entries
        .into_iter()
        .chain(intent)
        .chain(method)
        .chain(packages)
        .map(|(key, value)| (key.to_owned(), value))
        .collect()
}
