//! Decides whether two functions are the same. The checks for duplicates and benchmarks, `--exclude` and `select` all
//! use this module.
//!
//! A function is written as its syntax tree, followed by the helpers and constants that it reaches, in the order in
//! which it reaches them. This *canonical* form leaves out layout, comments, docstrings, annotations, the names that
//! the code binds, and a class around the function. A function is short if it has fewer than `MIN_TOKENS` tokens.

mod globals;
mod length;
mod local_names;
#[cfg(test)]
mod tests;
mod writer;

use python::Module;
use ruff_python_ast::Stmt;

use self::{globals::Globals, writer::CanonicalWriter};
use crate::{
    Definition, Dependencies, Fingerprint, UnnamedCode, dependencies::program_statements, unnamed_code::MIN_TOKENS,
};

/// A function with all that it needs, in a canonical form that is the same for all copies of the function.
#[derive(Clone, Debug)]
pub struct CanonicalFunction {
    /// The name after `def`.
    pub name: String,
    code: UnnamedCode,
    /// The names of the variables and helpers, which `code` has as numbers.
    names: String,
    /// The names of the fields that the code reads, such as the `price` of `row.price`. `code` has them as numbers too.
    fields: String,
}

impl CanonicalFunction {
    /// Returns a hash that is equal for two functions if they are the same. The names of fields count only in a short
    /// function.
    pub fn fingerprint(&self) -> Fingerprint {
        let fields = if self.is_short() { &self.fields } else { "" };
        self.hash_with(&[fields])
    }

    /// Returns a hash that is equal for two functions if a dataset needs only one of them. Short functions must also
    /// have the same names.
    pub fn duplicate_key(&self) -> Fingerprint {
        if self.is_short() { self.with_names(&self.name) } else { self.fingerprint() }
    }

    /// Returns a hash of the code together with all its names, as if the function were called `name`.
    pub fn with_names(&self, name: &str) -> Fingerprint {
        self.hash_with(&[&self.fields, &self.names, name])
    }

    /// Returns the code without its names. This form is used to find near-duplicates, which differ in only a few
    /// tokens. Returns `None` for a short function.
    pub fn into_unnamed(self) -> Option<UnnamedCode> {
        (!self.is_short()).then_some(self.code)
    }

    /// Returns the last top-level function of a program, or `None` if the program has none or does not parse.
    pub fn of_program(program: &str) -> Option<Self> {
        let last_function = |module: &Module| {
            let nodes = || module.statements.iter().map(|statement| statement.node);
            let function = nodes().rfind(|node| node.is_function_def_stmt())?;
            Self::of(function, &Globals::of(nodes()))
        };
        python::with_module(program, last_function).ok()?
    }

    /// Returns `None` if the statement is not a function.
    fn of<'a>(function: &'a Stmt, globals: &Globals<'a>) -> Option<Self> {
        let def = function.as_function_def_stmt()?;
        let CanonicalWriter { tokens, names, fields, length, .. } = CanonicalWriter::write(function, globals);
        Some(Self { name: def.name.to_string(), code: UnnamedCode { tokens, length }, names, fields })
    }

    fn is_short(&self) -> bool {
        self.code.length < MIN_TOKENS
    }

    fn hash_with(&self, texts: &[&str]) -> Fingerprint {
        Fingerprint::of(&[&self.code.tokens, texts.join("\0").as_bytes()].concat())
    }
}

/// Whether the functions that are defined directly inside another function are listed too.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InnerFunctions {
    Listed,
    Skipped,
}

/// Returns the canonical form of a function with its context, which is the code of the module that it needs.
pub fn canonical(module: &Module, definition: &Definition, dependencies: Option<&Dependencies>) -> CanonicalFunction {
    let globals = Globals::of(program_statements(definition, dependencies).map(|index| module.statement(index).node));
    CanonicalFunction::of(module.statement(definition.index).node, &globals).expect("a definition is a function")
}

/// Returns each function and method in a function's context, and last the function itself. The functions inside
/// each of them come directly before it.
pub fn canonical_with_helpers(
    module: &Module,
    definition: &Definition,
    dependencies: Option<&Dependencies>,
) -> Vec<CanonicalFunction> {
    each_canonical(module, program_statements(definition, dependencies), InnerFunctions::Listed)
}

/// Returns each function and method of the module, in order.
pub fn canonical_functions(module: &Module) -> Vec<CanonicalFunction> {
    each_canonical(module, 0..module.statements.len(), InnerFunctions::Skipped)
}

fn each_canonical(
    module: &Module,
    indices: impl Iterator<Item = usize>,
    inner_functions: InnerFunctions,
) -> Vec<CanonicalFunction> {
    let nodes = Vec::from_iter(indices.map(|index| module.statement(index).node));
    let mut globals = Globals::of(nodes.iter().copied());
    let mut found = Vec::new();

    for node in nodes {
        globals.class = node.as_class_def_stmt();
        let candidates = globals.class.map_or(std::slice::from_ref(node), |class| &class.body);

        for candidate in candidates {
            let Stmt::FunctionDef(def) = candidate else { continue };
            // Many unrelated classes have the same `__init__` or `__len__`.
            let is_special_method = globals.class.is_some() && def.name.ends_with("__");
            if is_special_method {
                continue;
            }

            if inner_functions == InnerFunctions::Listed {
                found.extend(def.body.iter().filter_map(|inner| CanonicalFunction::of(inner, &globals)));
            }
            found.extend(CanonicalFunction::of(candidate, &globals));
        }
    }
    found
}
