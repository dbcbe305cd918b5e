//! `run --derive --variants` and `vary`, with a model whose answers the tests prescribe.

use std::{collections::HashSet, fs};

use dataset::output::{read_rejections, read_samples};
use records::{Sample, reason::Reason, review::Attempt};
use serde_json::{Value, json};
use testing::script::SWITCHED;

use crate::{
    generators::episode_reward,
    process::{command, counts, expect_exit, parts},
    review::{Scene, fenced},
    serve::Server,
    view::Viewer,
};

const SEED: &str = "def gap(numbers):
    largest = 0
    for a, b in zip(numbers, numbers[1:]):
        largest = max(largest, b - a)
    return largest
";
const SWITCHES: [&str; 6] = ["PARTIAL", "ONCE", "MERGE", "RESTOCK", "FROM_END", "KEEP_ONE"];

pub fn scene() -> Scene {
    Scene::new(SEED, |step, _| match step {
        "sentences" => format!("verdict: keep\n{}", fenced(SWITCHED)),
        _ => fenced(SWITCHED),
    })
}

fn samples(scene: &Scene, out: &str) -> Vec<Sample> {
    read_samples(&scene.path().join(out)).expect("samples")
}

fn vary(scene: &Scene, arguments: &str, out: &str) -> Vec<Sample> {
    expect_exit(0, scene.path(), &format!("vary {arguments} --out {out}"));
    samples(scene, out)
}

fn setting_of(sample: &Sample) -> u32 {
    let values = sample.traits.switches.as_ref().expect("switches");
    SWITCHES.iter().enumerate().map(|(bit, name)| u32::from(values[*name] == true) << bit).sum()
}

/// The function with its switches, and their values.
fn answer_with(setting: u32) -> String {
    let value = |bit: usize| if setting >> bit & 1 == 1 { "True" } else { "False" };
    let values = SWITCHES.iter().enumerate().map(|(bit, name)| format!("{name} = {}\n", value(bit)));
    let function = &SWITCHED[SWITCHED.find("def ship").expect("it")..SWITCHED.find("def generate").expect("it")];
    fenced(&(values.collect::<String>() + function))
}

#[test]
fn a_seed_is_paid_once_and_gives_clean_variants() {
    let scene = Scene::new(SEED, |step, _| match step {
        "switches" => fenced(SWITCHED),
        "sentences" => format!("verdict: keep\n{}", fenced("RULES = {'ONCE': 'Reviewed.'}\n")),
        "attempt" => format!("{}\nopen: Does the stock grow at the end?", answer_with(0)),
        _ => fenced("RULES = {'RESTOCK': 'Clarified.'}\n"),
    });
    let flags = "--derive --variants 12 --review on --cache cache";
    let made = scene.run("out", flags);
    assert_eq!(["switches", "sentences", "attempt", "clarify"].map(|step| scene.asked(step).len()), [1; 4]);
    assert!(!scene.asked("attempt")[0].contains("served.add") && scene.asked("clarify")[0].contains("at the end?"));
    assert_eq!(made.iter().map(|it| &it.code).collect::<HashSet<_>>().len(), 12);
    for sample in &made {
        let Sample { prompt, completion, traits, .. } = sample;
        assert!(prompt.contains("- Reviewed.") && prompt.contains("- Clarified."), "{prompt}");
        assert!(SWITCHES.iter().all(|name| !prompt.contains(name) && !completion.contains(name)), "{sample:?}");
        assert!(!completion.contains("queue = orders\n") && !completion.contains("free = stock\n"), "{completion}");
        assert_eq!(completion.contains("served"), setting_of(sample) & 2 > 0, "{completion}");
        assert_eq!(traits.rules, Some((setting_of(sample) & 15).count_ones()));
        assert_eq!((&traits.family, traits.blind_attempt), (&made[0].traits.family, Attempt::Failed));
    }
    let counts = counts(&scene.path().join("out"));
    assert_eq!(json!([counts["items"], counts["accepted"], counts["samples"]]), json!([1, 1, 12]));
    for page in ["out/README.md", "out/report.html"] {
        let text = fs::read_to_string(scene.path().join(page)).expect("a page");
        assert!(text.contains("12 samples are variants of 1 function"), "{page}");
    }
    let shown = command(scene.path(), "show out ship").output().expect("it starts").stdout;
    assert!(String::from_utf8_lossy(&shown).contains("--- function with switches: 12 variants"));
    let page = Viewer::start(scene.path(), "out").expect("/samples?where=rules+%3D%3D+2", "variant, rules on: 2");
    assert!(page.contains("if RESTOCK:") && !page.contains("rules on: 1"));
    // Each has two rules and two choices.
    assert_eq!(page.matches("<span class=\"on\">").count(), 4 * page.matches("variant, rules on: 2").count());

    scene.run("again", &format!("{flags} --slots 1"));
    assert_eq!(parts(&scene.path().join("again")), parts(&scene.path().join("out")));
    expect_exit(0, scene.path(), "select out --max-per-function 5 --out capped");
    assert_eq!(samples(&scene, "capped").len(), 5);
    // A finished selection is not taken for one with another limit, or with none.
    expect_exit(0, scene.path(), "select out --out whole");
    expect_exit(0, scene.path(), "select out --max-per-function 5 --out capped");
    for flags in ["--out capped", "--max-per-function 4 --out capped", "--max-per-function 5 --out whole"] {
        assert!(expect_exit(2, scene.path(), &format!("select out {flags}")).contains("with other settings"));
    }
    // All variants are one seed of the next level.
    expect_exit(0, scene.path(), &scene.line("next", "--derive --variants 2 --review off").replace("code.py", "out"));
    assert_eq!(scene.asked("switches").len(), 2);
}

