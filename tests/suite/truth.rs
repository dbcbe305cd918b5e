//! The examples of a sample are what Python gives, and its name gives nothing away.

use dataset::output::read_rejections;
use records::{Sample, reason::Reason};
use serde_json::json;

use crate::{
    process::{command, counts, expect_exit},
    review::{CLEAN, Scene, fenced, review},
    serve::Server,
};

/// A model that writes one call of the function for each number, with `N` in `call` standing for it.
fn writing(code: &str, imports: &'static str, call: &'static str) -> Scene {
    let calls = (1..14).map(|number| format!("dict({})", call.replace('N', &number.to_string())));
    let answer = fenced(&format!("{imports}{}", python::examples_code(calls)));
    Scene::new(code, move |_, _| answer.clone())
}

fn only_sample(scene: &Scene, flags: &str) -> Sample {
    let mut samples = scene.run("out", &format!("--writer openai --review off {flags}"));
    samples.pop().unwrap_or_else(|| panic!("{:?}", read_rejections(&scene.path().join("out"))))
}

#[test]
fn only_a_list_for_star_args_is_spread() {
    let decorated = "def traced(function):\n    def wrapper(*args, **kwargs):\n        return function(*args, **kwargs)\n    \
                     return wrapper\n\n@traced\ndef shifted(args):\n    return [n * 3 + 1 for n in args if n > 2]\n";
    let sample = only_sample(&writing(decorated, "", "args=[N, 7]"), "");
    assert!(sample.examples.iter().all(|example| example.input.starts_with("args=[")), "{sample:?}");
    assert_eq!(Server::start(&[]).verify(&json!(sample))["reward"], 1.0);

    let unread = "def fee(x, *args):\n    return x - 9 if x > 9 else x * 3 + 1\n";
    assert_eq!(writing(unread, "", "x=N, args=[]").run("out", "--writer openai --review off"), []);
    let sample = only_sample(&writing(unread, "", "x=N"), "");
    assert_eq!(Server::start(&[]).verify(&json!(sample))["reward"], 1.0);
}

#[test]
fn the_reference_profile_passes_every_key_as_a_keyword() {
    let scene = writing("def total(first, *rest):\n    return first + sum(rest)\n", "", "first=N, rest=[1, 2]");
    assert_eq!(scene.run("out", "--profile reference"), []);

    let rejection = read_rejections(&scene.path().join("out")).expect("rejections").remove(0);
    assert!(rejection.detail.contains("unexpected keyword argument 'rest'"), "{rejection:?}");
}

#[test]
fn inputs_may_import_a_module_under_a_name_that_the_program_uses() {
    let code = "from datetime import datetime\n\ndef age(day):\n    \
                return (datetime(2024, 3, 1).date() - day).days // 7 + day.month\n";
    let sample =
        only_sample(&writing(code, "import datetime\n", "day=datetime.date(2023, N % 12 + 1, N)"), "--mutants 0");
    assert_eq!(Server::start(&[]).verify(&json!(sample))["reward"], 1.0, "{sample:?}");
}

#[test]
fn a_sample_whose_own_answer_fails_is_rejected() {
    // Without its annotations, this function has other results.
    let code = "def weigh(x: int):\n    return x * 3 - len(weigh.__annotations__) if x > 4 else -x\n";
    let scene = writing(code, "", "x=N");
    let flags = "--writer openai --review off --mutants 0";
    assert_eq!(scene.run("whole", flags).len(), 1);

    assert_eq!(scene.run("bare", &format!("{flags} --answer bare")), []);
    let rejection = read_rejections(&scene.path().join("bare")).expect("rejections").remove(0);
    assert_eq!(rejection.reason, Reason::AnswerMismatch, "{rejection:?}");

    expect_exit(0, scene.path(), "assemble bare --out kept --skip-filters answer_mismatch");
    assert_eq!(counts(&scene.path().join("kept"))["samples"], 1);
}

#[test]
fn an_answer_that_is_too_slow_for_a_reward_is_no_mismatch() {
    let code = "def slow(x):\n    if x == 13:\n        while sum(range(10**6)) and time.process_time() < 2.5:\n            pass\n    \
                return x * 3 if x > 4 else -x\n";
    let scene = writing(&format!("import time\n{code}"), "", "x=N");
    let sample = only_sample(
        &scene,
        "--mutants 0 --stability false --timeout 20 --imports time --without-screens reads_outside",
    );
    assert!(sample.examples.iter().any(|example| example.input == "x=13"), "{sample:?}");
}

#[test]
fn a_masked_function_is_still_known_by_its_own_name() {
    let scene = Scene::new(CLEAN, |step, _| match step {
        "review" => review("none\nmask: yes", ""),
        _ => fenced(&CLEAN.replace("spread", "func")),
    });
    let [sample] = &scene.run("out", "--review on")[..] else { panic!("no sample") };
    assert!(sample.traits.masked && !sample.prompt.contains("spread"), "{sample:?}");
    assert!(matches!(&scene.asked("attempt")[..], [asked] if asked.starts_with(&sample.prompt)));

    let shown = command(scene.path(), "show out spread").output().expect("it starts");
    assert!(String::from_utf8_lossy(&shown.stdout).contains("with a masked name"), "{shown:?}");
    scene.run("next", "--review on --exclude out");
    assert_eq!(scene.asked("inputs").len(), 1);

    expect_exit(0, scene.path(), "assemble out --out named --names keep");
    expect_exit(0, scene.path(), "select named out --where masked --out masked");
    assert_eq!(counts(&scene.path().join("masked"))["samples"], 1);
}
