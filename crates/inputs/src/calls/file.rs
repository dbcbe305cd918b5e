//! What the scan of one file yields: its functions, its imports and its calls.

use std::{collections::BTreeMap, sync::Arc};

use foldhash::HashMap;
use records::Origin;
use ruff_python_ast::name::Name;

use super::value::{GlobalName, StaticArguments, StaticValue};

/// The functions, imports and calls of one file.
#[derive(Debug, Default)]
pub struct FileCalls {
    /// The file's path as a [`GlobalName::module`].
    pub(super) module: String,
    pub(super) folder: String,
    /// The global names. An import or an alias has the name that it stands for, and any other name has `None`.
    pub(super) globals: HashMap<Name, Option<GlobalName>>,
    /// The modules in statements `from … import *`.
    pub(super) star_imports: Vec<String>,
    /// The signatures of the functions, by `name` or `Class.name`.
    pub(super) functions: BTreeMap<String, CalleeSignature>,
    pub(super) calls: Vec<UnboundCall>,
    pub(super) secrets: Vec<String>,
    /// Whether this is a `conftest.py` with a fixture that all tests in its folder get.
    pub(super) sets_up_folder: bool,
}

#[derive(Debug)]
pub(super) struct CalleeSignature {
    pub line: u32,
    /// The parameters without `self`.
    pub parameters: Vec<CalleeParameter>,
    pub max_positional: usize,
    /// Whether the parameter after the positional ones is `*args`.
    pub is_variadic: bool,
}

#[derive(Debug)]
pub(super) struct CalleeParameter {
    pub name: String,
    pub is_required: bool,
}

/// A call whose callee has not been looked up yet.
#[derive(Debug)]
pub(super) struct UnboundCall {
    pub callee: GlobalName,
    /// The function in whose code or docstring the call is.
    pub caller: Arc<str>,
    pub origin: Origin,
    pub arguments: StaticArguments,
    /// The result that a test expects.
    pub expected: StaticValue,
    /// See [`records::KnownCall::is_binding`].
    pub is_binding: bool,
}

/// The [`GlobalName::module`] of a file.
pub(super) fn module_of(path: &str) -> String {
    format!("/{path}").trim_end_matches(".py").trim_end_matches("/__init__").to_owned()
}

pub(super) fn parent(path: &str) -> Option<&str> {
    path.rsplit_once('/').map(|(folder, _)| folder)
}
