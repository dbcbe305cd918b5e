//! Follows the values through a program and collects what its statements and expressions show about them.

use std::collections::{BTreeMap, HashMap};

use ruff_python_ast::{
    self as ast, CmpOp, Expr, Operator, Stmt,
    visitor::{self, Visitor},
};

use super::{
    graph::{Graph, Part, Trait, Value},
    kind::Kind,
};
use crate::texts::{FragmentPosition, text_in};
use python::{AllowedImports, imports_of, literals::Literal};

pub(super) const NUMBER: &[Kind] = &[Kind::Int, Kind::Float];
pub(super) const SEQUENCE: &[Kind] = &[Kind::List, Kind::Str];

pub(super) struct Evaluator<'a> {
    pub graph: Graph,
    /// The value that each name has at the moment.
    pub names: BTreeMap<&'a str, Value>,
    /// The full name of each imported name.
    pub imports: HashMap<&'a str, String>,
    /// The program's classes and type aliases.
    pub own_types: HashMap<&'a str, &'a Stmt>,
    /// The function that contains the visited statement.
    function: Value,
}

impl<'a> Visitor<'a> for Evaluator<'a> {
    fn visit_expr(&mut self, expr: &'a Expr) {
        self.value_of(expr);
    }

    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::Assign(assign) => {
                let value = self.value_of(&assign.value);
                assign.targets.iter().for_each(|target| self.assign(target, value));
            }
            Stmt::AnnAssign(ast::StmtAnnAssign { target, value: Some(value), .. }) => {
                let value = self.value_of(value);
                self.assign(target, value);
            }
            Stmt::AugAssign(assign) => _ = self.result_of_operator(&assign.target, assign.op, &assign.value),
            Stmt::For(each) => {
                let iterated = self.value_of(&each.iter);
                let element = self.element_of(iterated);
                self.assign(&each.target, element);
                self.visit_body(&each.body);
                self.visit_body(&each.orelse);
            }
            Stmt::Return(ast::StmtReturn { value: Some(value), .. }) if !value.is_literal_expr() => {
                let (value, returned) = (self.value_of(value), self.graph.part(self.function, Part::Returned));
                self.graph.unify(returned, value);
            }
            Stmt::FunctionDef(def) => {
                let function = self.graph.new_value_of(Kind::Function);
                self.names.insert(&def.name, function);
                let outer_names = self.names.clone();
                let outer_function = std::mem::replace(&mut self.function, function);
                self.define_parameters(function, &def.parameters);
                self.visit_body(&def.body);
                (self.names, self.function) = (outer_names, outer_function);
            }
            Stmt::Import(_) | Stmt::ImportFrom(_) => {
                let imports = imports_of(statement, &AllowedImports::all());
                self.imports.extend(imports.into_iter().map(|(name, import)| (name, import.full_name())));
            }
            Stmt::If(choice) => {
                let condition = self.value_of(&choice.test);
                self.graph.facts(condition).traits.insert(Trait::Condition);
                let before = self.names.clone();
                self.visit_body(&choice.body);
                choice.elif_else_clauses.iter().for_each(|clause| self.visit_elif_else_clause(clause));
                // After `if size is None: size = 3`, the uses of `size` also tell something about the argument.
                for (name, value) in before {
                    if self.graph.may_be(value, Kind::None) {
                        self.graph.unify(value, self.names[name]);
                    }
                }
            }
            _ => visitor::walk_stmt(self, statement),
        }
    }

    fn visit_comprehension(&mut self, comprehension: &'a ast::Comprehension) {
        let iterated = self.value_of(&comprehension.iter);
        let element = self.element_of(iterated);
        self.assign(&comprehension.target, element);
        comprehension.ifs.iter().for_each(|condition| self.visit_expr(condition));
    }
}

impl<'a> Evaluator<'a> {
    pub fn new() -> Self {
        let mut graph = Graph::default();
        let function = graph.new_value();
        Self { graph, names: BTreeMap::new(), imports: HashMap::new(), own_types: HashMap::new(), function }
    }

    /// The value of a number, text or constant such as `None`. `None` for other expressions.
    pub fn literal(&self, expr: &Expr) -> Option<Literal> {
        let is_negative = matches!(expr, Expr::UnaryOp(unary) if unary.operand.is_number_literal_expr());
        (expr.is_literal_expr() || is_negative).then(|| Literal::of(expr))?
    }

