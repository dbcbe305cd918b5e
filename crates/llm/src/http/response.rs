//! Reads the response of a server, or turns it into an error that the user can act on.

use std::time::{Duration, SystemTime};

use reqwest::Response;
use serde_json::Value;

use super::Endpoint;
use crate::error::RequestError;

/// Maximum size of a response. It is far more than a model writes, and still fits into a message for the broker, the
/// queue server that connects the workers.
const MAX_RESPONSE_BYTES: usize = 2 << 20;

/// How much of a server's error message appears in ours.
const MAX_SERVER_MESSAGE_CHARS: usize = 300;

impl Endpoint {
    /// Reads a response, which must be JSON.
    pub async fn read_json(&self, response: Response) -> Result<Value, RequestError> {
        if !response.status().is_success() {
            return Err(self.read_error(response).await);
        }

        let body = read_body(response).await?;
        serde_json::from_str(&body).map_err(|_| self.invalid_answer(&body))
    }

    /// Turns a response with an error status into an error. If the response asks the client to wait before retrying,
    /// this also pauses the endpoint, unless the error is a used-up quota.
    pub async fn read_error(&self, response: Response) -> RequestError {
        let status = response.status().as_u16();
        let retry_after = requested_pause(&response);
        let body = read_body(response).await.unwrap_or_default();
        let error = RequestError::of_response(status, &body, retry_after);

        if let Some(duration) = retry_after
            && !error.is_out_of_quota
        {
            self.pause(duration);
        }
        self.explained(RequestError { server_message: body, ..error })
    }

    pub(super) fn invalid_answer(&self, body: &str) -> RequestError {
        let error = RequestError::new("the LLM server sent no valid answer");
        self.explained(RequestError { server_message: body.to_owned(), ..error })
    }

    /// Adds what the user must know about this server to an error, and masks the secrets in it.
    pub(super) fn explained(&self, error: RequestError) -> RequestError {
        RequestError {
            server_message: self.printable(&error.server_message),
            key_variable: Some(self.key_variable),
            lacks_key: self.api_key.is_none(),
            proxy: self.proxy.clone(),
            ..error
        }
    }

    /// Returns the start of a server's message, on one line and without secrets.
    pub fn printable(&self, message: &str) -> String {
        // JSON can escape a character in several ways. Parsing and serializing the message again gives each secret the
        // spelling that `mask` looks for.
        let normalized = match serde_json::from_str::<Value>(message) {
            Ok(json) => json.to_string(),
            Err(_) => message.to_owned(),
        };

        let one_line = self.secrets.mask(normalized).replace(['\r', '\n'], " ");
        one_line.chars().take(MAX_SERVER_MESSAGE_CHARS).collect()
    }
}

pub(super) async fn read_body(mut response: Response) -> Result<String, RequestError> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        body.extend_from_slice(&chunk);
        if body.len() > MAX_RESPONSE_BYTES {
            return Err(RequestError::new("the answer is too long"));
        }
    }

    // Invalid UTF-8 is no error, because the token limit can cut an answer within a character.
    Ok(String::from_utf8_lossy(&body).into_owned())
}

/// Returns the pause in the header `retry-after-ms`, or else in `Retry-After`, which has seconds or a date.
fn requested_pause(response: &Response) -> Option<Duration> {
    let header = |name| response.headers().get(name)?.to_str().ok().map(str::trim);

    if let Some(pause) = header("retry-after-ms").and_then(|milliseconds| parse_duration(milliseconds, 1000.0)) {
        return Some(pause);
    }

    let seconds_or_date = header("retry-after")?;
    parse_duration(seconds_or_date, 1.0).or_else(|| time_until(seconds_or_date))
}

fn parse_duration(number: &str, units_per_second: f64) -> Option<Duration> {
    let units: f64 = number.parse().ok()?;
    Duration::try_from_secs_f64(units / units_per_second).ok()
}

fn time_until(http_date: &str) -> Option<Duration> {
    let date = httpdate::parse_http_date(http_date).ok()?;
    date.duration_since(SystemTime::now()).ok()
}
