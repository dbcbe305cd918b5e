//! Finds the functions and methods from which a model can derive new ones. They need not be able to run.

use ruff_python_ast::{
    self as ast, CmpOp, Expr, Stmt,
    token::TokenKind,
    visitor::{self, Visitor},
};
use ruff_python_codegen::{Generator, Indentation};
use ruff_source_file::LineEnding;
use ruff_text_size::Ranged;

use crate::{Module, RemovedParts, presentation::without_loose_texts, with_module};

/// A seed has at least so many decisions, loops and computations.
const MIN_LOGIC: usize = 3;

/// A function or a method.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeedSource {
    /// The name after `def`.
    pub name: String,
    /// Line of `def`, from 1.
    pub line: u32,
    /// The definition alone, in a plain layout: without indentation, decorators, `async`, comments and docstrings.
    pub code: String,
    /// Whether it is a test, or has too little logic.
    pub is_boilerplate: bool,
}

impl Module<'_> {
    /// The functions at the top level and in classes, in order.
    pub fn seeds(&self) -> Vec<SeedSource> {
        let mut pending: Vec<&Stmt> = self.statements.iter().rev().map(|statement| statement.node).collect();
        let mut seeds = Vec::new();
        while let Some(statement) = pending.pop() {
            match statement {
                Stmt::ClassDef(class) => pending.extend(class.body.iter().rev()),
                Stmt::FunctionDef(def) => seeds.push(SeedSource {
                    name: def.name.to_string(),
                    line: self.line(def.name.range.start()),
                    code: plain_source(def),
                    is_boilerplate: def.name.starts_with("test_") || logic_in(&def.body) < MIN_LOGIC,
                }),
                _ => {}
            }
        }
        seeds
    }
}

/// A hash that is equal for functions whose bodies differ only in comments, docstrings and layout. So a collected
/// function has that of its seed. `name` says which function of the program is meant; the default is the last.
pub fn family_of(program: &str, name: &str) -> Option<String> {
    let seeds = with_module(program, |module| module.seeds()).ok()?;
    let seed = seeds.iter().rfind(|seed| seed.name == name).or(seeds.last())?;
    let hash = |module: &Module| {
        let body = module.tokens.iter().skip_while(|token| token.kind() != TokenKind::Indent);
        let words = body.map(|token| &module.source[token.range()]).map(|it| if it == seed.name { "" } else { it });
        // A method that became a function has lost the `self.` before its helpers.
        let text = words.collect::<Vec<_>>().join(" ").replace(" self . ", " ").replace(" cls . ", " ");
        blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
    };
    with_module(&seed.code, hash).ok()
}

fn plain_source(def: &ast::StmtFunctionDef) -> String {
    let mut def = def.clone();
    def.is_async = false;
    def.decorator_list.clear();
    let source = Generator::new(&Indentation::default(), LineEnding::Lf).stmt(&Stmt::FunctionDef(def)) + "\n";
    let removed = RemovedParts { docstrings: true, ..RemovedParts::default() };
    with_module(&source, |module| without_loose_texts(&module.without(removed), false)).unwrap_or(source)
}

fn logic_in(body: &[Stmt]) -> usize {
    struct Count(usize);
    impl Visitor<'_> for Count {
        fn visit_stmt(&mut self, statement: &Stmt) {
            self.0 += match statement {
                Stmt::If(it) => 1 + it.elif_else_clauses.iter().filter(|clause| clause.test.is_some()).count(),
                Stmt::Match(it) => it.cases.len(),
                Stmt::For(_) | Stmt::While(_) | Stmt::AugAssign(_) => 1,
                Stmt::Assert(_) | Stmt::Raise(_) => return,
                _ => 0,
            };
            visitor::walk_stmt(self, statement);
        }

        fn visit_annotation(&mut self, _: &Expr) {}

        fn visit_expr(&mut self, expression: &Expr) {
            self.0 += usize::from(match expression {
                Expr::Compare(it) => !it.ops.iter().all(|op| matches!(op, CmpOp::Is | CmpOp::IsNot)),
                Expr::BinOp(it) => !it.left.is_string_literal_expr() && !it.right.is_string_literal_expr(),
                Expr::ListComp(_) | Expr::SetComp(_) | Expr::DictComp(_) | Expr::Generator(_) => true,
                Expr::If(_) | Expr::Slice(_) => true,
                _ => false,
            });
            visitor::walk_expr(self, expression);
        }
    }
    let mut count = Count(0);
    count.visit_body(body);
    count.0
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
    fn a_method_with_logic_is_a_seed_without_its_prose() -> Result<(), crate::SyntaxError> {
        let seeds = with_module(SOURCE, |module| module.seeds())?;
        let found: Vec<_> = seeds.iter().map(|it| (it.name.as_str(), it.line, it.is_boilerplate)).collect();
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
