//! Reads what a source file says about its own licence. A file that was copied into a project keeps its own licence.

use super::{
    comments::{CommentBlock, comment_blocks},
    names::{Declaration, families_in},
    statement,
    vocabulary::{has_limiting_word, is_legal},
};

const SPDX_TAG: &str = "SPDX-License-Identifier:";
/// Below the top of a file, a comment or docstring is read only if it has one of these. Others are about the code. Some
/// signs lack their first letter, so that it may be in upper or lower case.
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

/// Returns `None` if the file says nothing about its licence. The source need not be valid Python.
pub(crate) fn declaration_of(source: &str) -> Option<Declaration> {
    let mut blocks = comment_blocks(source, has_sign);
    blocks.retain(|block| (block.is_at_top || has_sign(&block.text)) && is_legal(&block.text));

    match spdx_tags(&blocks)[..] {
        [] => declaration_of_prose(&blocks),
        [tag] => Some(declaration_of_tag(tag, &blocks)),
        _ => Some(Declaration::Unclear),
    }
}

fn has_sign(text: &str) -> bool {
    SIGNS.iter().any(|sign| memchr::memmem::find(text.as_bytes(), sign.as_bytes()).is_some())
}

/// Returns the values of the SPDX lines. If they are all equal, it returns only one.
fn spdx_tags(blocks: &[CommentBlock]) -> Vec<&str> {
    let lines = blocks.iter().flat_map(|block| block.text.lines());
    let mut tags: Vec<&str> = lines.filter_map(|line| line.split_once(SPDX_TAG)).map(|(_, tag)| tag.trim()).collect();
    tags.dedup();
    tags
}

/// An SPDX line decides, unless a comment contradicts it.
fn declaration_of_tag(tag: &str, blocks: &[CommentBlock]) -> Declaration {
    let Declaration::Exact(license) = Declaration::of_name(tag) else { return Declaration::Unclear };

    let is_in_doubt = blocks.iter().any(|block| contradicts(&block.text, &license));
    if is_in_doubt { Declaration::Unclear } else { Declaration::Exact(license) }
}

/// Judges the comments of a file that has no SPDX line.
fn declaration_of_prose(blocks: &[CommentBlock]) -> Option<Declaration> {
    let declarations: Vec<Declaration> = blocks.iter().filter_map(|block| statement::of_comment(&block.text)).collect();
    let has_block_at_top = blocks.first().is_some_and(|block| block.is_at_top);

    match Declaration::agreed(&declarations)? {
        // A statement beside one function does not speak for the others. So only its families are kept: they can
        // contradict the licence of the folder, but cannot give the file a licence.
        Declaration::Exact(license) if !has_block_at_top => {
            let families = families_in(&license).families;
            Some(if families.is_empty() { Declaration::Unclear } else { Declaration::Vague(families) })
        }
        Declaration::Vague(families) if families.is_empty() => None,
        declaration => Some(declaration),
    }
}

/// Whether a comment contradicts the licence in the file's SPDX line.
fn contradicts(comment: &str, license: &str) -> bool {
    let prose = Vec::from_iter(comment.lines().filter(|line| !line.contains(SPDX_TAG))).join("\n");
    if !is_legal(&prose) {
        return false;
    }

    match statement::of_comment(&prose) {
        None => false,
        // Beside an SPDX line, an unclear comment counts only if it limits something, or names another licence.
        Some(Declaration::Unclear) => {
            has_limiting_word(&prose) || !families_in(&prose).families.is_subset(&families_in(license).families)
        }
        Some(declaration) => !declaration.fits(license),
    }
}
