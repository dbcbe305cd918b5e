//! The calls of a function as examples, and which of them are worth showing.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use python::{
    AllowedImports,
    literals::{is_literal, repr},
    presentation::{imports_of_inputs, readable_imports, with_imports},
    with_module,
};
use records::{
    Example, ExecutedFunction, Execution, Generation, Mark, Origin, Outcome, PROCESS_ENDED, RaisedError, SandboxInfo,
};

use super::inputs::Inputs;

/// A hexadecimal number with at least this many digits is taken for a memory address. The `hex()` of everyday numbers
/// is shorter.
const MIN_ADDRESS_DIGITS: usize = 9;

/// One call of the function with its outcome.
#[derive(Clone, Debug)]
pub(crate) struct ExecutedExample<'a> {
    /// The index of its execution.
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
    /// Lines of the function that ran, if they were recorded.
    pub lines: Option<&'a [u32]>,
    pub context_lines: &'a [u32],
    pub origin: Option<Origin>,
    pub mark: Option<Mark>,
    /// The mutants that have another outcome. Those of a wide call do not count.
    pub killed: &'a [u32],
    /// Whether the arguments need no import. Here `float('nan')` is a literal, too.
    pub has_literal_arguments: bool,
    /// Approximate length of the example in a prompt.
    pub size_bytes: usize,
}

/// Why an example is not used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum DropReason {
    Limit,
    ProcessEnded,
    UndefinedInput,
    Accidental,
    Unmeasured,
    NoValue,
    Address,
    ModuleName,
    Inexact,
    TooLong,
    Repeated,
}

impl DropReason {
    /// The text for the detail of a rejection.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Limit => "hit a limit",
            Self::ProcessEnded => "ended its process",
            Self::UndefinedInput => "input reads a name that the answer does not define",
            Self::Accidental => "accidental exception",
            Self::Unmeasured => "kills no mutant",
            Self::NoValue => "the output is an object that shows no value",
            Self::Address => "holds a memory address",
            Self::ModuleName => "names the module in which the sandbox runs programs",
            Self::Inexact => "no code rebuilds the output exactly",
            Self::TooLong => "output too long",
            Self::Repeated => "repeated input",
        }
    }

    /// What a model must change so that its inputs are not dropped. `None` if other inputs would not help.
    pub fn remedy(self) -> Option<&'static str> {
        match self {
            Self::UndefinedInput => Some(
                "They use variables, helpers or modules that the program lacks. Write each value out, with literals, \
                 the program's names and the allowed modules.",
            ),
            Self::TooLong => Some("Their results are too long to show. Write smaller inputs."),
            Self::Unmeasured => Some("The function takes too many steps on them. Write smaller inputs."),
            _ => None,
        }
    }
}

impl<'a> ExecutedExample<'a> {
    /// `None` if the call hit a limit, because then it has no outcome to show.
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
            execution.arguments.iter().map(|(name, source)| name.len() + source.len() + 3).sum();
        Some(Self {
            index,
            size_bytes: arguments_bytes + outcome_key.len(),
            input: &execution.input,
            arguments: &execution.arguments,
            result,
            has_literal_output: execution.literal,
            outcome_key,
            lines: execution.lines.as_deref(),
            killed: if execution.mark == Some(Mark::Wide) { &[] } else { &execution.killed },
            origin: execution.origin,
            mark: execution.mark,
            context_lines: &execution.context_lines,
            has_literal_arguments: execution.arguments.iter().all(|(_, source)| is_literal(source)),
        })
    }

    pub fn is_wide(&self) -> bool {
        self.mark == Some(Mark::Wide)
    }

    /// Whether it passes arguments by position, because the function has `*args`.
    pub fn is_positional(&self) -> bool {
        self.arguments.first().is_some_and(|(name, _)| name == "*")
    }

    pub fn returns(&self) -> bool {
        self.result.is_ok()
    }

    /// Whether the function raised the exception itself, with `raise` or `assert`.
    pub fn raises_explicitly(&self) -> bool {
        matches!(&self.result, Err(raised) if raised.explicit)
    }

    /// The kind of behaviour: the class of the exception, `None`, `True`, `False`, or any other value.
    pub fn kind(&self) -> &str {
        match self.result {
            Ok(repr @ ("None" | "True" | "False")) => repr,
            Ok(_) => "a value",
            Err(raised) => &raised.class,
        }
    }

    /// Whether its result is an empty text or collection, or all texts and collections among its arguments are.
    pub fn is_empty(&self) -> bool {
        let is_empty = |source: &str| matches!(source, "''" | "b''" | "[]" | "()" | "{}" | "set()");
        let sources = self.arguments.iter().map(|(_, source)| source.as_str());
        let mut sized = sources.filter(|source| source.ends_with(['\'', '"', ']', ')', '}'])).peekable();
        self.result.is_ok_and(is_empty) || sized.peek().is_some() && sized.all(is_empty)
    }

    /// Whether `name` occurs as a word in the arguments or the outcome.
    pub fn mentions(&self, name: &str) -> bool {
        let is_separator = |c: char| !(c.is_alphanumeric() || c == '_');
        let has_word = |text: &str| text.split(is_separator).any(|word| word == name);
        has_word(&self.keyword_arguments()) || has_word(&self.outcome_key)
    }

    /// `a=1, b='x'`
    pub fn keyword_arguments(&self) -> String {
        python::keyword_arguments(self.arguments)
    }

    /// The entry for the column `examples`.
    pub fn to_record(&self) -> Example {
        let (output, error) = match self.result {
            Ok(repr) => (Some(repr.to_owned()), None),
            Err(raised) => (None, Some(raised.text())),
        };
        Example { input: self.keyword_arguments(), output, error, origin: self.origin }
    }
}

