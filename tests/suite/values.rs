//! Arrays, containers and `*args` go all the way to a reward, and secrets do not.

use std::{fs, path::Path, process::Command};

use dataset::output::{read_rejections, read_samples};
use records::Sample;
use serde_json::{Value, json};

use crate::{
    process::{command, program},
    review::{Scene, fenced},
    serve::Server,
};

/// Reviews a function. `call` has its keyword arguments, with `LIST` for some numbers.
fn reviewed(code: &'static str, call: &'static str, flags: &str) -> Sample {
    let with = move |list: &str| format!("dict({})", call.replace("LIST", list));
    let scene = Scene::new(code, move |step, _| match step {
        "inputs" => {
            let lists = ["[3, 9, 4]", "[5, 2]", "[7, 7, 1]", "[1, 2, 3, 4]", "[8, 3]", "[6, 1, 9, 2]"];
            fenced(&format!("examples = [{}]\n", lists.map(with).join(", ")))
        }
        "review" | "generator" => {
            let ordinary = with("[rng.randint(1, 30) for _ in range(rng.randint(2, 5))]");
            let wide = with("[rng.randint(1, 300) for _ in range(rng.randint(6, 14))]");
            let generators =
                format!("def generate(rng):\n    return {ordinary}\ndef generate_wide(rng):\n    return {wide}\n");
            format!(
                "verdict: keep\nreason: Fine.\ndrop: none\n{}",
                fenced(&format!("INPUTS = 'Positive numbers.'\n{generators}"))
            )
        }
        _ => fenced(code),
    });
    let samples = scene.run("out", &format!("--writer openai --review on {flags}"));
    let [sample] = &samples[..] else { panic!("{:?}", read_rejections(&scene.path().join("out"))) };
    assert!(sample.traits.generator.is_some() && sample.examples.len() > sample.shown.len() + 25, "{sample:?}");
    assert_eq!(sample.traits.blind_attempt, records::review::Attempt::Passed);
    assert!(scene.asked("attempt")[0].ends_with("Ask only about these inputs: Positive numbers."));
    sample.clone()
}

/// The rewards of a sample's own answer, and of that answer with a replacement.
fn rewards(server: &Server, sample: &Sample, old: &str, new: &str) -> Value {
    let reward = |completion| server.verify(&json!(Sample { completion, ..sample.clone() }))["reward"].clone();
    json!([reward(sample.completion.clone()), reward(sample.completion.replace(old, new))])
}

const VARIADIC: &str = "def above(limit, *numbers):\n    return [n - limit for n in numbers if n % 3]\n";

#[test]
fn containers_and_variadic_functions_give_samples() {
    let grouped = "from collections import defaultdict\ndef grouped(numbers):\n    groups = defaultdict(lambda: [])\n    \
                   for n in numbers:\n        groups[n % 3].append(n)\n    return groups\n";
    let tagged = "from dataclasses import dataclass\n@dataclass\nclass Tags:\n    names: set\n\
                  def tagged(numbers):\n    return Tags({str(n * 2) for n in numbers if n % 3})\n";
    let server = Server::start(&[]);
    for (code, call, shown) in [
        (grouped, "numbers=LIST", ": ["),
        (tagged, "numbers=LIST", "Tags(names={'"),
        (VARIADIC, "limit=sum(LIST), numbers=LIST", "above(1"),
    ] {
        let sample = reviewed(code, call, "");
        assert!(sample.prompt.contains(shown) && !sample.prompt.contains("lambda"), "{}", sample.prompt);
        assert_eq!(rewards(&server, &sample, "in numbers", "in numbers[:5]"), json!([1.0, 0.0]));
    }
}

#[test]
fn the_builtin_writer_fills_variadic_parameters() {
    let scene = Scene::new(
        "def weigh(*numbers: int):\n    return sum(n * n for n in numbers) + len(numbers)\nweigh(4, 15, 6)\n",
        |_, _| String::new(),
    );
    let [sample] = &scene.run("out", "--writer builtin")[..] else {
        panic!("{:?}", read_rejections(&scene.path().join("out")))
    };
    assert!(sample.prompt.contains("4, 15, 6"), "{}", sample.prompt);
    assert_eq!(rewards(&Server::start(&[]), sample, "numbers", "others"), json!([1.0, 1.0]));
}

