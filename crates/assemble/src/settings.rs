//! Declares the flags that decide which functions become samples, and what the samples look like.
//!
//! The doc comments of the flags and of their values are the text of `--help`.
//!
//! The *profile* is `strict`, which filters functions for quality, or `reference`, which imitates the published
//! dataset.

use std::path::PathBuf;

use basics::{profile::Profile, usage::UsageError};
use clap::{Args as _, FromArgMatches as _};
use records::reason::Reason;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::wording::{self, BaseWording};

/// Under the strict profile, a sample needs at least this many examples.
pub(crate) const MIN_EXAMPLES: usize = 3;

/// The lower end of the range if `--shown` is a single number. Fewer examples often fit several functions.
const DEFAULT_MIN_SHOWN: usize = 5;

/// The format of the files in `data/` and `rejected/`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// Parquet with typed columns, compressed with zstd
    #[default]
    Parquet,
    /// JSON Lines
    Jsonl,
    /// JSON Lines with the fields `id`, `prompt` and `output`, as in the published dataset
    Reference,
}

impl Format {
    /// The format's name in settings.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Parquet => "parquet",
            Self::Jsonl => "jsonl",
            Self::Reference => "reference",
        }
    }
}

/// What a sample asks for. The published dataset contains only induction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Task {
    /// Show examples and ask for the function
    #[default]
    Induction,
    /// Show the function and an input, and ask for the output
    Deduction,
    /// Show the function and an output, and ask for an input
    Abduction,
}

impl Task {
    /// Whether a sample shows the code, and asks about one call.
    pub fn is_question(self) -> bool {
        self != Self::Induction
    }

    /// The task's name in the column `task` and in sample ids.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Induction => "induction",
            Self::Deduction => "deduction",
            Self::Abduction => "abduction",
        }
    }
}

/// How a sample's answer shows the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum AnswerForm {
    /// Like no-comments, but the review's rewrite if there is one, and with the tables of the prompt at the top
    Clean,
    /// The program as it was written
    Source,
    /// The program without comments, and without docstrings unless --docstrings is given
    NoComments,
    /// Like no-comments, and also without type annotations
    Bare,
}

/// Which name a function has in its samples.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Names {
    /// Like mask for deductions and abductions that show no docstrings or comments, and for an induction if the reviewer
    /// says that the name gives the answer away or misleads. Otherwise like keep
    #[default]
    Auto,
    /// The function's own name
    Keep,
    /// A name without meaning, such as `func`. Deductions and abductions also mask the names of variables and helpers.
    /// A name stays if replacing it could change what the program does
    Mask,
}

/// How many examples a prompt of the strict profile shows. Each sample shows a random number of examples from this
/// range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ShownRange {
    /// Smallest number, at least 3.
    pub min: usize,
    /// Largest number, included in the range.
    pub max: usize,
}

impl Default for ShownRange {
    fn default() -> Self {
        Self { min: 7, max: 12 }
    }
}

impl std::str::FromStr for ShownRange {
    type Err = String;

    /// Reads a range such as `4..6`. A single number is the maximum: `8` means `5..8`.
    fn from_str(text: &str) -> Result<Self, String> {
        let parse_number = |part: &str| {
            part.trim().parse::<usize>().map_err(|_| format!("`{part}` is not a number, or a range such as `4..6`"))
        };

        let range = match text.split_once("..") {
            // `4..=6` means the same as `4..6`.
            Some((min, max)) => Self { min: parse_number(min)?, max: parse_number(max.trim_start_matches('='))? },
            None => {
                let max = parse_number(text)?;
                Self { min: DEFAULT_MIN_SHOWN.min(max), max }
            }
        };

        if range.min < MIN_EXAMPLES || range.max < range.min {
            return Err(format!(
                "give a number such as `8` or a range such as `4..6`, with at least {MIN_EXAMPLES} examples"
            ));
        }
        Ok(range)
    }
}

impl From<ShownRange> for String {
    fn from(shown: ShownRange) -> Self {
        format!("{}..{}", shown.min, shown.max)
    }
}

impl TryFrom<String> for ShownRange {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse::<Self>().map_err(|error| format!("--shown: {error}"))
    }
}

