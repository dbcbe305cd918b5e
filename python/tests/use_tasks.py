"""Uses the sequence of tasks as the manual says. It needs `case2code` on the PATH, and prints only `done`."""

import pickle
import re
import sys
import tempfile
import unittest
from pathlib import Path

import case2code
from case2code.rewards import held_out_tests

check = unittest.TestCase()
tasks = case2code.tasks(rules=(1, 3), seed=0)
task = tasks[17]
assert task.row["function_name"] in task.prompt and 1 <= task.row["rules"] <= 3
assert [task.score(task.answer), task.score("No idea."), task.score(None)] == [1, 0, 0]
assert case2code.score(task.row, [{"role": "assistant", "content": task.answer}]) == 1
assert len(tasks) > 50_000 and list(tasks[15:20:2])[1] == task and tasks[-1] == tasks[len(tasks) - 1]
assert pickle.loads(pickle.dumps(task)) == task and pickle.loads(pickle.dumps(tasks[17:]))[0] == task
assert case2code.tasks(rules=(1, 3), seed=1)[17] != task

episode = task.episode()
assert "func(" in episode.prompt and '"output"' in episode.call(episode.row["examples"][0]["input"])
assert episode.score(episode.answer) == 1 and case2code.score(episode.row, "No idea.") == 0

check.assertRaisesRegex(IndexError, "only", lambda: tasks[len(tasks)])
check.assertRaisesRegex(ValueError, "rules=9", case2code.tasks, rules=9)
check.assertRaisesRegex(TypeError, "must be a sample", case2code.score, task.answer, task.row)
check.assertRaisesRegex(TypeError, "completions", held_out_tests, [task.answer])

manual = (Path(__file__).parents[2] / "docs/variants.md").read_text()
example = next(it for it in re.findall(r"```python\n(.*?)```", manual, re.DOTALL) if "RULES" in it)
with tempfile.TemporaryDirectory() as folder:
    Path(folder, "mine.py").write_text(example)
    own = case2code.tasks(folder)
    assert len(own) == 6 and all(it.score(it.answer) == 1 for it in own)
    Path(folder, "mine.py").write_text(example.replace("limit)", "limits)"))
    check.assertRaisesRegex(ValueError, r"mine\.py:\d+: with .* raises NameError", case2code.tasks, folder)

assert "datasets" not in sys.modules
print("done")
