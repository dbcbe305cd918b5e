//! Follows statements: what they bind, and what they write to.

use std::mem;

use python::{
    AllowedImports, imports_of,
    syntax::{assignment, first_name, last_name, text_of, variable},
};
use ruff_python_ast::{
    self as ast, CmpOp, Expr, Stmt,
    visitor::{self, Visitor},
};
use ruff_text_size::Ranged;

use super::{
    heap::{ChangeKind, Object},
    library::PLAIN_DECORATORS,
    mutability::Mutability,
    walker::{LocalScope, ScopeId, Value, Walker, WatchedValue},
};

impl<'a> Visitor<'a> for Walker<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::FunctionDef(def) if self.scope.id.is_none() => self.define_function(statement, def),
            Stmt::FunctionDef(def) => self.define_nested_function(def),
            Stmt::ClassDef(class) if self.scope.id.is_none() => self.define_class(class),
            Stmt::ClassDef(class) => self.define_nested_class(class),
            Stmt::Import(_) | Stmt::ImportFrom(_) => self.import(statement),
            Stmt::Assign(assign) => self.assign(&assign.targets, &assign.value),
            Stmt::AnnAssign(ast::StmtAnnAssign { target, value: Some(value), .. }) => {
                self.assign(std::slice::from_ref(&**target), value);
            }
            Stmt::AnnAssign(_) | Stmt::TypeAlias(_) => {}
            Stmt::AugAssign(assign) => self.assign_in_place(assign),
            Stmt::Delete(deletion) => deletion.targets.iter().for_each(|target| self.bind(target, None)),
            Stmt::Return(ast::StmtReturn { value: Some(value), .. }) => {
                let returned = self.value(value);
                self.heap.either(self.scope.result, returned);
            }
            Stmt::Expr(ast::StmtExpr { value, .. }) if let Expr::Call(call) = &**value => {
                self.note_setting(call);
                self.value(value);
            }
            Stmt::For(for_loop) => {
                self.bind_items(&for_loop.target, &for_loop.iter);
                self.visit_body(&for_loop.body);
                self.visit_body(&for_loop.orelse);
            }
            Stmt::If(choice) => match truth_on_import(&choice.test) {
                Some(true) => self.visit_body(&choice.body),
                Some(false) => choice.elif_else_clauses.iter().for_each(|clause| self.visit_elif_else_clause(clause)),
                None => visitor::walk_stmt(self, statement),
            },
            // A pattern can bind any part of the subject.
            Stmt::Match(choice) => {
                let subject = self.value(&choice.subject);
                self.expose(subject, statement);
                choice.cases.iter().for_each(|case| self.visit_match_case(case));
            }
            _ => visitor::walk_stmt(self, statement),
        }
    }

    fn visit_with_item(&mut self, item: &'a ast::WithItem) {
        let manager = self.value(&item.context_expr);
        self.expose(manager, item);
        item.optional_vars.iter().for_each(|target| self.bind(target, manager));
    }

    /// Follows an expression whose value is only looked at.
    fn visit_expr(&mut self, expression: &'a Expr) {
        match expression {
            // The items do not end up in one container here, so they stay apart.
            Expr::Tuple(_) | Expr::List(_) | Expr::BoolOp(_) => visitor::walk_expr(self, expression),
            _ => _ = self.value(expression),
        }
    }

    fn visit_annotation(&mut self, _: &'a Expr) {}
}

impl<'a> Walker<'a> {
    fn import(&mut self, statement: &'a Stmt) {
        self.globals.add_imports(statement);
        for (name, import) in imports_of(statement, &AllowedImports::all()) {
            self.scope.names.remove(name);
            self.note_replaced_function(name, statement);
            self.imports.push(import);
        }
    }

    fn assign(&mut self, targets: &'a [Expr], assigned: &'a Expr) {
        if let ([Expr::Tuple(targets)], Expr::Tuple(values)) = (targets, assigned)
            && targets.len() == values.len()
            && !targets.iter().chain(values).any(Expr::is_starred_expr)
        {
            return targets.iter().zip(values).for_each(|(target, it)| self.assign(std::slice::from_ref(target), it));
        }

        let value = self.value(assigned);
        for target in targets {
            let Some(name) = self.global_name(target) else {
                self.bind(target, value);
                continue;
            };

            // Scripts write `area = area(3)`, which does not make the function another one.
            let is_own_result = assigned.as_call_expr().is_some_and(|call| variable(&call.func) == Some(name));
            if !is_own_result {
                self.note_replaced_function(name, target);
            }

            match self.globals.mutability.get(name).copied() {
                Some(Mutability::CONSTANT) if value.is_none() => _ = self.constants.insert(name),
                Some(mutability) => {
                    let variable = self.variable(name);
                    self.watch(name, mutability, variable, value);
                }
                None => self.bind(target, value),
            }
        }
    }

