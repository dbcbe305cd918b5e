//! A reviewer mends a collected function with a small bug.

use std::fs;

use dataset::output::{read_rejections, read_samples};
use records::reason::Reason;
use testing::script::{self, Course};

use crate::{
    process::{command, counts, expect_exit},
    review::{CLEAN, Scene, fenced, review},
};

const BUG: &str = "numbers[0]";

fn buggy() -> String {
    CLEAN.replace("min(numbers)", BUG)
}

/// The reviewer proposes `mended` for each function with the bug, and says `second` about the others.
fn scene(code: &str, mended: &str, second: &str) -> Scene {
    let first = format!("verdict: buggy\nreason: It takes the first.\n{}", fenced(mended));
    let second = second.to_owned();
    Scene::new(code, move |step, prompt| match step {
        "review" if prompt.contains(BUG) => first.clone(),
        "review" => second.clone(),
        _ => fenced(CLEAN),
    })
}

fn assert_first_rejection(scene: &Scene, out: &str) {
    let [rejection] = &read_rejections(&scene.path().join(out)).expect("rejections")[..] else { panic!("{out}") };
    assert_eq!((rejection.reason, &*rejection.detail), (Reason::Buggy, "review: It takes the first."));
    assert_eq!(rejection.record["code"], buggy());
}

#[test]
fn a_mended_function_is_reviewed_and_marked_and_its_original_stays() {
    let scene = scene(&buggy(), CLEAN, &review("none", ""));
    let [sample] = &scene.run("out", "--review on")[..] else { panic!("no sample") };
    assert!(sample.traits.mended && sample.traits.reviewed && sample.code == CLEAN, "{sample:?}");
    assert_eq!(sample.traits.original_code, Some(buggy()));
    assert!(sample.examples.iter().any(|call| call.input == "numbers=[10, 2]" && call.output.as_deref() == Some("8")));
    assert_eq!(["review", "fix"].map(|step| scene.asked(step).len()), [2, 1]);
    assert_eq!(counts(&scene.path().join("out"))["review"]["mended"], 1);

    expect_exit(0, scene.path(), "assemble out --out source --answer source");
    assert_first_rejection(&scene, "source");
    expect_exit(0, scene.path(), "assemble out --out reference --profile reference");
    assert!(read_samples(&scene.path().join("reference")).expect("samples")[0].code.contains(BUG));

    scene.run("next", "--review on --exclude out");
    assert_eq!(scene.asked("inputs").len(), 1);
    scene.run("as_written", "--review on --answer source");
    assert_first_rejection(&scene, "as_written");
    assert!(matches!(&scene.asked("review")[2..], [prompt] if !prompt.contains("mended")));
}

#[test]
fn a_failed_attempt_keeps_the_first_rejection() {
    let keep = review("none", "");
    let again = format!("verdict: buggy\nreason: Still.\n{}", fenced(&CLEAN.replace(" - ", " + ")));
    let crashing = CLEAN.replace("min(numbers)", "numbers[99]");
    for (mended, second) in [(CLEAN, &*again), (CLEAN, "Hm."), (&crashing, &keep), (&buggy(), &keep)] {
        let scene = scene(&buggy(), mended, second);
        assert_eq!(scene.run("out", "--review on"), []);
        assert_first_rejection(&scene, "out");
        assert_eq!(counts(&scene.path().join("out"))["review"]["refused_mendings"], 1);
    }
}

#[test]
fn a_fix_needs_evidence() {
    let keep = review("none", "");
    let as_text = CLEAN.replace("max(numbers) - min(numbers)", "str(max(numbers) - min(numbers))");
    let tested = buggy() + "\ndef test_spread():\n    assert spread([6, 2]) == 0\n";
    for (code, mended, why) in [
        (buggy(), CLEAN.replace("min(numbers)", "list(numbers)[0]"), "changes the result of no call"),
        (buggy(), CLEAN.replace("min(numbers)", "min(numbers[1], *numbers)"), "fails where the original"),
        (buggy(), as_text, "returns a text"),
        (tested, CLEAN.to_owned(), "a test of the project"),
    ] {
        let scene = scene(&code, &mended, &keep);
        assert_eq!(scene.run("out", "--review on"), []);
        assert_eq!(scene.asked("review").len(), 1);
        let shown = command(scene.path(), "show out spread").output().expect("it starts");
        assert!(String::from_utf8_lossy(&shown.stdout).contains(why), "{shown:?}");
    }
}

