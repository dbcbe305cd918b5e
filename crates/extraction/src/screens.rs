//! Finds functions that would run but give no useful samples, such as generators. These screens look only at the
//! source.

use python::{
    Module, changes::changed_names, scope::defined_names, statement::is_import, stdlib, syntax::Nodes, with_module,
};
use records::reason::Reason;
use ruff_python_ast::{Expr, Stmt, StmtFunctionDef};

use super::{Definition, Dependencies, dependencies::program_statements, wrappers::decorator_without_keywords};
use crate::{Bindings, bindings::ImportedName};

/// Parameters for which no value can be written in an example call, because they need an object of the surrounding
/// application.
const UNWRITABLE_PARAMETERS: &[&str] = &["self", "cls", "request"];

/// With these builtins, a function can read its arguments without naming them.
const INTROSPECTING_BUILTINS: [&str; 4] = ["eval", "exec", "locals", "vars"];

/// Builtins that read something from outside the program, each with what it reads.
const EXTERNAL_BUILTINS: &[(&str, &str)] = &[
    ("__import__", "a module by name"),
    ("breakpoint", "input"),
    ("help", "input"),
    ("input", "input"),
    ("open", "files"),
];

/// Members of allowed modules that read something from outside the program, each with what it reads.
const EXTERNAL_MEMBERS: &[(&str, &str)] = &[
    ("datetime.date.today", "the clock"),
    ("datetime.datetime.now", "the clock"),
    ("datetime.datetime.today", "the clock"),
    ("datetime.datetime.utcnow", "the clock"),
    ("pandas.Timestamp.now", "the clock"),
    ("pandas.Timestamp.today", "the clock"),
    ("pandas.Timestamp.utcnow", "the clock"),
    ("random.SystemRandom", "randomness without a seed"),
    ("uuid.getnode", "the machine's address"),
    ("uuid.uuid1", "the clock"),
    ("uuid.uuid4", "randomness without a seed"),
];

/// These functions read the clock if they get one of the [`TEXTS_FOR_NOW`]. The sandbox runs each call a second time
/// with a shifted clock, but it cannot shift the clock of these packages.
const TIME_PARSERS: &[&str] =
    &["numpy.datetime64", "pandas.Period", "pandas.Timestamp", "pandas.date_range", "pandas.to_datetime"];
const TEXTS_FOR_NOW: &[&str] = &["'now'", "\"now\"", "'today'", "\"today\""];

/// Members of `random` that only manage the state of a generator, and do not produce random numbers.
const RANDOM_STATE_MEMBERS: &[&str] = &["random.Random", "random.getstate", "random.seed", "random.setstate"];

/// Whether a program reads `__module__`. Its value depends on where the program runs.
pub fn reads_module_name(program: &str) -> bool {
    const NAME: &str = "__module__";

    let is_read = |node: &Expr| match node {
        Expr::Attribute(attribute) => attribute.attr.as_str() == NAME && attribute.ctx.is_load(),
        Expr::StringLiteral(text) => text.value.to_str() == NAME,
        _ => false,
    };
    let has_read = |module: &Module| Nodes::of_module(module).expressions.into_iter().any(is_read);

    program.contains(NAME) && with_module(program, has_read) == Ok(true)
}

