//! The dataset whose samples are answered.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use dataset::{
    assemble::{AssembleSettings, Assembler},
    output::{
        read,
        rows::{Row, VALIDATION},
    },
};
use records::Sample;
use runtime::{error::Failure, output_folder::numbered_files};
use serde_json::Value;

/// A file of samples.
#[derive(Clone, Debug)]
pub struct Part {
    /// Its place among all parts of both splits.
    pub position: u64,
    /// The number in its name.
    pub number: u64,
    /// Whether it belongs to the validation split.
    pub is_for_validation: bool,
    /// The file.
    pub path: PathBuf,
}

impl Part {
    /// Its samples, one at a time.
    pub fn samples(&self) -> impl Iterator<Item = anyhow::Result<Sample>> + use<> {
        read::rows(&self.path)
    }
}

/// The parts of a dataset.
///
/// # Errors
/// [`Failure::Usage`] if it has no samples with tests.
pub fn parts(folder: &Path) -> Result<Vec<Part>, Failure> {
    let mut parts = Vec::new();
    for split in Sample::FOLDERS {
        for (number, path) in numbered_files(&folder.join(split), &["parquet", "jsonl"])? {
            parts.push(Part { position: parts.len() as u64, number, is_for_validation: *split == VALIDATION, path });
        }
    }
    let problem = match parts.iter().flat_map(Part::samples).next().transpose()? {
        None => "the run has no samples",
        Some(first) if first.examples.is_empty() => {
            "the samples have no tests, as with `--format reference`; `case2code assemble` writes them in another format"
        }
        Some(_) => return Ok(parts),
    };
    Err(Failure::Usage(format!("{}: {problem}", folder.display())))
}

/// What words prompts as the run with this identity did.
///
/// # Errors
/// The run's own file of wording is not valid.
pub fn assembler(identity: &Value) -> Result<Assembler, Failure> {
    let mut settings = AssembleSettings::default();
    if let Some(profile) = identity.get("profile") {
        settings.profile = serde_json::from_value(profile.clone()).context("run.json: profile")?;
    }
    settings.answer = serde_json::from_value(identity["answer"].clone()).ok();
    settings.max_output_chars =
        identity["max_output_chars"].as_u64().map_or(settings.max_output_chars, |it| it as usize);
    settings.wording = identity["wording_file"].as_str().map(PathBuf::from);
    if let Some(missing) = settings.wording.take_if(|file| !file.exists()) {
        tracing::warn!(file = %missing.display(), "the run's wording is missing; changed prompts get the built-in one");
    }
    Assembler::new(&settings, identity["seed"].as_u64().unwrap_or(0))
}