/// Which functions become samples, and what the samples look like.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, clap::Args)]
#[command(next_help_heading = "Samples")]
pub struct AssembleSettings {
    /// Which functions become samples, and how prompts look: `reference` follows the paper's training data
    #[arg(long, value_enum, default_value_t = Profile::Strict)]
    pub profile: Profile,
    /// Format of the files in `data/` and `rejected/`
    #[arg(long, value_enum, default_value_t = Format::Parquet)]
    pub format: Format,
    /// Write prompts and completions as lists of messages, for models with a chat template
    #[arg(long, num_args = 0..=1, require_equals = true, default_value_t = false, default_missing_value = "true")]
    #[arg(action = clap::ArgAction::Set, value_name = "BOOL", hide_default_value = true, hide_possible_values = true)]
    pub chat: bool,
    /// Whether samples also have the columns `output` and `messages`. This is no flag: only a stored run has it.
    #[arg(skip)]
    #[serde(default)]
    pub legacy_columns: bool,
    /// With `--format reference`, also write the columns of the published intermediate files (`code`, `func_name`,
    /// `example_inputs`, `example_outputs` …)
    #[arg(long)]
    #[serde(default)]
    pub keep_raw: bool,
    /// With `--format reference`, also write all columns of the published test set. The reference profile then has that set's
    /// one notation
    #[arg(long)]
    #[serde(default)]
    pub for_eval: bool,
    /// Kinds of samples to make from each function, separated by commas
    #[arg(long, value_enum, value_delimiter = ',', default_value = "induction", value_name = "TASK,…")]
    pub task: Vec<Task>,
    /// Make up to K samples of each kind from a function. Inductions differ in their wording, and the others in their calls
    #[arg(long, default_value_t = 1, value_name = "K")]
    pub renderings: u32,
    /// Show up to N examples in a prompt, or N..M examples. The reference profile ignores this and shows 3 or more
    #[arg(long, default_value = "7..12", value_name = "N")]
    pub shown: ShownRange,
    /// In the prompt of a variant, list at most N rules that it does not follow. Fewer make it easier. Without this flag, all are listed
    #[arg(long, value_name = "N")]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distractors: Option<usize>,
    /// Reject a function if the shown examples kill a smaller share of its mutants, which are copies with one small change
    #[arg(long, default_value_t = 0.7, value_name = "SHARE", value_parser = basics::usage::share)]
    pub min_mutation_score: f64,
    /// Drop examples whose output has a longer repr. The reference profile keeps them
    #[arg(long, default_value_t = 1_000, value_name = "CHARS")]
    pub max_output_chars: usize,
    /// How the answer shows the program [default: clean; for the reference profile: source]
    #[arg(long, value_enum)]
    pub answer: Option<AnswerForm>,
    /// Keep docstrings in the answer
    #[arg(long, num_args = 0..=1, require_equals = true, default_value_t = false, default_missing_value = "true")]
    #[arg(action = clap::ArgAction::Set, value_name = "BOOL", hide_default_value = true, hide_possible_values = true)]
    pub docstrings: bool,
    /// Which name a function has in its samples
    #[arg(long, value_enum, default_value_t = Names::Auto)]
    pub names: Names,
    /// Take the wording of prompts from this file. prompts/samples.toml is the default and explains the format
    #[arg(long, value_name = "FILE")]
    pub wording: Option<PathBuf>,
    /// The text of the file that `--wording` names, for a process that cannot read the file. This is no flag.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wording_text: Option<String>,
    /// Whether the reference profile has the wording of the test set, and shows at most ten examples. This is no flag: [`Self::for_run`] sets it.
    #[arg(skip)]
    #[serde(skip)]
    pub has_form_of_test_set: bool,
    /// Switch off filters. A filter is named by its rejection reason (`identity`, `constant_output` …);
    /// separate several by commas
    #[arg(long, value_delimiter = ',', value_name = "REASON,…", value_parser = name_of_filter)]
    pub skip_filters: Vec<String>,
}

/// Reads one name of `--skip-filters`. [`super::Assembler::new`] checks that there is such a filter.
fn name_of_filter(name: &str) -> Result<String, &'static str> {
    if name == Reason::ContextTooLong.as_str() {
        return Err("this is a check of the collector; give it to --without-screens");
    }
    Ok(name.to_owned())
}

impl Default for AssembleSettings {
    /// The defaults of the flags.
    fn default() -> Self {
        let command = Self::augment_args(clap::Command::new("assemble"));
        Self::from_arg_matches(&command.get_matches_from(["assemble"])).expect("no flag is required")
    }
}

impl AssembleSettings {
    /// Returns the built-in wording that these settings use. The keys in a `--wording` file override those of the
    /// built-in wording.
    pub(crate) fn base_wording(&self) -> BaseWording {
        match self.profile {
            Profile::Strict => BaseWording::Strict,
            Profile::Reference if self.for_eval || self.has_form_of_test_set => BaseWording::TestSet,
            Profile::Reference => BaseWording::Reference,
        }
    }

