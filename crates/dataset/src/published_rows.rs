//! Reads the intermediate files that the authors of the Case2Code paper have published, and converts each row to an
//! executed function. `--keep-raw` writes rows of the same form.

use assemble::published::{raised, unpack};
use python::literals::{is_literal, repr};
use records::{
    ExecutedFunction, Execution, Function, Generation, Meta, Outcome, Rejection, SandboxInfo, WriteMethod,
    reason::Reason,
};
use serde::Deserialize;
use serde_json::Value;

/// A function with the inputs and outputs of its examples.
#[derive(Deserialize)]
struct PublishedRow {
    id: Option<String>,
    gen_answer_id: Option<String>,
    code: String,
    func_name: String,
    example_inputs: Vec<String>,
    example_outputs: Vec<PublishedOutcome>,
    /// The Python code that builds the inputs.
    #[serde(default)]
    example_str: String,
}

/// The outcome of an example. In a valid row, exactly one field is set.
#[derive(Deserialize)]
struct PublishedOutcome {
    r#return: Option<String>,
    error: Option<String>,
}

/// Reads line `number` of `source`. Returns `None` if the line is not a published row, and a rejection if it is a damaged
/// one.
pub(crate) fn read(source: &str, number: u64, line: &[u8]) -> Option<Result<ExecutedFunction, Box<Rejection>>> {
    let row: Value = serde_json::from_slice(line).ok()?;
    let is_published_row = row.get("example_outputs").is_some();
    if !is_published_row {
        return None;
    }

    let location = format!("{source}:{number}");
    let rejection = |problem: String| {
        let line = String::from_utf8_lossy(line.trim_ascii());
        Box::new(Rejection::new(&location, Reason::Unreadable, format!("{location}: {problem}"), &line))
    };
    Some(executed_function(row, &location).map_err(rejection))
}

/// Converts a row. `location` becomes the id if the row has none. The error says what is wrong with the row.
fn executed_function(row: Value, location: &str) -> Result<ExecutedFunction, String> {
    let row: PublishedRow = serde_json::from_value(row).map_err(|error| format!("not a published row: {error}"))?;
    let meta = note_missing_inputs(&row)?;

    let mut executions = Vec::new();
    for (index, (input, outcome)) in row.example_inputs.iter().zip(&row.example_outputs).enumerate() {
        executions.push(execution(input, outcome).map_err(|error| format!("example {index}: {error}"))?);
    }

    let parameters = match executions.first() {
        Some(first) => first.arguments.iter().map(|(name, _)| name.clone()).collect(),
        None => Vec::new(),
    };
    let function = Function {
        id: row.id.or(row.gen_answer_id).unwrap_or_else(|| location.to_owned()),
        name: row.func_name,
        parameters,
        code: format!("{}\n", row.code.trim_end()),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta,
    };

    let generation = unknown_generation(row.example_str);
    let sandbox = SandboxInfo { backend: "published".into(), python: "unknown".into(), ..SandboxInfo::default() };
    Ok(ExecutedFunction { executions, ..ExecutedFunction::without_calls(function, generation, sandbox) })
}

/// Returns a `meta` for the row that records how many of its outputs have no input. The published files lack the inputs
/// of later `examples += […]` statements. Fails if there are more inputs than outputs.
fn note_missing_inputs(row: &PublishedRow) -> Result<Meta, String> {
    let inputs = row.example_inputs.len();
    let outputs = row.example_outputs.len();
    if outputs < inputs {
        return Err(format!("{inputs} inputs but {outputs} outputs"));
    }

    let mut meta = Meta::new();
    if outputs > inputs {
        meta.insert("outputs_without_input".into(), (outputs - inputs).into());
    }
    Ok(meta)
}

/// A published row has the code of its inputs, but does not say which model wrote that code, or how it was asked.
fn unknown_generation(completion: String) -> Generation {
    Generation {
        model: "unknown".into(),
        prompt: "unknown".into(),
        prompt_sha256: String::new(),
        temperature: 0.0,
        top_p: 1.0,
        seed: None,
        prompt_tokens: 0,
        completion_tokens: 0,
        finish_reason: "unknown".into(),
        completion,
        method: WriteMethod::Plain.into(),
        ..Generation::default()
    }
}

fn execution(input: &str, outcome: &PublishedOutcome) -> Result<Execution, String> {
    let input = unpack(input)?;
    let arguments = repr::split_dict(&input).ok_or_else(|| format!("not a dict of keyword arguments: {input}"))?;
    let arguments = arguments.into_iter().map(|(name, value)| (name, repr::to_source(&value).into_owned())).collect();

    let outcome = match (&outcome.r#return, &outcome.error) {
        (Some(value), None) => Outcome::Return(unpack(value)?),
        (None, Some(text)) => Outcome::Error(raised(text)?),
        _ => return Err("an output needs either `return` or `error`".into()),
    };
    let literal = matches!(&outcome, Outcome::Return(value) if is_literal(value));

    Ok(Execution {
        input,
        arguments,
        outcome,
        literal,
        lines: None,
        context_lines: Vec::new(),
        steps: None,
        questions: Default::default(),
        killed: Vec::new(),
        origin: None,
        mark: None,
        effects: Default::default(),
    })
}
