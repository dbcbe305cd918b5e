use std::{cmp::Reverse, collections::BTreeMap};

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};

use super::Record;
use crate::reason::{Reason, StageName};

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
}

/// A [`Rejection`] whose record stays text. It is much quicker to copy.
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
    pub fn new(Rejection { id, stage, reason, detail, record }: Rejection) -> serde_json::Result<Self> {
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
        })
    }

    /// See [`Rejection::is_of_collector`].
    pub fn is_of_collector(&self) -> bool {
        let is_derived = || self.parsed().is_ok_and(|rejection| !rejection.is_of_collector());
        self.stage == StageName::Collect && !(self.record.get().contains(r#""lineage":"#) && is_derived())
    }
}

/// Names the benchmarks of `--decontaminate`. A path keeps only as many of its folders as tell it from the others.
pub fn benchmark_names(arguments: &[PathBuf]) -> Vec<String> {
    let name_of = |argument: &PathBuf| {
        let mut ends = argument.ancestors().skip(1).filter_map(|folder| argument.strip_prefix(folder).ok());
        let is_url = argument.to_string_lossy().contains("://");
        let end = ends.find(|end| !is_url && arguments.iter().all(|other| other == argument || !other.ends_with(end)));
        end.unwrap_or(argument).display().to_string()
    };
    arguments.iter().map(name_of).collect()
}

impl Rejection {
    /// Stands in `detail` before the flag with which the item would not have been rejected for this reason.
    pub const FLAG_HINT: &str = "; allowed with ";
    /// Stands in `detail` before the name of the benchmark that has the function.
    pub const BENCHMARK: &str = " in the benchmark ";

    /// The flag with which the item would not have been rejected for this reason, if `detail` names one.
    pub fn flag(&self) -> Option<&str> {
        self.detail.rsplit_once(Self::FLAG_HINT).map(|(_, flag)| flag)
    }

    /// Whether collecting again gives it again, at no cost. A derived function may fail the same checks, but was paid for.
    pub fn is_of_collector(&self) -> bool {
        self.stage == StageName::Collect && self.record.get("lineage").is_none()
    }

    /// The name of the function, if the item is one.
    pub fn function_name(&self) -> Option<&str> {
        Self::function_name_in(&self.record, &self.detail)
    }

    /// The name of the function in these fields of a rejection. `collect` has it only in the detail.
    pub fn function_name_in<'a>(record: &'a Value, detail: &'a str) -> Option<&'a str> {
        let in_detail = || Some(detail.split_once(": `")?.1.split_once("`: ")?.0);
        record["name"].as_str().or(record["function_name"].as_str()).or_else(in_detail)
    }

    /// The code in the record.
    pub(crate) fn code(&self) -> Option<&str> {
        [&self.record["code"], &self.record["content"], &self.record].into_iter().find_map(Value::as_str)
    }

    /// The code of the item, or its whole record if that contains no code.
    pub fn source(&self) -> String {
        let record = &self.record;
        self.code().map_or_else(|| if record.is_null() { String::new() } else { record.to_string() }, str::to_owned)
    }

    /// Rejects the function that `record` is about.
    pub fn of(record: &impl Record, reason: Reason, detail: impl Into<String>) -> Self {
        let function = crate::Function { is_mendable: false, ..record.function().clone() };
        Self::new(&function.id, reason, detail, &function)
    }

    /// Rejects any kind of record, under the given id.
    pub fn new(id: impl Into<String>, reason: Reason, detail: impl Into<String>, record: &impl Serialize) -> Self {
        // Records are plain data with string keys, so converting them to a JSON value cannot fail.
        let record = serde_json::to_value(record).unwrap_or(Value::Null);
        Self { id: id.into(), stage: reason.stage(), reason, detail: detail.into(), record }
    }
}

/// Counts the flags that rejections name.
#[derive(Debug, Default)]
pub struct FlagCounts(BTreeMap<String, u64>);

impl FlagCounts {
    /// At most this many flags are recommended.
    const MAX_FLAGS: usize = 5;

    /// Counts the flag of this rejection, if it names one.
    pub fn add(&mut self, rejection: &Rejection) {
        if let Some(flag) = rejection.flag() {
            *self.0.entry(flag.to_owned()).or_default() += 1;
        }
    }

    /// The flags that would help most, each with the number of rejections that name it.
    pub fn largest(self) -> Vec<(String, u64)> {
        let mut flags: Vec<_> = self.0.into_iter().collect();
        flags.sort_by_key(|(_, count)| Reverse(*count));
        flags.truncate(Self::MAX_FLAGS);
        flags
    }
}
