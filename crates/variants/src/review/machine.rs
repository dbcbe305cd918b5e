//! Decides the steps of the review of a function with switches. It runs nothing itself.
//!
//! Each method is one step, and the methods stand in the order of the steps. A draft is a function that has passed its
//! checks.
//!
//! A generator is narrow if its values vary too little. To repair is to fix a function that failed its checks; to mend
//! is to fix a bug that the reviewer found.

use assemble::{Assembler, Task};
use inputs::wide;
use python::keyword_arguments;
use records::{
    Comparison, ExecutedFunction, Function, ItemOutcome, Rejection, Sample, SandboxInfo, json_size,
    reason::{Reason, StageName},
    review::{Attempt, Fault, Review},
    variants::{Draft, SwitchQuestion, SwitchReply, SwitchRequest, Variant, Variants},
};
use replies::{generator_in, program_in};
use review::{Collect, generator_source};

use super::step::{Next, SwitchPhase, SwitchStep, VariantJob, VariantJobResult};
use crate::{
    check::{Checked, Effect},
    form::Form,
    samples::{Wording, shared_columns},
    switches::{Switched, has_bit},
};

const MAX_NOTES_CHARS: usize = 2_000;

/// Decides the steps that follow one answer of the model.
pub struct SwitchReview<'a> {
    /// The answer, with all that is known about the function.
    pub reply: &'a SwitchReply,
    /// Makes the samples that the review is about.
    pub assembler: &'a Assembler,
    /// Checks a function that a model has written.
    pub collect: Collect,
    /// What the jobs run in.
    pub sandbox: &'a SandboxInfo,
}

