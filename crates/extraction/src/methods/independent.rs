//! Finds the *independent* methods, which are functions in all but name. They use `self` or `cls` only to call other
//! independent methods. With `--collect broad`, these methods are checked like ordinary functions. They are not
//! rejected as getters, which are methods that only look values up.

use foldhash::{HashMap, HashSet};
use python::{
    Module,
    statement::{Statement, contains_statement},
    stdlib,
};
use ruff_python_ast::{
    self as ast, Stmt,
    token::{Token, TokenKind},
};
use ruff_text_size::{Ranged, TextSize};

/// Through these names, a method can reach its class or its object without writing `self` or `cls`.
pub(super) const NAMES_THAT_NEED_THE_OBJECT: [&str; 7] =
    ["__class__", "dir", "eval", "exec", "locals", "super", "vars"];

/// A method whose own code would allow it to become a function.
struct CandidateMethod<'a> {
    node: &'a Stmt,
    name: &'a str,
    uses: UsedNames<'a>,
}

/// The names in the code of a method.
#[derive(Default)]
struct UsedNames<'a> {
    /// All names after the parameter `self`, except for attributes.
    all: Vec<&'a str>,
    /// The names in the parameters and annotations. These may refer to members of the class.
    in_header: Vec<&'a str>,
    /// The methods that are called on the object.
    called_methods: HashSet<&'a str>,
}

/// Returns the offsets at which the independent methods of a module start. Each has a parameter besides its object, and
/// a `return`. Methods that would behave differently outside of their class are left out.
pub(super) fn independent_methods(module: &Module) -> HashSet<TextSize> {
    let mut starts = HashSet::default();
    // These names are collected only when the first class has a candidate.
    let mut module_names: Option<HashSet<&str>> = None;

    for class in module.statements.iter().filter_map(|statement| statement.node.as_class_def_stmt()) {
        let mut candidates: Vec<_> = class.body.iter().filter_map(|node| CandidateMethod::of(module, node)).collect();
        if candidates.is_empty() {
            continue;
        }

        let module_names = module_names.get_or_insert_with(|| {
            module.statements.iter().flat_map(|statement| statement.bound_names(module.source)).collect()
        });
        remove_name_conflicts(&mut candidates, class, module_names, module.source);
        remove_callers_of_dependent_methods(&mut candidates);
        starts.extend(candidates.iter().map(|method| method.node.start()));
    }
    starts
}

/// Removes the methods whose name is taken, and those whose parameters or annotations refer to a member of the class.
fn remove_name_conflicts(
    candidates: &mut Vec<CandidateMethod>,
    class: &ast::StmtClassDef,
    module_names: &HashSet<&str>,
    source: &str,
) {
    let members: Vec<Statement> = class.body.iter().map(Statement::new).collect();
    let mut times_bound = HashMap::<&str, usize>::default();
    for name in members.iter().flat_map(|member| member.bound_names(source)) {
        *times_bound.entry(name).or_default() += 1;
    }

    candidates.retain(|CandidateMethod { name, uses, .. }| {
        // A new function with a taken name would get the calls that are meant for the other owner of the name.
        let is_name_free =
            !module_names.contains(name) && !stdlib::is_builtin(name) && times_bound.get(name) == Some(&1);
        let header_names_member = uses.in_header.iter().any(|used| times_bound.contains_key(used));
        is_name_free && !header_names_member
    });
}

/// Removes each candidate that calls a method which is not a candidate, directly or through other methods.
fn remove_callers_of_dependent_methods(candidates: &mut Vec<CandidateMethod>) {
    let mut callers = HashMap::<&str, Vec<&str>>::default();
    for method in candidates.iter() {
        for called in &method.uses.called_methods {
            callers.entry(called).or_default().push(method.name);
        }
    }

    let mut kept: HashSet<&str> = candidates.iter().map(|method| method.name).collect();
    let mut dependent: Vec<&str> = callers.keys().copied().filter(|name| !kept.contains(name)).collect();
    while let Some(name) = dependent.pop() {
        for caller in callers.remove(name).unwrap_or_default() {
            let was_kept = kept.remove(caller);
            if was_kept {
                dependent.push(caller);
            }
        }
    }

    candidates.retain(|method| kept.contains(method.name));
}

