"""Removes the variables that a variant does not need: unread ones, dead stores and aliases."""

from __future__ import annotations

import ast

from .branches import only_element
from .fold import Fold
from .trees import (
    JUMPS,
    LOOPS,
    assigned,
    blocks_of,
    changed_by,
    is_pure,
    names_in,
    root_name,
    stored_by,
    walk,
    walk_all,
)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

NEW_VALUES = (ast.List, ast.Dict, ast.Set, ast.Tuple, ast.Constant, ast.ListComp, ast.DictComp, ast.SetComp, ast.BinOp)
CONSTRUCTORS = frozenset("Counter defaultdict deque dict list set sorted".split())


def all_blocks(block: list[ast.stmt]) -> Iterator[list[ast.stmt]]:
    yield block
    for statement in block:
        for inner in blocks_of(statement):
            yield from all_blocks(inner)


def updated_by(statement: ast.stmt) -> str | None:
    """The variable, if the statement does nothing but set or change it."""
    if isinstance(statement, ast.Assign) and len(statement.targets) == 1:
        target: ast.AST = statement.targets[0]
    elif isinstance(statement, (ast.AugAssign, ast.AnnAssign)):
        target = statement.target
    elif isinstance(statement, ast.Expr) and changed_by(statement.value):
        target = statement.value
    else:
        return None
    name = changed_by(target) or root_name(target)
    others = (changed_by(it) for it in walk(statement))
    return name if all(other in (None, name) for other in others) else None


def remove_unread(function: ast.FunctionDef) -> None:
    """Removes the updates of variables that no result depends on."""
    blocks = [*all_blocks(function.body)]
    updates = {statement: name for block in blocks for statement in block if (name := updated_by(statement))}
    # A change through a name that may share its value with another counts as a use.
    shared = {it.arg for it in function.args.args}
    for block in blocks:
        for statement in block:
            name, value = assigned(statement) or ("", None)
            is_new = isinstance(value, NEW_VALUES) or getattr(getattr(value, "func", None), "id", "") in CONSTRUCTORS
            shared |= set() if is_new else {name}
            shared |= names_in(statement.target) if isinstance(statement, ast.For) else set()
    updates = {it: name for it, name in updates.items() if name not in shared or is_pure(it) and assigned(it)}
    needed: set[str] = set()
    pending: list[ast.AST] = [*function.body]
    while pending:
        node = pending.pop()
        if isinstance(node, ast.Name) and node.id not in needed:
            needed.add(node.id)
            pending += [part for it, name in updates.items() if name == node.id for part in ast.iter_child_nodes(it)]
        elif isinstance(node, ast.expr):
            pending += [it for it in walk(node) if type(it) is ast.Name and it.id not in needed]
        elif node not in updates:
            pending += ast.iter_child_nodes(node)
    for block in blocks:
        block[:] = [it for it in block if it not in updates or updates[it] in needed]


def remove_dead_stores(block: list[ast.stmt], live: set[str], jumps: set[str], is_final: bool = True) -> set[str]:
    """Returns the names that are read before they are set. `live` has those after the block, and `jumps` those after
    a `break` or `continue`. Unless it `is_final`, nothing is removed."""
    for statement in block[::-1]:
        store = assigned(statement)
        if store and store[0] not in live and is_pure(store[1]):
            if is_final:
                block.remove(statement)
        elif store:
            live = live - {store[0]} | names_in(store[1])
        elif isinstance(statement, ast.If):
            branches = [remove_dead_stores(it, live, jumps, is_final) for it in blocks_of(statement)]
            live = names_in(statement.test).union(*branches)
        elif isinstance(statement, LOOPS) and not statement.orelse:
            head = live | names_in(statement.test if isinstance(statement, ast.While) else statement.iter)
            while (more := head | remove_dead_stores(statement.body, head, head, False)) != head:
                head = more
            remove_dead_stores(statement.body, head, head, is_final)
            live = head
        elif isinstance(statement, (ast.Break, ast.Continue)):
            live = jumps
        elif isinstance(statement, ast.Return):
            live = names_in(statement)
        else:
            live = live | names_in(statement) | (jumps if blocks_of(statement) else set())
    return live


def captured(function: ast.FunctionDef) -> bool:
    """Whether code that runs later, such as an inner function, reads variables."""
    stores = filter(None, map(assigned, (it for block in all_blocks(function.body) for it in block)))
    has_inner = any(isinstance(it, ast.FunctionDef) for it in walk_all(function.body))
    return has_inner or any(isinstance(value, (ast.Lambda, ast.GeneratorExp)) for _, value in stores)


def split_parallel(statement: ast.stmt) -> list[ast.stmt]:
    """Turns `a, b = c, d` into two statements, if all four are different names."""
    if isinstance(statement, ast.Assign) and len(statement.targets) == 1:
        targets, values = statement.targets[0], statement.value
        if isinstance(targets, ast.Tuple) and isinstance(values, ast.Tuple) and len(targets.elts) == len(values.elts):
            parts = targets.elts + values.elts
            if all(isinstance(it, ast.Name) for it in parts) and len(names_in(statement)) == len(parts):
                return [ast.Assign([it], values.elts[at], lineno=0) for at, it in enumerate(targets.elts)]
    return [statement]


