//! Finds the finished items among the collected ones, so that no item is lost or processed twice when a run continues
//! with a changed collector.
//!
//! Items are compared by their keys. There may be a hundred million keys on each side. So the keys are stored on disk,
//! and are compared in several passes. Each pass takes a share of the ids.
//!
//! An item is finished if an earlier process of the run has saved its result.

use std::{
    collections::{HashMap, HashSet},
    fs::File,
    io::{self, BufReader, BufWriter, Read as _, Seek as _, Write as _},
    path::Path,
};

use records::message::ItemKey;

/// A pass needs about 50 bytes of memory for each key. The tests make several passes over their few keys.
const KEYS_PER_PASS: usize = if cfg!(test) { 2 } else { 8_000_000 };

const READ_BUFFER_BYTES: usize = 1 << 20;

/// A list of keys in a temporary file. Each key is stored as three numbers of 8 bytes.
pub struct KeyFile {
    file: BufWriter<File>,
    count: usize,
}

/// Some of the keys of a [`KeyFile`].
#[derive(Default)]
struct SelectedKeys {
    keys: Vec<ItemKey>,
    /// The position of each of `keys` in the file.
    positions: Vec<usize>,
}

impl KeyFile {
    pub fn new(folder: &Path) -> io::Result<Self> {
        Ok(Self { file: BufWriter::new(tempfile::tempfile_in(folder)?), count: 0 })
    }

    pub fn add(&mut self, key: ItemKey) -> io::Result<()> {
        self.count += 1;
        let fields = [key.id, key.code, key.is_function.into()];
        self.file.write_all(fields.map(u64::to_le_bytes).as_flattened())
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Reads the whole file, and returns the wanted keys.
    fn select(&mut self, is_wanted: impl Fn(ItemKey) -> bool) -> io::Result<SelectedKeys> {
        // Rewinding also flushes the writer.
        self.file.rewind()?;
        let mut reader = BufReader::with_capacity(READ_BUFFER_BYTES, self.file.get_ref());

        let mut selected = SelectedKeys::default();
        for position in 0..self.count {
            let mut fields = [[0; 8]; 3];
            reader.read_exact(fields.as_flattened_mut())?;
            let [id, code, is_function] = fields.map(u64::from_le_bytes);

            let key = ItemKey { id, code, is_function: is_function == 1 };
            if is_wanted(key) {
                selected.keys.push(key);
                selected.positions.push(position);
            }
        }
        Ok(selected)
    }
}

/// Whether a collected item is among the finished ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ItemMatch {
    Unfinished,
    Finished,
    /// The run has finished this function under another id.
    Duplicate,
}

/// Says for each collected item whether it is among the finished ones. A finished item matches at most one collected item.
pub fn compare(mut finished: KeyFile, mut collected: KeyFile) -> io::Result<Vec<ItemMatch>> {
    let mut matches = vec![ItemMatch::Unfinished; collected.count];
    // The code hashes of the finished functions that the collector no longer accepts under their ids.
    let mut orphaned_code = HashSet::new();

    let passes = (finished.count + collected.count).div_ceil(KEYS_PER_PASS) as u64;
    for pass in 0..passes {
        let is_in_pass = |key: ItemKey| key.id % passes == pass;
        let finished_keys = finished.select(is_in_pass)?.keys;
        let selected = collected.select(is_in_pass)?;

        let matches_of_pass = match_by_id(finished_keys, &selected.keys, &mut orphaned_code);
        for (position, item_match) in selected.positions.into_iter().zip(matches_of_pass) {
            matches[position] = item_match;
        }
    }

    // The collector may now accept the code of such a function under another id. It must not give a second sample.
    let moved = collected.select(|key| key.is_function && orphaned_code.contains(&key.code))?;
    for position in moved.positions {
        if matches[position] == ItemMatch::Unfinished {
            matches[position] = ItemMatch::Duplicate;
        }
    }
    Ok(matches)
}

/// Which fields of two keys must be equal for them to match.
#[derive(Clone, Copy)]
enum Strictness {
    WholeKey,
    IdAndCode,
    /// The last resort: only the ids must be equal, because another version of the collector may extract different code
    /// for the same function.
    IdOnly,
}

