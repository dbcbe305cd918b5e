//! The steps of one part of a run, from listing its input to writing its `run.json`.
//!
//! A run without `--parts` has one part.

use std::{collections::BTreeMap, sync::atomic::Ordering};

use assemble::{AssembleSettings, Assembler};
use collect::Listing;
use dataset::output::warnings;
use llm::usage;
use runtime::{
    command::Context,
    error::Failure,
    manifest::Identity,
    output_folder::{read_manifest, state_file},
    print_note, saved_state,
    shutdown::unless_stopped,
};
use serde_json::json;
use store::{
    compat::numbering::has_same_numbers,
    items::resume::Corpus,
    restart::{Places, advice, changed_input},
    sink::{
        finish::{self, FinishedRun},
        shards::Shards,
    },
    snapshot::{self, INPUT_ITEMS_FILE},
};
use worker_exec::plan::ExecutionPlan;
use worker_llm::settings::WriterSettings;

use super::{
    args::RunArgs,
    failures::FailurePolicy,
    fleet::{self, FleetCoordinator, ledger::Ledger, name::RunName},
    models::RunModels,
    part_job::PartJob,
    pipeline::LocalPipeline,
    retry_args::advice_for_failed,
    setup::{CompletedWork, RetryInput, RunSetup},
};
use crate::{compat, identity, progress::monitor::RunMonitor};

/// The work of this process on its part of a run.
pub struct PartRun<'a> {
    pub args: &'a RunArgs,
    /// The work folder and the output.
    pub places: &'a Places,
    pub job: &'a PartJob,
    pub monitor: &'a RunMonitor,
    pub context: &'a Context,
}

/// What the stages need, whether they work in this process or on a fleet.
struct StageInput<'a> {
    setup: &'a RunSetup,
    corpus: &'a Corpus,
    /// The settings of the models, with the run's stored limits.
    writer: WriterSettings,
    sample_settings: AssembleSettings,
    failure_rules: FailurePolicy,
    /// The number of items in the runs of `--exclude`.
    excluded_items: u64,
}

impl StageInput<'_> {
    /// Estimates the items that the part would have after its first `seen` ones, if no limit ended it.
    async fn items_after(&self, seen: u64) -> u64 {
        self.corpus.items_without_limit(self.excluded_items).await.saturating_sub(seen)
    }
}

