//! Runs the answers to an item and gives each a raw and a clean verdict. The clean verdict uses only the scoreable
//! inputs.

use std::collections::{BTreeSet, HashMap};

use futures_util::future;
use python::{
    equality::Equality,
    literals::{Value, strings::json_ascii, without_addresses},
};
use records::{CallStyle, Calls, Outcome, RaisedError, SingleRun};
use replies::Program;
use reward::{expected::without_module, program::MAX_ANSWER_BYTES, runner::ProgramRunner};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

use super::{
    answer_file::TRUNCATED_MARK,
    completion::extract_program,
    item::Item,
    outcome::Outcome as AttemptOutcome,
    published::{self, EXCEPTION_MARK, RawVerdict},
    reference::{ExcludedInputs, Input, ReferenceOutcomes},
};

/// An error message of at least this length may not be recorded exactly, so only the class of the error is compared.
const LONG_MESSAGE_BYTES: usize = 4096;

/// The clean verdict on an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CleanVerdict {
    /// Right on all inputs that count.
    Correct,
    /// Wrong on at least one of them.
    Wrong,
    /// No input is scoreable.
    Unscoreable,
}

impl CleanVerdict {
    /// Whether the answer is right. `None` if that cannot be said.
    pub fn is_correct(self) -> Option<bool> {
        (self != Self::Unscoreable).then_some(self == Self::Correct)
    }
}

/// The first example on which an answer differs from the test set.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Difference {
    /// The index of the example.
    pub example: usize,
    /// The output in the test set.
    pub expected: String,
    /// What the answer did. `None` if it never got to this example.
    pub got: Option<Outcome>,
}

/// The verdict on one answer: a row of `verdicts.jsonl`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Verdict {
    /// The id of the item.
    pub gen_answer_id: String,
    /// Number of the answer among those to the same item, from 0.
    pub index: usize,
    /// The raw verdict.
    pub raw: RawVerdict,
    /// The clean verdict, on all scoreable inputs.
    pub clean: CleanVerdict,
    /// The clean verdict on the scoreable inputs that the prompt shows.
    pub shown: CleanVerdict,
    /// The clean verdict on the scoreable held-out inputs.
    pub held_out: CleanVerdict,
    /// What the answer did on each example, `None` where it never got to it. Empty if the answer was not run.
    pub outcomes: Vec<Option<Outcome>>,
    /// The first example that made `clean` wrong, or else the first that made `raw` wrong.
    pub first_difference: Option<Difference>,
    /// Why the program did not run to its end, if it did not.
    pub problem: Option<String>,
    /// Whether the sandboxes failed on the answer, so that the verdict says nothing about it.
    #[serde(skip)]
    pub is_void: bool,
}

impl Verdict {
    /// How the answer counts, as far as this verdict tells.
    pub(crate) fn outcome(&self) -> AttemptOutcome {
        match self.clean.is_correct() {
            None => AttemptOutcome::NotScoreable,
            Some(_) if self.raw == RawVerdict::Missing => AttemptOutcome::Unanswered,
            Some(passes) => AttemptOutcome::of(self.raw == RawVerdict::Truncated, passes),
        }
    }

    /// Returns a placeholder for an answer to an item that the model has not seen.
    pub(crate) fn unasked(id: &str, index: usize) -> Self {
        Self {
            gen_answer_id: id.to_owned(),
            index,
            raw: RawVerdict::Missing,
            clean: CleanVerdict::Unscoreable,
            shown: CleanVerdict::Unscoreable,
            held_out: CleanVerdict::Unscoreable,
            outcomes: Vec::new(),
            first_difference: None,
            problem: None,
            is_void: false,
        }
    }
}

/// The verdicts on all answers to an item.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct JudgedItem {
    /// The item's inputs, and which of them are excluded from scoring.
    #[serde(rename = "aside")]
    pub excluded: ExcludedInputs,
    /// The verdicts, in the order of the answers.
    pub verdicts: Vec<Verdict>,
    /// Whether the sandboxes failed on one of the programs. Such an item is not stored, so that it is judged again.
    #[serde(skip)]
    pub is_void: bool,
}

