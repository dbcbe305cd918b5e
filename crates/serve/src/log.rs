//! Logs rewards: each episode goes to the episode log, and a summary goes to the server's log once a minute.
//!
//! The summary counts the answers that won (reward 1), lost, or could not be scored.

use std::{
    collections::{HashSet, VecDeque},
    fs::{self, File, OpenOptions},
    io::{self, Write},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    time::Duration,
};

use evaluate::episode::Episode;
use parking_lot::Mutex;
use reward::Reward;
use runtime::{error::Failure, log_throttle::LogThrottle};
use serde_json::json;

use super::ServeMetrics;

const SUMMARY_INTERVAL: Duration = Duration::from_secs(60);
/// Of a longer answer, only this many bytes at the end are logged.
const MAX_ANSWER_BYTES: usize = 64 << 10;

/// The number of finished episodes that are remembered.
const MAX_REMEMBERED_EPISODES: usize = 50_000;

/// The most recently answered episodes, kept so that a repeated request is not counted and logged twice.
#[derive(Default)]
pub(super) struct AnsweredEpisodes {
    latest: Mutex<RecentKeys>,
}

#[derive(Default)]
struct RecentKeys {
    keys: HashSet<u64>,
    /// The keys by age, the oldest first.
    order: VecDeque<u64>,
}

impl AnsweredEpisodes {
    /// Remembers that the episode has got this answer. Returns whether that is new.
    pub fn remember(&self, episode: &Episode, answer: &str) -> bool {
        let key = key_of(episode, answer);
        let mut latest = self.latest.lock();
        let RecentKeys { keys, order } = &mut *latest;

        let is_new = keys.insert(key);
        if !is_new {
            return false;
        }

        order.push_back(key);
        for oldest in order.drain(..order.len().saturating_sub(MAX_REMEMBERED_EPISODES)) {
            keys.remove(&oldest);
        }
        true
    }
}

fn key_of(episode: &Episode, answer: &str) -> u64 {
    let hash = blake3::Hasher::new().update(&episode.state.id.to_le_bytes()).update(answer.as_bytes()).finalize();
    u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

fn open_to_append(path: &Path) -> io::Result<File> {
    let mut file = OpenOptions::new().create(true).read(true).append(true).open(path)?;

    // A crash may have cut off the last line. It is ended, so that the next entry has a line of its own.
    let length = file.metadata()?.len();
    let mut last = [0];
    if length > 0 && file.read_at(&mut last, length - 1)? == 1 && last != *b"\n" {
        file.write_all(b"\n")?;
    }
    Ok(file)
}

/// A file with one line of JSON for each finished episode. Several servers may append to it. If it is renamed or deleted,
/// the next line begins a new one.
pub struct EpisodeLog {
    path: PathBuf,
    file: Mutex<File>,
    throttle: LogThrottle,
}

impl EpisodeLog {
    /// Opens or creates the file.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn open(path: &Path) -> Result<Self, Failure> {
        let file = open_to_append(path);
        let file = file.map_err(|error| Failure::Usage(format!("--episode-log {}: {error}", path.display())))?;
        Ok(Self { path: path.to_owned(), file: file.into(), throttle: LogThrottle::default() })
    }

    fn append(&self, line: &str) -> io::Result<()> {
        let mut file = self.file.lock();
        let inode_at_path = fs::metadata(&self.path).map(|metadata| metadata.ino()).ok();
        let was_moved = inode_at_path != Some(file.metadata()?.ino());
        if was_moved {
            *file = open_to_append(&self.path)?;
        }
        file.write_all(line.as_bytes())
    }

    pub(super) fn add(&self, episode: &Episode, answer: &str, reward: &Reward, time: Duration) {
        let Episode { row, state } = episode;
        let line = json!({
            "id": row.id,
            "episode": format!("{:016x}", key_of(episode, answer)),
            "level": row.level,
            "reward": reward.reward,
            "failure": reward.failure,
            "turns": state.turns,
            "answer": answer[answer.ceil_char_boundary(answer.len().saturating_sub(MAX_ANSWER_BYTES))..],
            "scoring_ms": time.as_millis() as u64,
        });
        let written = self.append(&format!("{line}\n"));
        if let Err(error) = written
            && self.throttle.allows("write")
        {
            tracing::error!(%error, "cannot write to --episode-log; rewards go on without it");
        }
    }
}

/// Logs the rewards of each minute that had some.
pub(super) async fn keep_summarizing(metrics: &ServeMetrics) -> ! {
    let mut before = metrics.answers();
    loop {
        tokio::time::sleep(SUMMARY_INTERVAL).await;
        let now = metrics.answers();
        let [won, lost, unknown] = std::array::from_fn(|at| now[at] - before[at]);
        if now != before {
            tracing::info!(won, lost, unknown, open_episodes = metrics.episodes.get(), "answers in the last minute");
        }
        before = now;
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

    #[test]
    fn a_log_that_is_moved_away_begins_again() {
        let folder = tempfile::tempdir().expect("a folder");
        let (path, old) = (folder.path().join("log"), folder.path().join("log.1"));
        let log = EpisodeLog::open(&path).expect("an open log");
        log.append("1\n").and_then(|()| std::fs::rename(&path, &old)).and_then(|()| log.append("2\n")).expect("lines");
        assert_eq!([old, path].map(|it| std::fs::read_to_string(it).expect("a log")), ["1\n", "2\n"]);
    }
}
