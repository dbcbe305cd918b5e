//! The rows of the tables that `solve` writes besides the samples.
//!
//! The command `solve` asks a model to answer each sample.

use serde::{Deserialize, Serialize};

use super::{
    Layout,
    columns::{Column, ColumnType, column},
    rows::Row,
};

/// What `solve` has found out about an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AnswerQuality {
    /// It passes the tests, and no difference from the true function was found.
    Right,
    /// It passes the tests, but there are too few other inputs to compare it with the true function.
    Unknown,
    /// It passes the tests, but differs from the true function on another input.
    Exposed,
    /// It fits the shown examples and most tests, but not all.
    Ambiguous,
    /// It is wrong in any other way.
    Wrong,
}

/// A turn of a conversation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Message {
    role: String,
    content: String,
}

impl Message {
    /// A turn of the user.
    pub fn user(content: String) -> Self {
        Self { role: "user".into(), content }
    }

    /// A turn of the model.
    pub fn assistant(content: String) -> Self {
        Self { role: "assistant".into(), content }
    }
}

const ID: Column = column("id", ColumnType::Text, "id of the sample");
const TASK: Column = column("task", ColumnType::Text, "`induction`, `deduction` or `abduction`");
const MODEL: Column = column("model", ColumnType::Text, "name of the model that answered");

/// A right answer, for supervised fine-tuning.
#[derive(Serialize, Deserialize)]
#[expect(missing_docs, reason = "its columns describe the fields")]
pub struct Demonstration {
    pub id: String,
    pub task: String,
    pub prompt: Vec<Message>,
    pub completion: Vec<Message>,
    pub model: String,
}

impl Row for Demonstration {
    const FOLDERS: &'static [&'static str] = &["sft/train", "sft/validation"];

    fn columns(_: Layout) -> Vec<Column> {
        let prompt = "the question; with --revise also the wrong answers before this one, and the replies to them";
        let completion = "a right answer, with the model's reasoning between `<think>` and `</think>` if it gave any";
        vec![
            ID,
            TASK,
            column("prompt", ColumnType::Messages, prompt),
            column("completion", ColumnType::Messages, completion),
            MODEL,
        ]
    }
}

/// An episode (a conversation in which the model may use tools) that ended with a right answer, for supervised fine-tuning.
#[derive(Serialize, Deserialize)]
#[expect(missing_docs, reason = "its columns describe the fields")]
pub struct Transcript {
    pub id: String,
    pub messages: Vec<serde_json::Value>,
    pub tools: Vec<serde_json::Value>,
    pub model: String,
}

impl Row for Transcript {
    const FOLDERS: &'static [&'static str] = &["transcripts/train", "transcripts/validation"];

    fn columns(_: Layout) -> Vec<Column> {
        let messages = "all turns of an episode that was won, with `tool_calls` and the results of the tools";
        vec![
            ID,
            column("messages", ColumnType::Json, messages),
            column("tools", ColumnType::Json, "their schemas"),
            MODEL,
        ]
    }
}

/// A right and a wrong answer to the same question.
#[derive(Serialize, Deserialize)]
#[expect(missing_docs, reason = "its columns describe the fields")]
pub struct Preference {
    pub id: String,
    pub task: String,
    pub prompt: Vec<Message>,
    pub chosen: Vec<Message>,
    pub rejected: Vec<Message>,
    pub model: String,
}

impl Row for Preference {
    const FOLDERS: &'static [&'static str] = &["dpo/train", "dpo/validation"];

    fn columns(_: Layout) -> Vec<Column> {
        vec![
            ID,
            TASK,
            column("prompt", ColumnType::Messages, "the question"),
            column("chosen", ColumnType::Messages, "a right answer"),
            column("rejected", ColumnType::Messages, "a wrong answer"),
            MODEL,
        ]
    }
}

/// An answer with its verdict. `solve` may change a sample between rounds, so the row has the prompt of its own round, and
/// the verdict is that of the tests in that round.
#[derive(Serialize, Deserialize)]
#[expect(missing_docs, reason = "its columns describe the fields")]
pub struct ScoredAnswer {
    pub id: String,
    pub round: u32,
    pub attempt: u32,
    pub turn: u32,
    pub prompt: String,
    pub answer: String,
    pub finish_reason: String,
    pub verdict: AnswerQuality,
    pub failure: String,
}

impl Row for ScoredAnswer {
    const FOLDERS: &'static [&'static str] = &["answers"];

    fn columns(_: Layout) -> Vec<Column> {
        let verdicts = "`right`; `unknown`: passes the tests, and too few other inputs exist to compare it; \
                        `exposed`: passes the tests but differs from the true function; `ambiguous`: fits the \
                        shown examples but fails a few tests; `wrong`";
        vec![
            ID,
            column("round", ColumnType::Count, "0 for the first prompt, and one more for each changed one"),
            column("attempt", ColumnType::Count, "number of the attempt in its round, from 0"),
            column("turn", ColumnType::Count, "0 for a first answer, and one more for each revision"),
            column("prompt", ColumnType::Text, "the prompt of the sample in this round"),
            column("answer", ColumnType::Text, "the answer with its reasoning"),
            column(
                "finish_reason",
                ColumnType::Text,
                "`length` if the token limit cut it off, else `stop`. An episode may also end with `garbled_calls` or `too_many_calls`",
            ),
            column("verdict", ColumnType::Text, verdicts),
            column("failure", ColumnType::Text, "what goes wrong first; empty for a right answer"),
        ]
    }
}
