//! Follows calls. A function of the module gets its arguments, and `library` says what a builtin does with them. Any
//! other code may change all that it gets.

use python::{
    Import,
    syntax::{last_name, text_of, variable},
};
use ruff_python_ast::{self as ast, Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    heap::ChangeKind,
    library::{self, Effect},
    mutability::is_plain,
    walker::{ScopeId, Value, Walker},
};

/// If more methods have one name, they count as unknown code. Following each call to all would take quadratic time.
const MAX_NAMESAKES: usize = 16;

/// The values that a call passes.
#[derive(Clone, Default)]
struct Arguments<'a> {
    positional: Vec<Value>,
    keywords: Vec<(&'a str, Value)>,
    /// The values that any parameter may get, such as the items of `*rest`.
    unpacked: Value,
    place: TextRange,
}

impl Arguments<'_> {
    fn all(&self) -> Vec<Value> {
        let keywords = self.keywords.iter().map(|(_, value)| *value);
        self.positional.iter().copied().chain(keywords).chain([self.unpacked]).collect()
    }

    fn with_first(&self, first: Value) -> Self {
        Self { positional: [&[first], &self.positional[..]].concat(), ..self.clone() }
    }
}

impl<'a> Walker<'a> {
    pub fn call(&mut self, call: &'a ast::ExprCall) -> Value {
        let path = self.path_of(&call.func);
        if last_name(&call.func).starts_with("set") {
            self.note_setting(call);
        }

        match (path.as_deref(), &call.arguments.args[..]) {
            (Some("builtins.map"), [function, iterables @ ..]) => self.map(function, iterables, call.range()),
            (Some("builtins.filter"), [test, iterable]) => {
                let container = self.value(iterable);
                let items = self.items_of(container, iterable);
                if !test.is_none_literal_expr() {
                    self.call_with(test, items);
                }
                let kept = self.container_of(items);
                self.lazy(kept)
            }
            (Some("builtins.__import__" | "importlib.import_module"), [name, ..]) => self.import_by_name(name),
            (Some(path), _) if only_reads(path) => {
                call.arguments.iter_source_order().for_each(|argument| self.read(argument.value()));
                self.result_of_reading(path)
            }
            _ => {
                let arguments = self.arguments_of(call);
                self.call_expression(&call.func, &arguments)
            }
        }
    }

    /// Calls an expression with one argument.
    pub fn call_with(&mut self, callee: &'a Expr, argument: Value) -> Value {
        let arguments = Arguments { positional: vec![argument], place: callee.range(), ..Arguments::default() };
        self.call_expression(callee, &arguments)
    }

    /// Notes a call that is made for its effect. In a library with settings, the effect may be one of them.
    pub fn note_setting(&mut self, call: &ast::ExprCall) {
        let Some(path) = self.path_of(&call.func) else { return };
        let Some((owner, name)) = path.rsplit_once('.') else { return };

        let package = library::package_of(owner);
        let makes_warnings_errors = package == "warnings" && self.source[call.range()].contains("error");
        if library::has_settings(package) || name == "register" || makes_warnings_errors {
            self.change_imported(owner, ChangeKind::Configured, call);
        }
    }

