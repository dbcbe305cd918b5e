//! Finds the objects that an expression may evaluate to.

use python::syntax::variable;
use ruff_python_ast::{
    self as ast, Expr, Operator, Stmt,
    visitor::{self, Visitor as _},
};
use ruff_text_size::Ranged;

use super::{
    library::{self, Effect},
    mutability::Mutability,
    walker::{Value, Walker},
};

impl<'a> Walker<'a> {
    /// Follows an expression, and returns its value.
    pub fn value(&mut self, expression: &'a Expr) -> Value {
        match expression {
            _ if expression.is_literal_expr() => None,
            // A method that is passed on, as in `add = items.append`, can change its object later.
            Expr::Attribute(method) if library::effect_of_method(&method.attr).is_some_and(Effect::is_writing) => {
                let object = self.value(&method.value);
                self.expose(object, method);
                object
            }
            Expr::Name(_) | Expr::Attribute(_) if let Some(path) = self.path_of(expression) => {
                (!library::is_standard_constant(&path)).then(|| self.imported_object(path))
            }
            Expr::Name(name) => self.value_of_name(name),
            Expr::Attribute(attribute) => self.value_of_attribute(attribute),
            Expr::Subscript(item) => self.value_of_item(item),
            Expr::Call(call) => self.call(call),
            Expr::Starred(starred) => self.value_of_items([&*starred.value]),
            Expr::Await(awaited) => self.value(&awaited.value),
            Expr::Named(named) => {
                let value = self.value(&named.value);
                self.bind(&named.target, value);
                self.value(&named.target)
            }
            Expr::If(choice) => {
                self.visit_expr(&choice.test);
                self.any_of([&*choice.body, &*choice.orelse])
            }
            Expr::BoolOp(operation) => self.any_of(&operation.values),
            Expr::BinOp(formatting) if formatting.op == Operator::Mod => {
                self.read(&formatting.left);
                self.read(&formatting.right);
                None
            }
            Expr::BinOp(operation) => {
                let items = self.value_of_items([&*operation.left, &*operation.right]);
                self.container_of(items)
            }
            Expr::List(ast::ExprList { elts, .. })
            | Expr::Tuple(ast::ExprTuple { elts, .. })
            | Expr::Set(ast::ExprSet { elts, .. }) => {
                let items = self.any_of(elts);
                self.container_of(items)
            }
            Expr::Dict(dict) => self.value_of_dict(dict),
            Expr::ListComp(list) => self.value_of_comprehension(&list.generators, &list.elt),
            Expr::SetComp(set) => self.value_of_comprehension(&set.generators, &set.elt),
            Expr::DictComp(dict) => {
                dict.key.iter().for_each(|key| self.visit_expr(key));
                self.value_of_comprehension(&dict.generators, &dict.value)
            }
            Expr::Generator(generator) => {
                let container = self.value_of_comprehension(&generator.generators, &generator.elt);
                self.lazy(container)
            }
            Expr::Lambda(lambda) => {
                let result = self.result_of_lambda(lambda, None);
                self.expose(result, lambda);
                None
            }
            Expr::Yield(yielded) => {
                let item = self.any_of(yielded.value.as_deref());
                self.yield_item(item)
            }
            Expr::YieldFrom(yielded) => {
                let items = self.value_of_items([&*yielded.value]);
                self.yield_item(items)
            }
            Expr::Compare(comparison) => {
                // `in` uses up an iterator.
                for operand in comparison.comparators().iter().chain([comparison.first_operand()]) {
                    self.read(operand);
                }
                None
            }
            _ => {
                visitor::walk_expr(self, expression);
                None
            }
        }
    }

    /// Like [`Self::value`], for an expression that code writes to. So it is no constant, even in a standard module.
    pub fn written_value(&mut self, expression: &'a Expr) -> Value {
        match self.path_of(expression) {
            Some(path) => Some(self.imported_object(path)),
            None => self.value(expression),
        }
    }

    /// Follows an expression whose items may be looked at, but are not kept.
    pub fn read(&mut self, expression: &'a Expr) {
        if expression.is_tuple_expr() || expression.is_list_expr() {
            self.visit_expr(expression);
        } else {
            self.value_of_items([expression]);
        }
    }

    /// Notes that unknown code may call the global function or class of this name, and change what it returns.
    pub fn escape(&mut self, name: &'a str, place: &impl Ranged) {
        self.let_run(name);
        for definition in self.globals.definitions.get(name).cloned().unwrap_or_default() {
            if let Stmt::FunctionDef(def) = definition {
                let result = self.result_of(def);
                self.expose(Some(result), place);
            }
        }
    }

