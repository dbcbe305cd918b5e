//! Says whether two functions are the same. Duplicates, benchmarks, `--exclude` and `select` all ask here.
//!
//! A function is written as its syntax tree, followed by the helpers and constants that it reaches, in the order in which
//! it reaches them. That leaves out layout, comments, docstrings, annotations, bound names, and a class around it.

mod globals;
mod length;
#[cfg(test)]
mod tests;
mod writer;

use ruff_python_ast::Stmt;

use self::{globals::Globals, writer::Writer};
use crate::{
    Definition, Dependencies, Fingerprint, Module, UnnamedCode, dependencies::program_statements,
    unnamed_code::MIN_TOKENS,
};

/// A function with all that it needs, in a form that its copies share.
#[derive(Clone, Debug)]
pub struct CanonicalFunction {
    /// The name after `def`.
    pub name: String,
    code: UnnamedCode,
    /// The names of its variables and helpers, and those of the fields that it reads.
    names: String,
    fields: String,
}

impl CanonicalFunction {
    /// Equal for two functions if they are the same. In a long function, the names of fields do not count either.
    pub fn fingerprint(&self) -> Fingerprint {
        self.hash_with(&[if self.is_short() { &self.fields } else { "" }])
    }

    /// Equal if a dataset needs only one of two functions. A short one must also have the same names.
    pub fn duplicate_key(&self) -> Fingerprint {
        if self.is_short() { self.with_names(&self.name) } else { self.fingerprint() }
    }

    /// The fingerprint together with all names, if the function were called `name`.
    pub fn with_names(&self, name: &str) -> Fingerprint {
        self.hash_with(&[&self.fields, &self.names, name])
    }

    /// By this, near twins are found. A short function has none.
    pub fn into_unnamed(self) -> Option<UnnamedCode> {
        (!self.is_short()).then_some(self.code)
    }

    /// The last top-level function of a program. `None` if it has none, or does not parse.
    pub fn of_program(program: &str) -> Option<Self> {
        let last = |module: &Module| {
            let nodes = module.statements.iter().map(|statement| statement.node);
            Self::of(nodes.clone().rfind(|node| node.is_function_def_stmt())?, &Globals::of(nodes))
        };
        crate::with_module(program, last).ok()?
    }

    fn of<'a>(function: &'a Stmt, globals: &Globals<'a>) -> Option<Self> {
        let def = function.as_function_def_stmt()?;
        let Writer { tokens, names, fields, length, .. } = Writer::write(function, globals);
        Some(Self { name: def.name.to_string(), code: UnnamedCode { tokens, length }, names, fields })
    }

    fn is_short(&self) -> bool {
        self.code.length < MIN_TOKENS
    }

    fn hash_with(&self, texts: &[&str]) -> Fingerprint {
        Fingerprint::of(&[&self.code.tokens, texts.join("\0").as_bytes()].concat())
    }
}

impl Module<'_> {
    /// A function with its context.
    pub fn canonical(&self, definition: &Definition, dependencies: Option<&Dependencies>) -> CanonicalFunction {
        let globals = Globals::of(program_statements(definition, dependencies).map(|index| self.statement(index).node));
        CanonicalFunction::of(self.statement(definition.index).node, &globals).expect("a definition is a function")
    }

    /// Each function and method in a function's context, those inside them, and last the function itself.
    pub fn canonical_with_helpers(
        &self,
        definition: &Definition,
        dependencies: Option<&Dependencies>,
    ) -> Vec<CanonicalFunction> {
        self.each_canonical(program_statements(definition, dependencies), true)
    }

    /// Each function and method of the module, in order.
    pub fn canonical_functions(&self) -> Vec<CanonicalFunction> {
        self.each_canonical(0..self.statements.len(), false)
    }

    fn each_canonical(&self, indices: impl Iterator<Item = usize>, has_inner: bool) -> Vec<CanonicalFunction> {
        let nodes = Vec::from_iter(indices.map(|index| self.statement(index).node));
        let mut globals = Globals::of(nodes.iter().copied());
        let mut found = Vec::new();
        for node in nodes {
            globals.class = node.as_class_def_stmt();
            let members = globals.class.map_or(std::slice::from_ref(node), |class| &class.body);
            // Many unrelated classes have the same `__init__` or `__len__`.
            let is_special = |member: &&Stmt| member.as_function_def_stmt().is_some_and(|def| def.name.ends_with("__"));
            let members = members.iter().filter(|member| globals.class.is_none() || !is_special(member));
            for member in members {
                let inner = member.as_function_def_stmt().into_iter().flat_map(|def| &def.body);
                let functions = inner.filter(|_| has_inner).chain([member]);
                found.extend(functions.filter_map(|function| CanonicalFunction::of(function, &globals)));
            }
        }
        found
    }
}
