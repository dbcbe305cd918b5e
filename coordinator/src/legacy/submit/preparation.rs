//! The steps of `submit` before it takes its lock on the broker: it lists the input, and compares the command with the
//! submission that is saved in the state folder.

use collect::{CollectSettings, Division, Listing, content_identity};
use records::message::RunId;
use runtime::{
    error::Failure,
    manifest::Identity,
    saved_state,
    shutdown::{CancellationToken, unless_stopped},
};
use serde_json::json;

use super::{
    Submission,
    cursor::{NumberedItems, SubmitCursor},
};
use crate::{
    identity,
    items::division,
    legacy::lost_output::{self, SubmitDecision},
    part::Part,
    progress::run_status::unix_time,
    restart::changed_input,
};

impl Submission<'_> {
    /// Lists the input files. Also returns the identity of this part of the run.
    pub(super) async fn list_inputs(&self, collect: &mut CollectSettings) -> Result<(Listing, Identity), Failure> {
        let saved = Identity::in_file(&self.cursor_file(), self.state.display())?;
        let (listing, run_identity) =
            identity::list_inputs(&self.inputs.paths, collect, &self.shared, saved, &self.context.stop).await?;
        listing.skipped.print();

        let mut part_identity = self.part.identity(run_identity)?;
        if self.part != Part::WHOLE {
            part_identity = part_identity.with(json!({ "shared_index": self.settings.shared_index.is_some() }))?;
        }
        Ok((listing, part_identity))
    }

    /// Checks on the broker whether the sink has lost the output of the saved run. If so, this turns on `--again` or
    /// restarts the process.
    pub(super) async fn handle_lost_output(&mut self, run_id: &RunId) -> Result<(), Failure> {
        match unless_stopped(&self.context.stop, lost_output::decide(&self.broker, run_id)).await? {
            SubmitDecision::Continue => {}
            SubmitDecision::PublishAgain => self.settings.again = true,
            SubmitDecision::StartAnew => return Err(lost_output::start_anew(&self.cursor_file())),
        }
        Ok(())
    }

    /// Fails if the saved submission divides the run into parts in another way.
    pub(super) fn ensure_same_division(&self, saved: &Identity, current: &Identity) -> Result<(), Failure> {
        let location = self.state_argument();
        if Part::in_identity(saved) != self.part {
            return Err(Failure::Usage(format!("{location} belongs to another --part or other --parts")));
        }
        if saved.shared_index != current.shared_index {
            let how = if saved.shared_index { "with" } else { "without" };
            return Err(Failure::Usage(format!("{location} was begun {how} --shared-index, and must go on so")));
        }
        Ok(())
    }

    /// Fails if the saved submission has other input or other settings. The error names the files that have changed.
    pub(super) fn ensure_same_input_and_settings(
        &self,
        saved: &Identity,
        current: &Identity,
        listing: &Listing,
        collect: &CollectSettings,
    ) -> Result<(), Failure> {
        let comparable = tokio::task::block_in_place(|| {
            content_identity::comparable(current, Some(saved), &self.inputs.paths, collect)
        })?;
        let Err(refusal) = saved.ensure_continued_by(&comparable, self.state_argument()) else { return Ok(()) };

        let problem = format!(
            "{refusal}. A new run also needs an empty output, and `case2code purge` if the old one is unfinished"
        );
        let advised = saved_state::with_advice(&problem, &self.state);
        let changed_files = changed_input::describe(&self.state, listing, saved, current).unwrap_or_default();
        Err(Failure::Usage(advised.to_string() + &changed_files))
    }

    /// Prepares to divide the input files among the parts. Returns `None` without `--shared-index`.
    pub(super) fn open_division(
        &self,
        identity: &Identity,
        is_new: bool,
        stop: &CancellationToken,
    ) -> Result<Option<Division>, Failure> {
        let Some(shared_index) = &self.settings.shared_index else { return Ok(None) };
        let has_begun = !is_new;
        division::open(shared_index, identity, &self.state, has_begun, stop).map(Some)
    }

    /// Returns the `saved` cursor with the current identity, or else the cursor of a new run.
    pub(super) fn starting_cursor(&self, saved: Option<SubmitCursor>, identity: &Identity) -> SubmitCursor {
        match saved {
            Some(saved) => {
                let complete = saved.complete && !self.settings.again;
                SubmitCursor { identity: identity.clone(), complete, ..saved }
            }
            None => SubmitCursor {
                run_id: new_run_id(identity),
                identity: identity.clone(),
                next: 0,
                complete: false,
                numbered: Some(NumberedItems::default()),
            },
        }
    }
}

/// Creates a run id that depends on the time, so that two submissions of the same input are two runs.
fn new_run_id(identity: &Identity) -> RunId {
    identity::derive_run_id((identity, unix_time(), std::process::id()))
}