def remove_alias(function: ast.FunctionDef) -> bool:
    """Removes one variable that only stands for another one or for a constant. Returns whether there was one."""
    uses: dict[str, list[ast.Name]] = {}
    for node in walk_all(function.body):
        if isinstance(node, ast.Name):
            uses.setdefault(node.id, []).append(node)
    parameters = {it.arg for it in function.args.args}
    for block in all_blocks(function.body):
        for at, original in enumerate(block):
            parts = split_parallel(original)
            for part in parts:
                name, value = assigned(part) or ("", ast.Constant(None))
                rest = [it for it in parts if it is not part] + block[at + 1 :]
                if name and name not in parameters and replace(name, value, rest, uses, block[:at], parameters):
                    block[at:] = rest
                    return True
    return False


def reads_stale(block: list[ast.stmt], alias: str, source: str, is_stale: bool = False) -> tuple[bool, bool]:
    """Whether the block may read `alias` after `source` has got another value, and whether it has one at the end."""
    for statement in block:
        if isinstance(statement, ast.If) and is_pure(statement.test):
            branches = [reads_stale(it, alias, source, is_stale) for it in blocks_of(statement)]
            if is_stale and alias in names_in(statement.test) or any(reads for reads, _ in branches):
                return True, True
            is_stale = any(ends_stale for _, ends_stale in branches)
            continue
        stores = source in map(stored_by, walk(statement))
        # An assignment reads before it stores. Other statements, such as loops, may do so in any order.
        reads_first = isinstance(statement, (ast.Assign, ast.AugAssign))
        if alias in names_in(statement) and (is_stale or stores and not reads_first):
            return True, True
        if isinstance(statement, JUMPS):
            return False, False
        is_stale |= stores
    return False, is_stale


def replace(
    name: str,
    value: ast.expr,
    rest: list[ast.stmt],
    uses: dict[str, list[ast.Name]],
    before: list[ast.stmt],
    parameters: set[str],
) -> bool:
    """Tries to do without `name = value`, which stands between the statements `before` and `rest`."""
    is_result = bool(rest) and isinstance(rest[0], ast.Return) and getattr(rest[0].value, "id", "") == name
    is_only_looped = len(uses[name]) == 2 and bool(rest) and getattr(getattr(rest[0], "iter", None), "id", "") == name
    if is_result or is_only_looped and only_element(value):
        rest[0] = Fold({name: value}).visit(rest[0])
        return True
    if not isinstance(value, (ast.Name, ast.Constant)):
        return False
    users = [at for at, statement in enumerate(rest) if name in names_in(statement)]
    span = rest[: users[-1] + 1] if users else []
    inside = [it for it in walk_all(span) if isinstance(it, ast.Name)]
    # Earlier statements may have used the name for something else, if they begin by setting it.
    first = next((it for it in before if name in names_in(it)), None)
    store = assigned(first) if first else None
    is_reused = store is not None and store[0] == name and name not in names_in(store[1])
    reuses = sum(getattr(it, "id", "") == name for it in walk_all(before)) if is_reused else 0
    if sum(it.id == name for it in inside) + reuses != len(uses[name]) - 1:
        return False
    stored = {stored_by(it) for it in inside}
    if name not in stored and (not isinstance(value, ast.Name) or not reads_stale(span, name, value.id)[0]):
        rest[:] = [Fold({name: value}).visit(it) for it in rest]
        return True
    if not isinstance(value, ast.Name) or value.id in parameters or reuses:
        return False
    # The other variable ends here, so it can take the place of this one.
    earlier = sum(getattr(it, "id", "") == value.id for it in walk_all(before))
    if earlier != len(uses[value.id]) - 1 or not earlier:
        return False
    for use in uses[value.id]:
        use.id = name
    return True


def remove_unread_targets(function: ast.FunctionDef) -> None:
    """Turns `for index, item in enumerate(items)` into `for item in items` if nothing reads the index, and the like."""
    nodes = [*walk_all(function.body)]
    read = {it.id for it in nodes if isinstance(it, ast.Name) and isinstance(it.ctx, ast.Load)}
    read |= {root_name(it.target) or "" for it in nodes if isinstance(it, ast.AugAssign)}
    for loop in nodes:
        if not isinstance(loop, (ast.For, ast.comprehension)):
            continue
        for target in walk(loop.target):
            if isinstance(target, ast.Name) and target.id not in read:
                target.id = "_"
        if not isinstance(loop.target, ast.Tuple) or len(loop.target.elts) != 2 or not isinstance(loop.iter, ast.Call):
            continue
        (first, second), called = loop.target.elts, loop.iter.func
        if getattr(called, "id", "") == "enumerate" and getattr(first, "id", "") == "_" and loop.iter.args:
            loop.target, loop.iter = second, loop.iter.args[0]
        elif isinstance(called, ast.Attribute) and called.attr == "items" and getattr(first, "id", "") == "_":
            loop.target, called.attr = second, "values"
        elif isinstance(called, ast.Attribute) and called.attr == "items" and getattr(second, "id", "") == "_":
            loop.target, loop.iter = first, called.value
