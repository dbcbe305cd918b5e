//! `hf://` and `--blobs`, against `bench/common/mock_hub.py`. `tests/services/hub` shows that the Hub's own client reads
//! that mock too.

use std::{
    fs,
    io::{BufRead as _, BufReader, Write as _},
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
};

use serde_json::{Value, json};
use sha1::{Digest as _, Sha1};

use crate::{
    corpora::{json_lines, parquet, repository, write},
    datasets::RUN,
    process::{self, Running, counts, parts},
};

const TOKEN: [(&str, &str); 1] = [("HF_TOKEN", "hf_secret")];

struct Hub {
    _process: Running,
    folder: tempfile::TempDir,
    url: String,
    downloads: String,
}

impl Hub {
    fn start() -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let mut python = Command::new("python3");
        python.arg(process::repository().join("bench/common/mock_hub.py")).arg(folder.path()).stdout(Stdio::piped());
        let (mut process, mut line) = (Running(python.spawn().expect("Python")), String::new());
        BufReader::new(process.0.stdout.take().expect("it is piped")).read_line(&mut line).expect("a line");
        let (url, downloads) = line.trim().split_once(' ').expect("two URLs");
        Self { _process: process, folder, url: url.into(), downloads: downloads.into() }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Adds a commit, and lets the branch `main` and the pull request 1 point to it.
    fn commit(&self, name: &str, commit: &str, files: &[(&str, Vec<u8>)]) {
        files.iter().for_each(|(path, bytes)| write(&self.path(&format!("{name}/{commit}/{path}")), bytes));
        write(&self.path(&format!("{name}/refs.json")), json!({"main": commit, "refs/pr/1": commit}).to_string());
    }

    fn output(&self, line: &str, variables: &[(&str, &str)]) -> Output {
        let mut command = process::command(self.folder.path(), line);
        command.env("HF_ENDPOINT", &self.url).env("HOME", self.folder.path()).env_remove("XDG_CACHE_HOME");
        command.env("NO_PROXY", "127.0.0.1").envs(variables.iter().copied()).output().expect("it starts")
    }

    /// Returns stdout and stderr.
    fn expect(&self, code: i32, line: &str, variables: &[(&str, &str)]) -> (String, String) {
        let Output { status, stdout, stderr } = self.output(line, variables);
        let [stdout, stderr] = [stdout, stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        assert_eq!(status.code(), Some(code), "{line}: {stderr}");
        assert!(!stderr.contains("hf_secret") && !stderr.contains("signed"), "{stderr}");
        (stdout, stderr)
    }

    /// The requests since the last call.
    fn requests(&self) -> Vec<Value> {
        let log = fs::read_to_string(self.path("requests.jsonl")).unwrap_or_default();
        write(&self.path("requests.jsonl"), "");
        log.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
    }

    fn downloaded_bytes(&self) -> u64 {
        self.requests().iter().filter(|it| it["server"] == "Downloads").filter_map(|it| it["bytes"].as_u64()).sum()
    }
}

fn stack(first: usize, count: usize) -> Vec<u8> {
    parquet(&(first..first + count).map(repository).collect::<Vec<_>>(), 20)
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("room")
}

fn contains(folder: &Path, text: &str) -> bool {
    fs::read_dir(folder).expect("a folder").flatten().any(|entry| match fs::read(entry.path()) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).contains(text),
        Err(_) => contains(&entry.path(), text),
    })
}

