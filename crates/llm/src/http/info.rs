//! Asks a server about its models and its load. These requests cost no tokens.

use std::time::Duration;

use reqwest::{Method, RequestBuilder};
use serde_json::Value;

use super::{Endpoint, response::read_body};
use crate::error::RequestError;

/// Timeout for all requests of this module.
pub(super) const INFO_TIMEOUT: Duration = Duration::from_secs(8);

/// The metrics in which vLLM and SGLang report their queues, with one line for each inference engine that the server
/// runs.
const QUEUE_METRICS: [&str; 3] = ["vllm:num_requests_waiting", "sglang:num_queue_reqs", "sglang_num_queue_reqs"];

/// The metrics that grow while vLLM, SGLang and llama.cpp write answers.
const TOKEN_METRICS: [&str; 3] =
    ["vllm:generation_tokens_total", "sglang:generation_tokens_total", "llamacpp:n_decode_total"];

/// An entry in a server's list of models.
#[derive(Debug)]
pub(crate) struct ListedModel {
    pub name: String,
    /// The number of tokens in the model's context. vLLM and SGLang report it.
    pub context: Option<u64>,
}

impl ListedModel {
    fn read(entry: &Value) -> Option<Self> {
        Some(Self { name: entry["id"].as_str()?.to_owned(), context: entry["max_model_len"].as_u64() })
    }
}

impl Endpoint {
    /// The server's models, or `None` if it has no list of them.
    pub async fn models(&self) -> Result<Option<Vec<ListedModel>>, RequestError> {
        let response = self.request(Method::GET, "/models").timeout(INFO_TIMEOUT).send().await;
        let response = response.map_err(|error| self.explained(error.into()))?;
        let body = match self.read_json(response).await {
            Ok(body) => body,
            Err(error) if matches!(error.status, 404 | 405) => return Ok(None),
            Err(error) => return Err(error),
        };

        // The list is either in the field `data`, or is the whole body.
        let list = body.get("data").unwrap_or(&body);
        let entries = list.as_array().ok_or_else(|| RequestError::new("it is not OpenAI-compatible"))?;
        Ok(Some(entries.iter().filter_map(ListedModel::read).collect()))
    }

    /// Asks an Ollama server for the context size, in tokens, of a model that it has loaded.
    pub async fn context_of_ollama(&self, model: &str) -> Option<u64> {
        let response = self.get_at_root("/api/ps").send().await.ok()?;
        let body = self.read_json(response).await.ok()?;

        let name_with_tag = format!("{model}:latest");
        let loaded_models = body["models"].as_array()?;
        let entry = loaded_models.iter().find(|entry| entry["name"] == model || entry["name"] == name_with_tag)?;
        entry["context_length"].as_u64().filter(|tokens| *tokens > 0)
    }

    /// The number of requests in the server's queue, including those of other clients. `None` if the server does not
    /// report it.
    pub async fn queue_length(&self) -> Result<Option<usize>, RequestError> {
        self.sum_of_metrics(&QUEUE_METRICS).await
    }

    /// The number of tokens that the server has written for all its clients, if it reports that.
    pub async fn written_tokens(&self) -> Option<usize> {
        self.sum_of_metrics(&TOKEN_METRICS).await.ok().flatten()
    }

    /// Adds up all of the server's Prometheus series that have one of these names. `None` if there is no such series.
    async fn sum_of_metrics(&self, names: &[&str]) -> Result<Option<usize>, RequestError> {
        self.wait_out_pause().await;
        let response = self.get_at_root("/metrics").send().await?;
        if response.status().is_server_error() {
            return Err(RequestError::new("it is busy or restarting"));
        }

        let text = read_body(response).await?;
        let values = text.lines().filter_map(|line| value_of_series(line, names));
        let sum = values.reduce(|sum, value| sum + value);
        Ok(sum.map(|sum| sum as usize))
    }

    /// Builds a GET request for a path at the server's root, outside `/v1`.
    fn get_at_root(&self, path: &str) -> RequestBuilder {
        let root = self.url_with_login.strip_suffix("/v1").unwrap_or(&self.url_with_login);
        self.http.get(format!("{root}{path}{}", self.query)).timeout(INFO_TIMEOUT)
    }
}

/// Returns the value in a line such as `name{label="x"} 3.0`, if the line has one of these names.
fn value_of_series(line: &str, names: &[&str]) -> Option<f64> {
    let (name, _) = line.split_once(['{', ' '])?;
    if !names.contains(&name) {
        return None;
    }
    line.rsplit(' ').next()?.parse().ok()
}
