//! What a process says about its settings, and how it finds out that they are not those of its run.
//!
//! - The input and the number of parts are those that most parts have. A tie goes to the sink or `submit` that came first.
//! - The settings of a worker are those of the first one whose result has reached a sink. Until then, they are those of
//!   the worker that came first. Only workers of the same version are compared, so that an upgrade may change defaults.

use std::{cmp::Reverse, collections::BTreeSet, fmt};

use records::message::{RunId, RunOpen};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Settings by name.
pub type Settings = Map<String, Value>;

/// These may differ between the parts of a run.
const FREE_IN_PARTS: [&str; 8] =
    ["part", "parts", "version", "schema", "wording", "wording_file", "wording_text", "commits"];
/// A longer value is replaced by its hash, because each result carries the settings of its workers.
const MAX_VALUE_BYTES: usize = 200;

/// The settings of a worker that change its results.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkerSettings {
    /// `worker-llm` or `worker-exec`.
    pub program: String,
    /// Its version.
    pub version: String,
    /// The settings.
    pub settings: Settings,
}

impl WorkerSettings {
    /// Those of this program.
    pub fn new(program: &str, parts: impl IntoIterator<Item = Value>) -> Self {
        let short = |(name, value): (String, Value)| match value.to_string() {
            text if text.len() > MAX_VALUE_BYTES => {
                (name, format!("hash {}", &blake3::hash(text.as_bytes()).to_hex()[..16]).into())
            }
            _ => (name, value),
        };
        let tables =
            parts.into_iter().filter_map(|part| if let Value::Object(table) = part { Some(table) } else { None });
        Self {
            program: program.to_owned(),
            version: runtime::format::VERSION.to_owned(),
            settings: tables.flatten().map(short).collect(),
        }
    }
}

/// What a process says about its settings.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Statement {
    /// `submit`, `sink`, or the name of a worker.
    pub program: String,
    /// Its version.
    pub version: String,
    /// The name of the machine or container.
    pub host: String,
    /// The number of the process there.
    pub pid: u32,
    /// When it first said so, in milliseconds since 1970.
    pub since_unix_ms: u64,
    /// The value of `--parts`.
    pub parts: u32,
    /// The part of a `submit` or a sink.
    pub part: u32,
    /// The settings of a worker or a sink.
    pub settings: Settings,
    /// The run of a `submit`, or of a sink that has opened one.
    pub run: Option<RunOpen>,
    /// For a sink: the workers whose results it has, in the order of their first ones.
    pub workers: Vec<WorkerSettings>,
    /// Whether the sink has finished its run.
    pub is_finished: bool,
    /// Where the process differs from its run.
    pub differences: Vec<Difference>,
    /// Whether it does no work because of that.
    pub refuses: bool,
    /// Whether it is a `submit` that may still be refused. No process is compared with it.
    pub is_starting: bool,
}

/// A setting in which a process differs from its run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// Its name.
    pub setting: String,
    /// The value of the process, as JSON.
    pub own: String,
    /// The value of the run.
    pub expected: String,
    /// Who has that value.
    pub source: String,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { setting, own, expected, source } = self;
        match setting.as_str() {
            "parts" => write!(f, "it needs --parts {expected}, as {source} has, not {own}"),
            "inputs" => write!(f, "its input is {own}, but that of {source} is {expected}"),
            _ => write!(f, "{setting} is {own}, but {expected} in {source}"),
        }
    }
}

impl Statement {
    /// Whether it is no `submit` and no sink.
    pub fn is_worker(&self) -> bool {
        self.program.starts_with("worker")
    }

    /// Names the process.
    pub fn name(&self) -> String {
        let part = if self.parts > 1 && !self.is_worker() { format!(" of part {}", self.part) } else { String::new() };
        let place = if self.pid > 0 { format!(" (process {} on {})", self.pid, self.host) } else { String::new() };
        format!("{}{part}{place}", self.program)
    }

    /// A sentence about its differences, if it has any.
    pub fn problem(&self) -> Option<String> {
        let differences: Vec<String> = self.differences.iter().map(ToString::to_string).collect();
        let consequence = if self.refuses { ", so it does no work" } else { "" };
        let advice =
            if self.refuses { ". If the run is wrong, see \"Mistakes in the settings\" in docs/legacy.md" } else { "" };
        (!differences.is_empty()).then(|| {
            format!("{} has other settings than the run{consequence}: {}{advice}", self.name(), differences.join("; "))
        })
    }

    fn identity(&self) -> Option<&Settings> {
        self.run.as_ref()?.identity.as_object()
    }

