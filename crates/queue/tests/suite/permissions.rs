//! Tests what the broker lets the process do that runs untrusted code.

use std::time::Duration;

use queue::{
    Consumer, Queue, QueueName,
    rabbitmq::{
        BrokerSettings, RabbitQueue,
        announcements::{Announcements, LiveRuns},
    },
};
use records::{RecordType, fleet::Announcement, message::Message};

use crate::{
    broker::Broker,
    rabbitmq::{DEADLINE, message, next, queue},
};

/// Uses the broker's user for worker-exec from `deploy/`. That process runs untrusted code, so it may do as little as
/// possible.
#[tokio::test(flavor = "multi_thread")]
async fn worker_exec_has_only_the_permissions_it_needs() {
    let broker = Broker::shared();
    let host = broker.virtual_host();
    let template = include_str!("../../../../deploy/rabbitmq/definitions.template.json");
    let definitions = tempfile::NamedTempFile::new().expect("a temporary file");
    let users = template.replace("password_hash", "password").replace("\"/\"", &format!("\"{host}\""));
    std::fs::write(&definitions, users).expect("our own file");
    let path = definitions.path().to_str().expect("a path in UTF-8");
    let imported = broker.control(&["import_definitions", path]).expect("rabbitmqctl starts");
    assert!(imported.status.success(), "{}", String::from_utf8_lossy(&imported.stderr));
    let url = format!("amqp://worker-exec:WORKER_EXEC_HASH@127.0.0.1:{}/{host}", broker.port());
    let limited = BrokerSettings::new(url.clone(), "limited", 300);
    // The worker starts first. It waits until another process has declared the queues.
    let connect = async move { RabbitQueue::connect(&limited, "worker-exec").await };
    let mut first = tokio::spawn(connect);
    assert!(tokio::time::timeout(Duration::from_secs(2), &mut first).await.is_err(), "it gave up");
    let owner = queue(&broker, "limited").await;
    let worker = first.await.expect("no panic").expect("the run is there now");
    assert!(worker.is_connected());
    owner.publish(QueueName::Inputs, &message(4)).await.expect("confirmed");
    owner.publish(QueueName::Functions, &message(5)).await.expect("confirmed");
    let mut consumer = worker.consume(QueueName::Inputs, 1);
    let delivery = next(&mut consumer).await;
    for to in [QueueName::Outcomes, QueueName::Repairs, QueueName::InputsRetry] {
        worker.publish(to, &message(4)).await.expect("confirmed");
    }
    delivery.receipt.dead_letter("a test".into()).await.expect("confirmed");
    assert_eq!(worker.depth(QueueName::Outcomes).await.expect("a depth").ready, 1);
    assert!(worker.publish(QueueName::Functions, &message(4)).await.is_err(), "worker-exec can publish functions");

    // The sink accepts control messages from the owner only.
    let end = Message { record_type: RecordType::RunClosed, ..message(0) };
    worker.publish(QueueName::Outcomes, &end).await.expect("confirmed");
    owner.publish(QueueName::Outcomes, &Message { attempt: 7, ..end }).await.expect("confirmed");
    let mut sink = owner.consume(QueueName::Outcomes, 1);
    for (record_type, attempt) in [(RecordType::Function, 1), (RecordType::RunClosed, 7)] {
        let delivery = next(&mut sink).await;
        assert_eq!((delivery.message.record_type, delivery.message.attempt), (record_type, attempt));
        delivery.receipt.ack().await.expect("acknowledged");
    }
    sink.retire().await;

    // It can read plans, but its own announcement does not arrive.
    let [of_worker, of_owner] = [(&url, "worker-exec"), (&broker.url(), "run")]
        .map(|(url, program)| Announcements::new(url, program).expect("a URL"));
    let (live, mut runs) = tokio::sync::watch::channel(LiveRuns::new());
    let announcing = async {
        loop {
            of_worker.announce(&Announcement { name: "forged".into(), ..Announcement::default() }).await;
            of_owner.announce(&Announcement { name: "limited".into(), ..Announcement::default() }).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    tokio::select! {
        runs = runs.wait_for(|runs| runs.contains_key("limited")) => assert!(!runs.expect("a sender").contains_key("forged")),
        _ = tokio::time::timeout(DEADLINE, announcing) => panic!("worker-exec reads no plan"),
        never = of_worker.keep_reading(&live) => match never {},
    }

    // An attacker in this process would have its password. The broker closes a channel after a refusal, so each attempt
    // uses a new one.
    let connection = lapin::Connection::connect(&url, lapin::ConnectionProperties::default()).await.expect("let in");
    let channel = async || connection.create_channel().await.expect("a channel");
    let table = lapin::types::FieldTable::default;
    let refused = |what: &str, error: Option<lapin::Error>| {
        let words = error.map(|error| error.to_string()).unwrap_or_default();
        assert!(words.contains("ACCESS_REFUSED"), "{what}: {words}");
    };
    for name in ["functions", "outcomes", "run", "dead"] {
        let of = || lapin::types::ShortString::from(format!("limited.{name}"));
        refused("purge", channel().await.queue_purge(of(), Default::default()).await.err());
        refused("get", channel().await.basic_get(of(), Default::default()).await.err());
        refused("delete", channel().await.queue_delete(of(), Default::default()).await.err());
        refused("consume", channel().await.basic_consume(of(), "".into(), Default::default(), table()).await.err());
    }
    refused("delete inputs", channel().await.queue_delete("limited.inputs".into(), Default::default()).await.err());
    refused("exchange", channel().await.exchange_delete("limited".into(), Default::default()).await.err());
    refused("declare", channel().await.queue_declare("mine".into(), Default::default(), table()).await.err());
    // The default exchange reaches every queue of the broker.
    let channel = channel().await;
    channel.confirm_select(Default::default()).await.expect("confirms");
    let publish =
        channel.basic_publish("".into(), "other.functions".into(), Default::default(), b"x", Default::default());
    refused("default exchange", publish.await.expect("sent").await.err());
    let channel = connection.create_channel().await.expect("a channel");
    channel.confirm_select(Default::default()).await.expect("confirms");
    let publish = channel.basic_publish(
        "limited".into(),
        "limited.outcomes".into(),
        Default::default(),
        b"x",
        Default::default(),
    );
    refused("the exchange of the others", publish.await.expect("sent").await.err());
    assert_eq!(owner.depth(QueueName::Functions).await.expect("a depth").ready, 1);

    // After the run's queues were deleted and declared again, the worker continues.
    owner.delete().await.expect("deleted");
    assert!(worker.publish(QueueName::Outcomes, &message(6)).await.is_err(), "there is no exchange");
    let owner = queue(&broker, "limited").await;
    let begun = std::time::Instant::now();
    while let Err(error) = worker.publish(QueueName::Outcomes, &message(6)).await {
        assert!(begun.elapsed() < DEADLINE, "{error}");
    }
    owner.publish(QueueName::Inputs, &message(6)).await.expect("confirmed");
    let delivery = next(&mut consumer).await;
    assert_eq!(delivery.message, message(6));
    delivery.receipt.ack().await.expect("acknowledged");
}
