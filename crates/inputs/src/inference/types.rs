//! Turns evidence into types, and annotations into evidence.

use ruff_python_ast::{Expr, Operator};

use super::{
    ANNOTATION_WEIGHT, Type,
    evaluate::Evaluator,
    graph::{FRAME_NAME_WEIGHT, Graph, Part, Trait, Value},
    kind::Kind,
    modules::is_column,
    objects::{CLASS, STANDARD_OBJECTS, kind_named},
};
use crate::texts::{Fragment, FragmentPosition, TextType, text_in};
use python::{literals::Literal, with_module};

/// Maximum nesting of a type. An object could otherwise contain itself forever.
const MAX_DEPTH: usize = 5;

/// The pieces of a text have elements, which have characters.
const MAX_TEXT_LEVELS: usize = 3;

/// Maximum number of kinds to consider for one parameter.
const MAX_KINDS: usize = 3;

/// Greatest number of items that a sequence needs because of constant indices.
const MAX_ITEMS: usize = 40;

/// Sequences up to this length can be records, whose items have different types.
const MAX_RECORD_ITEMS: usize = 8;

impl Graph {
    /// The type that a value most likely has. `depth` is its nesting within the parameter.
    pub fn type_of(&mut self, value: Value, depth: usize) -> Type {
        if depth > MAX_DEPTH {
            return Type::Int { known: Vec::new(), is_small: true, range: None };
        }
        let facts = self.facts(value);
        if facts.traits.contains(&Trait::Choice) && !facts.constants.is_empty() {
            return Type::OneOf(facts.constants.clone());
        }
        let mut kinds = self.likely_kinds(value);
        // Callers pass one type, unless the function expects several.
        if depth > 1 || !self.facts(value).traits.contains(&Trait::Polymorphic) {
            let (votes, first) = (&self.facts(value).votes, kinds[0]);
            let is_declared = |kind| votes.get(kind).is_some_and(|votes| *votes >= ANNOTATION_WEIGHT);
            kinds =
                kinds.iter().filter(|kind| [first, Kind::None].contains(kind) || is_declared(*kind)).copied().collect();
        }
        let mut types: Vec<Type> = kinds.into_iter().map(|kind| self.type_of_kind(value, kind, depth)).collect();
        if types.len() == 1 { types.remove(0) } else { Type::AnyOf(types) }
    }

    /// The plain types that a function with a type check names for a value.
    pub fn named_types_of(&mut self, value: Value) -> Vec<Type> {
        let traits = self.facts(value).traits.clone();
        let kinds = [Kind::Int, Kind::Float, Kind::Bool, Kind::Str, Kind::Bytes, Kind::List, Kind::Tuple, Kind::Dict];
        let is_named = |kind: &Kind| traits.contains(&Trait::Polymorphic) && traits.contains(&Trait::Named(*kind));
        kinds.into_iter().filter(is_named).map(|kind| self.type_of_kind(value, kind, 0)).collect()
    }

    /// Types to try if the function fails for the most likely one.
    pub fn other_types_of(&mut self, value: Value) -> Vec<Type> {
        if self.facts(value).votes.values().any(|votes| *votes >= ANNOTATION_WEIGHT) {
            return Vec::new();
        }
        let mut kinds = self.likely_kinds(value);
        kinds.truncate(MAX_KINDS);
        // Bytes would pass for any list of numbers.
        let is_list = kinds[0] == Kind::List;
        kinds.extend(
            [Kind::Str, Kind::Bytes, Kind::List, Kind::Int, Kind::Dict]
                .iter()
                .filter(|it| !kinds.contains(it))
                .collect::<Vec<_>>(),
        );
        kinds
            .into_iter()
            .skip(1)
            .filter(|kind| *kind != Kind::None && !(is_list && *kind == Kind::Bytes))
            .map(|kind| self.type_of_kind(value, kind, 0))
            .collect()
    }

