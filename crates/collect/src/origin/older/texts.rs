//! Recognises the text of a licence as release 0.7.0 did. The library `spdx` finds the most similar reference. The
//! match is accepted only if the text adds no conditions to the reference.

use std::sync::{LazyLock, OnceLock};

use foldhash::{HashMap, HashSet};
use parking_lot::Mutex;
use spdx::detection::TextData;

use crate::origin::names::without_later_versions;

/// These licences are compared first, because preparing the hundreds of other texts takes long.
#[rustfmt::skip]
const COMMON: [&str; 15] = [
    "MIT", "MIT-0", "Apache-2.0", "GPL-2.0", "GPL-3.0", "LGPL-2.0", "LGPL-2.1", "LGPL-3.0", "AGPL-3.0", "BSD-2-Clause",
    "BSD-3-Clause", "ISC", "0BSD", "MPL-2.0", "Unlicense",
];
/// The first and the last words of the notices that licences recommend for the top of a file.
const NOTICES: [(&str, &str); 4] = [
    ("Licensed under the Apache License", "limitations under the License."),
    ("This program is free software", "Also add information"),
    ("This library is free software", "Also add information"),
    ("This Source Code Form is subject", "If it is not possible"),
];
const MIN_SCORE: f32 = 0.8;
/// A text may add this many words to its reference, such as a title and names, and one more for each hundred words.
const MAX_ADDED_WORDS: usize = 14;
/// If a text adds one of these words to its reference, it may change the terms.
#[rustfmt::skip]
const RESTRICTING_WORDS: [&str; 28] = [
    "academic", "additional", "affero", "cannot", "commercial", "commercially", "except", "excluding", "forbidden", "lesser",
    "may", "military", "must", "never", "no", "non", "noncommercial", "not", "only", "personal", "prohibited", "requires",
    "restricted", "sell", "shall", "train", "training", "unless",
];
/// If a text lacks one of these words of its reference, it grants less.
const RIGHTS: [&str; 3] = ["distribute", "modify", "sell"];
/// An added word counts as a ban if "not" is among this many words before it. Looking for an added "not" is not enough:
/// a long licence already has the first words of most bans, such as "you may not use this", so only the rest of the ban
/// counts as added.
const BAN_DISTANCE: usize = 4;
/// The end of the Latin letters in Unicode.
const LAST_LATIN_LETTER: char = '\u{24f}';
/// The results for at most this many texts are remembered.
const MAX_REMEMBERED: usize = 100_000;

struct OlderReference {
    id: &'static str,
    text: &'static str,
    /// The text as `spdx` compares it. This is prepared when it is first needed.
    data: OnceLock<TextData>,
}

static REFERENCES: LazyLock<Vec<OlderReference>> = LazyLock::new(|| {
    let mut references = Vec::new();

    // Ids such as `GPL-2.0-only` and `GPL-2.0-or-later` would only repeat a text.
    for (id, text) in spdx::text::LICENSE_TEXTS.iter().copied().filter(|(id, _)| without_later_versions(id) == *id) {
        references.push(OlderReference { id, text, data: OnceLock::new() });
        if let Some(excerpt) = usual_excerpt(id, text) {
            references.push(OlderReference { id, text: excerpt, data: OnceLock::new() });
        }
    }
    references
});

/// Returns the part of a licence's text that projects use on its own, such as its notice.
fn usual_excerpt(id: &str, text: &'static str) -> Option<&'static str> {
    // The list of SPDX appends the whole GPL to this licence.
    if id == "LGPL-3.0" {
        return text.split("GNU GENERAL PUBLIC LICENSE").next();
    }
    if !COMMON.contains(&id) {
        return None;
    }

    NOTICES.iter().find_map(|(first_words, last_words)| {
        let start = text.rfind(first_words)?;
        text[start..].split_inclusive(last_words).next()
    })
}

/// Returns the SPDX id of the licence that is this text, or whose usual notice is this text.
pub(super) fn recognise(text: &str) -> Option<&'static str> {
    static CACHE: LazyLock<Mutex<HashMap<blake3::Hash, Option<&str>>>> = LazyLock::new(Mutex::default);

    let lines: Vec<&str> = text.lines().filter(|line| !is_copyright(line)).collect();
    let words = words_of(&lines.join("\n"));
    let key = blake3::hash(words.as_bytes());
    if let Some(id) = CACHE.lock().get(&key) {
        return *id;
    }

    let id = recognise_words(&words);
    if CACHE.lock().len() < MAX_REMEMBERED {
        CACHE.lock().insert(key, id);
    }
    id
}

