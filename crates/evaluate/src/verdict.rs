//! Runs the answers to an item and gives each a raw and a clean verdict.

use std::collections::{BTreeSet, HashMap};

use futures_util::future;
use python::{
    answer::Program,
    equality::Equality,
    literals::{Value, strings::json_ascii, without_addresses},
};
use records::{CallStyle, Calls, Outcome, RaisedError, SingleRun};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

use super::{
    answer_file::TRUNCATED_MARK,
    completion::{MAX_ANSWER_BYTES, extract_program},
    expected::without_module,
    item::Item,
    published::{self, EXCEPTION_MARK, RawVerdict},
    reference::{ExcludedInputs, Input, ReferenceOutcomes},
    runner::ProgramRunner,
};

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
    /// Whether the sandboxes failed on it.
    #[serde(skip)]
    pub is_void: bool,
}

impl Verdict {
    /// Stands for an answer to an item that the model has not seen.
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
    let programs: Vec<Option<Programs>> =
        answers.iter().map(|answer| answer.map(|it| Programs::of(item, it))).collect();
    // Answers with the same programs are run only once.
    let distinct: BTreeSet<Option<&Programs>> = programs.iter().map(Option::as_ref).collect();
    let judged = distinct.into_iter().map(async |program| {
        Ok::<_, Failure>((program, judge_program(item, program, reference, runner, tolerance).await?))
    });
    let judged: HashMap<_, _> = future::try_join_all(judged).await?.into_iter().collect();
    let verdict = |(index, program): (usize, &Option<Programs>)| Verdict { index, ..judged[&program.as_ref()].clone() };
    Ok(JudgedItem {
        excluded: ExcludedInputs::new(item, reference),
        is_void: reference.is_void || judged.values().any(|verdict| verdict.is_void),
        verdicts: programs.iter().enumerate().map(verdict).collect(),
    })
}

/// What runs of an answer, for each kind of verdict.
#[derive(PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Programs {
    raw: String,
    clean: Option<Program>,
}

impl Programs {
    fn of(item: &Item, answer: &str) -> Self {
        let read = |text: &str| Program::defining(&item.func_name, text, &item.given, &item.example_str);
        let clean = if answer.len() > MAX_ANSWER_BYTES {
            None
        } else if let Some(start) = answer.trim_end().strip_suffix(TRUNCATED_MARK) {
            // `$` is no Python, so a function that was cut off does not compile.
            read(&format!("{start}$"))
        } else {
            read(answer)
        };
        Self { raw: extract_program(answer), clean }
    }

    fn are_same(&self) -> bool {
        let is_code = |line: &&str| !line.trim().is_empty();
        self.clean.as_ref().is_some_and(|it| it.statements.lines().filter(is_code).eq(self.raw.lines().filter(is_code)))
    }
}