impl Bindings<'_, '_> {
    /// Returns the screens that a function fails, each with a description.
    pub fn failed_screens(&self, definition: &Definition, dependencies: &Dependencies) -> Vec<(Reason, String)> {
        let statement = self.module.statement(definition.index);
        let Stmt::FunctionDef(def) = statement.node else { return Vec::new() };
        let facts = statement.facts();
        let mut failed = Vec::new();

        if facts.is_generator {
            failed.push((Reason::Generator, "returns a generator".to_owned()));
        }
        if let Some(problem) = unwritable_parameter(def, definition) {
            failed.push((Reason::UnwritableParameter, problem));
        }

        if self.allowed_imports.is_exact
            && let Some(decorator) = decorator_without_keywords(self.module, def)
        {
            failed.push((Reason::UnwritableParameter, format!("takes no keywords, because of `@{decorator}`")));
        }

        let may_read_all_arguments = INTROSPECTING_BUILTINS.iter().any(|name| facts.builtins.contains(*name));
        if !facts.uses_parameters && !may_read_all_arguments {
            failed.push((Reason::TrivialBody, "does not use its arguments".to_owned()));
        }

        let program = || program_statements(definition, Some(dependencies));
        if !self.allowed_imports.is_exact
            && let Some(name) = self.changed_name(program())
        {
            failed.push((Reason::ChangedGlobal, format!("the module changes `{name}` after its definition")));
        }
        if let Some(read) = program().find_map(|index| self.external_read(index)) {
            failed.push((Reason::ReadsOutside, read));
        }
        failed
    }

    /// Returns a name that one of these statements defines, and that the module changes directly. Setting an attribute
    /// of an imported module does not count.
    fn changed_name(&self, statements: impl Iterator<Item = usize>) -> Option<&str> {
        let changed = changed_names(self.module.statements.iter().map(|statement| statement.node));

        let definitions = statements.map(|index| self.module.statement(index).node).filter(|node| !is_import(node));
        definitions.flat_map(defined_names).find(|name| changed.contains(name))
    }

    /// Describes the first thing that the statement reads from outside the program.
    fn external_read(&self, index: usize) -> Option<String> {
        let facts = self.module.statement(index).facts();
        if let Some((name, what)) = EXTERNAL_BUILTINS.iter().find(|(name, _)| facts.builtins.contains(*name)) {
            return Some(format!("`{name}` reads {what}"));
        }

        // Most statements use no package that can read from outside. This quick check skips the slower analysis for
        // them.
        let mut imports = facts.free_names.keys().filter_map(|name| self.imported(name));
        if !imports.any(|imported| has_external_members(&imported)) {
            return None;
        }
        self.external_read_through_import(index)
    }

    fn external_read_through_import(&self, index: usize) -> Option<String> {
        let used: Vec<&str> = self.imported_names(index).iter().map(|imported| &*imported.full_name).collect();
        for name in &used {
            if let Some((_, what)) = EXTERNAL_MEMBERS.iter().find(|(member, _)| member == name) {
                return Some(format!("`{name}` reads {what}"));
            }
        }

        if let Some(name) = used.iter().find(|name| TIME_PARSERS.contains(name))
            && TEXTS_FOR_NOW.iter().any(|text| self.module.statement_source(index).contains(text))
        {
            return Some(format!("`{name}` reads the clock"));
        }

        // A statement that sets the seed itself draws the same numbers each time.
        if used.contains(&"random.seed") {
            return None;
        }
        let name = used.iter().find(|name| name.starts_with("random.") && !RANDOM_STATE_MEMBERS.contains(name))?;
        Some(format!("`{name}` reads randomness without a seed"))
    }
}

/// Describes a parameter for which example inputs cannot give a value.
fn unwritable_parameter(def: &StmtFunctionDef, definition: &Definition) -> Option<String> {
    let required = def.parameters.iter_non_variadic_params().filter(|parameter| parameter.default().is_none());
    let is_unwritable = |name: &&str| {
        UNWRITABLE_PARAMETERS.contains(name) && definition.parameters.iter().any(|parameter| parameter == name)
    };
    if let Some(name) = required.map(|parameter| parameter.name().as_str()).find(is_unwritable) {
        return Some(format!("needs a value for `{name}`"));
    }

    // Example inputs are passed by keyword, which a positional-only parameter does not allow.
    let positional_only = def.parameters.posonlyargs.first()?;
    Some(format!("`{}` is positional-only", positional_only.name()))
}

/// Whether the name belongs to a package with members that read the clock or random numbers.
fn has_external_members(imported: &ImportedName) -> bool {
    let name = &imported.full_name;
    stdlib::may_read_outside(name) || name.starts_with("numpy") || name.starts_with("pandas")
}
