//! Converts the samples of a dataset to rows from which episodes can begin. The budget of an episode is the number of
//! calls and checks that are allowed.

use std::{
    collections::{BTreeMap, HashSet},
    io::Write,
    path::PathBuf,
};

use assemble::{
    Names,
    episode::{first_examples, is_callable, masked, prompt},
};
use dataset::{input::Dataset, output::episodes::episode_row};
use records::Sample;
use reward::oracle::may_have_fresh_calls;
use runtime::error::Failure;
use serde_json::{Value, json};

use crate::episode::{DEFAULT_CALLS, DEFAULT_CHECKS, MAX_CALLS, MAX_CHECKS, Row};

const TOOLS: &str = include_str!("../../../prompts/episode-tools.json");

/// Nobody would think of trying the rules of a variant, so its episode has more examples and more checks.
const EXAMPLES_OF_VARIANT: usize = 8;
const CHECKS_OF_VARIANT: u32 = 3;
const DEFAULT_EXAMPLES: usize = 2;

/// What the rows are made from, and what they allow.
#[derive(Clone, Debug, clap::Args)]
pub struct EpisodeSettings {
    /// The samples: an output folder, one of its splits, or a table. A whole folder gives its training split
    #[arg(long, value_name = "DATASET")]
    pub from: PathBuf,
    /// Number of examples that a prompt shows. At least one stays hidden [default: 2, and 8 for a variant]
    #[arg(long, value_name = "N")]
    pub examples: Option<usize>,
    /// How often the model may call the function
    #[arg(long, value_name = "N", default_value_t = DEFAULT_CALLS, value_parser = clap::value_parser!(u32).range(..=i64::from(MAX_CALLS)))]
    pub calls: u32,
    /// How often the model may have a draft checked [default: 1, and 3 for a variant]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(..=i64::from(MAX_CHECKS)))]
    pub checks: Option<u32>,
    /// Whether the function and its parameters keep their names
    #[arg(long, value_enum, default_value_t = Names::Mask)]
    pub names: Names,
}

/// Counts the episodes that were written, and the samples that were left out for each reason.
#[derive(Debug, Default)]
pub(crate) struct EpisodeCounts {
    /// The rows that were written.
    pub rows: usize,
    /// Those among them whose names could not be masked.
    pub unmasked: usize,
    /// The numbers of the samples that were left out, by reason.
    pub left_out: BTreeMap<&'static str, usize>,
}

/// Writes one line of JSON for each function.
///
/// # Errors
/// The dataset cannot be read, or `out` cannot be written.
pub(crate) fn make_episodes(settings: &EpisodeSettings, out: &mut impl Write) -> Result<EpisodeCounts, Failure> {
    let dataset = Dataset::open_finished(&settings.from)?;
    let has_training_split = dataset.files.iter().any(|file| !file.is_for_validation);
    let mut counts = EpisodeCounts::default();
    let mut seen_functions = HashSet::new();

    for sample in dataset.samples() {
        let sample = sample?;
        let reason_to_leave_out = if sample.is_for_validation && has_training_split {
            Some(validation_reason(&dataset))
        } else {
            objection_to(&sample)
        };
        if let Some(reason) = reason_to_leave_out {
            counts.leave_out(reason);
            continue;
        }

        let name_and_code = format!("{}\0{}", sample.function_name, sample.code);
        let is_new = seen_functions.insert(blake3::hash(name_and_code.as_bytes()));
        if is_new {
            write_episode(sample, settings, out, &mut counts)?;
        } else {
            counts.leave_out("with the function of an earlier sample");
        }
    }
    Ok(counts)
}

impl EpisodeCounts {
    fn leave_out(&mut self, reason: &'static str) {
        *self.left_out.entry(reason).or_default() += 1;
    }
}

/// Explains why a sample of the validation split is left out, and how to get it.
fn validation_reason(dataset: &Dataset) -> &'static str {
    match dataset.folder {
        Some(_) => "in the validation split, which --from DATASET/validation takes",
        None => "in the validation split; after `select TABLES --out DATASET`, --from DATASET/validation takes it",
    }
}

