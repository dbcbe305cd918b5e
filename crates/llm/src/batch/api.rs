//! OpenAI's Batch API: uploads the requests, creates the batch, waits for it and downloads its results.

use std::{
    fs::File,
    io::Write as _,
    path::{Path, PathBuf},
    time::Duration,
};

use reqwest::{Method, RequestBuilder, header::CONTENT_TYPE};
use runtime::{error::Failure, failpoint, log_throttle::LogThrottle, print_note};
use serde_json::{Value, json};

use super::saved::{Batch, Ending};
use crate::http::{Endpoint, RequestError};

/// The pause between two looks, or after a failure, doubles from the first value to the second.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// Timeout for an upload or a download.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);

/// So long a provider may need until it lists a batch whose creation was cut off.
const LISTING_DELAY: Duration = Duration::from_secs(2);

/// Why a step has to be repeated, or cannot be done.
enum StepError {
    Provider(RequestError),
    Local(anyhow::Error),
}

impl From<RequestError> for StepError {
    fn from(error: RequestError) -> Self {
        Self::Provider(error)
    }
}

impl From<reqwest::Error> for StepError {
    fn from(error: reqwest::Error) -> Self {
        Self::Provider(error.into())
    }
}

impl From<std::io::Error> for StepError {
    fn from(error: std::io::Error) -> Self {
        Self::Local(error.into())
    }
}

/// Sends a batch unless the provider has it already, and waits until it ends. Returns the files with its results.
pub(super) async fn wait_for_results(
    batch: &mut Batch,
    provider: &Endpoint,
) -> Result<(Ending, Vec<PathBuf>), Failure> {
    let (mut pause, throttle) = (FIRST_PAUSE, LogThrottle::default());
    print_note!("{}: waiting for the provider to answer {} requests", batch.name, batch.requests.len());
    loop {
        provider.wait_out_pause().await;
        match advance(batch, provider).await {
            Ok(Some(end)) => return Ok(end),
            Ok(None) => {}
            Err(StepError::Local(error)) => return Err(error.context(format!("saving {}", batch.name)).into()),
            Err(StepError::Provider(error))
                if error.is_refusal() || error.is_out_of_quota || error.is_unimplemented() =>
            {
                let hint = match batch.id {
                    None => "If the server has no batch API, use --batch-dir".to_owned(),
                    Some(_) => format!("If the provider has lost it, delete {}", batch.path("json").display()),
                };
                return Err(Failure::Unavailable(format!("{}: {error}. {hint}", batch.name)));
            }
            Err(StepError::Provider(error)) if throttle.allows("failure") => {
                tracing::warn!(batch = batch.name, %error, "the batch API fails; trying again");
            }
            Err(StepError::Provider(_)) => {}
        }
        tokio::time::sleep(pause).await;
        pause = (2 * pause).min(MAX_PAUSE);
    }
}

/// Does the steps that are left. Returns `None` while the provider works. It can be repeated after any failure.
async fn advance(batch: &mut Batch, provider: &Endpoint) -> Result<Option<(Ending, Vec<PathBuf>)>, StepError> {
    let id = match batch.id.clone() {
        Some(id) => id,
        None => start(batch, provider).await?,
    };
    let status = call(provider, provider.request(Method::GET, &format!("/batches/{id}"))).await?;
    let error = &status["errors"]["data"][0];
    let ending = match status["status"].as_str().unwrap_or_default() {
        "completed" | "expired" => Ending::Done,
        "failed" if error["code"] == "token_limit_exceeded" => Ending::QueueFull,
        "failed" => Ending::Stopped(format!("has failed at the provider: {}", provider.printable(&error.to_string()))),
        "cancelled" => Ending::Stopped("was cancelled at the provider".into()),
        _ => return Ok(None),
    };
    let mut results = Vec::new();
    for kind in ["output", "error"] {
        if let Some(file) = status[format!("{kind}_file_id")].as_str().filter(|file| !file.is_empty()) {
            let path = batch.path(&format!("{kind}.jsonl"));
            download(provider, file, &path).await?;
            results.push(path);
        }
    }
    Ok(Some((ending, results)))
}

