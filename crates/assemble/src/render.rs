//! Writes the prompt and the answer of a sample, with phrases chosen at random from the wording.

use basics::random::Random;
use presentation::Signature;
use python::literals::repr;
use records::Function;

use super::{
    executed_example::ExecutedExample,
    notation::{Notation, suits, write_arguments},
    program::PreparedProgram,
    settings::Task,
    text::{code_block, fill_template},
    wording::{ArgumentForm, ExampleFormat, PromptSection, Quoting, Wording},
};

/// The columns `prompt` and `completion` of a sample.
pub(crate) struct Rendered {
    pub prompt: String,
    pub completion: String,
}

/// Writes a sample that shows examples and asks for the function. `given` is the code that the prompt gives.
pub(crate) fn induction(
    function: &Function,
    program: &PreparedProgram,
    given: &str,
    shown: &[&ExecutedExample],
    wording: &Wording,
    random: &mut Random,
) -> Rendered {
    let style = PromptStyle::draw(wording, given, shown, random);
    let notation = Notation {
        function_name: &program.function_name,
        format: style.format,
        quoting: wording.quoting,
        is_positional: style.prefers_positional && allows_positional(function, &program.signature, shown, style.format),
    };

    let names = [("signature", program.signature.text.as_str()), ("name", &program.function_name)];
    let instruction = fill_template(style.instruction, &names);
    let function_part = style.function_part(given, &names);
    let examples_part = style.examples_part(notation.write(shown), wording, &names);
    let prompt = style.arrange(&instruction, &function_part, &examples_part);

    let fenced_answer = code_block(&program.answer);
    let completion = fill_template(style.answer, &[("fence", &fenced_answer), ("code", program.answer.trim_end())]);
    Rendered { prompt, completion }
}

/// The random choices for the wording of one induction. The texts are templates.
struct PromptStyle<'a> {
    prefers_positional: bool,
    format: &'a ExampleFormat,
    instruction: &'a str,
    function_header: &'a str,
    /// The line that introduces the given code. It is `None` if the prompt gives no code.
    given_header: Option<&'a str>,
    /// The line that introduces the examples, if they have one.
    examples_header: Option<&'a str>,
    /// The order of the three sections of the prompt.
    parts: &'a [PromptSection],
    /// The text that follows each section.
    separators: [&'a str; 3],
    answer: &'a str,
}

impl<'a> PromptStyle<'a> {
    /// The choices are drawn in a fixed order. Changing the order, or when a choice is drawn, would
    /// change the prompts of every run.
    fn draw(wording: &'a Wording, given: &str, shown: &[&ExecutedExample], random: &mut Random) -> Self {
        let order = &wording.order;
        let prefers_positional = random.with_probability(order.positional);
        let unquoted_format = choose_unquoted_format(&wording.formats, shown, random);
        let instruction = wording.instructions.choose(random);
        let function_header = wording.function_headers.choose(random);
        let given_header = if given.is_empty() { None } else { Some(choose_given_header(wording, random)) };

        let header = wording.headers.choose(random);
        let wants_header = random.with_probability(order.header);
        let examples_header = if wants_header && !header.is_empty() { Some(header) } else { None };

        let arrangement = random.choose_weighted(&order.arrangements, |arrangement| arrangement.weight);
        let parts = arrangement.map(|arrangement| arrangement.parts.as_slice()).unwrap_or_default();
        let separators = [order.separators.choose(random), order.separators.choose(random), order.ends.choose(random)];
        let answer = wording.answers.choose(random);

        // This choice is drawn last. The setting `order.quoted` therefore has no effect on the other random choices,
        // and changes only the notation.
        let format = choose_quoted_format(wording, shown, random).unwrap_or(unquoted_format);

        Self {
            prefers_positional,
            format,
            instruction,
            function_header,
            given_header,
            examples_header,
            parts,
            separators,
            answer,
        }
    }

    /// Writes the section of the prompt that contains the given code and the function's name or signature.
    fn function_part(&self, given: &str, names: &[(&str, &str)]) -> String {
        let function_header = fill_template(self.function_header, names);
        match self.given_header {
            Some(given_header) => format!("{given_header}\n\n{}\n\n{function_header}", code_block(given)),
            None => function_header,
        }
    }

    /// Puts the header before the written examples, and the closing text of their format after them.
    fn examples_part(&self, mut examples: String, wording: &Wording, names: &[(&str, &str)]) -> String {
        if let Some(header) = self.examples_header {
            let mut gap = wording.order.after_header.as_deref().unwrap_or("\n\n");
            // Some built-in headers end with their own line breaks and need no gap. A user's header may lack them.
            if gap.is_empty() && !header.ends_with('\n') {
                gap = "\n";
            }
            examples = format!("{}{gap}{examples}", fill_template(header, names));
        }

        examples + &self.format.after
    }

    /// Joins the three sections of the prompt in the drawn order.
    fn arrange(&self, instruction: &str, function_part: &str, examples_part: &str) -> String {
        let mut prompt = String::new();
        for (part, separator) in self.parts.iter().zip(self.separators) {
            let text = match part {
                PromptSection::Instruction => instruction,
                PromptSection::Function if function_part.is_empty() => continue,
                PromptSection::Function => function_part,
                PromptSection::Examples => examples_part,
            };
            prompt.push_str(text);
            prompt.push_str(separator);
        }
        prompt
    }
}

