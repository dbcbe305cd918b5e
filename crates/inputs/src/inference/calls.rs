//! Collects what calls of methods and builtin functions show about their arguments.

use ruff_python_ast::{self as ast, Expr, name::UnqualifiedName};

use super::{
    evaluate::{Evaluator, NUMBER, SEQUENCE},
    graph::{Part, Trait, Value},
    kind::Kind,
    objects::CLASS,
};
use crate::texts::FragmentPosition;
use crate::topics::{Topic, has_word};
use python::literals::Literal;

/// The methods that identify the type of a value.
const METHODS: [(Kind, &str); 8] = [
    (
        Kind::Str,
        "capitalize casefold center encode endswith expandtabs find format isalnum isalpha isascii isdecimal isdigit \
         isidentifier islower isnumeric isprintable isspace istitle isupper join ljust lower lstrip partition \
         removeprefix removesuffix replace rfind rindex rjust rpartition rsplit rstrip split splitlines startswith \
         strip swapcase title translate upper zfill",
    ),
    (Kind::Bytes, "decode"),
    (Kind::List, "append extend insert pop remove reverse sort"),
    (Kind::Dict, "get items keys popitem setdefault update values"),
    (Kind::Set, "add difference discard intersection issubset issuperset symmetric_difference union"),
    (Kind::File, "read readline readlines seek tell"),
    (Kind::Int, "bit_length to_bytes"),
    (Kind::Float, "is_integer"),
];

impl<'a> Evaluator<'a> {
    pub fn result_of_call(&mut self, call: &'a ast::ExprCall) -> Value {
        let sources = &call.arguments.args;
        let arguments: Vec<Value> = sources.iter().map(|argument| self.value_of(argument)).collect();
        let mut keywords = Vec::new();
        for keyword in &call.arguments.keywords {
            let value = self.value_of(&keyword.value);
            keywords.extend(keyword.arg.as_ref().map(|name| (name.as_str(), value)));
        }
        let path = &UnqualifiedName::from_expr(&call.func).map(|it| it.to_string()).unwrap_or_default();
        let (root, rest) = path.split_at(path.find('.').unwrap_or(path.len()));
        let (collection, result) = match &*call.func {
            function if self.is_unbound(function) && self.imports.contains_key(root) => {
                sources.iter().take(1).for_each(|it| self.vote_operands_of_reduction(rest.trim_start_matches('.'), it));
                return self.result_of_module_call(&[&self.imports[root], rest].concat(), &arguments);
            }
            Expr::Attribute(ast::ExprAttribute { value: module, .. }) if self.is_unbound(module) => {
                return self.result_of_module_call(path, &arguments);
            }
            Expr::Attribute(attribute) => {
                let object = self.value_of(&attribute.value);
                if self.graph.may_be(object, Kind::Frame) {
                    let columns =
                        keywords.iter().filter(|(name, _)| has_word("by columns id_vars index on subset values", name));
                    columns.for_each(|(_, names)| self.add_columns(object, *names));
                }
                self.vote_operands_of_reduction(&attribute.attr, &attribute.value);
                (object, self.result_of_method(object, &attribute.attr, &arguments, sources))
            }
            function @ Expr::Name(name) if self.is_unbound(function) => {
                let first = arguments.first().copied().unwrap_or_else(|| self.graph.new_value());
                (first, self.result_of_builtin(&name.id, first, &arguments, sources))
            }
            function => {
                let function = self.value_of(function);
                return self.call(function, &arguments, &keywords);
            }
        };
        // The argument `key` of functions such as `sorted` and `max` gets each element.
        if let Some((_, function)) = keywords.iter().find(|(name, _)| *name == "key") {
            let element = self.element_of(collection);
            self.call(*function, &[element], &[]);
        }
        result
    }

