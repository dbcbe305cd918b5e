"""Simplifies the branches and loops of a function whose switches are set."""

from __future__ import annotations

import ast

from .fold import is_number
from .trees import JUMPS, LOOPS, are_same, blocks_of, is_pure, joined, leaves_loop, negated


def simplify_block(block: list[ast.stmt], ends_loop: bool = False) -> None:
    """`ends_loop` says that the next turn of a loop follows the block."""
    result: list[ast.stmt] = []
    for statement in block:
        is_last = ends_loop and statement is block[-1]
        for inner in blocks_of(statement):
            is_loop_body = isinstance(statement, LOOPS) and inner is statement.body
            simplify_block(inner, is_loop_body or is_last and isinstance(statement, ast.If))
        result += simplified(statement)
        if result and isinstance(result[-1], JUMPS):
            break
    while ends_loop and result and isinstance(result[-1], ast.Continue):
        result.pop()
    block[:] = result


def simplified(statement: ast.stmt) -> list[ast.stmt]:
    if isinstance(statement, ast.If):
        return simplified_if(statement)
    if isinstance(statement, ast.For):
        return simplified_for(statement)
    if isinstance(statement, ast.While) and isinstance(statement.test, ast.Constant) and not statement.test.value:
        return statement.orelse
    if isinstance(statement, ast.AugAssign) and isinstance(statement.op, (ast.Add, ast.Sub)):
        return [] if is_number(statement.value, 0) else [statement]
    if isinstance(statement, ast.Assign) and type(statement.targets[0]) is type(statement.value):
        is_idle = ast.unparse(statement.targets[0]) == ast.unparse(statement.value) and not statement.targets[1:]
        return [] if is_idle else [statement]
    return [] if isinstance(statement, ast.Pass) else [statement]


def only_if(block: list[ast.stmt]) -> ast.If | None:
    return block[0] if len(block) == 1 and isinstance(block[0], ast.If) else None


def simplified_if(node: ast.If) -> list[ast.stmt]:
    if isinstance(node.test, ast.Constant):
        return node.body if node.test.value else node.orelse
    if are_same(node.body, node.orelse):
        return node.body if is_pure(node.test) else [ast.Expr(node.test), *node.body]
    if not node.body:
        return simplified_if(ast.If(negated(node.test), node.orelse, []))
    inner, following = only_if(node.body), only_if(node.orelse)
    if inner and are_same(inner.orelse, node.orelse):
        return [ast.If(joined(ast.And(), node.test, inner.test), inner.body, node.orelse)]
    if following and are_same(node.body, following.body):
        return [ast.If(joined(ast.Or(), node.test, following.test), node.body, following.orelse)]
    return [node]


def simplified_for(node: ast.For) -> list[ast.stmt]:
    if not node.body and not node.orelse and is_pure(node.iter):
        return []
    if isinstance(node.iter, (ast.List, ast.Tuple)) and not node.iter.elts:
        return node.orelse
    element = only_element(node.iter)
    if element and not leaves_loop(node.body):
        return [ast.Assign([node.target], element, lineno=0), *node.body, *node.orelse]
    return [node]


def only_element(items: ast.expr) -> ast.expr | None:
    if isinstance(items, (ast.List, ast.Tuple)) and len(items.elts) == 1:
        return None if isinstance(items.elts[0], ast.Starred) else items.elts[0]
    return ast.Constant(0) if isinstance(items, ast.Call) and ast.unparse(items) == "range(1)" else None
