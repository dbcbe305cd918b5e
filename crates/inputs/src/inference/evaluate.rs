//! Follows the values through a program and collects what its statements and expressions show about them.
//!
//! The program is not run. A value is a node in the graph that stands for whatever an expression may evaluate to. The
//! number passed to `vote` is the weight of the vote.

use std::collections::{BTreeMap, HashMap};

use ruff_python_ast::{
    self as ast, Expr, Stmt,
    visitor::{self, Visitor},
};

use super::{
    graph::{Component, Graph, Trait, ValueId},
    kind::ValueKind,
};
use crate::topics::Topic;
use python::{AllowedImports, imports_of, literals::Literal};

pub(super) const NUMBER: &[ValueKind] = &[ValueKind::Int, ValueKind::Float];
pub(super) const SEQUENCE: &[ValueKind] = &[ValueKind::List, ValueKind::Str];

/// Walks through a program once, in the order of its source, and records the evidence in its [`Graph`].
pub(super) struct Evaluator<'a> {
    pub graph: Graph,
    /// The value that each name has at the moment.
    pub names: BTreeMap<&'a str, ValueId>,
    /// The full name of each imported name.
    pub imports: HashMap<&'a str, String>,
    /// The program's classes and type aliases.
    pub defined_types: HashMap<&'a str, &'a Stmt>,
    /// The function that contains the visited statement.
    function: ValueId,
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
            Stmt::For(for_loop) => {
                self.assign_loop_variable(&for_loop.target, &for_loop.iter);
                self.visit_body(&for_loop.body);
                self.visit_body(&for_loop.orelse);
            }
            // A returned literal, as in `return None`, is not merged with the other results.
            Stmt::Return(ast::StmtReturn { value: Some(value), .. }) if !value.is_literal_expr() => {
                let value = self.value_of(value);
                let returned = self.graph.component(self.function, Component::Returned);
                self.graph.unify(returned, value);
            }
            Stmt::FunctionDef(definition) => self.visit_function(definition),
            Stmt::Import(_) | Stmt::ImportFrom(_) => {
                let imports = imports_of(statement, &AllowedImports::all());
                self.imports.extend(imports.into_iter().map(|(name, import)| (name, import.full_name())));
            }
            Stmt::If(choice) => self.visit_if(choice),
            _ => visitor::walk_stmt(self, statement),
        }
    }

    fn visit_comprehension(&mut self, comprehension: &'a ast::Comprehension) {
        self.assign_loop_variable(&comprehension.target, &comprehension.iter);
        comprehension.ifs.iter().for_each(|condition| self.visit_expr(condition));
    }
}

impl<'a> Evaluator<'a> {
    pub fn new() -> Self {
        let mut graph = Graph::default();
        let function = graph.new_value();
        Self { graph, names: BTreeMap::new(), imports: HashMap::new(), defined_types: HashMap::new(), function }
    }

    /// The value of a number, text or constant such as `None`. `None` for other expressions.
    pub fn literal(&self, expr: &Expr) -> Option<Literal> {
        let is_signed_number = matches!(expr, Expr::UnaryOp(unary) if unary.operand.is_number_literal_expr());
        if expr.is_literal_expr() || is_signed_number { Literal::of(expr) } else { None }
    }

    /// Whether the expression starts with a name that is no variable. It then names a module, class or builtin function.
    pub fn is_unbound(&self, expr: &Expr) -> bool {
        match expr {
            Expr::Attribute(attribute) => self.is_unbound(&attribute.value),
            Expr::Name(name) => !self.names.contains_key(name.id.as_str()),
            _ => false,
        }
    }

    fn visit_function(&mut self, definition: &'a ast::StmtFunctionDef) {
        let function = self.graph.new_value_of(ValueKind::Function);
        self.names.insert(&definition.name, function);
        let outer_names = self.names.clone();
        let outer_function = std::mem::replace(&mut self.function, function);

        self.define_parameters(function, &definition.parameters);
        self.visit_body(&definition.body);

        self.names = outer_names;
        self.function = outer_function;
    }

