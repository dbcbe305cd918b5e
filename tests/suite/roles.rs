//! The writer, the reviewer and the blind reader have their own models.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Router, http::HeaderMap};
use serde_json::{Value, json};

use crate::{
    batches::{scene, usage},
    chat::{self, serve_app},
    process::{Running, command, parts, program, succeed},
    review::Scene,
    standing::Fleet,
};

const DEADLINE: Duration = Duration::from_secs(900);

/// The key and the model of each request.
type Seen = Arc<Mutex<Vec<Value>>>;

fn server(scene: &Scene) -> (String, Seen) {
    let (seen, complete) = (Seen::default(), Arc::clone(&scene.complete));
    let own = Arc::clone(&seen);
    let answer = move |headers: HeaderMap, body: String| {
        let key = headers.get("authorization").and_then(|key| key.to_str().ok());
        let request: Value = serde_json::from_str(&body).expect("JSON");
        own.lock().expect("no panic").push(json!([key, request["model"]]));
        std::future::ready(complete(body))
    };
    (chat::serve(answer), seen)
}

#[test]
fn each_role_has_its_own_server_key_and_price() {
    let scene = scene();
    let [writer, reviewer, reader] = [(); 3].map(|()| server(&scene));
    let line = format!("run code.py --out out --review on --model w --price 0,1000 --llm-url {}", writer.0);
    let run = |reviewer_flags: &str| {
        let mut run = command(scene.path(), &line);
        run.args(["--reviewer", &format!("--llm-url {} {reviewer_flags}", reviewer.0)]);
        run.args(["--reader", &format!("--llm-url {} --model b --price 0,100000", reader.0), "--max-cost", "999"]);
        run.envs([("OPENAI_API_KEY", "key-w"), ("CASE2CODE_REVIEWER_API_KEY", "key-r")]).output().expect("it starts")
    };
    assert!(String::from_utf8_lossy(&run("--model r").stderr).contains("add --price IN,OUT to --reviewer"));
    let output = run("--model r --price 0,10000");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let expected = [json!(["Bearer key-w", "w"]), json!(["Bearer key-r", "r"]), json!([null, "b"])];
    let mut cost = 0.0;
    for (((_, seen), expected), price) in [&writer, &reviewer, &reader].into_iter().zip(expected).zip([0.9, 9.0, 90.0])
    {
        let seen = seen.lock().expect("no panic");
        assert!(seen.len() > 3 && seen.iter().all(|it| *it == expected), "{seen:?}");
        cost += (seen.len() - 3) as f64 * price; // the first three requests test the server and the model
    }
    assert!((usage(&scene.path().join("out"))["cost"].as_f64().expect("a cost") - cost).abs() < 1e-6);
    let shown = command(scene.path(), "show out spread").output().expect("it starts").stdout;
    assert!(String::from_utf8_lossy(&shown).contains("writer w, reviewer r, blind reader b"));
}

#[test]
fn a_key_that_is_missing_is_named() {
    let scene = scene();
    let url = serve_app(Router::new().fallback(async || axum::http::StatusCode::UNAUTHORIZED));
    for (key, is_missing) in [("", true), ("wrong", false)] {
        let mut run = command(scene.path(), &scene.line("out", "--review on"));
        run.arg(format!("--reviewer=--llm-url {url}/v1 --model r")).env("CASE2CODE_REVIEWER_API_KEY", key);
        let message = String::from_utf8_lossy(&run.output().expect("it starts").stderr).into_owned();
        assert!(message.contains("check CASE2CODE_REVIEWER_API_KEY"), "{message}");
        assert_eq!(message.contains("which is not set"), is_missing, "{message}");
    }
}

#[test]
fn only_the_reviewer_takes_the_test() {
    let (strong, weak) = (scene(), Scene::new("", |_, _| "?".into()));
    let mut run = command(strong.path(), &strong.line("out", ""));
    let output = run.arg(format!("--reviewer=--llm-url {} --model weak", weak.url)).output().expect("it starts");
    assert!(String::from_utf8_lossy(&output.stderr).contains("is not asked to judge bugs"), "{output:?}");
    assert!(!weak.asked("test").is_empty() && strong.asked("test").is_empty());
    assert!(!weak.asked("inputs").iter().any(|prompt| prompt.contains("spread")));
}

#[test]
fn the_reviewer_gets_only_the_judgements_and_the_blind_attempt() {
    let [writer, reviewer] = [(); 2].map(|()| {
        Scene::scripted(
            [
                testing::script::Course::Questioned.numbered(1).source(),
                testing::script::Course::Mended.numbered(2).source(),
            ]
            .into(),
        )
    });
    let mut run = command(writer.path(), &format!("run corpus --out out --model small --llm-url {}", writer.url));
    assert!(
        run.arg(format!("--reviewer=--llm-url {} --model large", reviewer.url)).status().expect("it starts").success()
    );

    for step in ["inputs", "further_calls", "generator", "rewrite", "fix"] {
        assert!(!writer.asked(step).is_empty() && reviewer.asked(step).is_empty(), "{step}");
    }
    for step in ["test", "review", "attempt", "questions", "calls"] {
        assert!(writer.asked(step).is_empty() && !reviewer.asked(step).is_empty(), "{step}");
    }
}

#[test]
fn a_fleet_names_a_role_that_nobody_serves() {
    let fleet = Fleet::new(scene());
    let (scene, out) = (&fleet.scene, fleet.scene.path().join("out"));
    let flags = ["--review=on", "--model=any", "--reviewer=--model r", "--reader=--model b"];
    let mut run = command(scene.path(), &fleet.line("run code.py --fleet --run roles --out out"));
    let mut run = Running(run.args(flags).spawn().expect("it starts"));

    let mut workers = vec![fleet.worker("worker-exec", "")];
    let (llm_url, seen) = server(scene);
    let keys = [("OPENAI_API_KEY", "w"), ("CASE2CODE_REVIEWER_API_KEY", "r"), ("CASE2CODE_READER_API_KEY", "b")];
    for (role, model) in [("writer", "any"), ("reviewer", "r"), ("reader", "b")] {
        let missing = if role == "writer" { "no worker-llm".into() } else { format!("for the role `{role}`") };
        fleet.wait_for_status("--run roles", &missing);
        let line = fleet.line(&format!("--role {role} --model {model} --llm-url {llm_url}"));
        workers.push(Running(program("worker-llm").args(line.split(' ')).envs(keys).spawn().expect("it starts")));
    }
    assert_eq!(run.wait(DEADLINE), Some(0));

    let allowed = [json!(["Bearer w", "any"]), json!(["Bearer r", "r"]), json!(["Bearer b", "b"])];
    let seen = seen.lock().expect("no panic").clone();
    assert!(seen.iter().all(|it| allowed.contains(it)), "a key has gone to another role: {seen:?}");
    let direct = scene.path().join("direct");
    let [code, direct_text] = [&scene.path().join("code.py"), &direct].map(|path| path.display().to_string());
    succeed(&[&["run", &code, "--out", &direct_text, "--llm-url", &scene.url][..], &flags].concat());
    assert!(parts(&out) == parts(&direct), "the data differs");
}