/// Whether a call returns a text or a collection as it got it, or the only item of one. That shows little of a rule.
pub fn returns_input(arguments: &[(String, String)], output: &str) -> bool {
    let is_returned = |source: &str| {
        let items = source.strip_prefix(['[', '(', '{']).and_then(|rest| rest.strip_suffix([']', ')', '}']));
        let is_only_item = |items: &str| [output, output.trim_end_matches(".0")].contains(&items.trim_end_matches(','));
        source == output && (items.is_some() || source.ends_with(['\'', '"'])) || items.is_some_and(is_only_item)
    };
    arguments.iter().any(|(_, source)| is_returned(source))
}

/// The arguments, and the output under an empty name.
pub(crate) fn values<'a>(example: &ExecutedExample<'a>) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
    let arguments = example.arguments.iter().map(|(name, source)| (name.as_str(), source.as_str()));
    arguments.chain(example.result.ok().map(|output| ("", output)))
}

/// The arguments and outputs of the examples that have more than literals.
pub(crate) fn code_in<'a>(examples: &[ExecutedExample<'a>]) -> Vec<&'a str> {
    let with_code = examples.iter().filter(|it| !it.has_literal_arguments || !it.has_literal_output);
    with_code.flat_map(values).map(|(_, source)| source).collect()
}

/// Writes the arguments as people would, without `__import__`. Returns the imports that they need.
pub(crate) fn make_readable(executed: &mut ExecutedFunction) -> String {
    let arguments = executed.executions.iter_mut().flat_map(|execution| &mut execution.arguments);
    let with_code: Vec<&mut String> =
        arguments.map(|(_, source)| source).filter(|source| !is_literal(source)).collect();
    if with_code.is_empty() {
        return String::new();
    }
    let mut sources: Vec<String> = with_code.iter().map(|source| (*source).clone()).collect();
    let program = executed.function.program();
    let of_model = imports_of_model(&executed.generation, &program, &executed.sandbox);
    let imports = readable_imports(&with_imports(&program, &of_model), &mut sources);
    with_code.into_iter().zip(sources).for_each(|(old, new)| *old = new);
    imports
}

/// The imports that a model has written for the inputs of `program`, as far as they are allowed.
pub fn imports_of_model(generation: &Generation, program: &str, sandbox: &SandboxInfo) -> String {
    imports_of_inputs(&generation.completion, program, sandbox.packages.keys().map(String::as_str))
}

/// All examples except those that hit a limit.
pub(crate) fn all_examples(executed: &ExecutedFunction) -> Vec<ExecutedExample<'_>> {
    executed.executions.iter().enumerate().filter_map(ExecutedExample::new).collect()
}

/// The examples that show how the function behaves, and how many others were dropped for each reason.
/// The inputs may use `imports` besides the names of the program.
pub(crate) fn useful_examples<'a>(
    executed: &'a ExecutedFunction,
    imports: &str,
    max_output_chars: usize,
) -> (Vec<ExecutedExample<'a>>, BTreeMap<DropReason, usize>) {
    let all: Vec<Option<ExecutedExample>> = executed.executions.iter().enumerate().map(ExecutedExample::new).collect();
    let (mut examples, mut dropped) = (Vec::with_capacity(all.len()), BTreeMap::new());
    let mut inputs = Inputs::with_capacity(all.len());
    // Only arguments that are not literals can use undefined names.
    let calls = all.iter().flatten().filter(|example| !example.has_literal_arguments);
    let calls: Vec<String> = calls.map(ExecutedExample::keyword_arguments).collect();
    let mut are_names_defined =
        are_names_defined(&with_imports(&executed.function.program(), imports), &calls).into_iter();
    let mut reprs = BTreeSet::new();
    for (example, Execution { input, .. }) in all.into_iter().zip(&executed.executions) {
        let checked = example.ok_or(DropReason::Limit).and_then(|example| {
            if !example.has_literal_arguments && are_names_defined.next() != Some(true) {
                return Err(DropReason::UndefinedInput);
            }
            check_example(&example, max_output_chars)?;
            // The search has not measured it, so nobody knows what it needs.
            if example.origin.is_some()
                && !(example.is_wide() && example.lines.is_some())
                && example.killed.is_empty()
                && executed.mutants.as_ref().is_some_and(|it| !it.is_empty())
            {
                return Err(DropReason::Unmeasured);
            }
            // An input counts as repeated only if an earlier example with this input is used.
            // Different code can build the same value. A `repr` with `<` does not tell the value.
            let is_new = example.has_literal_arguments || input.contains('<') || reprs.insert(input);
            if is_new && inputs.add(example.arguments) { Ok(example) } else { Err(DropReason::Repeated) }
        });
        match checked {
            Ok(example) => examples.push(example),
            Err(reason) => *dropped.entry(reason).or_default() += 1,
        }
    }
    (examples, dropped)
}

