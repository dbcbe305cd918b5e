"""Defines the function of a program and builds its examples."""

from __future__ import annotations

import builtins
import sys
from marshal import dumps as dump_value
from marshal import loads as load_value
from sys import modules

from .job import Job
from .protocol import MAX_EXAMPLES

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from types import CodeType
    from typing import Any

BUILTIN_NAMES = frozenset(dir(builtins))
LITERAL_NAMES = frozenset(["dict", "examples"])  # all names in code that builds the examples from literals alone
ONLY_AST = 1024  # a flag of `compile`

# Python limits how many digits an integer may have when it is converted to text. The program runs with the default
# limit, or with the one that it sets. There is no limit while the runner takes a repr().
set_digit_limit = getattr(sys, "set_int_max_str_digits", lambda _: None)
get_digit_limit = getattr(sys, "get_int_max_str_digits", int)
DEFAULT_DIGIT_LIMIT = getattr(sys.int_info, "default_max_str_digits", 0)
program_digit_limit = [DEFAULT_DIGIT_LIMIT]

new_module_object = type(sys)
compiled: dict[str, CodeType] = {}
separate_examples: dict[str, list[CodeType]] = {}


def new_module(name: str, content: dict[str, Any] | tuple[()] = ()) -> dict[str, Any]:
    """Creates a module and returns its namespace."""
    modules[name] = module = new_module_object(name)
    module.__dict__.update(content, __name__=name, __builtins__=builtins.__dict__)
    return module.__dict__


def execute(name: str, source: str, names: dict[str, Any]) -> None:
    """Runs source code in a namespace. Compiles it only the first time."""
    if name not in compiled:
        compiled[name] = compile(source, name, "exec", 0, True)
    exec(compiled[name], names)


def reseed(job: Job) -> None:
    """Gives the modules for random numbers the same state before each call. Only programs that mention them need this."""
    if "random" in job.program or "random" in job.examples:
        seed(job)


def seed(job: Job) -> None:
    for name in ("random", "numpy.random"):
        random = modules.get(name)
        try:
            if random is not None:
                random.seed(int(job.is_second_run))
        except BaseException:  # the program has replaced this function
            pass


def define(job: Job) -> tuple[Callable[..., object], dict[str, Any]]:
    """Runs the program's definitions. Returns the function and the program's namespace."""
    reseed(job)
    names = new_module("program")
    set_digit_limit(DEFAULT_DIGIT_LIMIT)
    execute("<program>", job.program, names)
    program_digit_limit[0] = get_digit_limit()
    if job.function_name not in names:
        raise NameError("the program does not define " + job.function_name)
    return names[job.function_name], names


def build_examples(job: Job, program_names: dict[str, Any]) -> Sequence[dict[str, Any]]:
    """Builds the list `examples`. Its code can read the program's names but not change them."""
    if job.literal_examples:
        return [*map(load_value, job.literal_examples)]
    reseed(job)
    names = new_module("examples", program_names)
    names.pop("examples", None)
    execute("<examples>", job.examples, names)
    # The published pipeline runs both in one namespace, so a function may use names that only this code defines.
    for name in names:
        if name != "examples" and name not in program_names and name not in BUILTIN_NAMES:
            program_names[name] = names[name]
    examples = names.get("examples")
    if not isinstance(examples, (list, tuple)):
        raise TypeError("the block builds no list `examples`")
    if not 1 <= len(examples) <= MAX_EXAMPLES:
        raise ValueError("the list `examples` is empty or has more than %d entries" % MAX_EXAMPLES)
    for index, example in enumerate(examples):
        if not isinstance(example, dict) or any(type(name) is not str for name in dict.keys(example)):
            raise TypeError("entry %d of `examples` is no dict whose keys are strings" % index)
    if LITERAL_NAMES.issuperset(compiled["<examples>"].co_names):
        # Many calls need an unchanged example. Copying one takes less time than running the code again.
        try:
            job.literal_examples = [*map(dump_value, examples)]
        except ValueError:  # there is a lambda among the arguments
            pass
    return examples


def compile_separately(source: str) -> list[CodeType]:
    """The code of each example, followed by that of the imports. Empty if the examples may depend on each other."""
    import _ast

    tree: Any = compile(source, "<examples>", "exec", ONLY_AST, True)
    imports: list[Any] = []
    entries: list[Any] = []
    for statement in tree.body:
        if isinstance(statement, (_ast.Import, _ast.ImportFrom)):
            imports.append(statement)
            continue
        target = getattr(statement, "target", None) if entries else getattr(statement, "targets", [None])[0]
        value = getattr(statement, "value", None)
        if getattr(target, "id", "") != "examples" or not isinstance(value, (_ast.List, _ast.Tuple)):
            return []
        entries += value.elts
    if "random" in source or ":=" in source or any(isinstance(entry, _ast.Starred) for entry in entries):
        return []
    codes = [compile(_ast.Expression(entry), "<examples>", "eval", 0, True) for entry in entries]
    return [*codes, compile(_ast.Module(imports, []), "<examples>", "exec", 0, True)]


def build_example(job: Job, program_names: dict[str, Any], index: int) -> dict[str, Any]:
    """Builds one example again. Building all data frames for each call would take quadratic time."""
    if job.literal_examples:
        example: dict[str, Any] = load_value(job.literal_examples[index])
        return example
    if job.examples not in separate_examples:
        has_arrays = any(package in job.program + job.examples for package in ("pandas", "numpy"))
        separate_examples[job.examples] = compile_separately(job.examples) if has_arrays else []
    codes = separate_examples[job.examples]
    if not codes:
        return build_examples(job, program_names)[index]
    reseed(job)
    names = dict(program_names)
    exec(codes[-1], names)
    program_names.update({name: names[name] for name in names.keys() - program_names.keys() - BUILTIN_NAMES})
    built: dict[str, Any] = eval(codes[index], names)
    return built


def with_keywords(job: Job, function: Any) -> Any:
    """Lets a function with `*args` take these as a list: under their name, or with all positional ones as `*`."""
    if job.variadic is None:
        return function
    name, leading = job.variadic

    def call(**keywords: Any) -> Any:
        positional = keywords.pop("*", ())
        if name in keywords:
            positional = [*map(keywords.pop, leading), *keywords.pop(name)]
        return function(*positional, **keywords)

    return call
