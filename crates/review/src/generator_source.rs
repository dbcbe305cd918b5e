//! Checks the source of a generator before it runs.

use presentation::{tidy, without_redefinitions, without_statements_of};
use python::{syntax::reads, with_module};
use records::Function;

use crate::rewrite::{allowed_imports, forbidden_imports};

const MAX_SOURCE_BYTES: usize = 6_000;

/// Returns the source of a generator without its copies of the program's constants and helpers.
///
/// # Errors
/// The error tells the model what is wrong: the generator is too long, is no valid Python, uses the function itself, or
/// has a forbidden import.
pub fn checked(source: &str, function: &Function) -> Result<String, String> {
    let program = function.program();
    let source = without_redefinitions(&without_statements_of(source, &program), &program);

    if source.len() > MAX_SOURCE_BYTES {
        return Err("it is far too long".into());
    }
    // With `--names mask`, the function gets another name, and a generator that uses the old one would break.
    if uses_name(&source, &function.name)? {
        return Err(format!("it uses `{}` itself", function.name));
    }
    if let Some(module) = forbidden_imports(&source, &allowed_imports(function)).first() {
        return Err(format!("it imports {module}, which is not allowed"));
    }

    Ok(tidy(&source))
}

/// Whether the source reads or defines this global name. Fails if the source does not parse.
fn uses_name(source: &str, name: &str) -> Result<bool, String> {
    let is_used = with_module(source, |module| {
        let mut statements = module.statements.iter();
        statements.any(|statement| reads(statement).contains(name) || statement.bound_names(source).contains(&name))
    });
    is_used.map_err(|error| format!("it is not valid Python: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_real_use_of_the_function_is_refused_and_copies_are_left_out() {
        let (context, code) = ("TABLE = {'a': 1}\n".into(), "def f(x):\n    return TABLE[x]\n".into());
        let function = Function { name: "f".into(), context, code, ..Function::default() };
        let own = "def generate(rng):\n    f = rng.choice(list(TABLE))\n    return dict(x=f)\n";
        assert_eq!(checked(&format!("TABLE = {{\"a\": 1}}\n{own}"), &function).as_deref(), Ok(own));
        assert!(checked(&format!("TABLE = {{'b': 1}}\n{own}"), &function).is_ok_and(|source| source.contains("'b'")));
        let refused = |source| checked(source, &function).expect_err("a fault");
        assert_eq!(refused("def generate(rng):\n    return dict(x=f('a'))\n"), "it uses `f` itself");
        assert!(refused("def generate(rng):\n    return dict(x=1").starts_with("it is not valid Python"));
    }

    #[test]
    fn a_class_gives_way_to_that_of_the_program() {
        let context = "class Box:\n    'A box.'\n    size = 1\n".into();
        let function =
            Function { name: "f".into(), context, code: "def f(x):\n    return x\n".into(), ..Function::default() };
        let own = "def generate(rng):\n    return dict(x=Box())\n";
        assert_eq!(checked(&format!("class Box:\n    size = 1\n{own}"), &function).as_deref(), Ok(own));
    }
}
