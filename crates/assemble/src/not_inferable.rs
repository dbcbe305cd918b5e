//! The rules that reject a function as `not_inferable`: its prompt would not tell a reader all that it does.
//!
//! Each rule is one function. It returns the detail of the rejection if it applies.

use std::collections::BTreeSet;

use python::{CoveragePoint, literals::Literal, presentation::scrambling_module};
use records::MutantKind;

use super::{candidate::Candidate, draft::Draft, evidence::as_written, examples::values};

/// Nobody infers a longer function from a dozen examples.
pub(crate) const MAX_STATEMENTS: usize = 24;
/// So many constants may be neither usual nor visible in the prompt. An answer can compute a few from the examples.
const MAX_HIDDEN_CONSTANTS: usize = 2;
const USUAL_NUMBERS: [i64; 22] =
    [20, 24, 26, 30, 31, 36, 48, 50, 60, 65, 90, 97, 100, 180, 360, 365, 400, 1000, 3600, 10_000, 86_400, 1_000_000];
/// With more shown examples than this, a result that only one of them has is rare.
const FEW_EXAMPLES: usize = 4;
/// The shown examples may lack one in this many facts about the code.
const FACTS_PER_UNSHOWN: usize = 20;

/// If several rules apply, the first one gives the detail.
const RULES: [fn(&Draft) -> Option<String>; 8] = [
    too_many_statements,
    unreached_statement,
    rare_result,
    unshown_behaviour,
    idle_word,
    needless_helper,
    scrambled_results,
    hidden_constants,
];

pub(crate) fn not_inferable(draft: &Draft) -> Option<String> {
    RULES.iter().find_map(|rule| rule(draft))
}

/// Those of the rules that hold for an episode too, because no call of a reader's choice would help.
pub(crate) fn secret(draft: &Draft) -> Option<String> {
    [scrambled_results, hidden_constants].iter().find_map(|rule| rule(draft))
}

/// The function is long. A dozen examples cannot show what each of its statements does.
///
/// Example: a parser with 30 statements.
fn too_many_statements(draft: &Draft) -> Option<String> {
    let count = draft.candidate.coverage.statement_count;
    (count > MAX_STATEMENTS).then(|| format!("the function has {count} statements; a prompt can show {MAX_STATEMENTS}"))
}

/// No shown example runs a statement, so a reader cannot know that it exists. One guard against arguments outside the
/// domain does no harm.
///
/// Example: `if year == 1582: days -= 10`, and no example has that year.
fn unreached_statement(draft: &Draft) -> Option<String> {
    let Candidate { executed, program, coverage, .. } = draft.candidate;
    let unreached = coverage.unreached_statements(&draft.selection.shown);
    let CoveragePoint { code, is_guard, .. } = &program.anatomy.statements[*unreached.first()?];
    (unreached.len() > 1 || !is_guard).then(|| {
        let source = executed.function.program();
        let line = source[code.bytes.start as usize..].lines().next().unwrap_or_default();
        format!("no shown example runs `{}`", line.trim_end())
    })
}

/// The function has two results, and only one shown example has one of them. Many conditions fit a single example.
///
/// Example: `return n % 97 == 5`, with one example that is true.
fn rare_result(draft: &Draft) -> Option<String> {
    let shown = || draft.selection.shown.iter().map(|index| &draft.candidate.examples[*index]);
    let rare = shown().find(|it| it.returns() && shown().filter(|other| other.kind() == it.kind()).count() == 1)?;
    let outcomes: BTreeSet<_> = shown().map(|it| &it.outcome_key).collect();
    (shown().count() > FEW_EXAMPLES && outcomes.len() == 2)
        .then(|| format!("only one shown example returns {:.50}", rare.outcome_key))
}

/// Examples that the prompt has no room for reveal more about the code. They cannot be tests, so an answer that misses
/// what they reveal would earn the full reward.
///
/// Example: a chain of conditional expressions with 15 cases.
fn unshown_behaviour(draft: &Draft) -> Option<String> {
    let Draft { candidate, evidence, selection, .. } = draft;
    let all: Vec<usize> = (0..candidate.examples.len()).filter(|at| !candidate.examples[*at].is_wide()).collect();
    let unshown = evidence
        .of(&all)
        .difference(&evidence.of(&selection.shown))
        .filter(|it| evidence.essential.contains(*it))
        .count();
    (unshown * FACTS_PER_UNSHOWN > evidence.essential.count_ones(..))
        .then(|| "the examples that can be shown and tested leave out a part of the behaviour".into())
}