    fn define_parameters(&mut self, function: Value, parameters: &'a ast::Parameters) {
        if let Some(rest) = &parameters.vararg {
            let value = self.graph.part(function, Part::Entry(rest.name.to_string()));
            self.names.insert(&rest.name, value);
        }
        for (position, parameter) in (0..).zip(parameters.iter_non_variadic_params()) {
            let value = self.graph.part(function, Part::Entry(parameter.name().to_string()));
            self.graph.facts(function).parts.insert(Part::Item(position), value);
            self.names.insert(parameter.name(), value);
            if let Some(default) = parameter.default() {
                let default = self.value_of(default);
                if self.graph.may_be(default, Kind::Bool) {
                    self.graph.vote(value, &[Kind::Bool], 20);
                }
                self.graph.unify(value, default);
            }
        }
    }

    /// Calls a function. Returns its result.
    pub fn call(&mut self, function: Value, arguments: &[Value], keywords: &[(&str, Value)]) -> Value {
        self.graph.vote(function, &[Kind::Function], 3);
        let by_position = (0..).zip(arguments).map(|(position, value)| (Part::Item(position), *value));
        let by_name = keywords.iter().map(|(name, value)| (Part::Entry((*name).to_string()), *value));
        for (part, argument) in by_position.chain(by_name) {
            let parameter = self.graph.part(function, part);
            self.graph.unify(parameter, argument);
            if self.graph.is_same(function, self.function) {
                self.graph.facts(parameter).traits.insert(Trait::Small);
            }
        }
        self.graph.part(function, Part::Returned)
    }

    fn assign(&mut self, target: &'a Expr, value: Value) {
        match target {
            Expr::Name(name) => _ = self.names.insert(&name.id, value),
            Expr::Tuple(ast::ExprTuple { elts, .. }) | Expr::List(ast::ExprList { elts, .. }) => {
                self.graph.vote(value, &[Kind::List], 1);
                for (position, target) in (0..).zip(elts) {
                    let item = self.graph.part(value, Part::Item(position));
                    self.assign(target, item);
                }
            }
            Expr::Subscript(subscript) => {
                let collection = self.value_of(&subscript.value);
                let item = self.item(collection, &subscript.slice);
                self.graph.unify(item, value);
                if !self.graph.may_be(collection, Kind::Dict) {
                    self.graph.vote(collection, &[Kind::List], 1);
                }
            }
            other => {
                let old = self.value_of(other);
                self.graph.unify(old, value);
            }
        }
    }

    /// The loop variable of `for … in iterated`.
    pub fn element_of(&mut self, iterated: Value) -> Value {
        self.graph.vote(iterated, SEQUENCE, 2);
        self.graph.facts(iterated).traits.insert(Trait::Inspected);
        self.graph.part(iterated, Part::Element)
    }

    pub fn require_small_int(&mut self, value: Value) {
        self.graph.vote(value, &[Kind::Int], 2);
        self.graph.facts(value).traits.insert(Trait::Small);
    }

