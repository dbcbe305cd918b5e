//! Why a request has got no answer.
//!
//! A [`RequestError`] describes one failed try on one server. After all retries, the caller gets a [`CallError`].

use std::{error::Error, fmt, io, time::Duration};

use runtime::{
    attempt::StageError,
    timers,
    tls::{CERTIFICATE_ADVICE, is_about_certificate},
};
use serde_json::Value;

use crate::{
    content_filter::{self, WITHHELD},
    protocol::Reply,
    settings::KEY_VARIABLE,
};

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

/// SGLang, Anthropic and some versions of vLLM report a small context only in their message, with these words.
const CONTEXT_WORDS: [&str; 3] = ["context length", "max_model_len", "prompt is too long"];

const TOO_LONG: &str = "says that the prompt and --max-tokens exceed the model's maximum context length";

/// Why a request got no answer.
#[derive(Debug)]
pub enum CallError {
    /// The servers work, but refuse this request. The text says how, without times or addresses.
    Refused(String),
    /// The servers work, but time out or fail on this request. The text says how, without times or addresses.
    Failed(String),
    /// The answer has filled the context of each server. Another token limit would not change that.
    ContextFull(String),
    /// The answer is unusable, which is so rare for this model that another worker should be asked.
    Unusable,
    /// The content filters of all servers withhold the answer. Some send a reply all the same.
    Withheld(Option<Box<Reply>>),
    /// The model has used all its tokens for thinking. It would do so on any server.
    OnlyThoughts(String),
    /// No server works, or the request waits for a batch.
    Service(StageError),
}

impl From<CallError> for StageError {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Refused(reason) | CallError::ContextFull(reason) | CallError::OnlyThoughts(reason) => {
                Self::Refused(reason)
            }
            CallError::Withheld(_) => Self::Refused(WITHHELD.into()),
            CallError::Failed(reason) => Self::Unanswered(reason),
            CallError::Unusable => Self::Unanswered("the answer of the model is unusable".into()),
            CallError::Service(error) => error,
        }
    }
}

/// Why one try got no answer.
#[derive(Debug, Default)]
pub(crate) struct RequestError {
    /// The HTTP status, or 0 if the server sent none or if its answer is invalid.
    pub status: u16,
    /// What happened. This text may be stored in the run's output, so it never quotes the server.
    pub description: String,
    /// The server's message, for logs and errors.
    pub server_message: String,
    /// The code in the server's error, or an empty text.
    pub code: String,
    /// The field of the request that the server does not support, if it says so.
    pub unsupported_field: Option<String>,
    /// Whether the prompt and the token limit do not fit into the model's context.
    pub is_too_long: bool,
    /// Whether a content filter has refused the prompt.
    pub is_withheld: bool,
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
    /// The environment variable with the key, which a message may tell the user to check. `None` stands for
    /// [`KEY_VARIABLE`].
    pub key_variable: Option<&'static str>,
    /// Whether the request was sent without a key.
    pub lacks_key: bool,
    /// Whether the server's certificate is not trusted.
    pub is_untrusted: bool,
    /// The address of the proxy that the request has passed.
    pub proxy: Option<String>,
}

impl RequestError {
    /// Returns an error without an HTTP status.
    pub fn new(description: impl Into<String>) -> Self {
        Self { description: description.into(), ..Self::default() }
    }

    /// The error for a response with this status and this body.
    pub fn of_response(status: u16, body: &str, retry_after: Option<Duration>) -> Self {
        let error = error_in(body);

        // A quota that returns within minutes is only a rate limit.
        let returns_soon = retry_after.is_some_and(|pause| pause < timers::MAX_RETRY_AFTER.get());
        let is_about_quota = status == 402 || reports_used_up_quota(&error);
        let is_out_of_quota = is_about_quota && !returns_soon;
        let is_too_long = matches!(status, 400 | 413 | 422) && reports_small_context(&error);
        let is_withheld = content_filter::is_in_error(&error);

        let what_happened = match status {
            _ if is_withheld => "has a content filter that refuses the request",
            _ if is_too_long => TOO_LONG,
            _ if is_out_of_quota => "says that the quota is used up",
            429 => "limits the rate of requests",
            400..500 => "refused the request",
            _ => "failed",
        };
        let description = format!("the LLM server {what_happened} (HTTP {status})");

        let code = error["code"].as_str().unwrap_or_default().to_owned();
        let unsupported_field =
            if code.starts_with("unsupported_") { error["param"].as_str().map(str::to_owned) } else { None };
        Self {
            status,
            retry_after,
            is_out_of_quota,
            is_too_long,
            is_withheld,
            code,
            unsupported_field,
            ..Self::new(description)
        }
    }

    /// The error for a request that does not fit into the model's context.
    pub fn too_long(status: u16) -> Self {
        Self { status, is_too_long: true, ..Self::new(format!("the LLM server {TOO_LONG} (HTTP {status})")) }
    }

    /// Whether the status is 503.
    pub fn is_unavailable(&self) -> bool {
        self.status == 503
    }

