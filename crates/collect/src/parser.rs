//! Parses raw code on all cores, in input order.
//!
//! There are two passes. The first parses each file once, for its functions and for its calls. The second gives the
//! accepted functions the calls in their project, and looks for the secrets of other files. In between, the candidates
//! wait until the first pass has left the folders around them.

use std::{
    collections::VecDeque,
    iter,
    sync::{
        Arc,
        mpsc::{SyncSender, sync_channel},
    },
    thread,
};

use records::{SkippedRows, reason::Reason};
use runtime::{error::Failure, parallel};

use super::{
    CollectSettings,
    benchmarks::Benchmarks,
    candidates::candidates_of,
    entry::Entry,
    excluded::Excluded,
    location::Position,
    parsed::{Candidate, ParsedFunction, without_secret},
    reader::{MIN_ROW_BYTES, Row},
    repository::{Project, RepositoryPath, Surroundings},
    secrets::{self, KnownSecrets},
    seeds,
};

/// Rows or files that a thread parses at a time …
const BATCH_LEN: usize = 32;

/// … and the size at which a batch ends early.
const BATCH_BYTES: usize = 1 << 18;

/// Batches that wait after each pass.
const BATCHES_AHEAD: usize = 4;

/// Limit for the size of the rows that wait between the passes. Beyond it, the second pass begins early, and parses the
/// missing files of the project itself.
const MAX_WAITING_BYTES: usize = 64 << 20;

/// What the parser has found next.
pub(super) enum Parsed {
    /// A rejection is masked already. The secrets are there for a function that is rejected later.
    Candidate(Candidate, KnownSecrets),
    /// A function that a run of `--exclude` has finished. It is no item, but its copies must be found.
    Finished(Box<ParsedFunction>),
    Skipped(SkippedRows),
    /// All candidates before this position have come.
    Reached(Position),
}

type Rows = Vec<Result<(Row, Position), Failure>>;

/// What waits for the second pass, with the folders around its file.
type Waiting = (Result<Parsed, Failure>, Option<Arc<Surroundings>>);

/// Some rows after the first pass.
struct Batch {
    parsed: Vec<Waiting>,
    bytes: usize,
    /// The outermost of these folders.
    projects: Vec<Project>,
    /// If it has any code, the file of the last code. The inner `None` is a row without a repository.
    last_file: Option<Option<RepositoryPath>>,
}

/// Finds the functions in everything that `rows` returns. An error ends both iterators.
pub(super) fn parse_all(
    rows: impl Iterator<Item = Result<(Row, Position), Failure>> + Send + 'static,
    benchmarks: Benchmarks,
    excluded: Arc<Excluded>,
    settings: &CollectSettings,
) -> Box<dyn Iterator<Item = Result<Parsed, Failure>> + Send> {
    let (settings, threads) = (Arc::new(settings.clone()), settings.threads());
    let (own, known) = (Arc::clone(&settings), Arc::clone(&excluded));
    // Sending fails if the collector has stopped early.
    let first_pass = on_thread(move |sender| {
        let (mut batches, parse) = (batches_of(rows, threads), |rows| parse(rows, &benchmarks, &known, &own));
        _ = parallel::for_each_in_order_on(Some(threads), || batches.next(), parse, |batch| sender.send(batch));
    });
    let second_pass = on_thread(move |sender| {
        let mut batches = after_their_projects(first_pass.map(|batch| batch.unwrap_or_else(Batch::of_failure)));
        let finish = |batch: Batch| finish(batch, &excluded, &settings);
        _ = parallel::for_each_in_order_on(Some(threads), || batches.next(), finish, |parsed| sender.send(parsed));
    });
    let mut has_failed = false;
    let candidates = second_pass.flat_map(|parsed| parsed.unwrap_or_else(|failure| vec![Err(failure)]));
    Box::new(candidates.take_while(move |candidate| !std::mem::replace(&mut has_failed, candidate.is_err())))
}

