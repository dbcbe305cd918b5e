"""Takes steps for an operation on a large value, before it runs. `crates/mutants/src/weights.rs` says for which ones."""

from __future__ import annotations

from itertools import islice

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

FREE_BITS, BITS_PER_STEP = 1000, 10  # The work on a long number grows faster than its length.
ITEMS_PER_STEP = 1000
MAX_STEPS = 1 << 30
SEQUENCES = {str, bytes, list, tuple, range}


def take(count: int, steps: Iterator[int]) -> None:
    """Raises StopIteration if the steps do not suffice."""
    next(islice(steps, min(count, MAX_STEPS), None))


def weigh_bits(value: Any, steps: Iterator[int]) -> Any:
    """For an exponent."""
    if type(value) is int and value > FREE_BITS:
        take((value - FREE_BITS) // BITS_PER_STEP, steps)
    return value


def weigh_items(value: Any, steps: Iterator[int]) -> Any:
    """For a number of repetitions."""
    if type(value) is int and value > ITEMS_PER_STEP:
        take(value // ITEMS_PER_STEP, steps)
    return value


def weigh_size(value: Any, steps: Iterator[int]) -> Any:
    if type(value) is int:
        weigh_bits(value.bit_length(), steps)
    elif type(value) in SEQUENCES:
        weigh_items(len(value[:MAX_STEPS]), steps)  # `len` fails on a very long range
    return value


WEIGHTS = {"_weigh_bits_": weigh_bits, "_weigh_items_": weigh_items, "_weigh_size_": weigh_size}
NO_WEIGHTS = dict.fromkeys(WEIGHTS, lambda value, _: value)
