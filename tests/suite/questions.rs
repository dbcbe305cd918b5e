//! Deductions and abductions make a reader follow the code, and cost only what they need.

use std::{collections::BTreeSet, fs, path::Path};

use dataset::output::{read_rejections, read_samples};
use records::{Example, Sample, reason::Reason};
use serde_json::{Value, json};
use testing::script::judged;

use crate::{
    process::{command, counts, expect_exit},
    review::{Scene, fenced},
    serve::Server,
    standing::json,
};

const QUESTIONS: &str = "--writer openai --task deduction,abduction --renderings 3 --names keep";

const FARE: &str = "def fare(zones, riders):
    if zones < 0:
        return -zones - 20
    total = 0
    for rider in range(riders):
        if zones > 3:
            total += zones * 7 + rider
        else:
            total += zones * 4 - rider
    return total
";
const FARE_CALLS: &str = "zones=-6, riders=2; zones=6, riders=4; zones=7, riders=1; zones=3, riders=4; zones=9, riders=3; \
                          zones=8, riders=0";

/// `calls` are separated by semicolons.
fn block_of(calls: &str) -> String {
    fenced(&python::examples_code(calls.split("; ").map(|call| format!("dict({call})"))))
}

fn writing(code: &str, calls: &str) -> Scene {
    let answer = block_of(calls);
    Scene::new(code, move |_, _| answer.clone())
}

fn asked(sample: &Sample) -> &Example {
    &sample.examples[sample.shown[0]]
}

fn inputs_of<'a>(samples: &'a [Sample], task: &str) -> Vec<&'a str> {
    samples.iter().filter(|sample| sample.task == task).map(|sample| asked(sample).input.as_str()).collect()
}

fn reward(server: &Server, sample: &Sample, completion: &str) -> Value {
    server.verify(&json!(Sample { completion: completion.into(), ..sample.clone() }))["reward"].clone()
}

