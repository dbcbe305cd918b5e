//! Answers that are scored. Each is saved as soon as it arrives, so that none is paid for twice.

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
    fs::File,
    os::unix::fs::FileExt as _,
    path::Path,
    sync::Once,
    time::Duration,
};

use runtime::{
    attempt::{MAX_ATTEMPTS, StageError},
    error::Failure,
    log_throttle::LogThrottle,
    saved_state::Journal,
};
use serde::Deserialize;
use tokio::sync::{Mutex, Notify};

use crate::{
    answer::Answer,
    budget::Budget,
    client::Client,
    error::CallError,
    metrics::Metrics,
    protocol::{Reply, Request, request_seed},
    settings::LlmSettings,
};

/// How often a waiting request looks whether the servers take more.
const LOOK_INTERVAL: Duration = Duration::from_millis(200);

/// A model whose answers are scored.
pub struct Model {
    client: Client,
    budget: Budget,
    seed: u64,
    /// Requests wait here in order. In the client, a long wait would look like an outage.
    queue: Mutex<()>,
    in_flight: Cell<usize>,
    answered: Notify,
    /// Why no further request is sent.
    outage: RefCell<Option<String>>,
    refusals: LogThrottle,
    old_answers: Cell<u64>,
    /// Those of earlier processes.
    earlier_cache_hits: u64,
}

impl Model {
    /// Connects to the servers. The token limit stays as it is, because scores are comparable only under the same one.
    ///
    /// # Errors
    /// A setting is wrong, or no server can be used.
    pub async fn connect(
        settings: &LlmSettings,
        metrics: &Metrics,
        budget: Budget,
        seed: u64,
    ) -> Result<Self, Failure> {
        let client = Client::connect(settings, metrics, &budget).await?;
        let (queue, in_flight, answered, outage, refusals, old_answers) = Default::default();
        let earlier_cache_hits = budget.total().cache_hits;
        Ok(Self { client, budget, seed, queue, in_flight, answered, outage, refusals, old_answers, earlier_cache_hits })
    }

    /// The name of the model.
    pub fn name(&self) -> &str {
        &self.client.model
    }

    /// How many answers an earlier process had stored or cached, so that the servers were not asked.
    pub fn old_answers(&self) -> u64 {
        self.old_answers.get() + self.budget.total().cache_hits - self.earlier_cache_hits
    }

    /// A request with this prompt. Each `attempt` has a seed of its own.
    pub fn request(&self, prompt: &str, attempt: &str) -> Request {
        self.client.request(prompt, request_seed(self.seed, attempt))
    }

    /// The answer that is stored under `key`, or else a new one. `None` if the server always fails on this
    /// request. That is stored too, so the model is not asked again.
    ///
    /// # Errors
    /// No server works, the budget is spent, or the answer cannot be stored.
    pub async fn ask(&self, request: &Request, key: &str, store: &AnswerStore) -> Result<Option<Answer>, Failure> {
        if let Some(answer) = store.get(key)? {
            let is_last_turn = answer.as_ref().is_some_and(|it| it.tool_calls.is_empty() && !it.is_filtered);
            self.old_answers.update(|count| count + u64::from(is_last_turn && store.is_old(key)));
            return Ok(answer);
        }
        let first_in_queue = self.queue.lock().await;
        while self.in_flight.get() >= self.client.capacity() {
            let _ = tokio::time::timeout(LOOK_INTERVAL, self.answered.notified()).await;
        }
        drop(first_in_queue);
        if let Some(reason) = self.outage.borrow().clone() {
            return Err(Failure::Unavailable(reason));
        }
        self.in_flight.update(|count| count + 1);
        let answer = self.ask_servers(request).await;
        self.in_flight.update(|count| count - 1);
        self.answered.notify_one();
        if let Err(Failure::Unavailable(reason)) = &answer {
            self.outage.replace(Some(reason.clone()));
        }
        let answer = answer?;
        // A server with a larger context may answer later.
        if !answer.as_ref().is_some_and(|answer| answer.is_refused) {
            store.put(key, answer.as_ref())?;
        }
        Ok(answer)
    }