impl<'a> CandidateMethod<'a> {
    /// Returns `None` if the statement is no method, or if its own code shows that it cannot become a function.
    fn of(module: &Module<'a>, node: &'a Stmt) -> Option<Self> {
        let def = node.as_function_def_stmt().filter(|def| has_plain_header(def))?;
        let name = def.name.as_str();
        let uses = UsedNames::of(module, def)?;

        // The method and those that it calls become global functions. So the method must not use one of their names for
        // anything else, such as a variable.
        let is_conflict = |used: &&str| *used == name || uses.called_methods.contains(used);
        let needs_object = uses.all.iter().any(|used| NAMES_THAT_NEED_THE_OBJECT.contains(used));
        if needs_object || uses.all.iter().any(is_conflict) || !contains_statement(node, &Stmt::is_return_stmt) {
            return None;
        }
        Some(Self { node, name, uses })
    }
}

/// Whether the name, decorators and parameters of a method suit an ordinary function that is called with keywords.
fn has_plain_header(def: &ast::StmtFunctionDef) -> bool {
    if def.is_async || def.name.starts_with("__") || !def.parameters.posonlyargs.is_empty() {
        return false;
    }

    let has_further_parameter = def.parameters.args.len() > usize::from(object_of(def).is_some());
    let has_plain_decorators =
        def.decorator_list.is_empty() || matches!(only_decorator(def), Some("staticmethod" | "classmethod"));
    has_further_parameter && has_plain_decorators
}

impl<'a> UsedNames<'a> {
    /// Returns `None` if the method contains a private name, or uses its object for anything but calling methods.
    fn of(module: &Module<'a>, def: &ast::StmtFunctionDef) -> Option<Self> {
        let object = object_of(def);
        let object_end = object.map_or(def.name.end(), Ranged::end);
        let body_start = def.body.first()?.start();

        let mut uses = Self::default();
        let tokens = module.tokens.in_range(def.range());
        for (position, token) in tokens.iter().enumerate().filter(|(_, token)| token.kind() == TokenKind::Identifier) {
            let name = &module.source[token.range()];
            // Python renames `__x` to `_Class__x` inside a class, so it would mean something else in a function.
            if name.starts_with("__") && !name.ends_with("__") {
                return None;
            }
            if token.start() < object_end || tokens[position - 1].kind() == TokenKind::Dot {
                continue;
            }

            if object.is_some_and(|object| object.name() == name) {
                let method = called_method(&tokens[position + 1..])?;
                uses.called_methods.insert(&module.source[method.range()]);
            }
            uses.all.push(name);
            if token.start() < body_start {
                uses.in_header.push(name);
            }
        }
        Some(uses)
    }
}

/// Returns the token `name`, if the tokens start with `.name(`.
fn called_method(tokens: &[Token]) -> Option<&Token> {
    let [dot, method, bracket] = tokens.first_chunk()?;
    (dot.kind() == TokenKind::Dot && bracket.kind() == TokenKind::Lpar).then_some(method)
}

/// Returns the parameter `self` or `cls`. A static method has none.
pub(super) fn object_of(def: &ast::StmtFunctionDef) -> Option<&ast::ParameterWithDefault> {
    if only_decorator(def) == Some("staticmethod") { None } else { def.parameters.args.first() }
}

/// Returns the name of the decorator, if the function has exactly one and that is a plain name.
fn only_decorator(def: &ast::StmtFunctionDef) -> Option<&str> {
    let [decorator] = &def.decorator_list[..] else { return None };
    Some(&decorator.expression.as_name_expr()?.id)
}
