"""Writes random classes, and compares their methods with the functions that were made from them.

usage: methods.py write SEED COUNT | methods.py compare MODULE FUNCTIONS
"""

import copy
import json
import random
import sys
from pathlib import Path

# Many of these names are also those of parameters, variables, builtins or globals.
ATTRIBUTES = ["size", "_rate", "__base", "n", "max", "_in", "STEP"]
METHODS = ["total", "_scale", "__gap", "abs", "helper", "extra"]
MODULE = """
import math
STEP = 7
def helper(n: "Unknown"):
    return n % 5
import math
"""
FIXED = """
class Base{number}:
    LIMIT = 9
    TOP = (LIMIT
           + 4)
    def hook(self, n, k=LIMIT):
        return n - k
    def inherited(self, n):
        return self.hook(n) * 2 + self.LIMIT

class Thing{number}(Base{number}):
    LIMIT = {limit}
    count = 3
    GROWN = [1]
    GROWN.append(2)
    def __init__(self, values, items, count):
        self.bonus = {limit}
        self.table = {{0: 4, 1: 8, 2: 5}}
        self.items = items
        self.length = len(items) + 1
        self.count = count
        {attributes} = values
    def hook(self, n, k=LIMIT):
        return n + k * self.size
    @property
    def rate(self):
        return self._rate
    def get_n(self):
        return self.n
    def add(self, numbers):
        return sum(numbers) + self.size
"""
CHANGES = [
    "self.size += 1",
    "self.items.append(1)",
    "own = self.items; own[0] = 99",
    "for own in [0]: del self.items[own]",
]


def expression(rng, leaves, calls, depth=2):
    if depth == 0:
        return rng.choice(leaves)
    forms = ["({} + {})", "({} - {})", "max({}, {})", "abs({}) * {}", "helper({}) + {}", "({} if {} > 3 else STEP)"]
    forms += ["(lambda size: size + {})({})", "math.gcd({},\n    {})", "sum([{} + rate for rate in (1, {})])"]
    form = rng.choice(calls if calls and rng.random() < 0.4 else forms)
    return form.format(*(expression(rng, leaves, calls, depth - 1) for _ in range(2)))


def method(rng, owner, name, earlier):
    kind = rng.choice(["method"] * 3 + ["property", "staticmethod", "classmethod"])
    me = {"staticmethod": owner, "classmethod": "cls"}.get(kind, rng.choice(["self", "this"]))
    has_object = kind in ("method", "property")
    leaves = ["2", f"{me}.LIMIT", f"{owner}.TOP"] + ["n"] * 3 * (kind != "property")
    calls, lines = [], []
    for other, other_kind in earlier.items():
        if other_kind == "property" and has_object:
            leaves.append(f"{me}.{other}")
        elif has_object or other_kind in ("staticmethod", "classmethod"):
            calls += [f"{me}.{other}({{}})", f"{me}.{other}(n={{}}, k={{}})"]
    if has_object:
        leaves.append(f"sum({me}.GROWN)")
        members = [*rng.sample(ATTRIBUTES, 3), "rate", "get_n()", "count", "items[-1]", "__class__.LIMIT"]
        members += ["bonus", "length"]
        leaves += [f"{me}.{member}" for member in members] + [f"len(f'{{{me}.size}}')"]
        calls += [f"{me}.inherited({{}})", f"{me}.table[({{}}) % 3]", f"{me}.add(i * {{}} for i in {me}.items)"]
        if rng.random() < 0.4:
            lines += [f"size = {me}.size"] + ["size += 1"] * rng.randint(0, 1)
            leaves += ["size", f"{me}.size"]
        if rng.random() < 0.1:
            lines.append(rng.choice(CHANGES).replace("self", me))
    lines.append(f"total = {expression(rng, leaves, calls)} + len('''a\n        b''')")
    lines.append(f"return total - {expression(rng, leaves, calls)}")
    parameters = [me] * (kind != "staticmethod") + [rng.choice(["n", "n: int"]), "*", "k=LIMIT"] * (kind != "property")
    earlier[name] = kind
    decorator = f"    @{kind}\n" * (kind != "method")
    return f"{decorator}    def {name}({', '.join(parameters)}):\n" + "".join(f"        {line}\n" for line in lines)


def write(seed, count):
    rng = random.Random(int(seed))
    print(MODULE)
    for number in range(int(count)):
        attributes = ", ".join(f"self.{name}" for name in ATTRIBUTES)
        print(FIXED.format(number=number, limit=rng.randint(1, 20), attributes=attributes))
        earlier = {}
        for name in rng.sample(METHODS, 4):
            print(method(rng, f"Thing{number}", name, earlier))


def compare(module, functions):
    rng, classes, compared = random.Random(0), {}, 0
    exec(Path(module).read_text(), classes)
    for function in map(json.loads, Path(functions).read_text().splitlines()):
        owner, _, name = function.get("extraction", {}).get("method", "").partition(".")
        if name not in METHODS:
            continue
        program, names = function["context"] + function["code"], {}
        assert "self" not in program and "class " not in program, program
        exec(program, names)
        for _ in range(5):
            numbers = [rng.randint(-9, 30) for _ in ATTRIBUTES]
            thing = classes[owner](numbers, numbers[:3], numbers[0])
            state = copy.deepcopy(vars(thing))
            values = {key.removeprefix(f"_{owner}").strip("_"): value for key, value in state.items()}
            values["GROWN"] = thing.GROWN
            attributes = function["extraction"].get("attributes", [])
            assert not {"bonus", "length"} & set(attributes), program
            given = {parameter: values[parameter.removeprefix(f"{owner.lower()}_")] for parameter in attributes}
            expected = getattr(thing, f"_{owner}{name}" if name.startswith("__") else name)
            if callable(expected):
                given["n"] = rng.randint(-9, 30)
                expected = expected(given["n"])
            assert vars(thing) == state, f"{owner}.{name} changes its object"
            assert names[function["name"]](**given) == expected, (owner, program, given)
        compared += 1
    print(compared)


{"write": write, "compare": compare}[sys.argv[1]](*sys.argv[2:])
