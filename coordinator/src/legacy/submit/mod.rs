//! `case2code submit`: publishes items to the workers of a fleet. After a restart it continues at its cursor on disk.

mod cursor;
mod remaining;

use std::{
    num::{NonZeroU32, NonZeroU64},
    path::{Path, PathBuf},
};

use clap::Args;
use collect::{CollectSettings, Listing, content_identity};
use queue::{
    QueueError, QueueName,
    legacy::{claim, settings_watch::SettingsWatch, statement::Statement},
    rabbitmq::{BrokerSettings, LockedRole, RabbitQueue},
};
use records::message::{RunId, RunOpen};
use runtime::{
    error::Failure,
    failpoint,
    log_throttle::LogThrottle,
    manifest::Identity,
    saved_state::{self, lock_folder},
    shutdown::{CancellationToken, unless_stopped},
    telemetry::register,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::sleep;

pub(crate) use self::cursor::CURSOR_FILE;
use self::{
    cursor::{Cursor, Numbered},
    remaining::{CHECK_INTERVAL, SinkProgress},
};
use crate::{
    command::{Context, InputArgs, StayArgs},
    identity::{self, SharedSettings},
    items::{
        division::{self, Waiting},
        feed,
        resume::{Corpus, collector_id},
    },
    legacy::submission::{self, SubmitDecision},
    part::Part,
    progress::{metrics::CoordinatorMetrics, run_status::unix_time},
    restart::changed_input,
    sharding,
};

#[derive(Debug, Args)]
pub(crate) struct SubmitArgs {
    #[command(flatten)]
    inputs: InputArgs,
    #[command(flatten)]
    pub broker: BrokerSettings,
    #[command(flatten)]
    shared: SharedSettings,
    #[command(flatten)]
    collect: CollectSettings,
    #[command(flatten)]
    submit: SubmitSettings,
    #[command(flatten)]
    stay: StayArgs,
}

#[derive(Clone, Debug, Args, Serialize, Deserialize)]
struct SubmitSettings {
    /// Folder that remembers how far the submission is, and which functions it has seen [default: ./.case2code-submit/RUN]
    #[arg(long, value_name = "DIR")]
    state: Option<PathBuf>,
    /// With --parts: each part collects only its share of the input files. The parts compare their functions through this
    /// folder or bucket, which all of them must reach. The output then depends on the number of parts
    #[arg(long, value_name = "DIR|URL")]
    shared_index: Option<PathBuf>,
    /// Pause while this many messages wait in the queues
    #[arg(long, default_value = "100000")]
    in_flight: NonZeroU32,
    /// Publish everything once more, after the broker lost its queues or the sink lost some of its journals. The sink
    /// drops what it has already
    #[arg(long)]
    again: bool,
}

/// The value of `--state`, or its default.
pub(crate) fn state_folder(state: Option<&Path>, run: &str) -> PathBuf {
    state.map_or_else(|| Path::new(".case2code-submit").join(run), Path::to_owned)
}

impl SubmitArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let stay = self.stay;
        self.submit(context).await?;
        stay.wait(context).await;
        Ok(())
    }

    /// Publishes a run, or the rest of one.
    async fn submit(self, context: &Context) -> Result<(), Failure> {
        let Self { broker, mut shared, submit: mut settings, .. } = self;
        // A sink of an older release knows only shards of one size.
        shared.shard_size = shared.shard_size.or(NonZeroU64::new(sharding::DEFAULT_SIZE));
        let mut collect = shared.for_collecting(self.collect);
        let (name, part, stop) = (&broker.part_name()?, super::part_of(&broker)?, &context.stop);
        let state = state_folder(settings.state.as_deref(), name);
        let _snapshots = crate::snapshot::of_excluded(&mut collect)?;
        let (listing, identity) = identity::list_inputs(
            &self.inputs.paths,
            &mut collect,
            &shared,
            Identity::in_file(&state.join(CURSOR_FILE), state.display())?,
            stop,
        )
        .await?;
        listing.skipped.print();
        let mut identity = part.identity(identity)?;
        if part != Part::WHOLE {
            identity = identity.with(json!({ "shared_index": settings.shared_index.is_some() }))?;
        }
        let location = format!("--state {}", state.display());
        let _lock = lock_folder(&state, &location)?;
        let saved = saved_state::read_json::<Cursor>(&state.join(CURSOR_FILE))?;
        let identity = identity.continuing(saved.as_ref().map(|it| &it.identity))?;
        if let Some(saved) = &saved {
            match unless_stopped(stop, submission::decide(&broker, &saved.run_id)).await? {
                SubmitDecision::Continue => {}
                SubmitDecision::PublishAgain => settings.again = true,
                SubmitDecision::StartAnew => return Err(submission::start_anew(&state.join(CURSOR_FILE))),
            }
            if Part::in_identity(&saved.identity) != part {
                return Err(Failure::Usage(format!("{location} belongs to another --part or other --parts")));
            }
            if saved.identity.shared_index != identity.shared_index {
                let how = if identity.shared_index { "without" } else { "with" };
                return Err(Failure::Usage(format!("{location} was begun {how} --shared-index, and must go on so")));
            }
            let comparable = tokio::task::block_in_place(|| {
                content_identity::comparable(&identity, Some(&saved.identity), &self.inputs.paths, &collect)
            })?;
            saved.identity.ensure_continued_by(&comparable, &location).map_err(|refusal| {
                let refusal = saved_state::with_advice(&format!("{refusal}. A new run also needs an empty output, and `case2code purge` if the old one is unfinished"), &state);
                let files = changed_input::describe(&state, &listing, &saved.identity, &identity);
                Failure::Usage(refusal.to_string() + &files.unwrap_or_default())
            })?;
        }
        changed_input::remember(&state, &listing)?;
        let Listing { inputs, .. } = listing;
        // It also ends the thread of the division if this function returns early.
        let division_stop = stop.child_token();
        let _ends_division = division_stop.drop_guard_ref();
        let is_new = saved.as_ref().is_none_or(|saved| saved.next == 0 && !saved.complete);
        let division =
            settings.shared_index.as_deref().map(|it| division::open(it, &identity, &state, !is_new, &division_stop));
        let division = division.transpose()?;
        let mut cursor = match saved {
            Some(saved) => Cursor { identity: identity.clone(), complete: saved.complete && !settings.again, ..saved },
            None => {
                let (run_id, numbered) = (new_run_id(&identity), Some(Numbered::default()));
                Cursor { run_id, identity: identity.clone(), next: 0, complete: false, numbered }
            }
        };
        let queue = unless_stopped(stop, RabbitQueue::connect_with_lock(&broker, LockedRole::Submit)).await?;
        let metrics = CoordinatorMetrics::unregistered().map_err(anyhow::Error::from)?;
        for collectors in [metrics.submit_collectors(), queue.metrics().collectors()] {
            register(&context.telemetry.registry, collectors).map_err(anyhow::Error::from)?;
        }
        let watched = queue.clone();
        context.telemetry.ready_while(move || watched.is_connected());
        let (seed, shard_size) = (shared.seed, identity.shard_size);
        let run = RunOpen { run_id: cursor.run_id.clone(), seed, shard_size, identity: json!(identity) };
        let own = Statement {
            program: "submit".into(),
            run: Some(run.clone()),
            refuses: is_new,
            is_starting: true,
            ..Statement::default()
        };
        let watch = SettingsWatch::new(queue.clone(), &broker, own, &context.telemetry)?;
        // A finished submission says nothing, because its name may belong to another run by now.
        if !cursor.complete
            && let Some(problem) = watch.start().await
        {
            return Err(Failure::Usage(problem));
        }
        watch.update(|own| own.refuses = false);
        if is_new
            && SinkProgress::has_finished_another(&queue, &run.run_id).await
            && !queue.is_locked("sink").await.unwrap_or(false)
        {
            tracing::warn!(
                "a finished run had the name `{name}`; its sink does not take these items, so start a new one, with an --out that does not hold that run"
            );
        }
        // The run id must be saved before it claims the run's name. Otherwise a crash could leave the name taken forever.
        cursor.save(&state)?;
        if cursor.next > 0 && !settings.again || cursor.complete {
            // The sink first publishes that the run is finished, and then gives up its name.
            let is_held = claim::is_held_by(&queue, &cursor.run_id).await.map_err(anyhow::Error::from)?;
            // If the sink is done, an earlier process may have ended before it could save that it was complete.
            let is_finished =
                SinkProgress::read(&queue, &cursor.run_id).await.map_err(anyhow::Error::from)?.is_finished();
            if !is_finished && !is_held {
                return Err(Failure::Usage(format!(
                    "run `{name}` was submitted, but the broker does not know it any more; was it purged? Use --again \
                     to publish everything again, or another --state or --run to start a new run"
                )));
            }
            if cursor.complete || is_finished {
                cursor.complete = true;
                cursor.save(&state)?;
                runtime::print_note!(
                    "all {} items were submitted already; if their output was deleted, start the sink and then repeat this command",
                    cursor.submitted()
                );
                queue.close().await;
                return Ok(());
            }
        }
        // The connection may break just after it was opened.
        let is_claimed = loop {
            match claim::claim(&queue, &run).await {
                Err(QueueError::Unavailable(_) | QueueError::Unknown(_)) if !stop.is_cancelled() => {
                    sleep(CHECK_INTERVAL).await;
                }
                result => break result?,
            }
        };
        if !is_claimed {
            return Err(Failure::Usage(format!(
                "the broker has another run with the name `{name}`, submitted with another --state folder; use that \
                 folder to continue it, choose another --run, or delete it with `case2code purge`"
            )));
        }
        watch.update(|own| own.is_starting = false);
        watch.publish().await;
        let corpus = Corpus::open(inputs, collect, &identity, &state.join("index"))?;
        let publisher =
            Publisher { queue: &queue, run: &run, state: &state, settings: &settings, metrics: &metrics, stop };
        let waiting = Waiting::default();
        let work = async {
            let corpus = match division {
                Some(division) => {
                    let broker = broker.clone();
                    let absent = async move |parts: &[u32]| Ok(submission::absent_parts(&broker, parts).await);
                    division::divide(corpus, division, waiting.clone(), absent).await?
                }
                None => corpus,
            };
            tokio::select! {
                result = publisher.publish_all(&corpus, cursor) => result,
                never = corpus.keep_estimating(&metrics.expected_items) => match never {},
            }
        };
        tokio::select! {
            result = work => result?,
            never = watch.keep_comparing() => match never {},
            never = queue.keep_reporting("submit", || waiting.problem()) => match never {},
        }
        queue.close().await;
        Ok(())
    }
}

