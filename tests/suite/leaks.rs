//! Nothing private gets into an output, and no check of the input is only a warning.

use std::{
    fs::{self, File},
    io::Read as _,
    net::TcpListener,
    os::unix::fs::FileExt as _,
    path::Path,
    process::Command,
    time::{Duration, SystemTime},
};

use serde_json::{Value, json};

use crate::{
    corpora::{json_lines, write},
    datasets::{INITIALS, RUN, SPREAD, TWICE, lines, samples},
    process::{Running, command, crash, expect_exit, parts},
};

fn ids(folder: &Path, out: &str) -> Vec<String> {
    samples(folder, out).into_iter().map(|sample| sample.id).collect()
}

fn collected(folder: &Path, line: &str) -> Vec<Value> {
    let output = command(folder, line).output().expect("it starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::Deserializer::from_slice(&output.stdout).into_iter().flatten().collect()
}

#[test]
fn no_file_of_the_output_names_the_home_folder() {
    let folder = tempfile::tempdir().expect("a folder");
    let home = &folder.path().join("someone");
    write(&home.join("a/lib.py"), INITIALS);
    write(&home.join("b/lib.py"), SPREAD);
    write(&home.join("words.toml"), "");
    write(&home.join("tasks.jsonl"), json_lines(&[json!({ "task_id": 1, "text": "Double it.", "code": TWICE })]));
    let at_home = |line: &str| {
        let mut command = command(home, &line.replace('~', &home.to_string_lossy()));
        let output = command.env("HOME", home).output().expect("it starts");
        assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    };

    let run =
        format!("run ~/a ~/b {RUN} --format jsonl --wording ~/words.toml --decontaminate ~/tasks.jsonl --out out");
    at_home(&run);
    assert!(ids(home, "out").iter().zip(["a/lib.py", "b/lib.py"]).all(|(id, path)| id.starts_with(path)));

    // These commands find the files by the stored settings.
    at_home(&run);
    at_home("assemble out --out again");
    at_home("select ~/out --format jsonl --out selected");
    for out in ["out", "again", "selected"] {
        for file in ["run.json", "report.html", "README.md", "data/part-00000.jsonl"] {
            let text = fs::read_to_string(home.join(out).join(file)).expect("a file");
            assert!(!text.contains("someone"), "{out}/{file}: {text}");
        }
    }
}

#[test]
fn a_stopped_run_keeps_its_ids_after_a_move() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    write(&folder.join("old/a/lib.py"), INITIALS);
    write(&folder.join("old/b/lib.py"), SPREAD);
    crash(folder, &format!("run old/a old/b {RUN} --shard-size 1 --out out"), "part.renamed=1");

    let new = folder.join("new");
    fs::rename(folder.join("old"), &new).expect("a move");
    expect_exit(0, folder, &format!("run {0}/a {0}/b {RUN} --shard-size 1 --out out", new.display()));

    let ids = ids(folder, "out");
    assert!(ids[0].starts_with("old/a/lib.py") && ids[1].starts_with("old/b/lib.py"), "{ids:?}");
}

#[test]
fn a_large_input_with_another_time_stops_the_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let rows = [INITIALS, SPREAD, TWICE].map(|code| json!({ "content": code }));
    write(&folder.join("a.jsonl"), json_lines(&rows));
    fs::copy(folder.join("a.jsonl"), folder.join("large.jsonl")).expect("a copy");
    let large = File::options().write(true).open(folder.join("large.jsonl")).expect("a file");
    large.set_len(5 << 30).expect("a sparse file");

    let line = |out: &str| format!("run a.jsonl large.jsonl {RUN} --max-functions 2 --shard-size 1 --out {out}");
    crash(folder, &line("out"), "part.renamed=1");
    large.write_all_at(b"x", 1 << 20).expect("a change between the compared blocks");
    large.set_modified(SystemTime::now() + Duration::from_secs(9)).expect("another time");
    assert!(expect_exit(2, folder, &line("out")).contains("another modification time: large.jsonl"));

    fs::remove_file(folder.join("out/.inputs.json")).expect("the file that the message names");
    expect_exit(0, folder, &line("out"));
    expect_exit(0, folder, &line("undisturbed"));
    assert_eq!(parts(&folder.join("out")), parts(&folder.join("undisturbed")));
}

#[test]
fn the_path_of_a_table_is_not_that_of_the_code() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let rows = [
        json!({ "text": format!("Like this:\n```python\n{INITIALS}```\n"), "metadata": { "file_path": "/home/me/0.jsonl.gz" } }),
        json!({ "text": SPREAD, "file_path": "s3://private/0.parquet" }),
        json!({ "text": TWICE, "metadata": { "file_path": "src/twice.py" } }),
    ];
    write(&folder.join("rows.jsonl"), json_lines(&rows));

    let paths = Vec::from_iter(collected(folder, "collect rows.jsonl").iter().map(|it| it["meta"]["path"].clone()));
    assert_eq!(paths, ["", "", "src/twice.py"]);
}

#[test]
fn licences_may_be_joined_by_commas() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let licensed = [("ISC, MIT", INITIALS), ("MIT,GPL-3.0-only", SPREAD), ("MIT, but only for teaching", TWICE)];
    write(
        &folder.join("rows.jsonl"),
        json_lines(&licensed.map(|(name, code)| json!({ "license": name, "text": code }))),
    );

    expect_exit(0, folder, &format!("run rows.jsonl {RUN} --licenses mit,isc --format jsonl --out out"));
    let kept = lines(&folder.join("out/data/part-00000.jsonl"));
    assert_eq!(Vec::from_iter(kept.iter().map(|sample| &sample["meta"]["license"])), ["ISC, MIT"]);
}

#[test]
fn docker_is_reached_over_tls_if_its_variables_say_so() {
    const TLS_HANDSHAKE: u8 = 0x16;

    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    write(&folder.join("a.py"), TWICE);
    let make_certificate = "req -x509 -newkey rsa:2048 -nodes -subj /CN=engine -keyout key.pem -out cert.pem";
    let made = Command::new("openssl").args(make_certificate.split(' ')).current_dir(folder).output();
    assert!(made.expect("openssl").status.success());
    fs::copy(folder.join("cert.pem"), folder.join("ca.pem")).expect("a copy");

    for (verifies, expected) in [("1", TLS_HANDSHAKE), ("", b'G')] {
        let engine = TcpListener::bind("127.0.0.1:0").expect("a port");
        let host = format!("tcp://{}", engine.local_addr().expect("an address"));
        let mut run = command(folder, &format!("run a.py {RUN} --sandbox docker --out out"));
        run.env("DOCKER_HOST", host).env("DOCKER_TLS_VERIFY", verifies).env("DOCKER_CERT_PATH", folder);
        let _run = Running(run.spawn().expect("it starts"));

        let mut first_byte = [0];
        engine.accept().expect("a connection").0.read_exact(&mut first_byte).expect("a request");
        assert_eq!(first_byte, [expected]);
    }
}
