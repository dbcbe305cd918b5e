//! The command `case2code collect`, which prints the functions of its input.

use std::{io::Write, path::PathBuf};

use anyhow::Context as _;
use records::{FilterCounts, FlagCounts, Rejection, SkippedRows, UnreadFiles, line, reason::Reason};
use runtime::error::Failure;

use super::{CollectSettings, Collector, reading::record};

/// Runs `case2code collect INPUT…`: writes the functions to `out` and the rejections to `rejected`, as JSON Lines.
///
/// # Errors
/// The input cannot be read, or the output cannot be written.
pub fn run_filter(
    arguments: &[PathBuf],
    settings: &CollectSettings,
    out: &mut dyn Write,
    mut rejected: Option<&mut dyn Write>,
) -> Result<FilterCounts, Failure> {
    let mut tally = CollectTally::default();
    let mut collector = Collector::new(arguments, settings)?;
    for item in &mut collector {
        match item?.outcome {
            Ok(function) => {
                record::write(function, out).context("writing functions")?;
                tally.counts.passed += 1;
            }
            Err(rejection) => {
                if let Some(rejected) = &mut rejected {
                    line(&rejection).and_then(|line| rejected.write_all(&line)).context("writing rejections")?;
                }
                tally.add_rejection(&rejection);
            }
        }
    }

    out.flush().context("writing functions")?;
    if let Some(rejected) = &mut rejected {
        rejected.flush().context("writing rejections")?;
    }
    tally.print_notes(collector.skipped_rows());

    // A file without a readable row fails at the start. Stdin cannot be checked in advance, so it is checked here. With
    // `--sample`, the counts cover only a part of the rows, and prove nothing.
    if tally.is_all_unreadable() && settings.sample.is_none() {
        let flag = if settings.blobs.is_some() { "--blobs" } else { "--content-column" };
        return Err(Failure::Unavailable(format!("no row of the input can be read; see {flag}")));
    }
    Ok(tally.counts)
}

/// What the command counts for the notes at its end.
#[derive(Default)]
struct CollectTally {
    counts: FilterCounts,
    /// For each flag, the rejected functions that it would allow.
    flags: FlagCounts,
    unread_files: UnreadFiles,
    /// The rejections with the reason `unreadable`.
    unreadable: u64,
}

impl CollectTally {
    fn add_rejection(&mut self, rejection: &Rejection) {
        self.unread_files.add(rejection);
        self.unreadable += u64::from(rejection.reason == Reason::Unreadable);
        self.flags.add(rejection);
        self.counts.rejected += 1;
    }

    fn is_all_unreadable(&self) -> bool {
        self.counts.passed == 0 && self.unreadable > 0 && self.unreadable == self.counts.rejected
    }

    fn print_notes(&mut self, skipped_rows: SkippedRows) {
        for (flag, count) in std::mem::take(&mut self.flags).largest() {
            tracing::info!("{count} rejected functions lack nothing but what {flag} allows");
        }
        for line in self.unread_files.lines().chain(skipped_rows.line()) {
            runtime::print_note!("{line}");
        }
    }
}
