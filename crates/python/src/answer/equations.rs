//! Finds what an answer says about calls of a function, as in `f(2) == 4` and `4 == f(2)`.

use std::ops::Range;

use ruff_text_size::Ranged;

use super::{
    blocks::{bracketed, code_chars},
    data::with_expression,
};
use crate::literals::{Literal, repr::canonical};

/// What stands between a call and its result.
const SIGNS: [&str; 8] = ["==", "=>", "->", "→", "=", "returns ", "gives ", "evaluates to "];
/// An equation after the first words, or before the second, is not asserted.
const DOUBTS: [&[&str]; 2] = [
    &["if", "whether", "suppose", "not true that", "false that"],
    &[" is false", " is wrong", " is not ", " would ", "?"],
];
const CLAUSE_ENDS: [&str; 7] = ["\n", ", ", "; ", ". ", " so ", " and ", " while "];
/// Bounds the equations of a text that are read, and the sides of each.
const MAX_READ: usize = 32;

/// The call that a deduction asks about.
pub struct Asked<'a> {
    /// The name of the function.
    pub name: &'a str,
    /// What stands between the parentheses.
    pub input: &'a str,
    /// The `repr` of the result. Only its types are used, to read JSON.
    pub output: &'a str,
}

pub(super) struct Equation<'a> {
    /// False if the call surely has other arguments, or if the sentence does not assert the equation.
    pub is_asked: bool,
    /// From the start of the call's line to the end of the last side.
    pub line: Range<usize>,
    /// The equation without the rest of its sentence.
    pub clause: Range<usize>,
    /// The texts that may be the side before the call, the longest first.
    pub left: Vec<&'a str>,
    /// The sides after the call.
    pub right: Vec<&'a str>,
}

/// The place and the arguments of each call that is not inside another.
pub(super) fn calls_of<'a>(name: &str, text: &'a str) -> Vec<(Range<usize>, &'a str)> {
    let (opening, mut calls, mut end) = (format!("{name}("), Vec::new(), 0);
    for (at, ..) in code_chars(text).filter(|(at, ..)| text[*at..].starts_with(&opening)) {
        let before = &text[..at];
        if at >= end && !before.ends_with(|c: char| c.is_alphanumeric() || c == '_') && !before.ends_with("def ") {
            let Some(inner) = bracketed(&text[at + name.len()..]) else { break };
            end = at + opening.len() + inner.len() + 1;
            calls.push((at..end, inner));
        }
    }
    calls
}

/// The last equations of a text, in its order.
pub(super) fn equations<'a>(asked: &Asked, text: &'a str) -> Vec<Equation<'a>> {
    let calls = calls_of(asked.name, text);
    let equation = |(call, arguments): &(Range<usize>, &str)| {
        let start = text[..call.start].rfind('\n').map_or(0, |at| at + 1);
        let (before, after) = (&text[start..call.start], &text[call.end..]);
        let is_asked = may_be_same(arguments, asked.input) && !arguments.contains(&format!("{}(", asked.name));
        let is_operand = [" + ", " - ", " * ", " / ", " % "].iter().any(|it| after.starts_with(it));
        // These signs are too weak to give a value, but they show that one belongs to something else.
        let is_foreign = is_operand || !is_asked && [" is ", ")", "\n"].iter().any(|it| after.starts_with(it));
        let (left, (right, length)) =
            (left_sides(before), right_sides(after, before.trim_start().starts_with("assert ")));
        let skipped = usize::from(before.starts_with(">>> ") && after.starts_with('\n'));
        let mut ends = code_chars(&after[skipped..]).filter(|it| it.2 == 0).map(|it| it.0 + skipped);
        let clause = ends.find(|at| CLAUSE_ENDS.iter().any(|it| after[*at..].starts_with(it))).unwrap_or(after.len());
        let lead = format!(" {}", before.trim_end_matches(['`', '$', '*', ' ']).to_lowercase());
        let words = || code_chars(&after[..clause]).map(|it| &after[it.0..]);
        let is_doubted = DOUBTS[0].iter().any(|it| lead.ends_with(&format!(" {it}")))
            || words().any(|rest| DOUBTS[1].iter().any(|it| rest.starts_with(it)));
        let first = if left.is_empty() { call.start } else { start };
        (is_foreign || !left.is_empty() || !right.is_empty()).then_some(Equation {
            is_asked: is_asked && !is_operand && !is_doubted,
            line: start..call.end + length,
            clause: first..call.end + clause,
            left,
            right,
        })
    };
    calls[calls.len().saturating_sub(MAX_READ)..].iter().filter_map(equation).collect()
}

