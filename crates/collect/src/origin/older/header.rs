//! Reads what the top of a source file says about its licence. A file that was copied into a project keeps its own.

use super::texts::recognise;
use crate::origin::names::{Claim, families_in, is_restricted};

const SPDX_TAG: &str = "SPDX-License-Identifier:";
/// Only so many bytes of a file are searched.
const MAX_BYTES: usize = 8_000;
/// The terms in a header begin with one of these phrases, and mostly end with one of the others.
const OPENINGS: [&str; 7] = [
    "permission is hereby granted",
    "permission to use",
    "redistribution and use",
    "is free software",
    "licensed under",
    "subject to the terms",
    "provided 'as-is'",
];
const ENDINGS: [&str; 7] =
    ["in the software.", "such damage.", "this software.", "under the license.", "gnu.org/", " usa", "mozilla.org/"];
/// Without an opening or one of these, a header says nothing about a licence.
#[rustfmt::skip]
const SIGNS: [&str; 12] = [
    "licen", "copyright", "gpl", "proprietary", "cc by", "cc-by", "creative commons", "creativecommons", "non-commercial",
    "noncommercial", "commercial use", "research use",
];
/// The name of a licence follows these.
const LEADS: [&str; 4] = ["license:", "__license__ =", "licensed under", "released under"];

/// The licence of a file with this source, in a folder that has the licence `inherited`.
pub fn license_of(source: &str, inherited: Option<&str>) -> Option<String> {
    let lines = prose_of(&source[..source.floor_char_boundary(MAX_BYTES)]);
    let tagged = lines.iter().filter(|line| line.contains(SPDX_TAG));
    let mut tags: Vec<&str> = tagged.filter_map(|line| Some(line.split_once(SPDX_TAG)?.1.trim())).collect();
    tags.dedup();
    match tags[..] {
        [] => {}
        [tag] => return Claim::of_name(tag).exact().map(str::to_owned),
        _ => return None,
    }
    let Some(claim) = claim_in(&lines) else { return inherited.map(str::to_owned) };
    inherited.filter(|license| claim.fits(license)).or(claim.exact()).map(str::to_owned)
}

/// The lines of comments and docstrings before the first function or class, and one that sets `__license__`. The file
/// has not been parsed yet, and need not be valid.
fn prose_of(source: &str) -> Vec<&str> {
    let (mut lines, mut is_in_text, mut is_docstring) = (Vec::new(), false, false);
    for line in source.split(['\n', '\r']).filter(|line| !line.is_empty()) {
        if !is_in_text {
            if ["def ", "class ", "async def "].iter().any(|start| line.starts_with(start)) {
                break;
            }
            is_docstring = line.trim_start_matches(['r', 'u']).starts_with(['"', '\'']) || line.starts_with("__licen");
        }
        let is_comment = !is_in_text && line.trim_start().starts_with('#');
        if is_docstring || is_comment {
            lines.push(line.trim_matches(['#', '"', '\'', '*', ' ', '\t']));
        }
        let quotes = line.as_bytes().windows(3).filter(|three| matches!(*three, b"\"\"\"" | b"'''")).count();
        is_in_text ^= !is_comment && quotes % 2 == 1;
    }
    lines
}

fn claim_in(lines: &[&str]) -> Option<Claim> {
    let text = lines.join(" ").to_ascii_lowercase();
    let opening = OPENINGS.iter().filter(|phrase| text.contains(**phrase)).filter_map(|phrase| text.find(phrase)).min();
    if opening.is_none() && !SIGNS.iter().any(|word| text.contains(word)) {
        return None;
    }
    if let Some((before, rest)) = opening.map(|start| text.split_at(start)) {
        // A description may follow the terms.
        let end = ENDINGS.iter().filter_map(|words| Some(rest.rfind(words)? + words.len())).max();
        let (terms, after) = rest.split_at(end.unwrap_or(rest.len()));
        if let Some(id) = recognise(terms) {
            let is_alone = of_prose(&format!("{before} {after}")).fits(id);
            return Some(if is_alone { Claim::Exact(id.to_owned()) } else { Claim::Unclear });
        }
    }
    let prose = of_prose(&text);
    let named = lines.iter().find_map(|line| {
        let line = line.to_ascii_lowercase().replace("licence", "license");
        let (_, name) = LEADS.iter().find_map(|lead| line.split_once(lead))?;
        Claim::of_name(name.trim_matches([' ', '.', '"', '\''])).exact().map(str::to_owned)
    });
    let points_to_file = lines.iter().any(|line| line.contains("LICENSE") || line.contains("COPYING"));
    Some(match named {
        Some(license) if prose.fits(&license) => Claim::Exact(license),
        // These are terms of no known family.
        None if opening.is_some() && prose == Claim::Vague([].into()) && !points_to_file => Claim::Unclear,
        _ => prose,
    })
}

fn of_prose(text: &str) -> Claim {
    let (families, words) = families_in(text);
    if is_restricted(&words) { Claim::Unclear } else { Claim::Vague(families) }
}
