//! Reads a list of numbered calls, such as `1, 4-6 (absurd)`. It reads all of the list, or nothing.

use std::collections::BTreeSet;

#[derive(Clone, Debug, PartialEq)]
enum Token {
    Number(usize),
    Word(String),
    /// Any dash, or `..`.
    Dash,
    Colon,
    Comma,
}
use Token::{Colon, Comma, Dash, Number, Word};

/// The numbers in the text of a field, and the prose after them. There are `count` calls, from 1.
pub fn read(text: &str, count: usize) -> Option<(BTreeSet<usize>, String)> {
    // An indented line goes on with the remark of its bullet.
    let is_remark = |line: &str| line.starts_with("  ") && !matches!(without_prefix(&tokens(line)), [Number(_), ..]);
    let has_bullets = text.lines().any(|line| line.starts_with(['-', '*', '•', '+']));
    let mut lines =
        text.lines().enumerate().filter(|(at, it)| *at == 0 || !has_bullets || !is_remark(it)).map(|it| it.1.trim());
    let first = lines.next().unwrap_or_default().split(" # ").next().unwrap_or_default();
    let is_empty = tokens(first).iter().all(|it| *it == Comma);
    let is_open = is_empty && !first.contains(']') || first.ends_with(',') && !first.contains([']', '"']);
    let mut numbers = if is_empty { first.contains('[').then(BTreeSet::new) } else { Some(line(first, count, false)?) };
    let mut lines = lines.filter(|it| !it.is_empty()).peekable();
    while let Some(next) = lines.peek() {
        let bullet = next.strip_prefix(['-', '*', '•', '+']).filter(|it| it.starts_with(' '));
        // `4. Further calls` is a heading or an enumeration.
        let is_enumerated = next.trim_start_matches(|it: char| it.is_ascii_digit()).starts_with(['.', ')']);
        let item = bullet.unwrap_or(next);
        let begins_with_call = matches!(without_prefix(&tokens(item)), [Number(_), ..]);
        if numbers.is_some() && (is_enumerated || !begins_with_call) {
            // A bullet may name a call in other words.
            if bullet.is_some() && is_open {
                return None;
            }
            break;
        }
        let named = line(item, count, bullet.is_some()).filter(|_| !is_enumerated)?;
        // After a complete list, further lines can only explain it.
        if !is_open && !numbers.as_ref().is_some_and(|it| it.is_superset(&named)) {
            return None;
        }
        numbers.get_or_insert_default().extend(named);
        lines.next();
    }
    Some((numbers?, lines.collect::<Vec<_>>().join("\n")))
}

/// Whether some text may add a call to those that are `named`, or take one back.
pub fn may_amend(text: &str, named: &BTreeSet<usize>, count: usize) -> bool {
    let amends = |clause: &str| {
        let tokens = tokens(clause);
        let says =
            |cues: &str| tokens.iter().any(|it| matches!(it, Word(word) if cues.split(' ').any(|cue| cue == word)));
        let calls = || tokens.iter().filter_map(|it| if let Number(number) = it { Some(*number) } else { None });
        let is_bullet = clause.trim_start().starts_with(['-', '*']);
        let has_other = calls().any(|it| (1..=count).contains(&it) && !named.contains(&it));
        let names_call = matches!(without_prefix(tokens.strip_prefix(&[Dash]).unwrap_or(&tokens)), [Number(it), ..] if !named.contains(it));
        match says("fine stay stays keep except") {
            true => calls().any(|it| named.contains(&it)),
            false => has_other && (says("also drop same maybe perhaps") || is_bullet && names_call),
        }
    };
    text.split(['\n', ';', '(', ')', '.']).flat_map(|it| it.split(" # ")).any(amends)
}

