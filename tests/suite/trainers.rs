//! What trainers send to `serve`, and the files of `export`. `tests/package/python` runs verl itself.

use std::fs;

use serde_json::{Value, json};

use crate::{datasets::run, process::expect_exit, serve::Server};

const CODE: &str = "def fold(n: int):\n    return n * 3 if n > 4 else -n\n";

fn row() -> Value {
    let example = |n: i32| json!({ "input": format!("n={n}"), "output": (if n > 4 { n * 3 } else { -n }).to_string() });
    json!({ "id": "fold", "function_name": "fold", "code": CODE, "examples": ([9, 1, 4, 5].map(example)) })
}

#[test]
fn slime_and_verl_get_their_files_and_slime_its_rewards() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path();
    run(path, "out", &[("code.py", CODE)], "");
    expect_exit(0, path, "export out --for slime --out files");
    let line: Value =
        serde_json::from_slice(&fs::read(path.join("files/train.jsonl")).expect("a file")).expect("a row");
    // This is what `remote_rm` of slime posts: no header with a token, and the label as it is in the file.
    let server = Server::start(&["--token", "secret"]);
    let reward = |path: &str, response: &str, label: &Value| {
        server.post(path, &json!({ "prompt": "<|im_start|>user…", "response": response, "label": label }).to_string())
    };
    assert_eq!(reward("/slime?token=secret", &format!("{CODE}<|im_end|>"), &line["label"]), (200, json!(1.0)));
    assert_eq!(reward("/slime?token=secret", "def fold(n): return n", &line["label"]), (200, json!(0.0)));
    assert_eq!(
        (reward("/slime?token=secret", CODE, &json!("42")).0, reward("/slime", CODE, &line["label"]).0),
        (400, 401)
    );

    for (response, wanted) in [(CODE.to_owned(), 0.0), (format!("Yes.</think>\n{CODE}"), 1.0)] {
        let message = json!({ "prompt": "assistant\n<think>\n", "response": response, "label": line["label"] });
        assert_eq!(server.post("/slime?token=secret", &message.to_string()), (200, json!(wanted)));
    }

    expect_exit(0, path, "make-episodes episodes.jsonl --from out --checks 0");
    expect_exit(0, path, "export out episodes.jsonl --for verl --out files");
    assert!(!path.join("files/train.jsonl").exists() && path.join("files/case2code.yaml").exists());
    let settings = fs::read_to_string(path.join("files/case2code.yaml")).expect("a file");
    for setting in ["train_batch_size: 1 ", "ppo_mini_batch_size: 1\n", "save_freq: 50", "test_freq: -1"] {
        assert!(settings.contains(setting), "{setting}");
    }
    let rows = Vec::from_iter(
        dataset::input::rows(&path.join("files/train.parquet"), None).map(|it| json!(it.expect("a row").1)),
    );
    let agents = rows.iter().map(|it| json!([it["agent_name"], it["extra_info"]["tool_selection"]]));
    assert_eq!(agents.collect::<Value>(), json!([["single_turn_agent", []], ["tool_agent", ["call"]]]));
    assert!(expect_exit(2, path, "export out --for verl --out out").contains("other files"));
}

#[test]
fn a_carried_episode_has_one_answer_and_one_line_in_the_log() {
    let folder = tempfile::tempdir().expect("a folder");
    let log = folder.path().join("log.jsonl");
    let flag = format!("--episode-log={}", log.display());
    let (first, second) = (Server::start(&[&flag]), Server::start(&[&flag]));
    let begin = || first.post("/seed_session", &json!({ "episode": { "row": row() } }).to_string()).1["state"].clone();
    let answer = |server: &Server, state: &Value, text: &str| {
        server.verify(&json!({ "episode": { "row": row(), "state": state }, "completion": text }))
    };
    let state = begin();
    let lost = answer(&first, &state, "No.");
    assert_eq!(answer(&first, &state, "No."), lost);
    assert_eq!(answer(&second, &lost["state"], CODE)["reward"], 0.0);
    assert_eq!(answer(&first, &begin(), CODE)["reward"], 1.0);
    assert_eq!(fs::read_to_string(&log).expect("a log").lines().count(), 2);

    // The other server does not know that this is a repetition, but `select` does.
    answer(&second, &state, "No.");
    let mut sample = row();
    (sample["prompt"], sample["completion"]) = ("Guess.".into(), CODE.into());
    fs::write(folder.path().join("rows.jsonl"), sample.to_string()).expect("a file");
    expect_exit(0, folder.path(), "select rows.jsonl --pass-rates log.jsonl --where pass_rate==0.5 --out half");
    assert_eq!(crate::process::counts(&folder.path().join("half"))["samples"], 1);
}

#[test]
fn token_ids_come_back_and_too_many_values_are_refused() {
    let (server, mut request) = (Server::start(&[]), row());
    let ids = Vec::from_iter(0..1_500_000);
    let turns = json!([
        { "type": "message", "role": "assistant", "content": [{ "type": "output_text", "text": "<think>Let me try." }] },
        { "type": "function_call", "name": "call", "arguments": "{}", "prompt_token_ids": ids },
        { "type": "function_call_output", "output": "21" },
        { "type": "message", "role": "assistant", "content": [{ "type": "output_text", "text": CODE }] },
    ]);
    request["response"] = json!({ "output": turns });
    let reply = server.verify(&request);
    assert!(reply["reward"] == 1.0 && reply["response"] == request["response"]);
    assert_eq!(server.post("/verify", &request.to_string().replace("prompt_token_ids", "other")).0, 413);
}

#[test]
fn an_export_leaves_out_unfair_prompts_and_survives_a_failed_one() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path();
    run(path, "out", &[("code.py", CODE)], "");
    let fair = json!(dataset::output::read_samples(&path.join("out")).expect("samples")[0]);
    let mut unfair = fair.clone();
    (unfair["id"], unfair["episodes_only"]) = ("unfair".into(), true.into());
    fs::write(path.join("rows.jsonl"), format!("{fair}\n{unfair}\n")).expect("a file");
    assert!(expect_exit(0, path, "export rows.jsonl --for slime --out files").contains("1 samples are left out"));
    let exported = || fs::read_to_string(path.join("files/train.jsonl")).expect("a file");
    let before = exported();
    assert_eq!(before.lines().count(), 1);

    fs::write(path.join("rows.jsonl"), format!("{unfair}\n")).expect("a file");
    expect_exit(0, path, "make-episodes episodes.jsonl --from rows.jsonl");
    expect_exit(2, path, "export episodes.jsonl --for slime --out files");
    assert_eq!(exported(), before);
    assert!(expect_exit(0, path, "export episodes.jsonl --for verl --out files").contains("1 tasks for training"));
}
