//! Finds the code that a prompt must show, because nobody can infer it from examples.

use std::ops::Range;

use ruff_python_ast::{CmpOp, Expr, Operator, Stmt, StmtFunctionDef};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange};

use super::{
    annotations::{annotations, quoted_names},
    constants::messages,
    layout::arranged,
    names::{all_names, free_name},
    syntax::{Names, Nodes, assignment, function, is_remark, last_name, mentioned, reads, text_of, variable},
};
use crate::{Module, literals::Literal, statement::is_import, stdlib::is_builtin, with_module};

/// The longest patterns that count as inferable, in characters: at the top level, and inside a function.
pub(super) const MAX_PATTERN: usize = 25;
pub(super) const MAX_INNER_PATTERN: usize = 35;
const MIN_TABLE_ENTRIES: usize = 5;
/// Weights are numbers that the function pairs or multiplies with other values.
const MIN_WEIGHTS: usize = 3;
const MIN_ALPHABET_LENGTH: usize = 12;

/// The part of a program that its prompt shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Given {
    /// Code that runs on its own, without the function. Empty if nothing is needed.
    pub source: String,
    /// The bytes of the given statements in the program, without imports.
    pub bytes: Vec<Range<u32>>,
    /// The names of the given functions.
    pub helpers: Vec<String>,
}

/// Finds classes, tables, constants, long patterns, what the signature or the `examples` mention, and all that these
/// need. `with_helpers` adds all other functions and patterns.
pub fn given(program: &str, name: &str, examples: &[&str], with_helpers: bool) -> Given {
    let found = with_module(program, |module| {
        let def = function(module, name)?;
        let patterns = Nodes::of_module(module).patterns();
        let mut needed = signature_names(module, def);
        needed.extend(examples.iter().flat_map(|it| mentioned(it)));
        let is_given = choose(module, def, &mut needed, |it| is_uninferable(it, &patterns, with_helpers));
        let mut taken = &all_names(module) | &needed;
        let globals: Names = module.statements.iter().flat_map(reads).chain(needed.iter().cloned()).collect();
        // A literal keeps the name of its variable if that name means nothing else anywhere.
        let is_unique = |name: &str| {
            let locals = module.statements.iter().flat_map(|it| &it.facts().local_names);
            locals.filter(|it| *it == name).count() == 1
                && !globals.contains(name)
                && !module.binds(name)
                && !is_builtin(name)
        };
        let (mut source, mut literals, mut ranges, mut helpers) = (String::new(), Vec::new(), Vec::new(), Vec::new());
        for (statement, is_given) in module.statements.iter().map(|it| it.node).zip(is_given) {
            if is_given || is_import(statement) {
                source.extend([&program[statement.range()], "\n"]);
                ranges.extend((!is_import(statement)).then(|| statement.range()));
                helpers.extend(statement.as_function_def_stmt().map(|it| it.name.to_string()));
            } else if let Stmt::FunctionDef(def) = statement {
                let nodes = Nodes::of(def.body.iter());
                for (literal, kind) in inner_literals(&nodes, &patterns, with_helpers) {
                    let own = nodes.statements.iter().find_map(|it| {
                        assignment(it)
                            .filter(|(_, value)| value.range() == literal.range())
                            .map(|(name, _)| (name, it.range()))
                    });
                    ranges.extend(own.map(|it| it.1));
                    let text = standalone(program, literal);
                    if !literals.iter().any(|(_, other)| *other == text) {
                        let name = match own {
                            Some((name, _)) if is_unique(name) => name.to_owned(),
                            Some((name, _)) => free_name(&name.to_uppercase(), &mut taken),
                            None => free_name(kind, &mut taken),
                        };
                        literals.push((name, text));
                    }
                }
            }
        }
        source.extend(literals.iter().map(|(name, text)| format!("{name} = {text}\n")));
        let bytes = ranges.iter().map(|it| it.start().into()..it.end().into()).collect();
        Some(Given { source: arranged(&source, &needed), bytes, helpers })
    });
    found.ok().flatten().unwrap_or_default()
}

fn signature_names(module: &Module, def: &StmtFunctionDef) -> Names {
    let statement = module.statements.iter().filter(|it| it.node.range() == def.range());
    let types: Vec<&Expr> = statement.flat_map(|it| annotations(it.node, module.source)).map(|it| it.0).collect();
    let defaults = def.parameters.iter().filter_map(|it| it.default());
    let parts = defaults.chain(def.decorator_list.iter().map(|it| &it.expression)).chain(types.iter().copied());
    let names = parts.flat_map(|it| Nodes::of_expression(it).expressions).filter_map(variable).map(str::to_owned);
    names.chain(types.iter().flat_map(|it| quoted_names(it))).collect()
}

/// For each statement, whether it is wanted or binds a needed name. Adds the names that those statements read.
fn choose(module: &Module, def: &StmtFunctionDef, needed: &mut Names, is_wanted: impl Fn(&Stmt) -> bool) -> Vec<bool> {
    // What runs the function, or reads such a result, cannot be shown without it.
    let mut dependent = vec![def.name.as_str()];
    let mut open = Vec::new();
    for (index, statement) in module.statements.iter().enumerate() {
        let (bound, free) = (statement.bound_names(module.source), &statement.facts().free_names);
        let eager: Vec<bool> = dependent.iter().filter_map(|name| free.get(*name).copied()).collect();
        if !eager.contains(&true) && !bound.contains(&def.name.as_str()) {
            open.push((index, statement, is_wanted(statement.node)));
        }
        if eager.contains(&true) || (!eager.is_empty() && statement.node.is_function_def_stmt()) {
            dependent.extend(bound);
        }
    }
    let mut is_given = vec![false; module.statements.len()];
    while let Some(at) = open.iter().position(|(_, it, is_wanted)| {
        *is_wanted || it.bound_names(module.source).iter().any(|name| needed.contains(*name))
    }) {
        let (index, statement, _) = open.swap_remove(at);
        is_given[index] = true;
        needed.extend(reads(statement));
        if !is_import(statement.node) {
            needed.extend(statement.bound_names(module.source).into_iter().map(str::to_owned));
        }
    }
    is_given
}