/// Returns what `work` sends from a thread of its own.
fn on_thread<T: Send + 'static>(
    work: impl FnOnce(SyncSender<T>) + Send + 'static,
) -> impl Iterator<Item = Result<T, Failure>> + Send {
    let (sender, receiver) = sync_channel(BATCHES_AHEAD);
    let mut thread = Some(thread::spawn(move || work(sender)));
    // A panic must not look like the end of the input.
    let panic = iter::from_fn(move || {
        let result = thread.take()?.join();
        result.err().map(|_| Err(Failure::Other(anyhow::anyhow!("a parser thread stopped unexpectedly"))))
    });
    receiver.into_iter().map(Ok).chain(panic)
}

fn size_bytes(row: &Result<(Row, Position), Failure>) -> usize {
    row.iter().flat_map(|(row, _)| row).map(Entry::size_bytes).sum::<usize>().max(MIN_ROW_BYTES)
}

fn batches_of(
    mut rows: impl Iterator<Item = Result<(Row, Position), Failure>>,
    threads: usize,
) -> impl Iterator<Item = Rows> {
    let (mut count, in_flight) = (0, 2 * (parallel::STARTED_AHEAD * threads + BATCHES_AHEAD));
    iter::from_fn(move || {
        // Batches grow with what has been read, so that a run that stops early has not read far ahead.
        let length = (count / (2 * in_flight)).clamp(1, BATCH_LEN);
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while batch.len() < length && bytes < BATCH_BYTES {
            let Some(row) = rows.next() else { break };
            bytes += size_bytes(&row);
            batch.push(row);
        }
        count += batch.len();
        Some(batch).filter(|batch| !batch.is_empty())
    })
}

/// The first pass.
fn parse(rows: Rows, benchmarks: &Benchmarks, excluded: &Excluded, settings: &CollectSettings) -> Batch {
    let bytes = rows.iter().map(size_bytes).sum();
    let mut batch = Batch { parsed: Vec::new(), bytes, projects: Vec::new(), last_file: None };
    let end = rows.last().and_then(|row| Some(row.as_ref().ok()?.1));
    let result = rows.into_iter().try_for_each(|row| batch.add_row(row?.0, benchmarks, excluded, settings));
    let last = result.map(|()| end.map(Parsed::Reached)).transpose();
    batch.parsed.extend(last.map(|last| (last, None)));
    batch
}

impl Batch {
    fn of_failure(failure: Failure) -> Self {
        Self { parsed: vec![(Err(failure), None)], bytes: 0, projects: Vec::new(), last_file: None }
    }

    fn add_row(
        &mut self,
        row: Row,
        benchmarks: &Benchmarks,
        excluded: &Excluded,
        settings: &CollectSettings,
    ) -> Result<(), Failure> {
        let of_file = secrets::values_in_all(row.iter().filter_map(Entry::code), settings);
        let known = KnownSecrets::of_file(&of_file);
        let surroundings = self.enter_file(&row, &of_file, settings).map(Arc::new);

        for entry in row {
            let located = match entry {
                Entry::Code(located) => *located,
                Entry::Skipped(rows) => {
                    self.parsed.push((Ok(Parsed::Skipped(rows)), None));
                    continue;
                }
            };
            let surroundings = surroundings.clone().filter(|_| located.code.is_ok() || settings.has_current_rules());

            for mut candidate in candidates_of(located, &of_file, benchmarks, settings)? {
                let is_known = excluded.knows(&mut candidate);
                for variant in seeds::variants(without_secret(candidate, settings), settings.derive) {
                    let parsed = match variant {
                        // The second pass asks again, because masking may change a rejection.
                        Err(rejection) if is_known || excluded.has_rejection(&rejection) => continue,
                        Ok(function) if is_known || excluded.has_derived(&function.function) => {
                            Parsed::Finished(function)
                        }
                        new => Parsed::Candidate(new, known.clone()),
                    };
                    self.parsed.push((Ok(parsed), surroundings.clone()));
                }
            }
        }
        Ok(())
    }

