//! Questions about syntax trees, which `mutants` asks too.

use std::collections::BTreeSet;

use ruff_python_ast::{
    self as ast, CmpOp, Expr, Stmt,
    token::TokenKind,
    visitor::{self, Visitor},
};
use ruff_text_size::{Ranged, TextRange};

use crate::{Module, Statement, with_module};

/// Names of variables.
pub type Names = BTreeSet<String>;

/// The nodes of a tree. Each comes before those inside it.
#[derive(Debug, Default)]
pub struct Nodes<'a> {
    /// All statements.
    pub statements: Vec<&'a Stmt>,
    /// All expressions outside of annotations.
    pub expressions: Vec<&'a Expr>,
    /// The literal parts of f-strings, without format specifications.
    pub texts: Vec<&'a ast::InterpolatedStringLiteralElement>,
}

impl<'a> Nodes<'a> {
    /// The nodes of statements.
    pub fn of(statements: impl IntoIterator<Item = &'a Stmt>) -> Self {
        let mut nodes = Self::default();
        statements.into_iter().for_each(|statement| nodes.visit_stmt(statement));
        nodes
    }

    /// The nodes of a module.
    pub fn of_module(module: &Module<'a>) -> Self {
        Self::of(module.statements.iter().map(|statement| statement.node))
    }

    /// The nodes of an expression.
    pub fn of_expression(expression: &'a Expr) -> Self {
        let mut nodes = Self::default();
        nodes.visit_expr(expression);
        nodes
    }

    /// The expression, and if it is a variable, the values that are assigned to it.
    pub(super) fn values_of(&self, expression: &'a Expr) -> Vec<&'a Expr> {
        let assigned = self.statements.iter().copied().filter_map(assignment);
        assigned.filter(|(name, _)| variable(expression) == Some(name)).map(|it| it.1).chain([expression]).collect()
    }

    /// The expressions that functions of `re` get as their pattern, directly or through a variable.
    pub fn patterns(&self) -> Vec<&'a Expr> {
        const FUNCTIONS: [&str; 9] =
            ["compile", "findall", "finditer", "fullmatch", "match", "search", "split", "sub", "subn"];
        let (mut modules, mut functions) = (vec!["re", "regex"], Vec::new());
        let bound = crate::scope::imported_name;
        for statement in self.statements.iter().copied() {
            match statement {
                Stmt::Import(import) => modules.extend(import.names.iter().filter(|it| &*it.name == "re").map(bound)),
                Stmt::ImportFrom(import) if import.module.as_deref() == Some("re") => {
                    functions.extend(import.names.iter().filter(|it| FUNCTIONS.contains(&&*it.name)).map(bound));
                }
                _ => {}
            }
        }
        let calls = self.expressions.iter().copied().filter_map(Expr::as_call_expr).filter(|call| match &*call.func {
            Expr::Attribute(it) => {
                FUNCTIONS.contains(&&*it.attr) && variable(&it.value).is_some_and(|name| modules.contains(&name))
            }
            other => variable(other).is_some_and(|name| functions.contains(&name)),
        });
        calls
            .filter_map(|call| call.arguments.find_argument_value("pattern", 0))
            .flat_map(|it| self.values_of(it))
            .collect()
    }
}

impl<'a> Visitor<'a> for Nodes<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        self.statements.push(statement);
        visitor::walk_stmt(self, statement);
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        self.expressions.push(expression);
        visitor::walk_expr(self, expression);
    }

    fn visit_f_string(&mut self, text: &'a ast::FString) {
        self.texts.extend(text.elements.literals());
        visitor::walk_f_string(self, text);
    }

    fn visit_annotation(&mut self, _: &'a Expr) {}
}

/// The last top-level function with this name.
pub fn function<'a>(module: &Module<'a>, name: &str) -> Option<&'a ast::StmtFunctionDef> {
    module.statements.iter().filter_map(|it| it.node.as_function_def_stmt()).rfind(|def| def.name.as_str() == name)
}

/// The name, if the expression is only that.
pub fn variable(expression: &Expr) -> Option<&str> {
    expression.as_name_expr().map(|name| name.id.as_str())
}

/// The characters of a literal text or bytes.
pub fn text_of(expression: &Expr) -> Option<String> {
    match expression {
        Expr::StringLiteral(it) => Some(it.value.to_str().to_owned()),
        Expr::BytesLiteral(it) => Some(it.value.bytes().map(char::from).collect()),
        _ => None,
    }
}

/// The `x` of `x is None` or `None is x`, and whether the comparison is `is` and not `is not`.
pub fn compared_with_none(expression: &Expr) -> Option<(&Expr, bool)> {
    let compare = expression.as_compare_expr()?;
    match (&*compare.left, &compare.ops[..], &compare.comparators[..]) {
        (other, [operator @ (CmpOp::Is | CmpOp::IsNot)], [Expr::NoneLiteral(_)])
        | (Expr::NoneLiteral(_), [operator @ (CmpOp::Is | CmpOp::IsNot)], [other]) => {
            Some((other, *operator == CmpOp::Is))
        }
        _ => None,
    }
}

