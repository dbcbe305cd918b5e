//! Writes the examples of a prompt, such as `f(a=1) == 2`, and finds out in which notation a prompt has them.
//!
//! The formats of the wording are the templates for an example.

use std::{borrow::Cow, cmp::Reverse};

use basics::random::Random;
use python::literals::{repr, strings};

use super::{
    executed_example::ExecutedExample,
    text::{code_block, error_in_one_line, fill_template},
    wording::{ArgumentForm, ExampleFormat, Quoting, Wording},
};

/// How a prompt writes its examples. All examples of a prompt have the same notation.
pub(crate) struct Notation<'a> {
    pub function_name: &'a str,
    pub format: &'a ExampleFormat,
    pub quoting: Quoting,
    /// Whether arguments are passed by position instead of by name.
    pub is_positional: bool,
}

impl<'a> Notation<'a> {
    /// Finds the notation of a prompt by writing its examples in every notation of the wordings. Returns the notation
    /// with the longest text that the prompt contains, and that text.
    pub fn find(
        prompt: &str,
        function_name: &'a str,
        shown: &[&ExecutedExample],
        wordings: &'a [Wording],
    ) -> Option<(Self, String)> {
        let mut matches = Vec::new();
        for wording in wordings {
            for format in &wording.formats {
                for is_positional in [false, true] {
                    let notation = Self { function_name, format, quoting: wording.quoting, is_positional };
                    let text = notation.write(shown);
                    if prompt.contains(&text) {
                        matches.push((notation, text));
                    }
                }
            }
        }

        // Among texts of equal length, this takes the first. `max_by_key` would take the last.
        matches.into_iter().min_by_key(|(_, text)| Reverse(text.len()))
    }

    /// Writes all shown examples of a prompt.
    pub fn write(&self, shown: &[&ExecutedExample]) -> String {
        let examples: Vec<String> = (1..).zip(shown).map(|(number, example)| self.write_one(example, number)).collect();

        let mut text = examples.join(&self.format.between);
        if self.format.fenced {
            text = code_block(&text);
        }
        match &self.format.note {
            Some(note) => format!("{note}\n{text}"),
            None => text,
        }
    }

    fn write_one(&self, example: &ExecutedExample, number: usize) -> String {
        let arguments = write_arguments(example, self.argument_form(example), self.quoting);
        let call = format!("{}({arguments})", self.function_name);
        let input = if arguments.is_empty() && self.quoting == Quoting::Python { "(no arguments)" } else { &arguments };

        let template = if example.returns() { &self.format.returns } else { &self.format.raises };
        let outcome_placeholder = if example.returns() { "output" } else { "error" };
        let values = [
            ("call", call.as_str()),
            ("input", input),
            ("n", &number.to_string()),
            ("name", self.function_name),
            (outcome_placeholder, &write_outcome(example, self.quoting)),
        ];
        fill_template(template, &values)
    }

    /// If the format lists several ways to write arguments, each example draws one. The draw depends on nothing but the
    /// call and the format, so that [`Self::find`] can write the same text again.
    fn argument_form(&self, example: &ExecutedExample) -> ArgumentForm {
        if self.format.arguments.is_empty() {
            return if self.is_positional { ArgumentForm::Positional } else { ArgumentForm::Named };
        }

        let arguments = write_arguments(example, ArgumentForm::Named, self.quoting);
        let mut random = Random::of(&format!("{} {}({arguments})", self.format.name, self.function_name));
        *random.pick(&self.format.arguments)
    }
}

/// Writes what stands between the brackets of a call, such as `a=1, b='x'`.
pub(crate) fn write_arguments(example: &ExecutedExample, form: ArgumentForm, quoting: Quoting) -> String {
    // A call of a function with `*args` can be written in only one way.
    if example.is_positional() {
        return example.keyword_arguments();
    }

    let mut text = String::with_capacity(example.size_bytes);
    for (name, source) in example.arguments {
        if !text.is_empty() {
            text.push_str(", ");
        }
        match form {
            ArgumentForm::Positional => {}
            ArgumentForm::Colon => text.extend([name, ":"]),
            ArgumentForm::Named | ArgumentForm::Dict => text.extend([name, "="]),
        }

        if quoting == Quoting::Json
            && let Some(string) = strings::value(source)
        {
            text.push_str(&strings::json_ascii(&string));
        } else {
            text.push_str(source);
        }
    }

    if form == ArgumentForm::Dict { format!("dict({text})") } else { text }
}

/// Writes the value that an example returns, or the exception that it raises.
pub(crate) fn write_outcome<'a>(example: &ExecutedExample<'a>, quoting: Quoting) -> Cow<'a, str> {
    match (example.result, quoting) {
        (Ok(repr), Quoting::Python) => repr::to_source(repr),
        (Ok(repr), Quoting::Json) => strings::json_ascii(repr).into(),
        (Err(raised), Quoting::Python) => error_in_one_line(&raised.text()).into(),
        (Err(raised), Quoting::Json) => {
            strings::json_ascii(&format!("<class '{}'>: {}", raised.class, raised.message)).into()
        }
    }
}

/// Whether a format can show all of these examples, so that a reader cannot misread them.
pub(crate) fn suits(format: &ExampleFormat, shown: &[&ExecutedExample]) -> bool {
    // A format that lists its own ways to write arguments is used for any examples, without the checks below.
    let has_own_argument_forms = !format.arguments.is_empty();
    has_own_argument_forms || shown.iter().all(|example| suits_example(format, example))
}

fn suits_example(format: &ExampleFormat, example: &ExecutedExample) -> bool {
    // An `assert` must be able to run without further definitions.
    if format.asserts && !has_only_literals(example) {
        return false;
    }
    if format.quoted && (needs_escapes(example) || example.arguments.is_empty()) {
        return false;
    }
    // Arguments for `*args` have no names, so they make sense only inside of a call.
    if !format.shows_call() && example.is_positional() {
        return false;
    }
    if format.returns.contains('`') && has_backtick(example) {
        return false;
    }

    // An interactive Python session prints nothing for `None`.
    let is_session = format.returns.starts_with(">>>");
    !(is_session && example.outcome_key == "None")
}

fn has_only_literals(example: &ExecutedExample) -> bool {
    let returns_object = example.returns() && !example.has_literal_output;
    example.has_literal_arguments && !returns_object
}

/// Whether the output contains a double quote, a backslash or a line break. If such an output were put in quotes, a
/// reader could not know whether these characters are escaped.
fn needs_escapes(example: &ExecutedExample) -> bool {
    example.result.is_ok_and(|repr| repr.contains(['"', '\\', '\n']))
}

fn has_backtick(example: &ExecutedExample) -> bool {
    example.arguments.iter().any(|(_, source)| source.contains('`')) || example.outcome_key.contains('`')
}
