//! Reads a statement about a licence. It is that licence if nothing of substance is left beside the licence's own words.

use std::sync::LazyLock;

use foldhash::HashMap;
use parking_lot::Mutex;

use super::{
    names::Claim,
    sentences::{self, LINKED, Place},
    texts::{self, Found},
    words::Words,
};

/// The results for so many texts are remembered.
const MAX_REMEMBERED: usize = 100_000;
/// No licence text and no notice is shorter.
const MIN_TEXT_WORDS: usize = 18;

/// What a licence file or a field of metadata says.
pub(super) fn of_file(text: &str) -> Claim {
    remembered(text, Place::Terms).unwrap_or(Claim::Vague([].into()))
}

/// What a comment or docstring says. `None` if it is about something else.
pub(super) fn of_comment(text: &str) -> Option<Claim> {
    remembered(text, Place::Comment)
}

/// Many files have the same text.
fn remembered(text: &str, place: Place) -> Option<Claim> {
    static KNOWN: LazyLock<Mutex<HashMap<blake3::Hash, Option<Claim>>>> = LazyLock::new(Mutex::default);
    let known = || KNOWN.lock();
    let key = blake3::Hasher::new().update(&[place as u8]).update(text.as_bytes()).finalize();
    if let Some(claim) = known().get(&key) {
        return claim.clone();
    }
    let claim = read(text, place);
    if known().len() < MAX_REMEMBERED {
        known().insert(key, claim.clone());
    }
    claim
}

fn read(text: &str, place: Place) -> Option<Claim> {
    let words = Words::of(text);
    let with_rest = |Found { claim, place: found }| {
        let before =
            sentences::claims_in(&text[..found.start], if place == Place::Terms { Place::Title } else { place });
        let after = sentences::claims_in(&text[found.end..], place);
        agreed([vec![claim], before, after].concat()).filter(|claim| *claim != Claim::Unclear)
    };
    let among = |are_common| {
        (words.words.len() >= MIN_TEXT_WORDS).then(|| texts::find(text, &words, are_common).find_map(with_rest))?
    };
    if let Some(claim) = among(true) {
        return Some(claim);
    }
    match agreed(sentences::claims_in(text, place)) {
        // Nearly every licence has such a word, and few other comments have one.
        Some(Claim::Unclear) if place == Place::Terms || words.words.iter().any(|word| word.starts_with("warrant")) => {
            among(false).or(Some(Claim::Unclear))
        }
        claim => claim,
    }
}

/// A link to a licence says nothing new if the licence is named too.
fn agreed(mut claims: Vec<Claim>) -> Option<Claim> {
    let mut has_link = false;
    for claim in &mut claims {
        if let Claim::Vague(families) = claim {
            has_link |= families.remove(LINKED);
        }
    }
    Claim::agreed(&claims)
        .map(|claim| if has_link && claim == Claim::Vague([].into()) { Claim::Unclear } else { claim })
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
