//! Decides what a command does with the state that it finds. Nothing here reads or writes.
//!
//! A command writes into a work folder, and moves each shard from there to the output. A claim in the output names that
//! work folder and a start. Each part has its own work folder and claim.
//!
//! The samples of a shard can be made again without a model from its records in `stages/`.

use std::{collections::BTreeSet, path::PathBuf};

use runtime::output_folder::PARTS;

use crate::{
    destination::{
        claim::Claim,
        names::{
            backup_prefix, claim_name, is_of_records, is_of_stages, is_shard_manifest, manifest_name, shard_of,
            status_name,
        },
        uploads::{Sizes, ensure_stored},
    },
    part::Part,
};

/// What a command finds in its output and in its work folder.
pub struct StoredState {
    pub part: Part,
    pub output: OutputState,
    pub work: WorkFolderState,
}

#[derive(Default)]
pub struct OutputState {
    /// All files in the output, including those of other parts.
    pub files: Sizes,
    /// The claim of this part.
    pub claim: Option<Claim>,
    /// Whether the claim names another work folder, in which a process is running.
    pub is_in_use: bool,
    /// The files that the part listed as its own when it finished. Empty for a run without parts.
    pub listed: Sizes,
}

#[derive(Default)]
pub struct WorkFolderState {
    /// The absolute path of the folder.
    pub path: PathBuf,
    /// The start that the folder stores.
    pub start: Option<String>,
    /// Whether the folder stores the URL of an output. A folder without a start has it only after an upload.
    pub is_marked: bool,
    /// The output that the folder names, if that is not the command's output and still exists.
    pub other_output: Option<String>,
    /// Whether the folder holds a run, finished or not.
    pub has_run: bool,
    /// The files that were uploaded from the folder.
    pub uploaded: Sizes,
}

#[derive(Debug, PartialEq, Eq)]
pub enum RestartDecision {
    /// The work folder belongs to the output, and is used as it is.
    Continue,
    /// The output has nothing of this part, so nothing in the work folder is used.
    StartAnew,
    /// The part is finished in the output. The work folder gets the state of a finished part.
    Recall,
    /// The work folder is made again from the records in the output.
    Rebuild,
    Refuse(RestartRefusal),
}

#[derive(Debug, PartialEq, Eq)]
pub enum RestartRefusal {
    /// The work folder belongs to this other output.
    OtherOutput(String),
    /// The output has no claim of this part, and has files that the other parts cannot have written.
    ForeignFiles,
    /// Another process is writing the part from this work folder.
    InUse(PathBuf),
    /// The part cannot go on without this work folder.
    NeedsWorkFolder(PathBuf),
}

impl StoredState {
    pub fn decide(&self) -> RestartDecision {
        if let Some(refusal) = self.conflict() {
            return RestartDecision::Refuse(refusal);
        }
        if self.part != Part::WHOLE && self.can_rebuild() && self.has_lost_files() {
            return RestartDecision::Rebuild;
        }

        let has_shards = self.has_shards();
        let is_finished = self.is_finished();
        let output_has_results = has_shards || is_finished;

        // A work folder without a run knows nothing of the results in the output.
        let work_folder_lacks_results = output_has_results && !self.work.has_run;
        if self.work_folder_belongs_to_output() && !work_folder_lacks_results {
            return RestartDecision::Continue;
        }
        if is_finished {
            return RestartDecision::Recall;
        }

        match &self.output.claim {
            None if self.has_foreign_files() => RestartDecision::Refuse(RestartRefusal::ForeignFiles),
            None => RestartDecision::StartAnew,
            // Without shards, there is nothing in the output that a new work folder would have to know.
            Some(_) if !has_shards || self.can_rebuild() => RestartDecision::Rebuild,
            Some(claim) => RestartDecision::Refuse(RestartRefusal::NeedsWorkFolder(claim.work_folder.clone())),
        }
    }

