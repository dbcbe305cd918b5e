//! `--out s3://…` with a store that stalls or fails during an upload. The store is simulated here.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    process::Command,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use axum::{
    Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    http::HeaderMap,
    response::Response,
};
use serde_json::json;

use crate::{
    chat::serve_app,
    corpora::{json_lines, write},
    datasets::RUN,
    histories,
    process::{HIGH_LIMIT, Running, command, wait_until},
    standing::ONE_REQUEST_EACH,
};

const DEADLINE: Duration = Duration::from_secs(300);

#[derive(Default)]
struct Store {
    objects: BTreeMap<String, Vec<u8>>,
    /// The parts of each unfinished upload.
    uploads: BTreeMap<String, Vec<u8>>,
    begun: usize,
    /// The uploads for which a part was sent. A process may end before it has learnt the id of any other.
    with_parts: BTreeSet<String>,
    /// Kinds of requests that get no answer once, and that are always refused.
    stalling: BTreeSet<&'static str>,
    refused: BTreeSet<&'static str>,
}

impl Store {
    fn unfinished_uploads(&self) -> usize {
        self.uploads.keys().filter(|id| self.with_parts.contains(*id)).count()
    }

    fn backup_sizes(&self) -> Vec<usize> {
        let backup = self.objects.iter().filter(|(key, _)| key.contains(".backup/"));
        backup.map(|(_, bytes)| bytes.len()).collect()
    }
}

type Shared = Arc<Mutex<Store>>;

fn lock(store: &Shared) -> MutexGuard<'_, Store> {
    store.lock().expect("nobody panics while holding it")
}

