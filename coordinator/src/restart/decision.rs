//! What a command does with the state that it finds. Nothing here reads or writes.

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
pub struct Found {
    pub part: Part,
    /// Whether the command collects its items itself. A sink cannot get them again.
    pub is_run: bool,
    pub output: Output,
    pub work: WorkFolder,
}

#[derive(Default)]
pub struct Output {
    pub files: Sizes,
    pub claim: Option<Claim>,
    /// Whether a process runs in another work folder, which the claim names.
    pub is_in_use: bool,
    /// The files that the part has listed when it finished.
    pub listed: Sizes,
}

#[derive(Default)]
pub struct WorkFolder {
    /// An absolute path.
    pub path: PathBuf,
    pub start: Option<String>,
    /// Whether it names an output. Up to 0.6.0, it does so from its first upload on.
    pub is_marked: bool,
    /// The output that it names, if that is another one and still exists.
    pub other_output: Option<String>,
    /// Whether it holds a run, finished or not.
    pub has_run: bool,
    pub uploaded: Sizes,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Decision {
    /// The work folder belongs to the output.
    Continue,
    /// The output has nothing of this part. Nothing in the work folder is used.
    StartAnew,
    /// The part is finished in the output, and the work folder is told so.
    Recall,
    /// The work folder is made again from the records in the output.
    Rebuild,
    Refuse(Refusal),
}

#[derive(Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The work folder belongs to this other output.
    OtherOutput(String),
    /// The output has files that no claim accounts for.
    ForeignFiles,
    /// A process writes the part from this work folder.
    InUse(PathBuf),
    /// The part cannot go on without this work folder.
    NeedsWorkFolder(PathBuf),
}

impl Found {
    pub fn decide(&self) -> Decision {
        let Self { output, work, .. } = self;
        let is_own = self.is_work_folder_own();
        if let Some(url) = work.other_output.clone().filter(|_| !is_own) {
            return Decision::Refuse(Refusal::OtherOutput(url));
        }
        if let Some(claim) = output.claim.as_ref().filter(|_| output.is_in_use) {
            return Decision::Refuse(Refusal::InUse(claim.work_folder.clone()));
        }
        let expected = if is_own && work.has_run { &work.uploaded } else { &output.listed };
        if self.is_job() && self.can_rebuild() && ensure_stored(expected, &output.files).is_err() {
            return Decision::Rebuild;
        }
        let has_shards = self.own_files().next().is_some();
        if is_own && (work.has_run || !has_shards && !self.is_finished()) {
            return Decision::Continue;
        }
        if self.is_finished() {
            return Decision::Recall;
        }
        match &output.claim {
            None if self.has_foreign_files() => Decision::Refuse(Refusal::ForeignFiles),
            None => Decision::StartAnew,
            Some(_) if !has_shards || self.can_rebuild() => Decision::Rebuild,
            Some(claim) => Decision::Refuse(Refusal::NeedsWorkFolder(claim.work_folder.clone())),
        }
    }

    /// The part's files in the output, each with the number of its shard in the run.
    pub fn own_files(&self) -> impl Iterator<Item = (u64, &String)> {
        let numbered = self.output.files.keys().filter_map(|name| Some((shard_of(name)?, name)));
        numbered.filter(|(shard, _)| self.part.has(*shard))
    }

    /// Whether the output has shards of the part, or a backup of its state.
    pub fn has_paid_work(&self) -> bool {
        let backup = backup_prefix(self.part);
        self.own_files().next().is_some() || self.output.files.keys().any(|name| name.starts_with(&backup))
    }

    /// Whether the command is `run --parts`.
    fn is_job(&self) -> bool {
        self.is_run && self.part != Part::WHOLE
    }

    pub fn is_work_folder_own(&self) -> bool {
        let Self { output, work, .. } = self;
        match (&work.start, &output.claim) {
            (Some(start), claim) => claim.as_ref().is_some_and(|claim| claim.start == *start),
            // A process has ended between writing the two sides.
            (None, Some(claim)) => work.has_run && claim.work_folder == work.path,
            // Up to 0.6.0, only its traces in the output show that this is the same start.
            (None, None) if work.other_output.is_some() => false,
            (None, None) if self.is_job() => output.files.contains_key(&status_name(self.part.number)),
            (None, None) if work.is_marked => self.own_files().next().is_some(),
            (None, None) => !self.has_foreign_files(),
        }
    }

