//! Secrets that only the name of a parameter reveals, as in `sign("…")` after `def sign(api_key)`.

use inputs::calls::{CallIndex, FileCalls};
use memchr::memmem;

use super::{
    named,
    project::{is_distinctive, passed_secrets},
    text::leading,
};

/// The parameters of a function are looked for in so many bytes after its `def`.
const MAX_SIGNATURE_BYTES: usize = 1_000;

/// The secrets that a file passes to its own functions. Few files can have any, and only they are parsed.
pub(super) fn in_source(source: &str) -> Vec<String> {
    if !calls_function_with_telling_parameter(source) || !has_distinctive_string(source) {
        return Vec::new();
    }

    let file = python::with_module(&python::normalize(source), |module| FileCalls::of(module, "", false, &[]));
    let calls = CallIndex::new(Vec::from_iter(file.ok()), 1);
    passed_secrets(&calls).filter(|value| is_distinctive(value)).map(str::to_owned).collect()
}

fn calls_function_with_telling_parameter(source: &str) -> bool {
    memmem::find_iter(source.as_bytes(), "def ").any(|at| {
        let start = &source[at..source.floor_char_boundary(at + MAX_SIGNATURE_BYTES)];
        let signature = memmem::find(start.as_bytes(), b":\n").map_or(start, |end| &start[..end]);
        let (name, parameters) = signature["def ".len()..].split_once('(').unwrap_or_default();

        let mut words = parameters.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let may_be_called = || name == "__init__" || memmem::find_iter(source.as_bytes(), name.trim()).nth(1).is_some();
        words.any(named::is_telling) && may_be_called()
    })
}

fn has_distinctive_string(source: &str) -> bool {
    let is_one_word = |text: &&str| leading(text, "_-+/=.:!#$%&*?@^~") == *text;
    source.split(['"', '\'']).filter(is_one_word).any(is_distinctive)
}
