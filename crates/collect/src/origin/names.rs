//! Reads and compares the names of licences. A *licence family* is a licence without its version or variant, such as
//! GPL or BSD.

use std::collections::BTreeSet;

use spdx::{Expression, LicenseReq, ParseMode};

/// Parsing is strict, because lax parsing would guess: it takes `BSD` for `BSD-2-Clause`, and `GPL` for version 2.
const MODE: ParseMode = ParseMode { allow_deprecated: true, allow_postfix_plus_on_gpl: true, ..ParseMode::STRICT };

/// A phrase, and the family that it names. Longer phrases come before those that they contain.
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
/// These phrases indicate restrictions that no free licence has. "commercial " has no space before it, so that it also
/// matches "noncommercial".
const RESTRICTIONS: [&str; 6] =
    [" proprietary ", " confidential ", "commercial ", " commons clause ", " unlicensed ", " research use "];

/// What a file or a text says about the licence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Declaration {
    /// It gives an SPDX expression.
    Exact(String),
    /// It names only families, such as BSD, or none at all.
    Vague(BTreeSet<&'static str>),
    /// It has terms that no known licence has, or it contradicts itself.
    Unclear,
}

impl Declaration {
    /// The declaration that is compatible with every licence. The text "see LICENSE" makes this declaration.
    pub const ANY: Self = Self::Vague(BTreeSet::new());

    /// Reads an SPDX expression, or a name as people write it.
    pub fn of_name(name: &str) -> Self {
        let name = name.trim();
        if name.eq_ignore_ascii_case("NOASSERTION") {
            return Self::Unclear;
        }
        if Expression::parse_mode(name, MODE).is_ok() {
            return Self::Exact(name.to_owned());
        }
        if let Some(id) = spdx_ids().find(|id| id.eq_ignore_ascii_case(name)) {
            return Self::Exact(id.to_owned());
        }

        let named = families_in(name);
        if named.is_restricted() {
            return Self::Unclear;
        }
        match named.guess_id() {
            Some(id) if spdx::license_id(&id).is_some() => Self::Exact(id),
            _ => Self::Vague(named.families),
        }
    }

    /// Returns what all these declarations agree on, or `None` if the list is empty.
    pub fn agreed(declarations: &[Self]) -> Option<Self> {
        if declarations.is_empty() {
            return None;
        }

        // Among the expressions that fit all declarations, choose the longest, because it is the most specific. For
        // example, `GPL-3.0-or-later` is preferred to `GPL-3.0`.
        let fits_all = |license: &&str| declarations.iter().all(|declaration| declaration.fits(license));
        let longest = declarations.iter().filter_map(Self::exact).filter(fits_all).max_by_key(|license| license.len());
        if let Some(license) = longest {
            return Some(Self::Exact(license.to_owned()));
        }

        let mut all_families = BTreeSet::new();
        for declaration in declarations {
            let Self::Vague(families) = declaration else { return Some(Self::Unclear) };
            all_families.extend(families);
        }
        Some(Self::Vague(all_families))
    }

    pub fn exact(&self) -> Option<&str> {
        if let Self::Exact(expression) = self { Some(expression) } else { None }
    }

    /// Whether this declaration can be true of code that has the licence `expression`. So `MIT` fits
    /// `MIT OR Apache-2.0`.
    pub fn fits(&self, expression: &str) -> bool {
        match self {
            Self::Exact(claimed) => licenses_in(claimed).is_subset(&licenses_in(expression)),
            Self::Vague(families) => families.is_subset(&families_in(expression).families),
            Self::Unclear => false,
        }
    }

    /// Whether a file with this declaration has the licence `expression` with all its choices. This is stricter than
    /// [`Self::fits`]: `MIT` does not confirm `MIT OR Apache-2.0`.
    pub fn confirms(&self, expression: &str) -> bool {
        match self {
            Self::Exact(claimed) => without_later_versions(claimed) == without_later_versions(expression),
            Self::Vague(families) if expression.contains(" OR ") => {
                families.is_empty() || *families == families_in(expression).families
            }
            _ => self.fits(expression),
        }
    }
}

/// A text, split into the families that it names and the rest.
pub(super) struct NamedFamilies {
    pub families: BTreeSet<&'static str>,
    /// The other words and numbers in lower case. Each has a space before and after it.
    pub other_words: String,
}

