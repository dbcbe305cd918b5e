//! Finds the given code of a program, which its prompt must show.
//!
//! The program's other top-level functions, besides the function that the prompt asks for, are its helpers.

use std::{collections::BTreeSet, ops::Range};

use python::{
    Module, Statement,
    literals::Literal,
    statement::is_import,
    stdlib::is_builtin,
    syntax::{
        Names, Nodes, assignment, byte_range, function, is_remark, last_name, mentioned, reads, text_length, variable,
    },
    with_module,
};
use ruff_python_ast::{Expr, Stmt, StmtFunctionDef};
use ruff_source_file::LineRanges;
use ruff_text_size::Ranged;

use super::{
    annotations::{annotations, quoted_names},
    inner_literals::{InnerLiteralKind, MAX_INNER_PATTERN_CHARS, MAX_PATTERN_CHARS, uninferable_literals},
    layout::arranged,
    names::{all_names, take_free_name},
};

/// The part of a program that its prompt shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Given {
    /// Code that runs on its own, without the function. Empty if nothing is needed.
    pub source: String,
    /// The byte ranges of the given statements in the program, without imports.
    pub bytes: Vec<Range<u32>>,
    /// The names of the given functions.
    pub helpers: Vec<String>,
}

/// Finds the code that the prompt for the function must show. That is classes, tables, constants, long regular
/// expressions, what the signature or the `examples` mention, and all that these need.
///
/// With `with_helpers`, all other functions and more of the regular expressions are shown too.
pub fn given(program: &str, name: &str, examples: &[&str], with_helpers: bool) -> Given {
    with_module(program, |module| given_in(module, name, examples, with_helpers)).ok().flatten().unwrap_or_default()
}

fn given_in(module: &Module, name: &str, examples: &[&str], with_helpers: bool) -> Option<Given> {
    let def = function(module, name)?;
    let patterns = Nodes::of_module(module).patterns();

    let mut needed = names_in_signature(module, def);
    needed.extend(examples.iter().flat_map(|example| mentioned(example)));
    let chosen = choose_statements(module, def, &mut needed, |node| is_uninferable(node, &patterns, with_helpers));

    let mut given = Given::default();
    let mut literals = GivenLiterals::new(module, &needed);
    // A regular expression is shown if it is longer than this limit. `MAX_PATTERN_CHARS` is the lower limit, so more
    // regular expressions are shown when the helpers are shown.
    let max_pattern_chars = if with_helpers { MAX_PATTERN_CHARS } else { MAX_INNER_PATTERN_CHARS };
    for (index, statement) in module.statements.iter().enumerate() {
        if chosen.contains(&index) || is_import(statement.node) {
            given.add_statement(statement.node, module.source);
        } else if let Stmt::FunctionDef(hidden_function) = statement.node {
            // This function stays hidden. Those of its literals that nobody can infer from examples are shown as
            // top-level constants.
            let body = Nodes::of(&hidden_function.body);
            for (literal, kind) in uninferable_literals(&body, &patterns, max_pattern_chars) {
                let assignment = body.assignment_of(literal);
                given.bytes.extend(assignment.map(|assignment| byte_range(assignment.range)));
                literals.add(literal, kind, assignment.map(|assignment| assignment.variable));
            }
        }
    }

    // All imports were copied. `arranged` removes those that are not needed.
    given.source = arranged(&(given.source + &literals.definitions), &needed);
    Some(given)
}

impl Given {
    fn add_statement(&mut self, statement: &Stmt, program: &str) {
        self.source.extend([&program[statement.range()], "\n"]);
        if !is_import(statement) {
            self.bytes.push(byte_range(statement));
        }
        if let Stmt::FunctionDef(helper) = statement {
            self.helpers.push(helper.name.to_string());
        }
    }
}

/// Returns the names in the defaults, decorators and annotations of the function.
fn names_in_signature(module: &Module, def: &StmtFunctionDef) -> Names {
    let mut nodes = module.statements.iter().map(|statement| statement.node);
    let statement = nodes.find(|node| node.range() == def.range());
    let annotated = statement.map(|statement| annotations(statement, module.source)).unwrap_or_default();
    let types = || annotated.iter().map(|(annotation, _)| *annotation);

    let defaults = def.parameters.iter().filter_map(|parameter| parameter.default());
    let decorators = def.decorator_list.iter().map(|decorator| &decorator.expression);
    let expressions = defaults.chain(decorators).chain(types());
    let parts = expressions.flat_map(|expression| Nodes::of_expression(expression).expressions);

    let mut names: Names = parts.filter_map(variable).map(str::to_owned).collect();
    names.extend(types().flat_map(quoted_names));
    names
}

/// A top-level statement that can be shown without the function.
struct ShowableStatement<'m, 'a> {
    /// Its index in the module.
    index: usize,
    statement: &'m Statement<'a>,
    /// Whether it is shown even if nothing needs it.
    is_wanted: bool,
}

/// Returns the indices of the top-level statements that are wanted, or that bind a `needed` name. Every name that a
/// chosen statement reads or defines is added to `needed`, which can cause more statements to be chosen.
fn choose_statements(
    module: &Module,
    def: &StmtFunctionDef,
    needed: &mut Names,
    is_wanted: impl Fn(&Stmt) -> bool,
) -> BTreeSet<usize> {
    let mut candidates = showable_statements(module, def, is_wanted);
    let mut chosen = BTreeSet::new();

    loop {
        let must_be_shown = |candidate: &ShowableStatement| {
            candidate.is_wanted
                || candidate.statement.bound_names(module.source).iter().any(|name| needed.contains(*name))
        };
        let Some(position) = candidates.iter().position(must_be_shown) else { return chosen };

        let ShowableStatement { index, statement, .. } = candidates.swap_remove(position);
        chosen.insert(index);
        needed.extend(reads(statement));
        if !is_import(statement.node) {
            needed.extend(statement.bound_names(module.source).into_iter().map(str::to_owned));
        }
    }
}

