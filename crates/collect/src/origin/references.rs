//! The texts of licences and of their usual notices, from the list of SPDX.

use std::sync::{LazyLock, OnceLock};

use super::{names::without_later_versions, words::Words};

/// These are compared first, because preparing the hundreds of other texts takes long.
#[rustfmt::skip]
pub(super) const COMMON: [&str; 16] = [
    "MIT", "MIT-0", "Apache-2.0", "GPL-2.0", "GPL-3.0", "LGPL-2.0", "LGPL-2.1", "LGPL-3.0", "AGPL-3.0", "BSD-2-Clause",
    "BSD-3-Clause", "ISC", "0BSD", "MPL-2.0", "Unlicense", "Zlib",
];
/// The id of the notice that all GNU licences share. Its words name the licence.
pub(super) const GNU_NOTICE: &str = "GNU";
/// The licence that has a notice, the id of the notice, its first words, and the words after it.
const NOTICES: [(&str, &str, &str, &str); 3] = [
    ("Apache-2.0", "Apache-2.0", "Licensed under the Apache License", "\0"),
    ("GPL-2.0", GNU_NOTICE, "This program is free software", "Also add information"),
    ("MPL-2.0", "MPL-2.0", "This Source Code Form is subject", "If it is not possible"),
];
/// A text may end before these words.
const APPENDICES: [&str; 6] = [
    "END OF TERMS AND CONDITIONS",
    "Exhibit A - Source Code Form",
    "For more information, please refer",
    "You may obtain a copy of the License at",
    "This program is distributed in the hope",
    "Creative Commons is not a party to its public",
];
/// The terms of Creative Commons begin with one of these, after remarks that many copies leave out.
const OPENINGS: [&str; 2] = ["Statement of Purpose", "By exercising the Licensed Rights"];
/// People write their own name, or that of their program, in place of these.
#[rustfmt::skip]
const STAND_INS: [&str; 18] = [
    "author", "authors", "contributors", "copyright", "holder", "holders", "isc", "regents", "program", "organization",
    "university", "year", "yyyy", "name", "names", "gnomovision", "ty", "moe",
];
/// Titles and copyright lines are shorter than this.
const MAX_TITLE_BYTES: usize = 90;

pub(super) struct Reference {
    pub id: &'static str,
    pub is_common: bool,
    pub is_notice: bool,
    pub text: &'static str,
    /// The bytes before its appendix.
    pub required_bytes: usize,
    prepared: OnceLock<Prepared>,
}

pub(super) struct Prepared {
    pub words: Vec<std::borrow::Cow<'static, str>>,
    /// The words between the title and the appendix.
    pub terms: std::ops::Range<usize>,
    /// Whether each word stands for a name.
    pub is_slot: Vec<bool>,
}

pub(super) static REFERENCES: LazyLock<Vec<Reference>> = LazyLock::new(|| {
    let mut references = Vec::new();
    for (id, text) in spdx::text::LICENSE_TEXTS.iter().copied().filter(|(id, _)| without_later_versions(id) == *id) {
        references.push(Reference::new(id, text, false));
        references.extend(other_wording(id, text).map(|other| Reference::new(id, other.leak(), false)));
        for (_, notice, first, after) in NOTICES.into_iter().filter(|(license, ..)| *license == id) {
            let text = text.rfind(first).and_then(|start| text[start..].split(after).next());
            references.extend(text.map(|text| Reference::new(notice, text, true)));
        }
    }
    references
});

/// A wording that projects ship, and that the list of SPDX lacks.
fn other_wording(id: &str, text: &str) -> Option<String> {
    match id {
        // The list appends the GPL to it.
        "LGPL-3.0" => text.split("GNU GENERAL PUBLIC LICENSE").next().map(str::to_owned),
        "BSD-3-Clause" => Some(text.replace("Neither the name", "The name").replace("may be used", "may not be used")),
        // The list leaves out its last paragraph, which version 3 has too.
        "GPL-2.0" => {
            let (_, third) = spdx::text::LICENSE_TEXTS.iter().find(|(id, _)| *id == "GPL-3.0")?;
            Some(format!("{text}\n{}", &third[third.rfind("General Public License does not permit")?..]))
        }
        _ => None,
    }
}

impl Reference {
    fn new(id: &'static str, text: &'static str, is_notice: bool) -> Self {
        let is_common = is_notice || COMMON.contains(&id);
        let appendices = APPENDICES.iter().filter(|_| is_common || id.starts_with("CC-"));
        let required_bytes = appendices
            .filter_map(|words| memchr::memmem::find(text.as_bytes(), words.as_bytes()))
            .min()
            .unwrap_or(text.len());
        Self { id, is_common, is_notice, text, required_bytes, prepared: OnceLock::new() }
    }

    pub fn prepared(&self) -> &Prepared {
        self.prepared.get_or_init(|| {
            let Words { words, places } = Words::of(self.text);
            let title_bytes = self.title_bytes();
            let index_at = |offset: usize| places.partition_point(|place| place.start < offset);
            let mut is_slot = Vec::from_iter(words.iter().map(|word| STAND_INS.contains(&&**word)));
            is_slot[..index_at(title_bytes)].fill(true);
            for (start, _) in self.text.match_indices(['<', '[', '{']) {
                let length = self.text[start..].find(['>', ']', '}', '\n']).unwrap_or(0);
                is_slot[index_at(start)..index_at(start + length)].fill(true);
            }
            Prepared { terms: index_at(title_bytes)..index_at(self.required_bytes), words, is_slot }
        })
    }

    /// The length of the first paragraphs, as far as they are titles and copyright lines.
    fn title_bytes(&self) -> usize {
        if let Some(start) =
            OPENINGS.iter().filter(|_| self.id.starts_with("CC")).find_map(|words| self.text.find(words))
        {
            return start;
        }
        let is_title = |paragraph: &&str| {
            let is_copyright = paragraph.trim_start().starts_with("Copyright") && paragraph.len() < 3 * MAX_TITLE_BYTES;
            is_copyright || paragraph.trim().len() < MAX_TITLE_BYTES
        };
        let bytes = self.text.split_inclusive("\n\n").take(3).take_while(is_title).map(str::len).sum();
        if self.is_notice || bytes > self.required_bytes / 2 { 0 } else { bytes }
    }
}
