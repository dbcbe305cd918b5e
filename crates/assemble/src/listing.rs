//! Writes the listing of a function: its program and a choice of its calls, as the reviewing model sees them.
//!
//! A call is useful if a sample may contain it.

use inputs::generator::Types;
use presentation::for_reviewer;
use records::{Call, ExecutedFunction, Execution, Origin, review::Listing};

use super::{
    assembler::Assembler,
    examples::useful_examples,
    executed_example::ExecutedExample,
    forms::{EMPTY, forms},
    own_tests::unmet_expectation,
    readable::make_readable,
};

/// A listing has at most this many useful calls that do not come from the search.
const MAX_WRITTEN: usize = 40;

/// A listing has at most this many inputs that the search has found.
const MAX_FINDS: usize = 20;

/// A listing has at most this many calls that crash.
const MAX_CRASHES: usize = 4;

/// Each mutant should be killed by this many listed calls: one for the prompt to show, and one for a test. A find is
/// preferred if it kills a mutant that is still below this number.
const WANTED_KILLS: usize = 2;

/// The room for the arguments of a call. A call is too long to read if its arguments and its result together are longer
/// than this plus `--max-output-chars`.
const MAX_INPUT_CHARS: usize = 1_000;

/// A listing has at most this many calls that are too long.
const MAX_LONG_CALLS: usize = 4;

/// The arguments and the result of a call that is too long are each cut to this length.
const SHORTENED_CHARS: usize = 100;

/// Lists the calls that a sample may contain, and some that crash. `is_wanted` selects calls by the indices of their
/// executions.
///
/// The listing leaves out what the sandbox has settled, because a small model takes it for a bug: crashes on a wrong
/// type or an empty value, and prints. Its program has no comments. It keeps its docstrings, which say what the author
/// meant.
pub fn listing(executed: &ExecutedFunction, is_wanted: impl Fn(usize) -> bool, assembler: &Assembler) -> Listing {
    let max_output_chars = assembler.settings.max_output_chars;
    let indices_in_record = executed.used_indices();
    let mut in_use = executed.clone().in_use();
    let imports = make_readable(&mut in_use);
    let (useful, _) = useful_examples(&in_use, &imports, max_output_chars);

    let program = in_use.function.program();
    let returning = useful.iter().filter(|example| example.returns());
    let valid_calls: Vec<&Call> = returning.map(|example| &in_use.executions[example.index].arguments).collect();
    let valid_types = Types::new(&program, &in_use.function.name, valid_calls.iter().copied());

    let mut groups = CallGroups::default();
    for (position, execution) in in_use.executions.iter().enumerate() {
        let index = indices_in_record[position];
        if !is_wanted(index) {
            continue;
        }
        let Some(example) = ExecutedExample::new((position, execution)) else { continue };

        if is_too_long(&example, max_output_chars) {
            groups.long_calls.push(shortened_line(&in_use.function.name, &example));
        } else {
            let is_useful = useful.iter().any(|useful_example| useful_example.index == position);
            let mut line = line(&in_use.function.name, &example);
            if let Some(expected) = unmet_expectation(&in_use.function, execution) {
                line += &format!(", but a test of its project expects {expected}");
            } else if !is_useful && is_misuse(&execution.arguments, &valid_calls, &valid_types) {
                continue;
            }
            let call = ListedCall { index, execution, line };
            groups.add(call, &example, is_useful);
        }
    }

    groups.into_listing(for_reviewer(&program))
}

/// Whether a call passes a type or an empty value on which the function has never returned.
fn is_misuse(call: &Call, valid_calls: &[&Call], valid_types: &Types) -> bool {
    let is_new_and_empty = |argument: &(String, String)| {
        forms(&argument.1).any(|form| form == EMPTY) && !valid_calls.iter().any(|valid| valid.contains(argument))
    };
    call.iter().any(is_new_and_empty) || valid_types.mismatch(call).is_some()
}

struct ListedCall<'a> {
    /// The index of the execution in the whole record, with its dropped calls.
    index: usize,
    execution: &'a Execution,
    line: String,
}

/// The calls that a listing may contain, in groups that each have their own limit.
#[derive(Default)]
struct CallGroups<'a> {
    written: Vec<ListedCall<'a>>,
    finds: Vec<ListedCall<'a>>,
    crashes: Vec<ListedCall<'a>>,
    long_calls: Vec<String>,
}

impl<'a> CallGroups<'a> {
    /// Adds a call to its group. A call that is not useful as an example is listed only if it crashes, and if its input
    /// was not guessed by the built-in writer or the search.
    fn add(&mut self, call: ListedCall<'a>, example: &ExecutedExample, is_useful: bool) {
        let is_guessed = matches!(example.origin, Some(Origin::Rules | Origin::Search));
        let crashes = !example.returns() && !example.raises_explicitly();

        if is_useful && example.origin == Some(Origin::Search) {
            self.finds.push(call);
        } else if is_useful {
            self.written.push(call);
        } else if crashes && !is_guessed {
            self.crashes.push(call);
        }
    }

    /// Cuts each group to its limit, and lists the remaining calls in the order of the record.
    fn into_listing(self, program: String) -> Listing {
        let Self { written: mut chosen, finds, crashes, mut long_calls } = self;

        chosen.truncate(MAX_WRITTEN);
        add_best_finds(&mut chosen, finds);
        chosen.extend(crashes.into_iter().take(MAX_CRASHES));
        chosen.sort_by_key(|call| call.index);
        long_calls.truncate(MAX_LONG_CALLS);

        let calls = chosen.into_iter().map(|call| (call.index, call.line)).collect();
        Listing { program, calls, long_calls }
    }
}

/// Adds up to [`MAX_FINDS`] of the calls that the search has found. A call is preferred if it kills a mutant that too
/// few of the chosen calls kill.
fn add_best_finds<'a>(chosen: &mut Vec<ListedCall<'a>>, mut finds: Vec<ListedCall<'a>>) {
    for _ in 0..MAX_FINDS.min(finds.len()) {
        let count_kills = |mutant: &u32| chosen.iter().filter(|call| call.execution.killed.contains(mutant)).count();
        let is_needed =
            |find: &ListedCall| find.execution.killed.iter().any(|mutant| count_kills(mutant) < WANTED_KILLS);

        let position = finds.iter().position(is_needed).unwrap_or(0);
        chosen.push(finds.remove(position));
    }
}

fn is_too_long(example: &ExecutedExample, max_output_chars: usize) -> bool {
    let has_long_result = example.result.is_ok_and(|repr| repr.chars().count() > max_output_chars);
    has_long_result || example.size_bytes > max_output_chars.saturating_add(MAX_INPUT_CHARS)
}

fn line(function_name: &str, example: &ExecutedExample) -> String {
    let result = match example.result {
        Ok(repr) => format!("-> {repr}"),
        Err(raised) if raised.explicit => format!("raises {:.200}", raised.text()),
        Err(raised) => format!("crashes with {:.200}", raised.text()),
    };
    format!("{function_name}({}) {result}", example.keyword_arguments()).replace('\n', " ")
}

fn shortened_line(function_name: &str, example: &ExecutedExample) -> String {
    let arguments = shortened(&example.keyword_arguments());
    let result = shortened(&example.outcome_key);
    format!("{function_name}({arguments}) -> {result}").replace('\n', " ")
}

fn shortened(text: &str) -> String {
    let count = text.chars().count();
    if count <= SHORTENED_CHARS { text.to_owned() } else { format!("{text:.SHORTENED_CHARS$}… ({count} characters)") }
}
