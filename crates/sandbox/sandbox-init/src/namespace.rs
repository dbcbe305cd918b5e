//! Isolates this process with Linux namespaces (namespace backend). The new root folder contains only the Python
//! interpreter and the host's libraries, which are read-only, a few devices and the scratch folder. This needs neither root nor a container
//! engine.

use std::{
    ffi::CString,
    fs::{self, File},
    io::{self, Read, Write},
    os::unix::{ffi::OsStrExt, fs::symlink},
    path::{Path, PathBuf},
};

use crate::{
    Separation,
    mount_flags::{NODEV, NOEXEC, NOSUID, RDONLY, restrict},
    protocol::{OWN_EXECUTABLE, SCRATCH_BYTES},
    runner::check,
};

/// First of the unused host uids and gids that programs get, if this process may map more than one.
const FIRST_HOST_ID: u32 = 0x7000_0000;
/// The new root folder is built on top of this folder. Every Linux system has it, and programs must not see its
/// contents.
const NEW_ROOT: &str = "/sys";
/// The scratch folder inside the new root folder.
const SCRATCH: &str = "/tmp";

/// Creates the namespaces, starts a process inside them as PID 1 and runs jobs there. This process only waits for its
/// end. Of the host's files, programs can read only those below `visible_paths`.
pub fn enter(python: &str, visible_paths: &[&str]) -> Result<(), String> {
    let (mut ids_reader, mut ids_writer) = io::pipe().map_err(|error| format!("cannot create a pipe: {error}"))?;
    // SAFETY: the calls only return ids.
    let (uid, gid) = unsafe { (libc::geteuid(), libc::getegid()) };
    let child = fork_into_namespaces().map_err(|error| forbidden(&error.to_string()))?;
    if child == 0 {
        // Everything inside ends together with the process outside.
        // SAFETY: the call takes only numbers.
        unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) };
        drop(ids_writer);
        let mut has_many_ids = [0];
        ids_reader.read_exact(&mut has_many_ids).map_err(|_| "the process outside has ended".to_owned())?;
        let proc = make_root(python, visible_paths)?;
        let separation = if has_many_ids[0] == 1 { Separation::Uids } else { Separation::PidNamespaces };
        return crate::serve(python, separation, proc);
    }
    drop(ids_reader);
    let has_many_ids = map_ids(child, uid, gid)?;
    ids_writer.write_all(&[u8::from(has_many_ids)]).map_err(|_| "the process inside has ended".to_owned())?;
    drop(ids_writer);
    let mut status = 0;
    // Closes the connection to the worker here, because it belongs to the process inside.
    // SAFETY: `status` outlives the call, and nothing else here uses the descriptors.
    unsafe {
        libc::close(0);
        libc::close(1);
        while libc::waitpid(child as libc::pid_t, &mut status, 0) < 0 {}
    }
    std::process::exit(if libc::WIFEXITED(status) { libc::WEXITSTATUS(status) } else { 70 });
}

/// Forks a process in new namespaces. Returns its pid, and 0 in that process.
///
/// Many clusters forbid network namespaces. The system call filter alone then keeps programs from the network: they cannot
/// create, bind or connect a socket.
fn fork_into_namespaces() -> io::Result<libc::c_long> {
    let needed = libc::CLONE_NEWUSER | libc::CLONE_NEWPID | libc::CLONE_NEWNS | libc::CLONE_NEWIPC | libc::CLONE_NEWUTS;
    for flags in [needed | libc::CLONE_NEWNET, needed] {
        // SAFETY: without shared memory `clone` is a fork, and this process has one thread.
        let child = unsafe { libc::syscall(libc::SYS_clone, flags | libc::SIGCHLD, 0, 0, 0, 0) };
        if child >= 0 {
            return Ok(child);
        }
    }
    Err(io::Error::last_os_error())
}

/// Maps root inside to the current user, and all other ids inside to a range of unused ids on the host. Returns false
/// if this process may map only one id, its own.
fn map_ids(child: libc::c_long, uid: u32, gid: u32) -> Result<bool, String> {
    let write = |file: &str, text: String| fs::write(format!("/proc/{child}/{file}"), text);
    let range = |id: u32| format!("0 {id} 1\n1 {FIRST_HOST_ID} 65534\n");
    if write("uid_map", range(uid)).is_ok() {
        return match write("gid_map", range(gid)) {
            Ok(()) => Ok(true),
            Err(error) => Err(format!("gid_map: {error}")),
        };
    }
    let only_own_id = write("setgroups", "deny".to_owned())
        .and_then(|()| write("uid_map", format!("0 {uid} 1\n")))
        .and_then(|()| write("gid_map", format!("0 {gid} 1\n")));
    only_own_id.map_err(|error| forbidden(&format!("uid_map: {error}")))?;
    Ok(false)
}

fn forbidden(problem: &str) -> String {
    format!(
        "this machine forbids user namespaces ({problem}); allow them with sysctl (user.max_user_namespaces, \
         kernel.unprivileged_userns_clone or kernel.apparmor_restrict_unprivileged_userns)"
    )
}