/// Judges all answers to an item. `None` stands for a missing answer, which counts as wrong. `tolerance` is the largest
/// difference at which two floats are equal.
///
/// # Errors
/// Programs cannot be run at all. A program that fails is only a wrong answer.
pub async fn judge(
    item: &Item,
    answers: &[Option<&str>],
    runner: &ProgramRunner,
    tolerance: f64,
) -> Result<JudgedItem, Failure> {
    let reference = &ReferenceOutcomes::compute(item, runner, tolerance).await?;
    let programs: Vec<Option<AnswerPrograms>> =
        answers.iter().map(|answer| answer.map(|text| AnswerPrograms::of(item, text))).collect();

    // Answers with the same programs are run only once.
    let item_judge = ItemJudge { item, reference, runner, tolerance };
    let distinct: BTreeSet<Option<&AnswerPrograms>> = programs.iter().map(Option::as_ref).collect();
    let judging =
        distinct.into_iter().map(async |program| Ok::<_, Failure>((program, item_judge.judge(program).await?)));
    let judged: HashMap<_, _> = future::try_join_all(judging).await?.into_iter().collect();

    let verdicts =
        programs.iter().enumerate().map(|(index, program)| Verdict { index, ..judged[&program.as_ref()].clone() });
    Ok(JudgedItem {
        excluded: ExcludedInputs::new(item, reference),
        is_void: reference.is_void || judged.values().any(|verdict| verdict.is_void),
        verdicts: verdicts.collect(),
    })
}

/// The programs that are extracted from one answer, one for each kind of verdict.
#[derive(PartialEq, Eq, PartialOrd, Ord, Hash)]
struct AnswerPrograms {
    raw: String,
    /// `None` if the answer is too long, or does not define the function.
    clean: Option<Program>,
}

impl AnswerPrograms {
    fn of(item: &Item, answer: &str) -> Self {
        let read = |text: &str| Program::defining(&item.func_name, text, &item.given, &item.example_str);
        let clean = if answer.len() > MAX_ANSWER_BYTES {
            None
        } else if let Some(start) = answer.trim_end().strip_suffix(TRUNCATED_MARK) {
            // The mark is replaced by `$`, which is a syntax error in Python. So a function that was cut off does not
            // compile, even if its lines up to the cut would.
            read(&format!("{start}$"))
        } else {
            read(answer)
        };
        Self { raw: extract_program(answer), clean }
    }

    /// Whether both programs have the same lines, apart from blank ones.
    fn are_same(&self) -> bool {
        let Some(clean) = &self.clean else { return false };
        let is_code = |line: &&str| !line.trim().is_empty();
        clean.statements.lines().filter(is_code).eq(self.raw.lines().filter(is_code))
    }
}

/// Judges the answers to one item.
struct ItemJudge<'a> {
    item: &'a Item,
    reference: &'a ReferenceOutcomes,
    runner: &'a ProgramRunner,
    tolerance: f64,
}

