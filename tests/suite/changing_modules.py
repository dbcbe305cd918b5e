"""Generates projects that may change a table on import, and compares what the collector copies with what Python does.

usage: changing_modules.py CASE2CODE FOLDER COUNT SEED

A project's `subject` shows the whole table. Its other code reaches the table through a random chain of second names,
containers, functions, classes and files. At the end of the chain, it either changes the table or only reads it.
"""

import importlib
import itertools
import json
import random
import subprocess
import sys
import textwrap
from pathlib import Path

# Each table, with the expressions that give a list in it. `$` is the table.
TABLES = {
    "[3, 1, 2]": ["$"],
    "[n * n for n in range(3)]": ["$"],
    "list(range(1, 4))": ["$"],
    "[[3, 1], [2, 5]]": ["$[0]", "list($)[1]", "$[:][0]", "max($)", "next(iter($))", "sorted($)[0]", "($ + [])[0]"],
    "{'a': [3, 1]}": ["$['a']", "$.get('a')", "dict($)['a']"],
    "dict(a=[3, 1])": ["[*$.values()][0]", "list($.items())[0][1]", "{**$}['a']"],
    "([3, 1], 2)": ["$[0]", "list(zip($, $))[0][0]", "list(enumerate($))[0][1]"],
    "build()": ["$"],
    "Box([3, 1])": ["$.items", "vars($)['items']", "getattr($, 'items')"],
}
HEAD = """import heapq
from dataclasses import dataclass


def build():
    made = [3]
    made.append(1)
    return made


@dataclass
class Box:
    items: list
"""

# `$` is a list. `@` is a new name.
CHANGES = [
    "$.append(7)",
    "$[0] = 7",
    "$[0] += 7",
    "del $[0]",
    "@ = $.pop()",
    "$[:] = []",
    "@ = $\n@ += [7]",
    "@ = $\n@ *= 2",
    "heapq.heappush($, 7)",
    "list.append($, 7)",
    "@ = $.append\n@(7)",
    "list(map($.append, [7]))",
    "[$.insert(0, @) for @ in (7, 8)]",
    "__import__('operator').setitem($, 0, 7)",
    "print($.extend([7]))",
]
READS = [
    "print($)",
    "@ = len($) + sum($)",
    "@ = sorted($)\n@.append(7)",
    "@ = list($)\n@[0] = 7",
    "@ = [n + 1 for n in $]\n@.pop()",
    "for @ in $:\n    print(@ * 2, 7 in $)",
    "@ = $ + [7]\n@.clear()",
]

# A link passes the list `$` on. `BODY(x)` is the rest of the chain, for which the list is `x`.
LINKS = [
    "@ = $\nBODY(@)",
    "@ = [$]\nBODY(@[0])",
    "@ = {'k': ($, 1)}\nBODY(@['k'][0])",
    "@ = []\n@.append($)\nBODY(@[-1])",
    "@ = []\n@b = @\n@b.append($)\nBODY(@[0])",
    "@ = {}\n@.update(k=$)\nBODY(@['k'])",
    "@, @b = $, 1\nBODY(@)",
    "@, *@b = [$, 1]\nBODY(@)",
    "@ = None or $\nBODY(@)",
    "if (@ := $):\n    BODY(@)",
    "for @ in [$]:\n    BODY(@)",
    "for @b, @ in enumerate([$]):\n    BODY(@)",
    "try:\n    BODY($)\nexcept KeyError:\n    pass",
    "match [$]:\n    case [@]:\n        BODY(@)",
    "if __name__ == '__main__':\n    pass\nelse:\n    BODY($)",
    "def @():\n    BODY($)\n@()",
    "def @(@p):\n    BODY(@p)\n@($)",
    "def @(@p):\n    @q = @p\n    @p = []\n    @p = @q\n    BODY(@p)\n@($)",
    "def @(@p):\n    BODY(@p)\nlist(filter(@, [$]))",
    "try:\n    raise ValueError($)\nexcept ValueError as @:\n    BODY(@.args[0])",
    "def @(@q=0, @p=None):\n    BODY(@p)\n@(@p=$)",
    "def @(*@p):\n    BODY(@p[0])\n@(*[$])",
    "def @(**@p):\n    BODY(@p['k'])\n@(k=$)",
    "def @(@p=$):\n    BODY(@p)\n@()",
    "def @():\n    return $\nBODY(@())",
    "def @():\n    yield $\nBODY(next(@()))",
    "@ = lambda: $\nBODY(@())",
    "def @(@p):\n    BODY(@p)\nlist(map(@, [$]))",
    "def @(@p):\n    BODY(@p)\n    return 0\nsorted([$], key=@)",
    "def @(@p):\n    BODY(@p)\n@t = {'k': @}\n@t['k']($)",
    "def @(@f):\n    BODY($)\n    return @f\n@@\ndef @g():\n    pass",
    "def @(@f):\n    @f()\n@@\ndef @g():\n    BODY($)",
    "def @(@p):\n    def @i():\n        BODY(@p)\n    return @i\n@($)()",
    "class @:\n    def __init__(self, @p):\n        BODY(@p)\n@($)",
    "class @:\n    def __init__(self, @p):\n        self.k = @p\n    def @m(self):\n        BODY(self.k)\n@($).@m()",
    "class @:\n    @s = $\nBODY(@.@s)",
    "class @:\n    @s = $\n    @@classmethod\n    def @m(cls):\n        BODY(cls.@s)\n@.@m()",
    "class @:\n    @@property\n    def @m(self):\n        return $\nBODY(@().@m)",
    "class @:\n    def __init_subclass__(cls):\n        BODY($)\nclass @c(@):\n    pass",
    "class @:\n    def __add__(self, @p):\n        BODY(@p)\n@() + $",
    "class @:\n    def __setitem__(self, @k, @p):\n        BODY(@p)\n@o = @()\n@o[0] = $",
    "@ = Box($)\nBODY(@.items)",
]

