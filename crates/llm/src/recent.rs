//! Keeps the latest replies in memory, and in a run also in a file.
//!
//! A function that comes back asks the same questions again: the broker has delivered it twice, or an earlier attempt was
//! interrupted. The answers are not paid for again then, even without `--cache`.

use std::{
    collections::{HashMap, VecDeque},
    fs::{self, File},
    io::{ErrorKind, Write as _},
    path::{Path, PathBuf},
};

use parking_lot::{Mutex, MutexGuard};
use runtime::saved_state;

use crate::protocol::Reply;

/// The names of the files begin so.
pub(crate) const FILE_PREFIX: &str = "replies";
/// Maximum size of all replies together.
const MAX_BYTES: usize = 64 << 20;
/// What a reply takes besides its texts: its fields, and its places in the table and in the queue.
const ENTRY_BYTES: usize = 1 << 10;

/// The latest replies, by the hash of their requests.
#[derive(Debug, Default)]
pub struct RecentReplies(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    replies: HashMap<blake3::Hash, Reply>,
    /// The oldest is first.
    order: VecDeque<blake3::Hash>,
    bytes: usize,
    /// The file to which each new reply is appended.
    log: Option<(PathBuf, File)>,
    /// The size of the replies that the file has, but that are no longer in memory.
    dropped_bytes: usize,
}

impl State {
    /// Replaces the file by one with the replies in memory.
    fn write_log(&mut self, path: PathBuf) -> anyhow::Result<()> {
        let lines: String = self.order.iter().map(|hash| line_of(hash, &self.replies[hash])).collect();
        saved_state::replace(&path, lines.as_bytes())?;
        let file = File::options().append(true).open(&path)?;
        self.log = Some((path, file));
        self.dropped_bytes = 0;
        Ok(())
    }

    fn append(&mut self, hash: &blake3::Hash, reply: &Reply) -> anyhow::Result<()> {
        let Some((path, file)) = &mut self.log else { return Ok(()) };
        if self.dropped_bytes > MAX_BYTES {
            let path = path.clone();
            return self.write_log(path);
        }
        Ok(file.write_all(line_of(hash, reply).as_bytes())?)
    }
}

impl RecentReplies {
    pub(crate) fn get(&self, hash: &blake3::Hash) -> Option<Reply> {
        self.lock().replies.get(hash).cloned()
    }

    pub(crate) fn put(&self, hash: blake3::Hash, reply: &Reply) {
        let mut state = self.lock();
        if state.replies.insert(hash, reply.clone()).is_some() {
            return;
        }
        state.order.push_back(hash);
        state.bytes += bytes_of(reply);
        while state.bytes > MAX_BYTES {
            let Some(oldest) = state.order.pop_front() else { return };
            let bytes = state.replies.remove(&oldest).map_or(0, |reply| bytes_of(&reply));
            state.bytes -= bytes;
            state.dropped_bytes += bytes;
        }
        if let Err(error) = state.append(&hash, reply) {
            tracing::warn!(%error, "cannot save an answer; after a restart, it may be asked for again");
        }
    }

    /// Adds the replies that earlier processes have saved in the folder `state`, and saves all further ones there.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn keep_in(&self, state: &Path, role: Option<&str>) -> anyhow::Result<()> {
        let suffix = role.map(|role| format!("-{role}")).unwrap_or_default();
        let path = state.join(format!("{FILE_PREFIX}{suffix}.jsonl"));
        for (hash, reply) in [read(&path.with_extension("json"))?, read(&path)?].concat() {
            self.put(hash, &reply);
        }
        self.lock().write_log(path)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // No code panics while it holds the lock.
        self.0.lock()
    }
}

fn bytes_of(reply: &Reply) -> usize {
    ENTRY_BYTES + reply.reasoning.len() + reply.texts().map(str::len).sum::<usize>()
}

/// Each line is a list of replies. Up to 0.6.0, a file `.json` has all of them in one line.
fn line_of(hash: &blake3::Hash, reply: &Reply) -> String {
    format!("{}\n", serde_json::json!([(hash.to_string(), reply)]))
}

/// Reads a file of replies, which may be missing. A crash may have damaged a line, whose request is then sent again.
pub(crate) fn read(path: &Path) -> anyhow::Result<Vec<(blake3::Hash, Reply)>> {
    let text = match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        text => text?,
    };
    let lists = text.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice::<Vec<(String, Reply)>>);
    lists.flatten().map(|(hash, reply)| Ok((hash.parse()?, reply))).collect()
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