    fn note_replaced_function(&mut self, name: &'a str, place: &impl Ranged) {
        let last_definition = self.globals.definitions.get(name).and_then(|definitions| definitions.last());
        if last_definition.is_some_and(|definition| definition.start() < place.start()) {
            self.replaced_functions.entry(name).or_insert(place.start());
        }
    }

    fn assign_in_place(&mut self, assign: &'a ast::StmtAugAssign) {
        let old = self.value(&assign.target);
        let operand = self.value(&assign.value);
        self.operands.extend(operand);
        let added = self.items_of(operand, assign);

        if let Some(old) = old {
            self.heap.marks(old).touched.get_or_insert(assign.start());
            let content = self.heap.content(old);
            self.heap.either(Some(content), added);
        }
        self.bind(&assign.target, None);
    }

    /// Binds the target of a loop to the items of an iterable.
    pub fn bind_items(&mut self, target: &'a Expr, iterable: &'a Expr) {
        let container = self.value(iterable);
        let items = self.items_of(container, iterable);
        self.bind(target, items);
    }

    /// Assigns a value to a variable, an item or an attribute.
    pub fn bind(&mut self, target: &'a Expr, value: Value) {
        match target {
            Expr::Name(name) => self.bind_variable(&name.id, value),
            Expr::Tuple(ast::ExprTuple { elts, .. }) | Expr::List(ast::ExprList { elts, .. }) => {
                let items = self.items_of(value, target);
                elts.iter().for_each(|part| self.bind(part, items));
            }
            Expr::Starred(starred) => {
                let rest = self.heap.holding(value);
                self.bind(&starred.value, Some(rest));
            }
            Expr::Attribute(_) if let Some(path) = self.path_of(target) => {
                self.change_imported(&path, ChangeKind::Replaced, target);
                self.expose(value, target);
            }
            Expr::Attribute(attribute) => {
                let object = self.value(&attribute.value);
                self.write(object, value, target);
                self.heap.either(self.class_attributes.get(attribute.attr.as_str()).copied(), value);
            }
            Expr::Subscript(item) => {
                let container = self.written_value(&item.value);
                self.visit_expr(&item.slice);
                let stored = if item.slice.is_slice_expr() { self.items_of(value, target) } else { value };
                self.write(container, stored, target);
            }
            _ => {}
        }
    }

