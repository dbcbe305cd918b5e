//! Parses raw code on all cores, in input order.
//!
//! There are two passes. The first parses each file once, for its functions and for its calls. The second gives the
//! accepted functions the calls in their project, and looks for that project's secrets. In between, the candidates wait
//! until the first pass has left their project.

use std::{
    collections::VecDeque,
    iter,
    sync::{
        Arc,
        mpsc::{SyncSender, sync_channel},
    },
    thread,
};

use records::SkippedRows;
use runtime::{error::Failure, parallel};

use super::{
    CollectSettings,
    benchmarks::Benchmarks,
    candidates::candidates_of,
    entry::Entry,
    excluded::Excluded,
    location::Position,
    parsed::{Candidate, without_secret},
    reader::{MIN_ROW_BYTES, Row},
    repository::{Project, RepositoryPath},
    secrets, seeds,
    size_limit::shortened_rejection,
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
    Candidate(Candidate),
    Skipped(SkippedRows),
    /// All candidates before this position have come.
    Reached(Position),
}

type Rows = Vec<Result<(Row, Position), Failure>>;

/// Some rows after the first pass.
struct Batch {
    /// Each with the project of its file.
    parsed: Vec<(Result<Parsed, Failure>, Option<Project>)>,
    bytes: usize,
    /// The projects of its files.
    projects: Vec<Project>,
    /// If it has any code, the file of the last code. The inner `None` is a row without a repository.
    last_file: Option<Option<RepositoryPath>>,
}

/// Finds the functions in everything that `rows` returns. An error ends both iterators.
pub(super) fn parse_all(
    rows: impl Iterator<Item = Result<(Row, Position), Failure>> + Send + 'static,
    benchmarks: Benchmarks,
    excluded: Excluded,
    settings: &CollectSettings,
) -> Box<dyn Iterator<Item = Result<Parsed, Failure>> + Send> {
    let (settings, threads) = (Arc::new(settings.clone()), settings.threads());
    let excluded = Arc::new(excluded);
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
    let parse_row = |row: Result<(Row, Position), Failure>| {
        for entry in row?.0 {
            let located = match entry {
                Entry::Code(located) => *located,
                Entry::Skipped(rows) => {
                    batch.parsed.push((Ok(Parsed::Skipped(rows)), None));
                    continue;
                }
            };
            if located.code.is_ok() {
                batch.last_file = Some(located.repository.clone());
            }
            let project =
                located.repository.as_ref().filter(|_| located.code.is_ok()).and_then(RepositoryPath::project);
            batch.projects.extend(project.clone().filter(|project| batch.projects.last() != Some(project)));
            let found = candidates_of(located, benchmarks, settings)?.into_iter();
            let found = found.filter_map(|candidate| excluded.without_known(candidate));
            let found = found.map(|candidate| without_secret(candidate, settings));
            let variants = found.flat_map(|candidate| seeds::variants(candidate, settings.derive));
            for candidate in variants.filter(|candidate| !excluded.has_derived(candidate)) {
                // The second pass asks again, because masking may change a rejection.
                if candidate.as_ref().is_err_and(|rejection| excluded.has_rejection(rejection)) {
                    continue;
                }
                batch.parsed.push((Ok(Parsed::Candidate(candidate)), project.clone()));
            }
        }
        Ok(())
    };
    let result: Result<(), Failure> = rows.into_iter().try_for_each(parse_row);
    let last = result.map(|()| end.map(Parsed::Reached)).transpose();
    batch.parsed.extend(last.map(|last| (last, None)));
    batch
}

impl Batch {
    fn of_failure(failure: Failure) -> Self {
        Self { parsed: vec![(Err(failure), None)], bytes: 0, projects: Vec::new(), last_file: None }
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
    for (parsed, project) in batch.parsed {
        let Ok(Parsed::Candidate(candidate)) = parsed else {
            finished.push(parsed);
            continue;
        };
        match with_project(candidate, project, settings) {
            Ok(Err(rejection)) if excluded.has_rejection(&rejection) => {}
            result => finished.push(result.map(Parsed::Candidate)),
        }
    }
    finished
}

/// Adds the calls in its project to a candidate, and keeps all secrets out of it.
fn with_project(
    mut candidate: Candidate,
    project: Option<Project>,
    settings: &CollectSettings,
) -> Result<Candidate, Failure> {
    let index = project.map(|project| project.index()).transpose()?;
    if let Ok(parsed) = &mut candidate {
        let of_file = parsed.source.secrets.len();
        if let Some(index) = &index {
            parsed.add_project(index);
        }
        secrets::clean_hints(&mut parsed.function, &parsed.source.secrets, settings);
        if parsed.source.secrets.len() > of_file {
            candidate = without_secret(candidate, settings);
        }
    }
    Ok(candidate.map_err(|mut rejection| {
        if let Some(index) = &index {
            index.secrets.mask(&mut rejection);
        }
        shortened_rejection(secrets::masked(rejection, settings))
    }))
}
