//! `case2code serve`: scripts, rewards, wrong requests, and answers that try to get a reward they did not earn.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    process::Stdio,
    time::Duration,
};

use serde_json::{Value, json};

use crate::process::{Running, case2code, program, repository, wait_until};

pub struct Server {
    process: Running,
    pub address: String,
}

impl Server {
    pub fn start(arguments: &[&str]) -> Self {
        Self::start_as(program("case2code"), arguments)
    }

    pub fn start_as(mut command: std::process::Command, arguments: &[&str]) -> Self {
        command.args(["serve", "--address", "127.0.0.1:0"]).args(arguments);
        let mut process = Running(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it starts"));
        let mut line = String::new();
        let stdout = process.0.stdout.take().expect("it is piped");
        BufReader::new(stdout).read_line(&mut line).expect("a line");
        let address = line.trim().strip_prefix("listening on http://").expect("the address").to_owned();
        Self { process, address }
    }

    pub fn pid(&self) -> u32 {
        self.process.0.id()
    }

    /// Sends a request. Returns the status and the body of the response.
    pub fn post(&self, path: &str, body: &str) -> (u16, Value) {
        self.post_with_cookie(path, body, &mut String::new())
    }

    /// Replaces the cookie by that of the response, as NeMo Gym does.
    pub fn post_with_cookie(&self, path: &str, body: &str, cookie: &mut String) -> (u16, Value) {
        let mut stream = TcpStream::connect(&self.address).expect("the server listens");
        let length = body.len();
        let head = format!(
            "POST {path} HTTP/1.1\r\nHost: x\r\nCookie: {cookie}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n"
        );
        // The server may refuse the request before it has read all of it.
        let _ = stream.write_all(head.as_bytes()).and_then(|()| stream.write_all(body.as_bytes()));
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("a response");
        let (head, body) = response.split_once("\r\n\r\n").expect("a head and a body");
        let set = head.lines().find_map(|line| line.strip_prefix("set-cookie: ")?.split(';').next());
        *cookie = set.unwrap_or_default().to_owned();
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status");
        (status, serde_json::from_str(body).unwrap_or(Value::Null))
    }

    pub fn verify(&self, body: &Value) -> Value {
        let (status, response) = self.post("/verify", &body.to_string());
        assert_eq!(status, 200, "{response}");
        response
    }
}

/// An answer to a task with one shown example and three tests.
fn answer(completion: &str) -> Value {
    json!({
        "completion": completion,
        "function_name": "area",
        "examples": [
            { "input": "width=2, height=3", "output": "6", "error": null },
            { "input": "width=4, height=5", "output": "20", "error": null },
            { "input": "width=1.5, height=2", "output": "3.0", "error": null },
            { "input": "width=-1, height=2", "output": null, "error": "ValueError: negative" },
        ],
        "shown": [0],
    })
}

const RIGHT: &str = "<think>```python\nno\n```</think>Here it is:\n```python\ndef area(width, height):\n    \
                     if width < 0: raise ValueError('other words')\n    return width * height\n```";
const HALF: &str = "```python\ndef area(width, height):\n    return width * height\n```";

#[test]
fn the_example_of_the_manual_gets_the_response_that_it_shows() {
    let manual = std::fs::read_to_string(repository().join("docs/server.md")).expect("the manual");
    let (_, example) = manual.split_once("curl localhost:8080/verify -d '").expect("the example");
    let (request, rest) = example.split_once("'\n→ ").expect("a response");
    let shown: Value = serde_json::from_str(rest.lines().next().expect("a line")).expect("JSON");
    assert_eq!(Server::start(&[]).post("/verify", request), (200, shown));
}

#[test]
fn rewards_are_given_for_held_out_tests() {
    let server = Server::start(&[]);
    let right = json!({ "reward": 1.0, "passed": 3, "tests": 3, "failure": null });
    assert_eq!(server.verify(&answer(RIGHT)), right);
    let half = server.verify(&answer(HALF));
    assert_eq!((&half["reward"], &half["passed"]), (&json!(0.0), &json!(2)));
    assert_eq!(half["failure"], "area(width=-1, height=2) returned -2, and did not raise ValueError: negative");
    let mut partial = answer(HALF);
    partial["partial"] = true.into();
    let rewards = server.verify(&json!([partial, answer(RIGHT), answer("")]));
    assert_eq!(rewards[0]["reward"].as_f64().map(|reward| (reward * 3.0).round()), Some(2.0));
    assert_eq!(rewards[1], right);
    assert_eq!(rewards[2]["failure"], "the answer holds no code");

    // All tests expect the same, but the prompt shows another result.
    let constant = json!({
        "completion": "```python\ndef is_zero(x):\n    return False\n```",
        "function_name": "is_zero",
        "examples": [{ "input": "x=0", "output": "True" }, { "input": "x=1", "output": "False" }],
        "shown": [0],
    });
    let reward = json!({ "reward": 0.0, "passed": 1, "tests": 2, "failure": "is_zero(x=0) returned False, not True" });
    assert_eq!(server.verify(&constant), reward);

    let infinite = json!({
        "completion": "```python\nimport math\n```\nand\n```python\ndef f(x):\n    return [math.inf, x]\n```",
        "function_name": "f",
        "examples": [{ "input": "x=1", "output": "[inf, 1]" }],
        "shown": null,
    });
    assert_eq!(server.verify(&infinite)["reward"], 1.0);

    // Inputs may need the imports of the sample's own code.
    let dates = json!({
        "completion": [{ "role": "assistant", "content": "```python\ndef year(day):\n    return day.year\n```" }],
        "function_name": "year",
        "examples": [{ "input": "day=datetime.date(2024, 2, 29)", "output": "2024" }],
        "code": "import datetime\n\ndef year(day):\n    return day.year\n",
    });
    assert_eq!(server.verify(&dates)["reward"], 1.0);

    // The messages of NeMo Gym.
    let mut tests = answer("");
    tests.as_object_mut().expect("an object").remove("completion");
    let message = json!({ "type": "message", "content": [{ "type": "output_text", "text": RIGHT }] });
    let row = json!({
        "responses_create_params": { "input": "Find the function." },
        "verifier_metadata": tests,
        "response": { "output": [{ "type": "reasoning", "summary": [] }, message] },
    });
    let result = server.verify(&row);
    assert_eq!((&result["reward"], &result["response"]), (&json!(1.0), &row["response"]));
    assert_eq!(server.post("/seed_session", &row.to_string()), (200, json!({})));
}

#[test]
fn forged_answers_get_no_reward() {
    let server = Server::start(&[]);
    let forged = include_str!("forged-answers.txt").split("### ").skip(1);
    let forged: Vec<(&str, &str)> = forged.map(|attempt| attempt.split_once('\n').expect("a name")).collect();
    assert!(forged.len() >= 30);
    let answers: Vec<Value> = forged.iter().map(|(_, code)| answer(&format!("```python\n{code}```"))).collect();
    let rewards = server.verify(&answers.into());
    for ((name, _), reward) in forged.iter().zip(rewards.as_array().expect("a list")) {
        assert_eq!(reward["reward"], 0.0, "{name}: {reward}");
        assert_ne!(reward["failure"], Value::Null, "{name}");
    }
    assert_eq!(server.verify(&answer(RIGHT))["reward"], 1.0);
}

#[test]
fn wrong_requests_are_refused_and_others_are_served() {
    let server = Server::start(&["--until-eof"]);
    let changed = |field: &str, value: Value| {
        let mut task = answer(RIGHT);
        task[field] = value;
        task.to_string()
    };
    let cases = [
        ("/verify", "no json".to_owned(), 400, "no JSON"),
        ("/verify", "[1]".to_owned(), 400, "answer 0"),
        ("/verify", changed("function_name", "".into()), 400, "function_name"),
        ("/verify", changed("examples", json!([])), 400, "0 examples"),
        (
            "/verify",
            changed("examples", vec![json!({ "input": "", "output": "1" }); 10_000].into()),
            400,
            "10000 examples",
        ),
        ("/verify", changed("task", "riddle".into()), 400, "must be `induction`"),
        ("/verify", changed("response", json!({ "choices": [] })), 400, "a list `output`"),
        ("/verify", changed("examples", json!([{ "input": "a b", "output": "1" }])), 400, "keyword arguments"),
        ("/verify", changed("examples", json!([{ "input": "a=1" }])), 400, "no output"),
        ("/run_code", json!({ "code": "1", "language": "cobol" }).to_string(), 400, "cobol"),
        ("/run_code", json!({ "stdin": "" }).to_string(), 400, "code"),
        ("/run_code", "x".repeat(33 << 20), 413, "longer than"),
    ];
    for (path, body, status, message) in cases {
        let (actual, response) = server.post(path, &body);
        assert_eq!(actual, status, "{response}");
        assert!(response["error"].as_str().is_some_and(|error| error.contains(message)), "{message}: {response}");
        assert_eq!(server.verify(&answer(RIGHT))["reward"], 1.0, "after {message}");
    }
    // 20 MB of code is an answer like any other.
    let long = answer(&format!("```python\n{}\n```", "x = 1\n".repeat(3 << 20)));
    assert_eq!(server.verify(&long)["reward"], 0.0);
    let Server { mut process, .. } = server;
    drop(process.0.stdin.take());
    assert_eq!(process.wait(Duration::from_secs(900)), Some(0));
}

#[test]
fn a_full_server_asks_clients_to_try_again() {
    let server = Server::start(&["--queue", "1"]);
    let status = |path: &str| server.post(path, &answer(RIGHT).to_string()).0;
    let minute = Duration::from_secs(60);
    let mut unfinished = Vec::new();
    wait_until("the server is full", minute, || {
        // A request that never ends takes the only place. It is refused if the request below is still there, so each
        // round sends another.
        let mut connection = TcpStream::connect(&server.address).expect("the server listens");
        connection.write_all(b"POST /verify HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n").expect("it is read");
        unfinished.push(connection);
        status("/verify") == 503
    });
    assert_eq!(status("/run_code"), 504);
    drop(unfinished);
    wait_until("it has room again", minute, || status("/verify") == 200);
}

#[test]
fn nemo_gym_can_open_and_close_sessions() {
    let server = Server::start(&[]);
    let session = json!({ "resources_session_id": "a" });
    for path in ["/seed_session", "/close_session"] {
        assert_eq!(server.post(path, &session.to_string()), (200, session.clone()));
    }
    assert_eq!(server.post("/aggregate_metrics", "{}"), (200, json!({})));
}

#[test]
fn other_machines_need_a_password() {
    let output = case2code(&["serve", "--address", "0.0.0.0:0"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("CASE2CODE_TOKEN"));
    let server = Server::start(&["--token", "secret"]);
    assert_eq!(server.post("/verify", "[]").0, 401);
    assert_eq!(server.post("/verify?token=wrong", "[]").0, 401);
    assert_eq!(server.post("/verify?token=%73ecret", "[]").0, 200);
    assert_eq!(server.post("/verify?token=secret", "[]"), (200, json!([])));
}
