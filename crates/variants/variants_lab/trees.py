"""Questions about syntax trees."""

from __future__ import annotations

import ast

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

JUMPS = (ast.Return, ast.Raise, ast.Break, ast.Continue)
SIMPLE_STATEMENTS = frozenset([ast.Assign, ast.AugAssign, ast.Expr, *JUMPS])
LOOPS = (ast.For, ast.While)
COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)
CHANGING_METHODS = frozenset(
    """add append appendleft clear difference_update discard extend extendleft insert intersection_update
    move_to_end pop popitem popleft remove reverse rotate setdefault sort subtract update""".split()
)
CHANGING_FUNCTIONS = frozenset("heapify heappop heappush heappushpop heapreplace insort next".split())


LEAVES = frozenset([ast.Name, ast.Constant, ast.Break, ast.Continue, ast.Pass])
# The fields that hold operators, say whether a name is read, or hold no node at all.
SKIPPED_FIELDS = frozenset("arg asname attr ctx level module name op ops type_comment".split())
# The lists in the most frequent nodes hold nothing but nodes.
ONLY_NODES = frozenset([ast.Assign, ast.BoolOp, ast.Call, ast.Compare, ast.For, ast.If, ast.List, ast.Tuple])
CHILD_FIELDS: dict[type, list[str]] = {}


def walk_all(roots: Sequence[ast.AST]) -> list[ast.AST]:
    """All nodes, without operators and contexts such as `Load`. It is several times as fast as `ast.walk`."""
    nodes = list(roots)
    for node in nodes:
        kind = type(node)
        if kind in LEAVES:
            continue
        if kind not in CHILD_FIELDS:
            CHILD_FIELDS[kind] = [it for it in node._fields if it not in SKIPPED_FIELDS]
        for field in CHILD_FIELDS[kind]:
            value = getattr(node, field, None)
            if type(value) is not list:
                if isinstance(value, ast.AST):
                    nodes.append(value)
            elif kind in ONLY_NODES:
                nodes += value
            else:
                nodes += [it for it in value if isinstance(it, ast.AST)]
    return nodes


def walk(root: ast.AST) -> list[ast.AST]:
    return walk_all([root])


def names_in(node: ast.AST) -> set[str]:
    return {it.id for it in walk(node) if type(it) is ast.Name}


def root_name(node: ast.AST) -> str | None:
    """The `a` of `a`, `a[0].b` and `a.get(c)`."""
    while isinstance(node, (ast.Attribute, ast.Subscript, ast.Call)):
        node = node.func if isinstance(node, ast.Call) else node.value
    return node.id if isinstance(node, ast.Name) else None


def changed_by(node: ast.AST) -> str | None:
    """The name whose value this one node changes in place."""
    if isinstance(node, (ast.Subscript, ast.Attribute)) and not isinstance(node.ctx, ast.Load):
        return root_name(node)
    if not isinstance(node, ast.Call):
        return None
    called = getattr(node.func, "attr", None) or getattr(node.func, "id", None)
    if called in CHANGING_FUNCTIONS and node.args:
        return root_name(node.args[0])
    return root_name(node.func) if called in CHANGING_METHODS and isinstance(node.func, ast.Attribute) else None


def stored_by(node: ast.AST) -> str | None:
    """The name that this one node binds."""
    return node.id if isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load) else None


def is_pure(node: ast.AST) -> bool:
    return not any(changed_by(it) or isinstance(it, ast.NamedExpr) for it in walk(node))


def are_same(first: list[ast.stmt], second: list[ast.stmt]) -> bool:
    if [*map(type, first)] != [*map(type, second)]:
        return False
    return all(ast.dump(one) == ast.dump(second[at]) for at, one in enumerate(first))


def assigned(statement: ast.stmt) -> tuple[str, ast.expr] | None:
    """The name and the value, if the statement assigns to one variable."""
    if isinstance(statement, ast.Assign) and len(statement.targets) == 1:
        target, value = statement.targets[0], statement.value
    elif isinstance(statement, ast.AnnAssign) and statement.value:
        target, value = statement.target, statement.value
    else:
        return None
    return (target.id, value) if isinstance(target, ast.Name) else None


def blocks_of(statement: ast.stmt) -> list[list[ast.stmt]]:
    """The lists of statements directly inside it."""
    if type(statement) in SIMPLE_STATEMENTS:
        return []
    if type(statement) is ast.If or type(statement) is ast.For:
        return [statement.body, statement.orelse]
    parts = [statement, *getattr(statement, "handlers", ()), *getattr(statement, "cases", ())]
    blocks = (getattr(part, field, None) for part in parts for field in ("body", "orelse", "finalbody"))
    return [block for block in blocks if isinstance(block, list)]


def leaves_loop(block: list[ast.stmt], jumps: tuple[type[ast.stmt], ...] = (ast.Break, ast.Continue)) -> bool:
    """Whether the block has one of these `jumps` that belongs to the loop around it."""
    for statement in block:
        inner = [statement.orelse] if isinstance(statement, LOOPS) else blocks_of(statement)
        if isinstance(statement, jumps) or any(leaves_loop(it, jumps) for it in inner):
            return True
    return False


OPPOSITES: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Eq: ast.NotEq,
    ast.In: ast.NotIn,
    ast.Is: ast.IsNot,
    ast.NotEq: ast.Eq,
    ast.NotIn: ast.In,
    ast.IsNot: ast.Is,
    ast.Lt: ast.GtE,
    ast.LtE: ast.Gt,
    ast.Gt: ast.LtE,
    ast.GtE: ast.Lt,
}


def negated(test: ast.expr) -> ast.expr:
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        return test.operand
    # Of two sets, neither need be the smaller one.
    if isinstance(test, ast.Compare) and len(test.ops) == 1 and "set" not in names_in(test):
        return ast.Compare(test.left, [OPPOSITES[type(test.ops[0])]()], test.comparators)
    if isinstance(test, ast.BoolOp) and any(isinstance(getattr(it, "op", None), ast.Not) for it in test.values):
        return joined(ast.And() if isinstance(test.op, ast.Or) else ast.Or(), *map(negated, test.values))
    return ast.UnaryOp(ast.Not(), test)


def joined(operator: ast.boolop, *tests: ast.expr) -> ast.expr:
    values: list[ast.expr] = []
    for test in tests:
        values += test.values if isinstance(test, ast.BoolOp) and type(test.op) is type(operator) else [test]
    return ast.BoolOp(operator, values)
