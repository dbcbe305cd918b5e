//! What the writer makes of a model's answers. Each file in `answers/` is one case.
//!
//! A case has the writer's `flags`, the `function` or the inputs to repair (`repair_of`), and the server's `replies`: a
//! text, an HTTP status, or a list of answers with text and finish reason. The expected result is either `examples`
//! with their `method`, and optionally `prompt`, `tokens` and `repairs_left`, or `rejected` with the reason. `requests`
//! has some fields of each expected request; its `seed` is relative to that of the function's first request.

use std::path::Path;

use clap::Parser;
use llm::budget::Usage;
use queue::stage::{Stage, StageDecision};
use records::{Function, GeneratedInputs, Generation, RepairRequest, WriteMethod};
use serde::Deserialize;
use serde_json::{Map, Value};
use worker_llm::{WriteTask, Writer, settings::WriterSettings};

use crate::fake::{ONE_MODEL, Reply, serve};

/// The seed of the first request for the function `x` in a run with the seed 7.
const FIRST_SEED: u64 = 835_718_522;

#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    writer: WriterSettings,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    #[serde(default)]
    flags: Vec<String>,
    function: Option<FunctionSource>,
    repair_of: Option<FailedInputs>,
    replies: Vec<Value>,
    examples: Option<String>,
    method: Option<String>,
    prompt: Option<String>,
    tokens: Option<(u64, u64)>,
    #[serde(default)]
    repairs_left: Option<u32>,
    rejected: Option<String>,
    requests: Vec<Map<String, Value>>,
}

#[derive(Deserialize)]
struct FunctionSource {
    name: String,
    parameters: Vec<String>,
    code: String,
}

#[derive(Deserialize)]
struct FailedInputs {
    examples: String,
    problem: String,
    repairs_left: u32,
    #[serde(default)]
    keep: bool,
}

fn function(source: Option<FunctionSource>) -> Function {
    let source = source.unwrap_or_else(|| FunctionSource {
        name: "f".into(),
        parameters: vec!["a".into()],
        code: "def f(a):\n    return a + 1\n".into(),
    });
    let FunctionSource { name, parameters, code } = source;
    Function {
        id: "x".into(),
        name,
        parameters,
        code,
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: Map::new(),
    }
}

fn task(case: &mut Case) -> WriteTask {
    let function = function(case.function.take());
    let Some(FailedInputs { examples, problem, repairs_left, keep }) = case.repair_of.take() else {
        return WriteTask::Write(function);
    };
    let generation = Generation {
        model: "small".into(),
        prompt: "first".into(),
        prompt_sha256: String::new(),
        temperature: 0.2,
        top_p: 0.95,
        seed: None,
        prompt_tokens: 1,
        completion_tokens: 2,
        finish_reason: "stop".into(),
        completion: examples.clone(),
        method: WriteMethod::Plain.into(),
        ..Generation::default()
    };
    let inputs = GeneratedInputs { function, examples, generation, repairs_left, wants_review: false };
    WriteTask::Repair(Box::new(RepairRequest { inputs, problem, keep }))
}

/// Leaks its texts, because the fake server needs them for the whole test.
fn reply(value: &Value) -> Reply {
    let leak = |text: &str| -> &'static str { text.to_owned().leak() };
    match value {
        Value::String(text) => Reply::Text(leak(text)),
        Value::Number(status) => {
            Reply::Status(status.as_u64().and_then(|code| code.try_into().ok()).expect("a status"), "")
        }
        Value::Array(answers) => {
            let answer = |answer: &Value| {
                let text = |at: usize| leak(answer[at].as_str().expect("text and finish reason"));
                (text(0), text(1))
            };
            Reply::Answers(answers.iter().map(answer).collect::<Vec<_>>().leak())
        }
        other => panic!("not a reply: {other}"),
    }
}

fn check_request(case: &str, request: &Value, expected: &Map<String, Value>) {
    let prompt = request["messages"][0]["content"].as_str().or(request["prompt"].as_str()).expect("a prompt");
    for (field, expected) in expected {
        let actual = match field.as_str() {
            "seed" => Value::from(request["seed"].as_u64().expect("a seed") - FIRST_SEED),
            "schema" => Value::from(request["response_format"]["type"] == "json_schema"),
            "contains" => {
                let text = expected.as_str().expect("a text");
                assert!(prompt.contains(text), "{case}: `{text}` is not in: {prompt}");
                continue;
            }
            "prompt_ends" => {
                let end = expected.as_str().expect("a text");
                assert!(prompt.ends_with(end), "{case}: {prompt}");
                continue;
            }
            field => request[field].clone(),
        };
        assert_eq!(actual, *expected, "{case}: {field} of {request}");
    }
}

async fn run(name: &str, mut case: Case) {
    let replies: Vec<Reply> = case.replies.iter().map(reply).collect();
    let (url, script) = serve(ONE_MODEL, &replies).await;
    let flags = ["test", "--llm-url", &url].into_iter().chain(case.flags.iter().map(String::as_str));
    let settings = Cli::try_parse_from(flags).expect("the flags are valid").writer.without_auto();
    let budget = settings.budget(Usage::default()).expect("there is no limit");
    let writer = Writer::start(&settings, budget).await.expect("the server runs");
    let verdict = writer.process(task(&mut case), 7).await.expect("the server works");
    match (verdict, &case.rejected) {
        (StageDecision::Reject(rejection), Some(reason)) => assert_eq!(rejection.reason.as_str(), reason, "{name}"),
        (StageDecision::Pass(record), None) => {
            let GeneratedInputs { examples, generation, repairs_left, .. } = record;
            assert_eq!(Some(&examples), case.examples.as_ref(), "{name}");
            assert_eq!(Some(generation.method.to_string()), case.method, "{name}");
            let tokens = (generation.prompt_tokens, generation.completion_tokens);
            assert_eq!(case.tokens.unwrap_or(tokens), tokens, "{name}");
            assert_eq!(case.prompt.as_ref().unwrap_or(&generation.prompt), &generation.prompt, "{name}");
            assert_eq!(case.repairs_left.unwrap_or(repairs_left), repairs_left, "{name}");
        }
        (verdict, _) => panic!("{name}: {verdict:?}"),
    }
    let requests = script.requests.lock().expect("no test panicked").clone();
    assert_eq!(requests.len(), case.requests.len(), "{name}: {requests:?}");
    for (request, expected) in requests.iter().zip(&case.requests) {
        check_request(name, request, expected);
    }
}

#[tokio::test]
async fn all_cases_give_the_expected_result() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/answers");
    let mut cases = 0;
    for entry in std::fs::read_dir(folder).expect("the folder of cases") {
        let path = entry.expect("a file").path();
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        let text = std::fs::read_to_string(&path).expect("readable");
        let case = serde_json::from_str(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        run(&name, case).await;
        cases += 1;
    }
    assert!(cases > 15, "only {cases} cases were found");
}