    /// Returns a refusal if the work folder serves another output, or if another process is writing this output.
    fn conflict(&self) -> Option<RestartRefusal> {
        if let Some(url) = &self.work.other_output
            && !self.work_folder_belongs_to_output()
        {
            return Some(RestartRefusal::OtherOutput(url.clone()));
        }
        if let Some(claim) = &self.output.claim
            && self.output.is_in_use
        {
            return Some(RestartRefusal::InUse(claim.work_folder.clone()));
        }
        None
    }

    /// Whether a file that the part has uploaded is missing in the output, or has another size there.
    fn has_lost_files(&self) -> bool {
        let work_folder_knows_uploads = self.work_folder_belongs_to_output() && self.work.has_run;
        let expected = if work_folder_knows_uploads { &self.work.uploaded } else { &self.output.listed };
        ensure_stored(expected, &self.output.files).is_err()
    }

    /// Returns the names of the files of this part's shards in the output, each with the number of its shard in the run.
    fn shard_files(&self) -> impl Iterator<Item = (u64, &String)> {
        let files_of_all_parts = self.output.files.keys().filter_map(|name| Some((shard_of(name)?, name)));
        files_of_all_parts.filter(|(shard, _)| self.part.has(*shard))
    }

    /// Whether the output has shards of this part.
    fn has_shards(&self) -> bool {
        self.shard_files().next().is_some()
    }

    /// Whether the output has shards of this part, or a backup of its state.
    pub fn has_paid_work(&self) -> bool {
        let backup = backup_prefix(self.part);
        self.has_shards() || self.output.files.keys().any(|name| name.starts_with(&backup))
    }

    /// Whether the work folder and the output come from the same start.
    pub fn work_folder_belongs_to_output(&self) -> bool {
        let work = &self.work;
        let Some(claim) = &self.output.claim else {
            return work.start.is_none() && self.belongs_to_output_without_claim();
        };

        match &work.start {
            Some(start) => claim.start == *start,
            // A process has written the claim, but ended before it could store the start in its work folder.
            None => work.has_run && claim.work_folder == work.path,
        }
    }

    /// Decides [`Self::work_folder_belongs_to_output`] if neither side names a start.
    ///
    /// That is so before the first claim, and for a stored run that has made none. Only the traces that the work folder
    /// has left in the output can then show that the two belong together.
    fn belongs_to_output_without_claim(&self) -> bool {
        if self.work.other_output.is_some() {
            return false;
        }
        if self.part != Part::WHOLE {
            return self.output.files.contains_key(&status_name(self.part.number));
        }

        // If the folder has uploaded, the output must still have its shards. If it has not, the output must have
        // nothing that another run has written.
        let has_uploaded = self.work.is_marked;
        if has_uploaded { self.has_shards() } else { !self.has_foreign_files() }
    }

    /// Whether the output says that this part is finished.
    fn is_finished(&self) -> bool {
        if self.part == Part::WHOLE {
            return self.output.claim.is_some() && self.output.files.contains_key("run.json");
        }
        self.output.files.contains_key(&manifest_name(self.part.number))
    }

    /// Whether the output has all that is needed to make the work folder again.
    ///
    /// Each shard needs its records from `stages/`, or its samples would have to be paid for again. A shard that has
    /// nothing but its manifest has no samples to lose.
    fn can_rebuild(&self) -> bool {
        let has_identity = self.output.claim.as_ref().is_some_and(|claim| claim.identity.is_some());
        if !has_identity {
            return false;
        }

        let shards_with_records: BTreeSet<u64> =
            self.shard_files().filter(|(_, name)| is_of_records(name)).map(|(shard, _)| shard).collect();
        self.shard_files().all(|(shard, name)| is_shard_manifest(name) || shards_with_records.contains(&shard))
    }

    /// Whether the output has files that the other parts of the run cannot have written.
    fn has_foreign_files(&self) -> bool {
        !self.output.files.keys().all(|name| self.may_be_from_other_part(name))
    }

