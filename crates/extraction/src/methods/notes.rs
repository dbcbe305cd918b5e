//! Writes hints about realistic values, for the model that writes a function's inputs. An extracted function no longer
//! shows its class, so the notes quote the lines of the module that set its attributes.

use std::collections::BTreeSet;

use python::{literals::Literal, syntax::Nodes};
use records::Call;
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange};

use super::{
    effects::{changed_values, with_containers},
    outline::Outline,
    pieces::Piece,
};
use crate::optional_annotations::names_in;

// The notes are short, because each line and each byte costs tokens.
const MAX_LINES: usize = 16;
const MAX_LINE_BYTES: usize = 200;

/// The notes show at most this many statements that change an attribute.
const CHANGES_PER_ATTRIBUTE: usize = 2;

/// At most this many members of a class are searched for such statements.
const MAX_SEARCHED_MEMBERS: usize = 100;

/// Returns the lines of the module that set the attributes behind `parameters`, and those that explain the annotations
/// that were removed from the function.
pub(super) fn of(outline: &Outline, function: &Piece, parameters: &[String], removed_annotations: &[&Expr]) -> String {
    let mut notes = NoteWriter { outline, lines: Vec::new() };

    if let Some(class) = function.class
        && !parameters.is_empty()
    {
        notes.add_own_class(class, &function.attributes, parameters);
    }
    notes.add_original_header(function, removed_annotations);

    let annotated_names = removed_annotations.iter().flat_map(|annotation| names_in(annotation));
    let annotated_classes: BTreeSet<usize> = annotated_names.filter_map(|name| outline.class_named(name)).collect();
    for class in annotated_classes.into_iter().filter(|class| Some(*class) != function.class) {
        notes.add_other_class(class);
    }

    notes.lines.dedup();
    notes.lines.truncate(MAX_LINES);
    notes.lines.join("\n")
}

struct NoteWriter<'o, 'a> {
    outline: &'o Outline<'o, 'a>,
    lines: Vec<String>,
}

impl NoteWriter<'_, '_> {
    /// Adds the class of the method, with the statements that set its attributes.
    fn add_own_class(&mut self, class: usize, attributes: &[&str], parameters: &[String]) {
        self.lines.push(format!(
            "class {}:  # its attributes are now the parameters {}",
            self.outline.class_name(class),
            parameters.join(", ")
        ));
        self.add_constructor_header(class);
        for statement in setting_statements(self.outline, class, attributes) {
            self.add_indented(statement);
        }
    }

    /// Adds the header of the function as it was, if one of its parameters has lost its annotation.
    fn add_original_header(&mut self, function: &Piece, removed_annotations: &[&Expr]) {
        let Stmt::FunctionDef(def) = function.node else { return };
        let parameters = def.parameters.range();

        let has_lost_annotation =
            removed_annotations.iter().any(|annotation| parameters.contains_range(annotation.range()));
        if has_lost_annotation && let Some(text) = self.as_one_line(parameters) {
            self.lines.push(format!("def {}{text}: ...", def.name));
        }
    }

    /// Adds a class that was mentioned in a removed annotation, together with its fields.
    fn add_other_class(&mut self, class: usize) {
        let def = self.outline.classes[class].def;
        self.lines.push(format!("class {}:", def.name));
        self.add_constructor_header(class);
        for field in def.body.iter().filter(|member| member.is_ann_assign_stmt() || member.is_assign_stmt()) {
            self.add_indented(field.range());
        }
    }

    fn add_constructor_header(&mut self, class: usize) {
        let outline = self.outline;
        if let Some(constructor) = outline.lineage(class).find_map(|ancestor| outline.constructor(ancestor))
            && let Some(parameters) = self.as_one_line(constructor.parameters.range())
        {
            self.lines.push(format!("    def __init__{parameters}: ..."));
        }
    }

    fn add_indented(&mut self, statement: TextRange) {
        if let Some(text) = self.as_one_line(statement) {
            self.lines.push(format!("    {text}"));
        }
    }

    /// Joins the lines in a range of the source. A result that is too long is dropped and not cut, because the check
    /// for secrets might not recognise a truncated secret.
    fn as_one_line(&self, range: TextRange) -> Option<String> {
        let text = Vec::from_iter(self.outline.module.source[range].lines().map(str::trim)).join(" ");
        (text.len() <= MAX_LINE_BYTES).then_some(text)
    }
}

/// Returns the declarations of these attributes, and then some statements that change them. A declaration such as
/// `self.rows = []` says little by itself.
fn setting_statements(outline: &Outline, class: usize, attributes: &[&str]) -> Vec<TextRange> {
    let mut found: Vec<TextRange> =
        attributes.iter().filter_map(|name| Some(outline.declaration(class, name)?.node.range())).collect();
    found.dedup();

    let nodes = Nodes::of(outline.statements_of_lineage(class).take(MAX_SEARCHED_MEMBERS));
    let changed = changed_values(&nodes);
    for attribute in attributes {
        let changed_parts = changed.iter().filter(|value| is_part_of_attribute(value, attribute));
        let statements = changed_parts.filter_map(|value| innermost_statement_around(value, &nodes));
        let new_statements: Vec<TextRange> =
            statements.filter(|range| !found.contains(range)).take(CHANGES_PER_ATTRIBUTE).collect();
        found.extend(new_statements);
    }
    found
}

/// Whether the value is an attribute with this name, or a part of one.
fn is_part_of_attribute(value: &Expr, name: &str) -> bool {
    with_containers(value).filter_map(Expr::as_attribute_expr).any(|attribute| attribute.attr.as_str() == name)
}

fn innermost_statement_around(value: &Expr, nodes: &Nodes) -> Option<TextRange> {
    nodes.statements.iter().map(|node| node.range()).rfind(|statement| statement.contains_range(value.range()))
}

/// Returns the literals with which the attributes start, under the names of their `parameters`. Empty values are left
/// out, because they say nothing about later ones.
pub(super) fn usual_values(outline: &Outline, function: &Piece, attributes: &[&str], parameters: &[String]) -> Call {
    let start_value = |attribute: &str| {
        let value = outline.declaration(function.class?, attribute)?.value?;
        Some(Literal::of(value)?.source())
    };

    let mut call = Call::new();
    for (attribute, parameter) in attributes.iter().zip(parameters) {
        let Some(source) = start_value(attribute) else { continue };
        let is_empty = matches!(source.as_str(), "None" | "0" | "0.0" | "''" | "[]" | "{}" | "()");
        if !is_empty && source.len() <= MAX_LINE_BYTES {
            call.push((parameter.clone(), source));
        }
    }
    call
}