/// Returns the top-level statements that can run without the function `def`.
fn showable_statements<'m, 'a>(
    module: &'m Module<'a>,
    def: &StmtFunctionDef,
    is_wanted: impl Fn(&Stmt) -> bool,
) -> Vec<ShowableStatement<'m, 'a>> {
    // The function, the helpers that use it, and the names whose values are computed from these.
    let mut dependent_names = vec![def.name.as_str()];
    let mut showable = Vec::new();

    for (index, statement) in module.statements.iter().enumerate() {
        let bound_names = statement.bound_names(module.source);
        // This maps each global name that the statement reads to `true` if it is read as soon as the statement runs,
        // and to `false` if it is read only when a function is called later.
        let free_names = &statement.facts().free_names;
        let reads_dependent = dependent_names.iter().any(|name| free_names.contains_key(*name));
        let reads_dependent_now = dependent_names.iter().any(|name| free_names.get(*name) == Some(&true));

        if !reads_dependent_now && !bound_names.contains(&def.name.as_str()) {
            showable.push(ShowableStatement { index, statement, is_wanted: is_wanted(statement.node) });
        }
        if reads_dependent_now || (reads_dependent && statement.node.is_function_def_stmt()) {
            dependent_names.extend(bound_names);
        }
    }
    showable
}

/// Whether a top-level statement must be shown for its own sake. `patterns` are the regular expressions of the program.
fn is_uninferable(statement: &Stmt, patterns: &[&Expr], with_helpers: bool) -> bool {
    if statement.is_function_def_stmt() {
        return with_helpers;
    }
    // Any other statement that is no assignment, such as a class or a loop, is shown unless it is an import or only
    // writes a message.
    let Some((_, value)) = assignment(statement) else { return !is_import(statement) && !is_remark(statement) };

    // A statement that just defines a regular expression, as `P = re.compile('…')` does, can be inferred if the
    // expression is short.
    if matches!(value, Expr::Call(_) | Expr::Attribute(_) | Expr::StringLiteral(_))
        && let Some(pattern) = patterns.iter().find(|pattern| value.range().contains_range(pattern.range()))
        && pattern.is_literal_expr()
    {
        return with_helpers || text_length(pattern) > MAX_PATTERN_CHARS;
    }

    // A lambda with a name is a helper like any other function.
    if value.is_lambda_expr() {
        return with_helpers;
    }
    // Loggers, type variables and sentinels tell a reader nothing.
    !matches!(last_name(value), "getLogger" | "TypeVar" | "object")
}

/// Collects literals from inside of functions, and defines each as a top-level constant.
struct GivenLiterals<'m, 'a> {
    module: &'m Module<'a>,
    /// The global names that the program, its signature or its examples use.
    used_globals: Names,
    /// The names that a new constant cannot get.
    taken_names: Names,
    /// The sources of the literals so far. A literal that occurs twice is defined once.
    known_sources: BTreeSet<String>,
    /// The code that defines the constants.
    definitions: String,
}

impl<'m, 'a> GivenLiterals<'m, 'a> {
    fn new(module: &'m Module<'a>, needed: &Names) -> Self {
        Self {
            module,
            used_globals: module.statements.iter().flat_map(reads).chain(needed.iter().cloned()).collect(),
            taken_names: &all_names(module) | needed,
            known_sources: BTreeSet::new(),
            definitions: String::new(),
        }
    }

    /// Defines a constant for `literal`. `local_name` is the variable to which its function assigns it, if there is
    /// one.
    fn add(&mut self, literal: &Expr, kind: InnerLiteralKind, local_name: Option<&str>) {
        let source = standalone(self.module.source, literal);
        if self.known_sources.contains(&source) {
            return;
        }

        let name = match local_name {
            Some(name) if self.has_no_other_meaning(name) => name.to_owned(),
            Some(name) => take_free_name(&name.to_uppercase(), &mut self.taken_names),
            None => take_free_name(kind.default_name(), &mut self.taken_names),
        };
        self.definitions += &format!("{name} = {source}\n");
        self.known_sources.insert(source);
    }

    /// Whether a local name is bound in only one place, and means nothing else anywhere in the program.
    fn has_no_other_meaning(&self, name: &str) -> bool {
        let locals = self.module.statements.iter().flat_map(|statement| &statement.facts().local_names);
        let is_bound_once = locals.filter(|local| *local == name).count() == 1;
        is_bound_once && !self.used_globals.contains(name) && !self.module.binds(name) && !is_builtin(name)
    }
}

/// Returns the source of a literal for a top-level assignment. The indentation of the enclosing function is removed,
/// unless that would change the value of the literal.
fn standalone(source: &str, literal: &Expr) -> String {
    let text = &source[literal.range()];
    let line = source.line_str(literal.start());
    let indentation = &line[..line.len() - line.trim_start().len()];

    let dedented = text.replace(&format!("\n{indentation}"), "\n");
    // Strings that are joined across several lines parse only inside parentheses.
    let in_parentheses = format!("(\n    {}\n)", dedented.replace('\n', "\n    "));
    let has_same_value = |choice: &String| Literal::parse(choice) == Literal::of(literal);
    [dedented, in_parentheses, text.to_owned()].into_iter().find(has_same_value).unwrap_or_else(|| format!("({text})"))
}
