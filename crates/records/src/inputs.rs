//! The example inputs of a function, and how they were written.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de::IntoDeserializer};

use crate::{Function, is_false};

/// A function and its example inputs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GeneratedInputs {
    /// The function that the inputs are for.
    pub function: Function,
    /// Python code that builds the list `examples`. Each entry is a dict of keyword arguments.
    pub examples: String,
    /// How the inputs were written.
    pub generation: Generation,
    /// How many times the writer may still repair these inputs. The commands that run a single stage, such as
    /// `execute`, ignore this, because they cannot send inputs back.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub repairs_left: u32,
    /// Whether the executed function goes back to the model for a review. The single-stage commands ignore this
    /// too.
    #[serde(default, skip_serializing_if = "is_false")]
    pub wants_review: bool,
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// Inputs that go back to the writer, because they all failed or reveal too little of the function's behaviour.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RepairRequest {
    /// The inputs to repair. The repair that is requested here has not been subtracted from their `repairs_left` yet.
    #[serde(flatten)]
    pub inputs: GeneratedInputs,
    /// What went wrong. The model reads this text.
    pub problem: String,
    /// Whether to keep these inputs and add new ones to them. True if some of them returned a value.
    #[serde(default, skip_serializing_if = "is_false")]
    pub keep: bool,
}

/// How example inputs were written: the request with its main settings, and the number of tokens.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Generation {
    /// The server's name for the model, or `builtin` for the writer that needs no model.
    pub model: String,
    /// Name of the prompt template.
    pub prompt: String,
    /// SHA-256 of the template's text, in hexadecimal.
    pub prompt_sha256: String,
    /// Sampling temperature.
    pub temperature: f64,
    /// Nucleus sampling mass.
    pub top_p: f64,
    /// The seed that was sent with the request, if any.
    pub seed: Option<u64>,
    /// Prompt tokens as the server counted them.
    pub prompt_tokens: u64,
    /// Completion tokens as the server counted them.
    pub completion_tokens: u64,
    /// The server's finish reason: `stop`, `length`, …
    pub finish_reason: String,
    /// The unchanged text of the completion.
    pub completion: String,
    /// How the inputs were taken from the completion.
    pub method: Method,
    /// The model that has reviewed the function. Records before format 6 lack this field, because `model`
    /// did the review then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reviewer: Option<String>,
    /// The model that has tried to answer the prompt without seeing the function. Records before format 6 lack this
    /// field too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reader: Option<String>,
}

/// How example inputs were taken from a completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WriteMethod {
    /// From the code block of a free-text answer.
    Plain,
    /// From a JSON answer whose schema was made from the function's parameters.
    Structured,
    /// From the complete entries of a list that was cut off.
    Salvaged,
    /// From a second request, which told the model what was wrong with its first answer.
    Repaired,
    /// Without a model, inferred from the function's code.
    Builtin,
}

/// A [`WriteMethod`], and whether mutated inputs were added. One string in JSON: `plain`, `salvaged+mutated`, …
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Method {
    /// How the original inputs were written.
    pub write: WriteMethod,
    /// Whether mutated copies of them were added.
    pub mutated: bool,
}

const MUTATED_SUFFIX: &str = "+mutated";

impl Default for Method {
    fn default() -> Self {
        WriteMethod::Plain.into()
    }
}

impl From<WriteMethod> for Method {
    fn from(write: WriteMethod) -> Self {
        Self { write, mutated: false }
    }
}

impl fmt::Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A formatter is also a serializer, which writes the name that serde gives the variant.
        self.write.serialize(&mut *f)?;
        if self.mutated { f.write_str(MUTATED_SUFFIX) } else { Ok(()) }
    }
}

impl Serialize for Method {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Method {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let mutated = text.ends_with(MUTATED_SUFFIX);
        let name = text.strip_suffix(MUTATED_SUFFIX).unwrap_or(&text);
        WriteMethod::deserialize(name.into_deserializer()).map(|write| Self { write, mutated })
    }
}
