//! Finds the methods that are functions in all but name. They are judged as functions, and not as getters.

use foldhash::{HashMap, HashSet};
use ruff_python_ast::{
    self as ast, Stmt,
    token::{TokenKind, Tokens},
};
use ruff_text_size::{Ranged, TextSize};

use crate::{
    statement::{Statement, contains_statement},
    stdlib,
};

/// With these names, a method can use its class or its object without naming them.
pub(super) const NAMES_THAT_NEED_THE_OBJECT: [&str; 7] =
    ["__class__", "dir", "eval", "exec", "locals", "super", "vars"];

/// A method that may become a function.
struct Method<'a> {
    node: &'a Stmt,
    name: &'a str,
    /// The names in its parameters and annotations. They may refer to members of the class.
    header_names: Vec<&'a str>,
    /// The methods that it calls on its object.
    called: HashSet<&'a str>,
}

/// Finds the methods of a module by its text and its tokens.
pub(super) struct MethodReader<'a> {
    pub source: &'a str,
    pub tokens: &'a Tokens,
}

impl<'a> MethodReader<'a> {
    /// The methods that do not use `self` or `cls`, except to call other such methods. Each has a further parameter and
    /// a `return`. Methods that would behave differently outside of their class are left out. Returns where each begins.
    pub(super) fn independent_methods(&self, statements: &[Statement<'a>]) -> HashSet<TextSize> {
        let (mut methods, mut module_names) = (HashSet::default(), None::<HashSet<&str>>);
        for class in statements.iter().filter_map(|statement| statement.node.as_class_def_stmt()) {
            let mut found: Vec<Method> = class.body.iter().filter_map(|node| self.method(node)).collect();
            if found.is_empty() {
                continue;
            }
            let module_names = module_names
                .get_or_insert_with(|| statements.iter().flat_map(|it| it.bound_names(self.source)).collect());
            let members: Vec<Statement> = class.body.iter().map(Statement::new).collect();
            let mut times_bound = HashMap::<&str, usize>::default();
            for name in members.iter().flat_map(|member| member.bound_names(self.source)) {
                *times_bound.entry(name).or_default() += 1;
            }
            found.retain(|Method { name, header_names, .. }| {
                // Otherwise, other functions would call this one instead of their own.
                let is_new_name =
                    !module_names.contains(name) && !stdlib::is_builtin(name) && times_bound.get(name) == Some(&1);
                is_new_name && !header_names.iter().any(|name| times_bound.contains_key(name))
            });
            // Removes the methods that call a dependent one, then those that call these, and so on.
            let mut callers = HashMap::<&str, Vec<&str>>::default();
            for method in &found {
                method.called.iter().for_each(|name| callers.entry(name).or_default().push(method.name));
            }
            let mut kept: HashSet<&str> = found.iter().map(|method| method.name).collect();
            let mut removed: Vec<&str> = callers.keys().copied().filter(|name| !kept.contains(name)).collect();
            while let Some(name) = removed.pop() {
                removed.extend(callers.remove(name).into_iter().flatten().filter(|caller| kept.remove(caller)));
            }
            found.retain(|method| kept.contains(method.name));
            methods.extend(found.iter().map(|method| method.node.start()));
        }
        methods
    }

    /// `None` if the statement is no method, or if its own code shows that it cannot become a function.
    fn method(&self, node: &'a Stmt) -> Option<Method<'a>> {
        let def = node.as_function_def_stmt().filter(|def| !def.is_async && !def.name.starts_with("__"))?;
        let object = object_of(def);
        let has_parameters =
            def.parameters.args.len() > usize::from(object.is_some()) && def.parameters.posonlyargs.is_empty();
        let is_plain =
            def.decorator_list.is_empty() || matches!(only_decorator(def), Some("staticmethod" | "classmethod"));
        if !has_parameters || !is_plain {
            return None;
        }
        let (mut names, mut header_names, mut called) = (Vec::new(), Vec::new(), HashSet::default());
        let tokens = self.tokens.in_range(def.range());
        for (at, token) in tokens.iter().enumerate().filter(|(_, token)| token.kind() == TokenKind::Name) {
            let name = &self.source[token.range()];
            // Python changes names like `__x` inside a class.
            if name.starts_with("__") && !name.ends_with("__") {
                return None;
            }
            if token.start() < object.map_or(def.name.end(), Ranged::end) || tokens[at - 1].kind() == TokenKind::Dot {
                continue;
            }
            if object.is_some_and(|object| object.name() == name) {
                let [dot, method, bracket] = tokens[at + 1..].first_chunk()?;
                let is_call = dot.kind() == TokenKind::Dot && bracket.kind() == TokenKind::Lpar;
                called.insert(is_call.then_some(&self.source[method.range()])?);
            }
            names.push(name);
            header_names.extend((token.start() < def.body.first()?.start()).then_some(name));
        }
        let name = def.name.as_str();
        let is_unusable =
            |other: &&str| *other == name || called.contains(other) || NAMES_THAT_NEED_THE_OBJECT.contains(other);
        let is_usable = !names.iter().any(is_unusable) && contains_statement(node, &Stmt::is_return_stmt);
        is_usable.then_some(Method { node, name, header_names, called })
    }
}

/// The parameter `self` or `cls`. A static method has none.
pub(super) fn object_of(def: &ast::StmtFunctionDef) -> Option<&ast::ParameterWithDefault> {
    def.parameters.args.first().filter(|_| only_decorator(def) != Some("staticmethod"))
}

fn only_decorator(def: &ast::StmtFunctionDef) -> Option<&str> {
    let [decorator] = &def.decorator_list[..] else { return None };
    Some(&decorator.expression.as_name_expr()?.id)
}
