//! Generators, the questions of the blind reader, and what the request for inputs asks for.

use std::fs;

use dataset::output::read_rejections;
use records::{Origin, Sample};
use serde_json::{Value, json};

use crate::{
    process::{counts, expect_exit, parts},
    review::{CLEAN, Scene, fenced},
    serve::Server,
};

const GENERATOR: &str = "def generate(rng):
    return dict(numbers=[rng.randrange(1, 60) for _ in range(rng.randrange(1, 9))])
";

fn review_with(generator: &str) -> String {
    format!("verdict: keep\ndrop: none\n{}", fenced(generator))
}

fn scene_with(generator: &'static str, attempt: String) -> Scene {
    Scene::new(CLEAN, move |step, _| match step {
        "review" | "generator" => review_with(generator),
        "attempt" => attempt.clone(),
        _ => "verdict: keep\ndrop: none".into(),
    })
}

fn origins(sample: &Sample, origin: Origin) -> usize {
    sample.examples.iter().filter(|it| it.origin == Some(origin)).count()
}

/// The reward of an episode that ends at once.
pub fn episode_reward(server: &Server, row: &Value, answer: &str) -> Value {
    let mut cookie = String::new();
    assert_eq!(server.post_with_cookie("/seed_session", &row.to_string(), &mut cookie), (200, json!({})));
    server.post_with_cookie("/verify", &json!({ "completion": answer }).to_string(), &mut cookie).1["reward"].clone()
}

#[test]
fn a_generator_gives_examples_and_decides_episodes() {
    let asking =
        format!("{}\n{}", fenced(CLEAN), fenced("questions = [(dict(numbers=[-4, 3]), dict(numbers=[-7, 1]))]\n"));
    let scene = scene_with(GENERATOR, asking);
    let sample = scene.run("out", "--review on --cache cache").remove(0);
    assert_eq!(sample.traits.generator.as_deref(), Some(GENERATOR));
    assert!(origins(&sample, Origin::Generator) >= 10 && origins(&sample, Origin::Search) == 0, "{sample:?}");
    assert!(sample.prompt.contains("[-4, 3]") && origins(&sample, Origin::Question) == 2, "{sample:?}");
    assert_eq!(["calls", "better_generator", "questions"].map(|step| scene.asked(step).len()), [0, 0, 1]);
    let review = &counts(&scene.path().join("out"))["review"];
    assert_eq!(json!([review["generators"], review["questions"]]), json!([1, 1]));
    scene.run("again", "--review on --cache cache --slots 1");
    assert_eq!(parts(&scene.path().join("again")), parts(&scene.path().join("out")));

    // The names are masked, so the generator of the row must return other keywords.
    expect_exit(0, scene.path(), "make-episodes episodes.jsonl --from out");
    let mut row: Value =
        serde_json::from_slice(&fs::read(scene.path().join("episodes.jsonl")).expect("a file")).expect("a row");
    let (server, right) = (Server::start(&[]), row["code"].as_str().expect("code").to_owned());
    let known: Vec<String> = sample.examples.iter().map(|it| it.input.replace("numbers=", "")).collect();
    let by_heart =
        right.replace("    return", &format!("    if arg1 not in [{}]: return 0\n    return", known.join(", ")));
    let only_for_real_calls =
        right.replace("    return", "    assert all(1 <= it < 60 or it in (-4, -7) for it in arg1)\n    return");
    let rewards = [&right, &by_heart, &only_for_real_calls].map(|answer| episode_reward(&server, &row, answer));
    assert_eq!(json!(rewards), json!([1.0, 0.0, 1.0]));
    for useless in ["dict(numbers=[rng.randrange(99)])", "dict(arg1=[3, 9, 4])", "dict(arg1='text')"] {
        row["generator"] = format!("def generate(rng): return {useless}").into();
        let rewards = [&right, &by_heart].map(|answer| episode_reward(&server, &row, answer));
        assert_eq!(json!(rewards), json!([1.0, 0.0]), "{useless}");
    }
    row["generator"] = "def generate(rng): return undefined".into();
    let (status, refusal) = server.post("/seed_session", &row.to_string());
    assert!(status == 400 && refusal.to_string().contains("`generator` makes no call"), "{refusal}");
}

