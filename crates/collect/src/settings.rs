//! The command-line flags for collecting functions, and the settings that are derived from the flags.

use std::path::PathBuf;

use python::AllowedImports;
use records::reason::Reason;
use remote::hub::Commits;
use runtime::{error::Failure, manifest::Identity};
use serde::{Deserialize, Serialize};

/// Which functions are accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum CollectProfile {
    /// Functions that run on their own, or with copies of the functions, classes, constants and standard-library
    /// imports of their module
    Closure,
    /// Like `closure`, but also accepts methods that only read their object, and functions that use harmless parts of modules
    /// such as `os` and `sys`, or helpers from other files of their repository
    #[default]
    Broad,
    /// Only functions that use nothing but builtins
    SelfContained,
    /// The rules of the published dataset: a function has parameters, a `return`, no import and no nested `def`.
    /// Undefined names are accepted, and no check is active except `duplicate`
    Reference,
}

/// Which files of a folder are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Files {
    /// Skips virtual environments, hidden files, what `.gitignore` and `.ignore` list, and rows that are marked as vendored
    Project,
    /// All of these too
    All,
    /// Only a stored run has this value: all files with a few extensions, and repeated ids are not renamed
    #[value(skip)]
    Legacy,
}

/// The values of `--without-screens`. A screen is named by the reason that it gives for a rejection.
const SCREENS: [&str; 13] = [
    "all",
    "generator",
    "unwritable_parameter",
    "trivial_body",
    "getter",
    "calls_object",
    "reads_outside",
    "changed_global",
    "context_too_long",
    "duplicate",
    "secret",
    "redacted",
    "python_2",
];

/// How raw code is read, and which of its functions are accepted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, clap::Args)]
#[command(next_help_heading = "Collecting")]
pub struct CollectSettings {
    /// Which functions to accept
    #[arg(long, value_enum, default_value_t = CollectProfile::Broad)]
    pub collect: CollectProfile,
    /// Also accept functions that import these modules, such as `numpy,pandas`. The sandbox's Python must have them
    #[arg(long, value_delimiter = ',', value_name = "MODULE,…", value_parser = module_name)]
    pub imports: Vec<String>,
    /// Which files of a folder to read
    #[arg(long, value_enum, default_value_t = Files::Project)]
    pub files: Files,
    /// Column that contains the Python source code. `a.b` is the field `b` of the column `a`
    #[arg(long, default_value = "content", value_name = "NAME")]
    pub content_column: String,
    /// Column that contains the id of a row. The default id consists of file name and line
    #[arg(long, default_value = "id", value_name = "NAME")]
    pub id_column: String,
    /// For rows that have only a `blob_id`: fetch their code from here, such as s3://softwareheritage/content. A mirror may
    /// also be a folder, or an https:// URL
    #[arg(long, value_name = "URL")]
    #[serde(skip)]
    pub blobs: Option<String>,
    /// Columns to copy into the `meta` field of every sample, besides licence, repository and path
    #[arg(long, value_delimiter = ',', value_name = "NAME,…")]
    pub keep_columns: Vec<String>,
    /// Accept only files and rows with one of these licences. Case is ignored. Those without a clear licence count as `unknown`
    #[arg(long, value_delimiter = ',', value_name = "NAME,…")]
    pub licenses: Vec<String>,
    /// Column that contains the licence of a row. It can be a list, of which one licence has to be accepted
    #[arg(long, default_value = "license", value_name = "NAME")]
    pub license_column: String,
    /// Read only this fraction of the rows and Python files, from 0 to 1. The same ones are read when the input grows
    #[arg(long, value_name = "FRACTION", value_parser = runtime::usage::share)]
    pub sample: Option<f64>,
    /// Output folders of earlier runs, or tables of their samples. Their functions are skipped, even if they have
    /// moved. Failed functions are retried
    #[arg(long, value_delimiter = ',', value_name = "OUT,…")]
    pub exclude: Vec<PathBuf>,
    /// Switch off checks of the collector. A check is named by its rejection reason
    #[arg(long, value_parser = SCREENS, value_delimiter = ',', value_name = "REASON,…")]
    pub without_screens: Vec<String>,
    /// Maximum length of a function in characters, including the context that it needs
    #[arg(long, default_value_t = 16_384, value_name = "N")]
    pub max_code_chars: usize,
    /// Minimum number of code lines in a function, not counting comments and docstrings
    #[arg(long, default_value_t = 0, value_name = "N")]
    pub min_lines: usize,
    /// Reformat the code: four spaces for each level, no comments. Docstrings are kept
    #[arg(long)]
    pub normalize: bool,
    /// Reject functions that occur in these benchmarks: tables with the columns of HumanEval, MBPP or a Case2Code
    /// test set
    #[arg(long, value_delimiter = ',', value_name = "FILE,…")]
    pub decontaminate: Vec<PathBuf>,
    /// Reject functions whose similarity to an earlier one is at least this, from 0 to 1. Start with 0.85. Keeps an
    /// index on disk; docs/scaling.md has its size
    #[arg(long, value_name = "SIMILARITY", value_parser = runtime::usage::share)]
    pub near_duplicates: Option<f64>,
    /// Put this share of the functions into a split of their own, `validation`. Similar functions are in the same split. A function is
    /// rejected if one in the other split is similar, or has the same results. Keeps an index on disk, like --near-duplicates
    #[arg(long, value_name = "SHARE", value_parser = runtime::usage::share)]
    pub validation: Option<f64>,
    /// With --validation, keep the functions of a repository in one split
    #[arg(long, requires = "validation")]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_repository: bool,
    /// Stop after this many collected functions
    #[arg(long, value_name = "N")]
    pub max_functions: Option<u64>,
    /// Maximum size of a row, of a Python file and of the code in a notebook. Larger ones are rejected
    #[arg(long, default_value_t = 8 << 20, value_name = "BYTES")]
    pub max_line_bytes: u64,
    /// Number of threads that parse. It does not change the output [default: number of cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    #[serde(skip)]
    pub parse_threads: Option<u16>,
    /// The commits of the inputs that are on the Hub.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "Commits::is_empty")]
    pub commits: Commits,
    /// The run's seed, for `--sample`.
    #[arg(skip)]
    #[serde(skip)]
    pub seed: u64,
    /// The run's `--derive`. Unless it is 0, the items are seeds, and each comes so many times.
    #[arg(skip)]
    #[serde(skip)]
    pub derive: u32,
    /// Whether the run has tasks that show the code. A function with too long a context is then marked, and not rejected.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_long_contexts: bool,
    /// For each unfinished run in `exclude`, a folder with its finished functions.
    #[arg(skip)]
    #[serde(skip)]
    pub snapshots: std::collections::BTreeMap<PathBuf, PathBuf>,
}

