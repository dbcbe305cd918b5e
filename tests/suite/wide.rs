//! An answer that is right only for the shown values loses, from the prompt and in an episode.

use std::fs;

use records::Sample;
use serde_json::{Value, json};

use crate::{
    generators::episode_reward,
    process::expect_exit,
    review::{Scene, fenced},
    serve::Server,
};

const SEED: &str = "def gap(numbers):\n    return max(b - a for a, b in zip(numbers, numbers[1:]))\n";
const COLLECTED: &str = "def crowded(names, limit):
    found = []
    for name in names:
        if names.count(name) >= limit and name not in found:
            found.append(name)
    return [len(names) - limit, found]
";
const SWITCHES: &str =
    "SUMMARY = 'Returns the length of `names` minus `limit`, and each name that occurs at least `limit` times.'
RULES = {'AGAIN': 'Each name is followed by its count.'}
";
const NARROW: &str = "def generate(rng):
    return dict(names=rng.choices(['al', 'bo'], k=rng.randint(2, 9)), limit=rng.choice([2, 3]))
";
const WIDE: &str = "INPUTS = '`names` is a list of words, and `limit` is positive.'
def generate_wide(rng):
    names = rng.sample(['cy', 'dora', 'emil', 'fay', 'gus', 'hana'], 2)
    return dict(names=rng.choices(names, k=rng.randint(1, 30)), limit=rng.randint(1, 9))
";

/// The rewards of the true answer, and of three that know only the values of [`NARROW`].
fn rewards(sample: &Sample) -> Value {
    let (server, row) = (Server::start(&[]), json!(sample));
    let shortcuts =
        ["pass", "limit = min(limit, 3)", "names = [n for n in names if n in ('al', 'bo')]", "names = names[:9]"];
    let both_forms = |shortcut: &str| {
        let answer = fenced(&sample.code.replace("    found = []", &format!("    {shortcut}\n    found = []")));
        let mut request = row.clone();
        request["completion"] = answer.clone().into();
        json!([server.verify(&request)["reward"], episode_reward(&server, &row, &answer)])
    };
    shortcuts.map(both_forms).into()
}

fn only_the_true_answer_wins() -> Value {
    json!([[1.0, 1.0], [0.0, 0.0], [0.0, 0.0], [0.0, 0.0]])
}

fn collected(first: String, repaired: String) -> Scene {
    Scene::new(COLLECTED, move |step, _| match step {
        "inputs" => fenced(
            "examples = [dict(names=['al', 'al'], limit=2), dict(names=['al', 'bo', 'bo'], limit=2), \
             dict(names=['bo', 'al'], limit=3), dict(names=['bo', 'bo', 'al', 'bo'], limit=3)]\n",
        ),
        "review" => format!("verdict: keep\ndrop: none\n{}", fenced(&first)),
        "generator" => fenced(&repaired),
        "attempt" => fenced(COLLECTED),
        _ => "verdict: keep\ndrop: none".into(),
    })
}

#[test]
fn a_narrow_generator_gets_one_repair_and_the_episode_says_which_inputs_count() {
    let scene = collected(NARROW.into(), [NARROW, WIDE].concat());
    let sample = scene.run("out", "--review on").remove(0);
    assert!(
        matches!(&scene.asked("better_generator")[..], [asked] if asked.contains("`limit` has only 2 different numbers"))
    );
    assert!(!sample.prompt.contains("dora") && json!(sample.examples).to_string().contains("dora"), "{sample:?}");
    assert_eq!(rewards(&sample), only_the_true_answer_wins());

    expect_exit(0, scene.path(), "make-episodes episodes.jsonl --from out");
    let row = fs::read_to_string(scene.path().join("episodes.jsonl")).expect("a file");
    let row: Value = serde_json::from_str(&row).expect("a row");
    let prompt = row["prompt"][0]["content"].as_str().expect("a prompt");
    assert!(prompt.contains("and no others: `arg1` is a list of words, and `arg2` is positive."), "{prompt}");
    // The model's own call is outside these inputs, so it tests nothing.
    let (server, mut cookie) = (Server::start(&[]), String::new());
    server.post_with_cookie("/seed_session", &row.to_string(), &mut cookie);
    server.post_with_cookie("/call", &json!({ "input": "['al', 'al', 'al'], 20" }).to_string(), &mut cookie);
    let answer = row["code"].as_str().expect("code").replace("    found = []", "    assert arg2 < 20\n    found = []");
    let verdict = server.post_with_cookie("/verify", &json!({ "completion": answer }).to_string(), &mut cookie).1;
    assert_eq!(verdict["reward"], 1.0, "{verdict}");
}

#[test]
fn a_narrow_generator_is_stretched_if_its_repair_fails() {
    let scene = collected(NARROW.into(), "def generate(rng):\n    return 1 / 0\n".into());
    let sample = scene.run("out", "--review on").remove(0);
    assert_eq!(scene.asked("better_generator").len(), 1);
    assert_eq!(rewards(&sample), only_the_true_answer_wins());
}

