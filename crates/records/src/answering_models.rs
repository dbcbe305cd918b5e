//! The names that servers give their models in replies. They show if a server has come back with another model.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Only this many names are counted for one model, because a broken server might send a new one each time.
pub const MAX_NAMES: usize = 16;

/// The number of answers under each name that a server has given in its replies.
type AnswersByName = BTreeMap<String, u64>;

/// For each model that was asked for, the number of answers under each name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AnsweringModels {
    by_asked_model: BTreeMap<String, AnswersByName>,
}

impl AnsweringModels {
    /// Counts one answer: the request named the model `asked`, and the reply named the model `answered`.
    pub fn of_answer(asked: &str, answered: &str) -> Self {
        let answers = AnswersByName::from([(answered.to_owned(), 1)]);
        Self { by_asked_model: BTreeMap::from([(asked.to_owned(), answers)]) }
    }

    /// Whether no reply has named its model.
    pub fn is_empty(&self) -> bool {
        self.by_asked_model.is_empty()
    }

    /// Adds the counts of other answers.
    pub fn add(&mut self, other: &Self) {
        for (asked, new_answers) in &other.by_asked_model {
            let answers = self.by_asked_model.entry(asked.clone()).or_default();
            for (name, count) in new_answers {
                if answers.len() < MAX_NAMES || answers.contains_key(name) {
                    *answers.entry(name.clone()).or_default() += count;
                }
            }
        }
    }

    /// The number of names beyond the first one of each model.
    pub fn further_names(&self) -> usize {
        self.by_asked_model.values().map(|answers| answers.len().saturating_sub(1)).sum()
    }

    /// Says which models have answered under several names. `None` if none has.
    pub fn changes(&self) -> Option<String> {
        let mut sentences = Vec::new();
        for (asked, answers) in &self.by_asked_model {
            if answers.len() > 1 {
                let counts = Vec::from_iter(answers.iter().map(|(name, count)| format!("{count} from `{name}`")));
                let counts = counts.join(", ");
                sentences.push(format!("The answers for the model `{asked}` came from several models: {counts}."));
            }
        }

        if sentences.is_empty() { None } else { Some(sentences.join(" ")) }
    }
}
