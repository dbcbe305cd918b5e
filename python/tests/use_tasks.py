"""Uses the sequence of tasks as the manual says. It needs `case2code` on the PATH, and prints only `done`."""

import pickle
import re
import socket
import sys
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace

import case2code
from case2code import _server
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


class One:
    """Like an integer of numpy, it is no `int`."""

    def __index__(self):
        return 1


plain, foreign = (case2code.tasks(rules=one, seed=one, distractors=one)[0] for one in (1, One()))
assert foreign == plain
assert case2code.tasks(rules=(One(), 3))[17] == task

small, bare = (case2code.tasks(size="small", hide_rules=it)[3] for it in (False, True))
assert "\n- " in small.prompt and "\n- " not in bare.prompt and bare.score(small.answer) == 1
check.assertRaisesRegex(ValueError, "hide_rules", case2code.tasks, hide_rules=True)
check.assertRaisesRegex(ValueError, "size", case2code.tasks, size="tiny")
cut_off = {name: [value] for name, value in small.row.items()}
assert held_out_tests([small.prompt + "<think>\n"], [small.answer], **cut_off) == [0]

message = SimpleNamespace(role="assistant", content=task.answer)
choice = SimpleNamespace(message=message, finish_reason="stop")
for form in [message, [message], SimpleNamespace(choices=[choice]), [{"generated_text": task.answer}]]:
    assert task.score(form) == 1, form
assert task.score({"choices": [{"message": message, "finish_reason": "length"}]}) == 0
assert task.score({**vars(message), "stop_reason": "max_tokens"}) == 0 == task.score(task.answer + "<|NONSTOP|>")
assert task.score([{"role": "assistant", "tool_calls": []}]) == 0
for unreadable in [{"code": task.answer}, {"choices": [choice, choice]}, [17, 4], iter([task.answer])]:
    check.assertRaises((TypeError, ValueError), task.score, unreadable)

# A slow response does not cost a working server its life.
[server] = _server._servers.values()
process = server.process
server.note_failure(server.url, socket.timeout())
assert task.score(task.answer) == 1 and server.process is process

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
