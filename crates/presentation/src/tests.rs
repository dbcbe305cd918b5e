use super::*;

#[test]
fn a_tidy_program_reads_as_people_write_it() {
    let program = "from __future__ import annotations\nX = '''a\n\n\nb'''\nimport os, re as _re\ndef f(a: Node = 1, b: int = 2) -> 'Tree':\n\n    a += 1\n\n\n    return _re.escape(X)\n";
    let expected =
        "import re\n\nX = '''a\n\n\nb'''\n\n\ndef f(a=1, b: int = 2):\n    a += 1\n\n    return re.escape(X)\n";
    assert_eq!(tidy(program), expected);
    for same in [expected, "def (", "", "import re as _re\n\n\ndef f(re):\n    return _re.escape(re)\n"] {
        assert_eq!(tidy(same), same);
    }
}

#[test]
fn a_model_adds_no_annotations() {
    let original = "def f(a, b: List[int], c=1):\n    return a\n";
    let written = "class P:\n    x: int\n\ndef g(a: int) -> int:\n    return a\n\n\
                   def f(a: str, b: list[int], c: int = 1) -> float:\n    return g(a)\n";
    let expected = "class P:\n    x: int\n\ndef g(a):\n    return a\n\ndef f(a, b: list[int], c=1):\n    return g(a)\n";
    assert_eq!(annotations::without_added(written, original), expected);
    assert_eq!(annotations::without_added(written, written), written);
}

#[test]
fn tables_and_the_names_of_the_signature_are_given() {
    let program = "import re\nfrom typing import Any\nN = 7\ndef g(a):\n    return a\ndef f(a: Any):\n    weights = (7, 3, 1)\n    return re, g(a), zip(a, weights), N\nf.x = 1\n";
    let found = given(program, "f", &["'g'"], false);
    assert_eq!(found.source, "from typing import Any\n\nN = 7\nweights = (7, 3, 1)\n");
    let statements = found.bytes.iter().map(|bytes| &program[bytes.start as usize..bytes.end as usize]);
    assert_eq!(statements.collect::<Vec<_>>(), ["N = 7", "weights = (7, 3, 1)"]);
    assert!(given(program, "f", &["g(1)"], false).source.contains("def g"));
    assert_eq!(given("import re\ndef f(a):\n    return re\n", "f", &[], true), Given::default());
}

#[test]
fn examples_get_ordinary_imports() {
    let mut sources = ["__import__('types').SimpleNamespace(a=__import__('datetime').date.min)".to_owned()];
    let imports = readable_imports("from datetime import datetime\n", &mut sources);
    assert_eq!(sources, ["SimpleNamespace(a=date.min)"]);
    assert_eq!(with_imports("", &imports), "from datetime import date\nfrom types import SimpleNamespace\n");
}

#[test]
fn a_given_pattern_must_leave_something_to_work_out() {
    let is_trivial = |pattern: &str, result: &str| {
        let body = format!("    found = P.search(text.strip())\n    return {result} if found else None\n");
        triviality(&format!("import re\nP = re.compile('{pattern}')\ndef f(text):\n{body}"), "f").is_some()
    };
    let long = "(?:after|within) ([0-9]+) ?h(?:ours)? ([0-9]+)";
    assert!(is_trivial(long, "int(found.group(1))"));
    assert!(!is_trivial(long, "int(found[1]) * 60 + int(found[2])"));
    assert!(!is_trivial("([0-9]+)h", "int(found.group(1))"));
}

#[test]
fn getters_and_wrappers_are_trivial() {
    let is_trivial = |result: &str| triviality(&format!("def f(a, b):\n    return {result}\n"), "f").is_some();
    for result in ["a.b[0]", "a == b", "a.b is None", "None is not a.b", "[a, b]", "bool(P.match(a))", "a.splitlines()"]
    {
        assert!(is_trivial(result), "{result}");
    }
    for result in
        ["a % 2 == 0", "a[::-1]", "re.sub('x+', '', a)", "'<{}>'.format(a)", "a.strip().lstrip('0')", "a.title()"]
    {
        assert!(!is_trivial(result), "{result}");
    }
}

#[test]
fn messages_and_patterns_are_no_constants() {
    let program = "def f(a, b):\n    'Doc.'\n    assert a > -3, 'low'\n    return re.match('x', f'<{a}')\n";
    let found: Vec<_> =
        constants(program).iter().map(|constant| format!("{}: {}", constant.offset, constant.value.source())).collect();
    assert_eq!(found, ["39: -3", "76: '<'"]);
    assert_eq!(unused_parameters(program, "f"), ["b"]);
}

