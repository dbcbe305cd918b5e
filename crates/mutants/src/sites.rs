//! Finds the places of a function that mutants change, and what replaces them.

use ruff_python_ast::{
    self as ast, CmpOp, Decorator, Expr, ExprContext, FString, Int, Number, Operator, Pattern, Stmt, TString,
    TypeParams, UnaryOp,
    token::TokenKind,
    visitor::{self, Visitor},
};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange};

use python::{Module, literals::strings::quote};

/// No mutant replaces a call `f(x)` of these functions by `x`. The next operation would fail, so every input would kill it.
const TYPE_CHANGING: [&str; 8] = ["chr", "enumerate", "iter", "len", "next", "ord", "range", "type"];

/// A place in which one mutant differs from the function.
pub struct Site {
    /// The smallest expression or statement around the place.
    pub whole: TextRange,
    pub is_statement: bool,
    /// The text that is different, and what replaces it.
    pub edit: TextRange,
    pub replacement: String,
}

/// Text to put around a part of the source.
pub struct Wrap {
    pub range: TextRange,
    /// Statements are outside of expressions that have the same range.
    pub is_expression: bool,
    pub before: String,
    pub after: &'static str,
}

/// Finds the places that mutants change.
pub struct SiteFinder<'m, 'a> {
    module: &'m Module<'a>,
    /// The function and those inside it. Their calls may be recursive.
    function_names: Vec<String>,
    pub sites: Vec<Site>,
    /// Code to insert that counts the turns of loops and the recursive calls.
    pub steps: Vec<Wrap>,
}

impl<'m, 'a> SiteFinder<'m, 'a> {
    /// Finds all places of a function.
    pub fn of_function(module: &'m Module<'a>, function: &'a ast::StmtFunctionDef) -> Self {
        let mut finder =
            Self { module, function_names: vec![function.name.to_string()], sites: Vec::new(), steps: Vec::new() };
        finder.visit_parameters(&function.parameters);
        // A final `return None` gets no mutant, because removing it changes nothing.
        let returns_none = |last: &Stmt| {
            last.as_return_stmt().is_some_and(|last| last.value.as_deref().is_none_or(Expr::is_none_literal_expr))
        };
        let ends_with_none = function.body.last().is_some_and(returns_none);
        finder.visit_body(&function.body[..function.body.len() - usize::from(ends_with_none)]);
        finder
    }

    /// Finds the numbers, texts and truth values that the module assigns to its variables, such as those in a table.
    pub fn of_constants(module: &'m Module<'a>) -> Self {
        let mut finder = Self { module, function_names: Vec::new(), sites: Vec::new(), steps: Vec::new() };
        for statement in &module.statements {
            for constant in assigned_constants(statement.node) {
                finder.visit_expr(constant);
            }
        }
        finder
    }
}

impl SiteFinder<'_, '_> {
    fn add(&mut self, whole: impl Ranged, edit: TextRange, replacement: impl Into<String>) {
        self.sites.push(Site { whole: whole.range(), is_statement: false, edit, replacement: replacement.into() });
    }

    fn replace(&mut self, expression: &Expr, replacement: impl Into<String>) {
        self.add(expression, expression.range(), replacement);
    }

    /// Makes one mutant in which the condition always holds, and one in which it never does.
    fn force(&mut self, condition: &Expr) {
        if !condition.is_boolean_literal_expr() {
            self.replace(condition, "True");
            self.replace(condition, "False");
        }
    }

    /// Whether the expression is the name of an imported module.
    fn is_import(&self, expression: &Expr) -> bool {
        let Expr::Name(name) = expression else { return false };
        let imports = self.module.statements.iter().filter_map(|statement| statement.node.as_import_stmt());
        let mut modules = imports.flat_map(|import| &import.names).map(|it| it.asname.as_ref().unwrap_or(&it.name));
        modules.any(|module| module.split('.').next() == Some(name.id.as_str()))
    }

