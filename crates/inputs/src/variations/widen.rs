//! Makes an argument larger than those of the first inputs. Nobody reads such inputs: they only test an answer.

use basics::random::Random;
use python::literals::Literal;

use crate::{
    Type,
    domain::{ValueShape, sort, with_elements},
};

/// A list or a text grows up to this length.
const MAX_LENGTH: usize = 30;

/// Returns the value with larger numbers, or with more elements. Its types stay the same. `kind` is its inferred type,
/// and `shape` has the values that the first inputs have in its place.
pub fn widened(value: &Literal, kind: Option<&Type>, shape: Option<&ValueShape>, random: &mut Random) -> Literal {
    let kind = kind.map(Type::first);
    match value {
        Literal::Int(number) => Literal::Int(widened_int(*number, kind, random)),
        Literal::Float(number) if number.abs() < 1e6 => Literal::Float(number * random.pick(&[1.0, 10.0, 100.0])),
        // A text of several words gets another such text appended.
        Literal::Str(text) if text.contains(' ') && text.len() < 2 * MAX_LENGTH => {
            let other = shape.map_or(value, |shape| random.pick(&shape.values));
            if let Literal::Str(other) = other { Literal::Str(format!("{text} {other}")) } else { value.clone() }
        }
        Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => {
            widened_collection(value, items, kind, shape, random)
        }
        Literal::Dict(entries) => {
            let mut larger = Vec::with_capacity(entries.len());
            for (at, (key, item)) in entries.iter().enumerate() {
                let item_shape = shape.and_then(|shape| shape.part(value, at));
                larger.push((key.clone(), widened(item, None, item_shape, random)));
            }
            Literal::Dict(larger)
        }
        _ => value.clone(),
    }
}

fn widened_int(number: i64, kind: Option<&Type>, random: &mut Random) -> i64 {
    match kind {
        // The name of the number implies a range, as `month` does.
        Some(Type::Int { range: Some(_), .. }) => number,
        // The number may count the turns of a loop, so it grows only a little.
        Some(Type::Int { is_small: true, .. }) => {
            let sign = if number < 0 { -1 } else { 1 };
            number.saturating_add(sign * random.between(0, 30))
        }
        _ => {
            let factor = *random.pick(&[1, 3, 10, 10, 100, 1_000]);
            number.saturating_mul(factor).saturating_add(number.signum() * random.between(0, factor - 1))
        }
    }
}

/// Widens a list, tuple or set, whose elements are `items`. Only a list gets more elements.
fn widened_collection(
    collection: &Literal,
    items: &[Literal],
    kind: Option<&Type>,
    shape: Option<&ValueShape>,
    random: &mut Random,
) -> Literal {
    let shape_at = |at| shape.and_then(|shape| shape.part(collection, at));
    let element_kind = match kind {
        Some(Type::List(element, _) | Type::Set(element)) => Some(&**element),
        _ => None,
    };
    let mut items = items.to_vec();
    let widens_elements = random.chance(60);

    if let Some(element_shape) = shape_at(0)
        && random.chance(60)
        && matches!(collection, Literal::List(_))
    {
        let added = random.below(MAX_LENGTH.saturating_sub(items.len()) / 2 + 1);
        items.extend((0..added).map(|_| random.pick(&element_shape.values).clone()));
    }
    if widens_elements {
        for (at, item) in items.iter_mut().enumerate() {
            *item = widened(item, element_kind, shape_at(at), random);
        }
    }

    let mut larger = with_elements(collection, items);
    if shape.is_some_and(ValueShape::is_sorted) {
        sort(&mut larger);
    }
    larger
}
