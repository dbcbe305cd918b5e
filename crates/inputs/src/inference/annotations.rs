//! Turns annotations, and the classes in `isinstance`, into evidence about a value.
//!
//! The argument `weight` says how much a vote counts.

use python::{literals::Literal, with_module};
use ruff_python_ast::{Expr, ExprSubscript, Operator};

use super::{
    evaluate::Evaluator,
    graph::{Component, Trait, ValueId},
    kind::ValueKind,
    objects::kind_named,
};

impl Evaluator<'_> {
    /// Adds the evidence of an annotation, or of the second argument of `isinstance`.
    pub fn add_declared_type(&mut self, value: ValueId, declared: &Expr, weight: u32) {
        match declared {
            Expr::StringLiteral(quoted) => self.add_quoted_type(value, quoted.value.to_str(), weight),
            Expr::Name(name) => self.add_class(value, &name.id, weight),
            Expr::Attribute(attribute) => self.add_class(value, &attribute.attr, weight),
            Expr::NoneLiteral(_) => _ = self.graph.vote(value, &[ValueKind::None], weight),
            Expr::Tuple(classes) => classes.iter().for_each(|class| self.add_declared_type(value, class, weight)),
            Expr::BinOp(union) if union.op == Operator::BitOr => {
                self.add_declared_type(value, &union.left, weight);
                self.add_declared_type(value, &union.right, weight);
            }
            Expr::Subscript(generic) => self.add_generic_type(value, generic, weight),
            _ => {}
        }
    }

    /// Adds an annotation that is written as a string. One that does not parse is ignored.
    fn add_quoted_type(&mut self, value: ValueId, source: &str, weight: u32) {
        let _ = with_module(source, |module| {
            if let Some(annotation) = module.statements.first().and_then(|statement| statement.node.as_expr_stmt()) {
                self.add_declared_type(value, &annotation.value, weight);
            }
        });
    }

    /// Adds an annotation with arguments, such as `Optional[int]` or `dict[str, int]`.
    fn add_generic_type(&mut self, value: ValueId, generic: &ExprSubscript, weight: u32) {
        let arguments = match &*generic.slice {
            Expr::Tuple(tuple) => &*tuple.elts,
            only => std::slice::from_ref(only),
        };
        let name = match &*generic.value {
            Expr::Name(name) => name.id.as_str(),
            Expr::Attribute(attribute) => attribute.attr.as_str(),
            _ => return,
        };

        match name {
            "Optional" | "Union" => {
                if name == "Optional" {
                    self.graph.vote(value, &[ValueKind::None], weight);
                }
                arguments.iter().for_each(|argument| self.add_declared_type(value, argument, weight));
            }
            "Annotated" => {
                if let Some(annotated) = arguments.first() {
                    self.add_declared_type(value, annotated, weight);
                }
            }
            "Literal" => {
                let choices: Vec<Literal> = arguments.iter().filter_map(|argument| self.literal(argument)).collect();
                self.graph.set_choices(value, choices);
            }
            _ => self.add_collection_type(value, name, arguments, weight),
        }
    }

    /// Adds the class `name`, and its `arguments` as the types of the value's components.
    fn add_collection_type(&mut self, value: ValueId, name: &str, arguments: &[Expr], weight: u32) {
        self.add_class(value, name, weight);

        let is_fixed_tuple =
            name.eq_ignore_ascii_case("tuple") && !arguments.iter().any(Expr::is_ellipsis_literal_expr);
        for (position, argument) in (0..).zip(arguments) {
            let component = match position {
                _ if is_fixed_tuple => Component::Item(position),
                0 => Component::Element,
                _ => Component::DictValue,
            };
            let inner_value = self.graph.component(value, component);
            self.add_declared_type(inner_value, argument, weight);
        }
    }

    fn add_class(&mut self, value: ValueId, name: &str, weight: u32) {
        if self.add_defined_type(value, name, weight) {
            return;
        }

        let name = name.to_lowercase();
        if let Some(kind) = kind_of_class(&name) {
            self.graph.add_trait(value, Trait::Named(kind));
            self.graph.vote(value, &[kind], weight);
            return;
        }

        // A short name, such as `T` or `KT`, is taken for a type variable. `Any` needs no case of its own, because it
        // is just as short.
        let allows_any_value = name.len() <= 3 || matches!(name.as_str(), "object" | "hashable");
        if !allows_any_value {
            self.graph.add_trait(value, Trait::UnknownClass);
        }
    }
}

/// Returns the kind for a well-known class, whose name is given in lower case.
fn kind_of_class(name: &str) -> Option<ValueKind> {
    Some(match name {
        "int" | "integral" => ValueKind::Int,
        "float" | "number" | "real" => ValueKind::Float,
        "bool" => ValueKind::Bool,
        "str" | "anystr" | "text" => ValueKind::Str,
        "bytes" | "bytearray" => ValueKind::Bytes,
        "ndarray" | "arraylike" => ValueKind::Array,
        "dataframe" => ValueKind::Frame,
        "series" => ValueKind::Series,
        "binaryio" | "bytesio" | "io" | "stringio" | "textio" => ValueKind::File,
        "list" | "sequence" | "iterable" | "collection" | "mutablesequence" => ValueKind::List,
        "tuple" => ValueKind::Tuple,
        "set" | "frozenset" => ValueKind::Set,
        "dict" | "mapping" | "mutablemapping" => ValueKind::Dict,
        "callable" => ValueKind::Function,
        "iterator" => ValueKind::Iterator,
        _ => return kind_named(name),
    })
}
