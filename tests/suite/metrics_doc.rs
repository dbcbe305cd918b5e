//! Checks that `docs/metrics.md` agrees with the code. `UPDATE_DOCS=1 cargo test --workspace --test suite metrics_doc`
//! writes the file again.

use std::fmt::Write;

use coordinator::metrics::CoordinatorMetrics;
use prometheus::process_collector::ProcessCollector;
use queue::{consume::StageMetrics, rabbitmq::metrics::BrokerMetrics};
use runtime::telemetry::{Collectors, process_info, process_problems};
use sandbox::metrics::ExecMetrics;
use serve::ServeMetrics;
use worker_exec::metrics::CheckMetrics;
use worker_llm::metrics::Metrics;

const HEAD: &str = "# Metrics

Written by `tests/suite/metrics_doc.rs` from the code; do not edit.

With `--metrics-addr` (or `CASE2CODE_METRICS_ADDR`), workers, `run`, `write-inputs`, `eval` and `serve` answer
`/metrics`, `/livez` and `/readyz`. Fleet processes put the label `run` on every series. Histograms have `_bucket`, `_sum` and `_count`.
";

fn section(text: &mut String, title: &str, collectors: Collectors) {
    write!(
        text,
        "\n## {title}\n\n| metric | kind | labels | what it says, and what to do |\n| --- | --- | --- | --- |\n"
    )
    .expect("writing to a string cannot fail");
    for collector in collectors {
        let labels = collector.desc().iter().flat_map(|desc| desc.variable_labels.clone()).collect::<Vec<_>>();
        for family in collector.collect() {
            let kind = format!("{:?}", family.get_field_type()).to_lowercase();
            let (name, help, labels) = (family.name(), family.help(), labels.join(", "));
            writeln!(text, "| `{name}` | {kind} | {labels} | {help} |").expect("writing to a string cannot fail");
            assert!(name.starts_with("case2code_") || title == "Every process", "{name}");
            assert_eq!(kind == "counter", name.ends_with("_total"), "{name}: counters, and only they, end in _total");
        }
    }
}

#[test]
fn the_documented_metrics_are_those_in_the_code() {
    let valid = "all names are valid";
    let mut text = HEAD.to_owned();
    let info: Collectors = vec![
        Box::new(process_info().expect(valid)),
        Box::new(process_problems().expect(valid)),
        Box::new(ProcessCollector::for_self()),
    ];
    section(&mut text, "Every process", info);
    section(
        &mut text,
        "A stage: worker-llm, worker-exec, run",
        StageMetrics::unregistered().expect(valid).collectors(),
    );
    section(
        &mut text,
        "Publishing: every process of a fleet",
        BrokerMetrics::unregistered().expect(valid).collectors(),
    );
    section(&mut text, "Writing inputs: worker-llm, run", Metrics::unregistered().expect(valid).collectors());
    section(
        &mut text,
        "Sandboxes: worker-exec, run, eval, serve",
        ExecMetrics::unregistered().expect(valid).collectors(),
    );
    section(&mut text, "Reviews: worker-exec, run", CheckMetrics::unregistered().expect(valid).collectors());
    let coordinator = CoordinatorMetrics::unregistered().expect(valid);
    section(
        &mut text,
        "The coordinator: run",
        [coordinator.state_collectors(), coordinator.total_collectors(), coordinator.other_collectors()]
            .into_iter()
            .flatten()
            .collect(),
    );
    section(&mut text, "serve", ServeMetrics::unregistered().expect(valid).collectors());
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/metrics.md");
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::create_dir_all(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs")).expect("a folder");
        std::fs::write(path, &text).expect("docs/metrics.md");
    }
    let written = std::fs::read_to_string(path).expect("docs/metrics.md");
    assert!(
        written == text,
        "docs/metrics.md is out of date: UPDATE_DOCS=1 cargo test --workspace --test suite metrics_doc"
    );
}
