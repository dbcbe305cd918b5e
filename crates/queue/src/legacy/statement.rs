//! By comparing statements, a process of the old fleet finds out whether its settings are those of its run. The
//! settings of the run are found as follows:
//!
//! - The input and the number of parts are those that most parts have. In a tie, a sink wins over a `submit`, and then
//!   the process that came first.
//! - The settings for workers are those of the first worker whose result has reached a sink. Until there is such a
//!   result, they are those of the worker that came first. Only workers of the same version are compared, so that an
//!   upgrade may change defaults.

use std::{cmp::Reverse, collections::BTreeSet, fmt};

use records::message::{RunId, RunOpen};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Settings by name.
pub type Settings = Map<String, Value>;

/// These settings are never compared, because they may differ between the parts of a run.
const UNCOMPARED_SETTINGS: [&str; 8] =
    ["part", "parts", "version", "schema", "wording", "wording_file", "wording_text", "commits"];

/// A longer value of a worker's setting is replaced by its hash, because each result carries the settings of its
/// workers.
const MAX_VALUE_BYTES: usize = 200;

/// The settings of a worker that change its results.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkerSettings {
    /// `worker-llm` or `worker-exec`.
    pub program: String,
    /// The version of the program.
    pub version: String,
    /// The settings.
    pub settings: Settings,
}

impl WorkerSettings {
    /// Collects the settings of this program from several JSON objects.
    pub fn new(program: &str, groups: impl IntoIterator<Item = Value>) -> Self {
        let mut settings = Settings::new();
        for group in groups {
            let Value::Object(group) = group else { continue };
            for (name, value) in group {
                settings.insert(name, hash_if_long(value));
            }
        }

        Self { program: program.to_owned(), version: runtime::format::VERSION.to_owned(), settings }
    }
}

fn hash_if_long(value: Value) -> Value {
    let json = value.to_string();
    if json.len() <= MAX_VALUE_BYTES {
        return value;
    }

    let hash = blake3::hash(json.as_bytes()).to_hex();
    format!("hash {}", &hash[..16]).into()
}

/// What a process says about its settings.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Statement {
    /// `submit`, `sink`, or the name of a worker.
    pub program: String,
    /// The version of the program.
    pub version: String,
    /// The name of the machine or container.
    pub host: String,
    /// The id of the process on that host. It is 0 if the statement stands for a claim or a finished part.
    pub pid: u32,
    /// When the process made its first statement, in milliseconds since 1970.
    pub since_unix_ms: u64,
    /// The value of `--parts`.
    pub parts: u32,
    /// The part of a `submit` or a sink.
    pub part: u32,
    /// The settings of a worker or a sink.
    pub settings: Settings,
    /// The run of a `submit`, or of a sink that has opened one.
    pub run: Option<RunOpen>,
    /// For a sink: the workers whose results it has, in the order in which their first results came.
    pub workers: Vec<WorkerSettings>,
    /// Whether the sink has finished its run.
    pub is_finished: bool,
    /// The settings in which the process differs from its run.
    pub differences: Vec<Difference>,
    /// Whether the process does no work while it has differences. In a published statement, this is set only if it has
    /// some.
    pub refuses: bool,
    /// Whether the process is a `submit` that may still be refused. No process is compared with such a statement.
    pub is_starting: bool,
}