    fn visit_if(&mut self, choice: &'a ast::StmtIf) {
        let condition = self.value_of(&choice.test);
        self.graph.add_trait(condition, Trait::Condition);

        let names_before = self.names.clone();
        self.visit_body(&choice.body);
        choice.elif_else_clauses.iter().for_each(|clause| self.visit_elif_else_clause(clause));

        // After `if size is None: size = 3`, the uses of `size` also tell something about the argument.
        for (name, value_before) in names_before {
            if self.graph.may_be(value_before, ValueKind::None) {
                self.graph.unify(value_before, self.names[name]);
            }
        }
    }

    fn assign_loop_variable(&mut self, target: &'a Expr, iterable: &'a Expr) {
        let iterated = self.value_of(iterable);
        let element = self.element_of(iterated);
        self.assign(target, element);
    }

    /// Binds the names of the parameters. Each is a component of the function, both by its name and by its position.
    fn define_parameters(&mut self, function: ValueId, parameters: &'a ast::Parameters) {
        if let Some(rest) = &parameters.vararg {
            let value = self.graph.component(function, Component::Entry(rest.name.to_string()));
            self.names.insert(&rest.name, value);
        }
        for (position, parameter) in (0..).zip(parameters.iter_non_variadic_params()) {
            let value = self.graph.component(function, Component::Entry(parameter.name().to_string()));
            self.graph.facts(function).components.insert(Component::Item(position), value);
            self.names.insert(parameter.name(), value);
            if let Some(default) = parameter.default() {
                let default = self.value_of(default);
                // A default of `True` or `False` is strong evidence that the parameter is a flag.
                if self.graph.may_be(default, ValueKind::Bool) {
                    self.graph.vote(value, &[ValueKind::Bool], 20);
                }
                self.graph.unify(value, default);
            }
        }
    }

    /// Records a call: unifies each argument with its parameter, and returns the value that stands for the result.
    pub fn call(&mut self, function: ValueId, arguments: &[ValueId], keywords: &[(&str, ValueId)]) -> ValueId {
        self.graph.vote(function, &[ValueKind::Function], 3);
        let by_position = (0..).zip(arguments).map(|(position, value)| (Component::Item(position), *value));
        let by_name = keywords.iter().map(|(name, value)| (Component::Entry((*name).to_string()), *value));
        for (component, argument) in by_position.chain(by_name) {
            let parameter = self.graph.component(function, component);
            self.graph.unify(parameter, argument);
            // The argument of a recursive call may decide how deep the recursion goes.
            if self.graph.is_same(function, self.function) {
                self.graph.add_trait(parameter, Trait::Small);
            }
        }
        self.graph.component(function, Component::Returned)
    }

    fn assign(&mut self, target: &'a Expr, value: ValueId) {
        match target {
            Expr::Name(name) => _ = self.names.insert(&name.id, value),
            Expr::Tuple(ast::ExprTuple { elts, .. }) | Expr::List(ast::ExprList { elts, .. }) => {
                self.graph.vote(value, &[ValueKind::List], 1);
                for (position, target) in (0..).zip(elts) {
                    let item = self.graph.component(value, Component::Item(position));
                    self.assign(target, item);
                }
            }
            Expr::Subscript(subscript) => {
                let collection = self.value_of(&subscript.value);
                let item = self.item(collection, &subscript.slice);
                self.graph.unify(item, value);
                // A text cannot be changed in place, so the assignment is a vote for a list.
                if !self.graph.may_be(collection, ValueKind::Dict) {
                    self.graph.vote(collection, &[ValueKind::List], 1);
                }
            }
            other => {
                let old = self.value_of(other);
                self.graph.unify(old, value);
            }
        }
    }

    /// Records that the function iterates over `iterated`, and returns the value that stands for its elements.
    pub fn element_of(&mut self, iterated: ValueId) -> ValueId {
        self.graph.vote(iterated, SEQUENCE, 2);
        self.graph.add_trait(iterated, Trait::Inspected);
        self.graph.component(iterated, Component::Element)
    }

    pub fn require_small_int(&mut self, value: ValueId) {
        self.graph.vote(value, &[ValueKind::Int], 2);
        self.graph.add_trait(value, Trait::Small);
    }

    pub fn require_character(&mut self, value: ValueId) {
        self.graph.vote(value, &[ValueKind::Str], 3);
        self.graph.facts(value).topic = Topic::named("char");
    }

    /// Adds strong evidence that a value is an array. Returns the value.
    pub fn vote_array(&mut self, value: ValueId) -> ValueId {
        self.graph.vote(value, &[ValueKind::Array], 30)
    }

