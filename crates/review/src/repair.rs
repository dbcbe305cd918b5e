//! Decides which inputs go back to the model for repair, and describes their problem to it.
//!
//! A mutant that no input kills is alive.

use std::collections::BTreeSet;

use assemble::{Assembler, review::remedy_for_inputs};
use presentation::unreachable_code;
use records::{
    ExecutedFunction, Execution, GeneratedInputs, Limit, Mutant, Outcome, RepairRequest, StageDecision, reason::Reason,
};

use crate::calls::returned_value;

/// The description shows at most this many failed inputs.
const MAX_FAILURES_SHOWN: usize = 3;

/// The description shows at most this many surviving mutants.
const MAX_MUTANTS_SHOWN: usize = 3;

/// Each input and each error message in the description is cut to this length.
const MAX_QUOTED_CHARS: usize = 300;

/// Other inputs cannot avoid these errors, because a name or a module does not exist.
const ERRORS_OF_THE_FUNCTION: [&str; 3] = ["NameError", "ModuleNotFoundError", "ImportError"];

/// The function must return, or raise an exception on purpose, for at least this many different inputs.
const MIN_USEFUL_INPUTS: usize = 3;

/// The inputs show too little if they leave more than this share of the mutants alive. By default, `assemble` then
/// rejects the function.
const MAX_ALIVE_PERCENT: usize = 30;

/// Returns a request if the inputs have failed or show too little, and if they have repairs left. `decision` is the
/// result of running them.
pub fn request_for(
    inputs: &GeneratedInputs,
    decision: &StageDecision<Box<ExecutedFunction>>,
    assembler: &Assembler,
) -> Option<RepairRequest> {
    if inputs.repairs_left == 0 {
        return None;
    }
    let request_to_replace = |problem: String| RepairRequest { inputs: inputs.clone(), problem, keep: false };

    let executed = match decision {
        StageDecision::Pass(executed) => executed,
        StageDecision::Reject(rejection) if rejection.reason == Reason::ExamplesFailed => {
            let problem = format!("Building the list `examples` failed: {}", shortened(&rejection.detail));
            return Some(request_to_replace(problem));
        }
        StageDecision::Reject(_) => return None,
    };
    if let Some(remedy) = remedy_for_inputs(executed, assembler) {
        return Some(request_to_replace(format!("No sample can show these inputs. {remedy}")));
    }

    // A review adds further inputs, and only an induction needs inputs that kill the mutants.
    let needs_kills = !inputs.wants_review && assembler.asks_for_functions();
    let problem = problem_of(executed, needs_kills)?;
    let some_input_works = executed.executions.iter().any(|call| returned_value(call).is_some());
    Some(RepairRequest { inputs: inputs.clone(), problem, keep: some_input_works })
}

/// Returns the request to send when a model has written a new function but no calls for it. This request does not use
/// up one of the repairs.
pub fn request_for_missing_calls(inputs: GeneratedInputs) -> Box<RepairRequest> {
    // Answering the request costs one repair, so one is added in advance.
    let inputs = GeneratedInputs { repairs_left: inputs.repairs_left + 1, ..inputs };
    Box::new(RepairRequest { inputs, problem: "There is no list `examples`.".into(), keep: false })
}

/// Says what is wrong with the inputs: all have failed, too few are useful, or too many mutants survive them. Returns
/// `None` if the inputs are good enough, or if asking for new inputs cannot help.
fn problem_of(executed: &ExecutedFunction, needs_kills: bool) -> Option<String> {
    let calls = &executed.executions;
    let outputs: Vec<&str> = calls.iter().filter_map(returned_value).collect();
    if outputs.is_empty() {
        return describe_total_failure(calls);
    }
    // Other inputs will not help a function that only ever returns `None`.
    if outputs.iter().all(|output| *output == "None") {
        return None;
    }

    if let Some(problem) = describe_too_few_useful_inputs(calls) {
        return Some(problem);
    }
    if needs_kills { describe_surviving_mutants(executed) } else { None }
}

/// Describes calls of which none has returned. Returns `None` if the function is at fault in all of them.
fn describe_total_failure(calls: &[Execution]) -> Option<String> {
    let is_function_at_fault = |call: &Execution| match &call.outcome {
        Outcome::Error(error) => ERRORS_OF_THE_FUNCTION.contains(&error.class.as_str()),
        _ => false,
    };
    if calls.iter().all(is_function_at_fault) {
        return None;
    }

    Some(format!("Every input failed:\n{}", describe_failures(calls)))
}

