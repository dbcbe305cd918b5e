//! Tests the RabbitMQ queues with a real broker.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use queue::{
    Consumer, Queue, QueueError, QueueName,
    consume::{Route, StageMetrics, consume},
    rabbitmq::{BrokerSettings, RabbitQueue},
    stage::{Stage, StageDecision, StageError},
};
use records::{
    Function, RecordType,
    message::{Address, Message, RunId},
    reason::StageName,
};
use tokio_util::sync::CancellationToken;

use crate::broker::Broker;

pub const DEADLINE: Duration = Duration::from_secs(900);

fn settings(broker: &Broker, run: &str) -> BrokerSettings {
    BrokerSettings::new(broker.url(), run, 300)
}

pub fn message(index: u64) -> Message {
    let address = Address { run_id: RunId("r".into()), seed: u64::MAX, shard: 0, index, reply_to: None };
    Message {
        record_type: RecordType::Function,
        address,
        attempt: 1,
        history: Default::default(),
        body: b"{}".to_vec(),
    }
}

pub async fn queue(broker: &Broker, run: &str) -> RabbitQueue {
    RabbitQueue::connect(&settings(broker, run), "test").await.expect("a broker that runs")
}

pub async fn next(consumer: &mut impl Consumer) -> queue::Delivery {
    let next = tokio::time::timeout(DEADLINE, consumer.next()).await;
    next.expect("a delivery in time").expect("an open stream")
}

/// These tests wait most of the time, so all of them run at once.
#[tokio::test(flavor = "multi_thread")]
async fn with_a_healthy_broker() {
    let broker = Broker::shared();
    tokio::join!(
        messages_arrive_unchanged(&broker),
        unacknowledged_messages_are_delivered_again(&broker),
        deleted_queues_are_declared_again(&broker),
        retries_return_to_the_original_queue(&broker),
        dead_letters_can_be_read_and_stay(&broker),
        a_retired_consumer_requeues_unread_messages(&broker),
        consumers_can_be_retired_at_any_time(&broker),
        looking_at_a_run_does_not_create_it(&broker),
        refusals_and_outages_have_different_messages(&broker),
        a_worker_holds_only_what_its_stage_can_use(&broker),
    );
}

/// A stage that never finishes, with a capacity that changes.
struct Endless(AtomicUsize);

impl Stage for Endless {
    type Input = Function;
    type Output = Function;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, _: Function, _seed: u64) -> Result<StageDecision<Function>, StageError> {
        std::future::pending().await
    }

    fn capacity(&self) -> usize {
        self.0.load(Ordering::SeqCst)
    }

    fn outage(&self) -> Option<String> {
        Some("it never ends".into())
    }
}