    /// Notes that the first pass has reached a file, and tells the folders around it what they need not read again.
    fn enter_file(&mut self, row: &Row, secrets: &[String], settings: &CollectSettings) -> Option<Surroundings> {
        let Entry::Code(first) = row.first()? else { return None };
        if first.code.is_ok() || first.repository.is_some() {
            self.last_file = Some(first.repository.clone());
        }

        let file = first.repository.as_ref()?;
        let surroundings = file.surroundings()?;
        if self.projects.last() != Some(&surroundings.outermost) {
            self.projects.push(surroundings.outermost.clone());
        }

        // The secrets must be those that reading the file again would give, so that timing changes nothing.
        let is_cut = first.code.as_ref().is_err_and(|rejection| rejection.reason == Reason::TooLarge);
        let has_other_cells = settings.sample.is_some() || row.len() > 1 && first.location.row.is_some();
        if !is_cut && !has_other_cells {
            surroundings.outermost.add_secrets(&file.path, secrets);
        }

        // A rejected file gives no calls.
        if let Some(project) = surroundings.project.as_ref().filter(|_| first.code.is_err()) {
            _ = python::with_module("", |empty| project.add_parsed(empty, &file.path, &[]));
        }
        Some(surroundings)
    }
}

/// The same batches. Each comes when the first pass has left the projects that it needs.
fn after_their_projects(batches: impl Iterator<Item = Batch>) -> impl Iterator<Item = Batch> {
    let (mut batches, mut waiting, mut bytes) = (batches.fuse(), VecDeque::<Batch>::new(), 0);
    let mut current: Option<RepositoryPath> = None;
    iter::from_fn(move || {
        loop {
            let is_inside = |first: &Batch| current.iter().any(|file| first.projects.iter().any(|it| it.has(file)));
            if bytes > MAX_WAITING_BYTES || waiting.front().is_some_and(|first| !is_inside(first)) {
                break;
            }
            let Some(mut batch) = batches.next() else { break };
            current = batch.last_file.take().unwrap_or(current.take());
            bytes += batch.bytes;
            waiting.push_back(batch);
        }
        waiting.pop_front().inspect(|batch| bytes -= batch.bytes)
    })
}

/// The second pass.
fn finish(batch: Batch, excluded: &Excluded, settings: &CollectSettings) -> Vec<Result<Parsed, Failure>> {
    let mut finished = Vec::new();
    for (parsed, surroundings) in batch.parsed {
        let Ok(Parsed::Candidate(candidate, known)) = parsed else {
            finished.push(parsed);
            continue;
        };
        match with_other_files(candidate, known, surroundings.as_deref(), settings) {
            Ok(Parsed::Candidate(Err(rejection), _)) if excluded.has_rejection(&rejection) => {}
            result => finished.push(result),
        }
    }
    finished
}

/// Adds the calls in its project to a candidate, and keeps all secrets out of it.
fn with_other_files(
    mut candidate: Candidate,
    mut known: KnownSecrets,
    surroundings: Option<&Surroundings>,
    settings: &CollectSettings,
) -> Result<Parsed, Failure> {
    if let Some(Surroundings { project, outermost }) = surroundings {
        known.add(outermost.secrets()?);
        if let Some(index) = project.as_ref().map(Project::index).transpose()? {
            known.add(Arc::clone(&index.secrets));
            candidate.iter_mut().for_each(|parsed| parsed.add_project(&index));
        }
    }

    if let Ok(parsed) = &mut candidate {
        let repeats_secrets = parsed.add_secrets(&known);
        secrets::clean_hints(&mut parsed.function, &parsed.source.secrets, settings);
        if repeats_secrets {
            candidate = without_secret(candidate, settings);
        }
    }
    Ok(Parsed::Candidate(candidate.map_err(|rejection| known.mask(rejection, settings)), known))
}
