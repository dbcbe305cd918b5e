//! Chooses the names that methods and constants get at the top level, and the names of the parameters for attributes.

use std::collections::BTreeSet;

use python::{
    stdlib::is_builtin,
    syntax::{assignment, variable},
};
use ruff_text_size::{Ranged, TextRange};

use super::{
    outline::{Outline, is_private},
    pieces::{Piece, ReferenceTarget, SPECIAL_METHODS},
};
use crate::RepositoryFile;

/// Python's keywords, and `self` and `cls`.
#[rustfmt::skip]
const RESERVED: [&str; 37] = [
    "False", "None", "True", "and", "as", "assert", "async", "await", "break", "class", "cls", "continue", "def", "del",
    "elif", "else", "except", "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "nonlocal", "not",
    "or", "pass", "raise", "return", "self", "try", "while", "with", "yield",
];

/// The parameters that stand for the attributes of a piece.
#[derive(Default)]
pub(super) struct AttributeParameters {
    /// The name of the parameter for each of the piece's attributes.
    pub names: Vec<String>,
    /// The statements such as `size = self.size` that the parameters make needless.
    pub needless_statements: Vec<TextRange>,
}

/// Returns the new name of each piece. `global_reads` are the global names that the pieces read.
pub(super) fn names_of_pieces(
    outline: &Outline,
    pieces: &[Piece],
    file: &RepositoryFile,
    global_reads: &BTreeSet<&str>,
) -> Vec<String> {
    let mut names = Vec::new();
    for (index, piece) in pieces.iter().enumerate() {
        if piece.class.is_none() {
            names.push(piece.name.to_owned());
            continue;
        }

        // A variable in a piece that uses this one would hide the new name.
        let readers = pieces.iter().filter(|reader| reader.refers_to(index));
        let locals_of_readers: Vec<&String> = readers.flat_map(|reader| &reader.locals).collect();
        let is_taken = |name: &String| {
            let is_global = is_builtin(name) || file.binds(name) || global_reads.contains(name.as_str());
            is_global || names.contains(name) || locals_of_readers.contains(&name)
        };

        let name = first_free(wished_names(outline, piece), is_taken);
        names.push(name);
    }
    names
}

/// Returns the preferred name for a method or constant, and a longer one that starts with the name of its class.
fn wished_names(outline: &Outline, piece: &Piece) -> [String; 2] {
    let class = class_prefix(outline, piece);
    let bare = piece.name.trim_matches('_');
    let longer = format!("{class}_{bare}");

    let is_constant = piece.value.is_some();
    if is_constant {
        return [bare.to_uppercase(), longer.to_uppercase()];
    }

    let preferred = match SPECIAL_METHODS.iter().find(|(name, _)| *name == piece.name) {
        Some((_, pattern)) => pattern.replace('*', &class),
        None if is_private(piece.name) => bare.to_owned(),
        None => piece.name.to_owned(),
    };
    [preferred, longer]
}

/// Chooses a parameter for each attribute of `piece`. `piece_names` are the new names of all `pieces`.
pub(super) fn parameters_of(
    outline: &Outline,
    piece: &Piece,
    pieces: &[Piece],
    piece_names: &[String],
) -> AttributeParameters {
    let mut parameters = AttributeParameters::default();
    for attribute in &piece.attributes {
        let bare = attribute.trim_start_matches('_').to_owned();
        if !parameters.names.contains(&bare)
            && let Some(statement) = needless_copy(piece, pieces, attribute, &bare)
        {
            parameters.needless_statements.push(statement);
            parameters.names.push(bare);
            continue;
        }

        let longer = format!("{}_{bare}", class_prefix(outline, piece));
        let is_taken = |name: &String| {
            let is_global = piece.reads.contains(name.as_str()) || piece_names.contains(name);
            is_global || piece.locals.contains(name) || parameters.names.contains(name)
        };
        let name = first_free([bare, longer], is_taken);
        parameters.names.push(name);
    }
    parameters
}

/// Finds the statement `name = self.attribute`, if a parameter `name` can stand for both the variable and the
/// attribute. The range reaches up to the next statement.
fn needless_copy(piece: &Piece, pieces: &[Piece], attribute: &str, name: &str) -> Option<TextRange> {
    // The copy must be the first use of the name, and stand directly in the body of the function.
    let def = piece.node.as_function_def_stmt().filter(|def| !def.parameters.includes(name))?;
    let first_use = piece.nodes.expressions.iter().find(|expression| variable(expression) == Some(name))?;
    let [copy, next_statement] = def.body.windows(2).find(|pair| pair[0].start() == first_use.start())? else {
        return None;
    };
    let (_, value) = assignment(copy)?;

    let needs_attribute = |target: ReferenceTarget| match target {
        ReferenceTarget::Attribute(read) => read == attribute,
        _ => target.piece().is_some_and(|index| pieces[index].attributes.contains(&attribute)),
    };
    let uses: Vec<_> = piece.references.iter().filter(|reference| needs_attribute(reference.target)).collect();
    let copies_attribute = uses.iter().any(|used| used.range == value.range() && used.target.piece().is_none());

    // If the variable gets another value later, no other place may still need the value of the attribute.
    let is_bound_once = piece.locals.iter().filter(|local| *local == name).count() == 1;
    let can_share_name = is_bound_once || uses.len() == 1;
    (copies_attribute && can_share_name).then(|| TextRange::new(copy.start(), next_statement.start()))
}

/// Returns the first of the two `wishes` that is a valid name and is not taken. If neither is, appends a number to the
/// second one.
fn first_free(wishes: [String; 2], is_taken: impl Fn(&String) -> bool) -> String {
    let base = wishes[1].clone();
    let numbered = (2..usize::MAX).map(|number| format!("{base}_{number}"));

    let is_valid =
        |name: &String| name.starts_with(|first: char| !first.is_numeric()) && !RESERVED.contains(&name.as_str());
    wishes.into_iter().filter(is_valid).chain(numbered).find(|name| !is_taken(name)).unwrap_or_default()
}

/// Returns the name of the piece's class in snake case.
fn class_prefix(outline: &Outline, piece: &Piece) -> String {
    piece.class.map(|class| snake_case(outline.class_name(class))).unwrap_or_default()
}

fn snake_case(class: &str) -> String {
    let mut name = String::new();
    let mut follows_lowercase = false;
    for letter in class.trim_start_matches('_').chars() {
        if letter.is_uppercase() && follows_lowercase {
            name.push('_');
        }
        name.extend(letter.to_lowercase());
        follows_lowercase = letter.is_lowercase();
    }
    name
}
