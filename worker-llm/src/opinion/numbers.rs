//! Reads a list of numbered calls from a model's answer, such as `1, 4-6 (absurd)`.
//!
//! The prompt numbers the calls from 1 to `call_count`. Models add remarks to their lists, and a remark may name a
//! further call or take one back. Half a list would keep the wrong calls, so in doubt nothing is read.

use std::collections::BTreeSet;

use super::tokens::{
    ListToken::{self, Colon, Comma, Dash, Number, Word},
    leading_number, skip_fillers, tokenize,
};

const BULLETS: [char; 4] = ['-', '*', '•', '+'];

/// The words with which a model says that its list is empty.
const WORDS_FOR_NONE: [&str; 5] = ["none", "nothing", "no", "null", "n/a"];

/// Next to the number of a listed call, these words suggest that the model is removing the call from the list.
const WORDS_THAT_TAKE_BACK: [&str; 5] = ["fine", "stay", "stays", "keep", "except"];

/// Next to the number of an unlisted call, these words suggest that the model is adding the call to the list.
const WORDS_THAT_ADD: [&str; 5] = ["also", "drop", "same", "maybe", "perhaps"];

/// Reads the list in the text of a field. Returns `None` if there is no list, or if it is unclear.
pub fn read(text: &str, call_count: usize) -> Option<BTreeSet<usize>> {
    let mut lines = lines_without_indented_remarks(text);
    let first_line = lines.next().unwrap_or_default();
    let ListStart { mut numbers, is_open } = read_first_line(first_line, call_count)?;

    let mut lines = lines.filter(|line| !line.is_empty()).peekable();
    while let Some(&line) = lines.peek() {
        let after_bullet = line.strip_prefix(BULLETS).filter(|rest| rest.starts_with(' '));
        let is_bullet = after_bullet.is_some();
        let item = after_bullet.unwrap_or(line);

        if is_enumerated(line) {
            break;
        }
        // The first item may be a word such as `none`. After that, a line without a number ends the list.
        if numbers.is_some() && !begins_with_number(item) {
            // While the list goes on, a bullet without a number may name a call in words, so the list is unclear.
            if is_bullet && is_open {
                return None;
            }
            break;
        }

        let named = read_line(item, call_count, is_bullet)?;
        // Once the list is complete, a further line that adds a new number makes the answer unclear.
        let only_explains = numbers.as_ref().is_some_and(|numbers| numbers.is_superset(&named));
        if !is_open && !only_explains {
            return None;
        }
        numbers.get_or_insert_default().extend(named);
        lines.next();
    }

    numbers
}

/// Returns the trimmed lines of a text. In a list with bullets, an indented line that begins with no number continues
/// the remark of its bullet, and is left out.
fn lines_without_indented_remarks(text: &str) -> impl Iterator<Item = &str> {
    let has_bullets = text.lines().any(|line| line.starts_with(BULLETS));
    let is_remark = move |line: &str| has_bullets && line.starts_with("  ") && !begins_with_number(line);

    let mut lines = text.lines();
    let first_line = lines.next();
    let further_lines = lines.filter(move |line| !is_remark(line));
    first_line.into_iter().chain(further_lines).map(str::trim)
}

/// What the line of the label says about a list.
struct ListStart {
    /// `None` if the list has not begun yet.
    numbers: Option<BTreeSet<usize>>,
    /// Whether the list goes on in the next lines.
    is_open: bool,
}

fn read_first_line(line: &str, call_count: usize) -> Option<ListStart> {
    let without_comment = line.split(" # ").next().unwrap_or_default();
    let has_content = tokenize(without_comment).iter().any(|token| *token != Comma);

    if !has_content {
        // `[]` is a complete list, and `[` begins one.
        let numbers = without_comment.contains('[').then(BTreeSet::new);
        return Some(ListStart { numbers, is_open: !without_comment.contains(']') });
    }

    // A comma after `]` or a quote belongs to the JSON around the list.
    let is_open = without_comment.ends_with(',') && !without_comment.contains([']', '"']);
    Some(ListStart { numbers: Some(read_line(without_comment, call_count, false)?), is_open })
}

fn begins_with_number(text: &str) -> bool {
    leading_number(&tokenize(text)).is_some()
}

/// Whether the line begins like `4. Further calls`. Such a number counts headings or items, and names no call.
fn is_enumerated(line: &str) -> bool {
    line.trim_start_matches(|character: char| character.is_ascii_digit()).starts_with(['.', ')'])
}

/// Reads the calls in one line. Returns `None` if a remark in it may name further calls, or take some back.
fn read_line(line: &str, call_count: usize, is_bullet: bool) -> Option<BTreeSet<usize>> {
    let tokens = tokenize(line);
    let list = skip_fillers(&tokens);
    match list {
        [Number(_), ..] => read_numbers(list, line, call_count, is_bullet),
        // A dash alone stands for an empty list.
        [Dash] => Some(BTreeSet::new()),
        // Only a remark may follow such a word, because `none 2` contradicts itself.
        [first, rest @ ..] if first.is_any_of(&WORDS_FOR_NONE) => {
            read_numbers(rest, line, call_count, is_bullet).filter(BTreeSet::is_empty)
        }
        // `all calls are fine` means the opposite, so only a separator may follow `all`.
        [Word(word), remark @ ..] if word == "all" && matches!(remark, [] | [Dash | Colon | Comma, ..]) => {
            let has_exception = remark.iter().any(|token| matches!(token, Number(_)));
            if has_exception { None } else { Some((1..=call_count).collect()) }
        }
        _ => None,
    }
}

