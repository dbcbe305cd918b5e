//! Recognises the text of a licence. `spdx` finds the most similar one, which counts only if no terms were added to it.

use std::sync::{LazyLock, OnceLock};

use foldhash::{HashMap, HashSet};
use parking_lot::Mutex;
use spdx::detection::TextData;

use crate::origin::names::without_later_versions;

/// These are compared first, because preparing the hundreds of other texts takes long.
#[rustfmt::skip]
const COMMON: [&str; 15] = [
    "MIT", "MIT-0", "Apache-2.0", "GPL-2.0", "GPL-3.0", "LGPL-2.0", "LGPL-2.1", "LGPL-3.0", "AGPL-3.0", "BSD-2-Clause",
    "BSD-3-Clause", "ISC", "0BSD", "MPL-2.0", "Unlicense",
];
/// The words at which the notices begin and end that licences recommend for the top of a file.
const NOTICES: [(&str, &str); 4] = [
    ("Licensed under the Apache License", "limitations under the License."),
    ("This program is free software", "Also add information"),
    ("This library is free software", "Also add information"),
    ("This Source Code Form is subject", "If it is not possible"),
];
const MIN_SCORE: f32 = 0.8;
/// A text may have so many words of its own, such as a title and names, and one more in each hundred.
const OWN_WORDS: usize = 14;
/// Among its own words, these may change the terms.
#[rustfmt::skip]
const TERMS: [&str; 28] = [
    "academic", "additional", "affero", "cannot", "commercial", "commercially", "except", "excluding", "forbidden", "lesser",
    "may", "military", "must", "never", "no", "non", "noncommercial", "not", "only", "personal", "prohibited", "requires",
    "restricted", "sell", "shall", "train", "training", "unless",
];
/// A text that lacks one of these words of its reference grants less.
const RIGHTS: [&str; 3] = ["distribute", "modify", "sell"];
/// A long licence has the first words of most bans, such as "you may not use this". So many may follow the "not".
const BAN_WORDS: usize = 4;
/// The results for so many texts are remembered.
const MAX_REMEMBERED: usize = 100_000;

struct Reference {
    id: &'static str,
    text: &'static str,
    data: OnceLock<TextData>,
}

static REFERENCES: LazyLock<Vec<Reference>> = LazyLock::new(|| {
    let mut references = Vec::new();
    for (id, text) in spdx::text::LICENSE_TEXTS.iter().copied().filter(|(id, _)| without_later_versions(id) == *id) {
        let notice = |(first, last): &(&str, &str)| text[text.rfind(first)?..].split_inclusive(last).next();
        let part = match id {
            // The list of SPDX appends the GPL to it.
            "LGPL-3.0" => text.split("GNU GENERAL PUBLIC LICENSE").next(),
            _ if COMMON.contains(&id) => NOTICES.iter().find_map(notice),
            _ => None,
        };
        references.extend([text].into_iter().chain(part).map(|text| Reference { id, text, data: OnceLock::new() }));
    }
    references
});

/// The SPDX id of the licence that is this text, or whose usual notice it is.
pub(super) fn recognise(text: &str) -> Option<&'static str> {
    static REMEMBERED: LazyLock<Mutex<HashMap<blake3::Hash, Option<&str>>>> = LazyLock::new(Mutex::default);
    let remembered = || REMEMBERED.lock();
    let words = words_of(&Vec::from_iter(text.lines().filter(|line| !is_copyright(line))).join("\n"));
    let key = blake3::hash(words.as_bytes());
    if let Some(id) = remembered().get(&key) {
        return *id;
    }
    let data = data_of(&words);
    let among = |are_common: bool| {
        let has_like_length =
            |reference: &&Reference| (words.len() * 4 / 5..words.len() * 3 / 2).contains(&reference.text.len());
        let references =
            REFERENCES.iter().filter(has_like_length).filter(|reference| COMMON.contains(&reference.id) == are_common);
        let score = |reference: &Reference| {
            reference.data.get_or_init(|| data_of(&words_of(reference.text))).match_score(&data)
        };
        references.map(|reference| (score(reference), reference)).max_by(|one, other| one.0.total_cmp(&other.0))
    };
    let fits = |(score, reference): &(f32, &Reference)| {
        *score >= MIN_SCORE && !has_own_terms(&words, &words_of(reference.text))
    };
    let common = among(true);
    let rare = || among(false).filter(|rare| common.is_none_or(|common| common.0 < rare.0));
    let id = common.filter(fits).or_else(|| rare().filter(fits)).map(|(_, reference)| reference.id);
    if remembered().len() < MAX_REMEMBERED {
        remembered().insert(key, id);
    }
    id
}

/// `spdx` drops a first line that has the word "copyright", so the words get a line before them.
fn data_of(words: &str) -> TextData {
    TextData::new(&format!("text\nof {words}")).without_text()
}

/// The words in lower case, with one space between them, and without addresses.
fn words_of(text: &str) -> String {
    let parts = text.split_whitespace().filter(|part| !part.contains("://") && !part.contains('@'));
    let words = parts.flat_map(|part| part.split(|letter: char| !letter.is_alphanumeric()));
    Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ").to_lowercase()
}

/// Whether the line only says whose the code is.
fn is_copyright(line: &str) -> bool {
    let line = line.trim_start_matches(|letter: char| !letter.is_alphabetic() && letter != '©').to_lowercase();
    let has_mark = || line.contains("(c)") || line.contains(|letter: char| letter == '©' || letter.is_numeric());
    let is_notice =
        line.starts_with('©') || line.starts_with("all rights reserved") || line.starts_with("copyright") && has_mark();
    is_notice && line.len() < 200 && !words_of(&line).split(' ').any(|word| TERMS.contains(&word))
}

/// A word is the text's own unless the reference has it with two of its neighbours.
fn has_own_terms(words: &str, reference: &str) -> bool {
    let [words, reference] = [words, reference].map(|text| Vec::from_iter(text.split(' ')));
    let known: HashSet<&[&str]> = reference.windows(3).collect();
    let mut is_own = vec![true; words.len()];
    for (at, _) in words.windows(3).enumerate().filter(|(_, three)| known.contains(three)) {
        is_own[at..at + 3].fill(false);
    }
    let own: Vec<usize> = (0..words.len()).filter(|at| is_own[*at]).collect();
    let is_term = |at: &usize| {
        let is_other_version = words[..*at].last() == Some(&"version") && !reference.contains(&words[*at]);
        let before = &words[at.saturating_sub(BAN_WORDS + 1)..*at];
        let is_banned = before.windows(2).any(|pair| pair[0] != "if" && pair[1] == "not");
        // Terms in another script cannot be judged.
        let is_foreign = words[*at].chars().any(|letter| letter > '\u{24f}');
        is_other_version || is_banned || is_foreign || TERMS.contains(&words[*at])
    };
    let lacks_right = RIGHTS.iter().any(|right| reference.contains(right) && !words.contains(right));
    lacks_right || own.len() > OWN_WORDS + words.len() / 100 || own.iter().any(is_term)
}
