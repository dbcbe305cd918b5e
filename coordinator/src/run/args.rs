//! The flags of `case2code run`.

use std::path::PathBuf;

use assemble::{AssembleSettings, Task};
use clap::Args;
use collect::CollectSettings;
use llm::batch_mode::BatchArgs;
use runtime::error::Failure;
use sandbox::settings::{CheckArgs, ExecSettings};
use worker_llm::{
    roles::RoleArgs,
    settings::{WriterKind, WriterSettings},
    task::NEEDS_MODEL,
};

use super::{fleet::args::FleetArgs, models::has_batches, part_job::PartArgs, setup::RetryInput};
use crate::{
    command::{InputArgs, StayArgs},
    identity::SharedSettings,
};

#[derive(Debug, Args)]
pub(crate) struct RunArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    /// Output folder, or an s3:// or gs:// URL. To resume a stopped run, run the same command again
    #[arg(long, value_name = "DIR|URL")]
    pub(super) out: PathBuf,
    /// With a URL as --out, or with --parts, the state and the unfinished shards are kept below DIR [default: ./.case2code-sink/URL]
    #[arg(long, value_name = "DIR")]
    pub(super) work_dir: Option<PathBuf>,
    /// Only extract the functions, then print three prompts and an estimate of calls, tokens, cost, CPU time, files and disk.
    /// With --sample or --max-functions, it also estimates the whole input, and with --max-samples the share that is needed. No model is called and nothing is written
    #[arg(long)]
    pub(super) dry_run: bool,
    /// End the run with the first functions that give at least N samples. Parts make equal shares
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) max_samples: Option<u64>,
    #[command(flatten)]
    pub(super) shared: SharedSettings,
    #[command(flatten)]
    pub(super) collect: CollectSettings,
    #[command(flatten)]
    pub(super) writer: WriterSettings,
    #[command(flatten)]
    pub(super) roles: RoleArgs,
    #[command(flatten)]
    pub(super) batch: BatchArgs,
    /// Do not wait for the results of a batch, but exit with 4. The same command resumes the run when they have arrived
    #[arg(long)]
    pub(super) no_wait: bool,
    #[command(flatten)]
    pub(super) exec: ExecSettings,
    #[command(flatten)]
    pub(super) checks: CheckArgs,
    #[command(flatten)]
    pub assemble: AssembleSettings,
    /// Do not keep the complete records in stages/. `assemble DIR` needs them, and `show` says less without them
    #[arg(long, help_heading = "Samples")]
    pub(super) no_stages: bool,
    #[command(flatten)]
    pub(super) parts: PartArgs,
    #[command(flatten)]
    pub(super) fleet: FleetArgs,
    #[command(flatten)]
    pub(super) stay: StayArgs,
    /// Takes the place of the inputs in the run that `retry` makes.
    #[arg(skip)]
    pub(super) retry: Option<RetryInput>,
}

impl RunArgs {
    /// The name of the run or its part on a fleet, if `--run` gives one.
    pub(crate) fn chosen_part_name(&self) -> Result<Option<String>, Failure> {
        self.fleet.chosen_part_name(self.parts.part()?)
    }

    /// Passes each flag that concerns several stages, such as `--profile`, on to the settings of those stages.
    pub(super) fn completed(mut self) -> Result<Self, Failure> {
        self.collect = self.shared.for_collecting(self.collect);

        self.writer.llm.batch = self.batch.mode();
        self.writer = self.writer.under(self.assemble.profile).with_roles(&self.roles)?;
        self.writer.output.packages.clone_from(&self.collect.imports);

        self.exec = self.exec.with_checks(self.checks).under(self.assemble.profile).with_imports(&self.collect.imports);
        Ok(self)
    }

    /// Lets the collector and the writer do what the run's tasks need. The steps for variants are the same for all tasks.
    pub(super) fn fit_to_tasks(&mut self) {
        if self.shared.variants > 0 {
            return;
        }

        let tasks = &self.assemble.task;
        self.writer.fit_to_tasks(tasks);
        self.collect.keeps_long_contexts = tasks.iter().any(|task| task.is_question()) && !self.derives();
    }

    /// Fails if the flags contradict each other.
    pub(super) fn check(&self) -> Result<(), Failure> {
        if self.derives() && self.writer.output.writer == WriterKind::Builtin {
            return Err(Failure::Usage(NEEDS_MODEL.into()));
        }
        self.shared.check()?;
        if self.no_wait && !has_batches(&self.writer) {
            return Err(Failure::Usage("--no-wait needs --batch-dir or --batch".into()));
        }
        Ok(())
    }

    /// Fails if the run would pay for variants whose abductions it cannot check. A run that `has_begun` may finish its
    /// other tasks.
    pub(super) fn check_abductions(&self, has_begun: bool) -> Result<(), Failure> {
        if self.shared.variants == 0 || !self.assemble.wants_checked_abductions() {
            return Ok(());
        }

        let problem = format!(
            "--variants: a run makes no abductions, because it cannot check whether lazy calls win them. After a run with \
             other tasks, this command makes them:\n  case2code vary {} --task abduction --out ABDUCTIONS",
            self.out.display()
        );
        if !has_begun || self.assemble.task == [Task::Abduction] {
            return Err(Failure::Usage(problem));
        }
        tracing::warn!("{problem}");
        Ok(())
    }

    /// Whether the run has `--derive`, with which a model writes new functions from the collected ones.
    pub(super) fn derives(&self) -> bool {
        self.shared.derive > 0
    }
}