/// All that a command prints.
fn printed(folder: &Path, line: &str) -> String {
    let output = command(folder, line).output().expect("it starts");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

#[test]
fn questions_take_deep_and_different_paths_for_one_request() {
    let scene = writing(FARE, FARE_CALLS);
    let samples = scene.run("out", QUESTIONS);

    let inputs = inputs_of(&samples, "deduction");
    assert_eq!(BTreeSet::from_iter(&inputs[..2]), BTreeSet::from([&"zones=3, riders=4", &"zones=6, riders=4"]));
    assert_eq!(inputs[2..], ["zones=9, riders=3"]);
    // Two lines come before the loop, each round takes three, and two end the call.
    assert_eq!(Vec::from_iter(samples[..3].iter().map(|sample| sample.measures.steps)), [16, 16, 13].map(Some));

    let shown = printed(scene.path(), &format!("show out {}", samples[0].id));
    assert!(shown.contains(": deduction, 16 steps\n") && !shown.contains("held out"), "{shown}");

    assert_eq!(scene.asked("inputs").len(), 1);
    assert!(scene.asked("test").is_empty() && scene.asked("review").is_empty());
    assert!(samples.iter().all(|sample| sample.prompt.contains("</answer>")));
    let report = fs::read_to_string(scene.path().join("out/report.html")).expect("a report");
    assert!(
        report.contains("steps &gt;= 6") && !report.contains("make-test") && !report.contains("No model has reviewed")
    );
}

#[test]
fn a_question_masks_the_names_and_its_function_stays_known() {
    let code = format!("BASE_RATE = 7\n\n{}", FARE.replace("* 7", "* BASE_RATE"));
    let scene = writing(&code, FARE_CALLS);
    let samples = scene.run("out", "--writer openai --review off --task induction,deduction,abduction");
    let [induction, deduction, abduction] = &samples[..] else { panic!("{samples:?}") };
    assert_eq!((induction.function_name.as_str(), induction.traits.masked), ("fare", false));

    let server = Server::start(&[]);
    for question in [deduction, abduction] {
        let shown = format!("{}{}", question.prompt, question.completion);
        assert!(["fare", "zones", "rider", "total", "BASE"].iter().all(|name| !shown.contains(name)), "{shown}");
        assert!(question.traits.masked && question.traits.original_code == Some(induction.code.clone()));
        assert_eq!(question.measures.parameters, ["a", "b"]);
        assert_eq!(reward(&server, question, &question.completion), 1.0);
    }

    expect_exit(0, scene.path(), "select out --out selected");
    let selected = read_samples(&scene.path().join("selected")).expect("samples");
    assert!(selected.iter().map(|sample| &sample.id).eq(samples.iter().map(|sample| &sample.id)), "{selected:?}");

    expect_exit(0, scene.path(), "assemble out --task deduction,abduction --names keep --out named");
    expect_exit(0, scene.path(), "select out named --out merged");
    assert_eq!(counts(&scene.path().join("merged"))["samples"], 5);
    assert!(!printed(scene.path(), "collect out/data/part-00000.parquet").contains("def func"));

    expect_exit(0, scene.path(), "select out --where task=='deduction' --out asked");
    fs::rename(scene.path().join("code.py"), scene.path().join("copy.py")).expect("it exists");
    expect_exit(0, scene.path(), "run copy.py --writer builtin --exclude asked --out again");
    assert_eq!(counts(&scene.path().join("again"))["samples"], 0);
}

#[test]
fn a_function_without_a_good_call_says_why() {
    let numbers = "x=14; x=23; x=35; x=46; x=58; x=67";
    let lists = "x=[9, 4]; x=[8, 3, 5]; x=[3, 17]; x=[21, 6]";
    for (body, calls, flaw) in [
        ("return x % 7 == 0", numbers, "stock value"),
        ("return [x > 30] * 2", numbers, "stock value"),
        ("return max(x) if len(x) < 9 else 0", lists, "first or last item"),
        ("return 'high' if x > 40 else 'low' if x > 20 else 'none'", numbers, "stands in the code"),
        ("return sum(x) if len(x) < 9 else 0", lists, "length, sum or extreme"),
        ("return sorted(x, reverse=True)[::-1]", lists, "sorted, reversed"),
        ("return ' | '.join(map(str, x))", lists, "copied from the arguments"),
        ("return 7 * (x % 2 + 3)", numbers, "many calls share"),
        ("return 100 / x + x / 13", numbers, "needs a calculator"),
        ("import math\n    return round(math.sin(x) * x, 2)", numbers, "needs a calculator"),
        ("import hashlib\n    return hashlib.md5(bytes(x)).hexdigest()[:4] + 'z'", numbers, "hashes"),
        ("return sum(n % 7 for n in range(x * 40))", numbers, "too many steps"),
        (
            "for y in [x]:\n        for z in range(y - 99):\n            x += z\n    return x * 7",
            numbers,
            "innermost loop",
        ),
        (&format!("y = [\n{}]\n    return x * 7", "        0,\n".repeat(120)), numbers, "little of the shown code"),
    ] {
        let scene =
            writing(&format!("def f(x):\n    if x is None:\n        raise ValueError\n    x = x\n    {body}\n"), calls);
        assert_eq!(scene.run("out", &format!("{QUESTIONS} --mutants 0")), [], "{body}");

        let rejection = read_rejections(&scene.path().join("out")).expect("rejections").remove(0);
        assert!(rejection.reason == Reason::NoQuestion && rejection.detail.contains(flaw), "{body}: {rejection:?}");
    }
}

#[test]
fn an_example_in_a_shown_docstring_is_no_question() {
    let code = FARE.replacen('\n', "\n    \"\"\"Six zones cost 174 for four riders.\"\"\"\n", 1);
    let scene = writing(&code, FARE_CALLS);

    let has_example = |samples: Vec<Sample>| samples.iter().any(|sample| asked(sample).input == "zones=6, riders=4");
    assert!(has_example(scene.run("plain", QUESTIONS)));
    assert!(!has_example(scene.run("documented", &format!("{QUESTIONS} --docstrings"))));
}

#[test]
fn the_sandbox_finds_the_lazy_calls_that_win() {
    let texts = "x='Red Fox'; x='the Old_Mill'; x='A  b C'; x='Tea_Time now'";
    for (body, calls) in [
        ("return '-'.join(word for word in x.lower().replace('_', ' ').split() if word != 'the')", texts),
        ("return sum(abs(item) for item in x)", "x=[9, -4]; x=[8, -3, 5]; x=[-3, 17, 2]; x=[21, -6]"),
        ("return sorted(x)[1:]", "x=[9, 4, 6]; x=[8, 3, 5]; x=[3, 17, 2]; x=[21, 6, 30]"),
        ("return [x - 7, x, x + 7]", "x=14; x=23; x=35; x=46"),
        (
            "return sum(row['price'] * row['count'] for row in x)",
            "x=[{'price': 4, 'count': 3}]; x=[{'price': 9, 'count': 2}]; x=[{'price': 5, 'count': 7}]",
        ),
        ("return int(x.strip('#')), x.endswith('#')", "x='#905'; x='##47'; x='#0612'; x='#88'"),
        ("return x.count('z')", "x='zazzzz'; x='bzzzzzzz'; x='zzzzqzzzz'; x='azzzz'"),
        (
            "return x[0][0] + x[1][1] - x[0][1] if x[1][0] > 9 else 0",
            "x=[(19, 3), (12, 9)]; x=[(8, 3), (15, 12)]; x=[(7, 1), (11, 30)]",
        ),
        // The first lazy calls hang, in Python and in C.
        ("while x in (0, 1): pass\n    return x * x if x != 2 else 9 ** 9 ** 9", "x=-3; x=-5; x=-10; x=-100"),
    ] {
        let scene = writing(&format!("def f(x):\n    x = x\n    x = x\n    {body}\n"), calls);
        let samples = scene.run("out", &format!("{QUESTIONS} --mutants 0"));
        assert!(!inputs_of(&samples, "deduction").is_empty(), "{body}");
        assert_eq!(inputs_of(&samples, "abduction"), [""; 0], "{body}");
    }

    // The option is in no call, and the value 0 for it gives the argument back.
    let code = "def f(x, shift=3):\n    x = x\n    x = x\n    return [item * (shift + 1) - shift for item in x]\n";
    let samples = writing(code, "x=[9, 4]; x=[8, 3, 5]; x=[3, 17]").run("out", &format!("{QUESTIONS} --mutants 0"));
    assert!(!inputs_of(&samples, "deduction").is_empty() && inputs_of(&samples, "abduction").is_empty());

    let scene = writing(
        "def f(x):\n    while x in (0, 1): pass\n    return x * x + 4 if x != 2 else 9 ** 9 ** 9\n",
        "x=13; x=15; x=17",
    );
    assert_eq!(inputs_of(&scene.run("out", &format!("{QUESTIONS} --mutants 0")), "abduction").len(), 3);
}

#[test]
fn calls_and_results_may_hold_objects() {
    let code = "from dataclasses import dataclass\nfrom datetime import date\nfrom enum import Enum\n\n\
                class Size(Enum):\n    SMALL = 'a'\n    LARGE = 'b'\n\n\
                @dataclass\nclass Box:\n    weight: int\n    size: Size\n    due: date\n\n\
                def merge(boxes):\n    weight = 5\n    for box in boxes:\n        weight += box.weight * 2\n    \
                return Box(weight, Size.LARGE if weight > 30 else Size.SMALL, max(box.due for box in boxes))\n";
    let call =
        |weight| format!("boxes=[Box({weight}, Size.SMALL, date(2024, 5, 7)), Box(4, Size.LARGE, date(2024, 3, 1))]");
    let samples = writing(code, &[3, 8, 20].map(call).join("; ")).run("out", QUESTIONS);
    assert_eq!(samples.len(), 6);

    let server = Server::start(&[]);
    let light = |task: &str| {
        let is_light = |sample: &&Sample| sample.task == task && asked(sample).input.contains("Box(3,");
        samples.iter().find(is_light).expect("a sample")
    };
    for (task, answer, expected) in [
        ("deduction", "Box(19, Size.SMALL, date(2024, 5, 7))", 1.0),
        ("deduction", "Box(weight=19, size=<Size.SMALL: 'a'>, due=date(2024, 5, 7))", 1.0),
        ("deduction", "Box(19, Size.SMALL, date(2024, 5, 7))\nIt is a `Box`.", 1.0),
        ("deduction", "Box(19, Size.LARGE, date(2024, 5, 7))", 0.0),
        ("deduction", &format!("merge({})", call(3)), 0.0),
        ("abduction", "The argument is `boxes=[Box(7, Size.SMALL, date(2024, 5, 7))]`.", 1.0),
        ("abduction", "merge([Box(6, Size.SMALL, date(2024, 5, 7))])", 0.0),
    ] {
        assert_eq!(reward(&server, light(task), answer), expected, "{answer}");
    }
    assert!(samples.iter().all(|sample| reward(&server, sample, &sample.completion) == 1.0));
}

#[test]
fn a_class_cannot_work_a_deduction_out() {
    let code = "from dataclasses import dataclass\n\n@dataclass\nclass Bill:\n    zones: int\n    total: int = 0\n    \
                def __post_init__(self):\n        self.total = self.zones * 40\n    def __iter__(self):\n        \
                yield self.total\n";
    let server = Server::start(&[]);
    for (output, answer, expected) in [
        ("Bill(zones=2, total=80)", "Bill(2, 80)", 1.0),
        ("Bill(zones=2, total=80)", "Bill(zones=2)", 0.0),
        ("Bill(zones=2, total=80)", "Bill(zones=2, total=-999)", 0.0),
        ("[80]", "list(Bill(2))", 0.0),
        ("defaultdict(<class 'int'>, {1: 6})", "defaultdict(int, {1: 6})", 1.0),
    ] {
        let examples = json!([{ "input": "x=1", "output": output }]);
        let sample = json!({ "task": "deduction", "function_name": "f", "code": code, "examples": examples, "shown": [0], "completion": answer });
        assert_eq!(server.verify(&sample)["reward"], expected, "{answer}");
    }
}

#[test]
fn a_repr_that_does_not_build_its_object_gives_no_deduction() {
    let code = "class Pair:\n    def __init__(self, both):\n        self.both = both\n    def __repr__(self):\n        \
                return f'Pair{self.both}'\n\ndef split(x):\n    rest = x % 7\n    whole = x // 7\n    return Pair((whole, rest))\n";
    let samples = writing(code, "x=24; x=39; x=47; x=61").run("out", QUESTIONS);
    assert!(inputs_of(&samples, "deduction").is_empty() && inputs_of(&samples, "abduction").len() == 3, "{samples:?}");
}

#[test]
fn a_function_that_only_fails_as_an_induction_gives_the_other_tasks() {
    let all_tasks = "--writer openai --review on --task induction,deduction,abduction";
    let tasks_of = |samples: &[Sample]| Vec::from_iter(samples.iter().map(|sample| sample.task.clone()));
    let judged_as = |fault: &'static str| {
        Scene::new(FARE, move |step, _| if step == "inputs" { block_of(FARE_CALLS) } else { judged(fault, "none") })
    };

    let scene = judged_as("buggy");
    let samples = scene.run("out", all_tasks);
    assert_eq!(tasks_of(&samples), ["deduction", "abduction"]);
    assert!(samples.iter().all(|sample| sample.traits.verdict == Some(Reason::Buggy)), "{samples:?}");

    // The questions do not hide from `compare` that the reviewers disagree.
    let lenient = judged_as("");
    assert_eq!(tasks_of(&lenient.run("out", all_tasks)), ["induction", "deduction", "abduction"]);
    let line = format!("compare out {} --json", lenient.path().join("out").display());
    let compared = command(scene.path(), &line).output().expect("it starts").stdout;
    let compared: Value = serde_json::from_slice(&compared).expect("JSON");
    assert_eq!(compared["agreement"]["only_second_accepts"], 1, "{compared:#}");
    assert_eq!(compared["differences"][0]["first"]["reason"], "buggy");
    assert_eq!(compared["further_tasks"][0]["both_accept"], 1);
}

