//! Judges a whole text that may state a licence. The result is an exact licence, a vague statement such as "BSD", or
//! unclear terms. The text is recognised as a known licence only if it adds nothing of substance to the words of that
//! licence.

use std::sync::LazyLock;

use foldhash::HashMap;
use parking_lot::Mutex;

use super::{
    names::Declaration,
    sentences::{self, LINKED, TextKind},
    texts::{self, LicenseMatch, Rarity},
    words::Words,
};

/// The results for at most this many texts are remembered.
const MAX_REMEMBERED: usize = 100_000;
/// No licence text and no notice is shorter than this.
const MIN_TEXT_WORDS: usize = 18;

/// Returns what a licence file or a field of metadata says.
pub(super) fn of_file(text: &str) -> Declaration {
    read_with_cache(text, TextKind::Terms).unwrap_or(Declaration::ANY)
}

/// Returns what a comment or docstring says, or `None` if it is not about a licence.
pub(super) fn of_comment(text: &str) -> Option<Declaration> {
    read_with_cache(text, TextKind::Comment)
}

/// Remembers the results of [`read`], because many files have the same text.
fn read_with_cache(text: &str, kind: TextKind) -> Option<Declaration> {
    static CACHE: LazyLock<Mutex<HashMap<blake3::Hash, Option<Declaration>>>> = LazyLock::new(Mutex::default);

    let key = blake3::Hasher::new().update(&[kind as u8]).update(text.as_bytes()).finalize();
    if let Some(declaration) = CACHE.lock().get(&key) {
        return declaration.clone();
    }

    let declaration = read(text, kind);
    if CACHE.lock().len() < MAX_REMEMBERED {
        CACHE.lock().insert(key, declaration.clone());
    }
    declaration
}

fn read(text: &str, kind: TextKind) -> Option<Declaration> {
    let words = Words::of(text);
    if let Some(declaration) = known_license_in(text, &words, kind, Rarity::Common) {
        return Some(declaration);
    }

    let declaration = agreed(sentences::declarations_in(text, kind));
    if declaration != Some(Declaration::Unclear) {
        return declaration;
    }

    // Comparing with the rare licences takes long. So a comment is compared only if it mentions warranty. Nearly every
    // licence mentions warranty, and few other comments do.
    let may_be_license = kind == TextKind::Terms || words.words.iter().any(|word| word.starts_with("warrant"));
    if may_be_license && let Some(declaration) = known_license_in(text, &words, kind, Rarity::Rare) {
        return Some(declaration);
    }
    Some(Declaration::Unclear)
}

/// Searches the text for the wording of a known licence. A match is accepted only if the sentences before and after the
/// match do not contradict that licence.
fn known_license_in(text: &str, words: &Words, kind: TextKind, rarity: Rarity) -> Option<Declaration> {
    if words.words.len() < MIN_TEXT_WORDS {
        return None;
    }

    let kind_before = if kind == TextKind::Terms { TextKind::Title } else { kind };
    texts::find(text, words, rarity).find_map(|LicenseMatch { declaration, range }| {
        let mut declarations = vec![declaration];
        declarations.extend(sentences::declarations_in(&text[..range.start], kind_before));
        declarations.extend(sentences::declarations_in(&text[range.end..], kind));

        agreed(declarations).filter(|declaration| *declaration != Declaration::Unclear)
    })
}

/// Like [`Declaration::agreed`], for declarations that may come from a link to an unknown page. Such a link says
/// nothing new if a licence is named too. If none is named, the page may have any terms.
fn agreed(mut declarations: Vec<Declaration>) -> Option<Declaration> {
    let mut has_link = false;
    for declaration in &mut declarations {
        if let Declaration::Vague(families) = declaration
            && families.contains(LINKED)
        {
            families.remove(LINKED);
            has_link = true;
        }
    }

    let declaration = Declaration::agreed(&declarations)?;
    Some(if has_link && declaration == Declaration::ANY { Declaration::Unclear } else { declaration })
}

#[cfg(test)]
mod tests {
    use crate::origin::references::COMMON;

    fn recognise(text: &str) -> Option<String> {
        super::of_file(text).exact().map(str::to_owned)
    }

    fn text(id: &str) -> String {
        let (_, text) = spdx::text::LICENSE_TEXTS.iter().find(|(known, _)| *known == id).expect("an id");
        text.replace("<year>", "2021").replace("<copyright holders>", "The Shop")
    }

    #[test]
    fn a_licence_is_told_from_those_that_are_like_it() {
        for id in COMMON.into_iter().chain(["JSON", "BSD-4-Clause", "BSD-3-Clause-Clear", "X11", "CC0-1.0", "SSPL-1.0"])
        {
            assert_eq!(recognise(&text(id)).as_deref(), Some(id));
        }
    }

    #[test]
    fn names_titles_and_layout_change_nothing() {
        let apache = text("Apache-2.0");
        for (id, copy) in [
            ("MIT", text("MIT").replace("MIT License", "# Shop\n\nThe MIT Licence (MIT)").replace("NONINF", "NON-INF")),
            (
                "MIT",
                text("MIT")
                    .replace("The Shop", "The Shop, Inc. <shop@example.org>\n   2019 The Bank\nAll rights reserved."),
            ),
            (
                "BSD-3-Clause",
                text("BSD-3-Clause").replace("the copyright holder nor", "The Shop nor").replace("2. ", "* "),
            ),
            ("Apache-2.0", apache.replace("[yyyy] [name of copyright owner]", "2021 The Shop")),
            ("Apache-2.0", apache[..apache.find("END OF TERMS").expect("an appendix")].to_owned()),
        ] {
            assert_eq!(recognise(&copy).as_deref(), Some(id), "{copy}");
        }
    }

    #[test]
    fn further_terms_make_a_text_unknown() {
        for changed in [
            text("MIT") + "Not for commercial use.",
            text("MIT") + "禁止商用",
            text("MIT").replace("is hereby granted", "is not granted"),
            text("MIT") + &text("BSD-3-Clause"),
            text("Apache-2.0") + "The Work must not be sold.",
            text("Apache-2.0") + "You may not use this to build weapons.",
            text("GPL-3.0") + "Additional terms: you may not offer it as a hosted service.",
            text("MIT").replace("sell", ""),
            text("MIT") + "Companies have to ask us first.",
            text("MIT") + "The folder solver/ is under the GPL v3.",
            text("MIT").replace("any person", "any student"),
            text("MIT").replace("The Shop", "The Shop. Schools get it, and others should write to us."),
            text("MIT").replace("MIT License", "Modified MIT License"),
            text("Apache-2.0") + "The Commons Clause applies.",
            text("BSD-3-Clause").replace("are met:", "are met: 0. Send us a postcard."),
            String::new(),
        ] {
            assert_eq!(recognise(&changed), None, "{changed}");
        }
    }
}
