//! Takes a function out of its class or module, where a plain copy would not run.
//!
//! An *attribute* is a value that may differ between objects, such as `self.rate`. It becomes a parameter.
//!
//! 1. `outline` lists all functions and classes. `members` says what `self.name` means, with the help of
//!    `declarations`.
//! 2. `search` finds the pieces, by following their `references`. `method_checks` and `effects` check that each method
//!    only reads its object.
//! 3. `computed` finds the attributes that depend on others, by the `setters` of the class.
//! 4. `naming` and `write` turn the pieces into top-level code.
//! 5. `notes` tells the model that writes inputs what that code no longer shows.

mod computed;
mod declarations;
mod effects;
mod indentation;
mod independent;
mod members;
mod method_checks;
mod naming;
mod notes;
mod operations;
mod outline;
mod pieces;
mod references;
mod search;
mod setters;
mod write;

use std::collections::BTreeSet;

use records::{Call, Extraction, reason::Reason};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::Ranged;

pub use self::outline::{FoundFunction, Outline};
use self::{
    computed::ComputedAttribute,
    outline::Problem,
    pieces::{FUNCTION, Piece},
    write::TopLevelWriter,
};
use crate::{Annotations, RepositoryFile};

/// A method with fewer operations than this counts as a getter.
const MIN_OPERATIONS: usize = 2;

/// A function with the methods and constants of classes that it needs.
pub struct Extract<'o, 'a> {
    outline: &'o Outline<'o, 'a>,
    /// The function itself, followed by the methods and constants that it needs.
    pieces: Vec<Piece<'a>>,
    computed: Vec<ComputedAttribute<'a>>,
}

/// An [`Extract`] as top-level code.
pub struct Written<'a> {
    /// The constants and helpers, and then the function.
    pub source: String,
    /// The names that this source defines. The first is that of the function.
    pub names: Vec<String>,
    /// The global names that this source reads.
    pub reads: BTreeSet<&'a str>,
    /// The attributes that the caller gives to the function.
    attributes: Vec<&'a str>,
    /// The name of the parameter for each of the `attributes`.
    parameters: Vec<String>,
    removed_annotations: Vec<&'a Expr>,
}

impl<'o, 'a> Extract<'o, 'a> {
    /// Finds the attributes, methods and constants that a function needs from its object and from the module's classes.
    ///
    /// # Errors
    /// The function changes its object, or needs more of it than attributes.
    pub fn of(outline: &'o Outline<'o, 'a>, function: &FoundFunction<'a>) -> Result<Self, Problem> {
        let mut pieces = search::needed_by(outline, function)?;
        let computed = computed::find(outline, &mut pieces)?;
        Ok(Self { outline, pieces, computed })
    }

    fn function(&self) -> &Piece<'a> {
        &self.pieces[FUNCTION]
    }

    /// Whether the function reads members of a class or attributes of its object.
    pub fn uses_members(&self) -> bool {
        !self.function().references.is_empty()
    }

    /// Returns for each of the [`Written::names`] the line at which the module defines it.
    pub fn lines(&self) -> Vec<u32> {
        let start = |node: &Stmt| node.as_function_def_stmt().map_or(node.start(), |def| def.name.start());
        self.pieces.iter().map(|piece| self.outline.module.line(start(piece.node))).collect()
    }

    /// Applies the screens: returns the reasons why the function would give no useful sample, as far as the syntax tree
    /// shows them.
    pub fn failed_screens(&self) -> Vec<Problem> {
        let function = self.function();
        let mut failed = Vec::new();

        if function.class.is_some() && operations::count(&function.nodes) < MIN_OPERATIONS {
            failed.push((Reason::Getter, "only looks values up, or applies one operation to them".to_owned()));
        }

        let foreign_call =
            |piece: &Piece<'a>| effects::foreign_call(piece.node.as_function_def_stmt()?, &piece.nodes, piece.object);
        if let Some(method) = self.pieces.iter().find_map(foreign_call) {
            failed.push((Reason::CallsObject, format!("needs an object with the method `{method}`")));
        }
        failed
    }

    /// Returns the global names that the code reads outside of annotations.
    pub fn reads(&self) -> BTreeSet<&'a str> {
        self.pieces.iter().flat_map(|piece| &piece.reads).copied().collect()
    }

    /// Writes the code. `file` is the file in which the function stands.
    pub fn write(&self, file: &RepositoryFile, annotations: Annotations) -> Written<'a> {
        let mut writer = self.writer(file, annotations);
        let source = writer.source();

        let function = self.function();
        let all_parameters = writer.parameters_of(function).names;
        let pairs = function.attributes.iter().copied().zip(all_parameters);
        let (attributes, parameters) = pairs.filter(|(attribute, _)| writer.is_given(attribute)).unzip();
        Written {
            source,
            names: writer.names,
            reads: writer.reads,
            attributes,
            parameters,
            removed_annotations: writer.removed_annotations,
        }
    }

    /// Writes only the function itself.
    pub fn function_source(&self, file: &RepositoryFile) -> String {
        self.writer(file, Annotations::All).piece_source(FUNCTION)
    }

    fn writer<'w>(&'w self, file: &'w RepositoryFile, annotations: Annotations) -> TopLevelWriter<'w, 'a> {
        TopLevelWriter::new(self.outline, &self.pieces, &self.computed, file, annotations)
    }

    /// Whether [`Annotations::Needed`] leaves out any annotation.
    pub fn has_optional_annotations(&self, file: &RepositoryFile) -> bool {
        !self.write(file, Annotations::Needed).removed_annotations.is_empty()
    }

    /// Returns what the function's record keeps about the extraction, and the values that the class gives to the
    /// attributes.
    pub fn describe(&self, written: &Written) -> (Extraction, Call) {
        let function = self.function();
        let extraction = Extraction {
            method: function.class.map(|class| self.outline.qualified(class, function.name)),
            attributes: written.parameters.clone(),
            notes: notes::of(self.outline, function, &written.parameters, &written.removed_annotations),
        };
        let usual_values = notes::usual_values(self.outline, function, &written.attributes, &written.parameters);
        (extraction, usual_values)
    }
}
