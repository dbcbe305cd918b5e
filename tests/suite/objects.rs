//! Checks that input from object storage gives the same results as local files, even if the store fails at times. The
//! store is simulated here. The name of the bucket decides how it behaves.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, BufRead as _, BufReader, Write as _},
    path::Path,
    process::{Output, Stdio},
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use arrow_array::{ArrayRef, RecordBatch, StringArray};
use axum::{
    Router,
    body::Body,
    extract::{Request, State},
    response::Response,
    routing::get,
};
use bytes::Bytes;
use collect::{CollectSettings, Input, InputIdentity};
use futures_util::stream;
use parquet::{arrow::ArrowWriter, basic::Compression, file::properties::WriterProperties};
use tokio::sync::Semaphore;

use crate::{
    chat::{self, serve_app},
    process::{Running, journaled_outcomes, program},
};

/// A simulated object store. All buckets hold the same objects.
struct Store {
    objects: BTreeMap<String, Bytes>,
    /// The ranges that were requested: bucket, first byte, and number of bytes.
    requests: Mutex<Vec<(String, usize, usize)>>,
}

/// Starts the store and returns its URL.
fn serve(store: Arc<Store>) -> String {
    serve_app(Router::new().fallback(answer).with_state(store))
}

/// Starts a store with one object, `rows.jsonl`. It begins with these rows, and its rest never comes.
pub fn stalling_after(rows: String) -> String {
    let rest = format!("{}\n", serde_json::json!({ "content": "#".repeat(1 << 20) })).repeat(4);
    let objects = [("rows.jsonl".to_owned(), (rows + &rest).into())].into();
    let store = Arc::new(Store { objects, requests: Mutex::default() });
    serve_app(Router::new().fallback(move |request: Request| async move {
        let range = request.headers().get("range").and_then(|range| range.to_str().ok());
        if range.is_some_and(|range| !range.starts_with("bytes=0-")) {
            std::future::pending::<()>().await;
        }
        answer(State(store), request).await
    }))
}

fn plain(status: u16, body: impl Into<Body>) -> Response {
    Response::builder().status(status).body(body.into()).expect("all parts are valid")
}

/// Decodes a part of a URL. The clients for S3 and Google encode them differently.
fn decode(text: &str) -> String {
    url::form_urlencoded::parse(text.as_bytes()).next().map(|(name, _)| name.into_owned()).unwrap_or_default()
}

async fn answer(State(store): State<Arc<Store>>, request: Request) -> Response {
    let path = decode(request.uri().path().trim_start_matches('/'));
    let (bucket, key) = path.split_once('/').unwrap_or((&path, ""));
    match bucket {
        "denied" => return plain(403, "<Error><Code>AccessDenied</Code></Error>"),
        "gone" => return plain(404, "<Error><Code>NoSuchBucket</Code></Error>"),
        _ => {}
    }
    if key.is_empty() {
        let query = request.uri().query().unwrap_or_default();
        let prefix = decode(query.split('&').find_map(|part| part.strip_prefix("prefix=")).unwrap_or_default());
        let found = store.objects.iter().filter(|(key, _)| key.starts_with(&prefix));
        let entry = |(key, bytes): (&String, &Bytes)| {
            format!(
                "<Contents><Key>{key}</Key><LastModified>2026-01-01T00:00:00Z</LastModified><ETag>\"one\"</ETag>\
                 <Size>{}</Size></Contents>",
                bytes.len()
            )
        };
        let entries: String = found.map(entry).collect();
        return plain(200, format!("<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>"));
    }
    let Some(bytes) = store.objects.get(key) else { return plain(404, "<Error><Code>NoSuchKey</Code></Error>") };
    let header = |name: &str| request.headers().get(name).and_then(|value| value.to_str().ok()).map(str::to_owned);
    let range = header("range").and_then(|range| {
        let (first, last) = range.strip_prefix("bytes=")?.split_once('-')?;
        Some((first.parse::<usize>().ok()?, last.parse::<usize>().ok()?))
    });
    let response =
        Response::builder().header("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT").header("etag", "\"one\"");
    let Some((first, last)) = range else {
        let length = bytes.len();
        let body = if request.method() == "HEAD" { Body::empty() } else { Body::from(bytes.clone()) };
        return response.header("content-length", length).body(body).expect("all parts are valid");
    };
    assert_eq!(
        header("if-match").as_deref(),
        Some("\"one\""),
        "a range was requested without the condition that the object has not changed"
    );
    let count = {
        let mut requests = store.requests.lock().expect("nobody panics while holding it");
        requests.push((bucket.to_owned(), first, last + 1 - first));
        requests.iter().filter(|(of, ..)| of == bucket).count()
    };
    match bucket {
        "busy" if count % 4 == 1 => return plain(503, "<Error><Code>SlowDown</Code></Error>"),
        "changed" if first > 0 => return plain(412, "<Error><Code>PreconditionFailed</Code></Error>"),
        _ => {}
    }
    let part = bytes.slice(first..=last);
    let length = part.len();
    // The bucket `cut` breaks off long responses. The first request for a block starts at a multiple of 4096. The
    // request for its missing end does not, and is answered completely.
    let body = if bucket == "cut" && first % 4096 == 0 && length > 1_000_000 {
        let broken = io::Error::from(io::ErrorKind::BrokenPipe);
        Body::from_stream(stream::iter([Ok(part.slice(..length - 777)), Err(broken)]))
    } else {
        Body::from(part)
    };
    response
        .status(206)
        .header("content-range", format!("bytes {first}-{last}/{}", bytes.len()))
        .header("content-length", length)
        .body(body)
        .expect("all parts are valid")
}

