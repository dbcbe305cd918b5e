//! Recognises code that belongs to another version of Python: Python 2, or a version newer than the Python in the
//! sandbox that executes the code.

use ruff_python_ast::{ExprCall, PythonVersion};
use ruff_python_parser::{Mode, ParseOptions, parse_unchecked};

use crate::{Module, syntax::Nodes, with_module};

/// Whether the `#!` line of a file names Python 2.
pub fn declares_python_2(source: &str) -> bool {
    let Some(rest) = basics::text::without_mark(source).strip_prefix("#!") else { return false };
    let command = rest.split(['\n', '\r']).next().unwrap_or_default().to_ascii_lowercase();

    let is_python_2 = |word: &str| ["python2", "pypy2"].iter().any(|name| word.starts_with(name));
    command.split([' ', '\t', '/', '\\']).any(is_python_2)
}

/// Whether a valid program calls a method of dicts that only Python 2 has.
pub fn needs_python_2(source: &str) -> bool {
    with_module(source, calls_python_2_method) == Ok(true)
}

fn calls_python_2_method(module: &Module) -> bool {
    let nodes = Nodes::of_module(module);
    let is_defined_in_program = |name: &str| {
        let mut functions = nodes.statements.iter().filter_map(|statement| statement.as_function_def_stmt());
        functions.any(|def| def.name.as_str() == name)
    };

    let calls = nodes.expressions.iter().filter_map(|expression| expression.as_call_expr());
    calls.filter_map(python_2_method).any(|method| !is_defined_in_program(method))
}

/// Returns the name of the called method, if the call looks like that of a dict method of Python 2.
fn python_2_method(call: &ExprCall) -> Option<&str> {
    let method = call.func.as_attribute_expr()?.attr.as_str();
    let argument_count = match method {
        "iteritems" | "iterkeys" | "itervalues" => 0,
        "has_key" => 1,
        _ => return None,
    };
    (call.arguments.len() == argument_count).then_some(method)
}

/// Describes the first syntax in a valid program that is too new for a `version` of Python, such as `3.11.2`.
pub fn too_new_for(source: &str, version: &str) -> Option<String> {
    let minor_digits = version.strip_prefix("3.")?.split(|character: char| !character.is_ascii_digit()).next()?;
    let target = PythonVersion { major: 3, minor: minor_digits.parse().ok()? };
    let options = ParseOptions::from(Mode::Module).with_target_version(target);

    // The source is parsed again inside `with_module`, because `with_module` provides a stack that is large enough for
    // a deeply nested program.
    let first_unsupported =
        || parse_unchecked(source, options).unsupported_syntax_errors().first().map(ToString::to_string);
    with_module(source, |_| first_unsupported()).ok()?
}

#[cfg(test)]
mod tests {
    use crate::with_module;

    #[test]
    fn python_2_is_named_and_other_mistakes_are_not() {
        let old = [
            "print 'a'",
            "if a: print x, y",
            "print\"a\"",
            "exec code in scope",
            "try: a\nexcept (A, B), error: pass",
            "raise A, 'b'",
            "a <> b",
            "a = `b`",
            "a = 10L",
            "a = 0755",
            "a = ur'b'",
            "def f((a, b)): pass",
            "f = lambda (a, b): a",
            "x = 1\nprint 'a' % (\n  x)",
        ];
        let is_named =
            |source: &str| with_module(source, |_| ()).is_err_and(|error| error.message.contains("Python 2"));
        old.iter().for_each(|source| assert!(is_named(source), "{source}"));
        ["print(a b)", "def f(:", "a = 'print x' b", "```python"]
            .iter()
            .for_each(|source| assert!(!is_named(source), "{source}"));
    }

    #[test]
    fn methods_of_python_2_are_found() {
        assert!(super::needs_python_2("def f(a): return [k for k, v in a.iteritems()]"));
        assert!(!super::needs_python_2("def f(a): return six.iteritems(a), a.items(), 'a.has_key(1)'"));
    }

    #[test]
    fn newer_syntax_is_named() {
        for source in ["def f[T](x: T): pass", "type A = int", "f\"{\"a\"}\""] {
            assert!(super::too_new_for(source, "3.11.2").is_some_and(|syntax| syntax.contains("3.12")), "{source}");
            assert_eq!(super::too_new_for(source, "3.12.0"), None);
        }
        for source in ["t'{a}'", "try: a\nexcept KeyError, re.error: pass"] {
            assert!(super::too_new_for(source, "3.13.1").is_some_and(|syntax| syntax.contains("3.14")), "{source}");
            assert_eq!(super::too_new_for(source, "3.14.0"), None);
        }
    }
}