/// Says why a sample cannot be an episode, if there is a reason.
fn objection_to(sample: &Sample) -> Option<&'static str> {
    if sample.task != "induction" {
        Some("not an induction")
    } else if sample.code.is_empty() || sample.examples.is_empty() {
        Some("without the columns `code` and `examples`, which --format parquet and jsonl have")
    } else if !is_callable(sample) {
        Some("with inputs that are code, such as lambdas or objects")
    } else if !may_have_fresh_calls(sample) {
        Some("with too few inputs beside their examples to test an answer")
    } else {
        None
    }
}

/// Writes the row of one sample, unless it turns out to be invalid, and counts it.
fn write_episode(
    sample: Sample,
    settings: &EpisodeSettings,
    out: &mut impl Write,
    counts: &mut EpisodeCounts,
) -> Result<(), Failure> {
    let wants_mask = settings.names == Names::Mask;
    let masked_sample = if wants_mask { masked(&sample) } else { None };
    let is_unmasked = wants_mask && masked_sample.is_none();

    match row_of(masked_sample.unwrap_or(sample), settings.examples, settings.calls, settings.checks) {
        Ok(row) => {
            writeln!(out, "{row}")?;
            counts.rows += 1;
            counts.unmasked += usize::from(is_unmasked);
        }
        Err((id, problem)) => {
            tracing::warn!(id, "leaving out a sample: {problem}");
            counts.leave_out("that `serve` would refuse");
        }
    }
    Ok(())
}

/// The row of a sample, as `make-episodes` writes it without flags.
///
/// # Errors
/// The text says why the sample can be no episode.
pub fn default_row(sample: Sample) -> Result<Value, String> {
    row_of(masked(&sample).unwrap_or(sample), None, DEFAULT_CALLS, None)
        .map_err(|(id, problem)| format!("{id}: {problem}"))
}

/// The tools of an episode with this budget, in the form of OpenAI's chat API.
pub fn chat_tools(calls: u32, checks: u32) -> Vec<Value> {
    let for_chat = |tool: Value| {
        let function: Value =
            ["name", "description", "parameters"].map(|name| (name, tool[name].clone())).into_iter().collect();
        json!({ "type": "function", "function": function })
    };
    tools(calls, checks).into_iter().map(for_chat).collect()
}

/// The tools of an episode with this budget, in the form of OpenAI's Responses API.
fn tools(calls: u32, checks: u32) -> Vec<Value> {
    let mut tools: Vec<Value> = serde_json::from_str(TOOLS).expect("the file is a list");
    // A row without any tool would begin no episode, so `call` stays if there is no budget for either tool.
    let offers_check = checks > 0;
    let offers_call = calls > 0 || !offers_check;
    tools.retain(|tool| if tool["name"] == "call" { offers_call } else { offers_check });
    tools
}

/// Makes the row of an episode. The error holds the id of the sample and the problem.
fn row_of(sample: Sample, examples: Option<usize>, calls: u32, checks: Option<u32>) -> Result<Value, (String, String)> {
    let is_variant = sample.traits.switches.is_some();
    let checks = checks.unwrap_or(if is_variant { CHECKS_OF_VARIANT } else { DEFAULT_CHECKS });
    let shown = if is_variant {
        // The first examples of a variant show each of its rules alone, so they are taken in order. At least one
        // example stays hidden.
        let count = examples.unwrap_or(EXAMPLES_OF_VARIANT).min(sample.examples.len() - 1);
        (0..count).collect()
    } else {
        first_examples(&sample, examples.unwrap_or(DEFAULT_EXAMPLES))
    };
    let sample = Sample { shown, ..sample };

    // TRL reads the column `prompt`, and NeMo Gym reads `responses_create_params`.
    let prompt = prompt(&sample, calls, checks).map_err(|error| (sample.id.clone(), error.to_string()))?;
    let request = json!({ "input": [{ "role": "user", "content": prompt }], "tools": tools(calls, checks) });
    let columns = [("responses_create_params", request), ("max_calls", calls.into()), ("max_checks", checks.into())];
    let mut sample = Sample { prompt, tokens: None, ..sample };
    sample.published.extend(columns.map(|(name, value)| (name.to_owned(), value)));

    // Validate the row by parsing it again, as the command `serve` would.
    let row = episode_row(&sample);
    match Row::read(row.clone()) {
        Ok(_) => Ok(row),
        Err(problem) => Err((sample.id, problem)),
    }
}
