//! The order of the steps. Each method is one step, and they stand in that order.

use assemble::{Assembler, Task};
use inputs::wide;
use python::{
    answer::{generator_in, program_in},
    keyword_arguments,
};
use records::{
    Comparison, ExecutedFunction, Function, ItemOutcome, Rejection, Sample, SandboxInfo, json_size,
    reason::{Reason, StageName},
    review::{Attempt, Fault, Review},
    variants::{Draft, SwitchQuestion, SwitchReply, SwitchRequest, Variant, Variants},
};
use review::{Collect, generator_source};

use super::step::{Event, Next, Phase, Step, VariantStep};
use crate::{
    check::{Checked, Effect},
    form::Form,
    samples::{Wording, shared_columns},
    switches::{Switch, Switched},
};

const MAX_NOTES_CHARS: usize = 2_000;

/// Decides the steps that follow one answer of the model.
pub struct Machine<'a> {
    /// The answer, with all that is known about the function.
    pub reply: &'a SwitchReply,
    /// Makes the samples that the review is about.
    pub assembler: &'a Assembler,
    /// Checks a function that a model has written.
    pub collect: Collect,
    /// What the jobs run in.
    pub sandbox: &'a SandboxInfo,
}

impl Machine<'_> {
    /// The step that follows the answer.
    pub(super) fn first(&self) -> Step {
        let SwitchReply { request, answer, opinion, .. } = self.reply;
        match (&request.question, answer, opinion) {
            (SwitchQuestion::Write | SwitchQuestion::Repair { .. }, Some(answer), _) => match Switched::read(answer) {
                Ok(switched) => self.check(Phase::Written(switched.clone()), switched, answer),
                Err(problem) => self.refuse_function(problem),
            },
            (SwitchQuestion::Write | SwitchQuestion::Repair { .. }, None, _) => {
                self.refuse_function("it was cut off at the token limit (--max-tokens)".into())
            }
            (SwitchQuestion::Review { draft, .. }, _, Some(opinion)) => self.take_review(draft, opinion.fault.clone()),
            (SwitchQuestion::Attempt { draft, variant, .. }, Some(answer), _) => match self.sample(draft, variant) {
                Some(sample) => {
                    run(Phase::Comparing(draft.clone(), sample.clone()), VariantStep::Compare(sample, answer.clone()))
                }
                None => self.finish(draft.clone()),
            },
            (SwitchQuestion::Review { draft, .. } | SwitchQuestion::Attempt { draft, .. }, ..) => {
                self.finish(draft.clone())
            }
            (SwitchQuestion::Clarify { draft, .. }, ..) => self.finish(self.amended(draft)),
        }
    }

    /// The step that follows a job.
    pub(super) fn next(&self, phase: Phase, event: Event) -> Step {
        match (phase, event) {
            (Phase::Written(switched), Event::Checked(Ok(checked))) => self.take_function(&switched, &checked),
            (Phase::Written(_), Event::Checked(Err(problem))) => self.refuse_function(problem),
            (Phase::FallingBack(switched, _), Event::Checked(Ok(checked))) => self.take_function(&switched, &checked),
            (Phase::FallingBack(_, problem), Event::Checked(Err(_))) => {
                self.reject(&format!("the model's answer: {problem}"))
            }
            (Phase::NewGenerator(draft, fault), Event::Checked(checked)) => {
                let generator = checked.map_or(draft.generator.clone(), |it| it.generator);
                self.take_verdict(Draft { generator, ..draft }, fault)
            }
            (Phase::Mending(switched, ..), Event::Checked(Ok(checked))) => {
                self.ask_for_review(&switched, &checked, true)
            }
            (Phase::Mending(_, draft, fault), Event::Checked(Err(_))) => self.done(&draft, Vec::new(), Some(fault)),
            (Phase::Choosing(draft), Event::Made(Ok(variants))) => self.ask_for_attempt(draft, variants),
            (Phase::Comparing(draft, sample), Event::Compared(comparison)) => {
                self.take_attempt(draft, &sample, comparison)
            }
            (Phase::Finishing(draft), Event::Made(Ok(variants))) => self.take_variants(&draft, variants),
            (_, Event::Made(Err(problem))) => self.reject(&problem),
            (_, _) => self.reject("a step of its review got a wrong event"),
        }
    }

    // 1. The function.

    /// Checks a function with the generator in `text`. What the syntax tree shows needs no job.
    fn check(&self, phase: Phase, switched: Switched, text: &str) -> Step {
        let function = (self.collect)(&switched.with_all_on(), &switched.name, &self.reply.request.imports);
        let generator = function.map_err(|(reason, problem)| format!("{reason}: {problem}")).and_then(|function| {
            let source = generator_in(text, &switched.name).ok_or("it has no function `generate`")?;
            // Variants have neither the switches nor, perhaps, the imports of the function.
            generator_source::checked(&source, &Function { context: String::new(), ..function }, "")
                .map_err(|problem| format!("`generate` is of no use: {problem}"))
        });
        match generator {
            Ok(generator) => run(phase, VariantStep::Check(switched, generator)),
            Err(problem) => self.next(phase, Event::Checked(Err(problem))),
        }
    }

    /// Asks for the repair. If that has failed, the first answer may do, because it may have been only too narrow.
    fn refuse_function(&self, problem: String) -> Step {
        let SwitchQuestion::Repair { answer: first, .. } = &self.reply.request.question else {
            return self.ask(SwitchQuestion::Repair { answer: self.answer().to_owned(), problem });
        };
        match Switched::read(first) {
            Ok(switched) => self.check(Phase::FallingBack(switched.clone(), problem), switched, first),
            Err(_) => self.reject(&format!("the model's answer: {problem}")),
        }
    }

    fn take_function(&self, switched: &Switched, checked: &Checked) -> Step {
        match narrowness(switched, checked) {
            Some(problem) if self.reply.request.question == SwitchQuestion::Write => self.refuse_function(problem),
            _ if self.reply.wants_review => self.ask_for_review(switched, checked, false),
            _ => self.finish(draft_of(switched, checked)),
        }
    }

    // 2. The review.

    fn ask_for_review(&self, switched: &Switched, checked: &Checked, is_mended: bool) -> Step {
        let Checked { calls, effects, generator, .. } = checked;
        let line = |(switch, Effect { base, call, off, on, .. }): (&Switch, &Effect)| {
            let others = switched.switches.iter().enumerate().filter(|(at, _)| base >> at & 1 == 1);
            let others: Vec<&str> = others.map(|(_, it)| &*it.name).collect();
            let beside = if others.is_empty() { String::new() } else { format!(" (with {})", others.join(", ")) };
            let arguments = keyword_arguments(calls.all.get(*call)?);
            Some(format!("{}{beside}: {arguments} gives {on}, and without it {off}", switch.name))
        };
        let mut evidence = switched.switches.iter().zip(effects).filter_map(line).collect::<Vec<_>>().join("\n");
        if let Some(sentence) = wide::inputs_sentence(generator) {
            evidence += &format!("\n\nINPUTS: {sentence}");
        }
        let mut wide = Vec::from_iter(calls.all[calls.ordinary..].iter().map(|call| keyword_arguments(call)));
        wide.sort_by_key(String::len);
        if let Some(call) = wide.get(wide.len() / 3) {
            evidence += &format!("\n\nA test: {call}");
        }
        self.ask(SwitchQuestion::Review { draft: Draft { is_mended, ..draft_of(switched, checked) }, evidence })
    }

    fn take_review(&self, draft: &Draft, fault: Option<Fault>) -> Step {
        let draft = Draft { is_reviewed: true, ..self.amended(draft) };
        let switched = switched_of(&draft);
        if generator_in(self.answer(), &switched.name).is_some_and(|it| wide::is_wide(&it)) {
            return self.check(Phase::NewGenerator(draft, fault), switched, self.answer());
        }
        self.take_verdict(draft, fault)
    }

    fn take_verdict(&self, draft: Draft, fault: Option<Fault>) -> Step {
        let (switched, generator) = (switched_of(&draft), draft.generator.clone());
        let Some(fault) = fault else {
            return run(Phase::Choosing(draft), VariantStep::Make(switched, generator, None));
        };
        let may_mend = fault.reason == Reason::Buggy && !draft.is_mended;
        if may_mend
            && program_in(self.answer(), &switched.name).is_some()
            && let Ok(mended) = switched.with_function_of(self.answer())
        {
            return self.check(Phase::Mending(mended.clone(), draft, fault), mended, &generator);
        }
        self.done(&draft, Vec::new(), Some(fault))
    }

    // 3. The blind reader.

    fn ask_for_attempt(&self, draft: Draft, mut variants: Vec<Variant>) -> Step {
        let chosen =
            variants.pop().and_then(|variant| Some((self.sample(&draft, &variant)?.prompt, Box::new(variant))));
        match chosen {
            Some((prompt, variant)) => self.ask(SwitchQuestion::Attempt { draft, variant, prompt }),
            None => self.finish(draft),
        }
    }

    fn take_attempt(&self, mut draft: Draft, sample: &Sample, comparison: Comparison) -> Step {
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

    fn finish(&self, draft: Draft) -> Step {
        let job =
            VariantStep::Make(switched_of(&draft), draft.generator.clone(), Some(self.reply.request.count as usize));
        run(Phase::Finishing(draft), job)
    }

    /// Keeps as many as fit into a message.
    fn take_variants(&self, draft: &Draft, mut variants: Vec<Variant>) -> Step {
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
        let (Switched { name, program, summary, .. }, Draft { switched_code, generator, attempt, .. }) =
            (switched_of(draft), draft.clone());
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

    fn ask(&self, question: SwitchQuestion) -> Step {
        Step::Leave(Next::Ask(Box::new(SwitchRequest { question, ..self.reply.request.clone() })))
    }

    fn done(&self, draft: &Draft, variants: Vec<Variant>, fault: Option<Fault>) -> Step {
        Step::Leave(Next::Done(ItemOutcome::Executed(Box::new(self.executed(draft, variants, fault)))))
    }

    fn reject(&self, detail: &str) -> Step {
        let rejection = Rejection::of(&self.reply.request.function, Reason::BadSwitches, detail);
        let rejection = Rejection { stage: StageName::WriteInputs, ..rejection };
        Step::Leave(Next::Done(ItemOutcome::Rejected(Box::new(rejection))))
    }
}

fn run(phase: Phase, job: VariantStep) -> Step {
    Step::Run(Box::new(phase), Box::new(job))
}

fn draft_of(switched: &Switched, checked: &Checked) -> Draft {
    Draft { switched_code: switched.source(), generator: checked.generator.clone(), ..Draft::default() }
}

/// A draft has passed its checks, so it can be read.
fn switched_of(draft: &Draft) -> Switched {
    Switched::read(&draft.switched_code).unwrap_or_default()
}

/// Says why the tests could not tell a rule from a list of cases.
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

/// What the blind reader has listed after `open:`. Empty if that is nothing.
fn open_points(answer: &str) -> String {
    let after_code = answer.rsplit("```").next().unwrap_or_default();
    let start = after_code.to_ascii_lowercase().find("open").map(|at| &after_code[at + "open".len()..]);
    let points = start.unwrap_or_default().trim_matches(|it: char| it.is_whitespace() || ":*-.".contains(it));
    if points.eq_ignore_ascii_case("none") { String::new() } else { points.chars().take(MAX_NOTES_CHARS).collect() }
}
