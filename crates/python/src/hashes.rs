//! Hashes for finding functions that are equal or similar, whatever their comments, docstrings and layout.

use std::hash::{DefaultHasher, Hash, Hasher};

use foldhash::HashMap;
use ruff_python_ast::token::{Token, TokenKind};
use ruff_text_size::Ranged;

use super::{Definition, Dependencies, Module, dependencies::program_statements, stdlib};

/// A 128-bit hash of code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Fingerprint(pub [u8; 16]);

/// Length of the word sequences in [`ngram_hashes`].
pub const NGRAM_WORDS: usize = 13;

/// Hashes of a function. They are valid only within one process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimilarityHashes {
    /// The words of its code and context, without comments and docstrings.
    pub code_words: Vec<u64>,
    /// The words of each docstring.
    pub docstring_words: Vec<Vec<u64>>,
    /// Equal for functions that differ only in names, comments, docstrings and layout.
    pub structure: Fingerprint,
    /// Equal for functions that also differ in numbers and texts.
    pub shape: Fingerprint,
}

/// Hashes each word of `text`. Words consist of letters, digits and `_`; case is ignored.
pub fn word_hashes(text: &str) -> Vec<u64> {
    each_word_hash(text).collect()
}

fn each_word_hash(text: &str) -> impl Iterator<Item = u64> {
    let words = text.split(|character: char| !character.is_alphanumeric() && character != '_');
    let is_lowercase = |word: &str| word.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase());
    let words = words.filter(|word| !word.is_empty());
    words.map(move |word| if is_lowercase(word) { hash(word) } else { hash(&word.to_lowercase()) })
}

/// Hashes each sequence of [`NGRAM_WORDS`] words.
pub fn ngram_hashes(word_hashes: &[u64]) -> impl Iterator<Item = u64> {
    word_hashes.windows(NGRAM_WORDS).map(hash)
}

