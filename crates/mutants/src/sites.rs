//! The places of a program that mutants change, and what is known about the program around them.

use python::{
    Module,
    syntax::{Nodes, last_name},
};
use records::{Mutant, MutantKind};
use ruff_python_ast::{CmpOp, Expr, Stmt};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange};

/// A place in which one mutant differs from the function.
#[derive(Clone)]
pub struct Site {
    /// The smallest expression or statement around the place.
    pub whole: TextRange,
    pub is_statement: bool,
    pub kind: MutantKind,
    /// The text that is different, and what replaces it.
    pub edit: TextRange,
    pub replacement: String,
    /// Later expressions that the same mutant changes.
    pub others: Vec<Site>,
}

impl Site {
    /// Returns a site in an expression.
    pub fn new(kind: MutantKind, whole: TextRange, edit: TextRange, replacement: String) -> Self {
        Self { whole, is_statement: false, kind, edit, replacement, others: Vec::new() }
    }

    /// Returns the code of the whole expression or statement, as it is in the mutant.
    pub fn mutated(&self, source: &str) -> String {
        let before = &source[TextRange::new(self.whole.start(), self.edit.start())];
        let after = &source[TextRange::new(self.edit.end(), self.whole.end())];
        [before, &self.replacement, after].concat()
    }

    /// Returns the record of the mutant, which shows the changed lines.
    pub fn describe(&self, module: &Module) -> Mutant {
        let source = module.source;
        let start = self.edit.start();

        let mut code = String::new();
        let mut copied = source.line_start(start);
        for place in self.places() {
            code.push_str(&source[TextRange::new(copied, place.edit.start())]);
            code.push_str(&place.replacement);
            copied = place.edit.end();
        }
        code.push_str(&source[TextRange::new(copied, source.line_end(copied))]);

        Mutant { line: module.line(start), code: code.trim().to_owned(), kind: self.kind.clone(), offset: start.into() }
    }

    /// Returns this site, followed by the other sites of the same mutant.
    pub fn places(&self) -> impl Iterator<Item = &Self> {
        std::iter::once(self).chain(&self.others)
    }
}

/// Text to put around a part of the source.
pub struct Wrap {
    pub range: TextRange,
    pub level: WrapLevel,
    pub before: String,
    pub after: &'static str,
}

/// What a [`Wrap`] encloses. If wraps have the same range, the one with the earlier level is the outer one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WrapLevel {
    /// The wrap puts a statement on a new line.
    Line,
    Statement,
    /// The wrap weighs an operand. See `weights.rs`.
    Weight,
    Expression,
}

/// A call such as `lower()`, with the site of the mutant that drops it.
pub struct DroppedCall {
    pub name: &'static str,
    pub site: Site,
}

/// Finds the places that mutants change. Its walk through the program is in `operators.rs`.
pub struct SiteFinder<'m, 'a> {
    pub module: &'m Module<'a>,
    pub nodes: Nodes<'a>,
    /// The expressions that the program uses as regular expressions.
    pub patterns: Vec<&'a Expr>,
    /// The expressions that the program uses as sets of characters.
    pub character_sets: Vec<&'a Expr>,
    /// String literals that get no mutants because any change would make the program fail, such as the name of an
    /// encoding.
    pub fixed_texts: Vec<TextRange>,
    /// All functions and methods. Their calls may be recursive.
    pub function_names: Vec<&'a str>,
    /// The variables that have a value at this place. `None` outside of functions.
    pub assigned: Option<Vec<String>>,
    /// The parameters of this function that may be `None` or empty.
    pub optional: Vec<String>,
    /// The normalising calls, such as `lower()`, that mutants have dropped since a block last started or ended. See
    /// `repeats.rs`.
    pub dropped: Vec<DroppedCall>,
    pub sites: Vec<Site>,
    /// The text to insert into the program: line breaks, and code that counts loop iterations and recursive calls.
    pub wraps: Vec<Wrap>,
}

impl<'m, 'a> SiteFinder<'m, 'a> {
    pub fn new(module: &'m Module<'a>) -> Self {
        let nodes = Nodes::of_module(module);
        Self {
            module,
            patterns: nodes.patterns(),
            character_sets: character_sets(&nodes.expressions),
            fixed_texts: Vec::new(),
            function_names: nodes
                .statements
                .iter()
                .copied()
                .filter_map(Stmt::as_function_def_stmt)
                .map(|function| function.name.as_str())
                .collect(),
            nodes,
            assigned: None,
            optional: Vec::new(),
            dropped: Vec::new(),
            sites: Vec::new(),
            wraps: Vec::new(),
        }
    }

    /// Adds a mutant that replaces the part `edit` of the expression `whole`.
    pub fn add(&mut self, kind: MutantKind, whole: impl Ranged, edit: TextRange, replacement: impl Into<String>) {
        self.sites.push(Site::new(kind, whole.range(), edit, replacement.into()));
    }

    /// Adds a mutant that replaces a whole expression.
    pub fn replace(&mut self, kind: MutantKind, expression: &Expr, replacement: impl Into<String>) {
        self.add(kind, expression, expression.range(), replacement);
    }

    /// Whether the expression is an imported module, or a part of one.
    pub fn is_import(&self, expression: &Expr) -> bool {
        if let Expr::Attribute(attribute) = expression {
            return self.is_import(&attribute.value);
        }
        let Expr::Name(name) = expression else { return false };
        let imports = self.nodes.statements.iter().filter_map(|statement| statement.as_import_stmt());
        let mut modules =
            imports.flat_map(|import| &import.names).map(|alias| alias.asname.as_ref().unwrap_or(&alias.name));
        modules.any(|module| module.split('.').next() == Some(name.id.as_str()))
    }
}

/// The expressions that the program uses as sets of characters.
fn character_sets<'e>(expressions: &[&'e Expr]) -> Vec<&'e Expr> {
    let sets = expressions.iter().copied().filter_map(|expression| match expression {
        Expr::Compare(test) if matches!(&test.ops[..], [CmpOp::In | CmpOp::NotIn]) => Some(test.second_operand()),
        Expr::Call(call) if matches!(last_name(expression), "strip" | "lstrip" | "rstrip" | "set" | "frozenset") => {
            call.arguments.args.first()
        }
        _ => None,
    });
    sets.collect()
}
