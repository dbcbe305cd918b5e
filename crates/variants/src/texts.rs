//! Checks the texts in a user's file of a function. They are read from the syntax tree, so they must be literals.

use python::{literals::Literal, with_module};
use ruff_python_ast::{Expr, Stmt};

const TEXTS: [&str; 2] = ["SUMMARY", "INPUTS"];
const DICTS: [&str; 3] = ["RULES", "CHOICES", "FIXED"];

/// The line of the first text that is computed or changed, and a message about it.
pub(crate) fn first_computed(source: &str) -> Option<(usize, String)> {
    let found = with_module(source, |module| module.statements.iter().find_map(|statement| computed(statement.node)));
    let (offset, name) = found.ok()??;
    let form = if TEXTS.contains(&name.as_str()) { "a string in quotes" } else { "a dict in braces" };
    let line = 1 + source.bytes().take(offset).filter(|byte| *byte == b'\n').count();
    Some((line, format!("{name} must be one literal: {form}, without f-strings, names, calls or later changes")))
}

/// If the statement sets or changes one of `TEXTS` or `DICTS` other than by a literal, returns its offset and name.
fn computed(statement: &Stmt) -> Option<(usize, String)> {
    let (mut target, value) = match statement {
        Stmt::Assign(assignment) => (assignment.targets.first()?, Some(&*assignment.value)),
        Stmt::AnnAssign(assignment) => (&*assignment.target, Some(assignment.value.as_deref()?)),
        Stmt::AugAssign(assignment) => (&*assignment.target, None),
        // A call of a method, such as `RULES.update(...)`.
        Stmt::Expr(expression) => (&*expression.value.as_call_expr()?.func.as_attribute_expr()?.value, None),
        _ => return None,
    };
    let literal = if target.is_name_expr() { value.and_then(Literal::of) } else { None };

    if let Expr::Subscript(entry) = target {
        target = &entry.value;
    }
    let variable = target.as_name_expr()?;
    let name = variable.id.as_str();
    // A string is wrong for a name that needs a dict, and the other way round. Anything else is wrong for both.
    let is_wrong = match literal {
        Some(Literal::Str(_)) => DICTS.contains(&name),
        Some(Literal::Dict(_)) => TEXTS.contains(&name),
        _ => TEXTS.contains(&name) || DICTS.contains(&name),
    };
    is_wrong.then(|| (variable.range.start().to_usize(), name.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::first_computed;

    #[test]
    fn a_text_that_is_no_literal_is_named_with_its_line() {
        let start = "SUMMARY: str = ('a' 'b')\nRULES = {'A': 'a'}\nMOST = max(1, 2)\n";
        assert_eq!(first_computed(start), None);
        for line in [
            "INPUTS = f'{MOST}'",
            "SUMMARY += 'c'",
            "CHOICES = dict(B='b')",
            "RULES = {'A': f'{MOST}'}",
            "RULES['B'] = 'b'",
            "RULES.update(B='b')",
        ] {
            let found = first_computed(&format!("{start}{line}\n"));
            assert!(found.is_some_and(|(number, message)| number == 4 && message[..5] == line[..5]), "{line}");
        }
    }
}
