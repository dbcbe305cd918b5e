//! Finds the finished items among the collected ones, so that a changed collector neither loses nor repeats one.
//!
//! Both may be a hundred million. So their keys wait on disk, and each pass compares those with some of the ids.

use std::{
    collections::{HashMap, HashSet},
    fs::File,
    io::{self, BufReader, BufWriter, Read as _, Seek as _, Write as _},
    path::Path,
};

use records::message::ItemKey;

/// A pass needs about 50 bytes for each key. The tests make several passes over their few keys.
const KEYS_PER_PASS: usize = if cfg!(test) { 2 } else { 8_000_000 };

/// Keys in a temporary file.
pub struct KeyFile {
    file: BufWriter<File>,
    count: usize,
}

impl KeyFile {
    pub fn new(folder: &Path) -> io::Result<Self> {
        Ok(Self { file: BufWriter::new(tempfile::tempfile_in(folder)?), count: 0 })
    }

    pub fn add(&mut self, ItemKey { id, code, is_function }: ItemKey) -> io::Result<()> {
        self.count += 1;
        self.file.write_all([id, code, is_function.into()].map(u64::to_le_bytes).as_flattened())
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The places of some keys, and these keys.
    fn select(&mut self, is_wanted: impl Fn(ItemKey) -> bool) -> io::Result<(Vec<usize>, Vec<ItemKey>)> {
        self.file.rewind()?;
        let mut file = BufReader::with_capacity(1 << 20, self.file.get_ref());
        let mut selected = (Vec::new(), Vec::new());
        for place in 0..self.count {
            let mut fields = [[0; 8]; 3];
            file.read_exact(fields.as_flattened_mut())?;
            let [id, code, is_function] = fields.map(u64::from_le_bytes);
            let key = ItemKey { id, code, is_function: is_function == 1 };
            selected.extend(is_wanted(key).then_some((place, key)));
        }
        Ok(selected)
    }
}

/// What is left to do for a collected item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    Unfinished,
    Finished,
    /// The run has finished this function under another id.
    Duplicate,
}

/// Says for each collected item whether it is among the finished ones. A finished item stands for at most one.
pub fn compare(mut finished: KeyFile, mut collected: KeyFile) -> io::Result<Vec<Progress>> {
    let passes = (finished.count + collected.count).div_ceil(KEYS_PER_PASS) as u64;
    let mut progress = vec![Progress::Unfinished; collected.count];
    let mut no_longer_accepted = HashSet::new();
    for pass in 0..passes {
        let is_in_pass = |key: ItemKey| key.id % passes == pass;
        let (_, finished_keys) = finished.select(is_in_pass)?;
        let (places, collected_keys) = collected.select(is_in_pass)?;
        let of_pass = match_ids(finished_keys, &collected_keys, &mut no_longer_accepted);
        for (place, of_item) in places.into_iter().zip(of_pass) {
            progress[place] = of_item;
        }
    }
    let (moved, _) = collected.select(|key| key.is_function && no_longer_accepted.contains(&key.code))?;
    for place in moved {
        if progress[place] == Progress::Unfinished {
            progress[place] = Progress::Duplicate;
        }
    }
    Ok(progress)
}

/// Pairs finished and collected items with the same id. Notes the code of each finished function that finds no function.
fn match_ids(
    mut unmatched: Vec<ItemKey>,
    collected: &[ItemKey],
    no_longer_accepted: &mut HashSet<u64>,
) -> Vec<Progress> {
    // The closest matches come first, because ids need not be unique. The id alone is enough in the end, because another
    // collector may accept what was rejected, or cut the source differently.
    let projections: [fn(ItemKey) -> ItemKey; 3] =
        [|key| key, |key| ItemKey { is_function: false, ..key }, |key| ItemKey { is_function: false, code: 0, ..key }];
    let mut progress = vec![Progress::Unfinished; collected.len()];
    for project in projections {
        unmatched.sort_by_key(|key| (key.id, key.code, key.is_function));
        // Equal projections are neighbours now. This counts how many of each group are matched.
        let mut matched: HashMap<usize, usize> = HashMap::new();
        let mut is_matched = vec![false; unmatched.len()];
        let order = |key: ItemKey| (project(key).id, project(key).code, project(key).is_function);
        for (key, progress) in collected.iter().zip(&mut progress).filter(|(_, it)| **it == Progress::Unfinished) {
            let first = unmatched.partition_point(|other| order(*other) < order(*key));
            let next = first + matched.get(&first).unwrap_or(&0);
            if let Some(partner) = unmatched.get(next).filter(|other| order(**other) == order(*key)) {
                (*progress, is_matched[next]) = (Progress::Finished, true);
                *matched.entry(first).or_default() += 1;
                no_longer_accepted.extend((partner.is_function && !key.is_function).then_some(partner.code));
            }
        }
        let mut is_matched = is_matched.into_iter();
        unmatched.retain(|_| is_matched.next() == Some(false));
    }
    no_longer_accepted.extend(unmatched.iter().filter(|key| key.is_function).map(|key| key.code));
    progress
}

#[cfg(test)]
mod tests {
    use super::{
        ItemKey, KeyFile,
        Progress::{self, Duplicate, Finished, Unfinished},
    };
    use crate::items::item_keys::key;

    fn compare(finished: &[ItemKey], collected: &[ItemKey]) -> Vec<Progress> {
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
