//! Names the places in the arguments of a call, and finds and changes the values there.

use python::literals::Literal;

use crate::Input;

/// A parameter, and the way from it to a nested value, such as `[*][0]` for the first field of each entry.
pub type ArgumentPlace = (String, String);

/// Calls `visit` with a value and with each value inside it, and with the way to each of them.
pub(super) fn walk<'a>(way: &str, value: &'a Literal, visit: &mut impl FnMut(&str, &'a Literal)) {
    visit(way, value);
    for (position, part) in parts(value).into_iter().enumerate() {
        walk(&way_to_part(way, value, position), part, visit);
    }
}

/// The values that a call has at a place.
pub(super) fn values_at<'a>(input: &'a Input, (parameter, wanted_way): &ArgumentPlace) -> Vec<&'a Literal> {
    let mut values = Vec::new();
    for (_, argument) in input.0.iter().filter(|(name, _)| name == parameter) {
        walk("", argument, &mut |way, value| values.extend((way == wanted_way).then_some(value)));
    }
    values
}

/// Returns a copy of a call in which `change` has got each value at a place.
pub(super) fn change_at(
    input: &Input,
    (parameter, way): &ArgumentPlace,
    change: &mut impl FnMut(&mut Literal),
) -> Input {
    let mut changed = input.clone();
    for (_, argument) in changed.0.iter_mut().filter(|(name, _)| name == parameter) {
        change_inside("", argument, way, change);
    }
    changed
}

fn change_inside(way: &str, value: &mut Literal, wanted_way: &str, change: &mut impl FnMut(&mut Literal)) {
    if way == wanted_way {
        return change(value);
    }

    let ways: Vec<String> = (0..parts(value).len()).map(|position| way_to_part(way, value, position)).collect();
    for (way, part) in ways.iter().zip(parts_mut(value)) {
        if wanted_way.starts_with(way) {
            change_inside(way, part, wanted_way, change);
        }
    }
}

/// `position` is an index into the [`parts`] of `value`.
fn way_to_part(way: &str, value: &Literal, position: usize) -> String {
    match value {
        Literal::Dict(_) if position.is_multiple_of(2) => format!("{way}.key"),
        Literal::Dict(_) => format!("{way}.value"),
        Literal::Tuple(_) | Literal::Code { .. } => format!("{way}[{position}]"),
        _ => format!("{way}[*]"),
    }
}

/// The values directly inside a value. For a dict, keys and values alternate.
fn parts(value: &Literal) -> Vec<&Literal> {
    match value {
        Literal::List(items) | Literal::Set(items) | Literal::Tuple(items) | Literal::Code { values: items, .. } => {
            items.iter().collect()
        }
        Literal::Dict(entries) => entries.iter().flat_map(|(key, item)| [key, item]).collect(),
        _ => Vec::new(),
    }
}

fn parts_mut(value: &mut Literal) -> Vec<&mut Literal> {
    match value {
        Literal::List(items) | Literal::Set(items) | Literal::Tuple(items) | Literal::Code { values: items, .. } => {
            items.iter_mut().collect()
        }
        Literal::Dict(entries) => entries.iter_mut().flat_map(|(key, item)| [key, item]).collect(),
        _ => Vec::new(),
    }
}
