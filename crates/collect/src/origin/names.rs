//! Reads and compares the names of licences.

use std::collections::BTreeSet;

use spdx::{Expression, LicenseReq, ParseMode};

/// Lax parsing would guess: it takes `BSD` for `BSD-2-Clause`, and `GPL` for version 2.
const MODE: ParseMode = ParseMode { allow_deprecated: true, allow_postfix_plus_on_gpl: true, ..ParseMode::STRICT };

/// A phrase, and the family of licences that it names. Longer phrases come before those that they contain.
const FAMILIES: [(&str, &str); 24] = [
    (" affero general public ", "AGPL"),
    (" affero gpl ", "AGPL"),
    (" agpl ", "AGPL"),
    (" lesser general public ", "LGPL"),
    (" library general public ", "LGPL"),
    (" lesser gpl ", "LGPL"),
    (" lgpl ", "LGPL"),
    (" general public ", "GPL"),
    (" gpl ", "GPL"),
    (" apache ", "Apache"),
    (" mit ", "MIT"),
    (" permission is hereby granted ", "MIT"),
    (" bsd ", "BSD"),
    (" redistribution and use in source ", "BSD"),
    (" mozilla ", "MPL"),
    (" mpl ", "MPL"),
    (" isc ", "ISC"),
    (" unlicense ", "Unlicense"),
    (" zlib ", "Zlib"),
    (" creative commons ", "CC"),
    (" creativecommons ", "CC"),
    (" cc ", "CC"),
    (" python software foundation ", "PSF"),
    (" psf ", "PSF"),
];
/// These words add nothing to the name of a licence.
const FILLERS: [&str; 10] =
    ["the", "gnu", "license", "licence", "licensed", "software", "public", "version", "v", "clause"];

/// What a file says about the licence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    /// An SPDX expression.
    Exact(String),
    /// Only families, such as BSD. Without any, it fits every licence, as "see LICENSE" does.
    Vague(BTreeSet<&'static str>),
    /// Terms that no known licence has, or claims that contradict each other.
    Unclear,
}

impl Claim {
    /// Reads an SPDX expression, or a name as people write it.
    pub fn of_name(name: &str) -> Self {
        let name = name.trim();
        if name.eq_ignore_ascii_case("NOASSERTION") {
            return Self::Unclear;
        }
        if Expression::parse_mode(name, MODE).is_ok() {
            return Self::Exact(name.to_owned());
        }
        if let Some(license) =
            spdx::identifiers::LICENSES.iter().find(|license| license.name.eq_ignore_ascii_case(name))
        {
            return Self::Exact(license.name.to_owned());
        }
        let (families, rest) = families_in(name);
        if is_restricted(&rest) {
            return Self::Unclear;
        }
        let mut rest: Vec<&str> = rest.split_whitespace().filter(|word| !FILLERS.contains(word)).collect();
        // A classifier says it twice: "General Public License v3 (GPLv3)".
        rest.dedup();
        let id = match (&Vec::from_iter(families.iter().copied())[..], &rest[..]) {
            ([family], []) => (*family).to_owned(),
            (["BSD"], [clauses]) => format!("BSD-{clauses}-Clause"),
            (["LGPL"], ["2", "1"]) => "LGPL-2.1".to_owned(),
            // People write this for 2.1 too.
            (["LGPL"], ["2", ..]) => String::new(),
            ([family], [major, "or", "later", ..]) => format!("{family}-{major}.0-or-later"),
            ([family], [major] | [major, "0"] | [major, "0", _, "0"]) => format!("{family}-{major}.0"),
            _ => String::new(),
        };
        if spdx::license_id(&id).is_some() { Self::Exact(id) } else { Self::Vague(families) }
    }

    /// What all these claims agree on. `None` if there is none.
    pub fn agreed(claims: &[Self]) -> Option<Self> {
        claims.first()?;
        let fitting =
            claims.iter().filter_map(Self::exact).filter(|license| claims.iter().all(|claim| claim.fits(license)));
        if let Some(license) = fitting.max_by_key(|license| license.len()) {
            return Some(Self::Exact(license.to_owned()));
        }
        let mut all = BTreeSet::new();
        for claim in claims {
            let Self::Vague(families) = claim else { return Some(Self::Unclear) };
            all.extend(families);
        }
        Some(Self::Vague(all))
    }

    /// Whether a file with this claim has that licence, and not only one of its choices.
    pub fn confirms(&self, expression: &str) -> bool {
        match self {
            Self::Exact(own) => without_later_versions(own) == without_later_versions(expression),
            Self::Vague(families) if expression.contains(" OR ") => {
                families.is_empty() || *families == families_in(expression).0
            }
            _ => self.fits(expression),
        }
    }

    pub fn exact(&self) -> Option<&str> {
        if let Self::Exact(expression) = self { Some(expression) } else { None }
    }

