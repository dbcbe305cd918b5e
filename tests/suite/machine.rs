//! Tests `doctor`, signals and resource limits.

use std::{
    io::{BufRead, BufReader, Write},
    process::{Command, Output, Stdio},
    time::Duration,
};

use crate::process::{Running, corpus, handles_sigterm, parts, program, succeed, wait_until};

const NOWHERE: &str = "unix:///nowhere/docker.sock";

fn doctor(flags: &[&str], docker_host: Option<&str>) -> Output {
    let mut command = program("case2code");
    command.env_remove("CASE2CODE_SANDBOX");
    command.arg("doctor").args(flags).args(["--amqp-url", "amqp://127.0.0.1:1/%2f"]).env_remove("DOCKER_HOST");
    command.envs(docker_host.map(|host| ("DOCKER_HOST", host))).output().expect("case2code starts")
}

/// Whether a line of the output begins with these words.
fn has_line(output: &Output, words: &[&str]) -> bool {
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().any(|line| {
        let mut line = line.split_whitespace();
        words.iter().all(|word| line.next() == Some(word))
    })
}

#[test]
fn doctor_lists_what_works_and_what_is_missing() {
    testing::need(testing::Need::Docker);
    testing::need(testing::Need::Namespaces);
    testing::need(testing::Need::Landlock);
    let python = ["--python", testing::python()];
    let none = ["--python", "/nowhere/python3"];
    type Case<'a> = (&'a [&'a str], Option<&'a str>, i32, &'a [&'a [&'a str]]);
    let cases: [Case<'_>; 5] = [
        (
            &python,
            None,
            0,
            &[
                &["docker", "sandbox", "ok", "opens", "and", "answers,", "Python"],
                &["namespace", "sandbox", "ok", "opens", "and", "answers,", "Python"],
                &["process", "sandbox", "weak", "opens", "and", "answers,", "Python"],
                &["fleet", "broker", "missing"],
                &["=>", "--sandbox", "auto", "ok", "takes", "docker"],
            ],
        ),
        (
            &python,
            Some(NOWHERE),
            0,
            &[&["docker", "sandbox", "missing"], &["=>", "--sandbox", "auto", "ok", "takes", "namespace"]],
        ),
        (&none, Some(NOWHERE), 3, &[&["docker", "sandbox", "missing"], &["process", "sandbox", "missing"]]),
        (
            &["--runtime", "none-such", "--python", "/nowhere/python3"],
            None,
            3,
            &[&["docker", "sandbox", "missing"], &["namespace", "sandbox", "missing"]],
        ),
        (
            &["--runtime", "none-such"],
            None,
            3,
            &[&["docker", "sandbox", "missing"], &["=>", "--sandbox", "auto", "missing", "takes", "nothing:"]],
        ),
    ];
    for (flags, host, code, lines) in cases {
        let output = doctor(flags, host);
        let message = format!("{flags:?} {host:?}: {output:?}");
        assert_eq!(output.status.code(), Some(code), "{message}");
        for words in lines {
            assert!(has_line(&output, words), "no line {words:?}: {message}");
        }
        let last = String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or_default().to_owned();
        assert_eq!(last.starts_with("error: this machine "), code == 3, "{message}");
    }
}

#[test]
fn a_machine_without_docker_and_user_namespaces_uses_the_weaker_sandbox() {
    testing::need(testing::Need::Namespaces);
    testing::need(testing::Need::Landlock);
    // The limit applies to everything inside the new namespace.
    let forbid = "echo 0 >/proc/sys/user/max_user_namespaces && exec \"$0\" \"$@\"";
    let case2code = |arguments: &[&str]| {
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "sh", "-c", forbid]).arg(program("case2code").get_program()).args(arguments);
        command.args(["--python", testing::python()]).env("DOCKER_HOST", NOWHERE).output().expect("unshare starts")
    };
    let doctor = case2code(&["doctor", "--amqp-url", "amqp://127.0.0.1:1/%2f"]);
    assert_eq!(doctor.status.code(), Some(0), "{doctor:?}");
    for words in [["namespace", "sandbox", "missing", "--sandbox"], ["=>", "--sandbox", "auto", "weak"]] {
        assert!(has_line(&doctor, &words), "no line {words:?}: {doctor:?}");
    }

    let folder = tempfile::tempdir().expect("a folder");
    let input = corpus(folder.path(), 70).display().to_string();
    let [weaker, usual] = ["weaker", "usual"].map(|name| folder.path().join(name));
    let run = ["run", &input, "--writer", "builtin", "--out"];
    let output = case2code(&[&run[..], &[&weaker.display().to_string()]].concat());
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stderr).matches("weaker sandbox").count(), 1, "{output:?}");
    let more = [&usual.display().to_string(), "--sandbox", "namespace", "--python", testing::python()];
    succeed(&[&run[..], &more].concat());
    assert!(!parts(&usual).is_empty() && parts(&weaker) == parts(&usual), "the sandboxes gave different samples");
}

