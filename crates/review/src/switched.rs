//! The order of the steps for a function with switches. Whatever the model is asked serves all its variants.
//!
//! 1. The model writes it. The syntax tree, the generator's calls and a survey of its settings check it. It has one repair.
//! 2. The reviewer checks the sentences. It may fix a switch, or mend the function once.
//! 3. The blind reader tries the variant with most rules, and the reviewer adds what it could not tell to the sentences.
//! 4. The variants are made.

use std::{collections::BTreeSet, ops::Range};

use assemble::{
    Assembler, Task,
    variants::{of_variant, shared_columns},
};
use inputs::wide;
use python::{
    answer::{functions_in, generator_in, program_in},
    dict_of, examples_code, keyword_arguments, marshalled_examples,
    switches::Switched,
};
use records::{
    Comparison, Draws, ExecutedFunction, Function, ItemOutcome, Rejection, Sample, SandboxInfo, json_size,
    reason::{Reason, StageName},
    review::{Attempt, Fault, Review},
    variants::{Draft, DrawnCalls, Effect, SwitchQuestion, SwitchReply, SwitchRequest, Variant, Variants},
};

use crate::{derive::Collect, generator_source};

/// The seeds of the calls from which all variants take their examples and tests.
pub const SEEDS: Range<u64> = 0..460;
const MIN_CALLS: usize = 100;
const MAX_CALL_BYTES: usize = 1_000;
const MAX_WIDE_CALL_BYTES: usize = 2_000;
const MAX_WIDE_CALLS: usize = 64;
const MAX_NOTES_CHARS: usize = 2_000;

/// What the steps need from a sandbox. Each method is one job.
#[expect(async_fn_in_trait, reason = "its implementations are known where a future must be sent")]
pub trait Jobs {
    /// The sandboxes failed.
    type Error;
    /// What the programs run in.
    fn sandbox(&self) -> SandboxInfo;
    /// Runs a generator after `code` for [`SEEDS`], and checks that it is stable.
    async fn draw(&self, code: &str, generator: &str) -> Result<Result<Draws, String>, Self::Error>;
    /// Tries the function with many settings. The inner error tells the model what is wrong.
    async fn survey(&self, switched: &Switched, calls: &DrawnCalls)
    -> Result<Result<Vec<Effect>, String>, Self::Error>;
    /// Makes up to `count` variants, or with `None` the one with most rules. The inner error says why there is none.
    async fn vary(
        &self,
        switched: &Switched,
        calls: &DrawnCalls,
        count: Option<usize>,
    ) -> Result<Result<Vec<Variant>, String>, Self::Error>;
    /// Compares an answer with the function of a sample.
    async fn compare(&self, sample: &Sample, answer: &str) -> Result<Comparison, Self::Error>;
}

/// What follows an answer of the model.
#[derive(Debug)]
pub enum Next {
    /// Another question.
    Ask(Box<SwitchRequest>),
    /// The outcome for the sink.
    Done(ItemOutcome),
}

/// A function that has passed its checks.
struct Checked {
    switched: Switched,
    generator: String,
    /// Whether the model has written no `generate_wide`.
    is_stretched: bool,
    calls: DrawnCalls,
    effects: Vec<Effect>,
}

/// The steps for one answer of the model.
pub(crate) struct Steps<'a, J> {
    pub(crate) assembler: &'a Assembler,
    pub(crate) collect: Collect,
    pub(crate) jobs: &'a J,
    pub(crate) request: &'a SwitchRequest,
}

