//! Finds the functions and methods that can be seeds. A seed does not have to be runnable on its own.

use presentation::without_loose_texts;
use python::{Module, Removals, with_module};
use ruff_python_ast::{
    self as ast, CmpOp, Expr, Stmt,
    token::TokenKind,
    visitor::{self, Visitor},
};
use ruff_python_codegen::{Generator, Indentation};
use ruff_source_file::LineEnding;
use ruff_text_size::Ranged;

/// A seed with fewer decisions, loops and computations than this is boilerplate.
const MIN_LOGIC: usize = 3;

/// A function or a method that may serve as a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeedSource {
    /// The name after `def`.
    pub name: String,
    /// Line of `def`, from 1.
    pub line: u32,
    /// The definition alone, in a plain layout: without indentation, decorators, `async`, comments and docstrings.
    pub code: String,
    /// Whether the function is a test, or has too little logic.
    pub is_boilerplate: bool,
}

/// Returns the functions at the top level and in classes, in source order.
pub fn seeds(module: &Module) -> Vec<SeedSource> {
    // The next statement is at the end of this stack.
    let mut pending: Vec<&Stmt> = module.statements.iter().rev().map(|statement| statement.node).collect();
    let mut seeds = Vec::new();

    while let Some(statement) = pending.pop() {
        match statement {
            Stmt::ClassDef(class) => pending.extend(class.body.iter().rev()),
            Stmt::FunctionDef(def) => seeds.push(SeedSource {
                name: def.name.to_string(),
                line: module.line(def.name.range.start()),
                code: plain_source(def),
                is_boilerplate: def.name.starts_with("test_") || logic_in(&def.body) < MIN_LOGIC,
            }),
            _ => {}
        }
    }
    seeds
}

/// Returns a hash that is equal for functions whose bodies differ only in comments, docstrings and layout. Such
/// functions form a family. A function that is collected for execution thus has the same hash as the seed made from the
/// same definition.
///
/// The hash is that of the last function called `name`, or of the last function of the program if none has this name.
pub fn family_of(program: &str, name: &str) -> Option<String> {
    let seeds = with_module(program, seeds).ok()?;
    let seed = seeds.iter().rfind(|seed| seed.name == name).or(seeds.last())?;
    with_module(&seed.code, |module| hash_of_body(module, &seed.name)).ok()
}

/// Hashes the body of the only function in a module. Its `name` is left out where the function calls itself.
fn hash_of_body(module: &Module, name: &str) -> String {
    let body = module.tokens.iter().skip_while(|token| token.kind() != TokenKind::Indent);
    let words = body.map(|token| &module.source[token.range()]);
    let words: Vec<&str> = words.map(|word| if word == name { "" } else { word }).collect();

    // A method that became a function has lost the `self.` before its helpers. So `self.` and `cls.` are left out, and
    // both forms get the same hash.
    let text = words.join(" ").replace(" self . ", " ").replace(" cls . ", " ");
    blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
}

/// Writes a definition as [`SeedSource::code`] describes it.
fn plain_source(def: &ast::StmtFunctionDef) -> String {
    let mut def = def.clone();
    def.is_async = false;
    def.decorator_list.clear();
    let source = Generator::new(&Indentation::default(), LineEnding::Lf).stmt(&Stmt::FunctionDef(def)) + "\n";

    let removed = Removals { docstrings: true, ..Removals::default() };
    with_module(&source, |module| without_loose_texts(&module.without(removed), false)).unwrap_or(source)
}

/// Counts the decisions, loops and computations in the body of a function.
fn logic_in(body: &[Stmt]) -> usize {
    let mut counter = LogicCounter { count: 0 };
    counter.visit_body(body);
    counter.count
}

struct LogicCounter {
    count: usize,
}

impl Visitor<'_> for LogicCounter {
    fn visit_stmt(&mut self, statement: &Stmt) {
        // Nothing inside `assert` and `raise` counts.
        if statement.is_assert_stmt() || statement.is_raise_stmt() {
            return;
        }

        self.count += match statement {
            Stmt::If(branch) => 1 + branch.elif_else_clauses.iter().filter(|clause| clause.test.is_some()).count(),
            Stmt::Match(choice) => choice.cases.len(),
            Stmt::For(_) | Stmt::While(_) | Stmt::AugAssign(_) => 1,
            _ => 0,
        };
        visitor::walk_stmt(self, statement);
    }

    /// Does nothing, so that the `|` in an annotation such as `int | None` does not count as a computation.
    fn visit_annotation(&mut self, _: &Expr) {}

    fn visit_expr(&mut self, expression: &Expr) {
        if is_logic(expression) {
            self.count += 1;
        }
        visitor::walk_expr(self, expression);
    }
}

/// Whether an expression decides or computes something. `a is None` and `'text' + a` do not count.
fn is_logic(expression: &Expr) -> bool {
    match expression {
        Expr::Compare(comparison) => !comparison.ops.iter().all(|op| matches!(op, CmpOp::Is | CmpOp::IsNot)),
        Expr::BinOp(operation) => !operation.left.is_string_literal_expr() && !operation.right.is_string_literal_expr(),
        Expr::ListComp(_) | Expr::SetComp(_) | Expr::DictComp(_) | Expr::Generator(_) => true,
        Expr::If(_) | Expr::Slice(_) => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = r#"
class Cart:
    def __init__(self, items):
        self.items = items or []

    @transaction.atomic
    async def total(self, limit):
        """Say that this is fine."""
        total = 0  # And this too.
        for item in await self.load():
            if item.price < limit:
                total += item.price
        return total

def test_total():
    for n in range(3):
        if n > 1: check(n + 1)
"#;

    #[test]
    fn class_patterns_tell_families_apart() {
        let family = |pattern: &str| {
            family_of(&format!("def f(v):\n    match v:\n        case {pattern}:\n            return 1\n"), "f")
        };
        let patterns = ["Point(x, y=0)", "[Point(x, y=0)]", "[int()]", "[]"];
        let families: std::collections::HashSet<String> = patterns.into_iter().filter_map(family).collect();
        assert_eq!(families.len(), patterns.len());
    }

    #[test]
    fn a_method_with_logic_is_a_seed_without_its_prose() -> Result<(), python::SyntaxError> {
        let seeds = with_module(SOURCE, seeds)?;
        let found: Vec<_> = seeds.iter().map(|seed| (seed.name.as_str(), seed.line, seed.is_boilerplate)).collect();
        assert_eq!(found, [("__init__", 3, true), ("total", 7, false), ("test_total", 15, true)]);
        assert!(seeds[1].code.starts_with("def total(self, limit):\n    total = 0\n    for item"), "{}", seeds[1].code);
        Ok(())
    }

    #[test]
    fn a_collected_function_has_the_family_of_its_seed() {
        let method = "class A:\n    def f(self, n: int):\n        'Doc.'\n        return self.g(n) + 1\n";
        let family = family_of(method, "f");
        assert!(family.is_some());
        assert_eq!(family_of("def g(n):\n    return n\ndef solve(n):\n  return (g(n)) + 1 # one\n", ""), family);
        assert_ne!(family_of("def f(n):\n    return g(n) - 1\n", "f"), family);
    }
}
