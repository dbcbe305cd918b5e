//! Builds lazy calls for an abduction whose result is a number or a text. Sums, maxima and counts are won by a tiny input
//! that has the usual shape, and holds the result once or everywhere, or so many items.

use python::literals::Literal;
use records::Call;

/// The lists of a call are cut to these items.
const CUTS: [(usize, usize); 3] = [(0, 1), (1, 2), (0, 2)];
const UNCUT: (usize, usize) = (0, usize::MAX);
/// The result is tried in place of so many numbers.
const MAX_POSITIONS: usize = 8;
/// So many items of a list or a text are each repeated, up to [`MAX_REPEATS`] times.
const MAX_REPEATED_ITEMS: usize = 6;
const MAX_REPEATS: i64 = 100;

/// Returns the calls that have the shape of `arguments`, and are built from `result`.
pub(super) fn calls(arguments: &[(String, String)], result: &str) -> Vec<Call> {
    let parsed = arguments.iter().map(|(_, source)| Literal::parse_with_code(source)).collect::<Option<Vec<_>>>();
    let (Some(values), Some(result)) = (parsed, Literal::parse(result)) else {
        return Vec::new();
    };

    let named = |values: Vec<Literal>| {
        Call::from_iter(arguments.iter().zip(values).map(|((name, _), value)| (name.clone(), value.source())))
    };
    let calls = [holding_once, holding_everywhere, repeating].into_iter().flat_map(|build| build(&values, &result));
    calls.map(named).collect()
}

/// Puts the result in place of all numbers, or of all texts.
fn holding_everywhere(values: &[Literal], result: &Literal) -> Vec<Vec<Literal>> {
    let filled = |cut| {
        let mut call = values.to_vec();
        let places = cut_and_find_places(&mut call, cut, result);
        let has_places = !places.is_empty();
        places.into_iter().for_each(|place| *place = result.clone());
        has_places.then_some(call)
    };
    CUTS.into_iter().chain([UNCUT]).filter_map(filled).collect()
}

/// Cuts the lists, puts the result in place of one number, and makes all other numbers 0 or 1.
fn holding_once(values: &[Literal], result: &Literal) -> Vec<Vec<Literal>> {
    if !is_number(result) {
        return Vec::new();
    }

    let mut calls = Vec::new();
    for cut in CUTS {
        for (position, filler) in (0..MAX_POSITIONS).flat_map(|position| [(position, 0), (position, 1)]) {
            let mut call = values.to_vec();
            let numbers = cut_and_find_places(&mut call, cut, result);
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

/// Cuts the lists among `values`, and returns the numbers in them if `result` is one, or else the texts if it is one.
fn cut_and_find_places<'a>(
    values: impl IntoIterator<Item = &'a mut Literal>,
    cut: (usize, usize),
    result: &Literal,
) -> Vec<&'a mut Literal> {
    let mut places = Vec::new();
    for value in values {
        let inner: Vec<&mut Literal> = match value {
            Literal::List(items) | Literal::Set(items) => {
                if let Some(kept) = items.get(cut.0..cut.1) {
                    *items = kept.to_vec();
                }
                items.iter_mut().collect()
            }
            Literal::Tuple(items) | Literal::Code { values: items, .. } => items.iter_mut().collect(),
            Literal::Dict(entries) => entries.iter_mut().map(|(_, item)| item).collect(),
            leaf => {
                let are_texts = matches!((&*leaf, result), (Literal::Str(_), Literal::Str(_)));
                places.extend((are_texts || is_number(leaf) && is_number(result)).then_some(leaf));
                continue;
            }
        };
        places.extend(cut_and_find_places(inner, cut, result));
    }
    places
}

fn is_number(value: &Literal) -> bool {
    matches!(value, Literal::Int(_) | Literal::Float(_))
}

/// Replaces a list or a text by one of its items, repeated as often as the result says. A list also counts up to it.
fn repeating(values: &[Literal], result: &Literal) -> Vec<Vec<Literal>> {
    let &Literal::Int(count @ 2..=MAX_REPEATS) = result else { return Vec::new() };
    let count = count as usize;

    let mut calls = Vec::new();
    for (position, value) in values.iter().enumerate() {
        let repeated: Vec<Literal> = match value {
            Literal::List(items) => {
                let repeats = items.iter().take(MAX_REPEATED_ITEMS).map(|item| vec![item.clone(); count]);
                repeats.chain([(1..=count as i64).map(Literal::Int).collect()]).map(Literal::List).collect()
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
