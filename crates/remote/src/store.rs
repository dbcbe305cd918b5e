//! Connects to the object store that a URL refers to: `s3://bucket/key`, `gs://bucket/key` or `file:///path`.

use std::{ops::Range, path::Path, sync::Arc, time::Duration};

use bytes::Bytes;
use futures_util::StreamExt as _;
use object_store::{
    BackoffConfig, Certificate, ClientConfigKey, ClientOptions, GetOptions, GetRange, ObjectMeta, ObjectStore,
    RetryConfig,
    aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey},
    gcp::{GoogleCloudStorage, GoogleCloudStorageBuilder, GoogleConfigKey},
    local::LocalFileSystem,
    multipart::MultipartStore,
    path::Path as Key,
};
use url::Url;

use crate::{RemoteResult, store_errors::message_of};

/// This bucket is public, and lies in one region, whatever region the user has set.
const SOFTWARE_HERITAGE: &str = "softwareheritage";
/// The URL of the root of this machine's file system.
const LOCAL_BASE: &str = "file:///";

/// The parts of an object's URL.
#[derive(Clone)]
pub struct ObjectUrl {
    /// The store that has the object.
    pub store: Arc<dyn ObjectStore>,
    /// The same store, if it takes large files in pieces.
    pub multipart: Option<Arc<dyn MultipartStore>>,
    /// The URL up to the key.
    pub base: String,
    /// The name of the object in its store.
    pub key: String,
}

impl ObjectUrl {
    /// Reads a URL. Only the path of a `file://` URL is percent-encoded. The key in a bucket is taken literally, as in
    /// the stores' own tools.
    ///
    /// # Errors
    /// The URL or the store's settings in the environment are wrong. The message says what to change.
    pub fn parse(url: &str) -> Result<Self, String> {
        let (scheme, rest) = url.split_once("://").unwrap_or_default();
        if scheme == "file" {
            return Self::of_local_file(rest);
        }

        let (bucket, key) = rest.split_once('/').unwrap_or((rest, ""));
        let base = format!("{scheme}://{bucket}/");
        runtime::tls::use_ring();

        match scheme {
            "s3" | "gs" if bucket.is_empty() => Err(format!("no bucket: give {scheme}://BUCKET/KEY")),
            "s3" | "gs" if !is_bucket_name(bucket) => Err(format!("{bucket} cannot be the name of a bucket")),
            "s3" => Ok(Self::in_bucket(connect_s3(bucket)?, base, key)),
            "gs" => Ok(Self::in_bucket(connect_google(bucket)?, base, key)),
            _ => Err(format!(
                "{scheme}:// is not supported: give s3://, gs://, file://, a path, or for input hf://datasets/OWNER/NAME"
            )),
        }
    }

    /// Opens a folder to write to, by its URL or its path. A folder that is given by its path is created.
    ///
    /// # Errors
    /// Those of [`Self::parse`], or the folder cannot be created.
    pub fn of_folder(folder: &Path) -> Result<Self, String> {
        let mut url = match folder.to_str().filter(|folder| folder.contains("://")) {
            Some(url) => Self::parse(url)?,
            None => {
                let path = std::fs::create_dir_all(folder).and_then(|()| folder.canonicalize());
                let key = path.map_err(|error| error.to_string())?.display().to_string();
                Self { key, ..Self::parse(LOCAL_BASE)? }
            }
        };

        // Each write waits for the disk, because the writer may delete its own copy afterwards.
        if url.base == LOCAL_BASE {
            url.store = Arc::new(LocalFileSystem::new().with_fsync(true));
        }

        url.key = url.key.split('/').filter(|part| !part.is_empty()).collect::<Vec<_>>().join("/");
        Ok(url)
    }

    /// `location` is what follows `file://`.
    fn of_local_file(location: &str) -> RemoteResult<Self> {
        let Some(path) = location.strip_prefix("localhost").unwrap_or(location).strip_prefix('/') else {
            return Err("a path on this machine begins with file:///".into());
        };

        let mut key = Key::from_url_path(path).map_err(|error| error.to_string())?.to_string();
        // `Key` has dropped the `/` that marks a folder.
        if path.ends_with('/') && !key.is_empty() {
            key.push('/');
        }
        Ok(Self { store: Arc::new(LocalFileSystem::new()), multipart: None, base: LOCAL_BASE.into(), key })
    }

    fn in_bucket(store: impl ObjectStore + MultipartStore, base: String, key: &str) -> Self {
        let store = Arc::new(store);
        Self { store: Arc::clone(&store) as _, multipart: Some(store), base, key: key.into() }
    }
}

