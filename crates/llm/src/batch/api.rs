//! OpenAI's Batch API: uploads the requests, creates the batch, waits for it and downloads its results.

use std::{
    fs::File,
    io::Write as _,
    path::{Path, PathBuf},
    time::Duration,
};

use backon::{BackoffBuilder, ExponentialBuilder};
use reqwest::{Method, RequestBuilder, header::CONTENT_TYPE};
use runtime::{error::Failure, failpoint, log_throttle::LogThrottle, print_note};
use serde_json::{Value, json};

use super::saved::{Batch, Ending};
use crate::{error::RequestError, http::Endpoint};

/// The pause between two looks, or after a failure, doubles from the first value to the second.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// Timeout for an upload or a download.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);

/// So long a provider may need until it lists a batch whose creation was cut off.
const LISTING_DELAY: Duration = Duration::from_secs(2);

/// The code with which a provider says that too many tokens are waiting.
const QUEUE_FULL: &str = "token_limit_exceeded";

/// Why a step has to be repeated, or cannot be done.
enum StepError {
    Provider(RequestError),
    /// The provider's response does not have OpenAI's form.
    OtherApi(&'static str),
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
    waits: bool,
) -> Result<(Ending, Vec<PathBuf>), Failure> {
    let pauses = ExponentialBuilder::new().with_min_delay(FIRST_PAUSE).with_max_delay(MAX_PAUSE).without_max_times();
    let (mut pauses, throttle) = (pauses.build(), LogThrottle::default());
    print_note!("{}: waiting for the provider to answer {} requests", batch.name, batch.requests.len());
    loop {
        provider.wait_out_pause().await;
        match advance(batch, provider, &throttle).await {
            Ok(Some(end)) => return Ok(end),
            Ok(None) if !waits && batch.id.is_some() => {
                return Err(Failure::Waiting("the provider has the requests of this round".into()));
            }
            Ok(None) => {}
            Err(StepError::Local(error)) => return Err(error.context(format!("saving {}", batch.name)).into()),
            Err(StepError::OtherApi(problem)) => {
                return Err(Failure::Usage(format!(
                    "--batch: {problem}, so the provider's batch API is not that of OpenAI. Cancel {} there, and start a \
                     new run without --batch",
                    batch.name
                )));
            }
            Err(StepError::Provider(error)) if error.code == QUEUE_FULL => return Ok((Ending::QueueFull, Vec::new())),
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
        tokio::time::sleep(pauses.next().unwrap_or(MAX_PAUSE)).await;
    }
}

/// Does the steps that are left. Returns `None` while the provider works. It can be repeated after any failure.
async fn advance(
    batch: &mut Batch,
    provider: &Endpoint,
    throttle: &LogThrottle,
) -> Result<Option<(Ending, Vec<PathBuf>)>, StepError> {
    if batch.id.is_none() {
        start(batch, provider).await?;
    }
    let Some(id) = batch.id.clone() else { return Ok(None) };
    let status = call(provider, provider.batch_request(Method::GET, &format!("/batches/{id}"))).await?;
    let error = &status["errors"]["data"][0];
    let ending = match status_of(&status).as_str() {
        "completed" | "expired" => Ending::Done,
        "failed" if error["code"] == QUEUE_FULL => Ending::QueueFull,
        "failed" => Ending::Stopped(format!("has failed at the provider: {}", provider.printable(&error.to_string()))),
        "cancelled" | "canceled" => Ending::Stopped("was cancelled at the provider".into()),
        "validating" | "in_progress" | "finalizing" | "cancelling" => return Ok(None),
        unknown => {
            if throttle.allows(unknown) {
                let status = provider.printable(&status["status"].to_string());
                tracing::warn!(
                    batch = batch.name,
                    "the provider reports the unknown status {status}; waiting for another"
                );
            }
            return Ok(None);
        }
    };
    let mut results = Vec::new();
    for kind in ["output", "error"] {
        if let Some(file) = status[format!("{kind}_file_id")].as_str().filter(|file| !file.is_empty()) {
            let path = batch.path(&format!("{kind}.jsonl"));
            download(provider, file, &path).await?;
            results.push(path);
            batch.stored_files.push(file.to_owned());
        }
    }
    Ok(Some((ending, results)))
}

/// Providers differ in their capitals.
fn status_of(object: &Value) -> String {
    object["status"].as_str().unwrap_or_default().to_lowercase()
}

/// Creates the batch, unless an attempt that was cut off has done so. It has no id while the provider checks its file.
async fn start(batch: &mut Batch, provider: &Endpoint) -> Result<(), StepError> {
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
            if is_being_checked(provider, &file).await? {
                return Ok(());
            }
            let body = json!({ "input_file_id": file["id"], "endpoint": batch.url, "completion_window": "24h" });
            let created = call(provider, provider.batch_request(Method::POST, "/batches").json(&body)).await;
            if created.as_ref().is_err_and(|error| error.is_refusal() || error.is_out_of_quota) {
                batch.file = None;
                batch.save().map_err(StepError::Local)?;
                delete_files(batch, provider).await;
            }
            created?
        }
    };
    failpoint::pass("batch-sent");
    batch.id = Some(created["id"].as_str().ok_or(StepError::OtherApi("the new batch has no id"))?.to_owned());
    batch.save().map_err(StepError::Local)
}

/// Azure checks an uploaded file, and refuses a batch until it has done so.
async fn is_being_checked(provider: &Endpoint, uploaded: &Value) -> Result<bool, RequestError> {
    let is_pending = |file: &Value| ["pending", "running"].contains(&status_of(file).as_str());
    let path = format!("/files/{}", uploaded["id"].as_str().unwrap_or_default());
    Ok(is_pending(uploaded) && is_pending(&call(provider, provider.batch_request(Method::GET, &path)).await?))
}

/// Deletes the requests and results of a batch at the provider. A later process tries again with those that stay.
pub(super) async fn delete_files(batch: &mut Batch, provider: &Endpoint) {
    for id in std::mem::take(&mut batch.stored_files) {
        let error = match provider.batch_request(Method::DELETE, &format!("/files/{id}")).send().await {
            Ok(response) if response.status().is_success() || response.status() == 404 => continue,
            Ok(response) => provider.failure(response).await,
            Err(error) => error.into(),
        };
        tracing::warn!(batch = batch.name, file = id, %error, "cannot delete a file at the provider");
        batch.stored_files.push(id);
    }
    let _ = batch.save(); // otherwise a later process deletes them again
}

async fn upload(batch: &mut Batch, provider: &Endpoint) -> Result<Value, StepError> {
    // No line of JSON begins like this.
    let (boundary, name) = (format!("case2code-{}", batch.name), batch.name.clone());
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
    let request = provider.batch_request(Method::POST, "/files").timeout(TRANSFER_TIMEOUT);
    let request = request.header(CONTENT_TYPE, format!("multipart/form-data; boundary={boundary}"));
    let file = call(provider, request.body(body)).await?;
    let id = file["id"].as_str().ok_or(StepError::OtherApi("the uploaded file has no id"))?;
    batch.stored_files.push(id.to_owned());
    Ok(file)
}

/// The batch that was made from this file, if there is one.
async fn find(provider: &Endpoint, file: &Value) -> Result<Option<Value>, StepError> {
    tokio::time::sleep(LISTING_DELAY).await;
    let mut after: Option<String> = None;
    loop {
        let (client, request) = provider.batch_request(Method::GET, "/batches").build_split();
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
    let request = provider.batch_request(Method::GET, &format!("/files/{id}/content")).timeout(TRANSFER_TIMEOUT);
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
