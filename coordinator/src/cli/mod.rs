//! The command line. Each command has a struct with its flags and a method `run`.
//!
//! Most modules here are one command. The others serve several commands:
//!
//! - `help` arranges the help texts
//! - `ignored`, `prompt_files` and `wording_file` warn of settings that have no effect
//! - `removed` names the replacement of a removed command
//! - `saved_settings` takes settings from the run that a command continues
//! - `scoring` has the flags that `eval` and `solve` have in common

mod benchmark;
mod compare;
mod controls;
mod doctor;
mod episodes;
mod evaluation;
mod export;
mod filters;
mod help;
mod ignored;
mod make_test;
mod prompt_files;
mod reassemble;
#[cfg(test)]
mod reference;
mod removed;
mod report;
mod saved_settings;
mod scoring;
mod select;
mod serve;
mod show;
mod solve;
mod vary;
mod view;
mod wording_file;

use std::{io::ErrorKind, net::SocketAddr, path::PathBuf};

use clap::{Arg, ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand, value_parser};
use runtime::{command::Context, error::Failure, settings, telemetry::Telemetry};

use crate::{run, status};

/// Turns raw Python code into samples that show what a function returns, and ask for the function.
#[derive(Debug, Parser)]
#[command(name = "case2code", version, propagate_version = true, max_term_width = 100)]
struct Cli {
    /// Settings file (TOML). Its keys are the names of flags, with underscores
    #[arg(long, global = true, value_name = "FILE", env = "CASE2CODE_CONFIG")]
    config: Option<PathBuf>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Make tasks without a model: variants of built-in functions, or of your own
    Vary(Box<vary::VaryArgs>),
    /// Turn raw code into training samples, in one process or on a fleet
    Run(Box<run::RunArgs>),
    /// Try the failed functions of a run again, and write a complete output
    Retry(Box<run::retry_args::RetryArgs>),
    /// Let a model answer samples: pass rates, better tests, and data for SFT and DPO
    Solve(Box<solve::SolveArgs>),
    /// Filter, merge or convert datasets, without a model
    Select(Box<select::SelectArgs>),
    /// Read and search samples, rejections and answers in a browser
    View(view::ViewArgs),
    /// Extract functions from raw code (JSON Lines)
    Collect(Box<filters::CollectArgs>),
    /// Write example inputs for functions (JSON Lines)
    WriteInputs(Box<filters::WriteInputsArgs>),
    /// Run functions on their example inputs in a sandbox (JSON Lines)
    Execute(filters::ExecuteArgs),
    /// Make samples from executed functions (JSON Lines)
    Assemble(Box<filters::AssembleArgs>),
    /// Show the progress of a run, or the progress and the bottleneck of the runs on a fleet
    Status(status::StatusArgs),
    /// List the dead letters of a run: messages that no process could use, with the reason
    Dead(status::queues::DeadArgs),
    /// Delete the queues of a run and all messages in them
    Purge(status::queues::PurgeArgs),
    /// Score a model on the built-in benchmark
    Benchmark(Box<benchmark::BenchmarkArgs>),
    /// Score a model on a test set, on samples or on episodes
    Eval(Box<evaluation::EvalArgs>),
    /// Serve rewards, episodes and scripts for reinforcement learning over HTTP
    Serve(Box<serve::ServeArgs>),
    /// Compare two runs on the same functions, or two results of `eval` or `benchmark`
    Compare(compare::CompareArgs),
    /// Build a test set from samples
    MakeTest(make_test::MakeTestArgs),
    /// Make prompts for a model that may call the function before it answers
    MakeEpisodes(episodes::MakeEpisodesArgs),
    /// Write the files with which verl or slime train on samples or episodes
    Export(export::ExportArgs),
    /// Write report.html of a run, finished or not
    Report(report::ReportArgs),
    /// Print the sample or the rejection of one function or file, by default the first sample
    Show(show::ShowArgs),
    /// Check the sandboxes of this machine, an LLM server and the broker
    Doctor(doctor::DoctorArgs),
    /// Shuffle the outputs of prompts, for the recipe
    #[command(hide = true)]
    Controls(controls::ControlsArgs),
}

/// The commands that take `--metrics-addr`. The others ignore its variable: `kubectl exec` runs them in a pod whose main
/// process already listens on that port.
const WITH_METRICS: [&str; 6] = ["eval", "retry", "run", "serve", "solve", "write-inputs"];

