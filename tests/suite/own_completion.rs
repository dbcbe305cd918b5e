//! A property of all samples, tried on seeded functions with sound and unsound generators and rewrites: the sample's own
//! completion wins its episode, and a table of its examples loses.

use std::fs;

use runtime::random::Random;
use serde_json::Value;

use crate::{
    generators::episode_reward,
    process::expect_exit,
    review::{Scene, fenced},
    serve::Server,
};

const TESTS: [&str; 4] = ["n % 2 == 0", "n > limit", "out and n < out[-1]", "n in out"];
const VALUES: [&str; 5] = ["n // 2", "n + len(out)", "limit - n", "n * 2", "max(n, limit)"];

/// The bodies of generators. `DRAW` stands for a sound call.
const GENERATORS: [&str; 7] = [
    "return DRAW",
    "return dict(numbers=rng.choices(range(30), k=90 if rng.random() < 0.1 else 3), limit=rng.randint(1, 20))",
    "if rng.random() < 0.004:\n        while True: pass\n    return DRAW",
    "rng.seed(rng.randrange(12))\n    return DRAW",
    "return dict(values=[rng.randrange(30)])",
    "raise KeyError",
    "",
];
const DRAW: &str = "dict(numbers=rng.choices(range(30), k=rng.randint(0, 6)), limit=rng.randint(1, 20))";

/// What a rewrite does before the code of the original.
const REWRITES: [&str; 4] = [
    "",
    "    while len(numbers) > 2**2**2: pass\n",
    "    if numbers[:1] == [limit + limit]: return []\n",
    "    numbers = list(numbers)\n",
];

/// The function with this number, and its review.
fn case(number: usize) -> (String, String) {
    let mut random = Random::new(72, &number.to_string());
    let (test, first) = (TESTS[random.below(TESTS.len())], random.below(VALUES.len()));
    let (then, otherwise) = (VALUES[first], VALUES[(first + 1 + random.below(VALUES.len() - 1)) % VALUES.len()]);
    let function = |start: &str| {
        format!(
            "def case_{number}(numbers, limit):\n{start}    out = []\n    for n in numbers:\n        \
             out.append({then} if {test} else {otherwise})\n    return out + [limit + {number}]\n"
        )
    };
    let generator = match GENERATORS[number % GENERATORS.len()] {
        "" => String::new(),
        body => fenced(&format!("def generate(rng):\n    {}\n", body.replace("DRAW", DRAW))),
    };
    let rewrite = fenced(&function(REWRITES[random.below(REWRITES.len())]));
    (function(""), format!("verdict: keep\ndrop: none\n{generator}\n{rewrite}"))
}

fn inputs() -> String {
    let mut random = Random::new(72, "inputs");
    let mut call = |length| {
        let numbers: Vec<usize> = (0..length).map(|_| random.below(12)).collect();
        format!("dict(numbers={numbers:?}, limit={})", 1 + random.below(9))
    };
    fenced(&format!("examples = [{}]\n", (0..16).map(|at| call(1 + at % 5)).collect::<Vec<_>>().join(", ")))
}

#[test]
fn the_own_completion_wins_and_a_table_of_the_examples_loses() {
    let count = 2 * GENERATORS.len();
    let corpus: String = (0..count).map(|number| case(number).0).collect();
    let scene = Scene::new(&corpus, move |step, prompt| {
        match (step, (0..count).find(|number| prompt.contains(&format!("case_{number}(")))) {
            ("inputs", _) => inputs(),
            ("review" | "generator", Some(number)) => case(number).1,
            _ => "verdict: keep\ndrop: none".into(),
        }
    });
    let samples = scene.run("out", "--review on --writer openai");
    assert!(samples.len() >= count - 3 && samples.iter().any(|it| it.traits.rewritten), "{} samples", samples.len());
    expect_exit(0, scene.path(), "make-episodes episodes.jsonl --from out --names keep");
    let rows = fs::read_to_string(scene.path().join("episodes.jsonl")).expect("a file");
    assert_eq!(rows.lines().count(), samples.len());
    let server = Server::start(&[]);
    for (sample, row) in samples.iter().zip(rows.lines()) {
        let row: Value = serde_json::from_str(row).expect("a row");
        let entries =
            sample.examples.iter().filter_map(|it| Some(format!("(dict({}), {})", it.input, it.output.as_ref()?)));
        let table = format!(
            "def {}(**call):\n    return next((out for known, out in [{}] if known == call), None)\n",
            sample.function_name,
            entries.collect::<Vec<_>>().join(", ")
        );
        assert_eq!(episode_reward(&server, &row, &sample.completion), 1.0, "{sample:?}");
        assert_eq!(episode_reward(&server, &row, &table), 0.0, "{sample:?}");
    }
}
