"""Tests `recipe --data` with real samples and the real scorer. A table of answers stands in for the network."""

import json
import tempfile
import unittest
from argparse import Namespace
from itertools import permutations
from pathlib import Path

import case2code
import tomllib
from case2code._experiment import control, exams, measures, notation, samples
from case2code._experiment.steps import Experiment
from case2code._recipe.scorer import Failure

PROMPTS = Path(__file__).parents[2] / "prompts"
FAST = {"writer": "builtin", "mutants": 0, "format": "jsonl"}
RESULTS = [
    "n * 3 + 1", "n % 7", "n * n - n", "[n, -n]", "str(n)[::-1]", "n // 3 - 2",
    "abs(n - 5)", "(n, n + 1)", "bin(n).count('1')", "n ^ 5", "hex(n + 2)", "n << 2",
]  # fmt: skip


def example(argument, result):
    is_error = "Error" in result
    return {"input": f"n={argument}", "output": None if is_error else result, "error": result if is_error else None}


class Control(unittest.TestCase):
    # Arguments, outputs and the numbers of the examples look alike on purpose.
    ARGUMENTS = ("1", "3", "0", "'a -> 1'", "21")
    OUTCOMES = ("1", "2", "ValueError: 1", "'1'", "21")

    def prompt(self, form, outcomes, keyword):
        lines = []
        for n, (argument, outcome) in enumerate(zip(self.ARGUMENTS, outcomes), 1):
            template, given = form["raises" if "Error" in outcome else "returns"], keyword + argument
            lines.append(template.format(n=n, call=f"f({given})", input=given, output=outcome, error=outcome))
        return "LIMIT = 1 + 1\n\n" + form.get("between", "\n").join(lines) + "\n\nWrite `f`.\n"

    def test_a_control_is_the_same_format_with_the_outcomes_in_another_order(self):
        examples = list(map(example, self.ARGUMENTS, self.OUTCOMES))
        _, *other_orders = permutations(self.OUTCOMES)
        for form in tomllib.loads((PROMPTS / "samples.toml").read_text())["formats"]:
            for keyword in ("", "n="):
                shuffled = control.shuffled(self.prompt(form, self.OUTCOMES, keyword), examples)
                self.assertIn(shuffled, {self.prompt(form, order, keyword) for order in other_orders}, form)

    def test_outputs_are_found_as_a_prompt_writes_them(self):
        lines, outputs = "f(1) -> {}\nf(2) -> {}", ["{'a', 'b'}", "[float('inf')]"]
        examples = [example(1, "{'b', 'a'}"), example(2, "[inf]")]
        self.assertEqual(control.shuffled(lines.format(*outputs), examples), lines.format(*outputs[::-1]))
        self.assertEqual(control.shuffled(lines.format(5, 5), [example(1, "5"), example(2, "5")]), lines.format(5, 5))

    def test_outputs_before_their_calls_give_no_control(self):
        self.assertIsNone(control.shuffled("5 <- f(1)\n6 <- f(2)", [example(1, "5"), example(2, "6")]))

    def test_a_published_item_is_shuffled_and_written_in_our_notation(self):
        lines = 'Input: dict(s="\\ud83d\\ude00"), Output: {}\nInput: dict(s=""), Output: {}\n'
        outputs = ["\"'True'\"", "\"<class 'IndexError'>: empty\""]
        item = {"prompt": lines.format(*outputs), "func_name": "f", "code": "def f(s, n=1): ..."}
        self.assertEqual(control.shuffled(item["prompt"], notation.shown_examples(item)), lines.format(*outputs[::-1]))
        ours = "`def f(s, n=1):`\n\n```python\nf(s='😀')  # 'True'\nf(s='')  # raises IndexError: empty\n```"
        self.assertIn(ours, notation.in_our_notation(item)[0])

    def test_a_docstring_costs_no_bits_and_makes_no_item_too_long(self):
        item = {"id": "a", "prompt": 'Input: dict(n=1), Output: "1"', "func_name": "f"}
        short = {**item, "code": "def f(n):\n    'Returns what it gets.'\n    return n"}
        long = {**item, "code": "def f(n):\n    return n + n + n - n - n"}
        exam = exams.of_test_set([short, long], samples.Limits(len, 99, 25))["test-set"]
        self.assertEqual([task["code"] for task in exam["tasks"]], ["def f(n):\n    return n"])
        self.assertEqual(exam["left_out"], {"answer longer than --max-tokens": 1})


class Measures(unittest.TestCase):
    def test_a_function_counts_once_and_few_functions_give_no_interval(self):
        few = measures.estimate([("a", 1), ("a", 1), ("a", 1), ("b", 3)])
        self.assertEqual((few["mean"], few["low"]), (2, None))
        many = measures.estimate([(str(at), at % 2 - 0.4) for at in range(100)])
        self.assertAlmostEqual(many["low"], 0.0015, places=4)
        self.assertAlmostEqual(many["p"], 0.0466, places=4)


class Stopped(Exception):
    pass


