//! Knows which names of a program an answer may use in its data.
//!
//! An answer may build the objects that the program defines or imports. It must not call the program's functions, or it
//! could let the interpreter work the answer out.

use presentation::imported::ImportItem;
use python::{
    Module,
    syntax::{Names, assignment, last_name},
    with_module,
};
use ruff_python_ast::{Expr, Stmt};

/// The types and constants of libraries that data may use if the program imports them. Each row has a module and its names.
const LIBRARY_VALUES: [(&str, &str); 11] = [
    ("collections", "Counter OrderedDict defaultdict deque"),
    ("datetime", "date datetime time timedelta timezone timezone.utc"),
    ("decimal", "Decimal"),
    ("fractions", "Fraction"),
    ("ipaddress", "IPv4Address IPv4Network IPv6Address IPv6Network ip_address ip_network"),
    ("math", "inf nan"),
    ("numpy", "array bool bool_ float32 float64 inf int32 int64 nan str_ uint8"),
    ("pandas", "DataFrame Series Timedelta Timestamp"),
    ("pathlib", "Path PosixPath PurePath PurePosixPath"),
    ("types", "SimpleNamespace"),
    ("uuid", "UUID"),
];

/// A call of one of these makes a class.
const CLASS_FACTORIES: [&str; 6] = ["namedtuple", "NamedTuple", "make_dataclass", "Enum", "IntEnum", "Flag"];

/// The global names of a program. The default has none.
#[derive(Default)]
pub struct ProgramNames {
    classes: Names,
    /// The variables and functions.
    others: Names,
    imports: Vec<ImportItem>,
}

impl ProgramNames {
    /// Finds the names at the top level. There are none if the program does not parse.
    pub fn of(program: &str) -> Self {
        with_module(program, Self::of_module).unwrap_or_default()
    }

    fn of_module(module: &Module) -> Self {
        let mut names = Self { imports: ImportItem::all(module), ..Self::default() };
        for statement in module.statements.iter().map(|statement| statement.node) {
            let (name, is_class) = match statement {
                Stmt::ClassDef(class) => (class.name.as_str(), true),
                Stmt::FunctionDef(function) => (function.name.as_str(), false),
                other => {
                    let Some((name, value)) = assignment(other) else { continue };
                    (name, makes_class(value))
                }
            };

            let group = if is_class { &mut names.classes } else { &mut names.others };
            group.insert(name.to_owned());
        }
        names
    }

    /// Returns the variables and functions, which an abduction's answer may pass as they are.
    pub fn passable(&self) -> impl Iterator<Item = &str> {
        self.others.iter().map(String::as_str)
    }

    pub(super) fn is_passable(&self, name: &str) -> bool {
        self.others.contains(name)
    }

    pub(super) fn is_class(&self, name: &str) -> bool {
        self.classes.contains(name)
    }

    /// Whether a dotted name is a type that builds a value, or a constant of a library.
    pub(super) fn is_type_or_constant(&self, dotted_name: &str) -> bool {
        self.classes.contains(dotted_name) || self.is_library_value(dotted_name)
    }

    /// Whether a dotted name such as `Color.RED` is a public member of one of the program's classes.
    pub(super) fn is_member(&self, dotted_name: &str) -> bool {
        let Some((class, member)) = dotted_name.split_once('.') else { return false };
        self.classes.contains(class) && !member.starts_with('_') && !member.contains('.')
    }

    fn is_library_value(&self, dotted_name: &str) -> bool {
        let first_name = dotted_name.split('.').next().unwrap_or_default();
        let Some(import) = self.imports.iter().rfind(|import| import.bound_name() == first_name) else { return false };

        let imported = match (&import.from, &import.alias) {
            (Some(module), _) => format!("{module}.{}", import.name),
            (None, Some(_)) => import.name.clone(),
            (None, None) => first_name.to_owned(),
        };
        let full_name = imported + &dotted_name[first_name.len()..];

        let Some((module, name)) = full_name.split_once('.') else { return false };
        LIBRARY_VALUES.iter().any(|(known, names)| *known == module && names.split(' ').any(|known| known == name))
    }
}

fn makes_class(value: &Expr) -> bool {
    value.is_call_expr() && CLASS_FACTORIES.contains(&last_name(value))
}
