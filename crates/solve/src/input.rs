//! The dataset whose samples are answered.

use std::{collections::HashSet, path::PathBuf};

use assemble::{AnswerForm, AssembleSettings, Assembler};
use dataset::input::{self, Dataset};
use evaluate::answer_index::hash_of;
use records::Sample;
use runtime::{error::Failure, manifest::Identity, output_folder::SampleFile, profile::Profile};
use serde::Deserialize;

/// A file of samples.
#[derive(Clone, Debug)]
pub struct InputShard {
    /// The position of the shard among all shards of both splits.
    pub position: u64,
    /// The file.
    pub file: SampleFile,
    /// The name of its split in a summary.
    pub split: &'static str,
}

impl InputShard {
    /// Its samples, one at a time.
    pub fn samples(&self) -> impl Iterator<Item = anyhow::Result<Sample>> + use<> {
        input::samples(&self.file).map(|sample| Ok(sample?))
    }
}

/// The shards of a dataset, and the number of its samples.
///
/// # Errors
/// [`Failure::Usage`] if it has no samples with tests, or two with the same id.
pub fn shards(dataset: &Dataset) -> Result<(Vec<InputShard>, u64), Failure> {
    let invalid = |problem: &str| Err(Failure::Usage(format!("{}: {problem}", dataset.path.display())));
    match dataset.samples().next().transpose()? {
        None => return invalid("the run has no samples"),
        Some(first) if first.examples.is_empty() => {
            return invalid(
                "the samples have no tests, because the column `examples` is missing. After `--format reference`, `case2code assemble` writes them with it",
            );
        }
        Some(_) => {}
    }
    // Answers are stored by the id of their sample, so ids must be distinct. They are in a folder that our own commands
    // wrote, which is therefore not checked. But any other table may join several runs.
    let mut ids = HashSet::new();
    let mut count = 0;
    for id in dataset.ids() {
        let id = id?;
        count += 1;
        if dataset.folder.is_some() {
            continue;
        }
        let is_new = ids.insert(hash_of(&id));
        if !is_new {
            return invalid(&format!("two samples have the id `{id}`; `case2code select` makes ids distinct"));
        }
    }

    let shards = (0..).zip(&dataset.files).map(|(position, file)| InputShard {
        position,
        file: file.clone(),
        split: dataset.split(file.is_for_validation),
    });
    Ok((shards.collect(), count))
}

/// Returns an assembler that words prompts as the run with this identity did.
///
/// # Errors
/// The run's own file of wording is not valid.
pub fn assembler(identity: &Identity) -> Result<Assembler, Failure> {
    #[derive(Deserialize)]
    struct Wording {
        #[serde(default)]
        profile: Profile,
        answer: Option<AnswerForm>,
        max_output_chars: Option<usize>,
        wording_file: Option<PathBuf>,
        wording_text: Option<String>,
    }

    let Wording { profile, answer, max_output_chars, wording_file: wording, wording_text } = identity.read_as()?;
    let mut settings = AssembleSettings { profile, answer, wording, wording_text, ..AssembleSettings::default() };
    settings.max_output_chars = max_output_chars.unwrap_or(settings.max_output_chars);

    if let Some(missing) = settings.wording.take_if(|file| !file.exists()) {
        tracing::warn!(file = %missing.display(), "the run's wording is missing; changed prompts get the built-in one");
    }
    Ok(Assembler::new(&settings.for_run(&serde_json::json!(identity)), identity.seed)?)
}
