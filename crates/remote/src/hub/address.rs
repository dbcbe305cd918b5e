//! Reads an `hf://` URL.

use percent_encoding::percent_decode_str;

use crate::Outcome;

const FORM: &str = "give hf://datasets/OWNER/NAME, then perhaps @REVISION, then perhaps /PATH";

/// A file, a folder or a pattern in a dataset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HubUrl {
    /// `OWNER/NAME`.
    pub repository: String,
    pub revision: String,
    /// The URL up to the path, with its `/`.
    pub base: String,
    /// It is taken literally.
    pub path: String,
}

impl HubUrl {
    pub fn parse(url: &str) -> Outcome<Self> {
        let parts: Vec<&str> = url.strip_prefix("hf://datasets/").ok_or(FORM)?.split('/').collect();
        let [owner, name, rest @ ..] = &parts[..] else { return Err(FORM.into()) };
        let (name, revision) = name.split_once('@').unwrap_or((name, "main"));
        let is_name =
            |it: &str| !it.is_empty() && it.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
        if !is_name(owner) || !is_name(name) || revision.is_empty() || parts.contains(&"..") {
            return Err(FORM.into());
        }
        let (revision, path) = match (revision, rest) {
            ("refs", [kind @ ("pr" | "convert"), which, path @ ..]) => (format!("refs/{kind}/{which}"), path),
            ("~parquet", path) => ("refs/convert/parquet".to_owned(), path),
            (revision, path) => (percent_decode_str(revision).decode_utf8_lossy().into_owned(), path),
        };
        let base = format!("hf://datasets/{}/", parts[..parts.len() - path.len()].join("/"));
        let path: Vec<&str> = path.iter().copied().filter(|part| !part.is_empty()).collect();
        Ok(Self { repository: format!("{owner}/{name}"), revision, base, path: path.join("/") })
    }

    /// The name under which its commit is pinned.
    pub fn name(&self) -> String {
        format!("{}@{}", self.repository, self.revision)
    }
}

#[cfg(test)]
mod tests {
    use super::HubUrl;

    #[test]
    fn a_revision_may_have_slashes() {
        for (url, expected) in [
            ("hf://datasets/a/b", Some("a/b@main ")),
            ("hf://datasets/a/b@v1/data/", Some("a/b@v1 data")),
            ("hf://datasets/a/b@refs/pr/7/x@y/*.json", Some("a/b@refs/pr/7 x@y/*.json")),
            ("hf://datasets/a/b@refs%2Fconvert%2Fparquet/x", Some("a/b@refs/convert/parquet x")),
            ("hf://a/b", None),
            ("hf://datasets/a", None),
            ("hf://datasets/a/b/../c", None),
        ] {
            let found = HubUrl::parse(url).ok().map(|it| format!("{} {}", it.name(), it.path));
            assert_eq!(found.as_deref(), expected, "{url}");
        }
    }
}
