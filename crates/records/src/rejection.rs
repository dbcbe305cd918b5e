//! The record of an item that did not become a sample.

use std::{cmp::Reverse, collections::BTreeMap};

use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};

use super::Record;
use crate::{
    Generation,
    reason::{Reason, StageName},
};

/// An item that did not become a sample, and the reason.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Rejection {
    /// The function's id, or `path:line` of a row or file that could not be read.
    pub id: String,
    /// The stage that rejected the item.
    pub stage: StageName,
    /// Why it was rejected.
    pub reason: Reason,
    /// One line of explanation. It never contains times, addresses, host names or temporary paths, because they differ
    /// between runs.
    pub detail: String,
    /// The rejected [`super::Function`], or the raw row if `collect` rejected it.
    pub record: Value,
    /// The prompt and the completion tokens that the function had cost, if it is rejected without a record that counts
    /// them. Only messages and `stages/` have this field, and `rejected/` does not.
    #[serde(default, skip_serializing_if = "are_zero")]
    pub tokens: [u64; 2],
}

fn are_zero(tokens: &[u64; 2]) -> bool {
    *tokens == [0, 0]
}

/// A [`Rejection`] whose record stays unparsed JSON text, which is much quicker to copy.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "they are those of a rejection")]
pub struct RawRejection {
    pub id: String,
    pub stage: StageName,
    pub reason: Reason,
    pub detail: String,
    pub record: Box<RawValue>,
}

impl RawRejection {
    /// The same rejection, with its record as text.
    pub fn new(Rejection { id, stage, reason, detail, record, .. }: Rejection) -> serde_json::Result<Self> {
        Ok(Self { id, stage, reason, detail, record: serde_json::value::to_raw_value(&record)? })
    }

    /// The same rejection, with its record as a value.
    pub fn parsed(&self) -> serde_json::Result<Rejection> {
        let record = serde_json::from_str(self.record.get())?;
        Ok(Rejection {
            id: self.id.clone(),
            stage: self.stage,
            reason: self.reason,
            detail: self.detail.clone(),
            record,
            tokens: [0, 0],
        })
    }

    /// See [`Rejection::is_of_collector`].
    pub fn is_of_collector(&self) -> bool {
        if self.stage != StageName::Collect {
            return false;
        }

        // Searching the text first saves parsing nearly all records.
        let may_be_derived = self.record.get().contains(r#""lineage":"#);
        let is_derived = may_be_derived && self.parsed().is_ok_and(|rejection| !rejection.is_of_collector());
        !is_derived
    }
}

impl Rejection {
    /// In `detail`, this text precedes the command-line flag with which the item would not have been rejected for this
    /// reason.
    pub const FLAG_HINT: &str = "; allowed with ";
    /// In `detail`, this text precedes the name of the benchmark that has the function.
    pub const BENCHMARK: &str = " in the benchmark ";

    /// The flag with which the item would not have been rejected for this reason, if `detail` names one.
    pub fn flag(&self) -> Option<&str> {
        self.detail.rsplit_once(Self::FLAG_HINT).map(|(_, flag)| flag)
    }

    /// Whether this rejection was made by the collector, so that collecting again would repeat it at no cost. A derived
    /// function may fail the same checks, but does not count, because a model was paid to write it.
    pub fn is_of_collector(&self) -> bool {
        self.stage == StageName::Collect && self.record.get("lineage").is_none()
    }

    /// The name of the function, if the item is one.
    pub fn function_name(&self) -> Option<&str> {
        Self::function_name_in(&self.record, &self.detail)
    }

    /// Like [`Self::function_name`], for the two fields of a rejection.
    pub fn function_name_in<'a>(record: &'a Value, detail: &'a str) -> Option<&'a str> {
        if let Some(name) = record["name"].as_str().or(record["function_name"].as_str()) {
            return Some(name);
        }

        // The record of `collect` is a raw row. The name is only in the detail, which reads: location: `name`: problem
        let (_location, after_location) = detail.split_once(": `")?;
        let (name, _problem) = after_location.split_once("`: ")?;
        Some(name)
    }

    /// The code in the record, which is a function, a raw row, or just the text of a line.
    pub(crate) fn code(&self) -> Option<&str> {
        [&self.record["code"], &self.record["content"], &self.record].into_iter().find_map(Value::as_str)
    }

    /// The code of the item, or its whole record if that contains no code.
    pub fn source(&self) -> String {
        match self.code() {
            Some(code) => code.to_owned(),
            None if self.record.is_null() => String::new(),
            None => self.record.to_string(),
        }
    }

    /// Rejects the function that `record` is about.
    pub fn of(record: &impl Record, reason: Reason, detail: impl Into<String>) -> Self {
        // The field `is_mendable`, which allows a reviewing model to fix a bug, is meant only for the workers, and must
        // not be stored in a rejection.
        let function = crate::Function { is_mendable: false, ..record.function().clone() };
        Self::new(&function.id, reason, detail, &function)
    }

    /// Rejects any kind of record, under the given id.
    pub fn new(id: impl Into<String>, reason: Reason, detail: impl Into<String>, record: &impl Serialize) -> Self {
        // Records are plain data with string keys, so converting them to a JSON value cannot fail.
        let record = serde_json::to_value(record).unwrap_or(Value::Null);
        Self { id: id.into(), stage: reason.stage(), reason, detail: detail.into(), record, tokens: [0, 0] }
    }

    /// Notes what the requests for the function have cost.
    pub fn with_tokens_of(self, generation: &Generation) -> Self {
        Self { tokens: [generation.prompt_tokens, generation.completion_tokens], ..self }
    }
}

/// Counts the flags that would have allowed rejected items, so that a report can recommend them.
#[derive(Debug, Default)]
pub struct FlagCounts {
    by_flag: BTreeMap<String, u64>,
}

impl FlagCounts {
    /// At most this many flags are recommended.
    const MAX_FLAGS: usize = 5;

    /// Counts the flag of this rejection, if it names one.
    pub fn add(&mut self, rejection: &Rejection) {
        if let Some(flag) = rejection.flag() {
            *self.by_flag.entry(flag.to_owned()).or_default() += 1;
        }
    }

    /// The flags that would help most, each with the number of rejections that mention that flag.
    pub fn largest(self) -> Vec<(String, u64)> {
        let mut flags: Vec<_> = self.by_flag.into_iter().collect();
        flags.sort_by_key(|(_, count)| Reverse(*count));
        flags.truncate(Self::MAX_FLAGS);
        flags
    }
}