/// A word of the code can be changed, and all shown examples keep their results. The word may occur in the prompt, but
/// then not where it matters.
///
/// Example: `name.removeprefix("draft")`, and no example starts with that word.
fn idle_word(draft: &Draft) -> Option<String> {
    let signature = &draft.evidence.signature_words;
    let is_idle = |constant: &&Literal| {
        all_survive(draft, |kind| match (kind, constant) {
            (MutantKind::Text(text), Literal::Str(word)) => text == word,
            (MutantKind::Text(text), Literal::Bytes(word)) => text.chars().eq(word.iter().copied().map(char::from)),
            _ => false,
        })
    };
    let mut idle = draft.evidence.constants.iter().filter(is_idle).filter_map(as_written);
    let word = idle.find(|word| is_word(word) && !is_codec(word) && !signature.contains(word))?;
    Some(format!("no shown example depends on the text '{word:.50}'"))
}

/// The calls of a given helper can be dropped, and all shown examples keep their results. A reader cannot tell where
/// the helper belongs.
///
/// Example: `clamp(a + b)`, and no sum is out of range.
fn needless_helper(draft: &Draft) -> Option<String> {
    let is_needless =
        |helper: &&String| all_survive(draft, |kind| matches!(kind, MutantKind::DroppedCall(name) if name == *helper));
    let helper = draft.given.helpers.iter().find(is_needless)?;
    Some(format!("the shown examples have the same results without `{helper}`"))
}

/// The results pass through random numbers or a hash, so they do not show how they came about.
///
/// Example: `hashlib.md5(name.encode() + b":").hexdigest()`.
fn scrambled_results(draft: &Draft) -> Option<String> {
    Some(match scrambling_module(&draft.candidate.program.answer)? {
        "random" => "the results depend on the order in which random numbers are drawn".into(),
        _ => "a hash hides what goes into it".into(),
    })
}

/// The code has unusual constants that occur nowhere in the prompt. A reader can compute a few numbers from the
/// examples, but no word.
///
/// Example: `(n * 7919 + 104729) % 1009`.
fn hidden_constants(draft: &Draft) -> Option<String> {
    let shown =
        draft.selection.shown.iter().flat_map(|it| values(&draft.candidate.examples[*it])).map(|(_, source)| source);
    let visible = shown
        .chain([draft.evidence.given_words.as_str(), &draft.evidence.signature_words])
        .collect::<Vec<_>>()
        .join(" ")
        .to_lowercase();
    // With such packages, words are mostly options and names of temporary columns. A reviewer can tell those from secrets.
    let Candidate { executed, program, .. } = draft.candidate;
    let are_words_judged = executed.review.is_some() && python::imports_package(&program.source, &["pandas", "numpy"]);
    let constants = draft.evidence.constants.iter().filter(|it| !(are_words_judged && matches!(it, Literal::Str(_))));
    let hidden: Vec<String> = constants.filter(|it| is_hidden(it, &visible)).map(Literal::source).collect();
    (hidden.iter().any(|it| is_word(it)) || hidden.len() > MAX_HIDDEN_CONSTANTS)
        .then(|| format!("nothing reveals the constants {:.100}", hidden.join(", ")))
}

/// Whether there are mutants of such a kind outside of guards, and no shown example kills one.
fn all_survive(draft: &Draft, is_meant: impl Fn(&MutantKind) -> bool) -> bool {
    let statements = &draft.candidate.program.anatomy.statements;
    let is_in_guard = |offset| statements.iter().any(|it| it.is_guard && it.code.bytes.contains(&offset));
    let mut meant =
        draft.mutants().filter(|(mutant, _)| is_meant(&mutant.kind) && !is_in_guard(mutant.offset)).peekable();
    meant.peek().is_some() && meant.all(|(_, is_killed)| !is_killed)
}

fn is_word(text: &str) -> bool {
    text.matches(char::is_alphabetic).count() > 3
}

/// Whether a reader has no way to know a constant. `visible` is the text of the prompt, in lower case.
fn is_hidden(constant: &Literal, visible: &str) -> bool {
    let is_usual = |it: i64| {
        it <= 16 || USUAL_NUMBERS.contains(&it) || [it, it.saturating_add(1)].iter().any(|it| it.count_ones() == 1)
    };
    match constant {
        Literal::Int(number) => !is_usual(number.saturating_abs()) && !visible.contains(&number.to_string()),
        Literal::Float(number) => (number * 4.0).fract() != 0.0 && !visible.contains(&constant.source()),
        // Formats and names of encodings do not appear as they are.
        _ => as_written(constant).is_some_and(|text| {
            let text = text.to_lowercase();
            !text.contains(['%', '{']) && !is_codec(&text) && !visible.contains(text.trim())
        }),
    }
}

/// Whether a text is an option of the standard library, such as the name of an encoding.
fn is_codec(text: &str) -> bool {
    let options = "utf ascii latin iso ignore replace strict big little nfc nfkc nfkd backslashreplace xmlcharrefreplace \
                   surrogateescape surrogatepass";
    // As in `utf-8-sig`.
    let first_word = text.split(|it: char| !it.is_alphabetic()).next().unwrap_or_default();
    let has_number = text.contains(|it: char| it.is_ascii_digit());
    text.starts_with("__") || options.split(' ').any(|it| it == text || has_number && it == first_word)
}
