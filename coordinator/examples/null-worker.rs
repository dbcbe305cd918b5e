//! Fleet workers that do no work, for `bench/runs/million`. They show how fast the queues, the consume loop, submit and
//! sink are.
//!
//! - `write` and `execute` stand in for worker-llm and worker-exec. They give each function one of the finished records of
//!   a real run, after as many questions and answers as that record has had.
//! - `bare` measures what the broker alone can do. It sends the same messages through its queues, with nothing but
//!   confirmed publishes and acknowledgements.

use std::{
    io,
    path::{Path, PathBuf},
    process::ExitCode,
    sync::Arc,
    time::Instant,
};

use anyhow::Context;
use clap::{Parser, Subcommand};
use futures_util::{StreamExt, TryStreamExt, future::try_join_all, stream};
use lapin::{
    Connection, ConnectionProperties,
    options::{BasicAckOptions, BasicConsumeOptions, BasicPublishOptions, BasicQosOptions, ConfirmSelectOptions},
    types::FieldTable,
};
use prometheus::Registry;
use queue::{
    QueueName,
    consume::{Route, StageMetrics, consume},
    rabbitmq::{BrokerSettings, RabbitQueue, topology::Topology, wire},
    stage::{Input, Output, Stage, StageError, Verdict},
};
use records::{
    ExecutedFunction, Function, GeneratedInputs, WriteMethod,
    message::{Address, Message, RunId},
    reason::StageName,
    review::{Question, ReviewAnswer, ReviewReply, ReviewRequest},
};
use review::Request;
use runtime::{
    error::{Failure, exit},
    shutdown,
};
use worker_exec::task::{ExecResult, ExecTask};
use worker_llm::task::{LlmResult, LlmTask};

/// So many calls of a record have run before its first review, and so many are in a question.
const WRITTEN_CALLS: usize = 8;
const LISTED_CALLS: usize = 16;

/// Number of messages that a bare consumer may hold without acknowledging them.
const PREFETCH: u16 = 2_000;

/// Fleet workers that do no work, and a measurement of the broker alone
#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    broker: BrokerSettings,
    /// A file in `stages/outcomes/` of a run
    #[arg(long)]
    records: PathBuf,
    #[command(subcommand)]
    role: Role,
}

#[derive(Subcommand)]
enum Role {
    /// Stand in for worker-llm
    Write {
        /// Number of records that are processed at once
        #[arg(long, default_value_t = 256)]
        concurrency: usize,
    },
    /// Stand in for worker-exec
    Execute {
        /// Number of records that are processed at once
        #[arg(long, default_value_t = 256)]
        concurrency: usize,
    },
    /// Only publish and acknowledge messages. Prints the time, and each queue's message count and mean size in bytes
    Bare {
        /// Number of functions whose messages are sent
        #[arg(long, default_value_t = 100_000)]
        functions: usize,
        /// Number of publishes per queue that may wait for their confirmation
        #[arg(long, default_value_t = 1_000)]
        window: usize,
    },
}

#[tokio::main]
async fn main() -> ExitCode {
    runtime::telemetry::init_logs();
    exit(run(Cli::parse()).await)
}

async fn run(Cli { broker, records, role }: Cli) -> Result<(), Failure> {
    let script = Script::read(&records)?;
    match role {
        Role::Write { concurrency } => {
            work(NullWriter(script), "null-writer", &broker, Route::WRITE_INPUTS, concurrency).await
        }
        Role::Execute { concurrency } => {
            work(NullExecutor(script), "null-executor", &broker, Route::EXECUTE, concurrency).await
        }
        Role::Bare { functions, window } => Ok(measure_broker(&broker, &script, functions, window).await?),
    }
}

async fn work(
    stage: impl Stage,
    name: &str,
    broker: &BrokerSettings,
    route: Route,
    concurrency: usize,
) -> Result<(), Failure> {
    let stop = shutdown::on_signals().map_err(anyhow::Error::from)?;
    let queue = RabbitQueue::connect(broker, name).await?;
    let metrics = StageMetrics::register(&Registry::new()).map_err(anyhow::Error::from)?;
    consume(Arc::new(stage), queue.clone(), route, concurrency, metrics, stop).await;
    queue.close().await;
    Ok(())
}

