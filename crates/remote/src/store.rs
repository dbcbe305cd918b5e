//! Object stores: `s3://bucket/key`, `gs://bucket/key` and `file:///path`.

use std::{ops::Range, path::Path, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::StreamExt as _;
use object_store::{
    BackoffConfig, Certificate, ClientConfigKey, ClientOptions, GetOptions, GetRange, ObjectMeta, ObjectStore,
    RetryConfig,
    aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey},
    client::HttpError,
    gcp::{GoogleCloudStorage, GoogleCloudStorageBuilder, GoogleConfigKey},
    local::LocalFileSystem,
    multipart::MultipartStore,
    path::Path as Key,
};
use url::Url;

use crate::Outcome;

/// This bucket is public, and lies in one region whatever the user's is.
const SOFTWARE_HERITAGE: &str = "softwareheritage";

/// The parts of an object's URL.
#[derive(Clone)]
pub struct ObjectUrl {
    /// Where the object is.
    pub store: Arc<dyn ObjectStore>,
    /// The same store, if it takes large files in parts.
    pub multipart: Option<Arc<dyn MultipartStore>>,
    /// The URL up to the key.
    pub base: String,
    /// The name of the object in its store.
    pub key: String,
}

impl ObjectUrl {
    /// Only paths of `file://` are percent-encoded. Keys are taken literally, as in the stores' own tools.
    ///
    /// # Errors
    /// The URL or the store's settings in the environment are wrong. The message says what to change.
    pub fn parse(url: &str) -> Result<Self, String> {
        let (scheme, rest) = url.split_once("://").unwrap_or_default();
        if scheme == "file" {
            let Some(path) = rest.strip_prefix("localhost").unwrap_or(rest).strip_prefix('/') else {
                return Err("a path on this machine begins with file:///".into());
            };
            let mut key = Key::from_url_path(path).map_err(|error| error.to_string())?.to_string();
            if path.ends_with('/') && !key.is_empty() {
                key.push('/');
            }
            return Ok(Self { store: Arc::new(LocalFileSystem::new()), multipart: None, base: "file:///".into(), key });
        }
        let (bucket, key) = rest.split_once('/').unwrap_or((rest, ""));
        runtime::tls::use_ring();
        let (store, multipart) = match scheme {
            "s3" | "gs" if bucket.is_empty() => return Err(format!("no bucket: give {scheme}://BUCKET/KEY")),
            "s3" | "gs" if !bucket.chars().all(|char| char.is_ascii_alphanumeric() || "-._".contains(char)) => {
                return Err(format!("{bucket} cannot be the name of a bucket"));
            }
            "s3" => both(s3(bucket)?),
            "gs" => both(google(bucket)?),
            _ => {
                return Err(format!(
                    "{scheme}:// is not supported: give s3://, gs://, file://, a path, or for input hf://datasets/OWNER/NAME"
                ));
            }
        };
        Ok(Self { store, multipart: Some(multipart), base: format!("{scheme}://{bucket}/"), key: key.into() })
    }

    /// A folder to write to, by its URL or its path. A path is created.
    ///
    /// # Errors
    /// Those of [`Self::parse`], or the folder cannot be created.
    pub fn of_folder(folder: &Path) -> Result<Self, String> {
        let mut url = match folder.to_str().filter(|folder| folder.contains("://")) {
            Some(url) => Self::parse(url)?,
            None => {
                let path = std::fs::create_dir_all(folder).and_then(|()| folder.canonicalize());
                let key = path.map_err(|error| error.to_string())?.display().to_string();
                Self { key, ..Self::parse("file:///")? }
            }
        };
        if url.base == "file:///" {
            // The writer may delete its own copy afterwards.
            url.store = Arc::new(LocalFileSystem::new().with_fsync(true));
        }
        url.key = url.key.split('/').filter(|part| !part.is_empty()).collect::<Vec<_>>().join("/");
        Ok(url)
    }
}

fn both(store: impl ObjectStore + MultipartStore) -> (Arc<dyn ObjectStore>, Arc<dyn MultipartStore>) {
    let store = Arc::new(store);
    (Arc::clone(&store) as _, store)
}

/// A request that fails at once is given up after about 15 s. One that stalls ends after 30 s, and is sent four times.
fn retry_config() -> RetryConfig {
    let backoff = BackoffConfig { max_backoff: Duration::from_secs(4), base: 3.0, ..BackoffConfig::default() };
    RetryConfig { backoff, max_retries: 10, retry_timeout: Duration::from_secs(110) }
}

/// Repeats a request whose response has stalled or broken off. The store's client retries only until a response begins.
///
/// # Errors
/// Those of the last attempt.
pub async fn again_if_cut<T, F: Future<Output = object_store::Result<T>>>(
    request: impl Fn() -> F,
) -> object_store::Result<T> {
    let is_cut = |error: &object_store::Error| matches!(error, object_store::Error::Generic { source, .. } if source.is::<HttpError>());
    for _ in 0..3 {
        match request().await {
            Err(error) if is_cut(&error) => {
                tracing::warn!(error = message_of(&error), "a response broke off; trying again")
            }
            result => return result,
        }
    }
    request().await
}

