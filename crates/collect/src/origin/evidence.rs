//! Reads what the licence files and the package metadata of one folder say.

use std::{fs, path::Path};

use super::{
    metadata,
    names::{Declaration, families_in},
    small_files::read,
    statement,
};

/// A file with one of these words in its name is a licence file.
const LICENSE_WORDS: [&str; 5] = ["license", "licence", "copying", "unlicense", "licenses"];
/// A file may also be named after its licence, as in `gpl-3.0.txt`.
const LICENSE_PREFIXES: [&str; 7] = ["agpl", "apache", "bsd", "gpl", "lgpl", "mit", "mpl"];
/// These words in the name of a licence file do not limit what the file is about.
const NEUTRAL_WORDS: [&str; 8] = ["txt", "md", "rst", "markdown", "text", "lesser", "lib", "v"];
/// A file with such an ending is no licence file, whatever its name is.
const OTHER_ENDINGS: [&str; 14] =
    ["py", "pyc", "pyi", "ipynb", "js", "json", "sh", "html", "png", "svg", "jpg", "csv", "yml", "yaml"];
/// A file with such a name need not give a licence, but it may add terms to one.
const FURTHER_TERMS: [&str; 6] = ["COPYRIGHT", "PATENTS", "EULA", "TERMS", "USE_POLICY", "COMMONS-CLAUSE"];
/// Each file in a folder with this name is a licence file.
const LICENSES_FOLDER: &str = "LICENSES";

/// Returns the declarations of the licence files and metadata files among `names`, which are entries of `folder`.
pub(super) fn declarations_in(folder: &Path, names: &[String]) -> Vec<Declaration> {
    let mut declarations: Vec<Declaration> = names.iter().filter_map(|name| of_license_file(folder, name)).collect();
    declarations.extend(names.iter().filter_map(|name| of_further_terms(folder, name)));
    if names.iter().any(|name| name == LICENSES_FOLDER) {
        declarations.extend(of_licenses_folder(&folder.join(LICENSES_FOLDER)));
    }

    // The text of the LGPL 3 only adds to that of the GPL 3, so a project under the LGPL ships both texts. The GPL is
    // then no second licence.
    if declarations.iter().any(|declaration| declaration.exact() == Some("LGPL-3.0")) {
        declarations.retain(|declaration| declaration.exact() != Some("GPL-3.0"));
    }

    for name in names.iter().filter(|name| metadata::FILES.contains(&name.as_str())) {
        let text = read(&folder.join(name)).unwrap_or_default();
        let fields = metadata::licenses_in(name, &text);
        declarations.extend(fields.iter().map(|field| statement::of_file(field)));
    }
    declarations
}

/// Whether the file with this path is read to find the licence of the code beside it.
pub(crate) fn is_evidence(path: &str) -> bool {
    let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));

    LicenseName::of(name).is_some()
        || may_have_further_terms(name)
        || metadata::FILES.contains(&name)
        || folder.rsplit('/').next() == Some(LICENSES_FOLDER)
}

/// Returns the sorted names of the entries of a folder, or `None` if it cannot be read.
pub(super) fn names_in(folder: &Path) -> Option<Vec<String>> {
    sorted_names(folder, |_| true)
}

/// Like [`names_in`], but without the Python files that say nothing about the folder. A folder may have millions of
/// them.
pub(super) fn names_beside_code(folder: &Path) -> Option<Vec<String>> {
    sorted_names(folder, |name| !name.ends_with(".py") || metadata::FILES.contains(&name.as_str()))
}

fn sorted_names(folder: &Path, is_wanted: impl Fn(&String) -> bool) -> Option<Vec<String>> {
    let entries = fs::read_dir(folder).ok()?.flatten();
    let all_names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());

    let mut names: Vec<String> = all_names.filter(is_wanted).collect();
    names.sort();
    Some(names)
}

/// Returns `None` if the file is no licence file.
fn of_license_file(folder: &Path, name: &str) -> Option<Declaration> {
    let kind = LicenseName::of(name)?;
    let path = folder.join(name);
    if path.is_dir() {
        return None;
    }

    let declaration = match read(&path) {
        Some(text) if covers_whole_folder(name) => statement::of_file(&text),
        _ => Declaration::Unclear,
    };
    if declaration.exact().is_some() {
        return Some(declaration);
    }

    match kind {
        // A file such as `apache.txt` may be about something else.
        LicenseName::OfLicense => None,
        LicenseName::General => Some(declaration),
    }
}

/// Whether a licence file with this name applies to everything in its folder. A file such as `LICENSE.fonts` covers
/// only a part of its folder, and does not say which.
fn covers_whole_folder(name: &str) -> bool {
    // A file such as `LICENSE_HEADER` has the notice for all source files.
    if name.to_lowercase().contains("header") {
        return true;
    }

    let is_version = |word: &str| word.parse::<u8>().is_ok();
    let is_neutral = |word: &str| LICENSE_WORDS.contains(&word) || NEUTRAL_WORDS.contains(&word) || is_version(word);
    families_in(name).other_words.split_whitespace().all(is_neutral)
}

fn of_licenses_folder(folder: &Path) -> Vec<Declaration> {
    let declaration_of = |name: String| match read(&folder.join(name)) {
        Some(text) => statement::of_file(&text),
        None => Declaration::Unclear,
    };

    names_in(folder).unwrap_or_default().into_iter().map(declaration_of).collect()
}

/// Judges a file that is named in [`FURTHER_TERMS`]. It is read like a comment, because it need not speak of a licence.
fn of_further_terms(folder: &Path, name: &str) -> Option<Declaration> {
    if !may_have_further_terms(name) {
        return None;
    }
    statement::of_comment(&read(&folder.join(name))?)
}

fn may_have_further_terms(name: &str) -> bool {
    let stem = name.strip_suffix(".txt").or(name.strip_suffix(".md")).unwrap_or(name);
    FURTHER_TERMS.contains(&stem)
}

/// The two kinds of file name that mark a file as a licence file.
enum LicenseName {
    /// A name such as `LICENSE` or `COPYING.txt`.
    General,
    /// A name such as `gpl-3.0.txt`.
    OfLicense,
}

impl LicenseName {
    fn of(name: &str) -> Option<Self> {
        let lower = name.to_lowercase();
        let has_other_ending = lower.rsplit_once('.').is_some_and(|(_, ending)| OTHER_ENDINGS.contains(&ending));

        if has_other_ending || name.starts_with('.') {
            None
        } else if lower.split(|letter: char| !letter.is_alphabetic()).any(|word| LICENSE_WORDS.contains(&word)) {
            Some(Self::General)
        } else if LICENSE_PREFIXES.iter().any(|prefix| lower.starts_with(prefix)) {
            Some(Self::OfLicense)
        } else {
            None
        }
    }
}