impl ItemJudge<'_> {
    /// Runs the programs of one answer and judges what they do. `None` stands for a missing answer.
    async fn judge(&self, programs: Option<&AnswerPrograms>) -> Result<Verdict, Failure> {
        let Self { item, reference, tolerance, .. } = *self;
        let Some(programs) = programs else { return Ok(self.bare_verdict(RawVerdict::Missing, |_| false)) };
        let is_truncated = programs.raw.contains(TRUNCATED_MARK);
        let raw_run = if is_truncated { SingleRun::default() } else { self.run_raw(programs).await? };

        let code = format!("{}\n{}", item.given, item.code);
        let results = reference.inputs.iter().filter_map(|input| input.expected.as_ref().ok()?.repr());
        let equality = Equality::new(&code, &item.func_name, results, tolerance);
        let passes = |run: &SingleRun, index: usize| {
            let Input { expected, arguments, .. } = &reference.inputs[index];
            let (Some(call), Ok(expected)) = (run.call(index), expected) else { return false };
            expected.matches(call, arguments, &code, &equality)
        };

        let can_reuse_raw_run = reference.call_style == CallStyle::Published
            && programs.are_same()
            && reference.scoreable().all(|index| is_settled(&raw_run, index, passes));
        let mut clean_run = if can_reuse_raw_run { raw_run.clone() } else { self.run_clean(programs, None).await? };
        // A truncated answer is judged further only if it has a complete function that could be called.
        if is_truncated && (programs.clean.is_none() || clean_run.calls.is_empty()) {
            return Ok(self.bare_verdict(RawVerdict::Truncated, |_| false));
        }
        self.resume_after_excluded_input(programs, &mut clean_run).await?;

        let raw = if is_truncated { RawVerdict::Truncated } else { raw_verdict(item, &raw_run) };
        let is_right = |index: usize| passes(&clean_run, index);
        let verdict = self.bare_verdict(raw, is_right);
        let first_wrong = self.first_wrong_example(&verdict, &raw_run, is_right);
        Ok(self.with_details(verdict, first_wrong, raw_run, &clean_run))
    }

    fn calls(&self, style: CallStyle) -> Calls {
        Calls { examples: self.item.example_str.clone(), style, ..Calls::default() }
    }

    async fn run_raw(&self, programs: &AnswerPrograms) -> Result<SingleRun, Failure> {
        let calls = self.calls(CallStyle::Published);
        self.runner.run_once(self.item.function(&programs.raw), calls, self.reference.cpu_limit_ms).await
    }

    /// Runs the clean program on the examples with these `indices`, or on all for `None`.
    async fn run_clean(&self, programs: &AnswerPrograms, indices: Option<Vec<usize>>) -> Result<SingleRun, Failure> {
        let source = programs.clean.as_ref().map_or("", |clean| &clean.source);
        let calls = Calls { indices, is_scored: true, ..self.calls(self.reference.call_style) };
        self.runner.run_once(self.item.function(source), calls, self.reference.cpu_limit_ms).await
    }

    /// If the process ended during the call with an excluded input, runs the remaining scoreable inputs in a new
    /// process, and appends these calls to `run`.
    async fn resume_after_excluded_input(&self, programs: &AnswerPrograms, run: &mut SingleRun) -> Result<(), Failure> {
        let last_input = run.calls.last().and_then(|call| self.reference.inputs.get(call.index));
        let is_last_excluded = last_input.is_some_and(|input| input.expected.is_err());
        if run.problem.is_none() || !is_last_excluded {
            return Ok(());
        }

        let remaining: Vec<usize> = self.reference.scoreable().filter(|index| run.call(*index).is_none()).collect();
        if !remaining.is_empty() {
            let rest = self.run_clean(programs, Some(remaining)).await?;
            run.is_void |= rest.is_void;
            run.calls.extend(rest.calls);
        }
        Ok(())
    }

    /// Returns a verdict without outcomes. `is_right` says whether the answer is right on a scoreable input.
    fn bare_verdict(&self, raw: RawVerdict, is_right: impl Fn(usize) -> bool) -> Verdict {
        let Self { item, reference, .. } = *self;
        let clean = |is_included: fn(&Input) -> bool| {
            let inputs: Vec<usize> = reference.scoreable().filter(|at| is_included(&reference.inputs[*at])).collect();
            if inputs.is_empty() {
                CleanVerdict::Unscoreable
            } else if inputs.into_iter().all(&is_right) {
                CleanVerdict::Correct
            } else {
                CleanVerdict::Wrong
            }
        };

        Verdict {
            raw,
            clean: clean(|_| true),
            shown: clean(|input| input.shown),
            held_out: clean(|input| input.held_out),
            ..Verdict::unasked(&item.id, 0)
        }
    }

    /// Finds the first example that makes the clean verdict wrong, or else the first that makes the raw one wrong.
    fn first_wrong_example(
        &self,
        verdict: &Verdict,
        raw_run: &SingleRun,
        is_right: impl Fn(usize) -> bool,
    ) -> Option<usize> {
        if verdict.clean == CleanVerdict::Wrong {
            return self.reference.scoreable().find(|index| !is_right(*index));
        }
        if verdict.raw == RawVerdict::Correct {
            return None;
        }
        first_unexpected_call(self.item, raw_run)
    }

    /// Adds to a verdict what the answer did on each example, and where it went wrong.
    fn with_details(
        &self,
        verdict: Verdict,
        first_wrong: Option<usize>,
        raw_run: SingleRun,
        clean_run: &SingleRun,
    ) -> Verdict {
        let Self { item, reference, .. } = *self;
        let outcome = |at| clean_run.call(at).map(|call| reproducible_outcome(&call.outcome, reference.inputs.get(at)));
        let difference = |example| Difference {
            example,
            expected: item.expected_lines().nth(example).unwrap_or_default().to_owned(),
            got: outcome(example),
        };

        let examples = reference.inputs.len().max(raw_run.examples.unwrap_or(0));
        Verdict {
            outcomes: (0..examples).map(outcome).collect(),
            first_difference: first_wrong.map(difference),
            is_void: clean_run.is_void || raw_run.is_void,
            problem: clean_run.problem.clone().or(raw_run.problem),
            ..verdict
        }
    }
}