async fn a_worker_holds_only_what_its_stage_can_use(broker: &Broker) {
    let queue = queue(broker, "capacity").await;
    for index in 0..100 {
        let body = br#"{"id": "f", "name": "f", "parameters": [], "code": ""}"#.to_vec();
        queue.publish(QueueName::Functions, &Message { body, ..message(index) }).await.expect("confirmed");
    }
    let stage = Arc::new(Endless(AtomicUsize::new(5)));
    let metrics = StageMetrics::unregistered().expect("valid names");
    let stop = CancellationToken::new();
    let working = consume(Arc::clone(&stage), queue.clone(), Route::WRITE_INPUTS, 50, metrics, stop.clone());
    let reporting = queue.keep_reporting("test", || stage.outage());
    let checking = async {
        for (capacity, held) in [(5, 5_u32), (20, 20), (1_000, 50)] {
            stage.0.store(capacity, Ordering::SeqCst);
            let begun = std::time::Instant::now();
            while queue.depth(QueueName::Functions).await.expect("a depth").ready != 100 - held {
                assert!(begun.elapsed() < DEADLINE, "a worker with capacity {capacity} does not hold {held} messages");
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            let reports = async || {
                let processes = queue.processes().await.expect("an answer");
                processes.into_iter().map(|process| (process.problem, process.unacknowledged)).collect::<Vec<_>>()
            };
            let expected = (Some("it never ends".to_owned()), [("functions".to_owned(), held.into())].into());
            while reports().await != [expected.clone()] {
                assert!(begun.elapsed() < DEADLINE, "the worker does not say that it holds {held} messages");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    };
    tokio::select! {
        () = working => panic!("the worker ended"),
        never = reporting => match never {},
        () = checking => {}
    }
}

async fn refusals_and_outages_have_different_messages(broker: &Broker) {
    let connect = async |host: &str, startup_wait| {
        let amqp_url = format!("amqp://{host}/%2f");
        let settings = BrokerSettings::new(amqp_url, "r", startup_wait);
        let failure = RabbitQueue::connect(&settings, "test").await.err().expect("an outage or a refusal");
        (failure.exit_code(), failure.to_string())
    };
    // A refusal ends the wait at once.
    let (code, words) = connect(&format!("guest:wrong@127.0.0.1:{}", broker.port()), 300).await;
    assert!(code == 3 && words.contains("refuses the connection at amqp://127.0.0.1"), "{code} {words}");
    let (code, words) = connect("guest:guest@127.0.0.1:1", 2).await;
    assert!(code == 3 && words.contains("no broker at amqp://127.0.0.1:1"), "{code} {words}");
    let (code, words) = connect("guest:a/b@127.0.0.1", 2).await;
    assert!(code == 2 && words.contains("%2F") && !words.contains("a/b"), "{code} {words}");
}

async fn messages_arrive_unchanged(broker: &Broker) {
    let queue = queue(broker, "round-trip").await;
    for index in 0..500 {
        queue.publish(QueueName::Functions, &message(index)).await.expect("confirmed");
    }
    let mut consumer = queue.consume(QueueName::Functions, 50);
    for index in 0..500 {
        let delivery = next(&mut consumer).await;
        assert_eq!(delivery.message, message(index));
        assert_eq!(delivery.delivery_count, 0);
        delivery.receipt.ack().await.expect("acknowledged");
    }
    assert_eq!(queue.depth(QueueName::Functions).await.expect("a depth").ready, 0);
}

async fn unacknowledged_messages_are_delivered_again(broker: &Broker) {
    let queue = queue(broker, "again").await;
    queue.publish(QueueName::Inputs, &message(7)).await.expect("confirmed");
    let mut consumer = queue.consume(QueueName::Inputs, 1);
    drop(next(&mut consumer).await);
    let again = next(&mut consumer).await;
    assert_eq!(again.message, message(7));
    again.receipt.ack().await.expect("acknowledged");
}

async fn deleted_queues_are_declared_again(broker: &Broker) {
    let queue = queue(broker, "unroutable").await;
    // Each connection declares the queues when it opens. This opens the one that publishes.
    queue.publish(QueueName::Functions, &message(0)).await.expect("confirmed");
    let url = broker.url();
    let connection = lapin::Connection::connect(&url, lapin::ConnectionProperties::default());
    let connection = connection.await.expect("a broker that runs");
    let channel = connection.create_channel().await.expect("a channel");
    let name = queue.topology().queue(QueueName::Outcomes);
    let unbind =
        channel.queue_unbind(name.clone(), queue.topology().exchange(), name, lapin::types::FieldTable::default());
    unbind.await.expect("unbound");
    let lost = queue.publish(QueueName::Outcomes, &message(1)).await;
    assert!(matches!(lost, Err(QueueError::Unknown(_))), "the broker acks what it cannot route: {lost:?}");
    // The next publish declares the queues and bindings again.
    queue.publish(QueueName::Outcomes, &message(1)).await.expect("bound again");
    assert_eq!(queue.depth(QueueName::Outcomes).await.expect("a depth").ready, 1);
    channel.exchange_delete(queue.topology().exchange(), Default::default()).await.expect("deleted");
    let lost = queue.publish(QueueName::Outcomes, &message(2)).await;
    assert!(matches!(lost, Err(QueueError::Unknown(_))), "there is no exchange: {lost:?}");
    queue.publish(QueueName::Outcomes, &message(2)).await.expect("there again");
    assert_eq!(queue.depth(QueueName::Outcomes).await.expect("a depth").ready, 2);
}

async fn retries_return_to_the_original_queue(broker: &Broker) {
    let queue = queue(broker, "retry").await;
    queue.publish(QueueName::InputsRetry, &message(3)).await.expect("confirmed");
    let mut consumer = queue.consume(QueueName::Inputs, 1);
    let delivery = next(&mut consumer).await;
    assert_eq!(delivery.message, message(3));
    delivery.receipt.ack().await.expect("acknowledged");
}

async fn dead_letters_can_be_read_and_stay(broker: &Broker) {
    let queue = queue(broker, "dead").await;
    assert!(queue.dead(10).await.expect("an answer").is_empty());
    let mut consumer = queue.consume(QueueName::Functions, 1);
    for index in [1, 2] {
        queue.publish(QueueName::Functions, &message(index)).await.expect("confirmed");
        next(&mut consumer).await.receipt.dead_letter(format!("reason {index}")).await.expect("confirmed");
    }
    consumer.retire().await;
    queue.publish(QueueName::Dead, &message(9)).await.expect("confirmed");
    for _ in 0..2 {
        let seen = queue.dead(10).await.expect("an answer");
        let shown: Vec<_> = seen.iter().map(|letter| (letter.reason.as_str(), letter.index)).collect();
        let without_reason = ("no reason was given", Some(9));
        assert_eq!(shown, [("reason 1", Some(1)), ("reason 2", Some(2)), without_reason]);
        assert_eq!(seen[0].body, "{}");
    }
    assert_eq!(queue.dead(1).await.expect("an answer").len(), 1);
    queue.delete().await.expect("deleted");
    assert!(RabbitQueue::connect_to_existing(&settings(broker, "dead"), "dead").await.is_err());
}

async fn a_retired_consumer_requeues_unread_messages(broker: &Broker) {
    let queue = queue(broker, "retired").await;
    for index in 0..20 {
        queue.publish(QueueName::Functions, &message(index)).await.expect("confirmed");
    }
    let mut first = queue.consume(QueueName::Functions, 20);
    let held = next(&mut first).await;
    first.retire().await;
    let mut second = queue.consume(QueueName::Functions, 20);
    let mut seen = std::collections::BTreeSet::new();
    while seen.len() < 19 {
        let delivery = next(&mut second).await;
        seen.insert(delivery.message.address.index);
        delivery.receipt.ack().await.expect("acknowledged");
    }
    let index = held.message.address.index;
    assert!(!seen.contains(&index), "an unacknowledged message was delivered again");
    held.receipt.ack().await.expect("it can still be acknowledged");
    queue.close().await;
    let queue = self::queue(broker, "retired").await;
    assert_eq!(queue.depth(QueueName::Functions).await.expect("a depth").ready, 0);
}

/// A consumer that somebody retires while it starts must not take messages with it.
async fn consumers_can_be_retired_at_any_time(broker: &Broker) {
    let queue = queue(broker, "impatient").await;
    for round in 0..100 {
        let consumer = queue.consume(QueueName::Functions, 1);
        tokio::time::sleep(Duration::from_micros(100 * round)).await;
        consumer.retire().await;
    }
    for index in 0..10 {
        queue.publish(QueueName::Functions, &message(index)).await.expect("confirmed");
    }
    let mut consumer = queue.consume(QueueName::Functions, 1);
    for _ in 0..10 {
        next(&mut consumer).await.receipt.ack().await.expect("acknowledged");
    }
}

async fn looking_at_a_run_does_not_create_it(broker: &Broker) {
    let nothing = RabbitQueue::connect_to_existing(&settings(broker, "misspelt"), "status").await;
    let failure = nothing.err().expect("no such run");
    assert_eq!(failure.exit_code(), 3);
    assert!(failure.to_string().contains("misspelt"), "{failure}");
}

#[tokio::test(flavor = "multi_thread")]
async fn queues_recover_after_the_broker_was_killed() {
    let mut broker = Broker::start();
    let queue = queue(&broker, "dies").await;
    for index in 0..100 {
        queue.publish(QueueName::Functions, &message(index)).await.expect("confirmed");
    }
    let mut consumer = queue.consume(QueueName::Functions, 10);
    let held = next(&mut consumer).await;
    // This worker has published a message and has nothing to do.
    let idle = self::queue(&broker, "idle").await;
    idle.publish(QueueName::Outcomes, &message(0)).await.expect("confirmed");
    let mut waiting = idle.consume(QueueName::Inputs, 1);
    let waiting = tokio::spawn(async move { waiting.next().await.is_some() });
    wait_until_connected_is(&idle, true).await;
    broker.kill();
    wait_until_connected_is(&idle, false).await;
    assert!(queue.publish(QueueName::Functions, &message(100)).await.is_err(), "the broker cannot confirm it");
    broker.restart();
    wait_until_connected_is(&idle, true).await;
    waiting.abort();
    let publish = async {
        while queue.publish(QueueName::Functions, &message(100)).await.is_err() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(DEADLINE, publish).await.expect("publishing works again");
    drop(held);
    // All confirmed messages are still there. The unacknowledged one is delivered again.
    let mut seen = std::collections::BTreeSet::new();
    while seen.len() < 101 {
        let delivery = next(&mut consumer).await;
        seen.insert(delivery.message.address.index);
        let _ = delivery.receipt.ack().await;
    }
    assert_eq!(seen, (0..=100).collect());
}

async fn wait_until_connected_is(queue: &RabbitQueue, wanted: bool) {
    let begun = std::time::Instant::now();
    while queue.is_connected() != wanted {
        assert!(begun.elapsed() < DEADLINE, "`is_connected` does not become {wanted}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn errors_of_connecting_name_the_setting() {
    let settings = BrokerSettings::new("amqp://127.0.0.1:1/%2f".into(), "x", 1);
    let failure = RabbitQueue::connect(&settings, "test").await.err().expect("nobody listens there");
    assert_eq!(failure.exit_code(), 3);
    assert!(failure.to_string().contains("AMQP_URL"), "{failure}");
    // Special characters in the user or password are not encoded.
    for url in ["amqp://a@b/c:d@127.0.0.1:1", "amqp://a:b/c@127.0.0.1:1"] {
        let settings = BrokerSettings::new(url.into(), "x", 1);
        let failure = RabbitQueue::connect(&settings, "test").await.err().expect("no such URL");
        assert_eq!(failure.exit_code(), 2);
        assert!(failure.to_string().contains("%40"), "{failure}");
    }
    let encoded = BrokerSettings::new("amqp://a%40b:c@127.0.0.1:1/d%40e".into(), "x", 1);
    let failure = RabbitQueue::connect(&encoded, "test").await.err().expect("nobody listens there");
    assert_eq!(failure.exit_code(), 3);
}

/// The certificate comes from a private authority, which `SSL_CERT_FILE` names.
#[tokio::test(flavor = "multi_thread")]
async fn connecting_with_tls() {
    let port = crate::broker::free_port();
    let authority = tempfile::tempdir().expect("a folder");
    let broker = Broker::start_with(|_| tls(authority.path(), port));
    let url = format!("amqps://guest:guest@localhost:{port}/%2f");
    let settings = BrokerSettings::new(url.clone(), "tls", 300);
    let impatient = BrokerSettings::new(url, "tls", 1);
    let begun = std::time::Instant::now();
    loop {
        let failure = RabbitQueue::connect(&impatient, "test").await.err().expect("the authority is unknown");
        if failure.to_string().contains("certificate") {
            break;
        }
        assert!(begun.elapsed() < DEADLINE, "{failure}"); // the broker is still starting
    }
    // SAFETY: no other test of this crate reads the variable, and none sets any.
    unsafe { std::env::set_var("SSL_CERT_FILE", authority.path().join("ca.pem")) };
    let queue = RabbitQueue::connect(&settings, "test").await.expect("a trusted broker");
    queue.publish(QueueName::Functions, &message(1)).await.expect("confirmed");
    assert_eq!(queue.depth(QueueName::Functions).await.expect("a depth").ready, 1);
    drop(broker);
}

/// Creates an authority and a certificate for localhost in `folder`. Returns the broker's configuration.
fn tls(folder: &std::path::Path, port: u16) -> String {
    testing::need(testing::Need::OpenSsl);
    let openssl = |arguments: &str| {
        let mut command = std::process::Command::new("openssl");
        let output = command.args(arguments.split(' ')).current_dir(folder).output().expect("openssl is installed");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };
    std::fs::write(folder.join("names"), "subjectAltName=DNS:localhost\nbasicConstraints=CA:FALSE\n").expect("a file");
    openssl("req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -days 2 -subj /CN=authority");
    openssl("req -newkey rsa:2048 -nodes -keyout server.key -out server.csr -subj /CN=localhost");
    openssl("x509 -req -in server.csr -CA ca.pem -CAkey ca.key -CAcreateserial -out server.pem -days 2 -extfile names");
    let file = |name: &str| folder.join(name).display().to_string();
    format!(
        "listeners.ssl.1 = 127.0.0.1:{port}\nssl_options.cacertfile = {}\nssl_options.certfile = {}\n\
         ssl_options.keyfile = {}\n",
        file("ca.pem"),
        file("server.pem"),
        file("server.key")
    )
}
