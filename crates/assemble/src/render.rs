//! Writes the prompt and the answer of a sample.

use std::borrow::Cow;

use python::{
    literals::{repr, strings},
    presentation::Signature,
};
use records::Function;

use super::{
    examples::ExecutedExample,
    program::Program,
    wording::{ArgumentForm, ExampleFormat, PromptPart, QuestionWording, Quoting, Wording},
};
use basics::random::Random;

/// The columns `prompt` and `completion` of a sample.
pub(crate) struct Rendered {
    pub prompt: String,
    pub completion: String,
}

/// Shows examples and asks for the function.
pub(crate) fn induction(
    function: &Function,
    program: &Program,
    given: &str,
    shown: &[&ExecutedExample],
    wording: &Wording,
    random: &mut Random,
) -> Rendered {
    let signature = &program.signature;
    // Every sample makes the same number of random choices in the same order, even if it does not use them all.
    let order = &wording.order;
    let prefers_positional = random.with_probability(order.positional);
    let format = choose_format(&wording.formats, shown, random);
    let names = [("signature", signature.text.as_str()), ("name", &program.function_name)];
    let instruction = fill_template(wording.instructions.choose(random), &names);
    let mut function_header = fill_template(wording.function_headers.choose(random), &names);
    if !given.is_empty() {
        let introduction = wording.given_headers.as_ref().map_or("Given:", |texts| texts.choose(random));
        function_header = format!("{introduction}\n\n{}\n\n{function_header}", code_block(given));
    }
    let header = wording.headers.choose(random);
    let has_header = random.with_probability(order.header) && !header.is_empty();
    let arrangement = random.choose_weighted(&order.arrangements, |arrangement| arrangement.weight);
    let parts = arrangement.map(|arrangement| arrangement.parts.as_slice()).unwrap_or_default();
    let separators = [&order.separators, &order.separators, &order.ends].map(|texts| texts.choose(random));
    let answer = wording.answers.choose(random);
    // This choice is the last, so that `order.quoted` changes nothing but the notation.
    let format = choose_quoted_format(wording, shown, random).unwrap_or(format);

    let positional = prefers_positional && allows_positional(function, signature, shown, format);
    let writer = ExampleWriter { function_name: &program.function_name, positional, quoting: wording.quoting };
    let mut examples = writer.examples(shown, format);
    if has_header {
        let gap = order.after_header.as_deref().unwrap_or("\n\n");
        // Some built-in headers bring their own line breaks, which those of a user may lack.
        let gap = if gap.is_empty() && !header.ends_with('\n') { "\n" } else { gap };
        examples = format!("{}{gap}{examples}", fill_template(header, &names));
    }
    examples.push_str(&format.after);
    let mut prompt = String::new();
    for (part, separator) in parts.iter().zip(separators) {
        if *part == PromptPart::Function && function_header.is_empty() {
            continue;
        }
        prompt.push_str(match part {
            PromptPart::Instruction => &instruction,
            PromptPart::Function => &function_header,
            PromptPart::Examples => &examples,
        });
        prompt.push_str(separator);
    }
    let (fence, code) = (code_block(&program.answer), program.answer.trim_end());
    let completion = fill_template(answer, &[("fence", &fence), ("code", code)]);
    Rendered { prompt, completion }
}

/// The examples alone, in one of the formats.
pub(crate) fn examples(
    program: &Program,
    shown: &[&ExecutedExample],
    wording: &Wording,
    random: &mut Random,
) -> String {
    let writer = ExampleWriter { function_name: &program.function_name, positional: false, quoting: wording.quoting };
    writer.examples(shown, choose_format(&wording.formats, shown, random))
}

/// The same in the shortest format that shows the calls, if one suits them.
pub(crate) fn shortest_examples(
    function: &Function,
    program: &Program,
    shown: &[&ExecutedExample],
    wording: &Wording,
) -> Option<String> {
    let write = |format| {
        let positional = allows_positional(function, &program.signature, shown, format);
        ExampleWriter { function_name: &program.function_name, positional, quoting: wording.quoting }
            .examples(shown, format)
    };
    let formats =
        wording.formats.iter().filter(|it| it.weight > 0 && it.returns.contains("{call}") && suits(it, shown));
    formats.filter(|it| !it.quoted).map(write).min_by_key(String::len)
}

fn allows_positional(
    function: &Function,
    signature: &Signature,
    shown: &[&ExecutedExample],
    format: &ExampleFormat,
) -> bool {
    let is_in_order = |example: &&ExecutedExample| {
        let arguments = example.arguments.iter().map(|(name, _)| name);
        arguments.eq(function.parameters.iter().take(example.arguments.len()))
    };
    // Without the call around them, several values would not show which parameter each belongs to.
    let is_clear = |example: &&ExecutedExample| format.returns.contains("{call}") || example.arguments.len() < 2;
    signature.allows_positional
        && !format.quoted
        && shown.iter().all(|example| is_in_order(example) && is_clear(example))
}

