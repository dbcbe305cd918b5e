//! Finds equations: what an answer says about calls of a function, as in `f(2) == 4` and `4 == f(2)`.
//!
//! The *asked call* is the call whose result a deduction asks for. A side is a text before or after an equals sign:
//! `f(2) = 1 + 3 = 4` has two sides after the call.

use std::ops::Range;

use markup::lexing::{bracketed, code_offsets, offsets_outside_brackets, starts_with_any};
use python::literals::{Literal, repr::canonical};
use ruff_python_ast::Expr;
use ruff_text_size::Ranged;

use super::{data::with_expression, names::ProgramNames};

/// The signs and words that stand between a call and its result.
const SIGNS: [&str; 8] = ["==", "=>", "->", "→", "=", "returns ", "gives ", "evaluates to "];
/// A sentence does not assert an equation that comes directly after these words.
const DOUBTS_BEFORE: [&str; 5] = ["if", "whether", "suppose", "not true that", "false that"];
/// A sentence does not assert an equation whose clause goes on with these words.
const DOUBTS_AFTER: [&str; 5] = [" is false", " is wrong", " is not ", " would ", "?"];
const CLAUSE_ENDS: [&str; 7] = ["\n", ", ", "; ", ". ", " so ", " and ", " while "];
/// At most this many calls of a text are read, from its end.
const MAX_CALLS: usize = 32;
/// Bounds the number of sides that are read before a call, and after it.
const MAX_SIDES: usize = 32;

/// The call that a deduction asks about.
pub struct AskedCall<'a> {
    /// The name of the function.
    pub name: &'a str,
    /// What stands between the parentheses.
    pub input: &'a str,
    /// The `repr` of the result. Only its types are used, to read JSON.
    pub output: &'a str,
    /// The names of the program that the result may use.
    pub names: &'a ProgramNames,
}

/// A call of the function, with what the text says that it equals.
pub(super) struct Equation<'a> {
    /// Whether the equation may give the result of the asked call. It does not if the call surely has other arguments,
    /// if the call is only an operand, or if the sentence does not assert the equation.
    pub is_asked: bool,
    /// The bytes from the start of the call's line to the end of the last side.
    pub line: Range<usize>,
    /// The bytes of the equation without the rest of its sentence.
    pub clause: Range<usize>,
    /// The texts that may be the side before the call, the longest first.
    pub left: Vec<&'a str>,
    /// The sides after the call.
    pub right: Vec<&'a str>,
}

/// A call of a function in a text.
pub(super) struct CallInText<'a> {
    /// The bytes from the name of the function to the closing parenthesis.
    pub range: Range<usize>,
    /// What stands between the parentheses.
    pub arguments: &'a str,
}

/// Returns each call of the function `name` that is not inside another call of it.
pub(super) fn calls_of<'a>(name: &str, text: &'a str) -> Vec<CallInText<'a>> {
    let opening = format!("{name}(");
    let mut calls = Vec::new();
    let mut previous_end = 0;

    for start in code_offsets(text).filter(|offset| text[*offset..].starts_with(&opening)) {
        let before = &text[..start];
        let is_nested = start < previous_end;
        let is_end_of_longer_name = before.ends_with(|c: char| c.is_alphanumeric() || c == '_');
        if is_nested || is_end_of_longer_name || before.ends_with("def ") {
            continue;
        }

        let Some(arguments) = bracketed(&text[start + name.len()..]) else { break };
        let end = start + opening.len() + arguments.len() + ")".len();
        calls.push(CallInText { range: start..end, arguments });
        previous_end = end;
    }
    calls
}

/// Returns the last equations of a text, in the order of the text.
pub(super) fn equations<'a>(asked: &AskedCall, text: &'a str) -> Vec<Equation<'a>> {
    let calls = calls_of(asked.name, text);
    let last_calls = &calls[calls.len().saturating_sub(MAX_CALLS)..];
    last_calls.iter().filter_map(|call| equation_around(call, asked, text)).collect()
}

