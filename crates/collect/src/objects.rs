//! Finds objects by URL: `s3://bucket/key`, `gs://bucket/key` or `file:///path`.

use std::{collections::BTreeSet, path::PathBuf, sync::Arc, time::Duration};

use futures_util::TryStreamExt as _;
use object_store::{
    ObjectMeta, ObjectStore, ObjectStoreExt as _, RetryConfig,
    aws::{AmazonS3Builder, AmazonS3ConfigKey},
    gcp::{GoogleCloudStorageBuilder, GoogleConfigKey},
    local::LocalFileSystem,
    path::Path as Key,
};
use runtime::error::Failure;
use url::Url;

use super::{
    CollectSettings, folder,
    input::{Input, InputKind},
    object_file::{Object, message_of, wait},
    probe,
    settings::Files,
    skipped::{Skip, Skipped},
};

/// How long a failed request is retried.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);

pub(super) fn is_url(argument: &str) -> bool {
    argument.split_once("://").is_some_and(|(scheme, _)| {
        !scheme.is_empty() && scheme.chars().all(|char| char.is_ascii_alphanumeric() || "+-.".contains(char))
    })
}

/// Finds the objects that a URL names: a single one, or those that match a pattern, or those below a prefix that ends
/// in `/`. They are sorted by path component.
///
/// # Errors
/// [`Failure::Usage`] if the URL is not supported. [`Failure::Unavailable`] if nothing is found
/// or the store still fails after [`RETRY_TIMEOUT`].
pub(super) fn discover(url: &str, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Vec<Input>, Failure> {
    let usage = |message: String| Failure::Usage(format!("input {url}: {message}"));
    let unavailable = |message: String| Failure::Unavailable(format!("input {url}: {message}"));
    let ObjectUrl { store, base, key } = ObjectUrl::parse(url).map_err(usage)?;
    let parse_key = |key: &str| match Key::parse(key) {
        // `Key::parse` drops a `/` at the start, which would name a different object.
        Ok(path) if path.as_ref() == key.strip_suffix('/').unwrap_or(key) => Ok(path),
        Ok(_) => Err(usage("a key that begins with / is not supported".into())),
        Err(error) => Err(usage(error.to_string())),
    };
    // As with local files, an object of exactly this name comes first.
    let has_wildcard = key.contains(['*', '?', '[']);
    let is_pattern =
        has_wildcard && (InputKind::of_name(&key) == InputKind::Other || wait(store.head(&parse_key(&key)?)).is_err());
    let is_prefix = key.is_empty() || key.ends_with('/');
    // The folder up to the first wildcard is listed, and the result is filtered.
    let folder = key.find(['*', '?', '[']).map_or(&*key, |at| &key[..at]);
    let folder = folder.rfind('/').map_or("", |at| &folder[..=at]);
    let found = if is_pattern || is_prefix {
        wait(store.list(Some(&parse_key(folder)?)).try_collect::<Vec<_>>())
    } else {
        wait(store.head(&parse_key(&key)?)).map(|meta| vec![meta])
    };
    let pattern = is_pattern.then(|| glob::Pattern::new(&key)).transpose().map_err(|error| usage(error.to_string()))?;
    let options = glob::MatchOptions { require_literal_separator: true, ..glob::MatchOptions::new() };
    let input_of = |meta: ObjectMeta| {
        let key = meta.location.to_string();
        if pattern.as_ref().is_some_and(|pattern| !pattern.matches_with(&key, options)) {
            return None;
        }
        // As with local files, each match of a pattern counts as an argument of its own.
        let name = if is_prefix { key.strip_prefix(folder)? } else { key.rsplit('/').next()? };
        let url = format!("{base}{key}");
        Some(Input {
            path: PathBuf::from(&url),
            name: name.to_owned(),
            kind: InputKind::of_name(name),
            object: Some(Object { store: Arc::clone(&store), url, meta, failure: Arc::default() }),
            version: None,
        })
    };
    let found = found.map_err(|error| unavailable(message_of(&error)))?;
    let mut inputs: Vec<Input> = found.into_iter().filter_map(input_of).collect();
    if is_prefix {
        inputs = folder::choose(without_skipped(inputs, url, settings.files, skipped), settings, skipped)?;
    } else if is_pattern {
        // A pattern such as `corpus/*` also matches a README.
        let is_unknown = |input: &mut Input| match settings.files {
            Files::Legacy => !input.has_legacy_name(),
            _ => matches!(input.kind, InputKind::Data | InputKind::Other) && !probe::has_code(input, settings),
        };
        for input in inputs.extract_if(.., is_unknown) {
            input.check()?;
            skipped.add(Skip::NoCode, input.display_path());
        }
    }
    if inputs.is_empty() {
        return Err(if is_pattern {
            unavailable("no object matches".into())
        } else {
            folder::nothing_in(url, skipped)
        });
    }
    inputs.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(inputs)
}

/// Removes the objects below the prefix `url` that are hidden or part of an environment.
fn without_skipped(mut inputs: Vec<Input>, url: &str, files: Files, skipped: &mut Skipped) -> Vec<Input> {
    let mut left_out = BTreeSet::new();
    inputs.retain(|input| {
        let mut ends = input.name.match_indices('/').map(|(at, _)| at).chain([input.name.len()]);
        let skip = ends.find_map(|end| {
            let path = &input.name[..end];
            let skip = folder::skip_by_name(path.rsplit('/').next()?, end < input.name.len(), files)?;
            Some((skip, format!("{url}{path}")))
        });
        skip.map(|skip| left_out.insert(skip)).is_none()
    });
    left_out.into_iter().for_each(|(skip, path)| skipped.add(skip, path));
    inputs
}

/// The parts of an object's URL.
pub struct ObjectUrl {
    /// Where the object is.
    pub store: Arc<dyn ObjectStore>,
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
            return Ok(Self { store: Arc::new(LocalFileSystem::new()), base: "file:///".into(), key });
        }
        let (bucket, key) = rest.split_once('/').unwrap_or((rest, ""));
        runtime::tls::use_ring();
        let store = match scheme {
            "s3" | "gs" if bucket.is_empty() => return Err(format!("no bucket: give {scheme}://BUCKET/KEY")),
            "s3" | "gs" if !bucket.chars().all(|char| char.is_ascii_alphanumeric() || "-._".contains(char)) => {
                return Err(format!("{bucket} cannot be the name of a bucket"));
            }
            "s3" => s3(bucket),
            "gs" => google(bucket),
            _ => return Err(format!("{scheme}:// is not supported: give s3://, gs://, file:// or a path")),
        };
        Ok(Self { store: store?, base: format!("{scheme}://{bucket}/"), key: key.into() })
    }
}