    /// What is known about the content of a text, or of the texts in a collection.
    pub fn text_type(&mut self, value: Value) -> TextType {
        let facts = self.facts(value);
        let piece = facts.traits.iter().find_map(|it| if let Trait::Piece(role) = it { Some(*role) } else { None });
        let is_inspected = facts.traits.contains(&Trait::Inspected) || facts.parts.keys().any(|it| *it != Part::Text);
        let mut text = TextType { topic: facts.topic, piece, is_inspected, ..TextType::default() };
        let ends = [
            (Part::Item(0), FragmentPosition::Prefix),
            (Part::Item(-1), FragmentPosition::Suffix),
            (Part::Text, FragmentPosition::Whole),
        ];
        let mut roles: Vec<_> =
            ends.into_iter().filter_map(|(part, role)| Some((*facts.parts.get(&part)?, role))).collect();
        roles.push((value, FragmentPosition::Whole));
        for part in self.with_parts(value, MAX_TEXT_LEVELS) {
            let role =
                roles.iter().find(|(other, _)| self.is_same(*other, part)).map_or(FragmentPosition::Inside, |it| it.1);
            let facts = self.facts(part);
            text.is_numeric |= facts.traits.contains(&Trait::Numeric);
            let compared = facts.constants.iter().filter_map(text_in).map(|text| Fragment { text, role });
            for fragment in compared.chain(facts.fragments.iter().cloned()) {
                if !text.fragments.contains(&fragment) {
                    text.fragments.push(fragment);
                }
            }
        }
        text
    }

    /// The kinds that a value may have. The most likely one comes first.
    fn likely_kinds(&mut self, value: Value) -> Vec<Kind> {
        let mut votes = self.facts(value).votes.clone();
        // In statistics, `df` is a number: the degrees of freedom.
        let is_number = self.may_be(value, Kind::Int) && self.facts(value).parts.is_empty();
        votes.retain(|kind, count| match kind {
            Kind::Frame if is_number && *count == FRAME_NAME_WEIGHT => false,
            Kind::Array => self.numpy.is_some(),
            Kind::Frame | Kind::Series => self.pandas.is_some(),
            _ => true,
        });
        if votes.is_empty() && self.facts(value).traits.contains(&Trait::Condition) {
            votes.insert(Kind::Bool, 3);
        }
        // The elements of a text are texts.
        let elements = self.elements_of(value);
        let is_text = |kind: &Kind| matches!(kind, Kind::Str | Kind::Bytes | Kind::None);
        if elements.into_iter().any(|element| !self.facts(element).votes.keys().all(is_text)) {
            *votes.entry(Kind::List).or_default() += 2;
        }
        // Elements that are compared with single characters belong to a text.
        let is_character = |it: &Literal| matches!(it, Literal::Str(text) if text.chars().count() == 1);
        for element in self.elements_of(value) {
            let facts = self.facts(element);
            let has_characters = !facts.constants.is_empty() && facts.constants.iter().all(is_character);
            if (has_characters || facts.topic.is_some_and(|it| it.is_closed))
                && let Some(count) = votes.get_mut(&Kind::Str)
            {
                *count += 1;
            }
        }
        if self.facts(value).parts.contains_key(&Part::Text) && !self.text_type(value).fragments.is_empty() {
            *votes.entry(Kind::Str).or_default() += 1;
        }
        if self.facts(value).traits.contains(&Trait::Small) {
            votes.remove(&Kind::Float);
        }
        // Bytes have the methods of texts.
        let is_polymorphic = self.facts(value).traits.contains(&Trait::Polymorphic);
        if votes.contains_key(&Kind::Bytes) && !is_polymorphic {
            let text_votes = votes.remove(&Kind::Str).unwrap_or_default();
            *votes.entry(Kind::Bytes).or_default() += text_votes;
        }
        let kind_count = votes.keys().filter(|kind| **kind != Kind::None).count();
        if kind_count < 2 {
            *votes.entry(Kind::Int).or_default() += 1;
            *votes.entry(Kind::Str).or_default() += 1;
        }
        if let Some((usual, excluded)) = self.facts(value).usual_kind
            && votes.contains_key(&usual)
        {
            votes.retain(|kind, count| !excluded.contains(kind) || *count >= ANNOTATION_WEIGHT);
        }
        let most =
            votes.iter().filter(|(kind, _)| **kind != Kind::None).map(|(_, count)| *count).max().unwrap_or_default();
        votes.retain(|kind, count| {
            *kind == Kind::None || is_polymorphic && most < ANNOTATION_WEIGHT || *count * 10 > most
        });
        let mut kinds: Vec<Kind> = votes.keys().copied().collect();
        kinds.sort_by_key(|kind| (*kind == Kind::None, std::cmp::Reverse(votes[kind])));
        kinds
    }

