"""Checks that no new code uses the old fleet, which is in the modules called `legacy`. `.ci/lint.py` runs it."""

import re
from pathlib import Path

from cycles import USE, code_of

ALLOWED = (
    # The programs' dispatch.
    "coordinator/src/cli/mod.rs",
    "coordinator/src/cli/saved_settings.rs",
    "worker-exec/src/process.rs",
    "worker-llm/src/process.rs",
    # `status`, `dead` and `purge`.
    "coordinator/src/status/",
    # The checks whether `submit` has taken a run's name.
    "coordinator/src/run/fleet/owner.rs",
    "crates/queue/src/rabbitmq/guest.rs",
)


def uses_legacy(file: Path) -> bool:
    code = code_of(file)
    return "legacy::" in code or any(re.search(r"\blegacy\b", tree) for tree in USE.findall(code))


def report() -> bool:
    """Prints each file that must not use the old fleet, but does. Returns whether there is none."""
    files = [*Path().glob("*/src/**/*.rs"), *Path().glob("crates/*/src/**/*.rs")]
    outside = [file for file in files if "legacy" not in file.with_suffix("").parts]
    wrong = [file for file in outside if not str(file).startswith(ALLOWED) and uses_legacy(file)]
    for file in wrong:
        print(f"{file} uses the old fleet, which only the files in .ci/legacy.py may do")
    return not wrong
