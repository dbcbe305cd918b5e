"""Describes values without running code of the program, except for `repr()` and the like."""

from __future__ import annotations

import sys
from gc import get_referents
from sys import modules

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# Deepest nesting of a literal. CPython's parser accepts 200 brackets, and source around the literal needs some of them.
MAX_NESTING = 100
SCALARS = frozenset((int, bool, str, bytes, type(None), bytearray, range, type(...)))
# The packages whose classes are trusted to describe their values.
LIBRARIES = frozenset("builtins array collections datetime decimal fractions numpy pandas pathlib uuid".split())
IMMUTABLE, flags_of = 1 << 8, vars(type)["__flags__"].__get__


def is_literal(value: Any, parents: tuple[int, ...] = ()) -> bool:
    """Whether the repr() of a value is Python source that gives the same value. Accepts only builtin types, not their
    subclasses."""
    cls: type = type(value)
    if cls in SCALARS:
        return True
    if cls is float or cls is complex:
        return not value - value  # neither infinite nor NaN
    if cls not in (list, tuple, set, frozenset, dict) or id(value) in parents or len(parents) == MAX_NESTING:
        return False
    parents = (*parents, id(value))
    for item in [*value, *value.values()] if cls is dict else value:
        if type(item) not in SCALARS and not is_literal(item, parents):
            return False
    return True


def is_library_class(cls: type) -> bool:
    module = str(cls.__module__)
    # A class such as `datetime.IsoCalendarDate` has no name in its module. But no program can make an immutable class.
    if module == "datetime" and flags_of(cls) & IMMUTABLE:
        return True
    return module.partition(".")[0] in LIBRARIES and getattr(modules.get(module), cls.__name__, None) is cls


def is_genuine(value: Any, parents: tuple[int, ...] = ()) -> bool:
    """Whether no part of a value has a `__repr__` or `__eq__` that the program wrote."""
    cls: type = type(value)
    if cls in SCALARS or cls is float or id(value) in parents:
        return True
    for name in ("__repr__", "__eq__"):
        owner = next(base for base in cls.__mro__ if name in vars(base))
        # Each named tuple gets its own `__repr__` from `collections`.
        home = getattr(vars(owner)[name], "__globals__", {}).get("__name__")
        if not is_library_class(owner) and not (issubclass(cls, tuple) and home == "collections"):
            return False
    items: Any = ()
    if issubclass(cls, dict):
        items = [*dict.keys(value), *dict.values(value)]
    for container in (list, tuple, set, frozenset, getattr(modules.get("collections"), "deque", list)):
        if issubclass(cls, container):
            items = container.__iter__(value)
    parents = (*parents, id(value))
    return len(parents) <= MAX_NESTING and all(is_genuine(item, parents) for item in items)


def holds_array(value: object) -> bool:
    """Whether a part of a value belongs to numpy or pandas. Whether they are loaded must not change other values."""
    pending, seen = [value] if "numpy" in modules else [], set()
    while pending:
        part = pending.pop()
        cls = type(part)
        if cls in SCALARS or cls is float or cls is type(sys) or id(part) in seen:
            continue
        if str(cls.__module__).partition(".")[0] in ("numpy", "pandas") and not issubclass(cls, type):
            return True
        seen.add(id(part))
        if not callable(part):  # classes and functions refer to whole modules
            pending += get_referents(part)
    return False


def canonical(value: Any) -> str:
    """Works like repr() but sorts the contents of sets and dicts, so that equal values have equal texts."""
    cls: type = type(value)
    if cls is list:
        return "[" + ", ".join([canonical(item) for item in value]) + "]"
    if cls is tuple:
        return "(" + ", ".join([canonical(item) for item in value]) + ",)"
    if cls is set or cls is frozenset:
        return cls.__name__ + "{" + ", ".join(sorted([canonical(item) for item in value])) + "}"
    if cls is dict or cls.__name__ == "defaultdict" and is_library_class(cls):
        pairs = [canonical(key) + ": " + canonical(item) for key, item in value.items()]
        return "{" + ", ".join(sorted(pairs)) + "}"
    if cls.__name__ == "OrderedDict" and is_library_class(cls):
        return "OrderedDict" + canonical([*value.items()])
    text = source_of(value) if holds_array(value) else repr(value)
    if cls is not str and "defaultdict(<function" in text:  # the factory's address differs between calls
        first, *others = text.split("defaultdict(<function")
        return "defaultdict({".join([first, *[other.partition("{")[2] for other in others]])
    return text


def canonical_text(value: Any) -> str:
    try:
        return canonical(value)
    except RecursionError:  # the value contains itself
        return repr(value)


def source_of(value: Any, is_checked: bool = False) -> str:
    """Works like repr(), but writes values of numpy and pandas as code that gives an equal value. Their own repr() rounds
    numbers and leaves out the middle of long values. If there is no such code, the text contains `<inexact …>`, and no
    sample shows it. `is_checked` tries the code, which takes time."""
    try:
        text = rebuilding_source(value, is_checked)
        if is_checked and type(value) in (list, tuple, dict) and ("np.array(" in text or "pd." in text):
            value_of(text)  # the items beside an array must be code as well
        return text
    except MemoryError:
        raise
    except Exception:  # the value contains itself, or is of a rare kind
        return "<inexact %r>" % (value,)


