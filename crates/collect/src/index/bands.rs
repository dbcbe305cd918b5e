//! A Bloom filter in memory that saves most disk lookups of MinHash bands.
//!
//! The search for near-duplicates looks up 25 band hashes for each function, and nearly none of them are in the index.
//! Without this filter, each lookup checks several files of the index.

use fjall::Keyspace;

use super::{Key, Kind};

/// 128 MiB. With ten million functions, the calculated rate of false positives is about one in eight.
const WORD_BITS: u32 = 24;
const BITS_PER_KEY: u32 = 3;

pub struct BandFilter {
    /// Empty until there is a band.
    words: Vec<u64>,
    /// The first key that is not loaded from disk yet. The filter cannot rule out this key or later ones.
    unread: Option<Key>,
}

impl Default for BandFilter {
    fn default() -> Self {
        Self { words: Vec::new(), unread: Some(Kind::Band.key(0)) }
    }
}

impl BandFilter {
    /// Whether the disk may have this key.
    pub fn may_have(&self, key: &Key) -> bool {
        let Some((word, bits)) = place(key) else { return true };
        self.unread.is_some_and(|unread| *key >= unread) || self.words.get(word).is_some_and(|it| it & bits == bits)
    }

    pub fn add(&mut self, key: &Key) {
        if let Some((word, bits)) = place(key) {
            self.words.resize(1 << WORD_BITS, 0);
            self.words[word] |= bits;
        }
    }

    /// Loads the next `count` band hashes from disk. A resumed run starts with an empty filter.
    pub fn catch_up(&mut self, lists: &Keyspace, count: usize) -> anyhow::Result<()> {
        let Some(first) = self.unread else { return Ok(()) };
        for (done, entry) in lists.range(first..=Kind::Band.key(u64::MAX)).enumerate() {
            let key = Key::try_from(&*entry.key()?)?;
            if done == count {
                self.unread = Some(key);
                return Ok(());
            }
            self.add(&key);
        }
        self.unread = None;
        Ok(())
    }
}

/// The word of a band, and its bits there. `None` for another kind of key.
fn place([kind, hash @ ..]: &Key) -> Option<(usize, u64)> {
    let hash = u64::from_be_bytes(*hash);
    let bits = (0..BITS_PER_KEY).fold(0, |bits, at| bits | 1 << (hash >> (6 * at) & 63));
    (*kind == Kind::Band as u8).then_some(((hash >> (u64::BITS - WORD_BITS)) as usize, bits))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::index::disk::{self, Disk};

    #[test]
    fn no_saved_band_is_hidden_while_the_filter_catches_up() {
        let folder = tempfile::tempdir().expect("a folder");
        let maps = Disk::open(folder.path()).expect("maps");
        let lists = &maps.lists;
        let band = |number: u64| Kind::Band.key(number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        disk::add(lists, (0..100).map(|number| (band(number), [1]))).expect("it is written");
        let (mut filter, mut passed) = (BandFilter::default(), Vec::new());
        for _ in 0..4 {
            assert!((0..100).all(|number| filter.may_have(&band(number))));
            passed.push((100..200).filter(|number| filter.may_have(&band(*number))).count());
            filter.catch_up(lists, 40).expect("it is read");
        }
        assert!(passed[0] == 100 && passed[1] < 100 && passed[2] < passed[1] && passed[3] == 0, "{passed:?}");
        assert!(filter.may_have(&Kind::Id.key(7)));
    }
}
