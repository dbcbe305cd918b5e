//! Parses raw code on all cores, in input order.

use std::{iter, sync::mpsc::sync_channel, thread};

use records::SkippedRows;
use runtime::{error::Failure, parallel};

use super::{
    CollectSettings,
    benchmarks::Benchmarks,
    candidates::{Candidate, candidates_of},
    location::Position,
    reader::{Entry, Row},
};

/// Rows or files that a thread parses at a time …
const BATCH_LEN: usize = 32;

/// … and the size at which a batch ends early.
const BATCH_BYTES: usize = 1 << 18;

/// Parsed batches that wait for the collector.
const BATCHES_AHEAD: usize = 8;

/// What the parser has found next.
pub(super) enum Parsed {
    Candidate(Candidate),
    Skipped(SkippedRows),
    /// All candidates before this position have come.
    Reached(Position),
}

/// Finds the functions in everything that `rows` returns. An error ends both iterators.
pub(super) fn parse_all(
    mut rows: impl Iterator<Item = Result<(Row, Position), Failure>> + Send + 'static,
    benchmarks: Benchmarks,
    settings: &CollectSettings,
) -> Box<dyn Iterator<Item = Result<Parsed, Failure>> + Send> {
    let settings = settings.clone();
    let (sender, parsed) = sync_channel(BATCHES_AHEAD);
    let work = move || {
        let threads = settings.parse_threads.map(usize::from);
        let threads = threads.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));
        let mut count = 0;
        let next_batch = || {
            // Batches grow with what has been read, so that a run that stops early has not read far ahead.
            let length = (count / (2 * (parallel::STARTED_AHEAD * threads + BATCHES_AHEAD))).clamp(1, BATCH_LEN);
            let (mut batch, mut bytes) = (Vec::new(), 0);
            while batch.len() < length && bytes < BATCH_BYTES {
                let Some(row) = rows.next() else { break };
                bytes += row.iter().flat_map(|(row, _)| row).map(Entry::size_bytes).sum::<usize>();
                batch.push(row);
            }
            count += batch.len();
            Some(batch).filter(|batch| !batch.is_empty())
        };
        let parse_entry = |entry| match entry {
            Entry::Skipped(rows) => vec![Ok(Parsed::Skipped(rows))],
            Entry::Code(code) => match candidates_of(*code, &benchmarks, &settings) {
                Ok(found) => found.into_iter().map(Parsed::Candidate).map(Ok).collect(),
                Err(failure) => vec![Err(failure)],
            },
        };
        let parse = |batch: Vec<Result<(Row, Position), Failure>>| {
            let mut candidates = Vec::new();
            let end = batch.last().and_then(|row| Some(row.as_ref().ok()?.1));
            for row in batch {
                match row {
                    Ok((row, _)) => candidates.extend(row.into_iter().flat_map(parse_entry)),
                    Err(failure) => candidates.push(Err(failure)),
                }
            }
            candidates.extend(end.map(Parsed::Reached).map(Ok));
            candidates
        };
        // Sending fails if the collector has stopped early.
        let _ = parallel::for_each_in_order_on(Some(threads), next_batch, parse, |candidates| sender.send(candidates));
    };
    let mut thread = Some(thread::spawn(work));
    // A panic must not look like the end of the input.
    let panic = iter::from_fn(move || {
        let result = thread.take()?.join();
        result.err().map(|_| Err(Failure::Other(anyhow::anyhow!("a parser thread stopped unexpectedly"))))
    });
    let mut has_failed = false;
    let candidates = parsed.into_iter().flatten().chain(panic);
    Box::new(candidates.take_while(move |candidate| !std::mem::replace(&mut has_failed, candidate.is_err())))
}
