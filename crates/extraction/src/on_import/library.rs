//! Knows what builtins, their methods and the standard library do with their arguments. All else is unknown code.

use python::imports::standard_packages;

/// What a call does with the objects that it gets. The subject is the object of a method, or else the first argument.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    /// It only reads, and its result shares nothing with the arguments.
    Reads,
    /// It returns a new container with the items of its arguments, as `sorted` does.
    Copies,
    /// It returns tuples of such items, as `zip` does.
    Pairs,
    /// It returns an item of the subject, or one of the other arguments, as `dict.get` does.
    Selects,
    /// It returns anything from inside the arguments, in any form.
    Mixes,
    /// It changes the subject. It may put the other arguments into it, or take an item out.
    Writes,
    /// It changes the subject, and puts items of the other arguments into it, as `list.extend` does.
    Extends,
}

impl Effect {
    pub fn is_writing(self) -> bool {
        matches!(self, Self::Writes | Self::Extends)
    }
}

/// These methods of builtin types, loggers and argument parsers only read.
#[rustfmt::skip]
const READING_METHODS: &[&str] = &[
    "add_argument", "bit_length", "capitalize", "casefold", "center", "count", "critical", "date", "debug", "decode", "encode",
    "endswith", "error", "exception", "expandtabs", "find", "findall", "finditer", "format", "format_map", "fullmatch",
    "group", "groupdict", "groups", "hex", "index", "info", "isalnum", "isalpha", "isdecimal", "isdigit", "isdisjoint",
    "islower", "isnumeric", "isoformat", "isspace", "issubset", "issuperset", "isupper", "join", "ljust", "lower",
    "lstrip", "maketrans", "match", "partition", "removeprefix", "removesuffix", "replace", "rfind", "rindex", "rjust",
    "rpartition", "rsplit", "rstrip", "search", "split", "splitlines", "startswith", "strftime", "strip", "sub",
    "swapcase", "title", "tolist", "total_seconds", "translate", "upper", "warning", "weekday", "zfill",
];

/// The results of these builtins cannot be changed.
#[rustfmt::skip]
const CONSTANT_BUILTINS: &[&str] = &[
    "abs", "bool", "bytes", "chr", "complex", "float", "format", "frozenset", "input", "int", "len", "object", "ord",
    "pow", "range", "repr", "round", "str",
];

/// The functions of these modules only read their arguments.
#[rustfmt::skip]
const READING_MODULES: &[&str] = &[
    "base64", "binascii", "calendar", "cmath", "datetime", "decimal", "difflib", "enum", "fractions", "hashlib", "html",
    "json", "keyword", "logging", "math", "os", "pprint", "re", "statistics", "string", "struct", "sys", "textwrap",
    "time", "typing", "unicodedata", "uuid", "warnings", "zlib",
];

/// These modules have settings that change what their functions return.
const MODULES_WITH_SETTINGS: &[&str] = &["calendar", "codecs", "csv", "decimal", "locale"];

/// Standard modules that are often imported with `*`, and that are not among the allowed imports.
const FURTHER_STANDARD_MODULES: &[&str] = &["Tkinter", "argparse", "queue", "timeit", "turtle"];

/// These decorators leave a function as it is, as far as changes are concerned.
#[rustfmt::skip]
pub(super) const PLAIN_DECORATORS: &[&str] = &[
    "abstractmethod", "cache", "cached_property", "classmethod", "contextmanager", "dataclass", "deleter", "final",
    "lru_cache", "overload", "override", "property", "setter", "staticmethod", "total_ordering", "unique", "wraps",
];

/// Returns the effect of a method that builtin types have.
pub(super) fn effect_of_method(name: &str) -> Option<Effect> {
    Some(match name {
        "copy" | "difference" | "elements" | "intersection" | "keys" | "union" | "values" => Effect::Copies,
        "items" | "most_common" => Effect::Pairs,
        "get" => Effect::Selects,
        "add" | "append" | "appendleft" | "clear" | "discard" | "insert" | "move_to_end" | "pop" | "popleft"
        | "remove" | "reverse" | "rotate" | "setdefault" | "sort" | "__setitem__" => Effect::Writes,
        "difference_update" | "extend" | "extendleft" | "intersection_update" | "popitem" | "subtract" | "update" => {
            Effect::Extends
        }
        _ if READING_METHODS.contains(&name) => Effect::Reads,
        _ => return None,
    })
}