/// This must also work while the filter waits for input.
#[test]
fn a_signal_ends_a_filter_and_removes_its_containers() {
    testing::need(testing::Need::Docker);
    let mut command = program("case2code");
    command.args(["execute", "--sandbox", "docker", "--slots", "1"]).env("RUST_LOG", "info");
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut filter = Running(command.spawn().expect("case2code starts"));
    let _open = filter.0.stdin.take().expect("piped");
    let mut stderr_lines = BufReader::new(filter.0.stderr.take().expect("piped")).lines().map_while(Result::ok);
    assert!(stderr_lines.any(|line| line.contains("sandbox is ready")), "the filter ended before it was ready");
    let owner = filter.0.id().to_string();
    assert!(containers().lines().any(|line| line == owner), "the filter has no container");
    filter.terminate();
    assert_eq!(filter.wait(Duration::from_secs(300)), Some(130));
    let has_removed = !stderr_lines.any(|line| line.contains("the containers end by themselves"));
    assert!(!has_removed || !containers().lines().any(|line| line == owner), "the container was not removed");
    wait_until("the container is removed", Duration::from_secs(300), || {
        !containers().lines().any(|line| line == owner)
    });
}

#[test]
fn a_signal_ends_collect_and_assemble() {
    for name in ["collect", "assemble"] {
        let mut filter = program("case2code");
        filter.args([name, "-"]).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut filter = Running(filter.spawn().expect("case2code starts"));
        let _open = filter.0.stdin.take().expect("piped");
        wait_until("it handles SIGTERM", Duration::from_secs(300), || handles_sigterm(filter.0.id()));
        filter.terminate();
        assert_eq!(filter.wait(Duration::from_secs(300)), Some(130), "{name}");
    }
}

/// The usual limit of open files is 1,024, but processes may raise it.
#[test]
fn a_process_raises_its_limit_of_open_files() {
    let mut shell = Command::new("sh");
    shell.args(["-c", "ulimit -Sn 64; exec \"$0\" collect -"]).arg(program("case2code").get_program());
    let mut filter = Running(shell.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().expect("a shell"));
    let _open = filter.0.stdin.take().expect("piped");
    wait_until("it handles SIGTERM", Duration::from_secs(300), || handles_sigterm(filter.0.id()));
    let limits = std::fs::read_to_string(format!("/proc/{}/limits", filter.0.id())).expect("it runs");
    let open_files = limits.lines().find_map(|line| line.strip_prefix("Max open files")).expect("a limit");
    let mut numbers = open_files.split_whitespace();
    assert_eq!(numbers.next(), numbers.next(), "{open_files}");
}

/// If too many files are open, `collect` must wait instead of rejecting the next file as unreadable.
#[test]
fn no_file_is_rejected_because_too_many_are_open() {
    const FILES: usize = 50;
    let folder = tempfile::tempdir().expect("a folder");
    let (input, functions) = (folder.path().join("input"), folder.path().join("functions.jsonl"));
    std::fs::create_dir(&input).expect("a folder");
    for k in 0..FILES {
        std::fs::write(input.join(format!("{k}.py")), format!("def f(a):\n    return a + {k}\n")).expect("a file");
    }
    let mut collect = program("case2code");
    collect.args(["collect", "-"]).arg(&input).stdin(Stdio::piped()).stderr(Stdio::piped());
    collect.stdout(std::fs::File::create(&functions).expect("a file"));
    let mut collect = Running(collect.spawn().expect("case2code starts"));
    let mut stdin = collect.0.stdin.take().expect("piped");
    // This is more than a pipe holds. Once it is written, `collect` has listed its inputs and is reading the first one.
    stdin.write_all(&[b'\n'; 1 << 20]).expect("it reads");
    let limit_before = limit_open_files(collect.0.id(), 3);
    drop(stdin);
    let mut stderr_lines = BufReader::new(collect.0.stderr.take().expect("piped")).lines().map_while(Result::ok);
    assert!(stderr_lines.any(|line| line.contains("waiting to open an input file")), "collect did not wait");
    limit_open_files(collect.0.id(), limit_before);
    assert_eq!(collect.wait(Duration::from_secs(300)), Some(0));
    assert_eq!(std::fs::read_to_string(&functions).expect("functions").lines().count(), FILES);
}

/// Sets how many files a process may open. Returns the limit before.
fn limit_open_files(pid: u32, max: u64) -> u64 {
    let pid = i32::try_from(pid).expect("a pid");
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: both pointers are to structs that outlive the call, or null.
    let done = unsafe {
        libc::prlimit(pid, libc::RLIMIT_NOFILE, std::ptr::null(), &mut limit) == 0
            && libc::prlimit(pid, libc::RLIMIT_NOFILE, &libc::rlimit { rlim_cur: max, ..limit }, std::ptr::null_mut())
                == 0
    };
    assert!(done, "{}", std::io::Error::last_os_error());
    limit.rlim_cur
}

/// The owners of all sandbox containers.
fn containers() -> String {
    let format = "{{.Label \"case2code.owner\"}}";
    let mut listed = Command::new("docker");
    listed.args(["ps", "-a", "--filter", "label=case2code.owner", "--format", format]);
    let listed = listed.output().expect("docker");
    assert!(listed.status.success(), "this test needs a Docker engine: {listed:?}");
    String::from_utf8_lossy(&listed.stdout).into_owned()
}