#[test]
fn a_long_context_costs_only_the_induction() {
    let code = format!("{FARE}\ndef return_fare(zones, riders):\n    return fare(zones, riders) * 2 - 5\n");
    let scene = writing(&code, FARE_CALLS);
    let tasks_of_wrapper = |samples: Vec<Sample>| {
        Vec::from_iter(
            samples.into_iter().filter(|sample| sample.function_name == "return_fare").map(|sample| sample.task),
        )
    };

    scene.run("plain", "--writer openai --review off");
    assert_eq!(counts(&scene.path().join("plain"))["rejected_by_reason"]["context_too_long"], 1);
    let samples =
        scene.run("all", "--writer openai --review off --task induction,deduction --min-mutation-score 0 --names keep");
    assert_eq!(tasks_of_wrapper(samples), ["deduction"]);
}

#[test]
fn a_model_writes_the_inputs_of_a_wrapper_whose_helper_is_shown() {
    let scene = writing(&format!("{FARE}\ndef price(zones, riders):\n    return fare(zones, riders)\n"), FARE_CALLS);
    let samples = scene.run("out", "--task deduction --names keep");

    let of_wrapper = samples.iter().find(|sample| sample.function_name == "price").expect("a question");
    assert_eq!(of_wrapper.provenance["prompt"], "write-inputs-questions");
}