struct NullWriter(Script);

impl Stage for NullWriter {
    type Input = LlmTask;
    type Output = LlmResult;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, task: LlmTask, _seed: u64) -> Result<Verdict<LlmResult>, StageError> {
        Ok(Verdict::Pass(match task {
            LlmTask::Review(request) => LlmResult::Reply(Box::new(self.0.reply(*request))),
            other => LlmResult::Inputs(Box::new(self.0.inputs(other.function()))),
        }))
    }
}

struct NullExecutor(Script);

impl Stage for NullExecutor {
    type Input = ExecTask;
    type Output = ExecResult;
    const NAME: StageName = StageName::Execute;
    const OUTCOMES: &[&str] = &["pass", "review"];

    async fn process(&self, task: ExecTask, _seed: u64) -> Result<Verdict<ExecResult>, StageError> {
        let answers = if let ExecTask::Check(reply) = &task { reply.executed.generation.seed } else { None };
        Ok(Verdict::Pass(self.0.next(task.function(), answers.unwrap_or(0))))
    }
}

/// The finished records. In a message, the field `generation.seed` counts the answers so far.
struct Script(Vec<ExecutedFunction>);

impl Script {
    fn read(path: &Path) -> anyhow::Result<Self> {
        let file = std::fs::File::open(path).with_context(|| path.display().to_string())?;
        let text = String::from_utf8(zstd::decode_all(file)?)?;
        // The other lines are rejections.
        let records: Vec<_> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
        anyhow::ensure!(!records.is_empty(), "{} has no executed function", path.display());
        Ok(Self(records))
    }