    /// The operator between two expressions, without parentheses around them.
    fn operator_between(&self, left: &Expr, right: &Expr) -> TextRange {
        let tokens = self.module.tokens.in_range(TextRange::new(left.end(), right.start())).iter();
        let is_operator = |kind: TokenKind| !kind.is_trivia() && !matches!(kind, TokenKind::Lpar | TokenKind::Rpar);
        let ranges = tokens.filter(|token| is_operator(token.kind())).map(Ranged::range);
        ranges.reduce(|first, last| first.cover(last)).expect("an operator is between its operands")
    }

    /// Whether the statement has its lines for itself.
    fn is_alone(&self, statement: &Stmt) -> bool {
        let source = self.module.source;
        let line_start = source.line_start(statement.start());
        let before = &source[TextRange::new(line_start, statement.start())];
        if source[..line_start.to_usize()].ends_with("\\\n") {
            return false;
        }
        let mut after = self.module.tokens.after(statement.end()).iter().map(|token| token.kind());
        before.trim().is_empty() && after.find(|kind| *kind != TokenKind::Comment) == Some(TokenKind::Newline)
    }

    fn count_steps(&mut self, range: TextRange, before: &str, after: &'static str) {
        self.steps.push(Wrap { range, is_expression: true, before: before.to_owned(), after });
    }

    fn count_turns(&mut self, iterable: &Expr) {
        self.count_steps(iterable.range(), "_compress_((", "), _steps_)");
    }
}

