//! The filters that reject a function as `not_inferable`: its prompt would not tell a reader all that it does.
//!
//! Each filter is one function. It returns the detail of the rejection if it applies.
//!
//! The reader is whoever tries to write the function from the prompt.

use std::collections::BTreeSet;

use presentation::scrambling_module;
use python::literals::Literal;
use records::MutantKind;

use records::review::Judgement;

use super::{candidate::SampleCandidate, draft::DesignDraft, executed_example::ExecutedExample, facts::as_written};

/// Nobody infers a function with more statements from a dozen examples.
pub(crate) const MAX_STATEMENTS: usize = 24;

/// This many constants may be neither usual nor visible in the prompt. A reader can compute a few from the examples.
const MAX_HIDDEN_CONSTANTS: usize = 2;

/// A reader can guess all integers up to this one.
const MAX_SMALL_NUMBER: i64 = 16;

/// A reader can guess these integers too, because they are common in code about time, angles, letters and percentages.
const USUAL_NUMBERS: [i64; 22] =
    [20, 24, 26, 30, 31, 36, 48, 50, 60, 65, 90, 97, 100, 180, 360, 365, 400, 1000, 3600, 10_000, 86_400, 1_000_000];

/// Words that functions of the standard library take as options: encodings, error handlers, byte orders and normal
/// forms.
const LIBRARY_OPTIONS: [&str; 16] = [
    "utf",
    "ascii",
    "latin",
    "iso",
    "ignore",
    "replace",
    "strict",
    "big",
    "little",
    "nfc",
    "nfkc",
    "nfkd",
    "backslashreplace",
    "xmlcharrefreplace",
    "surrogateescape",
    "surrogatepass",
];

/// A text with at least this many letters is a word, which a reader cannot guess.
const MIN_LETTERS_OF_WORD: usize = 4;

/// `rare_result` does not apply to a prompt that shows this many examples or fewer.
const FEW_EXAMPLES: usize = 4;

/// The shown examples may leave out 1 in `FACTS_PER_UNSHOWN` facts about the code.
const FACTS_PER_UNSHOWN: usize = 20;

/// If several filters apply, the first one gives the detail.
const FILTERS: [fn(&DesignDraft) -> Option<String>; 8] = [
    too_many_statements,
    unreached_statement,
    rare_result,
    unshown_behaviour,
    idle_word,
    needless_helper,
    scrambled_results,
    hidden_constants,
];

pub(crate) fn not_inferable(draft: &DesignDraft) -> Option<String> {
    FILTERS.iter().find_map(|rule| rule(draft))
}

/// Whether the function hides something that a reader could not find out even in an episode, with calls of its own
/// choice.
pub(crate) fn has_secret(draft: &DesignDraft) -> bool {
    scrambled_results(draft).is_some() || hidden_constants(draft).is_some()
}

/// The function is long. A dozen examples cannot show what each of its statements does.
///
/// Example: a parser with 30 statements.
fn too_many_statements(draft: &DesignDraft) -> Option<String> {
    let count = draft.candidate.coverage.statement_count;
    (count > MAX_STATEMENTS).then(|| format!("the function has {count} statements; a prompt can show {MAX_STATEMENTS}"))
}

/// No shown example runs a statement, so a reader cannot know that it exists. A single unreached guard, which only
/// refuses arguments outside the domain, does no harm.
///
/// Example: `if year == 1582: days -= 10`, and no example has that year.
fn unreached_statement(draft: &DesignDraft) -> Option<String> {
    let SampleCandidate { executed, program, coverage, .. } = draft.candidate;
    let unreached = coverage.unreached_statements(&draft.selection.shown);
    let statement = &program.anatomy.statements[*unreached.first()?];
    if unreached.len() == 1 && statement.is_guard {
        return None;
    }

    let source = executed.function.program();
    let first_line = source[statement.code.bytes.start as usize..].lines().next().unwrap_or_default();
    Some(format!("no shown example runs `{}`", first_line.trim_end()))
}

