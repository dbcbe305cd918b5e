//! Parses raw code on all cores, and returns its candidates in input order.
//!
//! There are two passes over batches of rows:
//!
//! 1. The first pass parses each file once. It finds the file's functions, and tells the folders around the file which
//!    calls and which secrets it contains.
//! 2. The second pass gives each accepted function its calls from other files, and looks in each candidate for the
//!    secrets of other files.
//!
//! In between, a batch waits until the first pass has left its folders, because only then are all their files known.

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
    benchmarks::Benchmarks,
    candidates::candidates_of,
    parsed::{Candidate, ParsedFunction, reject_if_secret},
    seeds,
};
use crate::{
    CollectSettings,
    numbering::{excluded::Excluded, first_error::up_to_first_error},
    reading::{
        entry::{LocatedCode, MIN_ROW_BYTES, RowEntries, RowEntry},
        location::Position,
        reader::PositionedRow,
    },
    surroundings::{
        repository::RepositoryPath,
        repository_folder::{RepositoryFolder, Surroundings},
        secrets::{self, KnownSecrets},
    },
};

/// The maximum number of rows or files in a batch. A thread parses one batch at a time.
const MAX_BATCH_ROWS: usize = 32;

/// A batch ends early when it has reached this size.
const MAX_BATCH_BYTES: usize = 1 << 18;

/// The capacity of the channel after each pass, in batches.
const BATCHES_AHEAD: usize = 4;

/// Limit for the size of the rows that wait between the passes. Beyond it, the second pass begins early, and parses the
/// missing files of the project itself.
const MAX_WAITING_BYTES: usize = 64 << 20;

/// What the parser has found next.
pub(crate) enum ParserEvent {
    /// A candidate, with the secrets that it may repeat. They are already masked in a rejection. The collector needs them
    /// if it rejects the function later.
    Candidate(Candidate, KnownSecrets),
    /// A function that an earlier run in `--exclude` has finished. The function is not processed again, but it is
    /// needed to detect its duplicates.
    Finished(Box<ParsedFunction>),
    Skipped(SkippedRows),
    /// All candidates before this position have been returned.
    Reached(Position),
}

type RowResult = Result<PositionedRow, Failure>;

/// A batch after the first pass.
#[derive(Default)]
struct ParsedBatch {
    events: Vec<WaitingEvent>,
    /// The size of its rows.
    bytes: usize,
    /// The outermost folder around each of its files. The batch waits until the first pass has left these.
    folders: Vec<RepositoryFolder>,
    /// Where the first pass is after this batch. `None` if no row of the batch shows that. In that case, the location
    /// after the previous batch is still valid.
    last_code: Option<LastCode>,
}

/// An event that waits for the second pass.
struct WaitingEvent {
    event: Result<ParserEvent, Failure>,
    /// The folders around the file of a candidate.
    surroundings: Option<Arc<Surroundings>>,
}

/// Where the code is that the first pass has parsed last.
enum LastCode {
    InRepository(RepositoryPath),
    WithoutRepository,
}

/// Finds the candidates in all `rows`. Nothing comes after an error.
pub(crate) fn parse_all(
    rows: impl Iterator<Item = RowResult> + Send + 'static,
    benchmarks: Benchmarks,
    excluded: Arc<Excluded>,
    settings: &CollectSettings,
) -> Box<dyn Iterator<Item = Result<ParserEvent, Failure>> + Send> {
    let threads = settings.threads();
    let settings = Arc::new(settings.clone());
    let first_pass = FirstPass { benchmarks, excluded: Arc::clone(&excluded), settings: Arc::clone(&settings) };

    let parsed_batches = on_thread(move |sender| {
        map_in_parallel(batches_of(rows, threads), threads, |rows| first_pass.parse(rows), &sender);
    });
    let finished_batches = on_thread(move |sender| {
        let batches = parsed_batches.map(|batch| batch.unwrap_or_else(ParsedBatch::of_failure));
        let ready_batches = after_their_folders(batches);
        map_in_parallel(ready_batches, threads, |batch| second_pass(batch, &excluded, &settings), &sender);
    });

    let events = finished_batches.flat_map(|batch| batch.unwrap_or_else(|failure| vec![Err(failure)]));
    Box::new(up_to_first_error(events))
}

/// Runs `work` on a thread of its own, and returns what it sends.
fn on_thread<T: Send + 'static>(
    work: impl FnOnce(SyncSender<T>) + Send + 'static,
) -> impl Iterator<Item = Result<T, Failure>> + Send {
    let (sender, receiver) = sync_channel(BATCHES_AHEAD);
    let mut thread = Some(thread::spawn(move || work(sender)));

    // A panic must not look like the end of the input.
    let failure_after_panic = iter::from_fn(move || match thread.take()?.join() {
        Ok(()) => None,
        Err(_) => Some(Err(Failure::Other(anyhow::anyhow!("a parser thread stopped unexpectedly")))),
    });
    receiver.into_iter().map(Ok).chain(failure_after_panic)
}

