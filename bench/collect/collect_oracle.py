#!/usr/bin/env python3
"""The default rules for collecting (`--collect broad`) as an executable specification.

usage: bench/collect/collect_oracle.py [--imports MODULE,…] FOLDER…

It prints the same lines as `case2code collect --explain`, but uses CPython's parser and symbol tables. It extends
closure_oracle.py, which specifies `--collect closure`. Only the lists of modules come from the Rust code.
"""
import argparse
import ast
import collections
import functools
import json
import pathlib
import re
import symtable
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "common"))
import closure_oracle as closure
import replay

IMPORTS = (ast.Import, ast.ImportFrom)
NEED_THE_OBJECT = {"__class__", "dir", "eval", "exec", "locals", "super", "vars"}
MAX_LINES, MAX_NAMES = 400, 300  # of the search in a repository


def rust_list(name):
    source = (replay.ROOT / "crates/python/src/imports.rs").read_text()
    return set(re.findall(r'"(.*?)"', re.search(rf"const {name}.*?\];", source, re.S)[0]))


ALLOWED = rust_list("HARMLESS_NAMES") | closure.ALLOWED
PARTLY_ALLOWED = rust_list("PARTLY_ALLOWED_MODULES")
FILES = set()


def is_allowed_name(name):
    return bool(name) and (name in ALLOWED or is_allowed_name(name.rpartition(".")[0]))


def is_harmless(name):
    """Whether a function may import this itself. Only for the module's imports do screens find the clock and the like."""
    return is_allowed_name(name) and name.split(".")[0] not in ("datetime", "random", "uuid")


def is_allowed_import(node):
    """A module that is allowed in part may be imported. What the code uses of it is checked name by name."""
    is_allowed = lambda name: is_allowed_name(name) or name in PARTLY_ALLOWED
    if isinstance(node, ast.Import):
        return all(is_allowed(alias.name) for alias in node.names)
    return not node.level and node.names[0].name != "*" and any(map(is_allowed, full_names(node).values()))


def aliases(node):
    return {alias.asname or alias.name.split(".")[0]: alias for alias in node.names}


def full_names(node):
    """What each name means that an import binds."""
    if isinstance(node, ast.Import):
        return {name: alias.name if alias.asname else name for name, alias in aliases(node).items()}
    return {name: f"{node.module}.{alias.name}" for name, alias in aliases(node).items()}


closure.resolves = lambda node: is_allowed_import(node) if isinstance(node, IMPORTS) else bool(closure.bound_names(node))


@functools.cache
def reads(node):
    """The global names that a statement reads, including builtins."""
    names = closure.global_reads(symtable.symtable(ast.unparse(node), "s", "exec"))
    return names - (closure.bound_names(node) - closure.BUILTINS)


def binders(body):
    """For each name, the statements that bind it."""
    found = collections.defaultdict(list)
    for node in body:
        for name in closure.module_bindings(ast.Module([node], [])):
            found[name].append(node)
    return dict(found)


def words(node):
    """All names in a piece of code, except attributes."""
    for inner in ast.walk(node):
        values = [getattr(inner, field, None) for field in ("id", "arg", "name", "asname", "module", "rest")]
        values += getattr(inner, "names", []) + getattr(inner, "kwd_attrs", [])
        yield from (value.split(".")[0] for value in values if isinstance(value, str))


def called_methods(method, class_names):
    """The methods that a method calls on its object. None if it needs its object or class in another way."""
    decorators = [ast.unparse(it) for it in method.decorator_list]
    has_object = decorators != ["staticmethod"]
    if decorators not in ([], ["staticmethod"], ["classmethod"]) or method.name.startswith("__"):
        return None
    if len(method.args.args) <= has_object or method.args.posonlyargs:
        return None
    inside, self = list(ast.walk(method)), method.args.args[0].arg if has_object else None
    header = collections.Counter([*words(method.args), *words(method.returns or ast.Pass())])
    header -= collections.Counter(words(method.args.args[0]) if has_object else [])
    names = [*header.elements(), *(word for node in method.body for word in words(node))]
    called = [node.func.attr for node in inside if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute)
              and isinstance(node.func.value, ast.Name) and node.func.value.id == self
              and node.func.lineno == node.func.end_lineno]
    attributes = [node.attr for node in inside if isinstance(node, ast.Attribute)]
    if (names.count(self) > len(called) or set(names) & {method.name, *called, *NEED_THE_OBJECT}
            or set(header) & set(class_names) or len(class_names[method.name]) > 1
            or any(name.startswith("__") and not name.endswith("__") for name in names + attributes)
            or not any(isinstance(node, ast.Return) for node in inside)):
        return None
    return called


