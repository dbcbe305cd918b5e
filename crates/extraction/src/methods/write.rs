//! Writes methods and constants as top-level code, by editing their source.
//!
//! The attributes that a method reads become its first parameters, in the place of `self`.
//!
//! The function repeats in its first lines what `__init__` does to derive the computed attributes.

use std::collections::BTreeSet;

use python::editing::edited;
use ruff_python_ast::{Arguments, Expr, Stmt, StmtFunctionDef, token::TokenKind};
use ruff_text_size::{Ranged, TextRange, TextSize};

use super::{
    computed::ComputedAttribute,
    indentation::{indentation, is_lone_string},
    naming::{self, AttributeParameters},
    outline::Outline,
    pieces::{FUNCTION, Piece, ReferenceTarget},
};
use crate::{
    RepositoryFile,
    optional_annotations::{Annotations, names_in, removals},
};

/// A range of the module's source, and the text that replaces it.
type Edit = (TextRange, String);

pub(super) struct TopLevelWriter<'w, 'a> {
    outline: &'w Outline<'w, 'a>,
    pieces: &'w [Piece<'a>],
    computed: &'w [ComputedAttribute<'a>],
    file: &'w RepositoryFile,
    annotations: Annotations,
    /// The new name of each piece.
    pub names: Vec<String>,
    /// The global names that the written code reads.
    pub reads: BTreeSet<&'a str>,
    /// The annotations that were left out of the written code.
    pub removed_annotations: Vec<&'a Expr>,
}