/// Adds the last of `shown` to a prompt that has the others. Returns `None` if its format does not suit that example.
pub(crate) fn with_last_example(
    prompt: &str,
    function: &Function,
    program: &Program,
    shown: &[&ExecutedExample],
    wording: &Wording,
) -> Option<String> {
    let earlier = &shown[..shown.len() - 1];
    let (notation, old) = Notation::find(prompt, &program.function_name, earlier, std::slice::from_ref(wording))?;
    let Notation { writer, format } = &notation;
    (suits(format, shown) && (!writer.positional || allows_positional(function, &program.signature, shown, format)))
        .then(|| prompt.replacen(&old, &notation.write(shown), 1))
}

/// How a prompt writes its examples.
pub(crate) struct Notation<'a> {
    writer: ExampleWriter<'a>,
    format: &'a ExampleFormat,
}

impl<'a> Notation<'a> {
    /// Writes the examples in every notation. Returns the one with the longest text that the prompt contains, and that text.
    pub fn find(
        prompt: &str,
        function_name: &'a str,
        shown: &[&ExecutedExample],
        wordings: &'a [Wording],
    ) -> Option<(Self, String)> {
        let mut found = Vec::new();
        for Wording { formats, quoting, .. } in wordings {
            for (format, positional) in formats.iter().flat_map(|format| [(format, false), (format, true)]) {
                let notation = Self { writer: ExampleWriter { function_name, positional, quoting: *quoting }, format };
                let text = notation.write(shown);
                if prompt.contains(&text) {
                    found.push((notation, text));
                }
            }
        }
        found.into_iter().min_by_key(|(_, text)| std::cmp::Reverse(text.len()))
    }

    pub fn write(&self, shown: &[&ExecutedExample]) -> String {
        self.writer.examples(shown, self.format)
    }
}

/// Shows the program and asks about one call: for its output, or for an input.
pub(crate) fn question(
    program: &Program,
    example: &ExecutedExample,
    wording: &QuestionWording,
    random: &mut Random,
) -> Rendered {
    let writer = ExampleWriter { function_name: &program.function_name, positional: false, quoting: Quoting::Python };
    let (call, input) = writer.call(example, ArgumentForm::Named);
    let output = example.result.map_or_else(|raised| one_line(&raised.text()).into(), repr::to_source);
    let values = [("name", program.function_name.as_str()), ("call", &call), ("input", &input), ("output", &output)];
    let instruction = fill_template(wording.instructions.choose(random), &values);
    let question = fill_template(wording.questions.choose(random), &values);
    let completion = fill_template(wording.answers.choose(random), &values);
    let prompt = format!("{instruction}\n\n{}\n\n{question}\n", code_block(&program.answer));
    Rendered { prompt, completion }
}

/// A Markdown code block. Its fence is longer than any row of backticks in the code.
pub(crate) fn code_block(code: &str) -> String {
    let mut fence = "```".to_owned();
    // Most code has no backtick, which a search for a single character finds out quickly.
    while code.contains('`') && code.contains(&fence) {
        fence.push('`');
    }
    format!("{fence}python\n{}\n{fence}", code.trim_end())
}

/// Writes all examples of a sample in the same way.
struct ExampleWriter<'a> {
    function_name: &'a str,
    /// Whether arguments are passed by position instead of by name.
    positional: bool,
    quoting: Quoting,
}

