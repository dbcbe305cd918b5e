//! OpenAI's Batch API: uploads the requests, creates the batch, waits for it and downloads its results.

use std::{
    fs::File,
    io::Write as _,
    path::{Path, PathBuf},
    time::Duration,
};

use reqwest::{Method, RequestBuilder, header::CONTENT_TYPE};
use runtime::{backoff::Backoff, error::Failure, failpoint, log_throttle::LogThrottle, print_note};
use serde_json::{Value, json};

use super::saved::{Batch, BatchEnding};
use crate::{error::RequestError, http::Endpoint};

/// The pause between two checks of a batch, or after a failure, doubles from the first value to the second.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(60);

/// Timeout for an upload or a download.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3600);

/// How long to wait before searching the provider's list for a batch whose creation was interrupted. A new batch may
/// not appear in the list at once.
const LISTING_DELAY: Duration = Duration::from_secs(2);

/// The code with which a provider says that too many tokens are waiting.
const QUEUE_FULL: &str = "token_limit_exceeded";

/// Why a step of a batch has to be repeated, or cannot be done.
enum BatchApiError {
    Provider(RequestError),
    /// The provider's response does not have OpenAI's form.
    OtherApi(&'static str),
    /// A file on this machine cannot be read or written.
    Local(anyhow::Error),
}

impl From<RequestError> for BatchApiError {
    fn from(error: RequestError) -> Self {
        Self::Provider(error)
    }
}

impl From<reqwest::Error> for BatchApiError {
    fn from(error: reqwest::Error) -> Self {
        Self::Provider(error.into())
    }
}

impl From<std::io::Error> for BatchApiError {
    fn from(error: std::io::Error) -> Self {
        Self::Local(error.into())
    }
}

/// Sends a batch unless the provider has it already, and waits until it ends. Returns how it has ended, and the files
/// with its results.
///
/// If `waits` is false, it fails with [`Failure::Waiting`] as soon as the provider works on the batch.
pub(super) async fn wait_for_results(
    batch: &mut Batch,
    provider: &Endpoint,
    waits: bool,
) -> Result<(BatchEnding, Vec<PathBuf>), Failure> {
    let mut backoff = Backoff::new(FIRST_PAUSE, MAX_PAUSE);
    let throttle = LogThrottle::default();
    print_note!("{}: waiting for the provider to answer {} requests", batch.name, batch.requests.len());

    loop {
        provider.wait_out_pause().await;
        match advance(batch, provider, &throttle).await {
            Ok(Some(ending_and_files)) => return Ok(ending_and_files),
            Ok(None) if !waits && batch.id.is_some() => {
                return Err(Failure::Waiting("the provider has the requests of this round".into()));
            }
            Ok(None) => {}
            Err(BatchApiError::Provider(error)) if error.code == QUEUE_FULL => {
                return Ok((BatchEnding::QueueFull, Vec::new()));
            }
            Err(error) => fail_unless_temporary(error, batch, &throttle)?,
        }
        tokio::time::sleep(backoff.next_pause()).await;
    }
}

/// Only logs an error that may go away by itself. Turns any other error into a failure with advice.
fn fail_unless_temporary(error: BatchApiError, batch: &Batch, throttle: &LogThrottle) -> Result<(), Failure> {
    match error {
        BatchApiError::Local(error) => Err(error.context(format!("saving {}", batch.name)).into()),
        BatchApiError::OtherApi(problem) => Err(Failure::Usage(format!(
            "--batch: {problem}, so the provider's batch API is not that of OpenAI. Cancel {} there, and start a \
             new run without --batch",
            batch.name
        ))),
        BatchApiError::Provider(error) if error.is_refusal() || error.is_out_of_quota || error.is_unimplemented() => {
            let hint = match batch.id {
                None => "If the server has no batch API, use --batch-dir".to_owned(),
                Some(_) => format!("If the provider has lost it, delete {}", batch.path("json").display()),
            };
            Err(Failure::Unavailable(format!("{}: {error}. {hint}", batch.name)))
        }
        BatchApiError::Provider(error) => {
            if throttle.allows("failure") {
                tracing::warn!(batch = batch.name, %error, "the batch API fails; trying again");
            }
            Ok(())
        }
    }
}

/// Creates the batch if necessary, checks its status, and downloads its results once it has ended. Returns `None` while
/// the provider is still working. This function can safely be called again after any failure.
async fn advance(
    batch: &mut Batch,
    provider: &Endpoint,
    throttle: &LogThrottle,
) -> Result<Option<(BatchEnding, Vec<PathBuf>)>, BatchApiError> {
    if batch.id.is_none() {
        start(batch, provider).await?;
    }
    let Some(id) = &batch.id else { return Ok(None) };

    let description = call(provider, provider.batch_request(Method::GET, &format!("/batches/{id}"))).await?;
    let Some(ending) = ending_of(&description, batch, provider, throttle) else { return Ok(None) };

    let files = download_results(&description, batch, provider).await?;
    Ok(Some((ending, files)))
}

/// Gets the provider's id for the batch, and saves it. The batch still has no id afterwards if the provider is checking
/// the uploaded file.
async fn start(batch: &mut Batch, provider: &Endpoint) -> Result<(), BatchApiError> {
    let Some(description) = find_or_create(batch, provider).await? else { return Ok(()) };
    failpoint::pass("batch-sent");

    let id = description["id"].as_str().ok_or(BatchApiError::OtherApi("the new batch has no id"))?;
    batch.id = Some(id.to_owned());
    batch.save().map_err(BatchApiError::Local)
}

/// Uploads the requests and creates the batch, unless an interrupted attempt has done so. Returns the provider's
/// description of the batch, or `None` while the provider is checking the uploaded file.
async fn find_or_create(batch: &mut Batch, provider: &Endpoint) -> Result<Option<Value>, BatchApiError> {
    let file = match batch.file.clone() {
        Some(file) => {
            if let Some(description) = find_batch_made_from(&file, provider).await? {
                return Ok(Some(description));
            }
            file
        }
        None => upload(batch, provider).await?,
    };

    batch.file = Some(file.clone());
    batch.save().map_err(BatchApiError::Local)?;
    failpoint::pass("batch-uploaded");
    if is_being_checked(&file, provider).await? {
        return Ok(None);
    }

    create(batch, &file, provider).await.map(Some)
}

/// Uploads the requests. Returns the provider's description of the file.
async fn upload(batch: &mut Batch, provider: &Endpoint) -> Result<Value, BatchApiError> {
    // The batches of a round are uploaded one after the other, so that only one of them is in memory.
    static UPLOADING: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let _turn = UPLOADING.lock().await;

    // The boundary cannot occur in the file, because no line of JSON begins like it.
    let name = &batch.name;
    let boundary = format!("case2code-{name}");
    let mut body = format!(
        "--{boundary}\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n\
         --{boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{name}.jsonl\"\r\n\
         Content-Type: application/jsonl\r\n\r\n"
    )
    .into_bytes();
    std::io::copy(&mut File::open(batch.requests_path())?, &mut body)?;
    write!(body, "\r\n--{boundary}--\r\n")?;

    let request = provider
        .batch_request(Method::POST, "/files")
        .timeout(TRANSFER_TIMEOUT)
        .header(CONTENT_TYPE, format!("multipart/form-data; boundary={boundary}"))
        .body(body);
    let file = call(provider, request).await?;

    let id = file["id"].as_str().ok_or(BatchApiError::OtherApi("the uploaded file has no id"))?;
    batch.stored_files.push(id.to_owned());
    Ok(file)
}

/// Whether the provider is still checking an uploaded file. Azure refuses a batch until it has done so.
async fn is_being_checked(uploaded_file: &Value, provider: &Endpoint) -> Result<bool, RequestError> {
    let is_pending = |file: &Value| matches!(status_of(file).as_str(), "pending" | "running");
    if !is_pending(uploaded_file) {
        return Ok(false);
    }

    let path = format!("/files/{}", uploaded_file["id"].as_str().unwrap_or_default());
    let file_now = call(provider, provider.batch_request(Method::GET, &path)).await?;
    Ok(is_pending(&file_now))
}

/// Creates the batch at the provider, and returns its description. If the provider refuses, the uploaded file is
/// deleted.
async fn create(batch: &mut Batch, file: &Value, provider: &Endpoint) -> Result<Value, BatchApiError> {
    let body = json!({ "input_file_id": file["id"], "endpoint": batch.url, "completion_window": "24h" });
    let result = call(provider, provider.batch_request(Method::POST, "/batches").json(&body)).await;

    let is_refused = result.as_ref().is_err_and(|error| error.is_refusal() || error.is_out_of_quota);
    if is_refused {
        batch.file = None;
        batch.save().map_err(BatchApiError::Local)?;
        delete_files(batch, provider).await;
    }
    Ok(result?)
}

/// Searches the provider's list of batches for one that was made from this file.
async fn find_batch_made_from(file: &Value, provider: &Endpoint) -> Result<Option<Value>, BatchApiError> {
    tokio::time::sleep(LISTING_DELAY).await;

    let mut last_id: Option<String> = None;
    loop {
        let page = page_of_batches(last_id.as_deref(), provider).await?;
        let batches = page["data"].as_array().ok_or_else(|| RequestError::new("the list of batches is not valid"))?;
        if let Some(found) = batches.iter().find(|batch| batch["input_file_id"] == file["id"]) {
            return Ok(Some(found.clone()));
        }

        // The list begins with the newest batch, and our batch cannot be older than its file.
        let is_past_our_file = batches.iter().all(|batch| is_older(batch, file));
        last_id = batches.last().and_then(|batch| batch["id"].as_str()).map(str::to_owned);
        let has_next_page = page["has_more"] == true && last_id.is_some();
        if is_past_our_file || !has_next_page {
            return Ok(None);
        }
    }
}

async fn page_of_batches(after_id: Option<&str>, provider: &Endpoint) -> Result<Value, RequestError> {
    let (client, request) = provider.batch_request(Method::GET, "/batches").build_split();
    let mut request = request?;

    request.url_mut().query_pairs_mut().append_pair("limit", "100");
    if let Some(id) = after_id {
        request.url_mut().query_pairs_mut().append_pair("after", id);
    }
    provider.read_json(client.execute(request).await?).await
}

/// Whether the batch was created before the file. Returns false if one of the two has no time of creation.
fn is_older(batch: &Value, file: &Value) -> bool {
    let times = batch["created_at"].as_u64().zip(file["created_at"].as_u64());
    times.is_some_and(|(batch_time, file_time)| batch_time < file_time)
}

/// Reads from the provider's description of a batch how it has ended. Returns `None` if it has not ended yet.
fn ending_of(description: &Value, batch: &Batch, provider: &Endpoint, throttle: &LogThrottle) -> Option<BatchEnding> {
    let first_error = &description["errors"]["data"][0];

    match status_of(description).as_str() {
        "completed" | "expired" => Some(BatchEnding::Done),
        "failed" if first_error["code"] == QUEUE_FULL => Some(BatchEnding::QueueFull),
        "failed" => {
            let error = provider.printable(&first_error.to_string());
            Some(BatchEnding::Stopped(format!("has failed at the provider: {error}")))
        }
        "cancelled" | "canceled" => Some(BatchEnding::Stopped("was cancelled at the provider".into())),
        "validating" | "in_progress" | "finalizing" | "cancelling" => None,
        unknown => {
            if throttle.allows(unknown) {
                let status = provider.printable(&description["status"].to_string());
                tracing::warn!(
                    batch = batch.name,
                    "the provider reports the unknown status {status}; waiting for another"
                );
            }
            None
        }
    }
}

/// The status of a batch or a file, in lower case. Some providers write it in capitals.
fn status_of(description: &Value) -> String {
    description["status"].as_str().unwrap_or_default().to_lowercase()
}

/// Downloads the file of answers and the file of errors, as far as they exist. Returns their paths.
async fn download_results(
    description: &Value,
    batch: &mut Batch,
    provider: &Endpoint,
) -> Result<Vec<PathBuf>, BatchApiError> {
    let mut paths = Vec::new();
    for kind in ["output", "error"] {
        let file_id = description[format!("{kind}_file_id")].as_str().unwrap_or_default();
        if file_id.is_empty() {
            continue;
        }

        let path = batch.path(&format!("{kind}.jsonl"));
        download(file_id, &path, provider).await?;
        paths.push(path);
        batch.stored_files.push(file_id.to_owned());
    }
    Ok(paths)
}

async fn download(file_id: &str, path: &Path, provider: &Endpoint) -> Result<(), BatchApiError> {
    let request = provider.batch_request(Method::GET, &format!("/files/{file_id}/content")).timeout(TRANSFER_TIMEOUT);
    let mut response = request.send().await?;
    if !response.status().is_success() {
        return Err(provider.read_error(response).await.into());
    }

    let mut file = File::create(path)?;
    while let Some(chunk) = response.chunk().await? {
        file.write_all(&chunk)?;
    }
    Ok(())
}

/// Deletes the requests and results of a batch at the provider. If a file cannot be deleted, a later process tries
/// again.
pub(super) async fn delete_files(batch: &mut Batch, provider: &Endpoint) {
    for id in std::mem::take(&mut batch.stored_files) {
        let error = match provider.batch_request(Method::DELETE, &format!("/files/{id}")).send().await {
            Ok(response) if response.status().is_success() || response.status() == 404 => continue,
            Ok(response) => provider.read_error(response).await,
            Err(error) => error.into(),
        };
        tracing::warn!(batch = batch.name, file = id, %error, "cannot delete a file at the provider");
        batch.stored_files.push(id);
    }

    // If the batch cannot be saved, a later process only repeats the deletions.
    let _ = batch.save();
}

async fn call(provider: &Endpoint, request: RequestBuilder) -> Result<Value, RequestError> {
    provider.read_json(request.send().await?).await
}