    pub fn value_of(&mut self, expr: &'a Expr) -> Value {
        if let Some(literal) = self.literal(expr) {
            let value = self.graph.new_value_of(Kind::of(&literal));
            self.graph.facts(value).constants.push(literal);
            return value;
        }
        match expr {
            Expr::Name(name) if self.names.contains_key(name.id.as_str()) => self.names[name.id.as_str()],
            Expr::Call(call) => self.result_of_call(call),
            Expr::BinOp(binary) => self.result_of_operator(&binary.left, binary.op, &binary.right),
            // `name or ""`
            Expr::BoolOp(operation) => {
                let values: Vec<Value> = operation.values.iter().map(|value| self.value_of(value)).collect();
                values.iter().for_each(|value| _ = self.graph.facts(*value).traits.insert(Trait::Condition));
                if self.graph.may_be(values[0], Kind::None) { values[values.len() - 1] } else { values[0] }
            }
            Expr::If(choice) => {
                let [condition, first, second] =
                    [&choice.test, &choice.body, &choice.orelse].map(|it| self.value_of(it));
                self.graph.facts(condition).traits.insert(Trait::Condition);
                if choice.body.is_literal_expr() { second } else { first }
            }
            Expr::UnaryOp(ast::ExprUnaryOp { op: ast::UnaryOp::Not, operand, .. }) => {
                let condition = self.value_of(operand);
                self.graph.facts(condition).traits.insert(Trait::Condition);
                self.graph.new_value_of(Kind::Bool)
            }
            Expr::Named(named) => {
                let value = self.value_of(&named.value);
                self.assign(&named.target, value);
                value
            }
            Expr::Compare(compare) => self.result_of_comparison(compare),
            Expr::Subscript(subscript) => {
                let collection = self.value_of(&subscript.value);
                self.item(collection, &subscript.slice)
            }
            Expr::Attribute(attribute) => {
                let object = self.value_of(&attribute.value);
                if !self.add_member(object, &attribute.attr) {
                    self.graph.vote(object, &[Kind::Object], 2);
                }
                if &attribute.attr == "str" && self.graph.pandas.is_some() {
                    return self.graph.vote(object, &[Kind::Str], 1);
                }
                self.graph.part(object, Part::Attribute(attribute.attr.to_string()))
            }
            Expr::List(ast::ExprList { elts, .. }) => self.value_of_collection(Kind::List, elts),
            Expr::Set(ast::ExprSet { elts, .. }) => self.value_of_collection(Kind::Set, elts),
            Expr::Tuple(tuple) => {
                let value = self.graph.new_value_of(Kind::Tuple);
                for (position, element) in (0..).zip(&tuple.elts) {
                    let element = self.value_of(element);
                    self.graph.facts(value).parts.insert(Part::Item(position), element);
                }
                value
            }
            Expr::Dict(dict) => {
                let literal = self.value_of_collection(Kind::Dict, dict.iter_keys().flatten());
                let common = self.graph.part(literal, Part::DictValue);
                for value in dict.iter_values() {
                    let value = self.value_of(value);
                    self.graph.unify(common, value);
                }
                literal
            }
            Expr::ListComp(ast::ExprListComp { generators, elt, .. })
            | Expr::SetComp(ast::ExprSetComp { generators, elt, .. })
            | Expr::Generator(ast::ExprGenerator { generators, elt, .. }) => {
                let outer_names = self.names.clone();
                generators.iter().for_each(|generator| self.visit_comprehension(generator));
                let element = self.value_of(elt);
                self.names = outer_names;
                self.graph.new_list_of(element)
            }
            Expr::Lambda(lambda) => {
                let function = self.graph.new_value_of(Kind::Function);
                let outer_names = self.names.clone();
                lambda.parameters.iter().for_each(|parameters| self.define_parameters(function, parameters));
                let returned = self.value_of(&lambda.body);
                self.names = outer_names;
                self.graph.facts(function).parts.insert(Part::Returned, returned);
                function
            }
            _ => {
                visitor::walk_expr(self, expr);
                self.graph.new_value()
            }
        }
    }

    fn value_of_collection(&mut self, kind: Kind, elements: impl IntoIterator<Item = &'a Expr>) -> Value {
        let collection = self.graph.new_value_of(kind);
        let common = self.graph.part(collection, Part::Element);
        for element in elements {
            let element = self.value_of(element);
            self.graph.unify(common, element);
        }
        collection
    }

    fn result_of_operator(&mut self, left: &'a Expr, operator: Operator, right: &'a Expr) -> Value {
        let (a, b) = (self.value_of(left), self.value_of(right));
        let graph = &mut self.graph;
        match operator {
            Operator::Add | Operator::BitAnd | Operator::BitOr | Operator::BitXor => {
                // A text that is only appended says nothing about the content of the other operand.
                for (operand, value) in [(left, a), (right, b)] {
                    if operand.is_string_literal_expr() || operand.is_bytes_literal_expr() {
                        graph.facts(value).constants.clear();
                    }
                }
                graph.unify(a, b);
                return a;
            }
            Operator::Mod if graph.may_be(a, Kind::Str) => return graph.new_value_of(Kind::Str),
            Operator::Mult => {
                // A text or list is repeated.
                for (repeated, count) in [(a, b), (b, a)] {
                    if !graph.may_be(repeated, Kind::Int) && SEQUENCE.iter().any(|kind| graph.may_be(repeated, *kind)) {
                        self.require_small_int(count);
                        return repeated;
                    }
                }
            }
            Operator::MatMult => _ = [self.vote_array(a, true), self.vote_array(b, false)],
            Operator::Mod => _ = graph.vote(a, &[Kind::Int], 1),
            Operator::RShift => _ = graph.vote(a, &[Kind::Int], 1),
            Operator::Pow | Operator::LShift => self.require_small_int(b),
            _ => {}
        }
        // `1.0 - share`
        for (constant, other) in [(left, b), (right, a)] {
            if matches!(self.literal(constant), Some(Literal::Float(..=1.0))) {
                self.graph.vote(other, &[Kind::Float], 1);
            }
        }
        self.graph.vote(a, NUMBER, 2);
        self.graph.vote(b, NUMBER, 2);
        self.graph.new_value_of(Kind::Int)
    }