/// Returns `None` if enough different inputs return, or raise an exception on purpose.
fn describe_too_few_useful_inputs(calls: &[Execution]) -> Option<String> {
    let mut inputs_with_outputs = BTreeSet::new();
    let mut inputs_with_explicit_error = BTreeSet::new();
    for Execution { input, outcome, .. } in calls {
        match outcome {
            Outcome::Return(output) => {
                inputs_with_outputs.insert((input, output));
            }
            Outcome::Error(error) if error.explicit => {
                inputs_with_explicit_error.insert(input);
            }
            Outcome::Error(_) | Outcome::Limit(_) => {}
        }
    }

    let returning = inputs_with_outputs.len();
    if returning + inputs_with_explicit_error.len() >= MIN_USEFUL_INPUTS {
        return None;
    }

    let failures = describe_failures(calls);
    let others = if failures.is_empty() { String::new() } else { format!(" Others failed:\n{failures}") };
    Some(format!(
        "Different inputs that returned a result: {returning} of {}; at least {MIN_USEFUL_INPUTS} are needed.{others}",
        calls.len()
    ))
}

/// Describes some mutants that have the same results as the function on all inputs. Returns `None` if there are only
/// few.
fn describe_surviving_mutants(executed: &ExecutedFunction) -> Option<String> {
    let mutants = executed.mutants.as_ref()?;
    let killed: BTreeSet<u32> = executed.executions.iter().flat_map(|call| &call.killed).copied().collect();
    let program = executed.function.program();
    let unreachable = unreachable_code(&program, &executed.function.name);

    let mut alive: Vec<&Mutant> = Vec::new();
    for (index, mutant) in (0..).zip(mutants) {
        let is_unreachable = unreachable.iter().any(|bytes| bytes.contains(&mutant.offset));
        if !killed.contains(&index) && !is_unreachable {
            alive.push(mutant);
        }
    }
    if alive.len() * 100 <= (alive.len() + killed.len()) * MAX_ALIVE_PERCENT {
        return None;
    }

    alive.dedup_by_key(|mutant| mutant.line);
    let differences: Vec<String> =
        alive.iter().take(MAX_MUTANTS_SHOWN).map(|mutant| as_diff(mutant, &program)).collect();
    Some(format!(
        "These inputs give the same results if a line of the function is changed:\n{}\nInputs are needed for which such \
         changes lead to other results.",
        differences.join("\n\n")
    ))
}

/// Shows the line of the program that a mutant changes, and the changed line.
fn as_diff(mutant: &Mutant, program: &str) -> String {
    let line_index = (mutant.line as usize).saturating_sub(1);
    let original_line = program.lines().nth(line_index).unwrap_or_default().trim();
    format!("- {}\n+ {}", shortened(original_line), shortened(&mutant.code))
}

/// Describes the first failed calls, one on each line.
fn describe_failures(calls: &[Execution]) -> String {
    calls.iter().filter_map(describe_failure).take(MAX_FAILURES_SHOWN).collect::<Vec<_>>().join("\n")
}

/// Describes the input of a failed call and what happened. Returns `None` if the call returned.
fn describe_failure(execution: &Execution) -> Option<String> {
    let failure = match &execution.outcome {
        Outcome::Return(_) => return None,
        Outcome::Error(error) => format!("raised {}: {}", error.class, shortened(&error.message)),
        Outcome::Limit(Limit::Time) => "took too long".to_owned(),
        Outcome::Limit(Limit::Memory) => "took too much memory".to_owned(),
        Outcome::Limit(Limit::Output) => "gave too long a result".to_owned(),
    };
    Some(format!("{} {failure}", shortened(&execution.input)))
}