/// Builds the new root folder and switches to the scratch folder inside it. Returns what [`open_proc`] does.
fn make_root(python: &str, visible_paths: &[&str]) -> Result<Option<File>, String> {
    let root = Path::new(NEW_ROOT);
    // Programs may have other uids than the owner of the new folders.
    // SAFETY: the call takes only a number.
    unsafe { libc::umask(0o022) };
    // AppArmor allows to create a user namespace but not to use its capabilities.
    mount("", Path::new("/"), "", libc::MS_REC | libc::MS_PRIVATE, "").map_err(|problem| forbidden(&problem))?;
    mount("tmpfs", root, "tmpfs", libc::MS_NOSUID, "size=1m,nr_inodes=4096,mode=755")?;
    for path in visible_paths {
        let target = inside(root, path);
        if *path == OWN_EXECUTABLE {
            make_folder(target.parent().unwrap_or(root))?;
            symlink(python, &target).map_err(|error| format!("{path}: {error}"))?;
        } else {
            bind_read_only(path, &target)?;
        }
    }
    for device in ["/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"] {
        let target = inside(root, device);
        make_file(&target)?;
        mount(device, &target, "", libc::MS_BIND, "")?;
        // Programs can still write to a read-only device. They cannot change its mode and times, which are the host's.
        restrict(device, &target, RDONLY | NOSUID | NOEXEC)?;
    }
    let scratch = inside(root, SCRATCH);
    make_folder(&scratch)?;
    let proc = open_proc(&scratch)?;
    symlink(Path::new(SCRATCH).join(crate::SHARED_MEMORY), inside(root, "/dev/shm"))
        .map_err(|error| format!("/dev/shm: {error}"))?;
    let options = format!("size={SCRATCH_BYTES},nr_inodes=1024,mode=777");
    mount("tmpfs", &scratch, "tmpfs", libc::MS_NOSUID | libc::MS_NODEV | libc::MS_NOEXEC, &options)?;
    mount("", root, "", libc::MS_REMOUNT | libc::MS_BIND | libc::MS_RDONLY | libc::MS_NOSUID, "")?;
    let failed = |call: &'static str| move |error: io::Error| format!("{call}: {error}");
    std::env::set_current_dir(root).map_err(failed("chdir"))?;
    // `pivot_root` puts the old root on top of the new one, and `umount2` removes it from there.
    // SAFETY: all strings are constants.
    unsafe {
        let here = c".".as_ptr();
        let result = libc::syscall(libc::SYS_pivot_root, here, here);
        check(result as libc::c_int).map_err(failed("pivot_root"))?;
        check(libc::umount2(here, libc::MNT_DETACH)).map_err(failed("umount"))?;
        check(libc::sethostname(c"sandbox".as_ptr(), 7)).map_err(failed("sethostname"))?;
    }
    std::env::set_current_dir(SCRATCH).map_err(failed("chdir"))?;
    Ok(proc)
}

/// Opens a `/proc` with only the processes of this sandbox. It is unmounted at once, so programs cannot reach it.
/// Returns `None` if the kernel refuses, as it does in containers that hide parts of their own `/proc`.
fn open_proc(at: &Path) -> Result<Option<File>, String> {
    let flags = libc::MS_RDONLY | libc::MS_NOSUID | libc::MS_NODEV | libc::MS_NOEXEC;
    // Linux before 5.8 does not know the option.
    if mount("proc", at, "proc", flags, "subset=pid").or_else(|_| mount("proc", at, "proc", flags, "")).is_err() {
        return Ok(None);
    }
    let proc = File::open(at).ok();
    let path = CString::new(at.as_os_str().as_bytes()).map_err(|error| error.to_string())?;
    // SAFETY: the path outlives the call.
    check(unsafe { libc::umount2(path.as_ptr(), libc::MNT_DETACH) }).map_err(|error| format!("umount: {error}"))?;
    Ok(proc)
}

fn inside(root: &Path, path: &str) -> PathBuf {
    root.join(path.trim_start_matches('/'))
}

/// Makes a folder or file of the host visible at `target`. It is read-only there, and set-uid programs and devices do
/// not work. Links are copied as links. Paths that do not exist are skipped.
fn bind_read_only(path: &str, target: &Path) -> Result<(), String> {
    let Ok(kind) = fs::symlink_metadata(path) else { return Ok(()) };
    if target.symlink_metadata().is_ok() {
        return Ok(());
    }
    if kind.is_symlink() {
        let to = fs::read_link(path).map_err(|error| format!("{path}: {error}"))?;
        make_folder(target.parent().unwrap_or(target))?;
        return symlink(to, target).map_err(|error| format!("{}: {error}", target.display()));
    }
    if kind.is_dir() {
        make_folder(target)?
    } else {
        make_file(target)?
    }
    mount(path, target, "", libc::MS_BIND | libc::MS_REC, "")?;
    restrict(path, target, RDONLY | NOSUID | NODEV)
}

fn make_folder(path: &Path) -> Result<(), String> {
    fs::create_dir_all(path).map_err(|error| format!("{}: {error}", path.display()))
}

fn make_file(path: &Path) -> Result<(), String> {
    make_folder(path.parent().unwrap_or(path))?;
    File::create(path).map(drop).map_err(|error| format!("{}: {error}", path.display()))
}

fn mount(source: &str, target: &Path, kind: &str, flags: u64, options: &str) -> Result<(), String> {
    let text = |text: &[u8]| CString::new(text).map_err(|error| error.to_string());
    let (source_text, path) = (text(source.as_bytes())?, text(target.as_os_str().as_bytes())?);
    let (kind, options) = (text(kind.as_bytes())?, text(options.as_bytes())?);
    // SAFETY: all strings outlive the call.
    let result =
        unsafe { libc::mount(source_text.as_ptr(), path.as_ptr(), kind.as_ptr(), flags, options.as_ptr().cast()) };
    check(result).map_err(|error| format!("mount {source} at {}: {error}", target.display()))
}
