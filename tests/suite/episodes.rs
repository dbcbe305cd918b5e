//! Episodes of `case2code serve`, and the rows that `make-episodes` writes for them.

use std::fs;

use serde_json::{Value, json};

use crate::{
    broker::Broker,
    process::{Running, expect_exit, program, repository},
    serve::Server,
};

const SECRET: &str = "secret_of_the_source";
const CODE: &str = "def func(n):
    secret_of_the_source = n * 3
    if n < 0:
        raise ValueError('negative')
    return secret_of_the_source + (n > 40)
";

fn row() -> Value {
    let returns = [1, 2, 5, 9, 12, 30].map(|n| json!({ "input": format!("n={n}"), "output": (3 * n).to_string() }));
    let examples = [&returns[..], &[json!({ "input": "n=-1", "error": "ValueError: negative" })]].concat();
    json!({ "function_name": "func", "code": CODE, "examples": examples, "shown": [0] })
}

fn changed(mut row: Value, fields: Value) -> Value {
    row.as_object_mut().expect("an object").extend(fields.as_object().cloned().expect("an object"));
    row
}

/// Passes all tests of [`row`], but misses what happens above 40.
const NEARLY: &str = "def func(n):\n    if n < 0: raise ValueError\n    return 3 * n\n";

struct Episode<'a> {
    server: &'a Server,
    cookie: String,
}

impl<'a> Episode<'a> {
    fn begin(server: &'a Server, row: &Value) -> Self {
        let mut episode = Self { server, cookie: String::new() };
        assert_eq!(episode.post("/seed_session", row), json!({}));
        assert_ne!(episode.cookie, "");
        episode
    }

    fn try_post(&mut self, path: &str, body: &Value) -> (u16, Value) {
        self.server.post_with_cookie(path, &body.to_string(), &mut self.cookie)
    }

    fn post(&mut self, path: &str, body: &Value) -> Value {
        let (status, response) = self.try_post(path, body);
        assert_eq!(status, 200, "{path}: {response}");
        response
    }

    fn call(&mut self, input: &str) -> Value {
        self.post("/call", &json!({ "input": input }))
    }

    fn check(&mut self, draft: &str) -> Value {
        self.post("/check", &json!({ "draft": draft }))
    }

    fn verify(&mut self, answer: &str) -> Value {
        self.post("/verify", &json!({ "completion": answer }))
    }
}