impl SwitchReview<'_> {
    /// The step that follows the answer.
    pub(super) fn first(&self) -> SwitchStep {
        let SwitchReply { request, answer, opinion, .. } = self.reply;
        match &request.question {
            SwitchQuestion::Write | SwitchQuestion::Repair { .. } => match answer {
                Some(answer) => self.read_function(answer),
                None => self.refuse_function("it was cut off at the token limit (--max-tokens)".into()),
            },
            // Without a usable answer to one of the later questions, the variants are made from the draft as it is.
            SwitchQuestion::Review { draft, .. } => match opinion {
                Some(opinion) => self.take_review(draft, opinion.fault.clone()),
                None => self.finish(draft.clone()),
            },
            SwitchQuestion::Attempt { draft, variant, .. } => match answer {
                Some(answer) => self.compare_attempt(draft, variant, answer),
                None => self.finish(draft.clone()),
            },
            SwitchQuestion::Clarify { draft, .. } => self.finish(self.amended(draft)),
        }
    }

    /// The step that follows a job.
    pub(super) fn next(&self, phase: SwitchPhase, event: VariantJobResult) -> SwitchStep {
        match (phase, event) {
            (SwitchPhase::Written(switched), VariantJobResult::Checked(Ok(checked))) => {
                self.take_function(&switched, &checked)
            }
            (SwitchPhase::Written(_), VariantJobResult::Checked(Err(problem))) => self.refuse_function(problem),
            (SwitchPhase::FallingBack(switched, _), VariantJobResult::Checked(Ok(checked))) => {
                self.take_function(&switched, &checked)
            }
            (SwitchPhase::FallingBack(_, problem), VariantJobResult::Checked(Err(_))) => {
                self.reject(&format!("the model's answer: {problem}"))
            }
            (SwitchPhase::NewGenerator(draft, fault), VariantJobResult::Checked(checked)) => {
                // If the reviewer's generator fails its checks, the draft keeps its previous generator.
                let generator = checked.map_or(draft.generator.clone(), |checked| checked.generator);
                self.take_verdict(Draft { generator, ..draft }, fault)
            }
            (SwitchPhase::Mending(switched, ..), VariantJobResult::Checked(Ok(checked))) => {
                let is_mended = true;
                self.ask_for_review(&switched, &checked, is_mended)
            }
            (SwitchPhase::Mending(_, draft, fault), VariantJobResult::Checked(Err(_))) => {
                self.done(&draft, Vec::new(), Some(fault))
            }
            (SwitchPhase::Choosing(draft), VariantJobResult::Made(Ok(variants))) => {
                self.ask_for_attempt(draft, variants)
            }
            (SwitchPhase::Comparing(draft, sample), VariantJobResult::Compared(comparison)) => {
                self.take_attempt(draft, &sample, comparison)
            }
            (SwitchPhase::Finishing(draft), VariantJobResult::Made(Ok(variants))) => {
                self.take_variants(&draft, variants)
            }
            (_, VariantJobResult::Made(Err(problem))) => self.reject(&problem),
            (_, _) => self.reject("a step of its review got a wrong event"),
        }
    }

    // 1. The function.

    fn read_function(&self, answer: &str) -> SwitchStep {
        match Switched::read(answer) {
            Ok(switched) => self.check(SwitchPhase::Written(switched.clone()), switched, answer),
            Err(problem) => self.refuse_function(problem),
        }
    }

    /// Checks a function with the generator in `text`. A fault that the syntax tree shows needs no job.
    fn check(&self, phase: SwitchPhase, switched: Switched, text: &str) -> SwitchStep {
        match self.check_syntax(&switched, text) {
            Ok(generator) => run(phase, VariantJob::Check(switched, generator)),
            Err(problem) => self.next(phase, VariantJobResult::Checked(Err(problem))),
        }
    }

    /// Checks the function and the generator in `text` without running them. Returns the source of the generator.
    fn check_syntax(&self, switched: &Switched, text: &str) -> Result<String, String> {
        let function = (self.collect)(&switched.with_all_on(), &switched.name, &self.reply.request.imports)
            .map_err(|(reason, problem)| format!("{reason}: {problem}"))?;
        let source = generator_in(text, &switched.name).ok_or("it has no function `generate`")?;

        // The generator must work without the code around the function. It is also used with the variants, whose code
        // has no switches and may have lost imports.
        generator_source::checked(&source, &Function { context: String::new(), ..function })
            .map_err(|problem| format!("`generate` is of no use: {problem}"))
    }

    /// Asks the model to repair its function. If the repair itself is refused, the first answer is checked again: its only
    /// problem may have been a narrow generator, which is now accepted.
    fn refuse_function(&self, problem: String) -> SwitchStep {
        let SwitchQuestion::Repair { answer: first, .. } = &self.reply.request.question else {
            return self.ask(SwitchQuestion::Repair { answer: self.answer().to_owned(), problem });
        };
        match Switched::read(first) {
            Ok(switched) => self.check(SwitchPhase::FallingBack(switched.clone(), problem), switched, first),
            Err(_) => self.reject(&format!("the model's answer: {problem}")),
        }
    }

    /// Goes on with a function that has passed its checks. A narrow generator is refused only in the first answer.
    fn take_function(&self, switched: &Switched, checked: &Checked) -> SwitchStep {
        if let Some(problem) = narrowness(switched, checked)
            && self.reply.request.question == SwitchQuestion::Write
        {
            return self.refuse_function(problem);
        }
        if self.reply.wants_review {
            let is_mended = false;
            return self.ask_for_review(switched, checked, is_mended);
        }
        self.finish(draft_of(switched, checked))
    }

    // 2. The review.

    fn ask_for_review(&self, switched: &Switched, checked: &Checked, is_mended: bool) -> SwitchStep {
        let evidence = evidence_for_review(switched, checked);
        self.ask(SwitchQuestion::Review { draft: Draft { is_mended, ..draft_of(switched, checked) }, evidence })
    }

    fn take_review(&self, draft: &Draft, fault: Option<Fault>) -> SwitchStep {
        let draft = Draft { is_reviewed: true, ..self.amended(draft) };
        let switched = switched_of(&draft);
        // The reviewer may have written a new generator. One that has `generate_wide` is checked before the verdict.
        if generator_in(self.answer(), &switched.name).is_some_and(|generator| wide::is_wide(&generator)) {
            return self.check(SwitchPhase::NewGenerator(draft, fault), switched, self.answer());
        }
        self.take_verdict(draft, fault)
    }

    fn take_verdict(&self, draft: Draft, fault: Option<Fault>) -> SwitchStep {
        let switched = switched_of(&draft);
        let generator = draft.generator.clone();
        let Some(fault) = fault else {
            return run(SwitchPhase::Choosing(draft), VariantJob::Make(switched, generator, None));
        };

        // The reviewer may mend a bug once, by writing the function again in its answer.
        let may_mend = fault.reason == Reason::Buggy && !draft.is_mended;
        if may_mend
            && program_in(self.answer(), &switched.name).is_some()
            && let Ok(mended) = switched.with_function_of(self.answer())
        {
            return self.check(SwitchPhase::Mending(mended.clone(), draft, fault), mended, &generator);
        }
        self.done(&draft, Vec::new(), Some(fault))
    }

    // 3. The blind reader.

    fn ask_for_attempt(&self, draft: Draft, mut variants: Vec<Variant>) -> SwitchStep {
        let Some(variant) = variants.pop() else { return self.finish(draft) };
        let Some(sample) = self.sample(&draft, &variant) else { return self.finish(draft) };
        self.ask(SwitchQuestion::Attempt { draft, variant: Box::new(variant), prompt: sample.prompt })
    }

    fn compare_attempt(&self, draft: &Draft, variant: &Variant, answer: &str) -> SwitchStep {
        let Some(sample) = self.sample(draft, variant) else { return self.finish(draft.clone()) };
        run(SwitchPhase::Comparing(draft.clone(), sample.clone()), VariantJob::Compare(sample, answer.to_owned()))
    }

    /// Records how the blind reader did. If the prompt left something open, asks the reviewer to clarify the sentences.
    fn take_attempt(&self, mut draft: Draft, sample: &Sample, comparison: Comparison) -> SwitchStep {
        let mut evidence = open_points(self.answer());
        draft.attempt = match comparison {
            Comparison::Equal { .. } => Attempt::Passed,
            Comparison::Unknown(_) => Attempt::Unknown,
            Comparison::Differs(difference) if !difference.fits_prompt => Attempt::Failed,
            Comparison::Differs(difference) => {
                let code = program_in(self.answer(), &sample.function_name).unwrap_or_default();
                let on = sample.traits.switches.iter().flatten().filter(|(_, is_on)| **is_on == true);
                let on = on.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ");
                evidence += &format!(
                    "\n\nThe switches that were on: {on}. Its answer fits all examples, but {}:\n\n```python\n{code:.4000}```",
                    difference.failure
                );
                Attempt::Differed
            }
        };
        if evidence.is_empty() {
            return self.finish(draft);
        }
        self.ask(SwitchQuestion::Clarify { draft, evidence: evidence.trim().to_owned() })
    }

    // 4. The variants.

    fn finish(&self, draft: Draft) -> SwitchStep {
        let job =
            VariantJob::Make(switched_of(&draft), draft.generator.clone(), Some(self.reply.request.count as usize));
        run(SwitchPhase::Finishing(draft), job)
    }

    /// Ends the review with as many of the variants as fit into one message.
    fn take_variants(&self, draft: &Draft, mut variants: Vec<Variant>) -> SwitchStep {
        let mut bytes = 0;
        variants.retain(|variant| {
            bytes += serde_json::to_vec(variant).map_or(0, |json| json.len());
            bytes <= json_size::MAX_BYTES
        });
        self.done(draft, variants, None)
    }

    pub(super) fn id(&self) -> &str {
        &self.reply.request.function.id
    }

    fn answer(&self) -> &str {
        self.reply.answer.as_deref().unwrap_or_default()
    }

    /// The draft with the sentences and the fixed switches of the answer.
    fn amended(&self, draft: &Draft) -> Draft {
        let mut switched = switched_of(draft);
        switched.amend(self.answer());
        Draft { switched_code: switched.source(), ..draft.clone() }
    }

    /// The sample that asks for this variant.
    fn sample(&self, draft: &Draft, variant: &Variant) -> Option<Box<Sample>> {
        let (executed, switched) = (self.executed(draft, Vec::new(), None), switched_of(draft));
        let wording = Wording::new(shared_columns(&executed, executed.variants.as_ref()?, 0), &switched, Form::Normal);
        wording.samples(variant, &self.assembler.for_tasks(vec![Task::Induction])).into_iter().next().map(Box::new)
    }

    fn executed(&self, draft: &Draft, all: Vec<Variant>, fault: Option<Fault>) -> ExecutedFunction {
        let Switched { name, program, summary, .. } = switched_of(draft);
        let Draft { switched_code, generator, attempt, .. } = draft.clone();

        let request = &self.reply.request;
        let mut function = Function { name, code: program, ..request.function.clone() };
        function.lineage.get_or_insert_default().intent = summary;
        let review = Review { fault, attempt, generator: Some(generator.clone()), ..Review::default() };
        ExecutedFunction {
            stable: Some(true),
            review: draft.is_reviewed.then(|| Box::new(review)),
            mismatch: None,
            lacks_verdict: self.reply.wants_review && !draft.is_reviewed,
            variants: Some(Box::new(Variants { switched_code, generator, all })),
            ..ExecutedFunction::without_calls(function, request.generation.clone(), self.sandbox.clone())
        }
    }

    fn ask(&self, question: SwitchQuestion) -> SwitchStep {
        SwitchStep::Leave(Next::Ask(Box::new(SwitchRequest { question, ..self.reply.request.clone() })))
    }

    fn done(&self, draft: &Draft, variants: Vec<Variant>, fault: Option<Fault>) -> SwitchStep {
        SwitchStep::Leave(Next::Done(ItemOutcome::Executed(Box::new(self.executed(draft, variants, fault)))))
    }

    fn reject(&self, detail: &str) -> SwitchStep {
        let request = &self.reply.request;
        let rejection =
            Rejection::of(&request.function, Reason::BadSwitches, detail).with_tokens_of(&request.generation);
        let rejection = Rejection { stage: StageName::WriteInputs, ..rejection };
        SwitchStep::Leave(Next::Done(ItemOutcome::Rejected(Box::new(rejection))))
    }
}

