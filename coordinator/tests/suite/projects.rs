//! A method of a licensed file goes through a whole reviewed run.

use std::fs;

use crate::review::{Scene, fenced};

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
        "test" => format!("verdict: keep\ndrop: none\n{}", fenced(&GENERATORS.replace("500", "most"))),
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
    assert!(scene.asked("generator")[0].contains("Its fault: `generate_wide` fails"));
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
        "test" => {
            let rewrite = record.replace("@dataclass", "@dataclass(frozen=True)") + function;
            format!("verdict: keep\ndrop: none\n{}\n{}", fenced(generator), fenced(&rewrite))
        }
        "attempt" => fenced(function),
        _ => "verdict: keep\ndrop: none".into(),
    });
    let [sample] = &scene.run("out", "--review on")[..] else { panic!("no sample") };
    assert!(sample.traits.rewritten && sample.traits.generator.is_some(), "{sample:?}");
    assert_eq!(scene.asked("generator"), [""; 0]);
    assert_eq!(sample.completion.matches("import dataclass").count(), 1);
}
