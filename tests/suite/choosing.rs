//! What helps a user to choose a model and samples: `compare` for runs, numbers that agree, and the limits of `select`.

use std::{collections::BTreeMap, fs};

use dataset::output::read_samples;
use serde_json::{Value, json};
use testing::script::{self, Course};

use crate::{
    process::{command, corpus, expect_exit},
    review::Scene,
};

fn stdout(scene: &Scene, line: &str) -> String {
    let output = command(scene.path(), line).output().expect("it starts");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

fn mixed_scene() -> Scene {
    let courses = [Course::Kept, Course::Kept, Course::Kept, Course::Declined, Course::Buggy, Course::Unreviewed];
    let mut code =
        String::from_iter(courses.into_iter().zip(10..).map(|(course, number)| course.numbered(number).source()));
    for number in 0..9 {
        code += &format!("def log_{number}(x):\n    print(x, {number})\n");
    }
    Scene::new(&code, |_, prompt| script::answer(prompt))
}

#[test]
fn compare_shows_where_two_models_differ() {
    let scene = mixed_scene();
    scene.run("trusted", "--writer openai --review on --price 1,2");

    let strict = Scene::new("", |step, prompt| match step {
        "review" if prompt.contains("kept_11") || prompt.contains("buggy_14") => {
            "verdict: not_inferable\nreason: Odd numbers.".into()
        }
        _ => script::answer(prompt),
    });
    expect_exit(
        0,
        scene.path(),
        &format!("run code.py --out own --model small --llm-url {} --writer openai --review on", strict.url),
    );

    let compared: Value = serde_json::from_str(&stdout(&scene, "compare trusted own --json")).expect("JSON");
    let counted = ["both_accept", "both_reject", "only_first_accepts", "only_second_accepts", "failed"];
    assert_eq!(json!(counted.map(|name| &compared["agreement"][name])), json!([2, 2, 1, 0, 1]));
    assert!((compared["agreement"]["kappa"].as_f64().expect("a number") - 8.0 / 13.0).abs() < 1e-9);
    assert_eq!(compared["runs"][1]["unusable"][1], json!({ "step": "verdicts", "unusable": 1, "tried": 6 }));
    assert!(compared["runs"][0]["cost_per_sample"].is_f64() && compared["runs"][1]["cost_per_sample"].is_null());

    let text = stdout(&scene, "compare trusted own");
    for part in
        ["3 of 6 (50%)", "agree on 4 of 5", "A  accepted\n  B  not_inferable: review: Odd numbers.", "A  buggy: "]
    {
        assert!(text.contains(part), "`{part}` is not in:\n{text}");
    }

    expect_exit(0, scene.path(), "select own --out selected");
    assert!(expect_exit(2, scene.path(), "compare trusted selected").contains("takes two runs"));
}

#[test]
fn all_commands_name_the_same_steps_and_count_the_same_reviews() {
    let scene = mixed_scene();
    let said = expect_exit(0, scene.path(), &scene.line("out", "--writer openai --review on"));
    let steps =
        Vec::from_iter(said.lines().filter_map(|line| line.strip_prefix("   ")?.strip_suffix(')')?.rsplit('(').next()));
    assert_eq!(steps, ["review", "review", "collecting"], "{said}");

    for (name, end) in [
        ("declined_13", "rejected by review"),
        ("buggy_14", "rejected by review"),
        ("unreviewed_15", "failed: unreviewed"),
    ] {
        assert!(stdout(&scene, &format!("show out {name}")).contains(end), "{name}");
    }
    let card = fs::read_to_string(scene.path().join("out/README.md")).expect("a card");
    assert!(card.contains("reviewed: 5; rejected: 2"), "{card}");
}

#[test]
fn the_estimate_gives_the_share_for_so_many_samples() {
    let scene = Scene::scripted((10..50).map(|number| Course::Kept.numbered(number).source()).collect());
    let estimate =
        |flags: &str| stdout(&scene, &format!("run corpus --out out --dry-run --writer openai --price 1,2 {flags}"));

    let text = estimate("--max-samples 7");
    let costs = Vec::from_iter(
        text.lines().filter_map(|line| line.strip_prefix("cost  ")?.split_whitespace().next()?.parse::<f64>().ok()),
    );
    assert!(
        text.contains("--sample 0.50 ") && text.contains("is a guess") && (costs[0] - 2.0 * costs[1]).abs() < 1e-3,
        "{text}"
    );
    assert!(estimate("--max-samples 30 --review off").contains("only 24 of the 30 samples"));
}

#[test]
fn select_draws_so_many_samples_and_limits_each_repository() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let rows = fs::read_to_string(corpus(folder, 70)).expect("a corpus");
    let with_repository = rows.lines().enumerate().map(|(number, line)| {
        let mut row: Value = serde_json::from_str(line).expect("JSON");
        row["repo_name"] = json!(format!("owner/{}", number / 14));
        format!("{row}\n")
    });
    fs::write(folder.join("rows.jsonl"), String::from_iter(with_repository)).expect("a file");
    expect_exit(0, folder, "run rows.jsonl --writer builtin --mutants 0 --out out");

    let by_repository = |flags: &str| {
        let out = flags.replace([' ', '-'], "");
        let said = expect_exit(0, folder, &format!("select out {flags} --out {out}"));
        let mut counts = BTreeMap::<String, u32>::new();
        for sample in read_samples(&folder.join(out)).expect("samples") {
            *counts.entry(sample.meta["repo_name"].to_string()).or_default() += 1;
        }
        (Vec::from_iter(counts.into_values()), said)
    };

    assert_eq!(by_repository("--max-per-repository 3").0, [3; 5]);
    let (drawn, _) = by_repository("--max-samples 12");
    assert!(drawn.iter().sum::<u32>() == 12 && drawn.len() >= 4, "{drawn:?}");
    let (both, _) = by_repository("--max-samples 9 --max-per-repository 2");
    assert!(both.iter().sum::<u32>() == 9 && both.iter().all(|count| *count <= 2), "{both:?}");
    assert!(by_repository("--max-samples 900").1.contains("of the 900 samples"));
    expect_exit(2, folder, "select out --out maxsamples12");
}
