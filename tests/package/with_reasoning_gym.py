"""Uses the tasks through the real packages `reasoning_gym` and `datasets`."""

import json
import tempfile

import case2code
import case2code.reasoning_gym
import reasoning_gym
from reasoning_gym.composite import DatasetSpec
from reasoning_gym.factory import create_curriculum

case2code.reasoning_gym.register()
case2code.reasoning_gym.register()
dataset = reasoning_gym.create_dataset("case2code", size=3, seed=5, min_rules=1, max_rules=2)
entries = json.loads(json.dumps(list(dataset)))
assert [it["question"] for it in entries] == [it.prompt for it in case2code.tasks(rules=(1, 2), seed=5)[:3]]
score = reasoning_gym.get_score_answer_fn("case2code")
assert [score(answer, entries[0]) for answer in (entries[0]["answer"], entries[1]["answer"], None)] == [1, 0, 0]

specs = [DatasetSpec("case2code", 1, {}), DatasetSpec("leg_counting", 1, {})]
mixed = reasoning_gym.create_dataset("composite", size=8, seed=1, datasets=specs)
assert all(mixed.score_answer(it["answer"], it) == 1 for it in mixed)
assert {it["metadata"]["source_dataset"] for it in mixed} == {"case2code", "leg_counting"}

curriculum = create_curriculum("case2code")
easy = curriculum.generate_configuration({"seed": 1})
curriculum.increment_global_level()
harder = curriculum.generate_configuration({"seed": 1})
assert (easy.max_rules, easy.distractors, harder.max_rules, harder.distractors) == (1, 0, 2, 1)
assert "It also follows these rules" in case2code.reasoning_gym.Case2CodeDataset(easy)[0]["question"]

table = case2code.tasks()[:4].to_dataset(chat=True)
assert [case2code.score(row, row["completion"]) for row in table] == [1] * 4
assert case2code.score(table.to_pandas().iloc[1], table[1]["completion"]) == 1
for chat in (False, True):
    with tempfile.TemporaryDirectory() as out:
        written = case2code.load(case2code.vary(n=1, size="small", chat=chat, out=out))
    assert case2code.tasks(size="small")[:1].to_dataset(chat=chat).features == written.features
