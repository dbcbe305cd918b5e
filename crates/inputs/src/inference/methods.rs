//! Collects what calls of methods show about their objects and arguments.
//!
//! The number passed to `vote` is the weight of the vote.

use python::literals::Literal;
use ruff_python_ast::Expr;

use super::{
    evaluate::{Evaluator, SEQUENCE},
    graph::{Component, Trait, ValueId},
    kind::ValueKind,
};
use crate::{texts::FragmentPosition, topics::has_word};

/// The methods that identify the type of a value.
const METHODS: [(ValueKind, &str); 8] = [
    (
        ValueKind::Str,
        "capitalize casefold center encode endswith expandtabs find format isalnum isalpha isascii isdecimal isdigit \
         isidentifier islower isnumeric isprintable isspace istitle isupper join ljust lower lstrip partition \
         removeprefix removesuffix replace rfind rindex rjust rpartition rsplit rstrip split splitlines startswith \
         strip swapcase title translate upper zfill",
    ),
    (ValueKind::Bytes, "decode"),
    (ValueKind::List, "append extend insert pop remove reverse sort"),
    (ValueKind::Dict, "get items keys popitem setdefault update values"),
    (ValueKind::Set, "add difference discard intersection issubset issuperset symmetric_difference union"),
    (ValueKind::File, "read readline readlines seek tell"),
    (ValueKind::Int, "bit_length to_bytes"),
    (ValueKind::Float, "is_integer"),
];

