//! Finds questions whose answers can be copied from the prompt, with only other punctuation.

use python::literals::Literal;

/// Whether the result has the letters and digits of an argument, in their order, as `[7, 6]` has those of `'7 6'`.
pub(super) fn is_reformatted(arguments: &[(String, String)], result: &str) -> bool {
    let content = words_of(result).concat();
    !content.is_empty() && arguments.iter().any(|(_, argument)| words_of(argument).concat() == content)
}

/// Whether the result only selects and arranges parts of the arguments. These parts then make an input that gives it.
pub(super) fn is_selection(arguments: &[(String, String)], result: &str) -> bool {
    let given = Vec::from_iter(arguments.iter().flat_map(|(_, argument)| words_of(argument)));
    let given_text = given.concat();
    let is_number = |word: &str| word.parse::<f64>().is_ok();

    match words_of(result).as_slice() {
        [] => false,
        // One number that is also among the arguments may well be computed.
        [word] if is_number(word) => false,
        words => {
            words.iter().all(|word| if is_number(word) { given.contains(word) } else { given_text.contains(word) })
        }
    }
}

/// Returns the runs of letters and digits in the texts and numbers of a value. A number keeps its sign.
fn words_of(source: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut add_words = |value: &Literal| match value {
        Literal::Str(text) => {
            let runs = text.split(|letter: char| !letter.is_alphanumeric()).filter(|run| !run.is_empty());
            words.extend(runs.map(str::to_owned));
        }
        Literal::Int(_) | Literal::Float(_) | Literal::Bool(_) | Literal::Bytes(_) => words.push(value.source()),
        _ => {}
    };
    if let Some(value) = Literal::parse_with_code(source) {
        value.walk(&mut add_words);
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_are_told_from_computed_results() {
        for (argument, result, expected) in [
            ("'7 6 4'", "[7, 6, 4]", [true, true]),
            ("[('a', [2]), ('b', [3])]", "{'a': [2], 'b': [3]}", [true, true]),
            ("'MTW'", "['M', 'T', 'W']", [true, true]),
            ("{'a': 5, 'b': 3, 'c': 4}", "[('a', 5), ('c', 4)]", [false, true]),
            ("{'ann': 5, 'bo': 3}", "'bo'", [false, true]),
            ("[12, 5, 7]", "[2, 5]", [false, false]),
            ("[2, -3]", "[2, 3]", [false, false]),
            ("[3, 4, 7, 1]", "7", [false, false]),
            ("'Red Fox'", "'red-fox'", [false, false]),
            ("'{[('", "')]}'", [false, false]),
        ] {
            let arguments = [("x".to_owned(), argument.to_owned())];
            assert_eq!([is_reformatted(&arguments, result), is_selection(&arguments, result)], expected, "{result}");
        }
    }
}