/// Writes files of every kind that `collect` reads.
fn corpus(folder: &Path) -> io::Result<()> {
    // A long column that nobody reads makes the file several blocks long, but quick to collect.
    let unread = "long ".repeat(10_000);
    let row = |k: usize| {
        let content = format!("def f{k}(a):\n    return a + {k}\n");
        format!("{}\n", serde_json::json!({ "id": k, "unread": unread, "content": content }))
    };
    let rows: String = (0..100).map(row).collect();
    fs::create_dir_all(folder.join("py/sub"))?;
    fs::write(folder.join("rows.jsonl"), &rows)?;
    let mut gzip =
        flate2::write::GzEncoder::new(fs::File::create(folder.join("rows.jsonl.gz"))?, flate2::Compression::fast());
    gzip.write_all(rows.as_bytes())?;
    gzip.finish()?;
    fs::write(folder.join("rows.jsonl.zst"), zstd::encode_all(rows.as_bytes(), 1)?)?;
    fs::write(folder.join("py/b.py"), "def f(a):\n    return a * 2\n")?;
    fs::write(folder.join("py/a.py"), "def g(a):\n    return a * 3\n")?;
    fs::write(folder.join("py/sub/a.py"), "def h(a):\n    return a * 4\n")?;
    fs::write(folder.join("py/empty.py"), "")?;
    fs::write(folder.join("py/notes.jsonl"), "{}\n")?;

    let column =
        |of: &dyn Fn(usize) -> String| Arc::new((0..100).map(|k| Some(of(k))).collect::<StringArray>()) as ArrayRef;
    let columns = [
        ("content", column(&|k| format!("def f(a):\n    return a - {k}\n"))),
        ("unread", column(&|k| k.to_string().repeat(150_000))),
    ];
    let batch = RecordBatch::try_from_iter(columns).expect("columns of one length");
    let properties = WriterProperties::builder()
        .set_compression(Compression::UNCOMPRESSED)
        .set_dictionary_enabled(false)
        .set_max_row_group_row_count(Some(50))
        .build();
    let file = fs::File::create(folder.join("rows.parquet"))?;
    let mut writer = ArrowWriter::try_new(file, batch.schema(), Some(properties)).expect("a file of ours");
    writer.write(&batch).expect("a file of ours");
    writer.close().expect("a file of ours");
    Ok(())
}

/// The environment variables that make `case2code` use the simulated store.
pub fn environment(store: &str) -> [(&str, &str); 6] {
    [
        ("AWS_ENDPOINT_URL", store),
        ("AWS_ACCESS_KEY_ID", "key"),
        ("AWS_SECRET_ACCESS_KEY", "secret"),
        ("GOOGLE_BASE_URL", store),
        ("GOOGLE_SKIP_SIGNATURE", "true"),
        ("NO_PROXY", "127.0.0.1"),
    ]
}

/// Runs `collect` on an input. Returns its output and the rejections.
fn collect(input: &str, store: &str, rejected: &Path) -> (Output, String) {
    let mut collect = program("case2code");
    collect.args(["collect", input, "--rejected"]).arg(rejected).envs(environment(store));
    let output = collect.output().expect("it starts");
    (output, fs::read_to_string(rejected).unwrap_or_default())
}

