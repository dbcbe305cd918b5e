//! The settings of `select`, and what its output inherits from its inputs.

use std::{
    collections::{BTreeMap, BTreeSet},
    num::{NonZeroU32, NonZeroU64},
    path::{Path, PathBuf},
};

use collect::InputIdentity;
use dataset::{
    input::Dataset,
    output::{Format, Layout, documents},
};
use runtime::{error::Failure, manifest::Identity};
use serde_json::{Map, json};

use crate::shares::Shares;

/// The settings that a selection takes from its first input that is an output folder. When `solve` changes a prompt,
/// it needs these settings to give that prompt the same wording as the others.
const INHERITED: [&str; 7] =
    ["seed", "profile", "answer", "max_output_chars", "wording_file", "wording_text", "item_rules"];

/// The settings that an identity has only if they are set.
pub(crate) const OPTIONAL_SETTINGS: [&str; 9] = [
    "max_per_function",
    "max_per_repository",
    "select_max_samples",
    "select_max_tokens_total",
    "tokenizer_hash",
    "shares",
    "sets",
    "select_by_repository",
    "select_seed",
];

/// The formats of samples, and that of documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum OutputFormat {
    /// Parquet with typed columns, compressed with zstd
    Parquet,
    /// JSON Lines
    Jsonl,
    /// JSON Lines with the fields `id`, `prompt` and `output`, as in the published dataset
    Reference,
    /// JSON Lines for pre-training. The field `text` has a function's examples, and then its code
    Text,
}

/// Which samples are kept, and how they are written.
#[derive(Clone, Debug, clap::Args)]
pub struct SelectSettings {
    /// Keep only samples that meet this condition, such as 'pass_rate < 0.3 and lines > 4'. It is a Jinja expression
    /// over the columns. Several must all be met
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
    /// Keep at most this many samples from each repository, drawn at random. Samples without a known repository all stay
    #[arg(long, value_name = "K")]
    pub max_per_repository: Option<NonZeroU32>,
    /// Keep exactly N of the samples that are left, drawn at random. Its key in a settings file is `select_max_samples`
    #[arg(id = "select_max_samples", long = "max-samples", value_name = "N")]
    pub max_samples: Option<NonZeroU64>,
    /// Like --max-samples, but keep up to N tokens. Its key in a settings file is `select_max_tokens_total`
    #[arg(id = "select_max_tokens_total", long = "max-tokens-total", value_name = "N")]
    #[arg(requires = "tokenizer", conflicts_with = "select_max_samples")]
    pub max_tokens_total: Option<NonZeroU64>,
    /// Count the tokens of each row into the column `tokens`, with the tokenizer of this model on the Hub, or with this
    /// tokenizer.json
    #[arg(long, value_name = "NAME")]
    pub tokenizer: Option<String>,
    /// The local file of `tokenizer`.
    #[arg(skip)]
    pub tokenizer_file: Option<PathBuf>,
    /// Mix the tasks in these proportions, such as `induction=0.6,deduction=0.4`, and leave out the others. They are shares of the
    /// tokens with --tokenizer, unless --max-samples is given, and else of the samples
    #[arg(long, value_name = "TASK=SHARE,…", value_parser = Shares::of_tasks)]
    pub shares: Option<Shares>,
    /// Divide the samples into datasets that share no function, such as `sft=0.8,rl=0.2`. Each is a folder in --out, and has its
    /// own draw
    #[arg(long, value_name = "NAME=SHARE,…", value_parser = Shares::of_sets)]
    pub sets: Option<Shares>,
    /// With --sets, keep the samples of a repository in one set. Its key in a settings file is `select_by_repository`
    #[arg(id = "select_by_repository", long = "by-repository", requires = "sets")]
    pub by_repository: bool,
    /// Seed of the random choices. Its key in a settings file is `select_seed` [default: 0]
    #[arg(id = "select_seed", long = "seed", value_name = "N")]
    pub seed: Option<u64>,
    /// Format of the output
    #[arg(long, value_enum, default_value_t = OutputFormat::Parquet)]
    pub format: OutputFormat,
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
        let has_columns = matches!(self.format, OutputFormat::Parquet | OutputFormat::Jsonl);
        if self.chat == Some(true) && !has_columns {
            return Err(Failure::Usage("--chat: only the formats parquet and jsonl have messages".into()));
        }
        if self.writes_documents() && inputs.iter().any(Dataset::has_episodes) {
            return Err(Failure::Usage("--format text: episodes give no documents; select from their samples".into()));
        }
        if inputs.iter().any(Dataset::has_episodes) && !inputs.iter().all(Dataset::has_episodes) {
            return Err(Failure::Usage(
                "some inputs hold episodes and others samples; select from each kind alone".into(),
            ));
        }

        let format = match self.format {
            OutputFormat::Parquet => Format::Parquet,
            OutputFormat::Jsonl | OutputFormat::Text => Format::Jsonl,
            OutputFormat::Reference => Format::Reference,
        };
        let first = inputs.iter().find(|input| !input.files.is_empty()).map(|input| input.layout).unwrap_or_default();
        Ok(Layout {
            chat: has_columns && self.chat.unwrap_or(first.chat),
            legacy_columns: has_columns && first.legacy_columns,
            has_difficulty: !self.pass_rates.is_empty() || inputs.iter().any(|input| input.layout.has_difficulty),
            ..format.into()
        })
    }

    /// Returns the identity of the selection.
    pub(crate) fn identity(
        &self,
        inputs: &[Dataset],
        layout: Layout,
        tokenizer_hash: Option<&str>,
    ) -> Result<Identity, Failure> {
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
            "format": if self.writes_documents() { documents::FORMAT } else { layout.format.as_str() },
            "chat": layout.chat,
            "legacy_columns": layout.legacy_columns,
            "imports": imports,
            "derive": inputs.iter().map(|input| input.identity.derive).max(),
        }))?;

        // The values are in the order of `OPTIONAL_SETTINGS`.
        let values = [
            json!(self.max_per_function),
            json!(self.max_per_repository),
            json!(self.max_samples),
            json!(self.max_tokens_total),
            json!(tokenizer_hash),
            json!(self.shares),
            json!(self.sets),
            json!(self.by_repository.then_some(true)),
            json!(self.seed),
        ];
        let options = OPTIONAL_SETTINGS.into_iter().zip(values).filter(|(_, value)| !value.is_null());
        Ok(identity.with(inherited)?.with(BTreeMap::from_iter(options))?)
    }

    pub(crate) fn writes_documents(&self) -> bool {
        self.format == OutputFormat::Text
    }

    /// Whether some samples are drawn among the others.
    pub(crate) fn draws(&self) -> bool {
        let has_size = self.max_samples.or(self.max_tokens_total).is_some();
        has_size || self.shares.is_some() || self.max_per_repository.is_some()
    }

    /// Without `--sets`, there is one set, which has no name.
    pub(crate) fn set_names(&self) -> Vec<Option<&str>> {
        self.sets.as_ref().map_or_else(|| vec![None], |sets| sets.names().map(Some).collect())
    }
}

/// Returns the file that identifies a path of `--pass-rates`: a log itself, or the `run.json` of an output folder.
fn with_manifest(path: &Path) -> PathBuf {
    if path.is_dir() { path.join("run.json") } else { path.to_path_buf() }
}
