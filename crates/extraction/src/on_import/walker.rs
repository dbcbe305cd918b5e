//! The state of the walk through a module: its variables, and the functions that may run.

use foldhash::{HashMap, HashSet};
use python::{
    Import, Module,
    scope::StatementFacts,
    syntax::{Nodes, assignment, first_name, last_name, variable},
};
use ruff_python_ast::{Expr, Stmt, StmtClassDef, StmtFunctionDef, visitor::Visitor as _};
use ruff_text_size::{Ranged, TextSize};

use super::{
    heap::{Change, ChangeKind, Heap, Object},
    mutability::Mutability,
    scope::GlobalScope,
};

/// The value of an expression. `None` is a value to which nothing else refers, such as a number or a new list.
pub(super) type Value = Option<Object>;

/// The offset at which a function or class starts, or `None` for the module.
pub(super) type ScopeId = Option<TextSize>;

/// The variables of a function or a class body. Nested functions share the scope of the outermost one.
#[derive(Default)]
pub(super) struct LocalScope<'a> {
    pub id: ScopeId,
    pub names: HashSet<String>,
    /// The name of the function whose body this is.
    pub function_name: &'a str,
    pub nested_functions: HashMap<&'a str, &'a StmtFunctionDef>,
    /// The variables that have got a new value for the rest of the body.
    pub rebound: HashMap<&'a str, Object>,
    /// What the innermost function returns.
    pub result: Value,
}

/// A value whose change makes the copy of a top-level definition wrong.
///
/// Its variable is not merged with the value that it gets. Otherwise the code that builds the value would count as
/// changing it. So both are merged only once the variable has been found to change.
pub(super) struct WatchedValue<'a> {
    /// The name of the top-level definition.
    pub owner: &'a str,
    /// The name of the value in the body of a class.
    pub attribute: Option<&'a str>,
    pub mutability: Mutability,
    pub variable: Object,
    pub origin: Value,
}

/// Whether a module mentions the features with which the definition of a class runs code, or changes its base.
pub(super) struct ClassFeatures {
    pub has_enum: bool,
    pub has_init_subclass: bool,
    pub lists_subclasses: bool,
}

impl ClassFeatures {
    fn of(source: &str) -> Self {
        let has = |word: &str| memchr::memmem::find(source.as_bytes(), word.as_bytes()).is_some();
        Self {
            has_enum: has("Enum"),
            has_init_subclass: has("__init_subclass__"),
            lists_subclasses: has("__subclasses__"),
        }
    }
}

pub(super) struct Walker<'a> {
    pub source: &'a str,
    pub globals: GlobalScope<'a>,
    pub scope: LocalScope<'a>,
    pub heap: Heap,
    /// The methods of all classes of the module, by name.
    pub methods: HashMap<&'a str, Vec<&'a StmtFunctionDef>>,
    /// The names of the methods whose results unknown code may get.
    escaped_methods: HashSet<&'a str>,
    pub class_features: ClassFeatures,
    /// The mutable values in the bodies of all classes, by name.
    pub class_attributes: HashMap<&'a str, Object>,
    pub watched: Vec<WatchedValue<'a>>,
    /// The imported things that are used as values, by their full names.
    pub imported: HashMap<String, Object>,
    /// The imported things that are assigned or configured under their full names.
    pub imported_changes: Vec<(String, Change)>,
    /// The imports that have run.
    pub imports: Vec<Import>,
    /// The functions whose names are given to something else after their definition.
    pub replaced_functions: HashMap<&'a str, TextSize>,
    /// What `globals()` returns.
    pub namespace: Object,
    /// What `cls` and `type(self)` are.
    pub any_class: Object,
    /// The names of the functions and classes that may run.
    pub running_names: HashSet<&'a str>,
    /// The global variables that hold a number, a text or the like.
    pub constants: HashSet<&'a str>,
    /// The values that an operator or an assignment may have passed to a method such as `__add__`.
    pub operands: Vec<Object>,
    operator_parameters: Vec<Object>,
    variables: HashMap<(ScopeId, &'a str), Object>,
    /// The functions that may run, and whose bodies are still to be followed.
    pending: Vec<&'a Stmt>,
}

