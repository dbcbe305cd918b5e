//! The filters that reject a function as `side_effects`: its real work is something that no result shows.

use presentation::{changing_statements, printing_work};
use records::Mutant;

use super::{candidate::SampleCandidate, executed_example::ORDINARY_VALUE};

/// Returns the detail of the rejection if one of the filters applies.
pub(crate) fn side_effects(candidate: &SampleCandidate) -> Option<String> {
    changes_attribute(candidate).or_else(|| mainly_prints(candidate)).or_else(|| mainly_changes_arguments(candidate))
}

/// The function was a method, and changes its object in a way that the syntax tree does not show.
///
/// Example: `rows = self.rows`, and then `rows += [row]`.
fn changes_attribute(candidate: &SampleCandidate) -> Option<String> {
    let executed = candidate.executed;
    let mut changed_parameters = executed.executions.iter().flat_map(|call| &call.effects.changes);

    let name = changed_parameters.find(|name| executed.function.attributes().contains(name))?;
    Some(format!("the method changes the attribute `{name}` of its object"))
}

/// More of the code goes into what is printed than into the result. Mutants are the measure: a killed mutant stands for
/// code that affects the result, and a mutant that runs and survives stands for code that does not.
///
/// Example: a loop that prints a multiplication table, and then `return rows`. A debug print does not count.
fn mainly_prints(candidate: &SampleCandidate) -> Option<String> {
    let SampleCandidate { executed, examples, .. } = candidate;
    if !executed.executions.iter().any(|call| call.effects.prints) {
        return None;
    }

    // A mutant counts its line from the start of the program. An example counts the lines of the function from its
    // `def`.
    let program = executed.function.program();
    let context_line_count = (program.lines().count() - executed.function.code.lines().count()) as u32;
    let has_run = |mutant: &Mutant| {
        if mutant.line <= context_line_count {
            return examples.iter().any(|example| example.context_lines.contains(&mutant.line));
        }
        let line_in_function = mutant.line - context_line_count;
        examples.iter().any(|example| example.lines.unwrap_or_default().contains(&line_in_function))
    };

    let MutantCounts { killed, surviving } = count_mutants(candidate, has_run);
    // Each call of `print`, and each operation in its arguments, counts like one more surviving mutant.
    let is_mainly_printing = killed > 0 && surviving + printing_work(&program) > killed;
    is_mainly_printing.then(|| "more of the code goes into what it prints than into its result".into())
}

/// The function changes an argument, and most mutants of the statements that do so survive. If those statements have no
/// mutants, the filter applies to a function that returns only `None`, `True` or `False`.
///
/// Example: `stock[name] = stock.get(name, 0) + count`, and then `return True`. Sorting a list to take its median does
/// not count.
fn mainly_changes_arguments(candidate: &SampleCandidate) -> Option<String> {
    let function = &candidate.executed.function;
    let changed_parameters: Vec<&str> =
        candidate.executed.executions.iter().flat_map(|call| &call.effects.changes).map(String::as_str).collect();
    let name = changed_parameters.first()?;

    let statements = changing_statements(&function.program(), &function.name, &changed_parameters);
    let is_in_changing_statement = |mutant: &Mutant| statements.iter().any(|bytes| bytes.contains(&mutant.offset));
    let MutantCounts { killed, surviving } = count_mutants(candidate, is_in_changing_statement);

    let results_hide_change = if killed + surviving == 0 {
        candidate.returning_examples().all(|example| example.kind() != ORDINARY_VALUE)
    } else {
        surviving > 2 * killed
    };
    results_hide_change.then(|| format!("it changes its argument `{name}`, and the results do not show how"))
}

struct MutantCounts {
    killed: usize,
    surviving: usize,
}

/// Counts how many of the wanted mutants the examples kill, and how many survive.
fn count_mutants(candidate: &SampleCandidate, is_wanted: impl Fn(&Mutant) -> bool) -> MutantCounts {
    let mut counts = MutantCounts { killed: 0, surviving: 0 };
    for (index, mutant) in candidate.program.numbered_mutants() {
        if !is_wanted(mutant) {
            continue;
        }

        if candidate.examples.iter().any(|example| example.killed.contains(&index)) {
            counts.killed += 1;
        } else {
            counts.surviving += 1;
        }
    }
    counts
}