/// The shown examples have only two different results, and one of these results occurs just once. Many conditions fit a
/// single example.
///
/// Example: `return n % 97 == 5`, with one example that is true.
fn rare_result(draft: &DesignDraft) -> Option<String> {
    let is_only_one_of_its_kind =
        |example: &ExecutedExample| draft.shown().filter(|other| other.kind() == example.kind()).count() == 1;
    let rare = draft.shown().find(|example| example.returns() && is_only_one_of_its_kind(example))?;

    let outcomes: BTreeSet<_> = draft.shown().map(|example| &example.outcome_key).collect();
    if draft.shown().count() <= FEW_EXAMPLES || outcomes.len() != 2 {
        return None;
    }
    Some(format!("only one shown example returns {:.50}", rare.outcome_key))
}

/// Some behaviour appears only in examples that do not fit into the prompt. It would be unfair to use those examples as
/// tests, so an answer that lacks this behaviour would earn the full reward.
///
/// Example: a chain of conditional expressions with 15 cases.
fn unshown_behaviour(draft: &DesignDraft) -> Option<String> {
    let DesignDraft { candidate, facts, selection, .. } = draft;
    let showable: Vec<usize> =
        (0..candidate.examples.len()).filter(|&index| !candidate.examples[index].is_wide()).collect();

    let showable_facts = facts.revealed_by(&showable);
    let shown_facts = facts.revealed_by(&selection.shown);
    let unshown = showable_facts.difference(&shown_facts).filter(|&fact| facts.essential.contains(fact)).count();

    let leaves_out_too_much = unshown * FACTS_PER_UNSHOWN > facts.essential.count_ones(..);
    leaves_out_too_much.then(|| "the examples that can be shown and tested leave out a part of the behaviour".into())
}

/// A word of the code can be changed, and all shown examples keep their results. The word may occur in the prompt, but
/// then not where it matters.
///
/// Example: `name.removeprefix("draft")`, and no example starts with that word.
fn idle_word(draft: &DesignDraft) -> Option<String> {
    for constant in &draft.facts.constants {
        if !all_mutants_survive(draft, |kind| changes_text(kind, constant)) {
            continue;
        }
        let Some(text) = as_written(constant) else { continue };

        if is_word(&text) && !is_library_option(&text) && !draft.facts.signature_words.contains(&text) {
            return Some(format!("no shown example depends on the text '{text:.50}'"));
        }
    }
    None
}

/// The calls of a given helper can be dropped, and all shown examples keep their results. A reader cannot tell where
/// the helper belongs.
///
/// Example: `clamp(a + b)`, and no sum is out of range.
fn needless_helper(draft: &DesignDraft) -> Option<String> {
    for helper in &draft.given.helpers {
        let drops_call_of_helper = |kind: &MutantKind| matches!(kind, MutantKind::DroppedCall(name) if name == helper);
        if all_mutants_survive(draft, drops_call_of_helper) {
            return Some(format!("the shown examples have the same results without `{helper}`"));
        }
    }
    None
}

/// The results pass through random numbers or a hash, so they do not show how they came about.
///
/// Example: `hashlib.md5(name.encode() + b":").hexdigest()`.
fn scrambled_results(draft: &DesignDraft) -> Option<String> {
    let detail = match scrambling_module(&draft.candidate.program.answer)? {
        "random" => "the results depend on the order in which random numbers are drawn",
        _ => "a hash hides what goes into it",
    };
    Some(detail.into())
}

/// The code has unusual constants that occur nowhere in the prompt. A reader can compute a few numbers from the
/// examples, but no word.
///
/// Example: `(n * 7919 + 104729) % 1009`.
fn hidden_constants(draft: &DesignDraft) -> Option<String> {
    let visible = visible_text(draft);
    // In code that uses pandas or numpy, strings are mostly options and names of temporary columns. A reviewer can
    // distinguish those from constants that nobody could guess, so after a review this filter ignores strings.
    let review = draft.candidate.executed.review.as_ref();
    let ignores_strings = review.is_some_and(|review| review.has_judged(Judgement::Inferable))
        && python::imports_package(&draft.candidate.program.source, &["pandas", "numpy"]);

    let mut hidden = Vec::new();
    for constant in &draft.facts.constants {
        let is_ignored = ignores_strings && matches!(constant, Literal::Str(_));
        if !is_ignored && is_hidden(constant, &visible) {
            hidden.push(constant.source());
        }
    }

    let hides_too_much = hidden.len() > MAX_HIDDEN_CONSTANTS || hidden.iter().any(|source| is_word(source));
    hides_too_much.then(|| format!("nothing reveals the constants {:.100}", hidden.join(", ")))
}

