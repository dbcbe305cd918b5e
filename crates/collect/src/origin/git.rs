//! Asks `git` for the remote, the commit and the files of a clone. Git is called so that it does not run any program
//! that is named in the clone's configuration.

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

/// How long one git command may take. A clone's configuration may include a named pipe as if it were a file, and git
/// would wait for ever to read it.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Without these arguments and variables, git could run a monitor of the file system, a hook, or a fetch in a partial
/// clone.
const SAFE_ARGUMENTS: [&str; 7] =
    ["--no-pager", "-c", "core.fsmonitor=", "-c", "core.hooksPath=/dev/null", "-c", "core.bare=false"];
const SAFE_VARIABLES: [(&str, &str); 4] =
    [("GIT_ALLOW_PROTOCOL", ""), ("GIT_NO_LAZY_FETCH", "1"), ("GIT_OPTIONAL_LOCKS", "0"), ("GIT_CONFIG_NOSYSTEM", "1")];

/// What a clone says about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Checkout {
    /// The path of the remote, such as `owner/project`.
    pub name: Option<String>,
    pub url: Option<String>,
    pub commit: Option<String>,
}

/// A clone, a submodule or a linked work tree. Paths in its methods are relative to its top folder.
#[derive(Default)]
pub(super) struct WorkTree {
    pub checkout: Checkout,
    tracked_files: BTreeMap<PathBuf, Tracking>,
    /// Whether git has listed the tracked files. This is false if git is not installed or cannot read the clone.
    is_listed: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Tracking {
    /// The file was added, but the commit does not have it yet.
    Added,
    Committed,
}

impl WorkTree {
    /// Returns `None` unless the folder is the top of a work tree.
    pub fn in_folder(folder: &Path) -> Result<Option<Self>, Failure> {
        static WARNING: Once = Once::new();
        if !folder.join(".git").exists() {
            return Ok(None);
        }

        match Self::read(folder) {
            Ok(tree) => Ok(Some(tree)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                WARNING.call_once(|| tracing::warn!("git is not installed, so clones give no commit and no licence"));
                Ok(Some(Self::default()))
            }
            Err(error) => Err(Failure::Unavailable(format!("running git in {}: {error}", folder.display()))),
        }
    }

    fn read(folder: &Path) -> io::Result<Self> {
        let Some(tracked) = git(folder, &["ls-files", "-z"])? else {
            tracing::warn!("git cannot read the clone {}, so it gives no commit and no licence", folder.display());
            return Ok(Self::default());
        };

        let (url, name) = remote_of(folder)?.as_deref().and_then(public_url).unzip();
        let head = git(folder, &["rev-parse", "--verify", "HEAD"])?;
        let commit = head.map(|hash| String::from_utf8_lossy(&hash).trim().to_owned());

        let committed = git(folder, &["ls-tree", "-r", "-z", "--name-only", "HEAD"])?.unwrap_or_default();
        let mut tracked_files = BTreeMap::from_iter(paths_in(&tracked).map(|path| (path.to_owned(), Tracking::Added)));
        for path in paths_in(&committed) {
            if let Some(tracking) = tracked_files.get_mut(path) {
                *tracking = Tracking::Committed;
            }
        }

        Ok(Self { checkout: Checkout { name, url, commit }, tracked_files, is_listed: true })
    }

    /// Returns the remote and the commit of a file, or `None` if the file is not tracked. A file that was only added
    /// has no commit yet.
    pub fn checkout_of(&self, file: &Path) -> Option<Checkout> {
        match self.tracked_files.get(file)? {
            Tracking::Committed => Some(self.checkout.clone()),
            Tracking::Added => Some(Checkout { commit: None, ..self.checkout.clone() }),
        }
    }

    /// Returns the tracked files at or below a path.
    pub fn files_below<'t>(&'t self, path: &'t Path) -> impl Iterator<Item = &'t PathBuf> {
        let from_path_on = self.tracked_files.range::<Path, _>((Bound::Included(path), Bound::Unbounded));
        from_path_on.map(|(file, _)| file).take_while(move |file| file.starts_with(path))
    }

