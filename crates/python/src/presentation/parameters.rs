//! Gives the parameters of a function names that say nothing.

use ruff_python_ast::{self as ast, Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    names::all_names,
    syntax::{Nodes, edited, function, name_tokens, variable},
};
use crate::{Module, with_module};

/// The old and the new name of each parameter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Renames(Vec<(String, String)>);

impl Renames {
    fn new_name(&self, old: &str) -> Option<String> {
        self.0.iter().find(|(name, _)| name == old).map(|(_, new)| new.clone())
    }

    fn of_keywords(&self, call: &ast::ExprCall) -> Vec<(TextRange, String)> {
        let names = call.arguments.keywords.iter().filter_map(|keyword| keyword.arg.as_ref());
        names.filter_map(|name| Some((name.range(), self.new_name(name)?))).collect()
    }

    /// A generator that returns the new names, from one that returns the old ones.
    pub fn in_generator(&self, generator: &str) -> String {
        let pairs: Vec<_> = self.0.iter().map(|(old, new)| (old.clone(), format!("'{new}'"))).collect();
        format!(
            "{}\n\n\ndef generate(rng, unmasked=generate):\n    names = {}\n    \
             return {{names.get(name, name): value for name, value in unmasked(rng).items()}}\n",
            generator.trim_end(),
            crate::dict_of(&pairs)
        )
    }

    /// Renames the parameters in a sentence, where they stand in backticks.
    pub fn in_sentence(&self, sentence: &str) -> String {
        let renamed = |(at, part): (usize, &str)| match at % 2 {
            0 => part.to_owned(),
            _ => self.new_name(part).unwrap_or_else(|| part.to_owned()),
        };
        sentence.split('`').enumerate().map(renamed).collect::<Vec<_>>().join("`")
    }

    /// Renames the keywords in the arguments of a call, such as `year=4`. `None` if they do not parse.
    pub fn in_arguments(&self, arguments: &str) -> Option<String> {
        let source = format!("f({arguments}\n)");
        let renamed = with_module(&source, |module| {
            let call = module.statements.first()?.node.as_expr_stmt()?.value.as_call_expr()?;
            Some(edited(&source, self.of_keywords(call)))
        });
        Some(renamed.ok()??.strip_prefix("f(")?.strip_suffix("\n)")?.to_owned())
    }
}

/// Renames the parameters to `arg1`, `arg2` and so on. `None` if that could change what the program does.
pub fn with_masked_parameters(program: &str, name: &str) -> Option<(String, Renames)> {
    with_module(program, |module| mask(module, name)).ok()?
}

fn mask(module: &Module, name: &str) -> Option<(String, Renames)> {
    let def = function(module, name)?;
    let numbered = def.parameters.iter().zip(1..).map(|(it, number)| (it.name().to_string(), format!("arg{number}")));
    let (renames, taken, body) = (Renames(numbered.collect()), all_names(module), Nodes::of(&def.body));
    let is_taken = |(old, new): &(String, String)| old != new && taken.contains(new);
    if renames.0.iter().any(is_taken) || depends_on_names(&body) {
        return None;
    }
    // Inner functions may reuse a name, and then get the new one too.
    let inner: Vec<&str> =
        body.statements.iter().filter_map(|it| Some(it.as_function_def_stmt()?.name.as_str())).collect();
    let (mut edits, mut other_keywords) = (Vec::new(), Vec::new());
    for call in Nodes::of_module(module).expressions.into_iter().filter_map(Expr::as_call_expr) {
        let is_inner = |callee: &str| inner.contains(&callee) && def.range().contains_range(call.range());
        if variable(&call.func).is_some_and(|callee| callee == name || is_inner(callee)) {
            edits.extend(renames.of_keywords(call));
        } else {
            other_keywords.extend(renames.of_keywords(call).into_iter().map(|(range, _)| range));
        }
    }
    // Defaults and annotations read the module's names, so the header changes only where it declares a parameter.
    let body_start = def.body.first()?.start();
    let is_use = |(_, range): &(&str, TextRange)| range.start() >= body_start && !other_keywords.contains(range);
    let declared = def.parameters.iter().map(|it| (it.name().as_str(), it.name().range()));
    let places = name_tokens(module, def.range()).into_iter().filter(is_use).chain(declared);
    edits.extend(places.filter_map(|(old, range)| Some((range, renames.new_name(old)?))));
    Some((edited(module.source, edits), renames))
}

/// Whether a name can become a text or an attribute, as in `f'{year=}'`.
fn depends_on_names(body: &Nodes) -> bool {
    let shows_names = |expression: &&Expr| match expression {
        Expr::FString(text) => {
            text.value.elements().any(|it| it.as_interpolation().is_some_and(|it| it.debug_text.is_some()))
        }
        other => matches!(variable(other), Some("locals" | "vars" | "dir" | "eval" | "exec")),
    };
    body.expressions.iter().any(shows_names) || body.statements.iter().any(|it| matches!(it, Stmt::ClassDef(_)))
}

#[cfg(test)]
mod tests {
    use super::with_masked_parameters;

    #[test]
    fn parameters_are_renamed_and_other_names_stay() {
        let cases = [
            (
                "def f(n, key=key):\n    return sorted(n.n, key=key)\n",
                "def f(arg1, arg2=key):\n    return sorted(arg1.n, key=arg2)\n",
            ),
            ("def f(n): return f(n=n - 1) + g(n=f'{n}')\n", "def f(arg1): return f(arg1=arg1 - 1) + g(n=f'{arg1}')\n"),
            ("def g(n): return f(n=n)\ndef f(n): return n\n", "def g(n): return f(arg1=n)\ndef f(arg1): return arg1\n"),
            (
                "def f(type):\n    def g(type): return type\n    return g(type=1)\n",
                "def f(arg1):\n    def g(arg1): return arg1\n    return g(arg1=1)\n",
            ),
        ];
        for (program, expected) in cases {
            assert_eq!(with_masked_parameters(program, "f").map(|it| it.0).as_deref(), Some(expected));
        }
        for body in ["f'{n=}'", "locals()", "n + arg1"] {
            assert_eq!(with_masked_parameters(&format!("def f(n): return {body}\n"), "f"), None, "{body}");
        }
    }

    #[test]
    fn only_the_keywords_of_the_call_itself_are_renamed() {
        let (_, renames) = with_masked_parameters("def f(n, m): return n\n", "f").expect("it is possible");
        assert_eq!(renames.in_arguments("m=dict(n=1), n='n=2'").as_deref(), Some("arg2=dict(n=1), arg1='n=2'"));
    }
}
