//! Tests the limits on tokens and cost. A run stops at its limit, and can be resumed with a higher one.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use serde_json::{Value, json};

use crate::process::{Running, case2code, corpus, parts, succeed};

/// Starts an LLM server whose answers depend only on the request. Returns its URL and the number of completions so far.
fn server() -> (String, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}/v1", listener.local_addr().expect("it is bound"));
    let completions = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&completions);
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let counter = Arc::clone(&counter);
            std::thread::spawn(move || serve_connection(stream, &counter));
        }
    });
    (url, completions)
}

/// Answers the requests of one connection until it is closed.
fn serve_connection(stream: TcpStream, completions: &AtomicUsize) -> Option<()> {
    let mut reader = BufReader::new(stream.try_clone().ok()?);
    let mut writer = stream;
    loop {
        let (mut line, mut length, mut first) = (String::new(), 0, String::new());
        while reader.read_line(&mut line).ok()? > 0 && line != "\r\n" {
            if first.is_empty() {
                first.clone_from(&line);
            }
            if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length:") {
                length = value.trim().parse().ok()?;
            }
            line.clear();
        }
        if first.is_empty() {
            return None;
        }
        let mut body = vec![0; length];
        reader.read_exact(&mut body).ok()?;
        let answer = if first.starts_with("GET") {
            json!({"data": [{"id": "small"}]})
        } else {
            completions.fetch_add(1, Ordering::SeqCst);
            complete(&serde_json::from_slice(&body).ok()?)
        };
        let (answer, head) = (answer.to_string(), "HTTP/1.1 200 OK\r\ncontent-type: application/json");
        write!(writer, "{head}\r\ncontent-length: {}\r\n\r\n{answer}", answer.len()).ok()?;
    }
}

/// Writes inputs for the last function in the prompt.
fn complete(request: &Value) -> Value {
    let prompt = request["messages"][0]["content"].as_str().unwrap_or_default();
    let signature = prompt.rsplit_once("def f").and_then(|(_, rest)| rest.split_once('(')?.1.split_once(')'));
    // `x` solves the easy task. A model that fails on it is tested again and again, so the usage would vary.
    let names = signature.map_or("x", |(names, _)| names).split(", ");
    let value = |name: &str, k: usize| match name {
        "text" => format!("'t{k}'"),
        "items" => format!("[{k}, 2]"),
        "words" => format!("['w{k}', 'a']"),
        _ => k.to_string(),
    };
    let call = |k| names.clone().map(|name| format!("{name}={}", value(name, k))).collect::<Vec<_>>().join(", ");
    let calls: Vec<_> = (0..10).map(|k| format!("dict({})", call(k))).collect();
    let text = format!("```python\nexamples = [{}]\n```", calls.join(", "));
    let message = json!({"role": "assistant", "content": text});
    let usage = json!({"prompt_tokens": 100, "completion_tokens": 20});
    json!({"choices": [{"index": 0, "message": message, "finish_reason": "stop"}], "usage": usage})
}

fn flags<'a>(input: &'a Path, out: &'a Path, url: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    let text = |path: &'a Path| path.to_str().expect("a plain path");
    let mut flags = vec!["run", text(input), "--out", text(out), "--writer", "openai", "--llm-url", url];
    flags.extend(["--format", "jsonl", "--shard-size", "20", "--concurrency", "2"]);
    flags.extend(more);
    flags
}

/// The field `usage` of run.json.
fn usage(out: &Path) -> Value {
    let text = std::fs::read(out.join("run.json")).expect("run.json");
    serde_json::from_slice::<Value>(&text).expect("JSON")["usage"].clone()
}

#[test]
fn a_run_stopped_by_a_limit_can_be_resumed_with_a_higher_one() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, (url, completions)) = (corpus(folder.path(), 70), server());
    let (unlimited, limited) = (folder.path().join("unlimited"), folder.path().join("limited"));
    succeed(&flags(&input, &unlimited, &url, &[]));
    let low: &[&str] = &["--price", "1,2", "--max-tokens-total", "2000"];
    let stopped = case2code(&flags(&input, &limited, &url, low));
    let stderr = String::from_utf8_lossy(&stopped.stderr).into_owned();
    assert_eq!(stopped.status.code(), Some(5), "{stderr}");
    assert!(stderr.contains("--max-tokens-total 2000") && stderr.contains("higher limit"), "{stderr}");
    // With the same limit the run must end at once, even if there is no server.
    let before = completions.load(Ordering::SeqCst);
    for url in [&*url, "http://127.0.0.1:1/v1"] {
        let again = case2code(&flags(&input, &limited, url, low));
        let stderr = String::from_utf8_lossy(&again.stderr).into_owned();
        assert_eq!(again.status.code(), Some(5), "{stderr}");
        assert!(stderr.contains("--max-tokens-total 2000"), "{stderr}");
    }
    assert_eq!(completions.load(Ordering::SeqCst), before, "the model was used although the limit was reached");
    let warning_at = |price| {
        let stopped = case2code(&flags(&input, &limited, &url, &["--price", price, "--max-tokens-total", "2000"]));
        String::from_utf8_lossy(&stopped.stderr).lines().find(|line| line.contains("new price")).map(str::to_owned)
    };
    assert_eq!(warning_at("1.0,2"), None);
    assert!(warning_at("3,4,1").is_some_and(|warning| warning.contains("--price was 1,2 and is now 3,4,1.")));
    assert_eq!(warning_at("3,4,1"), None);
    succeed(&flags(&input, &limited, &url, &["--price", "1,2", "--max-cost", "100", "--max-tokens-total", "9999999"]));
    assert!(parts(&unlimited) == parts(&limited), "the bytes differ");
    let (one, both) = (usage(&unlimited), usage(&limited));
    assert_eq!((&one["model"], &one["cost"]), (&json!("small"), &Value::Null), "{one}");
    // The requests that only test the server depend on timing.
    assert!(one["steps"]["inputs"]["answers"].as_u64() > Some(0), "{one}");
    assert_eq!(both["steps"]["inputs"], one["steps"]["inputs"], "the usage of the first process is missing");
    assert!(both["cost"].as_f64() > Some(0.0) && both["tokens_per_accepted"].as_f64() > Some(0.0), "{both}");
}

