//! Makes the samples of one program: applies the rules, and writes a sample for each task and rendering.
//!
//! A *rule* is a check that can reject the function. A *task* is what a sample asks for, and the task *induction* asks
//! for the function. The *design* of a sample says which code and examples its prompt shows, and which examples test an
//! answer. A *rendering* is one of the `--renderings` samples that a function gets for the same task.

use std::collections::BTreeMap;

use basics::{profile::Profile, random::Random};
use python::presentation::{hoisted, with_imports, without_unused_imports};
use records::{ExecutedFunction, Rejection, Sample, reason::Reason};

use super::{
    assembler::Assembler,
    candidate::SampleCandidate,
    examples::{all_examples, useful_examples},
    executed_example::{ExecutedExample, values_with_code},
    finish::{MAX_PROMPT_CHARS, PromptTooLong, SampleDesign, finish},
    induction,
    program::PreparedProgram,
    provenance::provenance,
    render::{self, Rendered},
    rules::{FailedCheck, rules_of},
    select,
    settings::{AnswerForm, AssembleSettings, Task},
};

/// A finished sample that still knows where its examples come from.
pub(crate) struct AssembledSample {
    pub sample: Sample,
    /// For each example of the sample, the index of its execution.
    pub execution_indices: Vec<usize>,
}

/// Makes the samples of one program, which is either the collected code or the reviewer's rewrite of it. `imports` has
/// the import statements needed by the arguments of the calls.
pub(crate) fn samples_of(
    executed: &ExecutedFunction,
    imports: &str,
    assembler: &Assembler,
) -> Result<Vec<AssembledSample>, Box<Rejection>> {
    let settings = &assembler.settings;
    let (examples, dropped) = match settings.profile {
        Profile::Strict => useful_examples(executed, imports, settings.max_output_chars),
        Profile::Reference => (all_examples(executed), BTreeMap::new()),
    };

    let mut program = PreparedProgram::new(executed, &examples, settings);
    if !imports.is_empty() {
        program.answer = with_imports(&program.answer, imports);
        program.source = with_imports(&program.source, imports);
    }
    let candidate = SampleCandidate { dropped, ..SampleCandidate::new(executed, &program, &examples) };

    let reject = |failed: FailedCheck| Box::new(Rejection::of(executed, failed.reason, failed.detail));
    let skipped = apply_rules(&candidate, assembler).map_err(reject)?;
    SampleWriter { candidate: &candidate, assembler, skipped: &skipped }.write_all().map_err(reject)
}

/// Returns the id of a sample. It is the id of the function if the run makes only one sample of each function.
pub(crate) fn sample_id(function_id: &str, task: Task, rendering: u32, settings: &AssembleSettings) -> String {
    let has_one_sample = settings.task.len() == 1 && settings.renderings == 1;
    if has_one_sample { function_id.to_owned() } else { format!("{function_id}/{}/{rendering}", task.as_str()) }
}

/// Checks the rules of the profile. If the function passes, returns the reasons that the later checks must skip.
fn apply_rules(candidate: &SampleCandidate, assembler: &Assembler) -> Result<Vec<Reason>, FailedCheck> {
    let mut skipped = assembler.skipped_rules.clone();
    let ignores_mutation_score = assembler.skips(Reason::Undetermined) || assembler.settings.min_mutation_score == 0.0;
    // These two checks rest on mutants too, so they are switched off together with the mutation score.
    if ignores_mutation_score {
        skipped.extend([Reason::NotInferable, Reason::Unmeasured]);
    }

    for rule in rules_of(assembler.settings.profile) {
        let Some(detail) = (rule.check)(candidate) else { continue };
        if !skipped.contains(&rule.reason) {
            return Err(FailedCheck { reason: rule.reason, detail });
        }
        skipped.extend_from_slice(also_skipped_with(rule.reason));
    }
    Ok(skipped)
}