#[test]
fn no_other_variant_earns_the_reward() {
    let scene = scene();
    let made = scene.run("out", "--derive --variants 3 --review off");
    expect_exit(0, scene.path(), "make-episodes episodes.jsonl --from out --names keep");
    let rows = fs::read_to_string(scene.path().join("episodes.jsonl")).expect("a file");
    assert_eq!((made.len(), rows.lines().count()), (3, 3));
    let server = Server::start(&[]);
    for (sample, row) in made.iter().zip(rows.lines()) {
        let row: Value = serde_json::from_str(row).expect("a row");
        let prompt = row["prompt"][0]["content"].as_str().expect("a prompt");
        assert!(prompt.contains("3 checks") && !prompt.contains("customer who"), "{prompt}");
        let own = setting_of(sample);
        for setting in 0..1 << SWITCHES.len() {
            // If each customer is served once, there is nothing to merge.
            let behaves_the_same = setting == own || setting ^ own == 4 && own & 2 > 0;
            let (answer, mut request) = (answer_with(setting), json!(sample));
            request["completion"] = answer.clone().into();
            let rewards = [server.verify(&request)["reward"].clone(), episode_reward(&server, &row, &answer)];
            assert_eq!(rewards, [f64::from(u8::from(behaves_the_same)); 2], "{setting} for {own}");
        }
    }
}

