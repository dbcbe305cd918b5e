//! A lock file, with which a process keeps others away from a folder.

use std::{
    fs::{self, File, OpenOptions, TryLockError},
    io,
    path::Path,
};

/// A locked file. Dropping it releases the lock.
#[derive(Debug)]
pub struct LockFile {
    file: File,
}

impl LockFile {
    /// Locks a file, and creates it if it does not exist. [`TryLockError::WouldBlock`] means that another process holds
    /// the lock.
    pub fn take(path: &Path) -> Result<Self, TryLockError> {
        let file = OpenOptions::new().create(true).append(true).open(path).map_err(TryLockError::Error)?;
        file.try_lock()?;
        Ok(Self { file })
    }
}

impl Drop for LockFile {
    /// Closing the file is not enough: a child process that is just being started may have it open and keep the lock.
    fn drop(&mut self) {
        let _ = self.file.unlock();
    }
}

/// Whether an error of [`LockFile::take`] says that the file system has no locks.
pub(crate) fn means_no_locks(error: &io::Error) -> bool {
    // Lustre without `flock` reports the call as unsupported. NFS without its lock service reports ENOLCK.
    error.kind() == io::ErrorKind::Unsupported || error.raw_os_error() == Some(nix::libc::ENOLCK)
}

/// The mount options with which a network file system does not show locks to other machines.
const LOCAL_LOCK_OPTIONS: [&str; 4] = ["localflock", "nolock", "local_lock=all", "local_lock=flock"];

/// If the locks in `folder` hold only on this machine, returns the mount option that causes this.
pub fn local_lock_option(folder: &Path) -> Option<&'static str> {
    let mounts = fs::read_to_string("/proc/self/mounts").ok()?;
    local_lock_option_in(&mounts, &folder.canonicalize().ok()?)
}

/// `mounts` is the text of `/proc/self/mounts`.
fn local_lock_option_in(mounts: &str, folder: &Path) -> Option<&'static str> {
    let enclosing_mounts = mounts.lines().filter_map(Mount::parse).filter(|mount| folder.starts_with(mount.point));
    let innermost = enclosing_mounts.max_by_key(|mount| mount.point.len())?;

    LOCAL_LOCK_OPTIONS.into_iter().find(|name| innermost.options.split(',').any(|option| option == *name))
}

/// A line of `/proc/self/mounts`.
struct Mount<'a> {
    point: &'a str,
    /// The options, separated by commas.
    options: &'a str,
}

impl<'a> Mount<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let fields: Vec<&str> = line.split(' ').collect();
        let [_device, point, _file_system, options, ..] = fields[..] else { return None };
        Some(Self { point, options })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_local_locks_are_recognised() {
        let mounts = "/dev/a / ext4 rw 0 0\nm:/fs /scratch lustre rw,localflock 0 0\nn:/x /scratch/nfs nfs4 rw,local_lock=none 0 0";
        let option = |folder: &str| local_lock_option_in(mounts, Path::new(folder));
        assert_eq!(["/scratch/me", "/scratch/nfs/me", "/scratched"].map(option), [Some("localflock"), None, None]);
        let errors = [nix::libc::ENOSYS, nix::libc::ENOLCK, nix::libc::EOPNOTSUPP, nix::libc::EACCES];
        assert_eq!(errors.map(|code| means_no_locks(&io::Error::from_raw_os_error(code))), [true, true, true, false]);
    }
}
