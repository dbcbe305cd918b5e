"""Tries a new function with many settings. Finds its faults, and for each switch a call that shows what it does."""

from __future__ import annotations

from random import Random

from .members import Members

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

RANDOM_SETTINGS = 14
PLAIN_TYPES = (type(None), bool, int, str, list, tuple, dict, set)


def odd_type(value: Any) -> str | None:
    """The name of a type in the value that is no plain data."""
    if type(value) not in PLAIN_TYPES:
        return type(value).__name__
    if isinstance(value, dict):
        value = [*value, *value.values()]
    if isinstance(value, (list, tuple, set)):
        return next(filter(None, map(odd_type, value)), None)
    return None


def fault_of(members: Members, setting: int, call: int) -> str | None:
    members.switch_to(setting)
    arguments = members.arguments(call)
    try:
        result = members.function(**arguments)
    except Exception as error:
        return f"raises {type(error).__name__}: {str(error)[:200]}"
    if arguments != members.arguments(call):
        return "changes an argument"
    odd = odd_type(result)
    return odd and f"returns a {odd}, which is no plain data"


def survey(members: Members) -> dict[str, Any]:
    """Returns `effects`, which are those of the crate `records`, or a `problem` for the model."""
    count, random = len(members.switches), Random(0)
    rules = (1 << members.rule_count) - 1
    settings = [0, rules, (1 << count) - 1, *(random.getrandbits(count) for _ in range(RANDOM_SETTINGS))]
    for turn, setting in enumerate(settings):
        for call in range(turn % 2, len(members.calls), 2):
            if fault := fault_of(members, setting, call):
                on = ", ".join(name for name, value in members.values_of(setting).items() if value) or "no switch"
                return {"problem": f"with {on} on, it {fault}, for {repr(members.arguments(call))[:400]}"}
    effects, idle = [], []
    for bit, name in enumerate(members.switches):
        base = next((it & ~(1 << bit) for it in settings if members.acts_often(it, bit)), None)
        if base is None:
            idle.append(name)
            continue
        call = next(call for call in members.ordinary if members.acts(base, bit, call))
        off, on = (repr(members.result(it, call))[:300] for it in (base, base | 1 << bit))
        effects.append({"switch": bit, "base": base, "call": call, "off": off, "on": on})
    if idle:
        return {"problem": f"these switches change fewer than 3 results in 100 calls of `generate`: {', '.join(idle)}"}
    return {"effects": effects}