    fn arguments_of(&mut self, call: &'a ast::ExprCall) -> Arguments<'a> {
        let mut arguments = Arguments { place: call.range(), ..Arguments::default() };

        let mut is_position_known = true;
        for argument in &call.arguments.args {
            let value = self.value(argument);
            is_position_known &= !argument.is_starred_expr();
            if is_position_known {
                arguments.positional.push(value);
            } else {
                arguments.unpacked = self.heap.either(arguments.unpacked, value);
            }
        }

        for keyword in &call.arguments.keywords {
            match keyword.arg.as_deref() {
                // A key function gets the items, and its results are only compared.
                Some("key") if keyword.value.is_lambda_expr() || self.is_function(&keyword.value) => {
                    let items = self.items_of(arguments.positional.last().copied().flatten(), call);
                    self.call_with(&keyword.value, items);
                }
                Some(name) => {
                    let value = self.value(&keyword.value);
                    // Any other key may be a function that is not known here.
                    if name == "key" && value.is_some() && self.path_of(&keyword.value).is_none() {
                        let items = self.items_of(arguments.positional.last().copied().flatten(), call);
                        self.expose(items, call);
                    }
                    arguments.keywords.push((name, value));
                }
                None => {
                    let dict = self.value(&keyword.value);
                    let values = self.items_of(dict, call);
                    arguments.unpacked = self.heap.either(arguments.unpacked, values);
                }
            }
        }
        arguments
    }

    /// Returns the module, if its name is written out.
    fn import_by_name(&mut self, name: &'a Expr) -> Value {
        let Some(name) = text_of(name) else { return Some(self.heap.new_object()) };
        let import = Import { level: 0, module: None, name: name.clone(), is_renamed: false, is_allowed: false };
        self.imports.push(import);
        Some(self.imported_object(name))
    }

    fn is_function(&self, expression: &'a Expr) -> bool {
        let is_nested = variable(expression).is_some_and(|name| self.scope.nested_functions.contains_key(name));
        is_nested || self.global_name(expression).is_some_and(|name| self.globals.definitions.contains_key(name))
    }

    fn map(&mut self, function: &'a Expr, iterables: &'a [Expr], place: TextRange) -> Value {
        let mut arguments = Arguments { place, ..Arguments::default() };
        for iterable in iterables {
            let container = self.value(iterable);
            arguments.positional.push(self.items_of(container, iterable));
        }

        let result = self.call_expression(function, &arguments);
        let results = self.container_of(result);
        self.lazy(results)
    }

    fn call_expression(&mut self, callee: &'a Expr, arguments: &Arguments<'a>) -> Value {
        if let Some(path) = self.path_of(callee) {
            return self.call_imported(path, arguments);
        }

        match callee {
            Expr::Name(name) if let Some(nested) = self.scope.nested_functions.get(name.id.as_str()).copied() => {
                self.pass(nested, self.scope.id, arguments)
            }
            Expr::Name(_) if let Some(name) = self.global_name(callee) => self.call_global(name, callee, arguments),
            Expr::Attribute(method) => self.call_method(method, arguments),
            Expr::Lambda(lambda) => {
                let argument = self.any_argument(arguments);
                self.result_of_lambda(lambda, argument)
            }
            _ => {
                let object = self.value(callee);
                self.call_unknown(&arguments.with_first(object))
            }
        }
    }

    fn call_unknown(&mut self, arguments: &Arguments<'a>) -> Value {
        arguments.all().into_iter().for_each(|value| self.expose(value, &arguments.place));
        // The result is an object, so that its methods count as unknown code too.
        Some(self.heap.new_object())
    }

    fn call_global(&mut self, name: &'a str, callee: &'a Expr, arguments: &Arguments<'a>) -> Value {
        let is_decorated =
            |definition: &&Stmt| definition.as_function_def_stmt().is_some_and(|def| !is_plain(&def.decorator_list));
        let definitions = self.globals.only_definitions(name).filter(|all| !all.iter().any(is_decorated));
        let Some(definitions) = definitions.map(<[_]>::to_vec) else {
            // The callee may have a state, as a closure does. A recursive call changes no more than the first one.
            let state = self.value(callee).filter(|_| name != self.scope.function_name);
            return self.call_unknown(&arguments.with_first(state));
        };

        self.let_run(name);
        let mut any_result = None;
        for definition in definitions {
            let result = match definition {
                Stmt::FunctionDef(def) => {
                    let result = self.pass(def, Some(def.start()), arguments);
                    self.cached_result_of(def).or(result)
                }
                Stmt::ClassDef(class) => self.instantiate(class, arguments),
                _ => None,
            };
            any_result = self.heap.either(any_result, result);
        }
        any_result
    }

    fn instantiate(&mut self, class: &'a ast::StmtClassDef, arguments: &Arguments<'a>) -> Value {
        let mut methods = class.body.iter().filter_map(Stmt::as_function_def_stmt);
        let is_lazy = methods.clone().any(|method| matches!(method.name.as_str(), "__next__" | "__missing__"));

        // The constructor gets an object of its own, so that setting the attributes does not count as a change.
        let attributes = self.heap.new_object();
        match methods.find(|method| method.name.as_str() == "__init__") {
            Some(constructor) => {
                let unfinished = self.container_of(Some(attributes));
                self.pass(constructor, Some(constructor.start()), &arguments.with_first(unfinished));
            }
            None if class.bases().is_empty() && !self.methods.contains_key("__post_init__") => {
                let fields = self.any_argument(arguments);
                self.heap.either(Some(attributes), fields);
            }
            None => _ = self.call_unknown(arguments),
        }

        let instance = self.container_of(Some(attributes));
        if is_lazy { self.lazy(instance) } else { instance }
    }

    /// A method is known only by its name. So the call goes to each method of that name, and to the builtin one.
    fn call_method(&mut self, method: &'a ast::ExprAttribute, arguments: &Arguments<'a>) -> Value {
        let object = self.value(&method.value);
        let with_object = arguments.with_first(object);

        let own_methods = self.methods.get(method.attr.as_str()).map_or(&[][..], Vec::as_slice);
        if own_methods.len() > MAX_NAMESAKES {
            self.escape_methods(&method.attr, method);
            return self.call_unknown(&with_object);
        }

        let own_methods = own_methods.to_vec();
        let mut any_result = match library::effect_of_method(&method.attr) {
            Some(effect) if !self.is_class(&method.value) => self.apply(effect, &with_object),
            _ if own_methods.is_empty() => self.call_unknown(&with_object),
            _ => None,
        };

        for def in own_methods {
            let has_decorator = |name| def.decorator_list.iter().any(|it| last_name(&it.expression) == name);
            let passed = if has_decorator("classmethod") {
                &arguments.with_first(Some(self.any_class))
            } else if has_decorator("staticmethod") || self.is_class(&method.value) {
                arguments
            } else {
                &with_object
            };

            if !is_plain(&def.decorator_list) {
                self.call_unknown(passed);
            }
            let result = self.pass(def, Some(def.start()), passed);
            any_result = self.heap.either(any_result, result);
        }
        any_result
    }

    /// Gives the arguments to the parameters of a function, whose variables are in `scope`. Returns its result.
    fn pass(&mut self, def: &'a ast::StmtFunctionDef, scope: ScopeId, arguments: &Arguments<'a>) -> Value {
        let parameters = &def.parameters;
        let positional_count = parameters.posonlyargs.len() + parameters.args.len();

        for (position, parameter) in parameters.iter_non_variadic_params().enumerate() {
            let by_position = arguments.positional.get(position).filter(|_| position < positional_count);
            let by_name = arguments.keywords.iter().find(|(name, _)| *name == parameter.name().as_str());
            let value = by_position.or(by_name.map(|(_, value)| value)).copied().unwrap_or(arguments.unpacked);

            let variable = self.variable_in(scope, parameter.name());
            self.heap.either(Some(variable), value);
        }

        for variadic in parameters.vararg.iter().chain(&parameters.kwarg) {
            let surplus = arguments.positional.get(positional_count..).unwrap_or_default().to_vec();
            let items = self.any_argument(&Arguments { positional: surplus, ..arguments.clone() });
            let container = self.container_of(items);
            let variable = self.variable_in(scope, &variadic.name);
            self.heap.either(Some(variable), container);
        }
        Some(self.result_of(def))
    }

    fn any_argument(&mut self, arguments: &Arguments<'a>) -> Value {
        arguments.all().into_iter().fold(None, |all, value| self.heap.either(all, value))
    }

    fn call_imported(&mut self, path: String, arguments: &Arguments<'a>) -> Value {
        if is_special(&path) {
            return self.call_special(&path, arguments);
        }

        if matches!(&*path, "builtins.max" | "builtins.min") && arguments.positional.len() > 1 {
            return self.any_argument(arguments);
        }

        if let Some(effect) = library::effect_of_function(&path)
            && !is_method_of_table(&path)
        {
            if let ("builtins.next", Some(Some(iterator))) = (&*path, arguments.positional.first()) {
                self.heap.marks(*iterator).touched.get_or_insert(arguments.place.start());
            }
            let result = self.apply(effect, arguments);
            return if library::has_lazy_result(&path) { self.lazy(result) } else { result };
        }

        // In `tables.RATES.append(1)`, the part before the last name may be a module or a value.
        let Some((owner, name)) = path.rsplit_once('.') else { return self.call_unknown(arguments) };
        let is_module = !owner.contains('.');
        let object = (!is_module).then(|| self.imported_object(owner.to_owned()));
        match library::effect_of_method(name) {
            Some(effect) if !is_module => self.apply(effect, &arguments.with_first(object)),
            _ => {
                let callee = self.imported_object(path);
                self.call_unknown(&arguments.with_first(object).with_first(Some(callee)))
            }
        }
    }

    /// Calls a builtin that reaches variables or classes without naming them.
    fn call_special(&mut self, path: &str, arguments: &Arguments<'a>) -> Value {
        let place = &arguments.place;
        match (path.trim_start_matches("builtins."), arguments.positional.first()) {
            ("type", _) => Some(self.any_class),
            ("super", _) => Some(self.variable("self")),
            ("vars", Some(object)) => *object,
            ("locals" | "vars", _) if self.scope.id.is_some() => None,
            ("exec", _) => {
                // With a second argument, the code runs in other variables.
                let namespace = arguments.positional.get(1).copied().unwrap_or(Some(self.namespace));
                self.write(namespace, None, place);
                self.call_unknown(arguments)
            }
            ("eval", _) => {
                self.use_namespace(place);
                self.call_unknown(arguments)
            }
            _ => self.use_namespace(place),
        }
    }

    /// Returns the result of a function that only reads. `decimal.getcontext()` returns the settings of its module.
    fn result_of_reading(&mut self, path: &str) -> Value {
        let (owner, name) = path.rsplit_once('.')?;
        if library::is_standard_with_settings(owner) && name.starts_with("get") {
            return Some(self.imported_object(owner.to_owned()));
        }
        if library::has_lazy_result(path) { self.lazy(None) } else { None }
    }

    fn apply(&mut self, effect: Effect, arguments: &Arguments<'a>) -> Value {
        let place = &arguments.place;
        let (subject, others) = arguments.positional.split_first().map_or((None, &[][..]), |(it, rest)| (*it, rest));
        let others = Arguments { positional: others.to_vec(), ..arguments.clone() };

        match effect {
            Effect::Reads => {
                arguments.all().into_iter().for_each(|value| _ = self.items_of(value, place));
                None
            }
            Effect::Copies | Effect::Pairs => {
                let items = self.any_item(arguments);
                let copy = self.container_of(items);
                if effect == Effect::Pairs { self.container_of(copy) } else { copy }
            }
            Effect::Selects => {
                let item = self.items_of(subject, place);
                let other = self.any_argument(&others);
                self.heap.either(item, other)
            }
            Effect::Mixes => {
                let parts = self.any_part(arguments);
                self.container_of(parts)
            }
            Effect::Writes => {
                let stored = self.any_argument(&others);
                self.write(subject, stored, place);
                self.items_of(subject, place)
            }
            Effect::Extends => {
                let stored = self.any_part(&others);
                self.write(subject, stored, place);
                subject.map(|container| self.heap.any_part(container))
            }
        }
    }

    fn any_item(&mut self, arguments: &Arguments<'a>) -> Value {
        let mut all = None;
        for container in arguments.all() {
            let items = self.items_of(container, &arguments.place);
            all = self.heap.either(all, items);
        }
        all
    }

    /// Returns all that is inside the positional arguments, and the values of the keywords, as in `dict(pairs, a=b)`.
    fn any_part(&mut self, arguments: &Arguments<'a>) -> Value {
        let items = self.any_item(&Arguments { keywords: Vec::new(), ..arguments.clone() });
        let keywords = self.any_argument(&Arguments { positional: Vec::new(), ..arguments.clone() });

        let parts = self.heap.either(items, keywords);
        let container = self.container_of(parts)?;
        Some(self.heap.any_part(container))
    }
}

fn only_reads(path: &str) -> bool {
    library::effect_of_function(path) == Some(Effect::Reads) && !is_special(path) && !is_method_of_table(path)
}

fn is_special(path: &str) -> bool {
    matches!(path.strip_prefix("builtins."), Some("eval" | "exec" | "globals" | "locals" | "super" | "type" | "vars"))
}

/// Whether a name such as `keyword.kwlist.append` writes to a value of a standard module.
fn is_method_of_table(path: &str) -> bool {
    let Some((owner, name)) = path.rsplit_once('.') else { return false };
    let is_value = owner.contains('.') && library::package_of(owner) != "builtins";
    is_value && library::effect_of_method(name).is_some_and(Effect::is_writing)
}
