"""Takes rights away. The runner first gives up everything that it does not need itself, and the processes that it forks
inherit these restrictions. Each of them then gives up the rest, before it reads its job. `sandbox-init` has already
set the limits for memory, file sizes and open files when it started the runner. It also ends programs that take too long."""

from __future__ import annotations

import ctypes
import posix
import sys

from .frames import RESULTS_FD
from .settings import Settings

LANDLOCK_CREATE_RULESET, LANDLOCK_ADD_RULE, LANDLOCK_RESTRICT_SELF = 444, 445, 446
PR_SET_PDEATHSIG, PR_SET_DUMPABLE, PR_SET_NO_NEW_PRIVS = 1, 4, 38
SIGKILL, SIGCHLD, CLONE_PARENT, CLONE_NEWPID = 9, 17, 0x8000, 0x20000000
O_PATH = 0o10000000  # Some of conda's builds of Python lack `posix.O_PATH`.
SECCOMP_SET_MODE_FILTER = 1
SECCOMP_FILTER_FLAG_SPEC_ALLOW = 4  # keeps the CPU's speculative execution, which is faster

# Unlike CDLL, PyDLL holds the interpreter lock during a call. The new process needs the lock after a fork.
libc = ctypes.PyDLL(None, use_errno=True)
syscall = libc.syscall
syscall.restype, syscall.argtypes = ctypes.c_long, [ctypes.c_long] + [ctypes.c_void_p] * 5


def kernel(number: int, *arguments: object) -> int:
    """Makes a system call that Python has no function for."""
    result: int = syscall(number, *arguments, *(0,) * (5 - len(arguments)))
    if result < 0:
        raise OSError(ctypes.get_errno(), posix.strerror(ctypes.get_errno()))
    return result


class Filter(ctypes.Structure):
    """A seccomp filter, as the kernel reads it: the number of instructions, and the instructions."""

    _fields_ = [("length", ctypes.c_uint16), ("code", ctypes.c_char_p)]

    def __init__(self, code: bytes) -> None:
        super().__init__(len(code) // 8, code)

    def install(self, settings: Settings) -> None:
        try:
            kernel(settings.seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, ctypes.byref(self))
        except OSError:  # gVisor does not know the flag
            kernel(settings.seccomp, SECCOMP_SET_MODE_FILTER, 0, ctypes.byref(self))


# Created before the first fork, so that programs start faster.
capability_header, no_capabilities = (ctypes.c_uint32 * 2)(0x20080522, 0), (ctypes.c_uint32 * 6)()


def restrict_files(libraries: list[str], can_execute: bool) -> bool:
    """Allows this process and its children only to read the interpreter's files and to write to the current folder,
    which is the scratch folder. Returns false if the kernel does not have Landlock."""
    version = syscall(LANDLOCK_CREATE_RULESET, 0, 0, 1, 0, 0)
    if version < 1:
        return False
    execute, write_file, read_file, read_folder = 1, 1 << 1, 1 << 2, 1 << 3
    make_special_files = 1 << 6 | 1 << 9 | 1 << 10 | 1 << 11  # devices, sockets and FIFOs
    ioctl_device = 1 << 15
    # Later versions know more rights.
    all_rights = (1 << {1: 13, 2: 14, 3: 15, 4: 15}.get(version, 16)) - 1
    network, scoped = 3, 3  # `scoped`: abstract unix sockets and signals
    attributes = (ctypes.c_uint64 * 3)(all_rights, network, scoped)
    size = 8 if version < 4 else 16 if version < 6 else 24
    ruleset = kernel(LANDLOCK_CREATE_RULESET, attributes, size, 0)
    readable = ["/usr", "/lib", "/lib64", "/etc/ld.so.cache", sys.base_prefix, sys.base_exec_prefix, *sys.path]
    readable += [sys.executable, *libraries]
    rules = [(path, read_file | read_folder) for path in readable]
    if can_execute:
        rules += [(path, read_file | execute) for path in [*readable, "/bin", "/nix/store"]]
    rules += [(path, read_file | write_file) for path in ("/dev/null", "/dev/zero", "/dev/random", "/dev/urandom")]
    rules.append((".", all_rights & ~(make_special_files | execute | ioctl_device)))
    for path, rights in rules:
        try:
            fd = posix.open(path, O_PATH | posix.O_CLOEXEC)
        except OSError:
            continue
        if posix.fstat(fd).st_mode & 0o170000 != 0o040000:  # not a folder
            rights &= execute | write_file | read_file
        rule = rights.to_bytes(8, sys.byteorder) + fd.to_bytes(4, sys.byteorder)
        kernel(LANDLOCK_ADD_RULE, ruleset, 1, rule, 0)
        posix.close(fd)
    kernel(LANDLOCK_RESTRICT_SELF, ruleset, 0)
    posix.close(ruleset)
    return True


def restrict_runner(settings: Settings) -> bool:
    """Gives up all rights that neither the runner nor its programs need. Returns whether Landlock is active."""
    if settings.has_uid_per_program:
        posix.setgroups([])
    if libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0):
        raise OSError("no_new_privs")
    libc.prctl(PR_SET_DUMPABLE, 0, 0, 0, 0)
    has_landlock = restrict_files(settings.libraries, can_execute=settings.max_tasks > 0)
    Filter(settings.runner_filter).install(settings)
    posix.dup2(1, 2)  # stdout is /dev/null. Until here, errors on stderr reach `sandbox-init`.
    return has_landlock


def restrict_program(settings: Settings, program_filter: Filter, results_fd: int, stdio: list[int], uid: int) -> None:
    """Gives up all other rights, in a process that has just been forked. Only then does it read its job."""
    posix.setsid()
    posix.dup2(results_fd, RESULTS_FD)
    posix.close(results_fd)
    # Opens /dev/null anew, because flags and locks of a shared descriptor would outlive the program.
    opened = stdio or [posix.open("/dev/null", posix.O_RDWR)] * 3
    for fd in (0, 1, 2):
        posix.dup2(opened[fd], fd)
    for fd in set(opened):
        posix.close(fd)
    if uid:
        posix.setresgid(uid, uid, uid)
        posix.setresuid(uid, uid, uid)  # from here on it can neither trace nor signal the runner, which has uid 0
    else:
        kernel(settings.capset, capability_header, no_capabilities)
    libc.prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0)  # ends the program together with `sandbox-init`
    program_filter.install(settings)
