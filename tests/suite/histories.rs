//! Whatever an operator does between the starts of a run, the last command gives the files of a clean run.
//!
//! `HISTORIES=0..500` chooses the seeds. `HISTORIES_BIN=DIR` takes the programs of another release.

#![allow(clippy::print_stdout, reason = "a long run reports its counts")]

use std::{
    collections::{BTreeMap, HashMap},
    fs,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
};

use basics::random::Random;
use testing::script::{
    self,
    Course::{self, BadlyMended, Declined, Kept, Mended, MendedLate, Questioned, Repaired, Rewritten, Unusable},
};

use crate::{
    operator::{Kind, Operator, Place},
    process::{counts, parts},
    review::Scene,
};

const SETTINGS: [&str; 3] =
    ["--shard-size 2 --max-functions 99", "--shard-size 2 --max-functions 2", "--shard-size 3 --max-functions 99"];
/// The function in each file. Each corpus has a duplicate, at another place.
const CORPORA: [[(Course, u32); 6]; 2] = [
    [(Mended, 1), (Repaired, 2), (Declined, 3), (Mended, 1), (Questioned, 4), (Unusable, 5)],
    [(Mended, 1), (Repaired, 2), (MendedLate, 30), (BadlyMended, 6), (Rewritten, 4), (Repaired, 2)],
];
const STOPS: [&str; 7] =
    ["", "shard.done=1", "journal.synced=3", "journal.synced=9", "upload.done=2", "upload.done=4", "round=1"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// Runs a part up to a failpoint.
    Start(usize, &'static str),
    Delete(Place),
    /// The later commands name the new place.
    Move(Place),
    /// The later commands name the old place.
    MoveAway(Place),
    /// `rm -r OUT/*`
    EmptyOutput,
    DeleteSamples,
    ChangeCorpus,
    ChangeSetting,
    /// Another corpus goes to another output, through the same other places.
    SecondRun(&'static str),
}

#[derive(Debug)]
struct History {
    kind: Kind,
    has_batches: bool,
    has_work_dir: bool,
    /// Whether `run` has `--fleet`.
    has_standing_workers: bool,
    steps: Vec<Step>,
}

impl History {
    fn of(seed: u64) -> Self {
        use Kind::{Parts, SharedIndex, Uploaded, Whole};
        let mut random = Random::new(seed, "history");
        let kind = [SharedIndex, Whole, Parts, SharedIndex, Uploaded, Whole, SharedIndex, Parts][seed as usize % 8];
        let has_batches = random.chance(25);
        let mut places = match kind {
            Whole => vec![Place::Output],
            Uploaded | Parts => vec![Place::Output, Place::Work],
            SharedIndex => vec![Place::Output, Place::Work, Place::Index],
        };
        places.extend(has_batches.then_some(Place::Batches));
        let mut steps = Vec::new();
        for _ in 0..=random.below(2) {
            steps.push(Step::Start(random.below(2), random.pick::<&str>(&STOPS)));
            for _ in 0..=random.below(3) {
                let place = *random.pick(&places);
                steps.push(match random.below(13) {
                    0..4 => Step::Delete(place),
                    4..7 => Step::Move(place),
                    7 => Step::MoveAway(place),
                    8 => Step::EmptyOutput,
                    9 => Step::DeleteSamples,
                    10 => Step::ChangeCorpus,
                    11 => Step::ChangeSetting,
                    _ => Step::SecondRun(random.pick::<&str>(&STOPS)),
                });
            }
        }
        let has_standing_workers = !has_batches && seed.is_multiple_of(3);
        Self { kind, has_batches, has_work_dir: random.chance(40), has_standing_workers, steps }
    }

    /// Returns the number of refusals, and of the answers that were paid for although they were on the disk.
    fn play(&self, clean: &mut CleanRuns) -> (usize, usize) {
        let (scene, paid_twice) = scene();
        let mut operator = Operator::new(&scene, self.kind, self.has_batches, SETTINGS[0]);
        let broker = self.has_standing_workers.then(crate::broker::Broker::shared);
        let _workers = broker.as_ref().map(|broker| operator.use_standing_workers(broker));
        if self.has_work_dir {
            operator.names[Place::Work as usize] = "work".into();
        }
        let (mut corpus, mut settings) = (0, 0);
        write_courses(&scene, corpus);
        write_corpus(&scene.path().join("second"), &[7, 8, 9, 7]);
        for (number, step) in self.steps.iter().enumerate() {
            let out = operator.path(Place::Output);
            match *step {
                Step::Start(part, stop) => _ = operator.start(part % operator.parts(), stop),
                Step::Delete(place) => _ = fs::remove_dir_all(operator.path(place)),
                Step::Move(place) | Step::MoveAway(place) => {
                    let name = format!("moved-{number}");
                    let _ = fs::rename(operator.path(place), scene.path().join(&name));
                    if *step == Step::Move(place) {
                        operator.names[place as usize] = name;
                    }
                }
                Step::EmptyOutput => delete_visible(&out),
                Step::DeleteSamples => _ = fs::remove_dir_all(out.join("data")),
                Step::ChangeCorpus => {
                    corpus = 1 - corpus;
                    write_courses(&scene, corpus);
                }
                Step::ChangeSetting => {
                    settings = (settings + 1) % SETTINGS.len();
                    operator.settings = SETTINGS[settings].into();
                }
                Step::SecondRun(stop) => {
                    let mut second = operator.clone();
                    second.corpus = "second";
                    second.names[Place::Output as usize] = "second-out".into();
                    let _ = second.start(0, stop);
                }
            }
        }
        let refusals = operator.complete();
        let out = operator.path(Place::Output);
        let expected = clean.files(self.kind, corpus, settings);
        assert!(out.join("run.json").exists() && parts(&out) == *expected, "a wrong dataset, after {refusals:#?}");
        (refusals.len(), paid_twice.load(Ordering::Relaxed))
    }
}

#[derive(Default)]
struct CleanRuns(HashMap<(Kind, usize, usize), BTreeMap<String, Vec<u8>>>);

impl CleanRuns {
    fn files(&mut self, kind: Kind, corpus: usize, settings: usize) -> &BTreeMap<String, Vec<u8>> {
        let kind = if kind == Kind::SharedIndex { kind } else { Kind::Whole };
        self.0.entry((kind, corpus, settings)).or_insert_with(|| {
            let (scene, _) = scene();
            write_courses(&scene, corpus);
            let mut operator = Operator::new(&scene, kind, false, SETTINGS[settings]);
            assert_eq!(operator.complete(), [""; 0]);
            let files = parts(&operator.path(Place::Output));
            assert!(counts(&operator.path(Place::Output))["review"]["mended"].as_u64() > Some(0));
            files
        })
    }
}

fn write_courses(scene: &Scene, corpus: usize) {
    let sources = CORPORA[corpus].map(|(course, number)| course.numbered(number).source());
    script::write_files(&scene.path().join("corpus"), sources);
}

/// Writes functions that all become samples. Equal numbers give duplicates.
pub fn write_corpus(folder: &Path, numbers: &[u32]) {
    script::write_files(folder, numbers.iter().map(|number| Kept.numbered(*number).source()));
}

pub fn delete_visible(folder: &Path) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        if !entry.file_name().to_string_lossy().starts_with('.') {
            fs::remove_dir_all(entry.path()).or_else(|_| fs::remove_file(entry.path())).expect("it can be deleted");
        }
    }
}

