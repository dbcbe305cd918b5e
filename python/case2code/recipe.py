"""Trains a model and a control, to measure what samples teach.

    python -m case2code.recipe --data OUT --out TRIAL

The model is fine-tuned on your dataset, and scored on repositories that are held out. The control gets the same
samples with the outputs shuffled among their calls. So it can learn names, types and form, but no rule.

    python -m case2code.recipe --out TRIAL

Without --data, the model is fine-tuned on small built-in tasks, and then trained with GRPO on tasks whose difficulty
follows it.

Before any training, it says whether the model uses the outputs in a prompt, and how long the trial will take.
A model with more than 400 million parameters is trained with LoRA. The same command goes on after a stop.
It needs the packages trl and matplotlib, and peft for LoRA.
"""

from __future__ import annotations

import argparse
import json
import os
import sys
from functools import partial
from importlib.util import find_spec
from pathlib import Path

from ._recipe import compat, control, forecast, on_data, on_variants, report, workers
from ._recipe.published import read_test_set
from ._recipe.samples import fingerprint, wording_of
from ._recipe.scorer import Failure
from ._recipe.stored import Row, save
from ._recipe.trial import Trial

FORMAT = 3
MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
# The defaults of the flags that only one of the two kinds of trial has.
WITH_DATA = {"tokens": 200_000, "rate": None, "seeds": 1, "max_prompt": 256, "wording": None}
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
    add("--max-tokens", type=int, default=96, help="longest answer; --data leaves out longer ones (%(default)s)")
    add("--tasks", type=int, default=132, help="most tasks to score on, in each set but the test set (%(default)s)")
    add("--test-set", type=Path, metavar="FILE", help="also score this test set (JSON Lines), before and after")
    add("--dry-run", action="store_true", help="stop after the forecast; the trial will reuse its work")
    add = parser.add_argument_group("with a dataset").add_argument
    add("--data", type=Path, nargs="+", metavar="OUT", help="samples to train on; further ones replace the control")
    add("--tokens", type=int, help=f"tokens of prompts and answers that each model learns ({WITH_DATA['tokens']})")
    add("--rate", type=float, help="learning rate, such as 1e-4 (by default it suits the model, and is printed)")
    add("--seeds", type=int, help=f"train each model so many times ({WITH_DATA['seeds']})")
    add("--max-prompt", type=int, help=f"longest prompt to train and score on, in tokens ({WITH_DATA['max_prompt']})")
    add("--wording", type=Path, metavar="FILE", help="the samples' wording file (by default that of their run.json)")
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
    for name in ("tasks", "max_tokens", "tokens", "rate", "seeds", "max_prompt"):
        if values.get(name) is not None and not values[name] > 0:
            parser.error(f"{_flag(name)} must be above 0")
    if any(values.get(name, 0) < 0 for name in WITHOUT_DATA):
        parser.error("the steps must be at least 0")
    if options.out.resolve() in [it.resolve() for it in options.data or []]:
        parser.error("--out must be another folder than --data")
    if options.test_set and not options.test_set.exists():
        parser.error(f"--test-set: {options.test_set} does not exist")
    if values.get("wording") and not options.wording.is_file():
        parser.error(f"--wording: {options.wording} is no file")
    if missing := [name for name in ("trl", "matplotlib") if not find_spec(name)]:
        parser.error(f"it needs further packages: pip install {' '.join(missing)}")
    return options


def _header(file: Path, options: argparse.Namespace) -> Row:
    """The format and settings of the folder. Ends the program if it has another trial, or a finished older one."""
    saved: Row = json.loads(file.read_text()) if file.exists() else {}
    if options.data and (not saved or saved.get("settings", {}).get("wording")):
        options.wording = options.wording or wording_of(options.data[0])
    settings = _settings(options)
    saved = saved or {"format": FORMAT, "settings": settings}
    if "format" not in saved:
        print(compat.of_first_format(saved, file))
        sys.exit(0)
    other = [name for name, value in settings.items() if saved["settings"].get(name) != value]
    if saved["format"] > FORMAT or other:
        flags = ", ".join(map(_flag, other)) or "version"
        sys.exit(f"{file.parent} was begun with another {flags} (see {file}); choose another folder")
    test_set = options.test_set and file.parent / "results" / f"test-set-{fingerprint(options.test_set)}-after.json"
    has_new_test_set = test_set and not test_set.exists()
    if saved.get("scores") and "sets" not in saved and not has_new_test_set:
        print(compat.of_finished_trial(saved, file))
        sys.exit(0)
    return {"format": saved["format"], "settings": settings}


def _check_inputs(options: argparse.Namespace) -> None:
    """Finds at once what would end the trial much later."""
    if options.data:
        # This fails if the wording file is invalid.
        control.pairs([], options.wording)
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
        return {name: value for name, value in vars(options).items() if name not in ("out", "test_set", "dry_run")}
    fixed = {name: getattr(options, name) for name in ("model", "tasks", "max_tokens", "max_prompt")}
    return {"data": fingerprint(options.data[0]), **fixed, "wording": options.wording and fingerprint(options.wording)}


def _trial(options: argparse.Namespace, may_use_lora: bool) -> Trial:
    # These take seconds to import, so `--help` does not wait for them.
    from ._recipe import network
    from ._recipe.learner import Learner

    try:
        lora = may_use_lora and network.is_large(options.model)
    except (OSError, ValueError) as error:
        raise Failure(str(error).partition("\n")[0]) from error
    if lora and not find_spec("peft"):
        raise Failure("a model of this size is trained with LoRA: pip install peft")
    if options.data:
        learner = Learner(options.model, lora, options.batch or on_data.BATCH, options.max_tokens, options.rate)
        return on_data.DataTrial(options, learner)
    learner = Learner(options.model, lora, options.batch or on_variants.SFT_BATCH, options.max_tokens)
    return on_variants.VariantTrial(options, learner)


def main() -> None:
    options = parse_options()
    file = options.out / "scores.json"
    header = _header(file, options)
    for name in ("HF_HUB_DISABLE_PROGRESS_BARS", "HF_DATASETS_DISABLE_PROGRESS_BARS"):
        os.environ.setdefault(name, "1")
    os.environ.setdefault("TRANSFORMERS_VERBOSITY", "error")
    os.environ.setdefault("CASE2CODE_LOG", "error")
    _check_inputs(options)
    from ._recipe import network, plots

    is_current = header["format"] == FORMAT
    trial = _trial(options, may_use_lora=is_current)
    trial.prepare()
    # Until here, the user may still be told to change a setting.
    if not file.exists():
        save(file, header if options.data else {**header, "scores": {}})
    machine = (network.HAS_GPU, trial.learner.lora)
    if is_current or options.dry_run:
        # Only a worker loads the model. It stores what it has measured.
        workers.run([partial(forecast.measure, trial)], *machine)
        header["forecast"] = forecast.measure(trial, workers.count(*machine))
        save(file, {**json.loads(file.read_text()), **header})
        further = "" if options.data else " GRPO and the learning curve come on top."
        print(f"\n{forecast.text(header['forecast'])}{further}\n", flush=True)
    if options.dry_run:
        return
    workers.run(trial.jobs(), *machine)
    results = trial.results()
    save(file, {**header, **results})
    plots.draw_scores(results, options.out / "scores.png")
    if not options.data:
        plots.draw_curves(results, options.out / "curve.png")
    print(f"\n{report.table(results)}\nThe figures are in {file}. scores.png and the models are beside it.")


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit("stopped; the same command goes on")
    except Failure as failure:
        sys.exit(f"error: {failure}")
