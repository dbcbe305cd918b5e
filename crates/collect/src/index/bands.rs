//! A Bloom filter for the bands that are on disk. A function has 25 bands, and nearly all of them are new. The maps
//! have filters too, but one for each of their files, so a lookup there takes many times as long.

use fjall::Keyspace;

use super::{Key, Kind};

/// 128 MiB. With the bands of ten million functions, it lets one in eight new ones through.
const WORD_BITS: u32 = 24;
const BITS_PER_KEY: u32 = 3;

pub struct BandFilter {
    /// Empty until there is a band.
    words: Vec<u64>,
    /// An earlier process may have saved bands from this key on, which the filter lacks.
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

    /// Adds up to `count` of the bands that an earlier process has saved.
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
