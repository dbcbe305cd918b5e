//! `case2code submit` publishes the items of a run to the workers of the old fleet.
//!
//! - `cursor` saves how far the submission is, so that a restart continues there.
//! - `preparation` lists the input, and checks that the command may continue the saved submission.
//! - `registration` makes the run known on the broker.
//! - `remaining` finds the items that are left, and `publisher` publishes them.
//! - `sink_progress` reads how far the sink is.

mod cursor;
mod preparation;
mod publisher;
mod registration;
mod remaining;
mod sink_progress;

use std::{
    num::{NonZeroU32, NonZeroU64},
    path::{Path, PathBuf},
    time::Duration,
};

use clap::Args;
use collect::{CollectSettings, Division, Inputs};
use queue::rabbitmq::{BrokerSettings, LockedRole, RabbitQueue};
use records::message::RunOpen;
use runtime::{
    error::Failure,
    manifest::Identity,
    saved_state::{self, lock_folder},
    shutdown::unless_stopped,
};
use serde::{Deserialize, Serialize};
use serde_json::json;

pub(crate) use self::cursor::CURSOR_FILE;
use self::{cursor::SubmitCursor, publisher::ItemPublisher};
use crate::{
    command::{Context, InputArgs, StayArgs},
    identity::SharedSettings,
    items::resume::Corpus,
    part::Part,
    restart::changed_input,
    sharding, snapshot,
};

/// How often `submit` asks the broker again while it waits for something.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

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
    /// drops the results that it already has
    #[arg(long)]
    again: bool,
}

/// Returns the value of `--state`, or its default for the run with this name.
pub(crate) fn state_folder(state: Option<&Path>, run: &str) -> PathBuf {
    state.map_or_else(|| Path::new(".case2code-submit").join(run), Path::to_owned)
}

impl SubmitArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let Self { inputs, broker, mut shared, collect, submit: settings, stay } = self;

        // The shards must not grow, because a sink of an older release knows only shards of one size.
        shared.shard_size = shared.shard_size.or(NonZeroU64::new(sharding::DEFAULT_SIZE));
        let collect = shared.for_collecting(collect);

        let name = broker.part_name()?;
        let part = super::part_of(&broker)?;
        let state = state_folder(settings.state.as_deref(), &name);
        let submission = Submission { inputs, broker, shared, settings, name, part, state, context };
        submission.submit(collect).await?;

        stay.wait(context).await;
        Ok(())
    }
}

/// The settings of one `submit` command.
struct Submission<'a> {
    inputs: InputArgs,
    broker: BrokerSettings,
    shared: SharedSettings,
    settings: SubmitSettings,
    /// The name under which the broker knows the run, or this part of it.
    name: String,
    part: Part,
    /// The folder of `--state`.
    state: PathBuf,
    context: &'a Context,
}

/// A run that has passed all checks against the state folder.
struct PreparedRun {
    inputs: Inputs,
    collect: CollectSettings,
    identity: Identity,
    /// With `--shared-index`, this divides the input files among the parts.
    division: Option<Division>,
    cursor: SubmitCursor,
    /// True unless an earlier process has completed the submission, or has had an item confirmed by the broker.
    is_new: bool,
}

impl Submission<'_> {
    /// Publishes a run, or the rest of one.
    async fn submit(mut self, mut collect: CollectSettings) -> Result<(), Failure> {
        let _snapshots = snapshot::of_excluded(&mut collect)?;
        let (listing, identity) = self.list_inputs(&mut collect).await?;

        let _lock = lock_folder(&self.state, self.state_argument())?;
        let saved = saved_state::read_json::<SubmitCursor>(&self.cursor_file())?;
        let identity = identity.continuing(saved.as_ref().map(|cursor| &cursor.identity))?;
        if let Some(saved) = &saved {
            self.handle_lost_output(&saved.run_id).await?;
            self.ensure_same_division(&saved.identity, &identity)?;
            self.ensure_same_input_and_settings(&saved.identity, &identity, &listing, &collect)?;
        }
        changed_input::remember(&self.state, &listing)?;

        // With `--shared-index`, another thread divides the input among the parts. The guard stops that thread if this
        // function returns early.
        let division_stop = self.context.stop.child_token();
        let _division_guard = division_stop.drop_guard_ref();
        let is_new = saved.as_ref().is_none_or(|cursor| cursor.next == 0 && !cursor.complete);
        let division = self.open_division(&identity, is_new, &division_stop)?;

        let cursor = self.starting_cursor(saved, &identity);
        self.publish(PreparedRun { inputs: listing.inputs, collect, identity, division, cursor, is_new }).await
    }

    /// Connects to the broker, registers the run there, and publishes the items that are left.
    async fn publish(&self, prepared: PreparedRun) -> Result<(), Failure> {
        let PreparedRun { inputs, collect, identity, division, mut cursor, is_new } = prepared;
        let run = RunOpen {
            run_id: cursor.run_id.clone(),
            seed: self.shared.seed,
            shard_size: identity.shard_size,
            identity: json!(identity),
        };

        let connecting = RabbitQueue::connect_with_lock(&self.broker, LockedRole::Submit);
        let queue = unless_stopped(&self.context.stop, connecting).await?;
        let metrics = self.serve_metrics(&queue)?;
        let watch = self.compare_settings(&queue, &run, &cursor, is_new).await?;
        if is_new {
            self.warn_if_sink_has_ended(&queue, &run).await;
        }

        // The run's id must be saved before it claims the name. If not, a crash could leave the name taken forever.
        cursor.save(&self.state)?;
        if self.is_all_submitted(&queue, &cursor).await? {
            self.note_all_submitted(&mut cursor)?;
        } else {
            self.claim_name(&queue, &run, &watch).await?;
            let corpus = Corpus::open(inputs, collect, &identity, &self.state.join("index"))?;
            let publisher = ItemPublisher { submission: self, queue: &queue, run: &run, metrics: &metrics };
            publisher.publish_and_report(corpus, division, cursor, &watch).await?;
        }

        queue.close().await;
        Ok(())
    }

    fn cursor_file(&self) -> PathBuf {
        self.state.join(CURSOR_FILE)
    }

    /// Returns how error messages name the state folder.
    fn state_argument(&self) -> String {
        format!("--state {}", self.state.display())
    }
}