    /// The record for a function, under its id.
    fn record(&self, function: &Function) -> ExecutedFunction {
        let number = function.id.bytes().fold(0usize, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
        let mut record = self.0[number % self.0.len()].clone();
        record.function.id.clone_from(&function.id);
        record
    }

    fn inputs(&self, function: &Function) -> GeneratedInputs {
        let ExecutedFunction { function, generation, executions, .. } = self.record(function);
        let examples = python::examples_code(executions.iter().take(WRITTEN_CALLS).map(|it| &it.input));
        GeneratedInputs { function, examples, generation, repairs_left: 0, wants_review: true, declined: None }
    }

    fn next(&self, function: &Function, answers: u64) -> ExecResult {
        let mut executed = self.record(function);
        let review = executed.review.as_ref().filter(|_| executed.generation.method.write != WriteMethod::Builtin);
        if answers >= review.map_or(0, |it| 1 + it.attempts + it.questions.min(1)).into() {
            return ExecResult::Executed(Box::new(executed));
        }
        if answers == 0 {
            executed.executions.truncate(WRITTEN_CALLS);
            executed.review = None;
        }
        executed.generation.seed = Some(answers + 1);
        let calls = executed.executions.iter().take(LISTED_CALLS).map(|it| format!("{} {:?}\n", it.input, it.outcome));
        let question = Question::Attempt(executed.function.program() + &calls.collect::<String>());
        ExecResult::Ask(Request::Review(Box::new(ReviewRequest { executed, question, phase: None })))
    }

    fn reply(&self, ReviewRequest { executed, .. }: ReviewRequest) -> ReviewReply {
        let answer = ReviewAnswer::Attempt(Some(executed.function.code.clone() + &executed.generation.completion));
        ReviewReply { executed, answer, phase: None }
    }

    /// The messages that submit and the null workers would publish for one function of each record.
    fn loads(&self) -> [QueueLoad; 4] {
        let queues = [QueueName::Functions, QueueName::Inputs, QueueName::Repairs, QueueName::Outcomes];
        let [mut functions, mut inputs, mut repairs, mut outcomes] =
            queues.map(|queue| QueueLoad { queue, messages: Vec::new() });
        for (index, ExecutedFunction { function, .. }) in (0..).zip(&self.0) {
            let run_id = RunId("b".repeat(32));
            let address = Address { run_id, seed: 0, shard: 0, index, reply_to: None, workers: Vec::new() };
            functions.messages.push(Message::new(address.clone(), function));
            inputs.messages.push(Message::new(address.clone(), &self.inputs(function)));
            for answers in 0.. {
                let result = self.next(function, answers);
                let message = result.message(address.clone());
                let ExecResult::Ask(Request::Review(request)) = result else {
                    outcomes.messages.push(message);
                    break;
                };
                repairs.messages.push(message);
                inputs.messages.push(Message::new(address.clone(), &self.reply(*request)));
            }
        }
        [functions, inputs, repairs, outcomes]
    }
}

/// The messages for one queue.
struct QueueLoad {
    queue: QueueName,
    messages: Vec<Message>,
}

async fn measure_broker(
    broker: &BrokerSettings,
    script: &Script,
    functions: usize,
    window: usize,
) -> anyhow::Result<()> {
    let topology = Topology::new(&broker.part_name()?);
    let connection = connect(broker).await?;
    let channel = connection.create_channel().await?;
    topology.declare(&connection).await?;
    let loads: Vec<_> = script.loads().into_iter().filter(|load| !load.messages.is_empty()).collect();
    let count = |load: &QueueLoad| functions * load.messages.len() / script.0.len();
    let started = Instant::now();
    try_join_all(loads.iter().map(|load| send_and_receive(broker, &topology, load, count(load), window))).await?;
    let seconds = started.elapsed().as_secs_f64();
    topology.delete(&channel).await?;
    let (messages, bytes): (Vec<_>, Vec<_>) = loads.iter().map(|load| (count(load), load.mean_bytes())).unzip();
    serde_json::to_writer(
        io::stdout(),
        &serde_json::json!({ "messages": messages, "seconds": seconds, "bytes": bytes }),
    )?;
    Ok(())
}

impl QueueLoad {
    fn mean_bytes(&self) -> usize {
        self.messages.iter().map(|message| message.body.len()).sum::<usize>() / self.messages.len()
    }
}

async fn connect(broker: &BrokerSettings) -> lapin::Result<Connection> {
    Connection::connect(&broker.amqp_url, ConnectionProperties::default()).await
}

/// Publishes to a queue and consumes from it at the same time, over two connections.
async fn send_and_receive(
    broker: &BrokerSettings,
    topology: &Topology,
    load: &QueueLoad,
    messages: usize,
    window: usize,
) -> anyhow::Result<()> {
    let queue = topology.queue(load.queue);
    let publish = async {
        let connection = connect(broker).await?;
        let channel = connection.create_channel().await?;
        channel.confirm_select(ConfirmSelectOptions::default()).await?;
        let options = BasicPublishOptions { mandatory: true, ..BasicPublishOptions::default() };
        let send = |message: &Message| {
            let (properties, body) = wire::encode(message);
            let body = body.into_owned();
            let (exchange, key) = (topology.exchange(), queue.clone());
            let channel = &channel;
            async move {
                let confirm = channel.basic_publish(exchange, key, options, &body, properties).await?.await?;
                anyhow::ensure!(
                    confirm.is_ack() && confirm.take_message().is_none(),
                    "the broker did not accept a message"
                );
                Ok(())
            }
        };
        let all = load.messages.iter().cycle().take(messages);
        stream::iter(all).map(send).buffer_unordered(window).try_collect::<()>().await
    };
    let consume = async {
        let connection = connect(broker).await?;
        let channel = connection.create_channel().await?;
        channel.basic_qos(PREFETCH, BasicQosOptions::default()).await?;
        let options = BasicConsumeOptions::default();
        let name = queue.clone();
        let mut stream = channel.basic_consume(name, "".into(), options, FieldTable::default()).await?;
        for _ in 0..messages {
            let delivery = stream.next().await.context("the broker ended the consumer")??;
            delivery.acker.ack(BasicAckOptions::default()).await?;
        }
        Ok(())
    };
    tokio::try_join!(publish, consume).map(drop)
}