fn is_bucket_name(name: &str) -> bool {
    name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-._".contains(letter))
}

fn connect_s3(bucket: &str) -> RemoteResult<AmazonS3> {
    let options = client_options("AWS_", |name| match name.parse() {
        Ok(AmazonS3ConfigKey::Client(key)) => Some(key),
        _ => None,
    });
    let mut builder = AmazonS3Builder::from_env()
        .with_client_options(options)
        .with_bucket_name(bucket)
        .with_retry(retry_config())
        // An endpoint without TLS is the user's own choice.
        .with_allow_http(true)
        // Files are deleted one by one, and some stores lack the request that deletes several.
        .with_disable_bulk_delete(true);

    if bucket == SOFTWARE_HERITAGE {
        // Without credentials, the client would ask the machine's metadata server for some.
        if builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).is_none() {
            builder = builder.with_skip_signature(true);
        }
        builder = builder.with_region("us-east-1");
    }

    for key in [AmazonS3ConfigKey::S3Endpoint, AmazonS3ConfigKey::Endpoint] {
        check_endpoint("AWS_ENDPOINT_URL", builder.get_config_value(&key))?;
    }
    builder.build().map_err(|error| message_of(&error))
}

fn connect_google(bucket: &str) -> RemoteResult<GoogleCloudStorage> {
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

/// A request that always fails at once uses up its 10 retries in about 15 s. A request that stalls ends after the
/// client's own timeout of 30 s. No retry begins after 110 s, so such a request is sent four times.
fn retry_config() -> RetryConfig {
    let backoff = BackoffConfig { max_backoff: Duration::from_secs(4), base: 3.0, ..BackoffConfig::default() };
    RetryConfig { backoff, max_retries: 10, retry_timeout: Duration::from_secs(110) }
}

/// Returns the options of the HTTP client, with the user's own certificate authorities.
///
/// A store's builder accepts certificate authorities only as part of a complete `ClientOptions`. That value replaces
/// the options that the builder has read from the environment. So this reads the variables that begin with `prefix`
/// again. `option_named` says which option a variable sets.
fn client_options(prefix: &str, option_named: impl Fn(&str) -> Option<ClientConfigKey>) -> ClientOptions {
    let mut options = ClientOptions::new().with_allow_http(true);

    for (name, value) in std::env::vars_os() {
        let Some(name) = name.to_str().filter(|name| name.starts_with(prefix)) else { continue };
        let Some(value) = value.to_str() else { continue };

        if let Some(option) = option_named(&name.to_ascii_lowercase()) {
            options = options.with_config(option, value);
        }
    }

    for authority in runtime::tls::further_authorities().iter().flat_map(|der| Certificate::from_der(der)) {
        options = options.with_root_certificate(authority);
    }
    options
}

/// Checks an endpoint from the environment variable `name`, because the client panics if it is not a URL.
fn check_endpoint(name: &str, endpoint: Option<String>) -> Result<(), String> {
    let Some(endpoint) = endpoint else { return Ok(()) };

    let is_valid = Url::parse(&endpoint).is_ok_and(|url| ["http", "https"].contains(&url.scheme()));
    if is_valid { Ok(()) } else { Err(format!("{name} is {endpoint}, not a URL like https://HOST:PORT")) }
}

/// Fetches a range of an object, which must not have changed since it was found.
///
/// The store's client retries failed requests. If a response breaks off, this requests the rest again, as long as each
/// response brings some bytes.
pub(crate) async fn fetch(
    store: &dyn ObjectStore,
    meta: &ObjectMeta,
    range: Range<u64>,
) -> object_store::Result<Bytes> {
    let length = usize::try_from(range.end - range.start).map_err(generic_error)?;
    let mut bytes = Vec::with_capacity(length);

    while bytes.len() < length {
        let received_before = bytes.len();
        let options = GetOptions {
            range: Some(GetRange::Bounded(range.start + received_before as u64..range.end)),
            if_match: meta.e_tag.clone(),
            ..GetOptions::default()
        };
        let mut body = store.get_opts(&meta.location, options).await?.into_stream();

        let mut body_error = None;
        while let Some(chunk) = body.next().await {
            match chunk {
                Ok(chunk) => bytes.extend_from_slice(&chunk),
                Err(error) => {
                    body_error = Some(error);
                    break;
                }
            }
        }

        if bytes.len() == received_before {
            return Err(body_error.unwrap_or_else(|| generic_error("the response ended early")));
        }
    }
    Ok(bytes.into())
}

fn generic_error(message: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> object_store::Error {
    object_store::Error::Generic { store: "object", source: message.into() }
}
