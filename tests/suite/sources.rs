//! A sample says what the function of its project does, on any machine.

use std::{fs, process::Command};

use dataset::output::read_rejections;
use records::{Rejection, reason::Reason};
use serde_json::{Value, json};

use crate::{
    process::{command, expect_exit, program, repository},
    review::{CLEAN, Scene, fenced, review},
    serve::Server,
};

#[test]
fn generated_modules_are_copied_only_if_python_agrees() {
    let folder = tempfile::tempdir().expect("a folder");
    let count = std::env::var("PROPTEST_CASES").unwrap_or_else(|_| "400".into());

    let mut python = Command::new(testing::python());
    python.arg(repository().join("tests/suite/changing_modules.py"));
    let output = python.arg(program("case2code").get_program()).arg(folder.path()).args([&count, "1"]).output();
    let output = output.expect("Python starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Collects a project. Returns the program of `subject`, or the reason and the detail of its rejection.
fn collect_subject(files: &[(&str, &str)], flags: &str) -> Result<String, String> {
    let folder = tempfile::tempdir().expect("a folder");
    for (name, text) in files {
        let path = folder.path().join("project").join(name);
        fs::create_dir_all(path.parent().expect("a folder")).and_then(|()| fs::write(path, text)).expect("a file");
    }

    let line = format!("collect project --rejected rejected.jsonl {flags}");
    let printed = command(folder.path(), &line).output().expect("it starts").stdout;
    let rejected = fs::read(folder.path().join("rejected.jsonl")).expect("rejections");
    let rows =
        |bytes: &[u8]| Vec::from_iter(serde_json::Deserializer::from_slice(bytes).into_iter::<Value>().flatten());
    let text = |row: &Value, key: &str| row[key].as_str().unwrap_or_default().to_owned();

    if let Some(row) = rows(&printed).iter().find(|row| row["name"] == "subject") {
        return Ok(text(row, "context") + &text(row, "code"));
    }
    let describe =
        |row: &Value| Some(format!("{}: {}", text(row, "reason"), text(row, "detail").split_once("`subject`: ")?.1));
    Err(rows(&rejected).iter().find_map(describe).expect("a rejection"))
}

const READS_TABLE: &str = "def subject(n):\n    size = n * 3 + 1\n    return str(TABLE)[:size]\n";

#[test]
fn a_value_that_may_change_on_import_is_named_with_its_line() {
    for (head, line) in [
        ("TABLE = {}\ndef fill(table):\n    table[1] = 2\nfill(TABLE)\n", 3),
        ("import unknown\nTABLE = [1]\nunknown.use(TABLE)\n", 3),
        ("from collections import defaultdict\nTABLE = defaultdict(int)\nprint(TABLE[4])\n", 3),
        ("TABLE = 1\nglobals()['TABLE'] = 2\n", 2),
        ("TABLE = 1\nexec('TABLE = 2')\n", 2),
        ("class TABLE:\n    count = 0\n    def __init__(self):\n        type(self).count += 1\nTABLE()\n", 4),
    ] {
        let expected = format!("changed_global: line {line} may change `TABLE` on import");
        assert_eq!(collect_subject(&[("main.py", &format!("{head}{READS_TABLE}"))], ""), Err(expected), "{head}");
    }

    for head in [
        "from enum import Enum\nTABLE = {}\nclass Coin(Enum):\n    DIME = 10\n    def __init__(self, cents):\n        TABLE[cents] = 1\n",
        "numbers = iter(range(9))\nFIRST = list(numbers)\nTABLE = list(numbers)\n",
        "def fresh(seen=[]):\n    seen.append(1)\n    return len(seen)\nFIRST = fresh()\nTABLE = fresh()\n",
        "from functools import cache\n@cache\ndef one():\n    return [1]\none().append(2)\nTABLE = one()\n",
    ] {
        let rejection = collect_subject(&[("main.py", &format!("{head}{READS_TABLE}"))], "").expect_err(head);
        assert!(rejection.starts_with("changed_global"), "{head}{rejection}");
    }
    let wrapped = format!("TABLE = 1\n{READS_TABLE}subject = wrap(subject)\n");
    assert!(collect_subject(&[("main.py", &wrapped)], "").is_err_and(|it| it.contains("may change `subject`")));
}

#[test]
fn a_script_that_only_reads_its_tables_keeps_its_functions() {
    let script = format!(
        "import unknown\ndef build():\n    rows = []\n    rows.append([1, 2])\n    return rows\nTABLE = build()\n{READS_TABLE}\
         def ordered(rows):\n    rows = list(rows)\n    rows.sort()\nordered(TABLE)\n\
         def unused():\n    TABLE.clear()\ndef main():\n    lines = []\n    for number, row in enumerate(TABLE):\n        \
         lines.append(f'{{number}} {{sum(row)}}')\n    unknown.show(lines, subject(len(TABLE)))\nmain()\n\
         if __name__ == '__main__':\n    unused()\n"
    );
    assert_eq!(collect_subject(&[("main.py", &script)], "").map(drop), Ok(()));
}

#[test]
fn a_class_constant_that_changes_on_import_becomes_a_parameter() {
    let class =
        "class Taxi:\n    RATES = {1: 2}\n    def subject(self, km):\n        return self.RATES.get(km, 9) * km + 3\n";
    let collect = |tail: &str| collect_subject(&[("main.py", &format!("{class}{tail}"))], "").expect("a function");
    assert!(collect("print(Taxi().subject(1))\n").contains("def subject(km)"));
    let changed = collect("rates = Taxi.RATES\nrates[3] = 4\n");
    assert!(changed.to_lowercase().contains("def subject(rates, km)"), "{changed}");
}

#[test]
fn code_that_can_tell_a_method_or_a_branch_from_its_copy_is_rejected() {
    let method = "class A:\n    def twice(self, n):\n        return 2 * n\n    def subject(self, n):\n        \
                  return n * 3 + 1 if hasattr(self.twice, '__self__') else n\n";
    assert!(collect_subject(&[("main.py", method)], "").is_err_and(|it| it.starts_with("needs_self")));

    let branch = "    def subject(n):\n        return n * 3 + 1\n";
    let branches = format!("import sys\nif sys.version_info < (3,):\n{branch}else:\n{branch}");
    assert!(collect_subject(&[("main.py", &branches)], "").is_err_and(|it| it.contains("another definition")));
}

#[test]
fn a_setting_of_a_library_counts_wherever_it_is_made() {
    let subject = "from decimal import Decimal\ndef subject(n):\n    return str(Decimal(n) / 7 + 1)\n";
    let rejection = |files: &[(&str, &str)]| collect_subject(files, "").err().unwrap_or_default();
    for setting in [
        "import decimal\ndecimal.getcontext().prec = 3\n",
        "from decimal import getcontext\ncontext = getcontext()\ncontext.prec = 3\n",
        "import decimal\ndecimal.setcontext(decimal.Context(prec=3))\n",
    ] {
        assert!(
            rejection(&[("main.py", &format!("{setting}{subject}"))]).contains("may change `decimal`"),
            "{setting}"
        );
        let importer = format!("import config\n{subject}");
        assert!(rejection(&[("main.py", &importer), ("config.py", setting)]).contains("of config.py may"), "{setting}");
        assert_eq!(rejection(&[("main.py", subject), ("config.py", setting)]), "");
    }

    assert!(
        rejection(&[("main.py", &format!("import builtins\nbuiltins.str = repr\n{subject}"))]).contains("builtins.str")
    );
    assert_eq!(rejection(&[("main.py", &format!("import sys\nsys.setrecursionlimit(9999)\n{subject}"))]), "");
}

#[test]
fn the_modules_of_the_project_come_first() {
    let median = "def median(values):\n    return sorted(values)[len(values) // 2]\n";
    let user = "from statistics import median\ndef subject(values):\n    return median(values + [0]) * 2\n";
    assert!(collect_subject(&[("main.py", user), ("statistics.py", median)], "").is_ok_and(|it| it.contains(median)));
    let in_package = [("a/main.py", user), ("a/statistics.py", median), ("a/__init__.py", "")];
    assert!(collect_subject(&in_package, "").is_ok_and(|it| it.contains("from statistics")));

    let rounds = "from helpers import *\ndef subject(n):\n    return round(len(str(n)) / 2) * 3\n";
    let beside = |helpers: &str| collect_subject(&[("main.py", rounds), ("helpers.py", helpers)], "").map(drop);
    assert_eq!(beside(median), Ok(()));
    assert_eq!(beside("len = id\n"), Err("undefined_global: reads len: `from helpers import *` may replace it".into()));
    assert!(beside("from unknown import *\n").is_err());

    let own_round = "def round(x):\n    return int(x + 0.5)\ndef subject(n):\n    return round(n / 2) * 3\n";
    assert!(collect_subject(&[("main.py", own_round)], "--collect closure").is_ok_and(|it| it.contains("def round")));
}

#[test]
fn a_rejection_says_which_name_is_the_trouble() {
    let fares = "from taxes import tax\nRATE = 3\ndef subject(km):\n    return tax(4 + km * RATE)\n";
    let taxes = "RATE = 19\ndef tax(net):\n    return net * RATE // 100\n";
    let expected = "undefined_global: reads tax: `RATE` has different meanings in two files";
    assert_eq!(collect_subject(&[("fares.py", fares), ("taxes.py", taxes)], ""), Err(expected.into()));

    let decorated = |parameters: &str| {
        let source = format!(
            "def absolute(function):\n    def wrapper({parameters}):\n        return abs(function(*values))\n    \
             return wrapper\nvalues = (1,)\n@absolute\ndef subject(x):\n    y = 9 - x\n    return y * y - 4\n"
        );
        collect_subject(&[("main.py", &source)], "").map(drop)
    };
    for parameters in ["*values", "n", "n, **named"] {
        assert_eq!(
            decorated(parameters),
            Err("unwritable_parameter: takes no keywords, because of `@absolute`".into())
        );
    }
    assert_eq!([decorated("x"), decorated("*values, **named")], [Ok(()), Ok(())]);
}

/// Runs a module without a model and without mutants.
fn rejections_of(code: &str) -> Vec<Rejection> {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("code.py"), code).expect("a file");
    expect_exit(0, folder.path(), "run code.py --out out --writer builtin --mutants 0 --without-screens duplicate");
    read_rejections(&folder.path().join("out")).expect("rejections")
}

/// Each case says whether its function is rejected for this reason. `function` writes one from a name and a case.
fn assert_reasons(reason: Reason, cases: &[(&str, bool)], head: &str, function: impl Fn(&str, &str) -> String) {
    let functions = cases.iter().enumerate().map(|(number, (body, _))| function(&format!("f{number}_"), body));
    let rejections = rejections_of(&(head.to_owned() + &String::from_iter(functions)));

    for (number, (body, is_rejected)) in cases.iter().enumerate() {
        let rejection = rejections.iter().find(|rejection| rejection.record["name"] == format!("f{number}_"));
        assert_eq!(rejection.is_some_and(|it| it.reason == reason), *is_rejected, "{body}: {rejection:?}");
    }
}

#[test]
fn a_result_must_not_depend_on_the_order_of_a_set_or_on_the_machine() {
    let cases = [
        ("list(s)", true),
        ("[x * 2 for x in s]", true),
        ("[*s]", true),
        ("f'{s}'", true),
        ("str({'v': [s]})", true),
        ("list(s)[1]", true),
        ("s.pop()", true),
        ("0 if n > 5000 else [n] + [*s]\n    [1].pop()", true),
        ("max(s, key=lambda x: 0)", true),
        ("list(map(tuple, [s]))", true),
        ("','.join(map(str, s))", true),
        ("list(dict.fromkeys(sorted(s)).keys() & s)", true),
        ("str(datetime.datetime.fromtimestamp(abs(n) * 86400).date())", true),
        ("str(datetime.datetime(2020, 7, abs(n) % 20 + 1).timestamp())", true),
        ("os.linesep.join(sorted(map(str, s)))", true),
        ("n + len(s) if sys.platform == 'linux' else 0", true),
        ("s", false),
        ("sorted(s)", false),
        ("f'{sum(s)=}'", false),
        ("(lambda product: product(s, {n}))(lambda a, b: a - b)", false),
        ("'%d and %s' % (n, [len(s)])", false),
        ("{x: x * 2 for x in s}", false),
        ("sum(x / 7 for x in s)", false),
        ("[max(s), len(list(s)), n in s, type(s) is set]", false),
        ("str(datetime.datetime.fromtimestamp(abs(n), datetime.timezone.utc))", false),
    ];
    let function =
        |name: &str, body: &str| format!("def {name}(n: int):\n    s = {{n, n + 1, n + 5}}\n    return {body}\n");
    assert_reasons(Reason::Unstable, &cases, "import datetime\nimport os\nimport sys\n", function);
}

#[test]
fn an_object_whose_repr_hides_a_field_gives_no_sample() {
    let head = "from dataclasses import dataclass, field\n@dataclass\nclass Open:\n    items: list\n\
                @dataclass\nclass Closed:\n    size: int\n    items: list = field(repr=False)\n\
                class Slots:\n    __slots__ = ('a', 'b')\n    def __init__(self, a, b):\n        self.a, self.b = a, b\n    \
                def __repr__(self):\n        return f'Slots({self.a})'\n";
    let cases = [("Open([n, 'a\\n', 2.0])", false), ("[Closed(n, [n + 77])]", true), ("Slots(n, n + 77)", true)];
    let function = |name: &str, body: &str| format!("def {name}(n: int):\n    n = n * 3 + 1\n    return {body}\n");
    assert_reasons(Reason::HiddenFields, &cases, head, function);
}

#[test]
fn a_function_must_return_what_a_plain_test_expects() {
    let doctests = [
        (">>> F([1, 2])\n    9", true),
        (">>> F([])\n    0", true),
        (">>> F([1, 2])\n    1.5", false),
        (">>> F([1, 1, 2])\n    1.33", false),
        (">>> F([2, 2])\n    2", false),
        (">>> F([1, 2])  # doctest: +SKIP\n    9", false),
        (">>> configure(1)\n    >>> F([1, 2])\n    9", false),
    ];
    let mean = "(values):\n    return sum(values) / len(values)\n";
    let documented = |name: &str, body: &str| {
        format!("def {name}{}", mean.replace(":\n", &format!(":\n    '''\n    {}\n    '''\n", body.replace('F', name))))
    };
    assert_reasons(Reason::FailsOwnTest, &doctests, "", documented);

    let tests = [
        ("def test_F():\n    assert F([1, 2]) == 9", true),
        ("def test_F():\n    data = [1, 2]\n    result = F(data)\n    assert result == 9", true),
        ("@pytest.mark.parametrize('a, b', [([1, 2], 9)])\ndef test_F(a, b):\n    assert F(a) == b", true),
        ("class T(unittest.TestCase):\n    def test_F(self):\n        self.assertEqual(F([1, 2]), 9)", true),
        ("def test_F():\n    assert F([1, 2])", false),
        ("def test_F():\n    assert F([1, 2]) == pytest.approx(1.4, abs=0.2)", false),
        ("@pytest.mark.xfail\ndef test_F():\n    assert F([1, 2]) == 9", false),
        ("@patch('builtins.sum')\ndef test_F():\n    assert F([1, 2]) == 9", false),
        ("def test_F(fixture):\n    assert F([1, 2]) == 9", false),
        ("def test_F():\n    with patch('builtins.sum'):\n        assert F([1, 2]) == 9", false),
        ("def test_F():\n    data = [1, 2]\n    size = fill(data)\n    assert F(data) == 9", false),
        ("def test_F():\n    if os.name == 'nt':\n        assert F([1, 2]) == 9", false),
    ];
    let tested = |name: &str, body: &str| format!("def {name}{mean}{}\n", body.replace('F', name));
    assert_reasons(Reason::FailsOwnTest, &tests, "", tested);
}

#[test]
fn a_fixture_in_conftest_may_patch_any_test_below_it() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("fees.py"), "RATE = 2\ndef fee(n):\n    return n * RATE + 1\n").expect("a file");
    fs::write(folder.path().join("test_fees.py"), "from fees import fee\ndef test_fee():\n    assert fee(3) == 1\n")
        .expect("a file");

    let reasons = |out: &str| {
        expect_exit(0, folder.path(), &format!("run . --out {out} --writer builtin --mutants 0"));
        Vec::from_iter(read_rejections(&folder.path().join(out)).expect("rejections").iter().map(|it| it.reason))
    };
    assert!(reasons(".plain").contains(&Reason::FailsOwnTest));
    fs::write(folder.path().join("conftest.py"), "@pytest.fixture(autouse=True)\ndef free():\n    pass\n")
        .expect("a file");
    assert!(!reasons(".patched").contains(&Reason::FailsOwnTest));
}

