//! Licences that a folder gives to some of the files below it: by `REUSE.toml`, by `.reuse/dep5`, or as installed packages.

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
    evidence::{claims_in, names_in},
    metadata,
    names::Claim,
    small_files::read,
    statement,
};

/// What a list says about one file.
pub(super) struct Entry<'l> {
    pub claim: &'l Claim,
    /// The pattern that names the file. Empty for the file of a package.
    pub pattern: &'l str,
    /// Whether it also holds for a file that names its own licence.
    pub is_binding: bool,
}

struct Rule {
    pattern: Pattern,
    /// Whether `*` ends at a `/`.
    stays_in_folder: bool,
    claim: Claim,
    is_binding: bool,
}

#[derive(Default)]
pub(super) struct FileLists {
    /// The last one that matches holds.
    rules: Vec<Rule>,
    /// The folder with the metadata of each package, and what that says.
    packages: Vec<(PathBuf, OnceLock<Claim>)>,
    /// The package of each installed file or top-level module.
    installed: HashMap<PathBuf, usize>,
}

impl FileLists {
    /// `names` are the entries of the folder. A list that cannot be read makes all licences unclear.
    pub fn read(folder: &Path, names: &[String]) -> Self {
        let mut lists = Self::default();
        let unreadable = || Vec::from_iter(Rule::new("*", "NOASSERTION", false, false));
        for name in names {
            let path = || folder.join(name);
            if name == "REUSE.toml" {
                lists.rules.extend(read(&path()).and_then(|text| of_reuse(&text)).unwrap_or_else(unreadable));
            } else if name == ".reuse" && path().join("dep5").exists() {
                lists
                    .rules
                    .extend(read(&path().join("dep5")).and_then(|text| of_dep5(&text)).unwrap_or_else(unreadable));
            } else if name.ends_with(".dist-info") || name.ends_with(".egg-info") {
                lists.add_package(path());
            }
        }
        lists
    }

    fn add_package(&mut self, metadata: PathBuf) {
        let list = ["RECORD", "top_level.txt"].into_iter().map(|name| metadata.join(name)).find(|file| file.is_file());
        let text = list.and_then(|file| fs::read_to_string(file).ok()).unwrap_or_default();
        let files = text.lines().filter_map(|line| line.split(',').next());
        let code = files.filter(|file| file.ends_with(".py") || !file.contains(['.', '/']));
        self.installed.extend(code.map(|file| (Path::new(file).with_extension(""), self.packages.len())));
        self.packages.push((metadata, OnceLock::new()));
    }

    /// `file` is relative to the folder.
    pub fn entry(&self, file: &Path) -> Option<Entry<'_>> {
        let matches = |rule: &&Rule| {
            let options = MatchOptions { require_literal_separator: rule.stays_in_folder, ..MatchOptions::new() };
            rule.pattern.matches_path_with(file, options)
        };
        if let Some(Rule { pattern, claim, is_binding, .. }) = self.rules.iter().rfind(matches) {
            return Some(Entry { claim, pattern: pattern.as_str(), is_binding: *is_binding });
        }
        self.packages.first()?;
        let package =
            self.installed.get(&file.with_extension("")).or(self.installed.get(Path::new(file.iter().next()?)))?;
        let (metadata, claim) = &self.packages[*package];
        Some(Entry { claim: claim.get_or_init(|| of_package(metadata)), pattern: "", is_binding: false })
    }
}

impl Rule {
    fn new(pattern: &str, license: &str, stays_in_folder: bool, is_binding: bool) -> Option<Self> {
        let pattern = pattern.trim_start_matches("./").replace('[', "[[]");
        // `glob` allows `**` only between slashes.
        let (pattern, stays_in_folder) = match Pattern::new(&pattern) {
            Ok(pattern) => (pattern, stays_in_folder),
            Err(_) => (Pattern::new(&pattern.replace("**", "*")).ok()?, false),
        };
        let claim = Some(Claim::of_name(license)).filter(|claim| claim.exact().is_some()).unwrap_or(Claim::Unclear);
        Some(Self { pattern, stays_in_folder, claim, is_binding })
    }
}

fn of_reuse(text: &str) -> Option<Vec<Rule>> {
    fn texts(value: &Value) -> Vec<&str> {
        value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().filter_map(Value::as_str).collect()
    }
    let file: Value =
        Config::builder().add_source(File::from_str(text, FileFormat::Toml)).build().ok()?.try_deserialize().ok()?;
    let mut rules = Vec::new();
    for table in file["annotations"].as_array().into_iter().flatten() {
        let license = match &texts(&table["SPDX-License-Identifier"])[..] {
            [] => continue,
            [one] => (*one).to_owned(),
            all if all.concat().contains(' ') => format!("({})", all.join(") AND (")),
            all => all.join(" AND "),
        };
        let is_binding = table["precedence"].as_str().is_some_and(|precedence| precedence != "closest");
        for pattern in texts(&table["path"]) {
            rules.push(Rule::new(pattern, &license, true, is_binding)?);
        }
    }
    Some(rules)
}

fn of_dep5(text: &str) -> Option<Vec<Rule>> {
    let mut rules = Vec::new();
    let lines = Vec::from_iter(text.lines().filter(|line| !line.starts_with('#')));
    for paragraph in lines.split(|line| line.trim().is_empty()) {
        let field = |key: &str| {
            let at = paragraph.iter().position(|line| line.to_lowercase().starts_with(key))?;
            let further = paragraph[at + 1..].iter().copied().take_while(|line| line.starts_with([' ', '\t']));
            Some(Vec::from_iter([paragraph[at].split_once(':')?.1].into_iter().chain(further)))
        };
        let Some(files) = field("files:") else { continue };
        let license = field("license:")?[0].replace(" or ", " OR ").replace(" and ", " AND ").replace("Expat", "MIT");
        for pattern in files.iter().flat_map(|line| line.split_whitespace()) {
            rules.push(Rule::new(pattern, &license, false, false)?);
        }
    }
    Some(rules)
}

/// What the metadata and the licence files of an installed package agree on.
fn of_package(folder: &Path) -> Claim {
    let text = read(&folder.join("METADATA")).unwrap_or_default();
    let mut claims = Vec::from_iter(metadata::licenses_of_package(&text).iter().map(|field| statement::of_file(field)));
    // Such an expression already counts the bundled code, whose licences fill the files.
    if !claims.iter().filter_map(Claim::exact).any(|license| license.contains(" AND ")) {
        for folder in [folder.to_owned(), folder.join("licenses"), folder.join("license_files")] {
            claims.extend(claims_in(&folder, &names_in(&folder).unwrap_or_default(), false));
        }
    }
    Claim::agreed(&claims).unwrap_or(Claim::Vague([].into()))
}
