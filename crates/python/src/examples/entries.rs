//! Reads the entries of the list `examples` from the source, without running it.

use records::Call;
use ruff_python_ast::{Expr, ExprCall, ExprDict, Operator, Stmt, token::parenthesized_range};
use ruff_text_size::{Ranged, TextRange};

use crate::{Module, syntax::variable, with_module};

/// Returns the entries that `examples = […]`, `examples += […]`, `append` and `extend` put into the list.
///
/// An entry is `None` unless it is written as `dict(name=…)` or as a dict literal with string keys. The whole result is
/// `None` if the block does not parse, or if other code may change the list.
pub fn entries(block: &str) -> Option<Vec<Option<Call>>> {
    with_module(block, entries_in_module).ok().flatten()
}

fn entries_in_module(module: &Module) -> Option<Vec<Option<Call>>> {
    // This stays `None` until the list is assigned. If the code adds to the list before assigning it, this function
    // returns `None`.
    let mut entries = None;
    for statement in &module.statements {
        match ListChange::of(statement.node) {
            Some(ListChange::Assign(value)) => entries = Some(list_entries(module, value)?),
            Some(ListChange::Extend(value)) => entries.as_mut()?.extend(list_entries(module, value)?),
            Some(ListChange::Append(entry)) => entries.as_mut()?.push(entry_of(module, entry)),
            // Any other statement that mentions the list may change it.
            None if module.source[statement.node.range()].contains("examples") => return None,
            None => {}
        }
    }
    entries
}

/// Reads the entries of a list or a tuple that is written out.
fn list_entries(module: &Module, value: &Expr) -> Option<Vec<Option<Call>>> {
    let entries = match value {
        Expr::List(list) => &list.elts,
        Expr::Tuple(tuple) => &tuple.elts,
        _ => return None,
    };

    // `*items` has an unknown length.
    if entries.iter().any(Expr::is_starred_expr) {
        return None;
    }
    Some(entries.iter().map(|entry| entry_of(module, entry)).collect())
}

/// Reads the name and the source of each argument in an entry. A source includes the parentheses around its value.
pub fn entry_of(module: &Module, entry: &Expr) -> Option<Call> {
    match entry {
        Expr::Call(call) => entry_of_dict_call(module, call),
        Expr::Dict(dict) => entry_of_dict_literal(module, dict),
        _ => None,
    }
}

/// Reads `dict(a=1, b=2)`.
fn entry_of_dict_call(module: &Module, call: &ExprCall) -> Option<Call> {
    if variable(&call.func) != Some("dict") || !call.arguments.args.is_empty() {
        return None;
    }

    let mut arguments = Call::new();
    for keyword in &call.arguments.keywords {
        let name = keyword.arg.as_ref()?;
        let after_name = &module.source[TextRange::new(name.end(), keyword.end())];
        let source = after_name.trim_start().strip_prefix('=')?.trim();
        arguments.push((name.to_string(), source.to_owned()));
    }
    Some(arguments)
}

/// Reads `{'a': 1, 'b': 2}`.
fn entry_of_dict_literal(module: &Module, dict: &ExprDict) -> Option<Call> {
    let mut arguments = Call::new();
    for item in &dict.items {
        let Some(Expr::StringLiteral(key)) = &item.key else { return None };
        let with_parentheses = parenthesized_range((&item.value).into(), dict.into(), module.tokens);
        let source = &module.source[with_parentheses.unwrap_or(item.value.range())];
        arguments.push((key.value.to_str().to_owned(), source.to_owned()));
    }
    Some(arguments)
}

/// How a statement changes the list `examples`.
#[derive(Clone, Copy)]
pub enum ListChange<'a> {
    /// `examples = value`
    Assign(&'a Expr),
    /// `examples += value` or `examples.extend(value)`
    Extend(&'a Expr),
    /// `examples.append(entry)`
    Append(&'a Expr),
}

impl<'a> ListChange<'a> {
    /// Returns `None` if the statement does not change the list.
    pub fn of(statement: &'a Stmt) -> Option<Self> {
        let is_examples = |expression: &Expr| variable(expression) == Some("examples");
        match statement {
            Stmt::Assign(assign) if matches!(&assign.targets[..], [target] if is_examples(target)) => {
                Some(Self::Assign(&assign.value))
            }
            Stmt::AnnAssign(assign) if is_examples(&assign.target) => assign.value.as_deref().map(Self::Assign),
            Stmt::AugAssign(assign) if is_examples(&assign.target) && assign.op == Operator::Add => {
                Some(Self::Extend(&assign.value))
            }
            Stmt::Expr(statement) => {
                let call = statement.value.as_call_expr()?;
                let method = call.func.as_attribute_expr().filter(|method| is_examples(&method.value))?;
                match (method.attr.as_str(), &call.arguments.args[..]) {
                    ("append", [entry]) => Some(Self::Append(entry)),
                    ("extend", [entries]) => Some(Self::Extend(entries)),
                    _ => None,
                }
            }
            _ => None,
        }
    }
}
