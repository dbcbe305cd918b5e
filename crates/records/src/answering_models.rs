//! The names that servers give their models in replies. They show if a server has come back with another model.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Further names for one model are not counted, because a broken server might send a new one each time.
pub const MAX_NAMES: usize = 16;

/// For each model that was asked for, the number of answers under each name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AnsweringModels(BTreeMap<String, BTreeMap<String, u64>>);

impl AnsweringModels {
    /// The count of one answer.
    pub fn of_answer(asked: &str, answered: &str) -> Self {
        Self([(asked.to_owned(), [(answered.to_owned(), 1)].into())].into())
    }

    /// Whether no reply has named its model.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the counts of other answers.
    pub fn add(&mut self, other: &Self) {
        for (asked, answers) in &other.0 {
            let own = self.0.entry(asked.clone()).or_default();
            for (name, count) in answers {
                if own.len() < MAX_NAMES || own.contains_key(name) {
                    *own.entry(name.clone()).or_default() += count;
                }
            }
        }
    }

    /// The number of names beyond the first one of each model.
    pub fn further_names(&self) -> usize {
        self.0.values().map(|answers| answers.len().saturating_sub(1)).sum()
    }

    /// Says which models have answered under several names. `None` if none has.
    pub fn changes(&self) -> Option<String> {
        let describe = |(asked, answers): (&String, &BTreeMap<String, u64>)| {
            let counts = Vec::from_iter(answers.iter().map(|(name, count)| format!("{count} from `{name}`")));
            format!("The answers for the model `{asked}` came from several models: {}.", counts.join(", "))
        };
        let sentences = Vec::from_iter(self.0.iter().filter(|(_, answers)| answers.len() > 1).map(describe));
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}