    /// The elements by iteration and those at constant indices.
    fn elements_of(&mut self, value: Value) -> Vec<Value> {
        let parts = &self.facts(value).parts;
        let is_element = |part: &Part| matches!(part, Part::Element | Part::Item(_));
        parts.iter().filter(|(part, _)| is_element(part)).map(|(_, value)| *value).collect()
    }

    fn type_of_kind(&mut self, value: Value, kind: Kind, depth: usize) -> Type {
        let facts = self.facts(value);
        let is_small = facts.traits.contains(&Trait::Small);
        let (constants, range) = (facts.constants.clone(), facts.range);
        match kind {
            Kind::None => Type::None,
            Kind::Bool => Type::Bool,
            Kind::Int => {
                let int = |constant| if let Literal::Int(value) = constant { Some(value) } else { None };
                Type::Int { known: constants.into_iter().filter_map(int).collect(), is_small, range }
            }
            Kind::Float => Type::Float,
            Kind::Array => {
                let is_matrix = facts.traits.contains(&Trait::Matrix);
                Type::Array { numpy: self.numpy.clone().unwrap_or_default(), is_matrix }
            }
            Kind::Frame | Kind::Series => self.type_of_frame(value, kind, depth),
            Kind::Standard(row) => Type::Expressions(STANDARD_OBJECTS[row].expressions),
            Kind::File => {
                let content = self.part(value, Part::Element);
                let kind = if self.may_be(content, Kind::Bytes) { Kind::Bytes } else { Kind::Str };
                Type::File(Box::new(self.type_of_kind(content, kind, depth + 1)))
            }
            Kind::Str => Type::Str(self.text_type(value)),
            Kind::Bytes => Type::Bytes(self.text_type(value)),
            Kind::List | Kind::Tuple | Kind::Set => self.type_of_collection(value, kind, depth),
            Kind::Iterator => Type::Iterator(self.type_of_part(value, Part::Element, depth)),
            Kind::Function => Type::Function(self.type_of_part(value, Part::Returned, depth)),
            Kind::Dict => {
                let entries = self.named_parts(value, depth, |part| match part {
                    Part::Entry(name) => Some(name),
                    _ => None,
                });
                let others = (
                    *self.type_of_part(value, Part::Element, depth),
                    *self.type_of_part(value, Part::DictValue, depth),
                );
                Type::Dict { entries, others: Box::new(others) }
            }
            Kind::Object if let Some((class, fields)) = facts.class.clone() => Type::Instance(
                class,
                fields.into_iter().map(|(name, field)| (name, self.type_of(field, depth + 1))).collect(),
            ),
            Kind::Object => {
                let attributes = self.named_parts(value, depth, |part| match part {
                    Part::Attribute(name) if !name.starts_with("__") => Some(name),
                    _ => None,
                });
                // Only classes have just attributes such as `__name__`.
                if attributes.is_empty() { self.type_of_kind(value, CLASS, depth) } else { Type::Object(attributes) }
            }
        }
    }