def changed_names(node):
    """The names whose values a module changes while it is imported."""
    match node:
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.ClassDef() | ast.Lambda():
            return
        case ast.If(test=ast.Compare(left=ast.Name(id="__name__"))):
            return
        case (ast.Expr(value=ast.Call(func=ast.Attribute(value=value)))
              | ast.Attribute(value=value, ctx=ast.Store() | ast.Del())
              | ast.Subscript(value=value, ctx=ast.Store() | ast.Del())):
            while isinstance(value, (ast.Attribute, ast.Subscript)):
                value = value.value
            yield getattr(value, "id", None)
    for child in ast.iter_child_nodes(node):
        yield from changed_names(child)


def hidden_by_star_imports(body):
    """The public names that are bound before a star import, and the builtins that it probably replaces."""
    stars = [(index, "." if node.level else node.module) for index, statement in enumerate(body) for node in ast.walk(statement)
             if isinstance(node, ast.ImportFrom) and node.names[0].name == "*" and (node.level or node.module[0] != "_")]
    if not stars:
        return set()
    last, modules = stars[-1][0], {module for _, module in stars}
    builtins = "abs all any divmod max min pow round sum" if modules & {".", "numpy", "pylab", "scipy"} else "pow" * ("math" in modules)
    public = lambda nodes: {name for name in binders([it for it in nodes if not isinstance(it, ast.Import)]) if name[0] != "_"}
    return {*builtins.split(), *public(body[:last])} - public(body[last:])


class Module:
    def __init__(self, path):
        self.path, self.tree = path, ast.parse(path.read_bytes())
        self.binders, self.changed = binders(self.tree.body), set(changed_names(self.tree))
        for name in hidden_by_star_imports(self.tree.body):
            self.binders.setdefault(name, []).append(ast.Pass())
        self.resolved = {name: node for name, (node, *others) in self.binders.items()
                         if not others and closure.resolves(node) and name in closure.bound_names(node)}
        self.methods = {}  # those that become functions, each with those that it calls
        for cls in (node for node in self.tree.body if isinstance(node, ast.ClassDef)):
            members = binders(cls.body)
            calls = {node.name: called_methods(node, members) for node in cls.body if isinstance(node, ast.FunctionDef)
                     and node.name not in self.binders and node.name not in closure.BUILTINS}
            while dependent := {name for name, called in calls.items() if called is None or set(called) - set(calls)}:
                calls = {name: called for name, called in calls.items() if name not in dependent}
            self.methods |= {members[name][0]: [members[it][0] for it in called] for name, called in calls.items()}

    def imported_names(self, node):
        """The full names of what a piece of code uses of allowed imports, such as `os.path.join`."""
        root, attributes = node, []
        while isinstance(root, ast.Attribute):
            root, attributes = root.value, [root.attr, *attributes]
        if isinstance(root, ast.Name) and isinstance(self.resolved.get(root.id), IMPORTS):
            return {".".join([full_names(self.resolved[root.id])[root.id], *attributes])}
        return set().union(*map(self.imported_names, ast.iter_child_nodes(node)))

    def decide(self, function):
        inside = list(ast.walk(function))
        returns = [node for node in inside if isinstance(node, ast.Return)]
        reasons = {
            "no_arguments": not function.args.args and (not function.args.vararg or bool(function.args.kwarg)),
            "no_return": not returns,
            "import_inside": not all(is_allowed_import(node) and all(map(is_harmless, full_names(node).values()))
                                     for node in inside if isinstance(node, IMPORTS)),
            "nested_def": {node.name for node in function.body if isinstance(node, ast.FunctionDef)}
                          & {getattr(node.value, "id", None) for node in returns},
        }
        program, missing = [function], set()
        for node in program:
            names = {name for name in reads(node) if name in self.binders or name not in closure.BUILTINS}
            names -= set() if function in self.methods else {function.name}
            missing |= {name for name in names if name not in self.resolved}
            missing |= {name for name in self.imported_names(node) if not is_allowed_name(name)}
            program += {*map(self.resolved.get, names), *self.methods.get(node, [])} - {None, *program}
        return {"path": str(self.path), "line": function.lineno, "name": function.name,
                "reasons": [reason for reason, applies in reasons.items() if applies],
                "free": sorted(reads(function) - closure.BUILTINS), "missing": sorted(missing),
                "closure": sorted({node.lineno for node in program[1:]}),
                **({"found_in_repository": True} if missing and is_found_in_repository(self, function) else {})}

    def source_of(self, node):
        """The module of the repository from which `node` imports."""
        if isinstance(node, ast.ImportFrom):
            folders = self.path.parents
            roots = folders[node.level - 1:node.level] if node.level else [it for it in folders if not load(it / "__init__.py")]
            for path in (root / (node.module or "").replace(".", "/") for root in roots):
                if module := load(path / "__init__.py") or node.module and load(path.with_name(path.name + ".py")):
                    return module