fn check_example(example: &ExecutedExample, max_output_chars: usize) -> Result<(), DropReason> {
    let text = match example.result {
        // The call has ended its process, for example with `os._exit`, so its caller sees no exception.
        Err(raised) if raised.class == PROCESS_ENDED => return Err(DropReason::ProcessEnded),
        // The input does not suit the function.
        Err(raised) if !raised.explicit => return Err(DropReason::Accidental),
        Err(raised) => &raised.message,
        Ok(repr) => repr,
    };
    let text = &*repr::with_plain_dicts(text);
    if has_address(text) || example.arguments.iter().any(|(_, source)| has_address(source)) {
        return Err(DropReason::Address);
    }
    if !example.has_literal_output && (text.contains("<class 'program.") || text.contains("module 'program'")) {
        return Err(DropReason::ModuleName);
    }
    // The sandbox marks values of numpy and pandas in this way.
    if !example.has_literal_output && text.contains("<inexact ") {
        return Err(DropReason::Inexact);
    }
    // No answer can be compared with `<re.Match object; …>` or `<bound method …>`.
    let objects = ["<re.Match", "<bound method", "<built-in", "<module", "<class '", "<function", "<_"];
    if example.returns() && !example.has_literal_output && objects.iter().any(|start| text.contains(start)) {
        return Err(DropReason::NoValue);
    }
    if text.len() > max_output_chars && text.chars().count() > max_output_chars {
        return Err(DropReason::TooLong);
    }
    Ok(())
}

/// For each of these calls, such as `a=1, b=date(2020, 1, 1)`, whether the function's program defines all names in it. The
/// model may have imported or defined a name only in the code that builds the inputs, which is not part of the program.
fn are_names_defined(program: &str, calls: &[String]) -> Vec<bool> {
    if calls.is_empty() {
        return Vec::new();
    }
    let caller = |(index, call)| format!("\n\ndef __caller_{index}__():\n    dict({call})\n");
    let callers: String = calls.iter().enumerate().map(caller).collect();
    let are_defined = with_module(&(program.to_owned() + &callers), |module| {
        let allowed_imports = AllowedImports::all();
        let (bindings, definitions) = (module.bindings(&allowed_imports), module.definitions());
        let callers = definitions.iter().filter(|definition| definition.name.starts_with("__caller_"));
        callers.map(|caller| bindings.needs(caller, usize::MAX).missing.is_empty()).collect()
    });
    are_defined.unwrap_or_else(|_| match calls {
        [_] => vec![false],
        // At least one argument is no Python source, for example `<object object at 0x...>`.
        _ => calls.iter().flat_map(|call| are_names_defined(program, std::slice::from_ref(call))).collect(),
    })
}

/// Whether the text contains a memory address, as in `<function f at 0x7f…>`.
fn has_address(text: &str) -> bool {
    // Most arguments are too short to contain one.
    text.len() > " at 0x".len()
        && memchr::memchr_iter(b'x', text.as_bytes()).filter(|x| text[..*x].ends_with('0')).any(|x| {
            let digits = text[x + 1..].bytes().take_while(u8::is_ascii_hexdigit).count();
            // The sandbox replaces the address in the repr of an object by `at 0x...`.
            digits >= MIN_ADDRESS_DIGITS || text[..x].ends_with(" at 0")
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outputs_that_cannot_be_reproduced_are_dropped() {
        for (repr, expected) in [
            ("<class 'program.Point'>", Err(DropReason::ModuleName)),
            ("[<inexact np.matrix([[0.33]])>]", Err(DropReason::Inexact)),
            ("<class 'int'>", Err(DropReason::NoValue)),
            ("Decimal('1.5')", Ok(())),
        ] {
            let (input, outcome) = (String::new(), Outcome::Return(repr.into()));
            let execution = Execution {
                input,
                arguments: Vec::new(),
                outcome,
                literal: false,
                lines: None,
                context_lines: Vec::new(),
                killed: Vec::new(),
                origin: None,
                mark: None,
                effects: Default::default(),
            };
            assert_eq!(check_example(&ExecutedExample::new((0, &execution)).expect("it returned"), 100), expected);
        }
    }
}