impl ExampleWriter<'_> {
    /// The form depends on nothing but the call and the format, so that [`Notation::find`] can write a prompt again.
    fn form_of(&self, example: &ExecutedExample, format: &ExampleFormat) -> ArgumentForm {
        if format.arguments.is_empty() {
            return if self.positional { ArgumentForm::Positional } else { ArgumentForm::Named };
        }
        let (call, _) = self.call(example, ArgumentForm::Named);
        *Random::of(&format!("{} {call}", format.name)).pick(&format.arguments)
    }

    /// Returns the call, `name(a=1)`, and its arguments alone, `a=1`.
    fn call(&self, example: &ExecutedExample, form: ArgumentForm) -> (String, String) {
        if example.is_positional() {
            let input = example.keyword_arguments();
            return (format!("{}({input})", self.function_name), input);
        }
        let mut input = String::with_capacity(example.size_bytes);
        for (name, source) in example.arguments {
            let text = (self.quoting == Quoting::Json).then(|| strings::value(source)).flatten();
            let separator = if input.is_empty() { "" } else { ", " };
            let (name, equals) = match form {
                ArgumentForm::Positional => ("", ""),
                ArgumentForm::Colon => (name.as_str(), ":"),
                ArgumentForm::Named | ArgumentForm::Dict => (name.as_str(), "="),
            };
            input.extend([
                separator,
                name,
                equals,
                &text.map_or(Cow::from(source), |text| strings::json_ascii(&text).into()),
            ]);
        }
        if form == ArgumentForm::Dict {
            input = format!("dict({input})");
        }
        (format!("{}({input})", self.function_name), input)
    }

    fn examples(&self, shown: &[&ExecutedExample], format: &ExampleFormat) -> String {
        let write = |(index, example): (usize, &&ExecutedExample)| {
            let (call, mut input) = self.call(example, self.form_of(example, format));
            if input.is_empty() && self.quoting == Quoting::Python {
                "(no arguments)".clone_into(&mut input);
            }
            let (template, key) =
                if example.returns() { (&format.returns, "output") } else { (&format.raises, "error") };
            let value = match (example.result, self.quoting) {
                (Ok(repr), Quoting::Python) => repr::to_source(repr),
                (Ok(repr), Quoting::Json) => strings::json_ascii(repr).into(),
                (Err(raised), Quoting::Python) => one_line(&raised.text()).into(),
                (Err(raised), Quoting::Json) => {
                    strings::json_ascii(&format!("<class '{}'>: {}", raised.class, raised.message)).into()
                }
            };
            let number = (index + 1).to_string();
            let values = [
                ("call", call.as_str()),
                ("input", &input),
                ("n", &number),
                ("name", self.function_name),
                (key, &value),
            ];
            fill_template(template, &values)
        };
        let text = shown.iter().enumerate().map(write).collect::<Vec<_>>().join(&format.between);
        let text = if format.fenced { code_block(&text) } else { text };
        match &format.note {
            Some(note) => format!("{note}\n{text}"),
            None => text,
        }
    }
}

/// Joins the lines of an error message, because prompts show it in a comment.
pub(crate) fn one_line(error: &str) -> String {
    let error = error.strip_prefix("__main__.").unwrap_or(error);
    error.lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}

fn suits(format: &ExampleFormat, shown: &[&ExecutedExample]) -> bool {
    if !format.arguments.is_empty() {
        return true;
    }
    let is_literal = |it: &&ExecutedExample| it.has_literal_arguments && (it.has_literal_output || !it.returns());
    let has_backtick = |it: &&ExecutedExample| {
        it.arguments.iter().any(|(_, source)| source.contains('`')) || it.outcome_key.contains('`')
    };
    // Between quotes, a reader could not tell whether these characters are escaped.
    let needs_escapes = |it: &&ExecutedExample| it.result.is_ok_and(|repr| repr.contains(['"', '\\', '\n']));
    !(format.asserts && !shown.iter().all(is_literal)
        || format.quoted && shown.iter().any(|it| needs_escapes(it) || it.arguments.is_empty())
        || !format.returns.contains("{call}") && shown.iter().any(|example| example.is_positional())
        || format.returns.contains('`') && shown.iter().any(has_backtick)
        // An interactive Python session prints nothing for None.
        || format.returns.starts_with(">>>") && shown.iter().any(|example| example.outcome_key == "None"))
}

/// Chooses a format without quotes that suits the values of all examples.
fn choose_format<'a>(
    formats: &'a [ExampleFormat],
    shown: &[&ExecutedExample],
    random: &mut Random,
) -> &'a ExampleFormat {
    let weight = |format: &ExampleFormat| if !format.quoted && suits(format, shown) { format.weight } else { 0 };
    let chosen = random.choose_weighted(formats, weight);
    let fallback = || formats.iter().find(|format| format.is_fallback());
    chosen.or_else(fallback).expect("`Wording::load` has checked that there is a fallback")
}

/// With the probability `order.quoted`, chooses a format with quotes that suits the values of all examples.
fn choose_quoted_format<'a>(
    wording: &'a Wording,
    shown: &[&ExecutedExample],
    random: &mut Random,
) -> Option<&'a ExampleFormat> {
    // JSON strings have quotes already.
    if wording.quoting == Quoting::Json || !random.with_probability(wording.order.quoted) {
        return None;
    }
    let weight = |format: &ExampleFormat| if format.quoted && suits(format, shown) { format.weight } else { 0 };
    random.choose_weighted(&wording.formats, weight)
}

/// Replaces each `{key}` by its value. Braces inside the values stay as they are.
fn fill_template(template: &str, values: &[(&str, &str)]) -> String {
    let mut parts = template.split('{');
    let mut text = String::with_capacity(template.len() + values.iter().map(|(_, value)| value.len()).sum::<usize>());
    text.push_str(parts.next().unwrap_or_default());
    for part in parts {
        let filled = values.iter().find_map(|(key, value)| Some([*value, part.strip_prefix(key)?.strip_prefix('}')?]));
        text.extend(filled.unwrap_or(["{", part]));
    }
    text
}
