//! Computes hashes for finding functions that are equal or similar, whatever their comments, docstrings and layout.

use std::hash::{BuildHasher as _, Hash};

use foldhash::{HashMap, quality::FixedState};
use python::{Module, statement::is_import, stdlib};
use ruff_python_ast::token::TokenKind;
use ruff_text_size::Ranged;

use super::{
    Definition, Dependencies,
    code_tokens::{code_tokens, is_layout},
    dependencies::program_statements,
    pinned::{Pinned as _, word_hash},
};

/// The length of the word sequences in [`ngram_hashes`].
pub const NGRAM_WORDS: usize = 13;

/// The length of the token sequences in [`Module::token_sequences`].
const SEQUENCE_TOKENS: usize = 5;

// These bytes separate the texts that are hashed. UTF-8 never contains them.
const END_OF_TOKEN: u8 = 0xff;
const END_OF_STATEMENT: u8 = 0xfe;

/// A 128-bit hash of code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Fingerprint(pub [u8; 16]);

impl Fingerprint {
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self(*blake3::hash(bytes).as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

/// The hashes by which a function is compared with others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SimilarityHashes {
    /// The hash of each word in the function and its context, without comments and docstrings.
    pub code_words: Vec<u64>,
    /// For each docstring, the hashes of its words.
    pub docstring_words: Vec<Vec<u64>>,
    /// This hash is equal for functions that differ only in names, comments, docstrings and layout.
    pub structure: Fingerprint,
    /// This hash is like `structure`, but the functions may also differ in their numbers and strings.
    pub shape: Fingerprint,
}

/// Whether the values of numbers and strings are part of a hash.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LiteralValues {
    Hashed,
    Ignored,
}

/// Hashes each word of `text`. Words consist of letters, digits and `_`; case is ignored.
pub fn word_hashes(text: &str) -> Vec<u64> {
    each_word_hash(text).collect()
}

fn each_word_hash(text: &str) -> impl Iterator<Item = u64> {
    text.split(is_word_separator).filter(|word| !word.is_empty()).map(lowercase_hash)
}

fn is_word_separator(character: char) -> bool {
    !character.is_alphanumeric() && character != '_'
}

fn lowercase_hash(word: &str) -> u64 {
    // A word that is in lower case already needs no copy.
    let is_lowercase = word.bytes().all(|byte| byte.is_ascii() && !byte.is_ascii_uppercase());
    if is_lowercase { word_hash(word) } else { word_hash(&word.to_lowercase()) }
}

/// Hashes each sequence of [`NGRAM_WORDS`] words. These hashes must not be stored.
pub fn ngram_hashes(word_hashes: &[u64]) -> impl Iterator<Item = u64> {
    word_hashes.windows(NGRAM_WORDS).map(unstored_hash)
}

/// Hashes the tokens of a function and its context, for `--collect reference`.
pub fn token_hash(module: &Module, definition: &Definition, dependencies: Option<&Dependencies>) -> Fingerprint {
    let mut bytes = Vec::new();
    for index in program_statements(definition, dependencies) {
        for token in code_tokens(module, index) {
            let text = if is_layout(token) { "" } else { &module.source[token.range()] };
            bytes.extend(text.as_bytes());
            bytes.extend([END_OF_TOKEN, token.kind().number()]);
        }
        bytes.push(END_OF_STATEMENT);
    }
    Fingerprint::of(&bytes)
}

/// Hashes a function with its context.
pub fn similarity_hashes(
    module: &Module,
    definition: &Definition,
    dependencies: Option<&Dependencies>,
) -> SimilarityHashes {
    let (code_words, docstring_words) = words_of(module, program_statements(definition, dependencies));
    let shape = structure(module, definition.index, LiteralValues::Ignored);
    let structure = structure(module, definition.index, LiteralValues::Hashed);
    SimilarityHashes { code_words, docstring_words, structure, shape }
}

/// Hashes a whole program. Its helpers and constants count as much as its last function.
pub fn similarity_hashes_of_all(module: &Module) -> SimilarityHashes {
    let (code_words, docstring_words) = words_of(module, 0..module.statements.len());

    // Imports are left out, so that programs that differ only in their imports get the same hash.
    let code = Vec::from_iter((0..module.statements.len()).filter(|index| !is_import(module.statement(*index).node)));

    // A program that is a single function gets the same hash as in `similarity_hashes`.
    let structure = if let [function] = code[..] {
        structure(module, function, LiteralValues::Hashed)
    } else {
        let structures = structure_of_all(module);
        Fingerprint::of(&Vec::from_iter(code.iter().flat_map(|index| structures[*index].0)))
    };
    // A whole program gets no separate shape, so its numbers and strings always count.
    SimilarityHashes { code_words, docstring_words, structure, shape: structure }
}

