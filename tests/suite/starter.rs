//! The starter set: `vary` without an input, `benchmark`, and the curriculum of `serve`.

use std::{collections::HashSet, fs, path::Path};

use dataset::output::read_samples;
use records::Sample;
use serde_json::{Value, json};

use crate::{
    chat,
    process::{command, expect_exit, parts},
    review::{Scene, fenced},
    serve::Server,
};

fn vary(folder: &Path, flags: &str, out: &str) -> Vec<Sample> {
    expect_exit(0, folder, &format!("vary {flags} --out {out}"));
    read_samples(&folder.join(out)).expect("samples")
}

#[test]
fn vary_needs_no_input_and_keeps_the_held_out_functions_apart() {
    let folder = tempfile::tempdir().expect("a folder");
    let output = command(folder.path(), "vary --n 4 --out out").output().expect("it starts");
    let samples = read_samples(&folder.path().join("out")).expect("samples");
    assert!(String::from_utf8_lossy(&output.stdout).contains(&samples[0].prompt));
    assert_eq!(samples.iter().map(|it| &it.traits.family).collect::<HashSet<_>>().len(), 4);
    assert!(!folder.path().join("out/validation").exists());
    vary(folder.path(), "--n 4 --slots 1", "again");
    assert_eq!(parts(&folder.path().join("again")), parts(&folder.path().join("out")));
    assert_ne!(vary(folder.path(), "--n 1 --seed 1", "other")[0].id, samples[0].id);

    let held_out = vary(folder.path(), "--n 1 --from-held-out", "held").remove(0);
    let file = crate::process::repository().join(format!("starter/held-out/{}.py", held_out.function_name));
    assert!(file.exists() && folder.path().join("held/validation").exists());
    let for_tuning = vary(folder.path(), "--n 1 --from-validation", "tuning").remove(0);
    assert!(crate::process::repository().join(format!("starter/validation/{}.py", for_tuning.function_name)).exists());
    let server = Server::start(&[]);
    assert!(samples.iter().all(|sample| server.verify(&json!(sample))["reward"] == 1.0));
}

#[test]
fn small_tasks_are_short_and_their_answers_win() {
    let folder = tempfile::tempdir().expect("a folder");
    let listed = vary(folder.path(), "--size small --n 88", "listed");
    let bare = vary(folder.path(), "--size small --n 88 --hide-rules", "bare");
    assert_eq!(listed.iter().map(|it| &it.traits.family).collect::<HashSet<_>>().len(), 44);
    let server = Server::start(&[]);
    for (listed, bare) in listed.iter().zip(&bare) {
        assert!((3..=6).contains(&bare.shown.len()) && bare.code.trim().lines().count() <= 7, "{}", bare.id);
        // The signature, an empty line, and the examples.
        assert_eq!(bare.prompt.lines().count(), 2 + bare.shown.len(), "{}", bare.prompt);
        assert_eq!((listed.prompt.matches("\n- ").count(), &listed.examples), (5, &bare.examples));
        assert_eq!(server.verify(&json!(bare))["reward"], 1.0);
    }
    assert!(expect_exit(2, folder.path(), "vary --n 1 --hide-rules --out unfair").contains("--size small"));
    expect_exit(2, folder.path(), "vary --n 88 --out listed");
}

#[test]
fn a_curriculum_of_format_1_keeps_its_levels_and_sinks_to_the_small_functions() {
    let folder = tempfile::tempdir().expect("a folder");
    let (file, function) = (folder.path().join("levels.json"), "starter/fill_column_cells");
    let saved = json!({
        "format": 1, "skill": 1.0, "offsets": { function: 2.0 }, "issued": 1, "scored": 1,
        "latest": [{ "key": "old", "seed": 0, "function": function, "level": 3 }],
    });
    fs::write(&file, saved.to_string()).expect("a file");
    let server = Server::start(&[&format!("--curriculum={}", file.display())]);
    let post = |path: &str, body: Value| server.post(path, &body.to_string()).1;
    assert_eq!(post("/curriculum", json!({}))["functions_by_level"], json!([0, 139, 0, 1, 0, 0, 0, 0, 0]));
    let old = post("/task", json!({ "key": "old" }));
    assert_eq!(json!([old["function_name"], old["rules"]]), json!(["fill_column_cells", 2]));
    let is_small = |key: &String| {
        let task = post("/task", json!({ "key": key }));
        post("/task_rewards", json!({ "key": key, "rewards": [0, 0] }));
        task["id"].as_str().is_some_and(|id| id.starts_with("small/"))
    };
    let losses = (0..12).map(|key| key.to_string()).position(|key| is_small(&key));
    assert!(losses.is_some_and(|count| count >= 5), "{losses:?}");
}

