//! What the strict profile promises about samples, from raw code to rewards.

use std::{path::Path, process::Command};

use dataset::output::{read_rejections, read_samples};
use records::{Origin, reason::Reason};

use crate::process::{repository, succeed};

const MODULE: &str = r#"
from math import floor, sqrt, tau
import hashlib

def check_digit(number):
    """
    >>> check_digit('40719362')
    >>> check_digit('88120457')
    """
    weights = (3, 7, 1, 9, 5, 2, 8, 4)
    return sum(w * int(n) for w, n in zip(weights, number)) % 11

def root(n):
    return floor(sqrt(n)) + 1

def lines(s):
    return [len(line) for line in s.splitlines()]

def quarter(date):
    return (date.month - 1) // 3 + 1

def getter(pair):
    return pair[0]

def label(node):
    return node.kind.upper() + ':' + node.name

def salted(word):
    return hashlib.sha1((word + ' pepper').encode()).hexdigest()

def digest(word):
    return hashlib.md5(word.strip().encode()).hexdigest()[:8]

def is_admin(name):
    return name == 'root' or name == 'admin'

def slow(n):
    """
    >>> slow(6000), slow(7000), slow(8000), slow(9000), slow(9500)
    """
    return sum(i % 7 for i in range(n))
"#;

fn run(input: &Path, out: &Path, flags: &[&str]) {
    let [input, out] = [input, out].map(|path| path.to_str().expect("a plain path"));
    let fixed = ["run", input, "--out", out, "--writer", "builtin", "--format", "jsonl"];
    succeed(&[&fixed[..], flags].concat());
}

#[test]
fn samples_are_mended_or_rejected_with_the_reason() {
    let folder = tempfile::tempdir().expect("a folder");
    let [input, out, more] = ["module.py", "out", "more"].map(|name| folder.path().join(name));
    std::fs::write(&input, MODULE).expect("a file");
    run(&input, &out, &[]);
    let rejections = read_rejections(&out).expect("rejections");
    let reasons: Vec<_> =
        rejections.iter().map(|it| (it.record["name"].as_str().unwrap_or_default(), it.reason)).collect();
    let expected = [
        ("getter", Reason::Trivial),
        ("label", Reason::GuessedInputs),
        ("salted", Reason::NotInferable),
        ("digest", Reason::NotInferable),
        ("is_admin", Reason::GuessedInputs),
        ("slow", Reason::Unmeasured),
    ];
    assert_eq!(reasons, expected);
    let [check_digit, root, lines, quarter] = &read_samples(&out).expect("samples")[..] else { panic!("four samples") };
    assert!(
        check_digit.given.contains("(3, 7, 1, 9, 5, 2, 8, 4)") && check_digit.prompt.contains(check_digit.given.trim())
    );
    assert_eq!(check_digit.examples[0].origin, Some(Origin::Doctest));
    assert!(root.completion.contains("from math import floor, sqrt\n\n\ndef root"), "{}", root.completion);
    assert!(lines.prompt.contains("\\n"), "{}", lines.prompt);
    assert!(quarter.given == "import datetime\n" && !quarter.prompt.contains("__import__"), "{}", quarter.prompt);

    run(&input, &more, &["--skip-filters", "trivial"]);
    assert!(read_samples(&more).expect("samples").iter().any(|sample| sample.function_name == "getter"));
}

#[test]
fn the_samples_of_the_examples_have_fair_tests() {
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("out");
    run(&repository().join("examples"), &out, &[]);
    assert!(read_samples(&out).expect("samples").len() > 50);
    let programs = Path::new(env!("CARGO_BIN_EXE_case2code")).parent().expect("a folder");
    let mut benchmark = Command::new(repository().join("bench/samples/fairness"));
    let output = benchmark
        .arg(out)
        .env("CASE2CODE_BIN", programs)
        .env("CASE2CODE_SANDBOX", testing::sandbox())
        .output()
        .expect("Python");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
}