    /// In `np.mean(a == b)` and `(a - b).sum()`, `a` and `b` are probably arrays.
    fn vote_operands_of_reduction(&mut self, function: &str, argument: &Expr) {
        let mut operands = Vec::from_iter(has_word("all any mean median norm std sum", function).then_some(argument));
        while let Some(operand) = operands.pop() {
            match operand {
                Expr::BinOp(operation) => operands.extend([&*operation.left, &*operation.right]),
                Expr::Compare(compare) => operands.extend(compare.comparators.iter().chain([&*compare.left])),
                Expr::Name(name) if let Some(value) = self.names.get(name.id.as_str()) => {
                    _ = self.graph.vote(*value, &[Kind::Array], 8)
                }
                _ => {}
            }
        }
    }

    /// Whether the expression is the name of a module, class or builtin function.
    fn is_unbound(&self, expr: &Expr) -> bool {
        match expr {
            Expr::Attribute(attribute) => self.is_unbound(&attribute.value),
            _ => matches!(expr, Expr::Name(name) if !self.names.contains_key(name.id.as_str())),
        }
    }

    fn result_of_builtin(&mut self, name: &str, first: Value, arguments: &[Value], sources: &'a [Expr]) -> Value {
        match (name, arguments) {
            ("isinstance", _) => {
                if let Some(class) = sources.get(1) {
                    self.add_declared_type(first, class, 3);
                    self.graph.facts(first).traits.insert(Trait::Polymorphic);
                }
                self.graph.new_value_of(Kind::Bool)
            }
            ("issubclass", _) => {
                self.graph.vote(first, &[CLASS], 10);
                self.graph.new_value_of(Kind::Bool)
            }
            ("getattr" | "hasattr", _) => {
                self.graph.vote(first, &[Kind::Object], 3);
                match sources.get(1).and_then(|name| self.literal(name)) {
                    Some(Literal::Str(name)) => self.graph.part(first, Part::Attribute(name)),
                    _ => self.graph.new_value(),
                }
            }
            ("len", _) => {
                self.graph.vote(first, SEQUENCE, 2);
                self.graph.new_value_of(Kind::Int)
            }
            ("range", _) => {
                arguments.iter().for_each(|bound| self.require_small_int(*bound));
                let number = self.graph.new_value_of(Kind::Int);
                self.graph.new_list_of(number)
            }
            ("int" | "float", _) => {
                self.graph.vote(first, &[Kind::Int, Kind::Str], 1);
                self.graph.facts(first).traits.insert(Trait::Numeric);
                if name == "float" {
                    self.graph.add_fragments(first, FragmentPosition::Whole, ["3.7", "0.25", "-1.5"]);
                }
                self.graph.new_value_of(if name == "int" { Kind::Int } else { Kind::Float })
            }
            ("str", _) => {
                let text = self.graph.part(first, Part::Text);
                self.graph.vote(text, &[Kind::Str], 3)
            }
            ("bin" | "chr" | "hex" | "oct", _) => {
                self.graph.vote(first, &[Kind::Int], 3);
                self.graph.new_value_of(Kind::Str)
            }
            ("divmod", _) => {
                arguments.iter().for_each(|it| _ = self.graph.vote(*it, &[Kind::Int], 2));
                self.graph.new_value()
            }
            ("ord", _) => {
                self.require_character(first);
                self.graph.new_value_of(Kind::Int)
            }
            ("abs" | "pow" | "round", _) => {
                self.graph.vote(first, NUMBER, 2);
                arguments.iter().skip(1).for_each(|argument| self.require_small_int(*argument));
                self.graph.new_value_of(Kind::Int)
            }
            ("max" | "min", [_, others @ ..]) if !others.is_empty() => {
                others.iter().for_each(|other| self.graph.unify(first, *other));
                first
            }
            ("max" | "min", _) => self.element_of(first),
            ("next", _) => {
                self.graph.vote(first, &[Kind::Iterator], 10);
                self.element_of(first)
            }
            ("sum", _) => {
                let element = self.element_of(first);
                self.graph.vote(element, NUMBER, 2)
            }
            ("all" | "any" | "frozenset" | "iter" | "list" | "reversed" | "set" | "sorted" | "tuple", [_, ..]) => {
                let element = self.element_of(first);
                self.items_of(first).into_iter().for_each(|item| self.graph.unify(element, item));
                self.graph.new_list_of(element)
            }
            ("enumerate", _) => {
                let (position, element) = (self.graph.new_value_of(Kind::Int), self.element_of(first));
                self.new_list_of_tuples(&[position, element])
            }
            ("zip", _) if let [Expr::Starred(starred)] = sources => {
                // The columns of a matrix.
                let rows = self.value_of(&starred.value);
                let row = self.element_of(rows);
                self.graph.vote(row, &[Kind::List], 3);
                let cell = self.element_of(row);
                let column = self.graph.new_list_of(cell);
                self.graph.new_list_of(column)
            }
            ("zip", _) => {
                arguments.iter().for_each(|it| _ = self.graph.facts(*it).traits.insert(Trait::Zipped));
                let elements: Vec<Value> = arguments.iter().map(|argument| self.element_of(*argument)).collect();
                self.new_list_of_tuples(&elements)
            }
            ("filter" | "map", [function, iterables @ ..]) if !iterables.is_empty() => {
                let elements: Vec<Value> = iterables.iter().map(|iterable| self.element_of(*iterable)).collect();
                let result = match sources.first() {
                    Some(function @ Expr::Name(name)) if self.is_unbound(function) => {
                        self.result_of_builtin(&name.id, elements[0], &elements, &[])
                    }
                    _ => self.call(*function, &elements, &[]),
                };
                self.graph.new_list_of(if name == "map" { result } else { elements[0] })
            }
            _ => self.graph.new_value(),
        }
    }

