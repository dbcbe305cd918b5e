"""Tests the inputs of the Python package. The program `case2code` must be on the PATH.

usage: PYTHONPATH=python python3 -m unittest discover python/tests
"""

import colorsys
import functools
import json
import math
import os
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.parse
from dataclasses import dataclass
from fractions import Fraction
from functools import reduce
from operator import mul as times
from pathlib import Path

import case2code
from case2code.inputs import as_arguments, code_of

FAST = {"writer": "builtin", "mutants": 0, "format": "jsonl"}
SOURCE = "def spread(numbers: list[int]) -> int:\n    return max(numbers, default=0) - min(numbers, default=0)\n"

VOWELS = {"a", "e", "i", "o", "u"}
WORD = re.compile(r"[a-z]+")
PRICES = {}
PRICES["tea"] = 3


def is_vowel(letter):
    return letter in VOWELS


def vowel_score(text: str) -> int:
    words = WORD.findall(text.lower())
    count = sum(is_vowel(letter) for word in words for letter in word)
    return math.isqrt(count * 10) + len(words)


@dataclass
class Base:
    size: int

    def grown(self):
        return Derived(self.size + 1)


class Derived(Base):
    pass


def grow(size):
    return Base(size).grown().size


@functools.lru_cache
def factorial(n):
    return n * factorial(n - 1) if n else 1


STEPS = {"factorial": factorial, "negate": lambda n: -n}


def apply_steps(n):
    return reduce(times, [step(n) for step in STEPS.values()]) + PRICES["tea"]


def quoted(text):
    return urllib.parse.quote(text) + os.path.basename(text)


def make_scaler(factor, offset, pattern):
    def scale(n, offset=offset):
        unit = """
        cm"""
        return pattern.sub("-", f"{n * factor + offset}{unit}")

    return scale


def copy_of(function):
    """Defines the function again from nothing but its row."""
    (row,) = code_of([function])
    names = {"__name__": __name__}
    exec("\n".join([*row["import_code"], row["content"]]), names)
    return names[row["id"]]


def written(*inputs):
    with as_arguments(code_of(inputs)) as (arguments, table):
        return arguments, [json.loads(line) for line in table or []]


class Functions(unittest.TestCase):
    def test_a_copy_has_the_same_results(self):
        scale = make_scaler(Fraction(3, 2), 7, re.compile("C", re.I))
        cases = [(vowel_score, "Tea for two"), (grow, 1), (factorial, 5), (apply_steps, 3), (quoted, "a b/c")]
        for function, argument in [*cases, (scale, 4)]:
            with self.subTest(function.__name__):
                self.assertEqual(copy_of(function)(argument), function(argument))
        self.assertEqual(copy_of(colorsys.hls_to_rgb)(0.1, 0.5, 0.3), colorsys.hls_to_rgb(0.1, 0.5, 0.3))

    def test_imports_name_public_modules(self):
        steps, quote = (row["import_code"] for row in code_of([apply_steps, quoted]))
        self.assertIn("from functools import reduce", steps)
        self.assertIn("from operator import mul as times", steps)
        self.assertEqual(quote, ["import os.path", "import urllib.parse"])

    def test_functions_without_source_are_refused(self):
        names = {}
        exec(SOURCE, names)
        cases = [(lambda x: x, "lambda"), (len, "written in Python"), (Base, "`def`"), (names["spread"], "its source")]
        for function, message in [*cases, (3, "not int"), ([], "empty")]:
            with self.subTest(message), self.assertRaisesRegex((TypeError, ValueError), message):
                written(function)

    def test_a_value_that_cannot_be_copied_is_named(self):
        with self.assertWarnsRegex(UserWarning, "`scale` needs `factor`"):
            written(make_scaler(object(), 0, WORD))


class TextsAndRows(unittest.TestCase):
    def test_paths_are_not_taken_for_source(self):
        paths = ["corpsu", "a.py", "part-*.jsonl", "s3://bucket/x", "corpus - copy", "split=train", "def x", "corpus\n"]
        self.assertEqual(written(*paths, Path("b")), ([*paths, "b"], []))

    def test_a_file_of_one_line_is_source(self):
        files = ["#coding:utf8\n\n", "print('hello')\n", "pass\n", "x=1\n"]
        self.assertEqual([row["content"] for row in written(files)[1]], files)

    def test_source_texts_get_readable_ids(self):
        _, rows = written(SOURCE, ["def one(x): return x", SOURCE + SOURCE, "import os", ""])
        self.assertEqual([row["id"] for row in rows], ["spread", "one", "source-3", "source-4", "source-5"])

    def test_values_become_json(self):
        row = {"content": b"x", "stars": math.nan, "tags": {"b", "a"}, "image": object(), "list": (1, math.inf)}
        expected = {"content": "x", "stars": None, "tags": ["a", "b"], "image": None, "list": [1, None]}
        self.assertEqual(written("a", iter([row]), "b", row), (["a", "/dev/stdin", "b"], [expected, expected]))


class Runs(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.out, self.temporary = Path(folder.name, "OUT"), Path(folder.name, "tmp")
        self.temporary.mkdir()

    def call(self, inputs, **environment):
        """Calls `run` in a process of its own, as a user does who starts a script again."""
        script = f"from test_inputs import *; case2code.run({inputs}, out={str(self.out)!r}, **FAST)"
        paths = os.pathsep.join([str(Path(__file__).parent), str(Path(case2code.__file__).parent.parent)])
        environment = {**os.environ, "PYTHONPATH": paths, "TMPDIR": str(self.temporary), **environment}
        return subprocess.run([sys.executable, "-B", "-c", script], env=environment, capture_output=True, text=True)

    def ids(self, folder):
        parts = sorted(self.out.glob(f"{folder}/part-*"))
        return [json.loads(line)["id"] for part in parts for line in part.read_text().splitlines()]

    def test_the_same_call_continues_and_other_content_is_refused(self):
        inputs = "vowel_score, SOURCE, [{'id': 'row', 'content': 'x = 1'}]"
        # Only a debug build stops at this point.
        self.call(inputs, PYTHONHASHSEED="1", CASE2CODE_FAILPOINT="journal.synced=2")
        done = self.call(inputs, PYTHONHASHSEED="2")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual((self.ids("data"), self.ids("rejected")), (["vowel_score", "spread"], ["row"]))
        self.assertIn("complete already", self.call(inputs, PYTHONHASHSEED="3").stderr)
        self.assertIn("different inputs", self.call(inputs.replace("x = 1", "x = 2")).stderr)
        self.assertEqual(list(self.temporary.iterdir()), [])

    def test_a_mistyped_path_is_reported(self):
        self.assertIn("input corpsu: No such file", self.call("SOURCE, 'corpsu'").stderr)
        self.assertFalse(self.out.exists())

    def test_a_table_without_rows_is_named(self):
        with self.assertRaisesRegex(FileNotFoundError, "no rows in transcripts/"):
            case2code.load(self.out, table="transcripts")