#[test]
fn each_line_of_a_text_file_is_a_subject() {
    let scene = Scene::new("", |_, _| fenced(testing::script::SWITCHED));
    let lines = b"\xef\xbb\xbf# trades\r\nA ferry, with \"lanes\"\r\n\r\na FERRY,  with \"lanes\"\r\ncaf\xe9\r\n";
    fs::write(scene.path().join("subjects.txt"), lines).expect("a file");
    let line = scene.line("out", "--derive --variants 1 --review off").replace("code.py", "subjects.txt");
    expect_exit(0, scene.path(), &line);
    assert!(matches!(&scene.asked("switches")[..], [only] if only.contains("The subject: A ferry, with \"lanes\"\n")));
    let counts = crate::process::counts(&scene.path().join("out"));
    assert_eq!(counts["rejected_by_reason"], json!({ "duplicate": 1, "unreadable": 1 }));
    assert_eq!(
        read_samples(&scene.path().join("out")).expect("samples")[0].traits.parent.as_deref(),
        Some("subjects.txt:2")
    );
}

#[test]
fn a_subject_with_the_name_of_a_column_is_no_header() {
    let scene = Scene::new("", |_, _| String::new());
    fs::write(
        scene.path().join("subjects.txt"),
        "A page has pictures, text, and tables\nA ferry, its cars, its lanes\n",
    )
    .expect("a file");
    let line = scene.line("out", "--derive --variants 1 --dry-run").replace("code.py", "subjects.txt");
    let output = command(scene.path(), &line).output().expect("it starts");
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(said.contains("2 of them are functions to derive"), "{said}");
}

