//! Somebody who starts the commands of a run, and does what their refusals say. `histories` drives it.

use std::{
    cell::OnceCell,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
    rc::Rc,
    time::Duration,
};

use serde_json::{Value, json};

use crate::{
    broker::{Broker, free_port},
    process::{Running, page, program, wait_until},
    review::Scene,
};

const SANDBOX: &str = "--slots 1 --mutants 0 --stability false";
const MAX_ROUNDS: usize = 15;
const DEADLINE: Duration = Duration::from_secs(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    Whole,
    Uploaded,
    Parts,
    SharedIndex,
    Fleet,
}

/// The folders that a command names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Output,
    Work,
    Index,
    Batches,
    State,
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
    pub names: [String; 5],
    submits_again: bool,
    /// The URL of the broker for `submit` and `sink`, once they need one.
    old_fleet: Rc<OnceCell<String>>,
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
        let names = ["out", ".case2code-sink", "index", "batches", "state"].map(str::to_owned);
        Self {
            scene,
            kind,
            has_batches,
            standing: None,
            corpus: "corpus",
            settings: settings.into(),
            names,
            submits_again: false,
            old_fleet: Rc::default(),
        }
    }

    pub fn path(&self, place: Place) -> PathBuf {
        self.scene.path().join(&self.names[place as usize])
    }

    pub fn parts(&self) -> usize {
        if matches!(self.kind, Kind::Parts | Kind::SharedIndex) { 2 } else { 1 }
    }

    fn spawn(&self, name: &str, line: &str, failpoint: &str) -> Process {
        let other = std::env::var_os("HISTORIES_BIN").map(|folder| Command::new(Path::new(&folder).join(name)));
        let mut command = other.unwrap_or_else(|| program(name));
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
            Kind::Whole | Kind::Fleet => format!("--out {out}"),
            Kind::Uploaded => format!("--out file://{}", self.path(Place::Output).display()),
            Kind::Parts => format!("--out {out} --parts 2 --part {part}"),
            Kind::SharedIndex => format!("--out {out} --parts 2 --part {part} --shared-index {index}"),
        };
        let work = if work == ".case2code-sink" { String::new() } else { format!("--work-dir {work}") };
        let fleet = self.standing.as_ref().map(|url| format!("--fleet --amqp-url {url}")).unwrap_or_default();
        format!(
            "run {} {} {places} {work} {fleet} {} {SANDBOX} --format jsonl",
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
    pub fn start(&mut self, part: usize, failpoint: &str) -> Result<(), Failed> {
        if self.kind == Kind::Fleet {
            return self.start_fleet(failpoint);
        }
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

    fn in_fleet(&self, name: &str, line: &str, failpoint: &str) -> Process {
        let url = self.old_fleet.get_or_init(|| Broker::shared().url());
        let line = format!("{line} --run {} --amqp-url {url}", self.corpus);
        self.spawn(name, &line, failpoint)
    }

    fn start_fleet(&mut self, failpoint: &str) -> Result<(), Failed> {
        let again = if std::mem::take(&mut self.submits_again) { "--again" } else { "" };
        let [out, .., state] = &self.names;
        let address = format!("127.0.0.1:{}", free_port());
        let line = format!("sink --out {out} --format jsonl --metrics-addr {address}");
        let mut sink = self.in_fleet("case2code", &line, failpoint);
        let mut has_ended = || sink.running.0.try_wait().expect("a child").is_some();
        wait_until("the sink is ready", DEADLINE, || has_ended() || page(&address, "/readyz").contains("200 OK"));
        let submit = format!("submit {} {} --state {state} {again}", self.corpus, self.settings);
        self.in_fleet("case2code", &submit, "").finish()?;
        let _workers = [self.in_fleet("worker-llm", &self.model(), ""), self.in_fleet("worker-exec", SANDBOX, "")];
        sink.finish()?;
        // The sink may have ended before the submission.
        self.in_fleet("case2code", &line, "").finish().map(drop)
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
        } else if let Some(work) = advice.split(' ').find(|word| word.contains("/run.part-") && !word.starts_with('/'))
            && std::env::var_os("HISTORIES_BIN").is_some()
        {
            // Up to 0.6.0, a refusal names a work folder, but no command.
            let _ = fs::remove_dir_all(self.scene.path().join(work));
            let _ = fs::remove_dir_all(self.path(Place::Output));
        } else if advice.contains("another --work-dir") {
            self.names[Place::Work as usize] += "-own";
        } else if advice.contains("choose another") && advice.contains("--out") {
            self.names[Place::Output as usize] += "-new";
        }
        if advice.contains("needs an empty output") {
            let _ = fs::remove_dir_all(self.path(Place::Output));
        }
        if advice.contains("`case2code purge`") && advice.contains("--state") {
            let _ = self.in_fleet("case2code", "purge --yes --force", "").finish();
        }
        self.submits_again = advice.contains("--again");
    }
}
