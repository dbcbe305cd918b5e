//! Static checks (*screens*) for functions that run but give no useful samples, such as generators.

use records::reason::Reason;
use ruff_python_ast::{Expr, Stmt};

use super::{
    Bindings, Definition, Dependencies, Module,
    dependencies::{ImportedName, program_statements},
    presentation::syntax::Nodes,
    scope::defined_names,
    statement::is_import,
    stdlib, with_module,
};

/// Parameters that example inputs cannot contain.
const UNWRITABLE_PARAMETERS: &[&str] = &["self", "cls", "request"];

/// Builtins that read something from outside the program.
const EXTERNAL_BUILTINS: &[(&str, &str)] = &[
    ("__import__", "a module by name"),
    ("breakpoint", "input"),
    ("help", "input"),
    ("input", "input"),
    ("open", "files"),
];

/// Members of allowed modules that read something from outside the program.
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

/// These read the clock if they get one of the [`TEXTS_FOR_NOW`]. The second execution cannot shift their clock.
const TIME_PARSERS: &[&str] =
    &["numpy.datetime64", "pandas.Period", "pandas.Timestamp", "pandas.date_range", "pandas.to_datetime"];
const TEXTS_FOR_NOW: &[&str] = &["'now'", "\"now\"", "'today'", "\"today\""];

/// Members of `random` that draw no number themselves.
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
    /// The screens that a function fails, each with a description.
    pub fn failed_screens(&self, definition: &Definition, dependencies: &Dependencies) -> Vec<(Reason, String)> {
        let statement = self.module.statement(definition.index);
        let (Stmt::FunctionDef(def), facts) = (statement.node, statement.facts()) else {
            return Vec::new();
        };
        let mut failed = Vec::new();
        if facts.is_generator {
            failed.push((Reason::Generator, "returns a generator".to_owned()));
        }
        let required = def.parameters.iter_non_variadic_params().filter(|parameter| parameter.default().is_none());
        let is_unwritable = |name: &&str| {
            UNWRITABLE_PARAMETERS.contains(name) && definition.parameters.iter().any(|parameter| parameter == name)
        };
        if let Some(name) = required.map(|p| p.name().as_str()).find(is_unwritable) {
            failed.push((Reason::UnwritableParameter, format!("needs a value for `{name}`")));
        } else if let Some(first) = def.parameters.posonlyargs.first() {
            // Example inputs are keyword arguments.
            failed.push((Reason::UnwritableParameter, format!("`{}` is positional-only", first.name())));
        }
        // These builtins can read the arguments without naming them.
        let reads_all = ["eval", "exec", "locals", "vars"].iter().any(|name| facts.builtins.contains(*name));
        if !facts.uses_parameters && !reads_all {
            failed.push((Reason::TrivialBody, "does not use its arguments".to_owned()));
        }
        if let Some(name) =
            program_statements(definition, Some(dependencies)).find_map(|index| self.changed_name(index))
        {
            failed.push((Reason::ChangedGlobal, format!("the module changes `{name}` after its definition")));
        }
        if let Some(read) =
            program_statements(definition, Some(dependencies)).find_map(|index| self.external_read(index))
        {
            failed.push((Reason::ReadsOutside, read));
        }
        failed
    }

    /// A name that the statement defines and that the module changes later. Setting an attribute of an imported module does
    /// not count.
    fn changed_name(&self, index: usize) -> Option<&str> {
        let node = self.module.statement(index).node;
        defined_names(node).into_iter().find(|name| !is_import(node) && self.changed_names.contains(name))
    }

    /// The first thing that the statement reads from outside the program.
    fn external_read(&self, index: usize) -> Option<String> {
        let facts = self.module.statement(index).facts();
        let is_external = |(name, _): &&(&str, _)| facts.builtins.contains(*name);
        if let Some((name, what)) = EXTERNAL_BUILTINS.iter().find(is_external) {
            return Some(format!("`{name}` reads {what}"));
        }
        let may_read = |imported: ImportedName| {
            stdlib::may_read_outside(&imported.full_name)
                || ["numpy", "pandas"].iter().any(|it| imported.full_name.starts_with(it))
        };
        if !facts.free_names.keys().filter_map(|name| self.imported(name)).any(may_read) {
            return None;
        }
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
        let draws = |name: &&&str| name.starts_with("random.") && !RANDOM_STATE_MEMBERS.contains(*name);
        let drawn = used.iter().find(draws).filter(|_| !used.contains(&"random.seed"));
        drawn.map(|name| format!("`{name}` reads randomness without a seed"))
    }
}