/// Publishes the items of a run that has its name.
struct Publisher<'a> {
    queue: &'a RabbitQueue,
    run: &'a RunOpen,
    state: &'a Path,
    settings: &'a SubmitSettings,
    metrics: &'a CoordinatorMetrics,
    stop: &'a CancellationToken,
}

impl Publisher<'_> {
    async fn publish_all(self, corpus: &Corpus, mut cursor: Cursor) -> Result<(), Failure> {
        let Self { queue, run, state, settings, metrics, stop } = self;
        feed::publish_to_sink(queue, run, run, stop).await?;
        let items = remaining::items(queue, run, corpus, &mut cursor, state, settings.again);
        let Some(items) = unless_stopped(stop, items).await? else {
            runtime::print_note!("the sink has finished the run");
            return Ok(());
        };
        cursor.numbered.get_or_insert_default().collector = collector_id();
        cursor.save(state)?;
        let mut chunks = feed::collect_chunks(items);
        while let Some(chunk) = unless_stopped(stop, async { chunks.recv().await.transpose() }).await? {
            let Some(end) = chunk.last().map(|last| last.index + 1) else { continue };
            unless_stopped(stop, wait_for_room(queue, settings.in_flight.get(), metrics)).await?;
            metrics.count_submitted(&chunk);
            cursor.numbered.get_or_insert_default().extend(&chunk);
            cursor.save(state)?;
            feed::publish_chunk(queue, run, chunk, stop).await?;
            feed::close_shards(queue, run, cursor.next..end, stop).await?;
            cursor.next = end;
            failpoint::pass("cursor.before_write");
            cursor.save(state)?;
            failpoint::pass("cursor.written");
        }
        cursor.numbered.get_or_insert_default().is_all = true;
        cursor.save(state)?;
        feed::close_run(queue, run, cursor.next, stop).await?;
        cursor.complete = true;
        cursor.save(state)?;
        corpus.index.progress().skipped.line().inspect(|line| runtime::print_note!("{line}"));
        corpus.index.remove()?;
        runtime::print_note!("{} items submitted", cursor.submitted());
        Ok(())
    }
}

/// Creates a run id that depends on the time, so that two submissions of the same input are two runs.
fn new_run_id(identity: &Identity) -> RunId {
    identity::derive_run_id((identity, unix_time(), std::process::id()))
}

/// Waits until fewer than `in_flight` messages are in the queues.
async fn wait_for_room(queue: &RabbitQueue, in_flight: u32, metrics: &CoordinatorMetrics) -> Result<(), Failure> {
    let log_throttle = LogThrottle::default();
    loop {
        let mut ready = 0;
        for name in [QueueName::Functions, QueueName::Inputs, QueueName::Outcomes] {
            ready += match queue.depth(name).await {
                Ok(depth) => depth.ready,
                Err(error) => {
                    if log_throttle.allows("length") {
                        tracing::warn!(%error, "could not read the lengths of the queues; trying again");
                    }
                    in_flight
                }
            };
        }
        metrics.window_full.set((ready >= in_flight).into());
        if ready < in_flight {
            return Ok(());
        }
        sleep(CHECK_INTERVAL).await;
    }
}