#[test]
fn objects_give_the_same_results_as_files() {
    let folder = tempfile::tempdir().expect("a folder");
    let files = folder.path().join("50% of it");
    corpus(&files).expect("files of ours");
    let mut objects: BTreeMap<String, Bytes> = BTreeMap::new();
    for name in ["rows.jsonl", "rows.jsonl.gz", "rows.jsonl.zst", "rows.parquet"] {
        objects.insert(format!("a b/{name}"), fs::read(files.join(name)).expect("just written").into());
    }
    for name in ["py/b.py", "py/a.py", "py/sub/a.py", "py/empty.py", "py/notes.jsonl"] {
        objects.insert(name.to_owned(), fs::read(files.join(name)).expect("just written").into());
    }
    let parquet_bytes = objects["a b/rows.parquet"].len();
    let store = Arc::new(Store { objects, requests: Mutex::default() });
    let url = serve(Arc::clone(&store));
    let rejected = folder.path().join("rejected.jsonl");
    let encoded = files.display().to_string().replace('%', "%25").replace(' ', "%20");

    for (file, object) in [
        ("rows.jsonl", "a b/rows.jsonl"),
        ("rows.jsonl.gz", "a b/rows.jsonl.gz"),
        ("rows.jsonl.zst", "a b/rows.jsonl.zst"),
        ("rows.parquet", "a b/rows.parquet"),
        ("rows.jsonl*", "a b/rows.jsonl*"),
        ("py/", "py/"),
    ] {
        let (local, local_rejections) = collect(&format!("{}/{file}", files.display()), &url, &rejected);
        assert!(local.status.success() && !local.stdout.is_empty(), "{file}");
        let urls = ["plain", "busy", "cut"].map(|bucket| format!("s3://{bucket}/{object}"));
        let others = [format!("gs://plain/{object}"), format!("file://{encoded}/{file}")];
        for input in urls.into_iter().chain(others) {
            let (output, rejections) = collect(&input, &url, &rejected);
            assert!(output.status.success(), "{input}: {}", String::from_utf8_lossy(&output.stderr));
            assert!(output.stdout == local.stdout, "{input}: other functions");
            assert!(rejections == local_rejections, "{input}: other rejections");
        }
        let requests = std::mem::take(&mut *store.requests.lock().expect("nobody panics while holding it"));
        let of = |bucket: &str| {
            requests
                .iter()
                .filter(move |(of, ..)| of == bucket)
                .map(|(_, first, length)| (*first, *length))
                .collect::<Vec<_>>()
        };
        if file == "rows.parquet" {
            // The bucket is read twice, as S3 and as Google storage.
            let read = of("plain").iter().map(|(_, length)| length).sum::<usize>() / 2;
            assert!(read < parquet_bytes / 2, "one column took {read} of {parquet_bytes} bytes");
        }
        if file == "rows.jsonl" {
            assert!(
                of("cut").iter().any(|(_, length)| *length == 777),
                "only the missing end of a block must be requested again: {:?}",
                of("cut")
            );
        }
    }
}

#[test]
fn a_retry_ends_if_it_cannot_download_the_settings_of_its_run() {
    let has_refused = Arc::new(AtomicBool::new(false));
    let url = serve_app(Router::new().fallback(move || async move {
        let status = if has_refused.swap(true, Ordering::Relaxed) { 404 } else { 403 };
        plain(status, "<Error></Error>")
    }));
    let folder = tempfile::tempdir().expect("a folder");

    let mut retry = program("case2code");
    retry.args(["retry", "s3://plain/run/", "--out"]).arg(folder.path().join("out")).envs(environment(&url));
    let output = retry.output().expect("it starts");

    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(3) && stderr.contains("access denied"), "{stderr}");
}

#[test]
fn unreadable_input_gives_a_clear_error() {
    let folder = tempfile::tempdir().expect("a folder");
    let row = serde_json::json!({ "content": "x".repeat(1000) });
    let objects = [("rows.jsonl".to_owned(), format!("{row}\n").repeat(5000).into())].into();
    let url = serve(Arc::new(Store { objects, requests: Mutex::default() }));
    for (input, code, message) in [
        ("s3://changed/rows.jsonl", 3, "it changed while it was read"),
        ("s3://denied/rows.jsonl", 3, "access denied"),
        ("s3://denied/", 3, "access denied"),
        ("s3://gone/rows.jsonl", 3, "no such object or bucket"),
        ("s3://gone/", 3, "no such object or bucket"),
        ("s3://plain/other.jsonl", 3, "no such object or bucket"),
        ("s3://plain/none/", 3, "it has no Python file"),
        ("s3://plain/*.parquet", 3, "no object matches"),
        ("s3://plain/rows", 3, "no such object"),
        ("s3://plain//rows.jsonl", 2, "begins with /"),
        ("s3:///rows.jsonl", 2, "no bucket"),
        ("s3://a b/rows.jsonl", 2, "cannot be the name"),
        ("ftp://plain/rows.jsonl", 2, "ftp:// is not supported"),
        ("file://rows.jsonl", 2, "begins with file:///"),
        ("file:///nowhere/rows.jsonl", 3, "no such object"),
        ("file:///nowhere/", 3, "it has no Python file"),
    ] {
        let (output, _) = collect(input, &url, &folder.path().join("rejected.jsonl"));
        let stderr = String::from_utf8_lossy(&output.stderr);
        let last = stderr.lines().last().unwrap_or_default();
        assert_eq!(output.status.code(), Some(code), "{input}: {stderr}");
        assert!(last.starts_with(&format!("error: input {input}: ")) && last.contains(message), "{input}: {stderr}");
    }
}

