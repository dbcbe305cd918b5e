//! Answers from a model. Each is saved as soon as it arrives, so that none is paid for twice.

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
    fs::File,
    os::unix::fs::FileExt as _,
    path::Path,
    time::Duration,
};

use evaluate::{generate::ask, prompt::QuestionTemplate};
use records::Sample;
use runtime::{error::Failure, saved_state::Journal};
use serde_json::{Value, json};
use tokio::sync::{Mutex, Notify};
use worker_llm::{
    budget::Budget,
    client::{Client, Request},
    metrics::Metrics,
    settings::WriterSettings,
    writer::request_seed,
};

use crate::answer::Answer;

/// How often a waiting request looks whether the servers take more.
const LOOK_INTERVAL: Duration = Duration::from_millis(200);

/// A model, and how it is asked.
pub struct Model {
    client: Client,
    template: QuestionTemplate,
    budget: Budget,
    seed: u64,
    /// The settings that change its answers.
    pub identity: Value,
    /// Requests wait here in order. In the client, a long wait would look like an outage.
    queue: Mutex<()>,
    in_flight: Cell<usize>,
    answered: Notify,
    /// Why no further request is sent.
    outage: RefCell<Option<String>>,
}

impl Model {
    /// Connects to the servers.
    ///
    /// # Errors
    /// A setting is wrong, or no server can be used.
    pub async fn connect(
        settings: &WriterSettings,
        metrics: &Metrics,
        budget: Budget,
        seed: u64,
    ) -> Result<Self, Failure> {
        let template = QuestionTemplate::load(&settings.prompt, settings.prompts_dir.as_deref())?;
        // Pass rates are comparable only under the same token limit.
        let client = Client::connect(settings, metrics, &budget).await?.with_fixed_limit();
        let identity = json!({
            "model": client.model,
            "seed": seed,
            "prompt_blake3": template.hash,
            "temperature": settings.temperature,
            "top_p": settings.top_p,
            "max_tokens": settings.max_tokens,
            "api": settings.api,
            "stop": settings.stop,
            "extra_body": settings.extra_body,
        });
        let (queue, in_flight, answered, outage) = Default::default();
        Ok(Self { client, template, budget, seed, identity, queue, in_flight, answered, outage })
    }

    /// The name of the model.
    pub fn name(&self) -> &str {
        &self.client.model
    }

    /// The first message about a sample.
    pub(crate) fn question(&self, sample: &Sample) -> Result<String, Failure> {
        self.template.render(&sample.prompt, &sample.function_name)
    }

    /// A request about a sample. Each `attempt` has a seed of its own.
    pub(crate) fn request(&self, sample: &Sample, attempt: &str) -> Result<Request, Failure> {
        Ok(self.client.request(&self.question(sample)?, request_seed(self.seed, &format!("{}/{attempt}", sample.id))))
    }

    /// Returns `None` if the server gives no answer to this request.
    pub(crate) async fn ask(&self, request: &Request, log: &AnswerLog) -> Result<Option<Answer>, Failure> {
        let key = request.hash().to_string();
        if let Some(answer) = log.get(&key)? {
            return Ok(Some(answer));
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
        let reply = ask(&self.client, request, &self.budget).await;
        self.in_flight.update(|count| count - 1);
        self.answered.notify_one();
        if let Err(Failure::Unavailable(reason)) = &reply {
            self.outage.replace(Some(reason.clone()));
        }
        // A filter of the provider says nothing about the model.
        let Some(reply) = reply?.filter(|reply| reply.is_complete() || reply.finish_reason == "length") else {
            return Ok(None);
        };
        let answer = Answer { is_cut_off: !reply.is_complete(), text: reply.text, reasoning: reply.reasoning };
        log.put(key, &answer)?;
        Ok(Some(answer))
    }
}

/// The answers to the samples of one part, by the hashes of their requests.
pub(crate) struct AnswerLog {
    journal: RefCell<Journal>,
    file: File,
    /// The start and length of each line that an earlier process has written.
    lines: HashMap<String, (u64, usize)>,
}

impl AnswerLog {
    pub fn open(path: &Path) -> anyhow::Result<Self> {
        let mut lines = HashMap::new();
        let journal = Journal::open(path, |line, start| {
            let record = serde_json::from_slice::<(String, Answer)>(line);
            record.map(|(key, _)| lines.insert(key, (start, line.len()))).is_ok()
        })?;
        Ok(Self { journal: journal.into(), file: File::open(path)?, lines })
    }

    fn get(&self, key: &str) -> anyhow::Result<Option<Answer>> {
        let Some((start, length)) = self.lines.get(key) else { return Ok(None) };
        let mut line = vec![0; *length];
        self.file.read_exact_at(&mut line, *start)?;
        Ok(Some(serde_json::from_slice::<(String, Answer)>(&line)?.1))
    }

    fn put(&self, key: String, answer: &Answer) -> std::io::Result<()> {
        self.journal.borrow_mut().append_record(&(key, answer))
    }
}