    /// Whether the status is 501.
    pub fn is_unimplemented(&self) -> bool {
        self.status == 501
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

    /// Whether a proxy may have caused the error.
    fn may_be_from_proxy(&self) -> bool {
        let is_typical_of_proxy = matches!(self.status, 0 | 407 | 502..=504);
        // An LLM server sends its own errors as JSON.
        let is_json = self.server_message.starts_with(['{', '[']);
        is_typical_of_proxy || !is_json
    }

    /// Whether the server may lack the model that the request names.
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

    /// Whether the server refuses the request on purpose, so that repeating it is unlikely to help.
    pub fn is_refusal(&self) -> bool {
        // These statuses mean a timeout, a conflict, "too early" and a rate limit.
        let invites_retry = matches!(self.status, 408 | 409 | 425 | 429);
        self.has_client_status() && !invites_retry && !self.is_out_of_quota
    }

    /// Converts this error for the case that the client gives up on the request, because the server fails on it while
    /// answering other requests.
    pub fn blamed_on_request(&self) -> CallError {
        if self.is_refusal() {
            return CallError::Refused(self.description.clone());
        }
        if self.is_rate_limit() {
            return CallError::Refused(
                "the LLM server answers other requests, but always refuses this one (HTTP 429)".into(),
            );
        }

        CallError::Failed(format!("the LLM server answers other requests, but not this one: {}", self.description))
    }
}

/// Writes what happened, what the server said, and which settings to check.
impl fmt::Display for RequestError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.description)?;
        if !self.server_message.is_empty() {
            write!(formatter, " ({})", self.server_message)?;
        }

        if let Some(proxy) = &self.proxy
            && self.may_be_from_proxy()
        {
            let relation = if self.is_proxy_down() { "refused by" } else { "through" };
            write!(formatter, ", {relation} the proxy {proxy} (to go around it, add the host to no_proxy)")?;
        }

        self.write_advice(formatter)
    }
}

impl RequestError {
    fn write_advice(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key_variable.unwrap_or(KEY_VARIABLE);
        match self.status {
            _ if self.is_untrusted => write!(formatter, ": {CERTIFICATE_ADVICE}"),
            407 => write!(formatter, ": put the proxy's user and password into http_proxy or https_proxy"),
            _ if self.is_out_of_quota => {
                write!(formatter, ": add credit or change {key}, then run the same command again")
            }
            _ if self.is_too_long || self.is_withheld => Ok(()),
            401..=403 if self.lacks_key => write!(formatter, ": check {key}, which is not set"),
            401..=403 => write!(formatter, ": check {key}"),
            _ if self.is_refusal() => write!(
                formatter,
                ": check --llm-url, --model, --api, {key}, --max-tokens, --temperature, --top-p and --extra-body",
            ),
            _ => Ok(()),
        }
    }
}

/// Says what went wrong, without the URL, so that records do not depend on it.
impl From<reqwest::Error> for RequestError {
    fn from(error: reqwest::Error) -> Self {
        let description = if error.is_timeout() {
            "timed out"
        } else if error.is_connect() {
            "connection failed"
        } else {
            "connection broken off"
        };

        let error = error.without_url();
        let is_port_closed = with_causes(&error).any(shows_closed_port);
        // A closed port needs no more words.
        let server_message = if is_port_closed { String::new() } else { details_of(&error) };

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

/// Returns the error itself, its cause, the cause of that, and so on.
fn with_causes(error: &reqwest::Error) -> impl Iterator<Item = &(dyn Error + 'static)> {
    std::iter::successors(Some(error as &dyn Error), |&cause| cause.source())
}

fn shows_closed_port(cause: &(dyn Error + 'static)) -> bool {
    let Some(io_error) = cause.downcast_ref::<io::Error>() else { return false };
    matches!(io_error.kind(), io::ErrorKind::ConnectionRefused | io::ErrorKind::ConnectionReset)
}

fn details_of(error: &reqwest::Error) -> String {
    // The error and its first cause only say that a request has failed.
    let details: Vec<String> = with_causes(error).skip(2).map(ToString::to_string).collect();
    details.join(": ")
}

/// Returns the object that describes the error in the body of a response. It may be the body itself or its field
/// `error`, and a list may be wrapped around the body.
fn error_in(body: &str) -> Value {
    let json: Value = serde_json::from_str(body).unwrap_or_default();
    let unwrapped = json.get(0).unwrap_or(&json);
    if unwrapped["error"].is_object() { unwrapped["error"].clone() } else { unwrapped.clone() }
}

fn reports_small_context(error: &Value) -> bool {
    let has_code = |code: &str| error["code"] == code || error["type"] == code || error["param"] == code;
    let message = error["message"].as_str().unwrap_or_default();
    CONTEXT_CODES.into_iter().any(has_code) || CONTEXT_WORDS.iter().any(|words| message.contains(words))
}

/// Whether an error says that the account's quota is used up. Error codes are preferred to messages where a provider
/// has them, because Gemini describes a limit per minute in the same words in which OpenAI describes an empty account.
fn reports_used_up_quota(error: &Value) -> bool {
    let has_quota_code = QUOTA_CODES.into_iter().any(|code| error["code"] == code || error["type"] == code);
    let message = error["message"].as_str().unwrap_or_default();
    let has_quota_message = QUOTA_MESSAGES.iter().any(|start| message.starts_with(start));

    has_quota_code || has_quota_message || violates_daily_quota(error)
}

/// Gemini lists the violated quotas in the details of its error.
fn violates_daily_quota(error: &Value) -> bool {
    let Some(details) = error["details"].as_array() else { return false };
    let mut violations = details.iter().filter_map(|detail| detail["violations"].as_array()).flatten();
    violations.any(|violation| violation["quotaId"].as_str().is_some_and(|id| id.contains("PerDay")))
}
