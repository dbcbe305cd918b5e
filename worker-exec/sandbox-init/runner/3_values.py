# Describes values without running code of the program, except for `repr()` and the like.

# Deepest nesting of a literal. CPython's parser accepts 200 brackets, and source around the literal needs some of them.
MAX_NESTING = 100
SCALARS = frozenset((int, bool, str, bytes, type(None), bytearray, range, type(...)))


def is_literal(value, parents=()):
    """Whether the repr() of a value is Python source that gives the same value. Accepts only builtin types, not their
    subclasses."""
    cls = type(value)
    if cls in SCALARS:
        return True
    if cls is float or cls is complex:
        return value - value == 0  # neither infinite nor NaN
    if cls not in (list, tuple, set, frozenset, dict) or id(value) in parents or len(parents) == MAX_NESTING:
        return False
    parents = (*parents, id(value))
    for item in [*value, *value.values()] if cls is dict else value:
        if type(item) not in SCALARS and not is_literal(item, parents):
            return False
    return True


def canonical(value):
    """Works like repr() but sorts the contents of sets and dicts, so that equal values have equal texts."""
    cls = type(value)
    if cls is list:
        return "[" + ", ".join([canonical(item) for item in value]) + "]"
    if cls is tuple:
        return "(" + ", ".join([canonical(item) for item in value]) + ",)"
    if cls is set or cls is frozenset:
        return cls.__name__ + "{" + ", ".join(sorted([canonical(item) for item in value])) + "}"
    if cls is dict:
        pairs = [canonical(key) + ": " + canonical(item) for key, item in value.items()]
        return "{" + ", ".join(sorted(pairs)) + "}"
    return source_of(value) if "numpy" in sys.modules else repr(value)


def canonical_text(value):
    try:
        return canonical(value)
    except RecursionError:  # the value contains itself
        return repr(value)


def source_of(value):
    """Works like repr(), but writes values of numpy and pandas as code that gives an equal value, apart from the types of
    columns. Their own repr() rounds numbers and leaves out the middle of long values."""
    try:
        return rebuilding_source(value)
    except (RecursionError, AttributeError, TypeError, ValueError):  # the value contains itself, or is of a rare kind
        return repr(value)


def rebuilding_source(value):
    cls, source = type(value), rebuilding_source
    if cls is list:
        return "[" + ", ".join([source(item) for item in value]) + "]"
    if cls is tuple:
        return "(" + ", ".join([source(item) for item in value]) + (",)" if len(value) == 1 else ")")
    if cls is dict:
        return "{" + ", ".join([source(key) + ": " + source(item) for key, item in value.items()]) + "}"
    if cls is float and value - value != 0:
        return {"nan": "np.nan", "inf": "np.inf"}.get(repr(value), "-np.inf")
    package, name = str(cls.__module__).partition(".")[0], cls.__name__
    if package == "numpy" and name == "ndarray":
        is_default = value.dtype.name in ("int64", "float64", "bool", "complex128")
        if value.dtype.kind == "U":
            is_default = value.dtype.itemsize == 4 * max([1, *map(len, value.ravel().tolist())])
        dtype = "" if is_default and value.size else ", dtype=%r" % str(value.dtype)
        if value.ndim > 1 and not value.size:
            return "np.empty(%r%s)" % (value.shape, dtype)
        return "np.array(" + source(value.tolist()) + dtype + ")"
    if package == "numpy" and isinstance(value, sys.modules["numpy"].generic) and value.dtype.kind in "biufc":
        return "np.%s(%s)" % (name, source(value.item()))
    if package == "pandas" and name in ("Series", "DataFrame"):
        rows = value.index.tolist()
        index = "" if rows == [*range(len(rows))] else ", index=" + source(rows)
        if name == "DataFrame":
            types = {column: str(dtype) for column, dtype in value.dtypes.items()}
            types = "" if rows or not types else ".astype(" + source(types) + ")"
            return "pd.DataFrame(" + source(value.to_dict("list")) + index + ")" + types
        if not rows:
            index = ", dtype=%r" % str(value.dtype)
        label = "" if value.name is None else ", name=" + source(value.name)
        return "pd.Series(" + source(value.tolist()) + index + label + ")"
    if package == "pandas" and name.endswith("Index"):
        return "pd.Index(" + source(value.tolist()) + ")"
    if package == "pandas" and name in ("Timestamp", "Timedelta"):
        return "pd.%s(%r)" % (name, str(value))
    return repr(value)


def hide_addresses(text):
    """Replaces memory addresses in a repr(), because they differ between sandboxes."""
    hidden, *parts = str.split(text, " at 0x")  # the text may belong to a subclass of `str` with other methods
    for part in parts:
        rest = part.lstrip("0123456789abcdef")
        hidden += " at 0x" + ("..." if len(rest) < len(part) else "") + rest
    return hidden


