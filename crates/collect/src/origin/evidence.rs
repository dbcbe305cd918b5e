//! Weighs what the licence files and the package metadata of one folder say.

use std::{fs, path::Path};

use super::{
    metadata,
    names::{Claim, families_in},
    small_files::read,
    texts::recognise,
};

const STEMS: [&str; 5] = ["license", "licence", "copying", "unlicense", "licenses"];
/// A file may also be named after its licence, as in `gpl-3.0.txt`.
const NAMED: [&str; 7] = ["agpl", "apache", "bsd", "gpl", "lgpl", "mit", "mpl"];
/// These parts of a file's name do not limit what it is about.
const NEUTRAL_PARTS: [&str; 8] = ["txt", "md", "rst", "markdown", "text", "lesser", "lib", "v"];
const CODE_ENDINGS: [&str; 14] =
    ["py", "pyc", "pyi", "ipynb", "js", "json", "sh", "html", "png", "svg", "jpg", "csv", "yml", "yaml"];
/// A longer text is no mere name of a licence.
const MAX_NAME_BYTES: usize = 150;

/// What the files of the folder agree on. `None` if none speaks of a licence.
pub(super) fn claim_in(folder: &Path) -> Option<Claim> {
    let Some(names) = names_in(folder) else { return Some(Claim::Unclear) };
    let mut claims: Vec<Claim> = names.iter().filter_map(|name| of_license_file(folder, name)).collect();
    // Beside a licence file, this folder mostly has the licences of bundled code.
    if claims.is_empty() && names.iter().any(|name| name == "LICENSES") {
        let texts = folder.join("LICENSES");
        let of_file = |name| read(&texts.join(name)).map_or(Claim::Unclear, |text| of_text(&text));
        claims.extend(names_in(&texts).into_iter().flatten().map(of_file));
    }
    // The LGPL 3 only adds to the GPL, so projects ship both.
    if claims.iter().any(|claim| claim.exact() == Some("LGPL-3.0")) {
        claims.retain(|claim| claim.exact() != Some("GPL-3.0"));
    }
    for name in names.iter().filter(|name| metadata::FILES.contains(&name.as_str())) {
        let text = read(&folder.join(name)).unwrap_or_default();
        claims.extend(metadata::licenses_in(name, &text).iter().map(|field| of_text(field)));
    }
    claims.first()?;
    let agreed =
        claims.iter().filter_map(Claim::exact).filter(|license| claims.iter().all(|claim| claim.fits(license)));
    Some(agreed.max_by_key(|license| license.len()).map_or(Claim::Unclear, |license| Claim::Exact(license.to_owned())))
}

fn names_in(folder: &Path) -> Option<Vec<String>> {
    let entries = fs::read_dir(folder).ok()?.flatten();
    let mut names: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    Some(names)
}

fn of_text(text: &str) -> Claim {
    if text.len() <= MAX_NAME_BYTES {
        return Claim::of_name(text);
    }
    recognise(text).map_or(Claim::Unclear, |id| Claim::Exact(id.to_owned()))
}

/// `None` if the name is not that of a licence file.
fn of_license_file(folder: &Path, name: &str) -> Option<Claim> {
    let lower = name.to_lowercase();
    let is_code = lower.rsplit_once('.').is_some_and(|(_, ending)| CODE_ENDINGS.contains(&ending));
    let has_stem = lower.split(|letter: char| !letter.is_alphabetic()).any(|part| STEMS.contains(&part));
    let is_named = NAMED.iter().any(|name| lower.starts_with(name));
    if is_code || !(has_stem || is_named) || name.starts_with('.') || folder.join(name).is_dir() {
        return None;
    }
    // `LICENSE.fonts` covers only a part of the folder, and does not say which.
    let is_neutral = |part: &str| STEMS.contains(&part) || NEUTRAL_PARTS.contains(&part) || part.parse::<u8>().is_ok();
    let is_for_all = families_in(name).1.split_whitespace().all(is_neutral);
    let claim = read(&folder.join(name)).filter(|_| is_for_all).map(|text| of_text(&text));
    // `apache.txt` may be about something else.
    claim.filter(|claim| claim.exact().is_some()).or(has_stem.then_some(Claim::Unclear))
}
