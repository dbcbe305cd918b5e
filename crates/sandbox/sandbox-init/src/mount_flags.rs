//! Makes mounts read-only, and forbids their devices and programs.

use std::{
    ffi::{CString, OsString},
    fs,
    io::{self, ErrorKind},
    mem::zeroed,
    os::unix::ffi::{OsStrExt, OsStringExt},
    path::{Path, PathBuf},
    ptr::null,
};

use crate::runner::check;

// `mount`, `mount_setattr` and `statvfs` have the same numbers for these.
pub const RDONLY: u64 = 1;
pub const NOSUID: u64 = 2;
pub const NODEV: u64 = 4;
pub const NOEXEC: u64 = 8;

/// Adds flags to the mount at `target` and to all mounts below it. `path` is the mounted path, for the error message.
pub fn restrict(path: &str, target: &Path, flags: u64) -> Result<(), String> {
    let result = set_at_once(target, flags).or_else(|_| remount_each(target, flags));
    result.map_err(|error| format!("cannot make {path} read-only: {error}"))
}

/// This needs Linux 5.12.
fn set_at_once(target: &Path, flags: u64) -> io::Result<()> {
    let path = CString::new(target.as_os_str().as_bytes())?;
    let attributes = [flags, 0, 0, 0];
    let size = size_of_val(&attributes);
    // SAFETY: the path and the array outlive the call, and the array has the layout of `struct mount_attr`.
    let result = unsafe {
        libc::syscall(libc::SYS_mount_setattr, libc::AT_FDCWD, path.as_ptr(), libc::AT_RECURSIVE, &attributes, size)
    };
    check(result as libc::c_int)
}

fn remount_each(target: &Path, flags: u64) -> io::Result<()> {
    let target = target.canonicalize()?;
    remount(&target, flags)?;
    if !target.is_dir() {
        return Ok(());
    }
    for point in mount_points()?.iter().filter(|point| point.starts_with(&target)) {
        match remount(point, flags) {
            // Another mount covers this one, or a folder above it is closed. Programs cannot reach it either.
            Err(error) if error.kind() == ErrorKind::NotFound || error.raw_os_error() == Some(libc::EACCES) => {}
            result => result?,
        }
    }
    Ok(())
}

/// The mount keeps the flags that it has, because a user namespace must not remove them.
fn remount(point: &Path, flags: u64) -> io::Result<()> {
    let path = CString::new(point.as_os_str().as_bytes())?;
    // SAFETY: the path and the struct outlive the calls, and a remount reads none of the null pointers.
    unsafe {
        let mut status: libc::statvfs = zeroed();
        check(libc::statvfs(path.as_ptr(), &mut status))?;
        let kept = status.f_flag & (RDONLY | NOSUID | NODEV | NOEXEC);
        if kept & flags == flags {
            return Ok(());
        }
        check(libc::mount(null(), path.as_ptr(), null(), libc::MS_REMOUNT | libc::MS_BIND | kept | flags, null()))
    }
}

/// Lists the mount points. A folder comes before those below it.
fn mount_points() -> io::Result<Vec<PathBuf>> {
    let table = fs::read("/proc/self/mountinfo")?;
    let lines = table.split(|byte| *byte == b'\n');
    let fields = lines.filter_map(|line| line.split(|byte| *byte == b' ').nth(4));
    let mut points: Vec<PathBuf> = fields.map(unescape).collect();
    points.sort();
    Ok(points)
}

/// The kernel writes white space and backslashes as a backslash with three octal digits.
fn unescape(field: &[u8]) -> PathBuf {
    let mut bytes = field.iter().copied();
    let mut path = Vec::new();
    while let Some(mut byte) = bytes.next() {
        if byte == b'\\' {
            byte = bytes.by_ref().take(3).fold(0, |value, digit| 8 * value + (digit - b'0'));
        }
        path.push(byte);
    }
    OsString::from_vec(path).into()
}
