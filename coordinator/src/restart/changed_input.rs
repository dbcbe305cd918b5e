//! Says which input files have changed since a run began, and how to pay only for the new functions.

use std::{collections::BTreeMap, fs, os::unix::fs::MetadataExt as _, path::Path};

use collect::{FileDigest, Listing};
use runtime::{manifest::Identity, saved_state, settings::INHERITED};

use crate::identity::input_of;

/// It outlasts the run's state, because a finished run is refused too.
const FILE: &str = ".inputs.json";
const MAX_NAMED: usize = 10;
/// The new run needs its own value for each of these.
const PLACES: [&str; 3] = ["--out", "--work-dir", "--run"];

/// Remembers the files of the run in `folder`. Warns of a file that may have changed unseen.
pub fn remember(folder: &Path, listing: &Listing) -> anyhow::Result<()> {
    let before = remembered(folder).unwrap_or_default();
    let mut pairs = before.iter().zip(&listing.digests);
    if let Some((_, file)) = pairs.find(|(old, new)| old.hash == new.hash && old.sampled_at != new.sampled_at) {
        tracing::warn!(
            "{} has another time; it counts as unchanged, because its size and 4 MiB of it are the same",
            file.name
        );
    }
    if before != listing.digests {
        saved_state::replace(&folder.join(FILE), &serde_json::to_vec(&listing.digests)?)?;
    }
    Ok(())
}

fn remembered(folder: &Path) -> Option<Vec<FileDigest>> {
    saved_state::read_json(&folder.join(FILE)).ok()?
}

/// Lines that name the files. `None` if the input is the same.
pub fn describe(folder: &Path, listing: &Listing, saved: &Identity, now: &Identity) -> Option<String> {
    let earlier = input_of(saved).filter(|earlier| Some(earlier) != input_of(now).as_ref() && !saved.is_selection())?;
    let Some(before) = remembered(folder) else {
        let is_newer = |path: &Path| {
            earlier.modified_unix_s > 0 && fs::metadata(path).is_ok_and(|file| file.mtime() > earlier.modified_unix_s)
        };
        let newer = listing.inputs.iter().filter(|input| is_newer(&input.path));
        return Some(line("written since", newer.map(|input| &input.name).collect()));
    };
    let mut removed = BTreeMap::from_iter(before.iter().map(|file| (&file.name, (file.bytes, &file.hash))));
    let (mut changed, mut added) = (Vec::new(), Vec::new());
    for file in &listing.digests {
        match removed.remove(&file.name) {
            Some(old) if old == (file.bytes, &file.hash) => {}
            Some(_) => changed.push(&file.name),
            None => added.push(&file.name),
        }
    }
    Some(
        [
            line("changed, or under another licence", changed),
            line("new", added),
            line("gone", removed.into_keys().collect()),
        ]
        .concat(),
    )
}

fn line(kind: &str, names: Vec<&String>) -> String {
    let named = Vec::from_iter(names.iter().take(MAX_NAMED).map(|name| name.escape_debug().to_string())).join(", ");
    match names.len() {
        0 => String::new(),
        1..=MAX_NAMED => format!("\n  {kind}: {named}"),
        count => format!("\n  {kind}: {named} and {} more", count - MAX_NAMED),
    }
}

/// The commands that make the new functions of this process's run, and merge them with those in `out`.
pub fn commands(out: &Path, excluded: &[std::path::PathBuf]) -> String {
    let old = out.to_string_lossy();
    let old = old.trim_end_matches('/');
    let is_free =
        |number: &u32| ["new", "all"].iter().all(|kind| !Path::new(&format!("{old}-{kind}{number}")).exists());
    let number = (1..u32::MAX).find(is_free).unwrap_or_default();
    let mut words = Vec::<String>::new();
    for word in std::env::args_os().skip(1).chain(INHERITED.get().into_iter().flatten().cloned()) {
        let word = word.to_string_lossy();
        let (start, value) = word.split_at(word.find('=').filter(|_| word.starts_with("--")).map_or(0, |at| at + 1));
        let flag = start.strip_suffix('=').or(words.last().map(String::as_str)).unwrap_or_default();
        let may_be_secret = word.contains("llm-header ") || flag == "--llm-header" || has_credentials(value);
        words.push(if may_be_secret {
            format!("{start}AS_BEFORE")
        } else if PLACES.contains(&flag) {
            format!("{start}{}-new{number}", value.trim_end_matches('/'))
        } else {
            word.to_string()
        });
    }
    // A flag would hide those of a settings file.
    let unnamed = excluded.iter().filter(|_| !words.iter().any(|word| word.starts_with("--exclude")));
    let all = Vec::from_iter(unnamed.map(|path| path.display().to_string()).chain([old.to_owned()]));
    words.extend(["--exclude".to_owned(), all.join(",")]);
    let merge = [
        "select".to_owned(),
        old.to_owned(),
        format!("{old}-new{number}"),
        "--out".to_owned(),
        local_name(old, number),
    ];
    let [run, merge] =
        [&words[..], &merge].map(|words| shlex::try_join(words.iter().map(String::as_str)).unwrap_or_default());
    format!(
        "\nTo pay only for the new functions, and to merge them with the finished ones:\n  case2code {run}\n  case2code {merge}\n\
         The finished samples keep the licence that they had. If one has changed, start anew."
    )
}

/// `select` writes to a folder.
fn local_name(old: &str, number: u32) -> String {
    let name = if old.contains("://") { old.rsplit('/').next().unwrap_or_default() } else { old };
    format!("{name}-all{number}")
}

fn has_credentials(value: &str) -> bool {
    let mut hosts = value.split("://").skip(1).filter_map(|rest| rest.split('/').next());
    hosts.any(|host| host.contains('@')) || value.contains("http") && value.contains('?')
}