#[test]
fn a_fix_is_held_to_what_the_tests_expect() {
    let passing = "def test_sorted():\n    assert spread([2, 6]) == 4\n";
    let many: String = (10..50).map(|number| format!("    assert spread([1, {number}]) == {}\n", number - 1)).collect();
    let cases = [
        ("def test_it():\n    assert spread([6, 2]) == 4\n".to_owned(), 1),
        ("def test_it(self):\n    result = spread([6, 2])\n    self.assertEqual(4.0, result)\n".to_owned(), 1),
        ("'''\n>>> spread([6, 2])\n4\n'''\n".to_owned(), 1),
        ("def test_it():\n    assert spread([6, 2]) == 3\n".to_owned(), 0),
        ("def test_it():\n    assert spread([6, 2]) < 1\n".to_owned(), 0),
        (passing.to_owned(), 1),
        (format!("{passing}{many}"), 0),
    ];
    for (tests, samples) in cases {
        let scene = scene(&format!("{}\n{tests}", buggy()), CLEAN, &review("none", ""));
        assert_eq!(scene.run("out", "--review on").len(), samples, "{tests}");
    }
}

#[test]
fn a_named_call_is_evidence_unless_the_next_review_drops_it() {
    let code = CLEAN.replace("min(numbers)", "min(numbers[0], *numbers[:4])");
    let named = |numbers: &str| format!("{CLEAN}```\n```python\nexamples = [dict(numbers={numbers})]\n");
    for (numbers, drop, samples) in
        [("[5, 6, 7, 8, 1]", "none", 1), ("[5, 6, 7, 8, 1]", "11", 0), ("unknown", "none", 0)]
    {
        assert_eq!(scene(&code, &named(numbers), &review(drop, "")).run("out", "--review on").len(), samples, "{drop}");
    }
    assert_eq!(scene(&buggy(), &named("unknown"), &review("none", "")).run("out", "--review on").len(), 1);
}

#[test]
fn a_mended_function_repeats_no_benchmark_and_no_sample() {
    let keep = review("none", "");
    for (code, is_mended) in [(buggy() + CLEAN, true), (CLEAN.to_owned() + &buggy(), false)] {
        let samples = scene(&code, CLEAN, &keep).run("out", "--review on --shard-size 1");
        assert_eq!(Vec::from_iter(samples.iter().map(|sample| sample.traits.mended)), [is_mended]);
    }
    let scene = scene(&buggy(), CLEAN, &keep);
    let solution = CLEAN.replace("(numbers", "(xs").replace("not numbers", "not xs");
    fs::write(scene.path().join("test.jsonl"), serde_json::json!({ "code": solution }).to_string()).expect("a file");
    assert_eq!(scene.run("out", "--review on --decontaminate test.jsonl"), []);
    assert_first_rejection(&scene, "out");
}

#[test]
fn select_knows_a_mended_function_by_its_original_too() {
    let scene = scene(&buggy(), CLEAN, &review("none", ""));
    scene.run("fixed", "--review on");
    expect_exit(0, scene.path(), "assemble fixed --out buggy --profile reference");
    fs::write(scene.path().join("test.jsonl"), serde_json::json!({ "code": buggy() }).to_string()).expect("a file");
    expect_exit(0, scene.path(), "make-test fixed.jsonl --from fixed --n 1");
    let selections = [
        ("buggy", 1),
        ("fixed --exclude buggy", 0),
        ("buggy --exclude fixed", 0),
        ("fixed --decontaminate test.jsonl", 0),
        ("buggy --exclude fixed.jsonl", 0),
        ("buggy --decontaminate fixed.jsonl", 0),
        ("fixed buggy", 1),
    ];
    for (number, (arguments, samples)) in selections.into_iter().enumerate() {
        expect_exit(0, scene.path(), &format!("select {arguments} --out {number}"));
        assert_eq!(counts(&scene.path().join(number.to_string()))["samples"], samples, "{arguments}");
    }
}

#[test]
fn a_mended_parent_has_the_family_of_its_original() {
    let scene = Scene::new(&Course::Mended.numbered(10).source(), |_, prompt| script::answer(prompt));
    scene.run("fixed", "--review on");
    let family = |input: &str| {
        let line = format!("run {input} --out of-{input} --derive 1 --review on --model any --llm-url {}", scene.url);
        expect_exit(0, scene.path(), &line);
        let mut samples = read_samples(&scene.path().join(format!("of-{input}"))).expect("samples");
        samples.remove(0).traits.family.expect("a family")
    };
    assert_eq!(family("fixed"), family("code.py"));
}

#[test]
fn a_mended_function_that_fails_in_the_sink_is_rejected_as_it_was_collected() {
    let scene = scene(&buggy(), CLEAN, &review("none", ""));
    let mut run = command(scene.path(), &scene.line("out", "--review on"));
    assert!(run.env("CASE2CODE_FAILPOINT", "panic:code.py:1=1").status().expect("it starts").success());
    let rejection = read_rejections(&scene.path().join("out")).expect("rejections").remove(0);
    assert_eq!((rejection.reason, rejection.source()), (Reason::Poison, buggy()));
}