    /// Adds strong evidence that a value is an array with two dimensions.
    pub fn vote_matrix(&mut self, value: ValueId) {
        self.graph.add_trait(value, Trait::Matrix);
        self.vote_array(value);
    }

    pub fn new_list_of_tuples(&mut self, items: &[ValueId]) -> ValueId {
        let tuple = self.graph.new_value_of(ValueKind::Tuple);
        self.graph.facts(tuple).components.extend((0..).map(Component::Item).zip(items.iter().copied()));
        self.graph.new_list_of(tuple)
    }

    /// Collects the evidence in an expression, and returns the value that stands for its result.
    pub fn value_of(&mut self, expr: &'a Expr) -> ValueId {
        if let Some(literal) = self.literal(expr) {
            let value = self.graph.new_value_of(ValueKind::of(&literal));
            self.graph.facts(value).constants.push(literal);
            return value;
        }

        match expr {
            Expr::Name(name) if self.names.contains_key(name.id.as_str()) => self.names[name.id.as_str()],
            Expr::Call(call) => self.result_of_call(call),
            Expr::BinOp(binary) => self.result_of_operator(&binary.left, binary.op, &binary.right),
            Expr::BoolOp(operation) => self.value_of_and_or(operation),
            Expr::If(choice) => self.value_of_choice(choice),
            Expr::UnaryOp(ast::ExprUnaryOp { op: ast::UnaryOp::Not, operand, .. }) => {
                let condition = self.value_of(operand);
                self.graph.add_trait(condition, Trait::Condition);
                self.graph.new_value_of(ValueKind::Bool)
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
            Expr::Attribute(attribute) => self.value_of_attribute(attribute),
            Expr::List(list) => self.value_of_collection(ValueKind::List, &list.elts),
            Expr::Set(set) => self.value_of_collection(ValueKind::Set, &set.elts),
            Expr::Tuple(tuple) => self.value_of_tuple(tuple),
            Expr::Dict(dict) => self.value_of_dict(dict),
            Expr::ListComp(ast::ExprListComp { generators, elt, .. })
            | Expr::SetComp(ast::ExprSetComp { generators, elt, .. })
            | Expr::Generator(ast::ExprGenerator { generators, elt, .. }) => {
                self.value_of_comprehension(generators, elt)
            }
            Expr::Lambda(lambda) => self.value_of_lambda(lambda),
            _ => {
                visitor::walk_expr(self, expr);
                self.graph.new_value()
            }
        }
    }

    /// Returns the value of an `and` or `or` expression. The first operand stands for the result, unless that operand
    /// may be `None`, as in `name or ""`. In that case the last operand is used.
    fn value_of_and_or(&mut self, operation: &'a ast::ExprBoolOp) -> ValueId {
        let operands: Vec<ValueId> = operation.values.iter().map(|operand| self.value_of(operand)).collect();
        operands.iter().for_each(|operand| self.graph.add_trait(*operand, Trait::Condition));
        if self.graph.may_be(operands[0], ValueKind::None) { operands[operands.len() - 1] } else { operands[0] }
    }

    /// The result of `a if test else b` is `a`, unless that is a literal.
    fn value_of_choice(&mut self, choice: &'a ast::ExprIf) -> ValueId {
        let condition = self.value_of(&choice.test);
        let if_true = self.value_of(&choice.body);
        let if_false = self.value_of(&choice.orelse);
        self.graph.add_trait(condition, Trait::Condition);
        if choice.body.is_literal_expr() { if_false } else { if_true }
    }

    fn value_of_attribute(&mut self, attribute: &'a ast::ExprAttribute) -> ValueId {
        let object = self.value_of(&attribute.value);
        let is_of_numpy_or_pandas = self.add_member(object, &attribute.attr);
        if !is_of_numpy_or_pandas {
            self.graph.vote(object, &[ValueKind::Object], 2);
        }

        // In pandas, `column.str` offers the methods of texts for the cells of the column.
        if &attribute.attr == "str" && self.graph.pandas.is_some() {
            return self.graph.vote(object, &[ValueKind::Str], 1);
        }
        self.graph.component(object, Component::Attribute(attribute.attr.to_string()))
    }

    fn value_of_tuple(&mut self, tuple: &'a ast::ExprTuple) -> ValueId {
        let value = self.graph.new_value_of(ValueKind::Tuple);
        for (position, element) in (0..).zip(&tuple.elts) {
            let item = self.value_of(element);
            self.graph.facts(value).components.insert(Component::Item(position), item);
        }
        value
    }

    fn value_of_dict(&mut self, dict: &'a ast::ExprDict) -> ValueId {
        let whole = self.value_of_collection(ValueKind::Dict, dict.iter_keys().flatten());
        let common = self.graph.component(whole, Component::DictValue);
        for expression in dict.iter_values() {
            let value = self.value_of(expression);
            self.graph.unify(common, value);
        }
        whole
    }

    fn value_of_comprehension(&mut self, generators: &'a [ast::Comprehension], element: &'a Expr) -> ValueId {
        let outer_names = self.names.clone();
        generators.iter().for_each(|generator| self.visit_comprehension(generator));
        let element = self.value_of(element);
        self.names = outer_names;
        self.graph.new_list_of(element)
    }

    fn value_of_lambda(&mut self, lambda: &'a ast::ExprLambda) -> ValueId {
        let function = self.graph.new_value_of(ValueKind::Function);
        let outer_names = self.names.clone();
        if let Some(parameters) = &lambda.parameters {
            self.define_parameters(function, parameters);
        }
        let returned = self.value_of(&lambda.body);
        self.names = outer_names;

        self.graph.facts(function).components.insert(Component::Returned, returned);
        function
    }

    /// Returns a collection of this kind, whose elements all have one type.
    fn value_of_collection(&mut self, kind: ValueKind, elements: impl IntoIterator<Item = &'a Expr>) -> ValueId {
        let collection = self.graph.new_value_of(kind);
        let common = self.graph.component(collection, Component::Element);
        for element in elements {
            let element = self.value_of(element);
            self.graph.unify(common, element);
        }
        collection
    }

    /// The elements at constant indices.
    pub fn items_of(&mut self, collection: ValueId) -> Vec<ValueId> {
        let components = &self.graph.facts(collection).components;
        components
            .iter()
            .filter(|(component, _)| matches!(component, Component::Item(_)))
            .map(|(_, value)| *value)
            .collect()
    }

    /// Returns the value of `collection[key]`. The key may be a slice.
    fn item(&mut self, collection: ValueId, key: &'a Expr) -> ValueId {
        if let Expr::Slice(slice) = key {
            for bound in [&slice.lower, &slice.upper, &slice.step].into_iter().flatten() {
                let bound = self.value_of(bound);
                self.require_small_int(bound);
            }
            self.graph.add_trait(collection, Trait::Inspected);
            // A slice has the type of the whole value.
            return self.graph.vote(collection, SEQUENCE, 3);
        }

        // Only an array takes an index such as `[row, column]`.
        if key.is_tuple_expr() {
            self.vote_matrix(collection);
        }
        let value = self.value_of(key);

        // `df[['a', 'b']]` selects columns, and `df[df.a > 0]` selects rows. The result is a data frame again.
        let may_be_frame = self.graph.pandas.is_some() && self.graph.may_be(collection, ValueKind::Frame);
        if may_be_frame && (key.is_list_expr() || key.is_compare_expr()) {
            self.add_columns(collection, value);
            return collection;
        }
        self.item_at(collection, value, self.literal(key))
    }

    /// Returns the value of `collection[key]` for a key that is no slice. `literal` is the key if it is constant.
    pub fn item_at(&mut self, collection: ValueId, key: ValueId, literal: Option<Literal>) -> ValueId {
        let graph = &mut self.graph;
        match literal {
            Some(Literal::Str(name)) => {
                graph.vote(collection, &[ValueKind::Dict], 3);
                return graph.component(collection, Component::Entry(name));
            }
            Some(Literal::Int(position)) => {
                graph.vote(collection, SEQUENCE, 2);
                return graph.component(collection, Component::Item(position));
            }
            _ => {}
        }

        let element = graph.component(collection, Component::Element);
        // If the key is also an element, as in `if key in collection`, then the collection is a dict.
        if graph.may_be(collection, ValueKind::Dict) || graph.may_be(key, ValueKind::Str) || graph.is_same(element, key)
        {
            graph.vote(collection, &[ValueKind::Dict], 4);
            graph.unify(element, key);
            return graph.component(collection, Component::DictValue);
        }

        graph.vote(collection, SEQUENCE, 2);
        self.require_small_int(key);
        element
    }
}