#[test]
fn a_killed_run_on_a_flaky_hub_keeps_its_commit_and_equals_a_local_one() {
    let hub = Hub::start();
    let lines = gzip(json_lines(&[repository(90)]).as_bytes());
    let files = [
        ("README.md", b"# A".to_vec()),
        ("data/a b.parquet", stack(0, 5)),
        ("data/b.parquet", stack(5, 5)),
        ("data/more/c.json.gz", lines),
        ("data/z.parquet", stack(10, 2)),
    ];
    hub.commit("flaky/stack", "one", &files);
    let flags = format!("{RUN} --mutants 0 --shard-size 6");
    hub.expect(0, &format!("run flaky/stack/one/data {flags} --out local"), &[]);
    let run = |out: &str| format!("run hf://datasets/flaky/stack/data {flags} --out {out}");
    for out in ["pinned", "squashed", "changed"] {
        assert_eq!(hub.output(&run(out), &[TOKEN[0], ("CASE2CODE_FAILPOINT", "shard.done=2")]).status.code(), None);
    }
    hub.commit("flaky/stack", "two", &[("data/b.parquet", stack(50, 3))]);
    hub.expect(0, &run("pinned"), &TOKEN);
    assert!(parts(&hub.path("pinned")) == parts(&hub.path("local")));
    assert_eq!(counts(&hub.path("pinned")), counts(&hub.path("local")));
    assert!(
        contains(&hub.path("pinned"), r#""flaky/stack@main": "one""#) && !contains(&hub.path("pinned"), "hf_secret")
    );

    let requests = hub.requests();
    let has = |name: &str, value: Value| requests.iter().any(|request| request[name] == value);
    assert!([429, 403, 503, 307, 302].iter().all(|status| has("status", json!(status))) && has("is_cut", json!(true)));
    assert!(
        requests.iter().all(|it| it["token"].is_null() == (it["server"] == "Downloads")),
        "only the Hub gets the token"
    );

    fs::remove_dir_all(hub.path("flaky/stack/one")).expect("a folder");
    assert!(hub.expect(2, &run("changed"), &[]).1.contains("one of flaky/stack is gone"));
    hub.commit("flaky/stack", "three", &files);
    hub.expect(0, &run("squashed"), &[]);
    assert!(parts(&hub.path("squashed")) == parts(&hub.path("local")));
}

#[test]
fn a_run_that_ends_at_a_limit_estimates_the_rest_of_the_input() {
    let hub = Hub::start();
    hub.commit("a/b", "one", &[("data/0.parquet", stack(0, 40))]);

    for limit in ["max-functions", "max-samples"] {
        let [local, remote] = [("local", "a/b/one/data"), ("remote", "hf://datasets/a/b/data")].map(|(name, input)| {
            let out = format!("{name}-{limit}");
            hub.expect(0, &format!("run {input} {RUN} --mutants 0 --{limit} 2 --out {out}"), &[]);
            counts(&hub.path(&out))
        });

        assert!(remote["unread_items"].as_u64() > Some(0), "--{limit}: {remote}");
        assert_eq!(remote, local, "--{limit}");
    }
}

#[test]
fn urls_name_files_folders_patterns_and_revisions() {
    let hub = Hub::start();
    hub.commit("a/b", "old", &[("data/0.parquet", stack(0, 3))]);
    let script = b"def load(n):\n    return n + 1\n".to_vec();
    hub.commit("a/b", "new", &[("b.py", script), ("data/0.parquet", stack(0, 1)), ("data/x/1.parquet", stack(1, 1))]);
    for (rest, functions) in [
        ("", 4),
        ("/data/", 4),
        ("/data/0.parquet", 2),
        ("/data/*.parquet", 2),
        ("/**/*.parquet", 4),
        ("@old/data", 6),
        ("@refs/pr/1/data/x", 2),
        ("/b.py", 1),
    ] {
        assert_eq!(
            hub.expect(0, &format!("collect hf://datasets/a/b{rest}"), &[]).0.lines().count(),
            functions,
            "{rest}"
        );
    }
}

#[test]
fn each_refusal_has_its_own_message() {
    let hub = Hub::start();
    ["a/b", "gated/b", "private/b", "spent/b"]
        .iter()
        .for_each(|name| hub.commit(name, "one", &[("0.parquet", stack(0, 1))]));
    let other = [("HF_TOKEN", "hf_other")];
    for (name, variables, message) in [
        ("gated/b", &[][..], "gated: accept the terms at http://127.0.0.1"),
        ("gated/b", &other, "your token has no access"),
        ("private/b", &[], "does not exist, or it is private; for a private one, set HF_TOKEN"),
        ("a/c", &TOKEN, "does not exist"),
        ("a/b@v2", &[], "no such revision"),
        ("a/b/data", &[], "no such file or folder"),
        ("a/b/*.jsonl", &[], "no object matches"),
        ("spent/b", &[], "limit for downloads"),
        ("a/b", &[("HF_HUB_OFFLINE", "1")], "HF_HUB_OFFLINE"),
    ] {
        let (_, said) = hub.expect(3, &format!("collect hf://datasets/{name}"), variables);
        assert!(said.contains(message), "{name}: {said}");
    }
    assert!(hub.expect(2, "collect hf://a/b", &[]).1.contains("hf://datasets/OWNER/NAME"));
    write(&hub.path("home/token"), "hf_secret\n");
    for variable in [("HUGGING_FACE_HUB_TOKEN", "hf_secret"), ("HF_HOME", "~/home"), ("HF_TOKEN_PATH", "home/token")] {
        hub.expect(0, "collect hf://datasets/gated/b", &[variable]);
    }
    write(&hub.path(".cache/huggingface/token"), "hf_secret");
    hub.expect(0, "collect hf://datasets/private/b", &[]);
}

#[test]
fn only_the_needed_columns_and_rows_are_fetched() {
    let hub = Hub::start();
    let names: Vec<String> = (0..10).map(|k| format!("data/{k}.parquet")).collect();
    let files: Vec<_> = names.iter().enumerate().map(|(k, name)| (name.as_str(), stack(200 * k, 200))).collect();
    hub.commit("a/b", "one", &files);
    let size = files[0].1.len() as u64;
    assert_eq!(hub.expect(0, "collect hf://datasets/a/b/data", &[]).0.lines().count(), 4000);
    let all = hub.downloaded_bytes();
    assert!(all < size, "{all} bytes of ten files with {size} each");
    hub.expect(0, "collect hf://datasets/a/b/data --max-functions 20", &[]);
    let few = hub.downloaded_bytes();
    assert!(few < all / 5, "{few} of {all} bytes");
}

#[test]
fn benchmarks_test_sets_and_samples_come_from_the_hub() {
    let hub = Hub::start();
    let benchmark = parquet(&[json!({"code": "def other(x):\n    return x - 1\n"})], 1);
    hub.commit("a/bench", "one", &[("README.md", b"# B".to_vec()), ("data/test-0.parquet", benchmark)]);
    write(&hub.path("t.parquet"), stack(0, 2));
    assert_eq!(hub.expect(0, "collect t.parquet --decontaminate hf://datasets/a/bench", &[]).0.lines().count(), 3);

    write(&hub.path("f.py"), "def twice(n: int):\n    return n * 2 + 7\n");
    hub.expect(0, &format!("run f.py {RUN} --out a/samples/one"), &[]);
    hub.commit("a/samples", "one", &[]);
    hub.expect(0, "select hf://datasets/a/samples --decontaminate hf://datasets/a/bench --out copy", &[]);
    hub.expect(0, "make-test test.jsonl --from hf://datasets/a/samples/data", &[]);
    hub.commit("a/test", "one", &[("data/test.jsonl", fs::read(hub.path("test.jsonl")).expect("a file"))]);
    write(
        &hub.path("answers.jsonl"),
        json!({"id": "f.py:1", "completion": "def twice(n): return 2 * n + 7"}).to_string(),
    );
    for (out, data) in [("e1", "a/test"), ("e2", "a/test/data/test.jsonl")] {
        let eval = format!("eval --data hf://datasets/{data} --completions answers.jsonl --out {out}");
        assert!(hub.expect(0, &eval, &[]).0.contains("1 correct"));
    }
}

#[test]
fn blobs_are_fetched_on_request_and_checked() {
    let hub = Hub::start();
    let id_of = |code: &[u8]| hex::encode(Sha1::digest(code));
    let mut rows = Vec::new();
    for k in 0..1000 {
        let code = [format!("def f(n):\n    return n + {k} # ").as_bytes(), b"\xe9\n"].concat();
        let file = hub.path(&format!("softwareheritage/content/{}", id_of(&code)));
        match k {
            1 => {}
            2 => write(&file, gzip(b"other")),
            _ => write(&file, gzip(&code)),
        }
        let id = if k == 3 { "../x".into() } else { id_of(&code) };
        rows.push(
            json!({"blob_id": id, "src_encoding": "ISO-8859-1", "language": if k == 4 { "Go" } else { "Python" }}),
        );
    }
    write(&hub.path("t.parquet"), parquet(&rows, 1000));
    assert!(hub.expect(2, "collect t.parquet", &[]).1.contains("--blobs s3://softwareheritage/content"));
    let (web, store) =
        (format!("{}/softwareheritage/content", hub.downloads), [("AWS_ENDPOINT_URL", hub.downloads.as_str())]);
    for mirror in ["softwareheritage/content", "s3://softwareheritage/content/", &web] {
        let (functions, _) = hub.expect(0, &format!("collect t.parquet --blobs {mirror} --rejected r"), &store);
        assert!(functions.lines().count() == 996 && functions.contains("n + 999 # é"), "{mirror}");
        let rejected = fs::read_to_string(hub.path("r")).expect("a file");
        let problems = ["is missing", "does not match its id", "has no valid id"];
        assert!(
            rejected.lines().count() == 3 && rejected.lines().zip(problems).all(|(line, it)| line.contains(it)),
            "{rejected}"
        );
    }
    assert!(hub.requests().iter().all(|request| request["token"].is_null()));
    hub.expect(0, &format!("collect t.parquet --blobs {web} --max-functions 10 --parse-threads 2"), &[]);
    assert!(hub.requests().len() < 80);
    assert!(hub.expect(3, &format!("collect t.parquet --blobs {web}/wrong"), &[]).1.contains("all missing"));
}

#[test]
fn the_card_names_the_tables_and_the_last_copy_serves_offline() {
    let hub = Hub::start();
    let card = b"---\nconfigs:\n- config_name: default\n  data_files: data/*\n---\n".to_vec();
    let script = b"def load(n):\n    return n + 1\n".to_vec();
    let files =
        [("README.md", card), ("b.py", script), ("data/0.parquet", stack(0, 1)), ("old/0.parquet", stack(1, 3))];
    hub.commit("a/b", "one", &files);
    assert_eq!(hub.expect(0, "collect hf://datasets/a/b", &[]).0.lines().count(), 2);

    hub.expect(0, &format!("run a/b/one/data {RUN} --out made/samples/one"), &[]);
    write(&hub.path("made/samples/refs.json"), json!({"main": "one"}).to_string());
    hub.requests();
    hub.expect(0, "select hf://datasets/made/samples --out online", &[]);
    assert!(!hub.requests().iter().any(|request| request.to_string().contains("/stages/")));
    hub.expect(0, "select hf://datasets/made/samples --out offline", &[("HF_HUB_OFFLINE", "1")]);
    assert!(hub.requests().is_empty());
    assert!(parts(&hub.path("online")) == parts(&hub.path("offline")));
}

#[test]
fn a_cache_serves_only_if_it_is_whole_and_also_while_the_hub_is_down() {
    let hub = Hub::start();
    let cache = |name: &str| hub.path(&format!(".cache/huggingface/hub/datasets--a--b/{name}"));
    write(&cache("refs/main"), "one");
    write(&cache("snapshots/one/x/0.parquet"), stack(0, 1));
    let offline = [("HF_HUB_OFFLINE", "1")];
    assert!(hub.expect(3, "collect hf://datasets/a/b/x", &offline).1.contains("does not list its files"));
    hub.expect(0, "collect hf://datasets/a/b/x/0.parquet", &offline);

    write(
        &cache("trees/one.json"),
        json!({"files": {"README.md": {}, "x/0.parquet": {}, "y/1.parquet": {}}}).to_string(),
    );
    for path in ["", "/*", "/*/*.parquet"] {
        assert!(hub.expect(3, &format!("collect hf://datasets/a/b{path}"), &offline).1.contains("y/1.parquet"));
    }
    let (whole, _) = hub.expect(0, "collect hf://datasets/a/b/x", &offline);

    hub.expect(0, &format!("run .cache/huggingface/hub/datasets--a--b/snapshots/one/x {RUN} --out c/d/one"), &[]);
    write(&hub.path("c/d/refs.json"), json!({"main": "one"}).to_string());
    hub.expect(0, "select hf://datasets/c/d --out online", &[]);
    let url = crate::chat::serve_app(axum::Router::new().fallback(axum::http::StatusCode::SERVICE_UNAVAILABLE));
    let down = [("HF_ENDPOINT", url.as_str())];
    let (functions, said) = hub.expect(0, "collect hf://datasets/a/b/x", &down);
    assert!(functions == whole && said.contains("read from the cache"), "{said}");
    hub.expect(0, "select hf://datasets/c/d --out down", &down);
    assert!(parts(&hub.path("online")) == parts(&hub.path("down")));
}

#[test]
fn a_pattern_takes_the_folders_that_it_matches_without_their_stale_shards() {
    let hub = Hub::start();
    let state = json!({"_data_files": [{"filename": "data-00000-of-00001.arrow"}]}).to_string().into_bytes();
    // The content of a table decides how it is read.
    let files = [
        ("data/0.parquet", stack(0, 1)),
        ("data/saved/data-00000-of-00001.arrow", stack(1, 1)),
        ("data/saved/data-00001-of-00002.arrow", stack(2, 1)),
        ("data/saved/state.json", state),
    ];
    hub.commit("a/b", "one", &files);
    for pattern in ["a/b/one/data/*", "hf://datasets/a/b/data/*"] {
        let (functions, said) = hub.expect(0, &format!("collect {pattern}"), &[]);
        assert!(functions.lines().count() == 4 && said.contains("earlier save_to_disk"), "{pattern}: {said}");
    }
}
