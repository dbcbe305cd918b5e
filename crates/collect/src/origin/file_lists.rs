//! Reads the lists by which a folder gives licences to some of the files below it. There are three kinds:
//!
//! - `REUSE.toml` gives a licence to the files that match a pattern. See <https://reuse.software>.
//! - `.reuse/dep5` does the same in another format.
//! - The metadata of an installed package lists the files of that package.

use std::{
    collections::HashMap,
    fs,
    path::{Path, PathBuf},
    sync::OnceLock,
};

use config::{Config, File, FileFormat};
use glob::{MatchOptions, Pattern};
use serde_json::Value;

use super::{
    evidence::{declarations_in, names_in},
    metadata,
    names::Declaration,
    small_files::read,
    statement,
};

/// What a list says about one file.
pub(super) struct ListedLicense<'l> {
    pub declaration: &'l Declaration,
    /// The pattern that names the file. It is empty for a file of an installed package.
    pub pattern: &'l str,
    /// Whether the declaration is *binding*: it also holds for a file that states its own licence.
    pub is_binding: bool,
}

/// All lists of one folder.
#[derive(Default)]
pub(super) struct FileLists {
    /// If several patterns match a file, the last of them applies.
    rules: Vec<LicensedPattern>,
    packages: Vec<InstalledPackage>,
    /// For each installed file or top-level module, without its extension, the position of its package in `packages`.
    package_by_path: HashMap<PathBuf, usize>,
}

struct InstalledPackage {
    /// Its folder `….dist-info` or `….egg-info`.
    metadata_folder: PathBuf,
    /// This is read when it is first needed.
    declaration: OnceLock<Declaration>,
}

impl FileLists {
    /// Reads the lists among `names`, which are the entries of the folder.
    pub fn read(folder: &Path, names: &[String]) -> Self {
        let mut lists = Self::default();

        for name in names {
            if name == "REUSE.toml" {
                lists.add_rules(&folder.join(name), rules_of_reuse);
            } else if name == ".reuse" {
                let dep5 = folder.join(name).join("dep5");
                if dep5.exists() {
                    lists.add_rules(&dep5, rules_of_dep5);
                }
            } else if name.ends_with(".dist-info") || name.ends_with(".egg-info") {
                lists.add_package(folder.join(name));
            }
        }
        lists
    }

    /// Parses the list in `file` and adds its patterns. A list that cannot be read makes the licences of all files
    /// unclear.
    fn add_rules(&mut self, file: &Path, parse: fn(&str) -> Option<Vec<LicensedPattern>>) {
        match read(file).and_then(|text| parse(&text)) {
            Some(rules) => self.rules.extend(rules),
            None => self.rules.extend(LicensedPattern::new("*", "NOASSERTION", Star::CrossesFolders)),
        }
    }

    fn add_package(&mut self, metadata_folder: PathBuf) {
        // Each line of `RECORD` begins with a path and a comma. `top_level.txt` has only the names of modules.
        let list_files = ["RECORD", "top_level.txt"].map(|name| metadata_folder.join(name));
        let list_file = list_files.iter().find(|file| file.is_file());
        let list = list_file.and_then(|file| fs::read_to_string(file).ok()).unwrap_or_default();

        for path in list.lines().filter_map(|line| line.split(',').next()) {
            let is_module_name = !path.contains(['.', '/']);
            if path.ends_with(".py") || is_module_name {
                self.package_by_path.insert(Path::new(path).with_extension(""), self.packages.len());
            }
        }
        self.packages.push(InstalledPackage { metadata_folder, declaration: OnceLock::new() });
    }

    /// Returns what the lists say about `file`, or `None` if no list includes it. The path is relative to the folder.
    pub fn license_of(&self, file: &Path) -> Option<ListedLicense<'_>> {
        if let Some(rule) = self.rules.iter().rfind(|rule| rule.matches(file)) {
            return Some(ListedLicense {
                declaration: &rule.declaration,
                pattern: rule.pattern.as_str(),
                is_binding: rule.is_binding,
            });
        }

        let package = self.package_of(file)?;
        let declaration = package.declaration.get_or_init(|| declaration_of_package(&package.metadata_folder));
        Some(ListedLicense { declaration, pattern: "", is_binding: false })
    }

    fn package_of(&self, file: &Path) -> Option<&InstalledPackage> {
        if self.packages.is_empty() {
            return None;
        }

        let top_level_module = Path::new(file.iter().next()?);
        let position =
            self.package_by_path.get(&file.with_extension("")).or(self.package_by_path.get(top_level_module))?;
        Some(&self.packages[*position])
    }
}

/// Gives a licence to the files that match a pattern.
struct LicensedPattern {
    pattern: Pattern,
    star: Star,
    declaration: Declaration,
    is_binding: bool,
}

/// Whether the `*` of a pattern matches a `/`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Star {
    StaysInFolder,
    CrossesFolders,
}