    /// Whether a folder is a part of the clone's project. The licence of such a folder holds only for tracked files.
    pub fn owns(&self, folder: &Path) -> bool {
        if self.is_listed {
            self.files_below(folder).next().is_some()
        } else {
            // Only the top folder is known to belong to the project.
            folder.as_os_str().is_empty()
        }
    }
}

/// Returns the URL of the remote `origin`, or else that of the first remote.
fn remote_of(folder: &Path) -> io::Result<Option<String>> {
    let output = git(folder, &["config", "-z", "--get-regexp", r"^remote\..*\.url$"])?.unwrap_or_default();
    let output = String::from_utf8_lossy(&output);

    let remotes = || output.split('\0').filter_map(|entry| entry.split_once('\n'));
    let remote = remotes().find(|(key, _)| *key == "remote.origin.url").or_else(|| remotes().next());
    Ok(remote.map(|(_, url)| url.to_owned()))
}

/// Splits the output of a command with `-z`.
fn paths_in(output: &[u8]) -> impl Iterator<Item = &Path> {
    output.split(|byte| *byte == 0).filter(|path| !path.is_empty()).map(|path| Path::new(OsStr::from_bytes(path)))
}

/// Runs git in a clone. Returns its output, or `None` if it fails or takes too long.
fn git(folder: &Path, arguments: &[&str]) -> io::Result<Option<Vec<u8>>> {
    let mut child = safe_command(folder, arguments).spawn()?;
    let mut stdout = child.stdout.take().expect("it is piped");

    // Another thread reads the output, so that this one can give up waiting.
    let (sender, receiver) = mpsc::channel();
    thread::Builder::new().spawn(move || {
        let mut output = Vec::new();
        let result = stdout.read_to_end(&mut output).map(|_| output);
        // The receiver may have given up.
        let _ = sender.send(result);
    })?;

    let Ok(output) = receiver.recv_timeout(TIMEOUT) else {
        child.kill()?;
        child.wait()?;
        return Ok(None);
    };
    let has_succeeded = child.wait()?.success();
    let output = output?;
    Ok(has_succeeded.then_some(output))
}

fn safe_command(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new("git");

    // This uses `-C` instead of `current_dir`, because a `.` in the PATH would then find a program of the clone.
    command.arg("-C").arg(folder);
    // With `--git-dir`, git also reads the clones of other users.
    command.args(["--git-dir=.git", "--work-tree=."]).args(SAFE_ARGUMENTS).args(arguments);

    for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_bytes().starts_with(b"GIT_")) {
        command.env_remove(name);
    }
    command.envs(SAFE_VARIABLES).stdin(Stdio::null()).stderr(Stdio::null()).stdout(Stdio::piped());
    command
}

/// Returns the web address of a remote, and its path. Only the host and the path are taken, so that the result contains
/// no user name, password or query.
fn public_url(remote: &str) -> Option<(String, String)> {
    let (scheme, after_scheme) = remote.split_once("://").unwrap_or(("", remote));
    let (login, after_login) = after_scheme.rsplit_once('@').unwrap_or(("", after_scheme));

    // In `https://a.org/b?t=c@de/f`, the `@` may be inside a query. What follows it could then be a part of a token.
    if login.split_once('/').is_some_and(|(_, after_slash)| after_slash.contains(['?', '#'])) {
        return None;
    }

    let location = after_login.split(['?', '#', ';', ' ']).next()?;
    let (host, path) = host_and_path(scheme, location)?;
    let path = path.trim_matches('/').trim_end_matches(".git");

    // A single letter is a drive of Windows, as in `C:/shop`.
    let is_host = host.len() > 1 && consists_of(host, ".-_:");
    if !is_host || !consists_of(path, "/.-_~%+") {
        return None;
    }

    let web_scheme = if scheme == "http" { "http" } else { "https" };
    Some((format!("{web_scheme}://{host}/{path}"), path.to_owned()))
}

fn host_and_path<'a>(scheme: &str, location: &'a str) -> Option<(&'a str, &'a str)> {
    match scheme {
        // The short form of SSH: `host:path`.
        "" => location.split_once(':'),
        "http" | "https" => location.split_once('/'),
        // The port is left out, because it is not that of the web server.
        "ssh" | "git" | "git+ssh" => {
            let (host_and_port, path) = location.split_once('/')?;
            Some((host_and_port.split(':').next()?, path))
        }
        _ => None,
    }
}

/// Whether a text is not empty, and has only letters, digits and these marks.
fn consists_of(text: &str, marks: &str) -> bool {
    !text.is_empty() && text.chars().all(|letter| letter.is_alphanumeric() || marks.contains(letter))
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
