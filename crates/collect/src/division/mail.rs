//! The files that parts write for each other. A *letter* is one such file, with keys or verdicts for one part.
//!
//! `ROUND/to-J/from-K-N` is the N-th letter from part K to part J. After its last letter, part K writes `ROUND/from-K.json`.

use remote::SharedFolder;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

/// The letters to all parts are written when they have this size together.
const OUTBOX_BYTES: usize = 64 << 20;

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

    fn letter(self, from: u32, to: u32, number: u64) -> String {
        format!("{}/to-{to}/from-{from}-{number}", self.folder())
    }

    fn summary(self, from: u32) -> String {
        format!("{}/from-{from}.json", self.folder())
    }
}

/// What a part has sent in a round.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sent {
    /// Number of files that it has written for each receiving part.
    letters: u64,
    /// A hash of all of them.
    digest: String,
}

/// One part's access to the shared folder.
pub struct Mail<'a> {
    pub folder: &'a SharedFolder,
    pub part: u32,
    pub parts: u32,
}

impl Mail<'_> {
    fn failure(&self, name: &str, problem: impl std::fmt::Display) -> Failure {
        Failure::Unavailable(format!("--shared-index: {}/{name}: {problem}", self.folder.url()))
    }

    fn read(&self, name: &str) -> Result<Option<Vec<u8>>, Failure> {
        Ok(self.folder.read(name).map_err(|error| self.failure(name, error))?.map(Vec::from))
    }

    fn write(&self, name: &str, content: Vec<u8>) -> Result<(), Failure> {
        self.folder.write(name, content).map_err(|error| self.failure(name, error))
    }

    /// Tells the other parts that this one has finished a round.
    pub fn finish(&self, round: Round, sent: &Sent) -> Result<(), Failure> {
        self.write(&round.summary(self.part), serde_json::json!(sent).to_string().into_bytes())
    }

    /// `None` until the part has finished the round.
    pub fn sent_by(&self, round: Round, part: u32) -> Result<Option<Sent>, Failure> {
        let name = round.summary(part);
        self.read(&name)?.map(|text| serde_json::from_slice(&text).map_err(|it| self.failure(&name, it))).transpose()
    }

    /// Whether the folder is the one to which this part has sent its letters so far.
    pub fn has_last_letter(&self, round: Round, sent: &Sent) -> Result<bool, Failure> {
        let Some(last) = sent.letters.checked_sub(1) else { return Ok(true) };
        Ok(self.read(&round.letter(self.part, 0, last))?.is_some())
    }

    /// The letters to this part. `sent` has an entry for each part.
    pub fn received(&self, round: Round, sent: &[Sent]) -> impl Iterator<Item = Result<Vec<u8>, Failure>> {
        let from_one = move |(from, sent): (u32, &Sent)| (0..sent.letters).map(move |it| (from, it));
        (0..).zip(sent).flat_map(from_one).map(move |(from, number)| {
            let name = round.letter(from, self.part, number);
            let advice = "put it back, or begin the run anew with another --shared-index";
            let mut letter = self.read(&name)?.ok_or_else(|| self.failure(&name, format!("it is gone; {advice}")))?;
            let checksum = letter.split_off(letter.len().saturating_sub(blake3::OUT_LEN));
            let is_whole = blake3::hash(&letter) == checksum[..];
            is_whole.then_some(letter).ok_or_else(|| self.failure(&name, format!("it is damaged; {advice}")))
        })
    }
}

/// The next letter to each part.
pub struct Outbox<'a> {
    mail: &'a Mail<'a>,
    round: Round,
    letters: Vec<Vec<u8>>,
    bytes: usize,
    sent: Sent,
    /// Whether letters only count for the digest, because an earlier process has written them.
    is_dry: bool,
}

impl<'a> Outbox<'a> {
    pub fn new(mail: &'a Mail<'a>, round: Round, sent: Sent, is_dry: bool) -> Self {
        Self { mail, round, letters: vec![Vec::new(); mail.parts as usize], bytes: 0, sent, is_dry }
    }

    /// The part that compares all keys with this hash.
    pub fn owner_of(&self, hash: u64) -> u32 {
        (hash % u64::from(self.mail.parts)) as u32
    }

    pub fn add(&mut self, to: u32, entry: &[u8]) {
        self.letters[to as usize].extend_from_slice(entry);
        self.bytes += entry.len();
    }

    pub fn is_full(&self) -> bool {
        self.bytes >= OUTBOX_BYTES
    }

    /// Writes the letters, each with a checksum at its end. Returns all that has been sent.
    pub fn flush(&mut self) -> Result<Sent, Failure> {
        let mut digest = blake3::Hasher::new();
        digest.update(self.sent.digest.as_bytes());
        for (to, mut letter) in (0..).zip(self.letters.iter_mut().map(std::mem::take)) {
            let checksum = blake3::hash(&letter);
            digest.update(checksum.as_bytes());
            letter.extend_from_slice(checksum.as_bytes());
            if !self.is_dry {
                self.mail.write(&self.round.letter(self.mail.part, to, self.sent.letters), letter)?;
            }
        }
        (self.bytes, self.sent) = (0, Sent { letters: self.sent.letters + 1, digest: digest.finalize().to_string() });
        Ok(self.sent.clone())
    }
}