impl LicensedPattern {
    /// Creates a pattern whose declaration is not binding. Returns `None` if the pattern is not valid.
    fn new(pattern: &str, license: &str, mut star: Star) -> Option<Self> {
        // In these lists, `[` is an ordinary character.
        let escaped = pattern.trim_start_matches("./").replace('[', "[[]");
        let pattern = match Pattern::new(&escaped) {
            Ok(pattern) => pattern,
            // The library `glob` allows `**` only between slashes. Elsewhere, a `*` that crosses folders takes its
            // place.
            Err(_) => {
                star = Star::CrossesFolders;
                Pattern::new(&escaped.replace("**", "*")).ok()?
            }
        };

        let declaration = match Declaration::of_name(license) {
            Declaration::Exact(expression) => Declaration::Exact(expression),
            _ => Declaration::Unclear,
        };
        Some(Self { pattern, star, declaration, is_binding: false })
    }

    fn matches(&self, file: &Path) -> bool {
        let options =
            MatchOptions { require_literal_separator: self.star == Star::StaysInFolder, ..MatchOptions::new() };
        self.pattern.matches_path_with(file, options)
    }
}

/// Reads `REUSE.toml`. Returns `None` if it is not valid.
fn rules_of_reuse(text: &str) -> Option<Vec<LicensedPattern>> {
    let toml = Config::builder().add_source(File::from_str(text, FileFormat::Toml)).build().ok()?;
    let toml: Value = toml.try_deserialize().ok()?;

    let mut rules = Vec::new();
    for annotation in toml["annotations"].as_array().into_iter().flatten() {
        let license = match &one_or_more_texts(&annotation["SPDX-License-Identifier"])[..] {
            [] => continue,
            [only] => (*only).to_owned(),
            // A space shows that one of them has an operator, as in `MIT OR ISC`. Then each gets brackets.
            several if several.concat().contains(' ') => format!("({})", several.join(") AND (")),
            several => several.join(" AND "),
        };
        // With `closest`, which is the default, a licence that is stated in the file itself takes precedence over the
        // list.
        let is_binding = annotation["precedence"].as_str().is_some_and(|precedence| precedence != "closest");

        for pattern in one_or_more_texts(&annotation["path"]) {
            rules.push(LicensedPattern { is_binding, ..LicensedPattern::new(pattern, &license, Star::StaysInFolder)? });
        }
    }
    Some(rules)
}

/// Reads a value that is a text or a list of texts.
fn one_or_more_texts(value: &Value) -> Vec<&str> {
    match value {
        Value::Array(values) => values.iter().filter_map(Value::as_str).collect(),
        single => single.as_str().into_iter().collect(),
    }
}

/// Reads `.reuse/dep5`, which has the format of Debian's copyright files. Returns `None` if it is not valid.
fn rules_of_dep5(text: &str) -> Option<Vec<LicensedPattern>> {
    let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();

    let mut rules = Vec::new();
    for paragraph in lines.split(|line| line.trim().is_empty()) {
        let Some(files) = dep5_field(paragraph, "files:") else { continue };
        // Further lines of this field have the text of the licence. "Expat" is Debian's name for the MIT licence.
        let name = dep5_field(paragraph, "license:")?[0];
        let license = name.replace(" or ", " OR ").replace(" and ", " AND ").replace("Expat", "MIT");

        for pattern in files.iter().flat_map(|line| line.split_whitespace()) {
            rules.push(LicensedPattern::new(pattern, &license, Star::CrossesFolders)?);
        }
    }
    Some(rules)
}

/// Returns the lines of a field: what follows its key, and then all indented lines.
fn dep5_field<'t>(paragraph: &[&'t str], key: &str) -> Option<Vec<&'t str>> {
    let start = paragraph.iter().position(|line| line.to_lowercase().starts_with(key))?;
    let (_, first_line) = paragraph[start].split_once(':')?;

    let mut lines = vec![first_line];
    lines.extend(paragraph[start + 1..].iter().take_while(|line| line.starts_with([' ', '\t'])));
    Some(lines)
}

/// Returns what the metadata and the licence files of an installed package agree on.
fn declaration_of_package(metadata_folder: &Path) -> Declaration {
    let text = read(&metadata_folder.join("METADATA")).unwrap_or_default();
    let mut declarations: Vec<Declaration> =
        metadata::licenses_of_package(&text).iter().map(|field| statement::of_file(field)).collect();

    // An expression with `AND` already covers the code that the package bundles. The licence files of that code would
    // only seem to contradict it.
    let covers_bundled_code =
        declarations.iter().filter_map(Declaration::exact).any(|license| license.contains(" AND "));
    if !covers_bundled_code {
        let folders =
            [metadata_folder.to_owned(), metadata_folder.join("licenses"), metadata_folder.join("license_files")];
        for folder in folders {
            declarations.extend(declarations_in(&folder, &names_in(&folder).unwrap_or_default()));
        }
    }

    Declaration::agreed(&declarations).unwrap_or(Declaration::ANY)
}