/// Returns the values of the shown examples and the words of the given code and of the signature, in lower case.
fn visible_text(draft: &DesignDraft) -> String {
    let mut parts: Vec<&str> = draft.shown().flat_map(ExecutedExample::values).map(|(_, source)| source).collect();
    parts.push(&draft.facts.given_words);
    parts.push(&draft.facts.signature_words);

    parts.join(" ").to_lowercase()
}

/// Whether there are mutants of the wanted kind, and no shown example kills one. Mutants inside of guards do not count.
fn all_mutants_survive(draft: &DesignDraft, is_wanted_kind: impl Fn(&MutantKind) -> bool) -> bool {
    let statements = &draft.candidate.program.anatomy.statements;
    let is_in_guard =
        |offset| statements.iter().any(|statement| statement.is_guard && statement.code.bytes.contains(&offset));

    let mut mutants = draft
        .mutants()
        .filter(|checked| is_wanted_kind(&checked.mutant.kind) && !is_in_guard(checked.mutant.offset))
        .peekable();
    mutants.peek().is_some() && mutants.all(|checked| !checked.is_killed)
}

/// Whether a mutant of this kind changes this string or bytes constant.
fn changes_text(kind: &MutantKind, constant: &Literal) -> bool {
    let MutantKind::Text(changed_text) = kind else { return false };
    match constant {
        Literal::Str(text) => changed_text == text,
        Literal::Bytes(bytes) => changed_text.chars().eq(bytes.iter().copied().map(char::from)),
        _ => false,
    }
}

/// Whether a reader has no way to know a constant. `visible` is the text of the prompt, in lower case.
fn is_hidden(constant: &Literal, visible: &str) -> bool {
    match constant {
        Literal::Int(number) => !is_usual_number(number.saturating_abs()) && !visible.contains(&number.to_string()),
        Literal::Float(number) => {
            let is_multiple_of_a_quarter = (number * 4.0).fract() == 0.0;
            !is_multiple_of_a_quarter && !visible.contains(&constant.source())
        }
        _ => {
            let Some(text) = as_written(constant) else { return false };
            let text = text.to_lowercase();
            // Format strings and options shape the results, but do not appear in them as they are.
            let is_format_string = text.contains(['%', '{']);
            !is_format_string && !is_library_option(&text) && !visible.contains(text.trim())
        }
    }
}

/// Whether a reader can guess this number, which is not negative.
fn is_usual_number(number: i64) -> bool {
    let is_power_of_two = number.count_ones() == 1;
    let precedes_power_of_two = number.saturating_add(1).count_ones() == 1;

    number <= MAX_SMALL_NUMBER || USUAL_NUMBERS.contains(&number) || is_power_of_two || precedes_power_of_two
}

fn is_word(text: &str) -> bool {
    text.matches(char::is_alphabetic).count() >= MIN_LETTERS_OF_WORD
}

/// Whether a text is an option of the standard library, such as the name of an encoding, or a name such as `__len__`.
fn is_library_option(text: &str) -> bool {
    if text.starts_with("__") || LIBRARY_OPTIONS.contains(&text) {
        return true;
    }

    // The name of an encoding may go on with a number, as in `utf-8-sig`.
    let first_word = text.split(|character: char| !character.is_alphabetic()).next().unwrap_or_default();
    let has_number = text.contains(|character: char| character.is_ascii_digit());
    has_number && LIBRARY_OPTIONS.contains(&first_word)
}