    /// The settings that the run has for this worker, if one of the sinks knows them.
    pub(crate) fn settings_in<'a>(&self, sinks: impl IntoIterator<Item = &'a Self>) -> Option<&'a Settings> {
        let mut sinks: Vec<&Self> =
            sinks.into_iter().filter(|sink| sink.parts == self.parts && !sink.is_finished).collect();
        sinks.sort_by_key(|sink| sink.part);
        let mut workers = sinks.into_iter().flat_map(|sink| &sink.workers);
        workers.find(|it| self.is_like(&it.program, &it.version, &it.settings)).map(|it| &it.settings)
    }

    /// Whether another worker should have the same settings. One that serves another role has another model.
    fn is_like(&self, program: &str, version: &str, settings: &Settings) -> bool {
        self.program == program && self.version == version && self.settings.get("role") == settings.get("role")
    }

    /// An earlier worker of the same kind that does not differ from the run itself.
    pub(crate) fn earlier_peer<'a>(&self, others: &'a [Self]) -> Option<&'a Self> {
        let is_peer = |it: &&Self| it.parts == self.parts && self.is_like(&it.program, &it.version, &it.settings);
        let peers = others.iter().filter(is_peer).filter(|it| it.differences.is_empty());
        peers.min_by_key(|it| it.age()).filter(|peer| peer.age() < self.age())
    }

    fn age(&self) -> (u64, &str, u32) {
        (self.since_unix_ms, &self.host, self.pid)
    }

    /// Whether this `submit` must wait for one that began to start before it, with other settings.
    pub(crate) fn waits_for(&self, other: &Self) -> bool {
        let accepted = [Self { is_starting: false, ..other.clone() }];
        self.is_starting && other.is_starting && other.age() < self.age() && !self.compare(&accepted, &[]).is_empty()
    }

    /// Compares with the `others` that have spoken lately. `sinks` has the last statement of each sink, however old.
    pub fn compare(&self, others: &[Self], sinks: &[Self]) -> Vec<Difference> {
        let others = &Vec::from_iter(others.iter().filter(|other| !other.is_starting).cloned());
        let finished: Vec<&RunId> =
            others.iter().filter(|it| it.is_finished).flat_map(|it| &it.run).map(|run| &run.run_id).collect();
        // A statement outlives its process by some seconds.
        let is_replaced = |it: &Self| {
            let has_its_place =
                |other: &Self| (&other.program, other.parts, other.part) == (&it.program, it.parts, it.part);
            it.pid > 0 && others.iter().any(|other| has_its_place(other) && !other.refuses && other.age() > it.age())
        };
        let is_witness = |it: &&Self| {
            it.run.as_ref().is_some_and(|run| !finished.contains(&&run.run_id)) && !it.refuses && !is_replaced(it)
        };
        let witnesses: Vec<&Self> = others.iter().filter(is_witness).chain(self.run.as_ref().map(|_| self)).collect();
        let first = most_common(&witnesses, Self::identity);
        if let Some(first) = first.filter(|first| first.parts != self.parts) {
            let (own, expected) = (self.parts.to_string(), first.parts.to_string());
            return vec![Difference { setting: "parts".into(), own, expected, source: first.name() }];
        }
        if self.is_worker() {
            return match (self.settings_in(sinks), self.earlier_peer(others)) {
                (Some(expected), _) => differences(&self.settings, expected, "the first results of the run"),
                (None, Some(peer)) => differences(&self.settings, &peer.settings, &peer.name()),
                (None, None) => Vec::new(),
            };
        }
        let mut found = Vec::new();
        if let Some((first, own)) = first.filter(|first| first.part != self.part).zip(self.identity()) {
            let [mut own, mut expected] = [own, first.identity().unwrap_or(own)].map(Settings::clone);
            for identity in [&mut own, &mut expected] {
                identity.entry(runtime::format::ITEM_RULES).or_insert(1.into());
            }
            found.extend(differences(&own, &expected, &first.name()));
        }
        let sinks: Vec<&Self> =
            witnesses.into_iter().filter(|it| it.program == "sink" && it.parts == self.parts).collect();
        if let Some(first) = most_common(&sinks, |sink| Some(&sink.settings)).filter(|first| first.part != self.part) {
            found.extend(differences(&self.settings, &first.settings, &first.name()));
        }
        found
    }
}

/// The process that most parts agree with.
fn most_common<'a>(
    processes: &[&'a Statement],
    settings_of: fn(&Statement) -> Option<&Settings>,
) -> Option<&'a Statement> {
    let agreeing = |process: &Statement| {
        let agrees = |other: &&&Statement| {
            let both = settings_of(process).zip(settings_of(other));
            other.parts == process.parts && both.is_some_and(|(own, other)| differences(own, other, "").is_empty())
        };
        processes.iter().filter(agrees).map(|other| other.part).collect::<BTreeSet<_>>().len()
    };
    processes.iter().copied().min_by_key(|process| {
        (Reverse(agreeing(process)), process.is_starting, process.program != "sink", process.age())
    })
}