#[test]
fn a_secret_reaches_no_function_and_no_call() {
    let key = "Zq7x9Kq72Lm4Zt81Vb3w";
    let folder = tempfile::tempdir().expect("a folder");
    let uses = "print(hide(API_KEY, 4), hide(API_KEY[2:], 1), hide(f'k={API_KEY}', 2), hide('garden', 3))\n";
    let functions = format!(
        "def hide(text, keep):\n    return text[:keep] + '*'\ndef opens(text):\n    return text.strip() in ['{key}']\n"
    );
    fs::create_dir(folder.path().join("shop")).expect("a folder");
    for (name, start) in [("lib.py", &*functions), ("main.py", "from lib import hide\n")] {
        fs::write(folder.path().join("shop").join(name), format!("{start}API_KEY = '{key}'\n{uses}")).expect("a file");
    }
    let others =
        format!("from lib import hide\nKEYS = ['a', 'Other{0}']\nhide(KEYS[1], 2)\nhide('{key}', 5)\n", &key[4..]);
    fs::write(folder.path().join("shop/others.py"), others).expect("a file");
    let documented =
        format!("def cut(api_key):\n    '''\n    >>> cut('Own{}')\n    '''\n    return api_key[1:] * 2\n", &key[4..]);
    fs::write(folder.path().join("shop/documented.py"), documented).expect("a file");
    // Only another file, or only the name of a parameter, says that these texts are keys.
    let signed = format!("def sign(text):\n    return text.upper() + '{key}'\n");
    fs::write(folder.path().join("shop/a_signed.py"), signed).expect("a file");
    let tested = format!("from documented import cut\ndef test_cut():\n    assert cut('Third{}')\n", &key[4..]);
    fs::write(folder.path().join("shop/test_cut.py"), tested).expect("a file");
    let client = format!(
        "class Client:\n    def __init__(self, api_key):\n        pass\ndef main():\n    Client('Fourth{}')\n",
        &key[4..]
    );
    fs::write(folder.path().join("shop/client.py"), client).expect("a file");
    for input in ["shop", "shop/lib.py --collect closure"] {
        let output = command(folder.path(), &format!("collect {input} --rejected /dev/stdout")).output();
        let records = String::from_utf8(output.expect("it starts").stdout).expect("a text");
        assert!(
            records.contains("\"'garden'\"") && records.contains("repeats a secret") && !records.contains(&key[4..]),
            "{records}"
        );
    }
}

#[test]
fn a_sample_that_fails_with_another_version_of_a_package_has_no_verdict() {
    let home = tempfile::tempdir_in("/var/tmp").expect("a folder");
    let site = Command::new(testing::python()).args(["-m", "site", "--user-site"]).env("HOME", home.path()).output();
    let site = String::from_utf8(site.expect("Python starts").stdout).expect("a text");
    let install = |version: u32| {
        fs::create_dir_all(site.trim()).expect("a folder");
        let module = format!("__version__ = '{version}.0'\ndef scaled(n):\n    return n * {version}\n");
        fs::write(Path::new(site.trim()).join("algebra.py"), module).expect("a file");
    };
    install(3);
    fs::write(home.path().join("fee.py"), "import algebra\ndef fee(n: int):\n    return algebra.scaled(n) + n % 4\n")
        .expect("a file");
    let flags = ["--imports", "algebra", "--python", testing::python()];
    let mut run = command(home.path(), "run fee.py --out out --writer builtin");
    assert!(run.args(flags).env("HOME", home.path()).status().expect("it starts").success());
    let sample = read_samples(&home.path().join("out")).expect("samples").remove(0);
    assert_eq!(sample.provenance["packages"], json!({ "algebra": "3.0" }));
    for (version, expected) in [(3, json!([1.0, 0.0])), (2, json!([null, null]))] {
        install(version);
        let mut serve = program("case2code");
        serve.env("HOME", home.path());
        let server = Server::start_as(serve, &flags);
        assert_eq!(rewards(&server, &sample, "% 4", "% 5"), expected);

        let is_unknown = expected[0].is_null();
        let of_slime = json!({ "prompt": "", "response": sample.completion, "label": sample });
        assert_eq!(server.post("/slime", &of_slime.to_string()).0, if is_unknown { 400 } else { 200 });
        let message = json!({ "type": "message", "content": [{ "type": "output_text", "text": sample.completion }] });
        let of_nemo_gym = json!({
            "responses_create_params": { "input": sample.prompt },
            "verifier_metadata": sample,
            "response": { "output": [message] },
        });
        assert_eq!(server.verify(&of_nemo_gym)["mask_sample"] == true, is_unknown);
    }
}