#[test]
fn signatures_become_one_line() {
    for (program, text, allows_positional) in [
        ("def f(a, b=2 * 3):\n    return a\n", "def f(a, b=2 * 3):", true),
        (
            "def f(\n    a,  # first\n    b: dict[str, int] = {'x:': 2},\n) -> int:\n    pass",
            "def f(a, b: dict[str, int] = {'x:': 2}) -> int:",
            true,
        ),
        ("def f(a, *, b=lambda x: x): return a", "def f(a, *, b=lambda x: x):", false),
        ("@g\ndef f(a):\n    return \"\"\"\ndef f(b):\"\"\"\n", "def f(a):", false),
        (
            "W=20  # wide\nP: tuple = 1, 2\nT = g()\ndef f(a=W, b: tuple = P, c=T, d='=W,'): pass",
            "def f(a=20, b: tuple = (1, 2), c=T, d='=W,'):",
            true,
        ),
    ] {
        assert_eq!(signature(program, "f"), Some(Signature { text: text.into(), allows_positional }));
    }
    assert_eq!(signature("def f(a", "f"), None);
}

#[test]
fn comments_and_local_variables_reveal_nothing() {
    let source = "LOW = -0x20  # secret\ndef g(text):\n    'Secret.'\n    secret = text.split('and')\n";
    assert_eq!(vocabulary(source), "LOW -32 g text split 'and' ");
}

#[test]
fn nothing_hides_the_name_of_a_given_literal() {
    let table = "sizes = [7, 3, 1, 9, 5]";
    for (parameters, other, name) in [
        ("a", "pass", "sizes"),
        ("a, sizes=None", "pass", "SIZES"),
        ("a, *sizes, SIZES=1", "pass", "SIZES_2"),
        ("a", "sizes = a", "SIZES"),
        ("a", "for sizes in a: pass", "SIZES"),
        ("a", "a = [sizes for sizes in a]", "SIZES"),
        ("a", "import math as sizes", "SIZES"),
    ] {
        let program = format!("def f({parameters}):\n    {table}\n    {other}\n    return sizes\n");
        assert_eq!(given(&program, "f", &[], false).source, format!("{name} = [7, 3, 1, 9, 5]\n"), "{program}");
    }
    assert_eq!(
        given("def f(TABLE):\n    return [7, 3, 1, 9, 5][TABLE]\n", "f", &[], false).source,
        "TABLE_2 = [7, 3, 1, 9, 5]\n"
    );
}

#[test]
fn a_hidden_global_gets_another_name() {
    for (program, new) in [
        ("X = [1]\ndef f(a, t=X):\n    return t\n", "T"),
        ("X = [1]\ndef g(a):\n    return X[a]\ndef f(a):\n    t = g(a)\n    return t\n", "T"),
        ("def X(a):\n    return X(a)\ndef g(a):\n    return X(a)\ndef f(t):\n    return g(t)\n", "t_2"),
        ("X = [1]\ndef g():\n    return dict(t=X)\ndef f(t):\n    return g()\n", "t"),
        ("X = [1]\ndef f(a):\n    return [t for t in a] + X\n", "t"),
    ] {
        let hidden = program.replace('X', "t");
        assert_eq!(unshadowed(&hidden, "f", &[]), program.replace('X', new));
        assert_eq!(unshadowed(&hidden, "f", &["t[0]"]), hidden);
    }
}

#[test]
fn the_name_of_a_variable_decides_nothing() {
    for name in ["weights", "log", "id", "other"] {
        let of = |body: &str| format!("def f(a):\n    {}\n", body.replace('X', name));
        assert_eq!(given(&of("X = [7, 3, 1]\n    return X + a"), "f", &[], false).source, "");
        assert_ne!(given(&of("X = [7, 3, 1]\n    return a * X[a % 3]"), "f", &[], false).source, "");
        assert_eq!(constants(&of("X = set()\n    X.add(77)\n    return X")).len(), 1);
        assert_eq!(constants(&of("X = getLogger()\n    X.info('hello')\n    return a")), []);
        assert_eq!(interpreter_detail(&of("X = abs\n    return X(a)")), None);
    }
    assert_eq!(interpreter_detail("def f(a):\n    return id(a)\n").as_deref(), Some("id(a)"));
}

#[test]
fn a_text_is_no_stand_in() {
    assert!(has_stand_in("[types.SimpleNamespace(a=1)]") && has_stand_in("lambda  *rest: 1"));
    assert!(!has_stand_in("Path('SimpleNamespace(')") && !has_stand_in("lambda a: 1"));
}

#[test]
fn imports_are_found_in_prose_and_over_several_lines() {
    let answer =
        "from here on:\n```python\nfrom datetime import (\n    date,\n    time,\n)\nimport socket\nimport re  # a; b";
    assert_eq!(
        readable::allowed_imports_in(answer, &python::AllowedImports::default()),
        "import re\nfrom datetime import date, time\n"
    );
}
