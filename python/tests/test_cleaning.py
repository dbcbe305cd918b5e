"""The code of a variant has no leftovers of the rules that are off."""

import sys
import textwrap
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "crates" / "variants"))
from variants_lab.members import Members
from variants_lab.prepare import prepare

# The body of `f(items: list[int], n: int)` with the switch A, and what is left of it when A is off.
CASES = {
    "alias": ("m = n + 1 if A else n\nreturn items[:m] + items[m:]", "return items[:n] + items[n:]"),
    "dead store": ("m = n\nif not A:\n m = len(items) + n\nreturn m * m", "m = len(items) + n\nreturn m * m"),
    "one turn": ("for x in (items if A else [n]):\n items = items + [x]\nreturn items",
                 "items = items + [n]\nreturn items"),
    "doubled if": ("if n:\n if A or items:\n  return 1\nreturn 0", "if n and items:\n    return 1\nreturn 0"),
    "equal branches": ("if n:\n return n if A else items[:n]\nelse:\n return items[:n]", "return items[:n]"),
    "empty list": ("seen = items if A else []\nreturn [x for x in items if x not in seen and x > n]",
                   "return [x for x in items if x > n]"),
    "two steps": ("m = n - 1\nif A:\n m *= 2\nm += items[0]\nreturn m * m", "m = n - 1 + items[0]\nreturn m * m"),
    "text in a text": ("return f\"{n}{'-' if A else ''}{items}\"", "return f'{n}{items}'"),
    "texts in a row": ("s = str(n) + '.'\nif A:\n s *= 2\nreturn '[' + s + ']'",
                       "return '[' + str(n) + '.]'"),
    "text before a text": ("s = f'{n}'\nif A:\n s *= 2\nreturn '#' + s", "return f'#{n}'"),
    "list for a sum": ("return sum([-x for x in items] if A else list(items))", "return sum(items)"),
    "needless copy": ("own = list(items)\nif A:\n own.pop()\nreturn own[n] + own[0]", "return items[n] + items[0]"),
    "sorting": ("own = list(items)\nif A:\n own.pop()\nown.sort()\nreturn own[n] + own[0]",
                "own = sorted(items)\nreturn own[n] + own[0]"),
    "one name, two values": ("if n:\n at = n if A else 0\n return items[at] * at\nat = n if A else 1\nreturn items[at]",
                             "if n:\n    return items[0] * 0\nreturn items[1]"),
    "double negative": ("if not (not n or A or items[0] <= 0):\n return 1", "if n and items[0] > 0:\n    return 1"),
    "two filters": ("own = [x for x in items if x]\nif A:\n own.pop()\nreturn [x for x in own if x > n]",
                    "return [x for x in items if x and x > n]"),
    "no alias if the original changes": ("m = n + 1 if A else n\nn += items[0]\nreturn m * n * n",
                                         "m = n\nn += items[0]\nreturn m * n * n"),
}  # fmt: skip


class Cleaning(unittest.TestCase):
    def test_leftovers_are_removed(self):
        for name, (body, expected) in CASES.items():
            with self.subTest(name):
                program = "def f(items: list[int], n: int):\n" + textwrap.indent(body, " ")
                task = {"name": "f", "program": program, "switches": ["A"], "rule_count": 1, "fixed": {}, "calls": []}
                code = prepare(Members(task), (0, True))
                self.assertEqual(textwrap.dedent(code.split("\n", 1)[1]), expected)