    /// Returns the value of `--answer`, or the default of the profile.
    pub fn answer_form(&self) -> AnswerForm {
        let default = match self.profile {
            // `clean` would use the reviewer's rewrite, which has no docstrings.
            Profile::Strict if self.docstrings => AnswerForm::NoComments,
            Profile::Strict => AnswerForm::Clean,
            Profile::Reference => AnswerForm::Source,
        };
        self.answer.unwrap_or(default)
    }

    /// Whether the run makes abductions that no lazy call may win. Only a sandbox can check that.
    pub fn wants_checked_abductions(&self) -> bool {
        let skips_check = self.skip_filters.iter().any(|rule| rule == Reason::NoQuestion.as_str());
        self.task.contains(&Task::Abduction) && self.profile == Profile::Strict && !skips_check
    }

    /// Returns a copy with the text of `--wording` in place of its path, so that another machine can use it.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn portable(&self) -> Result<Self, UsageError> {
        let Some(file) = &self.wording else { return Ok(self.clone()) };

        let text = wording::read_text(Some(file), self.base_wording())?;
        Ok(Self { wording: None, wording_text: Some(text.into_owned()), ..self.clone() })
    }

    /// Returns all settings that change the output. They belong to the run's identity.
    ///
    /// The wording is represented by its hash. If the file of `--wording` cannot be read, the hash is null, and
    /// [`super::Assembler::new`] reports the error.
    pub fn identity(&self) -> Value {
        let wording_text = wording::read_text(self.wording.as_deref(), self.base_wording()).ok();
        let wording_hash = wording_text.map(|text| blake3::hash(text.as_bytes()).to_hex().to_string());

        let mut identity = json!(self);
        identity["answer"] = json!(self.answer_form());
        identity["wording"] = json!(wording_hash);
        identity
    }

    /// Takes the value of the `run` for each flag that is not `given`, unless it does not fit the format.
    ///
    /// # Errors
    /// As for [`Self::from_identity`].
    pub fn starting_from(&self, run: &Map<String, Value>, given: impl Fn(&str) -> bool) -> serde_json::Result<Self> {
        let mut of_run = Self::from_identity(run)?.without_retired();
        of_run.wording = run.get("wording_file").and_then(Value::as_str).map(PathBuf::from);

        // A run stores a value for `--answer` even if the user gave none. That value must follow the other settings.
        let stored_answer = of_run.answer.take();
        of_run.answer = stored_answer.filter(|answer| *answer != of_run.answer_form());

        let mut merged = json!(of_run);
        for (name, value) in json!(self).as_object().into_iter().flatten() {
            if given(&name.replace('_', "-")) {
                merged[name] = value.clone();
            }
        }
        let mut merged: Self = serde_json::from_value(merged)?;

        let is_reference = merged.format == Format::Reference;
        merged.chat &= !is_reference || given("chat");
        merged.keep_raw &= is_reference || given("keep-raw");
        merged.for_eval &= is_reference || given("for-eval");
        merged.wording_text = merged.wording_text.filter(|_| !given("wording"));
        merged.skip_filters.retain(|name| !name.is_empty());
        Ok(merged)
    }

    /// Reads the settings back from their [`Self::identity`]. A setting that the identity lacks gets its default.
    ///
    /// An identity has only the hash of the wording. So the result uses the built-in wording, unless the caller has added
    /// `wording_text`.
    ///
    /// # Errors
    /// A setting has a value that this version does not know.
    pub fn from_identity(identity: &Map<String, Value>) -> serde_json::Result<Self> {
        let mut settings = json!(Self::default());
        for (name, value) in identity {
            if name != "wording" {
                settings[name] = value.clone();
            }
        }
        serde_json::from_value(settings)
    }
}

#[cfg(test)]
mod tests {
    use super::ShownRange;

    #[test]
    fn shown_is_a_range_or_a_maximum() {
        for (text, wanted) in [
            ("8", Some((5, 8))),
            ("4..6", Some((4, 6))),
            ("3..=3", Some((3, 3))),
            ("2", None),
            ("6..4", None),
            ("x", None),
        ] {
            let shown = text.parse::<ShownRange>().ok();
            assert_eq!(shown, wanted.map(|(min, max)| ShownRange { min, max }), "{text}");
        }
    }
}
