//! Keeps the latest replies in memory. A run also keeps them in a file, the *log*, for its next process.
//!
//! A Python function may be processed twice, because the message broker has delivered it twice or an earlier attempt
//! was interrupted. The same requests are then made again. This module keeps the run from paying for the answers again,
//! even without `--cache`.

use std::{
    collections::{HashMap, VecDeque},
    fs::{self, File},
    io::{ErrorKind, Write as _},
    path::{Path, PathBuf},
};

use parking_lot::Mutex;
use runtime::saved_state;

use crate::{compat, protocol::Reply};

/// The name of each log begins with this.
pub(crate) const FILE_PREFIX: &str = "replies";
/// Maximum size of all replies in memory.
const MAX_BYTES: usize = 64 << 20;
/// The memory that a reply takes besides its texts: its fields, and its places in the map and in the queue.
const ENTRY_BYTES: usize = 1 << 10;

/// The latest replies, by the hash of their requests.
#[derive(Debug, Default)]
pub struct RecentReplies {
    memory: Mutex<ReplyMemory>,
}

#[derive(Debug, Default)]
struct ReplyMemory {
    replies: HashMap<blake3::Hash, Reply>,
    /// The keys of `replies`, with the oldest first.
    order: VecDeque<blake3::Hash>,
    bytes: usize,
    log: Option<ReplyLog>,
    /// The size of the replies that the log still has, but that are no longer in memory.
    dropped_bytes: usize,
}

/// The file to which each new reply is appended.
#[derive(Debug)]
struct ReplyLog {
    path: PathBuf,
    file: File,
}

impl RecentReplies {
    pub(crate) fn get(&self, hash: &blake3::Hash) -> Option<Reply> {
        self.memory.lock().replies.get(hash).cloned()
    }

    pub(crate) fn put(&self, hash: blake3::Hash, reply: &Reply) {
        let mut memory = self.memory.lock();
        match memory.replies.insert(hash, reply.clone()) {
            Some(replaced) if replaced == *reply => return,
            Some(replaced) => memory.bytes -= bytes_of(&replaced),
            None => memory.order.push_back(hash),
        }
        memory.bytes += bytes_of(reply);

        while memory.bytes > MAX_BYTES {
            let Some(oldest) = memory.order.pop_front() else { return };
            let freed_bytes = memory.replies.remove(&oldest).map_or(0, |dropped| bytes_of(&dropped));
            memory.bytes -= freed_bytes;
            memory.dropped_bytes += freed_bytes;
        }

        if let Err(error) = memory.append_to_log(&hash, reply) {
            tracing::warn!(%error, "cannot save an answer; after a restart, it may be asked for again");
        }
    }

    /// Adds the replies that earlier processes have saved in the folder `state`, and saves all further ones there.
    /// `role` names a use of a model that has its own log, such as the reviewer.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn keep_in(&self, state: &Path, role: Option<&str>) -> anyhow::Result<()> {
        let suffix = role.map(|role| format!("-{role}")).unwrap_or_default();
        let path = state.join(format!("{FILE_PREFIX}{suffix}.jsonl"));

        let mut saved_replies = read_log(&compat::old_replies_path(&path))?;
        saved_replies.extend(read_log(&path)?);
        for (hash, reply) in saved_replies {
            self.put(hash, &reply);
        }

        self.memory.lock().rewrite_log(path)
    }
}

impl ReplyMemory {
    /// Saves a reply that is in memory already. Once the log has many dropped replies, it is written anew instead.
    fn append_to_log(&mut self, hash: &blake3::Hash, reply: &Reply) -> anyhow::Result<()> {
        let Some(log) = &mut self.log else { return Ok(()) };
        if self.dropped_bytes > MAX_BYTES {
            let path = log.path.clone();
            return self.rewrite_log(path);
        }
        Ok(log.file.write_all(line_of(hash, reply).as_bytes())?)
    }

    /// Replaces the log by one with just the replies in memory.
    fn rewrite_log(&mut self, path: PathBuf) -> anyhow::Result<()> {
        let lines: String = self.order.iter().map(|hash| line_of(hash, &self.replies[hash])).collect();
        saved_state::replace(&path, lines.as_bytes())?;

        let file = File::options().append(true).open(&path)?;
        self.log = Some(ReplyLog { path, file });
        self.dropped_bytes = 0;
        Ok(())
    }
}

fn bytes_of(reply: &Reply) -> usize {
    ENTRY_BYTES + reply.reasoning.len() + reply.texts().map(str::len).sum::<usize>()
}

/// A line of the log is a list of pairs of a hash and a reply. This program writes one pair on each line.
fn line_of(hash: &blake3::Hash, reply: &Reply) -> String {
    format!("{}\n", serde_json::json!([(hash.to_string(), reply)]))
}

/// Reads a log. A missing file counts as empty.
pub(crate) fn read_log(path: &Path) -> anyhow::Result<Vec<(blake3::Hash, Reply)>> {
    let text = match fs::read(path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(error.into()),
    };

    let mut replies = Vec::new();
    for line in text.split(|byte| *byte == b'\n') {
        // A crash may have damaged a line. Its request is then sent again.
        let Ok(pairs) = serde_json::from_slice::<Vec<(String, Reply)>>(line) else { continue };
        for (hash, reply) in pairs {
            replies.push((hash.parse()?, reply));
        }
    }
    Ok(replies)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_replies_are_forgotten_too() {
        let recent = RecentReplies::default();
        let hash = |number: u32| blake3::hash(&number.to_le_bytes());
        for number in 0..100_000 {
            recent.put(hash(number), &Reply { text: "skip".into(), ..Reply::default() });
        }
        assert!(recent.get(&hash(0)).is_none());
        assert!(recent.get(&hash(99_999)).is_some());
    }
}
