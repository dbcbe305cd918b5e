//! What is known about a file before it is read.

use std::path::PathBuf;

use records::Meta;

use super::{git::Checkout, header};

/// What the surroundings of a file say about its repository and its licence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Origin {
    /// The folder of the file's repository.
    pub root: Option<PathBuf>,
    /// The number of folders between `root` and the file.
    pub depth: Option<usize>,
    pub(super) checkout: Checkout,
    /// For a file outside of clones, the name of the input's subfolder that it is in.
    pub(super) subfolder: Option<String>,
    /// An SPDX expression.
    pub license: Option<String>,
    /// Whether `license` also holds for a file that names a licence of its own. If the two differ, the licence is
    /// unknown.
    pub(super) is_binding: bool,
}

impl Origin {
    /// Returns the origin of a remote file, of which only its path in the input is known.
    pub fn of_object(path: &str) -> Self {
        Self { subfolder: path.split_once('/').map(|(subfolder, _)| subfolder.to_owned()), ..Self::default() }
    }

    /// Returns the entries of `meta` for a file with this source. What is unknown is left out.
    pub fn meta(&self, source: &str) -> Meta {
        let Checkout { name, url, commit } = self.checkout.clone();
        let name = name.or_else(|| self.name_of_root()).or_else(|| self.subfolder.clone());
        let license = self.license_of(source);

        let entries = [("repo_name", name), ("repo_url", url), ("commit", commit), ("license", license)];
        entries.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?.into()))).collect()
    }

    fn name_of_root(&self) -> Option<String> {
        let name = self.root.as_ref()?.file_name()?;
        Some(name.to_string_lossy().into_owned())
    }

    /// Returns the licence of a file with this source, which may name a licence of its own.
    pub fn license_of(&self, source: &str) -> Option<String> {
        let Some(declaration) = header::declaration_of(source) else { return self.license.clone() };
        let confirmed = self.license.as_deref().filter(|license| declaration.confirms(license));
        if self.is_binding && confirmed.is_none() {
            return None;
        }

        declaration.exact().or(confirmed).map(str::to_owned)
    }
}
