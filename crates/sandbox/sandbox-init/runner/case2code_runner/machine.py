"""Lets the second run seem to be on another machine, so that results that depend on the machine change."""

from __future__ import annotations

import posix
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# The first run is in UTC. This zone is so far west that the date differs too, and it has a daylight saving time.
TIME_ZONE = b"WEST+11:30SUMMER,M3.2.0,M11.1.0"
VARIABLES = {b"HOME": b"/home/other", b"USER": b"other", b"LOGNAME": b"other", b"COLUMNS": b"57", b"LINES": b"19"}


def change_machine(source: str) -> None:
    """Changes the time zone and the user's variables. Changes what names the operating system, if the source reads it."""
    # Without a module, a program sees nothing of the machine. The runner's own warm-up relies on this return.
    if "import" not in source:
        return

    for name, value in [(b"TZ", TIME_ZONE), *VARIABLES.items()]:
        posix.putenv(name, value)
        posix.environ[name] = value
    __import__("time").tzset()

    if "sys.platform" in source or "from sys import platform" in source:
        vars(sys)["platform"] = "darwin" if "darwin" in source else "win32"
    os: Any = sys.modules.get("os")
    if os is not None and "linesep" in source:
        os.linesep = "\r\n"
    # `pathlib` would choose other classes, which only Windows has.
    if os is not None and (" os.name" in source or "(os.name" in source) and "pathlib" not in source:
        os.name = "nt"