#[test]
fn a_stretched_call_that_crashes_is_only_left_out() {
    let function =
        COLLECTED.replace("    return [", "    if AGAIN:\n        found.append('abcde'[limit])\n    return [");
    let answer = fenced(&[SWITCHES, &function, NARROW].concat());
    let scene = Scene::new(SEED, move |_, _| answer.clone());
    let inputs = json!(scene.run("out", "--derive --variants 1 --review off").remove(0).examples).to_string();
    assert!(inputs.contains("limit=4") && !inputs.contains("limit=5"), "{inputs}");
}

#[test]
fn variants_have_wide_tests_also_if_the_model_writes_none() {
    let function = COLLECTED.replace(
        "append(name)\n",
        "append(name)\n            if AGAIN:\n                found.append(names.count(name))\n",
    );
    for (wide, requests) in [(WIDE, 1), ("", 2)] {
        let answer = fenced(&[SWITCHES, &function, NARROW, wide].concat());
        let scene = Scene::new(SEED, move |_, _| answer.clone());
        let sample = scene.run("out", "--derive --variants 1 --review off").remove(0);
        assert_eq!(scene.asked("switches").len(), requests);
        assert!(sample.prompt.contains("Valid inputs: ") && !sample.prompt.contains("limit=4"), "{}", sample.prompt);
        assert_eq!(rewards(&sample), only_the_true_answer_wins(), "{wide}");
    }
}

/// Runs one function without a model. Returns its sample and the longest or largest argument that the prompt shows.
fn without_model(code: &str) -> (Sample, usize) {
    let scene = Scene::new(code, |_, _| String::new());
    expect_exit(0, scene.path(), "run code.py --out out --writer builtin");
    let sample = dataset::output::read_samples(&scene.path().join("out")).expect("samples").remove(0);

    let top = sample.shown.iter().map(|&at| size_of_argument(&sample.examples[at].input)).max().expect("examples");
    (sample, top)
}

/// The only argument of a call if that is a number, and otherwise the number of its entries.
fn size_of_argument(input: &str) -> usize {
    let (_, argument) = input.split_once('=').expect("a keyword");
    if argument.starts_with('[') { argument.split(',').count() } else { argument.parse().unwrap_or(0) }
}

#[test]
fn without_a_model_tests_go_beyond_the_shown_values() {
    for code in [
        "def digit_sum(n: int):\n    return sum(int(d) for d in str(abs(n)))\n",
        "def is_sorted(values: list[int]):\n    return all(a <= b for a, b in zip(values, values[1:]))\n",
    ] {
        let (sample, top) = without_model(code);
        let beyond = sample.examples.iter().filter(|call| size_of_argument(&call.input) > top);
        assert!(beyond.count() >= 2, "{sample:?}");
    }
}

#[test]
fn a_result_may_turn_negative_beyond_the_shown_values() {
    let code = "def fee(x: int):\n    if x > 9:\n        return x - 9\n    return x * 3 + 23\n";
    let calls = [-7, 0, 1, 2, 3, 5, 9, 10, 11, 40].map(|x| format!("dict(x={x})")).join(", ");
    let scene = Scene::new(code, move |_, _| fenced(&format!("examples = [{calls}]\n")));

    let samples = scene.run("out", "--writer openai --review off --mutants 0");
    assert!(samples[0].examples.iter().any(|call| call.output.as_deref().is_some_and(|it| it.starts_with('-'))));
}

#[test]
fn an_answer_loses_that_ignores_an_option_or_lowercases_its_text() {
    let code = "def ends(text, reverse=False):\n    words = sorted(text.split(), reverse=reverse)\n    \
                return [word[0] + word[-1] for word in words]\n";
    let generator = "def generate(rng):\n    words = 'red fox old mill tea time over hill big cat'.split()\n    \
                     return dict(text=' '.join(rng.sample(words, rng.randint(1, 6))))\n\
                     def generate_wide(rng):\n    \
                     return dict(text=' '.join(rng.choices(['garden', 'noon', 'quiet', 'ivy', 'jump'], k=12)))\n";
    let calls = ["red fox", "old mill tea", "time", "over hill big cat", "tea cat", "fox big", "mill red old"];
    let calls = calls.map(|text| format!("dict(text='{text}')")).join(", ");
    let scene = Scene::new(code, move |step, _| match step {
        "inputs" => fenced(&format!("examples = [{calls}]\n")),
        "review" => format!("verdict: keep\ndrop: none\n{}", fenced(generator)),
        "attempt" => fenced(code),
        _ => "verdict: keep\ndrop: none".into(),
    });

    let server = Server::start(&[]);
    for review in ["on", "off"] {
        let sample = scene.run(review, &format!("--writer openai --review {review}")).remove(0);
        assert_eq!(sample.traits.generator.is_some(), review == "on");

        let reward = |shortcut: &str| {
            let completion = fenced(&code.replace("    words =", &format!("    {shortcut}\n    words =")));
            server.verify(&json!(Sample { completion, ..sample.clone() }))["reward"].clone()
        };
        assert_eq!(["pass", "reverse = False", "text = text.lower()"].map(reward), [1.0, 0.0, 0.0], "{sample:?}");
        // The prompt shows both, so the tests are fair.
        let shown = Vec::from_iter(sample.shown.iter().map(|&at| sample.examples[at].input.as_str()));
        assert!(shown.iter().any(|call| call.contains("reverse=True")), "{shown:?}");
        assert!(shown.iter().any(|call| call.replace("True", "").replace("False", "").contains(char::is_uppercase)));
    }
}