/// Creates the batch, unless an attempt that was cut off has done so. Returns its id.
async fn start(batch: &mut Batch, provider: &Endpoint) -> Result<String, StepError> {
    let (file, found) = match batch.file.clone() {
        Some(file) => (file.clone(), find(provider, &file).await?),
        None => (upload(batch, provider).await?, None),
    };
    let created = match found {
        Some(found) => found,
        None => {
            batch.file = Some(file.clone());
            batch.save().map_err(StepError::Local)?;
            failpoint::pass("batch-uploaded");
            let body = json!({ "input_file_id": file["id"], "endpoint": batch.url, "completion_window": "24h" });
            let created = call(provider, provider.request(Method::POST, "/batches").json(&body)).await;
            if created.as_ref().is_err_and(|error| error.is_refusal() || error.is_out_of_quota) {
                batch.file = None;
                batch.save().map_err(StepError::Local)?;
            }
            created?
        }
    };
    failpoint::pass("batch-sent");
    let id = created["id"].as_str().ok_or_else(|| RequestError::new("the new batch has no id"))?;
    batch.id = Some(id.to_owned());
    batch.save().map_err(StepError::Local)?;
    Ok(id.to_owned())
}

async fn upload(batch: &Batch, provider: &Endpoint) -> Result<Value, StepError> {
    // No line of JSON begins like this.
    let (boundary, name) = (format!("case2code-{}", batch.name), &batch.name);
    let mut body = format!(
        "--{boundary}\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n\
         --{boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{name}.jsonl\"\r\n\
         Content-Type: application/jsonl\r\n\r\n"
    )
    .into_bytes();
    // The batches of a round go up one after the other, so that only one is in memory.
    static UPLOADING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let _turn = UPLOADING.lock().await;
    std::io::copy(&mut File::open(batch.path("requests.jsonl"))?, &mut body)?;
    write!(body, "\r\n--{boundary}--\r\n")?;
    let request = provider.request(Method::POST, "/files").timeout(TRANSFER_TIMEOUT);
    let request = request.header(CONTENT_TYPE, format!("multipart/form-data; boundary={boundary}"));
    let file = call(provider, request.body(body)).await?;
    if file["id"].is_string() { Ok(file) } else { Err(RequestError::new("the uploaded file has no id").into()) }
}

/// The batch that was made from this file, if there is one.
async fn find(provider: &Endpoint, file: &Value) -> Result<Option<Value>, StepError> {
    tokio::time::sleep(LISTING_DELAY).await;
    let mut after: Option<String> = None;
    loop {
        let (client, request) = provider.request(Method::GET, "/batches").build_split();
        let mut request = request?;
        request
            .url_mut()
            .query_pairs_mut()
            .append_pair("limit", "100")
            .extend_pairs(after.iter().map(|id| ("after", id)));
        let page = provider.read_json(client.execute(request).await?).await?;
        let batches = page["data"].as_array().ok_or_else(|| RequestError::new("the list of batches is not valid"))?;
        if let Some(own) = batches.iter().find(|batch| batch["input_file_id"] == file["id"]) {
            return Ok(Some(own.clone()));
        }
        // The newest batch is first, and ours is not older than its file.
        let is_older =
            |batch: &Value| batch["created_at"].as_u64().is_some_and(|at| Some(at) < file["created_at"].as_u64());
        after = batches.last().and_then(|last| last["id"].as_str()).map(str::to_owned);
        if page["has_more"] != true || after.is_none() || batches.iter().all(is_older) {
            return Ok(None);
        }
    }
}

async fn download(provider: &Endpoint, id: &str, path: &Path) -> Result<(), StepError> {
    let request = provider.request(Method::GET, &format!("/files/{id}/content")).timeout(TRANSFER_TIMEOUT);
    let mut response = request.send().await?;
    if !response.status().is_success() {
        return Err(provider.failure(response).await.into());
    }
    let mut file = File::create(path)?;
    while let Some(chunk) = response.chunk().await? {
        file.write_all(&chunk)?;
    }
    Ok(())
}

async fn call(provider: &Endpoint, request: RequestBuilder) -> Result<Value, RequestError> {
    provider.read_json(request.send().await?).await
}