/// Runs `work` on each batch, and sends the results in order.
fn map_in_parallel<B: Send, R: Send>(
    mut batches: impl Iterator<Item = B>,
    threads: usize,
    work: impl Fn(B) -> R + Sync,
    sender: &SyncSender<R>,
) {
    // Sending fails only if the collector has stopped early. That is no error.
    _ = parallel::for_each_in_order_on(Some(threads), || batches.next(), work, |result| sender.send(result));
}

/// Divides the rows into batches. These grow with the number of rows so far, so that a run that stops early has not read
/// far ahead.
fn batches_of(mut rows: impl Iterator<Item = RowResult>, threads: usize) -> impl Iterator<Item = Vec<RowResult>> {
    let batches_in_each_pass = parallel::STARTED_AHEAD * threads + BATCHES_AHEAD;
    let batches_in_flight = 2 * batches_in_each_pass;
    let mut rows_so_far = 0;

    iter::from_fn(move || {
        // With this length, all batches in flight have at most half as many rows as were read so far.
        let max_rows = (rows_so_far / (2 * batches_in_flight)).clamp(1, MAX_BATCH_ROWS);

        let mut batch = Vec::new();
        let mut bytes = 0;
        while batch.len() < max_rows && bytes < MAX_BATCH_BYTES {
            let Some(row) = rows.next() else { break };
            bytes += size_bytes(&row);
            batch.push(row);
        }

        rows_so_far += batch.len();
        if batch.is_empty() { None } else { Some(batch) }
    })
}

fn size_bytes(row: &RowResult) -> usize {
    let bytes = row.as_ref().map_or(0, |row| row.entries.iter().map(RowEntry::size_bytes).sum());
    bytes.max(MIN_ROW_BYTES)
}

/// What the threads of the first pass share.
struct FirstPass {
    benchmarks: Benchmarks,
    excluded: Arc<Excluded>,
    settings: Arc<CollectSettings>,
}

impl FirstPass {
    /// Parses a batch. Its last event is the position after it, or else the first failure.
    fn parse(&self, rows: Vec<RowResult>) -> ParsedBatch {
        let mut batch = ParsedBatch { bytes: rows.iter().map(size_bytes).sum(), ..ParsedBatch::default() };
        let mut end = None;

        for row in rows {
            match row.and_then(|row| self.add_row(row.entries, &mut batch).map(|()| row.end)) {
                Ok(position) => end = Some(position),
                Err(failure) => {
                    batch.push(Err(failure));
                    return batch;
                }
            }
        }

        if let Some(end) = end {
            batch.push(Ok(ParserEvent::Reached(end)));
        }
        batch
    }

    fn add_row(&self, row: RowEntries, batch: &mut ParsedBatch) -> Result<(), Failure> {
        let settings = &*self.settings;
        let secret_values = secrets::values_in_all(row.iter().filter_map(RowEntry::code), settings);
        let known_secrets = KnownSecrets::of_file(&secret_values);
        let surroundings = batch.enter_file(&row, &secret_values, settings).map(Arc::new);

        for entry in row {
            let located = match entry {
                RowEntry::Code(located) => *located,
                RowEntry::Skipped(rows) => {
                    batch.push(Ok(ParserEvent::Skipped(rows)));
                    continue;
                }
            };

            for mut candidate in candidates_of(located, &secret_values, &self.benchmarks, settings)? {
                let is_finished = self.excluded.knows(&mut candidate);
                for variant in seeds::variants(reject_if_secret(candidate, settings), settings.derive) {
                    if let Some(event) = self.event_of(variant, is_finished, &known_secrets) {
                        batch.events.push(WaitingEvent { event: Ok(event), surroundings: surroundings.clone() });
                    }
                }
            }
        }
        Ok(())
    }

    /// Applies `--exclude` to a candidate. Returns `None` for a rejection that an earlier run has stored. Stored
    /// rejections have their secrets masked, so the second pass checks each rejection again after masking it.
    fn event_of(&self, candidate: Candidate, is_finished: bool, secrets: &KnownSecrets) -> Option<ParserEvent> {
        match candidate {
            Err(rejection) if is_finished || self.excluded.has_rejection(&rejection) => None,
            Ok(parsed) if is_finished || self.excluded.has_derived(&parsed.function) => {
                Some(ParserEvent::Finished(parsed))
            }
            new_candidate => Some(ParserEvent::Candidate(new_candidate, secrets.clone())),
        }
    }
}

impl ParsedBatch {
    fn of_failure(failure: Failure) -> Self {
        let mut batch = Self::default();
        batch.push(Err(failure));
        batch
    }

    /// Adds an event that needs no other files.
    fn push(&mut self, event: Result<ParserEvent, Failure>) {
        self.events.push(WaitingEvent { event, surroundings: None });
    }

