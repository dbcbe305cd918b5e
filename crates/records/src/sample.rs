//! The last record of the pipeline: a row of the dataset.
//!
//! A collected function comes from a source file, and a derived one was written by a model. A derived function may have
//! switches.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};
use serde_json::{Map, Value};

use super::{
    Meta, Origin,
    reason::Reason,
    review::judgement::{Attempt, Judgements},
};

/// One row of training data. Usually the prompt shows examples of a function and the answer is the function.
///
/// Rows in the format of the published dataset have only `id`, `prompt` and `output`. Their other fields are empty.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// The function's id, or `{function id}/{task}/{number}` if one function gives several rows. For a variant,
    /// `{function id}/variant-{setting}` takes the place of the function's id.
    pub id: String,
    /// `induction`: find the function from examples. `deduction`: find the output from function and input. `abduction`:
    /// find an input from function and output.
    #[serde(default = "induction")]
    pub task: String,
    /// The question to the model. It ends with a line break, so that the completion can follow as it is.
    #[serde(deserialize_with = "text_or_messages")]
    pub prompt: String,
    /// The expected answer.
    #[serde(flatten, serialize_with = "write_completion", deserialize_with = "completion_or_output")]
    pub completion: String,
    /// The function's name.
    #[serde(default)]
    pub function_name: String,
    /// A complete program: the function with its context.
    #[serde(default)]
    pub code: String,
    /// The code that the prompt gives, such as a lookup table. An answer can use it without repeating it.
    #[serde(default)]
    pub given: String,
    /// All examples that passed the filters, both shown and held out.
    #[serde(default)]
    pub examples: Vec<Example>,
    /// Indices of the `examples` that the prompt shows, in that order. If the task is about one call, only its index.
    #[serde(default)]
    pub shown: Vec<usize>,
    /// Measurements, which are fields of the row itself.
    #[serde(flatten)]
    pub measures: Measures,
    /// What is known about the function and the answer. These are fields of the row as well.
    #[serde(flatten)]
    pub traits: Traits,
    /// Whether the sample is held out from training. The column is called `split`.
    #[serde(default, rename = "split", serialize_with = "write_split", deserialize_with = "is_validation")]
    pub is_for_validation: bool,
    /// The number of tokens in the prompt and the completion, if `select --tokenizer` has counted them.
    #[serde(default)]
    pub tokens: Option<u32>,
    /// See [`super::RawCode::meta`].
    #[serde(default)]
    pub meta: Meta,
    /// How the sample was made: model, prompt, seeds, Python version, image. Nothing here depends on time or machine.
    #[serde(default)]
    pub provenance: Map<String, Value>,
    /// How often a model solves it. Only `solve` writes these fields.
    #[serde(flatten)]
    pub difficulty: Option<Difficulty>,
    /// Further columns by name: those of `--keep-raw`, `--for-eval` and `make-episodes`, or those that a user has
    /// added. Serde skips them, so an output format that wants them, such as `--format reference`, writes them itself.
    #[serde(skip)]
    pub published: Map<String, Value>,
    /// The columns that the row lacked or left empty when it was read. Their fields hold defaults, which a condition on
    /// samples must not mistake for real values.
    #[serde(skip)]
    pub missing: Vec<&'static str>,
}

/// How often a model has answered the prompt of a sample correctly.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Difficulty {
    /// Number of scored answers to exactly this prompt.
    pub attempts: u32,
    /// The share of those answers that pass the tests. Null without attempts.
    #[serde(default)]
    pub pass_rate: Option<f64>,
    /// The name of the model.
    pub model: String,
}

impl Sample {
    /// Whether the sample is a row of `make-episodes`.
    pub fn is_episode(&self) -> bool {
        self.published.get("max_calls").is_some_and(|calls| !calls.is_null())
    }

    /// The name that the function had before it was masked.
    pub fn source_name(&self) -> &str {
        self.provenance.get("source_name").and_then(|name| name.as_str()).unwrap_or(&self.function_name)
    }

    /// The id of the function.
    pub fn function_id(&self) -> &str {
        Self::function_id_of(&self.id)
    }

    /// The id of the function that has a sample with this id.
    pub fn function_id_of(id: &str) -> &str {
        without_variant(without_task(id))
    }
}

/// Removes `/{task}/{number}` from the end of a sample's id, if it is there.
fn without_task(id: &str) -> &str {
    let Some((rest, number)) = id.rsplit_once('/') else { return id };
    if number.parse::<u32>().is_err() {
        return id;
    }
    ["/induction", "/deduction", "/abduction"].iter().find_map(|task| rest.strip_suffix(task)).unwrap_or(id)
}

/// Removes `/variant-{setting}` from the end of a sample's id, if it is there.
fn without_variant(id: &str) -> &str {
    match id.rsplit_once("/variant-") {
        Some((function_id, setting)) if setting.parse::<u32>().is_ok() => function_id,
        _ => id,
    }
}

/// The default for a row without the column `task`.
fn induction() -> String {
    "induction".to_owned()
}

/// The name of a split, as the library `datasets` has it.
pub fn split_name(is_for_validation: bool) -> &'static str {
    if is_for_validation { "validation" } else { "train" }
}

