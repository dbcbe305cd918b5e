//! An example: one call of a function with its outcome, in the form that the filters and the prompts need.

use std::borrow::Cow;

use python::literals::{is_literal, repr};
use records::{Example, Execution, Mark, Origin, Outcome, RaisedError};
use replies::Arguments;

use super::text::contains_word;

/// The [`ExecutedExample::kind`] of every returned value except `None`, `True` and `False`.
pub(crate) const ORDINARY_VALUE: &str = "a value";

/// In a prompt, an argument takes this many bytes besides its name and its value, for `=` and `, `.
const PUNCTUATION_BYTES: usize = 3;

/// One call of the function with its outcome.
#[derive(Clone, Debug)]
pub(crate) struct ExecutedExample<'a> {
    /// The index of its execution in the record.
    pub index: usize,
    /// `repr` of the arguments as a dict.
    pub input: &'a str,
    /// Name and Python source of each argument, in order.
    pub arguments: &'a [(String, String)],
    /// `repr` of the returned value, or the exception.
    pub result: Result<&'a str, &'a RaisedError>,
    /// Whether Python reads the `repr` of the returned value back to an equal value.
    pub has_literal_output: bool,
    /// A text that is the same for equal outcomes.
    pub outcome_key: Cow<'a, str>,
    /// The lines of the function that ran, if they were recorded.
    pub lines: Option<&'a [u32]>,
    /// The lines of the context that ran.
    pub context_lines: &'a [u32],
    pub origin: Option<Origin>,
    /// What the review has decided about the call.
    pub mark: Option<Mark>,
    /// The indices of the mutants that this call kills. This is empty for a [wide](Self::is_wide) call.
    pub killed: &'a [u32],
    /// Whether the arguments need no import. Here `float('nan')` is a literal, too.
    pub has_literal_arguments: bool,
    /// Approximate length of the example in a prompt.
    pub size_bytes: usize,
}

impl<'a> ExecutedExample<'a> {
    /// Takes an execution with its index, as `enumerate` yields them. Returns `None` if the call hit a limit, because
    /// then it has no outcome to show.
    pub fn new((index, execution): (usize, &'a Execution)) -> Option<Self> {
        let result = match &execution.outcome {
            Outcome::Return(repr) => Ok(repr.as_str()),
            Outcome::Error(error) => Err(error),
            Outcome::Limit(_) => return None,
        };
        let outcome_key = match result {
            Ok(repr) => repr::canonical(repr),
            Err(raised) => Cow::Owned("raises ".to_owned() + &raised.text()),
        };
        let arguments_bytes: usize =
            execution.arguments.iter().map(|(name, source)| name.len() + source.len() + PUNCTUATION_BYTES).sum();

        Some(Self {
            index,
            size_bytes: arguments_bytes + outcome_key.len(),
            input: &execution.input,
            arguments: &execution.arguments,
            result,
            has_literal_output: execution.literal,
            outcome_key,
            lines: execution.lines.as_deref(),
            killed: if execution.is_wide_call_of_generator() { &[] } else { &execution.killed },
            origin: execution.origin,
            mark: execution.mark,
            context_lines: &execution.context_lines,
            has_literal_arguments: execution.arguments.iter().all(|(_, source)| is_literal(source)),
        })
    }

    /// Whether the call is wide, so that it can only be a test.
    pub fn is_wide(&self) -> bool {
        self.mark == Some(Mark::Wide)
    }

    /// Whether heuristics have made this wide call. It is known to fail an answer that cuts its arguments back to the
    /// values of the other calls.
    pub fn is_pushed(&self) -> bool {
        self.is_wide() && self.origin == Some(Origin::Search)
    }

    /// Whether the call passes arguments by position, because the function has `*args`.
    pub fn is_positional(&self) -> bool {
        // A record stores such arguments under the name `*`.
        self.arguments.first().is_some_and(|(name, _)| name == "*")
    }

    pub fn returns(&self) -> bool {
        self.result.is_ok()
    }

    /// Whether the function raised the exception itself, with `raise` or `assert`.
    pub fn raises_explicitly(&self) -> bool {
        matches!(&self.result, Err(raised) if raised.explicit)
    }

    /// Returns the kind of the result: `None`, `True`, `False`, [`ORDINARY_VALUE`], or the class of the exception.
    pub fn kind(&self) -> &str {
        match self.result {
            Ok(repr @ ("None" | "True" | "False")) => repr,
            Ok(_) => ORDINARY_VALUE,
            Err(raised) => &raised.class,
        }
    }

    /// Whether the result is an empty text or collection, or all texts and collections among the arguments are empty.
    pub fn is_empty(&self) -> bool {
        let is_empty = |source: &str| matches!(source, "''" | "b''" | "[]" | "()" | "{}" | "set()");
        if self.result.is_ok_and(is_empty) {
            return true;
        }

        let sources = self.arguments.iter().map(|(_, source)| source.as_str());
        let mut texts_and_collections =
            sources.filter(|source| source.ends_with(['\'', '"', ']', ')', '}'])).peekable();
        texts_and_collections.peek().is_some() && texts_and_collections.all(is_empty)
    }

    /// Whether `name` occurs as a word in the arguments or the outcome.
    pub fn mentions(&self, name: &str) -> bool {
        contains_word(&self.keyword_arguments(), name) || contains_word(&self.outcome_key, name)
    }

    /// Writes the arguments in the form `a=1, b='x'`.
    pub fn keyword_arguments(&self) -> String {
        python::keyword_arguments(self.arguments)
    }

    /// Returns the name and the source of each argument, followed by the returned value under an empty name.
    pub fn values(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let arguments = self.arguments.iter().map(|(name, source)| (name.as_str(), source.as_str()));
        let output = self.result.ok().map(|output| ("", output));
        arguments.chain(output)
    }

    /// Returns the entry for the column `examples`.
    pub fn to_record(&self) -> Example {
        Example {
            input: self.keyword_arguments(),
            output: self.result.ok().map(str::to_owned),
            error: self.result.err().map(RaisedError::text),
            origin: self.origin,
        }
    }
}

/// Returns the arguments and outputs of those examples that contain more than literals. They may need imports or
/// definitions of the program.
pub(crate) fn values_with_code<'a>(examples: &[ExecutedExample<'a>]) -> Vec<&'a str> {
    let with_code = examples.iter().filter(|example| !example.has_literal_arguments || !example.has_literal_output);
    with_code.flat_map(ExecutedExample::values).map(|(_, source)| source).collect()
}

/// Whether the arguments of a stored example are plain values, without lambdas or objects of the program.
pub(crate) fn passes_only_data(example: &Example) -> bool {
    // `Arguments::parse` fills in `imports` only if all arguments are plain values, so that field gives the answer.
    Arguments::parse(&example.input).is_some_and(|arguments| arguments.imports.is_some())
}

/// Whether a call returns a text or a collection just as it got it, or the only item of a collection. Such a call shows
/// little of what the function does.
pub fn returns_input(arguments: &[(String, String)], output: &str) -> bool {
    arguments.iter().any(|(_, source)| is_returned(source, output))
}

fn is_returned(argument: &str, output: &str) -> bool {
    let inside_brackets = argument.strip_prefix(['[', '(', '{']).and_then(|rest| rest.strip_suffix([']', ')', '}']));
    let Some(items) = inside_brackets else {
        let is_text = argument.ends_with(['\'', '"']);
        return is_text && argument == output;
    };

    // A tuple with one item ends with a comma. The item may come back as a float, as in the mean of `[3]`.
    let only_item = items.trim_end_matches(',');
    argument == output || only_item == output || only_item == output.trim_end_matches(".0")
}