/// The scripted model. It marks each answer, and counts those whose mark is in its folder already.
pub fn scene() -> (Scene, Arc<AtomicUsize>) {
    let (folder, paid_twice) = (Arc::<OnceLock<PathBuf>>::default(), Arc::<AtomicUsize>::default());
    let (searched, count) = (Arc::clone(&folder), Arc::clone(&paid_twice));
    let scene = Scene::new("", move |_, prompt| {
        let mark = format!("answer-{}", blake3::hash(prompt.as_bytes()));
        count.fetch_add(has_text(searched.wait(), &mark).into(), Ordering::Relaxed);
        format!("{mark}\n{}", script::answer(prompt))
    });
    folder.get_or_init(|| scene.path().into());
    (scene, paid_twice)
}

fn has_text(path: &Path, text: &str) -> bool {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flatten().any(|entry| has_text(&entry.path(), text));
    }
    let bytes = fs::read(path).unwrap_or_default();
    String::from_utf8_lossy(&zstd::decode_all(&bytes[..]).unwrap_or(bytes)).contains(text)
}

#[test]
fn nothing_that_was_collected_for_a_deleted_output_is_used() {
    let steps = vec![
        Step::Start(0, "journal.synced=3"),
        Step::Start(1, "journal.synced=3"),
        Step::Delete(Place::Output),
        Step::ChangeCorpus,
    ];
    let history = History {
        kind: Kind::SharedIndex,
        has_batches: false,
        has_work_dir: false,
        has_standing_workers: false,
        steps,
    };
    let (refusals, _) = history.play(&mut CleanRuns::default());
    assert_eq!(refusals, 0);
}

#[test]
fn every_history_ends_with_the_files_of_a_clean_run() {
    testing::need(testing::Need::RabbitMq);
    let seeds = std::env::var("HISTORIES").unwrap_or("6..14".into());
    let (first, end) = seeds.split_once("..").expect("a range");
    let (mut clean, mut failed) = (CleanRuns::default(), Vec::new());
    for seed in first.parse().expect("a number")..end.parse().expect("a number") {
        let history = History::of(seed);
        match catch_unwind(AssertUnwindSafe(|| history.play(&mut clean))) {
            Ok((refusals, twice)) => println!("{seed}: {refusals} refusals, {twice} paid twice: {history:?}"),
            Err(_) => {
                println!("{seed}: FAILED: {history:?}");
                failed.push(seed);
            }
        }
    }
    assert!(failed.is_empty(), "these seeds have failed: {failed:?}");
}