#[test]
fn only_a_fix_saves_a_function_that_fails_its_doctest() {
    let doctest = ":\n    '''\n    >>> spread([10, 2])\n    8\n    '''\n";
    let buggy = CLEAN.replace("min(numbers)", "numbers[0]").replacen(":\n", doctest, 1);

    let kept = Scene::new(&buggy, |_, _| review("1-99", ""));
    assert_eq!(kept.run("out", "--review on"), []);
    assert!(kept.asked("review")[0].contains("-> 0, but a test of its project expects 8"));
    assert!(kept.asked("attempt").is_empty());
    let rejection = read_rejections(&kept.path().join("out")).expect("rejections").remove(0);
    assert_eq!(rejection.detail, "spread(numbers=[10, 2]) returns 0, but the project expects 8");

    let fixed = Scene::new(&buggy, |step, prompt| match step {
        "review" if prompt.contains("numbers[0]") => {
            format!("verdict: buggy\nreason: It takes the first.\n{}", fenced(CLEAN))
        }
        "review" => review("none", ""),
        _ => fenced(CLEAN),
    });
    assert!(fixed.run("out", "--review on")[0].traits.mended);
}

#[test]
fn many_shown_refusals_are_also_tested() {
    let code =
        "def fee(n):\n    if n < 0:\n        raise ValueError('negative')\n    return n * 3 + 1 if n > 9 else n - 4\n";
    let calls = |numbers: Vec<i32>| fenced(&python::examples_code(numbers.iter().map(|n| format!("dict(n={n})"))));
    let scene = Scene::new(code, move |step, _| match step {
        "inputs" => calls((0..24).collect()),
        "review" => format!("verdict: keep\nreason: Fine.\ndrop: none\n{}", calls(vec![-1, -5, -20])),
        _ => "I do not know.".into(),
    });

    let sample = scene.run("out", "--review on --writer openai --shown 5..7").remove(0);
    let is_tested_refusal =
        |(index, example): (usize, &records::Example)| example.error.is_some() && !sample.shown.contains(&index);
    assert!((0..).zip(&sample.examples).any(is_tested_refusal), "{sample:?}");
}

