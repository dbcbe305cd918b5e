//! What a trainer sees of the rewards: the log of episodes, and a line in the server's own log each minute.

use std::{
    fs::{File, OpenOptions},
    io::Write,
    os::unix::fs::FileExt,
    path::Path,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use runtime::{error::Failure, log_throttle::LogThrottle};
use serde_json::json;

use super::ServeMetrics;
use evaluate::{episode::Episode, reward::Reward};

const SUMMARY_INTERVAL: Duration = Duration::from_secs(60);
/// More of an answer is not logged.
const MAX_ANSWER_BYTES: usize = 64 << 10;

/// A file with one line of JSON for each finished episode. Several servers may append to it.
pub struct EpisodeLog {
    file: Mutex<File>,
    throttle: LogThrottle,
}

impl EpisodeLog {
    /// Opens or creates the file.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn open(path: &Path) -> Result<Self, Failure> {
        let file = OpenOptions::new().create(true).read(true).append(true).open(path).and_then(|mut file| {
            // A crash may have cut off the last line.
            let (length, mut last) = (file.metadata()?.len(), [0]);
            if length > 0 && file.read_at(&mut last, length - 1)? == 1 && last != *b"\n" {
                file.write_all(b"\n")?;
            }
            Ok(file)
        });
        let file = file.map_err(|error| Failure::Usage(format!("--episode-log {}: {error}", path.display())))?;
        Ok(Self { file: file.into(), throttle: LogThrottle::default() })
    }

    pub(super) fn add(&self, Episode { row, state, .. }: &Episode, answer: &str, reward: &Reward, time: Duration) {
        let line = json!({
            "id": row.id,
            "level": row.level,
            "reward": reward.reward,
            "failure": reward.failure,
            "turns": state.turns,
            "answer": answer[answer.ceil_char_boundary(answer.len().saturating_sub(MAX_ANSWER_BYTES))..],
            "scoring_ms": time.as_millis() as u64,
        });
        let written =
            self.file.lock().unwrap_or_else(PoisonError::into_inner).write_all(format!("{line}\n").as_bytes());
        if let Some(error) = written.err().filter(|_| self.throttle.allows("write")) {
            tracing::error!(%error, "cannot write to --episode-log; rewards go on without it");
        }
    }
}

/// Logs the rewards of each minute that had some.
pub(super) async fn keep_summarizing(metrics: &ServeMetrics) -> std::convert::Infallible {
    let mut before = metrics.answers();
    loop {
        tokio::time::sleep(SUMMARY_INTERVAL).await;
        let now = metrics.answers();
        let [won, lost, unknown] = std::array::from_fn(|at| now[at] - before[at]);
        if now != std::mem::replace(&mut before, now) {
            tracing::info!(won, lost, unknown, open_episodes = metrics.episodes.get(), "answers in the last minute");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::EpisodeLog;

    #[test]
    fn a_line_that_was_cut_off_is_ended_once() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, "{}\n{\"id").expect("a log");
        for _ in 0..2 {
            EpisodeLog::open(file.path()).expect("an open log");
        }
        assert_eq!(std::fs::read_to_string(&file).expect("a log"), "{}\n{\"id\n");
    }
}
