"""Finds the program ``case2code``."""

import os
import shutil
import sys
import sysconfig
from pathlib import Path


def program() -> str:
    """The path of the program ``case2code``."""
    own = Path(sysconfig.get_path("scripts"), "case2code")
    # With `pip install --user` or `--target`, the program is elsewhere.
    path = own if own.exists() else shutil.which("case2code")
    if path is None:
        raise FileNotFoundError(f"there is no program case2code in {own.parent} or on the PATH")
    return str(path)


def environment() -> dict[str, str]:
    """The variables for the program. Its sandbox uses this Python, even if that is not the one on the PATH."""
    return {**os.environ, "CASE2CODE_DEFAULT_PYTHON": sys.executable or ""}
