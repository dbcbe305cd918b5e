//! Whole runs on the code of projects: with methods and licences, and after the code has changed.

use std::fs;

use dataset::output::read_samples;

use crate::{
    process::{command, expect_exit},
    review::{Scene, fenced},
};

const SOURCE: &str = "# SPDX-License-Identifier: ISC
class Till:
    def __init__(self, limit: int):
        self.limit = limit
        self.prices = []

    def add(self, cents):
        self.prices.append(int(cents))

    def total(self):
        return sum(min(price, self.limit) for price in self.prices)

    def padded(self):
        own = self.prices
        own += [0]
        return sum(own) // len(own) + self.limit
";
const ANSWER: &str = "def total(limit, prices):\n    return sum(min(price, limit) for price in prices)\n";
const GENERATORS: &str = "INPUTS = '`prices` has cents, and `limit` is positive.'
def generate(rng):
    return dict(limit=rng.randint(1, 50), prices=rng.choices(range(1, 90), k=rng.randint(1, 6)))
def generate_wide(rng):
    return dict(limit=rng.randint(1, 500), prices=rng.choices(range(1, 9), k=rng.randint(10, 30)))
";

#[test]
fn a_method_becomes_a_sample_with_its_credits_and_longer_tests() {
    let scene = Scene::new(SOURCE, |step, _| match step {
        "inputs" => fenced("examples = [dict(limit=n, prices=[3, n + 4, 20]) for n in range(1, 7)]\n"),
        "review" => format!("verdict: keep\ndrop: none\n{}", fenced(&GENERATORS.replace("500", "most"))),
        "generator" => fenced(GENERATORS),
        "attempt" => {
            fenced(ANSWER) + "\n" + &fenced("questions = [(dict(limit=5, prices=[]), dict(limit=6, prices=[]))]\n")
        }
        _ => "verdict: keep\ndrop: none".into(),
    });
    let [sample] = &scene.run("out", "--review on --licenses isc")[..] else { panic!("`padded` changes its object") };
    assert!(sample.completion.contains("def total(limit: int, prices):") && !sample.completion.contains("self"));
    assert_eq!([&sample.provenance["source_method"], &sample.provenance["license"]], ["Till.total", "ISC"]);
    assert!(fs::read_to_string(scene.path().join("out/README.md")).expect("a card").contains("| ISC | 1 |"));

    assert!(scene.asked("inputs")[0].contains("self.prices.append(int(cents))"));
    assert!(scene.asked("better_generator")[0].contains("Its fault: `generate_wide` fails"));
    assert!(scene.asked("questions")[0].contains("allowed inputs: `prices` has cents"));

    // Each wide call repeats a price, so it is fair only if the prompt shows a repeat too.
    let length = |at: usize| sample.examples[at].input.matches(',').count();
    assert!(sample.shown.iter().all(|at| length(*at) < 10));
    assert!((0..sample.examples.len()).filter(|at| length(*at) >= 10).count() >= 3);
}

#[test]
fn records_survive_a_rewrite_that_repeats_their_class() {
    let function = "def area(box, margin):\n    return (box.width + margin) * max(box.depth, 3)\n";
    let record = "from dataclasses import dataclass\n@dataclass\nclass Box:\n    width: int\n    depth: int\n";
    let generator = "def generate(rng):\n    return dict(box=Box(rng.randint(1, 30), rng.randint(1, 9)), margin=rng.randint(0, 9))\n";
    let source = format!("from shapes import Box\n{}", function.replace("(box,", "(box: Box,"));
    let scene = Scene::new(&source, move |step, _| match step {
        "inputs" => fenced(&format!(
            "{record}examples = [dict(box=Box(2, 1), margin=1), dict(box=Box(4, 5), margin=0), dict(box=Box(1, 3), margin=7)]\n"
        )),
        "review" => {
            let rewrite = record.replace("@dataclass", "@dataclass(frozen=True)") + function;
            format!("verdict: keep\ndrop: none\n{}\n{}", fenced(generator), fenced(&rewrite))
        }
        "attempt" => fenced(function),
        _ => "verdict: keep\ndrop: none".into(),
    });
    let [sample] = &scene.run("out", "--review on")[..] else { panic!("no sample") };
    assert!(sample.traits.rewritten && sample.traits.generator.is_some(), "{sample:?}");
    assert_eq!(scene.asked("better_generator"), [""; 0]);
    assert_eq!(sample.completion.matches("import dataclass").count(), 1);
}

fn fee(name: &str, rate: u32) -> String {
    format!("def {name}(n):\n    return max(n * {rate} - 4, n + 9)\n")
}

fn with_inputs(code: &str) -> Scene {
    Scene::new(code, |_, _| fenced("examples = [dict(n=n) for n in range(12)]\n"))
}

#[test]
fn a_corpus_may_move_and_only_its_new_functions_are_paid_for() {
    let scene = with_inputs(&fee("toll", 3));
    scene.run("out", "--review off");
    let moved = scene.path().join("moved/code.py");
    fs::create_dir(scene.path().join("moved")).and_then(|()| fs::write(&moved, fee("toll", 3))).expect("a file");
    let line = |out| scene.line(out, "--review off").replace("code.py", "moved/code.py");
    expect_exit(0, scene.path(), &line("out"));

    fs::write(&moved, fee("fare", 5) + &fee("toll", 3).replace("(n)", "(n: int)")).expect("a file");
    let refusal = command(scene.path(), &line("out")).output().expect("it starts");
    let message = String::from_utf8_lossy(&refusal.stderr);
    assert!(refusal.status.code() == Some(2) && message.contains("licence: code.py"), "{message}");
    for printed in message.lines().filter_map(|line| line.strip_prefix("  case2code ")) {
        expect_exit(0, scene.path(), printed);
    }
    assert_eq!(scene.asked("inputs").len(), 2);

    expect_exit(0, scene.path(), &line("again"));
    expect_exit(0, scene.path(), "select out again --out both");
    for merged in ["out-all1", "both"] {
        assert_eq!(read_samples(&scene.path().join(merged)).expect("samples").len(), 2, "{merged}");
    }
}

#[test]
fn the_card_counts_a_disguised_solution_of_a_benchmark() {
    let copy = "class Solution:\n    def cost(self, km: int):\n        return max((km*3)-4,km+9)\n";
    let inner = "def solve(n):\n    def one(k):\n        return max(k * 3 - 4, k + 9)\n    return one(n) + n\n";
    let scene = with_inputs(&(fee("fare", 5) + copy + inner));
    let task = serde_json::json!({ "task_id": 7, "text": "Find the toll.", "code": fee("toll", 3) });
    fs::write(scene.path().join("tolls.jsonl"), task.to_string()).expect("a file");
    assert_eq!(scene.run("out", "--review off --decontaminate tolls.jsonl").len(), 1);
    expect_exit(0, scene.path(), "select out --out selected");
    for out in ["out", "selected"] {
        let card = fs::read_to_string(scene.path().join(out).join("README.md")).expect("a card");
        assert!(card.contains("| `tolls.jsonl` | 2 |"), "{card}");
    }
}

#[test]
fn a_file_whose_licence_has_become_clear_is_not_excluded() {
    let scene = with_inputs(&fee("toll", 3));
    assert_eq!(scene.run("out", "--review off --licenses mit"), []);
    fs::write(scene.path().join("code.py"), format!("# License: MIT\n{}", fee("toll", 3))).expect("a file");
    assert_eq!(scene.run("next", "--review off --licenses mit --exclude out").len(), 1);
}
