//! Masks all names that a program defines: those of its functions, parameters and variables.
//!
//! A name is replaced wherever it is spelled, whatever its scope. That changes nothing, unless the same word also means
//! something that the program does not define. Such a word stays, and is visible to a reader in any case.

use python::{
    Module,
    editing::edited,
    syntax::{NameToken, Names, Nodes, function, name_tokens, variable},
    with_module,
};
use ruff_python_ast::{self as ast, Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    names::{all_names, take_free_name},
    parameters::{Renames, reads_own_names},
};

/// The new names of variables. `l` and `o` would look like digits.
const LETTERS: &str = "abcdeghjkmnpqrstuvwxyz";

/// Chooses new names that suit all `versions` of a program. The function `name` gets the first free one of
/// `names_for_function`. The `reserved` names are neither replaced nor given.
///
/// A name of one letter tells nothing, and stays. All names stay if the program can read them as texts.
pub fn masked_names(versions: &[&str], name: &str, names_for_function: &[&str], reserved: &Names) -> Renames {
    let mut found = FoundNames { fixed: reserved.clone(), taken: reserved.clone(), ..FoundNames::default() };
    for program in versions {
        if with_module(program, |module| found.add(module, name)) != Ok(Some(())) {
            return Renames::default();
        }
    }

    let FoundNames { in_order, functions, globals, fixed, mut taken } = found;
    let mut renames = Vec::new();
    for old in in_order {
        let tells_nothing = old.chars().count() == 1 || (old == name && names_for_function.contains(&name));
        if tells_nothing || old.starts_with("__") || fixed.contains(&old) {
            continue;
        }

        let new = if old == name {
            take_first_free(names_for_function.iter().map(ToString::to_string), "func", &mut taken)
        } else if functions.contains(&old) {
            take_free_name("helper", &mut taken)
        } else if globals.contains(&old) {
            take_first_free(LETTERS.chars().map(|letter| letter.to_ascii_uppercase().into()), "V", &mut taken)
        } else {
            take_first_free(LETTERS.chars().map(String::from), "v", &mut taken)
        };
        renames.push((old, new));
    }
    Renames(renames)
}

impl Renames {
    /// Applies the result of [`masked_names`] to one of its programs.
    pub fn in_program(&self, program: &str) -> String {
        let renamed = with_module(program, |module| {
            let edit = |token: NameToken| Some((token.range, self.new_name(token.name)?));
            edited(program, all_tokens(module).filter_map(edit).collect())
        });
        renamed.unwrap_or_else(|_| program.to_owned())
    }
}

/// Takes the first of the `candidates` that is free, or else a numbered form of `base`.
fn take_first_free(mut candidates: impl Iterator<Item = String>, base: &str, taken: &mut Names) -> String {
    let first = candidates.find(|candidate| !taken.contains(candidate));
    take_free_name(first.as_deref().unwrap_or(base), taken)
}

fn all_tokens<'a>(module: &Module<'a>) -> impl Iterator<Item = NameToken<'a>> {
    module.statements.iter().flat_map(|statement| name_tokens(module, statement.node.range()))
}

/// The names in the versions of a program.
#[derive(Default)]
struct FoundNames {
    /// The names that the program defines, as a reader of the function meets them.
    in_order: Vec<String>,
    functions: Names,
    globals: Names,
    /// The names that must stay.
    fixed: Names,
    /// The words that no new name may be.
    taken: Names,
}

impl FoundNames {
    /// Returns `None` if no name of the module can be changed.
    fn add(&mut self, module: &Module, name: &str) -> Option<()> {
        let nodes = Nodes::of_module(module);
        if reads_own_names(&nodes) {
            return None;
        }

        let facts = || module.statements.iter().map(|statement| statement.facts());
        let globals = Names::from_iter(facts().flat_map(|facts| &facts.bound_names).map(ToString::to_string));
        let locals = Names::from_iter(facts().flat_map(|facts| &facts.local_names).map(ToString::to_string));
        let functions =
            Vec::from_iter(nodes.statements.iter().filter_map(|statement| statement.as_function_def_stmt()));

        for token in name_tokens(module, function(module, name)?.range()).into_iter().chain(all_tokens(module)) {
            let is_defined = globals.contains(token.name) || locals.contains(token.name);
            if is_defined && !self.in_order.iter().any(|known| known == token.name) {
                self.in_order.push(token.name.to_owned());
            }
        }

        // These are builtins, and what `import *` brings.
        let outside = facts().flat_map(|facts| facts.free_names.keys().filter(|read| !globals.contains(read.as_ref())));
        self.fixed.extend(outside.chain(facts().flat_map(|facts| &facts.builtins)).map(ToString::to_string));

        let tokens = nodes.statements.iter().flat_map(|it| fixed_ranges(it)).flat_map(|it| name_tokens(module, it));
        self.fixed.extend(tokens.map(|token| token.name.to_owned()));

        let lambdas = nodes.expressions.iter().filter_map(|it| it.as_lambda_expr()?.parameters.as_deref());
        let parameters = functions.iter().map(|def| &*def.parameters).chain(lambdas).flatten();
        let parameters = parameters.map(|parameter| parameter.name().to_string()).collect();
        let calls = nodes.expressions.iter().copied().filter_map(Expr::as_call_expr);
        self.fixed.extend(calls.flat_map(|call| fixed_by_call(call, &functions, &parameters)));

        // A query of pandas reads the variable `limit` from the text `@limit`.
        self.fixed
            .extend(locals.iter().chain(&globals).filter(|it| module.source.contains(&format!("@{it}"))).cloned());

        self.functions.extend(functions.iter().map(|def| def.name.to_string()));
        self.globals.extend(globals);
        self.taken.extend(all_names(module));
        Some(())
    }
}