fn write_split<S: Serializer>(is_for_validation: &bool, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(split_name(*is_for_validation))
}

fn is_validation<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    Ok(Value::deserialize(deserializer)? == split_name(true))
}

/// Writes the column `completion`. The field is flattened so that it can be read from two columns, and serde expects a
/// map from a flattened field.
fn write_completion<S: Serializer>(completion: &str, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map([("completion", completion)])
}

/// Reads the completion from the column `completion`, or else from `output`. Published rows and those of the first
/// release have only `output`. With the setting `legacy_columns`, a row has both.
fn completion_or_output<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    #[derive(Deserialize)]
    struct Text(#[serde(deserialize_with = "text_or_messages")] String);
    #[derive(Deserialize)]
    struct Columns {
        completion: Option<Text>,
        output: Option<Text>,
    }

    let Columns { completion, output } = Columns::deserialize(deserializer)?;
    completion.or(output).map(|Text(text)| text).ok_or_else(|| D::Error::missing_field("completion"))
}

/// Reads a text, or a list of messages, which files contain with `--chat`.
pub fn text_or_messages<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    #[derive(Deserialize)]
    struct Message {
        content: String,
    }
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a text or a list of messages")]
    enum TextOrMessages {
        Text(String),
        Messages(Vec<Message>),
    }

    Ok(match TextOrMessages::deserialize(deserializer)? {
        TextOrMessages::Text(text) => text,
        TextOrMessages::Messages(messages) => messages.into_iter().map(|message| message.content).collect(),
    })
}

/// Measurements of a function and its examples, for selecting samples.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Measures {
    /// The function's parameter names, in order.
    pub parameters: Vec<String>,
    /// Number of statements that can run, nested ones included.
    pub lines: u32,
    /// Number of branches. Each body and each exception handler is one, and so is the path that skips a body.
    pub branches: u32,
    /// Share of `lines` that the examples reach together. Null if lines were not measured.
    pub coverage: Option<f64>,
    /// Number of different values that the examples return.
    pub distinct_outputs: u32,
    /// Share of the most frequent value among the examples that return one.
    pub top_output_share: f64,
    /// Share of the examples that raise an exception.
    pub error_share: f64,
    /// Number of mutants, which are copies of the function with one small change. 0 if there are none, or if they were
    /// not measured.
    pub mutants: u32,
    /// Number of mutants that the examples kill together. An example kills a mutant that has another result on it.
    pub killed: u32,
    /// Number of mutants that the shown examples kill together.
    pub killed_by_shown: u32,
    /// For a deduction or an abduction, the [steps](crate::Execution::steps) of its call.
    pub steps: Option<u32>,
}

/// What a function does besides returning, and what its review has done. Older releases recorded none of this.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Traits {
    /// See [`super::ExecutedFunction::behaviour`].
    pub behaviour: String,
    /// Whether `code` prints in some call.
    pub prints: bool,
    /// Whether `code` changes an argument in some call.
    pub changes_arguments: bool,
    /// Whether a model has reviewed the function and its calls.
    pub reviewed: bool,
    /// Whether prompt and completion show the model's rewrite in place of `code`.
    pub rewritten: bool,
    /// The result of a model that tried to solve the task from the prompt alone.
    pub blind_attempt: Attempt,
    /// Python source that runs after `code` and defines `generate(rng)`. That function takes a `random.Random`, and
    /// returns the keyword arguments of one call.
    pub generator: Option<String>,
    /// For a derived function, the id of its seed, which is the code that it was derived from.
    pub parent: Option<String>,
    /// 0 for a collected function. A derived one is one level above its seed.
    pub level: u32,
    /// A key that is equal for all functions that are derived from the same collected one, at any level.
    pub family: Option<String>,
    /// Whether a prompt has no room for the examples that all rules need. The function is then a fair task only in an
    /// episode, where the model chooses its own calls.
    pub episodes_only: bool,
    /// For a variant, the source that all variants of its function share: the sentences, and the code with its
    /// switches.
    pub switched_code: Option<String>,
    /// For a variant, whether each switch is on.
    pub switches: Option<Map<String, Value>>,
    /// For a variant, the number of rules that are on.
    pub rules: Option<u32>,
    /// Whether a reviewer has mended a bug in the function.
    pub mended: bool,
    /// For a collected function that was mended, the program with the bug. For another question with masked variables, the
    /// program with their names.
    pub original_code: Option<String>,
    /// Whether the function or its variables have names without meaning in place of their own.
    pub masked: bool,
    /// The judgements of a trusted model that the function has passed.
    pub judgements: Judgements,
    /// The fault that the reviewer has found in the function. Only a deduction, an abduction or a sample of
    /// `--skip-filters` can have one.
    pub verdict: Option<Reason>,
}

/// One input and its result. Exactly one of `output` and `error` is set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Example {
    /// The keyword arguments as Python source: `a=1, b='x'`.
    pub input: String,
    /// The `repr` of the returned value.
    pub output: Option<String>,
    /// The raised exception as `ValueError: message`.
    pub error: Option<String>,
    /// Where the input comes from. Null for inputs of formats 1 and 2.
    #[serde(default)]
    pub origin: Option<Origin>,
}
