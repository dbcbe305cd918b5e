//! Why a request has failed, and who is to blame.

use std::{io::ErrorKind, time::Duration};

use runtime::{
    attempt::StageError,
    tls::{CERTIFICATE_ADVICE, is_about_certificate},
};
use serde_json::Value;

use crate::settings::KEY_VARIABLE;

/// Maximum pause that a server can ask for. Some ask for days when a quota is used up, but a new key may help earlier.
pub(crate) const MAX_RETRY_AFTER: Duration = Duration::from_secs(300);

/// Codes and types of errors that say that an account has no money left.
const QUOTA_CODES: [&str; 5] = [
    "insufficient_quota",
    "billing_hard_limit_reached",
    "billing_not_active",
    "budget_exceeded",
    "exceeded_current_quota_error",
];

/// Anthropic has no code for an empty account. It answers HTTP 400, and its message starts like this.
const QUOTA_MESSAGES: [&str; 2] =
    ["Your credit balance is too low", "You have reached your specified API usage limits"];

/// How OpenAI, llama.cpp and vLLM say in the code, the type or the parameter of an error that the context is too small.
const CONTEXT_CODES: [&str; 4] = ["context_length_exceeded", "exceed_context_size_error", "input_tokens", "input_text"];

/// Other versions of vLLM, SGLang and Anthropic say so only in words.
const CONTEXT_WORDS: [&str; 3] = ["context length", "max_model_len", "prompt is too long"];

const TOO_LONG: &str = "says that the prompt and --max-tokens exceed the model's maximum context length";

/// Why a request got no answer.
#[derive(Debug)]
pub enum CallError {
    /// The servers work, but refuse this request. The text says how, without times or addresses.
    Refused(String),
    /// The servers work, but time out or fail on this request.
    Failed {
        /// It has no times or addresses either.
        reason: String,
        /// Whether the last try has timed out. A simpler request would then be no quicker.
        is_timeout: bool,
    },
    /// The model has used all its tokens for thinking. It would do so on any server.
    OnlyThoughts(String),
    /// No server works, or the request waits for a batch.
    Service(StageError),
}

impl From<CallError> for StageError {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Refused(reason) | CallError::OnlyThoughts(reason) => Self::Refused(reason),
            CallError::Failed { reason, .. } => Self::Unanswered(reason),
            CallError::Service(error) => error,
        }
    }
}

/// Why one attempt got no answer.
#[derive(Debug, Default)]
pub(crate) struct RequestError {
    /// The HTTP status, or 0 if the server sent none or if its answer is invalid.
    pub status: u16,
    /// What happened. It can become part of a record, so it contains nothing that the server said.
    pub description: String,
    /// The server's message, for logs and errors.
    pub server_message: String,
    /// The code of the error, or nothing.
    pub code: String,
    /// The field of the request that the server does not support, if it says so.
    pub unsupported_field: Option<String>,
    /// Whether the prompt and the token limit do not fit into the model's context.
    pub is_too_long: bool,
    /// How long the server wants the client to wait.
    pub retry_after: Option<Duration>,
    /// Whether the account has no money or quota left, so that waiting does not help.
    pub is_out_of_quota: bool,
    /// Whether no answer has come in time.
    pub is_timeout: bool,
    /// Whether no connection was made.
    pub is_unreachable: bool,
    /// Whether the host refused or reset the connection, as it does while its server is not listening.
    pub is_port_closed: bool,
    /// The variable that a message tells the user to check. `None` stands for the usual one.
    pub key_variable: Option<&'static str>,
    /// Whether the request was sent without a key.
    pub lacks_key: bool,
    /// Whether the server's certificate is not trusted.
    pub is_untrusted: bool,
    /// The address of the proxy that the request has passed.
    pub proxy: Option<String>,
}

impl RequestError {
    /// Whether the status is 503.
    pub fn is_unavailable(&self) -> bool {
        self.status == 503
    }

    /// Whether the status is 501.
    pub fn is_unimplemented(&self) -> bool {
        self.status == 501
    }

    pub fn new(description: impl Into<String>) -> Self {
        Self { description: description.into(), ..Self::default() }
    }

    /// The error for a response with this status and this body.
    pub fn of_response(status: u16, body: &str, retry_after: Option<Duration>) -> Self {
        let error = error_in(body);
        // A quota that returns within minutes is a rate limit.
        let is_out_of_quota = (status == 402 || reports_used_up_quota(&error))
            && retry_after.is_none_or(|pause| pause >= MAX_RETRY_AFTER);
        let is_too_long = matches!(status, 400 | 413 | 422) && reports_small_context(&error);
        let what = match status {
            _ if is_too_long => TOO_LONG,
            _ if is_out_of_quota => "says that the quota is used up",
            429 => "limits the rate of requests",
            400..500 => "refused the request",
            _ => "failed",
        };
        let code = error["code"].as_str().unwrap_or_default().to_owned();
        let unsupported_field = error["param"].as_str().filter(|_| code.starts_with("unsupported_")).map(str::to_owned);
        let description = format!("the LLM server {what} (HTTP {status})");
        Self { status, retry_after, is_out_of_quota, is_too_long, code, unsupported_field, ..Self::new(description) }
    }

    /// The error for a request that does not fit into the model's context.
    pub fn too_long(status: u16) -> Self {
        Self { status, is_too_long: true, ..Self::new(format!("the LLM server {TOO_LONG} (HTTP {status})")) }
    }

    /// Whether the status is 4xx.
    pub fn has_client_status(&self) -> bool {
        (400..500).contains(&self.status)
    }