/// The store fails while a model is working on a function. The model's answer must be saved before the run ends.
#[test]
fn a_run_saves_what_is_in_flight_when_the_input_fails() {
    let row = |k: usize| serde_json::json!({ "content": format!("def f{k}(a):\n    return a + {k}\n") });
    let rows: String = (0..500).map(|k| format!("{}\n", row(k))).collect();
    let rest = format!("{}\n", serde_json::json!({ "content": "#".repeat(1 << 20) })).repeat(4);
    let objects = [("rows.jsonl".to_owned(), (rows + &rest).into())].into();
    let store = Arc::new(Store { objects, requests: Mutex::default() });
    let (request_received, input_failed) = (Arc::new(Semaphore::new(0)), Arc::new(Semaphore::new(0)));

    let received = Arc::clone(&request_received);
    let url = serve_app(Router::new().fallback(move |request: Request| async move {
        let range = request.headers().get("range").and_then(|range| range.to_str().ok());
        if range.is_some_and(|range| !range.starts_with("bytes=0-")) {
            let _received = received.acquire().await;
            return plain(412, "<Error><Code>PreconditionFailed</Code></Error>");
        }
        answer(State(store), request).await
    }));
    let failed = Arc::clone(&input_failed);
    let complete = move |body: String| async move {
        if body.contains("def f") {
            request_received.add_permits(1);
            let _failed = failed.acquire().await;
        }
        let text = "```python\nexamples = [dict(a=1), dict(a=2), dict(a=3), dict(a=4)]\n```";
        serde_json::json!({ "choices": [{ "message": { "content": text }, "finish_reason": "stop" }] }).to_string()
    };
    let models = || async { serde_json::json!({ "data": [{ "id": "small" }] }).to_string() };
    let model = chat::routes(complete).route("/v1/models", get(models));
    let model = format!("{}/v1", serve_app(model));

    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("out");
    let mut run = program("case2code");
    run.args(["run", "s3://plain/rows.jsonl", "--writer", "openai", "--review", "off"]);
    run.args(["--llm-url", &model, "--out"]).arg(&out);
    let mut run = Running(run.envs(environment(&url)).stderr(Stdio::piped()).spawn().expect("it starts"));
    let stderr = BufReader::new(run.0.stderr.take().expect("it is piped"));
    let mut stderr_lines = stderr.lines().map_while(Result::ok).inspect(|line| eprintln!("{line}"));
    assert!(
        stderr_lines.any(|line| line.contains("finishing what is in flight")),
        "the run did not wait for what is in flight"
    );
    input_failed.add_permits(1000);
    assert!(
        stderr_lines.any(|line| line.starts_with("error: input s3://plain/rows.jsonl")),
        "the run does not say why it ends"
    );
    assert_eq!(run.wait(Duration::from_secs(300)), Some(3));
    assert!(journaled_outcomes(&out) > 0, "the answer was not saved");
}

#[test]
fn an_invalid_endpoint_gives_a_clear_error() {
    let rejected = tempfile::NamedTempFile::new().expect("a file of ours");
    for endpoint in ["nonsense", "http://a b/", "http://host:port", "ftp://host"] {
        let (output, _) = collect("s3://plain/rows.jsonl", endpoint, rejected.path());
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && stderr.contains("not a URL"), "{endpoint}: {stderr}");
        assert!(!stderr.contains("panicked"), "{stderr}");
    }
}

#[test]
fn a_changed_object_changes_the_identity_of_the_input() {
    let folder = tempfile::tempdir().expect("a folder");
    let (one, other) = (folder.path().join("a.py"), folder.path().join("b.py"));
    fs::write(&one, "a = 1\n").expect("a file of ours");
    let identity = || {
        let urls = [format!("file://{}/", folder.path().display()).into()];
        let found = Input::discover(&urls, &CollectSettings::default()).expect("it is there");
        InputIdentity::of(&urls, &found, &CollectSettings::default()).expect("no stdin").0
    };
    let first = identity();
    assert_eq!((first.bytes, identity()), (6, first.clone()));
    fs::write(&one, "a = 22\n").expect("a file of ours");
    let second = identity();
    assert_ne!(first, second);
    fs::rename(&one, &other).expect("a file of ours");
    assert_ne!(second, identity());
}