    pub fn require_character(&mut self, value: Value) {
        self.graph.vote(value, &[Kind::Str], 3);
        self.graph.facts(value).topic = Topic::named("char");
    }

    fn new_list_of_tuples(&mut self, items: &[Value]) -> Value {
        let tuple = self.graph.new_value_of(Kind::Tuple);
        self.graph.facts(tuple).parts.extend((0..).map(Part::Item).zip(items.iter().copied()));
        self.graph.new_list_of(tuple)
    }

    fn result_of_method(&mut self, object: Value, name: &str, arguments: &[Value], sources: &'a [Expr]) -> Value {
        if self.graph.facts(object).traits.contains(&Trait::Pattern) {
            return self.result_of_pattern_method(object, name, arguments);
        }
        if name == "copy" {
            return object;
        }
        if self.add_member(object, name) {
            if has_word("drop drop_duplicates dropna fillna groupby reset_index set_index sort_values", name) {
                // The result has the same columns.
                arguments.iter().filter(|_| name != "fillna").for_each(|names| self.add_columns(object, *names));
                return object;
            }
            return self.graph.new_value();
        }
        let kind = METHODS.iter().find(|(_, names)| has_word(names, name)).map(|(kind, _)| *kind);
        if let Some(kind) = kind {
            self.graph.vote(object, &[kind], 3);
        }
        let last = arguments.last().copied().unwrap_or_else(|| self.graph.new_value());
        match (kind, name) {
            (_, "count" | "index") => {
                self.graph.vote(object, SEQUENCE, 2);
                let element = self.graph.part(object, Part::Element);
                self.graph.unify(element, last);
                self.graph.new_value_of(Kind::Int)
            }
            (None, _) => {
                self.graph.vote(object, &[Kind::Object], 3);
                let method = self.graph.part(object, Part::Attribute(name.into()));
                self.call(method, arguments, &[])
            }
            (Some(Kind::File), _) => {
                self.graph.vote(object, &[Kind::File], 20);
                let content = self.graph.part(object, Part::Element);
                match name {
                    "read" | "readline" => content,
                    "readlines" => self.graph.new_list_of(content),
                    _ => self.graph.new_value_of(Kind::Int),
                }
            }
            (Some(Kind::Str), "encode") => {
                self.graph.add_fragments(object, FragmentPosition::Inside, ["café"]);
                self.graph.new_value_of(Kind::Bytes)
            }
            (Some(Kind::Bytes), _) => self.graph.part(object, Part::Text),
            (Some(Kind::Str), "format") => self.graph.new_value_of(Kind::Str),
            (Some(Kind::Str), "join") => {
                let element = self.element_of(last);
                self.graph.vote(element, &[Kind::Str], 2);
                self.graph.vote(last, &[Kind::List], 2);
                self.graph.new_value_of(Kind::Str)
            }
            (Some(Kind::Str), _) => self.result_of_text_method(object, name, arguments),
            (Some(Kind::List), "append" | "insert" | "pop" | "remove") => {
                let element = self.graph.part(object, Part::Element);
                if name != "pop" {
                    self.graph.unify(element, last);
                }
                element
            }
            (Some(Kind::Set), _) => {
                let member = if matches!(name, "add" | "discard") { last } else { self.element_of(last) };
                let element = self.graph.part(object, Part::Element);
                self.graph.unify(element, member);
                object
            }
            (Some(Kind::Dict), "get" | "setdefault") if !arguments.is_empty() => {
                self.item_at(object, arguments[0], self.literal(&sources[0]))
            }
            (Some(Kind::Dict), "items" | "keys" | "values") => {
                let key = self.graph.part(object, Part::Element);
                let value = self.graph.part(object, Part::DictValue);
                match name {
                    "items" => self.new_list_of_tuples(&[key, value]),
                    "keys" => self.graph.new_list_of(key),
                    _ => self.graph.new_list_of(value),
                }
            }
            _ => self.graph.new_value(),
        }
    }