#[test]
fn tools_tell_the_tasks_apart() {
    let code = "def slug(text):\n    words = [word for word in text.lower().split() if word != 'the']\n    return '-'.join(words)\n";
    let scene = writing(code, "text='Red Fox'; text='the Old Mill'; text='A  b C'; text='Tea Time now'");
    let folder = scene.path();
    scene.run("run", "--writer openai --review off --task deduction");

    // Without the sandbox's check, an echo wins the abduction.
    let said = expect_exit(2, folder, "assemble run --task deduction,abduction --out out");
    assert!(said.contains("case2code run CORPUS --task deduction,abduction --out out"), "{said}");
    assert!(!folder.join("out").exists());
    let said = expect_exit(2, folder, "assemble code.py --task abduction");
    assert!(said.contains("case2code run CORPUS --task abduction"), "{said}");
    let said = printed(folder, "assemble run --task deduction,abduction --skip-filters no_question --out out");
    assert!(said.contains("No sandbox has tried lazy calls on 1 abductions"), "{said}");
    let samples = read_samples(&folder.join("out")).expect("samples");
    assert_eq!(samples[1].provenance["unchecked"], "lazy calls");

    let answers = [(&samples[0], samples[0].completion.as_str()), (&samples[1], "I do not know.")];
    let lines = answers.map(|(sample, answer)| format!("{}\n", json!({ "id": sample.id, "completion": answer })));
    fs::write(folder.join("answers.jsonl"), lines.concat()).expect("a file");
    let said = printed(folder, "eval --data out --completions answers.jsonl --out eval");
    assert!(said.contains("abduction   0.0%") && said.contains("best lazy answer: 100.0%"), "{said}");
    expect_exit(0, folder, "solve out --completions answers.jsonl --out solved");

    let of_eval = json(&folder.join("eval/summary.json"));
    let of_solve = json(&folder.join("solved/run.json"));
    for by_task in [&of_eval["result"]["by_task"], &of_solve["counts"]["result"]["by_task"]] {
        let scores = |task: &str| json!([by_task[task]["scored"]["score"], by_task[task]["lazy"]]);
        assert_eq!([scores("deduction"), scores("abduction")], [json!([1.0, 0.0]), json!([0.0, 1.0])]);
    }

    expect_exit(0, folder, "select out --max-per-behaviour 1 --out selected");
    assert_eq!(counts(&folder.join("selected"))["samples"], 2);
}

#[test]
fn the_estimate_follows_the_tasks() {
    let scene = writing(
        &(0..20)
            .map(|rate| FARE.replace("fare", &format!("fare_{rate}")).replace('7', &format!("7{rate}")))
            .collect::<String>(),
        "",
    );
    let estimate = |flags: &str| {
        let said = printed(scene.path(), &scene.line("out", &format!("--dry-run --without-screens duplicate {flags}")));
        ["calls", "samples"].map(|name| {
            let line = said.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix("  ")).expect("a figure");
            line.split_whitespace().next().and_then(|number| number.parse::<u32>().ok()).expect("a number")
        })
    };

    let [calls, samples] = estimate(QUESTIONS);
    let [calls_of_inductions, inductions] = estimate("--writer openai");
    assert!(calls == 20 && calls_of_inductions > 40 && samples > 3 * inductions, "{samples} {inductions}");
}
