//! Reads the written inputs of a function. A model or the built-in writer gives them as code that builds a list `examples`.

use foldhash::HashSet;
use python::{Statement, entries, literal_examples, literals::Literal, with_module};
use ruff_text_size::Ranged;

use crate::Input;

/// Returns the entries of the list that `examples` builds. An entry is `None` unless it is written out and needs only
/// the names of the program. The result is empty if the entries are computed.
pub fn written_inputs(program: &str, examples: &str) -> Vec<Option<Input>> {
    if let Some(entries) = literal_examples(examples) {
        return entries.into_iter().map(input_from_dict).collect();
    }

    let local_names = names_only_in(examples, program);
    let entries = entries(examples).unwrap_or_default();
    entries.into_iter().map(|entry| parse_without_names(&entry?, &local_names)).collect()
}

/// Turns a dict from the names of parameters to their values into an input.
fn input_from_dict(entry: Literal) -> Option<Input> {
    let Literal::Dict(pairs) = entry else { return None };
    let argument = |(key, value)| if let Literal::Str(name) = key { Some((name, value)) } else { None };
    pairs.into_iter().map(argument).collect::<Option<_>>().map(Input)
}

/// Parses the arguments of an entry. Returns `None` if one of them is code that uses one of the `local_names`.
fn parse_without_names(entry: &[(String, String)], local_names: &HashSet<String>) -> Option<Input> {
    let input = Input::parse(entry)?;
    for (value, (_, source)) in input.values().zip(entry) {
        let mut words = source.split(|character: char| !character.is_alphanumeric() && character != '_');
        if value.has_code() && words.any(|word| local_names.contains(word)) {
            return None;
        }
    }
    Some(input)
}

/// The names that `examples` binds, except by statements that `program` has as well. A sample cannot use them.
fn names_only_in(examples: &str, program: &str) -> HashSet<String> {
    let is_in_program = |statement: &Statement| program.lines().any(|line| *line == examples[statement.node.range()]);
    let names = with_module(examples, |module| {
        let local_statements = module.statements.iter().filter(|statement| !is_in_program(statement));
        local_statements.flat_map(|statement| statement.bound_names(examples)).map(str::to_owned).collect()
    });
    names.unwrap_or_default()
}