/// The `c` of `c`, `a.b.c` or `a.c(x)`. Empty for other expressions.
pub fn last_name(expression: &Expr) -> &str {
    match expression {
        Expr::Call(call) => last_name(&call.func),
        Expr::Attribute(attribute) => attribute.attr.as_str(),
        other => variable(other).unwrap_or_default(),
    }
}

/// The `a` of `a`, `a.b[0]` or `a.c(x)`. Empty for other expressions.
pub fn first_name(expression: &Expr) -> &str {
    match expression {
        Expr::Call(call) => first_name(&call.func),
        Expr::Attribute(attribute) => first_name(&attribute.value),
        Expr::Subscript(item) => first_name(&item.value),
        other => variable(other).unwrap_or_default(),
    }
}

/// The name and the value, if the statement assigns to one variable.
pub fn assignment(statement: &Stmt) -> Option<(&str, &Expr)> {
    match statement {
        Stmt::Assign(assign) if assign.targets.len() == 1 => Some((variable(&assign.targets[0])?, &*assign.value)),
        Stmt::AnnAssign(assign) => Some((variable(&assign.target)?, assign.value.as_deref()?)),
        _ => None,
    }
}

/// Whether the statement is a docstring or only writes a message, which no example shows.
pub fn is_remark(statement: &Stmt) -> bool {
    let Stmt::Expr(ast::StmtExpr { value, .. }) = statement else { return false };
    let Expr::Call(call) = &**value else { return value.is_literal_expr() };
    let name = first_name(value).trim_start_matches('_').to_lowercase();
    let is_log = matches!(&*name, "print" | "warn" | "warnings" | "logging" | "logger" | "log");
    // A variable may have such a name too, so the method decides.
    match call.func.as_attribute_expr().map(|it| it.attr.as_str()) {
        Some("debug" | "info" | "warn" | "warning" | "critical" | "exception") => true,
        None
        | Some(
            "error" | "fatal" | "log" | "basicConfig" | "setLevel" | "addHandler" | "filterwarnings" | "simplefilter",
        ) => is_log,
        Some(_) => false,
    }
}

/// The global names that a statement reads.
pub fn reads(statement: &Statement) -> Names {
    let facts = statement.facts();
    facts.free_names.keys().chain(&facts.builtins).map(ToString::to_string).collect()
}

/// The names in a range with their places, except those of attributes.
pub(super) fn name_tokens<'a>(module: &Module<'a>, range: TextRange) -> Vec<(&'a str, TextRange)> {
    let source = module.source;
    let tokens = module.tokens.in_range(range).iter().filter(|token| token.kind() == TokenKind::Name);
    tokens
        .filter(|it| !source[..it.start().to_usize()].ends_with('.'))
        .map(|it| (&source[it.range()], it.range()))
        .collect()
}

/// The names outside of strings in a text that need not parse, except those of attributes and keyword arguments.
pub(super) fn mentioned(mut text: &str) -> Names {
    let is_word = |it: char| it.is_alphanumeric() || it == '_';
    let (mut names, mut previous) = (Names::new(), ' ');
    while let Some(first) = text.chars().next() {
        let length = match first {
            '\'' | '"' => crate::literals::strings::length(text).unwrap_or(1),
            _ if is_word(first) => text.find(|it| !is_word(it)).unwrap_or(text.len()),
            _ => first.len_utf8(),
        };
        let Some((word, rest)) = text.split_at_checked(length) else { break };
        let is_prefix = rest.starts_with(['=', '\'', '"']) && !rest.starts_with("==");
        if is_word(first) && !first.is_numeric() && previous != '.' && !is_prefix {
            names.insert(word.to_owned());
        }
        (text, previous) = (rest, first);
    }
    names
}

/// Replaces ranges. Of two that overlap, the first counts.
pub(crate) fn edited(source: &str, mut edits: Vec<(TextRange, String)>) -> String {
    edits.sort_by_key(|(range, _)| range.start());
    let (mut text, mut at) = (String::new(), 0);
    for (range, replacement) in edits {
        if let Some(before) = source.get(at..range.start().to_usize()) {
            text.extend([before, &replacement]);
            at = range.end().to_usize();
        }
    }
    text + &source[at..]
}

/// The result of `rewrite`, or the source if one of the two does not parse.
pub(crate) fn rewritten(source: &str, rewrite: impl FnOnce(&Module) -> String) -> String {
    let is_valid = |text: &String| text == source || with_module(text, |_| ()).is_ok();
    with_module(source, rewrite).ok().filter(is_valid).unwrap_or_else(|| source.to_owned())
}