/// Parses a value of `--imports`.
fn module_name(text: &str) -> Result<String, &'static str> {
    if text.chars().all(|character| character.is_alphanumeric() || "._".contains(character)) {
        Ok(text.to_owned())
    } else {
        Err("write the name that `import` takes, such as `sklearn` for scikit-learn")
    }
}

impl CollectSettings {
    /// Fixes the commit of each input and benchmark that is on the Hub. A resumed run keeps the commits of its
    /// `saved` identity.
    ///
    /// # Errors
    /// The Hub does not give a dataset.
    pub fn pinned(self, inputs: &[PathBuf], saved: Option<&Identity>) -> Result<Self, Failure> {
        let saved_commits = saved.and_then(|identity| Commits::deserialize(identity.settings().get("commits")?).ok());

        let arguments = inputs.iter().chain(&self.decontaminate).filter_map(|argument| argument.to_str());
        let commits = remote::hub::pin(arguments, &saved_commits.unwrap_or_default())?;
        Ok(Self { commits, ..self })
    }

    /// Whether a function is copied only if it is sure to behave as in its project.
    pub(super) fn copies_exactly(&self) -> bool {
        self.collect != CollectProfile::Reference
    }

    /// Returns the folders and tables to read for `--exclude`. An unfinished run is read from its snapshot.
    pub(super) fn excluded_paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.exclude.iter().map(|path| self.snapshots.get(path).unwrap_or(path))
    }

    /// Whether two functions count as duplicates if they differ only in their names.
    pub(super) fn rejects_renamed_copies(&self) -> bool {
        self.collect == CollectProfile::Broad && self.derive == 0
    }

    /// Number of threads that parse.
    pub(super) fn threads(&self) -> usize {
        match self.parse_threads {
            Some(threads) => threads.into(),
            None => std::thread::available_parallelism().map_or(1, usize::from),
        }
    }

    /// The modules that the context of a function may import.
    pub(super) fn allowed_imports(&self) -> AllowedImports {
        let mut allowed = AllowedImports::new(&self.imports, self.collect == CollectProfile::Broad);
        allowed.is_exact = self.copies_exactly();
        allowed
    }

    /// Whether functions are rejected for this reason. Only the reasons in [`SCREENS`] can be switched off.
    pub(super) fn is_enabled(&self, reason: Reason) -> bool {
        if !SCREENS.contains(&reason.as_str()) {
            return true;
        }

        let is_in_profile = self.collect != CollectProfile::Reference || reason == Reason::Duplicate;
        let is_switched_off = self.without_screens.iter().any(|screen| screen == "all" || screen == reason.as_str());
        is_in_profile && !is_switched_off
    }
}

impl Default for CollectSettings {
    /// The defaults of the flags.
    fn default() -> Self {
        runtime::settings::defaults()
    }
}
