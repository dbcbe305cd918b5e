//! Decides which calls of a function are worth showing as examples, and says why the others are dropped.

use std::collections::{BTreeMap, BTreeSet};

use presentation::with_imports;
use python::{AllowedImports, literals::repr, with_module};
use records::{ExecutedFunction, PROCESS_ENDED};

use super::{executed_example::ExecutedExample, inputs::SeenInputs};

/// A hexadecimal number with at least this many digits is taken for a memory address. The `hex()` of everyday numbers
/// is shorter.
const MIN_ADDRESS_DIGITS: usize = 9;

/// A `repr` that contains one of these texts shows an object without its value, so no answer can be compared with it.
const OPAQUE_OBJECTS: [&str; 7] = ["<re.Match", "<bound method", "<built-in", "<module", "<class '", "<function", "<_"];

/// Why an example is not used. [`Self::as_str`] describes each reason.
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
    /// Returns the text for the detail of a rejection.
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

    /// Tells a model what to change so that its inputs are not dropped. Returns `None` if other inputs would not help.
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

/// Returns all examples except those that hit a limit.
pub(crate) fn all_examples(executed: &ExecutedFunction) -> Vec<ExecutedExample<'_>> {
    executed.executions.iter().enumerate().filter_map(ExecutedExample::new).collect()
}

/// Returns the examples that show how the function behaves, and how many others were dropped for each reason.
/// The inputs may use `imports` besides the names of the program.
pub(crate) fn useful_examples<'a>(
    executed: &'a ExecutedFunction,
    imports: &str,
    max_output_chars: usize,
) -> (Vec<ExecutedExample<'a>>, BTreeMap<DropReason, usize>) {
    let examples = all_examples(executed);
    let mut dropped = BTreeMap::new();
    let calls_at_limit = executed.executions.len() - examples.len();
    if calls_at_limit > 0 {
        dropped.insert(DropReason::Limit, calls_at_limit);
    }

    let mut filter = ExampleFilter {
        with_undefined_names: find_undefined_names(executed, imports, &examples),
        max_output_chars,
        has_mutants: executed.mutants.as_ref().is_some_and(|mutants| !mutants.is_empty()),
        seen_inputs: SeenInputs::with_capacity(examples.len()),
        seen_reprs: BTreeSet::new(),
    };

    let mut useful = Vec::with_capacity(examples.len());
    for example in examples {
        match filter.admit(&example) {
            Ok(()) => useful.push(example),
            Err(reason) => *dropped.entry(reason).or_default() += 1,
        }
    }
    (useful, dropped)
}

/// Checks the examples of one function in their order, and remembers their inputs.
struct ExampleFilter<'a> {
    /// The indices of the executions whose arguments use a name that the program does not define.
    with_undefined_names: BTreeSet<usize>,
    max_output_chars: usize,
    has_mutants: bool,
    /// The arguments of the examples so far, as they are written.
    seen_inputs: SeenInputs<'a>,
    /// The `repr` of each input so far that is built by code.
    seen_reprs: BTreeSet<&'a str>,
}

impl<'a> ExampleFilter<'a> {
    fn admit(&mut self, example: &ExecutedExample<'a>) -> Result<(), DropReason> {
        if self.with_undefined_names.contains(&example.index) {
            return Err(DropReason::UndefinedInput);
        }
        check_example(example, self.max_output_chars)?;
        if self.is_unmeasured(example) {
            return Err(DropReason::Unmeasured);
        }

        // This check is the last, so that a dropped example does not make a later one a repeat.
        self.remember_input(example)
    }

    /// Whether the example kills no mutant although there are some. That is taken as a sign that the mutants were not
    /// run on this call, so it is unknown which parts of the code it depends on. A call without an `origin` is exempt.
    fn is_unmeasured(&self, example: &ExecutedExample) -> bool {
        // The `killed` of a generator's wide call is always empty. It counts as measured if its lines were recorded.
        let is_measured_wide_call = example.is_wide() && !example.is_pushed() && example.lines.is_some();
        self.has_mutants && example.killed.is_empty() && example.origin.is_some() && !is_measured_wide_call
    }

    /// Fails if an earlier example has the same input.
    fn remember_input(&mut self, example: &ExecutedExample<'a>) -> Result<(), DropReason> {
        // Different code can build the same value, which its `repr` reveals. A `repr` with `<` does not show the value.
        if !example.has_literal_arguments && !example.input.contains('<') {
            let is_new_value = self.seen_reprs.insert(example.input);
            if !is_new_value {
                return Err(DropReason::Repeated);
            }
        }

        let is_new_input = self.seen_inputs.insert(example.arguments);
        if is_new_input { Ok(()) } else { Err(DropReason::Repeated) }
    }
}