#[test]
fn what_prepares_an_answer_runs_wherever_it_stands() {
    let table = "T = [1]\ndef grow(size):\n    while len(T) < size:\n        T.append(T[-1] * 2)\n    return size\n";
    let function = "def power(n):\n    return T[n]\n";
    let server = Server::start(&[]);
    let reward = |completion: String| {
        let examples = json!([{ "input": "n=0", "output": "1" }, { "input": "n=4", "output": "16" }]);
        server.verify(&json!({ "completion": completion, "function_name": "power", "examples": examples }))["reward"]
            .clone()
    };

    for setup in [
        "size = grow(9)\n",
        "for n in range(9):\n    grow(n)\n",
        "print(grow(9))\n",
        "t = T\nt.extend([2, 4, 8, 16])\n",
        "def mark(g):\n    grow(9)\n@mark\ndef other():\n    return 1\n",
    ] {
        assert_eq!(reward(fenced(&[table, function, setup].concat())), 1.0, "{setup}");
        assert_eq!(reward([fenced(&[table, function].concat()), fenced(setup)].join("\nThen:\n")), 1.0, "{setup}");
    }
    let assigned = "def build():\n    global T\n    T = [2 ** n for n in range(9)]\n    return True\nready = build()\n";
    assert_eq!(reward(fenced(&[function, assigned].concat())), 1.0);

    let usage = "grow(9)\ndef slow():\n    while True:\n        pass\nx = slow()\nprint(power(3))\nT.clear()\n";
    assert_eq!(reward(fenced(&[table, function, usage].concat())), 1.0);
    let digits =
        "import sys\nsys.set_int_max_str_digits(0)\ndef power(n):\n    return 2 ** n + len(str(10 ** 5000)) - 5001\n";
    assert_eq!(reward(fenced(digits)), 1.0);
}