/// Returns the hashes of the words in the code of these statements, and the hashes of the words in each docstring.
fn words_of(module: &Module, indices: impl IntoIterator<Item = usize>) -> (Vec<u64>, Vec<Vec<u64>>) {
    let mut code_words = Vec::new();
    let mut docstring_words = Vec::new();

    for index in indices {
        for token in code_tokens(module, index) {
            code_words.extend(each_word_hash(&module.source[token.range()]));
        }
        let docstrings = &module.statement(index).facts().docstrings;
        docstring_words.extend(docstrings.iter().map(|range| word_hashes(&module.source[*range])));
    }
    (code_words, docstring_words)
}

/// Returns one hash for each top-level statement. The list is equal for modules that differ only in the names that
/// they choose, comments, docstrings and layout.
pub fn structure_of_all(module: &Module) -> Vec<Fingerprint> {
    let imports = module.imports();
    let imported_names: Vec<&str> = imports.split(is_word_separator).collect();

    let mut name_numbers = HashMap::default();
    (0..module.statements.len())
        .map(|index| structure_with(module, index, LiteralValues::Hashed, &imported_names, &mut name_numbers))
        .collect()
}

/// Returns the [`SimilarityHashes::shape`] of each function in a context.
pub fn shapes_of_helpers(module: &Module, dependencies: &Dependencies) -> Vec<Fingerprint> {
    let helpers = dependencies.context.iter().filter(|index| module.statement(**index).node.is_function_def_stmt());
    helpers.map(|index| structure(module, *index, LiteralValues::Ignored)).collect()
}

/// Hashes each sequence of 5 tokens. The text of a token is hashed only for builtins and attributes. For all other
/// tokens, such as variables and literals, only the kind of token is hashed. These hashes must not be stored.
pub fn token_sequences(module: &Module) -> std::collections::HashSet<u64> {
    let mut tokens = Vec::new();
    let mut follows_dot = false;
    for token in (0..module.statements.len()).flat_map(|index| code_tokens(module, index)) {
        let text = &module.source[token.range()];
        let keeps_text = token.kind() == TokenKind::Identifier && (follows_dot || stdlib::is_builtin(text));
        tokens.push((token.kind().number(), if keeps_text { text } else { "" }));
        follows_dot = token.kind() == TokenKind::Dot;
    }

    tokens.windows(SEQUENCE_TOKENS).map(unstored_hash).collect()
}

/// Hashes a statement with numbers in place of its names, except for builtins and attributes.
fn structure(module: &Module, index: usize, literals: LiteralValues) -> Fingerprint {
    structure_with(module, index, literals, &[], &mut HashMap::default())
}

/// Like [`structure`], but the `kept_names` are not replaced either. `name_numbers` has the number of each
/// name that was seen so far, so that several statements can share one numbering.
fn structure_with<'s>(
    module: &'s Module,
    index: usize,
    literals: LiteralValues,
    kept_names: &[&str],
    name_numbers: &mut HashMap<&'s str, usize>,
) -> Fingerprint {
    let mut bytes = Vec::new();
    let mut follows_dot = false;

    for token in code_tokens(module, index).filter(|token| !is_layout(token)) {
        let text = &module.source[token.range()];
        let is_variable = token.kind() == TokenKind::Identifier && !follows_dot;
        let is_chosen_name = is_variable && !stdlib::is_builtin(text) && !kept_names.contains(&text);

        if is_chosen_name {
            let next_number = name_numbers.len();
            let number = *name_numbers.entry(text).or_insert(next_number);
            bytes.extend((number as u64).to_le_bytes());
        } else if literals == LiteralValues::Hashed || !is_literal(token.kind()) {
            bytes.extend(text.as_bytes());
        }
        bytes.extend([END_OF_TOKEN, token.kind().number()]);
        follows_dot = token.kind() == TokenKind::Dot;
    }
    Fingerprint::of(&bytes)
}

fn is_literal(kind: TokenKind) -> bool {
    matches!(
        kind,
        TokenKind::Int | TokenKind::Float | TokenKind::Complex | TokenKind::String | TokenKind::FStringMiddle
    )
}

/// This hash may change with an upgrade of its library.
fn unstored_hash(value: impl Hash) -> u64 {
    FixedState::default().hash_one(value)
}

#[cfg(test)]
mod tests {
    use python::with_module;

    use super::similarity_hashes_of_all;

    #[test]
    fn an_import_after_the_function_is_not_hashed_in_its_place() {
        let hash = |source: &str| with_module(source, similarity_hashes_of_all).expect("it is Python").structure;
        let (double, square) = ("def f(x):\n    return x + x\n", "def f(x):\n    return x * x\n");

        assert_eq!(hash(&format!("{double}import re\n")), hash(double));
        assert_ne!(hash(&format!("{double}import re\n")), hash(&format!("{square}import re\n")));
    }
}
