"""Removes the detours that are left where a rule was, such as values that are built in two steps."""

from __future__ import annotations

import ast
from collections import Counter

from .fold import Fold, only_argument
from .trees import assigned, changed_by, is_pure, joined, names_in, negated, stored_by, walk, walk_all
from .variables import all_blocks

LISTS = (ast.List, ast.ListComp)
# Stands between a name and a number while one name is split into several.
MARK = "\N{MIDDLE DOT}"
EMPTY_VALUES = ("[]", "{}", "set()", "()")
# A longer statement reads better in two steps.
MAX_JOINED_CHARS = 100


def runs_once(name: str, value: ast.AST) -> bool:
    """Whether `value` reads the name exactly once, and not in each turn of a comprehension."""
    uses = [it for it in walk(value) if isinstance(it, ast.Name) and it.id == name]
    repeated: set[ast.AST] = set()
    for node in walk(value):
        loops = getattr(node, "generators", None)
        if loops or isinstance(node, ast.Lambda):
            repeated |= set(walk(node)) - set(walk(loops[0].iter) if loops else ())
    return len(uses) == 1 and uses[0] not in repeated


def in_one_step(first: ast.stmt, second: ast.stmt) -> ast.stmt | None:
    """Turns `a = x` and then `a = f(a)` or `a += y` into one statement."""
    name, value = assigned(first) or ("", ast.Constant(None))
    if isinstance(second, ast.AugAssign) and isinstance(second.target, ast.Name):
        # `+=` on a list may change another variable too, and takes values that `+` refuses.
        is_plain = isinstance(second.op, ast.Sub) or isinstance(value, (ast.BinOp, ast.Constant, ast.JoinedStr))
        is_plain |= isinstance(value, LISTS) and isinstance(second.value, LISTS)
        target, following = second.target.id, ast.BinOp(ast.Name(name, ast.Load()), second.op, second.value)
        store: tuple[str, ast.expr] | None = (target, following) if is_plain else None
    else:
        store = assigned(second)
    if not store or store[0] != name or not is_pure(value) or not is_pure(store[1]) or not runs_once(name, store[1]):
        return None
    if len(ast.unparse(value) + ast.unparse(store[1])) + len(name) > MAX_JOINED_CHARS:
        return None
    return ast.Assign([ast.Name(name, ast.Store())], Fold({name: value}).visit(store[1]), lineno=0)


def with_override(first: ast.stmt, second: ast.stmt) -> ast.stmt | None:
    """Turns `a = x > 0` and then `if y > 0: a = True` into one statement."""
    name, value = assigned(first) or ("", None)
    if not isinstance(second, ast.If) or second.orelse or len(second.body) != 1:
        return None
    other, truth = assigned(second.body[0]) or (None, None)
    is_bool = isinstance(truth, ast.Constant) and isinstance(truth.value, bool)
    if other != name or not is_bool or not isinstance(value, ast.Compare) or name in names_in(second.test):
        return None
    if getattr(truth, "value", None):
        test = joined(ast.Or(), value, second.test) if isinstance(second.test, ast.Compare) else None
    else:
        test = joined(ast.And(), value, negated(second.test))
    return ast.Assign([ast.Name(name, ast.Store())], test, lineno=0) if test and is_pure(test) else None


def sorted_at_once(first: ast.stmt, second: ast.stmt) -> ast.stmt | None:
    """Turns `a = list(x)` and then `a.sort()` into `a = sorted(x)`."""
    name, value = assigned(first) or ("", None)
    items, call = only_argument(value, "list"), second.value if isinstance(second, ast.Expr) else None
    if not items or not isinstance(call, ast.Call) or ast.unparse(call.func) != f"{name}.sort":
        return None
    if any(name in names_in(it) for it in call.keywords):
        return None
    value = ast.Call(ast.Name("sorted", ast.Load()), [items], call.keywords)
    return ast.Assign([ast.Name(name, ast.Store())], value, lineno=0)


def join_steps(function: ast.FunctionDef) -> None:
    for block in all_blocks(function.body):
        for at in range(len(block) - 1, 0, -1):
            pair = block[at - 1], block[at]
            name, value = assigned(pair[0]) or ("", None)
            if isinstance(value, ast.Constant) and (store := assigned(pair[1])) and store[0] != name:
                is_flag = isinstance(value.value, bool) and not isinstance(store[1], (ast.Name, ast.Lambda))
                block[at] = Fold({name: value}).visit(pair[1]) if is_flag else pair[1]
            if statement := in_one_step(*pair) or with_override(*pair) or sorted_at_once(*pair):
                block[at - 1 : at + 1] = [statement]


