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
/// The Python package names its own interpreter in this variable. Every source of `--python` wins over it.
const DEFAULT_VARIABLE: &str = "CASE2CODE_DEFAULT_PYTHON";

/// What `locate.py` reports.
#[derive(Deserialize)]
pub struct Interpreter {
    pub executable: PathBuf,
    pub module_folders: Vec<PathBuf>,
    prefixes: Vec<PathBuf>,
    /// The shared libraries of the interpreter and of its extension modules.
    libraries: Vec<PathBuf>,
    version: (u32, u32),
}

impl Interpreter {
    /// `imports` are the installed packages that functions need. Without any, only the usual folders of packages are
    /// included, for scripts, and not those that `.pth` files name.
    pub async fn find(python: Option<&Path>, imports: &[String]) -> Result<Self, Failure> {
        let default = env::var_os(DEFAULT_VARIABLE).filter(|path| !path.is_empty()).unwrap_or("python3".into());
        let python = python.unwrap_or(Path::new(&default));
        let unavailable = |problem: String| {
            Failure::Unavailable(format!("--python {}: {problem}; choose a Python from 3.9 to 3.14", python.display()))
        };
        let mut command = Command::new(python);
        command.args(["-I", "-B", "-c", include_str!("locate.py")]).args(imports);
        command.env_remove("LD_PRELOAD").stdin(Stdio::null()).kill_on_drop(true);
        let output = match tokio::time::timeout(OPEN_DEADLINE, command.output()).await {
            Ok(output) => output.map_err(|error| unavailable(format!("cannot be started: {error}")))?,
            Err(_) => return Err(unavailable("does not respond".to_owned())),
        };
        let mut reports = output.stdout.rsplit(|byte| *byte == b'\n');
        let mut interpreter: Self = reports.find_map(|line| serde_json::from_slice(line).ok()).ok_or_else(|| {
            let line = String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or_default().to_owned();
            unavailable(format!("is not a working Python interpreter: {line}"))
        })?;
        if interpreter.version < (3, 9) {
            let (major, minor) = interpreter.version;
            return Err(unavailable(format!("is Python {major}.{minor}")));
        }
        if imports.is_empty() {
            // The first prefix is a virtual environment, which may be the folder of a whole project.
            let prefixes: Vec<_> = interpreter.prefixes.into_iter().skip(1).collect();
            interpreter.module_folders.retain(|folder| {
                let is_standard =
                    prefixes.iter().any(|it| ["lib", "lib64"].iter().any(|lib| folder.starts_with(it.join(lib))));
                is_standard || folder.ends_with("site-packages") || folder.ends_with("dist-packages")
            });
            interpreter.prefixes = prefixes;
        }
        Ok(interpreter)
    }

    /// The folders, files and links that a new root folder needs. A folder comes before what is in it.
    pub fn visible_paths(&self) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for path in self.folders().iter().chain(&self.scattered_libraries()).chain([&self.executable]) {
            if let Ok(real) = path.canonicalize() {
                follow_links(PathBuf::new(), path, &mut paths);
                paths.push(real);
            }
        }
        paths.sort();
        paths.dedup();
        paths
    }

    /// The environment with which the interpreter finds its modules and libraries.
    pub fn variables(&self) -> Result<[(&'static str, OsString); 3], JoinPathsError> {
        let scattered = self.scattered_libraries();
        let folder_of = |library: &PathBuf| library.parent()?.canonicalize().ok();
        let used: Vec<PathBuf> = self.libraries.iter().filter_map(folder_of).collect();
        let variable = env::var_os("LD_LIBRARY_PATH").unwrap_or_default();
        let named = env::split_paths(&variable).filter_map(|folder| folder.canonicalize().ok());
        let mut searched = Vec::new();
        // An RPATH such as `lib/../lib64` may lead through a folder that the sandbox lacks.
        for folder in named.chain(scattered.iter().filter_map(folder_of)) {
            if used.contains(&folder) && !searched.contains(&folder) {
                searched.push(folder);
            }
        }
        Ok([
            ("PYTHONPATH", join_paths(&self.module_folders)?),
            ("LD_LIBRARY_PATH", join_paths(searched)?),
            (LIBRARIES_VARIABLE, join_paths(scattered.iter().flat_map(|library| library.canonicalize()))?),
        ])
    }

    /// What programs can read as a whole.
    fn folders(&self) -> Vec<PathBuf> {
        let mut folders: Vec<PathBuf> = LIBRARY_PATHS.iter().map(PathBuf::from).collect();
        folders.extend(self.prefixes.iter().filter(|folder| !is_system_folder(folder)).cloned());
        folders.extend(self.module_folders.iter().cloned());
        folders
    }

    /// The libraries that are elsewhere, as those of a Python from `module load`. Programs get only these files, because
    /// their folders may also hold the user's.
    fn scattered_libraries(&self) -> Vec<PathBuf> {
        let folders: Vec<PathBuf> = self.folders().iter().flat_map(|folder| folder.canonicalize()).collect();
        let is_outside = |path: &PathBuf| !folders.iter().any(|folder| path.starts_with(folder));
        let is_scattered = |library: &&PathBuf| {
            let mut steps = Vec::new();
            let real = follow_links(PathBuf::new(), library, &mut steps);
            is_outside(&real) || steps.iter().any(|link| link.is_file() && is_outside(link))
        };
        self.libraries.iter().filter(is_scattered).cloned().collect()
    }
}

/// Whether the folder is `/` or like `/usr`. These hold far more than an interpreter. [`LIBRARY_PATHS`] lists what
/// programs need from them.
fn is_system_folder(folder: &Path) -> bool {
    folder.components().count() <= 2
}

/// Returns where `path` leads from `place`, and adds the links on the way to `links`. The path must exist.
fn follow_links(mut place: PathBuf, path: &Path, links: &mut Vec<PathBuf>) -> PathBuf {
    for component in path.components() {
        let next = place.join(component);
        if component == Component::ParentDir {
            place.pop();
        } else if let Ok(target) = next.read_link() {
            links.push(next);
            place = follow_links(place, &target, links);
        } else {
            place = next;
        }
    }
    place
}
