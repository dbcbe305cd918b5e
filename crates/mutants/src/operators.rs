//! Walks through a program, and makes the mutants of its statements, conditions, operators and numbers.
//!
//! All mutants are compiled into one program, in which a variable selects the active one. Some wraps in that program
//! count loop iterations and calls as steps, so that an endless mutant can be stopped.

use python::{
    Module,
    syntax::{Nodes, assignment, first_name, is_remark, last_name, variable},
};
use records::MutantKind as Kind;
use ruff_python_ast::{
    self as ast, CmpOp, Decorator, Expr, ExprContext, Int, Number, Operator, Pattern, Stmt, TString, TypeParams,
    UnaryOp,
    token::TokenKind,
    visitor::{self, Visitor},
};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange, TextSize};

use crate::{
    optional::may_be_none_or_empty,
    sites::{Site, SiteFinder, Wrap, WrapLevel},
    texts::is_sequence,
};

/// Finds all sites at which a mutant can differ from the program. Also returns the wraps that insert step counters and
/// line breaks.
pub fn find_sites(module: &Module) -> (Vec<Site>, Vec<Wrap>) {
    let mut finder = SiteFinder::new(module);
    module.statements.iter().for_each(|statement| finder.visit_stmt(statement.node));
    (finder.sites, finder.wraps)
}

impl SiteFinder<'_, '_> {
    /// Makes one mutant in which the condition always holds, and one in which it never does.
    fn force(&mut self, condition: &Expr) {
        if !condition.is_boolean_literal_expr() {
            self.replace(Kind::Condition, condition, "True");
            self.replace(Kind::Condition, condition, "False");
            self.confuse_none(condition);
        }
    }

    /// Adds a mutant that replaces the part `edit` of a statement. Statements outside of functions get none.
    fn change_statement(&mut self, statement: &Stmt, edit: TextRange, replacement: &str) {
        let is_in_function = self.assigned.is_some();
        if !is_in_function {
            return;
        }

        let kind = if edit == statement.range() { Kind::Statement } else { Kind::Operator };
        let site = Site::new(kind, statement.range(), edit, replacement.to_owned());
        self.sites.push(Site { is_statement: true, ..site });
    }

    /// Adds a mutant that deletes the statement, unless every input would fail then. A `return` of `None` is not
    /// deleted, but changed to return `True`: without the `return`, the function may still end with `None`, so that no
    /// input would kill the mutant.
    fn delete(&mut self, statement: &Stmt) {
        match statement {
            Stmt::Return(exit) => match exit.value.as_deref() {
                None => self.change_statement(statement, statement.range(), "return True"),
                Some(value @ Expr::NoneLiteral(_)) => self.replace(Kind::Statement, value, "True"),
                // Another mutant negates the value. To a caller that tests it, `None` would be the same as `False`.
                Some(Expr::BooleanLiteral(_)) => {}
                Some(_) => self.change_statement(statement, statement.range(), "pass"),
            },
            // Without the first assignment of a variable, each use of it would fail.
            Stmt::Assign(assign) if self.defines_new_variable(assign) => {}
            Stmt::Assign(_)
            | Stmt::Raise(_)
            | Stmt::AugAssign(_)
            | Stmt::Expr(_)
            | Stmt::Delete(_)
            | Stmt::Break(_)
            | Stmt::Continue(_) => {
                self.change_statement(statement, statement.range(), "pass");
            }
            _ => {}
        }
    }

    /// Whether the assignment sets a variable that has no value yet.
    fn defines_new_variable(&self, assign: &ast::StmtAssign) -> bool {
        let has_value = |name: &ast::ExprName| self.assigned.iter().flatten().any(|assigned| name.id == *assigned);
        let parts = assign.targets.iter().flat_map(|target| Nodes::of_expression(target).expressions);
        parts.filter_map(Expr::as_name_expr).any(|name| name.ctx.is_store() && !has_value(name))
    }

    /// Whether the expression is a text or a list, or a variable that is assigned one.
    pub(crate) fn holds_sequence(&self, expression: &Expr) -> bool {
        let mut assigned = self.nodes.statements.iter().copied().filter_map(assignment);
        is_sequence(expression)
            || assigned.any(|(name, value)| variable(expression) == Some(name) && is_sequence(value))
    }