#[test]
fn vary_never_repeats_a_variant_and_needs_no_model() {
    let scene = scene();
    let first = scene.run("out", "--derive --variants 4 --review off --validation 1");
    let more = vary(&scene, "out --n 6 --rules 2-3 --seed 1", "more");
    assert!(more.len() == 6 && more.iter().all(|it| matches!(it.traits.rules, Some(2 | 3))));
    assert!(more.iter().all(|it| it.traits.family == first[0].traits.family));
    assert!(scene.path().join("more/validation/part-00000.parquet").exists());
    vary(&scene, "out --n 6 --rules 2-3 --seed 1 --slots 1", "again");
    assert_eq!(parts(&scene.path().join("again")), parts(&scene.path().join("more")));

    let rest = vary(&scene, "out more --n 1000", "rest");
    let all = Vec::from_iter(first.iter().chain(&more).chain(&rest).map(|it| &it.traits.behaviour));
    assert!(rest.len() > 20 && all.iter().collect::<HashSet<_>>().len() == all.len());
    // A rule that cannot act is never on.
    assert!(rest.iter().all(|it| setting_of(it) & 6 != 6));
    assert_eq!(scene.asked("switches").len(), 1);

    // A curriculum also gives the variants that its dataset has.
    let flags = ["--curriculum", "--curriculum-from"].into_iter().zip(["levels.json", "all"]);
    scene.run("all", "--derive --variants 64 --review off");
    let flags = Vec::from_iter(flags.map(|(flag, name)| format!("{flag}={}", scene.path().join(name).display())));
    let server = Server::start(&[&flags[0], &flags[1]]);
    server.post("/task", r#"{"key": "a"}"#);
    (0..6).for_each(|_| _ = server.post("/task_rewards", r#"{"key": "a", "rewards": [1]}"#));
    assert_eq!(server.post("/task", r#"{"key": "b"}"#).1["rules"], 1);

    let easy = vary(&scene, "out --n 2 --rules 1 --distractors 1 --task induction,deduction,abduction", "easy");
    // `ship` returns some of its orders, so passing the result back would win an abduction.
    assert_eq!(Vec::from_iter(easy.iter().map(|it| &it.task[..3])), ["ind", "ded"].repeat(2));
    assert_eq!(easy[0].prompt.lines().filter(|it| it.starts_with("- ") && !it.contains("Either")).count(), 2);
    let server = Server::start(&[]);
    assert!(easy.iter().all(|sample| server.verify(&json!(sample))["reward"] == 1.0));
}

#[test]
fn only_vary_makes_abductions_of_variants_and_no_lazy_call_wins_them() {
    let scene = scene();
    let said = expect_exit(2, scene.path(), &scene.line("out", "--derive --variants 4 --task abduction"));
    assert!(said.contains("case2code vary out --task abduction"), "{said}");

    let samples = vary(&scene, "--n 8 --task abduction", "asked");
    assert!(samples.iter().all(|sample| !assemble::questions::is_unchecked(sample)));
    let answers = samples.iter().map(|sample| format!("{}\n", json!({ "id": sample.id, "completion": "?" })));
    fs::write(scene.path().join("answers.jsonl"), answers.collect::<String>()).expect("a file");
    expect_exit(0, scene.path(), "eval --data asked --completions answers.jsonl --out eval");
    let summary = crate::standing::json(&scene.path().join("eval/summary.json"));
    assert_eq!(summary["result"]["by_task"]["abduction"]["lazy"], 0.0);
}

#[test]
fn bad_switches_get_one_repair_and_then_a_reason() {
    for (old, new, problem) in [
        ("if RESTOCK:", "if RESTOCK and stock > 99:", "fewer than 3 results in 100 calls of `generate`: RESTOCK"),
        ("MERGE and sent and", "MERGE and", "raises IndexError"),
        ("orders[::-1]", "(orders.reverse() or orders)", "changes an argument"),
        ("stock += 2", "stock += 2 * RESTOCK", "used as a value"),
        ("def generate(", "def other(", "generate"),
    ] {
        let scene = Scene::new(SEED, move |_, _| fenced(&SWITCHED.replace(old, new)));
        assert_eq!(scene.run("out", "--derive --variants 2 --review off").len(), 0);
        let rejection = read_rejections(&scene.path().join("out")).expect("rejections").remove(0);
        assert!(rejection.reason == Reason::BadSwitches && rejection.detail.contains(problem), "{rejection:?}");
        assert!(matches!(&scene.asked("switches")[..], [_, second] if second.contains(problem)));
    }
}

#[test]
fn the_reviewer_fixes_a_switch_or_rejects_the_function() {
    let with_review = |review: String| {
        Scene::new(SEED, move |step, _| if step == "switches" { fenced(SWITCHED) } else { review.clone() })
    };
    let scene = with_review(format!("verdict: keep\n{}", fenced("FIXED = {'FROM_END': True}\n")));
    for sample in scene.run("out", "--derive --variants 5 --review on") {
        assert!(sample.code.contains("[::-1]") && sample.prompt.contains("enough. The orders are taken from the last"));
        assert!(!sample.traits.switches.expect("switches").contains_key("FROM_END"));
    }
    let scene = with_review("verdict: buggy\nreason: It loses orders.".into());
    assert_eq!(scene.run("out", "--derive --variants 5 --review on").len(), 0);
    assert_eq!(read_rejections(&scene.path().join("out")).expect("rejections")[0].reason, Reason::Buggy);
}

#[test]
fn a_dry_run_counts_variants_and_mistakes_are_named() {
    let scene = scene();
    let dry =
        command(scene.path(), &scene.line("out", "--derive --variants 20 --dry-run")).output().expect("it starts");
    let text = String::from_utf8_lossy(&dry.stdout);
    assert!(text.contains("You write a family") && text.contains("up to 20 variants"), "{text}");
    assert!(expect_exit(2, scene.path(), &scene.line("out", "--variants 20")).contains("needs --derive"));
    expect_exit(0, scene.path(), "run code.py --writer builtin --out plain");
    assert!(expect_exit(2, scene.path(), "vary plain --n 5 --out more").contains("switched_code"));
}

#[test]
fn select_keeps_the_ids_of_variants() {
    let scene = scene();
    let ids = |samples: Vec<Sample>| Vec::from_iter(samples.into_iter().map(|it| it.id));
    let made = ids(scene.run("out", "--derive --variants 3 --review off"));
    expect_exit(0, scene.path(), "select out --out selected");
    assert_eq!((made.len(), ids(samples(&scene, "selected"))), (3, made));
}
