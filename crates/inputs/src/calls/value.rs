//! What is known about the value of an expression without running it.

use std::sync::Arc;

use foldhash::HashSet;
use python::literals::Literal;
use ruff_python_ast::name::Name;

/// The source of a call is shorter than this.
pub(super) const MAX_CALL_CHARS: usize = 300;
/// A value with more parts counts as unknown. The limit is high, because a list may hold all cases of a test.
pub(super) const MAX_PARTS: usize = 4_000;
/// A value that is nested more deeply counts as unknown.
const MAX_DEPTH: usize = 8;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum StaticValue {
    Unknown,
    /// A literal other than a list, tuple or dict.
    Literal(Literal),
    /// Source that needs only builtins and cannot raise.
    Code(String),
    List(Arc<[StaticValue]>),
    Tuple(Arc<[StaticValue]>),
    Dict(Arc<[(StaticValue, StaticValue)]>),
    /// A module, or something in it.
    Global(GlobalName),
    /// The result of calling a global, which may be a class.
    Instance(GlobalName),
    /// An unchanged parameter of the calling function.
    Parameter(Name),
}

#[derive(Clone, Debug, Default)]
pub(super) struct StaticArguments {
    pub positional: Vec<StaticValue>,
    pub keywords: Vec<(Name, StaticValue)>,
}

/// A module, or a dotted name in it. Names are copied very often. The field types are chosen so that cloning a short
/// name needs no allocation.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct GlobalName {
    /// A path without `.py`. It starts with `/`, unless it is from an absolute import and has to be searched for.
    pub module: Arc<str>,
    /// The attributes that lead from the module to the value, with dots between them. It is empty for the module itself.
    pub attributes: Name,
}

impl GlobalName {
    pub fn new(module: impl Into<Arc<str>>, attributes: &str) -> Self {
        Self { module: module.into(), attributes: Name::new(attributes) }
    }

    pub fn child(self, attribute: &str) -> Self {
        Self { attributes: joined(&self.attributes, attribute), ..self }
    }

    pub fn dotted(&self) -> String {
        [&self.module, ".", &self.attributes].concat()
    }
}

/// Joins two dotted names, which may be empty.
pub(super) fn joined(first: &str, second: &str) -> Name {
    Name::concat(&[first, if first.is_empty() || second.is_empty() { "" } else { "." }, second])
}

impl StaticValue {
    /// Returns `Unknown` if the value is too deeply nested or has more than `max_parts` parts, and otherwise the value
    /// itself. The value and each value nested in it count as one part.
    pub fn limited(self, mut max_parts: usize) -> Self {
        if self.fits(&mut max_parts, 0) { self } else { Self::Unknown }
    }

    /// Whether the value is within the limits. Each of its parts is subtracted from `parts_left`.
    fn fits(&self, parts_left: &mut usize, depth: usize) -> bool {
        if *parts_left == 0 || depth > MAX_DEPTH {
            return false;
        }
        *parts_left -= 1;

        match self {
            Self::List(items) | Self::Tuple(items) => items.iter().all(|item| item.fits(parts_left, depth + 1)),
            Self::Dict(entries) => {
                entries.iter().all(|(key, value)| key.fits(parts_left, depth + 1) && value.fits(parts_left, depth + 1))
            }
            Self::Global(name) | Self::Instance(name) => {
                name.attributes.bytes().filter(|byte| *byte == b'.').count() < MAX_DEPTH
            }
            Self::Code(source) => source.len() < MAX_CALL_CHARS,
            _ => true,
        }
    }

    /// Whether any string in the value equals one of `words`, or contains one between separators.
    pub fn has_word_of(&self, words: &HashSet<&str>) -> bool {
        match self {
            Self::List(items) | Self::Tuple(items) => items.iter().any(|item| item.has_word_of(words)),
            Self::Dict(items) => items.iter().any(|(key, item)| key.has_word_of(words) || item.has_word_of(words)),
            Self::Literal(Literal::Str(text)) => {
                words.contains(text.as_str()) || text.split([' ', '=', '&', '/', ':']).any(|word| words.contains(word))
            }
            _ => false,
        }
    }

    /// Returns the items that a loop over the value gets.
    pub fn items(&self) -> Option<Vec<Self>> {
        Some(match self {
            Self::List(items) | Self::Tuple(items) => items.to_vec(),
            Self::Dict(items) => items.iter().map(|(key, _)| key.clone()).collect(),
            Self::Literal(Literal::Set(items)) => items.iter().cloned().map(Self::Literal).collect(),
            Self::Literal(Literal::Str(text)) => text.chars().map(Self::of_text).collect(),
            _ => return None,
        })
    }

    pub fn of_text(text: impl Into<String>) -> Self {
        Self::Literal(Literal::Str(text.into()))
    }

    pub fn text(&self) -> Option<&str> {
        if let Self::Literal(Literal::Str(text)) = self { Some(text) } else { None }
    }

    pub fn integer(&self) -> Option<i64> {
        if let Self::Literal(Literal::Int(number)) = self { Some(*number) } else { None }
    }

    pub fn is_hashable(&self) -> bool {
        match self {
            Self::Tuple(items) => items.iter().all(Self::is_hashable),
            Self::Literal(literal) => !matches!(literal, Literal::Set(_)),
            _ => false,
        }
    }

    /// The value as an argument, if all of it is known.
    pub fn literal(&self) -> Option<Literal> {
        let all = |items: &[Self]| items.iter().map(Self::literal).collect::<Option<Vec<_>>>();
        Some(match self {
            Self::Literal(literal) => literal.clone(),
            Self::Code(source) => Literal::Code { pieces: vec![source.clone()], values: Vec::new() },
            Self::List(items) => Literal::List(all(items)?),
            Self::Tuple(items) => Literal::Tuple(all(items)?),
            Self::Dict(items) if items.iter().all(|(key, _)| key.is_hashable()) => {
                let pairs = items.iter().map(|(key, value)| key.literal().zip(value.literal()));
                Literal::Dict(pairs.collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }
}

/// Returns at most `count` items, evenly spread and in their order.
pub(super) fn spread<T: Clone>(items: &[T], count: usize) -> Vec<T> {
    let count = count.min(items.len());
    (0..count).map(|at| items[at * items.len() / count].clone()).collect()
}
