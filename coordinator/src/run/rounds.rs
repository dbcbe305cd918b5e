//! The rounds of a run that sends its requests to the model in batches.
//!
//! A record whose request has no answer yet is *deferred*: it waits in a temporary file. When all records are finished or
//! deferred, the batches are sent. Once their answers have come, the deferred records are published again, and the next
//! round begins. A killed run loses the temporary file, and makes the records again from the stored answers.

use std::{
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

/// The names of the steps that make a function's first request. Such requests are added to a batch last, so that
/// functions that have already begun finish first.
const FIRST_STEPS: [&str; 2] = ["inputs", "derive"];

/// The type, shard, index and attempt of a deferred message.
type DeferredHeader = (RecordType, u64, u64, u32);

/// Sends the batches of a run. Without batches, it has nothing to do.
pub struct BatchRounds<'a> {
    writer: &'a Writer,
    worker: &'a LlmWorker,
    /// Whether the run has `--derive`. Such a run stops if the model fails the review test.
    derives: bool,
    /// The file has two lines for each deferred message: its [`DeferredHeader`] and its body. This is `None` while no message
    /// is deferred.
    deferred_file: Mutex<Option<File>>,
    /// The folder in which that file is created.
    folder: &'a Path,
}

impl<'a> BatchRounds<'a> {
    /// The temporary file will be in `folder`.
    pub fn new(writer: &'a Writer, worker: &'a LlmWorker, derives: bool, folder: &'a Path) -> Self {
        Self { writer, worker, derives, deferred_file: Mutex::default(), folder }
    }

    /// Waits for the batches that an earlier process has left.
    ///
    /// The test of `--review auto` usually shares a batch with the writer's first requests. If the writer works without batches,
    /// the test gets rounds of its own here.
    pub async fn prepare(&self) -> Result<(), Failure> {
        self.wait_for_batches().await?;

        while self.has_batches() && !self.worker.is_tested().await && !self.worker.asks_ahead() {
            self.get_answers().await?;
        }
        Ok(())
    }

    /// Sends batches and republishes the deferred records, round after round, until no record is deferred. No item
    /// may be published meanwhile.
    pub async fn play(&self, queue: &MemoryQueue, run: &RunOpen) -> Result<(), Failure> {
        while self.has_batches() {
            queue.wait_until_idle().await;
            let Some(file) = self.deferred_file.lock().take() else { break };

            self.get_answers().await?;
            if self.derives {
                self.worker.ensure_derives().await?;
            }

            publish_again(file, queue, run).await?;
        }
        Ok(())
    }

    /// Moves deferred messages from their queue into the file. It ends only with an error.
    pub async fn keep_deferred(&self, queue: &MemoryQueue) -> anyhow::Result<!> {
        let mut consumer = queue.consume(QueueName::Deferred, u16::MAX);
        while let Some(delivery) = consumer.next().await {
            self.append_to_file(&delivery.message)?;
            delivery.receipt.ack().await?;
        }
        std::future::pending().await
    }

    fn append_to_file(&self, message: &Message) -> anyhow::Result<()> {
        let mut deferred_file = self.deferred_file.lock();
        let file = match &mut *deferred_file {
            Some(file) => file,
            None => deferred_file.insert(tempfile::tempfile_in(self.folder)?),
        };

        let header: DeferredHeader =
            (message.record_type, message.address.shard, message.address.index, message.attempt);
        let header_json = serde_json::to_vec(&header)?;
        let lines = [header_json.as_slice(), b"\n", &message.body, b"\n"].concat();
        Ok(file.write_all(&lines)?)
    }

    fn has_batches(&self) -> bool {
        self.writer.clients().any(Client::sends_batches)
    }

    /// Sends as many of the deferred requests as the limits allow, and waits for their answers.
    async fn get_answers(&self) -> Result<(), Failure> {
        let mut allowance = self.writer.budget().allowance();
        let mut requests = 0;
        for client in self.writer.clients() {
            requests += tokio::task::block_in_place(|| client.write_batches(&mut allowance, &FIRST_STEPS))?;
        }

        if requests == 0 {
            return Err(self.no_request_is_affordable());
        }
        self.wait_for_batches().await
    }

    fn no_request_is_affordable(&self) -> Failure {
        let budget = self.writer.budget();
        let cost = budget.cost().map(|cost| format!(" and cost {cost:.4}")).unwrap_or_default();
        Failure::Limit(format!(
            "a further request could pass --max-cost or --max-tokens-total if its answer has the maximum length; the run has used {} tokens{cost}. To \
             continue, run the same command with a higher limit",
            budget.total().tokens()
        ))
    }

    async fn wait_for_batches(&self) -> Result<(), Failure> {
        let results = join_all(self.writer.clients().map(Client::wait_for_batches)).await;
        all_or_worst(results)?;
        Ok(())
    }
}

/// Sends the deferred messages in `file` back to the stage that asks the model.
async fn publish_again(mut file: File, queue: &MemoryQueue, run: &RunOpen) -> anyhow::Result<()> {
    file.rewind()?;
    let mut lines = BufReader::new(file).split(b'\n');

    while let (Some(header), Some(body)) = (lines.next(), lines.next()) {
        let (record_type, shard, index, attempt): DeferredHeader = serde_json::from_slice(&header?)?;
        let address = Address { run_id: run.run_id.clone(), seed: run.seed, shard, index, reply_to: None };
        let message = Message { record_type, address, attempt, history: Default::default(), body: body? };
        queue.publish(QueueName::Functions, &message).await?;
    }
    Ok(())
}
