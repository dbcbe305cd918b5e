//! Treats lists, tuples and sets alike.

use std::cmp::Ordering;

use python::literals::Literal;

use crate::input::number;

/// Returns the elements of a list, tuple or set.
pub fn elements(value: &Literal) -> Option<&[Literal]> {
    let (Literal::List(items) | Literal::Tuple(items) | Literal::Set(items)) = value else { return None };
    Some(items)
}

/// Returns a collection with these items, of the same type as `like`.
pub fn with_elements(like: &Literal, items: Vec<Literal>) -> Literal {
    match like {
        Literal::Tuple(_) => Literal::Tuple(items),
        Literal::Set(_) => Literal::Set(items),
        _ => Literal::List(items),
    }
}

/// Compares two texts or two numbers. Other values have no order.
pub fn order(left: &Literal, right: &Literal) -> Option<Ordering> {
    match (left, right) {
        (Literal::Str(left), Literal::Str(right)) => Some(left.cmp(right)),
        _ => number(left)?.partial_cmp(&number(right)?),
    }
}

/// Sorts a list or tuple of numbers or of texts. Other values stay as they are.
pub fn sort(value: &mut Literal) {
    if let Literal::List(items) | Literal::Tuple(items) = value
        && items.iter().all(|item| order(item, &items[0]).is_some())
    {
        items.sort_by(|left, right| order(left, right).unwrap_or(Ordering::Equal));
    }
}
