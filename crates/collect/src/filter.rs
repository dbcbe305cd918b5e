use std::{io::Write, path::PathBuf};

use anyhow::Context as _;
use records::{Counts, FlagCounts, UnreadFiles, line, reason::Reason};
use runtime::error::Failure;

use super::{CollectSettings, Collector, record};

/// Runs `case2code collect INPUT…`: writes the functions to `out` and the rejections to `rejected`, as JSON Lines.
///
/// # Errors
/// The input cannot be read, or the output cannot be written.
pub fn run_filter(
    arguments: &[PathBuf],
    settings: &CollectSettings,
    out: &mut dyn Write,
    mut rejected: Option<&mut dyn Write>,
) -> Result<Counts, Failure> {
    let (mut counts, mut flags) = (Counts::default(), FlagCounts::default());
    let (mut unread, mut unreadable) = (UnreadFiles::default(), 0);
    let mut collector = Collector::new(arguments, settings)?;
    for item in &mut collector {
        match item?.outcome {
            Ok(function) => {
                record::write(function, out).context("writing functions")?;
                counts.passed += 1;
            }
            Err(rejection) => {
                if let Some(rejected) = &mut rejected {
                    line(&rejection).and_then(|line| rejected.write_all(&line)).context("writing rejections")?;
                }
                unread.add(&rejection);
                unreadable += u64::from(rejection.reason == Reason::Unreadable);
                flags.add(&rejection);
                counts.rejected += 1;
            }
        }
    }
    out.flush().context("writing functions")?;
    if let Some(rejected) = &mut rejected {
        rejected.flush().context("writing rejections")?;
    }
    for (flag, count) in flags.largest() {
        tracing::info!("{count} rejected functions lack nothing but what {flag} allows");
    }
    unread.lines().chain(collector.skipped_rows().line()).for_each(|line| runtime::print_note!("{line}"));
    // Files are checked at the start, but stdin cannot be.
    if counts.passed == 0 && unreadable > 0 && unreadable == counts.rejected && settings.sample.is_none() {
        let flag = if settings.blobs.is_some() { "--blobs" } else { "--content-column" };
        return Err(Failure::Unavailable(format!("no row of the input can be read; see {flag}")));
    }
    Ok(counts)
}
