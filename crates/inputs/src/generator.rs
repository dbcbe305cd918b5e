//! Compares the types in the calls of a generator with those of known calls.

use std::collections::BTreeSet;

use python::literals::Literal;
use records::Call;

/// The types in the arguments of some calls. Each stands with its place, such as `rows[]` for the elements of `rows`.
#[derive(Debug, Default)]
pub struct Types(BTreeSet<(String, &'static str)>);

impl Types {
    /// Those of these calls.
    pub fn of<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Self {
        let mut types = Self::default();
        for (name, source) in calls.into_iter().flatten() {
            Literal::parse_with_code(source).inspect(|value| types.add(name.clone(), value));
        }
        types
    }

    fn add(&mut self, place: String, value: &Literal) {
        let name = match value {
            Literal::None => "None",
            Literal::Bool(_) => "a bool",
            Literal::Int(_) => "an int",
            Literal::Float(_) => "a float",
            Literal::Str(_) => "a str",
            Literal::Bytes(_) => "bytes",
            Literal::List(_) => "a list",
            Literal::Tuple(_) => "a tuple",
            Literal::Set(_) => "a set",
            Literal::Dict(_) => "a dict",
            Literal::Code { .. } if value.source() == "set()" => "a set",
            Literal::Code { .. } => "an object",
        };
        match value {
            Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => {
                items.iter().for_each(|item| self.add(format!("{place}[]"), item));
            }
            Literal::Dict(pairs) => {
                for (key, item) in pairs {
                    self.add(format!("{place}.keys()"), key);
                    self.add(format!("{place}.values()"), item);
                }
            }
            _ => {}
        }
        self.0.insert((place, name));
    }

    /// Whether an element, a key or a value in an argument has another type than these have there.
    pub fn has_new_part(&self, call: &Call) -> bool {
        Self::of([call]).0.iter().any(|it| it.0.ends_with([']', ')']) && self.is_new(it))
    }

    fn is_new(&self, kind: &(String, &'static str)) -> bool {
        !self.0.contains(kind) && self.0.iter().any(|(place, _)| *place == kind.0)
    }

    /// Says where a call has another type than these have there. A place that none of these fills allows every type.
    pub fn mismatch(&self, call: &Call) -> Option<String> {
        Self::of([call]).0.into_iter().find(|it| self.is_new(it)).map(|(place, name)| format!("{name} for `{place}`"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_is_new_only_where_others_are_known() {
        let call = |source: &str| vec![("a".to_owned(), source.to_owned())];
        let known = Types::of(&[call("[{'k': 1}]"), call("()")]);
        assert_eq!(known.mismatch(&call("[{'x': 2}, {}]")), None);
        assert_eq!(known.mismatch(&call("None")).as_deref(), Some("None for `a`"));
        assert_eq!(known.mismatch(&call("[{'k': 1.5}]")).as_deref(), Some("a float for `a[].values()`"));
        assert_eq!(Types::of(&[call("[]")]).mismatch(&call("['x']")), None);
    }
}
