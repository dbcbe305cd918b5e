//! The answers of the scripted model.

use super::corpus::{BUG, Course, Subject};

/// A function with switches.
pub const SWITCHED: &str = include_str!("switched.py");

const NONSENSE: &str = "I would rather not.";
/// No list has a 4, so a search finds a mutant to kill.
const LISTS: &str =
    "[7, 9], [6], [], [8, 2], [1, 7, 7], [1, 2, 3], [9, 3], [6, 1, 9, 2], [12, 5, 5], [2, 11], [5, 8], [20, 1]";
const GENERATOR: &str = "INPUTS = '`items` is a list of whole numbers from 0.'

def generate(rng):
    return dict(items=[rng.randrange(12) for _ in range(rng.randrange(1, 5))])

def generate_wide(rng):
    return dict(items=[rng.randrange(500) for _ in range(rng.randrange(2, 14))])
";
const QUESTIONS: &str = "questions = [(dict(items=[77, 2]), dict(items=[88, 3]))]\n";

/// The functions of the review test, with the right answers.
const REVIEW_TEST: [(&str, &str); 6] = [
    ("`count_runs`", "verdict: keep\ndrop: 4"),
    ("`split_evenly`", "verdict: keep\ndrop: 5"),
    ("`count_vowels`", "verdict: buggy\nreason: It returns too early."),
    ("`is_ascending`", "verdict: buggy\nreason: It compares only the ends."),
    ("`welcome`", "verdict: trivial\nreason: It pastes text."),
    ("`rate`", "verdict: not_inferable\nreason: Its constants are arbitrary."),
];

/// Inputs for the functions with which a server and its model are tested.
const EASY_EXAMPLES: &str = "examples = [dict(x=4), dict(x=5), dict(x=6)]\n";

/// The step that a prompt belongs to.
pub fn step_of(prompt: &str) -> &'static str {
    match prompt {
        _ if prompt.starts_with("Say yes.") => "check",
        _ if prompt.starts_with("Write three example inputs") => "probe",
        _ if prompt.starts_with("You write test inputs") || is_repair(prompt) => "inputs",
        _ if prompt.starts_with("You review") && review_test(prompt).is_some() => "test",
        _ if prompt.starts_with("You review") => "review",
        _ if prompt.starts_with("You write a Python function") => "derive",
        _ if prompt.starts_with("You write a family") => "switches",
        _ if prompt.starts_with("You check a Python function with switches") => "sentences",
        _ if prompt.starts_with("A learner has tried") => "clarify",
        _ if prompt.starts_with("Calls of a Python") => "calls",
        _ if prompt.starts_with("A generator of inputs") => "generator",
        _ if prompt.starts_with("A Python function is in") => "questions",
        _ => "attempt",
    }
}

/// What the model says to a prompt.
pub fn answer(prompt: &str) -> String {
    match (step_of(prompt), Subject::named_in(prompt)) {
        ("check", _) => "yes".into(),
        ("probe", _) => fenced(EASY_EXAMPLES),
        ("inputs", None) if prompt.contains("def double(x: int)") => fenced(EASY_EXAMPLES),
        ("test", _) => review_test(prompt).unwrap_or_default().into(),
        ("sentences", _) => "verdict: keep".into(),
        ("clarify", _) => fenced("RULES = {'ONCE': 'Each customer is served once.'}\n"),
        ("attempt", _) if prompt.contains("write `open:`") => "open: What if there is no order?".into(),
        (_, None | Some(Subject { course: Course::Unusable, .. })) => NONSENSE.into(),
        ("inputs", Some(subject)) => write_inputs(subject, prompt),
        (step @ ("derive" | "switches"), Some(parent)) => derive(parent, step == "switches", prompt),
        ("review", Some(subject)) => review(subject, prompt),
        ("generator", _) => fenced(GENERATOR),
        ("calls", _) => "drop: none".into(),
        ("questions", Some(subject)) if prompt.contains(BUG) => buggy(&fenced(&subject.without_bug())),
        ("questions", _) => "verdict: keep\ndrop: none".into(),
        (_, Some(subject)) => attempt(subject),
    }
}

fn is_repair(prompt: &str) -> bool {
    prompt.starts_with("Inputs were")
}

fn review_test(prompt: &str) -> Option<&'static str> {
    REVIEW_TEST.into_iter().find(|(name, _)| prompt.contains(name)).map(|(_, answer)| answer)
}

fn write_inputs(subject: Subject, prompt: &str) -> String {
    match subject.course {
        Course::Declined => "skip: trivial\nreason: It only adds.".into(),
        Course::Repaired if !is_repair(prompt) => examples("['a', 'b'], ['c', 'd'], ['e', 'f']"),
        _ => examples(LISTS),
    }
}

fn derive(parent: Subject, has_switches: bool, prompt: &str) -> String {
    if parent.course == Course::Repaired && !prompt.contains("Your first answer") {
        return NONSENSE.into();
    }
    if has_switches {
        return fenced(&SWITCHED.replace("return sent", &format!("return [('n{}', 0), *sent]", parent.number)));
    }
    let derived = Subject { is_derived: true, ..parent };
    format!("intent: It subtracts the large items.\n{}{}", fenced(&derived.source()), examples(LISTS))
}

fn review(subject: Subject, prompt: &str) -> String {
    let right = subject.without_bug();
    let rewrite = fenced(&right.replace("total", "result"));
    let code = match subject.course {
        Course::Unreviewed => return NONSENSE.into(),
        Course::Buggy => return buggy(""),
        Course::BadlyMended => return buggy(&fenced(&right.replace("in items", "in items[99]"))),
        Course::Mended if prompt.contains(BUG) => return buggy(&fenced(&right)),
        Course::Searched => String::new(),
        Course::Rewritten => rewrite,
        Course::Questioned => fenced(GENERATOR) + &rewrite,
        Course::Regenerated => fenced(&GENERATOR.replace("randrange(12)", "randrange(0)")),
        _ => fenced(GENERATOR),
    };
    format!("verdict: keep\nreason: It is fine.\ndrop: 2\ninvalid: none\n{}{code}", examples("[5], [30, 1, 7]"))
}

fn attempt(subject: Subject) -> String {
    let right = subject.without_bug();
    match subject.course {
        Course::Unsolved => fenced(&right.replace("return total", "return -1")),
        Course::Misread => fenced(&right.replace("in items", "in items[:5]")),
        Course::Questioned | Course::MendedLate => fenced(&right) + &fenced(QUESTIONS),
        _ => fenced(&right),
    }
}

fn buggy(fix: &str) -> String {
    format!("verdict: buggy\nreason: It forgets the first item.\n{fix}")
}

fn examples(lists: &str) -> String {
    let calls = lists.replace('[', "dict(items=[").replace(']', "])");
    fenced(&format!("examples = [{calls}]\n"))
}

fn fenced(code: &str) -> String {
    format!("```python\n{code}```\n")
}
