"""Loads modules before the first fork, so that programs need not."""

from __future__ import annotations

import _sitebuiltins
import builtins
import posix
import sys
import warnings

from .settings import Settings

# The modules that programs import most often.
MODULES = """__future__ abc array ast base64 binascii bisect calendar cmath collections collections.abc copy dataclasses
datetime decimal difflib enum fractions functools hashlib heapq html html.parser html.entities itertools json keyword
math numbers operator os random re statistics string struct textwrap types typing unicodedata uuid zlib _strptime
encodings.idna""".split()


def load(names: list[str]) -> None:
    for name in names:
        try:
            __import__(name)
        except ImportError:  # some versions of Python do not have all of these modules; the worker checks the others
            pass


def preload(settings: Settings) -> None:
    posix.environ.pop(b"PATH", None)
    posix.environ.pop(b"PYTHONPATH", None)
    if settings.is_extended:
        site = __import__("site")
        site.addsitepackages(set(sys.path))
        site.setcopyright()
        site.sethelper()
        load(["binascii", "resource"])
    else:  # only an extended script can start another Python
        posix.environ.pop(b"LD_LIBRARY_PATH", None)
    if settings.has_preloaded_modules:
        load(MODULES)
        if settings.imports:
            __import__("site").addsitepackages(set(sys.path))
            # Libraries for linear algebra would start a thread for each core. A process with threads cannot be forked.
            posix.putenv(b"OPENBLAS_NUM_THREADS", b"1")
            posix.putenv(b"OMP_NUM_THREADS", b"1")
            load([*settings.imports, *(["numpy.random"] if "numpy" in settings.imports else [])])
    # Nobody reads these warnings, and showing one would import more modules.
    warnings.simplefilter("ignore", SyntaxWarning)
    # The module `site` usually adds these. The runner starts without it.
    builtins.exit = _sitebuiltins.Quitter("exit", "Ctrl-D (i.e. EOF)")
    builtins.quit = _sitebuiltins.Quitter("quit", "Ctrl-D (i.e. EOF)")