#[test]
fn few_tests_return_their_argument() {
    // Many short lists come back unchanged.
    let code = "def spread(numbers):
    odd = sorted((number for number in numbers if number % 2), reverse=True)
    return [odd.pop() if number % 2 else number for number in numbers]
";
    let review = review_with(&GENERATOR.replace("randrange(1, 9)", "randrange(3, 12)"));
    let scene = Scene::new(code, move |step, _| if step == "review" { review.clone() } else { fenced(code) });
    let sample = scene.run("out", "--review on").remove(0);
    let generated = Vec::from_iter(sample.examples.iter().filter(|it| it.origin == Some(Origin::Generator)));
    let unchanged = generated.iter().filter(|it| it.input.strip_prefix("numbers=") == it.output.as_deref()).count();
    assert!(generated.len() >= 20 && 4 * unchanged <= generated.len(), "{unchanged} of {}", generated.len());
}

#[test]
fn a_bad_generator_is_named_to_the_model_and_loses_no_sample() {
    let cases = [
        (
            "import random\ndef generate(rng):\n    return dict(numbers=random.sample(range(99), 3))\n",
            "another process",
        ),
        ("def generate(rng):\n    return dict(values=[rng.randrange(99)])\n", "the function crashes"),
        ("def generate(rng):\n    return [rng.randrange(99)]\n", "must return a dict"),
        ("def generate(rng):\n    return dict(numbers=iter([1]))\n", "no function or iterator"),
        ("def generate(rng):\n    import subprocess\n    return dict(numbers=[1])\n", "imports subprocess"),
        ("def generate(rng):\n    while True: pass\n", "time limit"),
    ];
    for (generator, problem) in cases {
        let scene = scene_with(generator, fenced(CLEAN));
        let sample = scene.run("out", "--review on").remove(0);
        assert!(sample.traits.reviewed && sample.traits.generator.is_none(), "{generator}");
        assert!(
            matches!(&scene.asked("better_generator")[..], [asked] if asked.contains(problem)),
            "{:?}",
            scene.asked("better_generator")
        );
    }
}

#[test]
fn a_question_that_shows_an_accident_rejects_the_function() {
    let scene = Scene::new(CLEAN, |step, _| match step {
        "review" => review_with(GENERATOR),
        "attempt" => fenced(&format!("{CLEAN}questions = [dict(numbers=[-4, 3])]\n")),
        _ => "verdict: buggy\nreason: It counts the sign.".into(),
    });
    assert_eq!(scene.run("out", "--review on"), []);
    assert_eq!(
        read_rejections(&scene.path().join("out")).expect("rejections")[0].detail,
        "review: It counts the sign."
    );
}

const FEE: &str = "def fee(parcel, day):
    if day.weekday() > 4:
        return parcel.weight * 3
    return parcel.weight - parcel.tare
";

#[test]
fn records_and_dates_work_in_inputs_generators_and_rewrites() {
    let rewrite =
        "def fee(parcel, day):\n    return parcel.weight * 3 if day.weekday() > 4 else parcel.weight - parcel.tare\n";
    let generator = "def generate(rng):\n    import datetime\n    day = datetime.date(2024, 5, rng.randint(1, 28))\n    \
                     return dict(parcel=Parcel(rng.randint(5, 90), rng.randint(1, 4)), day=day)\n";
    let scene = Scene::new(FEE, move |step, _| match step {
        "inputs" => fenced(
            "from dataclasses import dataclass\nfrom datetime import date\n@dataclass\nclass Parcel:\n    weight: int\n    tare: int\n\
             examples = [dict(parcel=Parcel(9, 2), day=date(2024, 5, 3)), dict(parcel=Parcel(7, 1), day=date(2024, 5, 4)), \
             dict(parcel=Parcel(12, 3), day=date(2024, 5, 6))]\n",
        ),
        "review" => format!("{}\n{}", review_with(generator), fenced(rewrite)),
        _ => fenced(rewrite),
    });
    let samples = scene.run("out", "--review on");
    let [sample] = &samples[..] else { panic!("{:?}", read_rejections(&scene.path().join("out"))) };
    assert!(sample.given.contains("class Parcel:") && sample.traits.rewritten, "{sample:?}");
    assert!(
        sample.examples.iter().any(|it| it.origin == Some(Origin::Generator) && it.input.contains("day=date(2024"))
    );
    assert_eq!(sample.traits.blind_attempt, records::review::Attempt::Passed);
}
