//! Asks `git` for the remote, the commit and the files of a clone. Nothing that the clone's configuration names is run.

use std::{
    collections::BTreeMap,
    ffi::OsStr,
    io::{self, Read as _},
    ops::Bound,
    os::unix::ffi::OsStrExt as _,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::{Once, mpsc},
    thread,
    time::Duration,
};

use runtime::error::Failure;

/// A configuration may include a pipe, on which git would wait for ever.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The commands here could run a monitor of the file system, a hook, or a fetch in a partial clone.
const SAFE_ARGUMENTS: [&str; 7] =
    ["--no-pager", "-c", "core.fsmonitor=", "-c", "core.hooksPath=/dev/null", "-c", "core.bare=false"];
const SAFE_VARIABLES: [(&str, &str); 4] =
    [("GIT_ALLOW_PROTOCOL", ""), ("GIT_NO_LAZY_FETCH", "1"), ("GIT_OPTIONAL_LOCKS", "0"), ("GIT_CONFIG_NOSYSTEM", "1")];

/// What a clone says about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Checkout {
    /// Such as `owner/project`.
    pub name: Option<String>,
    pub url: Option<String>,
    pub commit: Option<String>,
}

/// A clone, a submodule or a linked work tree.
#[derive(Default)]
pub(super) struct WorkTree {
    pub checkout: Checkout,
    /// The tracked files, relative to its top, and whether the commit has each.
    files: BTreeMap<PathBuf, bool>,
    /// Whether git has said which files these are.
    is_listed: bool,
}

impl WorkTree {
    /// `None` unless the folder is the top of one.
    pub fn in_folder(folder: &Path) -> Result<Option<Self>, Failure> {
        static WARNING: Once = Once::new();
        if !folder.join(".git").exists() {
            return Ok(None);
        }
        match Self::read(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                WARNING.call_once(|| tracing::warn!("git is not installed, so clones give no commit and no licence"));
                Ok(Some(Self::default()))
            }
            tree => tree
                .map(Some)
                .map_err(|error| Failure::Unavailable(format!("running git in {}: {error}", folder.display()))),
        }
    }

    fn read(folder: &Path) -> io::Result<Self> {
        let Some(index) = git(folder, &["ls-files", "-z"])? else {
            tracing::warn!("git cannot read the clone {}, so it gives no commit and no licence", folder.display());
            return Ok(Self::default());
        };
        let remotes = git(folder, &["config", "-z", "--get-regexp", r"^remote\..*\.url$"])?.unwrap_or_default();
        let remotes = String::from_utf8_lossy(&remotes);
        let remotes = remotes.split('\0').filter_map(|entry| entry.split_once('\n'));
        let remote = remotes.min_by_key(|(key, _)| *key != "remote.origin.url");
        let (url, name) = remote.and_then(|(_, url)| public_url(url)).unzip();
        let commit = git(folder, &["rev-parse", "--verify", "HEAD"])?
            .map(|hash| String::from_utf8_lossy(&hash).trim().to_owned());
        let committed = git(folder, &["ls-tree", "-r", "-z", "--name-only", "HEAD"])?.unwrap_or_default();
        let mut files = BTreeMap::from_iter(paths_in(&index).map(|path| (path.to_owned(), false)));
        for path in paths_in(&committed) {
            if let Some(is_committed) = files.get_mut(path) {
                *is_committed = true;
            }
        }
        Ok(Self { checkout: Checkout { name, url, commit }, files, is_listed: true })
    }

    /// `None` unless it tracks the file. A file that was only added has no commit yet.
    pub fn checkout_of(&self, file: &Path) -> Option<Checkout> {
        let is_committed = *self.files.get(file)?;
        Some(Checkout { commit: self.checkout.commit.clone().filter(|_| is_committed), ..self.checkout.clone() })
    }

    /// The tracked files at or below a path.
    pub fn files_below<'t>(&'t self, path: &'t Path) -> impl Iterator<Item = &'t PathBuf> {
        let later = self.files.range::<Path, _>((Bound::Included(path), Bound::Unbounded));
        later.map(|(file, _)| file).take_while(move |file| file.starts_with(path))
    }

    /// Whether a folder is a part of the clone's project. Its licence then holds only for tracked files.
    pub fn owns(&self, folder: &Path) -> bool {
        self.files_below(folder).next().is_some() || !self.is_listed && folder.as_os_str().is_empty()
    }
}

fn paths_in(output: &[u8]) -> impl Iterator<Item = &Path> {
    output.split(|byte| *byte == 0).filter(|path| !path.is_empty()).map(|path| Path::new(OsStr::from_bytes(path)))
}

/// The output of a command, or `None` if it fails. With `--git-dir`, git also reads the clones of other users.
fn git(folder: &Path, arguments: &[&str]) -> io::Result<Option<Vec<u8>>> {
    let mut command = Command::new("git");
    // With `current_dir`, a `.` in the PATH would find a program of the clone.
    command.arg("-C").arg(folder).args(["--git-dir=.git", "--work-tree=."]).args(SAFE_ARGUMENTS).args(arguments);
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_bytes().starts_with(b"GIT_")) {
        command.env_remove(name);
    }
    let mut child =
        command.envs(SAFE_VARIABLES).stdin(Stdio::null()).stderr(Stdio::null()).stdout(Stdio::piped()).spawn()?;
    let mut stdout = child.stdout.take().expect("it is piped");
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        let mut output = Vec::new();
        let _ = sender.send(stdout.read_to_end(&mut output).map(|_| output)); // the receiver may have given up
    })?;
    let output = receiver.recv_timeout(TIMEOUT).ok();
    if output.is_none() {
        child.kill()?;
    }
    let has_succeeded = child.wait()?.success();
    Ok(output.transpose()?.filter(|_| has_succeeded))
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
