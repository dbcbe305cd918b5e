//! Reads an `hf://` URL.

use percent_encoding::percent_decode_str;

use crate::RemoteResult;

/// The message for a URL that is not valid.
const FORM: &str = "give hf://datasets/OWNER/NAME, then perhaps @REVISION, then perhaps /PATH";

/// A file, a folder or a pattern in a dataset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HubUrl {
    /// `OWNER/NAME`.
    pub repository: String,
    /// A branch, a tag or a commit.
    pub revision: String,
    /// The URL up to the path, with its `/`.
    pub base: String,
    /// The path in the repository. It is taken literally, and not percent-decoded.
    pub path: String,
}

impl HubUrl {
    pub fn parse(url: &str) -> RemoteResult<Self> {
        let segments: Vec<&str> = url.strip_prefix("hf://datasets/").ok_or(FORM)?.split('/').collect();
        let [owner, name_and_revision, rest @ ..] = &segments[..] else { return Err(FORM.into()) };

        let (name, revision) = name_and_revision.split_once('@').unwrap_or((name_and_revision, "main"));
        if !is_name(owner) || !is_name(name) || revision.is_empty() || segments.contains(&"..") {
            return Err(FORM.into());
        }

        let (revision, path_segments) = complete_revision(revision, rest);
        let base_segments = &segments[..segments.len() - path_segments.len()];
        let path_segments: Vec<&str> = path_segments.iter().copied().filter(|segment| !segment.is_empty()).collect();

        Ok(Self {
            repository: format!("{owner}/{name}"),
            revision,
            base: format!("hf://datasets/{}/", base_segments.join("/")),
            path: path_segments.join("/"),
        })
    }

    /// The name under which the commit of this revision is pinned in [`super::Commits`].
    pub fn name(&self) -> String {
        format!("{}@{}", self.repository, self.revision)
    }
}

pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
}

/// A revision such as `refs/pr/7` has slashes, so it goes on in the `following` segments of the URL. Returns the whole
/// revision, and the segments that are left for the path.
fn complete_revision<'a>(start: &str, following: &'a [&'a str]) -> (String, &'a [&'a str]) {
    if start == "refs"
        && let [kind @ ("pr" | "convert"), name, path @ ..] = following
    {
        return (format!("refs/{kind}/{name}"), path);
    }

    // This is short for the branch in which the Hub keeps its own conversion to Parquet.
    if start == "~parquet" {
        return ("refs/convert/parquet".to_owned(), following);
    }
    (percent_decode_str(start).decode_utf8_lossy().into_owned(), following)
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
            let found = HubUrl::parse(url).ok().map(|address| format!("{} {}", address.name(), address.path));
            assert_eq!(found.as_deref(), expected, "{url}");
        }
    }
}