    fn watch(
        &mut self,
        owner: &'a str,
        mutability: Mutability,
        variable: Object,
        origin: Value,
    ) -> &mut WatchedValue<'a> {
        self.watched.push_mut(WatchedValue { owner, attribute: None, mutability, variable, origin })
    }

    fn define_function(&mut self, statement: &'a Stmt, def: &'a ast::StmtFunctionDef) {
        let name = def.name.as_str();
        self.bind_defaults(&def.parameters, Some(def.start()), Some(name));

        let decorated = self.decorate(&def.decorator_list);
        let mutability = Mutability::of_definition(statement);
        if mutability != Mutability::Function {
            self.escape(name, def);
        }
        let variable = self.variable(name);
        self.watch(name, mutability, variable, decorated);

        // All callers of a cached function get the same result.
        if let Some(cached) = self.cached_result_of(def) {
            let result = self.result_of(def);
            self.watch(name, Mutability::UNKNOWN, cached, Some(result));
        }
    }

    /// Returns what the callers of a function get, if it has a cache.
    pub fn cached_result_of(&mut self, def: &ast::StmtFunctionDef) -> Value {
        let is_cached = def.decorator_list.iter().any(|decorator| last_name(&decorator.expression).ends_with("cache"));
        is_cached.then(|| self.variable_in(Some(def.start()), "cached result"))
    }

    /// A nested function counts as running wherever the function around it runs.
    fn define_nested_function(&mut self, def: &'a ast::StmtFunctionDef) {
        self.bind_defaults(&def.parameters, self.scope.id, None);
        self.decorate(&def.decorator_list);

        let result = Some(self.result_of(def));
        let outer_result = mem::replace(&mut self.scope.result, result);
        self.visit_body(&def.body);
        self.scope.result = outer_result;
    }

    /// Gives the parameters their default values. A mutable one is a part of the top-level definition `owner`.
    pub fn bind_defaults(&mut self, parameters: &'a ast::Parameters, scope: ScopeId, owner: Option<&'a str>) {
        for parameter in parameters.iter_non_variadic_params() {
            let Some(default) = parameter.default() else { continue };
            let value = self.value(default);
            let variable = self.variable_in(scope, parameter.name());

            match (owner, self.globals.mutability_of(default)) {
                (Some(owner), mutability @ Mutability::Data(1..)) => _ = self.watch(owner, mutability, variable, value),
                _ => _ = self.heap.either(Some(variable), value),
            }
        }
    }

    /// Calls the decorators, and returns the result. Their changes to the definition are copied with it.
    fn decorate(&mut self, decorators: &'a [ast::Decorator]) -> Value {
        let mut decorated = None;
        for ast::Decorator { expression, .. } in decorators.iter().rev() {
            if !PLAIN_DECORATORS.contains(&last_name(expression)) {
                decorated = self.call_with(expression, decorated);
            }
        }
        decorated
    }

    fn define_class(&mut self, class: &'a ast::StmtClassDef) {
        let name = class.name.as_str();
        self.inherit(class);
        self.decorate(&class.decorator_list);
        let variable = self.variable(name);
        self.watch(name, Mutability::Class, variable, None);

        let attributes = class.body.iter().filter_map(assignment).map(|(attribute, _)| attribute.to_owned());
        self.scope = LocalScope { id: Some(class.start()), names: attributes.collect(), ..LocalScope::default() };
        class.body.iter().for_each(|member| self.define_member(name, member));
        self.scope = LocalScope::default();
    }

    /// Code of a base class or a metaclass may run for each subclass, or ask for all of them.
    fn inherit(&mut self, class: &'a ast::StmtClassDef) {
        for base in class.bases() {
            // An enum calls its constructor for each member.
            let is_own = self.is_class(base) && self.class_features.has_enum;
            let may_be_enum = is_own || ["Enum", "Flag"].iter().any(|ending| last_name(base).ends_with(ending));
            if may_be_enum && ["__init__", "__new__"].iter().any(|name| self.methods.contains_key(name)) {
                self.let_run(&class.name);
            }
            if self.class_features.has_init_subclass {
                self.let_run(first_name(base));
            }
            if self.class_features.lists_subclasses {
                let base_class = self.value(base);
                self.write(base_class, None, class);
            }
        }
        class.keywords().iter().for_each(|keyword| self.visit_expr(&keyword.value));
    }

    fn define_member(&mut self, class: &'a str, member: &'a Stmt) {
        if let Stmt::FunctionDef(method) = member {
            self.bind_defaults(&method.parameters, Some(method.start()), Some(class));
            self.decorate(&method.decorator_list);
            self.add_operator(method, Some(method.start()));

            // Python calls these without their names, so any code may get their results.
            let is_property = method.decorator_list.iter().any(|it| last_name(&it.expression).ends_with("property"));
            if is_property || method.name.ends_with("__") {
                let result = self.result_of(method);
                self.expose(Some(result), method);
            }
        } else if let Some((attribute, assigned)) = assignment(member)
            && let Some(shared) = self.class_attributes.get(attribute).copied()
        {
            let value = self.value(assigned);
            let variable = self.variable(attribute);
            self.heap.merge(shared, variable);

            self.watch(class, self.globals.mutability_of(assigned), shared, value).attribute = Some(attribute);
        } else {
            self.define_untracked_member(member);
        }
    }

    /// The members of a class inside a function or another class are not told apart. They count as unknown code.
    fn define_nested_class(&mut self, class: &'a ast::StmtClassDef) {
        self.inherit(class);
        self.decorate(&class.decorator_list);
        class.body.iter().for_each(|member| self.define_untracked_member(member));
    }

    fn define_untracked_member(&mut self, member: &'a Stmt) {
        self.visit_stmt(member);

        if let Stmt::FunctionDef(method) = member {
            let result = self.result_of(method);
            self.expose(Some(result), method);
            self.add_operator(method, self.scope.id);
        } else if let Some((attribute, _)) = assignment(member) {
            let value = self.variable(attribute);
            self.expose(Some(value), member);
        }
    }
}

/// Returns the value of a condition such as `__name__ == "__main__"` while the module is imported, if that is certain.
fn truth_on_import(test: &Expr) -> Option<bool> {
    if last_name(test) == "TYPE_CHECKING" {
        return Some(false);
    }

    let (left, operator, right) = test.as_compare_expr()?.as_single()?;
    let sides = [left, right];
    let has_name = sides.iter().any(|side| variable(side) == Some("__name__"));
    let has_main = sides.iter().any(|side| text_of(side).as_deref() == Some("__main__"));

    match operator {
        CmpOp::Eq | CmpOp::Is | CmpOp::In if has_name && has_main => Some(false),
        CmpOp::NotEq if has_name && has_main => Some(true),
        _ => None,
    }
}
