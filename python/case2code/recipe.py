"""Trains a small model and a control, to measure what samples teach.

    python -m case2code.recipe --data OUT --out TRIAL

The model is fine-tuned on your dataset, and scored on repositories that are held out. The control gets the same
samples with the outputs shuffled among their calls. So it can learn names, types and form, but no rule.

    python -m case2code.recipe --out TRIAL

Without --data, the model is fine-tuned on small built-in tasks, and then trained with GRPO on tasks whose difficulty
follows it. The control gets the same answers, but each with the examples of another variant.

The same command goes on after a stop. It needs the packages trl and matplotlib.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import Any

from . import load, program, vary
from ._experiment.samples import fingerprint
from ._program import environment
from ._recipe.data import Row, read_test_set
from ._recipe.scorer import Failure
from ._recipe.stored import save

# Format 1 has only the stages' scores, on functions of normal size.
FORMAT = 2
MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
# The defaults of the flags that only one of the two trainings has.
WITH_DATA = {"tokens": 200_000, "rate": None, "seeds": 1, "max_prompt": 256}
WITHOUT_DATA = {"sft_steps": 450, "grpo_steps": 16}


def _flag(name: str) -> str:
    return "--" + name.replace("_", "-")


def parse_options() -> argparse.Namespace:
    formatter = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser("python -m case2code.recipe", description=__doc__, formatter_class=formatter)
    add = parser.add_argument
    add("--model", default=MODEL, help="a model with a chat template: a name on the Hub or a folder (%(default)s)")
    add("--out", required=True, type=Path, help="folder for the models, scores.json and the plot")
    add("--batch", type=int, choices=[2, 4, 8, 16, 32, 64], help="answers in a step (4; 8 with --data, 16 in GRPO)")
    add("--max-tokens", type=int, default=96, help="longest answer (%(default)s)")
    add("--tasks", type=int, default=132, help="most tasks to score on, in each set but the test set (%(default)s)")
    add("--test-set", type=Path, metavar="FILE", help="also score this test set (JSON Lines), before and after")
    add = parser.add_argument_group("with a dataset").add_argument
    add("--data", type=Path, nargs="+", metavar="OUT", help="samples to train on; further ones replace the control")
    add("--tokens", type=int, help=f"tokens of prompts and answers that each model learns ({WITH_DATA['tokens']})")
    add("--rate", type=float, help="learning rate, such as 1e-4 (by default it suits the model, and is printed)")
    add("--seeds", type=int, help=f"train each model so many times ({WITH_DATA['seeds']})")
    add("--max-prompt", type=int, help=f"longest prompt to train and score on, in tokens ({WITH_DATA['max_prompt']})")
    add = parser.add_argument_group("without a dataset").add_argument
    add("--sft-steps", type=int, help=f"0 leaves out fine-tuning and the control ({WITHOUT_DATA['sft_steps']})")
    add("--grpo-steps", type=int, help=f"0 leaves out GRPO ({WITHOUT_DATA['grpo_steps']})")
    options = parser.parse_args()
    values = vars(options)
    for name in WITHOUT_DATA if options.data else WITH_DATA:
        if values.pop(name) is not None:
            parser.error(f"{_flag(name)} does nothing {'with' if options.data else 'without'} --data")
    for name, default in (WITH_DATA if options.data else WITHOUT_DATA).items():
        if values[name] is None:
            values[name] = default
    for name in ("tasks", "max_tokens", *WITH_DATA):
        if values.get(name) is not None and not values[name] > 0:
            parser.error(f"{_flag(name)} must be above 0")
    if any(values.get(name, 0) < 0 for name in WITHOUT_DATA):
        parser.error("the steps must be at least 0")
    if options.out.resolve() in [it.resolve() for it in options.data or []]:
        parser.error("--out must be another folder than --data")
    if options.test_set and not options.test_set.exists():
        parser.error(f"--test-set: {options.test_set} does not exist")
    if missing := [name for name in ("trl", "matplotlib") if not find_spec(name)]:
        parser.error(f"it needs further packages: pip install {' '.join(missing)}")
    return options


def _check_folder(file: Path, settings: dict[str, Any]) -> None:
    """Ends the program unless the folder is new, or has this trial."""
    saved: Row = json.loads(file.read_text()) if file.exists() else {"format": FORMAT, "settings": settings}
    if "format" not in saved:
        for stage, it in saved["scores"].items():
            print(f"{stage}: {it['solved']} of {it['tasks']} held-out tasks solved, loss {it['loss']:.3f}")
        print(f"Release 0.5.0 has trained {file.parent} on other tasks. To train again, choose another folder.")
        sys.exit(0)
    other = [name for name, value in settings.items() if saved["settings"].get(name) != value]
    if saved["format"] != FORMAT or other:
        flags = ", ".join(map(_flag, other)) or "version"
        sys.exit(f"{file.parent} was begun with another {flags} (see {file}); choose another folder")


def _check_inputs(options: argparse.Namespace) -> None:
    """Finds at once what would end the trial much later."""
    try:
        if options.test_set:
            read_test_set(options.test_set)
        from transformers import AutoTokenizer

        if not AutoTokenizer.from_pretrained(options.model).chat_template:
            raise ValueError(f"{options.model} has no chat template")
    except (OSError, ValueError) as error:
        sys.exit(f"error: {error}")


def _settings(options: argparse.Namespace) -> Row:
    """What cannot change within a folder. A test set may be added later, and with --data also other trainings."""
    if not options.data:
        return {name: value for name, value in vars(options).items() if name not in ("out", "test_set")}
    fixed = {name: getattr(options, name) for name in ("model", "tasks", "max_tokens", "max_prompt")}
    return {"data": fingerprint(options.data[0]), **fixed}


def main() -> None:
    options = parse_options()
    settings = _settings(options)
    file, header = options.out / "scores.json", {"format": FORMAT, "settings": settings}
    _check_folder(file, settings)
    for name in ("HF_HUB_DISABLE_PROGRESS_BARS", "HF_DATASETS_DISABLE_PROGRESS_BARS"):
        os.environ.setdefault(name, "1")
    os.environ.setdefault("TRANSFORMERS_VERBOSITY", "error")
    os.environ.setdefault("CASE2CODE_LOG", "error")
    _check_inputs(options)
    if options.data:
        _train_on_data(options, file, header)
    else:
        _train_on_variants(options, file, header)


def _train_on_data(options: argparse.Namespace, file: Path, header: Row) -> None:
    from ._experiment import learner, report, steps
    from ._recipe import training, workers

    experiment = steps.Experiment(options, learner.NetworkLearner(options))
    experiment.prepare()
    # Until here, the user may still be told to change a setting.
    if not file.exists():
        save(file, header)
    workers.run(experiment.jobs(), training.HAS_GPU)
    results = experiment.results()
    save(file, {**header, **results})
    report.plot(results, options.out / "scores.png")
    print(f"\n{report.table(results)}\nThe plot is {options.out / 'scores.png'}, and the figures are in {file}.")


def _train_on_variants(options: argparse.Namespace, file: Path, header: Row) -> None:
    # These take seconds to import, so `--help` does not wait for them.
    from ._recipe import report, training, workers
    from ._recipe.stages import Stages

    options.out.mkdir(parents=True, exist_ok=True)
    if not file.exists():
        save(file, {**header, "scores": {}})
    stages = Stages(options)
    print("making the tasks", flush=True)
    stages.lessons()
    for jobs in stages.rounds():
        workers.run(jobs, training.HAS_GPU)
    results = stages.results()
    save(file, {**header, **results})
    report.plot(results, options.out / "curve.png")
    print(f"\n{report.table(results)}\nThe plot is {options.out / 'curve.png'}, and the model is in {stages.final}.")


# These functions train and score on tasks of normal size. The command does not use them, but other programs may.


def benchmark_tasks(out: Path, count: int) -> list[Row]:
    """So many tasks of the benchmark, evenly from all its functions and numbers of rules."""
    file = out / "baselines" / "tasks.jsonl"
    if not file.exists():
        subprocess.run([program(), "benchmark", "--out", str(file.parent)], env=environment(), check=True)
    tasks = [json.loads(line) for line in file.read_text().splitlines()]
    # The 40 functions take turns.
    return tasks[:count]


def score(name: str, tasks: list[Row], max_tokens: int) -> Row:
    """The number of tasks that a model solves, and its loss on the true answers."""
    from ._recipe import scoring, training

    examiner = scoring.Examiner(*training.load(name), max_tokens)
    return {**examiner.score(tasks), "loss": examiner.loss(tasks)}


def fine_tune(model: str, folder: Path, options: argparse.Namespace) -> None:
    from ._recipe import stages, training

    batch = options.batch or stages.SFT_BATCH
    samples = load(vary(n=options.sft_steps * batch, chat=True, out=options.out / "samples"))
    rows = samples.select_columns(["prompt", "completion"]).to_list()
    training.train(training.fine_tuner(*training.load(model), rows, folder, batch), folder, lambda *_: None)


def reinforce(model: str, folder: Path, options: argparse.Namespace) -> None:
    from ._recipe import data, stages, training

    network, tokenizer = training.load(model)
    nothing = data.Reserved({"seen": [], "unseen": []})
    tasks = data.UnreservedTasks(str(options.out / "curriculum.json"), nothing, tokenizer)
    batch = options.batch or stages.GRPO_BATCH
    trainer = training.reinforcer(network, tasks, folder, options.grpo_steps, batch, options.max_tokens)
    training.train(trainer, folder, lambda *_: None)


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit("stopped; the same command goes on")
    except Failure as failure:
        sys.exit(f"error: {failure}")
