//! Finds secrets that only the name of a parameter reveals, as in `sign("…")` after `def sign(api_key)`.

use inputs::calls::{CallIndex, FileCalls};
use memchr::memmem;

use super::{
    named,
    project::{is_distinctive, passed_secrets},
    text::leading,
};

/// The parameters of a function are looked for in this many bytes after its `def`.
const MAX_SIGNATURE_BYTES: usize = 1_000;

/// Returns the secrets that a file passes to its own functions.
pub(super) fn in_source(source: &str) -> Vec<String> {
    // Two quick searches in the text rule out most files, so that few are parsed.
    if !calls_function_with_telling_parameter(source) || !has_distinctive_string(source) {
        return Vec::new();
    }

    let parsed = python::with_module(&markup::normalize(source), |module| FileCalls::of(module, "", false, &[]));
    let calls = CallIndex::new(Vec::from_iter(parsed.ok()), 1);
    passed_secrets(&calls).filter(|value| is_distinctive(value)).map(str::to_owned).collect()
}

/// Whether the file may call one of its functions that has a parameter such as `api_key`.
fn calls_function_with_telling_parameter(source: &str) -> bool {
    memmem::find_iter(source.as_bytes(), "def ").any(|start| {
        let (name, parameters) = signature_at(source, start).split_once('(').unwrap_or_default();
        let mut words = parameters.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');

        words.any(named::is_telling) && may_be_called(name, source)
    })
}

/// The text between the `def` that begins at `start` and the colon that ends the signature.
fn signature_at(source: &str, start: usize) -> &str {
    let text = &source[start..source.floor_char_boundary(start + MAX_SIGNATURE_BYTES)];
    let end = memmem::find(text.as_bytes(), b":\n").unwrap_or(text.len());
    &text["def ".len()..end]
}

/// Whether the name occurs again besides its definition. A constructor is called by the name of its class.
fn may_be_called(name: &str, source: &str) -> bool {
    name == "__init__" || memmem::find_iter(source.as_bytes(), name.trim()).nth(1).is_some()
}

/// Whether some text between quotes could be a secret.
fn has_distinctive_string(source: &str) -> bool {
    let is_one_word = |text: &str| leading(text, "_-+/=.:!#$%&*?@^~") == text;
    source.split(['"', '\'']).any(|text| is_one_word(text) && is_distinctive(text))
}