    /// Adds the mutants of a binary operation. An operation on numbers gets another operator. An operation that joins
    /// or repeats sequences is replaced by one of its operands.
    fn change_operation(&mut self, whole: &Expr, operation: &ast::ExprBinOp) {
        let source = self.module.source;
        let left = &*operation.left;
        let right = &*operation.right;

        if self.holds_sequence(left) || self.holds_sequence(right) {
            for kept in [left, right] {
                let is_repeated = operation.op == Operator::Mult && self.holds_sequence(kept);
                if operation.op == Operator::Add || is_repeated {
                    self.replace(Kind::Operator, whole, format!("({})", &source[kept.range()]));
                }
            }
            return;
        }

        // In `re.I | re.M`, each flag has a mutant of its own.
        if let Some(other) = other_operator(operation.op)
            && first_name(right) != "re"
        {
            self.add(Kind::Operator, whole, self.operator_between(left, right), other);
        }
    }

    /// Adds the mutants of a slice: each part is left out, and a bound that is a variable grows by one.
    fn change_subscript(&mut self, whole: &Expr, item: &ast::ExprSubscript) {
        // A text that is used as a key gets no mutant, because the lookup of any other key would fail.
        self.fixed_texts.push(item.slice.range());
        let Expr::Slice(slice) = &*item.slice else { return };
        let source = self.module.source;

        for part in [&slice.lower, &slice.upper, &slice.step].into_iter().flatten() {
            // A number has mutants of its own.
            if !part.is_number_literal_expr() {
                self.add(Kind::Operator, whole, part.range(), "None");
            }
        }
        for bound in [&slice.lower, &slice.upper].into_iter().flatten() {
            if bound.is_name_expr() {
                self.add(Kind::Operator, whole, bound.range(), format!("{} + 1", &source[bound.range()]));
            }
        }
    }

    /// Adds mutants with other operators for each link of a comparison such as `a < b <= c`.
    fn change_comparison(&mut self, whole: &Expr, compare: &ast::ExprCompare) {
        for (left, operator, right) in compare.iter() {
            let edit = self.operator_between(left, right);
            for other in other_comparisons(*operator, left, right) {
                self.add(Kind::Comparison, whole, edit, other.as_str());
            }
        }
    }

    /// Makes a number larger by one. An integer also gets a mutant that is smaller by one.
    fn change_number(&mut self, literal: &Expr, number: &Number) {
        match number {
            Number::Int(value) => {
                if let Some(value) = value.as_i64() {
                    self.replace(Kind::Constant, literal, value.saturating_add(1).to_string());
                    self.replace(Kind::Constant, literal, value.saturating_sub(1).to_string());
                }
            }
            Number::Float(value) => self.replace(Kind::Constant, literal, format!("{:?}", value + 1.0)),
            Number::Complex { .. } => {}
        }
    }

    /// Drops a `not`, and a minus before anything but a number.
    fn drop_unary_operator(&mut self, whole: &Expr, operation: &ast::ExprUnaryOp) {
        let negates_variable = operation.op == UnaryOp::USub && !operation.operand.is_number_literal_expr();
        if operation.op == UnaryOp::Not || negates_variable {
            let operand = self.module.source[operation.operand.range()].to_owned();
            self.replace(Kind::Operator, whole, operand);
        }
    }

    /// Whether the attribute is a flag of regular expressions, such as `re.I`.
    fn is_pattern_flag(&self, attribute: &ast::ExprAttribute) -> bool {
        matches!(&*attribute.attr, "I" | "IGNORECASE" | "M" | "MULTILINE" | "S" | "DOTALL")
            && attribute.ctx.is_load()
            && self.is_import(&attribute.value)
    }

    /// Gives an assignment such as `a += b` another operator.
    fn change_augmented_assignment(&mut self, statement: &Stmt, assign: &ast::StmtAugAssign) {
        let edit = self.operator_between(&assign.target, &assign.value);
        if self.holds_sequence(&assign.target) || self.holds_sequence(&assign.value) {
            self.change_statement(statement, edit, "=");
        } else if let Some(other) = other_operator(assign.op) {
            self.change_statement(statement, edit, &format!("{other}="));
        }
    }

    /// Counts the turns of a `for` loop, and adds a mutant in which the loop ends after its first turn.
    fn change_for(&mut self, for_loop: &ast::StmtFor) {
        self.count_turns(&for_loop.iter);

        // `zip` with a list of one item stops after the first item of the iterable.
        let only_first = format!("dict(zip([0], ({}))).values()", &self.module.source[for_loop.iter.range()]);
        self.replace(Kind::Statement, &for_loop.iter, only_first);
    }

