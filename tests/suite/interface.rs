//! The public interface changes only on purpose. `tests/interface/README.md` explains the snapshot.

use std::{collections::BTreeSet, fs, path::Path, process::Command};

use coordinator::metrics::CoordinatorMetrics;
use runtime::telemetry::Collectors;

use crate::process::repository;

fn collectors() -> prometheus::Result<Collectors> {
    let coordinator = CoordinatorMetrics::unregistered()?;
    let groups: [Collectors; 10] = [
        vec![Box::new(runtime::telemetry::process_info()?), Box::new(runtime::telemetry::process_problems()?)],
        queue::consume::StageMetrics::unregistered()?.collectors(),
        queue::rabbitmq::metrics::BrokerMetrics::unregistered()?.collectors(),
        worker_llm::metrics::Metrics::unregistered()?.collectors(),
        sandbox::metrics::ExecMetrics::unregistered()?.collectors(),
        worker_exec::metrics::CheckMetrics::unregistered()?.collectors(),
        ::serve::ServeMetrics::unregistered()?.collectors(),
        coordinator.state_collectors(),
        coordinator.total_collectors(),
        coordinator.other_collectors(),
    ];
    Ok(groups.into_iter().flatten().collect())
}

fn current_interface(folder: &Path) -> BTreeSet<String> {
    let programs = Path::new(env!("CARGO_BIN_EXE_case2code")).parent().expect("a folder");
    let listed = Command::new("python3").arg(folder.join("list.py")).arg(programs).arg(repository()).output();
    let listed = listed.expect("python3 is installed");
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    let mut lines: BTreeSet<_> = String::from_utf8_lossy(&listed.stdout).lines().map(str::to_owned).collect();
    for collector in collectors().expect("all names are valid") {
        for (description, family) in collector.desc().iter().zip(collector.collect()) {
            let kind = format!("{:?}", family.get_field_type()).to_lowercase();
            lines.insert(format!("metric {} {kind} ({})", family.name(), description.variable_labels.join(", ")));
        }
    }
    lines
}

#[test]
fn the_interface_is_that_of_the_snapshot() {
    let folder = repository().join("tests/interface");
    let (current, snapshot) = (current_interface(&folder), folder.join("current.txt"));
    if std::env::var_os("ACCEPT").is_some() {
        fs::write(&snapshot, current.iter().map(|line| format!("{line}\n")).collect::<String>()).expect("a file");
    }

    let saved: BTreeSet<_> = fs::read_to_string(snapshot).expect("a list").lines().map(str::to_owned).collect();
    let changed = &saved ^ &current;
    assert!(changed.is_empty(), "the interface has changed; if that is intended, use ACCEPT=1: {changed:#?}");
}
