//! A Bloom filter in memory that saves most disk lookups of MinHash bands.
//!
//! The search for near-duplicates looks up 25 band hashes for each function, and nearly none of them are in the index.
//! Without this filter, each lookup checks several files of the index.

use fjall::Keyspace;

use super::{Kind, ListKey};

/// The filter has 2 to the power of this many words, which take 128 MiB. With ten million functions, the calculated
/// rate of false positives is about one in eight.
const WORD_NUMBER_BITS: u32 = 24;
/// Each band sets up to this many bits, all in the same word.
const BITS_PER_KEY: u32 = 3;

pub struct BandFilter {
    /// Empty until the first band is added.
    words: Vec<u64>,
    /// The first key that is not loaded from disk yet. The filter cannot rule out this key or later ones.
    first_unread: Option<ListKey>,
}

impl Default for BandFilter {
    fn default() -> Self {
        Self { words: Vec::new(), first_unread: Some(Kind::Band.key(0)) }
    }
}

impl BandFilter {
    /// Whether the disk may have this key. The filter covers only bands, so the answer is true for every other kind of
    /// key.
    pub fn may_have(&self, key: &ListKey) -> bool {
        let Some(BandBits { word_number, mask }) = BandBits::of(key) else { return true };

        let is_unread = self.first_unread.is_some_and(|first_unread| *key >= first_unread);
        is_unread || self.words.get(word_number).is_some_and(|word| (word & mask) == mask)
    }

    /// Adds a key, if it is a band.
    pub fn add(&mut self, key: &ListKey) {
        if let Some(BandBits { word_number, mask }) = BandBits::of(key) {
            self.words.resize(1 << WORD_NUMBER_BITS, 0);
            self.words[word_number] |= mask;
        }
    }

    /// Loads the next `count` bands from disk. This is needed because a resumed run starts with an empty filter.
    pub fn catch_up(&mut self, lists: &Keyspace, count: usize) -> anyhow::Result<()> {
        let Some(first) = self.first_unread else { return Ok(()) };

        for (loaded, entry) in lists.range(first..=Kind::Band.key(u64::MAX)).enumerate() {
            let key = ListKey::try_from(&*entry.key()?)?;
            if loaded == count {
                self.first_unread = Some(key);
                return Ok(());
            }
            self.add(&key);
        }

        self.first_unread = None;
        Ok(())
    }
}

/// The bits of the filter that stand for one band.
struct BandBits {
    word_number: usize,
    mask: u64,
}

impl BandBits {
    /// Returns `None` if the key is no band.
    fn of(key: &ListKey) -> Option<Self> {
        let [kind, hash @ ..] = key;
        if *kind != Kind::Band as u8 {
            return None;
        }

        // The highest bits of the hash choose the word. Each group of six low bits chooses one of the word's 64 bits.
        let hash = u64::from_be_bytes(*hash);
        let word_number = (hash >> (u64::BITS - WORD_NUMBER_BITS)) as usize;
        let mut mask = 0;
        for group in 0..BITS_PER_KEY {
            let bit = (hash >> (6 * group)) & 63;
            mask |= 1 << bit;
        }

        Some(Self { word_number, mask })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::numbering::index::disk::{self, DiskMaps};

    #[test]
    fn no_saved_band_is_hidden_while_the_filter_catches_up() {
        let folder = tempfile::tempdir().expect("a folder");
        let maps = DiskMaps::open(folder.path()).expect("maps");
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
