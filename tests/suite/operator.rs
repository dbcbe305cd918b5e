//! Somebody who starts the commands of a run, and does what their refusals say. `histories` drives it.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    time::Duration,
};

use serde_json::{Value, json};

use crate::{
    broker::Broker,
    process::{Running, program},
    review::Scene,
};

const SANDBOX: &str = "--slots 1";
const CHECKS: &str = "--mutants 0 --stability false";
const MAX_ROUNDS: usize = 15;
const DEADLINE: Duration = Duration::from_secs(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    Whole,
    Uploaded,
    Parts,
    SharedIndex,
}

/// The folders that a command names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Output,
    Work,
    Index,
    Batches,
}

/// How a command has failed: what it has said, or `None` if it was killed.
pub type Failed = Option<String>;

#[derive(Clone)]
pub struct Operator<'a> {
    pub scene: &'a Scene,
    pub kind: Kind,
    pub has_batches: bool,
    /// The URL of a broker with standing workers, if `run` uses them.
    pub standing: Option<String>,
    pub corpus: &'static str,
    pub settings: String,
    /// The name of each [`Place`].
    pub names: [String; 4],
}

struct Process {
    running: Running,
    log: Log,
}

/// It is printed if the test fails.
struct Log(tempfile::NamedTempFile);

impl Drop for Log {
    fn drop(&mut self) {
        if std::thread::panicking() {
            runtime::print_note!("{}", fs::read_to_string(&self.0).unwrap_or_default());
        }
    }
}

impl Process {
    /// Returns the exit code if that is 0 or 4.
    fn finish(mut self) -> Result<i32, Failed> {
        let code = self.running.wait(DEADLINE).ok_or(None)?;
        let log = fs::read_to_string(&self.log.0).expect("a log");
        match code {
            0 | 4 => Ok(code),
            2 | 3 => Err(log.lines().rfind(|line| line.starts_with("error:")).map(str::to_owned)),
            _ => panic!("exit code {code}: {log}"),
        }
    }
}

impl<'a> Operator<'a> {
    pub fn new(scene: &'a Scene, kind: Kind, has_batches: bool, settings: &str) -> Self {
        let names = ["out", ".case2code-sink", "index", "batches"].map(str::to_owned);
        Self { scene, kind, has_batches, standing: None, corpus: "corpus", settings: settings.into(), names }
    }

    pub fn path(&self, place: Place) -> PathBuf {
        self.scene.path().join(&self.names[place as usize])
    }

    pub fn parts(&self) -> usize {
        if matches!(self.kind, Kind::Parts | Kind::SharedIndex) { 2 } else { 1 }
    }

    fn spawn(&self, name: &str, line: &str, failpoint: &str) -> Process {
        let mut command = program(name);
        let log = tempfile::NamedTempFile::new().expect("a file");
        let file = File::create(&log).expect("a file");
        command.args(line.split_whitespace()).current_dir(self.scene.path()).env("CASE2CODE_FAILPOINT", failpoint);
        command.stdout(file.try_clone().expect("a file")).stderr(file);
        Process { running: Running(command.spawn().expect("it starts")), log: Log(log) }
    }

    fn model(&self) -> String {
        let batches = &self.names[Place::Batches as usize];
        let source = match self.has_batches {
            true => format!("--batch-dir {batches} --no-wait"),
            false => format!("--llm-url {}", self.scene.url),
        };
        format!("--model any {source}")
    }

    fn line(&self, part: usize) -> String {
        let [out, work, index, ..] = &self.names;
        let places = match self.kind {
            Kind::Whole => format!("--out {out}"),
            Kind::Uploaded => format!("--out file://{}", self.path(Place::Output).display()),
            Kind::Parts => format!("--out {out} --parts 2 --part {part}"),
            Kind::SharedIndex => format!("--out {out} --parts 2 --part {part} --shared-index {index}"),
        };
        let work = if work == ".case2code-sink" { String::new() } else { format!("--work-dir {work}") };
        let fleet = self.standing.as_ref().map(|url| format!("--fleet --amqp-url {url}")).unwrap_or_default();
        format!(
            "run {} {} {places} {work} {fleet} {} {SANDBOX} {CHECKS} --format jsonl",
            self.corpus,
            self.settings,
            self.model()
        )
    }

    /// Starts standing workers, and lets `run` use them from now on.
    pub fn use_standing_workers(&mut self, broker: &Broker) -> [Running; 2] {
        let url = broker.url();
        self.standing = Some(url.clone());
        let workers = [("worker-llm", self.model()), ("worker-exec", SANDBOX.into())];
        workers.map(|(name, flags)| self.spawn(name, &format!("{flags} --amqp-url {url}"), "").running)
    }

    /// Runs a part until it ends, or until it reaches the failpoint. The failpoint `round` leaves it after a round of batches.
    pub fn start(&self, part: usize, failpoint: &str) -> Result<(), Failed> {
        // A part rightly waits for one that has never begun.
        let other = 1 - part;
        if self.kind == Kind::SharedIndex
            && !self.path(Place::Output).join(format!("parts/{other}.status.json")).exists()
        {
            self.spawn("case2code", &format!("{} --collect-only", self.line(other)), "").finish()?;
        }
        for _ in 0..MAX_ROUNDS {
            if self.spawn("case2code", &self.line(part), failpoint).finish()? == 0 {
                return Ok(());
            }
            self.answer_batches();
            if failpoint.starts_with("round") {
                return Err(None);
            }
        }
        panic!("the rounds of batches do not end");
    }

    fn answer_batches(&self) {
        for entry in fs::read_dir(self.path(Place::Batches)).into_iter().flatten().flatten() {
            let results = entry.path().to_string_lossy().replace(".requests.", ".results.");
            if Path::new(&results).exists() {
                continue;
            }
            let mut lines = String::new();
            for line in fs::read_to_string(entry.path()).expect("requests").lines() {
                let request: Value = serde_json::from_str(line).expect("JSON");
                let body: Value =
                    serde_json::from_str(&(self.scene.complete)(request["body"].to_string())).expect("JSON");
                lines += &format!("{}\n", json!({ "custom_id": request["custom_id"], "response": { "body": body } }));
            }
            fs::write(results, lines).expect("a file");
        }
    }

    /// Runs all parts to their end, and returns the refusals on the way.
    pub fn complete(&mut self) -> Vec<String> {
        let mut refusals = Vec::new();
        loop {
            // As in a job array, one part does not wait for the success of another.
            let failures: Vec<Failed> = (0..self.parts()).filter_map(|part| self.start(part, "").err()).collect();
            let Some(refusal) = failures.into_iter().next() else { return refusals };
            let refusal = refusal.expect("no process is killed");
            self.follow(&refusal);
            refusals.push(refusal);
            assert!(refusals.len() < 6, "the advice leads nowhere: {refusals:#?}");
        }
    }

    fn follow(&mut self, advice: &str) {
        if let Some((_, rest)) = advice.split_once("`rm -r ") {
            let (folder, _) = rest.split_once('`').expect("a command");
            let folder = self.scene.path().join(folder);
            assert!(folder.starts_with(self.scene.path()), "{advice}");
            fs::remove_dir_all(folder).expect("the folder exists");
        } else if advice.contains("another --work-dir") {
            self.names[Place::Work as usize] += "-own";
        } else if advice.contains("choose another") && advice.contains("--out") {
            self.names[Place::Output as usize] += "-new";
        }
        if advice.contains("needs an empty output") {
            let _ = fs::remove_dir_all(self.path(Place::Output));
        }
    }
}
