//! The settings of `select`, and what its output inherits from its inputs.

use std::{
    collections::{BTreeMap, BTreeSet},
    num::{NonZeroU32, NonZeroU64},
    path::{Path, PathBuf},
};

use collect::InputIdentity;
use dataset::{
    input::Dataset,
    output::{Format, Layout},
};
use runtime::{error::Failure, manifest::Identity};
use serde_json::{Map, json};

/// The settings that a selection takes from its first input that is an output folder. When `solve` changes a prompt,
/// it needs these settings to give that prompt the same wording as the others.
const INHERITED: [&str; 7] =
    ["seed", "profile", "answer", "max_output_chars", "wording_file", "wording_text", "item_rules"];

/// Which samples are kept, and how they are written.
#[derive(Clone, Debug, clap::Args)]
pub struct SelectSettings {
    /// Keep only samples that meet this condition, such as 'pass_rate < 0.3 and lines > 4'. It is a Jinja expression
    /// over the columns and `split`. Several must all be met
    #[arg(id = "where", long = "where", value_name = "CONDITION")]
    pub conditions: Vec<String>,
    /// Keep only this fraction of the functions, from 0 to 1. The same ones are kept when the input grows. Its key in a
    /// settings file is `select_sample`
    #[arg(id = "select_sample", long = "sample", value_name = "FRACTION", value_parser = runtime::usage::share)]
    pub sample: Option<f64>,
    /// Leave out the samples of these test sets or datasets, their behavioural duplicates, their families of derived
    /// functions, and functions that use one as a helper
    #[arg(long, value_delimiter = ',', value_name = "DATASET,…")]
    pub exclude: Vec<PathBuf>,
    /// For each unfinished run in `exclude`, a folder with its finished samples.
    #[arg(skip)]
    pub snapshots: BTreeMap<PathBuf, PathBuf>,
    /// Leave out functions that occur in these benchmarks, as `run` does
    #[arg(long, value_delimiter = ',', value_name = "FILE,…")]
    pub decontaminate: Vec<PathBuf>,
    /// Take `attempts` and `pass_rate` from these files of `serve --episode-log` or outputs of `solve`, by the ids of the samples
    #[arg(long, value_delimiter = ',', value_name = "LOG,…")]
    pub pass_rates: Vec<PathBuf>,
    /// Keep at most this many samples with the same `behaviour` and task: the first ones
    #[arg(long, value_name = "N")]
    pub max_per_behaviour: Option<NonZeroU32>,
    /// Keep at most this many samples of each function, such as its variants: the first ones
    #[arg(long, value_name = "N")]
    pub max_per_function: Option<NonZeroU32>,
    /// Keep at most this many samples from each repository: the first ones. Samples without a known repository all stay
    #[arg(long, value_name = "K")]
    pub max_per_repository: Option<NonZeroU32>,
    /// Keep exactly N of the samples that are left, drawn at random. Its key in a settings file is `select_max_samples`
    #[arg(id = "select_max_samples", long = "max-samples", value_name = "N")]
    pub max_samples: Option<NonZeroU64>,
    /// Format of the output
    #[arg(long, value_enum, default_value_t = Format::Parquet)]
    pub format: Format,
    /// Write prompts and completions as lists of messages [default: as in the first input]
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    pub chat: Option<bool>,
}

impl SelectSettings {
    /// The folders and tables to read for `--exclude`.
    pub(crate) fn excluded_paths(&self) -> Vec<PathBuf> {
        self.exclude.iter().map(|path| self.snapshots.get(path).unwrap_or(path).clone()).collect()
    }

    /// Returns the format and the columns of the output. The output has all current columns, even if an input lacks
    /// some.
    pub(crate) fn layout(&self, inputs: &[Dataset]) -> Result<Layout, Failure> {
        let has_columns = self.format != Format::Reference;
        if self.chat == Some(true) && !has_columns {
            return Err(Failure::Usage("--chat: `--format reference` has no messages".into()));
        }
        if inputs.iter().any(Dataset::has_episodes) && !inputs.iter().all(Dataset::has_episodes) {
            return Err(Failure::Usage(
                "some inputs hold episodes and others samples; select from each kind alone".into(),
            ));
        }

        let first = inputs.iter().find(|input| !input.files.is_empty()).map(|input| input.layout).unwrap_or_default();
        Ok(Layout {
            chat: has_columns && self.chat.unwrap_or(first.chat),
            legacy_columns: has_columns && first.legacy_columns,
            has_difficulty: !self.pass_rates.is_empty() || inputs.iter().any(|input| input.layout.has_difficulty),
            ..self.format.into()
        })
    }

    /// Returns the identity of the selection.
    pub(crate) fn identity(&self, inputs: &[Dataset], layout: Layout) -> Result<Identity, Failure> {
        if let Some(path) = self.exclude.iter().find(|path| !path.exists()) {
            return Err(Failure::Unavailable(format!("--exclude {}: no such file or folder", path.display())));
        }

        let files = inputs.iter().flat_map(|input| &input.files).map(|file| file.path.clone());
        let arguments = inputs.iter().map(|input| input.path.display().to_string()).collect();
        let imports: BTreeSet<&String> = inputs.iter().flat_map(|input| &input.identity.imports).collect();
        let first = inputs.iter().find(|input| input.folder.is_some()).map(|input| input.identity.settings());
        let inherited = first.into_iter().flatten().filter(|(name, _)| INHERITED.contains(&name.as_str()));
        let inherited: Map<_, _> = inherited.map(|(name, value)| (name.clone(), value.clone())).collect();

        let identity = Identity::new(json!({
            "command": "select",
            "inputs": InputIdentity { arguments, ..InputIdentity::of_files(&files.collect::<Vec<_>>())? },
            "sample": self.sample,
            "where": self.conditions,
            "exclude": InputIdentity::of_benchmarks(&self.excluded_paths(), &Default::default())?,
            "decontaminate": InputIdentity::of_benchmarks(&self.decontaminate, &Default::default())?,
            "pass_rates": InputIdentity::of_files(&Vec::from_iter(self.pass_rates.iter().map(|path| with_manifest(path))))?,
            "max_per_behaviour": self.max_per_behaviour,
            "format": layout.format,
            "chat": layout.chat,
            "legacy_columns": layout.legacy_columns,
            "imports": imports,
            "derive": inputs.iter().map(|input| input.identity.derive).max(),
        }))?;
        let limits = self.optional_limits().into_iter().filter_map(|(name, limit)| Some((name, limit?)));
        Ok(identity.with(inherited)?.with(BTreeMap::from_iter(limits))?)
    }

    /// The limits that an identity has only if they are set, by their keys there.
    pub(crate) fn optional_limits(&self) -> [(&'static str, Option<NonZeroU64>); 3] {
        [
            ("max_per_function", self.max_per_function.map(Into::into)),
            ("max_per_repository", self.max_per_repository.map(Into::into)),
            ("select_max_samples", self.max_samples),
        ]
    }
}

/// Returns the file that identifies a path of `--pass-rates`: a log itself, or the `run.json` of an output folder.
fn with_manifest(path: &Path) -> PathBuf {
    if path.is_dir() { path.join("run.json") } else { path.to_path_buf() }
}