fn is_uninferable(statement: &Stmt, patterns: &[&Expr], with_helpers: bool) -> bool {
    let Some((_, value)) = assignment(statement) else {
        return if statement.is_function_def_stmt() {
            with_helpers
        } else {
            !is_import(statement) && !is_remark(statement)
        };
    };
    let inside: Vec<_> = patterns.iter().filter(|it| value.range().contains_range(it.range())).collect();
    match (value, &inside[..]) {
        (Expr::Call(_) | Expr::Attribute(_) | Expr::StringLiteral(_), [pattern, ..]) if pattern.is_literal_expr() => {
            with_helpers || text_length(pattern) > MAX_PATTERN
        }
        (Expr::Lambda(_), _) => with_helpers,
        _ => !matches!(last_name(value), "getLogger" | "TypeVar" | "object"),
    }
}

pub(super) fn text_length(expression: &Expr) -> usize {
    text_of(expression).map_or(0, |text| text.chars().count())
}

/// The uninferable literals of a function, each with a name for its kind.
fn inner_literals<'a>(nodes: &Nodes<'a>, patterns: &[&Expr], all_patterns: bool) -> Vec<(&'a Expr, &'static str)> {
    let searched = nodes.expressions.iter().copied().filter_map(|expression| match expression {
        Expr::Subscript(it) => Some(&*it.value),
        Expr::Attribute(it) if matches!(&*it.attr, "index" | "find" | "rfind") => Some(&*it.value),
        Expr::Compare(it) if matches!(&it.ops[..], [CmpOp::In | CmpOp::NotIn]) => it.comparators.first(),
        Expr::Call(it) if matches!(last_name(expression), "enumerate" | "set" | "frozenset" | "zip" | "maketrans") => {
            it.arguments.args.first()
        }
        _ => None,
    });
    let searched: Vec<TextRange> = searched.flat_map(|it| nodes.values_of(it)).map(Ranged::range).collect();
    let factors = nodes.expressions.iter().copied().flat_map(|expression| match expression {
        Expr::Call(it) if matches!(last_name(expression), "zip" | "cycle") => it.arguments.args.iter().collect(),
        Expr::BinOp(it) if it.op == Operator::Mult => {
            [&it.left, &it.right].iter().filter_map(|it| Some(&*it.as_subscript_expr()?.value)).collect()
        }
        _ => Vec::new(),
    });
    let factors: Vec<TextRange> = factors.flat_map(|it| nodes.values_of(it)).map(Ranged::range).collect();
    let (mut skipped, mut found) = (messages(nodes), Vec::new());
    for expression in nodes.expressions.iter().copied() {
        let range = expression.range();
        let kind = if skipped.iter().any(|it| it.contains_range(range)) {
            None
        } else if patterns.iter().any(|it| it.range() == range) {
            (text_length(expression) > if all_patterns { MAX_PATTERN } else { MAX_INNER_PATTERN }).then_some("PATTERN")
        } else if let Some(text) = text_of(expression) {
            let is_indexed =
                nodes.expressions.iter().filter_map(|it| it.as_subscript_expr()).any(|it| it.value.range() == range);
            let min_length = if is_indexed { MIN_TABLE_ENTRIES } else { MIN_ALPHABET_LENGTH };
            (searched.contains(&range) && is_unusual_alphabet(&text, min_length)).then_some("ALPHABET")
        } else {
            let is_weights = || factors.contains(&range) && has_only_numbers(expression);
            (entries(expression) >= if is_weights() { MIN_WEIGHTS } else { MIN_TABLE_ENTRIES }).then_some("TABLE")
        };
        if let Some(kind) = kind {
            found.push((expression, kind));
            skipped.push(range);
        }
    }
    found
}

/// The size of a literal table. It is 0 for one value that is repeated, and for other expressions.
fn entries(expression: &Expr) -> usize {
    match Literal::of(expression) {
        Some(Literal::List(items) | Literal::Tuple(items) | Literal::Set(items))
            if items.windows(2).any(|it| it[0] != it[1]) =>
        {
            items.len()
        }
        Some(Literal::Dict(items)) => items.len(),
        _ => 0,
    }
}

fn has_only_numbers(table: &Expr) -> bool {
    matches!(Literal::of(table), Some(Literal::List(items) | Literal::Tuple(items)) if items.iter().all(|it| matches!(it, Literal::Int(_) | Literal::Float(_))))
}

fn is_unusual_alphabet(text: &str, min_length: usize) -> bool {
    let plain = ["abcdefghijklmnopqrstuvwxyz", "0123456789", "abcdef"];
    text.chars().count() >= min_length
        && !plain.iter().fold(text.to_lowercase(), |rest, it| rest.replace(it, "")).is_empty()
}

/// The source of a literal for a top-level assignment.
fn standalone(source: &str, literal: &Expr) -> String {
    let text = &source[literal.range()];
    let line = source.line_str(literal.start());
    let dedented = text.replace(&format!("\n{}", &line[..line.len() - line.trim_start().len()]), "\n");
    let choices = [dedented.clone(), format!("(\n    {}\n)", dedented.replace('\n', "\n    ")), text.to_owned()];
    choices.into_iter().find(|it| Literal::parse(it) == Literal::of(literal)).unwrap_or_else(|| format!("({text})"))
}