fn retry_config() -> RetryConfig {
    RetryConfig { retry_timeout: RETRY_TIMEOUT, ..RetryConfig::default() }
}

fn s3(bucket: &str) -> Result<Arc<dyn ObjectStore>, String> {
    // An endpoint without TLS is the user's own choice.
    let builder = AmazonS3Builder::from_env().with_bucket_name(bucket).with_retry(retry_config()).with_allow_http(true);
    for key in [AmazonS3ConfigKey::S3Endpoint, AmazonS3ConfigKey::Endpoint] {
        check_endpoint("AWS_ENDPOINT_URL", builder.get_config_value(&key))?;
    }
    Ok(Arc::new(builder.build().map_err(|error| message_of(&error))?))
}

fn google(bucket: &str) -> Result<Arc<dyn ObjectStore>, String> {
    let builder = GoogleCloudStorageBuilder::from_env().with_bucket_name(bucket).with_retry(retry_config());
    check_endpoint("GOOGLE_BASE_URL", builder.get_config_value(&GoogleConfigKey::BaseUrl))?;
    Ok(Arc::new(builder.build().map_err(|error| message_of(&error))?))
}

/// Checks an endpoint from an environment variable, because the client panics if it is not a URL.
fn check_endpoint(name: &str, endpoint: Option<String>) -> Result<(), String> {
    let Some(endpoint) = endpoint else { return Ok(()) };
    let is_valid = Url::parse(&endpoint).is_ok_and(|url| ["http", "https"].contains(&url.scheme()));
    if is_valid { Ok(()) } else { Err(format!("{name} is {endpoint}, not a URL like https://HOST:PORT")) }
}