/// Leaves out decoration, remarks in parentheses, and values such as `x=3` or `[1, 2]` in a remark.
fn tokens(line: &str) -> Vec<Token> {
    let has_outer_text = !line.trim_start_matches([' ', '*', '`', '"']).starts_with('(');
    let (mut tokens, mut depth, mut rest) = (Vec::new(), 0, line);
    while let Some(first) = rest.chars().next() {
        let length = match first {
            _ if first.is_ascii_digit() => rest.find(|it: char| !it.is_ascii_digit()),
            _ if first.is_alphabetic() => rest.find(|it: char| !it.is_alphanumeric() && !"_=/".contains(it)),
            _ => Some(if rest.starts_with("..") { 2 } else { first.len_utf8() }),
        };
        let (text, after) = rest.split_at(length.unwrap_or(rest.len()));
        let is_remark = first == '(' && has_outer_text || first == '[' && (depth > 0 || tokens.contains(&Colon));
        match first {
            _ if is_remark => depth += 1,
            ')' | ']' if depth > 0 => depth -= 1,
            _ if depth > 0 => {}
            _ if first.is_ascii_digit() => tokens.push(Number(text.parse().unwrap_or(usize::MAX))),
            _ if first.is_alphabetic() => tokens.push(Word(text.to_lowercase())),
            '-' | '\u{2010}'..='\u{2015}' | '\u{2212}' | '~' => tokens.push(Dash),
            '.' if text == ".." => tokens.push(Dash),
            ':' | '→' => tokens.push(Colon),
            ',' | ';' | '&' | '，' | '、' => tokens.push(Comma),
            _ => {}
        }
        rest = after;
    }
    tokens
}

/// Skips what may stand before a number.
fn without_prefix(mut tokens: &[Token]) -> &[Token] {
    while let [first, rest @ ..] = tokens
        && (*first == Comma || matches!(first, Word(it) if ["and", "call", "calls"].contains(&it.as_str())))
    {
        tokens = rest;
    }
    tokens
}

/// The calls in one line. `None` if a remark may name further ones, or take some back.
fn line(text: &str, count: usize, is_bullet: bool) -> Option<BTreeSet<usize>> {
    let (tokens, mut named) = (tokens(text), BTreeSet::new());
    let mut rest = without_prefix(&tokens);
    match rest {
        [Number(_), ..] => {}
        [Dash] => return Some(named),
        [Word(word), remark @ ..] if ["none", "nothing", "no", "null", "n/a"].contains(&word.as_str()) => rest = remark,
        [Word(word), remark @ ..] if word == "all" && matches!(remark, [] | [Dash | Colon | Comma, ..]) => {
            let has_exception = remark.iter().any(|it| matches!(it, Number(_)));
            return (!has_exception).then(|| (1..=count).collect());
        }
        _ => return None,
    }
    while let [Number(first), after @ ..] = rest {
        let (last, after) = match after {
            [Dash, Number(last), after @ ..] if last > first => (*last, after),
            [Word(word), Number(last), after @ ..] if last > first && (word == "to" || word == "through") => {
                (*last, after)
            }
            _ => (*first, after),
        };
        // `3 - 5 items are too many` is no range.
        if last > *first && text.contains(" - ") && matches!(without_prefix(after), [Word(_), ..]) {
            return None;
        }
        named.extend(*first..=last.min(count));
        // `2 calls (1 and 4)` begins with a count.
        if matches!(after, [Word(word)] if word == "calls") {
            return None;
        }
        rest = without_prefix(after);
        // A remark may be followed by another call with its remark.
        if matches!(rest, [Dash | Colon, ..]) {
            let begins_item = |at: &usize| {
                rest[*at] == Comma && matches!(without_prefix(&rest[*at..]), [Number(_), Dash | Colon, Word(_), ..])
            };
            if let Some(next) = (0..rest.len()).find(begins_item) {
                is_only_remark(&rest[..next], &named, count, is_bullet).then_some(())?;
                rest = without_prefix(&rest[next..]);
            }
        }
    }
    is_only_remark(rest, &named, count, is_bullet).then_some(named)
}

/// A bullet is about one call, so a number in its remark is a value, unless it stands like a call in a list.
fn is_only_remark(remark: &[Token], named: &BTreeSet<usize>, count: usize, is_bullet: bool) -> bool {
    let may_be_call = |(at, token): (usize, &Token)| match token {
        Number(number) if (1..=count).contains(number) && !named.contains(number) => {
            !is_bullet || at == 0 || without_prefix(&remark[at - 1..=at]).len() == 1
        }
        Word(word) if word == "keep" => !named.is_empty(),
        Word(word) => !is_bullet && ["first", "last"].contains(&&**word),
        _ => false,
    };
    !remark.iter().enumerate().any(may_be_call)
}