/// A setting in which a process differs from its run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// The name of the setting.
    pub setting: String,
    /// The value of the process, as JSON.
    pub own: String,
    /// The value of the run, as JSON.
    pub expected: String,
    /// A description of where the expected value comes from: a process, or the first results of the run.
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
    /// Whether the process is a worker, and not a `submit` or a sink.
    pub fn is_worker(&self) -> bool {
        self.program.starts_with("worker")
    }

    pub(super) fn is_sink(&self) -> bool {
        self.program == "sink"
    }

    /// Names the process for the user, such as `sink of part 2 (process 17 on host-a)`.
    pub fn name(&self) -> String {
        let part = if self.parts > 1 && !self.is_worker() { format!(" of part {}", self.part) } else { String::new() };
        let place = if self.pid > 0 { format!(" (process {} on {})", self.pid, self.host) } else { String::new() };
        format!("{}{part}{place}", self.program)
    }

    /// Returns a sentence about the differences of the process, if it has any.
    pub fn problem(&self) -> Option<String> {
        if self.differences.is_empty() {
            return None;
        }

        let differences: Vec<String> = self.differences.iter().map(ToString::to_string).collect();
        let consequence = if self.refuses { ", so it does no work" } else { "" };
        let advice =
            if self.refuses { ". If the run is wrong, see \"Mistakes in the settings\" in docs/legacy.md" } else { "" };
        Some(format!(
            "{} has other settings than the run{consequence}: {}{advice}",
            self.name(),
            differences.join("; ")
        ))
    }

    /// Returns the settings in which this process differs from its run.
    ///
    /// `others` are the statements that other processes have made lately. `sinks` has the last statement of each sink,
    /// however old it is.
    pub fn compare(&self, others: &[Self], sinks: &[Self]) -> Vec<Difference> {
        let others: Vec<Self> = others.iter().filter(|other| !other.is_starting).cloned().collect();
        let voters = self.voters(&others);
        let majority = most_agreed_with(&voters, Self::identity);

        if let Some(majority) = majority
            && majority.parts != self.parts
        {
            return vec![Difference {
                setting: "parts".into(),
                own: self.parts.to_string(),
                expected: majority.parts.to_string(),
                source: majority.name(),
            }];
        }
        if self.is_worker() {
            return self.differences_of_worker(&others, sinks);
        }

        let mut found = majority.map(|majority| self.differences_of_identity(majority)).unwrap_or_default();
        found.extend(self.differences_from_other_sinks(&voters));
        found
    }

    /// Returns the processes that have a say in what the run's settings are. These are the `submit`s and sinks of
    /// unfinished runs that neither refuse to work nor were replaced. This process always has a say if it has a run.
    fn voters<'a>(&'a self, others: &'a [Self]) -> Vec<&'a Self> {
        let finished_sinks = others.iter().filter(|other| other.is_finished);
        let finished_runs: Vec<&RunId> = finished_sinks.flat_map(|sink| &sink.run).map(|run| &run.run_id).collect();

        let mut voters = Vec::new();
        for other in others {
            let has_unfinished_run = other.run.as_ref().is_some_and(|run| !finished_runs.contains(&&run.run_id));
            if has_unfinished_run && !other.refuses && !other.is_replaced_by_one_of(others) {
                voters.push(other);
            }
        }
        if self.run.is_some() {
            voters.push(self);
        }
        voters
    }

    /// Whether a later process does the job of this one. A statement outlives its process by some seconds, so the
    /// statements of both may be there.
    fn is_replaced_by_one_of(&self, others: &[Self]) -> bool {
        // A statement without a process id stands for a claim or a finished part, and is never replaced.
        let is_of_process = self.pid > 0;
        let is_successor = |other: &Self| {
            let has_same_job = other.program == self.program && other.parts == self.parts && other.part == self.part;
            has_same_job && !other.refuses && self.started_before(other)
        };

        is_of_process && others.iter().any(is_successor)
    }

    /// Compares a worker with the first results of the run, or else with the earliest worker of its kind.
    fn differences_of_worker(&self, others: &[Self], sinks: &[Self]) -> Vec<Difference> {
        if let Some(expected) = self.settings_known_to(sinks) {
            differences(&self.settings, expected, "the first results of the run")
        } else if let Some(peer) = self.earlier_peer(others) {
            differences(&self.settings, &peer.settings, &peer.name())
        } else {
            Vec::new()
        }
    }

    /// Compares the identity of this part's run with that of the `majority`, if the majority is another part.
    fn differences_of_identity(&self, majority: &Self) -> Vec<Difference> {
        if majority.part == self.part {
            return Vec::new();
        }
        let Some(identity) = self.identity() else { return Vec::new() };

        let expected_identity = majority.identity().unwrap_or(identity);
        differences(&with_item_rules(identity), &with_item_rules(expected_identity), &majority.name())
    }

    /// Compares the settings of this process with those that most sinks have. There is no difference if the sink that
    /// wins the vote belongs to this process's own part.
    fn differences_from_other_sinks(&self, voters: &[&Self]) -> Vec<Difference> {
        let sinks: Vec<&Self> =
            voters.iter().copied().filter(|voter| voter.is_sink() && voter.parts == self.parts).collect();

        match most_agreed_with(&sinks, |sink| Some(&sink.settings)) {
            Some(majority) if majority.part != self.part => {
                differences(&self.settings, &majority.settings, &majority.name())
            }
            _ => Vec::new(),
        }
    }

    /// Returns the identity of the process's run.
    fn identity(&self) -> Option<&Settings> {
        self.run.as_ref()?.identity.as_object()
    }

    /// Returns the settings that this worker should have, if one of the sinks has results from a worker of its kind.
    pub(crate) fn settings_known_to<'a>(&self, sinks: impl IntoIterator<Item = &'a Self>) -> Option<&'a Settings> {
        let mut unfinished_sinks: Vec<&Self> =
            sinks.into_iter().filter(|sink| sink.parts == self.parts && !sink.is_finished).collect();
        unfinished_sinks.sort_by_key(|sink| sink.part);

        let mut known_workers = unfinished_sinks.into_iter().flat_map(|sink| &sink.workers);
        let first_of_kind =
            known_workers.find(|worker| self.is_same_kind(&worker.program, &worker.version, &worker.settings))?;
        Some(&first_of_kind.settings)
    }

    /// Whether another worker should have the same settings as this one. A worker with another role has another model,
    /// so its settings may differ.
    fn is_same_kind(&self, program: &str, version: &str, settings: &Settings) -> bool {
        self.program == program && self.version == version && self.settings.get("role") == settings.get("role")
    }

    /// Returns the earliest worker of the same kind that agrees with the run, if it started before this worker.
    pub(crate) fn earlier_peer<'a>(&self, others: &'a [Self]) -> Option<&'a Self> {
        let earliest_peer = others
            .iter()
            .filter(|other| {
                other.parts == self.parts && self.is_same_kind(&other.program, &other.version, &other.settings)
            })
            .filter(|peer| peer.differences.is_empty())
            .min_by_key(|peer| peer.start_order())?;

        if earliest_peer.started_before(self) { Some(earliest_peer) } else { None }
    }

    /// Whether this `submit` must wait until `other` is accepted or refused. It must if both are starting, `other` came
    /// first, and accepting `other` would make the settings of this process wrong.
    pub(crate) fn waits_for(&self, other: &Self) -> bool {
        let are_both_starting = self.is_starting && other.is_starting;
        if !are_both_starting || !other.started_before(self) {
            return false;
        }

        let other_if_accepted = Self { is_starting: false, ..other.clone() };
        !self.compare(&[other_if_accepted], &[]).is_empty()
    }

    fn started_before(&self, other: &Self) -> bool {
        self.start_order() < other.start_order()
    }

    /// A key that sorts processes by their start. The host and the process id break ties.
    fn start_order(&self) -> (u64, &str, u32) {
        (self.since_unix_ms, &self.host, self.pid)
    }
}

