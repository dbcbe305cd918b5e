//! A file of answers, each under a key. It only grows, and only the keys are kept in memory.

use std::{cell::RefCell, collections::HashMap, fs::File, os::unix::fs::FileExt as _, path::Path};

use runtime::saved_state::Journal;

use crate::{answer::Answer, compat::read_answer_line};

/// A journal with one line for each answer.
pub struct AnswerStore {
    journal: RefCell<Journal>,
    /// The journal's file, opened for reading.
    file: File,
    /// The length of the journal when it was opened.
    bytes_at_start: u64,
    /// The line for each key.
    lines: RefCell<HashMap<String, LineInJournal>>,
}

#[derive(Clone, Copy)]
struct LineInJournal {
    start: u64,
    length: usize,
}

impl AnswerStore {
    /// Opens the journal, or creates it.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn open(path: &Path) -> anyhow::Result<Self> {
        let mut lines = HashMap::new();
        // The closure tells the journal whether a line is intact.
        let journal = Journal::open(path, |line, start| {
            let Ok((key, _)) = read_answer_line(line) else { return false };
            lines.insert(key, LineInJournal { start, length: line.len() });
            true
        })?;

        let bytes_at_start = journal.bytes();
        Ok(Self { journal: journal.into(), file: File::open(path)?, bytes_at_start, lines: lines.into() })
    }

    pub(super) fn is_from_earlier_process(&self, key: &str) -> bool {
        self.lines.borrow().get(key).is_some_and(|line| line.start < self.bytes_at_start)
    }

    /// Returns the answer that is stored under a key.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn get(&self, key: &str) -> anyhow::Result<Option<Answer>> {
        let Some(line) = self.lines.borrow().get(key).copied() else { return Ok(None) };

        let mut text = vec![0; line.length];
        self.file.read_exact_at(&mut text, line.start)?;
        let (_, answer) = read_answer_line(&text)?;
        Ok(answer)
    }

    /// Stores an answer.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn put(&self, key: &str, answer: &Answer) -> std::io::Result<()> {
        let mut journal = self.journal.borrow_mut();
        let start = journal.bytes();
        journal.append_record(&(key, answer))?;

        let length = (journal.bytes() - start) as usize;
        self.lines.borrow_mut().insert(key.to_owned(), LineInJournal { start, length });
        Ok(())
    }
}
