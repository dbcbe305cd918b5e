//! Writes methods and constants as top-level code.

use std::collections::BTreeSet;

use ruff_python_ast::{Expr, Stmt, StmtFunctionDef, token::TokenKind};
use ruff_text_size::{Ranged, TextRange, TextSize};

use super::{
    computed::Computed,
    indentation::indentation,
    outline::{Outline, is_private},
    pieces::{Piece, SPECIAL_METHODS, Target},
};
use crate::{
    RepositoryFile,
    optional_annotations::{Annotations, names_in, removals},
    presentation::syntax::{assignment, edited, variable},
    stdlib::is_builtin,
};

#[rustfmt::skip]
const RESERVED: [&str; 37] = [
    "False", "None", "True", "and", "as", "assert", "async", "await", "break", "class", "cls", "continue", "def", "del",
    "elif", "else", "except", "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "nonlocal", "not",
    "or", "pass", "raise", "return", "self", "try", "while", "with", "yield",
];

type Edit = (TextRange, String);

pub(super) struct Writer<'w, 'a> {
    outline: &'w Outline<'w, 'a>,
    pieces: &'w [Piece<'a>],
    computed: &'w [Computed<'a>],
    file: &'w RepositoryFile,
    annotations: Annotations,
    /// The new name of each piece.
    pub names: Vec<String>,
    /// The global names that the written code reads.
    pub reads: BTreeSet<&'a str>,
    /// The annotations that it lacks.
    pub removed: Vec<&'a Expr>,
}