/// Returns a copy of `identity` that always has an entry for the version of the rules that choose the run's items. Runs
/// of release 0.6.0 and older lack that entry, and get version 1.
fn with_item_rules(identity: &Settings) -> Settings {
    let mut identity = identity.clone();
    identity.entry(runtime::format::ITEM_RULES).or_insert(1.into());
    identity
}

/// Returns the settings of a statement that a vote is about.
type SettingsOf = fn(&Statement) -> Option<&Settings>;

/// Returns the voter whose settings most parts agree with.
fn most_agreed_with<'a>(voters: &[&'a Statement], settings_of: SettingsOf) -> Option<&'a Statement> {
    voters.iter().copied().min_by_key(|voter| {
        let votes = count_agreeing_parts(voter, voters, settings_of);
        // In a tie, an accepted process wins over one that is starting, then a sink over a `submit`, then the earlier
        // one.
        (Reverse(votes), voter.is_starting, !voter.is_sink(), voter.start_order())
    })
}

/// Counts the parts in which at least one of the `voters` has the same settings as `candidate`.
fn count_agreeing_parts(candidate: &Statement, voters: &[&Statement], settings_of: SettingsOf) -> usize {
    let Some(candidate_settings) = settings_of(candidate) else { return 0 };

    let mut agreeing_parts = BTreeSet::new();
    for voter in voters {
        let Some(voter_settings) = settings_of(voter) else { continue };
        if voter.parts == candidate.parts && differences(candidate_settings, voter_settings, "").is_empty() {
            agreeing_parts.insert(voter.part);
        }
    }
    agreeing_parts.len()
}

/// Returns the settings in which `actual` differs from `expected`. `source` names who has the expected ones. Only
/// settings that both sides have are compared, because another version may have more or fewer.
pub fn differences(actual: &Settings, expected: &Settings, source: &str) -> Vec<Difference> {
    let mut found = Vec::new();
    for (name, actual_value) in actual {
        let Some(expected_value) = expected.get(name) else { continue };

        if actual_value != expected_value && !UNCOMPARED_SETTINGS.contains(&name.as_str()) {
            found.push(Difference {
                setting: name.clone(),
                own: describe(actual_value),
                expected: describe(expected_value),
                source: source.to_owned(),
            });
        }
    }
    found
}

/// Returns the value of a setting as JSON. A value that stands for input files is described by their number, size and
/// hash.
fn describe(value: &Value) -> String {
    let arguments = &value["arguments"];
    if arguments.is_array()
        && let Some(hash) = value["hash"].as_str()
    {
        return format!("{arguments} ({} files, {} bytes, hash {hash:.8})", value["files"], value["bytes"]);
    }
    value.to_string()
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
        own.compare(others, others).into_iter().map(|difference| difference.setting).collect()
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