    /// The arguments of these methods are texts that may occur in `text`, or tuples of them.
    fn result_of_text_method(&mut self, text: Value, name: &str, arguments: &[Value]) -> Value {
        let role = match name {
            "startswith" | "removeprefix" => Some(FragmentPosition::Prefix),
            "endswith" | "removesuffix" => Some(FragmentPosition::Suffix),
            "strip" | "lstrip" | "rstrip" => Some(FragmentPosition::Around),
            "split" | "rsplit" | "partition" | "rpartition" => Some(FragmentPosition::Separator),
            "find" | "rfind" | "rindex" | "replace" => Some(FragmentPosition::Inside),
            _ => None,
        };
        let piece = arguments.first().copied().filter(|piece| self.graph.facts(*piece).constants != [Literal::None]);
        match (role, piece, name) {
            (Some(role), Some(piece), _) => self.graph.add_piece(text, role, piece),
            (Some(FragmentPosition::Around), ..) => {
                self.graph.add_fragments(text, FragmentPosition::Around, [" ", "  ", "\n"])
            }
            (Some(FragmentPosition::Separator), ..) => {
                self.graph.add_fragments(text, FragmentPosition::Separator, [" ", "  ", "\t"])
            }
            (_, _, "splitlines") => self.graph.add_fragments(text, FragmentPosition::Separator, ["\n", "\n\n", "\r\n"]),
            (_, _, "expandtabs") => self.graph.add_fragments(text, FragmentPosition::Separator, ["\t"]),
            (_, _, "isdigit" | "isdecimal" | "isnumeric") => _ = self.graph.facts(text).traits.insert(Trait::Numeric),
            (_, _, "isascii") => self.graph.add_fragments(text, FragmentPosition::Inside, ["café"]),
            (_, Some(width), "center" | "ljust" | "rjust" | "zfill") => self.require_small_int(width),
            _ => _ = self.graph.facts(text).traits.insert(Trait::Inspected),
        }
        if let ("replace", [_, new, ..]) = (name, arguments) {
            self.graph.vote(*new, &[Kind::Str], 2);
        }
        match name {
            "partition" | "rpartition" | "rsplit" | "split" | "splitlines" => {
                let pieces = self.graph.part(text, Part::Pieces);
                self.graph.vote(pieces, &[Kind::List], 3);
                let piece = self.graph.part(pieces, Part::Element);
                self.graph.vote(piece, &[Kind::Str], 3);
                pieces
            }
            "capitalize" | "casefold" | "lower" | "lstrip" | "replace" | "rstrip" | "strip" | "title" | "upper"
            | "removeprefix" | "removesuffix" | "expandtabs" | "translate" => text,
            _ => self.graph.new_value(),
        }
    }
}
