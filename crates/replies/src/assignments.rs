//! Finds the values that an answer gives to names, as in `zones = 3`, in code and in prose alike.

use std::collections::{BTreeMap, HashSet};

use markup::lexing::{offsets_outside_brackets, starts_with_any};
use python::{
    editing::edited,
    syntax::{Nodes, variable},
};
use ruff_text_size::Ranged;

use super::{
    data::{Arguments, is_expression, with_expression},
    names::ProgramNames,
    values::CONTINUATIONS,
};

/// A value ends before one of these.
const VALUE_ENDS: [&str; 10] = [",", ";", "`", "$", "**", ". ", ".\n", " (", "#", "\n"];
/// Markdown that may stand around a name or a value.
const DECORATION: [char; 4] = ['`', '*', '$', ' '];
/// At most this many assignments of a text are read, from its end.
const MAX_ASSIGNMENTS: usize = 64;
/// At most this many ends of a value are tried.
const MAX_ENDS: usize = 8;
/// Variables that hold each other can double a value with each statement. So a value has at most this many bytes.
const MAX_VALUE_BYTES: usize = 4_000;

/// The last value of each name. All values are data.
pub(super) struct Assignments<'a> {
    program_names: &'a ProgramNames,
    values: BTreeMap<String, String>,
}

impl<'a> Assignments<'a> {
    pub fn new(program_names: &'a ProgramNames) -> Self {
        Self { program_names, values: BTreeMap::new() }
    }

    pub fn value_of(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// Adds the assignments of a text. A variable that a statement changes has no known value.
    pub fn read(&mut self, text: &str) {
        let signs = Vec::from_iter(offsets_outside_brackets(text).filter(|offset| is_sign(text, *offset)));

        for &sign in &signs[signs.len().saturating_sub(MAX_ASSIGNMENTS)..] {
            if let Some(name) = name_at_the_end(&text[..sign])
                && let Some(value) = self.value_at_the_start(&text[sign + 1..])
            {
                self.values.insert(name.to_owned(), value);
            }
        }

        for name in text.lines().filter_map(changed_name) {
            self.values.remove(name);
        }
    }

    /// Returns an expression with the values in place of their names.
    pub fn inlined(&self, source: &str) -> Option<String> {
        with_expression(source, |expression| {
            let nodes = Nodes::of_expression(expression).expressions;
            let calls = nodes.iter().filter_map(|node| node.as_call_expr());
            let callees: HashSet<_> = calls.map(|call| call.func.range()).collect();

            let mut edits = Vec::new();
            let mut bytes = 0;
            for node in &nodes {
                let Some(value) = variable(node).and_then(|name| self.value_of(name)) else { continue };
                bytes += value.len();
                if bytes > MAX_VALUE_BYTES {
                    return None;
                }
                if !callees.contains(&node.range()) {
                    edits.push((node.range(), value.to_owned()));
                }
            }
            Some(edited(source, edits))
        })
    }

    /// Reads the value with which a text begins, and puts it in parentheses.
    fn value_at_the_start(&self, text: &str) -> Option<String> {
        let text = text.trim_start_matches(DECORATION);
        let text = &text[..text.floor_char_boundary(MAX_VALUE_BYTES)];

        let is_end = |offset: &usize| {
            let rest = &text[*offset..];
            let begins_word = rest.strip_prefix(' ').is_some_and(|word| word.starts_with(char::is_alphabetic));
            begins_word || rest == "." || starts_with_any(rest, &VALUE_ENDS)
        };
        let mut ends = offsets_outside_brackets(text).filter(is_end).chain([text.len()]).take(MAX_ENDS);
        let end = ends.find(|end| is_expression(text[..*end].trim()))?;

        let next_words = text[end..].trim_start_matches(DECORATION);
        if starts_with_any(next_words, &CONTINUATIONS) {
            return None;
        }
        let value = format!("({})", self.inlined(text[..end].trim())?);
        Arguments::parse_for(&value, self.program_names).is_some_and(|parsed| parsed.is_data()).then_some(value)
    }
}

/// Returns the variable that a line such as `n += 5`, `items.append(3)` or `rows[0] = 1` changes.
fn changed_name(line: &str) -> Option<&str> {
    let (name, rest) = line.split_at(line.find(|letter: char| !letter.is_alphanumeric() && letter != '_')?);
    let is_method_or_item =
        rest.starts_with('[') || rest.strip_prefix('.').is_some_and(|it| it.starts_with(char::is_alphabetic));
    let after_operator = rest.trim_start().strip_prefix(['+', '-', '*', '/', '%', '|', '&', '^']);
    let is_augmented = after_operator.is_some_and(|rest| rest.trim_start_matches(['*', '/']).starts_with('='));
    (is_method_or_item || is_augmented).then_some(name)
}

/// Whether `=` or `:` stands at this offset, and is not part of a comparison.
fn is_sign(text: &str, offset: usize) -> bool {
    text[offset..].starts_with(['=', ':']) && !text[offset + 1..].starts_with('=')
}

/// Returns the name with which a text ends. An indented line has none, because it repeats the function's code.
fn name_at_the_end(text: &str) -> Option<&str> {
    let line = text.rsplit('\n').next()?.trim_end_matches(DECORATION);
    let before = line.trim_end_matches(|letter: char| letter.is_alphanumeric() || letter == '_');

    let name = &line[before.len()..];
    let is_name = !name.is_empty() && !before.ends_with('.') && !line.starts_with("    ");
    is_name.then_some(name)
}