    /// Whether this claim can be true of code with that licence.
    pub fn fits(&self, expression: &str) -> bool {
        match self {
            Self::Exact(own) => licenses_in(own).is_subset(&licenses_in(expression)),
            Self::Vague(families) => families.is_subset(&families_in(expression).0),
            Self::Unclear => false,
        }
    }
}

/// The families that a text names. Also returns its other words and numbers, in lower case and between spaces.
pub(super) fn families_in(text: &str) -> (BTreeSet<&'static str>, String) {
    let (mut words, mut previous) = (String::from(" "), ' ');
    for letter in text.chars().map(|letter| if letter.is_alphanumeric() { letter.to_ascii_lowercase() } else { ' ' }) {
        if previous != ' ' && (letter == ' ' || letter.is_numeric() != previous.is_numeric()) {
            words.push(' ');
        }
        words.extend(Some(letter).filter(|letter| *letter != ' '));
        previous = letter;
    }
    let mut words = words.replace("plv ", "pl v ") + " ";
    let mut families = BTreeSet::new();
    for (phrase, family) in FAMILIES {
        while words.contains(phrase) {
            families.insert(family);
            words = words.replace(phrase, " ");
        }
    }
    (families, words)
}

/// Whether the words from [`families_in`] speak of terms that no free licence has.
pub(super) fn is_restricted(words: &str) -> bool {
    [" proprietary ", " confidential ", "commercial ", " commons clause ", " unlicensed ", " research use "]
        .iter()
        .any(|phrase| words.contains(phrase))
}

/// The text of a GNU licence does not say whether later versions may be used. This leaves that out of an id too.
pub(crate) fn without_later_versions(id: &str) -> &str {
    id.trim_end_matches('+').trim_end_matches("-only").trim_end_matches("-or-later")
}

fn licenses_in(expression: &str) -> BTreeSet<String> {
    let parsed = Expression::parse_mode(expression, MODE);
    let ids = parsed.iter().flat_map(Expression::requirements).map(|part| part.req.license.to_string());
    ids.map(|id| without_later_versions(&id).to_owned()).collect()
}

/// For a value of `--licenses` that is no SPDX id, the end of a warning, which suggests one.
pub fn unknown_license(name: &str) -> Option<String> {
    let ids = || spdx::identifiers::LICENSES.iter().map(|license| license.name).chain(["unknown"]);
    if ids().any(|id| id.eq_ignore_ascii_case(name.trim())) {
        return None;
    }
    let claim = Claim::of_name(name);
    // Among equally similar ids, the newest version wins.
    Some(runtime::settings::suggestion(claim.exact().unwrap_or(name), ids().rev()))
}

/// Whether the `accepted` licences are enough to use code under an SPDX expression.
pub(crate) fn is_satisfied(expression: &str, accepted: &[String]) -> bool {
    let is_accepted = |part: &LicenseReq| {
        let id = part.license.to_string().to_lowercase();
        let mut names = accepted.iter().map(|name| name.trim().to_lowercase());
        names.any(|name| name == id || name.trim_end_matches("-only") == without_later_versions(&id))
    };
    Expression::parse_mode(expression, MODE).is_ok_and(|expression| expression.evaluate(is_accepted))
}

#[cfg(test)]
mod tests {
    use super::{Claim, is_satisfied};

    #[test]
    fn a_name_counts_only_if_it_can_mean_one_licence() {
        for (name, expected) in [
            ("mit", Some("MIT")),
            ("The MIT License (MIT)", Some("MIT")),
            ("Apache License, Version 2.0", Some("Apache-2.0")),
            ("GNU GPL v2", Some("GPL-2.0")),
            ("GNU Lesser General Public License v3 (LGPLv3)", Some("LGPL-3.0")),
            ("GNU General Public License v3 or later (GPLv3+)", Some("GPL-3.0-or-later")),
            ("3-clause BSD", Some("BSD-3-Clause")),
            ("MIT OR Apache-2.0", Some("MIT OR Apache-2.0")),
            ("BSD", None),
            ("GPL", None),
            ("MIT-like", None),
            ("MIT for non-commercial use", None),
            ("LICENSE.txt", None),
        ] {
            assert_eq!(Claim::of_name(name).exact(), expected, "{name}");
        }
    }

    #[test]
    fn an_expression_is_evaluated() {
        let accepts = |expression| is_satisfied(expression, &["mit".into(), "gpl-3.0".into()]);
        assert!(accepts("Apache-2.0 OR MIT") && accepts("GPL-3.0-or-later") && accepts("MIT AND GPL-3.0-only"));
        assert!(!accepts("MIT AND Apache-2.0") && !accepts("MIT-0") && !accepts("LGPL-3.0"));
    }
}