/// Reads what the text says about one call. Returns `None` if it only mentions the call.
fn equation_around<'a>(call: &CallInText, asked: &AskedCall, text: &'a str) -> Option<Equation<'a>> {
    let line_start = text[..call.range.start].rfind('\n').map_or(0, |newline| newline + 1);
    let before = &text[line_start..call.range.start];
    let after = &text[call.range.end..];

    let has_nested_call = call.arguments.contains(&format!("{}(", asked.name));
    let may_be_asked_call = may_be_same(call.arguments, asked.input) && !has_nested_call;
    let is_operand = starts_with_any(after, &[" + ", " - ", " * ", " / ", " % "]);
    // What follows one of these texts is not read as the call's result. But if the call has other arguments than the
    // asked ones, they show that a nearby value belongs to that other call.
    let has_weak_sign = starts_with_any(after, &[" is ", ")", "\n"]);
    let is_about_other_value = is_operand || (!may_be_asked_call && has_weak_sign);

    let left = left_sides(before);
    let is_assertion = before.trim_start().starts_with("assert ");
    let (right, right_length) = right_sides(after, is_assertion);
    if left.is_empty() && right.is_empty() && !is_about_other_value {
        return None;
    }

    let clause_length = clause_length(before, after);
    let clause_start = if left.is_empty() { call.range.start } else { line_start };
    Some(Equation {
        is_asked: may_be_asked_call && !is_operand && !is_doubted(before, after, clause_length),
        line: line_start..call.range.end + right_length,
        clause: clause_start..call.range.end + clause_length,
        left,
        right,
    })
}

/// Returns how many bytes of the text `after` a call belong to the call's clause. `before` is what precedes the call on
/// its line.
fn clause_length(before: &str, after: &str) -> usize {
    // In an interactive session, the result stands on the next line, so the first line break does not end the clause.
    let is_in_session = before.starts_with(">>> ") && after.starts_with('\n');
    let skipped = if is_in_session { "\n".len() } else { 0 };

    let mut offsets = offsets_outside_brackets(&after[skipped..]).map(|offset| offset + skipped);
    let end = offsets.find(|offset| starts_with_any(&after[*offset..], &CLAUSE_ENDS));
    end.unwrap_or(after.len())
}

/// Whether the words around a call show that the sentence does not assert the equation.
fn is_doubted(before: &str, after: &str, clause_length: usize) -> bool {
    let words_before = format!(" {}", before.trim_end_matches(['`', '$', '*', ' ']).to_lowercase());
    if DOUBTS_BEFORE.iter().any(|doubt| words_before.ends_with(&format!(" {doubt}"))) {
        return true;
    }
    code_offsets(&after[..clause_length]).any(|offset| starts_with_any(&after[offset..], &DOUBTS_AFTER))
}

/// If `line` ends with `==`, returns the texts that may be the left side of that sign. Such a text begins at the start
/// of the line or after a word, but not after an operator. For `So 4 ==`, these are `So 4` and `4`.
fn left_sides(line: &str) -> Vec<&str> {
    const GAP: [char; 3] = ['`', '$', ' '];
    let Some(before_sign) = line.trim_end().strip_suffix("==") else { return Vec::new() };

    let may_begin_side = |offset: &usize| {
        let (before, side) = before_sign.split_at(*offset);
        let follows_gap = before.ends_with(GAP) && !side.starts_with(GAP);
        let words = before.trim_end_matches(GAP);
        let follows_word = words.is_empty() || words.ends_with(|c: char| c.is_alphabetic() || ":.".contains(c));
        before.is_empty() || (follows_gap && follows_word)
    };
    code_offsets(before_sign).filter(may_begin_side).take(MAX_SIDES).map(|offset| &before_sign[offset..]).collect()
}