/// Returns the further checks to skip for a function that breaks a rule which the user has switched off. The user wants
/// such functions, and these checks would reject nearly all of them.
fn also_skipped_with(broken_rule: Reason) -> &'static [Reason] {
    match broken_rule {
        Reason::Trivial => &[Reason::Trivial, Reason::SideEffects, Reason::GuessedInputs, Reason::Unmeasured],
        Reason::TooFewExamples | Reason::ConstantOutput | Reason::OnlyNone | Reason::Identity => &[
            Reason::Trivial,
            Reason::SideEffects,
            Reason::GuessedInputs,
            Reason::Unmeasured,
            Reason::NotInferable,
            Reason::WeakTests,
        ],
        _ => &[],
    }
}

/// Why a task and a rendering have no sample.
enum MissingSample {
    /// No choice of examples passes the checks.
    FailedCheck(FailedCheck),
    PromptTooLong(PromptTooLong),
    /// The task asks about a single call, and no suitable example is left for this rendering.
    NothingToAsk,
}

/// Writes the samples of a function that has passed the rules.
struct SampleWriter<'a> {
    candidate: &'a SampleCandidate<'a>,
    assembler: &'a Assembler,
    /// The checks with these reasons do not apply.
    skipped: &'a [Reason],
}

impl SampleWriter<'_> {
    /// Writes a sample for each task and rendering. Fails only if not a single sample can be written.
    fn write_all(&self) -> Result<Vec<AssembledSample>, FailedCheck> {
        let settings = &self.assembler.settings;
        let mut samples = Vec::new();
        let mut last_failed_check = None;
        let mut longest_refused_prompt = None;

        for &task in &settings.task {
            for rendering in 0..settings.renderings {
                match self.write_one(task, rendering) {
                    Ok(sample) => samples.push(sample),
                    Err(MissingSample::FailedCheck(failed)) => last_failed_check = Some(failed),
                    Err(MissingSample::PromptTooLong(PromptTooLong { chars })) => {
                        longest_refused_prompt = longest_refused_prompt.max(Some(chars));
                    }
                    Err(MissingSample::NothingToAsk) => {}
                }
            }
        }

        if samples.is_empty() {
            return Err(why_no_sample(last_failed_check, longest_refused_prompt));
        }
        Ok(samples)
    }

    fn write_one(&self, task: Task, rendering: u32) -> Result<AssembledSample, MissingSample> {
        let SampleCandidate { executed, program, examples, .. } = self.candidate;
        let Assembler { settings, seed, .. } = self.assembler;
        let id = sample_id(&executed.function.id, task, rendering, settings);
        let mut random = Random::new(*seed, &id);

        let (design, rendered) = match task {
            Task::Induction => self.induction(&mut random).map_err(MissingSample::FailedCheck)?,
            Task::Deduction | Task::Abduction => {
                self.question(task, rendering, &mut random).ok_or(MissingSample::NothingToAsk)?
            }
        };

        let unfinished = Sample {
            id,
            task: task.as_str().to_owned(),
            prompt: rendered.prompt,
            completion: rendered.completion,
            function_name: program.function_name.clone(),
            code: program.source.clone(),
            meta: executed.function.meta.clone(),
            provenance: provenance(executed, *seed),
            ..Sample::default()
        };
        let execution_indices = design.selection.all().into_iter().map(|chosen| examples[chosen].index).collect();
        let sample = finish(unfinished, self.candidate, design, settings).map_err(MissingSample::PromptTooLong)?;
        Ok(AssembledSample { sample, execution_indices })
    }

    /// Designs and writes a sample that shows examples and asks for the function.
    fn induction(&self, random: &mut Random) -> Result<(SampleDesign, Rendered), FailedCheck> {
        let SampleCandidate { executed, program, examples, .. } = self.candidate;
        let Assembler { settings, wording, .. } = self.assembler;

        let mut design = match settings.profile {
            Profile::Strict => self.strict_design(random)?,
            Profile::Reference => self.design_showing(select::reference(examples, settings.is_of_older_run, random)),
        };

        let mut program = PreparedProgram::clone(program);
        if settings.answer_form() == AnswerForm::Clean && !design.given.is_empty() {
            program.answer = hoisted(&program.answer, &design.given);
            remove_unneeded_imports(&mut program.answer, &mut design, examples);
        }

        let shown: Vec<&ExecutedExample> = design.selection.shown.iter().map(|&index| &examples[index]).collect();
        let rendered = render::induction(&executed.function, &program, &design.given, &shown, wording, random);
        Ok((design, rendered))
    }

    /// Designs an induction twice, because the seed of the run must not decide whether a function is accepted.
    ///
    /// The design made without the seed decides whether the function is accepted, and whether it is usable only for
    /// episodes, in which a model may call the function. The design made with the seed is returned if it agrees on both
    /// points.
    fn strict_design(&self, random: &mut Random) -> Result<SampleDesign, FailedCheck> {
        let settings = &self.assembler.settings;
        let mut unseeded_random = Random::of(&self.candidate.executed.function.id);
        let unseeded = induction::design(self.candidate, settings, self.skipped, &mut unseeded_random)?;

        match induction::design(self.candidate, settings, self.skipped, random) {
            Ok(seeded) if seeded.episodes_only == unseeded.episodes_only => Ok(seeded),
            _ => Ok(unseeded),
        }
    }

    /// Designs and writes a sample that asks about one call. Returns `None` if no example is left for this rendering.
    fn question(&self, task: Task, rendering: u32, random: &mut Random) -> Option<(SampleDesign, Rendered)> {
        let SampleCandidate { executed, program, examples, .. } = self.candidate;
        let asked = select::asked_example(examples, &executed.function.id, task, rendering, self.assembler.seed)?;

        let rendered = render::question(task, program, &examples[asked], &self.assembler.wording, random);
        Some((self.design_showing(vec![asked]), rendered))
    }

    /// Returns a design in which all examples that are not `shown` are tests, and in which all mutants count.
    fn design_showing(&self, shown: Vec<usize>) -> SampleDesign {
        let mutants = (0..self.candidate.program.mutants.len() as u32).collect();
        SampleDesign { mutants, ..SampleDesign::testing_the_rest(shown, self.candidate.examples.len()) }
    }
}