/// Returns the effect of a function with a full name such as `builtins.len` or `heapq.heappush`.
pub(super) fn effect_of_function(path: &str) -> Option<Effect> {
    let (module, name) = path.split_once('.')?;
    Some(match (module, name) {
        ("builtins", "frozenset" | "iter" | "list" | "reversed" | "set" | "sorted" | "tuple")
        | ("copy", "copy")
        | ("collections", "Counter" | "deque") => Effect::Copies,
        ("builtins", "enumerate" | "zip") => Effect::Pairs,
        ("builtins", "max" | "min" | "next") | ("random", "choice") => Effect::Selects,
        ("builtins", "dict" | "dict.fromkeys" | "sum")
        | ("collections", "OrderedDict" | "defaultdict")
        | ("types", "MappingProxyType")
        | ("heapq", "merge" | "nlargest" | "nsmallest")
        | ("random", "choices" | "sample") => Effect::Mixes,
        ("builtins", "delattr" | "setattr") | ("heapq", _) | ("random", "shuffle") | ("struct", "pack_into") => {
            Effect::Writes
        }
        ("bisect", _) if name.starts_with("insort") => Effect::Writes,
        ("builtins", "classmethod" | "getattr" | "memoryview" | "property" | "staticmethod")
        | ("itertools", "accumulate" | "dropwhile" | "filterfalse" | "groupby" | "repeat" | "starmap" | "takewhile")
        | ("typing", "cast") => return None,
        // An exception keeps its arguments.
        ("builtins", _) if name.starts_with(char::is_uppercase) => return None,
        ("itertools", _) => Effect::Mixes,
        // A dotted name such as `list.append` is a method that gets its object as an argument.
        ("builtins", _) => return name.split_once('.').map_or(Some(Effect::Reads), |(_, it)| effect_of_method(it)),
        ("bisect" | "matplotlib" | "random", _) | ("copy", "deepcopy") | ("collections", "namedtuple") => Effect::Reads,
        _ if READING_MODULES.contains(&module) => Effect::Reads,
        _ => return None,
    })
}

/// Whether reading the result of this function changes it.
pub(super) fn has_lazy_result(path: &str) -> bool {
    let name = path.rsplit('.').next().unwrap_or_default();
    let names = ["defaultdict", "enumerate", "filter", "finditer", "iter", "map", "merge", "reversed", "zip"];
    names.contains(&name) || package_of(path) == "itertools"
}

/// Whether the result of this function has nothing that could be changed.
pub(super) fn has_constant_result(path: &str) -> bool {
    let (module, name) = path.split_once('.').unwrap_or((path, ""));
    match module {
        "builtins" => CONSTANT_BUILTINS.contains(&name),
        "cmath" | "datetime" | "fractions" | "math" | "textwrap" | "unicodedata" => name != "wrap",
        _ => matches!(path, "decimal.Decimal" | "re.compile" | "re.escape" | "struct.Struct" | "os.path.join"),
    }
}

/// Whether this function makes a class, a type, or the description of a field.
pub(super) fn makes_definition(path: &str) -> bool {
    matches!(package_of(path), "enum" | "typing") || matches!(path, "collections.namedtuple" | "dataclasses.field")
}

/// Whether this is a constant or a function of the standard library, such as `math.inf`.
pub(super) fn is_standard_constant(path: &str) -> bool {
    let package = package_of(path);
    let is_stateless = READING_MODULES.contains(&package) && !MODULES_WITH_SETTINGS.contains(&package);
    path != package && (is_stateless || matches!(package, "builtins" | "operator"))
}

/// Whether a call into this package may change the results of later ones. That is assumed for any unknown package.
pub(super) fn has_settings(package: &str) -> bool {
    is_standard_with_settings(package) || !is_standard_module(package)
}

pub(super) fn is_standard_with_settings(package: &str) -> bool {
    MODULES_WITH_SETTINGS.contains(&package)
}

/// Whether the members of this module have nothing to do with each other, so that a change concerns only one of them.
pub(super) fn has_independent_members(package: &str) -> bool {
    matches!(package, "builtins" | "io" | "logging" | "os" | "socket" | "sys" | "time" | "warnings")
}

/// Whether this is a well-known package of the standard library.
pub(super) fn is_standard_module(package: &str) -> bool {
    standard_packages().contains(package) || FURTHER_STANDARD_MODULES.contains(&package)
}

pub(super) fn package_of(path: &str) -> &str {
    path.split('.').next().unwrap_or_default()
}