/// Whether the result of the raw run can be reused for the clean verdict on an example, because running the same code
/// again would give the same verdict.
fn is_settled(raw_run: &SingleRun, example: usize, passes: impl Fn(&SingleRun, usize) -> bool) -> bool {
    match raw_run.call(example).map(|call| &call.outcome) {
        // Only the clean run can recognise a wrong signature.
        Some(Outcome::Error(error)) if error.class == "TypeError" => false,
        Some(Outcome::Limit(_)) => true,
        Some(_) => passes(raw_run, example),
        // If other calls were made, the process ended before this example, as it would in a second run.
        None => !raw_run.calls.is_empty(),
    }
}

/// Compares the printed text as the published evaluation does. In addition, the calls must really have the expected
/// results, so a program cannot pass just by printing the expected text.
fn raw_verdict(item: &Item, run: &SingleRun) -> RawVerdict {
    let Some(printed) = &run.printed else { return RawVerdict::NoOutput };
    match published::judge_output(printed, item.expected_lines()) {
        RawVerdict::Correct if first_unexpected_call(item, run).is_some() => RawVerdict::Wrong,
        verdict => verdict,
    }
}

/// Returns the index of the first example whose call does not give the line of the test set.
fn first_unexpected_call(item: &Item, run: &SingleRun) -> Option<usize> {
    item.expected_lines().enumerate().position(|(example, line)| !call_gives_line(run, example, line))
}

/// Whether the outcome of a call, written as the published script would, is the expected line.
fn call_gives_line(run: &SingleRun, example: usize, line: &str) -> bool {
    match run.call(example).map(|call| &call.outcome) {
        Some(Outcome::Return(repr)) => json_ascii(repr) == line,
        Some(Outcome::Error(error)) => {
            let Some(mark) = line.rfind(EXCEPTION_MARK) else { return false };
            let expected = line[mark + EXCEPTION_MARK.len()..].trim_start();
            let whole = json_ascii(&format!("<class '{}'>: {}", error.class, error.message));
            // For long messages and lone surrogates the text is not exact. Then only the class counts.
            let is_inexact = error.message.len() >= LONG_MESSAGE_BYTES || expected.contains("\\ud");
            expected == whole || (is_inexact && expected.contains(without_module(&error.class)))
        }
        Some(Outcome::Limit(_)) | None => false,
    }
}

/// The outcome without memory addresses, which differ between runs. On a scoreable input, a returned value is changed
/// only if the parsed value contains an address.
fn reproducible_outcome(outcome: &Outcome, input: Option<&Input>) -> Outcome {
    match outcome {
        Outcome::Return(repr)
            if input.is_none_or(|input| input.expected.is_err()) || Value::parse(repr).has_address() =>
        {
            Outcome::Return(without_addresses(repr))
        }
        Outcome::Error(error) => {
            let message = without_addresses(&error.message);
            Outcome::Error(RaisedError { message, ..error.clone() })
        }
        outcome => outcome.clone(),
    }
}
