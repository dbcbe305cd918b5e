//! Reads the remote and the commit of a clone. It starts no `git`, because the settings of a stranger's clone can make
//! that run other programs.

use std::{
    fs,
    path::{Path, PathBuf},
};

use super::small_files::{ini_entries, read};

/// What a clone says about itself.
#[derive(Clone, Debug, Default)]
pub(super) struct Checkout {
    /// Such as `owner/project`.
    pub name: Option<String>,
    pub url: Option<String>,
    pub commit: Option<String>,
}

impl Checkout {
    /// `None` unless the folder is the top of a clone, a submodule or a linked work tree.
    pub fn in_folder(folder: &Path) -> Option<Self> {
        let own = git_folder(folder)?;
        let common = read(&own.join("commondir")).map_or_else(|| own.clone(), |path| own.join(path.trim()));
        let config = read(&common.join("config")).unwrap_or_default();
        let remotes = ini_entries(&config)
            .into_iter()
            .filter(|(section, key, _)| section.starts_with("remote ") && *key == "url");
        let remote = remotes.min_by_key(|(section, ..)| *section != "remote \"origin\"");
        let (url, name) = remote.and_then(|(.., url)| public_url(url)).unzip();
        Some(Self { name, url, commit: commit(&own, &common) })
    }
}

fn git_folder(clone: &Path) -> Option<PathBuf> {
    let entry = clone.join(".git");
    if fs::metadata(&entry).ok()?.is_dir() {
        return Some(entry);
    }
    Some(clone.join(read(&entry)?.strip_prefix("gitdir:")?.trim()))
}

fn read_large(path: &Path) -> Option<Vec<u8>> {
    path.is_file().then(|| fs::read(path).ok())?
}

fn commit(own: &Path, common: &Path) -> Option<String> {
    let head = read(&own.join("HEAD"))?;
    let packed = |branch: &str| {
        let all = read_large(&common.join("packed-refs"))?;
        String::from_utf8_lossy(&all)
            .lines()
            .find_map(|line| Some(line.strip_suffix(branch)?.strip_suffix(' ')?.to_owned()))
    };
    let hash = match head.trim().strip_prefix("ref: ") {
        Some(branch) if !branch.starts_with("refs/") || branch.contains("..") => return None,
        Some(branch) => read(&common.join(branch)).or_else(|| packed(branch))?,
        None => head,
    };
    let hash = hash.trim();
    (matches!(hash.len(), 40 | 64) && hash.bytes().all(|byte| byte.is_ascii_hexdigit())).then(|| hash.to_owned())
}

/// The remote as a web address, and its path. Only host and path are taken, so no user, password or query comes along.
fn public_url(remote: &str) -> Option<(String, String)> {
    let (scheme, rest) = remote.split_once("://").unwrap_or(("", remote));
    let (user, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
    // This `@` may be inside a query.
    if user.split_once('/').is_some_and(|(_, after)| after.contains(['?', '#'])) {
        return None;
    }
    let rest = rest.split(['?', '#', ';', ' ']).next()?;
    let (host, path) = match scheme {
        "" => rest.split_once(':')?,
        "http" | "https" => rest.split_once('/')?,
        "ssh" | "git" | "git+ssh" => (rest.split([':', '/']).next()?, rest.split_once('/')?.1),
        _ => return None,
    };
    let path = path.trim_matches('/').trim_end_matches(".git");
    let consists_of = |text: &str, marks: &str| {
        !text.is_empty() && text.chars().all(|letter| letter.is_alphanumeric() || marks.contains(letter))
    };
    let url = format!("{}://{host}/{path}", if scheme == "http" { scheme } else { "https" });
    (host.len() > 1 && consists_of(host, ".-_:") && consists_of(path, "/.-_~%+")).then(|| (url, path.to_owned()))
}

/// Whether the index of a clone lists this file, or Python code below this folder.
pub(super) fn tracks(clone: &Path, path: &Path) -> bool {
    let Some(index) = git_folder(clone).and_then(|folder| read_large(&folder.join("index"))) else { return false };
    let wanted = path.strip_prefix(clone).unwrap_or(path).as_os_str().as_encoded_bytes();
    // An entry has the length of its path in the 12 bits before it. In an index of version 4, nothing is found.
    memchr::memmem::find_iter(&index, wanted).any(|start| {
        let name = index[start..].split(|byte| *byte == 0).next().unwrap_or_default();
        let length = index[..start].last_chunk().map(|flags| usize::from(u16::from_be_bytes(*flags) & 0xfff));
        let is_code_below =
            name.get(wanted.len()) == Some(&b'/') && (name.ends_with(b".py") || name.ends_with(b".ipynb"));
        length == Some(name.len()) && (name == wanted || is_code_below)
    })
}

#[cfg(test)]
mod tests {
    use super::public_url;

    #[test]
    fn a_url_keeps_only_its_host_and_path() {
        for remote in [
            "https://example.org/team/shop.git",
            "https://token@example.org/team/shop/",
            "https://me:p@ss/word@example.org/team/shop",
            "https://me:pass#word@example.org/team/shop",
            "https://example.org/team/shop.git?private_token=abc#def",
            "ssh://me:word@example.org:2222/team/shop.git",
            "git@example.org:team/shop.git",
        ] {
            assert_eq!(
                public_url(remote),
                Some(("https://example.org/team/shop".into(), "team/shop".into())),
                "{remote}"
            );
        }
        for remote in
            ["/srv/shop.git", "../shop", "file:///srv/shop", "C:/shop", "ext::ssh -i key", "https://a.org/b?t=c@de/f"]
        {
            assert_eq!(public_url(remote), None, "{remote}");
        }
    }
}