fn run(phase: SwitchPhase, job: VariantJob) -> SwitchStep {
    SwitchStep::Run(Box::new(phase), Box::new(job))
}

fn draft_of(switched: &Switched, checked: &Checked) -> Draft {
    Draft { switched_code: switched.source(), generator: checked.generator.clone(), ..Draft::default() }
}

/// A draft has passed its checks, so it can be read.
fn switched_of(draft: &Draft) -> Switched {
    Switched::read(&draft.switched_code).unwrap_or_default()
}

/// Shows the reviewer a call for each switch, the sentence about valid inputs, and one wide test.
fn evidence_for_review(switched: &Switched, checked: &Checked) -> String {
    let Checked { calls, effects, generator, .. } = checked;

    let mut lines = Vec::new();
    for (switch, Effect { base, call, off, on, .. }) in switched.switches.iter().zip(effects) {
        let Some(call) = calls.all.get(*call) else { continue };
        let others_on = switched.switches.iter().enumerate().filter(|(bit, _)| has_bit(*base, *bit));
        let others_on: Vec<&str> = others_on.map(|(_, other)| other.name.as_str()).collect();
        let beside = if others_on.is_empty() { String::new() } else { format!(" (with {})", others_on.join(", ")) };
        let arguments = keyword_arguments(call);
        lines.push(format!("{}{beside}: {arguments} gives {on}, and without it {off}", switch.name));
    }
    let mut evidence = lines.join("\n");

    if let Some(sentence) = wide::inputs_sentence(generator) {
        evidence += &format!("\n\nINPUTS: {sentence}");
    }

    let mut wide_calls = Vec::from_iter(calls.all[calls.ordinary..].iter().map(|call| keyword_arguments(call)));
    wide_calls.sort_by_key(String::len);
    if let Some(call) = wide_calls.get(wide_calls.len() / 3) {
        evidence += &format!("\n\nA test: {call}");
    }
    evidence
}