/// The whole command line, with its help.
fn program() -> clap::Command {
    let metrics_flag = Arg::new("metrics_addr")
        .long("metrics-addr")
        .value_name("ADDR")
        .env("CASE2CODE_METRICS_ADDR")
        .value_parser(value_parser!(SocketAddr))
        .help("Address on which to serve /metrics, /livez and /readyz, e.g. 127.0.0.1:9090");

    let mut program = Cli::command();
    for name in WITH_METRICS {
        program = program.mut_subcommand(name, |command| command.arg(&metrics_flag));
    }
    help::arrange(program)
}

/// Parses the command line and runs the command.
pub fn main() -> Result<(), Failure> {
    removed::refuse(program)?;
    let matches = settings::read_with_saved(program(), saved_settings::of_run)?;
    let mut cli = Cli::from_arg_matches(&matches).map_err(|error| Failure::Usage(error.to_string()))?;
    if let Some(file) = &cli.config {
        settings::check_keys(file, &known_keys())?;
    }

    let (name, given) = matches.subcommand().ok_or_else(|| Failure::Usage("no command given; see --help".into()))?;
    ignored::warn(name, given);
    match &mut cli.command {
        Command::Run(args) if let Some(shown) = saved_settings::shown_of_run(given) => args.assemble.shown = shown,
        Command::Vary(args) => saved_settings::complete_vary(&mut args.assemble, given),
        _ => {}
    }

    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(anyhow::Error::from)?;
    let result = runtime.block_on(run_command(cli, name, given));
    // A thread that reads stdin cannot be stopped, so this does not wait for the threads of the runtime.
    runtime.shutdown_background();

    match result {
        // The reader of our output has seen enough and closed the pipe, as `| head` does.
        Err(Failure::Other(error)) if is_broken_pipe(&error) => Ok(()),
        result => result,
    }
}

/// The value of the label `run` on all metrics. In a fleet, it is the name of the run or of its part.
fn run_label(command: &Command, given: &ArgMatches) -> Result<Option<String>, Failure> {
    match command {
        Command::Run(args) => args.chosen_part_name(),
        _ => Ok(given.try_get_one::<String>("run").ok().flatten().cloned()),
    }
}

/// Starts the metrics and the handling of signals, and runs the command, which is called `name`.
async fn run_command(cli: Cli, name: &str, given: &ArgMatches) -> Result<(), Failure> {
    let telemetry = Telemetry::of(name, run_label(&cli.command, given)?.as_deref())?;
    if WITH_METRICS.contains(&name) {
        telemetry.serve(given.get_one("metrics_addr").copied())?;
    }
    let stop = runtime::shutdown::on_signals().map_err(anyhow::Error::from)?;
    let context = Context { telemetry, stop };

    match cli.command {
        Command::Run(args) => args.run(&context).await,
        Command::Retry(args) => args.run(&context).await,
        Command::Solve(args) => args.run(&context).await,
        Command::Select(args) => args.run(&context).await,
        Command::Vary(args) => args.run(&context).await,
        Command::View(args) => args.run(&context).await,
        Command::Collect(args) => args.run(&context).await,
        Command::WriteInputs(args) => args.run(&context).await,
        Command::Execute(args) => args.run(&context).await,
        Command::Assemble(args) => args.run(&context).await,
        Command::Status(args) => args.run(&context).await,
        Command::Dead(args) => args.run().await,
        Command::Purge(args) => args.run().await,
        Command::Benchmark(args) => args.run(&context).await,
        Command::Eval(args) => args.run(&context).await,
        Command::Serve(args) => args.run(&context).await,
        Command::Compare(args) => args.run(),
        Command::MakeTest(args) => args.run(&context).await,
        Command::MakeEpisodes(args) => args.run(&context).await,
        Command::Export(args) => args.run(&context).await,
        Command::Report(args) => args.run(),
        Command::Controls(args) => args.run(),
        Command::Show(args) => args.run(&context).await,
        Command::Doctor(args) => args.run().await,
    }
}

fn is_broken_pipe(error: &anyhow::Error) -> bool {
    let mut io_errors = error.chain().filter_map(|cause| cause.downcast_ref::<std::io::Error>());
    io_errors.any(|io_error| io_error.kind() == ErrorKind::BrokenPipe)
}

/// The valid keys of a settings file: the flags of all commands, so that one file can serve a whole fleet.
fn known_keys() -> Vec<String> {
    let program = program();
    let flags = program.get_subcommands().chain([&program]).flat_map(clap::Command::get_arguments);
    let keys_of_workers = ["role"].map(str::to_owned);

    flags.map(|flag| flag.get_id().to_string()).chain(keys_of_workers).collect()
}
