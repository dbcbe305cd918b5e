"""The build backend: maturin, after a check of the system. Elsewhere, the build would fail only after minutes."""

import importlib
import os
import sys

if sys.platform != "linux":
    sys.exit(
        "case2code needs Linux, because its sandbox does. On Windows, install it in WSL 2 (`wsl --install`). "
        "On macOS, install it in a Linux virtual machine, for example with Lima."
    )

os.environ["MATURIN_NO_MISSING_BUILD_BACKEND_WARNING"] = "1"


def __getattr__(hook: str) -> object:
    return getattr(importlib.import_module("maturin"), hook)