/// Says why the generator is too narrow, if it is. Its tests could then not distinguish a general solution from one
/// that hard-codes a few cases.
fn narrowness(switched: &Switched, checked: &Checked) -> Option<String> {
    if checked.is_stretched {
        return Some("it has no function `generate_wide`".into());
    }
    let narrow = Vec::from_iter(
        wide::narrow_parameters(&checked.calls.all, &switched.program, "", wide::FEW_VALUES).into_values(),
    );
    if !narrow.is_empty() {
        return Some(format!("`generate_wide` is too narrow: {}", narrow.join("; ")));
    }
    wide::inputs_sentence(&checked.generator).is_none().then(|| "it has no sentence INPUTS".into())
}

/// Returns what the blind reader has listed after `open:`, below its code. The text is empty if it has listed nothing.
fn open_points(answer: &str) -> String {
    let after_code = answer.rsplit("```").next().unwrap_or_default();
    let Some(label_start) = after_code.to_ascii_lowercase().find("open") else { return String::new() };

    let is_decoration = |character: char| character.is_whitespace() || ":*-.".contains(character);
    let points = after_code[label_start + "open".len()..].trim_matches(is_decoration);
    if points.eq_ignore_ascii_case("none") { String::new() } else { points.chars().take(MAX_NOTES_CHARS).collect() }
}
