//! What the fleet of a case works on, and with what.

use std::{
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use testing::script::{self, Course};

use crate::llm::Llm;

/// With this, most functions are still under way when the first one is finished.
const LATENCY: Duration = Duration::from_millis(500);

pub struct Work {
    pub job: Job,
    /// The run that the same workers serve meanwhile.
    pub neighbour: Option<Job>,
    pub llm: Llm,
    pub sandbox: &'static str,
}

/// The input and the settings of a run.
#[derive(Clone, Debug)]
pub struct Job {
    pub input: PathBuf,
    pub shard_size: usize,
    pub flags: &'static str,
}

impl Job {
    /// Cases with the same sources share their folder, and so their expected output.
    pub fn of(sources: Vec<String>) -> Self {
        let name = blake3::hash(sources.concat().as_bytes()).to_hex();
        let input = testing::shared_folder(&name, |folder| script::write_files(folder, sources));
        Self { input, shard_size: script::SHARD_SIZE, flags: "" }
    }

    /// One function for each course. No scripted corpus of a case has them.
    pub fn of_courses(courses: &[Course]) -> Self {
        Self::of(courses.iter().zip(70..).map(|(course, number)| course.numbered(number).source()).collect())
    }

    /// The arguments of `run`.
    pub fn arguments(&self) -> String {
        format!("{} --shard-size {} {}", self.input.display(), self.shard_size, self.flags)
    }
}

impl Work {
    /// The scripted corpus, beside a small run with other settings. The LLM holds back one function of each.
    pub fn usual() -> Self {
        let neighbour = Job::of_courses(&[Course::Mended, Course::Repaired, Course::Questioned]);
        let neighbour = Some(Job { shard_size: 1, flags: "--seed 1 --mutants 10", ..neighbour });
        let llm = Llm::start(LATENCY);
        llm.hold();
        Self { job: Job::of(script::corpus(0)), neighbour, llm, sandbox: testing::sandbox() }
    }

    /// Copies the input into a folder, so that a case may change it.
    pub fn with_own_input(mut self, folder: &Path) -> Self {
        let copy = folder.join("corpus");
        assert!(Command::new("cp").arg("-r").args([&self.job.input, &copy]).status().expect("cp").success());
        self.job.input = copy;
        self
    }

    pub fn sandbox_flags(&self) -> String {
        format!("--sandbox {} --slots 1", self.sandbox)
    }
}