/// Splits a text such as `= 1 + 2 = 3` at its equals signs, up to the end of the statement. Returns the sides and the
/// number of bytes read. The message of an assertion is not read.
fn right_sides(text: &str, is_assertion: bool) -> (Vec<&str>, usize) {
    let from_sign = text.trim_start_matches(['`', '*', '$', ' ']);
    let Some(rest) = SIGNS.iter().find_map(|sign| from_sign.strip_prefix(sign)) else { return (Vec::new(), 0) };

    let mut sides = Vec::new();
    let mut side_start = 0;
    let mut end = rest.len();
    for offset in offsets_outside_brackets(rest) {
        let (before, after) = rest.split_at(offset);
        let begins_message = is_assertion && after.starts_with(',');
        if after.starts_with('\n') || begins_message || sides.len() == MAX_SIDES {
            end = offset;
            break;
        }

        if after.starts_with('=') && !before.ends_with(['!', '<', '>']) {
            // There is no side between the two characters of `==`.
            if offset > side_start {
                sides.push(&rest[side_start..offset]);
            }
            side_start = offset + 1;
        }
    }

    sides.push(&rest[side_start..end]);
    (sides, text.len() - rest.len() + end)
}

/// Returns the bytes of the sentences that are about other arguments than the asked ones, as in "for x=3".
pub(super) fn other_sentences(asked: &AskedCall, text: &str) -> Vec<Range<usize>> {
    let separators = offsets_outside_brackets(text).filter(|offset| starts_with_any(&text[*offset..], &["\n", ". "]));
    let ends = separators.map(|offset| offset + 1).chain([text.len()]);

    let mut sentences = Vec::new();
    let mut start = 0;
    for end in ends {
        if is_about_other_arguments(&text[start..end], asked) {
            sentences.push(start..end);
        }
        start = end;
    }
    sentences
}

/// Whether the sentence gives the first parameter of the asked call another value, as in "for x=3".
fn is_about_other_arguments(sentence: &str, asked: &AskedCall) -> bool {
    let sentence = sentence.replace(" = ", "=").replace('`', "");

    // Looks for "for " or "For ": finds the first "or ", and then checks the letter before it.
    let Some((before, after_for)) = sentence.split_once("or ") else { return false };
    if !before.ends_with(['f', 'F']) {
        return false;
    }

    let next_word = after_for.split(' ').next().unwrap_or_default();
    let argument = next_word.trim_end().trim_end_matches([',', '.', ':']);
    let Some((parameter, _)) = argument.split_once('=') else { return false };
    asked.input.starts_with(&format!("{parameter}=")) && !may_be_same(argument, asked.input)
}

/// Whether two lists of arguments may be the same. They count as different only if both have a literal for the same
/// parameter, and the two literals differ.
pub(super) fn may_be_same(arguments: &str, asked: &str) -> bool {
    let (Some(arguments), Some(asked)) = (literal_arguments(arguments), literal_arguments(asked)) else { return true };

    arguments.iter().enumerate().all(|(position, argument)| {
        let Some(asked_argument) = counterpart(argument, position, &asked) else { return true };
        let (Some(value), Some(asked_value)) = (&argument.value, &asked_argument.value) else { return true };
        canonical(&value.source()) == canonical(&asked_value.source())
    })
}

/// One argument of a call.
struct LiteralArgument {
    /// `None` for a positional argument.
    keyword: Option<String>,
    /// `None` if the argument is no literal.
    value: Option<Literal>,
}

/// Reads what stands between the parentheses of a call.
fn literal_arguments(text: &str) -> Option<Vec<LiteralArgument>> {
    let source = format!("f({text}\n)");
    let argument = |keyword, value: &Expr| LiteralArgument { keyword, value: Literal::parse(&source[value.range()]) };

    with_expression(&source, |call| {
        let arguments = &call.as_call_expr()?.arguments;
        let positional = arguments.args.iter().map(|value| argument(None, value));
        let keywords = arguments.keywords.iter();
        let named = keywords.map(|keyword| argument(keyword.arg.as_ref().map(ToString::to_string), &keyword.value));
        Some(positional.chain(named).collect())
    })
}

/// Finds the argument among `others` that is for the same parameter. It has the same keyword. Or it has the same
/// position, and one of the two has no keyword.
fn counterpart<'a>(
    argument: &LiteralArgument,
    position: usize,
    others: &'a [LiteralArgument],
) -> Option<&'a LiteralArgument> {
    if argument.keyword.is_none() {
        return others.get(position);
    }

    let with_same_keyword = others.iter().find(|other| other.keyword == argument.keyword);
    with_same_keyword.or(others.get(position).filter(|other| other.keyword.is_none()))
}