impl Module<'_> {
    /// Hashes the tokens of a function and its context, for `--collect reference` and for runs of 0.7.0 and older.
    pub fn token_hash(&self, definition: &Definition, dependencies: Option<&Dependencies>) -> Fingerprint {
        let mut bytes = Vec::new();
        for index in program_statements(definition, dependencies) {
            for token in self.code_tokens(index) {
                let text = if is_layout(token) { "" } else { &self.source[token.range()] };
                bytes.extend(text.as_bytes());
                bytes.extend([0xff, token.kind() as u8]);
            }
            bytes.push(0xfe);
        }
        Fingerprint::of(&bytes)
    }

    /// Hashes a function with its context.
    pub fn similarity_hashes(&self, definition: &Definition, dependencies: Option<&Dependencies>) -> SimilarityHashes {
        let (code_words, docstring_words) = self.words_of(program_statements(definition, dependencies));
        let [structure, shape] = [true, false].map(|with_literals| self.structure(definition.index, with_literals));
        SimilarityHashes { code_words, docstring_words, structure, shape }
    }

    /// Hashes a whole program. Its helpers and tables count as much as its last function.
    pub fn similarity_hashes_of_all(&self) -> SimilarityHashes {
        let (code_words, docstring_words) = self.words_of(0..self.statements.len());
        let mut parts = self.structure_of_all();
        // One import more or less changes nothing.
        let mut statements = self.statements.iter();
        parts.retain(|_| statements.next().is_some_and(|it| !crate::statement::is_import(it.node)));
        let structure = match parts[..] {
            [_] => self.structure(self.statements.len() - 1, true),
            _ => Fingerprint::of(&parts.iter().flat_map(|it| it.0).collect::<Vec<_>>()),
        };
        SimilarityHashes { code_words, docstring_words, structure, shape: structure }
    }

    /// The words of the code of these statements, and those of each docstring.
    fn words_of(&self, indices: impl IntoIterator<Item = usize>) -> (Vec<u64>, Vec<Vec<u64>>) {
        let (mut code_words, mut docstring_words) = (Vec::new(), Vec::new());
        for index in indices {
            for token in self.code_tokens(index) {
                code_words.extend(each_word_hash(&self.source[token.range()]));
            }
            let docstrings = &self.statement(index).facts().docstrings;
            docstring_words.extend(docstrings.iter().map(|range| word_hashes(&self.source[*range])));
        }
        (code_words, docstring_words)
    }

    /// Equal for modules that differ only in the names that they choose, comments, docstrings and layout.
    pub fn structure_of_all(&self) -> Vec<Fingerprint> {
        let imports = self.imports();
        let imported: Vec<&str> = imports.split(|it: char| !it.is_alphanumeric() && it != '_').collect();
        let mut numbers = HashMap::default();
        (0..self.statements.len()).map(|index| self.structure_with(index, true, &imported, &mut numbers)).collect()
    }

    /// The [`SimilarityHashes::shape`] of each function in a context.
    pub fn shapes_of_helpers(&self, dependencies: &Dependencies) -> Vec<Fingerprint> {
        let helpers = dependencies.context.iter().filter(|index| self.statement(**index).node.is_function_def_stmt());
        helpers.map(|index| self.structure(*index, false)).collect()
    }

    /// Hashes each sequence of 5 tokens. All names count as one, except for builtins and attributes, and so do all literals.
    pub fn token_sequences(&self) -> std::collections::HashSet<u64> {
        let (mut tokens, mut is_attribute) = (Vec::new(), false);
        for token in (0..self.statements.len()).flat_map(|index| self.code_tokens(index)) {
            let text = &self.source[token.range()];
            let is_fixed = token.kind() == TokenKind::Name && (is_attribute || stdlib::is_builtin(text));
            tokens.push((token.kind() as u8, if is_fixed { text } else { "" }));
            is_attribute = token.kind() == TokenKind::Dot;
        }
        tokens.windows(5).map(hash).collect()
    }

    /// Hashes a statement with numbers in place of names, except for builtins and attributes.
    fn structure(&self, index: usize, with_literals: bool) -> Fingerprint {
        self.structure_with(index, with_literals, &[], &mut HashMap::default())
    }

    /// The names in `kept` stay too. `numbers` has those of the names so far.
    fn structure_with<'s>(
        &'s self,
        index: usize,
        with_literals: bool,
        kept: &[&str],
        numbers: &mut HashMap<&'s str, usize>,
    ) -> Fingerprint {
        let (mut bytes, mut is_attribute) = (Vec::new(), false);
        for token in self.code_tokens(index).filter(|token| !is_layout(token)) {
            let text = &self.source[token.range()];
            if token.kind() == TokenKind::Name && !is_attribute && !stdlib::is_builtin(text) && !kept.contains(&text) {
                let next = numbers.len();
                let number: usize = *numbers.entry(text).or_insert(next);
                bytes.extend(number.to_le_bytes());
            } else if with_literals || !is_literal(token.kind()) {
                bytes.extend(text.as_bytes());
            }
            bytes.extend([0xff, token.kind() as u8]);
            is_attribute = token.kind() == TokenKind::Dot;
        }
        Fingerprint::of(&bytes)
    }

    /// Number of the function's lines, without blank ones, comments and docstrings.
    pub fn code_lines(&self, definition: &Definition) -> usize {
        // A string literal can span several lines.
        let tokens = self.code_tokens(definition.index).filter(|token| !is_layout(token));
        let mut lines: Vec<u32> = tokens.flat_map(|token| self.line(token.start())..=self.line(token.end())).collect();
        lines.dedup();
        lines.len()
    }

    /// The tokens of a statement without comments and docstrings.
    pub(super) fn code_tokens(&self, index: usize) -> impl Iterator<Item = &Token> {
        let statement = self.statement(index);
        let mut docstrings = statement.facts().docstrings.iter().peekable();
        let mut is_after_docstring = false;
        let tokens = self.tokens.in_range(statement.node.range()).iter();
        let tokens = tokens.filter(|token| !matches!(token.kind(), TokenKind::Comment | TokenKind::NonLogicalNewline));
        tokens.filter(move |token| {
            while docstrings.next_if(|docstring| docstring.end() <= token.start()).is_some() {}
            let is_docstring = docstrings.peek().is_some_and(|docstring| docstring.contains_range(token.range()));
            let ends_docstring =
                std::mem::replace(&mut is_after_docstring, is_docstring) && token.kind() == TokenKind::Newline;
            !is_docstring && !ends_docstring
        })
    }
}

fn is_literal(kind: TokenKind) -> bool {
    matches!(
        kind,
        TokenKind::Int | TokenKind::Float | TokenKind::Complex | TokenKind::String | TokenKind::FStringMiddle
    )
}

/// Whether only the presence of the token matters, and not its text.
pub(super) fn is_layout(token: &Token) -> bool {
    matches!(token.kind(), TokenKind::Newline | TokenKind::Indent | TokenKind::Dedent)
}

impl Fingerprint {
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self(*blake3::hash(bytes).as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

fn hash(value: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