/// The ends of a line before `==` that follow a word, not an operator.
fn left_sides(line: &str) -> Vec<&str> {
    let Some(side) = line.trim_end().strip_suffix("==") else { return Vec::new() };
    let follows_word = |at: &usize| {
        let before = side[..*at].trim_end_matches(['`', '$', ' ']);
        let is_apart = before.len() < *at && !side[*at..].starts_with(['`', '$', ' ']);
        *at == 0 || is_apart && (before.is_empty() || before.ends_with(|c: char| c.is_alphabetic() || ":.".contains(c)))
    };
    code_chars(side).map(|it| it.0).filter(follows_word).take(MAX_READ).map(|at| &side[at..]).collect()
}

/// Splits a text such as `= 1 + 2 = 3` at its equals signs, up to the end of the statement. Returns the sides and the
/// number of bytes read. The message of an assertion is not read.
fn right_sides(text: &str, is_assertion: bool) -> (Vec<&str>, usize) {
    let signed = text.trim_start_matches(['`', '*', '$', ' ']);
    let Some(rest) = SIGNS.iter().find_map(|sign| signed.strip_prefix(sign)) else { return (Vec::new(), 0) };
    let (mut sides, mut start, mut end) = (Vec::new(), 0, rest.len());
    for (at, char, _) in code_chars(rest).filter(|(.., depth)| *depth == 0) {
        if char == '\n' || char == ',' && is_assertion || sides.len() == MAX_READ {
            end = at;
            break;
        } else if char == '=' && !rest[..at].ends_with(['!', '<', '>']) {
            sides.extend(Some(&rest[start..at]).filter(|side| !side.is_empty()));
            start = at + 1;
        }
    }
    sides.push(&rest[start..end]);
    (sides, text.len() - rest.len() + end)
}

/// The sentences that are about other arguments, as in "for x=3".
pub(super) fn other_sentences(asked: &Asked, text: &str) -> Vec<Range<usize>> {
    let ends =
        code_chars(text).filter(|(at, char, depth)| *depth == 0 && (*char == '\n' || text[*at..].starts_with(". ")));
    let mut start = 0;
    let sentences = ends.map(|it| it.0 + 1).chain([text.len()]).map(|end| std::mem::replace(&mut start, end)..end);
    let is_other = |sentence: &Range<usize>| {
        let sentence = text[sentence.clone()].replace(" = ", "=").replace('`', "");
        let arguments =
            sentence.split_once("or ").filter(|it| it.0.ends_with(['f', 'F'])).and_then(|it| it.1.split(' ').next());
        let arguments = arguments.map(|it| it.trim_end().trim_end_matches([',', '.', ':']));
        arguments.is_some_and(|it| {
            it.split_once('=').is_some_and(|it| asked.input.starts_with(&format!("{}=", it.0)))
                && !may_be_same(it, asked.input)
        })
    };
    sentences.filter(is_other).collect()
}

/// False if both calls have a literal for the same parameter, and the two differ.
pub(super) fn may_be_same(arguments: &str, asked: &str) -> bool {
    let read = |text: &str| {
        let source = format!("f({text}\n)");
        with_expression(&source, |call| {
            let arguments = &call.as_call_expr()?.arguments;
            let keywords = arguments.keywords.iter().map(|it| (it.arg.as_ref().map(ToString::to_string), &it.value));
            let all = arguments.args.iter().map(|it| (None, it)).chain(keywords);
            Some(all.map(|(name, value)| (name, Literal::parse(&source[value.range()]))).collect::<Vec<_>>())
        })
    };
    let (Some(arguments), Some(asked)) = (read(arguments), read(asked)) else { return true };
    arguments.iter().enumerate().all(|(at, (name, value))| {
        let by_name = asked.iter().find(|it| name.is_some() && it.0 == *name);
        let other =
            by_name.or(asked.get(at).filter(|it| name.is_none() || it.0.is_none())).and_then(|it| it.1.as_ref());
        value.as_ref().zip(other).is_none_or(|(a, b)| canonical(&a.source()) == canonical(&b.source()))
    })
}
