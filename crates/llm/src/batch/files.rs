//! Exchanges a batch through a folder: `NAME.requests.jsonl` goes in, and `NAME.results.jsonl` comes back.

use std::{
    fs::File,
    io::{self, BufRead, BufReader},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context as _;
use runtime::{failpoint, print_note};
use serde::de::IgnoredAny;

use super::saved::Batch;
use crate::cache::shared_file_in;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A file that lacks results may still be written to. It is taken when it has not changed for so long.
const QUIET_TIME: Duration = Duration::from_secs(5 * 60);

/// Puts the requests into the folder, and returns the file with their results when it is there.
pub(super) async fn wait_for_results(batch: &Batch, folder: &Path, model: &str) -> anyhow::Result<PathBuf> {
    let [requests, results] = ["requests", "results"].map(|kind| folder.join(format!("{}.{kind}.jsonl", batch.name)));
    let count = batch.requests.len();
    if !results.exists() {
        copy(&batch.path("requests.jsonl"), &requests).with_context(|| format!("writing {}", requests.display()))?;
        failpoint::pass("batch-sent");
        print_note!(
            "{}: waiting for the answers (requests: {count}). To get them:\n  vllm run-batch --model {model} -i {} -o {}",
            batch.name,
            requests.display(),
            results.display()
        );
    }
    let (mut known_bytes, mut has_warned) = (0, false);
    loop {
        if let Some(metadata) = results.metadata().ok().filter(|metadata| metadata.len() > 0) {
            let has_grown = std::mem::replace(&mut known_bytes, metadata.len()) != metadata.len();
            let is_quiet = metadata.modified()?.elapsed().is_ok_and(|age| age >= QUIET_TIME);
            if is_quiet || has_grown && whole_lines(&results)? >= count {
                return Ok(results);
            }
            if !has_grown && !std::mem::replace(&mut has_warned, true) {
                let minutes = QUIET_TIME.as_secs() / 60;
                print_note!(
                    "{} lacks results; it is taken when it has not changed for {minutes} minutes",
                    results.display()
                );
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The copy appears only when it is complete.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let mut file = shared_file_in(to.parent().unwrap_or(to))?;
    io::copy(&mut File::open(from)?, &mut file)?;
    file.persist(to)?;
    Ok(())
}

fn whole_lines(file: &Path) -> io::Result<usize> {
    let lines = BufReader::new(File::open(file)?).split(b'\n').map_while(Result::ok);
    let without_mark = |line: Vec<u8>| line.strip_prefix("\u{feff}".as_bytes()).map(Vec::from).unwrap_or(line);
    Ok(lines.map(without_mark).filter(|line| serde_json::from_slice::<IgnoredAny>(line).is_ok()).count())
}
