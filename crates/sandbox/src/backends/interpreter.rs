//! Finds a Python interpreter of this machine, and the files that it needs in a sandbox.

use std::{
    env::{self, JoinPathsError, join_paths},
    ffi::OsString,
    path::{Component, Path, PathBuf},
    process::Stdio,
};

use runtime::error::Failure;
use serde::Deserialize;
use tokio::process::Command;

use super::backend::OPEN_DEADLINE;
use crate::protocol::LIBRARIES_VARIABLE;

/// The system's folders and files of shared libraries.
const LIBRARY_PATHS: [&str; 8] =
    ["/lib", "/lib64", "/usr/lib", "/usr/lib64", "/usr/local/lib", "/nix/store", "/etc/ld.so.cache", "/etc/ld.so.conf"];
/// Our Python package puts the path of its own interpreter into this environment variable. The variable is used only
/// if `--python` is not set.
const DEFAULT_VARIABLE: &str = "CASE2CODE_DEFAULT_PYTHON";

/// A Python interpreter, as the script `locate.py` describes it.
#[derive(Deserialize)]
pub struct Interpreter {
    pub executable: PathBuf,
    /// The folders from which the interpreter imports modules.
    pub module_folders: Vec<PathBuf>,
    /// The folders in which Python is installed. The first one is that of the virtual environment, if there is one.
    prefixes: Vec<PathBuf>,
    /// The shared libraries of the interpreter and of its extension modules.
    libraries: Vec<PathBuf>,
    /// The major and the minor version.
    version: (u32, u32),
}

impl Interpreter {
    /// Asks `python`, or the default interpreter, where its files are.
    ///
    /// `imports` are the installed packages that functions need. If that list is empty, the usual package folders are
    /// still included, because scripts may use them, but the folders listed in `.pth` files are left out.
    pub async fn find(python: Option<&Path>, imports: &[String]) -> Result<Self, Failure> {
        let default = env::var_os(DEFAULT_VARIABLE).filter(|path| !path.is_empty()).unwrap_or("python3".into());
        let python = python.unwrap_or(Path::new(&default));

        let mut interpreter = Self::locate(python, imports).await.map_err(|problem| {
            Failure::Unavailable(format!("--python {}: {problem}; choose a Python from 3.9 to 3.14", python.display()))
        })?;
        if imports.is_empty() {
            interpreter.keep_only_usual_folders();
        }
        Ok(interpreter)
    }

    /// Runs `locate.py`. The error says what is wrong with the interpreter.
    async fn locate(python: &Path, imports: &[String]) -> Result<Self, String> {
        let mut command = Command::new(python);
        command.args(["-I", "-B", "-c", include_str!("locate.py")]).args(imports);
        command.env_remove("LD_PRELOAD").stdin(Stdio::null()).kill_on_drop(true);

        let Ok(output) = tokio::time::timeout(OPEN_DEADLINE, command.output()).await else {
            return Err("does not respond".to_owned());
        };
        let output = output.map_err(|error| format!("cannot be started: {error}"))?;

        // The description is the last line of the output that can be read as one.
        let mut lines_from_last = output.stdout.rsplit(|byte| *byte == b'\n');
        let Some(interpreter) = lines_from_last.find_map(|line| serde_json::from_slice::<Self>(line).ok()) else {
            let stderr = String::from_utf8_lossy(&output.stderr);
            let last_line = stderr.lines().last().unwrap_or_default();
            return Err(format!("is not a working Python interpreter: {last_line}"));
        };

        if interpreter.version < (3, 9) {
            let (major, minor) = interpreter.version;
            return Err(format!("is Python {major}.{minor}"));
        }
        Ok(interpreter)
    }

    /// Keeps only the standard library and the usual folders of installed packages.
    fn keep_only_usual_folders(&mut self) {
        // The first prefix is that of the virtual environment, if there is one. It may be the folder of a whole
        // project, which programs must not read.
        if !self.prefixes.is_empty() {
            self.prefixes.remove(0);
        }

        self.module_folders.retain(|folder| {
            let is_in_lib_of =
                |prefix: &PathBuf| folder.starts_with(prefix.join("lib")) || folder.starts_with(prefix.join("lib64"));
            let is_standard = self.prefixes.iter().any(is_in_lib_of);
            is_standard || folder.ends_with("site-packages") || folder.ends_with("dist-packages")
        });
    }

