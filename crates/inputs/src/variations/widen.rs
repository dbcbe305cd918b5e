//! Makes an argument larger than those of the first inputs. Nobody reads such inputs: they only test an answer.

use basics::random::Random;
use python::literals::Literal;

use crate::{
    Type,
    domain::{Shape, sort, with_elements},
};

/// A list or a text grows up to this length.
const MAX_LENGTH: usize = 30;

/// The value with larger numbers, or with more elements. Its types stay the same.
pub fn widened(value: &Literal, kind: Option<&Type>, shape: Option<&Shape>, random: &mut Random) -> Literal {
    let kind = kind.map(Type::first);
    let part = |at| shape.and_then(|shape| shape.part(value, at));
    match (value, kind) {
        (Literal::Int(_), Some(Type::Int { range: Some(_), .. })) => value.clone(),
        // It may be the number of turns of a loop.
        (Literal::Int(number), Some(Type::Int { is_small: true, .. })) => {
            Literal::Int(number.saturating_add(random.between(0, 30) * if *number < 0 { -1 } else { 1 }))
        }
        (Literal::Int(number), _) => {
            let factor = *random.pick(&[1, 3, 10, 10, 100, 1_000]);
            Literal::Int(number.saturating_mul(factor).saturating_add(number.signum() * random.between(0, factor - 1)))
        }
        (Literal::Float(number), _) if number.abs() < 1e6 => Literal::Float(number * random.pick(&[1.0, 10.0, 100.0])),
        (Literal::Str(text), _) if text.contains(' ') && text.len() < 2 * MAX_LENGTH => {
            let other = shape.map_or(value, |shape| random.pick(&shape.values));
            if let Literal::Str(other) = other { Literal::Str(format!("{text} {other}")) } else { value.clone() }
        }
        (Literal::List(items) | Literal::Tuple(items) | Literal::Set(items), _) => {
            let element =
                if let Some(Type::List(element, _) | Type::Set(element)) = kind { Some(&**element) } else { None };
            let (mut items, has_larger_elements) = (items.clone(), random.chance(60));
            if let (Literal::List(_), Some(elements)) = (value, part(0).filter(|_| random.chance(60))) {
                let more = random.below(MAX_LENGTH.saturating_sub(items.len()) / 2 + 1);
                items.extend((0..more).map(|_| random.pick(&elements.values).clone()));
            }
            for (at, item) in items.iter_mut().enumerate().filter(|_| has_larger_elements) {
                *item = widened(item, element, part(at), random);
            }
            let mut larger = with_elements(value, items);
            if shape.is_some_and(Shape::is_sorted) {
                sort(&mut larger);
            }
            larger
        }
        (Literal::Dict(entries), _) => {
            let entry = |(at, (key, value)): (usize, &(Literal, Literal))| {
                (key.clone(), widened(value, None, part(at), random))
            };
            Literal::Dict(entries.iter().enumerate().map(entry).collect())
        }
        _ => value.clone(),
    }
}
