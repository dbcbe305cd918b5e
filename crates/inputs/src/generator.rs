//! Compares the types in the calls of a generator with the function's annotations and with known calls.

use std::collections::BTreeSet;

use python::{
    literals::Literal,
    presentation::syntax::{function, last_name},
    with_module,
};
use records::Call;
use ruff_python_ast::Expr;

const INT: &str = "an int";
const FLOAT: &str = "a float";

/// A type with its place, such as `rows[]` for the elements of `rows`, and `rows[]['id']` for a field of these.
type Placed = (String, &'static str);

/// The types that a function is known to take.
#[derive(Debug, Default)]
pub struct Types {
    known: BTreeSet<Placed>,
    /// The places whose annotation says `int`. At others, a caller may pass a float for an int.
    whole: BTreeSet<String>,
    /// The places whose annotation says `Any`. They and their parts take every type.
    open: BTreeSet<String>,
}

impl Types {
    /// Those that the annotations of the function `name` allow, and those of these calls.
    pub fn new<'a>(program: &str, name: &str, calls: impl IntoIterator<Item = &'a Call>) -> Self {
        let mut types = Self { known: calls.into_iter().flat_map(types_in).collect(), ..Self::default() };
        // A program that does not parse has no annotations.
        let _ = with_module(program, |module| {
            for parameter in function(module, name).into_iter().flat_map(|it| it.parameters.iter_non_variadic_params())
            {
                let place = parameter.name().as_str();
                parameter.annotation().inspect(|annotation| types.declare(place, annotation));
                parameter.default().and_then(Literal::of).inspect(|default| types.allow(place, type_of(default)));
            }
        });
        types
    }

    /// Allows a further type. A place of which nothing is known allows all of them anyway.
    fn allow(&mut self, place: &str, name: &'static str) {
        if self.knows(place) {
            self.known.insert((place.to_owned(), name));
        }
    }

    fn knows(&self, place: &str) -> bool {
        self.known.iter().any(|(known, _)| known == place)
    }

    fn declare(&mut self, place: &str, annotation: &Expr) {
        let (head, inner): (&Expr, Vec<&Expr>) = match annotation {
            Expr::BinOp(union) => return [&union.left, &union.right].iter().for_each(|it| self.declare(place, it)),
            Expr::NoneLiteral(_) => return self.allow(place, "None"),
            Expr::Subscript(it) => {
                (&it.value, it.slice.as_tuple_expr().map_or(vec![&it.slice], |it| it.iter().collect()))
            }
            other => (other, Vec::new()),
        };
        let (names, inner_place): (&[&'static str], _) = match &*last_name(head).to_lowercase() {
            "optional" => (&["None"], place.to_owned()),
            "union" => (&[], place.to_owned()),
            "literal" => {
                return inner.into_iter().filter_map(Literal::of).for_each(|it| self.allow(place, type_of(&it)));
            }
            "int" => {
                self.whole.insert(place.to_owned());
                return self.allow(place, INT);
            }
            "any" | "object" => {
                self.open.insert(place.to_owned());
                return;
            }
            "float" => return self.allow(place, FLOAT),
            "bool" => return self.allow(place, "a bool"),
            "str" => return self.allow(place, "a str"),
            "bytes" => return self.allow(place, "bytes"),
            "list" => (&["a list"], format!("{place}[]")),
            "tuple" => (&["a tuple"], format!("{place}[]")),
            "set" => (&["a set"], format!("{place}[]")),
            "sequence" | "iterable" | "collection" => (&["a list", "a tuple"], format!("{place}[]")),
            "dict" | "mapping" | "mutablemapping" | "defaultdict" => {
                self.allow(place, "a dict");
                if let [key, value] = inner[..] {
                    self.declare(&format!("{place}.keys()"), key);
                    let fields = self.known.iter().map(|it| it.0.clone()).filter(|it| field_of(it) == Some(place));
                    let fields: BTreeSet<String> = fields.chain([format!("{place}.values()")]).collect();
                    fields.iter().for_each(|field| self.declare(field, value));
                }
                return;
            }
            _ => return,
        };
        names.iter().for_each(|name| self.allow(place, name));
        inner.into_iter().for_each(|it| self.declare(&inner_place, it));
    }

    fn is_new(&self, (place, name): &Placed) -> bool {
        let has = |name| self.known.iter().any(|known| known.1 == name && may_be_same(&known.0, place));
        let is_other_number = *name == INT && has(FLOAT) || *name == FLOAT && has(INT) && !self.whole.contains(place);
        let is_inside = |open: &String| {
            place.strip_prefix(open).is_some_and(|rest| rest.is_empty() || rest.starts_with(['[', '.']))
        };
        self.knows(place) && !has(name) && !is_other_number && !self.open.iter().any(is_inside)
    }

    /// Whether an element, a key or a value in an argument has a type that is not known there.
    pub fn has_new_part(&self, call: &Call) -> bool {
        types_in(call).iter().any(|it| it.0.ends_with([']', ')']) && self.is_new(it))
    }

    /// Says where a call has a type that is not known there.
    pub fn mismatch(&self, call: &Call) -> Option<String> {
        types_in(call).into_iter().find(|it| self.is_new(it)).map(|(place, name)| format!("{name} for `{place}`"))
    }
}

/// A record with only some of its fields may look like a table, so `.values()` can stand for any field.
fn may_be_same(one: &str, other: &str) -> bool {
    let is_field_and_values = |field: &str, values: &str| field.starts_with('\'') && values == "values()";
    let [one, other] = [one, other].map(|place| place.split(['[', '.']));
    one.clone().count() == other.clone().count()
        && one.zip(other).all(|(a, b)| a == b || is_field_and_values(a, b) || is_field_and_values(b, a))
}

/// The `row` of `row['id']`.
fn field_of(place: &str) -> Option<&str> {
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
        Literal::Code { .. } => "an object",
    }
}

fn types_in(call: &Call) -> BTreeSet<Placed> {
    let mut types = BTreeSet::new();
    for (name, source) in call {
        Literal::parse_with_code(source).inspect(|value| add(&mut types, name.clone(), value));
    }
    types
}

fn add(types: &mut BTreeSet<Placed>, place: String, value: &Literal) {
    match value {
        Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => {
            items.iter().for_each(|item| add(types, format!("{place}[]"), item));
        }
        Literal::Dict(pairs) => {
            // A record has fields of different types, and each is judged by itself. In a table, all values are alike.
            let is_record =
                pairs.iter().any(|(_, item)| !item.has_same_type(&pairs[0].1) && !are_numbers(item, &pairs[0].1));
            for (key, item) in pairs {
                add(types, format!("{place}.keys()"), key);
                match key {
                    Literal::Str(_) if is_record => add(types, format!("{place}[{}]", key.source()), item),
                    _ => add(types, format!("{place}.values()"), item),
                }
            }
        }
        _ => {}
    }
    types.insert((place, type_of(value)));
}

fn are_numbers(a: &Literal, b: &Literal) -> bool {
    [a, b].iter().all(|it| [INT, FLOAT].contains(&type_of(it)))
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
