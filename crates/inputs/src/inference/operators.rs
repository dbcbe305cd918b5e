//! Collects what arithmetic and comparisons show about their operands.

use python::literals::Literal;
use ruff_python_ast::{self as ast, CmpOp, Expr, Operator};

use super::{
    evaluate::{Evaluator, NUMBER, SEQUENCE},
    graph::{Component, ValueId},
    kind::ValueKind,
};
use crate::texts::{FragmentPosition, text_in};

impl<'a> Evaluator<'a> {
    /// Returns the result of a binary operation, such as `left + right`.
    pub fn result_of_operator(&mut self, left: &'a Expr, operator: Operator, right: &'a Expr) -> ValueId {
        let left_value = self.value_of(left);
        let right_value = self.value_of(right);

        match operator {
            // These operators work on many types, but both operands and the result have the same one.
            Operator::Add | Operator::BitAnd | Operator::BitOr | Operator::BitXor => {
                self.forget_appended_text(left, left_value);
                self.forget_appended_text(right, right_value);
                self.graph.unify(left_value, right_value);
                return left_value;
            }
            // `text % values` formats a text.
            Operator::Mod if self.graph.may_be(left_value, ValueKind::Str) => {
                return self.graph.new_value_of(ValueKind::Str);
            }
            // A text or a list is repeated.
            Operator::Mult if self.is_sequence(left_value) => {
                self.require_small_int(right_value);
                return left_value;
            }
            Operator::Mult if self.is_sequence(right_value) => {
                self.require_small_int(left_value);
                return right_value;
            }
            Operator::MatMult => {
                self.vote_matrix(left_value);
                self.vote_array(right_value);
            }
            Operator::Mod | Operator::RShift => _ = self.graph.vote(left_value, &[ValueKind::Int], 1),
            Operator::Pow | Operator::LShift => self.require_small_int(right_value),
            _ => {}
        }

        // All cases that have not returned above count as arithmetic on numbers.
        self.vote_as_number(right_value, left);
        self.vote_as_number(left_value, right);
        self.graph.new_value_of(ValueKind::Int)
    }

    /// Clears the constants of an operand that is a literal text, before the two operands are unified. A text that is
    /// only appended says nothing about the content of the other operand.
    fn forget_appended_text(&mut self, operand: &Expr, value: ValueId) {
        if operand.is_string_literal_expr() || operand.is_bytes_literal_expr() {
            self.graph.facts(value).constants.clear();
        }
    }

    fn is_sequence(&self, value: ValueId) -> bool {
        !self.graph.may_be(value, ValueKind::Int) && SEQUENCE.iter().any(|kind| self.graph.may_be(value, *kind))
    }

    /// Votes that an operand is a number. If the other operand is a float literal of at most 1, as in `1.0 - share`,
    /// this operand gets an extra vote for a float.
    fn vote_as_number(&mut self, value: ValueId, other_operand: &Expr) {
        if matches!(self.literal(other_operand), Some(Literal::Float(..=1.0))) {
            self.graph.vote(value, &[ValueKind::Float], 1);
        }
        self.graph.vote(value, NUMBER, 2);
    }

    /// Collects the evidence of each link in a comparison such as `a < b <= c`, and returns its result.
    pub fn result_of_comparison(&mut self, compare: &'a ast::ExprCompare) -> ValueId {
        let is_membership = |operator: &CmpOp| matches!(operator, CmpOp::In | CmpOp::NotIn);
        let mut first = compare.first_operand();
        let mut others = compare.comparators();

        // `0 < x` says the same as `x > 0`, so a literal moves to the right.
        if let ([operator], [second]) = (&compare.ops[..], others)
            && !is_membership(operator)
            && self.literal(first).is_some()
        {
            others = std::slice::from_ref(first);
            first = second;
        }

        let first_slice = first.as_subscript_expr().and_then(|subscript| subscript.slice.as_slice_expr());
        let mut left = self.value_of(first);
        for (operator, other) in compare.ops.iter().zip(others) {
            let right = self.value_of(other);
            let right_texts: Vec<String> = self.graph.constants_of(right).iter().filter_map(text_in).collect();

            if let Some(slice) = first_slice
                && !right_texts.is_empty()
            {
                // In `line[:2] == '--'`, the function looks for a text at the place of the slice.
                self.graph.add_piece(left, self.position_of_slice(slice), right);
            } else if is_membership(operator) {
                let literal_text = self.literal(first).as_ref().and_then(text_in);
                self.note_membership(left, literal_text.as_deref(), right, &right_texts);
            } else {
                self.graph.unify(left, right);
            }
            left = right;
        }
        self.graph.new_value_of(ValueKind::Bool)
    }

    fn position_of_slice(&self, slice: &ast::ExprSlice) -> FragmentPosition {
        match slice.lower.as_deref().and_then(|lower| self.literal(lower)) {
            Some(Literal::Int(start @ 1..=40)) => FragmentPosition::At(start as usize),
            _ if slice.upper.is_none() => FragmentPosition::Suffix,
            _ => FragmentPosition::Prefix,
        }
    }

    /// Collects the evidence of `member in container`. `member_text` is the member if it is a literal text, and
    /// `container_texts` are the texts among the constants of the container.
    fn note_membership(
        &mut self,
        member: ValueId,
        member_text: Option<&str>,
        container: ValueId,
        container_texts: &[String],
    ) {
        let may_be_text = self.graph.may_be(container, ValueKind::Str);

        // In `letter in "aeiou"`, the member is one of the characters.
        if let [characters] = container_texts
            && may_be_text
            && member_text.is_none()
        {
            self.graph.vote(member, &[ValueKind::Str], 3);
            let choices = characters.chars().take(24).map(|character| Literal::Str(character.into()));
            self.graph.facts(member).constants.extend(choices);
            return;
        }

        // In `"@" in address`, the function looks for the member inside a text.
        let is_punctuation = member_text.is_some_and(|text| !text.contains(char::is_alphanumeric));
        let may_be_collection =
            self.graph.may_be(container, ValueKind::List) || self.graph.may_be(container, ValueKind::Dict);
        if (may_be_text || is_punctuation) && !may_be_collection {
            self.graph.add_piece(container, FragmentPosition::Inside, member);
            return;
        }

        // In any other case, the member has the type of the container's elements.
        self.graph.vote(container, SEQUENCE, 1);
        let element = self.graph.component(container, Component::Element);
        self.graph.unify(element, member);
        for item in self.items_of(container) {
            self.graph.unify(item, member);
        }
    }
}
