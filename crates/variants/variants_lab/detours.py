"""Removes the detours that are left where a rule was: values that are built in two steps, and collections that stay empty."""

from __future__ import annotations

import ast

from .fold import Fold
from .trees import assigned, is_pure, names_in, walk_all
from .variables import all_blocks

EMPTY_VALUES = ("[]", "{}", "set()", "()")
# A longer statement reads better in two steps.
MAX_JOINED_CHARS = 100


def runs_once(name: str, value: ast.expr) -> bool:
    """Whether `value` reads the name exactly once, and not in each turn of a comprehension."""
    uses = [it for it in ast.walk(value) if isinstance(it, ast.Name) and it.id == name]
    repeated: set[ast.AST] = set()
    for node in ast.walk(value):
        loops = getattr(node, "generators", None)
        if loops or isinstance(node, ast.Lambda):
            repeated |= set(ast.walk(node)) - set(ast.walk(loops[0].iter) if loops else ())
    return len(uses) == 1 and uses[0] not in repeated


def in_one_step(first: ast.stmt, second: ast.stmt) -> ast.stmt | None:
    """Turns `a = x` and then `a = f(a)` or `a += y` into one statement."""
    name, value = assigned(first) or ("", ast.Constant(None))
    if isinstance(second, ast.AugAssign) and isinstance(second.target, ast.Name):
        # `+=` on a list may change another variable too, and takes values that `+` refuses.
        is_number = isinstance(value, ast.BinOp) and isinstance(value.op, ast.Sub) or isinstance(second.op, ast.Sub)
        target, following = second.target.id, ast.BinOp(ast.Name(name, ast.Load()), second.op, second.value)
        store: tuple[str, ast.expr] | None = (target, following) if is_number else None
    else:
        store = assigned(second)
    if not store or store[0] != name or not is_pure(value) or not is_pure(store[1]) or not runs_once(name, store[1]):
        return None
    if len(ast.unparse(value) + ast.unparse(store[1])) + len(name) > MAX_JOINED_CHARS:
        return None
    return ast.Assign([ast.Name(name, ast.Store())], Fold({name: value}).visit(store[1]), lineno=0)


def join_steps(function: ast.FunctionDef) -> None:
    for block in all_blocks(function.body):
        for at in range(len(block) - 1, 0, -1):
            if statement := in_one_step(block[at - 1], block[at]):
                block[at - 1 : at + 1] = [statement]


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
    small = [(name, value) for name, value in stores if not names_in(value) - {"set"}]
    empty = [name for name, value in small if ast.unparse(value) in EMPTY_VALUES]
    tests = [it for it in nodes if isinstance(it, ast.Compare) and isinstance(it.ops[-1], (ast.In, ast.NotIn))]
    for name in set(empty) - {it.arg for it in function.args.args}:
        own = {it for it in tests if len(it.ops) == 1 and getattr(it.comparators[0], "id", "") == name}
        uses = sum(isinstance(it, ast.Name) and it.id == name for it in nodes)
        if own and uses == empty.count(name) + len(own) and all(is_pure(it) for it in own):
            function.body = [Fold({}).visit(DropEmpty(own).visit(it)) for it in function.body]
