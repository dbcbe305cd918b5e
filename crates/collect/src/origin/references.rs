//! The *references*: the texts of licences and of their usual notices, from the list of SPDX. A notice is the short
//! text that a licence recommends for the top of a source file.

use std::{
    borrow::Cow,
    ops::Range,
    sync::{LazyLock, OnceLock},
};

use super::{names::without_later_versions, words::Words};

/// These licences are compared first, because preparing the hundreds of other texts takes long.
#[rustfmt::skip]
pub(super) const COMMON: [&str; 16] = [
    "MIT", "MIT-0", "Apache-2.0", "GPL-2.0", "GPL-3.0", "LGPL-2.0", "LGPL-2.1", "LGPL-3.0", "AGPL-3.0", "BSD-2-Clause",
    "BSD-3-Clause", "ISC", "0BSD", "MPL-2.0", "Unlicense", "Zlib",
];
/// The id of the notice that all GNU licences share. The words of such a notice say which licence it is for.
pub(super) const GNU_NOTICE: &str = "GNU";

/// Says where a notice stands in the text of a licence.
struct NoticeLocation {
    license: &'static str,
    /// The id that the notice gets as a reference.
    id: &'static str,
    first_words: &'static str,
    /// The words that follow the notice. `None` if it ends with the text.
    words_after: Option<&'static str>,
}

const NOTICES: [NoticeLocation; 3] = [
    NoticeLocation {
        license: "Apache-2.0",
        id: "Apache-2.0",
        first_words: "Licensed under the Apache License",
        words_after: None,
    },
    NoticeLocation {
        license: "GPL-2.0",
        id: GNU_NOTICE,
        first_words: "This program is free software",
        words_after: Some("Also add information"),
    },
    NoticeLocation {
        license: "MPL-2.0",
        id: "MPL-2.0",
        first_words: "This Source Code Form is subject",
        words_after: Some("If it is not possible"),
    },
];
/// These words begin an appendix, which a copy of the licence may leave out.
const APPENDICES: [&str; 6] = [
    "END OF TERMS AND CONDITIONS",
    "Exhibit A - Source Code Form",
    "For more information, please refer",
    "You may obtain a copy of the License at",
    "This program is distributed in the hope",
    "Creative Commons is not a party to its public",
];
/// The terms of a Creative Commons licence begin with one of these phrases. Many copies leave out the remarks that come
/// before the phrase.
const CREATIVE_COMMONS_OPENINGS: [&str; 2] = ["Statement of Purpose", "By exercising the Licensed Rights"];
/// These words are placeholders, which people replace with their own name or the name of their program. The last three
/// are the made-up names in the example at the end of the GPL.
#[rustfmt::skip]
const STAND_INS: [&str; 18] = [
    "author", "authors", "contributors", "copyright", "holder", "holders", "isc", "regents", "program", "organization",
    "university", "year", "yyyy", "name", "names", "gnomovision", "ty", "moe",
];
/// A title is shorter than this.
const MAX_TITLE_BYTES: usize = 90;
/// A paragraph of copyright lines is shorter than this.
const MAX_COPYRIGHT_BYTES: usize = 3 * MAX_TITLE_BYTES;

/// The text of a licence or of a notice.
pub(super) struct Reference {
    pub id: &'static str,
    pub is_common: bool,
    pub is_notice: bool,
    pub text: &'static str,
    /// The length of the text without its appendix.
    pub required_bytes: usize,
    words: OnceLock<ReferenceWords>,
}

/// A reference, prepared for comparing.
pub(super) struct ReferenceWords {
    pub words: Vec<Cow<'static, str>>,
    /// The positions of the words between the title and the appendix.
    pub terms: Range<usize>,
    /// For each word, whether it is a slot: a word that people replace with a name.
    pub is_slot: Vec<bool>,
}

pub(super) static REFERENCES: LazyLock<Vec<Reference>> = LazyLock::new(|| {
    let mut references = Vec::new();

    // Ids such as `GPL-2.0-only` and `GPL-2.0-or-later` would only repeat a text.
    for (id, text) in spdx::text::LICENSE_TEXTS.iter().copied().filter(|(id, _)| without_later_versions(id) == *id) {
        references.push(Reference::of_license(id, text));

        if let Some(wording) = other_wording(id, text) {
            references.push(Reference::of_license(id, wording.leak()));
        }
        for location in NOTICES.iter().filter(|location| location.license == id) {
            references.extend(location.cut_from(text).map(|notice| Reference::of_notice(location.id, notice)));
        }
    }
    references
});

