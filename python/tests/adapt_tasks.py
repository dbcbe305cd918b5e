"""Uses `AdaptiveTasks` as trainers do, without a model. It needs `case2code` on the PATH, and prints only `done`."""

import json
import multiprocessing
import os
import tempfile
from pathlib import Path
from unittest import mock

from case2code import _server, adaptive
from case2code.adaptive import AdaptiveTasks


def score(tasks, row, wins, without=()):
    columns = {name: [value] * len(wins) for name, value in row.items() if name not in without}
    return tasks.reward([row["completion"] if win else "No idea." for win in wins], **columns)


def state(file, *fields):
    return [json.loads(Path(file).read_text())[field] for field in fields]


def load_in_worker(tasks, index, url):
    tasks.task(index)
    assert [(it.url, it.process) for it in _server._servers.values() if it.flags == tasks._flags] == [(url, None)]


def rows_without_a_key_are_only_scored():
    tasks = AdaptiveTasks("a.json")
    assert score(tasks, tasks.task(0), [True, False], without=["task_key"]) == [1, 0]
    assert state("a.json", "scored") == [0] and tasks.functions_by_level("small") == [44, 0, 0, 0, 0, 0]


def a_report_that_is_sent_twice_counts_once():
    tasks = AdaptiveTasks("a.json")
    row = tasks.task(0)
    with mock.patch.object(adaptive, "post", lambda *given: [_server.post(*given) for _ in range(2)]):
        score(tasks, row, [True])
    assert state("a.json", "scored") == [1]


def two_curricula_keep_their_servers():
    first = AdaptiveTasks("a.json")
    url = _server.local_address(first._flags)
    AdaptiveTasks("b.json").task(0)
    first.task(1)
    assert _server.local_address(first._flags) == url and len(_server._servers) == 2


def workers_use_the_server_of_their_parent():
    tasks = AdaptiveTasks("b.json")
    for index, method in enumerate(["fork", "spawn"], 1):
        given = [tasks, index, _server.local_address(tasks._flags)]
        worker = multiprocessing.get_context(method).Process(target=load_in_worker, args=given)
        worker.start()
        worker.join()
        assert worker.exitcode == 0, method
    assert state("b.json", "issued") == [3]


def processes_agree_on_their_tasks_and_share_a_group():
    other = AdaptiveTasks("b.json")
    with mock.patch.dict(os.environ, WORLD_SIZE="2"):
        first = AdaptiveTasks("b.json")
        score(other, other.task(0), [False])
        ranks = [first, AdaptiveTasks("b.json")]
        assert ranks[0].task(7) == ranks[1].task(7)
        for rank, tasks in enumerate(ranks):
            os.environ["RANK"] = str(rank)
            score(tasks, tasks.task(7), [rank == 0])
        assert state("b.json", "scored", "skill") == [2, 0]
        assert AdaptiveTasks("b.json").task(7) != first.task(7), "a restart gets new tasks"


def a_second_training_gets_new_tasks():
    tasks, ids = AdaptiveTasks("c.json"), set()
    for index in (7, 3, 7, 3):
        row = tasks.task(index)
        score(tasks, row, [True])
        assert tasks.task(index) == row
        ids.add(row["id"])
    assert len(ids) == 4


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        rows_without_a_key_are_only_scored()
        a_report_that_is_sent_twice_counts_once()
        two_curricula_keep_their_servers()
        workers_use_the_server_of_their_parent()
        processes_agree_on_their_tasks_and_share_a_group()
        a_second_training_gets_new_tasks()
    print("done")
