//! Checks the argument types in the calls that a generator makes. The types are compared with the function's
//! annotations and with known calls.
//!
//! Types are compared by place. For a parameter `rows`, the place `rows[]` stands for its elements, and `rows[]['id']`
//! for a field of these. `ages.keys()` and `ages.values()` are the places inside a dict.

use std::collections::BTreeSet;

use python::{
    literals::Literal,
    syntax::{function, last_name},
    with_module,
};
use records::Call;
use ruff_python_ast::Expr;

const INT: &str = "an int";
const FLOAT: &str = "a float";

/// A type that occurs at some place.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct PlacedType {
    place: String,
    /// The type as a message names it, such as "an int".
    name: &'static str,
}

/// The types that a function is known to take.
#[derive(Debug, Default)]
pub struct Types {
    known: BTreeSet<PlacedType>,
    /// The places whose annotation says `int`. At any other place, a float is accepted where only ints are known.
    int_places: BTreeSet<String>,
    /// The places whose annotation says `Any`. They and the places inside them take every type.
    open_places: BTreeSet<String>,
}

impl Types {
    /// Collects the types that these calls have, and those that the annotations and defaults of the function `name` allow.
    pub fn new<'a>(program: &str, name: &str, calls: impl IntoIterator<Item = &'a Call>) -> Self {
        let mut types = Self { known: calls.into_iter().flat_map(types_in).collect(), ..Self::default() };

        // A program that does not parse has no annotations.
        let _ = with_module(program, |module| {
            let Some(definition) = function(module, name) else { return };
            for parameter in definition.parameters.iter_non_variadic_params() {
                let place = parameter.name().as_str();
                if let Some(annotation) = parameter.annotation() {
                    types.declare(place, annotation);
                }
                if let Some(default) = parameter.default().and_then(Literal::of) {
                    types.allow(place, type_of(&default));
                }
            }
        });
        types
    }

    /// Whether an element, a key or a value in an argument has a type that is not known there.
    pub fn has_new_part(&self, call: &Call) -> bool {
        // A place inside an argument ends like `rows[]` or `ages.keys()`. That of a whole argument is a plain name.
        let is_part = |placed: &PlacedType| placed.place.ends_with([']', ')']);
        types_in(call).iter().any(|placed| is_part(placed) && self.is_new(placed))
    }

    /// Says where a call has a type that is not known there.
    pub fn mismatch(&self, call: &Call) -> Option<String> {
        let PlacedType { place, name } = types_in(call).into_iter().find(|placed| self.is_new(placed))?;
        Some(format!("{name} for `{place}`"))
    }

    /// Whether other types are known at the place, but not this one.
    fn is_new(&self, PlacedType { place, name }: &PlacedType) -> bool {
        let is_known = |wanted| self.known.iter().any(|known| known.name == wanted && may_be_same(&known.place, place));
        let suits_other_number = match *name {
            INT => is_known(FLOAT),
            FLOAT => is_known(INT) && !self.int_places.contains(place),
            _ => false,
        };
        self.knows(place) && !is_known(name) && !suits_other_number && !self.is_open(place)
    }

    fn knows(&self, place: &str) -> bool {
        self.known.iter().any(|known| known.place == place)
    }

    /// Whether the place is one that takes every type, or lies inside such a place.
    fn is_open(&self, place: &str) -> bool {
        let mut rests = self.open_places.iter().filter_map(|open| place.strip_prefix(open));
        rests.any(|rest| rest.is_empty() || rest.starts_with(['[', '.']))
    }

    /// Allows a further type at a place. A place without known types is left alone: it allows every type, and adding
    /// one would forbid the others.
    fn allow(&mut self, place: &str, name: &'static str) {
        if self.knows(place) {
            self.known.insert(PlacedType { place: place.to_owned(), name });
        }
    }

    /// Allows the types that occur in an annotation, both at the place itself and at the places inside it.
    fn declare(&mut self, place: &str, annotation: &Expr) {
        match annotation {
            Expr::BinOp(union) => {
                self.declare(place, &union.left);
                self.declare(place, &union.right);
            }
            Expr::NoneLiteral(_) => self.allow(place, "None"),
            Expr::Subscript(generic) => match &*generic.slice {
                Expr::Tuple(arguments) => self.declare_class(place, &generic.value, &arguments.elts),
                only => self.declare_class(place, &generic.value, std::slice::from_ref(only)),
            },
            class => self.declare_class(place, class, &[]),
        }
    }

    /// Handles an annotation such as `int`, or `list[int]` with the argument `int`.
    fn declare_class(&mut self, place: &str, class: &Expr, arguments: &[Expr]) {
        match &*last_name(class).to_lowercase() {
            "optional" => {
                self.allow(place, "None");
                self.declare_all(place, arguments);
            }
            "union" => self.declare_all(place, arguments),
            "literal" => arguments.iter().filter_map(Literal::of).for_each(|value| self.allow(place, type_of(&value))),
            "int" => {
                self.int_places.insert(place.to_owned());
                self.allow(place, INT);
            }
            "any" | "object" => _ = self.open_places.insert(place.to_owned()),
            "float" => self.allow(place, FLOAT),
            "bool" => self.allow(place, "a bool"),
            "str" => self.allow(place, "a str"),
            "bytes" => self.allow(place, "bytes"),
            "list" => self.declare_collection(place, &["a list"], arguments),
            "tuple" => self.declare_collection(place, &["a tuple"], arguments),
            "set" => self.declare_collection(place, &["a set"], arguments),
            "sequence" | "iterable" | "collection" => self.declare_collection(place, &["a list", "a tuple"], arguments),
            "dict" | "mapping" | "mutablemapping" | "defaultdict" => self.declare_dict(place, arguments),
            _ => {}
        }
    }

    fn declare_all(&mut self, place: &str, annotations: &[Expr]) {
        annotations.iter().for_each(|annotation| self.declare(place, annotation));
    }

    fn declare_collection(&mut self, place: &str, names: &[&'static str], element_annotations: &[Expr]) {
        names.iter().for_each(|name| self.allow(place, name));
        self.declare_all(&format!("{place}[]"), element_annotations);
    }

    fn declare_dict(&mut self, place: &str, arguments: &[Expr]) {
        self.allow(place, "a dict");
        let [key, value] = arguments else { return };
        self.declare(&format!("{place}.keys()"), key);

        // The annotation of the values also holds for each known field.
        let fields = self.known.iter().map(|known| &known.place).filter(|known| dict_of_field(known) == Some(place));
        let value_places: BTreeSet<String> = fields.cloned().chain([format!("{place}.values()")]).collect();
        value_places.iter().for_each(|value_place| self.declare(value_place, value));
    }
}