fn recognise_words(words: &str) -> Option<&'static str> {
    let data = data_of(words);

    let common = most_similar(words, &data, |id| COMMON.contains(&id));
    if let Some(common) = &common
        && common.is_good_for(words)
    {
        return Some(common.reference.id);
    }

    let rare = most_similar(words, &data, |id| !COMMON.contains(&id))?;
    let is_more_similar = common.is_none_or(|common| common.score < rare.score);
    (is_more_similar && rare.is_good_for(words)).then_some(rare.reference.id)
}

struct ScoredReference {
    reference: &'static OlderReference,
    /// The similarity to the text, from 0 to 1.
    score: f32,
}

impl ScoredReference {
    fn is_good_for(&self, words: &str) -> bool {
        self.score >= MIN_SCORE && !changes_terms(words, &words_of(self.reference.text))
    }
}

/// Compares a text with the references that have a wanted id and about the same length.
fn most_similar(words: &str, data: &TextData, is_wanted: impl Fn(&str) -> bool) -> Option<ScoredReference> {
    // A reference may be from 0.8 to 1.5 times as long as the text.
    let possible_lengths = words.len() * 4 / 5..words.len() * 3 / 2;

    REFERENCES
        .iter()
        .filter(|reference| possible_lengths.contains(&reference.text.len()) && is_wanted(reference.id))
        .map(|reference| {
            let reference_data = reference.data.get_or_init(|| data_of(&words_of(reference.text)));
            ScoredReference { reference, score: reference_data.match_score(data) }
        })
        .max_by(|left, right| left.score.total_cmp(&right.score))
}

/// Prepares words for `spdx`. That library drops the first line if it has the word "copyright", so a dummy line is put
/// before the words.
fn data_of(words: &str) -> TextData {
    TextData::new(&format!("text\nof {words}")).without_text()
}

/// Returns the words in lower case, with one space between them, and without addresses.
fn words_of(text: &str) -> String {
    let words: Vec<&str> = text
        .split_whitespace()
        .filter(|piece| !piece.contains("://") && !piece.contains('@'))
        .flat_map(|piece| piece.split(|letter: char| !letter.is_alphanumeric()))
        .filter(|word| !word.is_empty())
        .collect();

    words.join(" ").to_lowercase()
}

/// Whether the line only says whose the code is.
fn is_copyright(line: &str) -> bool {
    let line = line.trim_start_matches(|letter: char| !letter.is_alphabetic() && letter != '©').to_lowercase();
    let has_mark_or_year =
        || line.contains("(c)") || line.contains(|letter: char| letter == '©' || letter.is_numeric());

    let begins_like_one = line.starts_with('©')
        || line.starts_with("all rights reserved")
        || (line.starts_with("copyright") && has_mark_or_year());
    begins_like_one && line.len() < 200 && !words_of(&line).split(' ').any(|word| RESTRICTING_WORDS.contains(&word))
}

/// Whether a text may have other terms than its reference. Both are results of [`words_of`].
fn changes_terms(words: &str, reference: &str) -> bool {
    let words: Vec<&str> = words.split(' ').collect();
    let reference: Vec<&str> = reference.split(' ').collect();

    let lacks_right = RIGHTS.iter().any(|right| reference.contains(right) && !words.contains(right));
    let added = added_positions(&words, &reference);
    let adds_too_much = added.len() > MAX_ADDED_WORDS + words.len() / 100;

    lacks_right || adds_too_much || added.iter().any(|at| may_add_term(&words, *at, &reference))
}

/// Returns the positions of the added words. A word counts as added if it is not part of any sequence of three words
/// that also occurs in the reference.
fn added_positions(words: &[&str], reference: &[&str]) -> Vec<usize> {
    let reference_triples: HashSet<&[&str]> = reference.windows(3).collect();

    let mut is_added = vec![true; words.len()];
    for (start, triple) in words.windows(3).enumerate() {
        if reference_triples.contains(triple) {
            is_added[start..start + 3].fill(false);
        }
    }

    (0..words.len()).filter(|at| is_added[*at]).collect()
}

/// Whether the added word at position `at` may change the conditions of the licence.
fn may_add_term(words: &[&str], at: usize, reference: &[&str]) -> bool {
    let word = words[at];
    // One more word is taken, to see whether an "if" stands before the earliest possible "not".
    let words_before = &words[at.saturating_sub(BAN_DISTANCE + 1)..at];

    let is_other_version = words_before.last() == Some(&"version") && !reference.contains(&word);
    // The words "if not" ban nothing.
    let is_banned = words_before.windows(2).any(|pair| pair[0] != "if" && pair[1] == "not");
    // Terms in another script cannot be judged.
    let is_foreign = word.chars().any(|letter| letter > LAST_LATIN_LETTER);

    is_other_version || is_banned || is_foreign || RESTRICTING_WORDS.contains(&word)
}