fn s3(bucket: &str) -> Outcome<AmazonS3> {
    let options = client_options("AWS_", |name| match name.parse() {
        Ok(AmazonS3ConfigKey::Client(key)) => Some(key),
        _ => None,
    });
    // An endpoint without TLS is the user's own choice.
    let builder = AmazonS3Builder::from_env()
        .with_client_options(options)
        .with_bucket_name(bucket)
        .with_retry(retry_config())
        .with_allow_http(true);
    // Files are deleted one by one, and some stores lack the request that deletes several.
    let builder = builder.with_disable_bulk_delete(true);
    // Without credentials, the client would ask the machine's metadata server for some.
    let is_anonymous =
        bucket == SOFTWARE_HERITAGE && builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).is_none();
    let builder = if is_anonymous { builder.with_skip_signature(true) } else { builder };
    let builder = if bucket == SOFTWARE_HERITAGE { builder.with_region("us-east-1") } else { builder };
    for key in [AmazonS3ConfigKey::S3Endpoint, AmazonS3ConfigKey::Endpoint] {
        check_endpoint("AWS_ENDPOINT_URL", builder.get_config_value(&key))?;
    }
    builder.build().map_err(|error| message_of(&error))
}

fn google(bucket: &str) -> Outcome<GoogleCloudStorage> {
    let options = client_options("GOOGLE_", |name| match name.parse() {
        Ok(GoogleConfigKey::Client(key)) => Some(key),
        _ => None,
    });
    let builder = GoogleCloudStorageBuilder::from_env()
        .with_client_options(options)
        .with_bucket_name(bucket)
        .with_retry(retry_config());
    check_endpoint("GOOGLE_BASE_URL", builder.get_config_value(&GoogleConfigKey::BaseUrl))?;
    builder.build().map_err(|error| message_of(&error))
}

/// The options in the variables that begin with `prefix`, and the user's own authorities. A builder takes authorities only
/// together with all other options.
fn client_options(prefix: &str, key_of: impl Fn(&str) -> Option<ClientConfigKey>) -> ClientOptions {
    let mut options = ClientOptions::new().with_allow_http(true);
    for (name, value) in std::env::vars_os() {
        let name = name.to_str().filter(|name| name.starts_with(prefix));
        if let Some((key, value)) = name.and_then(|name| key_of(&name.to_ascii_lowercase())).zip(value.to_str()) {
            options = options.with_config(key, value);
        }
    }
    let authorities = runtime::tls::further_authorities().iter().flat_map(|der| Certificate::from_der(der));
    authorities.fold(options, ClientOptions::with_root_certificate)
}

/// Checks an endpoint from an environment variable, because the client panics if it is not a URL.
fn check_endpoint(name: &str, endpoint: Option<String>) -> Result<(), String> {
    let Some(endpoint) = endpoint else { return Ok(()) };
    let is_valid = Url::parse(&endpoint).is_ok_and(|url| ["http", "https"].contains(&url.scheme()));
    if is_valid { Ok(()) } else { Err(format!("{name} is {endpoint}, not a URL like https://HOST:PORT")) }
}

/// Describes an error in one line, with the store's own message if that says more.
pub(crate) fn message_of(error: &object_store::Error) -> String {
    use object_store::Error;
    /// Servers that the client asks for credentials if the environment has none.
    const METADATA_SERVERS: [&str; 2] = ["169.254.169.254", "metadata.google.internal"];
    let original = error.to_string().split_whitespace().collect::<Vec<_>>().join(" ");
    let original =
        if original.chars().count() > 400 { original.chars().take(400).chain(['…']).collect() } else { original };
    let is_missing = || original.contains("<Code>NoSuchBucket</Code>") || original.contains("404 Not Found");
    match error {
        _ if matches!(error, Error::NotFound { .. }) || is_missing() => {
            "no such object or bucket (a prefix ends in /)".into()
        }
        _ if runtime::tls::is_about_certificate(error) => {
            format!("the server's certificate is not trusted: {} ({original})", runtime::tls::CERTIFICATE_ADVICE)
        }
        Error::Precondition { .. } | Error::NotModified { .. } => "it changed while it was read".into(),
        _ if METADATA_SERVERS.iter().any(|address| original.contains(address)) => format!(
            "no credentials in the environment: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (or \
             AWS_SKIP_SIGNATURE=true for a public bucket), or GOOGLE_APPLICATION_CREDENTIALS: {original}"
        ),
        _ if matches!(error, Error::PermissionDenied { .. }) || original.contains("403 Forbidden") => {
            format!("access denied: {original}")
        }
        _ => original,
    }
}

fn generic_error(message: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> object_store::Error {
    object_store::Error::Generic { store: "object", source: message.into() }
}

/// Fetches a range of an object, which must not have changed since it was found.
///
/// The store's client retries failed requests. If a response breaks off, the rest is requested again, as long as there
/// is progress.
pub(crate) async fn fetch(
    store: &dyn ObjectStore,
    meta: &ObjectMeta,
    range: Range<u64>,
) -> object_store::Result<Bytes> {
    let length = usize::try_from(range.end - range.start).map_err(generic_error)?;
    let mut bytes = Vec::with_capacity(length);
    while bytes.len() < length {
        let received = bytes.len();
        let options = GetOptions {
            range: Some(GetRange::Bounded(range.start + received as u64..range.end)),
            if_match: meta.e_tag.clone(),
            ..GetOptions::default()
        };
        let response = store.get_opts(&meta.location, options).await?;
        let mut body = response.into_stream();
        let error = loop {
            match body.next().await {
                Some(Ok(part)) => bytes.extend_from_slice(&part),
                Some(Err(error)) => break error,
                None => break generic_error("the response ended early"),
            }
        };
        if bytes.len() == received {
            return Err(error);
        }
    }
    Ok(bytes.into())
}