    /// A data frame has the columns that the function names, and at least two.
    fn type_of_frame(&mut self, value: Value, kind: Kind, depth: usize) -> Type {
        let name = |(part, value): (&Part, &Value)| match part {
            Part::Entry(name) if !name.is_empty() => Some((name.clone(), *value)),
            Part::Attribute(name) if is_column(name) => Some((name.clone(), *value)),
            _ => None,
        };
        let mut columns = vec![(String::new(), value)];
        if kind == Kind::Frame {
            columns = self.facts(value).parts.iter().filter_map(name).collect();
            columns.retain(|(_, column)| !self.may_be(*column, Kind::Function));
            columns.extend(["a", "x1"].iter().skip(columns.len()).map(|name| (name.to_string(), self.new_value())));
            // `df.v` and `df['v']` are one column.
            let mut seen = std::collections::HashSet::new();
            columns.retain(|(name, _)| seen.insert(name.clone()));
        }
        let cell = |(name, column)| {
            if self.facts(column).traits.contains(&Trait::Choice) && !self.facts(column).constants.is_empty() {
                return (name, self.type_of(column, depth + 1));
            }
            let kind = [Kind::Str, Kind::Float].into_iter().find(|kind| self.may_be(column, *kind));
            (name, self.type_of_kind(column, kind.unwrap_or(Kind::Int), depth + 1))
        };
        let columns = columns.into_iter().map(cell).collect();
        Type::Frame { pandas: self.pandas.clone().unwrap_or_default(), columns }
    }

    fn type_of_part(&mut self, value: Value, part: Part, depth: usize) -> Box<Type> {
        let part = self.part(value, part);
        Box::new(self.type_of(part, depth + 1))
    }

    fn named_parts(
        &mut self,
        value: Value,
        depth: usize,
        name_of: fn(&Part) -> Option<&String>,
    ) -> Vec<(String, Type)> {
        let parts = self.facts(value).parts.iter();
        let parts: Vec<(String, Value)> =
            parts.filter_map(|(part, value)| Some((name_of(part)?.clone(), *value))).collect();
        parts.into_iter().map(|(name, value)| (name, self.type_of(value, depth + 1))).collect()
    }

    fn type_of_collection(&mut self, value: Value, kind: Kind, depth: usize) -> Type {
        let count = self.item_count(value);
        let is_iterated = self.facts(value).parts.contains_key(&Part::Element);
        // Who reads only the first item usually gets more than one.
        if !is_iterated && (2..=MAX_RECORD_ITEMS).contains(&count) {
            return Type::Tuple((0..).take(count).map(|at| *self.type_of_part(value, Part::Item(at), depth)).collect());
        }
        let common = self.part(value, Part::Element);
        self.elements_of(value).into_iter().for_each(|element| self.unify(common, element));
        let element = self.type_of_part(value, Part::Element, depth);
        match kind {
            Kind::Set => Type::Set(element),
            // Each level copies the next one, so deeply nested tuples must be short.
            Kind::Tuple => Type::Tuple(vec![*element; if depth < 2 { count.max(2) } else { count.clamp(2, 3) }]),
            _ => Type::List(element, count),
        }
    }

    /// The length that a sequence needs for the constant indices in the function.
    fn item_count(&mut self, value: Value) -> usize {
        let count = |part: &Part| match part {
            Part::Item(at) => usize::try_from(if *at < 0 { -at } else { at + 1 }).ok(),
            _ => None,
        };
        self.facts(value).parts.keys().filter_map(count).filter(|count| *count <= MAX_ITEMS).max().unwrap_or_default()
    }

    /// The literals that a value and its parts are compared or combined with.
    pub fn constants_of(&mut self, value: Value) -> Vec<Literal> {
        let mut constants = Vec::new();
        for value in self.with_parts(value, MAX_TEXT_LEVELS) {
            for constant in &self.facts(value).constants {
                if !constants.contains(constant) {
                    constants.push(constant.clone());
                }
            }
        }
        constants
    }

    /// A value and its parts, which are nested at most `levels` deep.
    fn with_parts(&mut self, value: Value, levels: usize) -> Vec<Value> {
        let mut values = vec![value];
        if levels > 0 {
            let parts: Vec<Value> = self.facts(value).parts.values().copied().collect();
            values.extend(parts.into_iter().flat_map(|part| self.with_parts(part, levels - 1)));
        }
        values
    }
}

