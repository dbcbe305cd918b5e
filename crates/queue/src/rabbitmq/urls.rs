//! Reads the value of `--amqp-url`, which lists the nodes of a cluster, separated by commas.

use lapin::uri::AMQPUri;
use runtime::{error::Failure, timers};

/// Returns the address of each node.
pub fn parse_urls(urls: &str) -> Result<Vec<AMQPUri>, Failure> {
    split_urls(urls).map(|url| parse_url(&url)).collect()
}

/// Removes user names and passwords from a list of URLs, so that it can be shown.
pub fn without_passwords(urls: &str) -> String {
    let shown_urls: Vec<String> = split_urls(urls).map(without_password).collect();
    shown_urls.join(",")
}

/// Splits a list of URLs. A comma separates only if `amqp` follows it, because a password may contain commas.
fn split_urls(urls: &str) -> impl Iterator<Item = String> {
    // Splitting removes `amqp` from the start of each URL except the first.
    let pieces = urls.split(",amqp").enumerate();
    pieces.map(|(position, piece)| if position == 0 { piece.to_owned() } else { format!("amqp{piece}") })
}

fn parse_url(url: &str) -> Result<AMQPUri, Failure> {
    if has_at_sign_after_host(url) {
        return Err(invalid_url(url, "there is an @ after the host"));
    }
    let mut uri = url.parse::<AMQPUri>().map_err(|error| invalid_url(url, &error))?;

    // Most clients take `amqp://host/` for the default virtual host.
    if uri.vhost.is_empty() {
        uri.vhost = "/".into();
    }
    uri.query.heartbeat.get_or_insert(timers::HEARTBEAT.get().as_secs_f64().ceil() as u16);
    uri.query.connection_timeout.get_or_insert(timers::CONNECT_TIMEOUT.get().as_millis() as u64);
    Ok(uri)
}

/// Detects a user name or password that is not encoded. For example, `amqp://a@b/c:d@host` is a valid URL, but its host
/// is `b`.
fn has_at_sign_after_host(url: &str) -> bool {
    let Some((_scheme, after_scheme)) = url.split_once("://") else { return false };
    let Some((_host, path)) = after_scheme.split_once('/') else { return false };
    path.contains('@')
}

fn invalid_url(url: &str, error: &str) -> Failure {
    let hint = "in user and password, write %2F for /, %40 for @, %3A for :, %23 for #, %3F for ? and %25 for %";
    Failure::Usage(format!("--amqp-url {}: {error} ({hint})", without_passwords(url)))
}

fn without_password(url: String) -> String {
    if let Some((scheme, _)) = url.split_once("://")
        && let Some((_, host_and_path)) = url.rsplit_once('@')
    {
        return format!("{scheme}://{host_and_path}");
    }
    url
}
