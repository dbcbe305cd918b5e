"""Runs a command as a cluster's node would.

usage: host.py old-kernel|no-network-namespaces|module FOLDER COMMAND...

It makes a Python in FOLDER, and files of the user beside it. TEST_HOST names FOLDER to the command.
"""

import ctypes
import errno
import os
import resource
import struct
import subprocess
import sys
from pathlib import Path

LIBC = ctypes.CDLL(None)
SYSTEM_PYTHON = Path(sys.executable)
# The numbers from here on came with Linux 5.1 or later: mount_setattr, close_range, clone3 and Landlock among them.
FIRST_NEW_CALL = 424


def deny_new_calls():
    load, if_at_least, give, fail, allow = 0x20, 0x35, 0x06, 0x50000, 0x7FFF0000
    steps = [(load, 0, 0, 0), (if_at_least, 0, 1, FIRST_NEW_CALL)]
    steps += [(give, 0, 0, fail | errno.ENOSYS), (give, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    no_new_privileges, set_seccomp = 38, 22
    assert LIBC.prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert LIBC.prctl(set_seccomp, 2, struct.pack("HP", len(steps), ctypes.addressof(code)), 0, 0) == 0


def enter_user_namespace():
    """Lets this process mount and set limits, for itself alone."""
    if os.geteuid() == 0:  # the kernel does not limit the processes of root
        os.setgroups([])
        os.setgid(65534)
        os.setuid(65534)
        set_dumpable = 4
        LIBC.prctl(set_dumpable, 1, 0, 0, 0)
    maps = {"setgroups": "deny", "uid_map": f"0 {os.geteuid()} 1", "gid_map": f"0 {os.getegid()} 1"}
    new_user, new_mounts = 0x10000000, 0x20000
    assert LIBC.unshare(new_user | new_mounts) == 0
    for name, text in maps.items():
        Path("/proc/self", name).write_text(text)


def make_module(folder):
    """The interpreter needs a library in the user's folder, and a package needs one in its RPATH."""
    linked = subprocess.check_output(["ldd", SYSTEM_PYTHON], text=True).split()
    zlib = next(Path(word) for word in linked if word.endswith("/libz.so.1"))
    for source, target in ((zlib, folder / "home/libZ.so.1.2"), (SYSTEM_PYTHON, folder / "python3")):
        target.write_bytes(source.read_bytes().replace(b"libz.so.1\0", b"libZ.so.1\0"))
        target.chmod(0o755)
    (folder / "home/libZ.so.1").symlink_to("libZ.so.1.2")
    (folder / "link").symlink_to(folder / "home")
    os.environ["LD_LIBRARY_PATH"] = f"{folder}/link:{folder}"

    def build(source, target, *flags):
        command = ["cc", "-shared", "-fPIC", "-o", target, "-x", "c", "-", *flags]
        subprocess.run(command, input=source, text=True, check=True)

    for name in ("lib", "lib64"):
        (folder / name).mkdir()
    build("int base(void) { return 3; }", folder / "lib64/libbase.so")
    package = folder / "site-packages/rates"
    flags = [f"-L{folder}/lib64", "-lbase", f"-Wl,-rpath,{folder}/lib/../lib64"]
    build("int base(void); int rate(void) { return base(); }", package / "late.abi3.so", *flags)
    source = "import ctypes\ndef rate():\n    return ctypes.CDLL(__path__[0] + '/late.abi3.so').rate()\n"
    (package / "__init__.py").write_text(source)


def main():
    host, folder, command = sys.argv[1], Path(sys.argv[2]), sys.argv[3:]
    folder.chmod(0o777)
    enter_user_namespace()
    package = folder / "site-packages/rates"
    mounted = package / "a mount"
    mounted.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "noexec,noatime", "tmpfs", mounted], check=True)
    (package / "__init__.py").write_text("def rate():\n    return 3\n")
    (folder / "home").mkdir()
    (folder / "home/notes").write_text("private")
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    os.dup2(os.open(folder / "home/notes", os.O_RDONLY), 2000)
    os.environ.update(TEST_HOST=str(folder), PYTHONPATH=f"{folder}/home:{folder}/site-packages", TMPDIR="/tmp")
    if host == "module":
        make_module(folder)
    else:
        (folder / "python3").symlink_to(SYSTEM_PYTHON)
        deny_new_calls()  # Landlock must not cover a fault
    if host == "no-network-namespaces":
        Path("/proc/sys/user/max_net_namespaces").write_text("0")
    os.execv(command[0], command)


main()