impl Strictness {
    /// Returns the fields of a key in the order by which keys are sorted. The ignored fields get constant values.
    fn compared_fields(self, key: ItemKey) -> (u64, u64, bool) {
        match self {
            Self::WholeKey => (key.id, key.code, key.is_function),
            Self::IdAndCode => (key.id, key.code, false),
            Self::IdOnly => (key.id, 0, false),
        }
    }
}

/// Pairs finished and collected items that have the same id. Returns the result for each collected item.
///
/// If a finished function is not paired with a collected function, the hash of its code is added to `orphaned_code`.
fn match_by_id(mut finished: Vec<ItemKey>, collected: &[ItemKey], orphaned_code: &mut HashSet<u64>) -> Vec<ItemMatch> {
    let mut matches = vec![ItemMatch::Unfinished; collected.len()];

    // Ids need not be unique, so the closest matches are paired first.
    for strictness in [Strictness::WholeKey, Strictness::IdAndCode, Strictness::IdOnly] {
        pair_up(strictness, &mut finished, collected, &mut matches, orphaned_code);
    }

    let unpaired_functions = finished.iter().filter(|key| key.is_function);
    orphaned_code.extend(unpaired_functions.map(|key| key.code));
    matches
}

/// Looks for a partner in `finished` for each collected item that has none yet, and removes the partners from `finished`.
fn pair_up(
    strictness: Strictness,
    finished: &mut Vec<ItemKey>,
    collected: &[ItemKey],
    matches: &mut [ItemMatch],
    orphaned_code: &mut HashSet<u64>,
) {
    // After sorting, the keys that count as equal are neighbours. Each such group gives out its keys in order.
    finished.sort_by_key(|key| (key.id, key.code, key.is_function));
    let mut taken_count_by_group_start: HashMap<usize, usize> = HashMap::new();
    let mut is_taken = vec![false; finished.len()];

    for (key, item_match) in collected.iter().zip(matches) {
        if *item_match != ItemMatch::Unfinished {
            continue;
        }

        let wanted = strictness.compared_fields(*key);
        let group_start = finished.partition_point(|other| strictness.compared_fields(*other) < wanted);
        let position = group_start + taken_count_by_group_start.get(&group_start).unwrap_or(&0);
        let Some(&partner) = finished.get(position) else { continue };
        if strictness.compared_fields(partner) != wanted {
            continue;
        }

        *item_match = ItemMatch::Finished;
        is_taken[position] = true;
        *taken_count_by_group_start.entry(group_start).or_default() += 1;
        // The run has finished this item as a function, but the collector rejects it now.
        if partner.is_function && !key.is_function {
            orphaned_code.insert(partner.code);
        }
    }

    // `retain` visits the keys in order, so the flags line up with them.
    let mut taken_flags = is_taken.into_iter();
    finished.retain(|_| taken_flags.next() == Some(false));
}

#[cfg(test)]
mod tests {
    use super::{
        ItemKey,
        ItemMatch::{self, Duplicate, Finished, Unfinished},
        KeyFile,
    };
    use crate::items::item_keys::key;

    fn compare(finished: &[ItemKey], collected: &[ItemKey]) -> Vec<ItemMatch> {
        let file_with = |keys: &[ItemKey]| {
            let mut file = KeyFile::new(&std::env::temp_dir()).expect("a file");
            keys.iter().try_for_each(|key| file.add(*key)).expect("room");
            file
        };
        super::compare(file_with(finished), file_with(collected)).expect("both can be read")
    }

    #[test]
    fn rows_with_one_id_are_told_apart() {
        let collected = [key("a", "1", true), key("a", "2", true), key("a", "1", false), key("a", "1", false)];
        assert_eq!(compare(&collected[1..3], &collected), [Unfinished, Finished, Finished, Unfinished]);
    }

    #[test]
    fn an_item_stays_finished_if_the_collector_decides_otherwise() {
        let finished = [key("a", "the whole row", false), key("b", "2", true), key("gone", "3", true)];
        let collected = [key("new", "0", true), key("a", "1", true), key("b", "2", false)];
        assert_eq!(compare(&finished, &collected), [Unfinished, Finished, Finished]);
    }

    #[test]
    fn a_finished_function_is_not_repeated_under_another_id() {
        let finished = [key("a", "1", true), key("b", "2", true)];
        let collected = [key("a#3", "1", true), key("earlier", "2", true), key("b", "2", false)];
        assert_eq!(compare(&finished, &collected), [Duplicate, Duplicate, Finished]);
    }
}
