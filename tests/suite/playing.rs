//! `solve` and `eval` play episodes, with a model whose turns the tests prescribe.

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::{
    chat,
    process::{counts, expect_exit, parts},
};

const CODE: &str = "def func(arg1):\n    return arg1 * 3 if arg1 > 4 else -arg1\n";
/// The prompt of each row says how the model plays it.
const PLAYERS: [&str; 7] = ["right", "wrong", "clumsy", "garbled", "greedy", "long", "talkative"];

fn tool_call(name: &str, arguments: &str) -> Value {
    json!({ "id": "c", "type": "function", "function": { "name": name, "arguments": arguments } })
}

/// The response to a request, or `None` for a refusal.
fn next_turn(request: &Value) -> Option<Value> {
    let messages = request["messages"].as_array()?;
    let (player, turn) =
        (messages[0]["content"].as_str()?, messages.iter().filter(|it| it["role"] == "assistant").count());
    // As vLLM does, the server reads the arguments of earlier turns.
    for call in messages.iter().filter_map(|it| it["tool_calls"].as_array()).flatten() {
        serde_json::from_str::<Value>(call["function"]["arguments"].as_str()?).ok()?;
    }
    let (call, garbled) = (tool_call("call", r#"{"input": "7"}"#), tool_call("call", "{input: 7"));
    let check = tool_call("check", &json!({ "draft": "def func(arg1): return 0" }).to_string());
    let (content, calls) = match (player, turn) {
        _ if player.starts_with("Say yes.") => ("yes", vec![]),
        ("long", 1) => return None,
        ("thinker", 1..) if messages[1]["reasoning_content"] != "Hm." => return None,
        ("talkative", _) => ("Let me", vec![]),
        ("garbled", _) | ("clumsy", 0) => ("", vec![garbled]),
        ("greedy", _) => ("", vec![call.clone(), call]),
        (_, 0) => ("<answer>def func(arg1): return 1</answer>", vec![call, check]),
        ("wrong", _) => ("def func(arg1): return arg1 * 3", vec![]),
        _ => (CODE, vec![]),
    };
    let reason = if player == "talkative" {
        "length"
    } else if calls.is_empty() {
        "stop"
    } else {
        "tool_calls"
    };
    let mut message = json!({ "content": Some(content).filter(|it| !it.is_empty()), "tool_calls": calls });
    if player == "thinker" {
        message["reasoning_content"] = "Hm.".into();
    }
    Some(json!({ "choices": [{ "message": message, "finish_reason": reason }], "usage": { "prompt_tokens": 100 } }))
}

/// A folder with `rows.jsonl`, the flags for the model, and the number of its answers about episodes.
fn scene() -> (tempfile::TempDir, String, Arc<AtomicUsize>) {
    let (folder, answers) = (tempfile::tempdir().expect("a folder"), Arc::<AtomicUsize>::default());
    let examples = [9, 1, 4, 5]
        .map(|n| json!({ "input": format!("arg1={n}"), "output": (if n > 4 { n * 3 } else { -n }).to_string() }));
    let row = |player| {
        let row = json!({
            "id": player, "prompt": [{ "role": "user", "content": player }], "completion": CODE, "function_name": "func",
            "code": CODE, "examples": examples, "shown": [0], "responses_create_params": {}, "max_calls": 2, "max_checks": 1,
        });
        format!("{row}\n")
    };
    fs::write(folder.path().join("rows.jsonl"), PLAYERS.map(row).concat()).expect("a file");
    let counter = Arc::clone(&answers);
    let complete = move |body: String| {
        let request: Value = serde_json::from_str(&body).expect("JSON");
        let response = next_turn(&request);
        let is_about_episode = request["tools"][1]["function"]["name"] == "check" && !body.contains("Say yes.");
        counter.fetch_add(usize::from(response.is_some() && is_about_episode), Ordering::SeqCst);
        let refusal = (StatusCode::BAD_REQUEST, json!({ "error": { "message": "too long" } }).to_string());
        std::future::ready(response.map_or(refusal, |it| (StatusCode::OK, it.to_string())))
    };
    let url = chat::serve(complete);
    (folder, format!("--llm-url {url} --model m"), answers)
}

fn rows(file: std::path::PathBuf) -> Vec<Value> {
    fs::read_to_string(file).expect("a file").lines().map(|it| serde_json::from_str(it).expect("a row")).collect()
}

#[test]
fn solve_names_each_ending_and_keeps_the_clean_wins() {
    let (folder, model, _) = scene();
    let path = folder.path();
    expect_exit(0, path, &format!("solve rows.jsonl {model} --attempts 1 --format jsonl --out out"));
    let ends = rows(path.join("out/answers/part-00000.jsonl"))
        .into_iter()
        .map(|it| json!([it["finish_reason"], it["verdict"]]));
    let expected = json!([
        ["stop", "right"],
        ["stop", "wrong"],
        ["stop", "right"],
        ["garbled_calls", "wrong"],
        ["too_many_calls", "wrong"],
        ["length", "wrong"],
    ]);
    assert_eq!(ends.collect::<Value>(), expected);
    assert_eq!(counts(&path.join("out"))["episodes"]["stop"], 3);
    let [Value::Object(transcript)] = &rows(path.join("out/transcripts/train/part-00000.jsonl"))[..] else {
        panic!("not one")
    };
    let messages = &transcript["messages"];
    assert_eq!(messages[1]["tool_calls"][0]["function"], json!({ "name": "call", "arguments": { "input": "7" } }));
    assert_eq!(messages[2], json!({ "role": "tool", "name": "call", "content": r#"{"output":"21","calls_left":1}"# }));
    assert!(messages[3]["content"].as_str().is_some_and(|it| it.contains("counterexample")));
    assert_eq!(
        (&messages[4]["content"], &transcript["tools"][0]["function"]["name"]),
        (&json!(CODE.trim()), &json!("call"))
    );

    expect_exit(0, path, "select rows.jsonl --pass-rates out --where pass_rate==1 --out won");
    assert_eq!(
        rows(path.join("won/episodes.jsonl")).iter().map(|it| it["id"].clone()).collect::<Value>(),
        json!(["right", "clumsy"])
    );
    assert!(expect_exit(2, path, &format!("solve rows.jsonl {model} --revise 1 --out other")).contains("--revise"));
}

#[test]
fn no_turn_is_paid_twice_after_a_stop_or_with_the_cache() {
    let (folder, model, answers) = scene();
    let (path, line) = (folder.path(), format!("solve rows.jsonl {model} --attempts 2 --concurrency 1"));
    expect_exit(0, path, &format!("{line} --cache cache --out whole"));
    let needed = answers.swap(0, Ordering::SeqCst);
    expect_exit(0, path, &format!("{line} --cache cache --out cached"));
    assert_eq!(answers.load(Ordering::SeqCst), 0);

    expect_exit(5, path, &format!("{line} --price 1000,1000 --max-cost 1.7 --out stopped"));
    assert!((1..needed).contains(&answers.load(Ordering::SeqCst)));
    expect_exit(0, path, &format!("{line} --price 1000,1000 --max-cost 1000 --out stopped"));
    assert_eq!(answers.load(Ordering::SeqCst), needed);
    for out in ["cached", "stopped"] {
        assert_eq!(parts(&path.join(out)), parts(&path.join("whole")));
    }
}

#[test]
fn eval_gives_the_share_of_the_episodes_that_are_won() {
    let (folder, model, answers) = scene();
    let line = format!("eval --data rows.jsonl {model} --max-items 4 --n 2 --out out");
    expect_exit(0, folder.path(), &line);
    let paid = answers.load(Ordering::SeqCst);
    expect_exit(0, folder.path(), &line);
    assert_eq!(answers.load(Ordering::SeqCst), paid);
    let summary: Value =
        serde_json::from_slice(&fs::read(folder.path().join("out/summary.json")).expect("a file")).expect("JSON");
    let (model, table) = (&summary["players"][0], &summary["players"][1]);
    assert_eq!(json!([model["all"]["score"], model["all"]["functions"], table["all"]["score"]]), json!([0.5, 4, 0.0]));
    assert_eq!(model["finish_reasons"], json!({ "garbled_calls": 2, "stop": 6 }));
}

#[test]
fn thoughts_go_back_to_a_server_that_wants_them_and_a_refusal_is_no_loss() {
    let (folder, model, _) = scene();
    let all = fs::read_to_string(folder.path().join("rows.jsonl")).expect("a file");
    let row = all.lines().next().expect("a row");
    let chosen = ["thinker", "long"].map(|player| row.replace("right", player) + "\n");
    fs::write(folder.path().join("two.jsonl"), chosen.concat()).expect("a file");

    expect_exit(0, folder.path(), &format!("eval --data two.jsonl {model} --out out"));
    let verdicts = rows(folder.path().join("out/verdicts.jsonl"));
    let of_model = verdicts.iter().filter(|row| row["player"] == "m").map(|row| json!([row["outcome"], row["reward"]]));
    assert_eq!(of_model.collect::<Value>(), json!([["right", 1.0], ["refused", null]]));
}