impl<'w, 'a> Writer<'w, 'a> {
    pub fn new(
        outline: &'w Outline<'w, 'a>,
        pieces: &'w [Piece<'a>],
        computed: &'w [Computed<'a>],
        file: &'w RepositoryFile,
        annotations: Annotations,
    ) -> Self {
        let reads = pieces.iter().flat_map(|piece| &piece.reads).copied().collect();
        let mut writer =
            Self { outline, pieces, computed, file, annotations, names: Vec::new(), reads, removed: Vec::new() };
        for index in 0..pieces.len() {
            writer.names.push(writer.name_for(index));
        }
        writer
    }

    fn class_name(&self, piece: &Piece) -> String {
        piece.class.map(|class| snake_case(&self.outline.classes[class].def.name)).unwrap_or_default()
    }

    fn name_for(&self, index: usize) -> String {
        let piece = &self.pieces[index];
        if piece.class.is_none() {
            return piece.name.to_owned();
        }
        let class = self.class_name(piece);
        let bare = piece.name.trim_matches('_');
        let wishes = match SPECIAL_METHODS.iter().find(|(name, _)| *name == piece.name) {
            _ if piece.value.is_some() => [bare.to_uppercase(), format!("{class}_{bare}").to_uppercase()],
            Some((_, pattern)) => [pattern.replace('*', &class), format!("{class}_{bare}")],
            None if is_private(piece.name) => [bare.to_owned(), format!("{class}_{bare}")],
            None => [piece.name.to_owned(), format!("{class}_{bare}")],
        };
        let is_reader =
            |reader: &&Piece| reader.references.iter().any(|reference| reference.target.piece() == Some(index));
        let hidden: Vec<&String> = self.pieces.iter().filter(is_reader).flat_map(|reader| &reader.locals).collect();
        first_free(wishes, |name| {
            let is_global = is_builtin(name) || self.file.binds(name) || self.reads.contains(name.as_str());
            is_global || self.names.contains(name) || hidden.contains(&name)
        })
    }

    /// The parameter for each attribute of a piece, and the statements such as `size = self.size` that these replace.
    pub fn parameters_of(&self, piece: &Piece) -> (Vec<String>, Vec<TextRange>) {
        let (mut parameters, mut replaced) = (Vec::new(), Vec::new());
        for attribute in &piece.attributes {
            let bare = attribute.trim_start_matches('_').to_owned();
            let is_global = |name: &String| piece.reads.contains(name.as_str()) || self.names.contains(name);
            if let Some(statement) = self.alias(piece, attribute, &bare).filter(|_| !parameters.contains(&bare)) {
                replaced.push(statement);
                parameters.push(bare);
                continue;
            }
            let longer = format!("{}_{bare}", self.class_name(piece));
            let is_taken = |name: &String| is_global(name) || piece.locals.contains(name) || parameters.contains(name);
            parameters.push(first_free([bare, longer], is_taken));
        }
        (parameters, replaced)
    }

    /// The statement `name = self.attribute`, if a parameter `name` can stand for both the variable and the attribute.
    fn alias(&self, piece: &Piece, attribute: &str, name: &str) -> Option<TextRange> {
        let def = piece.node.as_function_def_stmt().filter(|def| !def.parameters.includes(name))?;
        let first_use = piece.nodes.expressions.iter().find(|expression| variable(expression) == Some(name))?;
        let pair = def.body.windows(2).find(|pair| pair[0].start() == first_use.start())?;
        let (_, value) = assignment(&pair[0])?;
        let is_use = |target: Target| match target {
            Target::Attribute(other) => other == attribute,
            other => other.piece().is_some_and(|index| self.pieces[index].attributes.contains(&attribute)),
        };
        let uses: Vec<_> = piece.references.iter().filter(|reference| is_use(reference.target)).collect();
        let is_copy = uses.iter().any(|used| used.range == value.range() && used.target.piece().is_none());
        let is_bound_once = piece.locals.iter().filter(|local| *local == name).count() == 1;
        (is_copy && (is_bound_once || uses.len() == 1)).then(|| TextRange::new(pair[0].start(), pair[1].start()))
    }

    /// The constants, the helpers, and then the function.
    pub fn source(&mut self) -> String {
        let mut order = Vec::from_iter(0..self.pieces.len());
        order.sort_by_key(|index| (*index == 0, self.pieces[*index].value.is_none(), self.pieces[*index].node.start()));
        order.into_iter().map(|index| self.piece_source(index)).collect()
    }

    pub fn piece_source(&mut self, index: usize) -> String {
        let piece = &self.pieces[index];
        let module = self.outline.module;
        let (parameters, replaced) = self.parameters_of(piece);
        let mut edits = Vec::from_iter((index == 0).then(|| self.computing_edit(&parameters)).flatten());
        edits.extend(replaced.into_iter().map(|statement| (statement, String::new())));
        edits.extend(self.reference_edits(piece, &parameters));
        let name = self.names[index].clone();
        match (piece.node, piece.value) {
            (Stmt::FunctionDef(def), _) => {
                if piece.class.is_some() {
                    edits.push((TextRange::new(def.start(), def.name.end()), format!("def {name}")));
                    edits.extend(self.object_edit(piece, def, &parameters));
                }
                let removals = removals(piece.node, module.source).into_iter();
                edits.extend(removals.filter(|(annotation, _)| !self.keeps(annotation)).map(|(_, edit)| edit));
            }
            (node, value) => {
                let value = value.map_or(node.range(), Ranged::range);
                let is_in_brackets = module.source[node.range()].ends_with(')') && value.end() < node.end();
                let [open, close] = if is_in_brackets { ["(", ")"] } else { ["", ""] };
                edits.push((TextRange::new(node.start(), value.start()), format!("{name} = {open}")));
                edits.push((TextRange::new(value.end(), node.end()), close.to_owned()));
            }
        }
        edits.extend(indentation(module, piece.node).into_iter().map(|blanks| (blanks, String::new())));
        let edits = edits.into_iter().map(|(range, text)| (range - piece.node.start(), text));
        let rest_of_line = module.source[piece.node.end().to_usize()..].lines().next().unwrap_or_default();
        let has_comment = rest_of_line.trim_start().starts_with('#') && self.outline.has_independent(piece.node);
        let comment = if has_comment { rest_of_line.trim_end() } else { "" };
        edited(&module.source[piece.node.range()], edits.collect()) + comment + "\n"
    }

    /// Whether the function has a parameter for this attribute.
    pub fn is_given(&self, attribute: &str) -> bool {
        self.computed.iter().all(|computed| computed.name != attribute || computed.is_given())
    }

    /// Puts the computed attributes before the first statement of the function.
    fn computing_edit(&self, parameters: &[String]) -> Option<Edit> {
        self.computed.first()?;
        let source = self.outline.module.source;
        let own = &self.pieces[0];
        let is_text = |node: &&Stmt| node.as_expr_stmt().is_some_and(|text| text.value.is_string_literal_expr());
        let first = own.node.as_function_def_stmt()?.body.iter().find(|node| !is_text(node))?;
        let before = |node: &Stmt| source[..node.start().to_usize()].rsplit('\n').next().unwrap_or_default();
        let separator = match before(first).get(before(own.node).len()..) {
            Some(blanks) if blanks.trim().is_empty() => format!("\n{blanks}"),
            _ => "; ".to_owned(),
        };
        let name_of =
            |attribute: &str| Some(parameters[own.attributes.iter().position(|own| *own == attribute)?].clone());
        let mut text = String::new();
        for Computed { name, value, uses, .. } in self.computed {
            let edits = uses.iter().filter_map(|(range, used)| Some((range - value.start(), name_of(used)?)));
            let value = edited(&source[value.range()], edits.collect());
            let value = if value.contains('\n') { format!("({value})") } else { value };
            text += &format!("{} = {value}{separator}", name_of(name)?);
        }
        Some((TextRange::empty(first.start()), text))
    }

    /// Decides whether an annotation is written, and notes that.
    fn keeps(&mut self, annotation: &'a Expr) -> bool {
        let names = names_in(annotation);
        let is_own_class =
            |name: &&str| self.pieces[0].class.is_some_and(|class| self.outline.classes[class].def.name == **name);
        let stays = |name: &&str| {
            self.annotations == Annotations::All || self.reads.contains(name) || self.file.stays_in_annotations(name)
        };
        let keeps = names.iter().all(stays) && !names.iter().any(is_own_class);
        if keeps {
            self.reads.extend(names);
        } else {
            self.removed.push(annotation);
        }
        keeps
    }

    /// Puts the attributes in the place of `self`.
    fn object_edit(&mut self, piece: &Piece<'a>, def: &StmtFunctionDef, parameters: &[String]) -> Option<Edit> {
        let object = def.parameters.args.first().filter(|_| piece.object.is_some())?;
        let module = self.outline.module;
        if parameters.is_empty() {
            let mut following = module.tokens.after(object.end()).iter();
            let next = following.find(|token| token.kind() != TokenKind::Comma && !token.kind().is_trivia())?;
            return Some((TextRange::new(object.start(), next.start()), String::new()));
        }
        let mut declared = Vec::new();
        for (attribute, parameter) in piece.attributes.iter().zip(parameters) {
            let is_function = std::ptr::eq(piece, &self.pieces[0]);
            if is_function && !self.is_given(attribute) {
                continue;
            }
            let is_computed = self.computed.iter().any(|computed| computed.name == *attribute);
            let annotation = match self.outline.declaration(piece.class?, attribute) {
                Some(declaration) if !(is_function && is_computed) => declaration.annotation,
                _ if self.computed.is_empty() => None,
                _ => {
                    self.outline.constructor(piece.class?).and_then(|def| def.parameters.find(attribute)?.annotation())
                }
            };
            let suits_parameter =
                |annotation: &&Expr| !names_in(annotation).iter().any(|name| matches!(*name, "ClassVar" | "Final"));
            declared.push(match annotation.filter(suits_parameter).filter(|annotation| self.keeps(annotation)) {
                Some(annotation) => format!("{parameter}: {}", &module.source[annotation.range()]),
                None => parameter.clone(),
            });
        }
        Some((object.range(), declared.join(", ")))
    }

    fn reference_edits(&self, piece: &Piece, parameters: &[String]) -> Vec<Edit> {
        let passed = |attributes: &[&str]| {
            let places = attributes.iter().filter_map(|name| piece.attributes.iter().position(|own| own == name));
            Vec::from_iter(places.map(|place| parameters[place].as_str())).join(", ")
        };
        let one = TextSize::new(1);
        let mut edits = Vec::new();
        for reference in &piece.references {
            let text = match reference.target {
                Target::Attribute(name) => passed(&[name]),
                Target::Property(index) => format!("{}({})", self.names[index], passed(&self.pieces[index].attributes)),
                Target::Name(index) | Target::Call(index, _) => self.names[index].clone(),
            };
            edits.push((reference.range, text));
            if let Target::Call(index, arguments) = reference.target
                && !self.pieces[index].attributes.is_empty()
            {
                let [separator, end] = match arguments.args.first() {
                    Some(Expr::Generator(generator)) if !generator.parenthesized => [", (", "))"],
                    _ if arguments.is_empty() => ["", ")"],
                    _ if self.outline.module.source[arguments.range()].starts_with("(\n") => [",", ")"],
                    _ => [", ", ")"],
                };
                edits.push((
                    TextRange::at(arguments.start(), one),
                    format!("({}{separator}", passed(&self.pieces[index].attributes)),
                ));
                edits.push((TextRange::at(arguments.end() - one, one), end.to_owned()));
            }
        }
        edits
    }
}

/// The first wish that is a free name, or else the last one with a number.
fn first_free(wishes: [String; 2], is_taken: impl Fn(&String) -> bool) -> String {
    let base = wishes[1].clone();
    let is_name =
        |name: &String| name.starts_with(|first: char| !first.is_numeric()) && !RESERVED.contains(&name.as_str());
    let mut names = wishes.into_iter().filter(is_name).chain((2..usize::MAX).map(|number| format!("{base}_{number}")));
    names.find(|name| !is_taken(name)).unwrap_or_default()
}

fn snake_case(class: &str) -> String {
    let (mut name, mut follows_lowercase) = (String::new(), false);
    for letter in class.trim_start_matches('_').chars() {
        if letter.is_uppercase() && follows_lowercase {
            name.push('_');
        }
        name.extend(letter.to_lowercase());
        follows_lowercase = letter.is_lowercase();
    }
    name
}
