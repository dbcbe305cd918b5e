//! Finds the calls that a blind reader asks about.

use markup::fences::python_blocks;
use python::{
    Module,
    examples::entries::entry_of,
    syntax::{assignment, variable},
    with_module,
};
use records::Call;
use ruff_python_ast::Expr;
use ruff_text_size::Ranged;

/// Returns the entries of the last list `questions` in an answer, and the answer without any such list.
///
/// An entry is a call, or a pair of a call and a similar one. A call is written as `dict(…)`, or as a call of the
/// function `name`, which has these `parameters`.
pub fn questions_in(answer: &str, name: &str, parameters: &[String]) -> (Vec<Vec<Call>>, String) {
    let mut questions = Vec::new();
    let mut rest_of_answer = answer.to_owned();

    for block in python_blocks(answer) {
        // A block that does not parse has no questions.
        _ = with_module(&block.source, |module| {
            for statement in &module.statements {
                let Some(("questions", Expr::List(list))) = assignment(statement.node) else { continue };
                let entries = list.elts.iter().map(|entry| calls_of_entry(module, entry, name, parameters));
                questions = entries.filter(|calls| !calls.is_empty()).collect();
                rest_of_answer = rest_of_answer.replace(&block.source[statement.node.range()], "");
            }
        });
    }
    (questions, rest_of_answer)
}

/// Reads the calls of one entry, up to the first that cannot be read.
fn calls_of_entry(module: &Module, entry: &Expr, name: &str, parameters: &[String]) -> Vec<Call> {
    let parts = match entry {
        Expr::Tuple(pair) => &pair.elts[..],
        single => std::slice::from_ref(single),
    };
    parts.iter().map_while(|part| call_of(module, part, name, parameters)).collect()
}

fn call_of(module: &Module, expression: &Expr, name: &str, parameters: &[String]) -> Option<Call> {
    let Some(call) = expression.as_call_expr().filter(|call| variable(&call.func) == Some(name)) else {
        return entry_of(module, expression);
    };
    let source_of = |value: &Expr| module.source[value.range()].to_owned();

    let mut arguments = Call::new();
    for (position, value) in call.arguments.args.iter().enumerate() {
        if value.is_starred_expr() {
            return None;
        }
        arguments.push((parameters.get(position)?.clone(), source_of(value)));
    }
    for keyword in &call.arguments.keywords {
        arguments.push((keyword.arg.as_ref()?.to_string(), source_of(&keyword.value)));
    }
    Some(arguments)
}

#[cfg(test)]
mod tests {
    use python::keyword_arguments;

    use super::questions_in;

    #[test]
    fn questions_are_calls_or_pairs() {
        let answer =
            "```python\ndef f(a, b): pass\nquestions = [(f(1, b='x'), dict(a=2)), {'a': 3}, 4, f(1, 2, 3)]\n```";
        let (questions, rest) = questions_in(answer, "f", &["a".into(), "b".into()]);
        let texts: Vec<Vec<_>> =
            questions.iter().map(|calls| calls.iter().map(|call| keyword_arguments(call)).collect()).collect();
        assert_eq!(texts, [vec!["a=1, b='x'", "a=2"], vec!["a=3"]]);
        assert_eq!(rest, "```python\ndef f(a, b): pass\n\n```");
    }
}