    fn is_finished(&self) -> bool {
        if self.part == Part::WHOLE {
            return self.output.claim.is_some() && self.output.files.contains_key("run.json");
        }
        self.output.files.contains_key(&manifest_name(self.part.number))
    }

    /// Samples without their records would have to be paid for again.
    fn can_rebuild(&self) -> bool {
        let recorded: BTreeSet<u64> =
            self.own_files().filter(|(_, name)| is_of_records(name)).map(|(shard, _)| shard).collect();
        let has_identity = self.output.claim.as_ref().is_some_and(|claim| claim.identity.is_some());
        self.is_run
            && has_identity
            && self.own_files().all(|(shard, name)| is_shard_manifest(name) || recorded.contains(&shard))
    }

    /// Whether the output has files that are not from the other parts.
    fn has_foreign_files(&self) -> bool {
        let is_expected = |name: &String| match shard_of(name) {
            _ if self.part == Part::WHOLE => false,
            Some(shard) => !self.part.has(shard),
            None if name.starts_with(&backup_prefix(self.part)) => false,
            None if *name == manifest_name(self.part.number) || *name == claim_name(Part::WHOLE) => false,
            None if name == "report.html" => !self.output.files.contains_key("run.json"),
            None => is_of_stages(name) || name.split('/').next() == Some(PARTS),
        };
        !self.output.files.keys().all(is_expected)
    }
}

/// What becomes of the items that a part has collected for `--shared-index`.
#[derive(Debug, PartialEq, Eq)]
pub enum ShareDecision {
    Keep,
    /// They are checked against the shared index, and get their verdicts from there.
    Check,
    CollectAgain,
}

/// `owner` is the run that the items name. Up to 0.6.0, they name none.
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

    use super::{Claim, Decision, Found, Output, Part, Refusal, WorkFolder};

    const DATA: &str = "data/part-00000.parquet";
    const RECORDS: &str = "stages/outcomes/part-00000.jsonl.zst";

    /// Part 0 of 2, with the starts that the work folder and the output name.
    fn found(own: Option<&str>, claimed: Option<&str>, files: &[&str]) -> Found {
        let identity = Identity::new(serde_json::json!({})).ok();
        let claim = claimed.map(|start| Claim { start: start.into(), work_folder: "/first".into(), identity });
        let files = files.iter().map(|name| ((*name).to_owned(), 1)).collect();
        Found {
            part: Part { number: 0, count: 2 },
            is_run: true,
            output: Output { files, claim, ..Output::default() },
            work: WorkFolder { start: own.map(str::to_owned), has_run: true, ..WorkFolder::default() },
        }
    }

    #[test]
    fn a_work_folder_is_used_only_for_its_own_start() {
        let needs_first = || Decision::Refuse(Refusal::NeedsWorkFolder("/first".into()));
        let (a, b) = (Some("a"), Some("b"));
        assert_eq!(found(a, a, &[DATA]).decide(), Decision::Continue);
        assert_eq!(found(a, None, &["data/part-00001.parquet"]).decide(), Decision::StartAnew);
        assert_eq!(found(a, None, &[DATA]).decide(), Decision::Refuse(Refusal::ForeignFiles));
        assert_eq!(found(a, b, &[DATA, RECORDS]).decide(), Decision::Rebuild);
        assert_eq!(found(a, b, &[DATA]).decide(), needs_first());
        assert_eq!(Found { is_run: false, ..found(a, b, &[DATA, RECORDS]) }.decide(), needs_first());
        assert_eq!(found(a, b, &[DATA, "parts/0.json"]).decide(), Decision::Recall);
    }

    #[test]
    fn a_work_folder_of_an_older_release_needs_its_traces_in_the_output() {
        assert_eq!(found(None, None, &["parts/0.status.json"]).decide(), Decision::Continue);
        assert_eq!(found(None, None, &["parts/1.status.json"]).decide(), Decision::StartAnew);
    }
}