#[test]
#[ignore = "it installs pandas"]
fn generators_pass_arrays_and_frames() {
    let folder = tempfile::tempdir_in("/var/tmp").expect("a folder");
    let home = folder.path().join("env");
    let succeeds = |command: &mut Command| assert!(command.status().expect("it starts").success());
    succeeds(Command::new(testing::python()).args(["-m", "venv"]).arg(&home));
    succeeds(Command::new(home.join("bin/pip")).args(["install", "--quiet", "pandas"]));
    let flags = format!("--imports numpy,pandas --python {}/bin/python", home.display());
    let server = Server::start(&Vec::from_iter(flags.split(' ')));

    let shares = "import numpy\ndef shares(x):\n    return numpy.cumsum(x) / x.sum()\n";
    let sample = reviewed(shares, "x=numpy.array(LIST, dtype='float32')", &flags);
    assert_eq!(rewards(&server, &sample, "(x) / x.sum()", "(x / x.sum())"), json!([1.0, 1.0]));
    assert_eq!(rewards(&server, &sample, "cumsum(x)", "cumsum(x[:5])"), json!([1.0, 0.0]));

    let roots = "from numpy import sqrt\ndef roots(x):\n    return sqrt(x * x + 9) - x\n";
    let sample = reviewed(roots, "x=np.array(LIST)", &flags);
    assert_eq!(rewards(&server, &sample, "+ 9", "+ 8"), json!([1.0, 0.0]));

    let running = "import pandas as pd\ndef running(table: pd.DataFrame):\n    \
                   sold = pd.to_numeric(table['sold'], errors='coerce')\n    return table.assign(total=sold.cumsum() - sold.min())\n";
    let sample = reviewed(running, "table=pd.DataFrame({'sold': LIST, 'day': pd.Timestamp('2024-03-01')})", &flags);
    assert_eq!(rewards(&server, &sample, "sold.min()", "sold[:5].min()"), json!([1.0, 0.0]));

    a_doctest_with_an_array_guards_its_function(&flags);
    inputs_bring_their_own_imports(&server, &flags);
    inputs_bring_their_own_imports(&server, &flags.replace("numpy,pandas", "pandas"));
}

fn inputs_bring_their_own_imports(server: &Server, flags: &str) {
    let cases = [
        (
            "def adults(x):\n    return x[x['age'] > 17].sort_values('age')\n",
            "pandas as tables",
            "tables.DataFrame({'age': LIST})",
        ),
        ("def above(x):\n    return (x - x.min()).cumsum()\n", "numpy", "numpy.array(LIST)"),
    ];
    for (code, module, value) in cases {
        let call = move |at: u32| {
            format!("dict(x={})", value.replace("LIST", &format!("[{}, 18, 17, {}]", at * 3 + 1, 70 - at)))
        };
        let scene = Scene::new(code, move |_, _| {
            fenced(&format!("import {module}\n{}", python::examples_code((1..13).map(call))))
        });

        let [sample] = &scene.run("out", &format!("--writer openai --review off {flags}"))[..] else {
            panic!("{code}")
        };
        assert!(sample.given.contains(module) && scene.asked("inputs")[0].contains("pandas and "), "{sample:?}");
        assert_eq!(server.verify(&json!(sample))["reward"], 1.0);
    }
}

fn a_doctest_with_an_array_guards_its_function(flags: &str) {
    let code = "import numpy as np\ndef gains(x):\n    '''\n    >>> gains(np.array([6, 2]))\n    '''\n    return np.cumsum(x) - x[0]\n";
    let scene = Scene::new(code, move |step, _| match step {
        "inputs" => fenced(&python::examples_code((2..9).map(|first| format!("dict(x=np.array([{first}, 1, 4]))")))),
        _ => format!("verdict: buggy\nreason: It takes the first.\n{}", fenced(&code.replace("x[0]", "x.min()"))),
    });
    assert_eq!(scene.run("out", &format!("--writer openai --review on {flags}")), []);
    let shown = command(scene.path(), "show out gains").output().expect("it starts");
    assert!(String::from_utf8_lossy(&shown.stdout).contains("a test of the project"), "{shown:?}");
}
