//! The rounds of a run with batches.
//!
//! A record whose request has no answer yet is deferred, and waits in a temporary file. When all records are finished or
//! deferred, the batches are sent. With their answers, the records go to their stage again. A killed run loses that file,
//! and makes the records again from the stored answers.

use std::{
    convert::Infallible,
    fs::File,
    io::{BufRead, BufReader, Seek, Write},
    path::Path,
};

use futures_util::future::join_all;
use llm::{Client, batch::all_or_worst};
use parking_lot::Mutex;
use queue::{Consumer, Queue, QueueName, memory::MemoryQueue};
use records::{
    RecordType,
    message::{Address, Message, RunOpen},
};
use runtime::error::Failure;
use worker_llm::{Writer, task::LlmWorker};

/// The steps with which a function begins.
const FIRST_STEPS: [&str; 2] = ["inputs", "derive"];

/// Sends the batches of a run.
pub struct Rounds<'a> {
    writer: &'a Writer,
    worker: &'a LlmWorker,
    /// Whether the run has `--derive`, which stops if the model fails its test.
    derives: bool,
    /// Two lines for each deferred message: its [`Envelope`] and its body.
    deferred: Mutex<Option<File>>,
    folder: &'a Path,
}

/// The type, shard, index and attempt of a message.
type Envelope = (RecordType, u64, u64, u32);

impl<'a> Rounds<'a> {
    /// The temporary file will be in `folder`.
    pub fn new(writer: &'a Writer, worker: &'a LlmWorker, derives: bool, folder: &'a Path) -> Self {
        Self { writer, worker, derives, deferred: Mutex::default(), folder }
    }

    fn has_batches(&self) -> bool {
        self.writer.clients().any(Client::sends_batches)
    }

    /// Waits for the batches that an earlier process has left. If the writer is asked directly, the reviewer's test needs
    /// a round before it.
    pub async fn prepare(&self) -> Result<(), Failure> {
        self.wait_for_batches().await?;
        while self.has_batches() && !self.worker.asks_ahead() && !self.worker.is_tested().await {
            self.get_answers().await?;
        }
        Ok(())
    }

    async fn wait_for_batches(&self) -> Result<(), Failure> {
        all_or_worst(join_all(self.writer.clients().map(Client::wait_for_batches)).await).map(drop)
    }

    /// Moves deferred messages from their queue into the file.
    pub async fn keep_deferred(&self, queue: &MemoryQueue) -> anyhow::Result<Infallible> {
        let mut consumer = queue.consume(QueueName::Deferred, u16::MAX);
        while let Some(delivery) = consumer.next().await {
            self.keep(&delivery.message)?;
            delivery.receipt.ack().await?;
        }
        std::future::pending().await
    }

    fn keep(&self, Message { record_type, address, attempt, body, .. }: &Message) -> anyhow::Result<()> {
        let envelope: Envelope = (*record_type, address.shard, address.index, *attempt);
        let mut deferred = self.deferred.lock();
        let file = match &mut *deferred {
            Some(file) => file,
            none => none.insert(tempfile::tempfile_in(self.folder)?),
        };
        Ok(file.write_all(&[&serde_json::to_vec(&envelope)?[..], b"\n", body, b"\n"].concat())?)
    }

    /// Plays rounds until no record is deferred. All items must have been published.
    pub async fn play(&self, queue: &MemoryQueue, run: &RunOpen) -> Result<(), Failure> {
        while self.has_batches() {
            queue.wait_until_idle().await;
            let Some(file) = self.deferred.lock().take() else { break };
            self.get_answers().await?;
            if self.derives {
                self.worker.ensure_derives().await?;
            }
            publish_again(file, queue, run).await?;
        }
        Ok(())
    }

    /// Sends as many of the deferred requests as the limits allow, and waits for their answers.
    async fn get_answers(&self) -> Result<(), Failure> {
        let (mut allowance, mut requests) = (self.writer.budget().allowance(), 0);
        for client in self.writer.clients() {
            requests += tokio::task::block_in_place(|| client.write_batches(&mut allowance, &FIRST_STEPS))?;
        }
        if requests == 0 {
            let cost = self.writer.budget().cost().map(|cost| format!(" and cost {cost:.4}")).unwrap_or_default();
            return Err(Failure::Limit(format!(
                "a further request could pass --max-cost or --max-tokens-total if its answer has the maximum length; the run has used {} tokens{cost}. To \
                 continue, run the same command with a higher limit",
                self.writer.budget().total().tokens()
            )));
        }
        self.wait_for_batches().await
    }
}

async fn publish_again(mut file: File, queue: &MemoryQueue, run: &RunOpen) -> anyhow::Result<()> {
    file.rewind()?;
    let mut lines = BufReader::new(file).split(b'\n');
    while let (Some(envelope), Some(body)) = (lines.next(), lines.next()) {
        let (record_type, shard, index, attempt): Envelope = serde_json::from_slice(&envelope?)?;
        let (run_id, seed) = (run.run_id.clone(), run.seed);
        let address = Address { run_id, seed, shard, index, reply_to: None, workers: Vec::new() };
        queue
            .publish(
                QueueName::Functions,
                &Message { record_type, address, attempt, history: Default::default(), body: body? },
            )
            .await?;
    }
    Ok(())
}
