"""Writes the code of one variant, as if someone had written just that one."""

from __future__ import annotations

import ast
from collections import Counter

from .branches import simplify_block
from .detours import join_names, join_steps, remove_empty, remove_needless_variables, split_names, updates_in
from .fold import Fold
from .members import Members
from .trees import are_same, changed_by, is_pure, names_in, negated, stored_by, walk_all
from .variables import all_blocks, captured, remove_alias, remove_dead_stores, remove_unread, remove_unread_targets

# Each simplification may allow another. A few rounds are enough.
MAX_ROUNDS = 12


def merge_neighbours(block: list[ast.stmt]) -> None:
    """Joins two `if` statements in a row that have the same test, or opposite ones."""
    for at in range(len(block) - 1, 0, -1):
        first, second = block[at - 1], block[at]
        if not isinstance(first, ast.If) or not isinstance(second, ast.If) or not is_pure(first.test):
            continue
        is_opposite = are_same([ast.Expr(negated(first.test))], [ast.Expr(second.test)])
        if is_opposite or are_same([ast.Expr(first.test)], [ast.Expr(second.test)]):
            touched = {stored_by(it) or changed_by(it) for it in walk_all(first.body + first.orelse)}
            if not touched & names_in(first.test):
                first.body += second.orelse if is_opposite else second.body
                first.orelse += second.body if is_opposite else second.orelse
                del block[at]


def take_imports(function: ast.FunctionDef) -> list[ast.stmt]:
    """A model may import under a switch. A person would do so at the top."""
    imports: list[ast.stmt] = []
    for block in [*all_blocks(function.body)]:
        own = [it for it in block if isinstance(it, (ast.Import, ast.ImportFrom))]
        if len(own) < len(block):
            imports += own
            block[:] = [it for it in block if it not in own]
    return imports


def size_of(function: ast.FunctionDef) -> int:
    return sum(map(len, all_blocks(function.body)))


def clean(function: ast.FunctionDef, updates_with_switches: Counter[str]) -> None:
    simplify_block(function.body)
    split_names(function)
    for _ in range(MAX_ROUNDS):
        before = size_of(function)
        remove_empty(function)
        remove_unread(function)
        if not captured(function):
            remove_dead_stores(function.body, set(), set())
            remove_needless_variables(function, updates_with_switches)
            while remove_alias(function):
                pass
            join_steps(function)
        for block in all_blocks(function.body):
            merge_neighbours(block)
        simplify_block(function.body)
        remove_unread_targets(function)
        if size_of(function) == before:
            break
    join_names(function)


class SetSwitches(ast.NodeTransformer):
    """Sets the switches, and makes no change that could alter a result."""

    def __init__(self, values: dict[str, bool]) -> None:
        self.values = values

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return ast.Constant(self.values[node.id]) if node.id in self.values else node

    def visit_If(self, node: ast.If) -> ast.If | list[ast.stmt]:
        self.generic_visit(node)
        if not isinstance(node.test, ast.Constant):
            return node
        return (node.body if node.test.value else node.orelse) or [ast.Pass()]

    def visit_IfExp(self, node: ast.IfExp) -> ast.expr:
        self.generic_visit(node)
        if not isinstance(node.test, ast.Constant):
            return node
        return node.body if node.test.value else node.orelse


def prepare(members: Members, step: tuple[int, bool]) -> str:
    """The code of a setting. Unless it `is_cleaned`, only the dead code is deleted."""
    setting, is_cleaned = step
    values = {**members.fixed, **members.values_of(setting)}
    module = ast.parse(members.program)
    if not is_cleaned:
        SetSwitches(values).visit(module)
        return ast.unparse(module)
    functions = {it: updates_in(it) for it in module.body if isinstance(it, ast.FunctionDef)}
    Fold({name: ast.Constant(value) for name, value in values.items()}).visit(module)
    for function, updates in functions.items():
        clean(function, updates)
        module.body[:0] = take_imports(function)
    return ast.unparse(module)
