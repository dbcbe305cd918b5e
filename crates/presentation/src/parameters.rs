//! Masks the parameters of a function: gives them names that say nothing about their meaning.

use python::{
    Module,
    editing::{Replacement, edited},
    syntax::{Nodes, function, last_name, name_tokens, variable},
    with_module,
};
use ruff_python_ast::{self as ast, Expr, Stmt, StmtFunctionDef};
use ruff_text_size::{Ranged, TextRange};

use super::names::all_names;

/// Old names, each with its new one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Renames(pub(super) Vec<(String, String)>);

impl Renames {
    /// Gives the parameters the names `arg1`, `arg2` and so on.
    fn numbered(def: &StmtFunctionDef) -> Self {
        let old_names = def.parameters.iter().map(|parameter| parameter.name().to_string());
        let new_names = (1..).map(|number| format!("arg{number}"));
        Self(old_names.zip(new_names).collect())
    }

    /// Returns each old name with its new name.
    fn pairs(&self) -> impl Iterator<Item = &(String, String)> {
        self.0.iter()
    }

    pub(super) fn new_name(&self, old: &str) -> Option<String> {
        self.pairs().find(|(name, _)| name == old).map(|(_, new)| new.clone())
    }

    /// Returns the new name, or `name` itself if it stays.
    pub fn apply(&self, name: &str) -> String {
        self.new_name(name).unwrap_or_else(|| name.to_owned())
    }

    /// Returns the edits that rename the keywords of a call.
    fn in_keywords(&self, call: &ast::ExprCall) -> Vec<Replacement> {
        let names = call.arguments.keywords.iter().filter_map(|keyword| keyword.arg.as_ref());
        names.filter_map(|name| Some((name.range(), self.new_name(name)?))).collect()
    }

    /// Wraps `generator`, the source of a Python function `generate` that returns the arguments of a call by parameter
    /// name. The wrapper returns the same arguments under the new names.
    pub fn in_generator(&self, generator: &str) -> String {
        let pairs: Vec<_> = self.pairs().map(|(old, new)| (old.clone(), format!("'{new}'"))).collect();
        format!(
            "{}\n\n\ndef generate(rng, unmasked=generate):\n    names = {}\n    \
             return {{names.get(name, name): value for name, value in unmasked(rng).items()}}\n",
            generator.trim_end(),
            python::dict_of(&pairs)
        )
    }

    /// Renames the parameters in a sentence, where they stand in backticks.
    pub fn in_sentence(&self, sentence: &str) -> String {
        let mut parts = Vec::new();
        for (index, part) in sentence.split('`').enumerate() {
            let is_in_backticks = index % 2 == 1;
            let new_name = if is_in_backticks { self.new_name(part) } else { None };
            parts.push(new_name.unwrap_or_else(|| part.to_owned()));
        }
        parts.join("`")
    }

    /// Renames the keywords in the arguments of a call, such as `year=4`. Returns `None` if the arguments do not parse.
    pub fn in_arguments(&self, arguments: &str) -> Option<String> {
        let source = format!("f({arguments}\n)");
        let renamed = with_module(&source, |module| {
            let call = module.statements.first()?.node.as_expr_stmt()?.value.as_call_expr()?;
            Some(edited(&source, self.in_keywords(call)))
        });

        let call = renamed.ok().flatten()?;
        Some(call.strip_prefix("f(")?.strip_suffix("\n)")?.to_owned())
    }
}

/// Renames the parameters to `arg1`, `arg2` and so on. Returns `None` if that could change what the program does.
pub fn with_masked_parameters(program: &str, name: &str) -> Option<(String, Renames)> {
    with_module(program, |module| mask(module, name)).ok()?
}

fn mask(module: &Module, name: &str) -> Option<(String, Renames)> {
    let def = function(module, name)?;
    let renames = Renames::numbered(def);
    let body = Nodes::of(&def.body);

    let taken = all_names(module);
    let has_taken_name = renames.pairs().any(|(old, new)| old != new && taken.contains(new));
    // In a class, the name of a variable can become that of an attribute.
    let defines_class = body.statements.iter().copied().any(Stmt::is_class_def_stmt);
    if has_taken_name || defines_class || reads_own_names(&body) {
        return None;
    }

    let mut edits = Vec::new();
    // In calls of other functions, the names of keyword arguments are not changed, even if they are spelled like a
    // parameter.
    let mut kept_keywords: Vec<TextRange> = Vec::new();
    for call in Nodes::of_module(module).expressions.into_iter().filter_map(Expr::as_call_expr) {
        let keyword_edits = renames.in_keywords(call);
        if calls_masked_function(call, def, &body) {
            edits.extend(keyword_edits);
        } else {
            kept_keywords.extend(keyword_edits.into_iter().map(|(range, _)| range));
        }
    }

    let body_start = def.body.first()?.start();
    for token in name_tokens(module, def.range()) {
        // Only the body is renamed here. The header follows below.
        if token.range.start() >= body_start && !kept_keywords.contains(&token.range) {
            edits.extend(renames.new_name(token.name).map(|new_name| (token.range, new_name)));
        }
    }

    // Defaults and annotations read the module's names, so the header changes only where it declares a parameter.
    for declared in def.parameters.iter().map(|parameter| parameter.name()) {
        edits.extend(renames.new_name(declared).map(|new_name| (declared.range(), new_name)));
    }
    Some((edited(module.source, edits), renames))
}

/// Whether the call goes to the function `def` or to one of its inner functions. A parameter of an inner function is
/// renamed too if it has the name of a masked one.
fn calls_masked_function(call: &ast::ExprCall, def: &StmtFunctionDef, body: &Nodes) -> bool {
    let Some(callee) = variable(&call.func) else { return false };
    if callee == def.name.as_str() {
        return true;
    }

    let mut inner_functions = body.statements.iter().filter_map(|statement| statement.as_function_def_stmt());
    def.range().contains_range(call.range()) && inner_functions.any(|inner| inner.name.as_str() == callee)
}

/// Whether the name of a variable can become a string, as in `f'{year=}'`, `locals()` and `step.__name__`.
pub(super) fn reads_own_names(code: &Nodes) -> bool {
    let shows_names = |expression: &&Expr| match expression {
        Expr::FString(f_string) => {
            let mut interpolations = f_string.value.elements().filter_map(|element| element.as_interpolation());
            interpolations.any(|interpolation| interpolation.debug_text.is_some())
        }
        // `type(x).__name__` and `x.__class__.__name__` are the names of classes.
        Expr::Attribute(ast::ExprAttribute { value, attr, .. }) => {
            let may_be_function = !matches!(last_name(value), "type" | "__class__");
            may_be_function && matches!(attr.as_str(), "__name__" | "__qualname__" | "__code__")
        }
        other => matches!(variable(other), Some("locals" | "globals" | "vars" | "dir" | "eval" | "exec" | "inspect")),
    };
    code.expressions.iter().any(shows_names)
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
            assert_eq!(with_masked_parameters(program, "f").map(|(masked, _)| masked).as_deref(), Some(expected));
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
