//! The rules that reject a function as `side_effects`: its real work is something that no result shows.

use python::presentation::{changing_statements, printing_work};
use records::Mutant;

use super::candidate::Candidate;

pub(crate) fn side_effects(candidate: &Candidate) -> Option<String> {
    changes_attribute(candidate).or_else(|| mainly_prints(candidate)).or_else(|| mainly_changes_arguments(candidate))
}

/// The function was a method, and changes its object in a way that the syntax tree does not show.
///
/// Example: `rows = self.rows`, and then `rows += [row]`.
fn changes_attribute(candidate: &Candidate) -> Option<String> {
    let mut changed = candidate.executed.executions.iter().flat_map(|execution| &execution.effects.changes);
    let name = changed.find(|name| candidate.executed.function.attributes().contains(name))?;
    Some(format!("the method changes the attribute `{name}` of its object"))
}

/// More of the code goes into what is printed than into the result. A mutant that runs and survives changes no result.
///
/// Example: a loop that prints a multiplication table, and then `return rows`. A debug print does not count.
fn mainly_prints(candidate: &Candidate) -> Option<String> {
    let Candidate { executed, examples, .. } = candidate;
    executed.executions.iter().find(|it| it.effects.prints)?;
    let program = executed.function.program();
    let context_lines = (program.lines().count() - executed.function.code.lines().count()) as u32;
    let has_run = |mutant: &Mutant| match mutant.line.checked_sub(context_lines).filter(|line| *line > 0) {
        Some(line) => examples.iter().any(|it| it.lines.unwrap_or_default().contains(&line)),
        None => examples.iter().any(|it| it.context_lines.contains(&mutant.line)),
    };
    let (killed, survivors) = count_mutants(candidate, has_run);
    (killed > 0 && survivors + printing_work(&program) > killed)
        .then(|| "more of the code goes into what it prints than into its result".into())
}

/// The function changes an argument, and most mutants of the statements that do so survive. If those statements have no
/// mutants, the rule applies to a function that returns only `None`, `True` or `False`.
///
/// Example: `stock[name] = stock.get(name, 0) + count`, and then `return True`. Sorting a list to take its median does
/// not count.
fn mainly_changes_arguments(candidate: &Candidate) -> Option<String> {
    let function = &candidate.executed.function;
    let changed: Vec<&str> =
        candidate.executed.executions.iter().flat_map(|it| &it.effects.changes).map(String::as_str).collect();
    let name = changed.first()?;
    let statements = changing_statements(&function.program(), &function.name, &changed);
    let is_its_work = match count_mutants(candidate, |mutant| statements.iter().any(|it| it.contains(&mutant.offset))) {
        (0, 0) => candidate.returning_examples().all(|it| it.kind() != "a value"),
        (killed, survivors) => survivors > 2 * killed,
    };
    is_its_work.then(|| format!("it changes its argument `{name}`, and the results do not show how"))
}

/// How many of these mutants the examples kill, and how many survive.
fn count_mutants(candidate: &Candidate, is_meant: impl Fn(&Mutant) -> bool) -> (usize, usize) {
    let meant: Vec<u32> = (0..).zip(&candidate.program.mutants).filter(|(_, it)| is_meant(it)).map(|it| it.0).collect();
    let killed = meant.iter().filter(|index| candidate.examples.iter().any(|it| it.killed.contains(index))).count();
    (killed, meant.len() - killed)
}
