//! What is known about a file before it is read.

use std::path::PathBuf;

use records::Meta;

use super::{git::Checkout, header, older};

/// What the surroundings of a file say.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Origin {
    /// The folder of its repository.
    pub root: Option<PathBuf>,
    /// How far below that folder it is.
    pub depth: Option<usize>,
    pub(super) checkout: Checkout,
    /// An SPDX expression.
    pub license: Option<String>,
    /// Whether a file that names another licence contradicts this one.
    pub(super) is_binding: bool,
    /// Whether the run has the rules of 0.7.0.
    pub(super) is_older: bool,
}

impl Origin {
    /// The origin of a file without surroundings.
    pub fn unknown(is_older: bool) -> Self {
        Self { is_older, ..Self::default() }
    }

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
        let inherited = self.license.as_deref();
        if self.is_older {
            return older::license_of(source, inherited);
        }
        let Some(claim) = header::claim_of(source) else { return self.license.clone() };
        let confirmed = inherited.filter(|license| claim.confirms(license));
        let own = claim.exact().filter(|_| !self.is_binding || confirmed.is_some());
        own.or(confirmed).map(str::to_owned)
    }
}