/// Runs a program and judges what it does.
async fn judge_program(
    item: &Item,
    program: Option<&Programs>,
    reference: &ReferenceOutcomes,
    runner: &ProgramRunner,
    tolerance: f64,
) -> Result<Verdict, Failure> {
    let Some(program) = program else { return Ok(verdict(item, reference, RawVerdict::Missing, |_| false)) };
    let calls = |style| Calls { examples: item.example_str.clone(), style, ..Calls::default() };
    let is_truncated = program.raw.contains(TRUNCATED_MARK);
    let raw_run = if is_truncated {
        SingleRun::default()
    } else {
        runner.run_once(item, &program.raw, calls(CallStyle::Published), reference.cpu_limit_ms).await?
    };
    let code = format!("{}\n{}", item.given, item.code);
    let results = reference.inputs.iter().filter_map(|input| input.expected.as_ref().ok()?.repr());
    let equality = Equality::new(&code, &item.func_name, results, tolerance);
    let passes = |run: &SingleRun, at: usize| {
        let Input { expected, arguments, .. } = &reference.inputs[at];
        run.call(at).zip(expected.as_ref().ok()).is_some_and(|(call, it)| it.matches(call, arguments, &code, &equality))
    };
    // A second run of the same code would not change these results. Only it can recognise a wrong signature.
    let is_settled = |at: usize| match raw_run.call(at).map(|call| &call.outcome) {
        Some(Outcome::Error(error)) if error.class == "TypeError" => false,
        Some(Outcome::Limit(_)) => true,
        Some(_) => passes(&raw_run, at),
        None => !raw_run.calls.is_empty(),
    };
    let source = program.clean.as_ref().map_or("", |clean| &clean.source);
    let scored = |indices| Calls { indices, is_scored: true, ..calls(reference.call_style) };
    let run = |indices| runner.run_once(item, source, scored(indices), reference.cpu_limit_ms);
    let is_same_run = reference.call_style == CallStyle::Published && program.are_same();
    let mut clean_run =
        if is_same_run && reference.scoreable().all(is_settled) { raw_run.clone() } else { run(None).await? };
    if is_truncated && (program.clean.is_none() || clean_run.calls.is_empty()) {
        return Ok(verdict(item, reference, RawVerdict::Truncated, |_| false));
    }
    // If an excluded input has ended the process, the remaining scoreable inputs run in a new one.
    if clean_run.problem.is_some()
        && let Some(last) = clean_run.calls.last()
        && reference.inputs.get(last.index).is_some_and(|input| input.expected.is_err())
    {
        let remaining: Vec<usize> = reference.scoreable().filter(|at| clean_run.call(*at).is_none()).collect();
        if !remaining.is_empty() {
            let rest = run(Some(remaining)).await?;
            clean_run.is_void |= rest.is_void;
            clean_run.calls.extend(rest.calls);
        }
    }

    let raw = if is_truncated { RawVerdict::Truncated } else { raw_verdict(item, &raw_run) };
    let is_right = |at: usize| passes(&clean_run, at);
    let verdict = verdict(item, reference, raw, is_right);
    let first_wrong = match verdict.clean {
        CleanVerdict::Wrong => reference.scoreable().find(|at| !is_right(*at)),
        _ if raw == RawVerdict::Correct => None,
        _ => {
            item.expected_lines().enumerate().find(|(at, line)| !call_gives_line(&raw_run, *at, line)).map(|(at, _)| at)
        }
    };
    let outcome = |at| clean_run.call(at).map(|call| reproducible_outcome(&call.outcome, reference.inputs.get(at)));
    let difference = |example| Difference {
        example,
        expected: item.expected_lines().nth(example).unwrap_or_default().to_owned(),
        got: outcome(example),
    };
    let examples = reference.inputs.len().max(raw_run.examples.unwrap_or(0));
    Ok(Verdict {
        outcomes: (0..examples).map(outcome).collect(),
        first_difference: first_wrong.map(difference),
        is_void: clean_run.is_void || raw_run.is_void,
        problem: clean_run.problem.clone().or(raw_run.problem),
        ..verdict
    })
}

/// A verdict with nothing but its judgements. `is_right` says whether the answer is right on a scoreable input.
fn verdict(item: &Item, reference: &ReferenceOutcomes, raw: RawVerdict, is_right: impl Fn(usize) -> bool) -> Verdict {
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

/// Judges by the published rule, but does not accept expected text that the program merely printed.
fn raw_verdict(item: &Item, run: &SingleRun) -> RawVerdict {
    let Some(printed) = &run.printed else { return RawVerdict::NoOutput };
    match published::judge_output(printed, item.expected_lines()) {
        RawVerdict::Correct if !item.expected_lines().enumerate().all(|(at, line)| call_gives_line(run, at, line)) => {
            RawVerdict::Wrong
        }
        verdict => verdict,
    }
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
            let is_inexact = error.message.len() >= 4096 || expected.contains("\\ud");
            expected == whole || (is_inexact && expected.contains(without_module(&error.class)))
        }
        Some(Outcome::Limit(_)) | None => false,
    }
}

/// The outcome without memory addresses, which differ between runs.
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