async fn answer(State(store): State<Shared>, request: Request) -> Response {
    let (request, body) = request.into_parts();
    let query: BTreeMap<_, _> =
        url::form_urlencoded::parse(request.uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
    let (key, id) = (request.uri.path().trim_start_matches("/bucket/").to_owned(), query.get("uploadId").cloned());
    let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let kind = match (request.method.as_str(), &id) {
        ("GET", _) if query.contains_key("list-type") => "list",
        ("GET", _) => "get",
        ("PUT", None) => "put",
        ("PUT", Some(_)) => "part",
        ("POST", None) => "begin",
        ("POST", Some(_)) => "complete",
        (_, None) => "delete",
        (_, Some(_)) => "abort",
    };
    lock(&store).with_parts.extend(id.clone().filter(|_| kind == "part"));
    if lock(&store).stalling.remove(kind) {
        return std::future::pending().await;
    }
    let (mut store, id) = (lock(&store), id.unwrap_or_default());
    let (status, body): (u16, Vec<u8>) = match kind {
        "delete" if store.refused.contains(kind) => (403, Vec::new()),
        _ if store.refused.contains(kind) => (400, Vec::new()),
        "list" => {
            let entry = |(key, bytes): (&String, &Vec<u8>)| {
                format!(
                    "<Contents><Key>{key}</Key><LastModified>2026-01-01T00:00:00Z</LastModified><Size>{}</Size></Contents>",
                    bytes.len()
                )
            };
            (
                200,
                format!("<ListBucketResult>{}</ListBucketResult>", store.objects.iter().map(entry).collect::<String>())
                    .into(),
            )
        }
        "get" => store.objects.get(&key).map_or((404, Vec::new()), |bytes| (200, bytes.clone())),
        "put" => (200, store.objects.insert(key, body.into()).map(|_| Vec::new()).unwrap_or_default()),
        "delete" => (store.objects.remove(&key).map_or(404, |_| 204), Vec::new()),
        "begin" => {
            store.begun += 1;
            let id = store.begun.to_string();
            store.uploads.insert(id.clone(), Vec::new());
            (200, format!("<Result><UploadId>{id}</UploadId></Result>").into())
        }
        "part" => (store.uploads.get_mut(&id).map(|parts| parts.extend(body)).map_or(404, |()| 200), Vec::new()),
        "complete" => {
            let parts = store.uploads.remove(&id).unwrap_or_default();
            store.objects.insert(key, parts);
            (200, "<Result><ETag>e</ETag></Result>".into())
        }
        _ => (store.uploads.remove(&id).map_or(404, |_| 204), Vec::new()),
    };
    let response = Response::builder().header("etag", "\"e\"");
    let response = match range_in(&request.headers).filter(|_| status == 200) {
        Some((first, last)) => response
            .status(206)
            .header("content-range", format!("bytes {first}-{last}/{}", body.len()))
            .body(Body::from(body[first..=last].to_vec())),
        None => response.status(status).body(Body::from(body)),
    };
    response.expect("all parts are valid")
}

fn range_in(headers: &HeaderMap) -> Option<(usize, usize)> {
    let (first, last) = headers.get("range")?.to_str().ok()?.strip_prefix("bytes=")?.split_once('-')?;
    Some((first.parse().ok()?, last.parse().ok()?))
}

/// A command whose rejections need several parts.
fn run(folder: &Path, store: &Shared) -> Command {
    write(
        &folder.join("t.jsonl"),
        json_lines(&vec![json!({"content": format!("x = '{}'", "x".repeat(12_000))}); 1000]),
    );
    with_store(folder, &format!("run t.jsonl {RUN} --format jsonl --no-stages"), store)
}

fn with_store(folder: &Path, line: &str, store: &Shared) -> Command {
    let mut run = command(folder, &format!("{line} --out s3://bucket/out"));
    run.env("AWS_ENDPOINT_URL", serve_app(Router::new().fallback(answer).with_state(Arc::clone(store))));
    run.envs([("AWS_ACCESS_KEY_ID", "dummy"), ("AWS_SECRET_ACCESS_KEY", "dummy"), ("NO_PROXY", "127.0.0.1")]);
    run
}

#[test]
fn an_upload_that_fails_or_is_killed_leaves_no_parts() {
    let (folder, store) = (tempfile::tempdir().expect("a folder"), Shared::default());
    let mut run = run(folder.path(), &store);
    lock(&store).refused.insert("part");
    assert_eq!(run.status().expect("it starts").code(), Some(3));
    assert!(!lock(&store).with_parts.is_empty());
    assert_eq!(lock(&store).unfinished_uploads(), 0, "after a failure");

    lock(&store).refused.clear();
    lock(&store).stalling.insert("part");
    let process = Running(run.spawn().expect("it starts"));
    wait_until("a part is sent", DEADLINE, || lock(&store).stalling.is_empty());
    drop(process);
    assert_eq!(lock(&store).unfinished_uploads(), 1);
    assert!(run.status().expect("it starts").success());
    assert_eq!(lock(&store).unfinished_uploads(), 0, "after a kill");
    assert!(lock(&store).objects["out/rejected/part-00000.jsonl"].len() > 12_000_000);
}

#[test]
fn the_backup_goes_even_without_the_right_to_delete() {
    for may_delete in [true, false] {
        let (scene, _) = histories::scene();
        histories::write_corpus(&scene.path().join("corpus"), &[1, 2, 3, 4, 5, 6]);
        let store = Shared::default();
        if !may_delete {
            lock(&store).refused.insert("delete");
        }
        let exit_code = |flags: &str| {
            let line = format!("run corpus {ONE_REQUEST_EACH} --model any --llm-url {} {flags}", scene.url);
            with_store(scene.path(), &line, &store).status().expect("it starts").code()
        };
        assert_eq!(exit_code("--work-dir first --max-tokens-total 3000"), Some(5));
        assert!(!lock(&store).backup_sizes().is_empty());
        assert_eq!(exit_code(&format!("--work-dir second {HIGH_LIMIT}")), Some(0));
        assert_eq!(scene.asked("inputs").len(), 6);
        let left = lock(&store).backup_sizes();
        assert_eq!(left.is_empty(), may_delete);
        assert_eq!(left.iter().sum::<usize>(), 0);
    }
}

#[test]
#[ignore = "long: make test-all runs it"]
fn a_stalled_request_is_sent_again() {
    let (folder, store) = (tempfile::tempdir().expect("a folder"), Shared::default());
    lock(&store).stalling.extend(["list", "get"]);
    assert!(run(folder.path(), &store).status().expect("it starts").success());
    assert!(lock(&store).stalling.is_empty() && lock(&store).objects.contains_key("out/run.json"));
}
