//! Takes a function out of its class or module, where a plain copy would not run.
//!
//! 1. `outline` lists all functions and classes, and says what a member of a class is.
//! 2. `pieces` finds the methods and constants that a function needs. `effects` checks that they only read their object.
//! 3. `write` turns them into top-level code, with the attributes as parameters.
//! 4. `notes` tells a writer of inputs what that code no longer shows.

mod effects;
mod notes;
mod outline;
mod pieces;
mod write;

use std::collections::BTreeSet;

use records::{Call, Extraction, reason::Reason};
use ruff_python_ast::Expr;

pub use self::outline::{FoundFunction, Outline};
use self::{outline::Problem, pieces::Piece, write::Writer};
use crate::{Annotations, RepositoryFile};

/// A function with the methods and constants of classes that it needs.
pub struct Extract<'o, 'a> {
    outline: &'o Outline<'o, 'a>,
    /// The function itself is the first.
    pieces: Vec<Piece<'a>>,
}

/// An [`Extract`] as top-level code.
pub struct Written<'a> {
    /// The constants and helpers, and then the function.
    pub source: String,
    /// The names that this source defines. The first is that of the function.
    pub names: Vec<String>,
    /// The global names that it reads.
    pub reads: BTreeSet<&'a str>,
    /// The function's parameters for the attributes.
    parameters: Vec<String>,
    removed_annotations: Vec<&'a Expr>,
}

impl<'o, 'a> Extract<'o, 'a> {
    /// Follows what a function reads of its object and of the module's classes.
    ///
    /// # Errors
    /// The function changes its object, or needs more of it than attributes.
    pub fn of(outline: &'o Outline<'o, 'a>, function: &FoundFunction<'a>) -> Result<Self, Problem> {
        Ok(Self { outline, pieces: pieces::needed_by(outline, function)? })
    }

    /// Whether it reads members of a class or attributes of its object.
    pub fn uses_members(&self) -> bool {
        !self.pieces[0].references.is_empty()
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
        let mut writer = Writer::new(self.outline, &self.pieces, file, annotations);
        let source = writer.source();
        let (parameters, _) = writer.parameters_of(&self.pieces[0]);
        Written { source, names: writer.names, reads: writer.reads, parameters, removed_annotations: writer.removed }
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
        (extraction, notes::usual_values(self.outline, own, &written.parameters))
    }
}
