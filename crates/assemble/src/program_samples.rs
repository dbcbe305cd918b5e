//! Applies the filters to one program, and writes its inductions.

use std::collections::BTreeMap;

use basics::{profile::Profile, random::Random};
use presentation::{hoisted, with_imports, without_unused_imports};
use records::{ExecutedFunction, Rejection, Sample, reason::Reason};

use super::{
    assembler::Assembler,
    candidate::SampleCandidate,
    examples::{all_examples, useful_examples},
    executed_example::{ExecutedExample, values_with_code},
    filters::{FailedCheck, filters_of},
    finish::{SampleDesign, finish},
    induction,
    program::PreparedProgram,
    provenance::provenance,
    render::{self, Rendered},
    select,
    settings::{AnswerForm, AssembleSettings, Task},
};

/// A finished sample that still knows where its examples come from.
pub(crate) struct AssembledSample {
    pub sample: Sample,
    /// For each example of the sample, the index of its execution.
    pub execution_indices: Vec<usize>,
}

/// Makes the inductions of one program, which is either the collected code or the reviewer's rewrite of it. `imports`
/// has the import statements needed by the arguments of the calls.
pub(crate) fn inductions_of(
    executed: &ExecutedFunction,
    imports: &str,
    assembler: &Assembler,
) -> Result<Vec<AssembledSample>, Box<Rejection>> {
    let all_rules = |_, _: &SampleCandidate| true;
    let written = with_candidate(executed, imports, assembler, all_rules, |candidate, skipped| {
        InductionWriter { candidate, assembler, skipped }.write_all()
    });
    written.map_err(|failed| failed.rejecting(executed))
}

/// Prepares a program and its examples, and checks the filters that `applies` selects. If they pass, `work` gets the
/// candidate and the reasons that later checks must skip.
pub(crate) fn with_candidate<T>(
    executed: &ExecutedFunction,
    imports: &str,
    assembler: &Assembler,
    applies: impl Fn(Reason, &SampleCandidate) -> bool,
    work: impl FnOnce(&SampleCandidate, &[Reason]) -> Result<T, FailedCheck>,
) -> Result<T, FailedCheck> {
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

    let skipped = apply_rules(&candidate, assembler, applies)?;
    work(&candidate, &skipped)
}

/// Returns the id of a sample. It is the id of the function if the run makes only one sample of each function.
pub(crate) fn sample_id(function_id: &str, task: Task, rendering: u32, settings: &AssembleSettings) -> String {
    let has_one_sample = settings.task.len() == 1 && settings.renderings == 1;
    if has_one_sample { function_id.to_owned() } else { format!("{function_id}/{}/{rendering}", task.as_str()) }
}

/// Checks the filters of the profile. If the function passes, returns the reasons that the later checks must skip.
fn apply_rules(
    candidate: &SampleCandidate,
    assembler: &Assembler,
    applies: impl Fn(Reason, &SampleCandidate) -> bool,
) -> Result<Vec<Reason>, FailedCheck> {
    let mut skipped = assembler.skipped_rules.clone();
    let ignores_mutation_score = assembler.skips(Reason::Undetermined) || assembler.settings.min_mutation_score == 0.0;
    // These two checks rest on mutants too, so they are switched off together with the mutation score.
    if ignores_mutation_score {
        skipped.extend([Reason::NotInferable, Reason::Unmeasured]);
    }

    for rule in filters_of(assembler.settings.profile).iter().filter(|rule| applies(rule.reason, candidate)) {
        let Some(detail) = (rule.check)(candidate) else { continue };
        if !skipped.contains(&rule.reason) {
            return Err(FailedCheck { reason: rule.reason, detail });
        }
        skipped.extend_from_slice(also_skipped_with(rule.reason));
    }
    Ok(skipped)
}

/// Returns the further checks to skip for a function that fails a filter which the user has switched off. The user
/// wants such functions, and these checks would reject nearly all of them.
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
            Reason::NoQuestion,
        ],
        _ => &[],
    }
}

/// Returns a sample that still lacks its examples and its measurements.
pub(crate) fn unfinished_sample(
    id: String,
    task: Task,
    rendered: Rendered,
    candidate: &SampleCandidate,
    seed: u64,
) -> Sample {
    Sample {
        id,
        task: task.as_str().to_owned(),
        prompt: rendered.prompt,
        completion: rendered.completion,
        function_name: candidate.program.function_name.clone(),
        code: candidate.program.source.clone(),
        meta: candidate.executed.function.meta.clone(),
        provenance: provenance(candidate.executed, seed),
        ..Sample::default()
    }
}

/// Writes the inductions of a function that has passed the filters.
struct InductionWriter<'a> {
    candidate: &'a SampleCandidate<'a>,
    assembler: &'a Assembler,
    /// The checks with these reasons do not apply.
    skipped: &'a [Reason],
}

impl InductionWriter<'_> {
    /// Writes a sample for each rendering. Fails only if not a single one can be written.
    fn write_all(&self) -> Result<Vec<AssembledSample>, FailedCheck> {
        let mut samples = Vec::new();
        let mut failure = None;
        for rendering in 0..self.assembler.settings.renderings {
            match self.write_one(rendering) {
                Ok(sample) => samples.push(sample),
                Err(failed) => failure = Some(failed),
            }
        }
        failure.filter(|_| samples.is_empty()).map_or(Ok(samples), Err)
    }

    fn write_one(&self, rendering: u32) -> Result<AssembledSample, FailedCheck> {
        let SampleCandidate { executed, examples, .. } = self.candidate;
        let Assembler { settings, seed, .. } = self.assembler;
        let id = sample_id(&executed.function.id, Task::Induction, rendering, settings);

        let (design, rendered) = self.induction(&mut Random::new(*seed, &id))?;
        let execution_indices = design.selection.all().into_iter().map(|chosen| examples[chosen].index).collect();

        let unfinished = unfinished_sample(id, Task::Induction, rendered, self.candidate, *seed);
        Ok(AssembledSample { sample: finish(unfinished, self.candidate, design, settings)?, execution_indices })
    }

    /// Designs and writes a sample that shows examples and asks for the function.
    fn induction(&self, random: &mut Random) -> Result<(SampleDesign, Rendered), FailedCheck> {
        let SampleCandidate { executed, program, examples, .. } = self.candidate;
        let Assembler { settings, wording, .. } = self.assembler;

        let mut design = match settings.profile {
            Profile::Strict => self.strict_design(random)?,
            Profile::Reference => SampleDesign::showing(
                select::reference(examples, settings.has_form_of_test_set, random),
                self.candidate,
            ),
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