/// Returns the parts of a statement whose names may be those of modules or of attributes.
fn fixed_ranges(statement: &Stmt) -> Vec<TextRange> {
    match statement {
        Stmt::Import(_) | Stmt::ImportFrom(_) | Stmt::ClassDef(_) => vec![statement.range()],
        Stmt::Match(choice) => choice.cases.iter().map(|case| case.pattern.range()).collect(),
        _ => Vec::new(),
    }
}

/// Returns the names that a call fixes. A keyword can change only together with the parameter that it names.
fn fixed_by_call(call: &ast::ExprCall, functions: &[&ast::StmtFunctionDef], all_parameters: &Names) -> Vec<String> {
    let parameters_of = |def: &&ast::StmtFunctionDef| {
        Vec::from_iter(def.parameters.iter_non_variadic_params().map(|parameter| parameter.name().to_string()))
    };
    let callee = functions.iter().find(|def| variable(&call.func) == Some(def.name.as_str()));
    let parameters = callee.map(parameters_of).unwrap_or_default();

    let mut fixed = Vec::new();
    for keyword in &call.arguments.keywords {
        match keyword.arg.as_ref().map(ToString::to_string) {
            Some(name) if parameters.contains(&name) => {}
            Some(name) => fixed.push(name),
            // The keys of `**options` are texts, and the callee may be any function that a variable holds.
            None => fixed.extend(all_parameters.iter().cloned()),
        }
    }
    fixed
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(program: &str) -> String {
        masked_names(&[program], "find_max", &["func"], &Names::from(["KEPT".into()])).in_program(program)
    }

    #[test]
    fn all_own_names_are_masked() {
        let program = "LIMIT = KEPT = 9\ndef is_large(number, bound):\n    return number > bound\n\
                       def find_max(values, n):\n    max = [item.values for item in values if is_large(item, bound=LIMIT)]\n    \
                       return f'{max}' or find_max(values=values, n=n)\n";
        let expected = "A = KEPT = 9\ndef helper(e, d):\n    return e > d\n\
                        def func(a, n):\n    b = [c.values for c in a if helper(c, d=A)]\n    \
                        return f'{b}' or func(a=a, n=n)\n";
        assert_eq!(masked(program), expected);
    }

    #[test]
    fn a_word_with_another_meaning_stays() {
        for (context, body) in [
            ("def g(x): return word(x)\n", "return word"),
            ("import word\n", "return word"),
            ("class C:\n    word: int\n", "return word"),
            ("", "return sorted([], word=word)"),
            ("def g(**x): return x\n", "return g(word=word)"),
            ("def g(word): return word\n", "return g(**{'word': word})"),
            ("G = [lambda word: word]\n", "return G[0](**{'word': word})"),
            ("", "return frame.query('x > @word')"),
            ("", "match word:\n        case date(word=1): return 1"),
        ] {
            let program = format!("{context}def find_max(word):\n    {body}\n");
            assert_eq!(masked(&program), program.replace("find_max", "func"));
        }

        let program = "def g(x): return sum(x)\ndef find_max(sum):\n    return sum\n";
        assert_eq!(masked(program), program.replace("find_max", "func"));
        assert_eq!(
            masked("def find_max(size):\n    return (size. # .\n size)\n"),
            "def func(a):\n    return (a. # .\n size)\n"
        );
    }

    #[test]
    fn a_program_that_reads_its_names_keeps_them() {
        for body in ["f'{word=}'", "locals()", "globals()['find_max']", "eval('word')", "find_max.__name__"] {
            let program = format!("def find_max(word):\n    return {body}\n");
            assert_eq!(masked(&program), program);
        }
    }
}
