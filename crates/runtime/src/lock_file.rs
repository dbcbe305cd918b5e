//! A lock file, with which a process keeps others away from a folder.

use std::{
    fs::{self, File, OpenOptions, TryLockError},
    io,
    path::Path,
};

/// A locked file. Dropping it releases the lock.
#[derive(Debug)]
pub struct LockFile(File);

impl LockFile {
    /// Locks a file, and creates it if it does not exist. [`TryLockError::WouldBlock`] means that another process holds
    /// the lock.
    pub fn take(path: &Path) -> Result<Self, TryLockError> {
        let file = OpenOptions::new().create(true).append(true).open(path).map_err(TryLockError::Error)?;
        file.try_lock()?;
        Ok(Self(file))
    }
}

/// Whether an error of [`LockFile::take`] says that the file system has no locks.
pub(crate) fn means_no_locks(error: &io::Error) -> bool {
    // Lustre without `flock` has no such call, and NFS without its lock service has no locks left.
    error.kind() == io::ErrorKind::Unsupported || error.raw_os_error() == Some(nix::libc::ENOLCK)
}

/// The mount option by which the locks in a folder hold only on this machine, if it has one.
pub fn local_lock_option(folder: &Path) -> Option<&'static str> {
    local_lock_option_in(&fs::read_to_string("/proc/self/mounts").ok()?, &folder.canonicalize().ok()?)
}

fn local_lock_option_in(mounts: &str, folder: &Path) -> Option<&'static str> {
    let mounts = mounts.lines().map(|line| line.split(' ').collect::<Vec<_>>()).filter(|fields| fields.len() > 3);
    let own = mounts.filter(|fields| folder.starts_with(fields[1])).max_by_key(|fields| fields[1].len())?;
    let names = ["localflock", "nolock", "local_lock=all", "local_lock=flock"];
    names.into_iter().find(|name| own[3].split(',').any(|option| option == *name))
}

impl Drop for LockFile {
    /// Closing the file is not enough: a child process that is just being started may have it open and keep the lock.
    fn drop(&mut self) {
        let _ = self.0.unlock();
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
