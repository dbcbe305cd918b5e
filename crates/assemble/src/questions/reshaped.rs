//! Builds lazy calls for an abduction whose result is a number. Sums, maxima and counts are won by a tiny input that has
//! the usual shape, and holds that number once, or so many items.

use python::literals::Literal;
use records::Call;

/// The lists of a call are cut to these items.
const CUTS: [(usize, usize); 3] = [(0, 1), (1, 2), (0, 2)];
/// The result is tried in place of so many numbers.
const MAX_POSITIONS: usize = 8;
/// So many items of a list or a text are each repeated, up to [`MAX_REPEATS`] times.
const MAX_REPEATED_ITEMS: usize = 6;
const MAX_REPEATS: i64 = 100;

/// Returns the calls that have the shape of `arguments`, and are built from `result`.
pub(super) fn calls(arguments: &[(String, String)], result: &str) -> Vec<Call> {
    let parsed = arguments.iter().map(|(_, source)| Literal::parse_with_code(source)).collect::<Option<Vec<_>>>();
    let (Some(values), Some(result @ (Literal::Int(_) | Literal::Float(_)))) = (parsed, Literal::parse(result)) else {
        return Vec::new();
    };

    let named = |values: Vec<Literal>| {
        Call::from_iter(arguments.iter().zip(values).map(|((name, _), value)| (name.clone(), value.source())))
    };
    holding_once(&values, &result).into_iter().chain(repeating(&values, &result)).map(named).collect()
}

/// Cuts the lists, puts the result in place of one number, and makes all other numbers 0 or 1.
fn holding_once(values: &[Literal], result: &Literal) -> Vec<Vec<Literal>> {
    let mut calls = Vec::new();
    for cut in CUTS {
        for (position, filler) in (0..MAX_POSITIONS).flat_map(|position| [(position, 0), (position, 1)]) {
            let mut call = values.to_vec();
            let mut numbers = Vec::new();
            for value in &mut call {
                cut_and_add_numbers(value, cut, &mut numbers);
            }
            if position >= numbers.len() {
                break;
            }

            for (index, number) in numbers.into_iter().enumerate() {
                *number = if index == position { result.clone() } else { Literal::Int(filler) };
            }
            calls.push(call);
        }
    }
    calls
}

fn cut_and_add_numbers<'a>(value: &'a mut Literal, cut: (usize, usize), numbers: &mut Vec<&'a mut Literal>) {
    let inner: Vec<&mut Literal> = match value {
        Literal::Int(_) | Literal::Float(_) => return numbers.push(value),
        Literal::List(items) | Literal::Set(items) => {
            if let Some(kept) = items.get(cut.0..cut.1) {
                *items = kept.to_vec();
            }
            items.iter_mut().collect()
        }
        Literal::Tuple(items) | Literal::Code { values: items, .. } => items.iter_mut().collect(),
        Literal::Dict(entries) => entries.iter_mut().map(|(_, item)| item).collect(),
        _ => return,
    };
    for item in inner {
        cut_and_add_numbers(item, cut, numbers);
    }
}

/// Replaces a list or a text by one of its items, repeated as often as the result says.
fn repeating(values: &[Literal], result: &Literal) -> Vec<Vec<Literal>> {
    let &Literal::Int(count @ 2..=MAX_REPEATS) = result else { return Vec::new() };
    let count = count as usize;

    let mut calls = Vec::new();
    for (position, value) in values.iter().enumerate() {
        let repeated: Vec<Literal> = match value {
            Literal::List(items) => {
                items.iter().take(MAX_REPEATED_ITEMS).map(|item| Literal::List(vec![item.clone(); count])).collect()
            }
            Literal::Str(text) => {
                text.chars().take(MAX_REPEATED_ITEMS).map(|it| Literal::Str(it.to_string().repeat(count))).collect()
            }
            _ => continue,
        };
        for replacement in repeated {
            let mut call = values.to_vec();
            call[position] = replacement;
            calls.push(call);
        }
    }
    calls
}
