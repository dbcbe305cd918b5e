//! An OpenAI-compatible server that answers with the inputs of the builtin writer. Tests use it instead of a real
//! model. It prints `ready URL` as soon as it accepts requests. Its reviews follow a script that takes every path of
//! a review, so it fails the test of `--review auto`.

use std::{
    collections::{BTreeMap, HashSet},
    fs::OpenOptions,
    hash::{BuildHasher, RandomState},
    io::Write,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use axum::{
    Router,
    extract::State,
    routing::{get, post},
};
use clap::Parser;
use queue::stage::Verdict;
use records::Function;
use serde_json::{Value, json};
use worker_llm::builtin;

#[derive(Clone, Parser)]
struct Arguments {
    /// Address to listen on. Port 0 chooses a free port
    #[arg(long, default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// Time until an answer, in seconds
    #[arg(long = "latency", default_value_t = 0.0)]
    latency_s: f64,
    /// Random variation of the latency, as a share of --latency
    #[arg(long, default_value_t = 0.0)]
    jitter: f64,
    /// Number of functions that get an answer at once. Requests for others wait until the file --rest exists
    #[arg(long, requires = "rest")]
    first: Option<usize>,
    /// File that ends the waiting of --first
    #[arg(long)]
    rest: Option<PathBuf>,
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
    let app = Router::new()
        .route("/v1/models", get(models))
        .route("/v1/chat/completions", post(answer))
        .with_state((arguments.clone(), FirstFunctions::default()));
    let listener = tokio::net::TcpListener::bind(arguments.listen).await?;
    println!("ready http://{}/v1", listener.local_addr()?);
    axum::serve(listener, app).await
}

async fn answer(State((arguments, first)): State<(Arguments, FirstFunctions)>, body: String) -> String {
    let request: Value = serde_json::from_str(&body).unwrap_or_default();
    // A random number from 0 to 1.
    let random = RandomState::new().hash_one(0) as f64 / u64::MAX as f64;
    let prompt = request["messages"].as_array().and_then(|messages| messages.last()?["content"].as_str());
    let program = prompt.and_then(last_program);
    if let (Some((_, name)), Some(log)) = (program, &arguments.log) {
        let log = OpenOptions::new().create(true).append(true).open(log);
        log.and_then(|mut log| log.write_all(format!("{name} {}\n", request["seed"]).as_bytes())).expect("a log");
    }
    let latency_s = arguments.latency_s * (1.0 + arguments.jitter * (2.0 * random - 1.0));
    tokio::time::sleep(Duration::from_secs_f64(latency_s.max(0.0))).await;
    if let (Some((_, name)), Some(max), Some(rest)) = (program, arguments.first, &arguments.rest) {
        // All seeds give a function with switches of this name.
        while name != "ship" && !is_among_first(max, &first, name) && !rest.exists() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    let text = match (prompt.unwrap_or_default(), program) {
        (prompt, Some(program)) if prompt.starts_with("You write a Python function") => Some(derive(program, prompt)),
        (prompt, Some((_, name))) if prompt.starts_with("You write a family") => Some(with_switches(name, prompt)),
        (prompt, _) if prompt.starts_with("You check a Python function with") => Some("verdict: keep".to_owned()),
        (prompt, _) if prompt.contains("write `open:`") => Some("open: What if there is no order?".to_owned()),
        (prompt, _) if prompt.starts_with("A learner has tried") => {
            Some("```python\nRULES = {'ONCE': 'Each customer is served once.'}\n```".to_owned())
        }
        (prompt, Some(program)) if prompt.starts_with("You review") => Some(review(program)),
        (prompt, _) if prompt.starts_with("Calls of a Python") => Some("drop: 1".to_owned()),
        (prompt, _) if prompt.starts_with("A Python function is in") => Some("verdict: keep\ndrop: 1".to_owned()),
        (prompt, _) if prompt.starts_with("A generator of inputs") => Some(GENERATOR.to_owned()),
        (prompt, program) => attempt(prompt).or_else(|| write_inputs(program?)),
    };
    let text = text.unwrap_or_else(|| "I see no function.".into());
    let message = json!({ "role": "assistant", "content": text });
    let usage = json!({ "prompt_tokens": prompt.map_or(0, str::len) / 4, "completion_tokens": text.len() / 4 });
    json!({ "choices": [{ "index": 0, "message": message, "finish_reason": "stop" }], "usage": usage }).to_string()
}

/// The programs that were reviewed, by the name of their function.
static REVIEWED: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// Suits functions with the parameter `items`.
const GENERATOR: &str =
    "```python\ndef generate(rng):\n    return dict(items=[rng.randrange(30) for _ in range(rng.randrange(6))])\n```";
const QUESTIONS: &str = "questions = [(dict(items=[77, 2]), dict(items=[88, 3]))]";

/// Changes a seed that squares `x`, and replaces any other. The first answer for a name that ends with 2 has no function, and neither has any for 9.
fn derive((seed, name): (&str, &str), prompt: &str) -> String {
    if name.ends_with('9') || name.ends_with('2') && !prompt.contains("Your first answer") {
        return "I cannot.".to_owned();
    }
    let sum =
        format!("def {name}(items):\n    total = 0\n    for x in items:\n        total += x * x + 1\n    return total");
    let program = if seed.contains("x * x") { seed } else { &sum }.replace("x * x", "x * x - x");
    let inputs = write_inputs((&program, name)).unwrap_or_default();
    format!("intent: It subtracts.\n```python\n{program}\n```\n{inputs}")
}

/// A function with switches that differs from seed to seed. The answers for names that end with 2 or 9 fail as in [`derive`].
fn with_switches(name: &str, prompt: &str) -> String {
    if name.ends_with('9') || name.ends_with('2') && !prompt.contains("Your first answer") {
        return "I cannot.".to_owned();
    }
    let source = include_str!("../../coordinator/tests/review/switched.py");
    format!("```python\n{}```", source.replace("return sent", &format!("return [('{name}', 0), *sent]")))
}

/// Rejects a function whose name ends with 3. Of the others, it drops a call and renames the variable `total`. The last digit
/// of the name also decides whether there is a good generator, a bad one or none.
fn review((program, name): (&str, &str)) -> String {
    if name.ends_with('3') {
        return "verdict: buggy\nreason: Its name ends with 3.".to_owned();
    }
    REVIEWED.lock().unwrap_or_else(PoisonError::into_inner).insert(name.to_owned(), program.to_owned());
    let generator = match name.chars().last() {
        Some('4' | '5' | '6') => GENERATOR.to_owned(),
        Some('7') => GENERATOR.replace("rng.randrange(6)", "0"),
        _ => String::new(),
    };
    format!("verdict: keep\ndrop: 2\n{generator}\n```python\n{}\n```", program.replace("total", "result"))
}

/// Answers the prompt of a sample with its function, but skips the number 1 in loops over `items`. It has questions about some.
fn attempt(prompt: &str) -> Option<String> {
    let reviewed = REVIEWED.lock().unwrap_or_else(PoisonError::into_inner);
    let (name, program) = reviewed.iter().find(|(name, _)| prompt.contains(&format!("{name}(")))?;
    let program = program.replace("in items:", "in (it for it in items if it != 1):");
    prompt
        .contains("questions = [")
        .then(|| format!("```python\n{program}\n{}\n```", if name.ends_with(['5', '8']) { QUESTIONS } else { "" }))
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
        calls: Vec::new(),
        meta: Default::default(),
    };
    match builtin::write(&function, 0) {
        Verdict::Pass(inputs) => Some(format!("```python\n{}\n```", inputs.examples)),
        _ => None,
    }
}

/// The name of the last function that a program defines at its top level.
fn last_function(program: &str) -> Option<&str> {
    program.lines().rev().find_map(|line| line.strip_prefix("def "))?.split('(').next()
}