    /// Notes that the first pass has reached a row or file, and returns the folders around it. What is already known
    /// about the file is stored in those folders, so that the file need not be read again.
    fn enter_file(&mut self, row: &RowEntries, secrets: &[String], settings: &CollectSettings) -> Option<Surroundings> {
        let RowEntry::Code(first) = row.first()? else { return None };
        let Some(file) = &first.repository else {
            // A rejected row without a repository may stand between two rows of one repository. So only an accepted
            // row shows that the first pass has left that repository.
            if first.code.is_ok() {
                self.last_code = Some(LastCode::WithoutRepository);
            }
            return None;
        };
        self.last_code = Some(LastCode::InRepository(file.clone()));

        let surroundings = Surroundings::of(file)?;
        if self.folders.last() != Some(&surroundings.outermost) {
            self.folders.push(surroundings.outermost.clone());
        }

        if has_secrets_of_whole_file(first, row.len(), settings) {
            surroundings.outermost.add_secrets(&file.path, secrets);
        }

        // A rejected file gives no calls. It is added as an empty module, so that the project need not read it again.
        if first.code.is_err()
            && let Some(project) = &surroundings.project
        {
            _ = python::with_module("", |empty_module| project.add_calls(empty_module, &file.path, &[]));
        }
        Some(surroundings)
    }

    /// Whether the first pass is still in one of the folders that this batch needs.
    fn must_wait(&self, last_code: &LastCode) -> bool {
        match last_code {
            LastCode::InRepository(file) => self.folders.iter().any(|folder| folder.contains(file)),
            LastCode::WithoutRepository => false,
        }
    }
}

/// Whether the entries of a row contain the same secrets that would be found by reading the whole file. Only then may
/// the secrets from the first pass be stored in the file's folder. Otherwise the output would depend on timing.
fn has_secrets_of_whole_file(first: &LocatedCode, entry_count: usize, settings: &CollectSettings) -> bool {
    let is_cut_off = first.code.as_ref().is_err_and(|rejection| rejection.reason == Reason::TooLarge);
    let may_lack_cells = settings.sample.is_some();
    let is_table_row_with_rejected_cells = first.location.row.is_some() && entry_count > 1;
    !is_cut_off && !may_lack_cells && !is_table_row_with_rejected_cells
}

/// Returns the same batches, but holds each back until the first pass has left the folders that it needs.
fn after_their_folders(batches: impl Iterator<Item = ParsedBatch>) -> impl Iterator<Item = ParsedBatch> {
    let mut batches = batches.fuse();
    let mut waiting = VecDeque::<ParsedBatch>::new();
    let mut waiting_bytes = 0;
    let mut last_code = LastCode::WithoutRepository;

    iter::from_fn(move || {
        // Take further batches until the oldest one is ready, or too many wait.
        while waiting_bytes <= MAX_WAITING_BYTES && waiting.front().is_none_or(|oldest| oldest.must_wait(&last_code)) {
            let Some(mut batch) = batches.next() else { break };
            if let Some(code) = batch.last_code.take() {
                last_code = code;
            }
            waiting_bytes += batch.bytes;
            waiting.push_back(batch);
        }

        let oldest = waiting.pop_front()?;
        waiting_bytes -= oldest.bytes;
        Some(oldest)
    })
}

fn second_pass(
    batch: ParsedBatch,
    excluded: &Excluded,
    settings: &CollectSettings,
) -> Vec<Result<ParserEvent, Failure>> {
    let mut events = Vec::new();
    for WaitingEvent { event, surroundings } in batch.events {
        let Ok(ParserEvent::Candidate(mut candidate, mut secrets)) = event else {
            events.push(event);
            continue;
        };

        if let Some(surroundings) = surroundings
            && let Err(failure) = learn_from_other_files(&surroundings, &mut candidate, &mut secrets)
        {
            events.push(Err(failure));
            continue;
        }

        let candidate = without_secrets(candidate, &secrets, settings);
        let was_rejected_before = candidate.as_ref().is_err_and(|rejection| excluded.has_rejection(rejection));
        if !was_rejected_before {
            events.push(Ok(ParserEvent::Candidate(candidate, secrets)));
        }
    }
    events
}

/// Adds the secrets of the surrounding folders to `secrets`, and gives an accepted function the calls in its project.
fn learn_from_other_files(
    surroundings: &Surroundings,
    candidate: &mut Candidate,
    secrets: &mut KnownSecrets,
) -> Result<(), Failure> {
    secrets.add(surroundings.outermost.secrets()?);

    if let Some(project) = &surroundings.project {
        let index = project.index()?;
        secrets.add(Arc::clone(&index.secrets));
        if let Ok(parsed) = candidate {
            parsed.add_calls_in_project(&index);
        }
    }
    Ok(())
}

/// Keeps all secrets out of a candidate. A function loses the calls that contain one, and is rejected if its code repeats
/// one. In a rejection, they are masked.
fn without_secrets(mut candidate: Candidate, known: &KnownSecrets, settings: &CollectSettings) -> Candidate {
    if let Ok(parsed) = &mut candidate {
        let repeats_secrets = parsed.add_secrets(known);
        secrets::clean_hints(&mut parsed.function, &parsed.source.secrets, settings);
        if repeats_secrets {
            candidate = reject_if_secret(candidate, settings);
        }
    }
    candidate.map_err(|rejection| known.mask(rejection, settings))
}