/// Checks that a prompt can show the outcome of the example, and that an answer could reproduce it.
fn check_example(example: &ExecutedExample, max_output_chars: usize) -> Result<(), DropReason> {
    let raw_output = match example.result {
        // The call has ended its process, for example with `os._exit`, so its caller sees no exception.
        Err(raised) if raised.class == PROCESS_ENDED => return Err(DropReason::ProcessEnded),
        // The function has crashed, so the input does not suit it.
        Err(raised) if !raised.explicit => return Err(DropReason::Accidental),
        Err(raised) => &raised.message,
        Ok(repr) => repr,
    };
    let output = repr::with_plain_dicts(raw_output);

    if has_address(&output) || example.arguments.iter().any(|(_, source)| has_address(source)) {
        return Err(DropReason::Address);
    }
    if !example.has_literal_output {
        check_objects_in(&output, example)?;
    }

    // Comparing the bytes first saves counting the characters of most outputs.
    if output.len() > max_output_chars && output.chars().count() > max_output_chars {
        return Err(DropReason::TooLong);
    }
    Ok(())
}

/// Fails if an output contains an object that an answer cannot reproduce. Only outputs that are not literals need this
/// check.
fn check_objects_in(output: &str, example: &ExecutedExample) -> Result<(), DropReason> {
    if output.contains("<class 'program.") || output.contains("module 'program'") {
        return Err(DropReason::ModuleName);
    }
    // The sandbox writes `<inexact …>` around values of numpy and pandas that no code rebuilds exactly.
    if output.contains("<inexact ") {
        return Err(DropReason::Inexact);
    }
    if example.returns() && OPAQUE_OBJECTS.iter().any(|object| output.contains(object)) {
        return Err(DropReason::NoValue);
    }
    Ok(())
}

/// Whether the text contains a memory address, as in `<function f at 0x7f…>`.
fn has_address(text: &str) -> bool {
    // Most arguments are too short to contain an address.
    if text.len() <= " at 0x".len() {
        return false;
    }

    memchr::memchr_iter(b'x', text.as_bytes()).any(|position| {
        let before_x = &text[..position];
        if !before_x.ends_with('0') {
            return false;
        }

        let digits = text[position + 1..].bytes().take_while(u8::is_ascii_hexdigit).count();
        // The sandbox replaces the address in the `repr` of an object by `at 0x...`, which has no digits.
        digits >= MIN_ADDRESS_DIGITS || before_x.ends_with(" at 0")
    })
}

/// Returns the indices of the executions whose arguments use a name that neither the program nor `imports` defines.
///
/// The model may have imported or defined a name only in the code that builds the inputs, which is not part of the
/// program.
fn find_undefined_names(executed: &ExecutedFunction, imports: &str, examples: &[ExecutedExample]) -> BTreeSet<usize> {
    // Only arguments that are not literals can use names.
    let with_code: Vec<&ExecutedExample> = examples.iter().filter(|example| !example.has_literal_arguments).collect();
    let calls: Vec<String> = with_code.iter().map(|example| example.keyword_arguments()).collect();
    let are_defined = are_names_defined(&with_imports(&executed.function.program(), imports), &calls);

    let mut undefined = BTreeSet::new();
    for (position, example) in with_code.iter().enumerate() {
        if are_defined.get(position) != Some(&true) {
            undefined.insert(example.index);
        }
    }
    undefined
}

/// Returns for each call whether the program defines every name that it uses, such as `date` in `day=date(2020, 1, 1)`.
///
/// Each call is appended to the program as the body of a function, so the parser can say which names that function
/// lacks.
fn are_names_defined(program: &str, calls: &[String]) -> Vec<bool> {
    if calls.is_empty() {
        return Vec::new();
    }

    let mut source = program.to_owned();
    for (index, call) in calls.iter().enumerate() {
        source += &format!("\n\ndef __caller_{index}__():\n    dict({call})\n");
    }
    let parsed = with_module(&source, |module| {
        let allowed_imports = AllowedImports::all();
        let bindings = extraction::Bindings::of(module, &allowed_imports);
        let definitions = extraction::definitions(module);
        let callers = definitions.iter().filter(|definition| definition.name.starts_with("__caller_"));
        callers.map(|caller| bindings.needs(caller, usize::MAX).missing.is_empty()).collect()
    });

    match parsed {
        Ok(are_defined) => are_defined,
        Err(_) if calls.len() == 1 => vec![false],
        // Some argument is no Python source, such as `<object object at 0x...>`. Checking each call alone finds it.
        Err(_) => calls.iter().flat_map(|call| are_names_defined(program, std::slice::from_ref(call))).collect(),
    }
}

#[cfg(test)]
mod tests {
    use records::{Execution, Outcome};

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
                steps: None,
                questions: Default::default(),
                killed: Vec::new(),
                origin: None,
                mark: None,
                effects: Default::default(),
            };
            assert_eq!(check_example(&ExecutedExample::new((0, &execution)).expect("it returned"), 100), expected);
        }
    }
}
