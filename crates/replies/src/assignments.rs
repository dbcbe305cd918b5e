//! Follows the values that a reply gives to names, as in `zones = 3`, in code and in prose alike.

use std::collections::{BTreeMap, HashSet};

use python::{
    changes::changed_names,
    editing::edited,
    syntax::{Nodes, variable},
    with_module,
};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::Ranged;

use super::{
    data::with_expression,
    sentences::{Sentence, Token},
};

/// Variables that hold each other can double a value with each statement. So a value has at most this many bytes.
const MAX_VALUE_BYTES: usize = 4_000;

/// The last value of each name, as Python in which the values of the other names stand.
#[derive(Default)]
pub(super) struct Assignments {
    values: BTreeMap<String, String>,
    /// The names that the last sentence has assigned.
    pub latest: Vec<String>,
    /// Whether a loop has begun. After that, nobody knows how often a statement such as `n += 1` runs.
    has_loop: bool,
}

impl Assignments {
    pub fn value_of(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    pub fn read(&mut self, sentence: &Sentence) {
        self.latest.clear();
        self.has_loop |= sentence.is_set_off && sentence.tokens[0].is("for while");
        let read_code = |module: &python::Module| {
            for statement in &module.statements {
                self.read_statement(statement.node, sentence.source);
            }
        };

        if with_module(sentence.source, read_code).is_err() || !sentence.is_set_off {
            self.read_prose(&sentence.tokens);
        }
    }

    /// Reads pairs such as `zones = 3` and "zones: 3". A value is incomplete if a word such as "or" follows it.
    fn read_prose(&mut self, tokens: &[Token]) {
        for (index, [name, sign, value]) in tokens.array_windows().enumerate() {
            let is_incomplete = tokens.get(index + 3).is_some_and(|next| next.is("or times plus minus divided = =="));
            if sign.is("= :") && value.is_term() && !is_incomplete && !self.latest.contains(&name.text) {
                self.assign(&name.text, self.inlined(&value.text));
            }
        }
    }

    fn read_statement(&mut self, statement: &Stmt, source: &str) {
        let mut assigned = Vec::new();
        match statement {
            Stmt::Assign(assign) => assigned.extend(assign.targets.iter().flat_map(|it| unpacked(it, &assign.value))),
            Stmt::AnnAssign(assign) => assigned.extend(variable(&assign.target).zip(assign.value.as_deref())),
            _ => {}
        }
        let value_of = |value: &Expr| self.inlined(&source[value.range()]);
        let mut values = Vec::from_iter(assigned.into_iter().map(|(name, value)| (name, value_of(value))));

        if let Stmt::AugAssign(change) = statement {
            let changed =
                format!("{} {} ({})", &source[change.target.range()], change.op, &source[change.value.range()]);
            values
                .extend(variable(&change.target).map(|name| (name, self.inlined(&changed).filter(|_| !self.has_loop))));
        }

        // A value that a method or an assignment to an item changes is unknown.
        for name in changed_names([statement].into_iter()) {
            self.values.remove(name);
        }
        for (name, value) in values {
            self.assign(name, value);
        }
    }

    fn assign(&mut self, name: &str, value: Option<String>) {
        self.values.remove(name);
        self.values.extend(value.map(|value| (name.to_owned(), format!("({value})"))));
        self.latest.push(name.to_owned());
    }

    /// Returns an expression with the values in place of their names.
    pub fn inlined(&self, source: &str) -> Option<String> {
        with_expression(source, |expression| {
            let nodes = Nodes::of_expression(expression).expressions;
            let calls = nodes.iter().filter_map(|node| node.as_call_expr());
            let callees: HashSet<_> = calls.map(|call| call.func.range()).collect();

            let mut edits = Vec::new();
            let mut bytes = 0;
            for node in &nodes {
                let Some(value) = variable(node).and_then(|name| self.value_of(name)) else { continue };
                bytes += value.len();
                if bytes > MAX_VALUE_BYTES {
                    return None;
                }
                if !callees.contains(&node.range()) {
                    edits.push((node.range(), value.to_owned()));
                }
            }
            Some(edited(source, edits))
        })
    }
}

/// Pairs the names of a target such as `a, b` with their values.
fn unpacked<'a>(target: &'a Expr, value: &'a Expr) -> Vec<(&'a str, &'a Expr)> {
    let items_of = |expression: &'a Expr| match expression {
        Expr::Tuple(tuple) => &tuple.elts[..],
        Expr::List(list) => &list.elts[..],
        _ => &[],
    };
    match variable(target) {
        Some(name) => vec![(name, value)],
        None => items_of(target).iter().zip(items_of(value)).flat_map(|(name, item)| unpacked(name, item)).collect(),
    }
}
