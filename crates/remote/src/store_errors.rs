//! Handles the errors of the library `object_store`: it repeats a request that broke off, and words the other errors.

use object_store::{Error, client::HttpError};

/// A request whose response breaks off is sent again this many times.
const MAX_REPEATS: usize = 3;
/// The library's own message is cut off after this many characters.
const MAX_MESSAGE_CHARS: usize = 400;
/// The library asks these servers for credentials if the environment has none.
const METADATA_SERVERS: [&str; 2] = ["169.254.169.254", "metadata.google.internal"];

/// Repeats a request whose response has stalled or broken off. The store's client retries only until a response begins.
///
/// # Errors
/// Those of the last attempt.
pub async fn again_if_cut<T, F: Future<Output = object_store::Result<T>>>(
    request: impl Fn() -> F,
) -> object_store::Result<T> {
    for _ in 0..MAX_REPEATS {
        match request().await {
            Err(error) if is_cut(&error) => {
                tracing::warn!(error = message_of(&error), "a response broke off; trying again");
            }
            result => return result,
        }
    }
    request().await
}

fn is_cut(error: &Error) -> bool {
    matches!(error, Error::Generic { source, .. } if source.is::<HttpError>())
}

/// Describes an error in one line. The library's own message is added where it says more.
pub(crate) fn message_of(error: &Error) -> String {
    let original = short_line(&error.to_string());

    let is_missing = matches!(error, Error::NotFound { .. })
        || original.contains("<Code>NoSuchBucket</Code>")
        || original.contains("404 Not Found");
    if is_missing {
        return "no such object or bucket (a prefix ends in /)".into();
    }

    if runtime::tls::is_about_certificate(error) {
        return format!("the server's certificate is not trusted: {} ({original})", runtime::tls::CERTIFICATE_ADVICE);
    }

    if matches!(error, Error::Precondition { .. } | Error::NotModified { .. }) {
        return "it changed while it was read".into();
    }

    if METADATA_SERVERS.iter().any(|address| original.contains(address)) {
        return format!(
            "no credentials in the environment: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (or \
             AWS_SKIP_SIGNATURE=true for a public bucket), or GOOGLE_APPLICATION_CREDENTIALS: {original}"
        );
    }

    let is_denied = matches!(error, Error::PermissionDenied { .. }) || original.contains("403 Forbidden");
    if is_denied { format!("access denied: {original}") } else { original }
}

fn short_line(text: &str) -> String {
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if line.chars().count() <= MAX_MESSAGE_CHARS {
        return line;
    }

    line.chars().take(MAX_MESSAGE_CHARS).chain(['…']).collect()
}