impl NoticeLocation {
    fn cut_from<'t>(&self, license_text: &'t str) -> Option<&'t str> {
        let rest = &license_text[license_text.rfind(self.first_words)?..];
        match self.words_after {
            Some(words) => rest.split(words).next(),
            None => Some(rest),
        }
    }
}

/// Returns a wording of a licence that projects ship, and that the list of SPDX lacks.
fn other_wording(id: &str, text: &str) -> Option<String> {
    match id {
        // The list appends the whole GPL to this licence.
        "LGPL-3.0" => text.split("GNU GENERAL PUBLIC LICENSE").next().map(str::to_owned),
        // The third clause may also read "The name … may not be used".
        "BSD-3-Clause" => Some(text.replace("Neither the name", "The name").replace("may be used", "may not be used")),
        // The list leaves out the last paragraph of this licence. Version 3 has that paragraph too.
        "GPL-2.0" => {
            let (_, version_3) = spdx::text::LICENSE_TEXTS.iter().find(|(id, _)| *id == "GPL-3.0")?;
            let last_paragraph = &version_3[version_3.rfind("General Public License does not permit")?..];
            Some(format!("{text}\n{last_paragraph}"))
        }
        _ => None,
    }
}

impl Reference {
    fn of_license(id: &'static str, text: &'static str) -> Self {
        let is_common = COMMON.contains(&id);
        let may_have_appendix = is_common || id.starts_with("CC-");
        let required_bytes = if may_have_appendix { bytes_before_appendix(text) } else { text.len() };

        Self { id, is_common, is_notice: false, text, required_bytes, words: OnceLock::new() }
    }

    fn of_notice(id: &'static str, text: &'static str) -> Self {
        let required_bytes = bytes_before_appendix(text);
        Self { id, is_common: true, is_notice: true, text, required_bytes, words: OnceLock::new() }
    }

    /// Returns the words of the text. The text is split on the first call.
    pub fn prepared(&self) -> &ReferenceWords {
        self.words.get_or_init(|| self.prepare())
    }

    fn prepare(&self) -> ReferenceWords {
        let Words { words, places } = Words::of(self.text);
        let words_before = |offset: usize| places.partition_point(|place| place.start < offset);
        let terms = words_before(self.title_bytes())..words_before(self.required_bytes);

        // The slots are the stand-ins, the whole title, and all words in brackets, such as `<year>`.
        let mut is_slot: Vec<bool> = words.iter().map(|word| STAND_INS.contains(&word.as_ref())).collect();
        is_slot[..terms.start].fill(true);
        for (start, _) in self.text.match_indices(['<', '[', '{']) {
            let length = self.text[start..].find(['>', ']', '}', '\n']).unwrap_or(0);
            is_slot[words_before(start)..words_before(start + length)].fill(true);
        }

        ReferenceWords { words, terms, is_slot }
    }

    /// The length of the titles and copyright lines before the terms.
    fn title_bytes(&self) -> usize {
        if self.is_notice {
            return 0;
        }
        if self.id.starts_with("CC")
            && let Some(start) = CREATIVE_COMMONS_OPENINGS.iter().find_map(|words| self.text.find(words))
        {
            return start;
        }

        let first_paragraphs = self.text.split_inclusive("\n\n").take(3);
        let bytes = first_paragraphs.take_while(|paragraph| is_title_or_copyright(paragraph)).map(str::len).sum();

        // If these paragraphs are most of the text, they are the terms of a very short licence.
        if bytes > self.required_bytes / 2 { 0 } else { bytes }
    }
}

fn bytes_before_appendix(text: &str) -> usize {
    let starts = APPENDICES.iter().filter_map(|words| memchr::memmem::find(text.as_bytes(), words.as_bytes()));
    starts.min().unwrap_or(text.len())
}

fn is_title_or_copyright(paragraph: &str) -> bool {
    let is_copyright = paragraph.trim_start().starts_with("Copyright") && paragraph.len() < MAX_COPYRIGHT_BYTES;
    is_copyright || paragraph.trim().len() < MAX_TITLE_BYTES
}