impl NamedFamilies {
    /// Returns the family if there is exactly one.
    pub fn only_family(&self) -> Option<&'static str> {
        if self.families.len() == 1 { self.families.first().copied() } else { None }
    }

    /// Whether the text speaks of terms that no free licence has.
    pub fn is_restricted(&self) -> bool {
        RESTRICTIONS.iter().any(|phrase| self.other_words.contains(phrase))
    }

    /// Puts the family and the version together as SPDX would. The result need not be an existing id.
    fn guess_id(&self) -> Option<String> {
        let family = self.only_family()?;
        let mut words: Vec<&str> = self.other_words.split_whitespace().filter(|word| !FILLERS.contains(word)).collect();
        // A classifier in the metadata of a Python package gives the version twice: "General Public License v3
        // (GPLv3)".
        words.dedup();

        match words[..] {
            [] => Some(family.to_owned()),
            [clauses] if family == "BSD" => Some(format!("BSD-{clauses}-Clause")),
            ["2", "1"] if family == "LGPL" => Some("LGPL-2.1".to_owned()),
            // People write "LGPL 2" for both 2.0 and 2.1.
            ["2", ..] if family == "LGPL" => None,
            [major, "or", "later", ..] => Some(format!("{family}-{major}.0-or-later")),
            // These are "3", "3.0", and "3.0" given twice.
            [major] | [major, "0"] | [major, "0", _, "0"] => Some(format!("{family}-{major}.0")),
            _ => None,
        }
    }
}

/// Finds the families that a text names.
pub(super) fn families_in(text: &str) -> NamedFamilies {
    // This turns the `gplv` of "GPLv3" into two words.
    let mut other_words = spaced_words(text).replace("plv ", "pl v ") + " ";
    let mut families = BTreeSet::new();

    for (phrase, family) in FAMILIES {
        // In ` mit mit `, two phrases share a space, so one replacement does not remove both.
        while other_words.contains(phrase) {
            families.insert(family);
            other_words = other_words.replace(phrase, " ");
        }
    }
    NamedFamilies { families, other_words }
}

/// Returns the words and numbers of a text in lower case, each after one space. So "Apache2.0" becomes " apache 2 0".
fn spaced_words(text: &str) -> String {
    let mut words = String::from(" ");
    let mut previous = ' ';

    for original in text.chars() {
        let letter = if original.is_alphanumeric() { original.to_ascii_lowercase() } else { ' ' };
        let is_boundary = letter == ' ' || letter.is_numeric() != previous.is_numeric();

        if is_boundary && previous != ' ' {
            words.push(' ');
        }
        if letter != ' ' {
            words.push(letter);
        }
        previous = letter;
    }
    words
}

/// Removes `+`, `-only` and `-or-later` from an id. The text of a GNU licence does not say whether later versions may
/// be used, so ids are compared without that.
pub(crate) fn without_later_versions(id: &str) -> &str {
    id.trim_end_matches('+').trim_end_matches("-only").trim_end_matches("-or-later")
}

/// Returns the ids in an SPDX expression, or nothing if it is not valid.
fn licenses_in(expression: &str) -> BTreeSet<String> {
    let Ok(parsed) = Expression::parse_mode(expression, MODE) else { return BTreeSet::new() };

    let ids = parsed.requirements().map(|part| part.req.license.to_string());
    ids.map(|id| without_later_versions(&id).to_owned()).collect()
}

fn spdx_ids() -> impl DoubleEndedIterator<Item = &'static str> {
    spdx::identifiers::LICENSES.iter().map(|license| license.name)
}

/// Checks a value of `--licenses`. If it is no SPDX id, returns the end of a warning, which may suggest an id.
pub fn unknown_license(name: &str) -> Option<String> {
    let ids = || spdx_ids().chain(["unknown"]);
    if ids().any(|id| id.eq_ignore_ascii_case(name.trim())) {
        return None;
    }

    let declaration = Declaration::of_name(name);
    // The ids are reversed, so that the newest version wins among equally similar ids.
    Some(runtime::settings::suggestion(declaration.exact().unwrap_or(name), ids().rev()))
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
    use super::{Declaration, is_satisfied};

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
            assert_eq!(Declaration::of_name(name).exact(), expected, "{name}");
        }
    }

    #[test]
    fn an_expression_is_evaluated() {
        let accepts = |expression| is_satisfied(expression, &["mit".into(), "gpl-3.0".into()]);
        assert!(accepts("Apache-2.0 OR MIT") && accepts("GPL-3.0-or-later") && accepts("MIT AND GPL-3.0-only"));
        assert!(!accepts("MIT AND Apache-2.0") && !accepts("MIT-0") && !accepts("LGPL-3.0"));
    }
}
