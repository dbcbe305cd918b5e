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

/// The functions of the review test, each with the question to which the answer is yes, and the calls to drop.
const REVIEW_TEST: [(&str, &str, &str); 15] = [
    ("count_runs", "", "4"),
    ("split_evenly", "", "5"),
    ("adjust", "", "2"),
    ("tidy", "", "3"),
    ("fibonacci", "mask", "5"),
    ("is_prime", "mask", "2"),
    ("count_vowels", "buggy", "none"),
    ("is_ascending", "buggy", "none"),
    ("average", "buggy", "none"),
    ("welcome", "trivial", "none"),
    ("get_port", "trivial", "none"),
    ("make_user", "trivial", "none"),
    ("rate", "not_inferable", "none"),
    ("digest", "not_inferable", "none"),
    ("risk", "not_inferable", "none"),
];

/// Inputs for the functions with which a server and its model are tested.
const EASY_EXAMPLES: &str = "examples = [dict(x=4), dict(x=5), dict(x=6)]\n";

/// The step that a prompt belongs to.
pub fn step_of(prompt: &str) -> &'static str {
    match prompt {
        _ if prompt.starts_with("Say yes.") => "check",
        _ if prompt.starts_with("Write three example inputs") => "probe",
        _ if ["You write test inputs", "Write test inputs"].iter().any(|start| prompt.starts_with(start))
            || is_repair(prompt) =>
        {
            "inputs"
        }
        _ if prompt.starts_with("You judge") => step_of_judgement(prompt),
        _ if prompt.starts_with("Write further calls") => "further_calls",
        _ if prompt.starts_with("Write a generator") && prompt.contains("Its fault:") => "better_generator",
        _ if prompt.starts_with("Write a generator") => "generator",
        _ if prompt.starts_with("Rewrite a Python") => "rewrite",
        _ if prompt.starts_with("Fix the bug") => "fix",
        _ if prompt.starts_with("You write a Python function") => "derive",
        _ if prompt.starts_with("You write a family") => "switches",
        _ if prompt.starts_with("You check a Python function with switches") => "sentences",
        _ if prompt.starts_with("A learner has tried") => "clarify",
        _ => "attempt",
    }
}

fn step_of_judgement(prompt: &str) -> &'static str {
    let asks = |label: &str| prompt.contains(&format!("\n{label}: yes or no"));
    match prompt {
        _ if review_test(prompt).is_some() => "test",
        _ if ["trivial", "not_inferable", "mask"].into_iter().any(asks) => "review",
        _ if asks("buggy") => "questions",
        _ => "calls",
    }
}

/// A reviewer's answer that says yes only to the question with the label `objection`, and drops these calls.
pub fn judged(objection: &str, dropped: &str) -> String {
    let line = |label| format!("{label}: {}\n", if label == objection { "yes" } else { "no" });
    let lines = ["buggy", "trivial", "not_inferable", "mask"].map(line).concat();
    let reason = if objection == "buggy" { "It forgets the first item." } else { "It only adds." };
    format!("reason: {reason}\n{lines}drop: {dropped}")
}

/// What the model says to a prompt.
pub fn answer(prompt: &str) -> String {
    match (step_of(prompt), Subject::named_in(prompt)) {
        ("check", _) => "yes".into(),
        ("probe", _) => fenced(EASY_EXAMPLES),
        ("inputs", None) if prompt.contains("def double(x: int)") => fenced(EASY_EXAMPLES),
        ("test", _) => review_test(prompt).unwrap_or_default(),
        ("sentences", _) => "verdict: keep".into(),
        ("clarify", _) => fenced("RULES = {'ONCE': 'Each customer is served once.'}\n"),
        ("attempt", _) if prompt.contains("write `open:`") => "open: What if there is no order?".into(),
        (_, None | Some(Subject { course: Course::Unusable, .. })) => NONSENSE.into(),
        ("inputs", Some(subject)) => write_inputs(subject, prompt),
        (step @ ("derive" | "switches"), Some(parent)) => derive(parent, step == "switches", prompt),
        ("review", Some(subject)) => review(subject, prompt),
        ("further_calls", _) => examples("[5], [30, 1, 7]"),
        ("generator", Some(subject)) => generator(subject),
        ("better_generator", _) => fenced(GENERATOR),
        ("rewrite", Some(subject)) => rewrite(subject),
        ("fix", Some(subject)) => fix(subject),
        ("calls", _) => "drop: none".into(),
        ("questions", _) => judged(if prompt.contains(BUG) { "buggy" } else { "" }, "none"),
        (_, Some(subject)) => attempt(subject),
    }
}

fn is_repair(prompt: &str) -> bool {
    prompt.starts_with("Inputs were")
}

fn review_test(prompt: &str) -> Option<String> {
    let is_about = |name: &str| prompt.contains(&format!("The function is `{name}`."));
    let (_, objection, dropped) = REVIEW_TEST.into_iter().find(|(name, ..)| is_about(name))?;
    Some(judged(objection, dropped))
}

fn write_inputs(subject: Subject, prompt: &str) -> String {
    match subject.course {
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
    match subject.course {
        Course::Unreviewed => NONSENSE.into(),
        Course::Declined => judged("trivial", "none"),
        Course::Buggy | Course::BadlyMended => judged("buggy", "none"),
        Course::Mended if prompt.contains(BUG) => judged("buggy", "none"),
        _ => judged("", "2"),
    }
}

fn generator(subject: Subject) -> String {
    match subject.course {
        Course::Searched | Course::Rewritten => fenced(&subject.without_bug()),
        Course::Regenerated => fenced(&GENERATOR.replace("randrange(12)", "randrange(0)")),
        _ => fenced(GENERATOR),
    }
}

fn rewrite(subject: Subject) -> String {
    match subject.course {
        Course::Rewritten | Course::Questioned => fenced(&subject.without_bug().replace("total", "result")),
        _ => "unchanged".into(),
    }
}

fn fix(subject: Subject) -> String {
    match subject.course {
        Course::Buggy => "unchanged".into(),
        Course::BadlyMended => fenced(&subject.without_bug().replace("in items", "in items[99]")),
        _ => fenced(&subject.without_bug()),
    }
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

fn examples(lists: &str) -> String {
    let calls = lists.replace('[', "dict(items=[").replace(']', "])");
    fenced(&format!("examples = [{calls}]\n"))
}

fn fenced(code: &str) -> String {
    format!("```python\n{code}```\n")
}
