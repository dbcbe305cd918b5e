//! What the syntax tree says about a generator, before it runs.

use python::{
    Module,
    presentation::{syntax::reads, tidy, without_redefinitions, without_statements_of},
    with_module,
};
use records::Function;

use crate::rewrite::{allowed_imports, modules_of};

const MAX_SOURCE_BYTES: usize = 6_000;

/// The generator without its copies of the program's tables and helpers. The error says to the model what is wrong: a
/// syntax error, a forbidden import, a use of the function, or a name of the program that is defined again.
/// `rewrite` is the reviewer's, or empty.
pub fn checked(source: &str, function: &Function, rewrite: &str) -> Result<String, String> {
    let program = function.program();
    let source = without_statements_of(source, &program);
    let source = without_redefinitions(&source, &program, rewrite);
    let name = &function.name;
    let uses_function = |module: &Module| {
        module.statements.iter().any(|it| reads(it).contains(name) || it.bound_names(&source).contains(&&**name))
    };
    if source.len() > MAX_SOURCE_BYTES {
        return Err("it is far too long".into());
    }
    if with_module(&source, uses_function).map_err(|error| format!("it is not valid Python: {error}"))? {
        // `--names mask` would leave it without that name.
        return Err(format!("it uses `{name}` itself"));
    }
    match modules_of(&source, &allowed_imports(function)).first() {
        Some(module) => Err(format!("it imports {module}, which is not allowed")),
        None => Ok(tidy(&source)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_real_use_of_the_function_is_refused_and_copies_are_left_out() {
        let (context, code) = ("TABLE = {'a': 1}\n".into(), "def f(x):\n    return TABLE[x]\n".into());
        let function = Function { name: "f".into(), context, code, ..Function::default() };
        let own = "def generate(rng):\n    f = rng.choice(list(TABLE))\n    return dict(x=f)\n";
        assert_eq!(checked(&format!("TABLE = {{\"a\": 1}}\n{own}"), &function, "").as_deref(), Ok(own));
        assert!(checked(&format!("TABLE = {{'b': 1}}\n{own}"), &function, "").is_ok_and(|it| it.contains("'b'")));
        let refused = |source| checked(source, &function, "").expect_err("a fault");
        assert_eq!(refused("def generate(rng):\n    return dict(x=f('a'))\n"), "it uses `f` itself");
        assert!(refused("def generate(rng):\n    return dict(x=1").starts_with("it is not valid Python"));
    }

    #[test]
    fn the_classes_and_tables_of_a_rewrite_give_way_to_those_of_the_program() {
        let context = "class Box:\n    'A box.'\n    size = 1\nSIZES = [1, 2]\n".into();
        let function =
            Function { name: "f".into(), context, code: "def f(x):\n    return x\n".into(), ..Function::default() };
        let rewrite = "SIZES = (1, 2)\nSTEP = 2\n";
        let own = "def generate(rng):\n    return dict(x=Box(rng.choice(SIZES) * STEP))\n";
        let source = format!("class Box:\n    size = 1\n{rewrite}{own}");
        assert_eq!(checked(&source, &function, rewrite), Ok(format!("STEP = 2\n\n\n{own}")));
    }
}
