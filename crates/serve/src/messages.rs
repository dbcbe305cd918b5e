//! The bodies of requests and responses.

use evaluate::answer_file::one_answer;
use reward::{Reward, Task};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

/// Reads a part of a message. The error names the field that is wrong.
pub(super) fn read<T: DeserializeOwned>(value: Value) -> Result<T, String> {
    serde_path_to_error::deserialize(value).map_err(|error| error.to_string())
}

/// Reads an answer with its tests. Its `completion` may be a text, or a list of messages or parts.
fn read_task(mut row: Value) -> Result<Task, String> {
    if let Some(completion) = row.get_mut("completion") {
        *completion = one_answer(completion).map_err(|problem| format!("completion: {problem}"))?.into();
    }
    read(row)
}

/// Moves the columns that NeMo Gym keeps in `verifier_metadata` into the row itself.
pub(super) fn with_metadata(mut row: Map<String, Value>) -> Map<String, Value> {
    if let Some(Value::Object(metadata)) = row.remove("verifier_metadata") {
        row.extend(metadata);
    }
    row
}

/// A row with the fields of its reward.
pub(super) fn with_reward(mut row: Map<String, Value>, reward: Value) -> Value {
    if reward["reward"].is_null() {
        return without_reward(row, reward["failure"].as_str().unwrap_or_default());
    }
    if let Value::Object(reward) = reward {
        row.extend(reward);
    }
    Value::Object(row)
}

/// Marks a row whose reward is unknown. NeMo Gym needs a number, and its trainers leave out a sample that is masked.
pub(super) fn without_reward(mut row: Map<String, Value>, problem: &str) -> Value {
    row.insert("reward".into(), json!(0.0));
    row.insert("mask_sample".into(), json!(true));
    row.insert("failure".into(), json!(problem));
    Value::Object(row)
}

/// The answers in a request for `/verify`.
pub(super) enum Answers {
    One(Task),
    Many(Vec<Task>),
    /// In the form of NeMo Gym: a row of a dataset and a `response` of OpenAI's Responses API. The result is the same
    /// object with a reward.
    NemoGym(Task, Map<String, Value>),
}

impl Answers {
    pub fn read(message: Value) -> Result<Self, String> {
        match message {
            Value::Array(answers) => {
                let numbered = answers.into_iter().enumerate();
                let tasks = numbered
                    .map(|(index, answer)| read_task(answer).map_err(|error| format!("answer {index}: {error}")));
                tasks.collect::<Result<_, _>>().map(Self::Many)
            }
            Value::Object(row) if row.contains_key("response") => {
                if !row["response"]["output"].is_array() {
                    return Err("response: must be one of OpenAI's Responses API, with a list `output`".into());
                }
                let mut fields = with_metadata(row.clone());
                fields.remove("response");
                fields.insert("completion".into(), row["response"]["output"].clone());
                Ok(Self::NemoGym(read_task(Value::Object(fields))?, row))
            }
            other => read_task(other).map(Self::One),
        }
    }

    pub fn tasks(&self) -> &[Task] {
        match self {
            Self::One(task) | Self::NemoGym(task, _) => std::slice::from_ref(task),
            Self::Many(tasks) => tasks,
        }
    }

    /// The response, given the reward of each answer.
    pub fn response(self, mut rewards: Vec<Reward>) -> Value {
        match self {
            Self::Many(_) => json!(rewards),
            Self::One(_) => json!(rewards.pop()),
            Self::NemoGym(_, row) => with_reward(row, json!(rewards.pop())),
        }
    }
}
