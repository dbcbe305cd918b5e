//! Reads rows of the published intermediate files, which `--keep-raw` also writes, as executed functions.

use python::literals::{is_literal, repr};
use records::{
    ExecutedFunction, Execution, Function, Generation, Meta, Outcome, Rejection, SandboxInfo, WriteMethod,
    reason::Reason,
};
use serde::Deserialize;
use serde_json::Value;

use assemble::published::{raised, unpack};

#[derive(Deserialize)]
struct PublishedRow {
    id: Option<String>,
    gen_answer_id: Option<String>,
    code: String,
    func_name: String,
    example_inputs: Vec<String>,
    example_outputs: Vec<PublishedOutcome>,
    #[serde(default)]
    example_str: String,
}

#[derive(Deserialize)]
struct PublishedOutcome {
    r#return: Option<String>,
    error: Option<String>,
}

/// Reads line `number` of `source`. `None` if it is not a published row. A damaged one is rejected.
pub(crate) fn read(source: &str, number: u64, line: &[u8]) -> Option<Result<ExecutedFunction, Box<Rejection>>> {
    let row = serde_json::from_slice::<Value>(line).ok().filter(|row| row.get("example_outputs").is_some())?;
    let location = format!("{source}:{number}");
    let row = serde_json::from_value(row).map_err(|error| format!("not a published row: {error}"));
    Some(row.and_then(|row| executed(row, &location)).map_err(|problem| {
        let line = String::from_utf8_lossy(line.trim_ascii());
        Box::new(Rejection::new(&location, Reason::Unreadable, format!("{location}: {problem}"), &line))
    }))
}

fn executed(row: PublishedRow, location: &str) -> Result<ExecutedFunction, String> {
    let (inputs, outputs) = (row.example_inputs.len(), row.example_outputs.len());
    let mut meta = Meta::new();
    // The published files lack the inputs of later `examples += […]` statements.
    match outputs.checked_sub(inputs) {
        None => return Err(format!("{inputs} inputs but {outputs} outputs")),
        Some(0) => {}
        Some(count) => _ = meta.insert("outputs_without_input".into(), count.into()),
    }
    let pairs = row.example_inputs.iter().zip(&row.example_outputs).enumerate();
    let executions = pairs
        .map(|(at, (input, outcome))| execution(input, outcome).map_err(|error| format!("example {at}: {error}")))
        .collect::<Result<Vec<_>, _>>()?;
    let function = Function {
        id: row.id.or(row.gen_answer_id).unwrap_or_else(|| location.to_owned()),
        name: row.func_name,
        parameters: executions.iter().take(1).flat_map(|it| &it.arguments).map(|(name, _)| name.clone()).collect(),
        code: format!("{}\n", row.code.trim_end()),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        calls: Vec::new(),
        meta,
    };
    let generation = Generation {
        model: "unknown".into(),
        prompt: "unknown".into(),
        prompt_sha256: String::new(),
        temperature: 0.0,
        top_p: 1.0,
        seed: None,
        prompt_tokens: 0,
        completion_tokens: 0,
        finish_reason: "unknown".into(),
        completion: row.example_str,
        method: WriteMethod::Plain.into(),
        ..Generation::default()
    };
    let sandbox = SandboxInfo { backend: "published".into(), python: "unknown".into(), ..SandboxInfo::default() };
    Ok(ExecutedFunction { executions, ..ExecutedFunction::without_calls(function, generation, sandbox) })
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
        killed: Vec::new(),
        origin: None,
        mark: None,
        effects: Default::default(),
    })
}
