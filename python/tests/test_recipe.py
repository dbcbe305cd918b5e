"""Tests `recipe --data` with real samples and the real scorer. A table of answers stands in for the network."""

import json
import tempfile
import unittest
from argparse import Namespace
from itertools import permutations
from pathlib import Path

import case2code
import tomllib
from case2code._recipe import control, exams, forecast, measures, report, samples
from case2code._recipe.on_data import DataTrial
from case2code._recipe.scorer import Failure

PROMPTS = Path(__file__).parents[2] / "prompts"
TERSE = PROMPTS / "samples-terse.toml"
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
        text = form.get("between", "\n").join(lines)
        if form.get("fenced"):
            text = f"```python\n{text}\n```"
        return f"LIMIT = 1 + 1\n\n{form.get('note', '')}\n{text}\n\nWrite `f`.\n"

    def pair(self, prompt, examples, wording=None):
        row = {"prompt": prompt, "function_name": "f", "code": "def f(n): ...", "examples": examples}
        return control.pairs([{**row, "shown": range(len(examples))}], wording)[0]

    def test_a_control_is_the_same_format_with_the_outcomes_in_another_order(self):
        examples = list(map(example, self.ARGUMENTS, self.OUTCOMES))
        _, *other_orders = permutations(self.OUTCOMES)
        for form in tomllib.loads((PROMPTS / "samples.toml").read_text())["formats"]:
            for keyword in ("", "n="):
                shuffled = self.pair(self.prompt(form, self.OUTCOMES, keyword), examples)["control_prompt"]
                self.assertIn(shuffled, {self.prompt(form, order, keyword) for order in other_orders}, form)

    def test_outputs_are_found_as_a_prompt_writes_them(self):
        lines, outputs = "f(1) -> {}\nf(2) -> {}", ["{'a', 'b'}", "[float('inf')]"]
        pair = self.pair(lines.format(*outputs), [example(1, "{'b', 'a'}"), example(2, "[inf]")])
        self.assertEqual(pair["control_prompt"], lines.format(*outputs[::-1]))
        constant = self.pair(lines.format(5, 5), [example(1, "5"), example(2, "5")])
        self.assertEqual(constant["control_prompt"], lines.format(5, 5))

    def test_an_own_notation_needs_its_file_or_is_worded_anew(self):
        prompt, examples = "5 <- f(1)\n6 <- f(2)", [example(1, "5"), example(2, "6")]
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "own.toml")
            file.write_text('formats = [{ name = "back", returns = "{output} <- {call}", raises = "{error}" }]')
            self.assertEqual(self.pair(prompt, examples, file)["control_prompt"], "6 <- f(1)\n5 <- f(2)")
        terse = "f(1) == {}\nf(2) == {}\ndef f(n):\nWrite it.\n"
        expected = {"prompt": terse.format(5, 6), "control_prompt": terse.format(6, 5)}
        self.assertEqual(self.pair(prompt, examples, TERSE), expected)
        self.assertIsNone(self.pair(prompt, [example("<object>", "5")]))

    def test_a_published_item_is_shuffled_and_written_in_our_notation(self):
        lines = 'Input: dict(s="\\ud83d\\ude00"), Output: {}\nInput: dict(s=""), Output: {}\n'
        outputs = ["\"'True'\"", "\"<class 'IndexError'>: empty\""]
        item = {"id": "a", "prompt": lines.format(*outputs), "func_name": "f", "code": "def f(s, n=1): ..."}
        own, ours = exams.of_test_set([item], samples.Limits(len, 999, 999, TERSE)).values()
        self.assertEqual(own["tasks"][0]["control_prompt"], lines.format(*outputs[::-1]))
        expected = "f('😀') == 'True'\nf('')  # raises IndexError: empty\ndef f(s, n=1):"
        self.assertIn(expected, ours["tasks"][0]["prompt"])
        self.assertIn(expected, ours["rows"][0]["prompt"])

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

    def test_a_model_uses_outputs_only_if_the_interval_is_above_zero(self):
        for functions, mean, words in [(100, 0.2, "model uses"), (100, 0.05, "not shown"), (10, 9, "unknown")]:
            saved = measures.estimate([(str(at), at % 2 - 0.5 + mean) for at in range(functions)])
            self.assertIn(words, forecast.verdict(saved))

    def test_a_difference_that_is_rounded_to_zero_has_no_sign(self):
        printed = [report.number(value, "+.3f") for value in (-0.002, -0.0002, 0.0002, 0.002)]
        self.assertEqual(printed, ["-0.002", "0.000", "0.000", "+0.002"])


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

    def seconds_per_lesson(self, lessons, work):
        return 3600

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

    def trial(self, out, learner, **changes):
        options = {"model": "base", "tasks": 3, "max_prompt": 500, "max_tokens": 96, "test_set": None}
        options |= {"tokens": 2000, "rate": None, "batch": None, "seeds": 1, "data": [self.data], **changes}
        return DataTrial(Namespace(out=self.folder / out, wording=None, **options), learner)

    def results(self, out, learner, **changes):
        return self.trial(out, learner, **changes).results()

    def test_the_forecast_trains_nothing_and_its_attempts_are_reused(self):
        learner = TableLearner(self.rows)
        trial = self.trial("forecast", learner)
        hours = forecast.measure(trial, workers=2)["hours"]
        self.assertEqual(learner.done, [("attempts", "base")])
        trial.results()
        self.assertEqual(learner.done.count(("attempts", "base")), 1)
        self.assertEqual(hours["training"], len(learner.lessons["trained"]))

    def test_masked_functions_are_twins_by_their_behaviour_alone(self):
        first, second, third = ({**row, "function_name": "func", "behaviour": row["id"]} for row in self.rows[:3])
        twin = {**third, "behaviour": first["behaviour"]}
        self.assertEqual(samples.without_twin([first, second], [twin], self.folder), {second["id"]})
        self.assertEqual(samples.without_twin([first], [twin], self.folder), set())

    def test_nothing_of_a_held_out_repository_is_trained_on(self):
        learner = TableLearner(self.rows)
        results = self.results("whole", learner)
        (held_out,) = results["held_out"]["groups"]
        others = [row for row in self.rows if row["meta"]["repo_name"] != held_out]
        allowed = {(row["prompt"], row["completion"]) for row in others}
        self.assertEqual(len(allowed), 9)
        tasks = {name: own["scores"]["untrained"]["tasks"] for name, own in results["sets"].items()}
        self.assertEqual(tasks, {"held-out": 3, "held-out-with-twin": 1, "held-out-without-twin": 2})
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

    def test_a_run_names_its_wording(self):
        terse = case2code.run(self.folder / "corpus.jsonl", out=self.folder / "terse", wording=TERSE, **FAST)
        self.assertEqual([samples.wording_of(it) for it in (terse, self.data, TERSE)], [TERSE, None, None])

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
