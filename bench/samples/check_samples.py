#!/usr/bin/env python3
"""Are the samples of a run correct?

usage: check_samples.py OUT

The script uses no code of this project: it reads the Parquet files with pyarrow and runs the answers with Python. This
happens without a sandbox, so use the script only where untrusted code may run. After a run with --imports, this Python
needs the same modules.

Each sample runs in a new Python process with a CPU limit, a memory limit and another hash seed than in the sandbox. The
script checks that

  - the answer (or, for other tasks than induction, the program in the prompt) runs alone and defines the function, and
    no example raises NameError;
  - every example, shown or held out, has the recorded outcome;
  - every line of the prompt that shows a call is true;
  - the answer to a question about one call is right;
  - no output contains a memory address, no input is repeated, the outputs differ, the prompt shows 3 to 12 examples, and
    at least 2 of 5 or more examples are held out.

It prints every failure and a summary. The exit code is 1 if there is a failure.
"""
import collections
import importlib
import json
import multiprocessing
import pathlib
import re
import resource
import sys

ADDRESS = re.compile(r"\bat 0x[0-9a-f]+")
FENCE = re.compile(r"^(`{3,})(?:python)?\n(.*?)\n\1$", re.S | re.M)
TAGS = re.compile(r"<answer>(.*)</answer>", re.S)


def looks(row):
    """Checks a row without running it. Yields failures as (name, detail)."""
    examples, shown = row["examples"], row["shown"]
    outputs = [e["output"] for e in examples if e["output"] is not None]
    errors = [e for e in examples if e["error"] is not None]
    if any(ADDRESS.search(o) for o in outputs):
        yield "address", next(o for o in outputs if ADDRESS.search(o))
    if any((e["output"] is None) == (e["error"] is None) for e in examples):
        yield "output xor error", row["id"]
    if len(set(outputs)) < 2 and not errors:
        yield "all equal", outputs[:1]
    if row["task"] != "induction":
        least = most = 1
    else:
        least, most = 3, 12
    if not least <= len(shown) <= most or len(set(shown)) != len(shown) or not all(0 <= i < len(examples) for i in shown):
        yield "shown", shown
    if len(examples) >= 5 and len(examples) - len(shown) < 2:
        yield "held out", f"{len(shown)} of {len(examples)} shown"
    shown_outcomes = collections.Counter(examples[i]["output"] or examples[i]["error"] for i in shown)
    all_outcomes = {e["output"] or e["error"] for e in examples}
    if len(shown_outcomes) < 2 <= len(all_outcomes) and row["task"] == "induction":
        yield "one outcome shown", dict(shown_outcomes)
    if row["prompt"][-1] != "\n" and not row["chat"]:
        yield "no line break after the prompt", row["id"]


def runs(row):
    """Runs a row. Yields failures as (name, detail), and successful checks as (name, number)."""
    induction = row["task"] == "induction"
    fence = FENCE.search(row["completion"] if induction else row["prompt"])
    if not fence:
        yield "no fence", row["completion"][:80]
        return
    # In the sandbox, the program is the module __main__ as well.
    scope = {"__name__": "__main__"}
    try:
        exec(compile(fence[2], "answer", "exec"), scope)
        function = scope[row["function_name"]]
        # The answer lacks the imports that only the examples need.
        given = {"__name__": "__main__"}
        exec(compile(row.get("given") or "", "given", "exec"), given)
        scope = given | scope
    except BaseException as error:  # a program may raise SystemExit
        yield "answer does not run", repr(error)
        return
    seen = []
    for index, example in enumerate(row["examples"]):
        try:
            arguments = arguments_of(example["input"], scope)
            positional, keywords = arguments_of(example["input"], scope)
        except BaseException as error:
            yield "input does not run", f"{example['input'][:80]}: {error!r}"
            continue
        key = repr(arguments)
        if "<" in key:  # different objects may have the same repr
            key = example["input"]
        if key in seen:
            yield "repeated input", example["input"][:80]
        seen.append(key)
        try:
            value, error = function(*positional, **keywords), None
        except BaseException as raised:
            value, error = None, raised
        if isinstance(error, NameError) and not isinstance(error, UnboundLocalError):
            yield "NameError", repr(error)
        if example["error"] is not None:
            if error is None or not example["error"].endswith(told(error)):
                yield "other error", f"{example['input'][:60]}: {example['error']!r}, now {error!r}"
                continue
        elif error is not None:
            yield "raises now", f"{example['input'][:60]}: {error!r}"
            continue
        elif (repr(value) != example["output"] or is_array(value)) and not same(value, example["output"]):
            yield "other output", f"{example['input'][:60]}: {example['output'][:60]}, now {repr(value)[:60]}"
            continue
        yield "shown" if index in row["shown"] else "held out", 1
    if induction:
        for call, claim in calls(row["prompt"], row["function_name"]):
            if holds(call, claim, scope):
                yield "calls in prompts", 1
            else:
                yield "call is false", f"{call[:80]}: {claim[:80]}"
        return
    asked, answer = row["examples"][row["shown"][0]], TAGS.search(row["completion"])[1]
    call = f"{row['function_name']}({asked['input']})"
    call, claim = (call, answer) if row["task"] == "deduction" else (answer, asked["output"])
    if holds(call, claim, scope):
        yield "answers to questions", 1
    else:
        yield "answer is false", f"{call[:80]}: {claim[:80]}"


