"""Prints where this interpreter has its modules and its shared libraries. `interpreter.rs` reads that.

The arguments name packages. Each line of JSON is a whole report, and may have more libraries than the one before. So a
package that crashes spoils nothing. Python 3.6 must get as far as the first line, so that its version can be named.
"""

import contextlib
import importlib.machinery
import json
import os
import site
import sys


def report(descriptor: int, libraries: "list[str]") -> None:
    facts = {
        "executable": os.path.realpath(sys.executable),
        "prefixes": [sys.prefix, sys.base_prefix, sys.base_exec_prefix],
        "version": sys.version_info[:2],
        "module_folders": [folder for folder in sys.path if folder],
        "libraries": libraries,
    }
    with open(descriptor, "w", closefd=False) as output:
        print(json.dumps(facts), file=output)


def load_extensions(folders: "list[str]") -> "list[str]":
    """Loads the extension modules below these folders. Returns all loaded libraries, as the loader has found them."""
    import ctypes

    suffixes = tuple(suffix for suffix in importlib.machinery.EXTENSION_SUFFIXES if suffix != ".so")
    for top in folders:
        for folder, _, names in os.walk(top):
            for name in sorted(names):
                if name.endswith(suffixes):
                    with contextlib.suppress(OSError):
                        ctypes.CDLL(os.path.join(folder, name))
    paths = []

    def note(info: int, size: int, data: int) -> int:
        # The path is the second field of `struct dl_phdr_info`.
        path = ctypes.c_char_p.from_address(info + ctypes.sizeof(ctypes.c_void_p))
        paths.append(os.fsdecode(path.value or b""))
        return 0

    callback = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_size_t, ctypes.c_void_p)
    ctypes.CDLL(None).dl_iterate_phdr(callback(note), None)
    return [os.path.join(os.getcwd(), path) for path in paths if os.path.isfile(path)]


def add_user_packages(packages: "list[str]") -> None:
    """Adds the folder of `pip install --user` if it has one of the packages, and this Python would usually read it."""
    folder = site.getusersitepackages()
    if os.environ.get("PYTHONNOUSERSITE") or sys.base_prefix not in site.PREFIXES:
        return
    if any(importlib.machinery.PathFinder.find_spec(name.partition(".")[0], [folder]) for name in packages):
        others = [at for at, other in enumerate(sys.path) if other.endswith("-packages")]
        sys.path.insert(min(others, default=len(sys.path)), folder)


def main() -> None:
    descriptor = os.dup(1)
    os.dup2(2, 1)  # packages may print
    packages = sys.argv[1:]
    if packages:
        add_user_packages(packages)
        # A cluster's modules add their packages to PYTHONPATH. Its other folders may be the user's own.
        for folder in os.environ.get("PYTHONPATH", "").split(":"):
            if os.path.isabs(folder) and os.path.basename(os.path.normpath(folder)) == "site-packages":
                sys.path.append(folder)
    report(descriptor, [])
    report(descriptor, load_extensions([folder for folder in sys.path if folder.endswith("lib-dynload")]))
    for name in packages:
        with contextlib.suppress(Exception):  # the sandbox names a package that does not work
            package = importlib.import_module(name)
            report(descriptor, load_extensions(list(getattr(package, "__path__", []))))
    os._exit(0)


main()