impl Evaluator<'_> {
    /// Adds the evidence of an annotation, or of the second argument of `isinstance`.
    pub fn add_declared_type(&mut self, value: Value, declared: &Expr, weight: u32) {
        match declared {
            Expr::StringLiteral(quoted) => {
                let _ = with_module(quoted.value.to_str(), |module| {
                    let inner = module.statements.first().and_then(|it| it.node.as_expr_stmt());
                    inner.into_iter().for_each(|it| self.add_declared_type(value, &it.value, weight));
                });
            }
            Expr::Name(name) => self.add_class(value, &name.id, weight),
            Expr::Attribute(attribute) => self.add_class(value, &attribute.attr, weight),
            Expr::NoneLiteral(_) => _ = self.graph.vote(value, &[Kind::None], weight),
            Expr::Tuple(classes) => classes.iter().for_each(|class| self.add_declared_type(value, class, weight)),
            Expr::BinOp(union) if union.op == Operator::BitOr => {
                self.add_declared_type(value, &union.left, weight);
                self.add_declared_type(value, &union.right, weight);
            }
            Expr::Subscript(generic) => {
                let arguments = match &*generic.slice {
                    Expr::Tuple(tuple) => &*tuple.elts,
                    other => std::slice::from_ref(other),
                };
                let name = match &*generic.value {
                    Expr::Name(name) => name.id.as_str(),
                    Expr::Attribute(attribute) => attribute.attr.as_str(),
                    _ => return,
                };
                match name {
                    "Optional" | "Union" => {
                        if name == "Optional" {
                            self.graph.vote(value, &[Kind::None], weight);
                        }
                        arguments.iter().for_each(|argument| self.add_declared_type(value, argument, weight));
                    }
                    "Annotated" => arguments.iter().take(1).for_each(|it| self.add_declared_type(value, it, weight)),
                    "Literal" => {
                        let literals: Vec<Literal> = arguments.iter().filter_map(|value| self.literal(value)).collect();
                        let facts = self.graph.facts(value);
                        facts.constants = literals;
                        facts.traits.insert(Trait::Choice);
                    }
                    _ => {
                        self.add_class(value, name, weight);
                        let is_tuple =
                            name.eq_ignore_ascii_case("tuple") && !arguments.iter().any(Expr::is_ellipsis_literal_expr);
                        for (at, argument) in (0..).zip(arguments) {
                            let part = match at {
                                _ if is_tuple => Part::Item(at),
                                0 => Part::Element,
                                _ => Part::DictValue,
                            };
                            let part = self.graph.part(value, part);
                            self.add_declared_type(part, argument, weight);
                        }
                    }
                }
            }
            _ => {}
        }
    }

    fn add_class(&mut self, value: Value, name: &str, weight: u32) {
        if self.declare_own_type(value, name, weight) {
            return;
        }
        let kind = match name.to_lowercase().as_str() {
            "int" | "integral" => Kind::Int,
            "float" | "number" | "real" => Kind::Float,
            "bool" => Kind::Bool,
            "str" | "anystr" | "text" => Kind::Str,
            "bytes" | "bytearray" => Kind::Bytes,
            "ndarray" | "arraylike" => Kind::Array,
            "dataframe" => Kind::Frame,
            "series" => Kind::Series,
            "binaryio" | "bytesio" | "io" | "stringio" | "textio" => Kind::File,
            "list" | "sequence" | "iterable" | "collection" | "mutablesequence" => Kind::List,
            "tuple" => Kind::Tuple,
            "set" | "frozenset" => Kind::Set,
            "dict" | "mapping" | "mutablemapping" => Kind::Dict,
            "callable" => Kind::Function,
            "iterator" => Kind::Iterator,
            name if let Some(kind) = kind_named(name) => kind,
            name => {
                // Short names are type variables.
                if name.len() > 3 && !matches!(name, "object" | "hashable") {
                    self.graph.facts(value).traits.insert(Trait::UnknownClass);
                }
                return;
            }
        };
        self.graph.facts(value).traits.insert(Trait::Named(kind));
        self.graph.vote(value, &[kind], weight);
    }
}
