//! Chaos tests. Each case runs a whole fleet of real processes with a real broker and causes a fault. The output must
//! have the same bytes as an undisturbed run in one process. A case also fails if its fault left no trace.
//!
//! The fleet serves two runs of `run --fleet` with the scripted model.
//!
//! `cargo test --workspace --test chaos` runs a quick selection, and with `-- --include-ignored` all cases. `-- --help`
//! shows all flags.

#![allow(clippy::expect_used, clippy::print_stdout, missing_docs, reason = "a test fails by panicking")]

mod amqp_frames;
mod cases;
mod containers;
mod context;
mod engine;
mod fleet;
mod half_working;
mod held_messages;
mod history;
mod llm;
mod model;
mod oracle;
#[path = "../process/mod.rs"]
mod process;
mod proxy;
mod test_broker;
mod work;

use std::{
    collections::VecDeque,
    panic::{AssertUnwindSafe, catch_unwind},
    process::ExitCode,
    sync::{Mutex, PoisonError},
    time::{Instant, SystemTime, UNIX_EPOCH},
};

use clap::Parser;
use context::{BrokerNeeds, Case, CaseContext, CaseReport};
use proxy::{NetworkCondition, Proxy};
use test_broker::{BrokerVersion, TestBroker};
use testing::broker;

/// Causes faults in a whole fleet and checks that nothing is lost
#[derive(Parser)]
struct Cli {
    /// Run all cases, not only the quick selection
    #[arg(long = "include-ignored")]
    all: bool,
    /// Version of RabbitMQ: 3.10 from Debian's package, or 4 from the pinned container image. A cluster always has that
    #[arg(long, default_value = "3.10")]
    broker: BrokerVersion,
    /// Number of cases that run at once, each with its own broker or virtual host
    #[arg(long, default_value_t = 3)]
    lanes: usize,
    /// Keep the files of failed cases
    #[arg(long)]
    keep: bool,
    /// Seed for random faults [default: the current time]
    #[arg(long, default_value_t = unix_time_s(), hide_default_value = true)]
    seed: u64,
    /// Play the histories with these seeds, and no other case
    #[arg(long, num_args = 2, value_names = ["FIRST", "LAST"])]
    histories: Vec<u64>,
    /// Print the names of all cases and run none
    #[arg(long)]
    list: bool,
    /// Run only cases whose names contain one of these texts
    names: Vec<String>,
    /// Run or list only the long cases
    #[arg(long, hide = true)]
    ignored: bool,
    /// Run only the cases with exactly these names
    #[arg(long, hide = true)]
    exact: bool,
    /// These have no effect; cargo and cargo-nextest pass them to every test
    #[arg(long, hide = true)]
    nocapture: bool,
    #[arg(long, hide = true)]
    format: Option<String>,
}

fn main() -> ExitCode {
    let cli = Cli::parse();
    let is_selected = |case: &Case| match &cli.names[..] {
        [] if cli.ignored => !case.is_quick,
        [] => cli.all || case.is_quick,
        names if cli.exact => names.iter().any(|name| case.name == name),
        names => names.iter().any(|name| case.name.contains(name)),
    };
    let all = match cli.histories[..] {
        [first, last] => (first..=last).map(history::case).collect(),
        _ => cases::all(),
    };
    if cli.list {
        all.iter().filter(|case| !cli.ignored || !case.is_quick).for_each(|case| println!("{}: test", case.name));
        return ExitCode::SUCCESS;
    }
    let waiting: Mutex<VecDeque<Case>> = Mutex::new(all.into_iter().filter(is_selected).collect());
    let failed: Mutex<Vec<&str>> = Mutex::default();
    println!("{}", table_head());
    std::thread::scope(|scope| {
        for _ in 0..cli.lanes.max(1) {
            scope.spawn(|| run_cases(&cli, &waiting, &failed));
        }
    });
    let failed = failed.into_inner().unwrap_or_else(PoisonError::into_inner);
    if failed.is_empty() {
        return ExitCode::SUCCESS;
    }
    eprintln!("failed: {}", failed.join(", "));
    ExitCode::FAILURE
}

fn unix_time_s() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(1, |since| since.as_secs())
}

/// Runs waiting cases one after another, with the same broker where that is possible.
fn run_cases(cli: &Cli, waiting: &Mutex<VecDeque<Case>>, failed: &Mutex<Vec<&str>>) {
    let mut shared: Option<TestBroker> = None;
    loop {
        let Some(case) = waiting.lock().unwrap_or_else(PoisonError::into_inner).pop_front() else { return };
        let started = Instant::now();
        let result = catch_unwind(AssertUnwindSafe(|| {
            let mut own;
            let broker = match case.broker {
                BrokerNeeds::VirtualHost if cli.broker == BrokerVersion::Package => {
                    own = TestBroker::Package(broker::Broker::shared());
                    &mut own
                }
                BrokerNeeds::Any | BrokerNeeds::VirtualHost => {
                    shared.get_or_insert_with(|| TestBroker::start(cli.broker, ""))
                }
                BrokerNeeds::Configured(configuration) => {
                    own = TestBroker::start(cli.broker, configuration);
                    &mut own
                }
                BrokerNeeds::Cluster => {
                    own = TestBroker::Cluster(containers::Cluster::start());
                    &mut own
                }
            };
            run_case(cli, &case, broker)
        }));
        let result = result.unwrap_or_else(|panic| {
            shared = None; // the case may have left the broker in any state
            let message = panic.downcast_ref::<String>().cloned();
            Err(message.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned())).unwrap_or_default())
        });
        let seconds = started.elapsed().as_secs_f64();
        match result {
            Ok(report) => println!("{}", table_row(case.name, &report, seconds)),
            Err(reason) => {
                println!("{:<26}FAILED after {seconds:.0} s: {reason}", case.name);
                failed.lock().unwrap_or_else(PoisonError::into_inner).push(case.name);
            }
        }
    }
}

fn run_case(cli: &Cli, case: &Case, broker: &mut TestBroker) -> Result<CaseReport, String> {
    let folder = tempfile::tempdir().expect("a folder");
    let proxy = Proxy::start(broker.addresses(), broker.virtual_host());
    let (name, seed) = (case.name, cli.seed);
    let mut context = CaseContext { name, broker, proxy, folder: folder.path(), seed };
    let result = catch_unwind(AssertUnwindSafe(|| (case.run)(&mut context)));
    if !matches!(result, Ok(Ok(_))) {
        // The diagnostics need a working connection to the broker.
        context.proxy.set_condition(NetworkCondition::Normal);
        eprintln!("{name}: --seed {seed}\n{}", context.diagnostics());
    }
    if cli.keep && !matches!(result, Ok(Ok(_))) {
        println!("{}: see {}", case.name, folder.keep().display());
    }
    result.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn table_head() -> String {
    format!(
        "{:<26}{:<36}{:>9}{:>12}{:>13}{:>12}{:>13}{:>7}{:>6}{:>9}",
        "case",
        "faults",
        "restarts",
        "reconnects",
        "redelivered",
        "duplicates",
        "asked again",
        "items",
        "lost",
        "seconds"
    )
}

fn table_row(name: &str, report: &CaseReport, seconds: f64) -> String {
    let CaseReport { faults, restarts, reconnects, redelivered, duplicates, items, repeated_requests } = report;
    let lost = 0; // otherwise the case would have failed
    format!(
        "{name:<26}{faults:<36}{restarts:>9}{reconnects:>12}{redelivered:>13}{duplicates:>12}\
         {repeated_requests:>13}{items:>7}{lost:>6}\
         {seconds:>9.0}"
    )
}