impl<J: Jobs> Steps<'_, J> {
    pub(crate) async fn take(&self, reply: &SwitchReply) -> Result<Next, J::Error> {
        let answer = reply.answer.as_deref().unwrap_or_default();
        match &self.request.question {
            SwitchQuestion::Write | SwitchQuestion::Repair { .. } => self.take_function(reply).await,
            SwitchQuestion::Review { draft, .. } => match &reply.opinion {
                Some(opinion) => self.take_review(draft, opinion.fault.clone(), answer).await,
                None => self.finish(draft.clone()).await,
            },
            SwitchQuestion::Attempt { draft, variant, .. } if reply.answer.is_some() => {
                self.take_attempt(draft.clone(), variant, answer).await
            }
            SwitchQuestion::Attempt { draft, .. } => self.finish(draft.clone()).await,
            SwitchQuestion::Clarify { draft, .. } => {
                let mut switched = switched_of(draft);
                switched.amend(answer);
                self.finish(Draft { switched_code: switched.source(), ..draft.clone() }).await
            }
        }
    }

    async fn take_function(&self, reply: &SwitchReply) -> Result<Next, J::Error> {
        let mut checked = match &reply.answer {
            Some(answer) => self.check_answer(answer).await?,
            None => Err("it was cut off at the token limit (--max-tokens)".into()),
        };
        if let SwitchQuestion::Repair { answer: first, .. } = &self.request.question {
            // The first answer may have been only too narrow.
            if checked.is_err()
                && let Ok(first) = self.check_answer(first).await?
            {
                checked = Ok(first);
            }
        } else if let Some(problem) = checked.as_ref().map_or_else(|it| Some(it.clone()), Checked::narrowness) {
            return Ok(self.ask(SwitchQuestion::Repair { answer: reply.answer.clone().unwrap_or_default(), problem }));
        }
        match checked {
            Ok(checked) if reply.wants_review => Ok(self.ask_for_review(&checked, false)),
            Ok(checked) => self.finish(checked.draft()).await,
            Err(problem) => Ok(self.reject(&format!("the model's answer: {problem}"))),
        }
    }

    async fn check_answer(&self, answer: &str) -> Result<Result<Checked, String>, J::Error> {
        match Switched::read(answer) {
            Ok(switched) => self.check(generator_in(answer, &switched.name), switched).await,
            Err(problem) => Ok(Err(problem)),
        }
    }

    /// The inner error tells the model what is wrong.
    async fn check(&self, generator: Option<String>, switched: Switched) -> Result<Result<Checked, String>, J::Error> {
        let function = (self.collect)(&switched.with_all_on(), &switched.name, &self.request.imports);
        let generator = function.map_err(|(reason, problem)| format!("{reason}: {problem}")).and_then(|function| {
            let source = generator.ok_or("it has no function `generate`")?;
            // Variants have neither the switches nor, perhaps, the imports of the function.
            generator_source::checked(&source, &Function { context: String::new(), ..function })
                .map_err(about_generator)
        });
        let generator = match generator {
            Ok(generator) => generator,
            Err(problem) => return Ok(Err(problem)),
        };
        let draws = self.jobs.draw("", &wide::marked(&wide::combined(&generator))).await?;
        let calls = match draws.and_then(|draws| calls_of(draws, &switched)) {
            Ok(calls) => calls,
            Err(problem) => return Ok(Err(about_generator(problem))),
        };
        let effects = self.jobs.survey(&switched, &calls).await?;
        let is_stretched = !wide::is_wide(&generator);
        let generator = with_wide_calls(&generator, &calls, &switched);
        Ok(effects.map(|effects| Checked { switched, generator, is_stretched, calls, effects }))
    }

    fn ask_for_review(&self, checked: &Checked, is_mended: bool) -> Next {
        let Checked { switched, calls, effects, .. } = checked;
        let line = |Effect { switch, base, call, off, on }: &Effect| {
            let others = switched.switches.iter().enumerate().filter(|(at, _)| base >> at & 1 == 1);
            let others: Vec<&str> = others.map(|(_, it)| &*it.name).collect();
            let beside = if others.is_empty() { String::new() } else { format!(" (with {})", others.join(", ")) };
            let (name, arguments) = (&switched.switches.get(*switch)?.name, keyword_arguments(calls.all.get(*call)?));
            Some(format!("{name}{beside}: {arguments} gives {on}, and without it {off}"))
        };
        let mut evidence = effects.iter().filter_map(line).collect::<Vec<_>>().join("\n");
        if let Some(sentence) = wide::inputs_sentence(&checked.generator) {
            evidence += &format!("\n\nINPUTS: {sentence}");
        }
        let mut wide = Vec::from_iter(calls.all[calls.ordinary..].iter().map(|call| keyword_arguments(call)));
        wide.sort_by_key(String::len);
        if let Some(call) = wide.get(wide.len() / 3) {
            evidence += &format!("\n\nA test: {call}");
        }
        self.ask(SwitchQuestion::Review { draft: Draft { is_mended, ..checked.draft() }, evidence })
    }

    async fn take_review(&self, draft: &Draft, fault: Option<Fault>, answer: &str) -> Result<Next, J::Error> {
        let (mut switched, mut draft) = (switched_of(draft), Draft { is_reviewed: true, ..draft.clone() });
        switched.amend(answer);
        if let Some(generator) = generator_in(answer, &switched.name).filter(|it| wide::is_wide(it))
            && let Ok(checked) = self.check(Some(generator), switched.clone()).await?
        {
            draft.generator = checked.generator;
        }
        if let Some(fault) = fault {
            let may_mend =
                fault.reason == Reason::Buggy && !draft.is_mended && program_in(answer, &switched.name).is_some();
            if may_mend
                && let Ok(mended) = switched.with_function_of(answer)
                && let Ok(checked) = self.check(Some(draft.generator.clone()), mended).await?
            {
                return Ok(self.ask_for_review(&checked, true));
            }
            return Ok(done(self.executed(&draft, Vec::new(), Some(fault))));
        }
        draft.switched_code = switched.source();
        let variant = match self.vary(&draft, None).await? {
            Ok(mut variants) => Box::new(variants.remove(0)),
            Err(problem) => return Ok(self.reject(&problem)),
        };
        match self.sample(&draft, &variant) {
            Some(Sample { prompt, .. }) => Ok(self.ask(SwitchQuestion::Attempt { draft, variant, prompt })),
            None => self.finish(draft).await,
        }
    }

    async fn take_attempt(&self, mut draft: Draft, variant: &Variant, answer: &str) -> Result<Next, J::Error> {
        let Some(sample) = self.sample(&draft, variant) else { return self.finish(draft).await };
        let mut evidence = open_points(answer);
        draft.attempt = match self.jobs.compare(&sample, answer).await? {
            Comparison::Equal { .. } => Attempt::Passed,
            Comparison::Unknown(_) => Attempt::Unknown,
            Comparison::Differs(difference) if !difference.fits_prompt => Attempt::Failed,
            Comparison::Differs(difference) => {
                let code = program_in(answer, &sample.function_name).unwrap_or_default();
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
            return self.finish(draft).await;
        }
        Ok(self.ask(SwitchQuestion::Clarify { draft, evidence: evidence.trim().to_owned() }))
    }

    async fn finish(&self, draft: Draft) -> Result<Next, J::Error> {
        let mut variants = match self.vary(&draft, Some(self.request.count as usize)).await? {
            Ok(variants) => variants,
            Err(problem) => return Ok(self.reject(&problem)),
        };
        let mut bytes = 0;
        variants.retain(|variant| {
            bytes += serde_json::to_vec(variant).map_or(0, |json| json.len());
            bytes <= json_size::MAX_BYTES
        });
        Ok(done(self.executed(&draft, variants, None)))
    }

    async fn vary(&self, draft: &Draft, count: Option<usize>) -> Result<Result<Vec<Variant>, String>, J::Error> {
        let switched = switched_of(draft);
        match self.jobs.draw("", &wide::marked(&draft.generator)).await?.and_then(|draws| calls_of(draws, &switched)) {
            Ok(calls) => self.jobs.vary(&switched, &calls, count).await,
            Err(problem) => Ok(Err(about_generator(problem))),
        }
    }

    /// The sample that asks for this variant.
    fn sample(&self, draft: &Draft, variant: &Variant) -> Option<Sample> {
        let executed = self.executed(draft, Vec::new(), None);
        let shared = shared_columns(&executed, executed.variants.as_ref()?, 0);
        of_variant(&shared, &switched_of(draft), variant, &self.assembler.for_tasks(vec![Task::Induction]))
            .into_iter()
            .next()
    }

    fn executed(&self, draft: &Draft, all: Vec<Variant>, fault: Option<Fault>) -> ExecutedFunction {
        let (Switched { name, program, summary, .. }, Draft { switched_code, generator, attempt, .. }) =
            (switched_of(draft), draft.clone());
        let mut function = Function { name, code: program, ..self.request.function.clone() };
        function.lineage.get_or_insert_default().intent = summary;
        let review = Review { fault, attempt, generator: Some(generator.clone()), ..Review::default() };
        ExecutedFunction {
            stable: Some(true),
            review: draft.is_reviewed.then(|| Box::new(review)),
            variants: Some(Box::new(Variants { switched_code, generator, all })),
            ..ExecutedFunction::without_calls(function, self.request.generation.clone(), self.jobs.sandbox())
        }
    }

    fn ask(&self, question: SwitchQuestion) -> Next {
        Next::Ask(Box::new(SwitchRequest { question, ..self.request.clone() }))
    }

    fn reject(&self, detail: &str) -> Next {
        let rejection = Rejection::of(&self.request.function, Reason::BadSwitches, detail);
        Next::Done(ItemOutcome::Rejected(Box::new(Rejection { stage: StageName::WriteInputs, ..rejection })))
    }
}