/// Returns the text as one line of limited length.
fn shortened(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    match line.char_indices().nth(MAX_QUOTED_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn read<T: serde::de::DeserializeOwned>(record: Value) -> T {
        serde_json::from_value(record).unwrap_or_else(|error| panic!("{error}"))
    }

    /// Makes a record with these outcomes, and the request for its inputs.
    fn records(repairs_left: u32, outcomes: &[Value]) -> (GeneratedInputs, ExecutedFunction) {
        let function = json!({
            "id": "x", "name": "f", "parameters": ["a"], "code": "def f(a): pass\n", "context": "", "meta": {},
        });
        let generation = json!({
            "model": "m", "prompt": "p", "prompt_sha256": "", "temperature": 0, "top_p": 1, "seed": 1,
            "prompt_tokens": 1, "completion_tokens": 1, "finish_reason": "stop", "completion": "", "method": "plain",
        });
        let execution = |(nth, outcome): (usize, &Value)| {
            let input = format!("{{'a': {nth}}}");
            json!({ "input": input, "arguments": [], "outcome": outcome, "literal": true, "lines": null })
        };
        let executions: Vec<Value> = outcomes.iter().enumerate().map(execution).collect();
        let executed = json!({
            "function": function, "generation": generation, "executions": executions, "stable": true,
            "sandbox": { "backend": "none", "python": "3.13.0", "image_digest": null },
        });
        let input = json!({
            "function": function, "examples": "examples = []\n", "generation": generation, "repairs_left": repairs_left,
        });
        (read(input), read(executed))
    }

    /// The problem that the model is asked to repair, if any.
    fn requested_repair(repairs_left: u32, outcomes: &[Value]) -> Option<String> {
        let (input, executed) = records(repairs_left, outcomes);
        problem_for(&input, executed)
    }

    fn problem_for(input: &GeneratedInputs, executed: ExecutedFunction) -> Option<String> {
        let assembler = Assembler::new(&Default::default(), 0).unwrap_or_else(|error| panic!("{error}"));
        request_for(input, &StageDecision::Pass(Box::new(executed)), &assembler).map(|request| request.problem)
    }

    #[test]
    fn inputs_that_no_sample_can_show_are_sent_back() {
        let (input, mut executed) = records(1, &[1, 2, 3].map(|output| json!({ "return": output.to_string() })));
        executed.function.code = "def f(a):\n    return a.size * 3 if a.size > 4 else -a.size\n".into();
        for (size, execution) in executed.executions.iter_mut().enumerate() {
            execution.arguments = vec![("a".into(), format!("Mock({size})"))];
        }

        let problem = problem_for(&input, executed).unwrap_or_default();
        assert!(problem.contains("variables, helpers or modules that the program lacks"), "{problem}");
    }

    fn error(class: &str, message: &str) -> Value {
        json!({ "error": { "type": class, "message": message, "explicit": false } })
    }

    #[test]
    fn failed_and_weak_inputs_are_sent_back() {
        let (wrong, undefined) = (error("TypeError", "no <f at 0x...> \n here"), error("NameError", "name 'np'"));
        let gave = |repr: &str| json!({ "return": repr });
        let on_purpose = json!({ "error": { "type": "ValueError", "message": "no", "explicit": true } });
        let every = |lines: &str| Some(format!("Every input failed:\n{lines}"));
        let cases = [
            (1, vec![wrong.clone()], every("{'a': 0} raised TypeError: no <f at 0x...> here")),
            (0, vec![wrong.clone()], None),
            (
                1,
                vec![wrong.clone(), gave("1")],
                Some(
                    "Different inputs that returned a result: 1 of 2; at least 3 are needed. Others failed:\n{'a': 0} raised TypeError: no <f at 0x...> here"
                        .to_owned(),
                ),
            ),
            (1, vec![gave("1"), gave("2"), gave("1")], None),
            (1, vec![gave("None"), gave("None"), gave("None"), gave("None")], None),
            (1, vec![gave("1"), gave("1"), gave("2"), gave("1"), gave("1")], None),
            (1, vec![gave("1"), gave("1"), gave("1"), on_purpose], None),
            // Other inputs cannot avoid an undefined name.
            (1, vec![undefined.clone(), undefined.clone()], None),
            (
                1,
                vec![undefined, json!({ "limit": "time" })],
                every("{'a': 0} raised NameError: name 'np'\n{'a': 1} took too long"),
            ),
            (
                2,
                vec![wrong.clone(), wrong.clone(), wrong.clone(), wrong],
                every(
                    "{'a': 0} raised TypeError: no <f at 0x...> here\n{'a': 1} raised TypeError: no <f at 0x...> here\n\
                     {'a': 2} raised TypeError: no <f at 0x...> here",
                ),
            ),
        ];
        for (repairs_left, outcomes, expected) in cases {
            assert_eq!(requested_repair(repairs_left, &outcomes), expected, "{outcomes:?}");
        }
    }
    #[test]
    fn the_request_shows_some_surviving_mutants() {
        let outcomes = [1, 2, 3].map(|output| json!({ "return": output.to_string() }));
        let (_, mut executed) = records(1, &outcomes);
        executed.function.code = "def f(a):\n    a = a + 1\n    return a\n".into();
        let mutant = |(line, code): (u32, &str)| Mutant { line, code: code.into(), ..Mutant::default() };
        let changes = [(2, "pass"), (2, "a = a - 1"), (2, "a = a + 2"), (3, "pass")];
        executed.mutants = Some(changes.map(mutant).to_vec());
        assert_eq!(
            problem_of(&executed, true).as_deref(),
            Some(
                "These inputs give the same results if a line of the function is changed:\n- a = a + 1\n+ pass\n\n\
                 - return a\n+ pass\nInputs are needed for which such changes lead to other results."
            )
        );
        assert_eq!(problem_of(&executed, false), None);
        executed.executions[0].killed = vec![0, 1, 2, 3];
        assert_eq!(problem_of(&executed, true), None);
    }
}