impl Evaluator<'_> {
    /// Returns the result of the method `name`. `arguments` are the values of the positional arguments, and `sources`
    /// their expressions.
    pub fn result_of_method(
        &mut self,
        object: ValueId,
        name: &str,
        arguments: &[ValueId],
        sources: &[Expr],
    ) -> ValueId {
        if self.graph.has_trait(object, Trait::Pattern) {
            return self.result_of_pattern_method(object, name, arguments);
        }
        if name == "copy" {
            return object;
        }
        let is_of_numpy_or_pandas = self.add_member(object, name);
        if is_of_numpy_or_pandas {
            return self.result_of_frame_method(object, name, arguments);
        }

        let kind = METHODS.iter().find(|(_, names)| has_word(names, name)).map(|(kind, _)| *kind);
        self.graph.vote(object, kind.as_slice(), 3);

        let last_argument = arguments.last().copied().unwrap_or_else(|| self.graph.new_value());
        match kind {
            // Both lists and texts have these methods.
            _ if matches!(name, "count" | "index") => {
                self.graph.vote(object, SEQUENCE, 2);
                self.add_element(object, last_argument);
                self.graph.new_value_of(ValueKind::Int)
            }
            Some(ValueKind::File) => self.result_of_file_method(object, name),
            Some(ValueKind::Bytes) => self.graph.component(object, Component::Text),
            Some(ValueKind::Str) => self.result_of_text_method(object, name, arguments, last_argument),
            Some(ValueKind::List) if name == "pop" => self.graph.component(object, Component::Element),
            Some(ValueKind::List) if matches!(name, "append" | "insert" | "remove") => {
                self.add_element(object, last_argument)
            }
            Some(ValueKind::Set) => {
                // `add` and `discard` take one member. The other methods, such as `union`, take a collection.
                let member =
                    if matches!(name, "add" | "discard") { last_argument } else { self.element_of(last_argument) };
                self.add_element(object, member);
                object
            }
            Some(ValueKind::Dict) => self.result_of_dict_method(object, name, arguments, sources),
            Some(_) => self.graph.new_value(),
            None => {
                self.graph.vote(object, &[ValueKind::Object], 3);
                let method = self.graph.component(object, Component::Attribute(name.into()));
                self.call(method, arguments, &[])
            }
        }
    }

    /// Notes that `value` has the type of the collection's elements, and returns that element.
    fn add_element(&mut self, collection: ValueId, value: ValueId) -> ValueId {
        let element = self.graph.component(collection, Component::Element);
        self.graph.unify(element, value);
        element
    }

    /// Some methods of a data frame return a frame with the same columns. Most of them take names of columns.
    fn result_of_frame_method(&mut self, frame: ValueId, name: &str, arguments: &[ValueId]) -> ValueId {
        if !has_word("drop drop_duplicates dropna fillna groupby reset_index set_index sort_values", name) {
            return self.graph.new_value();
        }
        // The argument of `fillna` is the value to fill in, not the name of a column.
        if name != "fillna" {
            arguments.iter().for_each(|column_names| self.add_columns(frame, *column_names));
        }
        frame
    }

    fn result_of_file_method(&mut self, file: ValueId, name: &str) -> ValueId {
        self.graph.vote(file, &[ValueKind::File], 20);
        let content = self.graph.component(file, Component::Element);
        match name {
            "read" | "readline" => content,
            "readlines" => self.graph.new_list_of(content),
            _ => self.graph.new_value_of(ValueKind::Int),
        }
    }

    fn result_of_dict_method(&mut self, dict: ValueId, name: &str, arguments: &[ValueId], sources: &[Expr]) -> ValueId {
        match name {
            "get" | "setdefault" if !arguments.is_empty() => {
                self.item_at(dict, arguments[0], self.literal(&sources[0]))
            }
            "items" | "keys" | "values" => {
                let key = self.graph.component(dict, Component::Element);
                let value = self.graph.component(dict, Component::DictValue);
                match name {
                    "items" => self.new_list_of_tuples(&[key, value]),
                    "keys" => self.graph.new_list_of(key),
                    _ => self.graph.new_list_of(value),
                }
            }
            _ => self.graph.new_value(),
        }
    }

    fn result_of_text_method(
        &mut self,
        text: ValueId,
        name: &str,
        arguments: &[ValueId],
        last_argument: ValueId,
    ) -> ValueId {
        match name {
            "encode" => {
                self.graph.add_fragments(text, FragmentPosition::Inside, ["café"]);
                self.graph.new_value_of(ValueKind::Bytes)
            }
            "format" => self.graph.new_value_of(ValueKind::Str),
            "join" => {
                let element = self.element_of(last_argument);
                self.graph.vote(element, &[ValueKind::Str], 2);
                self.graph.vote(last_argument, &[ValueKind::List], 2);
                self.graph.new_value_of(ValueKind::Str)
            }
            _ => {
                self.note_expected_content(text, name, arguments);
                self.text_after_method(text, name)
            }
        }
    }

    /// Notes what a method looks for in the text, so that inputs can contain it.
    fn note_expected_content(&mut self, text: ValueId, name: &str, arguments: &[ValueId]) {
        let role = position_of_argument(name);
        // An argument `None`, as in `split(None)`, is the same as no argument.
        let argument = arguments.first().copied().filter(|first| self.graph.facts(*first).constants != [Literal::None]);

        match (role, argument) {
            (Some(role), Some(piece)) => self.graph.add_piece(text, role, piece),
            (Some(role @ FragmentPosition::Around), None) => self.graph.add_fragments(text, role, [" ", "  ", "\n"]),
            (Some(role @ FragmentPosition::Separator), None) => self.graph.add_fragments(text, role, [" ", "  ", "\t"]),
            (_, Some(width)) if matches!(name, "center" | "ljust" | "rjust" | "zfill") => self.require_small_int(width),
            _ => match name {
                "splitlines" => self.graph.add_fragments(text, FragmentPosition::Separator, ["\n", "\n\n", "\r\n"]),
                "expandtabs" => self.graph.add_fragments(text, FragmentPosition::Separator, ["\t"]),
                "isdigit" | "isdecimal" | "isnumeric" => self.graph.add_trait(text, Trait::Numeric),
                "isascii" => self.graph.add_fragments(text, FragmentPosition::Inside, ["café"]),
                _ => self.graph.add_trait(text, Trait::Inspected),
            },
        }

        if let ("replace", [_, replacement, ..]) = (name, arguments) {
            self.graph.vote(*replacement, &[ValueKind::Str], 2);
        }
    }

    /// Returns the result of a string method. For methods such as `strip` and `lower`, the result is treated as the
    /// original text. So if the function searches the result for a fragment, that fragment is also recorded for the
    /// original.
    fn text_after_method(&mut self, text: ValueId, name: &str) -> ValueId {
        match name {
            "partition" | "rpartition" | "rsplit" | "split" | "splitlines" => {
                let pieces = self.graph.component(text, Component::Pieces);
                self.graph.vote(pieces, &[ValueKind::List], 3);
                let piece = self.graph.component(pieces, Component::Element);
                self.graph.vote(piece, &[ValueKind::Str], 3);
                pieces
            }
            "capitalize" | "casefold" | "lower" | "lstrip" | "replace" | "rstrip" | "strip" | "title" | "upper"
            | "removeprefix" | "removesuffix" | "expandtabs" | "translate" => text,
            _ => self.graph.new_value(),
        }
    }
}

/// Returns where in a text this method looks for its first argument.
fn position_of_argument(method: &str) -> Option<FragmentPosition> {
    match method {
        "startswith" | "removeprefix" => Some(FragmentPosition::Prefix),
        "endswith" | "removesuffix" => Some(FragmentPosition::Suffix),
        "strip" | "lstrip" | "rstrip" => Some(FragmentPosition::Around),
        "split" | "rsplit" | "partition" | "rpartition" => Some(FragmentPosition::Separator),
        "find" | "rfind" | "rindex" | "replace" => Some(FragmentPosition::Inside),
        _ => None,
    }
}
