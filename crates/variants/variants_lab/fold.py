"""Puts values in the place of names, and simplifies the expressions that this makes constant."""

from __future__ import annotations

import ast

from .trees import is_pure, joined, negated

MIRRORED: dict[type[ast.cmpop], type[ast.cmpop]] = {ast.Lt: ast.Gt, ast.LtE: ast.GtE, ast.Gt: ast.Lt, ast.GtE: ast.LtE}


def is_number(node: ast.expr, number: int) -> bool:
    return isinstance(node, ast.Constant) and type(node.value) is int and node.value == number


class Fold(ast.NodeTransformer):
    def __init__(self, values: dict[str, ast.expr]) -> None:
        self.values = values

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return self.values.get(node.id, node) if isinstance(node.ctx, ast.Load) else node

    def visit_UnaryOp(self, node: ast.UnaryOp) -> ast.expr:
        self.generic_visit(node)
        if not isinstance(node.op, ast.Not):
            return node
        if isinstance(node.operand, ast.Constant):
            return ast.Constant(not node.operand.value)
        return negated(node.operand) if isinstance(node.operand, ast.Compare) else node

    def visit_BoolOp(self, node: ast.BoolOp) -> ast.expr:
        self.generic_visit(node)
        decides = isinstance(node.op, ast.Or)
        kept: list[ast.expr] = []
        for value in node.values:
            if not isinstance(value, ast.Constant) or not isinstance(value.value, bool):
                kept.append(value)
            elif value.value == decides:
                return value if all(map(is_pure, kept)) else joined(node.op, *kept, value)
        if len(kept) < 2:
            return kept[0] if kept else ast.Constant(not decides)
        return joined(node.op, *kept)

    def visit_IfExp(self, node: ast.IfExp) -> ast.expr:
        self.generic_visit(node)
        if isinstance(node.test, ast.Constant):
            return node.body if node.test.value else node.orelse
        return node.body if ast.dump(node.body) == ast.dump(node.orelse) and is_pure(node.test) else node

    def visit_BinOp(self, node: ast.BinOp) -> ast.expr:
        self.generic_visit(node)
        neutral = 1 if isinstance(node.op, (ast.Mult, ast.FloorDiv)) else 0
        if isinstance(node.op, (ast.Add, ast.Sub, ast.Mult, ast.FloorDiv)) and is_number(node.right, neutral):
            return node.left
        if isinstance(node.op, (ast.Add, ast.Mult)) and is_number(node.left, neutral):
            return node.right
        return node

    def visit_Compare(self, node: ast.Compare) -> ast.expr:
        was_name = isinstance(node.left, ast.Name)
        self.generic_visit(node)
        if was_name and isinstance(node.left, ast.Constant) and len(node.ops) == 1 and type(node.ops[0]) in MIRRORED:
            return ast.Compare(node.comparators[0], [MIRRORED[type(node.ops[0])]()], [node.left])
        return node

    def visit_comprehension(self, node: ast.comprehension) -> ast.comprehension:
        self.generic_visit(node)
        node.ifs = [test for test in node.ifs if not (isinstance(test, ast.Constant) and test.value)]
        return node

    def visit_ListComp(self, node: ast.ListComp) -> ast.expr:
        self.generic_visit(node)
        loop = node.generators[0]
        is_copy = isinstance(node.elt, ast.Name) and isinstance(loop.target, ast.Name) and node.elt.id == loop.target.id
        if is_copy and len(node.generators) == 1 and not loop.ifs:
            return ast.Call(ast.Name("list", ast.Load()), [loop.iter], [])
        return node
