//! Masks keys and passwords in the messages of a server. Some servers repeat them in their errors.

use std::cmp::Reverse;

use base64::{Engine as _, prelude::BASE64_STANDARD};
use percent_encoding::percent_decode_str;
use reqwest::{Url, header::HeaderMap};

/// Shorter values are not masked, because a placeholder key such as `x` would mask parts of ordinary words.
const MIN_SECRET_BYTES: usize = 4;

/// The secrets that one server gets, in each form in which it may repeat them.
#[derive(Clone)]
pub(super) struct EndpointSecrets {
    /// The longest is first, so that a secret that contains another one is masked as a whole.
    texts: Vec<String>,
}

impl EndpointSecrets {
    /// Every value in the headers and in the query counts as a secret.
    pub fn new(api_key: Option<&str>, url: &Url, headers: &HeaderMap, query: &str) -> Self {
        let header_values = headers.values().filter_map(|value| value.to_str().ok());
        let query_values = query.split('&').filter_map(|pair| pair.split_once('=')).map(|(_name, value)| value);
        let login = login_secrets(url);
        let values = header_values.chain(query_values).chain(api_key).chain(login.iter().map(String::as_str));

        let mut texts = Vec::new();
        for value in values {
            // Of a header such as `Bearer KEY`, the server may repeat only `KEY`. In JSON, it escapes any quotes.
            let without_scheme = value.rsplit(' ').next().unwrap_or(value);
            texts.extend([value.to_owned(), value.escape_debug().to_string(), without_scheme.to_owned()]);
        }

        texts.retain(|text| text.len() >= MIN_SECRET_BYTES);
        texts.sort_by_key(|text| Reverse(text.len()));
        Self { texts }
    }

    pub fn mask(&self, mut message: String) -> String {
        for secret in &self.texts {
            message = message.replace(secret, "***");
        }
        message
    }
}

/// Returns the secret of a URL's login: as it is written, decoded, and as it appears in the header `Authorization`.
fn login_secrets(url: &Url) -> Vec<String> {
    // A user name without a password is a token.
    let secret = url.password().unwrap_or(url.username());
    if secret.is_empty() {
        return Vec::new();
    }

    let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
    let user = decode(url.username());
    let password = decode(url.password().unwrap_or(""));
    vec![secret.to_owned(), decode(secret), BASE64_STANDARD.encode(format!("{user}:{password}"))]
}