    fn visit_while(&mut self, while_loop: &ast::StmtWhile) {
        self.force(&while_loop.test);
        self.count_steps(while_loop.test.range(), "_steps_.__next__() and (", ")");

        let sites_before = self.sites.len();
        self.visit_expr(&while_loop.test);
        // Most loops count up to a limit one by one. For them, `!=` is the same as `<`, so that mutant is removed.
        let sites_in_test = self.sites.split_off(sites_before);
        self.sites.extend(sites_in_test.into_iter().filter(|site| site.replacement != "!="));

        self.visit_body(&while_loop.body);
        self.visit_body(&while_loop.orelse);
    }

    /// Visits a function with its own variables, and restores those of the enclosing scope afterwards.
    fn visit_function(&mut self, function: &ast::StmtFunctionDef) {
        self.visit_parameters(&function.parameters);

        let parameters = function.parameters.iter().map(|parameter| parameter.name().to_string()).collect();
        let optional =
            function.parameters.iter_non_variadic_params().filter(|parameter| may_be_none_or_empty(parameter));
        let optional_names = optional.map(|parameter| parameter.name().to_string()).collect();
        let outer_assigned = self.assigned.replace(parameters);
        let outer_optional = std::mem::replace(&mut self.optional, optional_names);

        self.visit_body(&function.body);

        self.assigned = outer_assigned;
        self.optional = outer_optional;
    }

    /// Returns the range of the operator between two expressions. Parentheses around the expressions are not part of it.
    fn operator_between(&self, left: &Expr, right: &Expr) -> TextRange {
        let tokens = self.module.tokens.in_range(TextRange::new(left.end(), right.start())).iter();
        let is_operator = |kind: TokenKind| !kind.is_trivia() && !matches!(kind, TokenKind::Lpar | TokenKind::Rpar);
        let ranges = tokens.filter(|token| is_operator(token.kind())).map(Ranged::range);
        ranges.reduce(|first, last| first.cover(last)).expect("an operator is between its operands")
    }

    /// Puts each statement of a block on a line of its own, because only there can an `if` choose its mutant.
    fn break_lines(&mut self, body: &[Stmt]) {
        let Some(first) = body.first() else { return };
        let line_start = self.logical_line_start(first);
        let source = self.module.source;
        let mut indent = source[TextRange::new(source.line_start(line_start), line_start)].to_owned();
        // A block that shares the line of its header, as in `if a: return`, needs a deeper indentation than the header.
        if line_start != first.start() {
            indent.push(' ');
        }

        for statement in body {
            if self.logical_line_start(statement) != statement.start() {
                let before = format!("\n{indent}");
                self.wraps.push(Wrap { range: statement.range(), level: WrapLevel::Line, before, after: "" });
            }
        }
    }

    /// Returns where the code of the logical line with this statement starts.
    fn logical_line_start(&self, statement: &Stmt) -> TextSize {
        let ends_line = |kind| matches!(kind, TokenKind::Newline | TokenKind::Indent | TokenKind::Dedent);
        let tokens_backwards = self.module.tokens.before(statement.start()).iter().rev();
        let same_line = tokens_backwards.take_while(|token| !ends_line(token.kind()));
        same_line.filter(|token| !token.kind().is_trivia()).last().map_or(statement.start(), Ranged::start)
    }

    /// Wraps an expression in code that takes steps from `_steps_`, so that an endless mutant ends.
    fn count_steps(&mut self, range: TextRange, before: &str, after: &'static str) {
        self.wraps.push(Wrap { range, level: WrapLevel::Expression, before: before.to_owned(), after });
    }

    /// Makes each turn of a loop over `iterable` take a step.
    fn count_turns(&mut self, iterable: &Expr) {
        self.count_steps(iterable.range(), "_compress_((", "), _steps_)");
    }
}

impl<'a> Visitor<'a> for SiteFinder<'_, '_> {
    fn visit_body(&mut self, body: &'a [Stmt]) {
        self.drop_repeats();
        self.break_lines(body);
        let sites_before = self.sites.len();
        let assigned_before = self.assigned.clone();

        for (index, statement) in body.iter().enumerate() {
            // An assignment directly before `raise` usually builds the message.
            let builds_message = statement.is_assign_stmt() && body.get(index + 1).is_some_and(Stmt::is_raise_stmt);
            if !builds_message {
                self.visit_stmt(statement);
            }
        }
        self.drop_repeats();

        // The coverage of a call is measured by the sites that it reaches. So each block needs a site, unless it only
        // writes messages.
        if self.sites.len() == sites_before
            && let Some(first) = body.iter().find(|statement| statement.is_pass_stmt() || statement.is_assign_stmt())
        {
            self.change_statement(first, first.range(), if first.is_pass_stmt() { "raise" } else { "pass" });
        }
        self.assigned = assigned_before;
    }

