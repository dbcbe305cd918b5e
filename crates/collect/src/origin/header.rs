//! Reads what a source file says about its own licence. A file that was copied into a project keeps its own.

use super::{
    names::{Claim, families_in},
    statement,
    vocabulary::{Vocabulary, is_legal},
    words::written_words,
};

const SPDX_TAG: &str = "SPDX-License-Identifier:";
/// Below the top of a file, only a comment or docstring with one of these is read. Others are about the code.
const SIGNS: [&str; 10] = [
    "icensed under",
    "icenced under",
    "icense:",
    "icence:",
    "License-Id",
    "Copyright ",
    "GPL",
    "CC BY",
    "CC-BY",
    " License",
];

/// A docstring, or comment lines in a row.
struct Block {
    text: String,
    /// Whether it stands before the first function or class.
    is_at_top: bool,
}

/// `None` if the file says nothing. It has not been parsed yet, and need not be valid.
pub(crate) fn claim_of(source: &str) -> Option<Claim> {
    let has_sign =
        |text: &str| SIGNS.iter().any(|sign| memchr::memmem::find(text.as_bytes(), sign.as_bytes()).is_some());
    let mut blocks = blocks_of(source, has_sign);
    blocks.retain(|block| (block.is_at_top || has_sign(&block.text)) && is_legal(&block.text));
    let lines = blocks.iter().flat_map(|block| block.text.lines());
    let mut tags = Vec::from_iter(lines.filter_map(|line| Some(line.split_once(SPDX_TAG)?.1.trim())));
    tags.dedup();
    match tags[..] {
        [] => {}
        [tag] if let Claim::Exact(license) = Claim::of_name(tag) => {
            let is_in_doubt = blocks.iter().any(|block| contradicts(&block.text, &license));
            return Some(if is_in_doubt { Claim::Unclear } else { Claim::Exact(license) });
        }
        _ => return Some(Claim::Unclear),
    }
    let claims = Vec::from_iter(blocks.iter().filter_map(|block| statement::of_comment(&block.text)));
    match Claim::agreed(&claims)? {
        // A statement beside one function does not speak for the others, so it can only cast doubt.
        Claim::Exact(license) if !blocks[0].is_at_top => {
            let (families, _) = families_in(&license);
            Some(if families.is_empty() { Claim::Unclear } else { Claim::Vague(families) })
        }
        Claim::Vague(families) if families.is_empty() => None,
        claim => Some(claim),
    }
}

/// Beside an SPDX line, an unclear comment counts only if it limits something, or names another licence.
fn contradicts(comment: &str, license: &str) -> bool {
    let rest = Vec::from_iter(comment.lines().filter(|line| !line.contains(SPDX_TAG))).join("\n");
    let claim = is_legal(&rest).then(|| statement::of_comment(&rest)).flatten();
    if claim != Some(Claim::Unclear) {
        return claim.is_some_and(|claim| !claim.fits(license));
    }
    let limits = written_words(&rest).any(|word| Vocabulary::Limiting.has(&word.to_lowercase()));
    limits || !families_in(&rest).0.is_subset(&families_in(license).0)
}

/// Stops at the first function or class, unless the rest of the source `may_matter`.
fn blocks_of(source: &str, may_matter: impl Fn(&str) -> bool) -> Vec<Block> {
    let mut blocks = Vec::<Block>::new();
    let (mut is_at_top, mut is_in_text, mut is_docstring, mut follows_comment) = (true, false, false, false);
    let source = source.trim_start_matches('\u{feff}');
    let mut offset = 0;
    for line in source.split_inclusive(if source.contains('\n') { '\n' } else { '\r' }) {
        let code = line.trim();
        if is_at_top && !is_in_text && ["def ", "class ", "async def "].iter().any(|start| line.starts_with(start)) {
            if !may_matter(&source[offset..]) {
                break;
            }
            is_at_top = false;
        }
        offset += line.len();
        let is_comment = !is_in_text && (code.starts_with('#') || code.is_empty() && follows_comment);
        if !is_in_text {
            let starts_text = |text: &str, quotes: [&str; 2]| {
                quotes.iter().any(|quote| text.trim_start_matches(['r', 'u']).starts_with(quote))
            };
            is_docstring = starts_text(line, ["\"", "'"])
                || starts_text(code, ["\"\"\"", "'''"])
                || line.starts_with("LICENSE = ")
                || line.starts_with("__licen")
                || line.starts_with("__copyright");
            if is_docstring || is_comment && !follows_comment {
                blocks.push(Block { text: String::new(), is_at_top });
            }
        }
        if let Some(block) = blocks.last_mut().filter(|_| is_docstring || is_comment) {
            block.text.extend([code.trim_matches(['#', '"', '\'', '*', '|', ' ', '\t']), "\n"]);
        }
        follows_comment = is_comment;
        is_in_text ^= !is_comment && (code.matches("\"\"\"").count() + code.matches("'''").count()) % 2 == 1;
    }
    blocks
}