def arguments_of(source, scope):
    return eval(f"(lambda *positional, **keywords: (positional, keywords))({source})", dict(scope))


def told(error):
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__


def calls(prompt, name):
    """Yields each call in a prompt with the outcome that the prompt shows for it."""
    lines = prompt.splitlines()
    for at, line in enumerate(lines):
        line = line.removeprefix("- ")
        if line.startswith(f">>> {name}("):
            yield line[4:], lines[at + 1]
        elif line.startswith(f"`{name}("):
            call, claim = re.fullmatch(r"`(.*?)`(?: (?:returns|gives) `(.*)`|  (# raises .*))", line).group(1, 2)
            yield call, claim or line.split("`  ")[-1]
        elif line.startswith((f"{name}(", f"assert {name}(")):
            call = line.removeprefix("assert ")
            for mark in ("  # -> ", "  # raises ", "  # ", ") == ", ") -> "):
                left, right = split_after_call(call, mark)
                if left:
                    yield left, ("# raises " + right if "raises" in mark else right)
                    break


def split_after_call(line, mark):
    """Splits a line at the mark behind its call. The arguments may contain the mark as well."""
    parts = line.split(mark)
    for count in range(1, len(parts)):
        left = mark.join(parts[:count]) + (")" if mark[0] == ")" else "")
        try:
            compile(left, "call", "eval")
        except SyntaxError:
            continue
        return left, mark.join(parts[count:])
    return None, None


def holds(call, claim, scope):
    try:
        value = eval(call, dict(scope))
    except BaseException as error:
        return claim.startswith("# raises ") and " ".join(claim.split()).endswith(" ".join(told(error).split()))
    if claim.startswith("# raises "):
        return False
    return repr(value) == claim or same(value, claim)


def same(value, text):
    """Compares by value, so that the order of sets and dicts does not matter. nan is equal to nan."""
    names = {"nan": float("nan"), "inf": float("inf")}
    try:
        if "np." in text:
            names["np"] = importlib.import_module("numpy")
        if "pd." in text:
            names["pd"] = importlib.import_module("pandas")
        again = eval(text, names)
        return equal(value, again) or (repr(value) == repr(again) and "nan" in text)
    except BaseException:
        return with_sorted_sets(repr(value)) == with_sorted_sets(text) and not is_array(value)


def with_sorted_sets(text):
    """Sorts the entries between the innermost braces, for results that Python cannot read back."""
    return re.sub(r"\{([^{}]*)\}", lambda found: "{" + ", ".join(sorted(found[1].split(", "))) + "}", text)


def is_array(value):
    """The repr() of arrays and tables is rounded, so it does not count as their value."""
    return hasattr(type(value), "__array__") or isinstance(value, (list, tuple)) and "array([" in repr(value)


def equal(left, right):
    """Like ==, also for arrays and data frames, and for lists and dicts that contain them."""
    if type(left) is not type(right):
        return left == right
    if isinstance(left, (list, tuple)):
        return len(left) == len(right) and all(map(equal, left, right))
    if isinstance(left, dict):
        return left.keys() == right.keys() and all(equal(left[key], right[key]) for key in left)
    if hasattr(left, "equals"):  # of pandas
        return left.equals(right)
    if hasattr(left, "tolist"):  # of numpy
        return left.dtype == right.dtype and left.shape == right.shape and repr(left.tolist()) == repr(right.tolist())
    return left == right


def child(row, pipe):
    sys.setrecursionlimit(1_000)
    resource.setrlimit(resource.RLIMIT_CPU, (10, 10))
    resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
    sys.stdout = sys.stderr = open("/dev/null", "w")
    pipe.send(list(runs(row)))


def main():
    import pyarrow.parquet  # imported here, so that the processes that run the rows do not load it

    out = pathlib.Path(sys.argv[1])
    parts = [part for name in ("data", "validation") for part in sorted(out.glob(f"{name}/part-*.parquet"))]
    rows = [row for part in parts for row in pyarrow.parquet.read_table(part).to_pylist()]
    for row in rows:
        row["chat"] = not isinstance(row["prompt"], str)
        if row["chat"]:
            assert [row[name][0]["role"] for name in ("prompt", "completion")] == ["user", "assistant"]
            row.update(prompt=row["prompt"][0]["content"], completion=row["completion"][0]["content"])
    failures, held = collections.Counter(), collections.Counter()
    for row in rows:
        json.loads(row["meta"]), json.loads(row["provenance"])
        found = list(looks(row))
        ours, theirs = multiprocessing.Pipe(False)
        process = multiprocessing.get_context("spawn").Process(target=child, args=(row, theirs))
        process.start()
        theirs.close()
        try:
            found += ours.recv() if ours.poll(30) else [("hangs", row["id"])]
        except EOFError:
            found.append(("died", f"exit {process.exitcode}"))
        process.kill()
        process.join()
        for what, detail in found:
            if isinstance(detail, int):
                held[what] += detail
                continue
            failures[what] += 1
            print(f"{what:20} {row['id']} {row['function_name']}: {detail}")
    examples = sum(len(row["examples"]) for row in rows)
    print(f"\n{len(rows)} samples, {examples} examples, {sum(failures.values())} failures {dict(failures)}")
    print("true: " + ", ".join(f"{number} {what}" for what, number in sorted(held.items())))
    return 1 if failures or not rows else 0


if __name__ == "__main__":
    sys.exit(main())