#[test]
fn a_run_can_finish_if_only_its_last_request_reaches_the_limit() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, (url, completions)) = (corpus(folder.path(), 40), server());
    let (unlimited, limited) = (folder.path().join("unlimited"), folder.path().join("limited"));
    succeed(&flags(&input, &unlimited, &url, &["--review", "off"]));
    let usage = usage(&unlimited);
    let tokens = |kind: &str| usage[kind].as_u64().expect("a number");
    let limit = (tokens("prompt_tokens") + tokens("completion_tokens")).to_string();
    let limit: &[&str] = &["--review", "off", "--max-tokens-total", &limit];
    let first = case2code(&flags(&input, &limited, &url, limit));
    assert!(matches!(first.status.code(), Some(0 | 5)), "{}", String::from_utf8_lossy(&first.stderr));
    let before = completions.load(Ordering::SeqCst);
    succeed(&flags(&input, &limited, &url, limit));
    assert_eq!(completions.load(Ordering::SeqCst), before, "the model was used although the limit was reached");
    assert!(parts(&unlimited) == parts(&limited), "the bytes differ");
}

#[test]
fn a_filter_stopped_by_a_limit_writes_complete_lines_in_order() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, (url, _)) = (corpus(folder.path(), 70), server());
    let functions = succeed(&["collect", input.to_str().expect("plain")]).stdout;
    let path = folder.path().join("functions");
    std::fs::write(&path, functions).expect("a file");
    let path = path.to_str().expect("plain");
    let write = ["write-inputs", path, "--llm-url", &url, "--concurrency", "2"];
    let whole = succeed(&write).stdout;
    let cut = case2code(&[&write[..], &["--max-tokens-total", "1500"]].concat());
    assert_eq!(cut.status.code(), Some(5), "{}", String::from_utf8_lossy(&cut.stderr));
    assert!(cut.stdout.ends_with(b"\n") && cut.stdout.len() < whole.len());
    assert!(whole.starts_with(&cut.stdout), "the output is not the beginning of the whole one");
}

#[test]
fn a_dry_run_shows_prompts_and_cost_without_a_server() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, out) = (corpus(folder.path(), 70), folder.path().join("out"));
    let dry = succeed(&flags(&input, &out, "http://127.0.0.1:1/v1", &["--dry-run", "--price", "1,2"]));
    let text = String::from_utf8_lossy(&dry.stdout).into_owned();
    assert_eq!(text.matches("=== prompt for ").count(), 3, "{text}");
    for part in ["70 items", "calls  ", "prompt tokens", "completion tokens", "cost"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!out.exists(), "a dry run must not write anything");
}

/// Returns a socket that refuses connections until it listens, and its URL.
fn closed_port() -> (tokio::net::TcpSocket, String) {
    let socket = tokio::net::TcpSocket::new_v4().expect("a socket");
    socket.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    let url = format!("http://{}/v1", socket.local_addr().expect("it is bound"));
    (socket, url)
}

#[test]
fn a_run_waits_for_a_server_that_refuses_connections_while_it_loads() {
    let (scene, runtime) = (crate::batches::scene(), tokio::runtime::Runtime::new().expect("a runtime"));
    let (socket, url) = closed_port();
    let mut command =
        crate::process::command(scene.path(), &scene.line("out", "--review off").replace(&scene.url, &url));
    let mut run = Running(command.stderr(std::process::Stdio::piped()).spawn().expect("it starts"));
    let mut said = BufReader::new(run.0.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    assert!(said.any(|line| line.contains("refuses connections") && line.contains("up to 30m")));
    let complete = Arc::clone(&scene.complete);
    let app = crate::chat::routes(move |body: String| std::future::ready(complete(body)));
    runtime.spawn(async { axum::serve(socket.listen(16).expect("it listens"), app).await });
    assert!(said.any(|line| line.contains("accepted")));
    said.for_each(drop);
    assert_eq!(run.wait(Duration::from_secs(600)), Some(0));
}

#[test]
fn a_port_that_stays_closed_ends_a_run_after_the_wait_and_doctor_without_one() {
    let folder = tempfile::tempdir().expect("a folder");
    let input = corpus(folder.path(), 1);
    let (socket, url) = closed_port();
    let has_waited = |command: &mut std::process::Command| {
        let output = command.args(["--llm-url", &url]).output().expect("it starts");
        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{said}");
        assert!(
            said.contains(&format!("cannot use the LLM server at {url} (connection failed); check --llm-url")),
            "{said}"
        );
        said.contains("may be loading its model")
    };

    let mut run = crate::process::command(folder.path(), "run --out out");
    assert!(has_waited(run.arg(input).env(runtime::timers::SPEED_VARIABLE, "600")));

    let no_broker = format!("amqp://{}", socket.local_addr().expect("it is bound"));
    let no_docker = format!("unix://{}", folder.path().join("docker.sock").display());
    let mut doctor = crate::process::command(folder.path(), &format!("doctor --amqp-url {no_broker}"));
    assert!(!has_waited(doctor.env("DOCKER_HOST", no_docker)));
}
