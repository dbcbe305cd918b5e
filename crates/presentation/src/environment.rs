//! Finds what the results of a program depend on although no example can reveal it.

use python::{
    AllowedImports, Module, imports_of,
    syntax::{Nodes, first_name, last_name, variable},
    with_module,
};
use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange};

/// The attributes of the module `sys` that differ between interpreters.
const SYS_DETAILS: [&str; 8] =
    ["version", "version_info", "hexversion", "implementation", "executable", "prefix", "base_prefix", "getsizeof"];

const OPAQUE_MODULES: [&str; 9] = ["random", "hashlib", "hmac", "base64", "binascii", "zlib", "gzip", "bz2", "lzma"];

const TRANSCENDENTAL_FUNCTIONS: [&str; 14] =
    ["sin", "cos", "tan", "asin", "acos", "atan", "atan2", "tanh", "exp", "log", "log2", "log10", "erf", "gamma"];

/// Returns the source of the first expression whose value depends on the interpreter. An expression inside a comparison
/// does not count.
pub fn interpreter_detail(program: &str) -> Option<String> {
    let detail = with_module(program, |module| {
        let expressions = Nodes::of_module(module).expressions;
        let is_compared = |inner: &Expr| {
            expressions.iter().any(|outer| outer.is_compare_expr() && outer.range().contains_range(inner.range()))
        };

        let detail = expressions
            .iter()
            .find(|expression| depends_on_interpreter(module, expression) && !is_compared(expression))?;
        Some(program[detail.range()].to_owned())
    });
    detail.ok().flatten()
}

fn depends_on_interpreter(module: &Module, expression: &Expr) -> bool {
    match expression {
        Expr::Call(call) => match variable(&call.func) {
            Some(name @ ("id" | "dir")) => means_builtin(module, name, call.range()),
            _ => false,
        },
        // Leading underscores are ignored, so that the alias of `import sys as _sys` counts too.
        _ => first_name(expression).trim_start_matches('_') == "sys" && SYS_DETAILS.contains(&last_name(expression)),
    }
}

/// Whether `name` means the builtin in the top-level statement around `range`, and not a variable of the program.
fn means_builtin(module: &Module, name: &str, range: TextRange) -> bool {
    let enclosing = module.statements.iter().find(|statement| statement.node.range().contains_range(range));
    enclosing.is_some_and(|statement| statement.facts().builtins.contains(name)) && !module.binds(name)
}

/// Returns `random` or `hashlib` if the program imports that module, with which it can scramble its results.
pub fn scrambling_module(program: &str) -> Option<&'static str> {
    first_imported(program, &["random", "hashlib"])
}

/// Returns an imported module whose results nobody works out by hand, such as `hashlib` or `zlib`.
pub fn opaque_module(program: &str) -> Option<&'static str> {
    first_imported(program, &OPAQUE_MODULES)
}

/// Whether the program calls a function such as `sin` or `log`, which needs a calculator.
pub fn calls_transcendental(program: &str) -> bool {
    let is_such_call = |node: &&Expr| node.is_call_expr() && TRANSCENDENTAL_FUNCTIONS.contains(&last_name(node));
    with_module(program, |module| Nodes::of_module(module).expressions.iter().any(is_such_call)).unwrap_or(false)
}

fn first_imported(program: &str, modules: &[&'static str]) -> Option<&'static str> {
    let found = with_module(program, |module| {
        let statements = Nodes::of_module(module).statements;
        let imports = statements.into_iter().flat_map(|statement| imports_of(statement, &AllowedImports::all()));
        let dotted_names: Vec<String> = imports.map(|(_, import)| import.full_name()).collect();

        let is_imported =
            |wanted: &&str| dotted_names.iter().flat_map(|name| name.split('.')).any(|part| part == *wanted);
        modules.iter().copied().find(is_imported)
    });
    found.ok().flatten()
}