/// Writes a sample that shows the program and asks about one call. A deduction asks for the output of the call, and an
/// abduction for its input.
pub(crate) fn question(
    task: Task,
    program: &PreparedProgram,
    example: &ExecutedExample,
    wording: &Wording,
    random: &mut Random,
) -> Rendered {
    let name = program.function_name.as_str();
    let input = write_arguments(example, ArgumentForm::Named, Quoting::Python);
    let call = format!("{name}({input})");
    let output = repr::to_expression(example.result.unwrap_or_default());
    let values = [("name", name), ("call", &call), ("input", &input), ("output", &output)];

    let phrases = if task == Task::Deduction { &wording.deduction } else { &wording.abduction };
    let instruction = fill_template(phrases.instructions.choose(random), &values);
    let question = fill_template(phrases.questions.choose(random), &values);
    let completion = fill_template(phrases.answers.choose(random), &values);

    let prompt = format!("{instruction}\n\n{}\n\n{question}\n", code_block(&program.answer));
    Rendered { prompt, completion }
}

/// Writes only the examples, in a random format.
pub(crate) fn examples(
    program: &PreparedProgram,
    shown: &[&ExecutedExample],
    wording: &Wording,
    random: &mut Random,
) -> String {
    let format = choose_unquoted_format(&wording.formats, shown, random);
    let notation =
        Notation { function_name: &program.function_name, format, quoting: wording.quoting, is_positional: false };
    notation.write(shown)
}

/// Writes only the examples, in the shortest format that shows whole calls. Returns `None` if no such format suits
/// them.
pub(crate) fn shortest_examples(
    function: &Function,
    program: &PreparedProgram,
    shown: &[&ExecutedExample],
    wording: &Wording,
) -> Option<String> {
    let is_usable =
        |format: &&ExampleFormat| format.weight > 0 && format.shows_call() && !format.quoted && suits(format, shown);
    let write_in = |format| {
        let is_positional = allows_positional(function, &program.signature, shown, format);
        Notation { function_name: &program.function_name, format, quoting: wording.quoting, is_positional }.write(shown)
    };

    wording.formats.iter().filter(is_usable).map(write_in).min_by_key(String::len)
}

/// Adds the last example of `shown` to a prompt that has all others. Returns `None` if the notation of the prompt is
/// unknown, or does not suit the new example.
pub(crate) fn with_last_example(
    prompt: &str,
    function: &Function,
    program: &PreparedProgram,
    shown: &[&ExecutedExample],
    wording: &Wording,
) -> Option<String> {
    let earlier = &shown[..shown.len() - 1];
    let (notation, old_text) = Notation::find(prompt, &program.function_name, earlier, std::slice::from_ref(wording))?;

    if !suits(notation.format, shown) {
        return None;
    }
    if notation.is_positional && !allows_positional(function, &program.signature, shown, notation.format) {
        return None;
    }
    Some(prompt.replacen(&old_text, &notation.write(shown), 1))
}

/// Whether the examples can be written without the names of their arguments.
fn allows_positional(
    function: &Function,
    signature: &Signature,
    shown: &[&ExecutedExample],
    format: &ExampleFormat,
) -> bool {
    if !signature.allows_positional || format.quoted {
        return false;
    }

    shown.iter().all(|example| {
        let names = example.arguments.iter().map(|(name, _)| name);
        let passes_first_parameters = names.eq(function.parameters.iter().take(example.arguments.len()));
        // Without the call around them, several values would not show which parameter each belongs to.
        let is_clear = format.shows_call() || example.arguments.len() < 2;
        passes_first_parameters && is_clear
    })
}

fn choose_given_header<'a>(wording: &'a Wording, random: &mut Random) -> &'a str {
    match &wording.given_headers {
        Some(headers) => headers.choose(random),
        None => "Given:",
    }
}

/// Chooses a format that puts no quotes around outputs, and that suits the values of all examples.
fn choose_unquoted_format<'a>(
    formats: &'a [ExampleFormat],
    shown: &[&ExecutedExample],
    random: &mut Random,
) -> &'a ExampleFormat {
    let weight = |format: &ExampleFormat| if !format.quoted && suits(format, shown) { format.weight } else { 0 };
    if let Some(format) = random.choose_weighted(formats, weight) {
        return format;
    }

    formats.iter().find(|format| format.is_fallback()).expect("`Wording::load` has checked that there is a fallback")
}

/// With the probability `order.quoted`, chooses a format with quotes that suits the values of all examples.
fn choose_quoted_format<'a>(
    wording: &'a Wording,
    shown: &[&ExecutedExample],
    random: &mut Random,
) -> Option<&'a ExampleFormat> {
    // JSON strings have quotes already.
    if wording.quoting == Quoting::Json {
        return None;
    }
    if !random.with_probability(wording.order.quoted) {
        return None;
    }

    let weight = |format: &ExampleFormat| if format.quoted && suits(format, shown) { format.weight } else { 0 };
    random.choose_weighted(&wording.formats, weight)
}