impl Checked {
    /// Says why the tests could not tell a rule from a list of cases.
    fn narrowness(&self) -> Option<String> {
        if self.is_stretched {
            return Some("it has no function `generate_wide`".into());
        }
        let narrow = Vec::from_iter(wide::narrow_parameters(&self.calls.all, &self.switched.program).into_values());
        if !narrow.is_empty() {
            return Some(format!("`generate_wide` is too narrow: {}", narrow.join("; ")));
        }
        wide::inputs_sentence(&self.generator).is_none().then(|| "it has no sentence INPUTS".into())
    }

    fn draft(&self) -> Draft {
        Draft { switched_code: self.switched.source(), generator: self.generator.clone(), ..Draft::default() }
    }
}

fn done(executed: ExecutedFunction) -> Next {
    Next::Done(ItemOutcome::Executed(Box::new(executed)))
}

/// A draft has passed its checks, so it can be read.
fn switched_of(draft: &Draft) -> Switched {
    Switched::read(&draft.switched_code).unwrap_or_default()
}

fn about_generator(problem: String) -> String {
    format!("`generate` is of no use: {problem}")
}

/// The combined generator. If it draws no wide calls, it gets some that are stretched from its `calls`.
pub fn with_wide_calls(generator: &str, calls: &DrawnCalls, switched: &Switched) -> String {
    if wide::is_wide(generator) {
        return wide::combined(generator);
    }
    wide::combined(&wide::stretched(generator, &Vec::from_iter(&calls.all), &switched.program, |_| true))
}