/// Whether two places may be the same. `.values()` can stand for any field, because a record with only some of its fields
/// may look like a dict whose values are all alike.
fn may_be_same(one: &str, other: &str) -> bool {
    let is_field_and_values = |field: &str, values: &str| field.starts_with('\'') && values == "values()";
    let match_up = |(left, right): (&str, &str)| {
        left == right || is_field_and_values(left, right) || is_field_and_values(right, left)
    };

    let steps = one.split(['[', '.']);
    let other_steps = other.split(['[', '.']);
    steps.clone().count() == other_steps.clone().count() && steps.zip(other_steps).all(match_up)
}

/// Returns `row` for the place `row['id']`, and `None` for a place that is no field.
fn dict_of_field(place: &str) -> Option<&str> {
    place.strip_suffix("']")?.rsplit_once("['").map(|(dict, _)| dict)
}

fn type_of(value: &Literal) -> &'static str {
    match value {
        Literal::None => "None",
        Literal::Bool(_) => "a bool",
        Literal::Int(_) => INT,
        Literal::Float(_) => FLOAT,
        Literal::Str(_) => "a str",
        Literal::Bytes(_) => "bytes",
        Literal::List(_) => "a list",
        Literal::Tuple(_) => "a tuple",
        Literal::Set(_) => "a set",
        Literal::Dict(_) => "a dict",
        Literal::Code { .. } if value.source().starts_with("float(") => FLOAT,
        Literal::Code { .. } if is_long_integer(&value.source()) => INT,
        Literal::Code { .. } => "an object",
    }
}

