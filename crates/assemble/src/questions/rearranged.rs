//! Rearranges a value as one builtin would. A reader who recognises a sort or a reversal needs to follow no code.

use python::literals::Literal;

/// Returns the value with this source sorted, reversed, split or in another case, as far as its type allows that.
pub(super) fn rearranged(source: &str) -> Vec<String> {
    let values = match Literal::parse(source) {
        Some(Literal::Str(text)) => of_text(&text),
        Some(Literal::List(items) | Literal::Tuple(items)) => of_items(items).into_iter().map(Literal::List).collect(),
        _ => Vec::new(),
    };
    values.iter().map(Literal::source).collect()
}

fn of_text(text: &str) -> Vec<Literal> {
    let texts = [text.chars().rev().collect(), text.to_uppercase(), text.to_lowercase(), text.trim().to_owned()];
    let words = text.split_whitespace().map(|word| Literal::Str(word.to_owned())).collect();
    texts.into_iter().map(Literal::Str).chain([Literal::List(words)]).collect()
}

fn of_items(items: Vec<Literal>) -> [Vec<Literal>; 3] {
    let sorted = sorted(&items);
    [items.into_iter().rev().collect(), sorted.iter().rev().cloned().collect(), sorted]
}

/// Sorts numbers and texts. Other items keep their order.
pub(super) fn sorted(items: &[Literal]) -> Vec<Literal> {
    let key = |item: &Literal| {
        let text = if let Literal::Str(text) = item { text.clone() } else { String::new() };
        (inputs::number(item).unwrap_or_default(), text)
    };

    let mut sorted = items.to_vec();
    sorted.sort_by(|left, right| {
        let ((left_number, left_text), (right_number, right_text)) = (key(left), key(right));
        left_number.total_cmp(&right_number).then(left_text.cmp(&right_text))
    });
    sorted
}
