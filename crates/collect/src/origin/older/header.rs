//! Reads what the top of a source file says about its licence, as release 0.7.0 did.
//!
//! The header is the comments and docstrings before the first function or class. Its terms are the legal text of a
//! licence.

use super::texts::recognise;
use crate::origin::{
    comments::begins_definition,
    names::{Declaration, families_in},
};

const SPDX_TAG: &str = "SPDX-License-Identifier:";
/// Only this many bytes of a file are searched.
const MAX_BYTES: usize = 8_000;
/// The terms in a header begin with one of these phrases.
const OPENINGS: [&str; 7] = [
    "permission is hereby granted",
    "permission to use",
    "redistribution and use",
    "is free software",
    "licensed under",
    "subject to the terms",
    "provided 'as-is'",
];
/// The terms in a header mostly end with one of these phrases.
const ENDINGS: [&str; 7] =
    ["in the software.", "such damage.", "this software.", "under the license.", "gnu.org/", " usa", "mozilla.org/"];
/// A header is about a licence only if it contains one of these strings or one of the `OPENINGS`.
#[rustfmt::skip]
const SIGNS: [&str; 12] = [
    "licen", "copyright", "gpl", "proprietary", "cc by", "cc-by", "creative commons", "creativecommons", "non-commercial",
    "noncommercial", "commercial use", "research use",
];
/// The name of a licence follows these words.
const NAME_PREFIXES: [&str; 4] = ["license:", "__license__ =", "licensed under", "released under"];

/// Returns the licence of a file with this source, in a folder that has the licence `inherited`.
pub fn license_of(source: &str, inherited: Option<&str>) -> Option<String> {
    let lines = header_lines(&source[..source.floor_char_boundary(MAX_BYTES)]);

    let mut tags: Vec<&str> =
        lines.iter().filter_map(|line| line.split_once(SPDX_TAG)).map(|(_, tag)| tag.trim()).collect();
    tags.dedup();
    match tags[..] {
        [] => {}
        [tag] => return Declaration::of_name(tag).exact().map(str::to_owned),
        _ => return None,
    }

    let Some(declaration) = declaration_in(&lines) else { return inherited.map(str::to_owned) };
    inherited.filter(|license| declaration.fits(license)).or(declaration.exact()).map(str::to_owned)
}

/// Returns the lines before the first function or class that are in a comment or a docstring, or that set
/// `__license__`. The file has not been parsed yet, and need not be valid.
fn header_lines(source: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    let mut is_in_long_string = false;
    let mut is_in_docstring = false;

    for line in source.split(['\n', '\r']).filter(|line| !line.is_empty()) {
        if !is_in_long_string {
            if begins_definition(line) {
                break;
            }
            is_in_docstring =
                line.trim_start_matches(['r', 'u']).starts_with(['"', '\'']) || line.starts_with("__licen");
        }

        let is_comment = !is_in_long_string && line.trim_start().starts_with('#');
        if is_in_docstring || is_comment {
            lines.push(line.trim_matches(['#', '"', '\'', '*', ' ', '\t']));
        }

        let triple_quotes = line.as_bytes().windows(3).filter(|bytes| matches!(*bytes, b"\"\"\"" | b"'''")).count();
        if !is_comment && triple_quotes % 2 == 1 {
            is_in_long_string = !is_in_long_string;
        }
    }
    lines
}

/// Returns `None` if the lines say nothing about a licence.
fn declaration_in(lines: &[&str]) -> Option<Declaration> {
    let text = lines.join(" ").to_ascii_lowercase();
    let terms_start =
        OPENINGS.iter().filter(|phrase| text.contains(**phrase)).filter_map(|phrase| text.find(phrase)).min();
    if terms_start.is_none() && !SIGNS.iter().any(|sign| text.contains(sign)) {
        return None;
    }

    if let Some(declaration) = terms_start.and_then(|start| declaration_of_known_terms(&text, start)) {
        return Some(declaration);
    }

    let prose_declaration = declaration_of_prose(&text);
    if let Some(license) = lines.iter().find_map(|line| license_named_in(line)) {
        return Some(if prose_declaration.fits(&license) { Declaration::Exact(license) } else { prose_declaration });
    }

    let points_to_file = lines.iter().any(|line| line.contains("LICENSE") || line.contains("COPYING"));
    let has_terms_of_unknown_family = terms_start.is_some() && prose_declaration == Declaration::ANY && !points_to_file;
    Some(if has_terms_of_unknown_family { Declaration::Unclear } else { prose_declaration })
}

/// Returns `None` unless the terms that begin at `start` are those of a known licence.
fn declaration_of_known_terms(text: &str, start: usize) -> Option<Declaration> {
    let (before, rest) = text.split_at(start);

    // A description of the code may follow the terms.
    let end = ENDINGS.iter().filter_map(|ending| Some(rest.rfind(ending)? + ending.len())).max();
    let (terms, after) = rest.split_at(end.unwrap_or(rest.len()));

    let id = recognise(terms)?;
    let surroundings_agree = declaration_of_prose(&format!("{before} {after}")).fits(id);
    Some(if surroundings_agree { Declaration::Exact(id.to_owned()) } else { Declaration::Unclear })
}

/// Reads a line such as `License: MIT`.
fn license_named_in(line: &str) -> Option<String> {
    let line = line.to_ascii_lowercase().replace("licence", "license");
    let (_, name) = NAME_PREFIXES.iter().find_map(|lead| line.split_once(lead))?;

    Declaration::of_name(name.trim_matches([' ', '.', '"', '\''])).exact().map(str::to_owned)
}

fn declaration_of_prose(text: &str) -> Declaration {
    let named = families_in(text);
    if named.is_restricted() { Declaration::Unclear } else { Declaration::Vague(named.families) }
}