/// A [`Literal`] holds an integer beyond 64 bits as code, and so it does one such as `2**70`.
fn is_long_integer(source: &str) -> bool {
    source.bytes().all(|byte| byte.is_ascii_digit() || b" _+-*()".contains(&byte))
}

/// Returns the types at all places of a call.
fn types_in(call: &Call) -> BTreeSet<PlacedType> {
    let mut types = BTreeSet::new();
    for (name, source) in call {
        if let Some(value) = Literal::parse_with_code(source) {
            add_types(&mut types, name.clone(), &value);
        }
    }
    types
}

/// Adds the type of the value at this place, and the types of all values inside it.
fn add_types(types: &mut BTreeSet<PlacedType>, place: String, value: &Literal) {
    match value {
        Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => {
            items.iter().for_each(|item| add_types(types, format!("{place}[]"), item));
        }
        Literal::Dict(entries) => {
            // A dict whose values have different types counts as a record, and each of its fields is a place of its
            // own. In any other dict, all values share one place.
            let is_record = has_mixed_values(entries);
            for (key, item) in entries {
                add_types(types, format!("{place}.keys()"), key);
                match key {
                    Literal::Str(_) if is_record => add_types(types, format!("{place}[{}]", key.source()), item),
                    _ => add_types(types, format!("{place}.values()"), item),
                }
            }
        }
        _ => {}
    }
    types.insert(PlacedType { place, name: type_of(value) });
}

/// Whether the values of a dict have different types. Integers and floats count as one type.
fn has_mixed_values(entries: &[(Literal, Literal)]) -> bool {
    let Some((_, first)) = entries.first() else { return false };
    let is_number = |value: &Literal| [INT, FLOAT].contains(&type_of(value));
    let is_like_first = |value: &Literal| value.has_same_type(first) || (is_number(value) && is_number(first));
    !entries.iter().all(|(_, value)| is_like_first(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mismatch(annotation: &str, known: &str, new: &str) -> Option<String> {
        let call = |source: &str| vec![("a".to_owned(), source.to_owned())];
        Types::new(&format!("def f(a{annotation}): pass"), "f", &[call(known)]).mismatch(&call(new))
    }

    #[test]
    fn annotations_and_known_calls_allow_a_type() {
        for (annotation, known, new) in [
            ("", "[{'k': 1}]", "[{'x': 2}, {}]"),
            ("", "[]", "['x']"),
            ("", "7", "123456789012345678901234567890"),
            ("", "[1, 2]", "[1, 2.5]"),
            (": list[int | None]", "[1]", "[None]"),
            (": Optional[Sequence[str]]", "['a']", "('a',)"),
            ("", "[{'teams': ['a']}, {'size': 2, 'teams': [None]}]", "[{'teams': [None]}]"),
            ("=None", "1", "None"),
            (": Dict[str, Any]", "{'a': 1}", "{'b': 'c'}"),
            (": List[Dict[str, Any]]", "[{'id': 1, 'tags': ['a']}]", "[{'id': None, 'tags': [2]}]"),
            ("", "{'id': 1, 'name': 'a'}", "{'id': 2, 'name': 'b', 'tags': ['c']}"),
        ] {
            assert_eq!(mismatch(annotation, known, new), None, "{annotation} {new}");
        }
    }

    #[test]
    fn a_type_is_new_where_others_are_known() {
        for (annotation, known, new, expected) in [
            ("", "()", "None", "None for `a`"),
            (": Dict[str, Any]", "{'a': 1}", "{1: 1}", "an int for `a.keys()`"),
            (": list[int]", "[1]", "[1.5]", "a float for `a[]`"),
            ("", "{'x': 1}", "{'y': 'b'}", "a str for `a.values()`"),
            ("", "[{'id': 1, 'name': 'a'}]", "[{'id': 'a', 'name': 1}]", "a str for `a[]['id']`"),
        ] {
            assert_eq!(mismatch(annotation, known, new).as_deref(), Some(expected));
        }
    }
}