SUBJECT = "def subject(n):\n    shown = repr(TABLE)\n    size = len(shown)\n    return shown[: size - n]\n"
CHAIN_HEAD = "import heapq\nfrom types import SimpleNamespace\nBox = lambda items: SimpleNamespace(items=items)\n"


def chain(rng, value, last, links, numbers):
    name = f"v{next(numbers)}"
    template = rng.choice(LINKS) if links else last
    # `@@` is a decorator: the new name, or the builtin that follows.
    template = template.replace("@@\n", f"\0{name}\n").replace("@@", "\0").replace("@", name).replace("\0", "@")

    lines = []
    for line in template.replace("$", value).splitlines():
        margin, marker, rest = line.partition("BODY(")
        lines.append(textwrap.indent(chain(rng, rest[:-1], last, links - 1, numbers), margin) if marker else line)
    return "\n".join(lines)


def project(rng, changes):
    """Returns the files of a project. `subject` is in main.py."""
    table = rng.choice(list(TABLES))
    definition = f"{HEAD}\nTABLE = {table}\n"

    def code(name):
        value = rng.choice(TABLES[table]).replace("$", name)
        return chain(rng, value, rng.choice(CHANGES if changes else READS), rng.randrange(4), itertools.count()) + "\n"

    layouts = [
        lambda: {"main": definition + code("TABLE") + SUBJECT},
        lambda: {"main": definition + SUBJECT + code("TABLE")},
        lambda: {"main": definition + SUBJECT + code("globals()['TABLE']")},
        lambda: {"main": "from tables import TABLE\n" + SUBJECT, "tables": definition + code("TABLE")},
        lambda: {"main": CHAIN_HEAD + "from tables import TABLE\n" + code("TABLE") + SUBJECT, "tables": definition},
        lambda: {
            "main": "import plugin\nfrom tables import TABLE\n" + SUBJECT,
            "plugin": CHAIN_HEAD + "import tables\n" + code("tables.TABLE"),
            "tables": definition,
        },
        lambda: {
            "main": definition + SUBJECT + "import plugin\n",
            "plugin": CHAIN_HEAD + "from main import TABLE as T\n" + code("T"),
        },
        lambda: {
            "main": "from tables import TABLE, prepare\nprepare()\n" + SUBJECT,
            "tables": definition + "def prepare():\n" + textwrap.indent(code("TABLE"), "    "),
        },
    ]
    return rng.choice(layouts[:2] * 3 + layouts)()


def real_result(folder):
    """Returns None if the project does not run."""
    sys.path.insert(0, str(folder))
    try:
        return importlib.import_module("main").subject(0)
    except Exception:
        return None
    finally:
        sys.path.pop(0)
        for name in ("main", "tables", "plugin"):
            sys.modules.pop(name, None)


def main(case2code, folder, count, seed):
    sys.dont_write_bytecode = True
    sys.stdout = open(folder / "printed", "w")
    rng = random.Random(seed)
    projects = [project(rng, changes=number % 2 == 0) for number in range(count)]
    for number, files in enumerate(projects):
        (folder / "corpus" / str(number)).mkdir(parents=True)
        for name, text in files.items():
            (folder / "corpus" / str(number) / f"{name}.py").write_text(text)

    command = [case2code, "collect", folder / "corpus", "--without-screens", "duplicate,context_too_long"]
    records = map(json.loads, subprocess.run(command, capture_output=True, check=True).stdout.splitlines())
    copies = {int(it["id"].split("/")[-2]): it["context"] + it["code"] for it in records if it["name"] == "subject"}
    results = [real_result(folder / "corpus" / str(number)) for number in range(count)]

    wrong = []
    for number, program in copies.items():
        names = {}
        exec(program, names)
        if results[number] not in (None, names["subject"](0)):
            wrong.append("".join(f"# {name}\n{text.replace(HEAD, '')}" for name, text in projects[number].items()))

    running = sum(result is not None for result in results)
    harmless = sum(number % 2 for number in copies)
    print(f"{running} of {count} run, {harmless} of {count // 2} harmless ones are copied", file=sys.stderr)
    assert not wrong, f"{len(wrong)} copies are wrong:\n" + "\n".join(sorted(wrong, key=len)[:8])
    assert running > 0.8 * count and harmless > 0.2 * count


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4]))