    async fn ask_servers(&self, request: &Request) -> Result<Option<Answer>, Failure> {
        let mut attempt = 1;
        let reply = loop {
            match self.client.ask(request, None, self.client.deadline()).await {
                Ok(reply) => break reply,
                // Once the budget is spent, the client only says that the service is unavailable.
                Err(CallError::Service(StageError::Unavailable(reason))) => {
                    return Err(self.budget.failure().unwrap_or(Failure::Unavailable(reason)));
                }
                Err(CallError::Service(error)) => return Err(anyhow::anyhow!(error).into()),
                Err(CallError::Failed { .. }) if attempt < MAX_ATTEMPTS => attempt += 1,
                Err(CallError::Refused(reason) | CallError::OnlyThoughts(reason)) => {
                    if self.refusals.allows(&reason) {
                        tracing::warn!(reason, "the server refuses a request");
                    }
                    return Ok(Some(Answer {
                        is_cut_off: true,
                        is_filtered: true,
                        is_refused: true,
                        ..Answer::default()
                    }));
                }
                Err(CallError::Failed { reason, .. }) => {
                    tracing::warn!(reason, "got no answer from the model; it counts as unanswered");
                    return Ok(None);
                }
            }
        };
        if reply.has_only_thoughts() {
            static WARNING: Once = Once::new();
            WARNING.call_once(|| {
                tracing::warn!("thinking used all tokens, so an answer counts as cut off: raise --max-tokens")
            });
        }
        let is_cut_off = !reply.is_complete();
        let is_filtered = is_cut_off && reply.finish_reason != "length";
        let Reply { text, reasoning, tool_calls, .. } = reply;
        Ok(Some(Answer { text, reasoning, is_cut_off, is_filtered, is_refused: false, tool_calls }))
    }
}

/// A journal of answers. Only their keys are in memory.
pub struct AnswerStore {
    journal: RefCell<Journal>,
    file: File,
    /// The length of the journal when it was opened.
    old_bytes: u64,
    /// The start and length of each line.
    lines: RefCell<HashMap<String, (u64, usize)>>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Line {
    Current(String, Option<Answer>),
    /// Of an evaluation up to format 3. The text itself says if it was cut off.
    Evaluation {
        gen_answer_id: String,
        index: u32,
        completions: Option<String>,
    },
}

fn read_line(line: &[u8]) -> serde_json::Result<(String, Option<Answer>)> {
    Ok(match serde_json::from_slice(line)? {
        Line::Current(key, answer) => (key, answer),
        Line::Evaluation { gen_answer_id, index, completions } => {
            (format!("{gen_answer_id}/{index}"), completions.map(|text| Answer { text, ..Answer::default() }))
        }
    })
}

impl AnswerStore {
    /// Opens the journal, or creates it.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn open(path: &Path) -> anyhow::Result<Self> {
        let mut lines = HashMap::new();
        let journal = Journal::open(path, |line, start| {
            read_line(line).map(|(key, _)| lines.insert(key, (start, line.len()))).is_ok()
        })?;
        Ok(Self { old_bytes: journal.bytes(), journal: journal.into(), file: File::open(path)?, lines: lines.into() })
    }

    fn is_old(&self, key: &str) -> bool {
        self.lines.borrow().get(key).is_some_and(|(start, _)| *start < self.old_bytes)
    }

    /// What is stored under a key. The inner `None` says that the model gave no answer.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn get(&self, key: &str) -> anyhow::Result<Option<Option<Answer>>> {
        let Some((start, length)) = self.lines.borrow().get(key).copied() else { return Ok(None) };
        let mut line = vec![0; length];
        self.file.read_exact_at(&mut line, start)?;
        Ok(Some(read_line(&line)?.1))
    }

    /// Stores an answer, or that there is none.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn put(&self, key: &str, answer: Option<&Answer>) -> std::io::Result<()> {
        let mut journal = self.journal.borrow_mut();
        let start = journal.bytes();
        journal.append_record(&(key, answer))?;
        self.lines.borrow_mut().insert(key.to_owned(), (start, (journal.bytes() - start) as usize));
        Ok(())
    }
}
