//! Finds code that no call of a function can run.

use std::ops::Range;

use python::{
    syntax::{Nodes, byte_range, last_name},
    with_module,
};
use ruff_python_ast::{Expr, Stmt, StmtFunctionDef};
use ruff_text_size::Ranged;

/// Returns the bytes of the code that no call of the function `name` can run. That is the functions and methods that no
/// reachable code mentions, and the statements that follow a `return` or a `raise` in their block.
pub fn unreachable_code(program: &str, name: &str) -> Vec<Range<u32>> {
    let ranges = with_module(program, |module| {
        let nodes = Nodes::of_module(module);
        let unused = unused_functions(&nodes, name).into_iter().map(byte_range);
        let after_exits = nodes.statements.iter().copied().flat_map(statements_after_exit).map(byte_range);
        unused.chain(after_exits).collect()
    });
    ranges.unwrap_or_default()
}

/// At first, all other functions count as unused. One becomes used when code outside the unused functions mentions its
/// name.
fn unused_functions<'a>(nodes: &Nodes<'a>, name: &str) -> Vec<&'a StmtFunctionDef> {
    let functions = nodes.statements.iter().copied().filter_map(Stmt::as_function_def_stmt);
    // Python itself calls special methods such as `__init__`.
    let mut unused: Vec<_> = functions.filter(|def| def.name.as_str() != name && !def.name.starts_with("__")).collect();

    loop {
        let can_run = |expression: &&Expr| !unused.iter().any(|def| def.range().contains_range(expression.range()));
        let mentioned: Vec<&str> = nodes.expressions.iter().copied().filter(can_run).map(last_name).collect();

        let count_before = unused.len();
        unused.retain(|def| !mentioned.contains(&def.name.as_str()));
        if unused.len() == count_before {
            return unused;
        }
    }
}

/// Returns the statements in the body of `parent` that follow a `return` or a `raise`.
fn statements_after_exit(parent: &Stmt) -> &[Stmt] {
    let body = match parent {
        Stmt::FunctionDef(def) => &def.body[..],
        Stmt::If(branch) => &branch.body[..],
        Stmt::For(for_loop) => &for_loop.body[..],
        Stmt::While(while_loop) => &while_loop.body[..],
        _ => return &[],
    };

    match body.iter().position(|statement| statement.is_return_stmt() || statement.is_raise_stmt()) {
        Some(exit) => &body[exit + 1..],
        None => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::unreachable_code;

    #[test]
    fn unused_methods_and_statements_after_a_return_cannot_run() {
        let program = "class C:\n    def __init__(self): self.a()\n    def a(self): return 1\n    def b(self): self.c()\n    \
                       def c(self): return 2\ndef f(n):\n    if n:\n        return C()\n        n += 1\n    return n\n";
        let code =
            unreachable_code(program, "f").into_iter().map(|bytes| &program[bytes.start as usize..bytes.end as usize]);
        assert_eq!(code.collect::<Vec<_>>(), ["def b(self): self.c()", "def c(self): return 2", "n += 1"]);
    }
}
