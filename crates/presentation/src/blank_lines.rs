//! Gives a program the blank lines of PEP 8. Where PEP 8 has no rule, several blank lines become one.

use python::{Module, statement::is_import, syntax::Nodes};
use ruff_python_ast::Stmt;
use ruff_text_size::{Ranged, TextSize};

pub(super) fn with_usual_blank_lines(module: &Module) -> String {
    let mut layout = LineLayout::of(module);
    space_top_level(&mut layout, module);
    space_bodies(&mut layout, module);
    layout.write()
}

/// Sets two blank lines around top-level definitions, none between imports, and one after the last import.
fn space_top_level(layout: &mut LineLayout, module: &Module) {
    for pair in module.statements.windows(2) {
        let previous = pair[0].node;
        let statement = pair[1].node;
        if is_definition(previous) || is_definition(statement) {
            layout.set_blank_lines_before(statement, 2);
        } else if is_import(previous) {
            layout.set_blank_lines_before(statement, if is_import(statement) { 0 } else { 1 });
        }
    }
}

/// Sets no blank line at the start of the body of a function or class, and one blank line around each definition in
/// that body.
fn space_bodies(layout: &mut LineLayout, module: &Module) {
    for statement in Nodes::of_module(module).statements {
        let body = match statement {
            Stmt::FunctionDef(def) => &def.body[..],
            Stmt::ClassDef(class) => &class.body[..],
            _ => continue,
        };

        if let Some(first) = body.first() {
            layout.set_blank_lines_before(first, 0);
        }
        for pair in body.windows(2).filter(|pair| pair.iter().any(is_definition)) {
            layout.set_blank_lines_before(&pair[1], 1);
        }
    }
}

fn is_definition(statement: &Stmt) -> bool {
    statement.is_function_def_stmt() || statement.is_class_def_stmt()
}

/// The lines of a program, with the blank lines that are wanted before them.
struct LineLayout<'a> {
    lines: Vec<LayoutLine<'a>>,
    /// The offsets at which the second and all later lines begin.
    later_line_starts: Vec<usize>,
}

struct LayoutLine<'a> {
    text: &'a str,
    /// Whether the line continues a string from the line before. Such a line must stay as it is.
    is_in_string: bool,
    /// The number of blank lines to write before this line, or `None` if no rule of PEP 8 has set it.
    blank_lines_before: Option<usize>,
}

impl<'a> LineLayout<'a> {
    fn of(module: &Module<'a>) -> Self {
        let lines = module.source.split('\n');
        let mut layout = Self {
            lines: lines.map(|text| LayoutLine { text, is_in_string: false, blank_lines_before: None }).collect(),
            later_line_starts: module.source.match_indices('\n').map(|(newline, _)| newline + 1).collect(),
        };

        // Apart from line breaks, only the tokens of strings span several lines.
        for token in module.tokens.iter().filter(|token| !token.kind().is_any_newline()) {
            let first_line = layout.line_index(token.start());
            let last_line = layout.line_index(token.end());
            for line in layout.lines.iter_mut().take(last_line + 1).skip(first_line + 1) {
                line.is_in_string = true;
            }
        }
        layout
    }

    fn line_index(&self, offset: TextSize) -> usize {
        self.later_line_starts.partition_point(|start| *start <= offset.to_usize())
    }

    /// Sets the number of blank lines before a statement, or before its comments if it has some directly above it. A
    /// number that was already set for that line is kept.
    fn set_blank_lines_before(&mut self, statement: &Stmt, count: usize) {
        let is_comment = |line: &LayoutLine| !line.is_in_string && line.text.trim_start().starts_with('#');
        let mut index = self.line_index(statement.start());
        while index > 0 && is_comment(&self.lines[index - 1]) {
            index -= 1;
        }
        self.lines[index].blank_lines_before.get_or_insert(count);
    }

    fn write(&self) -> String {
        let mut text = String::new();
        let mut follows_blank_line = false;
        for line in &self.lines {
            if line.text.trim().is_empty() && !line.is_in_string {
                follows_blank_line = true;
                continue;
            }

            if !text.is_empty() && !line.is_in_string {
                let starts_block = text.ends_with(":\n");
                let count_without_rule = if follows_blank_line && !starts_block { 1 } else { 0 };
                text.push_str(&"\n".repeat(line.blank_lines_before.unwrap_or(count_without_rule)));
            }
            text.extend([line.text, "\n"]);
            follows_blank_line = false;
        }
        text
    }
}
