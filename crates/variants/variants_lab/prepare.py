"""Writes the code of one variant, as if someone had written just that one."""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Iterable, Iterator, Sized
from functools import cache

from .branches import has_short_loop, simplify_block
from .conditions import Conditions
from .detours import join_names, join_steps, remove_empty, remove_needless_variables, split_names, updates_in
from .fold import Fold
from .members import Members, Skip, digest
from .trees import are_same, changed_by, is_pure, names_in, negated, stored_by, walk_all
from .variables import all_blocks, captured, remove_alias, remove_dead_stores, remove_unread, remove_unread_targets

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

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


class CountTurns(ast.NodeTransformer):
    """Lets each `for` loop report its items to `_count_`."""

    def visit_For(self, node: ast.For) -> ast.For:
        self.generic_visit(node)
        node.iter = ast.Call(ast.Name("_count_", ast.Load()), [ast.Constant(node.lineno), node.iter], [])
        return node


def has_loop_without_second_turn(members: Members, code: str) -> bool:
    """Finds loops such as `for name in targets`, where `targets` never has two elements in this variant."""
    longest: dict[int, int] = {}

    def count(line: int, items: Iterable[object]) -> Iterator[object]:
        longest[line] = max(longest.get(line, 0), len(items) if isinstance(items, Sized) else 2)
        return iter(items)

    names: dict[str, Any] = {"_count_": count}
    exec(compile(ast.fix_missing_locations(CountTurns().visit(ast.parse(code))), "<loops>", "exec"), names)
    for call in reversed(members.repeated_calls()):
        names[members.name](**members.arguments(call))
    return 1 in longest.values()


def code_of(members: Members, setting: int) -> str:
    """Raises `Skip` if the variant would not read well."""
    values = {**members.fixed, **members.values_of(setting)}
    module = ast.parse(members.program)
    functions = {it: updates_in(it) for it in module.body if isinstance(it, ast.FunctionDef)}
    Fold({name: ast.Constant(value) for name, value in values.items()}).visit(module)
    for function, updates in functions.items():
        clean(function, updates)
        module.body[:0] = take_imports(function)
        unread = {it.arg for it in function.args.args}.difference(*map(names_in, function.body))
        if unread or has_short_loop(function):
            raise Skip("leftover")
    return ast.unparse(ast.fix_missing_locations(module))


@cache
def conditions_of(members: Members) -> Conditions:
    return Conditions(members)


def prepare(members: Members, setting: int) -> dict[str, Any]:
    """Returns a `Prepared` of `src/lib.rs`."""
    members.forget()
    code = code_of(members, setting)
    if not all(members.acts_often(setting, bit) for bit in members.rules_on(setting)):
        raise Skip("idle_rule")
    results = members.results_of(code, members.repeated_calls())
    if has_loop_without_second_turn(members, code) or conditions_of(members).has_decided_one(setting):
        raise Skip("leftover")
    return {"code": code, "digest": digest(results)}