    fn visit_stmt(&mut self, statement: &'a Stmt) {
        let is_metadata = assignment(statement).is_some_and(|(name, _)| name.starts_with("__") && name.ends_with("__"));
        if is_remark(statement) || is_metadata || statement.is_type_alias_stmt() {
            return;
        }

        self.delete(statement);
        match statement {
            // The wording of a message is not worth an example, so the messages of `raise` and `assert` are not visited.
            Stmt::Raise(_) => {}
            Stmt::Assert(assert) => {
                self.force(&assert.test);
                self.visit_expr(&assert.test);
            }
            Stmt::AugAssign(assign) => {
                self.weigh_operation(&assign.target, assign.op, &assign.value);
                self.change_augmented_assignment(statement, assign);
                visitor::walk_stmt(self, statement);
            }
            Stmt::If(choice) => {
                self.force(&choice.test);
                for test in choice.elif_else_clauses.iter().filter_map(|clause| clause.test.as_ref()) {
                    self.force(test);
                }
                visitor::walk_stmt(self, statement);
            }
            Stmt::While(while_loop) => self.visit_while(while_loop),
            Stmt::FunctionDef(function) => self.visit_function(function),
            Stmt::For(for_loop) if !for_loop.is_async => {
                self.change_for(for_loop);
                visitor::walk_stmt(self, statement);
            }
            _ => visitor::walk_stmt(self, statement),
        }
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        match expression {
            Expr::Compare(compare) => self.change_comparison(expression, compare),
            Expr::BinOp(operation) => {
                self.weigh_operation(&operation.left, operation.op, &operation.right);
                self.change_operation(expression, operation);
            }
            Expr::Subscript(item) if item.ctx.is_load() => self.change_subscript(expression, item),
            Expr::Name(name) if name.ctx.is_store() => {
                if let Some(assigned) = &mut self.assigned {
                    assigned.push(name.id.to_string());
                }
            }
            Expr::Attribute(attribute) if self.is_pattern_flag(attribute) => {
                self.replace(Kind::Constant, expression, "0")
            }
            Expr::BoolOp(operation) => {
                // With the neutral value for one operand, the result depends on the others alone.
                let neutral = if operation.op == ast::BoolOp::And { "True" } else { "False" };
                operation.values.iter().for_each(|operand| self.replace(Kind::Operator, operand, neutral));
            }
            Expr::UnaryOp(operation) => self.drop_unary_operator(expression, operation),
            Expr::If(choice) => self.force(&choice.test),
            Expr::BooleanLiteral(literal) => {
                self.replace(Kind::Constant, expression, if literal.value { "False" } else { "True" })
            }
            Expr::NumberLiteral(literal) => self.change_number(expression, &literal.value),
            Expr::StringLiteral(_) | Expr::BytesLiteral(_) => self.change_text(expression),
            // `change_f_string` visits the inner expressions itself.
            Expr::FString(text) => return self.change_f_string(expression, text),
            Expr::Call(call) => {
                if self.function_names.contains(&last_name(&call.func)) {
                    self.count_steps(call.range(), "(_steps_.__next__() and ", ")");
                }
                self.weigh_call(expression, call);
                self.change_call(expression, call);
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

    // The following nodes get no mutants. They cannot hold an expression that chooses one, or do not affect the result.
    fn visit_annotation(&mut self, _: &'a Expr) {}
    fn visit_decorator(&mut self, _: &'a Decorator) {}
    fn visit_type_params(&mut self, _: &'a TypeParams) {}
    fn visit_pattern(&mut self, _: &'a Pattern) {}
    fn visit_t_string(&mut self, _: &'a TString) {}
    fn visit_expr_context(&mut self, _: &'a ExprContext) {}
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
    let compares_count_with_zero = (is_count(left) && is_zero(right)) || (is_zero(left) && is_count(right));
    match operator {
        // A count is never negative, so the usual replacements may change nothing: `len(x) <= 0` is `len(x) == 0`.
        _ if compares_count_with_zero => vec![operator.negate()],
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
        Operator::Pow => "*",
        Operator::FloorDiv => "/",
        Operator::Div | Operator::Mod => "//",
        Operator::LShift => ">>",
        // With `<<`, numbers would grow without limit.
        Operator::RShift => "//",
        Operator::BitOr => "&",
        Operator::BitXor | Operator::BitAnd => "|",
        Operator::MatMult => return None,
    })
}
