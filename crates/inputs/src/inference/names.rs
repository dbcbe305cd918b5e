//! What the last word of a value's name tells about the value.

use super::kind::Kind;

/// The last words of names, and texts that such values may have. Names that are usually no texts are missing.
const TYPICAL_TEXTS: [(&str, &[&str]); 26] = [
    ("address host ip", &["192.168.0.17", "10.0.0.1", "localhost", "255.255.255.255"]),
    ("binary bits", &["1011", "0", "11111111", "10"]),
    ("char character ch letter", &["a", "Z", "7", " ", "_", "é"]),
    ("code key id identifier label tag", &["total", "A-12", "user_id", "b7"]),
    ("color colour", &["red", "#ff8800", "Blue", "#0a0b0c"]),
    ("date", &["2024-02-29", "1999-12-31", "2023-07-04", "05/06/2021"]),
    ("dir directory folder path", &["/home/anna/notes.txt", "src/main.py", "data/2024/", "README"]),
    ("dna rna seq sequence", &["GATTACA", "ACGT", "AAACCC", "TTGCA"]),
    ("email mail", &["anna@example.com", "bob.lee@mail.example.org", "no address", "x@y"]),
    ("charset codec encoding", &["utf-8", "ascii", "latin-1", "utf-16"]),
    ("errors", &["strict", "ignore", "replace"]),
    ("delimiter sep separator", &[",", " ", "-", ": "]),
    ("equation expr expression formula", &["1 + 2 * 3", "(a + b) * c", "2 * x = 8", "7 - 4"]),
    ("ext extension suffix", &[".txt", "py", ".tar.gz", ""]),
    ("file filename fname", &["notes.txt", "archive.tar.gz", "Photo 1.JPG", "README"]),
    ("html markup xml", &["<p>Hello</p>", "<a href=\"x.html\">a link</a>", "1 &lt; 2<br>", "plain text"]),
    ("json", &["{\"a\": 1}", "[1, 2, 3]", "\"text\"", "null"]),
    ("line message msg sentence text txt", &["Hello, World!", "The cat sat on the mat.", "a = 1  # one", "aaa bb"]),
    ("author name person user username", &["Anna Lee", "bob", "Maria", "J. R. Smith", "max_power"]),
    ("password pwd secret", &["secret", "Tr0ub4dor&3", "12345678", "abc"]),
    ("phone", &["555-0123", "+44 20 7946 0958", "(555) 0199"]),
    ("s str string title", &["Hello World", "level", "aabbbc", "Abc 123", "a-b_c"]),
    ("time timestamp", &["12:30", "07:05:59", "2024-02-29T23:59:01", "9:00 PM"]),
    (
        "link uri url",
        &["https://example.com/a/b?page=2", "http://localhost:8080", "example.org", "ftp://example.com/x"],
    ),
    ("version", &["1.2.3", "2.0", "3.11.0rc1", "10"]),
    ("word", &["apple", "Level", "banana", "tree", "sky"]),
];

/// For some names: the usual kind of such a value, and the kinds that are ruled out where the code allows the usual one.
const USUAL_KINDS: [(Kind, &[Kind], &str); 2] = [
    (
        Kind::Int,
        &[Kind::Float, Kind::Str],
        "age axis cols columns count day depth height hi high hour i idx index j k length limit lo low m minute month n num \
         number rows size start step width year",
    ),
    (
        Kind::List,
        &[Kind::Str, Kind::Bytes],
        "arr array elements grid items list lst matrix numbers nums pairs points values",
    ),
];

/// The usual kind of a value with this name, and the kinds that it does not have then, although the code would allow it.
pub(super) fn usual_kind(name: &str) -> Option<(Kind, &'static [Kind])> {
    let last = last_word(name);
    let row = USUAL_KINDS.iter().find(|(_, _, names)| has_word(names, &last));
    row.map(|(usual, excluded, _)| (*usual, *excluded))
}

/// Whether `word` is one of these words, which are separated by spaces.
pub(super) fn has_word(words: &str, word: &str) -> bool {
    words.split(' ').any(|other| other == word)
}

pub(super) fn last_word(name: &str) -> String {
    let last = name.rsplit('_').find(|word| !word.is_empty()).unwrap_or_default();
    // In `fileName`, the last word begins with its capital letter.
    let start = last.rfind(char::is_uppercase).filter(|at| last[*at..].len() > 1).unwrap_or_default();
    last[start..].to_lowercase()
}

/// Texts that are typical of a value with this name, and whether the name is a plural. There are none if such a value is
/// usually no text, or unknown.
pub(super) fn typical_texts(name: &str) -> (&'static [&'static str], bool) {
    let last = last_word(name);
    let singular = last.strip_suffix('s').filter(|word| word.len() > 2);
    for (word, is_plural) in [(Some(&*last), false), (singular, true)] {
        let has_word = |(names, _): &&(&str, _)| names.split(' ').any(|name| Some(name) == word);
        if let Some((_, texts)) = TYPICAL_TEXTS.iter().find(has_word) {
            return (texts, is_plural);
        }
    }
    (&[], false)
}
