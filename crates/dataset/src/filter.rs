//! The command `case2code assemble`: reads executed functions as JSON Lines and writes samples as JSON Lines.

use std::io::{self, BufRead, Read as _, Write};

use anyhow::Context as _;
use assemble::Assembler;
use records::{ExecutedFunction, FilterCounts, ItemOutcome, Rejection, read_record};
use runtime::{error::Failure, parallel};

use crate::{
    output::{Layout, rows::add_line},
    published_rows,
    shard::assemble_or_reject,
};

/// Each thread works on about this many bytes of lines at a time.
const CHUNK_BYTES: u64 = 1 << 17;

/// Consecutive whole lines of the input.
struct LineChunk {
    /// The number of the first line in the input, from 1.
    first_line: u64,
    text: Vec<u8>,
}

/// What has become of a [`LineChunk`]. The samples and the rejections are JSON Lines.
#[derive(Default)]
struct AssembledChunk {
    counts: FilterCounts,
    samples: Vec<u8>,
    rejections: Vec<u8>,
}

/// Writes samples to `output` in the order of the input. `rejected` receives both the new rejections and the rejections
/// that were already in the input. `source` is the name of the input in messages.
///
/// The result counts functions, not samples. If reading fails, everything written so far consists of complete lines.
pub fn run_filter(
    input: &mut (dyn BufRead + Send),
    source: &str,
    assembler: &Assembler,
    output: &mut dyn Write,
    mut rejected: Option<&mut dyn Write>,
) -> Result<FilterCounts, Failure> {
    let mut counts = FilterCounts::default();
    let mut next_line = 1;

    let read = || read_chunk(input, &mut next_line).transpose();
    let assemble = |chunk: io::Result<LineChunk>| {
        let chunk = chunk.context("reading executed functions")?;
        assemble_chunk(&chunk, source, assembler)
    };
    let write = |assembled: anyhow::Result<AssembledChunk>| {
        let assembled = assembled?;
        counts.passed += assembled.counts.passed;
        counts.rejected += assembled.counts.rejected;
        if let Some(rejected) = &mut rejected {
            rejected.write_all(&assembled.rejections).context("writing rejections")?;
        }
        output.write_all(&assembled.samples).context("writing samples")
    };
    parallel::for_each_in_order(read, assemble, write)?;

    output.flush().context("writing samples")?;
    if let Some(rejected) = &mut rejected {
        rejected.flush().context("writing rejections")?;
    }
    Ok(counts)
}

/// Reads [`CHUNK_BYTES`] and the rest of the last line, and advances `next_line`. Returns `None` at the end of the input.
fn read_chunk(input: &mut dyn BufRead, next_line: &mut u64) -> io::Result<Option<LineChunk>> {
    // The extra quarter is room for the rest of the last line.
    let mut text = Vec::with_capacity(CHUNK_BYTES as usize * 5 / 4);
    (&mut *input).take(CHUNK_BYTES).read_to_end(&mut text)?;
    input.read_until(b'\n', &mut text)?;
    if text.is_empty() {
        return Ok(None);
    }

    let first_line = *next_line;
    *next_line += memchr::memchr_iter(b'\n', &text).count() as u64;
    Ok(Some(LineChunk { first_line, text }))
}

fn assemble_chunk(chunk: &LineChunk, source: &str, assembler: &Assembler) -> anyhow::Result<AssembledChunk> {
    let layout = Layout::of(assembler.settings());
    let mut assembled = AssembledChunk { samples: Vec::with_capacity(chunk.text.len()), ..AssembledChunk::default() };

    for (number, line) in (chunk.first_line..).zip(split_lines(&chunk.text)) {
        if line.trim_ascii().is_empty() {
            continue;
        }

        match read_executed(source, number, line).and_then(|executed| assemble_or_reject(executed, assembler)) {
            Ok(samples) => {
                assembled.counts.passed += 1;
                for sample in &samples {
                    add_line(sample, layout, &mut assembled.samples)?;
                }
            }
            Err(rejection) => {
                assembled.counts.rejected += 1;
                assembled.rejections.extend(records::line(&rejection)?);
            }
        }
    }
    Ok(assembled)
}

/// Splits a text at each line break. `memchr` finds them faster than a loop over the bytes.
fn split_lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut start = 0;
    memchr::memchr_iter(b'\n', text).chain([text.len()]).map(move |end| {
        let line = &text[start..end];
        start = end + 1;
        line
    })
}

/// Reads a line from the stage `execute`. It may also be a rejection of an earlier stage, or a row of the published
/// Case2Code dataset.
fn read_executed(source: &str, number: u64, text: &[u8]) -> Result<ExecutedFunction, Box<Rejection>> {
    let outcome = std::str::from_utf8(text).ok().and_then(|text| ItemOutcome::read(text).ok());
    match outcome {
        Some(ItemOutcome::Executed(executed)) => Ok(*executed),
        Some(ItemOutcome::Rejected(rejection)) => Err(rejection),
        // If the line is no published row either, `read_record` makes the rejection that says what is wrong with it.
        None => published_rows::read(source, number, text).unwrap_or_else(|| read_record(source, number, text)),
    }
}
