//! What the syntax tree of a program says about the inputs that are worth trying.

use presentation::constants;
use python::{AllowedImports, imports_of, literals::Literal, with_module};
use ruff_python_ast::{
    Expr, ExprCompare, Stmt,
    visitor::{self, Visitor},
};

use crate::{input::number, texts::text_in};

/// Longer texts of the program do not become parts of inputs.
const MAX_TEXT_BYTES: usize = 20;

#[derive(Default)]
pub struct ProgramFacts {
    /// Whether the program checks the form of texts, and so expects malformed ones.
    pub validates: bool,
    /// Whether it compares a length, and so expects other lengths.
    pub checks_lengths: bool,
    /// Whether it expects negative numbers.
    pub checks_signs: bool,
    /// Whether it expects letters in another case.
    pub changes_case: bool,
    pub imports_pandas: bool,
    /// The different numbers in its code.
    pub numbers: Vec<f64>,
    /// The short string constants of the program, except for patterns, format strings and messages. If the program
    /// quotes URLs, some characters that need escaping are added.
    pub texts: Vec<String>,
    /// The values infinity and NaN, each only if the program checks for that value.
    pub special_floats: Vec<Literal>,
}

impl ProgramFacts {
    pub fn of(program: &str) -> Self {
        let mut facts = Self::default();
        // A program with a syntax error has no facts.
        let _ = with_module(program, |module| {
            module.statements.iter().for_each(|statement| facts.visit_stmt(statement.node))
        });

        for constant in constants(program) {
            if let Some(number) = number(&constant.value)
                && !facts.numbers.contains(&number)
            {
                facts.numbers.push(number);
            }
            if let Some(text) = text_in(&constant.value)
                && may_be_part_of_input(&text)
                && !facts.texts.contains(&text)
            {
                facts.texts.push(text);
            }
        }
        facts
    }

    /// Whether the program may be meant for digits. Such a program usually has a number near 10 in its code.
    pub fn may_need_digits(&self) -> bool {
        self.numbers.iter().any(|number| (9.0..=11.0).contains(number))
    }

    /// Notes whether a comparison checks a length or a sign.
    fn note_comparison(&mut self, compare: &ExprCompare) {
        if compare.operands.iter().any(|operand| called_name(operand) == "len") {
            self.checks_lengths = true;
            return;
        }

        // A comparison such as `x < 0` or `x >= -1` checks a sign.
        let is_order = compare.ops.iter().any(|operator| matches!(operator.as_str(), "<" | "<=" | ">" | ">="));
        let mut numbers = compare.operands.iter().filter_map(|operand| number(&Literal::of(operand)?));
        self.checks_signs |= is_order && numbers.any(|number| number <= 0.0);
    }
}

/// Whether a text of the program is short, and is neither a format nor a long run of digits.
fn may_be_part_of_input(text: &str) -> bool {
    let is_format = text.len() > 1 && text.contains(['%', '{']);
    let has_many_digits = text.matches(char::is_numeric).count() > 4;
    (1..=MAX_TEXT_BYTES).contains(&text.len()) && !is_format && !has_many_digits
}

/// Returns the name of the function or method that the expression calls. It is empty for other expressions.
fn called_name(expression: &Expr) -> &str {
    match expression.as_call_expr().map(|call| &*call.func) {
        Some(Expr::Name(name)) => &name.id,
        Some(Expr::Attribute(attribute)) => &attribute.attr,
        _ => "",
    }
}

impl<'a> Visitor<'a> for ProgramFacts {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        self.validates |= statement.is_try_stmt();
        let mut imports = imports_of(statement, &AllowedImports::all()).into_iter();
        self.imports_pandas |= imports.any(|(_, import)| import.full_name().split('.').next() == Some("pandas"));
        visitor::walk_stmt(self, statement);
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        match called_name(expression) {
            "isdigit" | "isdecimal" | "isnumeric" | "isalpha" | "isalnum" | "match" | "fullmatch" => {
                self.validates = true
            }
            "upper" | "lower" | "casefold" => self.changes_case = true,
            "quote" | "quote_plus" | "urlencode" => self.texts.extend([" ", "&", "/"].map(String::from)),
            "abs" | "fabs" | "copysign" => self.checks_signs = true,
            "isnan" | "isna" | "isnull" | "dropna" | "fillna" => {
                self.special_floats.extend(Literal::parse_with_code("float('nan')"))
            }
            "isinf" | "isfinite" => self.special_floats.extend(Literal::parse_with_code("float('inf')")),
            _ => {}
        }
        if let Expr::Compare(compare) = expression {
            self.note_comparison(compare);
        }
        visitor::walk_expr(self, expression);
    }
}

#[cfg(test)]
mod tests {
    use super::ProgramFacts;

    #[test]
    fn every_order_with_zero_checks_the_sign() {
        let checks_signs = |test: &str| ProgramFacts::of(&format!("def f(x):\n    return {test}\n")).checks_signs;
        for operator in ["<", "<=", ">", ">="] {
            assert!(checks_signs(&format!("x {operator} 0")) && checks_signs(&format!("0 {operator} x")), "{operator}");
            assert!(
                !checks_signs(&format!("x {operator} 5")) && !checks_signs(&format!("0 {operator} len(x)")),
                "{operator}"
            );
        }
    }
}