class TableLearner:
    """Only the trained model knows the answers. It stops after so many pieces of work."""

    def __init__(self, rows, patience=1000):
        self.truth = {row["prompt"]: row["completion"] for row in rows}
        self.patience, self.done, self.lessons = patience, [], {}

    def work(self, kind, model):
        if len(self.done) == self.patience:
            raise Stopped
        self.done.append((kind, Path(model).name))
        return Path(model).name.startswith("trained")

    def count(self, text):
        return len(text.split())

    def train(self, lessons, seed, folder):
        self.work("train", folder)
        self.lessons[folder.name.partition("-")[0]] = lessons
        return [1.0]

    def attempts(self, model, tasks):
        if self.work("attempts", model):
            return [{"answer": self.truth[task["prompt"]], "true": 0.25, "shuffled": 1.0} for task in tasks]
        return [{"answer": "pass", "true": 1.0, "shuffled": 1.0} for _ in tasks]


class Steps(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        files = []
        for at, result in enumerate(RESULTS):
            # Each of the four repositories has its own solution of one exercise.
            name = "exercise" if at < 4 else f"step_{at}"
            code = f"def {name}(n: int):\n    return {result}\n"
            files.append(json.dumps({"content": code, "repo_name": f"owner/{at % 4}", "path": f"{at}.py"}))
        (cls.folder / "corpus.jsonl").write_text("\n".join(files))
        cls.data = Path(case2code.run(cls.folder / "corpus.jsonl", out=cls.folder / "data", **FAST))
        with samples.opened(cls.data, cls.folder) as dataset:
            cls.rows = list(dataset)

    def results(self, out, learner, **changes):
        options = {"model": "base", "tasks": 3, "max_prompt": 500, "max_tokens": 96, "test_set": None}
        options |= {"tokens": 2000, "rate": None, "batch": None, "seeds": 1, "data": [self.data], **changes}
        return Experiment(Namespace(out=self.folder / out, **options), learner).results()

    def test_nothing_of_a_held_out_repository_is_trained_on(self):
        learner = TableLearner(self.rows)
        results = self.results("whole", learner)
        (held_out,) = results["held_out"]["groups"]
        others = [row for row in self.rows if row["meta"]["repo_name"] != held_out]
        allowed = {(row["prompt"], row["completion"]) for row in others if row["function_name"] != "exercise"}
        self.assertEqual(len(allowed), 6)
        self.assertEqual(set(learner.lessons["trained"]), allowed)
        for (prompt, answer), (shuffled, same) in zip(learner.lessons["trained"], learner.lessons["control"]):
            self.assertNotEqual(prompt, shuffled)
            self.assertEqual((sorted(prompt), answer), (sorted(shuffled), same))
        self.assertEqual([it["unfinished"] for it in results["sets"]["held-out"]["scores"].values()], [3, 0, 3])
        against_control = results["sets"]["held-out"]["differences"][1]
        self.assertEqual(against_control["solved"]["mean"], 1)
        self.assertEqual(against_control["bits_per_byte"]["true"]["mean"], -0.75)
        self.assertEqual(against_control["bits_per_byte"]["saved"]["mean"], 0.75)

    def test_a_second_dataset_gets_as_many_tokens_and_every_sample_is_counted(self):
        few = Path(case2code.select(self.data, where="'step_1' in code", out=self.folder / "few"))
        results = self.results("compared", TableLearner(self.rows), data=[self.data, few])
        _, first, second = results["models"].values()
        self.assertLess(second["functions"], first["functions"])
        self.assertAlmostEqual(second["tokens"], first["tokens"], delta=200)
        self.assertEqual(results["sets"]["held-out"]["differences"][1]["minus"], f"trained on {self.data}, seed 0")
        pools = [json.loads(file.read_text()) for file in (self.folder / "compared").glob("results/pool-*.json")]
        self.assertEqual({len(it["rows"]) + sum(it["left_out"].values()) for it in pools}, {12, 2})

    def test_a_mistyped_path_is_not_called_an_empty_dataset(self):
        with self.assertRaisesRegex(Failure, "mistyped does not exist"):
            samples.fingerprint(self.folder / "mistyped")
        (self.folder / "empty").mkdir()
        with self.assertRaisesRegex(Failure, "empty has no samples"):
            samples.fingerprint(self.folder / "empty")

    def test_it_goes_on_after_each_stop_and_does_nothing_twice(self):
        whole, stopping = TableLearner(self.rows), TableLearner(self.rows)
        expected = self.results("unstopped", whole)
        for patience in range(len(whole.done)):
            stopping.patience = patience
            with self.assertRaises(Stopped):
                self.results("stopped", stopping)
        stopping.patience += 1
        self.assertEqual(self.results("stopped", stopping)["sets"], expected["sets"])
        self.assertEqual(stopping.done, whole.done)

        other_rate = TableLearner(self.rows)
        self.results("stopped", other_rate, rate=1e-5)
        self.assertEqual({name.partition("-")[0] for _, name in other_rate.done}, {"trained", "control"})