    fn may_be_from_other_part(&self, name: &str) -> bool {
        if self.part == Part::WHOLE {
            return false;
        }
        if let Some(shard) = shard_of(name) {
            return !self.part.has(shard);
        }

        let is_from_this_part = name.starts_with(&backup_prefix(self.part)) || name == manifest_name(self.part.number);
        let is_from_run_without_parts = name == claim_name(Part::WHOLE);
        if is_from_this_part || is_from_run_without_parts {
            return false;
        }

        // The last part writes the report just before `run.json`. With both there, they belong to a finished run.
        if name == "report.html" {
            return !self.output.files.contains_key("run.json");
        }

        let top_folder = name.split('/').next();
        is_of_stages(name) || top_folder == Some(PARTS)
    }
}

/// What happens to a part's share, which is the items that the part has collected for `--shared-index`.
#[derive(Debug, PartialEq, Eq)]
pub enum ShareDecision {
    Keep,
    /// The items stay, but which of them are duplicates is read from the shared index again.
    Check,
    /// The items are deleted.
    CollectAgain,
}

/// Decides about the collected items of a part of `run`. `has_begun` says whether the part has published items.
///
/// `owner` is the run for which the items were collected. A stored share may lack it.
pub fn for_share(owner: Option<&str>, run: &str, has_begun: bool) -> ShareDecision {
    match owner {
        Some(owner) if owner == run => ShareDecision::Keep,
        Some(_) => ShareDecision::CollectAgain,
        None if has_begun => ShareDecision::Keep,
        None => ShareDecision::Check,
    }
}

#[cfg(test)]
mod tests {
    use runtime::manifest::Identity;

    use super::{Claim, OutputState, Part, RestartDecision, RestartRefusal, StoredState, WorkFolderState};

    const DATA: &str = "data/part-00000.parquet";
    const RECORDS: &str = "stages/outcomes/part-00000.jsonl.zst";

    /// Part 0 of 2, with the starts that the work folder and the output name.
    fn found(own: Option<&str>, claimed: Option<&str>, files: &[&str]) -> StoredState {
        let identity = Identity::new(serde_json::json!({})).ok();
        let claim = claimed.map(|start| Claim { start: start.into(), work_folder: "/first".into(), identity });
        let files = files.iter().map(|name| ((*name).to_owned(), 1)).collect();
        StoredState {
            part: Part { number: 0, count: 2 },
            output: OutputState { files, claim, ..OutputState::default() },
            work: WorkFolderState { start: own.map(str::to_owned), has_run: true, ..WorkFolderState::default() },
        }
    }

    #[test]
    fn a_work_folder_is_used_only_for_its_own_start() {
        let needs_first = || RestartDecision::Refuse(RestartRefusal::NeedsWorkFolder("/first".into()));
        let (a, b) = (Some("a"), Some("b"));
        assert_eq!(found(a, a, &[DATA]).decide(), RestartDecision::Continue);
        assert_eq!(found(a, None, &["data/part-00001.parquet"]).decide(), RestartDecision::StartAnew);
        assert_eq!(found(a, None, &[DATA]).decide(), RestartDecision::Refuse(RestartRefusal::ForeignFiles));
        assert_eq!(found(a, b, &[DATA, RECORDS]).decide(), RestartDecision::Rebuild);
        assert_eq!(found(a, b, &[DATA]).decide(), needs_first());
        assert_eq!(found(a, b, &[DATA, "parts/0.json"]).decide(), RestartDecision::Recall);
    }

    #[test]
    fn a_work_folder_without_a_start_needs_its_traces_in_the_output() {
        assert_eq!(found(None, None, &["parts/0.status.json"]).decide(), RestartDecision::Continue);
        assert_eq!(found(None, None, &["parts/1.status.json"]).decide(), RestartDecision::StartAnew);
    }
}