    fn value_of_name(&mut self, name: &'a ast::ExprName) -> Value {
        let id = name.id.as_str();
        if let Some(nested) = self.scope.nested_functions.get(id).copied() {
            let result = self.result_of(nested);
            self.expose(Some(result), name);
        } else if !self.scope.names.contains(id) {
            if self.constants.contains(id) {
                return None;
            }
            self.escape(id, name);
        }
        Some(self.variable(id))
    }

    fn value_of_attribute(&mut self, attribute: &'a ast::ExprAttribute) -> Value {
        let object = self.value(&attribute.value);
        let name = attribute.attr.as_str();
        match name {
            "__class__" => return Some(self.any_class),
            "__dict__" => return object,
            _ => {}
        }

        if self.methods.contains_key(name) {
            self.expose(object, attribute);
            self.escape_methods(name, attribute);
        }

        let of_class = self.class_attributes.get(name).copied();
        let is_of_class = matches!(variable(&attribute.value), Some("self" | "cls")) || self.is_class(&attribute.value);
        if of_class.is_some() && is_of_class {
            return of_class;
        }
        let of_object = object.map(|object| self.heap.content(object));
        self.heap.either(of_class, of_object)
    }

    /// Whether the expression is the name of a class of the module.
    pub fn is_class(&self, expression: &'a Expr) -> bool {
        let mutability = self.global_name(expression).and_then(|name| self.globals.mutability.get(name));
        mutability == Some(&Mutability::Class)
    }

    fn value_of_item(&mut self, item: &'a ast::ExprSubscript) -> Value {
        if self.path_of(&item.value).as_deref() == Some("sys.modules") && variable(&item.slice) == Some("__name__") {
            return self.use_namespace(item);
        }

        self.read(&item.slice);
        let items = self.value_of_items([&*item.value]);
        // The slice of an array shares the memory of the array.
        let may_be_view = self.globals.imports.values().any(|path| library::package_of(path) == "numpy");
        match &*item.slice {
            Expr::Slice(_) if may_be_view => items,
            Expr::Slice(_) => self.container_of(items),
            _ => items,
        }
    }

    /// Returns the module's own variables, as a dict.
    pub fn use_namespace(&mut self, place: &impl Ranged) -> Value {
        self.heap.marks(self.namespace).read.get_or_insert(place.start());
        Some(self.namespace)
    }

    fn value_of_dict(&mut self, dict: &'a ast::ExprDict) -> Value {
        let mut content = None;
        for ast::DictItem { key, value } in dict {
            key.iter().for_each(|key| self.visit_expr(key));
            // An entry without a key is `**other`.
            let item = if key.is_some() { self.value(value) } else { self.value_of_items([value]) };
            content = self.heap.either(content, item);
        }
        self.container_of(content)
    }

    fn value_of_comprehension(&mut self, generators: &'a [ast::Comprehension], element: &'a Expr) -> Value {
        for generator in generators {
            self.bind_items(&generator.target, &generator.iter);
            generator.ifs.iter().for_each(|condition| self.visit_expr(condition));
        }
        let item = self.value(element);
        self.container_of(item)
    }

    /// Follows the body of a lambda whose parameters all get `argument`.
    pub fn result_of_lambda(&mut self, lambda: &'a ast::ExprLambda, argument: Value) -> Value {
        if let Some(parameters) = &lambda.parameters {
            self.bind_defaults(parameters, self.scope.id, None);
            parameters.iter().for_each(|parameter| self.bind_variable(parameter.name(), argument));
        }
        self.value(&lambda.body)
    }

    fn yield_item(&mut self, item: Value) -> Value {
        let container = self.container_of(item);
        let generator = self.lazy(container);
        self.heap.either(self.scope.result, generator);
        None
    }

    fn any_of(&mut self, expressions: impl IntoIterator<Item = &'a Expr>) -> Value {
        let mut all = None;
        for expression in expressions {
            let value = self.value(expression);
            all = self.heap.either(all, value);
        }
        all
    }

    fn value_of_items(&mut self, containers: impl IntoIterator<Item = &'a Expr>) -> Value {
        let mut all = None;
        for expression in containers {
            let container = self.value(expression);
            self.operands.extend(container);
            let items = self.items_of(container, expression);
            all = self.heap.either(all, items);
        }
        all
    }

    pub fn container_of(&mut self, items: Value) -> Value {
        items.map(|items| self.heap.holding(Some(items)))
    }
}