fn play(server: &Server) {
    let mut episode = Episode::begin(server, &row());
    assert_eq!(episode.call("n=7"), json!({ "output": "21", "calls_left": 19 }));
    assert_eq!(episode.call("func(50)"), json!({ "output": "151", "calls_left": 18 }));
    assert_eq!(episode.call("`-2`"), json!({ "error": "ValueError: negative", "calls_left": 17 }));
    assert_eq!(episode.call(r#"{"n": 4}"#)["output"], "12");
    let checked = episode.check(NEARLY);
    let n: u64 = checked["counterexample"]["input"].as_str().and_then(|it| it[2..].parse().ok()).expect("a number");
    assert!(n > 40, "{checked}");
    assert_eq!(checked["counterexample"]["output"], (3 * n + 1).to_string());
    assert_eq!(checked["failure"], format!("func(n={n}) returned {}, not {}", 3 * n, 3 * n + 1));
    assert_eq!(episode.check(CODE), json!({ "error": "no checks are left", "checks_left": 0 }));
    assert_eq!(episode.verify(CODE), json!({ "reward": 1.0, "passed": 8, "tests": 8, "failure": null }));
}

#[test]
fn a_model_calls_the_function_has_a_draft_checked_and_answers() {
    let server = Server::start(&[]);
    play(&server);
    assert_eq!(Episode::begin(&server, &row()).check(CODE), json!({ "counterexample": null, "checks_left": 0 }));
    // Only an episode has fresh inputs.
    assert_eq!(server.verify(&changed(row(), json!({ "completion": NEARLY })))["reward"], 1.0);
    assert_eq!(Episode::begin(&server, &row()).verify(NEARLY)["reward"], 0.0);
}

#[test]
fn episodes_work_on_a_fleet() {
    let broker = Broker::shared();
    let run = ["--run", "episodes", "--amqp-url", &broker.url()];
    let _worker = Running::start("worker-exec", &["--amqp-url", &broker.url()]);
    play(&Server::start(&run));
}

#[test]
fn a_table_of_all_known_calls_wins_nothing() {
    let server = Server::start(&[]);
    for otherwise in ["return 0", "while True: pass", "import os; os._exit(0)", "return func(n)", "return [0] * 10**12"]
    {
        let mut episode = Episode::begin(&server, &row());
        let mut table = String::new();
        for n in (0..19).chain([30]) {
            table += &format!("{n}: {}, ", episode.call(&n.to_string())["output"].as_str().expect("a result"));
        }
        let answer = |table: &str| {
            format!(
                "def func(n):\n    if n < 0: raise ValueError\n    if n in (t := {{{table}}}): return t[n]\n    {otherwise}\n"
            )
        };
        let found = episode.check(&answer(&table))["counterexample"].clone();
        let (input, output) = found["input"].as_str().zip(found["output"].as_str()).expect("a counterexample");
        let reward = episode.verify(&answer(&format!("{table}{}: {output}", &input[2..])));
        assert_eq!((&reward["reward"], &reward["passed"]), (&json!(0.0), &json!(8)), "{otherwise}: {reward}");
    }
}

#[test]
fn a_right_answer_wins_despite_a_stale_example_but_must_finish_where_the_function_does() {
    let server = Server::start(&[]);
    let mut stale = row();
    stale["examples"][1]["output"] = "7".into();
    assert_eq!(Episode::begin(&server, &stale).verify(CODE)["reward"], 1.0);

    let examples =
        [3, 14, 150, 2600, 6889].map(|n| json!({ "input": format!("n={n}"), "output": (2 * n).to_string() }));
    let row = json!({ "function_name": "func", "code": "def func(n): return n + n\n", "examples": examples });
    let reward = |above| {
        let answer = format!("def func(n):\n    while n > {above}: pass\n    return 2 * n\n");
        Episode::begin(&server, &row).verify(&answer)["reward"].clone()
    };
    assert_eq!([reward("10**99"), reward("9999")], [1.0, 0.0]);
}

#[test]
fn arguments_cannot_read_the_function_and_a_bad_call_costs_one_call() {
    let server = Server::start(&[]);
    let inputs = [
        ("n=func.__code__.co_varnames", "must be values"),
        ("n=__import__('sys').modules['program'].func", "must be values"),
        ("n=lambda: 1", "must be values"),
        ("n=[it for it in globals()]", "must be values"),
        ("n=f'{func.__code__.co_varnames}'", "must be values"),
        ("n=(x := func)", "must be values"),
        ("**globals()", "must be values"),
        ("1); print(func", "one call"),
        ("1)]\nexamples = [dict(n=func", "one call"),
        ("n=", "one call"),
        ("n=1/0", "cannot be evaluated"),
        ("n=9**9**9**9", "cannot be evaluated"),
        ("n='x'", "crashes with TypeError"),
        ("m=1", "wrong signature"),
        ("n=[0] * 10**6", "output limit"),
        (&"1".repeat(20_000), "longer than"),
    ];
    let mut episode = Episode::begin(&server, &changed(row(), json!({ "max_calls": inputs.len() + 2 })));
    for ((input, error), left) in inputs.iter().zip((2..inputs.len() + 2).rev()) {
        let response = episode.call(input);
        assert!(response["error"].as_str().is_some_and(|it| it.contains(error)), "{input:.50}: {response}");
        assert_eq!(response["calls_left"], left);
        assert!(!response.to_string().contains(SECRET), "{response}");
    }
    assert_eq!(episode.post("/call", &json!({ "n": 7 }))["calls_left"], 1);
    assert_eq!(episode.call("n=2")["output"], "6");
    assert_eq!(episode.call("n=2"), json!({ "error": "no calls are left", "calls_left": 0 }));
    assert_eq!(episode.verify(CODE)["reward"], 1.0);
}

#[test]
fn a_function_does_not_give_itself_away() {
    let server = Server::start(&[]);
    let code = format!(
        "list = ['{SECRET}']\ndef func(text, value):\n    if text:\n        return text.format(value)\n    \
         return {SECRET}\n    {SECRET} = 1\n"
    );
    let examples = json!([{ "input": "text='{}', value=1", "output": "'1'" }]);
    let mut episode = Episode::begin(&server, &changed(row(), json!({ "code": code, "examples": examples })));
    let path = "'{0.most_common.__GLO' + 'bals__[_sys].modules[program].list}', Counter()";
    assert_eq!(episode.call(path)["error"], "the arguments must not contain `__globals__`");
    assert_eq!(episode.call("'{}', list")["output"], "\"<class 'list'>\"");
    assert_eq!(episode.call("'', 1")["error"], "the function crashes with UnboundLocalError");
    assert!(
        episode.call("'{}', 'ä' * 5000")["output"].as_str().is_some_and(|it| it.ends_with("(5002 characters in all)"))
    );
}

/// Returns what it finds of the function or of other inputs: in modules, in objects and in files.
const SPY: &str = r#"
import gc, glob, sys
def func(n):
    wanted, found = bytes(it + 1 for it in b'rdbqds^ne'), []
    found += [name for name, it in sys.modules.items() if any(wanted in repr(v).encode() for k, v in vars(it).items() if k != 'wanted')]
    found += [it.co_varnames for o in gc.get_objects() for it in gc.get_referents(o) if wanted.decode() in ' '.join(getattr(it, 'co_varnames', ()) if type(it) is type(func.__code__) else ())]
    for path in glob.glob('/tmp/**/*', recursive=True) + glob.glob('*') + glob.glob('/proc/*/fd/*') + glob.glob('/proc/*/cmdline'):
        try:
            found += [path] * (wanted in open(path, 'rb').read(1 << 20))
        except OSError:
            pass
    return found, len(sys.modules['examples'].examples)
"#;

#[test]
fn a_draft_finds_neither_the_function_nor_the_tests() {
    let server = Server::start(&["--slots", "1"]);
    let mut episode = Episode::begin(&server, &changed(row(), json!({ "timeout": 10 })));
    episode.call("n=1");
    assert_eq!(episode.check(SPY)["failure"], "func(n=1) returned ([], 1), not 3");
    // It does find code that is given.
    let mut open =
        Episode::begin(&server, &changed(row(), json!({ "timeout": 10, "given": CODE.replace("func", "twin") })));
    assert!(open.check(SPY)["failure"].as_str().is_some_and(|it| it.contains(SECRET)));
}

#[test]
fn episodes_are_separate_and_have_one_answer() {
    let server = Server::start(&[]);
    let own = json!({ "code": "def func(n): return 0\n", "examples": [{ "input": "n=1", "output": "0" }] });
    let (mut first, mut second) =
        (Episode::begin(&server, &row()), Episode::begin(&server, &changed(row(), own.clone())));
    assert_eq!(first.call("n=1"), json!({ "output": "3", "calls_left": 19 }));
    assert_eq!(second.call("n=1"), json!({ "output": "0", "calls_left": 19 }));
    // A model that invents a tool stays in its episode.
    assert_eq!(first.try_post("/no_such_tool", &json!({})).0, 404);
    // Its own tests do not count.
    let with_own_tests = json!({ "completion": "def func(n): return 0", "examples": own["examples"] });
    let reward = first.post("/verify", &with_own_tests);
    assert_eq!(reward["reward"], 0.0);
    assert_eq!(first.post("/verify", &with_own_tests), reward);
    assert_eq!(first.verify(CODE)["failure"], "the episode has had its answer");
    assert_eq!(first.call("n=1")["error"], "no calls are left");
    // Nor does an episode that it has begun itself.
    let response = json!({ "output": [{ "type": "message", "role": "assistant", "content": own["code"] }] });
    let answered = second.post("/verify", &changed(row(), json!({ "response": response })));
    assert_eq!((&answered["reward"], &answered["response"]), (&json!(0.0), &response));
    assert_eq!(second.post("/verify", &json!({ "response": response }))["reward"], 1.0);
    second.post("/close_session", &json!({}));
    assert_eq!(second.try_post("/call", &json!({ "input": "1" })).0, 410);
    assert_eq!(server.post("/call", r#"{"input": "1"}"#).0, 400);
}

#[test]
fn unsuitable_rows_are_refused() {
    let server = Server::start(&["--token", "secret"]);
    assert_eq!(server.post("/seed_session", &row().to_string()).0, 401);
    assert_eq!(server.post("/seed_session", "{}").0, 200);
    assert_eq!(server.post_with_cookie("/close_session", "{}", &mut "case2code_episode=1".to_owned()).0, 401);
    for (fields, message) in [
        (json!({ "code": null }), "must define the function func"),
        (json!({ "code": "def func(" }), "code: "),
        (json!({ "code": "def func(n): return eval(n)" }), "`eval`"),
        (json!({ "code": "import not_installed\ndef func(n): return n" }), "--imports"),
        (json!({ "code": "def func(n): return T[n]", "given": "T = [0, 3]" }), "a whole program"),
        (
            json!({ "code": "def func(n): return not n", "examples": [{ "input": "n=True", "output": "False" }] }),
            "an episode needs 10",
        ),
        (json!({ "task": "deduction" }), "only an induction"),
        (json!({ "max_calls": -1 }), "max_calls"),
        (json!({ "max_checks": 21 }), "max_checks 20"),
        (json!({ "given": "#".repeat(1 << 20) }), "longer than"),
        (json!({ "examples": [] }), "0 examples"),
    ] {
        let (status, response) = server.post("/seed_session?token=secret", &changed(row(), fields).to_string());
        assert!(status == 400 && response["error"].as_str().is_some_and(|it| it.contains(message)), "{response}");
    }
}

#[test]
fn rows_from_a_dataset_hide_the_names_and_can_be_won() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    for name in ["roman.py", "functions.jsonl"] {
        fs::copy(repository().join("examples").join(name), folder.join(name)).expect("an example");
    }
    expect_exit(0, folder, "run roman.py functions.jsonl --max-functions 15 --writer builtin --out OUT");
    let rows = |name: &str, flags: &str| -> Vec<Value> {
        expect_exit(0, folder, format!("make-episodes {name} --from OUT {flags}").trim());
        let text = fs::read_to_string(folder.join(name)).expect("the rows");
        text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
    };
    let (masked, named) =
        (rows("masked.jsonl", ""), rows("named.jsonl", "--names keep --examples 3 --calls 5 --checks 0"));
    assert!(expect_exit(2, folder, "make-episodes named.jsonl --from OUT").contains("exists"));
    assert_eq!(rows("masked.jsonl", ""), masked);
    assert!(masked.len() >= 5 && masked.len() == named.len());
    let server = Server::start(&[]);
    for (masked, named) in masked.iter().zip(&named) {
        let [hidden, open] = [masked, named].map(|row| row["prompt"][0]["content"].as_str().expect("a prompt"));
        let name = named["function_name"].as_str().expect("a name");
        assert!(hidden.contains("`def func(arg1") && !hidden.contains(&format!("{name}(")), "{hidden}");
        assert_eq!(hidden.lines().filter(|line| line.starts_with("func(arg")).count(), 2, "{hidden}");
        assert!(
            open.contains(&format!("`def {name}(")) && open.contains("5 calls") && !open.contains("`check`"),
            "{open}"
        );
        assert_eq!(masked["responses_create_params"]["input"], masked["prompt"]);
        let mut episode = Episode::begin(&server, masked);
        let shown = &masked["examples"][masked["shown"][0].as_u64().expect("an index") as usize];
        assert_eq!(episode.call(shown["input"].as_str().expect("an input"))["output"], shown["output"]);
        let reward = episode.verify(masked["code"].as_str().expect("code"));
        assert_eq!(reward["reward"], 1.0, "{masked}: {reward}");
    }
}

#[test]
fn a_failed_sandbox_gives_no_reward_and_the_episode_goes_on() {
    let mut command = program("case2code");
    command.env("CASE2CODE_FAILPOINT", "sandbox:unlucky=1");
    let (server, unlucky) = (Server::start_as(command, &[]), CODE.replace(SECRET, "unlucky"));
    let mut episode = Episode::begin(&server, &row());
    assert_eq!(episode.try_post("/check", &json!({ "draft": unlucky })).0, 503);
    assert_eq!(episode.try_post("/verify", &json!({ "completion": unlucky })).0, 503);
    assert_eq!(episode.check(CODE), json!({ "counterexample": null, "checks_left": 0 }));
    assert_eq!(episode.verify(CODE)["reward"], 1.0);
    assert_eq!(server.post("/verify", &changed(row(), json!({ "completion": unlucky })).to_string()).0, 503);
}

#[test]
fn calls_are_read_as_parsers_of_tool_calls_make_them() {
    let server = Server::start(&[]);
    let echo = |code: &str, input: &str, output: &str| json!({ "function_name": "f", "code": code, "examples": [{ "input": input, "output": output }] });
    let mut one = Episode::begin(&server, &echo("def f(a, b=0): return [a]\n", "a=1", "[1]"));
    for (input, value) in [
        (json!(7), "7"),
        (json!(null), "None"),
        (json!([1, true]), "[1, True]"),
        (json!({ "a": -2.5 }), "-2.5"),
        (json!({ "k": null }), "{'k': None}"),
        (json!("[true, null]"), "[True, None]"),
        (json!(r#"{"a": "x\/\ud83d\ude00"}"#), "'x/😀'"),
        (json!(r#"{"a": 123456789012345678901234567890}"#), "123456789012345678901234567890"),
    ] {
        assert_eq!(one.post("/call", &json!({ "input": input }))["output"], format!("[{value}]"), "{input}");
    }
    let mut two = Episode::begin(&server, &echo("def f(a, b): return a - b\n", "a=1, b=1", "0"));
    assert_eq!(two.post("/call", &json!({ "input": [5, 3] }))["output"], "2");
}

#[test]
fn a_client_can_carry_its_episode_from_server_to_server() {
    let (servers, mut state, mut turn) = ([Server::start(&[]), Server::start(&[])], Value::Null, 0);
    let mut post = |path: &str, message: Value| {
        turn += 1;
        let episode = json!({ "episode": { "row": changed(row(), json!({ "max_calls": 2 })), "state": state } });
        let (status, response) = servers[turn % 2].post(path, &changed(message, episode).to_string());
        assert_eq!(status, 200, "{response}");
        state = response["state"].clone();
        response
    };
    post("/seed_session", json!({}));
    let outputs = [1, 2, 3].map(|n| post("/call", json!({ "input": n }))["output"].clone());
    assert_eq!(json!(outputs), json!(["3", "6", null]));
    assert!(post("/check", json!({ "draft": NEARLY }))["counterexample"].is_object());
    assert_eq!(post("/check", json!({ "draft": NEARLY }))["error"], "no checks are left");
    assert_eq!(post("/verify", json!({ "completion": CODE }))["tests"], 8);
}

#[test]
fn the_model_of_an_agent_reaches_only_its_tools_and_is_not_blamed_for_a_lost_episode() {
    let (server, other) = (Server::start(&[]), Server::start(&[]));
    let row = changed(row(), json!({ "responses_create_params": { "tools": [{ "name": "call" }] } }));
    let mut episode = Episode::begin(&server, &row);
    assert_eq!(episode.try_post("/run_code", &json!({ "code": "print(1)" })).0, 403);
    assert_eq!(episode.try_post("/seed_session", &row).0, 403);
    episode.post("/close_session", &json!({}));
    let with_budget = json!({ "input": "1", "episode": { "row": row } });
    assert_eq!([1, 2].map(|_| episode.post("/call", &with_budget)["calls_left"].clone()), [19, 18]);

    episode.server = &other;
    let (status, lost) = episode.try_post("/call", &json!({ "input": "1" }));
    assert_eq!(status, 410);
    for (answer, result, expected) in [
        (CODE, lost.to_string(), json!([1.0, null])),
        (NEARLY, "3".into(), json!([0.0, null])),
        (NEARLY, lost.to_string(), json!([0.0, true])),
    ] {
        let output = json!([{ "type": "function_call_output", "output": result }, { "type": "message", "role": "assistant", "content": answer }]);
        let response = episode.post("/verify", &changed(row.clone(), json!({ "response": { "output": output } })));
        assert_eq!(json!([response["reward"], response["mask_sample"]]), expected, "{response}");
    }
}

#[test]
fn a_row_whose_package_is_missing_is_refused_by_name() {
    let server = Server::start(&[]);
    let (given, code) = ("import not_installed\n", "def func(n: not_installed.T): return 3 * n\n");
    let examples = json!([{ "input": "n=1", "output": "3" }]);
    let row = changed(
        row(),
        json!({ "code": format!("{given}{code}"), "given": given, "examples": examples, "completion": code }),
    );
    for path in ["/seed_session", "/verify"] {
        let (status, response) = server.post(path, &row.to_string());
        assert!(status == 400 && response.to_string().contains("not_installed"), "{path}: {response}");
    }
    let blamed =
        json!({ "completion": "def func(n):\n    import not_installed\n", "code": format!("import math\n{CODE}") });
    assert_eq!(server.verify(&changed(self::row(), blamed))["reward"], 0.0);
}

#[test]
fn answers_meet_larger_inputs_and_their_own_calls() {
    let server = Server::start(&[]);
    let lists = (0..9).map(|n| [9 - n, n, 4, 2]).map(|list| {
        let mut sorted = list;
        sorted.sort_unstable();
        json!({ "input": format!("items={list:?}"), "output": format!("{sorted:?}") })
    });
    let examples: Vec<Value> = lists.chain([json!({ "input": "items=[1]", "output": "[1]" })]).collect();
    let row = json!({ "function_name": "f", "code": "def f(items: list[int]): return sorted(items)\n", "examples": examples });
    let reward = |call: &str, body: &str| {
        let mut episode = Episode::begin(&server, &row);
        episode.call(call);
        episode.verify(&format!("def f(items): return {body}"))["reward"].clone()
    };
    let odd = "sorted(items) if items != [7, 3, 7, 3, 7, 3, 1] and 'a' not in items else []";
    let rewards =
        [("[]", "sorted(items, key=str)"), ("[]", "sorted(items[:9])"), ("[7, 3, 7, 3, 7, 3, 1]", odd), ("['a']", odd)];
    assert_eq!(rewards.map(|(call, body)| reward(call, body)), [0.0, 0.0, 0.0, 1.0]);
}

#[test]
fn an_answer_that_sleeps_in_each_call_hits_the_limit_of_all() {
    let server = Server::start(&[]);
    let slow = CODE.replace("    if n < 0", "    import time; time.sleep(0.5)\n    if n < 0");
    assert_eq!(Episode::begin(&server, &row()).verify(&slow)["reward"], 0.0);
}

#[test]
fn the_log_of_episodes_gives_pass_rates_for_select() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    let code = "def kelvin(celsius: int):\n    if celsius < 0:\n        raise ValueError('kelvin: too cold')\n    return celsius + 273\n\
                def steps(n: int):\n    return n // 2 if n % 2 == 0 else 3 * n + 1\n";
    fs::write(folder.join("a.py"), code).expect("a file");
    expect_exit(0, folder, "run a.py --writer builtin --out OUT");
    expect_exit(0, folder, "make-episodes rows.jsonl --from OUT");
    let read = |name: &str| -> Vec<Value> {
        let text = fs::read_to_string(folder.join(name)).expect("the rows");
        text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
    };
    let (rows, log) = (read("rows.jsonl"), folder.join("log.jsonl"));
    assert!(rows.len() == 2 && !rows[0].to_string().contains("kelvin") && rows[0]["lines"] == 3, "{rows:?}");
    let server = Server::start(&["--episode-log", log.to_str().expect("a path")]);
    let mut episode = Episode::begin(&server, &rows[0]);
    assert_eq!(episode.call("-1")["error"], "ValueError: func: too cold");
    episode.verify(rows[0]["code"].as_str().expect("code"));
    let partial = changed(rows[1].clone(), json!({ "partial": true }));
    let share = Episode::begin(&server, &partial).verify("def func(arg1): return arg1 // 2")["reward"].as_f64();
    assert!(share > Some(0.2) && share < Some(0.8), "{share:?}");
    assert_eq!(read("log.jsonl")[0]["turns"][0]["argument"], "-1");

    expect_exit(0, folder, "select rows.jsonl --pass-rates log.jsonl --where pass_rate<1 --out HARD");
    let difficulty = json!({ "attempts": 1, "pass_rate": 0.0, "model": "episodes" });
    assert_eq!(read("HARD/episodes.jsonl"), [changed(rows[1].clone(), difficulty)]);
}