    /// Returns the folders, files and links that the interpreter needs in the new root folder of a sandbox. A folder comes
    /// before what is in it.
    pub fn visible_paths(&self) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for path in self.readable_folders().iter().chain(&self.scattered_libraries()).chain([&self.executable]) {
            if let Ok(real_path) = path.canonicalize() {
                follow_links(PathBuf::new(), path, &mut paths);
                paths.push(real_path);
            }
        }

        paths.sort();
        paths.dedup();
        paths
    }

    /// The environment with which the interpreter finds its modules and libraries.
    pub fn variables(&self) -> Result<[(&'static str, OsString); 3], JoinPathsError> {
        let scattered = self.scattered_libraries();
        let real_scattered = scattered.iter().filter_map(|library| library.canonicalize().ok());

        Ok([
            ("PYTHONPATH", join_paths(&self.module_folders)?),
            ("LD_LIBRARY_PATH", join_paths(self.library_search_path(&scattered))?),
            (LIBRARIES_VARIABLE, join_paths(real_scattered)?),
        ])
    }

    /// Returns the folders for `LD_LIBRARY_PATH`: those of the user's variable from which the interpreter loads a
    /// library, and then those of the `scattered` libraries, which lie outside the folders that programs can read.
    /// The loader may not find a scattered library by itself, because an RPATH such as `lib/../lib64` may lead
    /// through a folder that the sandbox lacks.
    fn library_search_path(&self, scattered: &[PathBuf]) -> Vec<PathBuf> {
        let folder_of = |library: &PathBuf| library.parent()?.canonicalize().ok();
        let used_folders: Vec<PathBuf> = self.libraries.iter().filter_map(folder_of).collect();

        let user_variable = env::var_os("LD_LIBRARY_PATH").unwrap_or_default();
        let user_folders = env::split_paths(&user_variable).filter_map(|folder| folder.canonicalize().ok());

        let mut search_path = Vec::new();
        for folder in user_folders.chain(scattered.iter().filter_map(folder_of)) {
            if used_folders.contains(&folder) && !search_path.contains(&folder) {
                search_path.push(folder);
            }
        }
        search_path
    }

    /// Returns the folders that programs can read as a whole.
    fn readable_folders(&self) -> Vec<PathBuf> {
        let mut folders: Vec<PathBuf> = LIBRARY_PATHS.iter().map(PathBuf::from).collect();
        folders.extend(self.prefixes.iter().filter(|folder| !is_system_folder(folder)).cloned());
        folders.extend(self.module_folders.iter().cloned());
        folders
    }

    /// Returns the libraries that lie outside of the readable folders, or are reached through a link outside of them. A
    /// Python from a cluster's `module load` has such libraries. Programs get only these files, because their folders may
    /// also hold files of the user.
    fn scattered_libraries(&self) -> Vec<PathBuf> {
        let folders: Vec<PathBuf> =
            self.readable_folders().iter().filter_map(|folder| folder.canonicalize().ok()).collect();
        let is_outside = |path: &Path| !folders.iter().any(|folder| path.starts_with(folder));

        let mut scattered = Vec::new();
        for library in &self.libraries {
            let mut links = Vec::new();
            let real_path = follow_links(PathBuf::new(), library, &mut links);
            if is_outside(&real_path) || links.iter().any(|link| link.is_file() && is_outside(link)) {
                scattered.push(library.clone());
            }
        }
        scattered
    }
}

/// Whether the folder is `/` or directly below it, like `/usr`. These hold far more than an interpreter.
/// [`LIBRARY_PATHS`] lists what programs need from them.
fn is_system_folder(folder: &Path) -> bool {
    folder.components().count() <= 2
}

/// Walks along `path`, starting in the folder `current`, and returns the real path at which it arrives. Each symbolic link
/// on the way is added to `links`. The path must exist.
fn follow_links(mut current: PathBuf, path: &Path, links: &mut Vec<PathBuf>) -> PathBuf {
    for component in path.components() {
        let next = current.join(component);
        if component == Component::ParentDir {
            current.pop();
        } else if let Ok(target) = next.read_link() {
            links.push(next);
            current = follow_links(current, &target, links);
        } else {
            current = next;
        }
    }
    current
}
