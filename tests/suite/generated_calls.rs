//! Which calls of a generator a sample gets, and what its reviewer sees.

use records::Sample;

use crate::review::{Scene, fenced};

fn reviewed(code: &str, examples: &'static str, generators: &'static str) -> (Scene, Sample) {
    let scene = Scene::new(code, move |step, _| match step {
        "inputs" => fenced(&format!("examples = {examples}\n")),
        "review" => format!("verdict: keep\ndrop: none\n{}", fenced(generators)),
        _ => "verdict: keep\ndrop: none".into(),
    });
    let sample = scene.run("out", "--review on --writer openai").remove(0);
    assert!(sample.traits.generator.is_some());
    assert_eq!(scene.asked("better_generator"), [""; 0]);
    (scene, sample)
}

#[test]
fn slow_calls_are_dropped_by_their_steps() {
    let code = "def ways(n, base):\n    return base if n < 2 else ways(n - 1, base) + 2 * ways(n - 2, base)\n";
    let generators = "def generate(rng):
    return dict(n=rng.randint(0, 8), base=rng.randint(1, 30))
def generate_wide(rng):
    return dict(n=rng.randint(9, 45), base=rng.randint(1, 900))
";
    let (_, sample) = reviewed(code, "[dict(n=n, base=n + 2) for n in range(7)]", generators);
    let sizes = sample.examples.iter().filter_map(|call| call.input[2..].split(',').next()?.parse::<u32>().ok());
    assert!(matches!(sizes.max(), Some(12..=18)), "{sample:?}");
}

#[test]
fn a_slow_written_call_never_runs_to_its_end() {
    let code = "def ways(n, base):\n    return base if n < 2 else ways(n - 1, base) + 2 * ways(n - 2, base)\n";
    let generator = "def generate(rng):\n    return dict(n=rng.randint(0, 12), base=rng.randint(1, 90))\n";
    let examples = "[dict(n=0, base=2), dict(n=2, base=3), dict(n=3, base=4), dict(n=9, base=1), dict(n=22, base=1)]";
    let request = reviewed(code, examples, generator).0.asked("review").remove(0);
    assert!(request.contains("341") && !request.contains("2796203"), "{request}");
}

#[test]
fn a_prompt_shows_few_calls_that_return_their_only_item() {
    let code =
        "def blend(xs):\n    total = xs[0]\n    for x in xs[1:]:\n        total = 2 * total + x\n    return total\n";
    let generator = "def generate(rng):
    return dict(xs=[rng.randint(1, 900) for _ in range(max(1, rng.randint(-12, 9)))])
";
    let (_, sample) = reviewed(code, "[dict(xs=[n]) for n in range(3, 9)] + [dict(xs=[4, 5])]", generator);
    let with_one_item = sample.shown.iter().filter(|at| !sample.examples[**at].input.contains(','));
    assert!(with_one_item.count() <= 2, "{}", sample.prompt);
}

#[test]
fn a_generator_may_draw_nan_and_the_reviewer_hears_of_long_calls() {
    let code = "def filled(xs):
    known = [x for x in xs if x == x]
    'Gaps get the least value.'
    return [x + 1 if x == x else min(known, default=0.0) for x in xs]
";
    let generator = "def generate(rng):
    return dict(xs=[rng.choice([float('nan'), rng.randint(1, 90) / 2]) for _ in range(rng.randint(1, 7))])
";
    let (scene, sample) = reviewed(code, "[dict(xs=[1.5] * n) for n in (1, 2, 3, 4, 300)]", generator);
    assert!(sample.prompt.contains("float('nan')"), "{}", sample.prompt);
    let request = scene.asked("review").remove(0);
    assert!(request.contains("… (1500 characters)") && !request.contains("    pass"), "{request}");
}
