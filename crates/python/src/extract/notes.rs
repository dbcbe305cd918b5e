//! Tells a writer of inputs what real values look like.

use records::Call;
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    effects::{changed_values, inner_value},
    outline::Outline,
    pieces::Piece,
};
use crate::{literals::Literal, optional_annotations::names_in, presentation::syntax::Nodes};

/// Each line and each byte costs tokens.
const MAX_LINES: usize = 16;
const MAX_LINE_BYTES: usize = 200;
/// So many statements that change an attribute are shown.
const CHANGES_PER_ATTRIBUTE: usize = 2;
/// So many members of a class are searched for them.
const MAX_SEARCHED_MEMBERS: usize = 100;

/// Lines of the module that set the attributes behind `parameters`, and that explain the `removed` annotations.
pub(super) fn of(outline: &Outline, piece: &Piece, parameters: &[String], removed: &[&Expr]) -> String {
    let line = |range: TextRange| {
        let text = Vec::from_iter(outline.module.source[range].lines().map(str::trim)).join(" ");
        // A line that is cut could hide a secret from the check.
        (text.len() <= MAX_LINE_BYTES).then_some(text)
    };
    let constructor = |class: usize| {
        let def = outline.lineage(class).find_map(|class| outline.constructor(class))?;
        Some(format!("    def __init__{}: ...", line(def.parameters.range())?))
    };
    let mut lines = Vec::new();
    if let Some(class) = piece.class.filter(|_| !parameters.is_empty()) {
        lines.push(format!(
            "class {}:  # its attributes are now the parameters {}",
            outline.classes[class].def.name,
            parameters.join(", ")
        ));
        lines.extend(constructor(class));
        lines.extend(
            setting_statements(outline, class, &piece.attributes)
                .into_iter()
                .filter_map(line)
                .map(|text| format!("    {text}")),
        );
    }
    if let Stmt::FunctionDef(def) = piece.node
        && removed.iter().any(|annotation| def.parameters.range().contains_range(annotation.range()))
    {
        lines.extend(line(def.parameters.range()).map(|text| format!("def {}{text}: ...", def.name)));
    }
    let named = removed.iter().flat_map(|annotation| names_in(annotation)).filter_map(|name| outline.class_named(name));
    for class in std::collections::BTreeSet::from_iter(named).into_iter().filter(|class| Some(*class) != piece.class) {
        let def = outline.classes[class].def;
        lines.push(format!("class {}:", def.name));
        lines.extend(constructor(class));
        let fields = def.body.iter().filter(|member| member.is_ann_assign_stmt() || member.is_assign_stmt());
        lines.extend(fields.filter_map(|field| line(field.range())).map(|text| format!("    {text}")));
    }
    lines.dedup();
    lines.truncate(MAX_LINES);
    lines.join("\n")
}

/// The declarations of these attributes, and then some statements that change them. `self.rows = []` alone says little.
fn setting_statements(outline: &Outline, class: usize, attributes: &[&str]) -> Vec<TextRange> {
    let mut found: Vec<TextRange> =
        attributes.iter().filter_map(|name| Some(outline.declaration(class, name)?.node.range())).collect();
    found.dedup();
    let members = outline.lineage(class).flat_map(|class| &outline.classes[class].def.body);
    let nodes = Nodes::of(members.take(MAX_SEARCHED_MEMBERS));
    let changed = changed_values(&nodes);
    for attribute in attributes {
        let is_attribute = |step: &Expr| step.as_attribute_expr().is_some_and(|step| step.attr.as_str() == *attribute);
        let own = changed
            .iter()
            .filter(|value| std::iter::successors(Some(**value), |value| inner_value(value)).any(is_attribute));
        let statement_of = |value: &&Expr| {
            nodes.statements.iter().map(|node| node.range()).rfind(|node| node.contains_range(value.range()))
        };
        let further: Vec<_> =
            own.filter_map(statement_of).filter(|range| !found.contains(range)).take(CHANGES_PER_ATTRIBUTE).collect();
        found.extend(further);
    }
    found
}

/// The literals with which the attributes begin. Empty values say nothing about later ones.
pub(super) fn usual_values(outline: &Outline, piece: &Piece, attributes: &[&str], parameters: &[String]) -> Call {
    let value_of = |(attribute, parameter): (&&str, &String)| {
        let source = Literal::of(outline.declaration(piece.class?, attribute)?.value?)?.source();
        let is_empty = matches!(source.as_str(), "None" | "0" | "0.0" | "''" | "[]" | "{}" | "()");
        (!is_empty && source.len() <= MAX_LINE_BYTES).then(|| (parameter.clone(), source))
    };
    attributes.iter().zip(parameters).filter_map(value_of).collect()
}
