//! Answers small questions about syntax trees. This crate uses it, and so do the others that read Python code.

use std::{collections::BTreeSet, ops::Range};

use ruff_python_ast::{
    self as ast, CmpOp, Expr, Stmt,
    token::{Token, TokenKind},
    visitor::{self, Visitor},
};
use ruff_text_size::{Ranged, TextRange};

use crate::{Module, Statement, literals::strings, scope::imported_name};

/// The functions of the module `re` that take a pattern.
const REGEX_FUNCTIONS: [&str; 9] =
    ["compile", "findall", "finditer", "fullmatch", "match", "search", "split", "sub", "subn"];

/// Names of variables.
pub type Names = BTreeSet<String>;

/// The nodes of a syntax tree, in flat lists. Each node comes before the nodes inside it.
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
    /// Lists the nodes of statements.
    pub fn of(statements: impl IntoIterator<Item = &'a Stmt>) -> Self {
        let mut nodes = Self::default();
        for statement in statements {
            nodes.visit_stmt(statement);
        }
        nodes
    }

    /// Lists the nodes of a module.
    pub fn of_module(module: &Module<'a>) -> Self {
        Self::of(module.statements.iter().map(|statement| statement.node))
    }

    /// Lists the nodes of an expression.
    pub fn of_expression(expression: &'a Expr) -> Self {
        let mut nodes = Self::default();
        nodes.visit_expr(expression);
        nodes
    }

    /// Returns what an expression may stand for: the values assigned to it if it is a variable, and the expression
    /// itself.
    pub fn values_of(&self, expression: &'a Expr) -> Vec<&'a Expr> {
        let assignments = self.statements.iter().copied().filter_map(assignment);
        let assigned = assignments.filter(|(name, _)| variable(expression) == Some(name)).map(|(_, value)| value);
        assigned.chain([expression]).collect()
    }

    /// Finds the statement that assigns exactly this expression to a variable.
    pub fn assignment_of(&self, value: &Expr) -> Option<VariableAssignment<'a>> {
        self.statements.iter().copied().find_map(|statement| {
            let (variable, assigned) = assignment(statement)?;
            (assigned.range() == value.range()).then(|| VariableAssignment { variable, range: statement.range() })
        })
    }

    /// Returns the expressions that are passed as the pattern to a function of the module `re`, directly or through a
    /// variable.
    pub fn patterns(&self) -> Vec<&'a Expr> {
        let regex_names = RegexNames::imported_by(&self.statements);
        let calls = self.expressions.iter().copied().filter_map(Expr::as_call_expr);
        calls
            .filter(|call| regex_names.is_regex_function(&call.func))
            .filter_map(|call| call.arguments.find_argument_value("pattern", 0))
            .flat_map(|pattern| self.values_of(pattern))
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

    /// Does nothing, so that the expressions in annotations are not listed.
    fn visit_annotation(&mut self, _: &'a Expr) {}
}

/// A statement that assigns to one variable.
#[derive(Clone, Copy)]
pub struct VariableAssignment<'a> {
    /// The name on the left.
    pub variable: &'a str,
    /// The range of the whole statement.
    pub range: TextRange,
}

/// The names under which code knows the module `re` and its [`REGEX_FUNCTIONS`].
struct RegexNames<'a> {
    modules: Vec<&'a str>,
    functions: Vec<&'a str>,
}

impl<'a> RegexNames<'a> {
    fn imported_by(statements: &[&'a Stmt]) -> Self {
        let mut names = Self { modules: vec!["re", "regex"], functions: Vec::new() };
        for statement in statements.iter().copied() {
            match statement {
                Stmt::Import(import) => {
                    let modules = import.names.iter().filter(|alias| alias.name.as_str() == "re");
                    names.modules.extend(modules.map(imported_name));
                }
                Stmt::ImportFrom(import) if import.module.as_deref() == Some("re") => {
                    let functions = import.names.iter().filter(|alias| REGEX_FUNCTIONS.contains(&alias.name.as_str()));
                    names.functions.extend(functions.map(imported_name));
                }
                _ => {}
            }
        }
        names
    }

    fn is_regex_function(&self, callee: &Expr) -> bool {
        match callee {
            Expr::Attribute(attribute) => {
                REGEX_FUNCTIONS.contains(&attribute.attr.as_str())
                    && variable(&attribute.value).is_some_and(|name| self.modules.contains(&name))
            }
            other => variable(other).is_some_and(|name| self.functions.contains(&name)),
        }
    }
}

/// Returns the last top-level function with this name.
pub fn function<'a>(module: &Module<'a>, name: &str) -> Option<&'a ast::StmtFunctionDef> {
    let mut functions = module.statements.iter().filter_map(|statement| statement.node.as_function_def_stmt());
    functions.rfind(|def| def.name.as_str() == name)
}

/// Returns the name of the variable, if the expression is just a variable.
pub fn variable(expression: &Expr) -> Option<&str> {
    expression.as_name_expr().map(|name| name.id.as_str())
}

/// Returns the characters of a string literal or a bytes literal.
pub fn text_of(expression: &Expr) -> Option<String> {
    match expression {
        Expr::StringLiteral(string) => Some(string.value.to_str().to_owned()),
        Expr::BytesLiteral(bytes) => Some(bytes.value.bytes().map(char::from).collect()),
        _ => None,
    }
}