impl PartRun<'_> {
    /// Runs all stages until everything is written, or until the process is stopped.
    pub async fn run(&self) -> Result<(), Failure> {
        let Self { args, places, job, context, .. } = *self;
        let locked_folder = places.lock_begun_run()?;
        let setup = self.setup().await?;

        let resumed = places.resume(locked_folder, &setup.identity);
        let unfinished_folder = resumed.map_err(|refusal| self.with_cheapest_remedy(refusal, &setup))?;
        let Some(folder) = unfinished_folder else {
            return self.show_finished_run().await;
        };

        let Some(corpus) = job.collect(&setup, places, &context.stop).await? else {
            return Ok(()); // `--collect-only` ends here.
        };
        let checking = has_same_numbers(&setup.identity, &corpus, &places.destination);
        if !unless_stopped(&context.stop, checking).await? {
            return Err(Failure::Usage(format!(
                "--out {}: the release that began this run has divided its functions among the parts in another way. \
                 Go on in a new run.{}",
                args.out.display(),
                advice::for_new_functions(&args.out, &args.collect.exclude)
            )));
        }

        let shards = Shards::open(folder, args.assemble.clone(), !args.no_stages)?;
        changed_input::remember(&places.destination.folder, &setup.listing)?;
        let mut writer = args.writer.clone();
        usage::keep_limits(&places.destination.folder, &mut writer.llm)?;

        let excluded = snapshot::counts_of_excluded(&args.collect);
        let failure_rules = FailurePolicy {
            expected_failures: args.retry.as_ref().map_or(excluded.failed(), |retry| retry.count),
            needs_verdicts: Assembler::new(&args.assemble, args.shared.seed)?.needs_verdicts(),
        };
        let sample_settings = args.assemble.with_names_of_run(&json!(setup.identity));
        let input = StageInput {
            setup: &setup,
            corpus: &corpus,
            writer,
            sample_settings,
            failure_rules,
            excluded_items: excluded.items,
        };

        let result = if args.fleet.fleet {
            self.run_on_fleet(&input, shards).await
        } else {
            self.run_in_this_process(&input, shards).await
        };
        let Err(Failure::Limit(reason)) = result else { return result };

        self.note_share_of_input(&input).await?;
        Err(Failure::Limit(match places.destination.part.count {
            1 => reason,
            parts => format!("this part has 1/{parts} of the run's budget, and {reason}"),
        }))
    }

    /// Says how much of the input a run has seen when its budget stops it, and saves that for `case2code report`.
    async fn note_share_of_input(&self, input: &StageInput<'_>) -> anyhow::Result<()> {
        let seen_items = self.monitor.reached_item.load(Ordering::Relaxed);
        let unread_items = input.items_after(seen_items).await;
        if let Some(line) = warnings::unread_input(seen_items, unread_items, &input.setup.identity) {
            print_note!("{line}");
        }

        let file = state_file(&self.places.destination.folder, INPUT_ITEMS_FILE);
        saved_state::replace(&file, (seen_items + unread_items).to_string().as_bytes())
    }

    /// Lists the input, and puts the run's identity together: the input and all settings that change the output.
    async fn setup(&self) -> Result<RunSetup, Failure> {
        let Self { args, places, job, context, .. } = *self;
        let paths = &args.inputs.paths;

        // This reports invalid settings before anything is paid for.
        Assembler::new(&args.assemble, args.shared.seed)?;
        if let Some(retry) = &args.retry {
            return self.setup_of_retry(retry);
        }

        // A part that begins late takes the identity of another part, so that both read the same commits of datasets on
        // the Hugging Face Hub.
        let saved = places.saved_identity()?;
        let earlier = saved.clone().or_else(|| job.earlier_identity());
        let mut collect = args.collect.clone();
        let (listing, input_identity) =
            identity::list_inputs(paths, &mut collect, &args.shared, earlier.clone(), &context.stop).await?;
        let items_identity = job.identity(input_identity)?;

        // All parts need the same columns, so this part continues the format of the `earlier` identity. But another
        // part that is still collecting has no `first_format` yet, and so has no format to continue.
        let has_fixed_columns = |run: &Identity| saved.is_some() || run.settings().contains_key("first_format");
        let continued = earlier.filter(has_fixed_columns);
        let mut identity = self.with_later_stages(&items_identity)?.continuing(continued.as_ref())?;
        if saved.is_none() {
            identity = compat::older_parts::with_their_format(identity)?;
        }
        Ok(RunSetup { listing, collect, items_identity, identity, retry: None })
    }

    fn setup_of_retry(&self, retry: &RetryInput) -> Result<RunSetup, Failure> {
        let identity = self.with_later_stages(&retry.identity)?;
        Ok(RunSetup {
            listing: Listing::default(),
            collect: self.args.collect.clone(),
            items_identity: retry.identity.clone(),
            identity,
            retry: Some(retry.clone()),
        })
    }

    /// Adds the settings of the stages after collecting to an identity.
    fn with_later_stages(&self, items_identity: &Identity) -> Result<Identity, Failure> {
        let RunArgs { writer, exec, assemble, max_samples, .. } = self.args;
        Ok(items_identity
            .with(BTreeMap::from_iter(max_samples.map(|count| ("max_samples", count))))?
            .with(writer.identity())?
            .with(&exec.output)?
            .with(json!({ "prompts_dir": writer.output.prompts_dir }))?
            .with(store::identity::of_samples(assemble)?)?)
    }

    /// Extends `refusal`, the error for a command whose input or settings differ from the saved run. That error advises
    /// the user to start anew. If a remedy exists that keeps the finished work, it is inserted before that advice.
    fn with_cheapest_remedy(&self, refusal: Failure, setup: &RunSetup) -> Failure {
        let Self { args, places, .. } = *self;
        let (Ok(Some(saved)), None) = (places.saved_identity(), &args.retry) else { return refusal };
        let Failure::Conflict { problem, advice: start_anew } = &refusal else { return refusal };

        let excluded = &args.collect.exclude;
        let changed_files =
            changed_input::describe(&places.destination.folder, &setup.listing, &saved, &setup.identity);
        let remedy = match changed_files {
            Some(description) => Some(description + &advice::for_new_functions(&args.out, excluded)),
            None => advice::for_settings(&saved, &setup.identity, &args.assemble, &args.out, excluded),
        };

        match remedy {
            Some(remedy) => Failure::Usage(format!("{problem}.{remedy}\n{start_anew}")),
            None => refusal,
        }
    }

    /// Serves the metrics of a run that an earlier process has finished.
    async fn show_finished_run(&self) -> Result<(), Failure> {
        let Self { args, places, monitor, context, .. } = *self;
        let destination = &places.destination;

        if args.fleet.fleet {
            let name = RunName::of_finished(&args.out, destination).await?;
            context.telemetry.name_run(&args.fleet.broker(&name, destination.part).part_name()?);
        }

        monitor.register(&context.telemetry, &destination.folder, Vec::new())?;
        monitor.show_finished(read_manifest(&destination.folder)?);
        Ok(())
    }

    async fn run_in_this_process(&self, input: &StageInput<'_>, mut shards: Shards) -> Result<(), Failure> {
        let Self { args, places, job, monitor, context } = *self;
        let destination = &places.destination;

        // The run may have been on a fleet before.
        Ledger::close(destination).await?;

        let writer = input.writer.clone();
        let waits_for_batches = !args.no_wait;
        let models =
            RunModels::start(writer, args.derives(), waits_for_batches, &shards, destination, &context.stop).await?;
        let pipeline =
            LocalPipeline::start(&models, &args.exec, &input.sample_settings, monitor, &destination.folder, context)
                .await?;

        let (run, identity) = job.open_run(input.setup, pipeline.identity()?, places, &mut shards).await?;
        job.follow(pipeline.progress(&shards));
        let shards = pipeline.process(&run, input.corpus, shards, destination, input.failure_rules).await?;

        let usage = models.usage(identity.model.clone().unwrap_or_default(), shards.total().accepted);
        self.finish(input, CompletedWork { shards, identity, usage }).await
    }

    async fn run_on_fleet(&self, input: &StageInput<'_>, shards: Shards) -> Result<(), Failure> {
        let Self { args, places, job, monitor, context } = *self;

        let draft = fleet::draft(&args.writer, ExecutionPlan::draft(&args.exec, &input.sample_settings)?)?;
        let name = RunName::open(args.fleet.name.as_deref(), &args.out, &places.destination).await?;
        let coordinator = FleetCoordinator {
            broker: &args.fleet.broker(&name.name, places.destination.part),
            name: &name,
            writer: &input.writer,
            setup: input.setup,
            places,
            job,
            corpus: input.corpus,
            monitor,
            context,
            failure_rules: input.failure_rules,
            may_have_queued_functions: false.into(),
        };

        let work = coordinator.run(draft, shards).await?;
        self.finish(input, work).await
    }

    /// Writes `run.json`, and tells the user how to try the failed functions again.
    async fn finish(&self, input: &StageInput<'_>, work: CompletedWork) -> Result<(), Failure> {
        let RunArgs { out, retry, .. } = self.args;
        let CompletedWork { shards, identity, usage } = work;
        input.setup.listing.skipped.print();

        let total = shards.total();
        let retry_advice = (total.failed() > 0).then(|| advice_for_failed(out, identity.parts > 1));

        // The collector has read ahead of the last item by a distance that depends on timing, so its skipped rows are unknown.
        let is_filled = identity.wanted_samples().is_some_and(|wanted| total.samples >= wanted);
        let mut skipped_rows = input.corpus.skipped_rows();
        if is_filled && let Some(line) = std::mem::take(&mut skipped_rows).line() {
            print_note!("{line}");
        }

        let has_reached_limit = is_filled || input.corpus.has_reached_max_functions();
        let finished = FinishedRun {
            unread_items: if has_reached_limit { input.items_after(total.items).await } else { 0 },
            usage: json!(usage),
            identity,
            versions: shards.state().versions.clone(),
            total,
            skipped_rows,
            workers: Vec::new(),
            status: shards.run_status(),
        };

        input.corpus.index.remove()?;
        if retry.is_some() {
            // `retry` prints the summary of the joined output instead.
            return finish::write_files(&finished.into_manifest(), shards.into_folder()?);
        }
        finished.write(shards.into_folder()?, out)?;

        if let Some(commands) = retry_advice {
            print_note!("{commands}");
        }
        Ok(())
    }
}