def rebuilding_source(value: Any, is_checked: bool = False) -> str:
    cls: type = type(value)
    if cls is list or cls is tuple:
        items = ", ".join([rebuilding_source(item, is_checked) for item in value])
        return "[" + items + "]" if cls is list else "(" + items + (",)" if len(value) == 1 else ")")
    if cls is dict:
        return (
            "{"
            + ", ".join([": ".join([rebuilding_source(it, is_checked) for it in pair]) for pair in value.items()])
            + "}"
        )
    if cls is float and value - value != 0:
        return {"nan": "np.nan", "inf": "np.inf"}.get(repr(value), "-np.inf")
    if cls is float or cls in SCALARS:
        return repr(value)
    package = str(cls.__module__).partition(".")[0]
    if package not in ("numpy", "pandas") or isinstance(value, type):
        text = repr(value)
        # An object such as a named tuple may contain arrays and tables.
        return "<inexact %s>" % text if "array([" in text or "\n" in text else text
    text = numpy_source(value) if package == "numpy" else pandas_source(value)
    return text if "\n" not in text and (not is_checked or rebuilds(text, value)) else "<inexact %s>" % text


def numpy_source(value: Any) -> str:
    name, source = type(value).__name__, rebuilding_source
    if name == "ndarray":
        is_default = value.dtype in (int, float, bool, complex)
        if value.dtype.kind == "U":
            is_default = value.dtype.itemsize == 4 * max([1, *map(len, value.ravel().tolist())])
        dtype = "" if is_default and value.size else ", dtype=%r" % str(value.dtype)
        if value.ndim > 1 and not value.size:
            return "np.empty(%r%s)" % (value.shape, dtype)
        return "np.array(" + source((value.astype(str) if value.dtype.kind == "M" else value).tolist()) + dtype + ")"
    if isinstance(value, sys.modules["numpy"].generic) and value.dtype.kind in "biufc":
        return "np.%s(%s)" % (name, source(value.item()))
    return "np." + repr(value).removeprefix("np.")


def dtype_source(column: Any) -> str:
    """The name `category` stands only for the values that occur, without an order."""
    dtype = column.dtype
    if str(dtype) != "category" or not dtype.ordered and dtype.categories.tolist() == sorted({*column.dropna()}):
        return repr(str(dtype))
    return "pd.CategoricalDtype(%s, ordered=%r)" % (rebuilding_source(dtype.categories.tolist()), dtype.ordered)


def pandas_source(value: Any) -> str:
    name, source = type(value).__name__, rebuilding_source
    if name in ("Timestamp", "Timedelta"):
        return "pd.%s(%r)" % (name, str(value))
    if name == "MultiIndex":
        return "pd.MultiIndex.from_tuples(%s, names=%s)" % (source(value.tolist()), source([*value.names]))
    if name not in ("Series", "DataFrame") and not name.endswith("Index") or name == "RangeIndex":
        return "pd." + repr(value).strip("<>")  # such as `<NA>`

    # pandas finds these types by itself.
    def is_default(dtype: object) -> bool:
        return len(value) > 0 and str(dtype) in ("int64", "float64", "bool", "str")

    options = ""
    if name in ("Series", "DataFrame"):
        rows = value.index.tolist()
        if value.index.names != [None]:
            options = ", index=" + source(value.index)
        elif rows != [*range(len(rows))] or rows and value.empty:
            options = ", index=" + source(rows)
    if name == "DataFrame":
        types = {column: str(dtype) for column, dtype in value.dtypes.items() if not is_default(dtype)}
        columns = value.to_dict("list")
        # `to_dict` turns `pd.NA` into `None`.
        columns.update({column: value[column].tolist() for column, dtype in types.items() if dtype == "object"})
        text = "pd.DataFrame(" + source(columns) + options + ")"
        pairs = [source(column) + ": " + dtype_source(value[column]) for column in types]
        text += ".astype({%s})" % ", ".join(pairs) if types else ""
        return text + ("" if value.columns.name is None else ".rename_axis(columns=%s)" % source(value.columns.name))
    options += "" if is_default(value.dtype) else ", dtype=" + dtype_source(value)
    options += "" if value.name is None else ", name=" + source(value.name)
    return "pd.%s(%s%s)" % (name if name == "Series" else "Index", source(value.tolist()), options)


def value_of(text: str) -> Any:
    return eval(text, {"np": modules["numpy"], "pd": modules.get("pandas"), "datetime": modules.get("datetime")})


def axis_names(value: object) -> list[object]:
    return [axis.names for axis in getattr(value, "axes", ())]


def rebuilds(text: str, value: Any) -> bool:
    """Whether the code gives this value of numpy or pandas again."""
    try:
        again = value_of(text)
        if hasattr(value, "equals"):
            return type(value) is type(again) and value.equals(again) and axis_names(value) == axis_names(again)
        if hasattr(value, "tolist"):
            return (value.dtype, value.shape, repr(value.tolist())) == (again.dtype, again.shape, repr(again.tolist()))
        return again is value or repr(again) == repr(value) and bool(again == value)
    except Exception:
        return False


def hide_addresses(text: str) -> str:
    """Replaces memory addresses in a repr(), because they differ between sandboxes."""
    hidden, *parts = str.split(text, " at 0x")  # the text may belong to a subclass of `str` with other methods
    for part in parts:
        rest = part.lstrip("0123456789abcdef")
        hidden += " at 0x" + ("..." if len(rest) < len(part) else "") + rest
    return hidden


def describe(value: Any, is_checked: bool = False) -> tuple[str, bool]:
    """The repr() of a value, and whether that is Python source that gives the same value."""
    if type(value) in SCALARS or is_literal(value):
        return repr(value), True
    return hide_addresses(source_of(value, is_checked) if holds_array(value) else repr(value)), False


def class_name_of(value: object) -> str:
    return type.__repr__(type(value))[8:-2]


def comparable(value: object) -> str:
    """A text that is equal for equal values."""
    if type(value) in SCALARS or not holds_array(value):
        text = repr(value)
        if "{" not in text and " at 0x" not in text:
            return text
    return hide_addresses(canonical_text(value))