    fn result_of_comparison(&mut self, compare: &'a ast::ExprCompare) -> Value {
        let (mut left, mut rights) = (&*compare.left, &compare.comparators[..]);
        // `0 < x` says the same as `x > 0`.
        if let ([operator], [right]) = (&compare.ops[..], rights)
            && !matches!(operator, CmpOp::In | CmpOp::NotIn)
            && self.literal(left).is_some()
        {
            (left, rights) = (right, std::slice::from_ref(left));
        }
        let mut a = self.value_of(left);
        for (operator, right) in compare.ops.iter().zip(rights) {
            let b = self.value_of(right);
            let is_in = matches!(operator, CmpOp::In | CmpOp::NotIn);
            let texts: Vec<String> = self.graph.constants_of(b).iter().filter_map(text_in).collect();
            let slice = left.as_subscript_expr().and_then(|it| it.slice.as_slice_expr());
            let is_punctuation = |it: &String| !it.contains(char::is_alphanumeric);
            let left_text = self.literal(left).as_ref().and_then(text_in);
            if let Some(slice) = slice.filter(|_| !texts.is_empty()) {
                let role = match slice.lower.as_deref().and_then(|it| self.literal(it)) {
                    Some(Literal::Int(start @ 1..=40)) => FragmentPosition::At(start as usize),
                    _ if slice.upper.is_none() => FragmentPosition::Suffix,
                    _ => FragmentPosition::Prefix,
                };
                self.graph.add_piece(a, role, b);
            } else if is_in && left_text.is_none() && texts.len() == 1 && self.graph.may_be(b, Kind::Str) {
                // `c in "aeiou"`
                self.graph.vote(a, &[Kind::Str], 3);
                self.graph.facts(a).constants.extend(texts[0].chars().take(24).map(|it| Literal::Str(it.into())));
            } else if is_in
                && (self.graph.may_be(b, Kind::Str) || left_text.as_ref().is_some_and(is_punctuation))
                && !self.graph.may_be(b, Kind::List)
                && !self.graph.may_be(b, Kind::Dict)
            {
                self.graph.add_piece(b, FragmentPosition::Inside, a);
            } else if is_in {
                self.graph.vote(b, SEQUENCE, 1);
                let element = self.graph.part(b, Part::Element);
                self.graph.unify(element, a);
                for item in self.items_of(b) {
                    self.graph.unify(item, a);
                }
            } else {
                self.graph.unify(a, b);
            }
            a = b;
        }
        self.graph.new_value_of(Kind::Bool)
    }

    /// The elements at constant indices.
    pub fn items_of(&mut self, collection: Value) -> Vec<Value> {
        let parts = &self.graph.facts(collection).parts;
        parts.iter().filter(|(part, _)| matches!(part, Part::Item(_))).map(|(_, value)| *value).collect()
    }

    /// `collection[key]`
    fn item(&mut self, collection: Value, key: &'a Expr) -> Value {
        if let Expr::Slice(slice) = key {
            for bound in [&slice.lower, &slice.upper, &slice.step].into_iter().flatten() {
                let bound = self.value_of(bound);
                self.require_small_int(bound);
            }
            self.graph.facts(collection).traits.insert(Trait::Inspected);
            // A slice has the type of the whole value.
            return self.graph.vote(collection, SEQUENCE, 3);
        }
        if key.is_tuple_expr() {
            self.vote_array(collection, true);
        }
        let value = self.value_of(key);
        if self.graph.pandas.is_some()
            && self.graph.may_be(collection, Kind::Frame)
            && (key.is_list_expr() || key.is_compare_expr())
        {
            // Some columns or some rows.
            self.add_columns(collection, value);
            return collection;
        }
        self.item_at(collection, value, self.literal(key))
    }

    /// `collection[key]`, where `literal` is the key if it is constant.
    pub fn item_at(&mut self, collection: Value, key: Value, literal: Option<Literal>) -> Value {
        let graph = &mut self.graph;
        match literal {
            Some(Literal::Str(name)) => {
                graph.vote(collection, &[Kind::Dict], 3);
                return graph.part(collection, Part::Entry(name));
            }
            Some(Literal::Int(position)) => {
                graph.vote(collection, SEQUENCE, 2);
                return graph.part(collection, Part::Item(position));
            }
            _ => {}
        }
        let element = graph.part(collection, Part::Element);
        // If the key is also an element, as in `if key in collection`, then the collection is a dict.
        if graph.may_be(collection, Kind::Dict) || graph.may_be(key, Kind::Str) || graph.is_same(element, key) {
            graph.vote(collection, &[Kind::Dict], 4);
            graph.unify(element, key);
            return graph.part(collection, Part::DictValue);
        }
        graph.vote(collection, SEQUENCE, 2);
        self.require_small_int(key);
        element
    }
}
