//! `/run_code` of `case2code serve`.

use std::{
    fs::{self, File},
    io::Write,
    net::TcpStream,
    os::unix::process::ExitStatusExt,
    process::Command,
};

use serde_json::{Value, json};

use crate::serve::Server;

#[test]
fn scripts_run_as_in_sandbox_fusion() {
    testing::need(testing::Need::Namespaces);
    let server = Server::start(&[]);
    let cases = [
        ("print(input())", "Success", json!(0), "hello\n", ""),
        ("import sys\nprint(len(sys.stdin.read()), file=sys.stderr)", "Success", json!(0), "", "12\n"),
        ("import os\nos.write(1, open(0, 'rb').read())\nos._exit(3)", "Failed", json!(3), "hello\nworld\n", ""),
        ("import sys\nsys.exit('no')", "Failed", json!(1), "", "no\n"),
        (
            "import threading\nt = threading.Thread(target=print, args=(1,))\nt.start()\nt.join()",
            "Success",
            json!(0),
            "1\n",
            "",
        ),
        ("print('x' * 100000)", "Success", json!(0), "xxx", ""),
        ("print(1)\nx = 1 / 0", "Failed", json!(1), "1\n", "ZeroDivisionError"),
        (
            "import sys\nprint(sys.stdin.mode)\nt = sys.stdout\nsys.stdout = None\nt.write('2')",
            "Success",
            json!(0),
            "r\n2",
            "",
        ),
        (
            "import threading\nt = threading.Thread(target=lambda: 1 / 0)\nt.start()\nprint(2)",
            "Success",
            json!(0),
            "2\n",
            "ZeroDivisionError",
        ),
        ("def f(:", "Failed", json!(1), "", "SyntaxError"),
        ("print(1, flush=True)\nwhile True: pass", "Failed", Value::Null, "1\n", ""),
    ];
    for (code, status, return_code, stdout, stderr) in cases {
        let request =
            json!({ "code": code, "stdin": "hello\nworld\n", "language": "python", "run_timeout": 1, "files": {} });
        let (http_status, response) = server.post("/run_code", &request.to_string());
        assert_eq!(http_status, 200);
        let run = &response["run_result"];
        assert_eq!((&response["status"], &run["return_code"]), (&json!(status), &return_code), "{code}: {response}");
        assert_eq!(run["status"], if return_code.is_null() { "TimeLimitExceeded" } else { "Finished" });
        let text = |name: &str| run[name].as_str().unwrap_or_default().to_owned();
        assert!(text("stdout").starts_with(stdout) && text("stderr").contains(stderr), "{code}: {response}");
    }
}

#[test]
fn scripts_that_hang_leave_a_sandbox_for_others() {
    let server = Server::start(&["--slots", "2"]);
    let body = json!({ "code": "while True: pass", "run_timeout": 60 }).to_string();
    let hanging = [(); 3].map(|()| {
        let mut stream = TcpStream::connect(&server.address).expect("the server listens");
        write!(stream, "POST /run_code HTTP/1.1\r\nHost: x\r\nContent-Length: {}\r\n\r\n{body}", body.len())
            .expect("it is read");
        stream
    });
    // This script needs more than a quick run, so its second attempt comes after those of the others.
    let script = json!({ "code": "import time\nwhile time.process_time() < 1.3: pass", "run_timeout": 60 });
    assert_eq!(server.post("/run_code", &script.to_string()).1["status"], "Success");
    for stream in hanging {
        stream.set_nonblocking(true).expect("an open connection");
        assert!(stream.peek(&mut [0]).is_err(), "a script that hangs got its response first");
    }
}

#[test]
fn contest_idioms_behave_as_in_plain_python() {
    testing::need(testing::Need::Namespaces);
    let (python, stdin) = (testing::python(), "3\n1 2 3\n");
    let server = Server::start(&["--python", python, "--slots", "1"]);
    let idioms: Vec<_> =
        include_str!("contest-idioms.txt").split("### ").filter_map(|it| it.split_once('\n')).collect();
    assert!(idioms.len() >= 80);
    let mut differences = Vec::new();
    for (name, code) in idioms {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        fs::write(folder.join("script.py"), code).expect("the script");
        fs::write(folder.join("stdin"), stdin).expect("its input");
        let mut command = Command::new(python);
        command.arg("script.py").current_dir(folder).env_clear().env("PYTHONUTF8", "1");
        let plain = command.stdin(File::open(folder.join("stdin")).expect("its input")).output().expect("Python runs");
        let expected = json!([
            plain.status.code().or(plain.status.signal().map(|signal| -signal)),
            String::from_utf8_lossy(&plain.stdout),
            String::from_utf8_lossy(&plain.stderr).replace(&*folder.to_string_lossy(), "/tmp"),
        ]);
        let (_, response) = server.post("/run_code", &json!({ "code": code, "stdin": stdin }).to_string());
        let run = &response["run_result"];
        let stderr = run["stderr"].as_str().map(|text| text.replace("/tmp/work", "/tmp"));
        if json!([run["return_code"], run["stdout"], stderr]) != expected {
            differences.push(format!("{name}: expected {expected}, got {response}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn requests_set_files_and_limits() {
    let server = Server::start(&[]);
    let post = |request: Value| server.post("/run_code", &request.to_string());
    // The weaker sandboxes fetch only closed files.
    let close = if testing::sandbox() == "namespace" { "" } else { "out.close()" };
    let (_, response) = post(json!({
        "code": format!("out = open('out', 'w')\nout.write(open('a/in').read() * 2)\nopen('big', 'wb').write(bytes(5 << 20))\n{close}"),
        "files": { "a/in": "YWJj", "skipped": null },
        "fetch_files": ["missing", "big", "out"],
    }));
    assert_eq!(response["files"], json!({ "out": "YWJjYWJj" }), "{response}");
    assert!(response["message"].to_string().contains("big is left out"));
    for files in [json!({ "../a": "" }), json!({ "/a": "" }), json!({ "a": "not Base64!" })] {
        assert_eq!(post(json!({ "code": "", "files": files })).0, 400);
    }
    for (limit, status) in [(64, "Failed"), (256, "Success"), (-1, "Success")] {
        assert_eq!(post(json!({ "code": "bytes(100 << 20)", "memory_limit_MB": limit })).1["status"], status);
    }
    let (_, response) = post(json!({ "code": "import time\ntime.sleep(2)", "run_timeout": 1 }));
    assert_eq!(response["run_result"]["status"], "TimeLimitExceeded");
}
