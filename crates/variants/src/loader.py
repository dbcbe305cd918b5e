"""The start of each job of the lab. `lab.rs` appends a call of `begin`."""

from __future__ import annotations

import gc
import json
import marshal
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

JOB: dict[str, Any] = {}


def begin(modules: list[tuple[str, str]], job: str) -> None:
    """Loads the compiled modules, each after those that it imports. The last one does the work."""
    # Syntax trees have many objects, and nearly no cycles.
    gc.set_threshold(50_000)
    JOB.update(json.loads(job))
    sys.modules["variants_lab"] = module = type(sys)("variants_lab")
    for name, code in modules:
        sys.modules[f"variants_lab.{name}"] = module = type(sys)(f"variants_lab.{name}")
        module.__package__ = "variants_lab"
        exec(marshal.loads(bytes.fromhex(code)), module.__dict__)
    JOB["work"] = getattr(module, JOB["work"])
    JOB["Members"] = sys.modules["variants_lab.members"].Members


def step(index: int) -> str:
    """Returns a `Result` of Rust. An error names the exception and the place where it was raised."""
    try:
        if "members" not in JOB:
            JOB["members"] = JOB["Members"](JOB["function"])
        return json.dumps({"Ok": JOB["work"](JOB["members"], JOB["steps"][index])})
    except Exception as error:
        last = error.__traceback__
        while last and last.tb_next:
            last = last.tb_next
        place = f" in {last.tb_frame.f_code.co_filename}:{last.tb_lineno}" if last else ""
        return json.dumps({"Err": f"{type(error).__name__}: {str(error)[:300]}{place}"})
