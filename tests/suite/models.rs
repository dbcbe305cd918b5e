//! Models that think, that give nothing usable, or that cache only up to a breakpoint.

use std::sync::{Arc, Mutex};

use axum::http::StatusCode;
use serde_json::{Value, json};

use crate::{
    chat,
    process::{command, counts, expect_exit},
    review::{CLEAN, Scene, fenced, review},
};

/// A scene with so many functions. `gateway` gets each request, and a function that asks the model behind it.
fn scene_behind(
    count: usize,
    gateway: impl Fn(Value, &dyn Fn(&Value) -> Value) -> Value + Clone + Send + Sync + 'static,
) -> Scene {
    let function = |factor| CLEAN.replace("return ", &format!("return {factor} * "));
    let code: String = (2..2 + count).map(function).collect();
    let mut scene = Scene::new(&code, |step, _| match step {
        "inputs" => fenced("examples = [dict(x=1), dict(x=2)]\n"),
        _ => review("none", ""),
    });
    let complete = Arc::clone(&scene.complete);
    scene.url = chat::serve(move |body: String| {
        let model = |request: &Value| serde_json::from_str(&complete(request.to_string())).expect("JSON");
        let response = gateway(serde_json::from_str(&body).expect("JSON"), &model);
        let status = if response["error"].is_null() { StatusCode::OK } else { StatusCode::BAD_REQUEST };
        std::future::ready((status, response.to_string()))
    });
    scene
}

fn said(text: &str, finish_reason: &str) -> Value {
    json!({ "choices": [{ "message": { "content": text }, "finish_reason": finish_reason }] })
}

#[test]
fn thoughts_that_the_template_opens_get_room_and_their_drafts_do_not_count() {
    let scene = scene_behind(1, |request, model| {
        let needed = if request["messages"][0]["content"] == "Say yes." { 30 } else { 3_000 };
        let thoughts = format!("Perhaps:\n{}\n{}", fenced("examples = [dict(numbers=[777])]\n"), "Hm. ".repeat(needed));
        if request["max_tokens"].as_u64() < Some(needed as u64) {
            return said(&thoughts, "length");
        }
        let answer = model(&request)["choices"][0]["message"]["content"].take();
        said(&format!("{thoughts}\n</think>\n\n{}", answer.as_str().expect("a text")), "stop")
    });
    let [sample] = &scene.run("out", "--review on")[..] else { panic!("no sample") };
    assert!(sample.traits.reviewed && sample.examples.iter().all(|call| !call.input.contains("777")));

    let line = format!("doctor --model any --price 1,4 --llm-url {}", scene.url);
    let report = command(scene.path(), &line).output().expect("it starts").stdout;
    let report = String::from_utf8_lossy(&report);
    assert!(report.contains("thinks for about 30") && report.contains("which cost 52."), "{report}");
}

#[test]
fn endless_thoughts_without_a_tag_stop_the_run() {
    let scene = scene_behind(1, |request, _| {
        let limit = request["max_tokens"].as_u64().expect("a limit") as usize;
        said(&"Hm. ".repeat(limit), "length")
    });
    assert!(expect_exit(3, scene.path(), &scene.line("out", "--review off")).contains("It may be thinking"));
}

#[test]
fn a_loop_is_not_taken_for_thoughts() {
    let limits = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&limits);
    let scene = scene_behind(3, move |request, model| {
        let prompt = request["messages"][0]["content"].as_str().expect("a prompt");
        seen.lock().expect("no panic").extend(request["max_tokens"].as_u64());
        let loops = prompt.len() < 40 || prompt.contains("return 2 *");
        if loops { said(&"I hope that this helps. ".repeat(300), "length") } else { model(&request) }
    });

    expect_exit(0, scene.path(), &scene.line("out", "--review off"));
    assert_eq!(limits.lock().expect("no panic").iter().max(), Some(&1024));
    assert_eq!(counts(&scene.path().join("out"))["rejected_by_reason"]["request_failed"], 1);
}

#[test]
fn a_restart_keeps_the_dialect_although_its_server_takes_more() {
    for places in ["--out out", "--out file://FOLDER/out --work-dir work"] {
        let (refuses, seeds) = (Arc::new(Mutex::new(true)), Arc::new(Mutex::new(0)));
        let (is_strict, counted) = (Arc::clone(&refuses), Arc::clone(&seeds));
        let scene = scene_behind(6, move |request, model| {
            if request["seed"].is_number() && *is_strict.lock().expect("no panic") {
                return json!({ "error": { "message": "unknown field" } });
            }
            let is_real = request["messages"].to_string().contains("spread");
            *counted.lock().expect("no panic") += u32::from(is_real && request["seed"].is_number());
            model(&request)
        });
        let places = places.replace("FOLDER", &scene.path().to_string_lossy());
        let line = scene.line("out", "--review off --concurrency 1").replace("--out out", &places);

        expect_exit(5, scene.path(), &format!("{line} --max-tokens-total 3000"));
        *refuses.lock().expect("no panic") = false;
        _ = std::fs::remove_dir_all(scene.path().join("work"));
        expect_exit(0, scene.path(), &format!("{line} {}", crate::process::HIGH_LIMIT));

        assert_eq!(*seeds.lock().expect("no panic"), 0, "{places}");
    }
}

#[test]
fn a_model_that_gives_nothing_usable_stops_the_run() {
    let requests = Arc::new(Mutex::new(0));
    let counted = Arc::clone(&requests);
    let scene = scene_behind(200, move |_, _| {
        *counted.lock().expect("no panic") += 1;
        said("I am a teapot.", "stop")
    });
    let log = expect_exit(3, scene.path(), &scene.line("out", "--review off --concurrency 1"));
    assert!(log.contains("no usable answer") && log.contains("I am a teapot."), "{log}");
    assert!(*requests.lock().expect("no panic") < 200);
}

#[test]
fn only_a_model_that_needs_breakpoints_gets_them() {
    let marked = Arc::<Mutex<Vec<Value>>>::default();
    let seen = Arc::clone(&marked);
    let scene = scene_behind(2, move |mut request, model| {
        if let Some([fixed, rest]) = request["messages"][0]["content"].clone().as_array().map(Vec::as_slice) {
            if request["model"] == "gpt-6-strict" {
                return json!({ "error": { "message": "unknown field" } });
            }
            let prompt = [fixed, rest].map(|part| part["text"].as_str().expect("a text")).concat();
            seen.lock()
                .expect("no panic")
                .extend((testing::script::step_of(&prompt) == "review").then(|| fixed.clone()));
            request["messages"][0]["content"] = prompt.into();
        }
        model(&request)
    });
    let models = [
        ("gpt-5.6", Some("prompt_cache_breakpoint")),
        ("anthropic/claude-x", Some("cache_control")),
        ("gpt-5", None),
        ("gpt-6-strict", None),
    ];
    for (model, mark) in models {
        expect_exit(
            0,
            scene.path(),
            &scene.line(model, "--review on").replace("--model any", &format!("--model {model}")),
        );
        assert_eq!(counts(&scene.path().join(model))["review"]["reviewed"], 2);
        match (&std::mem::take(&mut *marked.lock().expect("no panic"))[..], mark) {
            ([], None) => {}
            ([one, other], Some(mark)) => {
                assert!(one == other && one[mark].is_object() && one.to_string().len() > 1_000)
            }
            other => panic!("{model}: {other:?}"),
        }
    }
    assert_eq!(std::collections::BTreeSet::from_iter(scene.asked("review")).len(), 2, "all models read the same text");
}