def split_names(function: ast.FunctionDef) -> None:
    """If a name is used for unrelated values in several blocks, gives each its own name until `join_names`."""
    names = [it for it in walk_all(function.body) if isinstance(it, ast.Name)]
    uses, stores = Counter(it.id for it in names), Counter(filter(None, map(stored_by, names)))
    spans: dict[str, list[list[ast.Name]]] = {}
    for block in all_blocks(function.body):
        for at, statement in enumerate(block):
            name, value = assigned(statement) or ("", statement)
            if stores[name] > 1 and name not in names_in(value):
                span = [it for it in walk_all(block[at:]) if isinstance(it, ast.Name) and it.id == name]
                spans.setdefault(name, []).append(span)
    for name, own in spans.items():
        is_parameter = any(it.arg == name for it in function.args.args)
        if not is_parameter and len(own) == stores[name] and sum(map(len, own)) == len({*sum(own, [])}) == uses[name]:
            for number, span in enumerate(own):
                for use in span:
                    use.id = f"{name}{MARK}{number}"


def join_names(function: ast.FunctionDef) -> None:
    for node in walk_all(function.body):
        if isinstance(node, ast.Name):
            node.id = node.id.partition(MARK)[0]


def updates_in(function: ast.FunctionDef) -> Counter[str]:
    """For each variable, the number of places that set or change it."""
    return Counter(name for node in walk_all(function.body) if (name := stored_by(node) or changed_by(node)))


def remove_needless_variables(function: ast.FunctionDef, updates_with_switches: Counter[str]) -> None:
    """Finds variables that only other settings update. If only one statement of its block reads such a variable, it
    gets the value itself. If the variable is a copy of a parameter, it becomes an alias."""
    updates, nodes = updates_in(function), walk_all(function.body)
    uses = Counter(it.id for it in nodes if isinstance(it, ast.Name))
    outer = {it.arg: getattr(it.annotation, "value", it.annotation) for it in function.args.args}
    types = {name: annotation.id for name, annotation in outer.items() if isinstance(annotation, ast.Name)}
    returned = {getattr(it.value, "id", "") for it in nodes if isinstance(it, ast.Return)}
    for block in all_blocks(function.body):
        for at in range(len(block) - 2, -1, -1):
            name, value = assigned(block[at]) or ("", ast.Constant(None))
            if updates[name] != 1 or updates_with_switches[name.partition(MARK)[0]] < 2 or not is_pure(value):
                continue
            following = next((it for it in block[at + 1 :] if name in names_in(it)), block[at])
            between = block[at + 1 : block.index(following)]
            touched = {stored_by(it) or changed_by(it) for it in walk_all(between)}
            # An element may change through another name.
            if touched & names_in(value) or between and any(isinstance(it, ast.Subscript) for it in walk(value)):
                continue
            field = {ast.If: "test", ast.For: "iter"}.get(type(following), "value")
            reader = getattr(following, field, None)
            copied = next((it for it in types if getattr(only_argument(value, types[it]), "id", "") == it), None)
            if copied and not updates[copied] and name not in returned:
                block[at] = ast.Assign([ast.Name(name, ast.Store())], ast.Name(copied, ast.Load()), lineno=0)
            elif reader and uses[name] == 2 and runs_once(name, reader):
                own = ast.unparse(reader if field != "value" else following)
                if len(own + ast.unparse(value)) - len(name) <= MAX_JOINED_CHARS:
                    setattr(following, field, Fold({name: value}).visit(reader))
                    del block[at]


class DropEmpty(ast.NodeTransformer):
    """Decides `x in name` for names whose collection stays empty."""

    def __init__(self, tests: set[ast.Compare]) -> None:
        self.tests = tests

    def visit_Compare(self, node: ast.Compare) -> ast.AST:
        return ast.Constant(isinstance(node.ops[0], ast.NotIn)) if node in self.tests else self.generic_visit(node)


def remove_empty(function: ast.FunctionDef) -> None:
    """Finds collections that begin empty, and of which the function only asks whether they contain something."""
    nodes = [*walk_all(function.body)]
    stores = filter(None, (assigned(it) for it in nodes if isinstance(it, ast.stmt)))
    small = [(name, value) for name, value in stores if isinstance(value, (ast.List, ast.Dict, ast.Tuple, ast.Call))]
    small = [(name, value) for name, value in small if len(walk(value)) <= 2]
    empty = [name for name, value in small if ast.unparse(value) in EMPTY_VALUES]
    tests = [it for it in nodes if isinstance(it, ast.Compare) and isinstance(it.ops[-1], (ast.In, ast.NotIn))]
    for name in set(empty) - {it.arg for it in function.args.args}:
        own = {it for it in tests if len(it.ops) == 1 and getattr(it.comparators[0], "id", "") == name}
        uses = sum(isinstance(it, ast.Name) and it.id == name for it in nodes)
        if own and uses == empty.count(name) + len(own) and all(is_pure(it) for it in own):
            function.body = [Fold({}).visit(DropEmpty(own).visit(it)) for it in function.body]
