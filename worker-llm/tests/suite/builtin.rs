//! Writes inputs for the function in each folder of `tests/builtin`, and calls the function with them in Python.
//!
//! The file `minimum` in a folder says for how many inputs the function must return, and how many different results
//! there must be. Without this file, the numbers are `6 2`.

use std::{
    collections::BTreeSet,
    fs,
    io::Write,
    path::Path,
    process::{Command, Stdio},
};

use records::{Function, GeneratedInputs, reason::Reason};
use worker_llm::builtin;

/// Prints one line for each input: the `repr` of the result, or `raised` after an exception or a second of CPU time.
const CALL_WITH_INPUTS: &str = "
import sys, signal
program, examples = sys.stdin.read().split('\\0')
scope = {}
exec(program, scope)
exec(examples, scope)
for entry in scope['examples']:
    signal.setitimer(signal.ITIMER_VIRTUAL, 1)
    try:
        print(repr(scope['f'](**entry)))
    except Exception:
        print('raised')
";

fn function(id: &str, code: &str) -> Function {
    let meta = serde_json::Map::new();
    Function {
        id: id.into(),
        name: "f".into(),
        parameters: vec![],
        code: code.into(),
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta,
    }
}

fn write(function: &Function, seed: u64) -> GeneratedInputs {
    match builtin::write(function, seed).into_result() {
        Ok(inputs) => inputs,
        Err(rejection) => panic!("{}: {}", function.id, rejection.detail),
    }
}

#[test]
fn most_inputs_return_and_the_results_differ() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/builtin");
    let (mut cases, mut failures) = (0, Vec::new());
    for case in fs::read_dir(folder).expect("the folder of cases is part of the repository") {
        let path = case.expect("a readable folder").path();
        let code = fs::read_to_string(path.join("function.py")).expect("each case has a function.py");
        // The inputs depend on the function's id, so it must not contain the path of the repository.
        let id = path.file_name().expect("a case has a name").to_string_lossy();
        let inputs = write(&function(&id, &code), 7);
        let mut python = Command::new("python3")
            .args(["-c", CALL_WITH_INPUTS])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the tests need python3 on the PATH");
        let mut stdin = python.stdin.take().expect("stdin is piped");
        write!(stdin, "{code}\0{}", inputs.examples).expect("Python reads its input");
        drop(stdin);
        let output = python.wait_with_output().expect("Python ends");
        let output = String::from_utf8_lossy(&output.stdout).into_owned();
        let returned: Vec<&str> = output.lines().filter(|line| *line != "raised").collect();
        let distinct: BTreeSet<&str> = returned.iter().copied().collect();
        let minimum = fs::read_to_string(path.join("minimum")).unwrap_or_else(|_| "6 2".into());
        let minimum: Vec<usize> = minimum.split_whitespace().filter_map(|number| number.parse().ok()).collect();
        assert_eq!(minimum.len(), 2, "{}: `minimum` has two numbers", path.display());
        if returned.len() < minimum[0] || distinct.len() < minimum[1] {
            failures.push(format!(
                "{}: the function returns for {} inputs, with {} different results\n{}\n{output}",
                path.display(),
                returned.len(),
                distinct.len(),
                inputs.examples
            ));
        }
        cases += 1;
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(cases >= 29, "only {cases} cases were found");
}

#[test]
fn inputs_depend_only_on_the_seed_and_the_function() {
    let one = function("a", "def f(x, y):\n    return x - y\n");
    let other = function("b", &one.code);
    assert_eq!(write(&one, 1), write(&one, 1));
    assert_ne!(write(&one, 1).examples, write(&one, 2).examples);
    assert_ne!(write(&one, 1).examples, write(&other, 1).examples);
    assert_eq!(write(&one, 1).examples.matches("dict(").count(), 20);
}

#[test]
fn the_calls_in_the_docstring_come_first() {
    let code = "def f(a, b=1):\n    '''\n    >>> f('x-1', b=[2])\n    >>> f(unknown)\n    >>> n = (\n    ... 7)\n    >>> print(f(n))\n    '''\n    return a\n";
    let mut function = Function { parameters: vec!["a".into(), "b".into()], ..function("x", code) };
    function.calls = inputs::calls::doctest_calls(&function);
    let examples = write(&function, 0).examples;
    assert!(examples.starts_with("examples = [\n    dict(a='x-1', b=[2]),\n    dict(a=7),\n"), "{examples}");
}

#[test]
fn only_programs_that_import_numpy_get_arrays() {
    let code = "def f(x):\n    return x[:, 0].mean()\n";
    assert!(write(&function("x", &format!("import numpy as np\n{code}")), 0).examples.contains("x=np.array([["));
    assert!(!write(&function("x", code), 0).examples.contains("np."));
}

#[test]
fn data_frames_have_the_columns_that_the_function_names() {
    let code = "import pandas\ndef f(df):\n    return df[df.price > 3].groupby('shop')['sold'].sum()\n";
    let examples = write(&function("x", code), 0).examples;
    let first = examples.lines().nth(1).expect("an input");
    assert!(
        ["pandas.DataFrame({", "'price': [", "'shop': [", "'sold': ["].iter().all(|it| first.contains(it)),
        "{first}"
    );
}

#[test]
fn rejections_say_why() {
    let cases = [
        ("def f(x, /):\n    return x + 1\n", "no parameter"),
        ("def f(**options):\n    return options\n", "no parameter"),
        ("def f(a:\n", "cannot be analysed"),
        ("def g(a):\n    return a\n", "no function `f`"),
    ];
    for (code, word) in cases {
        match builtin::write(&function("x", code), 0).into_result() {
            Err(rejection) => {
                assert_eq!(rejection.reason, Reason::NoInputsInferred);
                assert!(rejection.detail.contains(word), "{code}: {}", rejection.detail);
            }
            Ok(inputs) => panic!("{code}: {}", inputs.examples),
        }
    }
}
