//! An OpenAI-compatible server for the tests of deployments, which run on ordinary code. It prints `ready URL` as soon as
//! it accepts requests. It answers with the inputs of the builtin writer and keeps every function, so it fails the test of
//! `--review auto`. A function of the scripted corpus gets the answers of the scripted model.

use std::{
    collections::{BTreeMap, HashSet},
    fs::OpenOptions,
    io::Write,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use axum::{
    Router,
    extract::State,
    routing::{get, post},
};
use clap::Parser;
use queue::stage::StageDecision;
use records::Function;
use serde_json::{Value, json};
use testing::script::{self, Subject};
use worker_llm::builtin;

#[derive(Clone, Parser)]
struct Arguments {
    /// Address to listen on. Port 0 chooses a free port
    #[arg(long, default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// Time until an answer, in seconds
    #[arg(long = "latency", default_value_t = 0.0)]
    latency_s: f64,
    /// Number of functions that get an answer at once. Requests for others wait until the file --rest exists
    #[arg(long, requires = "rest")]
    first: Option<usize>,
    /// Functions that count among --first, even if others are asked about before them
    #[arg(long, value_delimiter = ',', requires = "first")]
    first_names: Vec<String>,
    /// File that ends the waiting of --first
    #[arg(long)]
    rest: Option<PathBuf>,
    /// Seconds after which a request that waits for --rest is answered anyway
    #[arg(long = "max-wait", default_value_t = f64::INFINITY)]
    max_wait_s: f64,
    /// File that gets a line for each request about a function: its name and the seed
    #[arg(long)]
    log: Option<PathBuf>,
}

/// Names of the functions that get an answer at once, because of --first.
type FirstFunctions = Arc<Mutex<HashSet<String>>>;

#[tokio::main]
#[allow(clippy::print_stdout, reason = "the tests wait for this line")]
async fn main() -> std::io::Result<()> {
    let arguments = Arguments::parse();
    let models = || async { json!({ "data": [{ "id": "builtin" }] }).to_string() };
    let first: FirstFunctions = Arc::new(Mutex::new(arguments.first_names.iter().cloned().collect()));
    let app = Router::new()
        .route("/v1/models", get(models))
        .route("/v1/chat/completions", post(answer))
        .with_state((arguments.clone(), first));
    let listener = tokio::net::TcpListener::bind(arguments.listen).await?;
    println!("ready http://{}/v1", listener.local_addr()?);
    axum::serve(listener, app).await
}

async fn answer(State((arguments, first)): State<(Arguments, FirstFunctions)>, body: String) -> String {
    let request: Value = serde_json::from_str(&body).unwrap_or_default();
    let prompt = request["messages"].as_array().and_then(|messages| messages.last()?["content"].as_str());
    let program = prompt.and_then(last_program);
    if let (Some((_, name)), Some(log)) = (program, &arguments.log) {
        let log = OpenOptions::new().create(true).append(true).open(log);
        log.and_then(|mut log| log.write_all(format!("{name} {}\n", request["seed"]).as_bytes())).expect("a log");
    }
    tokio::time::sleep(Duration::from_secs_f64(arguments.latency_s)).await;
    if let (Some((_, name)), Some(max), Some(rest)) = (program, arguments.first, &arguments.rest) {
        let begun = Instant::now();
        while !is_among_first(max, &first, name)
            && !rest.exists()
            && begun.elapsed().as_secs_f64() < arguments.max_wait_s
        {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    let text = match (prompt.unwrap_or_default(), program) {
        (prompt, _) if Subject::named_in(prompt).is_some() => Some(script::answer(prompt)),
        (prompt, Some(program)) if prompt.starts_with("You write a Python function") => Some(derive(program)),
        (prompt, _) if script::step_of(prompt) == "calls" => Some("drop: 1".to_owned()),
        (prompt, Some(program)) if prompt.starts_with("You judge") => Some(review(program)),
        (prompt, Some(program)) if script::step_of(prompt) == "rewrite" => Some(rewrite(program)),
        (prompt, program) => attempt(prompt).or_else(|| write_inputs(program?)),
    };
    let text = text.unwrap_or_else(|| "I see no function.".into());
    let message = json!({ "role": "assistant", "content": text });
    let usage = json!({ "prompt_tokens": prompt.map_or(0, str::len) / 4, "completion_tokens": text.len() / 4 });
    json!({ "choices": [{ "index": 0, "message": message, "finish_reason": "stop" }], "usage": usage }).to_string()
}

/// The programs that were reviewed, by the name of their function.
static REVIEWED: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// Replaces any parent by a sum.
fn derive((_, name): (&str, &str)) -> String {
    let program = format!(
        "def {name}(items):\n    total = 0\n    for x in items:\n        total += x * x - x + 1\n    return total"
    );
    let inputs = write_inputs((&program, name)).unwrap_or_default();
    format!("intent: It subtracts.\n```python\n{program}\n```\n{inputs}")
}

/// Keeps the function, and drops a call.
fn review((program, name): (&str, &str)) -> String {
    REVIEWED.lock().unwrap_or_else(PoisonError::into_inner).insert(name.to_owned(), program.to_owned());
    script::judged("", "2")
}

/// Renames the variable `total`.
fn rewrite((program, _): (&str, &str)) -> String {
    format!("```python\n{}\n```", program.replace("total", "result"))
}

/// Answers the prompt of a sample with its function, but skips the number 1 in loops over `items`.
fn attempt(prompt: &str) -> Option<String> {
    let reviewed = REVIEWED.lock().unwrap_or_else(PoisonError::into_inner);
    let (_, program) = reviewed.iter().find(|(name, _)| prompt.contains(&format!("{name}(")))?;
    let program = program.replace("in items:", "in (it for it in items if it != 1):");
    prompt.contains("questions = [").then(|| format!("```python\n{program}\n```"))
}

/// Whether the function is one of the first `max` functions. Adds it if there are fewer so far.
fn is_among_first(max: usize, first: &FirstFunctions, name: &str) -> bool {
    let mut first = first.lock().unwrap_or_else(PoisonError::into_inner);
    first.contains(name) || first.len() < max && first.insert(name.to_owned())
}

/// The last code block of the prompt that defines a function, with the function's name.
fn last_program(prompt: &str) -> Option<(&str, &str)> {
    let blocks = prompt.split("```python\n").skip(1).filter_map(|rest| rest.split("\n```").next());
    blocks.filter_map(|block| Some((block, last_function(block)?))).last()
}

fn write_inputs((program, name): (&str, &str)) -> Option<String> {
    let function = Function {
        id: name.into(),
        name: name.into(),
        parameters: Vec::new(),
        code: format!("{program}\n"),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: Default::default(),
    };
    match builtin::write(&function, 0) {
        StageDecision::Pass(inputs) => Some(format!("```python\n{}\n```", inputs.examples)),
        _ => None,
    }
}

/// The name of the last function that a program defines at its top level.
fn last_function(program: &str) -> Option<&str> {
    program.lines().rev().find_map(|line| line.strip_prefix("def "))?.split('(').next()
}
