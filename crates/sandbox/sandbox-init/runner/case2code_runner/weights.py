"""Takes steps for an operation on a large value, before it runs. `crates/mutants/src/weights.rs` says for which ones."""

from __future__ import annotations

from itertools import islice

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

FREE_UNITS = 1000  # A unit is a bit of a number, or an item of a sequence.
UNITS_PER_STEP = 10
MAX_UNITS = 1 << 30
SEQUENCES = {str, bytes, list, tuple, range}


def weigh_count(value: Any, steps: Iterator[int]) -> Any:
    """For an exponent, or a number of repetitions. Raises StopIteration if the steps do not suffice."""
    if type(value) is int and value > FREE_UNITS:
        next(islice(steps, (min(value, MAX_UNITS) - FREE_UNITS) // UNITS_PER_STEP, None))
    return value


def weigh_size(value: Any, steps: Iterator[int]) -> Any:
    if type(value) is int:
        weigh_count(value.bit_length(), steps)
    elif type(value) in SEQUENCES:
        weigh_count(len(value[:MAX_UNITS]), steps)  # `len` fails on a longer range
    return value
