//! Takes a function out of its class or module, where a plain copy would not run.
//!
//! 1. `outline` lists all functions and classes, and says what a member of a class is.
//! 2. `pieces` finds the methods and constants that a function needs. `effects` checks that they only read their object.
//! 3. `computed` finds the attributes that depend on others, by the `setters` of the class.
//! 4. `write` turns them into top-level code, with the attributes as parameters.
//! 5. `notes` tells a writer of inputs what that code no longer shows.

mod computed;
mod effects;
mod indentation;
mod independent;
mod notes;
mod outline;
mod pieces;
mod setters;
mod write;

use std::collections::BTreeSet;

use records::{Call, Extraction, reason::Reason};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::Ranged;

pub use self::outline::{FoundFunction, Outline};
use self::{computed::Computed, outline::Problem, pieces::Piece, write::Writer};
use crate::{Annotations, RepositoryFile};

/// A function with the methods and constants of classes that it needs.
pub struct Extract<'o, 'a> {
    outline: &'o Outline<'o, 'a>,
    /// The function itself is the first.
    pieces: Vec<Piece<'a>>,
    computed: Vec<Computed<'a>>,
}

/// An [`Extract`] as top-level code.
pub struct Written<'a> {
    /// The constants and helpers, and then the function.
    pub source: String,
    /// The names that this source defines. The first is that of the function.
    pub names: Vec<String>,
    /// The global names that it reads.
    pub reads: BTreeSet<&'a str>,
    /// The attributes that the function is given, and its parameters for them.
    attributes: Vec<&'a str>,
    parameters: Vec<String>,
    removed_annotations: Vec<&'a Expr>,
}

impl<'o, 'a> Extract<'o, 'a> {
    /// Follows what a function reads of its object and of the module's classes.
    ///
    /// # Errors
    /// The function changes its object, or needs more of it than attributes.
    pub fn of(outline: &'o Outline<'o, 'a>, function: &FoundFunction<'a>) -> Result<Self, Problem> {
        let mut pieces = pieces::needed_by(outline, function)?;
        let computed = computed::find(outline, &mut pieces)?;
        Ok(Self { outline, pieces, computed })
    }

    /// Whether it reads members of a class or attributes of its object.
    pub fn uses_members(&self) -> bool {
        !self.pieces[0].references.is_empty()
    }

    /// The line in the module of each of the [`Written::names`].
    pub fn lines(&self) -> Vec<u32> {
        let start = |node: &Stmt| node.as_function_def_stmt().map_or(node.start(), |def| def.name.start());
        self.pieces.iter().map(|piece| self.outline.module.line(start(piece.node))).collect()
    }

    /// Says why the function would only cost tokens, if the syntax tree shows that.
    pub fn failed_screens(&self) -> Vec<Problem> {
        let own = &self.pieces[0];
        let mut failed = Vec::new();
        if own.class.is_some() && effects::operations(&own.nodes) < 2 {
            failed.push((Reason::Getter, "only looks values up, or applies one operation to them".to_owned()));
        }
        let foreign =
            |piece: &Piece<'a>| effects::foreign_call(piece.node.as_function_def_stmt()?, &piece.nodes, piece.object);
        if let Some(method) = self.pieces.iter().find_map(foreign) {
            failed.push((Reason::CallsObject, format!("needs an object with the method `{method}`")));
        }
        failed
    }

    /// The names of the module that the code reads outside of annotations.
    pub fn reads(&self) -> BTreeSet<&'a str> {
        self.pieces.iter().flat_map(|piece| &piece.reads).copied().collect()
    }

    /// Writes the code. `file` is that of the function.
    pub fn write(&self, file: &RepositoryFile, annotations: Annotations) -> Written<'a> {
        let mut writer = Writer::new(self.outline, &self.pieces, &self.computed, file, annotations);
        let source = writer.source();
        let (parameters, _) = writer.parameters_of(&self.pieces[0]);
        let pairs = self.pieces[0].attributes.iter().copied().zip(parameters);
        let (attributes, parameters) = pairs.filter(|(attribute, _)| writer.is_given(attribute)).unzip();
        Written {
            source,
            names: writer.names,
            reads: writer.reads,
            attributes,
            parameters,
            removed_annotations: writer.removed,
        }
    }

    /// Writes only the function itself.
    pub fn function_source(&self, file: &RepositoryFile) -> String {
        Writer::new(self.outline, &self.pieces, &self.computed, file, Annotations::All).piece_source(0)
    }

    /// Whether [`Annotations::Needed`] leaves out any.
    pub fn has_optional_annotations(&self, file: &RepositoryFile) -> bool {
        !self.write(file, Annotations::Needed).removed_annotations.is_empty()
    }

    /// What the function's record keeps, and the values that the class gives to the attributes.
    pub fn describe(&self, written: &Written) -> (Extraction, Call) {
        let own = &self.pieces[0];
        let extraction = Extraction {
            method: own.class.map(|class| self.outline.qualified(class, own.name)),
            attributes: written.parameters.clone(),
            notes: notes::of(self.outline, own, &written.parameters, &written.removed_annotations),
        };
        (extraction, notes::usual_values(self.outline, own, &written.attributes, &written.parameters))
    }
}