impl<'a> Walker<'a> {
    pub fn new(module: &'a Module) -> Self {
        let mut heap = Heap::default();
        let mut walker = Self {
            source: module.source,
            globals: GlobalScope::of(module),
            scope: LocalScope::default(),
            methods: HashMap::default(),
            escaped_methods: HashSet::default(),
            class_features: ClassFeatures::of(module.source),
            class_attributes: HashMap::default(),
            watched: Vec::new(),
            imported: HashMap::default(),
            imported_changes: Vec::new(),
            imports: Vec::new(),
            replaced_functions: HashMap::default(),
            namespace: heap.new_object(),
            any_class: heap.new_object(),
            running_names: HashSet::default(),
            constants: HashSet::default(),
            operands: Vec::new(),
            operator_parameters: Vec::new(),
            variables: HashMap::default(),
            pending: Vec::new(),
            heap,
        };

        let definitions = walker.globals.definitions.values().flatten();
        let mut classes = Vec::from_iter(definitions.filter_map(|definition| definition.as_class_def_stmt()));
        classes.sort_by_key(|class| class.start());
        classes.into_iter().for_each(|class| walker.add_members(class));
        walker
    }

    fn add_members(&mut self, class: &'a StmtClassDef) {
        for member in &class.body {
            if let Stmt::FunctionDef(method) = member {
                self.methods.entry(&method.name).or_default().push(method);
            } else if let Some((name, value)) = assignment(member)
                && matches!(self.globals.mutability_of(value), Mutability::Data(1..))
            {
                self.class_attributes.entry(name).or_insert_with(|| self.heap.new_object());
            }
        }
    }

    /// Follows the top-level statements, and then each function that they mention, directly or through another one.
    pub fn follow_import(&mut self, module: &'a Module) {
        module.statements.iter().for_each(|statement| self.visit_stmt(statement.node));
        self.follow_pending();
    }

    /// Also follows the functions that do not run on import.
    pub fn follow_all_functions(&mut self) {
        let mut names = Vec::from_iter(self.globals.definitions.keys().copied());
        names.sort_unstable();
        names.into_iter().for_each(|name| self.let_run(name));
        self.follow_pending();
    }

    /// Notes the parameters of a method, if Python calls it for an operator or an assignment. Its variables are in `scope`.
    pub fn add_operator(&mut self, method: &'a StmtFunctionDef, scope: ScopeId) {
        let is_setter = method.decorator_list.iter().any(|decorator| last_name(&decorator.expression) == "setter");
        let is_called_by_name = matches!(&*method.name, "__init__" | "__call__" | "__new__");

        if is_setter || method.name.ends_with("__") && !is_called_by_name {
            for parameter in method.parameters.iter().skip(1) {
                let variable = self.variable_in(scope, parameter.name());
                self.operator_parameters.push(variable);
            }
        }
    }

    /// If such a method changes its argument, any operand may be that argument.
    pub fn follow_operators(&mut self) {
        self.heap.touch_exposed();
        let change = self.operator_parameters.iter().find_map(|parameter| self.heap.any_change_in(*parameter));
        if let Some(offset) = change {
            self.operands.iter().for_each(|operand| self.heap.expose(*operand, offset));
        }
    }

    fn follow_pending(&mut self) {
        while let Some(statement) = self.pending.pop() {
            let Stmt::FunctionDef(def) = statement else { continue };
            let facts = StatementFacts::of(statement);
            let is_global = |name: &str| facts.free_names.contains_key(name) || facts.builtins.contains(name);
            let nested = Nodes::of(&def.body).statements.into_iter().filter_map(Stmt::as_function_def_stmt);

            self.scope = LocalScope {
                id: Some(def.start()),
                names: facts.local_names.iter().filter(|name| !is_global(name)).map(ToString::to_string).collect(),
                function_name: &def.name,
                nested_functions: nested.map(|inner| (inner.name.as_str(), inner)).collect(),
                rebound: HashMap::default(),
                result: Some(self.result_of(def)),
            };
            if self.scope.names.contains("cls") {
                let class = self.variable("cls");
                self.heap.merge(class, self.any_class);
            }
            self.follow_body(&def.body);
        }
    }