/// Compares the settings that both have. Another version may have more or fewer.
pub fn differences(own: &Settings, expected: &Settings, source: &str) -> Vec<Difference> {
    // Files are described by their number and their hash.
    let text = |value: &Value| match (&value["arguments"], value["hash"].as_str()) {
        (arguments @ Value::Array(_), Some(hash)) => {
            format!("{arguments} ({} files, {} bytes, hash {hash:.8})", value["files"], value["bytes"])
        }
        _ => value.to_string(),
    };
    let difference = |(name, own): (&String, &Value)| {
        let expected =
            expected.get(name).filter(|expected| *expected != own && !FREE_IN_PARTS.contains(&name.as_str()))?;
        Some(Difference { setting: name.clone(), own: text(own), expected: text(expected), source: source.to_owned() })
    };
    own.iter().filter_map(difference).collect()
}

#[cfg(test)]
mod tests {
    use records::message::{RunId, RunOpen};
    use serde_json::json;

    use super::{Statement, WorkerSettings};

    fn part(program: &str, part: u32, seed: u64) -> Statement {
        let run = RunOpen {
            run_id: RunId(part.to_string()),
            seed,
            shard_size: 1,
            identity: json!({"seed": seed, "part": part}),
        };
        Statement {
            program: program.into(),
            parts: 3,
            part,
            since_unix_ms: part.into(),
            run: Some(run),
            ..Statement::default()
        }
    }

    fn worker(since_unix_ms: u64, version: &str, mutants: u32) -> Statement {
        let settings = WorkerSettings::new("", [json!({"mutants": mutants})]).settings;
        Statement {
            program: "worker-exec".into(),
            version: version.into(),
            parts: 3,
            since_unix_ms,
            settings,
            ..Statement::default()
        }
    }

    fn named(own: &Statement, others: &[Statement]) -> Vec<String> {
        own.compare(others, others).into_iter().map(|it| it.setting).collect()
    }

    #[test]
    fn the_part_that_differs_from_most_is_wrong() {
        let [first, second, third] = [part("sink", 0, 9), part("sink", 1, 0), part("submit", 2, 0)];
        assert_eq!(named(&second, std::slice::from_ref(&first)), ["seed"]);
        assert_eq!(named(&first, &[second.clone(), third.clone()]), ["seed"]);
        assert!(named(&second, &[first.clone(), third]).is_empty());
        assert_eq!(named(&Statement { parts: 1, ..worker(0, "1", 0) }, std::slice::from_ref(&first)), ["parts"]);
        let ended = [part("submit", 0, 9), Statement { is_finished: true, ..first }];
        assert!(named(&second, &ended).is_empty(), "the name is free again");
    }

    #[test]
    fn nobody_believes_a_submit_that_may_still_be_refused() {
        let wrong = Statement { parts: 1, is_starting: true, ..part("submit", 0, 9) };
        let sink = Statement { run: None, ..part("sink", 1, 0) };
        let submit = Statement { is_starting: true, ..part("submit", 2, 0) };
        for right in [&sink, &submit, &worker(5, "1", 0)] {
            assert!(named(right, std::slice::from_ref(&wrong)).is_empty());
        }
        assert!(submit.waits_for(&wrong) && !wrong.waits_for(&submit) && !sink.waits_for(&wrong));
        assert!(!submit.waits_for(&Statement { refuses: true, ..wrong }));
    }

    #[test]
    fn a_corrected_submit_replaces_the_wrong_one() {
        let wrong = Statement { pid: 1, ..part("submit", 0, 9) };
        let corrected = Statement { pid: 2, since_unix_ms: 1, ..part("submit", 0, 0) };
        assert!(named(&part("submit", 2, 0), &[wrong.clone(), corrected.clone()]).is_empty());
        assert_eq!(named(&part("submit", 2, 0), &[wrong, Statement { refuses: true, ..corrected }]), ["seed"]);
    }

    #[test]
    fn results_count_more_than_age_and_versions_are_not_compared() {
        let (early, late) = (worker(1, "1", 0), worker(2, "1", 100));
        assert_eq!(
            (named(&late, std::slice::from_ref(&early)).len(), named(&early, std::slice::from_ref(&late)).len()),
            (1, 0)
        );
        let workers = vec![WorkerSettings {
            program: late.program.clone(),
            version: "1".into(),
            settings: late.settings.clone(),
        }];
        let others = [early.clone(), Statement { workers, ..part("sink", 0, 0) }];
        assert_eq!((named(&late, &others).len(), named(&early, &others[1..]).len()), (0, 1));
        assert!(named(&worker(3, "2", 7), &others).is_empty());
    }
}
