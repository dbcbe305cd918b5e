//! The files that parts write for each other. A *letter* is one such file, with keys or verdicts for one part.
//!
//! `ROUND/to-J/from-K-N` is the N-th letter from part K to part J. After its last letter, part K writes the summary
//! `ROUND/from-K.json`, which tells the other parts that it has finished the round.
//!
//! One round sends the keys, and a second one the verdicts.

use std::fmt::Display;

use remote::SharedFolder;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

/// The letters to all parts are written when they have this size together.
const OUTBOX_BYTES: usize = 64 << 20;

/// What the letters contain. All keys are sent before any verdict.
#[derive(Clone, Copy)]
pub enum Round {
    Keys,
    Verdicts,
}

impl Round {
    fn folder(self) -> &'static str {
        match self {
            Self::Keys => "keys",
            Self::Verdicts => "verdicts",
        }
    }

    fn letter_name(self, from: u32, to: u32, number: u64) -> String {
        format!("{}/to-{to}/from-{from}-{number}", self.folder())
    }

    fn summary_name(self, from: u32) -> String {
        format!("{}/from-{from}.json", self.folder())
    }
}

/// What a part has sent in a round. This is the content of its summary.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentLetters {
    /// The number of letters to each part. Every part gets the same number.
    letters: u64,
    /// A hash of all these letters.
    digest: String,
}

/// One part's access to the shared folder.
pub struct Mail<'a> {
    pub folder: &'a SharedFolder,
    pub part: u32,
    pub parts: u32,
}

impl Mail<'_> {
    /// Writes the summary, and so tells the other parts that this part has finished a round.
    pub fn finish(&self, round: Round, sent: &SentLetters) -> Result<(), Failure> {
        self.write(&round.summary_name(self.part), serde_json::json!(sent).to_string().into_bytes())
    }

    /// Reads the summary of a part. Returns `None` until that part has finished the round.
    pub fn sent_by(&self, round: Round, part: u32) -> Result<Option<SentLetters>, Failure> {
        let name = round.summary_name(part);
        let Some(text) = self.read(&name)? else { return Ok(None) };

        let sent = serde_json::from_slice(&text).map_err(|error| self.failure(&name, error))?;
        Ok(Some(sent))
    }

    /// Reads the summaries that `sent_by_part` still lacks. Returns the parts that have not finished the round.
    pub fn poll(&self, round: Round, sent_by_part: &mut [Option<SentLetters>]) -> Result<Vec<u32>, Failure> {
        let mut missing_parts = Vec::new();

        for (part, sent) in (0..).zip(sent_by_part) {
            if sent.is_some() {
                continue;
            }
            match self.sent_by(round, part)? {
                Some(summary) => *sent = Some(summary),
                None => missing_parts.push(part),
            }
        }
        Ok(missing_parts)
    }

    /// Whether the folder has the last letter that this part has `sent` to part 0. If it has not, the folder was
    /// emptied or replaced.
    pub fn has_last_letter(&self, round: Round, sent: &SentLetters) -> Result<bool, Failure> {
        // If nothing was sent, nothing can be lost.
        let Some(last) = sent.letters.checked_sub(1) else { return Ok(true) };
        Ok(self.read(&round.letter_name(self.part, 0, last))?.is_some())
    }

    /// Reads the letters to this part, one at a time. `sent_by_part` has the summaries of all parts.
    pub fn received(
        &self,
        round: Round,
        sent_by_part: &[SentLetters],
    ) -> impl Iterator<Item = Result<Vec<u8>, Failure>> {
        (0..).zip(sent_by_part).flat_map(move |(sender, sent)| {
            (0..sent.letters).map(move |number| self.read_letter(&round.letter_name(sender, self.part, number)))
        })
    }

    /// Reads a letter, and checks and removes the checksum at its end.
    fn read_letter(&self, name: &str) -> Result<Vec<u8>, Failure> {
        let advice = "put it back, or start the run from scratch with another --shared-index";
        let Some(mut letter) = self.read(name)? else {
            return Err(self.failure(name, format!("it is gone; {advice}")));
        };

        let checksum = letter.split_off(letter.len().saturating_sub(blake3::OUT_LEN));
        if blake3::hash(&letter) != checksum[..] {
            return Err(self.failure(name, format!("it is damaged; {advice}")));
        }
        Ok(letter)
    }

    fn read(&self, name: &str) -> Result<Option<Vec<u8>>, Failure> {
        let content = self.folder.read(name).map_err(|error| self.failure(name, error))?;
        Ok(content.map(Vec::from))
    }

    fn write(&self, name: &str, content: Vec<u8>) -> Result<(), Failure> {
        self.folder.write(name, content).map_err(|error| self.failure(name, error))
    }

    fn failure(&self, name: &str, problem: impl Display) -> Failure {
        Failure::Unavailable(format!("--shared-index: {}/{name}: {problem}", self.folder.url()))
    }
}

/// Gathers the next letter to each part in memory.
pub struct Outbox<'a> {
    mail: &'a Mail<'a>,
    round: Round,
    /// The unwritten letter to each part.
    letters: Vec<Vec<u8>>,
    /// The size of all `letters` together.
    bytes: usize,
    sent: SentLetters,
    /// Whether letters are only counted and hashed, because an earlier process has written them already.
    pub is_dry_run: bool,
}

impl<'a> Outbox<'a> {
    /// Creates an outbox whose letters follow those that are already `sent`.
    pub fn new(mail: &'a Mail<'a>, round: Round, sent: SentLetters) -> Self {
        Self { mail, round, letters: vec![Vec::new(); mail.parts as usize], bytes: 0, sent, is_dry_run: false }
    }

    /// The part that compares all keys with this hash.
    pub fn owner_of(&self, hash: u64) -> u32 {
        (hash % u64::from(self.mail.parts)) as u32
    }

    /// Appends bytes to the letter to a part.
    pub fn add(&mut self, receiver: u32, entry: &[u8]) {
        self.letters[receiver as usize].extend_from_slice(entry);
        self.bytes += entry.len();
    }

    pub fn is_full(&self) -> bool {
        self.bytes >= OUTBOX_BYTES
    }

    pub fn flush_if_full(&mut self) -> Result<(), Failure> {
        if self.is_full() {
            self.flush()?;
        }
        Ok(())
    }

    /// Writes a letter to each part, with a checksum at its end. Returns the summary of all letters so far.
    pub fn flush(&mut self) -> Result<SentLetters, Failure> {
        let mut digest = blake3::Hasher::new();
        digest.update(self.sent.digest.as_bytes());

        for (receiver, letter) in (0..).zip(&mut self.letters) {
            let mut letter = std::mem::take(letter);
            let checksum = blake3::hash(&letter);
            digest.update(checksum.as_bytes());
            letter.extend_from_slice(checksum.as_bytes());

            if !self.is_dry_run {
                let name = self.round.letter_name(self.mail.part, receiver, self.sent.letters);
                self.mail.write(&name, letter)?;
            }
        }

        self.bytes = 0;
        self.sent = SentLetters { letters: self.sent.letters + 1, digest: digest.finalize().to_string() };
        Ok(self.sent.clone())
    }
}
