//! Finds the repository, the commit and the licence of a source file in a local folder.
//!
//! - `git`: what a clone says about itself
//! - `evidence`: what licence files and package `metadata` say about a folder, and a `header` about its file
//! - `texts`: recognises the text of a licence
//! - `names`: reads and compares the names of licences

mod evidence;
mod git;
mod header;
mod metadata;
pub(crate) mod names;
mod small_files;
mod texts;

use std::{
    collections::{BTreeSet, HashMap},
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use records::Meta;
use runtime::parallel;

use self::{git::Checkout, names::Claim};

/// The code in such a folder is other people's, so the licence of the project around it does not hold.
#[rustfmt::skip]
const VENDOR_FOLDERS: [&str; 15] = [
    "3rdparty", "bundled", "deps", "distpackages", "extern", "external", "externals", "nodemodules", "pypackages",
    "sitepackages", "thirdparties", "thirdparty", "vendor", "vendored", "vendors",
];

/// What is known about the files of one folder.
#[derive(Clone, Debug, Default)]
pub(crate) struct Origin {
    /// The folder of their repository.
    pub root: Option<PathBuf>,
    /// How far below it they are.
    pub depth: Option<usize>,
    checkout: Checkout,
    /// An SPDX expression.
    pub license: Option<String>,
}

impl Origin {
    /// The entries of `meta` for a file with this source. What is unknown is left out.
    pub fn meta(&self, source: &str) -> Meta {
        let Checkout { name, url, commit } = self.checkout.clone();
        let name = name.or_else(|| Some(self.root.as_ref()?.file_name()?.to_string_lossy().into_owned()));
        let entries =
            [("repo_name", name), ("repo_url", url), ("commit", commit), ("license", self.license_of(source))];
        entries.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?.into()))).collect()
    }

    /// The licence of a file with this source, which may name one of its own.
    pub fn license_of(&self, source: &str) -> Option<String> {
        header::license_of(source, self.license.as_deref())
    }

    /// The origin of `folder`, which is directly inside this one.
    fn inside(&self, folder: &Path, checkout: Option<Checkout>, claim: Option<Claim>) -> Self {
        // In an unpacked archive, only the licence shows where the project begins.
        let is_root = checkout.is_some() || claim.is_some() && self.root.is_none();
        let name = folder.file_name().unwrap_or_default().to_string_lossy().to_lowercase().replace(['_', '-'], "");
        let license = match claim {
            Some(claim) => claim.exact().map(str::to_owned),
            None if is_root || VENDOR_FOLDERS.contains(&name.as_str()) => None,
            None => self.license.clone(),
        };
        if is_root {
            return Self {
                root: Some(folder.to_owned()),
                depth: Some(0),
                checkout: checkout.unwrap_or_default(),
                license,
            };
        }
        Self { depth: self.depth.map(|depth| depth + 1), license, ..self.clone() }
    }
}

/// Reads each folder once, also if several arguments are in it.
#[derive(Default)]
pub(crate) struct Origins {
    /// By the outermost folder that counts, and the folder itself.
    known: HashMap<PathBuf, HashMap<PathBuf, Arc<Origin>>>,
}

impl Origins {
    /// The origin of each of the files that an argument names.
    pub fn of_files(&mut self, argument: &Path, files: &[&Path], threads: usize) -> Vec<Arc<Origin>> {
        let real = fs::canonicalize(argument).unwrap_or_else(|_| argument.to_owned());
        let top = outermost_folder(&real);
        let paths: Vec<PathBuf> =
            files.iter().map(|file| real.join(file.strip_prefix(argument).unwrap_or(file))).collect();
        let known = self.known.entry(top.to_owned()).or_default();
        let parents: BTreeSet<&Path> = paths.iter().filter_map(|path| path.parent()).collect();
        let above =
            parents.into_iter().flat_map(|parent| parent.ancestors().take_while(|folder| folder.starts_with(top)));
        // In this order, a folder comes before those inside it.
        let folders: BTreeSet<&Path> = above.filter(|folder| !known.contains_key(*folder)).collect();
        let read = |folder| (folder, Checkout::in_folder(folder), evidence::claim_in(folder));
        for (folder, checkout, claim) in parallel::map(threads.min(folders.len()), folders, read) {
            let outer = folder.parent().and_then(|parent| known.get(parent)).cloned().unwrap_or_default();
            known.insert(folder.to_owned(), Arc::new(outer.inside(folder, checkout, claim)));
        }
        let origin_of = |path: &PathBuf| {
            // A link may lead into another project.
            let target = if path.is_symlink() { fs::canonicalize(path).ok()? } else { path.clone() };
            known.get(target.parent()?).cloned()
        };
        paths.iter().map(|path| origin_of(path).unwrap_or_default()).collect()
    }
}

/// The outermost folder that can speak for an argument. A corpus that merely lies in somebody's clone is no part of it.
fn outermost_folder(argument: &Path) -> &Path {
    let own = if argument.is_dir() { argument } else { argument.parent().unwrap_or(argument) };
    match own.ancestors().find(|folder| folder.join(".git").exists()) {
        Some(clone) if clone == own || git::tracks(clone, argument) => clone,
        _ => own,
    }
}