/// Chooses the rejection for a function that has passed the rules, and still has no sample.
fn why_no_sample(failed_check: Option<FailedCheck>, longest_refused_prompt: Option<usize>) -> FailedCheck {
    if let Some(failed_check) = failed_check {
        return failed_check;
    }

    match longest_refused_prompt {
        Some(chars) => FailedCheck {
            reason: Reason::PromptTooLong,
            detail: format!("the prompt has {chars} characters; {MAX_PROMPT_CHARS} are allowed"),
        },
        None => FailedCheck {
            reason: Reason::TooFewExamples,
            detail: "no example can be asked about: none returns a literal for literals".into(),
        },
    }
}

/// Removes imports from the answer and from the given code, if only examples outside of the design need them.
fn remove_unneeded_imports(answer: &mut String, design: &mut SampleDesign, examples: &[ExecutedExample]) {
    let kept_indices = design.selection.shown.iter().chain(&design.selection.tests);
    let kept_examples: Vec<ExecutedExample> = kept_indices.map(|&index| examples[index].clone()).collect();

    let mut code_using_imports = values_with_code(&kept_examples);
    let keeps_all_code = code_using_imports.len() == values_with_code(examples).len();
    if keeps_all_code {
        return;
    }
    *answer = without_unused_imports(answer, &code_using_imports);

    // The given code must also keep the imports that the answer uses.
    code_using_imports.push(answer);
    let given = without_unused_imports(&design.given, &code_using_imports);
    design.given = if given.trim().is_empty() { String::new() } else { given };
}
