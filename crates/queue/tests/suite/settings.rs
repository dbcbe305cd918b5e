//! Tests the comparison of settings while another process reads the statements.

use std::time::Duration;

use lapin::{Connection, ConnectionProperties, options::BasicConsumeOptions, types::FieldTable};
use queue::{
    legacy::{
        settings_watch::SettingsWatch,
        statement::{Statement, WorkerSettings},
    },
    rabbitmq::BrokerSettings,
};
use runtime::telemetry::Telemetry;
use serde_json::json;

use crate::{broker::Broker, rabbitmq::queue};

#[tokio::test(flavor = "multi_thread")]
async fn a_strict_worker_waits_for_statements_that_another_reader_hides() {
    let broker = Broker::shared();
    let (queue, settings) = (queue(&broker, "hidden").await, BrokerSettings::new(broker.url(), "hidden", 300));
    let watch = |own| {
        let telemetry = Telemetry::of("test", None).expect("valid names");
        SettingsWatch::new(queue.clone(), &settings, own, &telemetry).expect("valid names")
    };
    let worker = |mutants: u32| WorkerSettings::new("worker-exec", [json!({ "mutants": mutants })]);
    let sink = watch(Statement { program: "sink".into(), workers: vec![worker(100)], ..Statement::default() });
    let WorkerSettings { program, settings, .. } = worker(7);
    let wrong = watch(Statement { program, settings, refuses: true, ..Statement::default() });

    let reader = Connection::connect(&broker.url(), ConnectionProperties::default()).await.expect("a broker");
    let (channel, name) = (reader.create_channel().await.expect("a channel"), queue.topology().settings_queue());
    let _consumer = channel.basic_consume(name, "".into(), BasicConsumeOptions::default(), FieldTable::default()).await;
    sink.publish().await;
    let stop_hiding = async {
        // This is longer than the reads of a process that nobody disturbs.
        tokio::time::sleep(Duration::from_millis(1500)).await;
        channel.close(200, "done".into()).await.expect("a broker");
        sink.publish().await;
    };
    let (problem, ()) = tokio::join!(wrong.start(), stop_hiding);
    assert!(problem.is_some_and(|problem| problem.contains("mutants is 7, but 100")));
}