/// Reads the numbers and ranges at the start of `tokens`, which come from `line`, and checks the remarks after them.
fn read_numbers(tokens: &[ListToken], line: &str, call_count: usize, is_bullet: bool) -> Option<BTreeSet<usize>> {
    let mut named = BTreeSet::new();
    let mut rest = tokens;

    while let [Number(first), after_first @ ..] = rest {
        let (last, after_range) = end_of_range(*first, after_first);

        // `3 - 5 items are too many` is a call with a remark, and no range.
        let is_followed_by_word = matches!(skip_fillers(after_range), [Word(_), ..]);
        if last > *first && line.contains(" - ") && is_followed_by_word {
            return None;
        }
        // `2 calls (1 and 4)` begins with a count, and not with a call.
        if matches!(after_range, [Word(word)] if word == "calls") {
            return None;
        }
        named.extend(*first..=last.min(call_count));
        rest = skip_fillers(after_range);

        if let Some(next_item) = item_after_remark(rest) {
            let (remark, further_items) = rest.split_at(next_item);
            if may_change_list(remark, &named, call_count, is_bullet) {
                return None;
            }
            rest = skip_fillers(further_items);
        }
    }

    if may_change_list(rest, &named, call_count, is_bullet) { None } else { Some(named) }
}

/// Reads the end of a range such as `2-4` or `2 to 4`, and returns it with the tokens after it. If the number `first`
/// begins no range, it is also the end.
fn end_of_range(first: usize, after_first: &[ListToken]) -> (usize, &[ListToken]) {
    if let [link, Number(last), after_range @ ..] = after_first
        && (*link == Dash || link.is_any_of(&["to", "through"]))
        && *last > first
    {
        return (*last, after_range);
    }
    (first, after_first)
}

/// If the tokens are a remark that is followed by another call with its own remark, as in `- absurd; 3: garbled`,
/// returns the position of the separator before that call.
fn item_after_remark(tokens: &[ListToken]) -> Option<usize> {
    if !matches!(tokens, [Dash | Colon, ..]) {
        return None;
    }
    (0..tokens.len()).find(|&position| {
        tokens[position] == Comma && matches!(skip_fillers(&tokens[position..]), [Number(_), Dash | Colon, Word(_), ..])
    })
}

/// Whether a remark might add a call to the list or remove one. `named` holds the calls listed so far.
fn may_change_list(remark: &[ListToken], named: &BTreeSet<usize>, call_count: usize, is_bullet: bool) -> bool {
    remark.iter().enumerate().any(|(position, token)| match token {
        Number(number) if is_other_call(*number, named, call_count) => {
            // A bullet is about one call. So a number in its remark is a value, unless it comes first or follows a
            // comma, `and` or `call`.
            let stands_like_call = position == 0 || remark[position - 1].is_filler();
            !is_bullet || stands_like_call
        }
        // `keep` may take a named call back.
        Word(word) if word == "keep" => !named.is_empty(),
        // `the last one` names a call without its number.
        _ => !is_bullet && token.is_any_of(&["first", "last"]),
    })
}

/// Whether the `prose` after a list may add a call to the `named` ones, or take one back.
pub fn may_amend(prose: &str, named: &BTreeSet<usize>, call_count: usize) -> bool {
    let mut clauses = prose.split(['\n', ';', '(', ')', '.']).flat_map(|clause| clause.split(" # "));
    clauses.any(|clause| clause_may_amend(clause, named, call_count))
}

fn clause_may_amend(clause: &str, named: &BTreeSet<usize>, call_count: usize) -> bool {
    let tokens = tokenize(clause);
    let has_any_of = |words: &[&str]| tokens.iter().any(|token| token.is_any_of(words));
    let mut numbers = tokens.iter().filter_map(ListToken::as_number);

    if has_any_of(&WORDS_THAT_TAKE_BACK) {
        return numbers.any(|number| named.contains(&number));
    }
    if !numbers.any(|number| is_other_call(number, named, call_count)) {
        return false;
    }

    let is_bullet = clause.trim_start().starts_with(['-', '*']);
    let after_dash = tokens.strip_prefix(&[Dash]).unwrap_or(&tokens);
    let begins_with_new_number = leading_number(after_dash).is_some_and(|number| !named.contains(&number));
    has_any_of(&WORDS_THAT_ADD) || (is_bullet && begins_with_new_number)
}

/// Whether `number` is that of a call which is not among the `named` ones.
fn is_other_call(number: usize, named: &BTreeSet<usize>, call_count: usize) -> bool {
    (1..=call_count).contains(&number) && !named.contains(&number)
}
