"""Says before any training whether a trial can show anything, and how long it will take."""

from __future__ import annotations

from . import measures
from .report import cell
from .stored import Row, once
from .trial import Trial


def measure(trial: Trial, workers: int = 1) -> Row:
    """Lets the untrained model attempt the first tasks, which the trial needs anyway, and times a step of training."""
    models, main = trial.models(), next(iter(trial.exams))
    piece = trial.piece(models[0], main, 0)
    tasks = trial.exams[main]["tasks"][: len(piece["attempts"])]
    bits = measures.with_bits(tasks, piece["attempts"])

    def tokens(tasks: list[Row]) -> int:
        return sum(trial.learner.count(task["prompt"] + task["code"]) for task in tasks)

    scored = sum(tokens(exam["tasks"]) for exam in trial.exams.values() if "part_of" not in exam)
    seconds = {"scoring": piece["seconds"] * len(models) * scored / tokens(tasks), "training": 0.0}
    if lessons := [lesson for model in models for lesson in trial.lessons(model)]:
        each = once(trial.out, "seconds-per-lesson", lambda: trial.learner.seconds_per_lesson(lessons, trial.out))
        seconds["training"] = each * len(lessons)
    return {
        "saved": measures.bits(bits)["saved"],
        "tasks": len(bits),
        "tasks_with_gain": sum(it["true"] < it["shuffled"] for it in bits),
        "hours": {name: value / workers / 3600 for name, value in seconds.items()},
    }


def verdict(saved: Row) -> str:
    if saved["functions"] < measures.MIN_FUNCTIONS:
        return f"Its use of outputs is unknown. That needs --tasks from {measures.MIN_FUNCTIONS} functions."
    if saved["low"] is not None and saved["low"] > 0:
        return "This model uses the outputs, so a trial can show whether samples improve that."
    return "This model is not shown to use the outputs, so a short trial may show nothing. Try a larger --model."


def duration(hours: float) -> str:
    return f"{hours:.1f} hours" if hours >= 1 else f"{60 * hours:.1f} minutes"


def text(forecast: Row) -> str:
    saved, hours = forecast["saved"], forecast["hours"]
    gains = f"{forecast['tasks_with_gain']} of {forecast['tasks']} tasks gain"
    parts = f"{duration(hours['training'])} of fine-tuning, and {duration(hours['scoring'])} of scoring"
    lines = [
        f"The untrained model's gain from true outputs over shuffled ones, in bits per byte: {cell(saved, '+.4f')}",
        f"{gains}. {verdict(saved)}",
        f"The whole trial takes about {duration(sum(hours.values()))}: {parts}.",
        "That includes what is done already, but not the minutes for starting up and for running the answers.",
    ]
    return "\n".join(lines)