/// Returns the number of characters of a string literal or a bytes literal, and 0 for other expressions.
pub fn text_length(expression: &Expr) -> usize {
    text_of(expression).map_or(0, |text| text.chars().count())
}

/// Returns `(x, true)` for `x is None` and `None is x`. Returns `(x, false)` for the same comparisons with `is not`.
pub fn compared_with_none(expression: &Expr) -> Option<(&Expr, bool)> {
    let comparison = expression.as_compare_expr()?;
    let (left, operator @ (CmpOp::Is | CmpOp::IsNot), right) = comparison.as_single()? else { return None };

    let other_side = if right.is_none_literal_expr() {
        left
    } else if left.is_none_literal_expr() {
        right
    } else {
        return None;
    };
    Some((other_side, *operator == CmpOp::Is))
}

/// Returns the `c` of `c`, `a.b.c` or `a.c(x)`. The result is empty for other expressions.
pub fn last_name(expression: &Expr) -> &str {
    match expression {
        Expr::Call(call) => last_name(&call.func),
        Expr::Attribute(attribute) => attribute.attr.as_str(),
        other => variable(other).unwrap_or_default(),
    }
}

/// Returns the `a` of `a`, `a.b[0]` or `a.c(x)`. The result is empty for other expressions.
pub fn first_name(expression: &Expr) -> &str {
    match expression {
        Expr::Call(call) => first_name(&call.func),
        Expr::Attribute(attribute) => first_name(&attribute.value),
        Expr::Subscript(item) => first_name(&item.value),
        other => variable(other).unwrap_or_default(),
    }
}

/// Returns the name and the value, if the statement assigns to one variable.
pub fn assignment(statement: &Stmt) -> Option<(&str, &Expr)> {
    match statement {
        Stmt::Assign(assign) if assign.targets.len() == 1 => Some((variable(&assign.targets[0])?, &*assign.value)),
        Stmt::AnnAssign(assign) => Some((variable(&assign.target)?, assign.value.as_deref()?)),
        _ => None,
    }
}

/// Whether the statement is a *remark*: a docstring, or a call that only writes a message. A remark has no effect on
/// the results of a function.
pub fn is_remark(statement: &Stmt) -> bool {
    let Stmt::Expr(ast::StmtExpr { value, .. }) = statement else { return false };
    let Expr::Call(call) = &**value else { return value.is_literal_expr() };

    let name = first_name(value).trim_start_matches('_').to_lowercase();
    let is_named_like_log = matches!(&*name, "print" | "warn" | "warnings" | "logging" | "logger" | "log");
    let Some(method) = call.func.as_attribute_expr() else { return is_named_like_log };

    // A list may be called `log` too, and a logger may have any name. So the method decides first.
    match method.attr.as_str() {
        "debug" | "info" | "warn" | "warning" | "critical" | "exception" => true,
        "error" | "fatal" | "log" | "basicConfig" | "setLevel" | "addHandler" | "filterwarnings" | "simplefilter" => {
            is_named_like_log
        }
        _ => false,
    }
}

/// Returns the global names that a statement reads, including builtins.
pub fn reads(statement: &Statement) -> Names {
    let facts = statement.facts();
    facts.free_names.keys().chain(&facts.builtins).map(ToString::to_string).collect()
}

/// Returns the bytes of a node as a plain range.
pub fn byte_range(node: impl Ranged) -> Range<u32> {
    node.start().into()..node.end().into()
}

/// One occurrence of a name in the source.
pub struct NameToken<'a> {
    /// The name as it is written.
    pub name: &'a str,
    /// Where it stands.
    pub range: TextRange,
}

/// Returns the names in a range of the source, except those of attributes.
pub fn name_tokens<'a>(module: &Module<'a>, range: TextRange) -> Vec<NameToken<'a>> {
    let source = module.source;
    let follows_dot = |token: &Token| {
        let previous = module.tokens.before(token.start()).iter().rfind(|earlier| !earlier.kind().is_trivia());
        previous.is_some_and(|previous| previous.kind() == TokenKind::Dot)
    };

    let names = module.tokens.in_range(range).iter().filter(|token| token.kind() == TokenKind::Identifier);
    names
        .filter(|token| !follows_dot(token))
        .map(|token| NameToken { name: &source[token.range()], range: token.range() })
        .collect()
}

/// Returns the names that occur in a text, which does not have to be valid Python. Words inside strings, and the names
/// of attributes and of keyword arguments, are skipped.
pub fn mentioned(mut text: &str) -> Names {
    let is_word_char = |c: char| c.is_alphanumeric() || c == '_';
    let mut names = Names::new();
    let mut follows_dot = false;

    while let Some(first) = text.chars().next() {
        let length = match first {
            '\'' | '"' => strings::length(text).unwrap_or(1),
            _ if is_word_char(first) => text.find(|c| !is_word_char(c)).unwrap_or(text.len()),
            _ => first.len_utf8(),
        };
        let Some((token, rest)) = text.split_at_checked(length) else { break };

        let is_name = is_word_char(first) && !first.is_numeric();
        let is_keyword_of_argument = rest.starts_with('=') && !rest.starts_with("==");
        let is_prefix_of_string = rest.starts_with(['\'', '"']);
        if is_name && !follows_dot && !is_keyword_of_argument && !is_prefix_of_string {
            names.insert(token.to_owned());
        }

        follows_dot = first == '.';
        text = rest;
    }
    names
}
