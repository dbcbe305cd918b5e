//! Makes the mutants of strings, bytes and f-strings. A pattern is a regular expression.

use python::{
    literals::Literal,
    syntax::{assignment, first_name, last_name, text_of, variable},
};
use records::MutantKind as Kind;
use ruff_python_ast::{Expr, ExprCall, ExprFString, InterpolatedElement, InterpolatedStringElement, visitor::Visitor};
use ruff_text_size::Ranged;

use crate::{patterns::near_patterns, sites::SiteFinder};

/// A set of characters gets at most this many mutants.
const MAX_REMOVED_CHARACTERS: usize = 4;

/// Whether the expression is evidently a text or a list, on which arithmetic fails.
pub fn is_sequence(expression: &Expr) -> bool {
    match expression {
        Expr::StringLiteral(_)
        | Expr::BytesLiteral(_)
        | Expr::FString(_)
        | Expr::List(_)
        | Expr::ListComp(_)
        | Expr::Tuple(_) => true,
        Expr::BinOp(operation) => is_sequence(&operation.left) || is_sequence(&operation.right),
        Expr::Subscript(item) => item.slice.is_slice_expr(),
        Expr::Call(_) => matches!(
            last_name(expression),
            "chr" | "format" | "join" | "list" | "lower" | "replace" | "repr" | "str" | "strip" | "upper"
        ),
        _ => false,
    }
}

impl SiteFinder<'_, '_> {
    /// Returns the variable and the value of the first assignment whose value contains the expression.
    fn enclosing_assignment(&self, expression: &Expr) -> Option<(&str, &Expr)> {
        let mut assignments = self.nodes.statements.iter().copied().filter_map(assignment);
        assignments.find(|(_, value)| value.range().contains_range(expression.range()))
    }

    /// Whether the call uses this regular expression, directly or through a variable that holds it.
    pub fn uses_pattern(&self, call: &ExprCall, pattern: &Expr) -> bool {
        let first_argument = call.arguments.args.first();
        if first_argument.is_some_and(|argument| argument.range() == pattern.range()) {
            return true;
        }

        let Some((name, value)) = self.enclosing_assignment(pattern) else { return false };
        let holds_pattern = value.is_literal_expr() || last_name(value) == "compile";
        let uses_variable = first_name(&call.func) == name || first_argument.and_then(variable) == Some(name);
        holds_pattern && uses_variable
    }

    /// Returns the anchors that all uses of a pattern imply, as one text. `match` implies `^` and `\A`, for example.
    fn implied_anchors(&self, pattern: &Expr) -> &'static str {
        let calls = self.nodes.expressions.iter().filter_map(|expression| expression.as_call_expr());
        let uses = calls.filter(|call| self.uses_pattern(call, pattern));
        let anchors = uses.filter_map(|call| match last_name(&call.func) {
            "compile" => None,
            "match" => Some(r"^\A"),
            "fullmatch" => Some(r"^\A$\Z"),
            _ => Some(""),
        });
        // Each of these texts is a prefix of the longer ones, so the smallest has the anchors that all share.
        anchors.min().unwrap_or_default()
    }

    /// Adds the mutants of a string or of bytes. They depend on what the program uses the text for.
    pub fn change_text(&mut self, literal: &Expr) {
        let Some(text) = text_of(literal) else { return };

        if self.patterns.iter().any(|pattern| pattern.range() == literal.range()) {
            for other in near_patterns(&text, self.implied_anchors(literal)) {
                self.replace_text(Kind::Pattern, literal, other);
            }
            return;
        }
        if self.must_stay(literal, &text) {
            return;
        }

        if !text.is_empty() && self.is_character_set(literal) {
            let step = text.chars().count().div_ceil(MAX_REMOVED_CHARACTERS);
            for removed in text.chars().step_by(step) {
                self.replace_text(Kind::Pattern, literal, text.replace(removed, ""));
            }
        } else {
            let padded = format!("XX{text}XX");
            self.replace_text(Kind::Text(text), literal, padded);
        }
    }

    /// Whether the text gets no mutant: it is the name of an encoding, the program would fail with any other text, or
    /// it is part of a pattern.
    fn must_stay(&self, literal: &Expr, text: &str) -> bool {
        let is_encoding = matches!(&*text.to_lowercase().replace('-', ""), "utf8" | "ascii" | "latin1" | "iso88591");
        is_encoding || self.fixed_texts.contains(&literal.range()) || self.is_inside_pattern(literal)
    }

    fn is_inside_pattern(&self, expression: &Expr) -> bool {
        self.patterns.iter().any(|pattern| pattern.range().contains_range(expression.range()))
    }

    /// Whether the program uses the literal as a set of characters, directly or through a variable that holds it.
    fn is_character_set(&self, literal: &Expr) -> bool {
        let assignment = self.enclosing_assignment(literal).filter(|(_, value)| value.range() == literal.range());
        let holds_literal = |set: &Expr| assignment.is_some_and(|(name, _)| variable(set) == Some(name));
        self.character_sets.iter().any(|set| set.range() == literal.range() || holds_literal(set))
    }

    /// Adds a mutant in which the literal has another text. Bytes stay bytes.
    fn replace_text(&mut self, kind: Kind, literal: &Expr, text: String) {
        let replacement = if literal.is_bytes_literal_expr() {
            Literal::Bytes(text.chars().filter_map(|character| u8::try_from(character).ok()).collect())
        } else {
            Literal::Str(text)
        };
        self.replace(kind, literal, replacement.source());
    }

    /// Adds the mutants of an f-string. Each is a copy of the whole f-string, because Python before 3.12 allows little
    /// inside the braces.
    pub fn change_f_string(&mut self, whole: &Expr, text: &ExprFString) {
        let is_pattern = self.is_inside_pattern(whole);
        for element in text.value.elements() {
            match element {
                InterpolatedStringElement::Literal(literal) if !is_pattern => {
                    self.add(Kind::Pattern, whole, literal.range, "XX")
                }
                InterpolatedStringElement::Interpolation(field) if field.debug_text.is_none() => {
                    self.change_field(whole, field)
                }
                _ => {}
            }
        }
    }

    /// Adds the mutants of a field such as `{total:>4}` in the f-string `whole`.
    fn change_field(&mut self, whole: &Expr, field: &InterpolatedElement) {
        let source = self.module.source;

        // The visit adds ordinary sites. They are taken out again, and come back as sites of the whole f-string.
        let sites_before = self.sites.len();
        let dropped_before = self.dropped.len();
        self.visit_expr(&field.expression);
        self.dropped.truncate(dropped_before);

        for site in self.sites.split_off(sites_before) {
            let fits_in_braces = !site.replacement.contains(['\'', '"', '\\', '\n']);
            if fits_in_braces {
                // When there are too many mutants, those of the kind `Condition` are chosen first. A condition inside
                // an f-string should not have that priority, so it gets another kind.
                let kind = if site.kind == Kind::Condition { Kind::Operator } else { site.kind.clone() };
                self.add(kind, whole, site.whole, format!("({})", site.mutated(source)));
            }
        }

        if let Some(format) = &field.format_spec
            && !matches!(&source[format.range], "" | "d" | "s")
        {
            self.add(Kind::Pattern, whole, format.range, "");
        }
    }
}