    /// After `items = list(items)`, the name no longer means the argument. That is certain only for a statement directly
    /// in the body, and only if no inner code may read the variable later.
    fn follow_body(&mut self, body: &'a [Stmt]) {
        let has_inner_code =
            || Nodes::of(body).expressions.iter().any(|it| it.is_lambda_expr() || it.is_generator_expr());
        let mut may_rebind = None;

        for statement in body {
            match assignment(statement) {
                Some((name, assigned))
                    if self.variables.contains_key(&(self.scope.id, name))
                        && *may_rebind
                            .get_or_insert_with(|| self.scope.nested_functions.is_empty() && !has_inner_code()) =>
                {
                    let value = self.value(assigned).unwrap_or_else(|| self.heap.new_object());
                    self.scope.rebound.insert(name, value);
                }
                _ => self.visit_stmt(statement),
            }
        }
    }

    /// Notes that the global function or class of this name may run. For a class, all its methods and bases may.
    pub fn let_run(&mut self, name: &'a str) {
        let mut names = vec![name];
        while let Some(name) = names.pop() {
            let Some(definitions) = self.globals.definitions.get(name) else { continue };
            if !self.running_names.insert(name) {
                continue;
            }

            for definition in definitions {
                let Stmt::ClassDef(class) = definition else {
                    self.pending.push(definition);
                    continue;
                };
                self.pending.extend(&class.body);
                names.extend(class.bases().iter().map(first_name));
            }
        }
    }

    /// Notes that unknown code may call the methods of this name, and change what they return.
    pub fn escape_methods(&mut self, name: &'a str, place: &impl Ranged) {
        if self.escaped_methods.insert(name) {
            for method in self.methods.get(name).cloned().unwrap_or_default() {
                let result = self.result_of(method);
                self.expose(Some(result), place);
            }
        }
    }

    /// Returns the object that a name refers to at the current place.
    pub fn variable(&mut self, name: &'a str) -> Object {
        if let Some(object) = self.scope.rebound.get(name) {
            return *object;
        }
        let scope = if self.scope.names.contains(name) { self.scope.id } else { None };
        self.variable_in(scope, name)
    }

    pub fn bind_variable(&mut self, name: &'a str, value: Value) {
        if !self.scope.names.contains(name) {
            self.globals.add_variable(name);
            self.constants.remove(name);
        }
        let variable = self.variable(name);
        self.heap.either(Some(variable), value);
    }

    pub fn variable_in(&mut self, scope: ScopeId, name: &'a str) -> Object {
        *self.variables.entry((scope, name)).or_insert_with(|| self.heap.new_object())
    }

    /// Returns what a function returns. No real variable is called `return`.
    pub fn result_of(&mut self, def: &StmtFunctionDef) -> Object {
        self.variable_in(Some(def.start()), "return")
    }

    /// Returns the name, if the expression is just a global variable.
    pub fn global_name(&self, expression: &'a Expr) -> Option<&'a str> {
        variable(expression).filter(|name| !self.scope.names.contains(*name))
    }

    /// Like [`GlobalScope::path_of`], but knows that a local variable hides a global one.
    pub fn path_of(&self, expression: &Expr) -> Option<String> {
        if self.scope.names.contains(first_name(expression)) { None } else { self.globals.path_of(expression) }
    }

    pub fn imported_object(&mut self, path: String) -> Object {
        *self.imported.entry(path).or_insert_with(|| self.heap.new_object())
    }

    pub fn change_imported(&mut self, path: &str, kind: ChangeKind, place: &impl Ranged) {
        self.imported_changes.push((path.to_owned(), Change { kind, depth: 0, offset: place.start() }));
    }

    pub fn expose(&mut self, value: Value, place: &impl Ranged) {
        if let Some(object) = value {
            self.heap.expose(object, place.start());
        }
    }

    /// Notes that code writes into a container, and may put an item there.
    pub fn write(&mut self, container: Value, item: Value, place: &impl Ranged) {
        let Some(container) = container else { return };
        self.heap.marks(container).written.get_or_insert(place.start());

        if let Some(item) = item {
            self.operands.push(item);
            let content = self.heap.content(container);
            self.heap.merge(content, item);
        }
    }

    /// Notes that code reads a container, and returns its items.
    pub fn items_of(&mut self, container: Value, place: &impl Ranged) -> Value {
        let container = container?;
        self.heap.marks(container).read.get_or_insert(place.start());
        Some(self.heap.content(container))
    }

    /// Returns an object that changes when it is read.
    pub fn lazy(&mut self, value: Value) -> Value {
        let object = value.unwrap_or_else(|| self.heap.new_object());
        self.heap.marks(object).is_lazy = true;
        Some(object)
    }
}
