"""Puts values in the place of names, and simplifies the expressions that this makes constant."""

from __future__ import annotations

import ast

from .trees import is_pure, joined, names_in, negated

MIRRORED: dict[type[ast.cmpop], type[ast.cmpop]] = {ast.Lt: ast.Gt, ast.LtE: ast.GtE, ast.Gt: ast.Lt, ast.GtE: ast.LtE}


def is_number(node: ast.expr, number: int) -> bool:
    return isinstance(node, ast.Constant) and type(node.value) is int and node.value == number


def is_empty(node: ast.expr) -> bool:
    if isinstance(node, ast.Constant):
        return node.value == ""
    return isinstance(node, (ast.List, ast.Tuple)) and not node.elts


def is_text(node: ast.expr) -> bool:
    return isinstance(node, ast.JoinedStr) or isinstance(node, ast.Constant) and isinstance(node.value, str)


def only_argument(node: ast.AST | None, function: str) -> ast.expr | None:
    """The `x` of `function(x)`."""
    if isinstance(node, ast.Call) and getattr(node.func, "id", None) == function and not node.keywords:
        return node.args[0] if len(node.args) == 1 else None
    return None


def flattened(part: ast.expr) -> list[ast.expr]:
    """The parts of an f-string that stands in a field of another."""
    is_plain = isinstance(part, ast.FormattedValue) and part.conversion == -1 and not part.format_spec
    inner = getattr(part, "value", None)
    return inner.values if is_plain and isinstance(inner, ast.JoinedStr) else [part]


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
        return negated(node.operand) if isinstance(node.operand, (ast.Compare, ast.BoolOp)) else node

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
        if isinstance(node.op, ast.Add) and (is_empty(node.left) or is_empty(node.right)):
            other = node.right if is_empty(node.left) else node.left
            # Adding an empty list to a variable makes a copy.
            is_copy = isinstance(other, (ast.Name, ast.Subscript)) and ast.List in (type(node.left), type(node.right))
            return ast.Call(ast.Name("list", ast.Load()), [other], []) if is_copy else other
        if isinstance(node.op, ast.Add) and isinstance(node.left, ast.List) and isinstance(node.right, ast.List):
            return ast.List(node.left.elts + node.right.elts, ast.Load())
        return self.joined_texts(node) if isinstance(node.op, ast.Add) else node

    def joined_texts(self, node: ast.BinOp) -> ast.expr:
        """Simplifies `'a' + ('b' + c)`, `a + 'b' + 'c'` and `'a' + f'{b}'`."""
        left, right = node.left, node.right
        if is_text(left) and isinstance(right, ast.BinOp) and isinstance(right.op, ast.Add):
            return ast.BinOp(self.joined_texts(ast.BinOp(left, ast.Add(), right.left)), ast.Add(), right.right)
        if is_text(right) and isinstance(left, ast.BinOp) and isinstance(left.op, ast.Add) and is_text(left.right):
            return ast.BinOp(left.left, ast.Add(), self.joined_texts(ast.BinOp(left.right, ast.Add(), right)))
        if is_text(left) and is_text(right):
            parts = [part for it in (left, right) for part in getattr(it, "values", [it])]
            text = self.visit_JoinedStr(ast.JoinedStr(parts))
            return text.values[0] if len(text.values) == 1 and is_text(text.values[0]) else text
        return node

    def visit_AugAssign(self, node: ast.AugAssign) -> ast.stmt:
        self.generic_visit(node)
        if not isinstance(node.op, ast.Add):
            return node
        if isinstance(node.value, ast.UnaryOp) and isinstance(node.value.op, ast.USub):
            return ast.AugAssign(node.target, ast.Sub(), node.value.operand)
        items = node.value.elts if isinstance(node.value, ast.List) else []
        if len(items) == 1 and not isinstance(items[0], ast.Starred) and isinstance(node.target, ast.Name):
            append = ast.Attribute(ast.Name(node.target.id, ast.Load()), "append", ast.Load())
            return ast.Expr(ast.Call(append, items, []))
        return node

    def visit_Call(self, node: ast.Call) -> ast.expr:
        self.generic_visit(node)
        if isinstance(node.func, ast.Attribute) and node.func.attr == "insert" and node.args:
            if ast.unparse(node.args[0]) == f"len({ast.unparse(node.func.value)})":
                node.func.attr, node.args = "append", node.args[1:]
        name, inner = getattr(node.func, "id", ""), node.args[0] if len(node.args) == 1 else None
        if name == "enumerate" and len(node.args) == 2 and is_number(node.args[1], 0):
            node.args.pop()
        pairs = only_argument(getattr(node.func, "value", None), "dict")
        if pairs and getattr(node.func, "attr", "") == "items" and only_argument(pairs, "enumerate"):
            return ast.Call(ast.Name("list", ast.Load()), [pairs], [])
        copied = only_argument(inner, "list") or only_argument(inner, name)
        if name in ("list", "set", "dict", "sorted", "tuple") and copied and not (name == "sorted" and node.keywords):
            node.args = [copied]
        if (name == "sum" or getattr(node.func, "attr", "") == "join") and (items := only_argument(inner, "list")):
            node.args = [items]
        return inner if name == "list" and isinstance(inner, (ast.List, ast.ListComp)) else node

    def visit_Subscript(self, node: ast.Subscript) -> ast.expr:
        self.generic_visit(node)
        count = only_argument(only_argument(node.value, "list") or node.value, "range")
        if count and ast.unparse(node.slice) == "-1":
            return ast.BinOp(count, ast.Sub(), ast.Constant(1))
        return node.slice if count and is_number(node.slice, 0) else node

    def visit_JoinedStr(self, node: ast.JoinedStr) -> ast.JoinedStr:
        self.generic_visit(node)
        parts: list[ast.expr] = []
        for part in (inner for outer in node.values for inner in flattened(outer)):
            if isinstance(part, ast.FormattedValue) and part.conversion == -1 and not part.format_spec:
                is_plain = isinstance(part.value, ast.Constant) and isinstance(part.value.value, (str, int))
                part = ast.Constant(str(ast.literal_eval(part.value))) if is_plain else part
            if isinstance(part, ast.Constant) and parts and isinstance(parts[-1], ast.Constant):
                part = ast.Constant(ast.literal_eval(parts.pop()) + part.value)
            parts += [] if is_empty(part) else [part]
        return ast.JoinedStr(parts)

    def visit_Compare(self, node: ast.Compare) -> ast.expr:
        was_name = isinstance(node.left, ast.Name)
        self.generic_visit(node)
        if was_name and isinstance(node.left, ast.Constant) and len(node.ops) == 1 and type(node.ops[0]) in MIRRORED:
            return ast.Compare(node.comparators[0], [MIRRORED[type(node.ops[0])]()], [node.left])
        return node

    def visit_For(self, node: ast.For) -> ast.For:
        self.generic_visit(node)
        pairs = only_argument(node.iter, "list")
        if pairs and isinstance(only_argument(pairs, "enumerate"), ast.Call):
            node.iter = pairs
        return node

    def visit_comprehension(self, node: ast.comprehension) -> ast.comprehension:
        self.generic_visit(node)
        node.iter = only_argument(node.iter, "list") or node.iter
        node.ifs = [test for test in node.ifs if not (isinstance(test, ast.Constant) and test.value)]
        return node

    def visit_ListComp(self, node: ast.ListComp) -> ast.expr:
        self.generic_visit(node)
        loop, inner = node.generators[0], node.generators[0].iter
        if isinstance(inner, ast.ListComp) and len(inner.generators) == len(node.generators) == 1:
            first = inner.generators[0]
            hidden = names_in(first.target) - names_in(loop.target)
            is_filter = ast.unparse(inner.elt) == ast.unparse(loop.target)
            is_filter &= names_in(inner.elt) <= names_in(first.target)
            if is_filter and not hidden.intersection(names_in(node.elt).union(*map(names_in, loop.ifs))):
                tests = first.ifs + loop.ifs
                first.ifs = [joined(ast.And(), *tests)] if tests[1:] else tests
                node.generators[0] = loop = first
        is_copy = isinstance(node.elt, ast.Name) and isinstance(loop.target, ast.Name) and node.elt.id == loop.target.id
        if is_copy and len(node.generators) == 1 and not loop.ifs:
            return ast.Call(ast.Name("list", ast.Load()), [loop.iter], [])
        return node
