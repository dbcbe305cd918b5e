//! Weighs what the licence files and the package metadata of one folder say.

use std::{fs, path::Path};

use super::{
    metadata,
    names::{Claim, families_in},
    older,
    small_files::read,
    statement,
};

const STEMS: [&str; 5] = ["license", "licence", "copying", "unlicense", "licenses"];
const FURTHER_TERMS: [&str; 6] = ["COPYRIGHT", "PATENTS", "EULA", "TERMS", "USE_POLICY", "COMMONS-CLAUSE"];
/// A file may also be named after its licence, as in `gpl-3.0.txt`.
const NAMED: [&str; 7] = ["agpl", "apache", "bsd", "gpl", "lgpl", "mit", "mpl"];
/// These parts of a file's name do not limit what it is about.
const NEUTRAL_PARTS: [&str; 8] = ["txt", "md", "rst", "markdown", "text", "lesser", "lib", "v"];
const CODE_ENDINGS: [&str; 14] =
    ["py", "pyc", "pyi", "ipynb", "js", "json", "sh", "html", "png", "svg", "jpg", "csv", "yml", "yaml"];

/// Reads a licence file, or a field of metadata.
fn of_text(text: &str, is_older: bool) -> Claim {
    if is_older { older::of_text(text) } else { statement::of_file(text) }
}

/// What the files with these names say about their folder.
pub(super) fn claims_in(folder: &Path, names: &[String], is_older: bool) -> Vec<Claim> {
    let mut claims: Vec<Claim> = names.iter().filter_map(|name| of_license_file(folder, name, is_older)).collect();
    if !is_older {
        claims.extend(names.iter().filter_map(|name| of_further_terms(folder, name)));
    }
    if (claims.is_empty() || !is_older) && names.iter().any(|name| name == "LICENSES") {
        let texts = folder.join("LICENSES");
        let of_file = |name| read(&texts.join(name)).map_or(Claim::Unclear, |text| of_text(&text, is_older));
        claims.extend(names_in(&texts).into_iter().flatten().map(of_file));
    }
    // The LGPL 3 only adds to the GPL, so projects ship both.
    if claims.iter().any(|claim| claim.exact() == Some("LGPL-3.0")) {
        claims.retain(|claim| claim.exact() != Some("GPL-3.0"));
    }
    for name in names.iter().filter(|name| metadata::FILES.contains(&name.as_str())) {
        let text = read(&folder.join(name)).unwrap_or_default();
        claims.extend(metadata::licenses_in(name, &text).iter().map(|field| of_text(field, is_older)));
    }
    claims
}

pub(super) fn names_in(folder: &Path) -> Option<Vec<String>> {
    sorted_names(folder, |_| true)
}

/// Like [`names_in`], without the Python files that say nothing about the folder. It may have millions.
pub(super) fn names_beside_code(folder: &Path) -> Option<Vec<String>> {
    sorted_names(folder, |name| !name.ends_with(".py") || metadata::FILES.contains(&name.as_str()))
}

fn sorted_names(folder: &Path, is_wanted: impl Fn(&String) -> bool) -> Option<Vec<String>> {
    let entries = fs::read_dir(folder).ok()?.flatten();
    let mut names =
        Vec::from_iter(entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).filter(is_wanted));
    names.sort();
    Some(names)
}

/// Such a file names no licence by itself, but may add to one.
fn of_further_terms(folder: &Path, name: &str) -> Option<Claim> {
    let stem = name.strip_suffix(".txt").or(name.strip_suffix(".md")).unwrap_or(name);
    FURTHER_TERMS.contains(&stem).then(|| statement::of_comment(&read(&folder.join(name))?))?
}

/// Whether the file with this path is read for the licence of the code beside it.
pub(crate) fn is_evidence(path: &str) -> bool {
    let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
    let stem = name.strip_suffix(".txt").or(name.strip_suffix(".md")).unwrap_or(name);
    license_name(name).is_some()
        || FURTHER_TERMS.contains(&stem)
        || metadata::FILES.contains(&name)
        || folder.rsplit('/').next() == Some("LICENSES")
}

/// How a file is named as one with a licence.
#[derive(PartialEq, Eq)]
enum LicenseName {
    /// `LICENSE`, `COPYING.txt`
    General,
    /// `gpl-3.0.txt`
    OfLicense,
}

fn license_name(name: &str) -> Option<LicenseName> {
    let lower = name.to_lowercase();
    let is_code = lower.rsplit_once('.').is_some_and(|(_, ending)| CODE_ENDINGS.contains(&ending));
    if is_code || name.starts_with('.') {
        None
    } else if lower.split(|letter: char| !letter.is_alphabetic()).any(|part| STEMS.contains(&part)) {
        Some(LicenseName::General)
    } else {
        NAMED.iter().any(|name| lower.starts_with(name)).then_some(LicenseName::OfLicense)
    }
}

/// `None` if the name is not that of a licence file.
fn of_license_file(folder: &Path, name: &str, is_older: bool) -> Option<Claim> {
    let has_stem = license_name(name)? == LicenseName::General;
    if folder.join(name).is_dir() {
        return None;
    }
    // `LICENSE.fonts` covers only a part of the folder, and does not say which.
    let is_neutral = |part: &str| STEMS.contains(&part) || NEUTRAL_PARTS.contains(&part) || part.parse::<u8>().is_ok();
    let is_for_all = families_in(name).1.split_whitespace().all(is_neutral);
    let is_for_all = is_for_all || !is_older && name.to_lowercase().contains("header");
    let claim = read(&folder.join(name)).filter(|_| is_for_all).map(|text| of_text(&text, is_older));
    // `apache.txt` may be about something else.
    claim.filter(|claim| claim.exact().is_some() || has_stem && !is_older).or(has_stem.then_some(Claim::Unclear))
}
