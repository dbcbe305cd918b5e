//! Files that are made once for all tests, although `make test` gives each test a process of its own.

use std::{
    env,
    fs::{self, File},
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::LazyLock,
};

/// The folder of `make test`, or else one that is removed when this process has ended.
fn root() -> PathBuf {
    static OWN: LazyLock<(PathBuf, Child)> = LazyLock::new(|| {
        let folder = tempfile::tempdir().expect("a temporary folder").keep();
        // A static is never dropped, but the end of the process closes this pipe.
        let mut shell = Command::new("sh");
        shell.args(["-c", r#"read line; rm -rf "$0""#]).arg(&folder).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        (folder, shell.spawn().expect("a shell"))
    });
    env::var_os("TEST_SHARED").map_or_else(|| OWN.0.clone(), PathBuf::from)
}

/// Returns the folder with this name. The first test that asks for it fills it, and the others wait for that.
pub fn shared_folder(name: &str, fill: impl FnOnce(&Path)) -> PathBuf {
    let folder = root().join(name);
    let lock = File::create(folder.with_extension("lock")).expect("a file in the temporary folder");
    lock.lock().expect("a lock");
    let mark = folder.with_extension("filled");
    if !mark.exists() {
        let _ = fs::remove_dir_all(&folder); // an earlier test may have failed to fill it
        fs::create_dir(&folder).expect("a temporary folder");
        fill(&folder);
        fs::write(mark, "").expect("a file in the temporary folder");
    }
    folder
}
