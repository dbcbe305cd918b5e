//! What is known about the value of an expression without running it.

use std::sync::Arc;

use foldhash::HashSet;
use python::literals::Literal;
use ruff_python_ast::name::Name;

/// The source of a call is shorter than this.
pub(super) const MAX_CALL_CHARS: usize = 300;
const MAX_DEPTH: usize = 8;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Value {
    Unknown,
    /// A literal other than a list, tuple or dict.
    Literal(Literal),
    /// Source that needs only builtins and cannot raise.
    Code(String),
    List(Arc<[Value]>),
    Tuple(Arc<[Value]>),
    Dict(Arc<[(Value, Value)]>),
    /// A module, or something in it.
    Global(GlobalName),
    /// The result of calling a global, which may be a class.
    Instance(GlobalName),
    /// An unchanged parameter of the calling function.
    Parameter(Name),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Arguments {
    pub positional: Vec<Value>,
    pub keywords: Vec<(Name, Value)>,
}

/// Names are copied very often, so a copy of a short one allocates nothing.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct GlobalName {
    /// A path without `.py`. It starts with `/`, unless it is from an absolute import and has to be searched for.
    pub module: Arc<str>,
    /// With dots between them. Empty for the module itself.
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

impl Value {
    /// Forgets a value that is deeply nested or has more than `max_parts` parts.
    pub fn limited(self, mut max_parts: usize) -> Self {
        if self.fits(&mut max_parts, 0) { self } else { Self::Unknown }
    }

    fn fits(&self, left: &mut usize, depth: usize) -> bool {
        if *left == 0 || depth > MAX_DEPTH {
            return false;
        }
        *left -= 1;
        match self {
            Self::List(items) | Self::Tuple(items) => items.iter().all(|item| item.fits(left, depth + 1)),
            Self::Dict(items) => items.iter().all(|(key, it)| key.fits(left, depth + 1) && it.fits(left, depth + 1)),
            Self::Global(name) | Self::Instance(name) => {
                name.attributes.bytes().filter(|it| *it == b'.').count() < MAX_DEPTH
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

    /// What a loop over the value gets.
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

/// At most `count` items, evenly spread and in their order.
pub(super) fn spread<T: Clone>(items: &[T], count: usize) -> Vec<T> {
    let count = count.min(items.len());
    (0..count).map(|at| items[at * items.len() / count].clone()).collect()
}