@functools.cache
def load(path):
    try:
        return Module(path) if path in FILES else None
    except (SyntaxError, ValueError, RecursionError) as error:
        print(f"{path}: {error}", file=sys.stderr)


def is_found_in_repository(own, function):
    """Whether every name that the function needs has one definition or one allowed import, in any file."""
    methods = [function]
    for method in methods:
        methods += set(own.methods.get(method, [])) - set(methods)
    needed = [(own, function.name), *((own, name) for name in set().union(*map(reads, methods)) - {function.name})]
    meanings, imports, lines = {method.name: own for method in methods}, set(), 0
    for module, name in needed:
        nodes, meaning, more = module.binders.get(name, []), module, []
        if (module, name) == needed[0]:
            continue
        if not nodes and name in closure.BUILTINS:
            meaning = "builtins"
        elif len(nodes) != 1 or name in module.changed or name not in closure.bound_names(node := nodes[0]):
            return False
        elif not isinstance(node, IMPORTS):
            lines += node.end_lineno + 1 - min(it.lineno for it in [node, *getattr(node, "decorator_list", [])])
            if lines > MAX_LINES or any(isinstance(it, IMPORTS) for it in ast.walk(node)):
                return False
            more = [(module, it) for it in reads(node)]
        elif is_allowed_import(node):
            meaning = getattr(node, "module", None), ast.unparse(aliases(node)[name])
        else:
            source, original = module.source_of(node), aliases(node)[name].name
            if not source or original in closure.BUILTINS:
                return False
            imports.add((module, source))
            meaning, more = module if original != name else None, [(source, original)]
        needed += [it for it in more if it not in needed]
        if meaning and meanings.setdefault(name, meaning) != meaning or len(needed) > MAX_NAMES:
            return False
    is_changed = any((module.source_of(node), aliases(node)[name].name) in needed for module in dict(needed)
                     for name in module.changed for node in module.binders.get(name, []) if isinstance(node, IMPORTS))
    return bool(imports) and not is_changed and not has_cycle(imports)


def has_cycle(edges):
    while ends := {edge for edge in edges if edge[1] not in dict(edges)}:
        edges = edges - ends
    return bool(edges)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--imports", default="")
    parser.add_argument("folders", nargs="+", type=pathlib.Path)
    arguments = parser.parse_args()
    ALLOWED.update(arguments.imports.split(","))
    paths = [path for folder in arguments.folders for path in sorted(folder.rglob("*.py"))]
    FILES.update(paths)
    for module in filter(None, map(load, paths)):
        functions = [node for node in module.tree.body if isinstance(node, ast.FunctionDef)]
        for function in sorted([*functions, *module.methods], key=lambda node: node.lineno):
            print(json.dumps(module.decide(function)))


if __name__ == "__main__":
    main()