#[test]
fn servers_share_a_curriculum_that_follows_the_rewards() {
    let folder = tempfile::tempdir().expect("a folder");
    let flag = format!("--curriculum={}", folder.path().join("state/levels.json").display());
    let link = folder.path().join("link.json");
    std::os::unix::fs::symlink("state/levels.json", &link).expect("a link");
    let (first, second) = (Server::start(&[&format!("--curriculum={}", link.display())]), Server::start(&[&flag]));
    let post = |server: &Server, path: &str, body: Value| {
        let (status, response) = server.post(path, &body.to_string());
        assert_eq!(status, 200, "{response}");
        response
    };
    let task = post(&first, "/task", json!({ "key": "a" }));
    assert_eq!(post(&second, "/task", json!({ "key": "a" })), task);
    assert_eq!((&task["rules"], &first.verify(&task)["reward"]), (&json!(1), &json!(1.0)));
    assert!(task["id"].as_str().is_some_and(|id| id.starts_with("small/")), "{task}");
    for _ in 0..6 {
        assert_eq!(post(&second, "/task_rewards", json!({ "key": "a", "rewards": [1, 1, null] }))["learned"], true);
    }
    assert_eq!(post(&first, "/task_rewards", json!({ "key": "other", "rewards": [1] }))["learned"], false);
    assert_eq!(first.post("/task_rewards", &json!({ "key": "a", "rewards": [2] }).to_string()).0, 400);
    drop((first, second));

    let restarted = Server::start(&[&flag]);
    let state = post(&restarted, "/curriculum", json!({}));
    assert_eq!((&state["scored"], &state["small_functions_by_level"][2]), (&json!(6), &json!(1)), "{state}");
    let episode = post(&restarted, "/task", json!({ "key": "b", "episodes": true }));
    assert!(episode["max_checks"] == 3 && episode["family"] != task["family"]);
    assert_eq!(Server::start(&[]).post("/task", r#"{"key": "a"}"#).0, 400);
}

#[test]
fn the_small_benchmark_has_its_own_tasks() {
    let folder = tempfile::tempdir().expect("a folder");
    expect_exit(0, folder.path(), "benchmark --size small --rules 1 --out out");
    let summary = fs::read(folder.path().join("out/summary.json")).expect("a file");
    let summary: Value = serde_json::from_slice(&summary).expect("JSON");
    // Other tasks make all published scores incomparable. If that is meant, say so in CHANGELOG.md and docs/upgrading.md.
    assert_eq!(summary["title"], "The small benchmark 19e1bb26, prompts");
    for baseline in summary["players"].as_array().expect("a list") {
        let all = &baseline["all"];
        assert_eq!(json!([all["functions"], all["answers"], all["score"]]), json!([12, 60, 0.0]));
    }
}

fn true_answer(known: &[Value], prompt: &str) -> String {
    let task = known.iter().find(|task| task["prompt"].as_str().map(str::trim_end) == Some(prompt.trim_end()));
    task.and_then(|task| task["completion"].as_str()).unwrap_or("No.").to_owned()
}

#[test]
fn two_runs_of_the_benchmark_are_compared() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name);
    let model = |answers: Vec<Value>| {
        let url = chat::saying(move |prompt| true_answer(&answers, prompt));
        format!("--llm-url {url} --model m")
    };
    let benchmark = "benchmark --size small --rules 1";
    expect_exit(0, folder.path(), &format!("{benchmark} {} --out weak", model(Vec::new())));
    let tasks = fs::read_to_string(path("weak/tasks.jsonl")).expect("tasks");
    let known = Vec::from_iter(tasks.lines().take(8).map(|line| serde_json::from_str(line).expect("a row")));
    // `eval` takes the same tasks as samples, which saves making them again.
    fs::write(path("tasks.jsonl"), &tasks).expect("a file");
    expect_exit(0, folder.path(), &format!("eval --data tasks.jsonl {} --out strong", model(known)));

    // Older rows have no index.
    let rows = fs::read_to_string(path("weak/verdicts.jsonl")).expect("verdicts");
    fs::write(path("weak/verdicts.jsonl"), rows.replace("\"index\":0,", "")).expect("a file");
    let output = command(folder.path(), "compare weak strong --json").output().expect("it starts");
    let comparison: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let paired = &comparison["paired"][0];
    assert_eq!(
        json!([paired["kind"], paired["first"], paired["second"], paired["neither"]]),
        json!(["reward", 0, 8, 52])
    );
    assert!(paired["p"].as_f64() < Some(0.01), "{comparison}");
    assert_eq!(comparison["differs"], json!({ "max_tokens": [4096, 1024] }));

    fs::write(path("weak/verdicts.jsonl"), rows.replace("\"id\":\"", "\"id\":\"other/")).expect("a file");
    assert!(expect_exit(2, folder.path(), "compare weak strong").contains("no task has a known reward in both"));
}

#[test]
#[ignore = "it makes all 200 tasks twice"]
fn the_benchmark_scores_a_model_and_the_baselines_by_rules() {
    let folder = tempfile::tempdir().expect("a folder");
    let read = |name: &str| fs::read_to_string(folder.path().join(name)).expect("a file");
    expect_exit(0, folder.path(), "benchmark --out alone");
    let tasks: Vec<Value> =
        read("alone/tasks.jsonl").lines().map(|it| serde_json::from_str(it).expect("a row")).collect();
    assert_eq!(tasks.len(), 200);
    // This model knows the tasks with up to 2 rules.
    let known = Vec::from_iter(tasks.into_iter().filter(|it| it["rules"].as_u64() <= Some(2)));
    let url = chat::saying(move |prompt| true_answer(&known, prompt));
    expect_exit(0, folder.path(), &format!("benchmark --llm-url {url} --model m --out scored"));
    let [alone, scored] = ["alone", "scored"]
        .map(|it| serde_json::from_str::<Value>(&read(&format!("{it}/summary.json"))).expect("JSON"));
    assert_eq!([&alone["title"], &scored["title"]], ["The starter benchmark 82f2d709, prompts"; 2]);
    let [model, table, no_rules] = &scored["players"].as_array().expect("a list")[..] else { panic!("{scored}") };
    assert_eq!(json!([model["by_rules"]["2"]["score"], model["by_rules"]["3"]["score"]]), json!([1.0, 0.0]));
    assert_eq!(json!([model["all"]["functions"], model["all"]["answers"]]), json!([40, 200]));
    assert_eq!(json!([table["all"]["score"], no_rules["all"]["score"]]), json!([0.0, 0.0]));
    assert!(read("scored/report.html").contains("100% on 40 functions"));
}
