//! Says which input files have changed since a run began.

use std::{
    fmt,
    fs::{self, File},
    io::BufReader,
    os::unix::fs::MetadataExt as _,
    path::Path,
};

use collect::{FileDigest, Listing};
use runtime::{manifest::Identity, saved_state};
use serde::{
    Deserializer as _, Serializer as _,
    de::{SeqAccess, Visitor},
};

use crate::{identity::input_of, items::item_keys};

/// It outlasts the run's state, because a finished run is refused too.
const FILE: &str = ".inputs.json";
const MAX_NAMED: usize = 10;

/// Remembers the files of the run in `folder`. Warns of a file that may have changed unseen.
pub fn remember(folder: &Path, listing: &Listing) -> anyhow::Result<()> {
    let (mut digests, mut is_same, mut touched) = (listing.digests.iter(), true, None);
    let compare = |old: FileDigest| {
        let new = digests.next();
        is_same &= new.as_ref() == Some(&old);
        touched = touched.take().or(new.filter(|new| old.hash == new.hash && old.sampled_at != new.sampled_at));
    };
    for_each_remembered(folder, compare);
    if let Some(file) = touched {
        tracing::warn!(
            "{} has another time; it counts as unchanged, because its size and 4 MiB of it are the same",
            file.name
        );
    }
    if !is_same || digests.next().is_some() {
        let write = |file: &mut _| Ok(serde_json::Serializer::new(file).collect_seq(listing.digests.iter())?);
        saved_state::replace_with(&folder.join(FILE), write)?;
    }
    Ok(())
}

/// Reads one digest at a time, because there may be ten million. Returns whether there is such a list.
fn for_each_remembered(folder: &Path, visit: impl FnMut(FileDigest)) -> bool {
    struct Each<F>(F);

    impl<'de, F: FnMut(FileDigest)> Visitor<'de> for Each<F> {
        type Value = ();

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a list of files")
        }

        fn visit_seq<A: SeqAccess<'de>>(mut self, mut files: A) -> Result<(), A::Error> {
            while let Some(file) = files.next_element()? {
                self.0(file);
            }
            Ok(())
        }
    }

    let read = |file| serde_json::Deserializer::from_reader(BufReader::new(file)).deserialize_seq(Each(visit)).is_ok();
    File::open(folder.join(FILE)).is_ok_and(read)
}

/// Lines that name the files. `None` if the input is the same.
pub fn describe(folder: &Path, listing: &Listing, saved: &Identity, now: &Identity) -> Option<String> {
    let earlier = input_of(saved).filter(|earlier| Some(earlier) != input_of(now).as_ref() && !saved.is_selection())?;
    let mut before = Vec::new();
    if !for_each_remembered(folder, |file| before.push(hashes_of(&file))) {
        let is_newer = |path: &Path| {
            earlier.modified_unix_s > 0 && fs::metadata(path).is_ok_and(|file| file.mtime() > earlier.modified_unix_s)
        };
        let mut newer = Names::default();
        listing.inputs.iter().filter(|input| is_newer(&input.path)).for_each(|input| newer.add(&input.name));
        return Some(newer.line("written since"));
    }
    before.sort_unstable();
    let position = |name| before.binary_search_by_key(&name, |(name, _)| *name);
    let mut is_left = vec![false; before.len()];
    let [mut changed, mut added, mut gone] = <[Names; 3]>::default();
    for file in listing.digests.iter() {
        let (name, content) = hashes_of(&file);
        let Ok(at) = position(name) else {
            added.add(&file.name);
            continue;
        };
        is_left[at] = true;
        if before[at].1 != content {
            changed.add(&file.name);
        }
    }
    for_each_remembered(folder, |file| {
        if position(hashes_of(&file).0).is_ok_and(|at| !is_left[at]) {
            gone.add(&file.name);
        }
    });
    Some([changed.line("changed, or under another licence"), added.line("new"), gone.line("gone")].concat())
}

/// The hashes of a file's name and of its content.
fn hashes_of(file: &FileDigest) -> (u64, u64) {
    let key = item_keys::key(&file.name, &format!("{} {}", file.bytes, file.hash), false);
    (key.id, key.code)
}

/// The first names of some files, and their number.
#[derive(Default)]
struct Names {
    first: Vec<String>,
    count: usize,
}

impl Names {
    fn add(&mut self, name: &str) {
        self.count += 1;
        self.first.extend((self.count <= MAX_NAMED).then(|| name.escape_debug().to_string()));
    }

    fn line(&self, kind: &str) -> String {
        let named = self.first.join(", ");
        match self.count {
            0 => String::new(),
            1..=MAX_NAMED => format!("\n  {kind}: {named}"),
            count => format!("\n  {kind}: {named} and {} more", count - MAX_NAMED),
        }
    }
}