/// The different calls among the draws of a marked generator.
///
/// # Errors
/// There are too few. The text tells the model why.
pub fn calls_of(draws: Draws, switched: &Switched) -> Result<DrawnCalls, String> {
    let parameters = functions_in(&switched.program)
        .into_iter()
        .rfind(|it| it.name == switched.name)
        .map(|it| it.parameters)
        .unwrap_or_default();
    let (mut seen, mut fault) = (BTreeSet::new(), None);
    let mut usable = |draws: Draws, max_bytes: usize| {
        let mut calls = Vec::new();
        for draw in draws {
            match draw {
                Err(problem) => _ = fault.get_or_insert(problem),
                Ok(call) if keyword_arguments(&call).len() > max_bytes => {}
                Ok(call) if marshalled_examples(&examples_code([dict_of(&call)])).is_none() => {
                    fault.get_or_insert("it passes more than plain data".into());
                }
                Ok(mut call) => {
                    call.sort_by_key(|(name, _)| parameters.iter().position(|it| it == name));
                    calls.extend(seen.insert(call.clone()).then_some(call));
                }
            }
        }
        calls
    };
    let (ordinary, wide) = wide::split(draws);
    let (mut all, wide) = (usable(ordinary, MAX_CALL_BYTES), usable(wide, MAX_WIDE_CALL_BYTES));
    if all.len() < MIN_CALLS {
        let why = fault.map(|fault| format!("; for some seeds, {fault}")).unwrap_or_default();
        return Err(format!(
            "{} seeds give only {} different calls of at most {MAX_CALL_BYTES} characters{why}",
            SEEDS.end,
            all.len()
        ));
    }
    all.sort_by_cached_key(|call| (keyword_arguments(call).len(), call.clone()));
    let (ordinary, telling) = (all.len(), wide::most_telling(&all, &Vec::from_iter(&wide)));
    all.extend(telling.into_iter().take(MAX_WIDE_CALLS).map(|at| wide[at].clone()));
    Ok(DrawnCalls { all, ordinary })
}

/// What the blind reader has listed after `open:`. Empty if that is nothing.
fn open_points(answer: &str) -> String {
    let after_code = answer.rsplit("```").next().unwrap_or_default();
    let start = after_code.to_ascii_lowercase().find("open").map(|at| &after_code[at + "open".len()..]);
    let points = start.unwrap_or_default().trim_matches(|it: char| it.is_whitespace() || ":*-.".contains(it));
    if points.eq_ignore_ascii_case("none") { String::new() } else { points.chars().take(MAX_NOTES_CHARS).collect() }
}
