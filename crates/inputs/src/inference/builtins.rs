//! Collects what calls of builtin functions show about their arguments.
//!
//! The number passed to `vote` is the weight of the vote.

use python::literals::Literal;
use ruff_python_ast::Expr;

use super::{
    evaluate::{Evaluator, NUMBER, SEQUENCE},
    graph::{Component, Trait, ValueId},
    kind::ValueKind,
    objects::CLASS,
};
use crate::texts::FragmentPosition;

impl<'a> Evaluator<'a> {
    /// Returns the result of the builtin function `name`. `arguments` are the values of the positional arguments, and
    /// `sources` their expressions. `first` is the first argument, or a new value if there is none.
    pub fn result_of_builtin(
        &mut self,
        name: &str,
        first: ValueId,
        arguments: &[ValueId],
        sources: &'a [Expr],
    ) -> ValueId {
        self.result_of_reflection(name, first, sources)
            .or_else(|| self.result_of_conversion(name, first))
            .or_else(|| self.result_of_arithmetic(name, first, arguments))
            .or_else(|| self.result_of_iteration(name, first, arguments, sources))
            .unwrap_or_else(|| self.graph.new_value())
    }

    /// Handles the builtins that look at the class or the attributes of an object. Returns `None` for all others.
    fn result_of_reflection(&mut self, name: &str, object: ValueId, sources: &[Expr]) -> Option<ValueId> {
        Some(match name {
            "isinstance" => {
                if let Some(class) = sources.get(1) {
                    self.add_declared_type(object, class, 3);
                    self.graph.add_trait(object, Trait::Polymorphic);
                }
                self.graph.new_value_of(ValueKind::Bool)
            }
            "issubclass" => {
                self.graph.vote(object, &[CLASS], 10);
                self.graph.new_value_of(ValueKind::Bool)
            }
            "getattr" | "hasattr" => {
                self.graph.vote(object, &[ValueKind::Object], 3);
                match sources.get(1).and_then(|attribute| self.literal(attribute)) {
                    Some(Literal::Str(attribute)) => self.graph.component(object, Component::Attribute(attribute)),
                    _ => self.graph.new_value(),
                }
            }
            _ => return None,
        })
    }

    /// Handles the builtins that convert between numbers and texts. Returns `None` for all others.
    fn result_of_conversion(&mut self, name: &str, argument: ValueId) -> Option<ValueId> {
        Some(match name {
            "int" | "float" => {
                self.graph.vote(argument, &[ValueKind::Int, ValueKind::Str], 1);
                self.graph.add_trait(argument, Trait::Numeric);
                if name == "float" {
                    self.graph.add_fragments(argument, FragmentPosition::Whole, ["3.7", "0.25", "-1.5"]);
                }
                self.graph.new_value_of(if name == "int" { ValueKind::Int } else { ValueKind::Float })
            }
            "str" => {
                let text = self.graph.component(argument, Component::Text);
                self.graph.vote(text, &[ValueKind::Str], 3)
            }
            "bin" | "chr" | "hex" | "oct" => {
                self.graph.vote(argument, &[ValueKind::Int], 3);
                self.graph.new_value_of(ValueKind::Str)
            }
            "ord" => {
                self.require_character(argument);
                self.graph.new_value_of(ValueKind::Int)
            }
            _ => return None,
        })
    }

    /// Handles the builtins that compute with numbers or compare them. Returns `None` for all others.
    fn result_of_arithmetic(&mut self, name: &str, first: ValueId, arguments: &[ValueId]) -> Option<ValueId> {
        Some(match name {
            "divmod" => {
                for argument in arguments {
                    self.graph.vote(*argument, &[ValueKind::Int], 2);
                }
                self.graph.new_value()
            }
            "abs" | "pow" | "round" => {
                self.graph.vote(first, NUMBER, 2);
                // The later arguments are, for example, an exponent or a number of digits.
                arguments.iter().skip(1).for_each(|argument| self.require_small_int(*argument));
                self.graph.new_value_of(ValueKind::Int)
            }
            "max" | "min" if arguments.len() > 1 => {
                arguments[1..].iter().for_each(|other| self.graph.unify(first, *other));
                first
            }
            "max" | "min" => self.element_of(first),
            "sum" => {
                let element = self.element_of(first);
                self.graph.vote(element, NUMBER, 2)
            }
            _ => return None,
        })
    }

    /// Handles the builtins that create a collection, return its length or iterate over it. Returns `None` for all
    /// others.
    fn result_of_iteration(
        &mut self,
        name: &str,
        first: ValueId,
        arguments: &[ValueId],
        sources: &'a [Expr],
    ) -> Option<ValueId> {
        Some(match name {
            "len" => {
                self.graph.vote(first, SEQUENCE, 2);
                self.graph.new_value_of(ValueKind::Int)
            }
            "range" => {
                arguments.iter().for_each(|bound| self.require_small_int(*bound));
                let number = self.graph.new_value_of(ValueKind::Int);
                self.graph.new_list_of(number)
            }
            "next" => {
                self.graph.vote(first, &[ValueKind::Iterator], 10);
                self.element_of(first)
            }
            "all" | "any" | "frozenset" | "iter" | "list" | "reversed" | "set" | "sorted" | "tuple"
                if !arguments.is_empty() =>
            {
                let element = self.element_of(first);
                self.items_of(first).into_iter().for_each(|item| self.graph.unify(element, item));
                self.graph.new_list_of(element)
            }
            "enumerate" => {
                let position = self.graph.new_value_of(ValueKind::Int);
                let element = self.element_of(first);
                self.new_list_of_tuples(&[position, element])
            }
            "zip" => self.result_of_zip(arguments, sources),
            "filter" | "map" if arguments.len() > 1 => self.result_of_map_or_filter(name, arguments, sources),
            _ => return None,
        })
    }

    fn result_of_zip(&mut self, arguments: &[ValueId], sources: &'a [Expr]) -> ValueId {
        // `zip(*rows)` returns the columns of a matrix.
        if let [Expr::Starred(starred)] = sources {
            let rows = self.value_of(&starred.value);
            let row = self.element_of(rows);
            self.graph.vote(row, &[ValueKind::List], 3);
            let cell = self.element_of(row);
            let column = self.graph.new_list_of(cell);
            return self.graph.new_list_of(column);
        }

        arguments.iter().for_each(|argument| self.graph.add_trait(*argument, Trait::Zipped));
        let elements: Vec<ValueId> = arguments.iter().map(|argument| self.element_of(*argument)).collect();
        self.new_list_of_tuples(&elements)
    }

    /// The `arguments` are a function and at least one collection, with whose elements the function is called.
    fn result_of_map_or_filter(&mut self, name: &str, arguments: &[ValueId], sources: &'a [Expr]) -> ValueId {
        let elements: Vec<ValueId> = arguments[1..].iter().map(|collection| self.element_of(*collection)).collect();
        let returned = match sources.first() {
            // The function is a builtin, as in `map(int, words)`.
            Some(function @ Expr::Name(builtin)) if self.is_unbound(function) => {
                self.result_of_builtin(&builtin.id, elements[0], &elements, &[])
            }
            _ => self.call(arguments[0], &elements, &[]),
        };
        self.graph.new_list_of(if name == "map" { returned } else { elements[0] })
    }
}