impl<'w, 'a> TopLevelWriter<'w, 'a> {
    pub fn new(
        outline: &'w Outline<'w, 'a>,
        pieces: &'w [Piece<'a>],
        computed: &'w [ComputedAttribute<'a>],
        file: &'w RepositoryFile,
        annotations: Annotations,
    ) -> Self {
        let reads = pieces.iter().flat_map(|piece| &piece.reads).copied().collect();
        let names = naming::names_of_pieces(outline, pieces, file, &reads);
        Self { outline, pieces, computed, file, annotations, names, reads, removed_annotations: Vec::new() }
    }

    pub fn parameters_of(&self, piece: &Piece) -> AttributeParameters {
        naming::parameters_of(self.outline, piece, self.pieces, &self.names)
    }

    /// Whether the caller gives this attribute to the function, so that the function has a parameter for it.
    pub fn is_given(&self, attribute: &str) -> bool {
        self.computed.iter().all(|computed| computed.name != attribute || computed.is_given())
    }

    /// Writes the constants, then the helpers, and last the function. Each group keeps the order of the source.
    pub fn source(&mut self) -> String {
        let mut order = Vec::from_iter(0..self.pieces.len());
        order.sort_by_key(|index| {
            let piece = &self.pieces[*index];
            let is_function = *index == FUNCTION;
            let is_constant = piece.value.is_some();
            // `false` sorts before `true`.
            (is_function, !is_constant, piece.node.start())
        });
        order.into_iter().map(|index| self.piece_source(index)).collect()
    }

    /// Writes one piece.
    pub fn piece_source(&mut self, index: usize) -> String {
        let piece = &self.pieces[index];
        let module = self.outline.module;
        let AttributeParameters { names: parameters, needless_statements } = self.parameters_of(piece);

        // Of two edits that start at the same place, the earlier in this list is applied first.
        let mut edits = Vec::new();
        if index == FUNCTION {
            edits.extend(self.computing_edit(&parameters));
        }
        edits.extend(needless_statements.into_iter().map(|statement| (statement, String::new())));
        edits.extend(self.reference_edits(piece, &parameters));
        match piece.node {
            Stmt::FunctionDef(def) => edits.extend(self.definition_edits(index, def, &parameters)),
            _ => edits.extend(self.constant_edits(index)),
        }
        edits.extend(indentation(module, piece.node).into_iter().map(|blanks| (blanks, String::new())));

        let relative_edits = edits.into_iter().map(|(range, text)| (range - piece.node.start(), text)).collect();
        edited(&module.source[piece.node.range()], relative_edits) + self.comment_at_end(piece.node) + "\n"
    }

    /// Returns the comment at the end of the last line of an independent method. Other pieces lose that comment.
    fn comment_at_end(&self, node: &Stmt) -> &'a str {
        let rest_of_line = self.outline.module.source[node.end().to_usize()..].lines().next().unwrap_or_default();
        let keeps_comment = rest_of_line.trim_start().starts_with('#') && self.outline.is_independent_method(node);
        if keeps_comment { rest_of_line.trim_end() } else { "" }
    }

    /// Returns the edits that give a method its new header, and those that remove annotations.
    fn definition_edits(&mut self, index: usize, def: &StmtFunctionDef, parameters: &[String]) -> Vec<Edit> {
        let piece = &self.pieces[index];
        let mut edits = Vec::new();

        if piece.class.is_some() {
            // This range includes the decorators.
            edits.push((TextRange::new(def.start(), def.name.end()), format!("def {}", self.names[index])));
            edits.extend(self.object_edit(index, def, parameters));
        }

        for (annotation, removal) in removals(piece.node, self.outline.module.source) {
            let is_kept = self.keep_or_remove(annotation);
            if !is_kept {
                edits.push(removal);
            }
        }
        edits
    }

    /// Returns the edits that turn the assignment of a constant into `NAME = value`.
    fn constant_edits(&self, index: usize) -> [Edit; 2] {
        let Piece { node, value, .. } = self.pieces[index];
        let value = value.map_or(node.range(), Ranged::range);

        // The range of a value does not include the brackets around it, which a value of several lines needs.
        let is_in_brackets = self.outline.module.source[node.range()].ends_with(')') && value.end() < node.end();
        let [open, close] = if is_in_brackets { ["(", ")"] } else { ["", ""] };
        [
            (TextRange::new(node.start(), value.start()), format!("{} = {open}", self.names[index])),
            (TextRange::new(value.end(), node.end()), close.to_owned()),
        ]
    }

    /// Returns the edit that computes the computed attributes, before the first statement of the function.
    fn computing_edit(&self, parameters: &[String]) -> Option<Edit> {
        if self.computed.is_empty() {
            return None;
        }

        let source = self.outline.module.source;
        let function = &self.pieces[FUNCTION];
        let first_statement = function.node.as_function_def_stmt()?.body.iter().find(|node| !is_lone_string(node))?;
        let separator = statement_separator(source, function.node, first_statement);

        let mut statements = String::new();
        for ComputedAttribute { name, value, uses, .. } in self.computed {
            let mut edits = Vec::new();
            for (range, attribute) in uses {
                if let Some(parameter) = parameter_for(attribute, function, parameters) {
                    edits.push((range - value.start(), parameter.to_owned()));
                }
            }

            let expression = edited(&source[value.range()], edits);
            let expression = if expression.contains('\n') { format!("({expression})") } else { expression };
            statements += &format!("{} = {expression}{separator}", parameter_for(name, function, parameters)?);
        }
        Some((TextRange::empty(first_statement.start()), statements))
    }

    /// Decides whether an annotation is written, and returns true if it is. The names of a kept annotation are added to
    /// `reads`, and any other annotation is added to `removed_annotations`.
    fn keep_or_remove(&mut self, annotation: &'a Expr) -> bool {
        let names = names_in(annotation);
        let own_class = self.pieces[FUNCTION].class.map(|class| self.outline.class_name(class));
        let names_own_class = own_class.is_some_and(|class| names.contains(class));
        let can_stay = |name: &&str| {
            self.annotations == Annotations::All || self.reads.contains(name) || self.file.stays_in_annotations(name)
        };

        // The class is not copied, so an annotation that mentions the class must be removed.
        let is_kept = !names_own_class && names.iter().all(can_stay);
        if is_kept {
            self.reads.extend(names);
        } else {
            self.removed_annotations.push(annotation);
        }
        is_kept
    }

    /// Returns the edit that puts the parameters for the attributes in the place of `self`.
    fn object_edit(&mut self, index: usize, def: &StmtFunctionDef, parameters: &[String]) -> Option<Edit> {
        let piece = &self.pieces[index];
        let module = self.outline.module;
        let is_static = piece.object.is_none();
        if is_static {
            return None;
        }
        let object = def.parameters.args.first()?;

        if parameters.is_empty() {
            // Without attributes, `self` is removed together with its comma.
            let mut following = module.tokens.after(object.end()).iter();
            let next = following.find(|token| token.kind() != TokenKind::Comma && !token.kind().is_trivia())?;
            return Some((TextRange::new(object.start(), next.start()), String::new()));
        }

        let mut declarations = Vec::new();
        for (attribute, parameter) in piece.attributes.iter().zip(parameters) {
            if index == FUNCTION && !self.is_given(attribute) {
                continue;
            }

            let mut declaration = parameter.clone();
            if let Some(annotation) =
                self.annotation_of(attribute, index).filter(|annotation| suits_parameter(annotation))
            {
                let is_kept = self.keep_or_remove(annotation);
                if is_kept {
                    declaration += &format!(": {}", &module.source[annotation.range()]);
                }
            }
            declarations.push(declaration);
        }
        Some((object.range(), declarations.join(", ")))
    }

    /// Returns the annotation for the parameter that stands for an attribute in the piece at `index`.
    fn annotation_of(&self, attribute: &str, index: usize) -> Option<&'a Expr> {
        let class = self.pieces[index].class?;

        let is_computed_here = index == FUNCTION && self.computed.iter().any(|computed| computed.name == attribute);
        if !is_computed_here && let Some(declaration) = self.outline.declaration(class, attribute) {
            return declaration.annotation;
        }
        if self.computed.is_empty() {
            return None;
        }

        // The value is the input of a computation, so it has the type of the parameter of `__init__`.
        self.outline.constructor(class)?.parameters.find(attribute)?.annotation()
    }

    /// Returns the edits that replace references such as `self.rate` by parameters and by the new names of pieces.
    fn reference_edits(&self, piece: &Piece, parameters: &[String]) -> Vec<Edit> {
        let arguments_for = |attributes: &[&str]| {
            Vec::from_iter(attributes.iter().filter_map(|name| parameter_for(name, piece, parameters))).join(", ")
        };

        let mut edits = Vec::new();
        for reference in &piece.references {
            let text = match reference.target {
                ReferenceTarget::Attribute(name) => arguments_for(&[name]),
                ReferenceTarget::Property(index) => {
                    format!("{}({})", self.names[index], arguments_for(&self.pieces[index].attributes))
                }
                ReferenceTarget::Name(index) | ReferenceTarget::Call(index, _) => self.names[index].clone(),
            };
            edits.push((reference.range, text));

            if let ReferenceTarget::Call(index, arguments) = reference.target
                && !self.pieces[index].attributes.is_empty()
            {
                edits.extend(self.prepending_edits(arguments, &arguments_for(&self.pieces[index].attributes)));
            }
        }
        edits
    }

    /// Returns the edits that put `new_arguments` in front of the arguments of a call. They replace its two brackets.
    fn prepending_edits(&self, arguments: &Arguments, new_arguments: &str) -> [Edit; 2] {
        let is_bare_generator =
            matches!(arguments.args.first(), Some(Expr::Generator(generator)) if !generator.parenthesized);
        let [separator, closing] = if is_bare_generator {
            // A generator needs brackets of its own when it is no longer the only argument.
            [", (", "))"]
        } else if arguments.is_empty() {
            ["", ")"]
        } else if self.outline.module.source[arguments.range()].starts_with("(\n") {
            // A line break follows, so the comma needs no space.
            [",", ")"]
        } else {
            [", ", ")"]
        };

        let bracket_length = TextSize::new(1);
        [
            (TextRange::at(arguments.start(), bracket_length), format!("({new_arguments}{separator}")),
            (TextRange::at(arguments.end() - bracket_length, bracket_length), closing.to_owned()),
        ]
    }
}

/// Returns the parameter that stands for an attribute. `parameters` has one name for each attribute of `piece`.
fn parameter_for<'p>(attribute: &str, piece: &Piece, parameters: &'p [String]) -> Option<&'p str> {
    let position = piece.attributes.iter().position(|name| *name == attribute)?;
    Some(&parameters[position])
}

/// Returns the text that separates a new statement from `first_statement` in the body of `function`. This is a line
/// break with the indentation that the body has at the top level, or a semicolon if other code is on the same line.
fn statement_separator(source: &str, function: &Stmt, first_statement: &Stmt) -> String {
    let line_before = |node: &Stmt| source[..node.start().to_usize()].rsplit('\n').next().unwrap_or_default();
    let function_indent = line_before(function).len();

    match line_before(first_statement).get(function_indent..) {
        Some(blanks) if blanks.trim().is_empty() => format!("\n{blanks}"),
        _ => "; ".to_owned(),
    }
}

/// Whether the annotation of an attribute is valid for a parameter too. `ClassVar` and `Final` are not.
fn suits_parameter(annotation: &Expr) -> bool {
    !names_in(annotation).iter().any(|name| matches!(*name, "ClassVar" | "Final"))
}