impl<'a> Visitor<'a> for SiteFinder<'_, '_> {
    fn visit_body(&mut self, body: &'a [Stmt]) {
        for (index, statement) in body.iter().enumerate() {
            // An assignment directly before `raise` usually builds the message.
            if !(statement.is_assign_stmt() && body.get(index + 1).is_some_and(Stmt::is_raise_stmt)) {
                self.visit_stmt(statement);
            }
        }
    }

    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::Expr(expression) if expression.value.is_literal_expr() || is_log_call(&expression.value) => return,
            Stmt::Raise(_)
            | Stmt::Return(_)
            | Stmt::Assign(_)
            | Stmt::AugAssign(_)
            | Stmt::Expr(_)
            | Stmt::Break(_)
            | Stmt::Continue(_)
                if self.is_alone(statement) =>
            {
                let (whole, replacement) = (statement.range(), "pass".to_owned());
                self.sites.push(Site { whole, is_statement: true, edit: whole, replacement });
            }
            _ => {}
        }
        match statement {
            // The wording of messages is not worth an example.
            Stmt::Raise(_) => return,
            Stmt::Assert(assert) => {
                self.force(&assert.test);
                return self.visit_expr(&assert.test);
            }
            Stmt::AugAssign(assign) if self.is_alone(statement) => {
                if let Some(other) = other_operator(assign.op) {
                    let edit = self.operator_between(&assign.target, &assign.value);
                    let (whole, replacement) = (statement.range(), format!("{other}="));
                    self.sites.push(Site { whole, is_statement: true, edit, replacement });
                }
            }
            Stmt::If(r#if) => {
                let others = r#if.elif_else_clauses.iter().filter_map(|clause| clause.test.as_ref());
                std::iter::once(&*r#if.test).chain(others).for_each(|test| self.force(test));
            }
            Stmt::While(r#while) => {
                self.force(&r#while.test);
                self.count_steps(r#while.test.range(), "next(_steps_) and (", ")");
                let count_before = self.sites.len();
                self.visit_expr(&r#while.test);
                // Most loops count up to a limit one by one. For them, `!=` is the same as `<`.
                let in_test = self.sites.split_off(count_before);
                self.sites.extend(in_test.into_iter().filter(|site| site.replacement != "!="));
                self.visit_body(&r#while.body);
                return self.visit_body(&r#while.orelse);
            }
            Stmt::FunctionDef(def) => self.function_names.push(def.name.to_string()),
            Stmt::For(r#for) if !r#for.is_async => {
                self.count_turns(&r#for.iter);
                // The loop ends after its first turn.
                self.replace(
                    &r#for.iter,
                    format!("dict(zip([0], ({}))).values()", &self.module.source[r#for.iter.range()]),
                );
            }
            _ => {}
        }
        visitor::walk_stmt(self, statement);
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        match expression {
            Expr::Compare(compare) => {
                let operands: Vec<&Expr> = std::iter::once(&*compare.left).chain(&compare.comparators).collect();
                for (operator, pair) in compare.ops.iter().zip(operands.windows(2)) {
                    let edit = self.operator_between(pair[0], pair[1]);
                    for other in other_comparisons(*operator, pair[0], pair[1]) {
                        self.add(expression, edit, other.as_str());
                    }
                }
            }
            Expr::BinOp(operation) => {
                if let Some(other) = other_operator(operation.op) {
                    let edit = self.operator_between(&operation.left, &operation.right);
                    self.add(expression, edit, other);
                }
            }
            Expr::BoolOp(operation) => {
                // Without this operand, the result depends on the others alone.
                let neutral = if operation.op == ast::BoolOp::And { "True" } else { "False" };
                operation.values.iter().for_each(|operand| self.replace(operand, neutral));
            }
            Expr::UnaryOp(ast::ExprUnaryOp { op: UnaryOp::Not, operand, .. }) => {
                let text = self.module.source[operand.range()].to_owned();
                self.replace(expression, text);
            }
            Expr::UnaryOp(ast::ExprUnaryOp { op: UnaryOp::USub, operand, .. }) if !operand.is_number_literal_expr() => {
                let text = self.module.source[operand.range()].to_owned();
                self.replace(expression, text);
            }
            Expr::If(choice) => self.force(&choice.test),
            Expr::BooleanLiteral(literal) => self.replace(expression, if literal.value { "False" } else { "True" }),
            Expr::NumberLiteral(literal) => match &literal.value {
                Number::Int(value) => {
                    if let Some(value) = value.as_i64() {
                        self.replace(expression, value.saturating_add(1).to_string());
                        self.replace(expression, value.saturating_sub(1).to_string());
                    }
                }
                Number::Float(value) => self.replace(expression, format!("{:?}", value + 1.0)),
                Number::Complex { .. } => {}
            },
            Expr::StringLiteral(literal) => {
                let text = literal.value.to_str();
                self.replace(expression, quote(&format!("XX{text}XX")));
                if !text.is_empty() {
                    self.replace(expression, "''");
                }
            }
            Expr::Call(call) => {
                if matches!(&*call.func, Expr::Name(name) if self.function_names.iter().any(|it| name.id == *it)) {
                    self.count_steps(call.range(), "(next(_steps_) and ", ")");
                }
                // `sorted(x)` becomes `x`, and `x.strip()` becomes `x`.
                let argument = match (&*call.arguments.args, &*call.arguments.keywords) {
                    ([argument], []) if !argument.is_starred_expr() => Some(argument),
                    _ => None,
                };
                let kept = match &*call.func {
                    Expr::Attribute(method) if !self.is_import(&method.value) => Some(&*method.value),
                    Expr::Name(name) if TYPE_CHANGING.contains(&name.id.as_str()) => None,
                    Expr::Attribute(_) | Expr::Name(_) => argument,
                    _ => None,
                };
                if let Some(kept) = kept {
                    self.replace(expression, format!("({})", &self.module.source[kept.range()]));
                }
            }
            _ => {}
        }
        visitor::walk_expr(self, expression);
    }

    fn visit_comprehension(&mut self, comprehension: &'a ast::Comprehension) {
        comprehension.ifs.iter().for_each(|condition| self.force(condition));
        if !comprehension.is_async {
            self.count_turns(&comprehension.iter);
        }
        visitor::walk_comprehension(self, comprehension);
    }

    // These cannot hold the expressions that choose a mutant, or have no influence on the result.
    fn visit_annotation(&mut self, _: &'a Expr) {}
    fn visit_decorator(&mut self, _: &'a Decorator) {}
    fn visit_type_params(&mut self, _: &'a TypeParams) {}
    fn visit_pattern(&mut self, _: &'a Pattern) {}
    fn visit_f_string(&mut self, _: &'a FString) {}
    fn visit_t_string(&mut self, _: &'a TString) {}
    fn visit_expr_context(&mut self, _: &'a ExprContext) {}
}

/// The constants in the value that a statement assigns.
fn assigned_constants(statement: &Stmt) -> Vec<&Expr> {
    struct Constants<'a>(Vec<&'a Expr>);
    impl<'a> Visitor<'a> for Constants<'a> {
        fn visit_expr(&mut self, expression: &'a Expr) {
            match expression {
                Expr::NumberLiteral(_) | Expr::StringLiteral(_) | Expr::BooleanLiteral(_) => self.0.push(expression),
                _ => visitor::walk_expr(self, expression),
            }
        }

        fn visit_f_string(&mut self, _: &'a FString) {}
        fn visit_t_string(&mut self, _: &'a TString) {}
    }
    let value = match statement {
        Stmt::Assign(assign) => Some(&assign.value),
        Stmt::AnnAssign(assign) => assign.value.as_ref(),
        _ => None,
    };
    let mut constants = Constants(Vec::new());
    value.into_iter().for_each(|value| constants.visit_expr(value));
    constants.0
}

/// Whether the expression only writes a message, which no example shows.
fn is_log_call(expression: &Expr) -> bool {
    let Expr::Call(call) = expression else { return false };
    match &*call.func {
        Expr::Name(name) => matches!(name.id.as_str(), "print" | "warn"),
        Expr::Attribute(attribute) => matches!(
            &*attribute.value,
            Expr::Name(name) if matches!(name.id.as_str(), "logging" | "logger" | "log" | "LOG" | "LOGGER" | "warnings")
        ),
        _ => false,
    }
}

/// Whether the operand is a constant for which only `==` and `!=` make sense, such as a text.
fn is_unordered(operand: &Expr) -> bool {
    operand.is_literal_expr() && !operand.is_number_literal_expr()
}

/// Whether the expression is a number that is never below zero, such as `len(x)` or `n % 2`.
fn is_count(expression: &Expr) -> bool {
    match expression {
        Expr::Call(call) => matches!(&*call.func, Expr::Name(name) if name.id.as_str() == "len"),
        Expr::BinOp(operation) => operation.op == Operator::Mod && operation.right.is_number_literal_expr(),
        _ => false,
    }
}

fn is_zero(expression: &Expr) -> bool {
    matches!(expression, Expr::NumberLiteral(literal) if literal.value == Number::Int(Int::ZERO))
}

/// The comparisons that replace another one. With the mutants in which the condition always or never holds, they are
/// enough: inputs that kill all of them kill every other replacement.
fn other_comparisons(operator: CmpOp, left: &Expr, right: &Expr) -> Vec<CmpOp> {
    let has_order = !is_unordered(left) && !is_unordered(right);
    match operator {
        // `len(x) <= 0` is the same as `len(x) == 0`.
        _ if is_count(left) && is_zero(right) => vec![operator.negate()],
        CmpOp::Lt => vec![CmpOp::LtE, CmpOp::NotEq],
        CmpOp::LtE => vec![CmpOp::Lt, CmpOp::Eq],
        CmpOp::Gt => vec![CmpOp::GtE, CmpOp::NotEq],
        CmpOp::GtE => vec![CmpOp::Gt, CmpOp::Eq],
        CmpOp::Eq if has_order => vec![CmpOp::LtE, CmpOp::GtE],
        CmpOp::NotEq if has_order => vec![CmpOp::Lt, CmpOp::Gt],
        _ => vec![operator.negate()],
    }
}

/// Another operator for the same types. `None` for the product of matrices.
fn other_operator(operator: Operator) -> Option<&'static str> {
    Some(match operator {
        Operator::Add => "-",
        Operator::Sub | Operator::Mult => "+",
        Operator::Div | Operator::FloorDiv | Operator::Pow => "*",
        Operator::Mod => "//",
        Operator::LShift => ">>",
        Operator::RShift => "<<",
        Operator::BitOr => "&",
        Operator::BitXor | Operator::BitAnd => "|",
        Operator::MatMult => return None,
    })
}