    /// Whether the client sends too many requests.
    pub fn is_rate_limit(&self) -> bool {
        self.status == 429 && !self.is_out_of_quota
    }

    /// Whether the server may accept the request with other fields.
    pub fn is_about_body(&self) -> bool {
        matches!(self.status, 400 | 422) && !self.is_out_of_quota
    }

    /// Whether the server refuses the key, or the quota is used up.
    pub fn is_about_account(&self) -> bool {
        matches!(self.status, 401 | 403) || self.is_out_of_quota
    }

    /// Whether the port that refuses connections is that of a proxy.
    pub fn is_proxy_down(&self) -> bool {
        self.proxy.is_some() && self.is_unreachable && self.is_port_closed
    }

    /// Whether a proxy may have caused it. An LLM server sends its own errors as JSON.
    fn may_be_from_proxy(&self) -> bool {
        matches!(self.status, 0 | 407 | 502..=504) || !self.server_message.starts_with(['{', '['])
    }

    pub fn may_be_about_model(&self) -> bool {
        self.is_about_body() || self.status == 404
    }

    /// Adds what the server said about another form of the same request.
    pub fn with_message_of(mut self, other: &Self) -> Self {
        if self.server_message != other.server_message {
            self.server_message = format!("{}; then {}", self.server_message, other.server_message);
        }
        self
    }

    /// Whether the server refuses the request. Otherwise it failed, did not answer in time, or sent no valid answer.
    pub fn is_refusal(&self) -> bool {
        self.has_client_status() && !matches!(self.status, 408 | 409 | 425 | 429) && !self.is_out_of_quota
    }

    /// The error for a request that is given up, because the server answers only other requests.
    pub fn blamed_on_request(&self) -> CallError {
        if self.is_refusal() {
            return CallError::Refused(self.description.clone());
        }
        if self.is_rate_limit() {
            return CallError::Refused(
                "the LLM server answers other requests, but always refuses this one (HTTP 429)".into(),
            );
        }
        let reason = format!("the LLM server answers other requests, but not this one: {}", self.description);
        CallError::Failed { reason, is_timeout: self.is_timeout }
    }
}

/// What happened, what the server said, and which settings to check.
impl std::fmt::Display for RequestError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.description)?;
        if !self.server_message.is_empty() {
            write!(f, " ({})", self.server_message)?;
        }
        if let Some(proxy) = self.proxy.as_ref().filter(|_| self.may_be_from_proxy()) {
            let part = if self.is_proxy_down() { "refused by" } else { "through" };
            write!(f, ", {part} the proxy {proxy} (to go around it, add the host to no_proxy)")?;
        }
        let key = self.key_variable.unwrap_or(KEY_VARIABLE);
        match self.status {
            _ if self.is_untrusted => write!(f, ": {CERTIFICATE_ADVICE}"),
            407 => write!(f, ": put the proxy's user and password into http_proxy or https_proxy"),
            _ if self.is_out_of_quota => write!(f, ": add credit or change {key}, then run the same command again"),
            _ if self.is_too_long => Ok(()),
            401..=403 if self.lacks_key => write!(f, ": check {key}, which is not set"),
            401..=403 => write!(f, ": check {key}"),
            _ if self.is_refusal() => write!(
                f,
                ": check --llm-url, --model, --api, {key}, --max-tokens, --temperature, --top-p and --extra-body",
            ),
            _ => Ok(()),
        }
    }
}

/// Says what went wrong, without the URL, so that records do not depend on it.
impl From<reqwest::Error> for RequestError {
    fn from(error: reqwest::Error) -> Self {
        let description = match error {
            _ if error.is_timeout() => "timed out",
            _ if error.is_connect() => "connection failed",
            _ => "connection broken off",
        };
        let error = error.without_url();
        let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |cause| cause.source());
        let mut kinds = causes.clone().filter_map(|cause| Some(cause.downcast_ref::<std::io::Error>()?.kind()));
        let is_port_closed =
            kinds.any(|kind| matches!(kind, ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset));
        // The first two causes only say that a request has failed. A closed port needs no more words.
        let details = causes.skip(2).filter(|_| !is_port_closed);
        let server_message = Vec::from_iter(details.map(ToString::to_string)).join(": ");
        Self {
            server_message,
            is_timeout: error.is_timeout(),
            is_unreachable: error.is_connect(),
            is_port_closed,
            is_untrusted: is_about_certificate(&error),
            ..Self::new(description)
        }
    }
}

/// The object in the body of a response that describes its error.
fn error_in(body: &str) -> Value {
    let body: Value = serde_json::from_str(body).unwrap_or_default();
    let body = body.get(0).unwrap_or(&body);
    body.get("error").filter(|error| error.is_object()).unwrap_or(body).clone()
}

fn reports_small_context(error: &Value) -> bool {
    let message = error["message"].as_str().unwrap_or_default();
    CONTEXT_CODES.iter().any(|code| ["code", "type", "param"].iter().any(|field| error[field] == *code))
        || CONTEXT_WORDS.iter().any(|words| message.contains(words))
}

/// Goes by the error's codes, because Gemini describes a limit per minute in the same words as OpenAI an empty account.
fn reports_used_up_quota(error: &Value) -> bool {
    let details = error["details"].as_array().into_iter().flatten();
    let mut violations = details.filter_map(|detail| detail["violations"].as_array()).flatten();
    QUOTA_CODES.iter().any(|code| error["code"] == *code || error["type"] == *code)
        || QUOTA_MESSAGES.iter().any(|start| error["message"].as_str().is_some_and(|it| it.starts_with(start)))
        || violations.any(|violation| violation["quotaId"].as_str().is_some_and(|id| id.contains("PerDay")))
}
