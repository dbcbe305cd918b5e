"""Run with `python3 -m unittest discover -s tests` in the folder of the package."""

import datetime
import marshal
import pkgutil
import subprocess
import sys
import unittest
from unittest import mock

import case2code_runner
from case2code_runner import guard, job, mutants, protocol, search, values


def observe(goal, wanted_kills, steps_left=1000, max_idle_steps=100):
    plan = {
        "program": "def f(x):\n    return x < 3 if _mutant_ == 0 else x >= 3 if _mutant_ == 1 else x > 3\n",
        "has_state": False,
        "goal": goal,
        "candidates": [(marshal.dumps({"x": x}, 2), 0, [1]) for x in (9, 3, 3.0)],
        "first_candidate": 0,
        "wanted_kills": wanted_kills,
        "first_screened": 0,
        "seen": [],
        "max_steps": 100,
        "steps_left": steps_left,
        "skipped_mutants": [],
        "budget": dict.fromkeys(job.Budget.__annotations__, 100)
        | dict(ignores_weights=0)
        | dict(wanted_per_kind=0, max_paths=0, call_steps=0, definition_steps=0, max_idle_steps=max_idle_steps),
    }
    fields = dict(function_name="f", program="", examples="examples = [dict(x=1), dict(x=5)]", is_unbuffered=False)
    work = job.Job(dict(fields, run=protocol.ONLY_RUN, mutants=plan, literal_examples=None, variadic=None))
    found = search.observe(work, work.mutants, mutants.Mutants(work, work.mutants))
    with mock.patch.object(mutants, "send"), mock.patch.object(mutants, "flush"):
        return [(index, killed) for index, _, killed in found]


class Modules(unittest.TestCase):
    def test_each_module_imports_alone_and_without_typing(self):
        for module in pkgutil.iter_modules(case2code_runner.__path__):
            code = f"import sys, case2code_runner.{module.name}; assert 'typing' not in sys.modules"
            subprocess.run([sys.executable, "-SBc", code], check=True)

    def test_values_are_described_without_order_or_address(self):
        self.assertEqual(values.comparable({2: 0, 1: 0}), "{1: 0, 2: 0}")
        self.assertEqual(values.describe(object()), ("<object object at 0x...>", False))
        self.assertEqual(values.describe([float("nan")]), ("[nan]", False))

    def test_a_loaded_numpy_changes_no_plain_value(self):
        infinite, cyclic = float("inf"), [1]
        cyclic.append(cyclic)
        lines = type("Lines", (), {"__repr__": lambda _: "a\nb"})()
        plain = [infinite, (-infinite, 1), {"a": [float("nan")]}, cyclic, lines]
        expected = [(values.describe(it, True), values.comparable(it)) for it in plain]
        with mock.patch.dict(sys.modules, numpy=mock.Mock()):
            self.assertEqual([(values.describe(it, True), values.comparable(it)) for it in plain], expected)
            self.assertTrue(values.holds_array({"a": (1, type("ndarray", (), {"__module__": "numpy"})())}))

    def test_only_real_classes_of_libraries_are_genuine(self):
        forged = type("IsoCalendarDate", (), {"__module__": "datetime", "__flags__": -1, "__repr__": lambda _: "1"})
        self.assertTrue(values.is_genuine(datetime.date(2024, 2, 29).isocalendar()))
        self.assertFalse(values.is_genuine(forged()))

    def test_guard_repairs_every_namespace(self):
        cleared, shadowed, subject = {"a": 1}, {}, guard.Guard()
        subject.protect([cleared, shadowed])
        cleared.clear()
        shadowed["len"] = None
        subject.restore()
        self.assertEqual((cleared, shadowed), ({"a": 1}, {}))

    def test_search_finds_the_input_that_kills_a_survivor(self):
        self.assertEqual(observe(protocol.MEASURE, []), [(0, [0]), (1, [1]), (2, [1])])
        self.assertEqual(observe(protocol.EXPLORE, [0, 1]), [(1, [1])])
        self.assertEqual(observe(protocol.SHRINK, [0, 0]), [(1, [1])])

    def test_a_screened_input_keeps_a_kill_when_no_mutant_needs_one(self):
        self.assertEqual(observe(protocol.MEASURE, [0, 1]), [(0, [0]), (1, [1]), (2, [1])])

    def test_limits_come_with_the_job(self):
        self.assertEqual(observe(protocol.MEASURE, [], steps_left=2), [(0, [0])])
        self.assertEqual(observe(protocol.EXPLORE, [0, 1], max_idle_steps=0), [])
