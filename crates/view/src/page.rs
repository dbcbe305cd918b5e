//! Renders the rows that a query finds.
//!
//! The prompt of a variant lists rules, each of which might apply, and choices between two behaviours. The page
//! highlights the sentences that are true of the variant.

use dataset::{
    input::{Columns, Condition},
    output::pages,
};
use python::highlight::{self, Piece};
use runtime::error::Failure;
use serde_json::{Value, json};
use url::form_urlencoded;

use crate::{
    Viewer,
    store::{Filter, Matches, Store},
};

const PAGE_ROWS: usize = 20;
/// A run has up to a hundred million rejections. So a search looks at about this many, unless it asks for all.
const MAX_SEARCHED_REJECTIONS: usize = 500_000;
/// A longer text is cut off.
const MAX_TEXT_BYTES: usize = 100_000;
/// The columns that are displayed as long texts. The flag is true if the whole column is always Python code.
const TEXTS: [(&str, bool); 4] = [("prompt", false), ("completion", false), ("answer", false), ("code", true)];

/// The query string of a page.
#[derive(Default)]
pub(crate) struct Query {
    search: String,
    condition: String,
    /// The number of the page, counted from 1.
    page: usize,
    searches_all: bool,
}

impl Query {
    pub fn parse(text: &str) -> Self {
        let mut query = Self { page: 1, ..Self::default() };
        for (name, value) in form_urlencoded::parse(text.as_bytes()) {
            match &*name {
                "search" => query.search = value.trim().to_owned(),
                "where" => query.condition = value.trim().to_owned(),
                "page" => query.page = value.parse::<u32>().unwrap_or(1).max(1) as usize,
                "all" => query.searches_all = true,
                _ => {}
            }
        }
        query
    }

    /// The words of the search in lower case. A phrase in double quotes counts as one word.
    fn words(&self) -> Vec<String> {
        let search = self.search.to_lowercase();
        let mut words = Vec::new();
        for (index, part) in search.split('"').enumerate() {
            let is_quoted = index % 2 == 1;
            if is_quoted {
                words.push(part);
            } else {
                words.extend(part.split_whitespace());
            }
        }
        words.into_iter().filter(|word| !word.is_empty()).map(str::to_owned).collect()
    }

    fn find(&self, table: &str, store: &Store) -> Result<Matches, Failure> {
        // An empty table has no columns that a condition could name.
        let condition = if self.condition.is_empty() || store.len() == 0 {
            None
        } else {
            Some(Condition::new(&self.condition, &store.columns()).map_err(Failure::Usage)?)
        };

        let wanted = (self.page - 1) * PAGE_ROWS..self.page * PAGE_ROWS;
        let max_rows = if table == "rejections" && !self.searches_all { MAX_SEARCHED_REJECTIONS } else { usize::MAX };
        store.find(&Filter { words: self.words(), condition: condition.as_ref() }, wanted, max_rows)
    }
}

pub(crate) fn link(table: &str, search: &str, condition: &str, page: usize) -> String {
    let page = if page > 1 { page.to_string() } else { String::new() };
    let pairs = [("search", search), ("where", condition), ("page", &page)];
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.extend_pairs(pairs.into_iter().filter(|(_, value)| !value.is_empty()));
    format!("{table}?{}", query.finish()).trim_end_matches('?').to_owned()
}

/// Returns the page, and whether the query was valid.
pub(crate) fn render(viewer: &Viewer, table: &str, store: &Store, query: &Query) -> Result<(String, bool), Failure> {
    let (Matches { total, rows, searched }, error) = match query.find(table, store) {
        Ok(matches) => (matches, None),
        Err(Failure::Usage(message)) => (Matches { rows: Vec::new(), total: 0, searched: 0 }, Some(message)),
        Err(failure) => return Err(failure),
    };

    let pages = total.div_ceil(PAGE_ROWS);
    let link_to = |page, searches_all| {
        let link = link(table, &query.search, &query.condition, page);
        if searches_all && link.contains('?') { link + "&all" } else { link }
    };
    let to_page = |page| link_to(page, query.searches_all);
    let tab = |(name, store): &(&str, Store)| json!({"name": name, "rows": store.len(), "link": link(name, "", "", 1)});

    let values = json!({
        "name": viewer.name,
        "table": table,
        "tabs": viewer.tables.iter().map(tab).collect::<Vec<_>>(),
        "has_report": viewer.report.is_some(),
        "search": query.search,
        "condition": query.condition,
        "columns": store.columns(),
        "error": error,
        "total": total,
        "partly": (searched < store.len()).then(|| json!({"searched": searched, "rows": store.len(), "link": link_to(query.page, true)})),
        "first": (query.page - 1) * PAGE_ROWS + 1,
        "previous": (query.page > 1).then(|| to_page((query.page - 1).min(pages))),
        "next": (query.page < pages).then(|| to_page(query.page + 1)),
        "last": (query.page + 1 < pages).then(|| to_page(pages)),
        "cards": rows.iter().map(|row| card(viewer, table, row)).collect::<Vec<_>>(),
    });
    Ok((pages::render(include_str!("view.html"), &values)?, error.is_none()))
}

/// For a variant, the sentences of its rules and choices.
fn sentences_that_hold(row: &Columns) -> Option<Vec<String>> {
    let values = match row.get("switches")? {
        Value::String(text) => serde_json::from_str(text).ok()?,
        other => other.as_object()?.clone(),
    };
    Some(variants::samples::sentences_that_hold(row.get("switched_code")?.as_str()?, &values))
}

/// Splits a piece of a prompt so that each of the `sentences` becomes a piece of its own, with the CSS class `on`.
fn marked<'a>((kind, mut rest): Piece<'a>, sentences: &[String]) -> Vec<Piece<'a>> {
    let mut pieces = Vec::new();
    while let Some((start, length)) = first_listed(rest, sentences) {
        pieces.extend([(kind, &rest[..start]), ("on", &rest[start..start + length])]);
        rest = &rest[start + length..];
    }
    pieces.push((kind, rest));
    pieces
}

/// Returns the start and the length of the first of the `sentences` that the text lists as a rule or in a choice.
fn first_listed(text: &str, sentences: &[String]) -> Option<(usize, usize)> {
    let find = |sentence: &String| {
        let mut starts = text.match_indices(sentence.as_str()).map(|(start, _)| start);
        let start = starts.find(|start| is_whole_entry(&text[..*start], &text[start + sentence.len()..]))?;
        Some((start, sentence.len()))
    };
    sentences.iter().filter(|sentence| !sentence.is_empty()).filter_map(find).min()
}

/// Whether the text between `before` and `after` is a whole rule, which follows a dash, or one half of a choice, which
/// follows a colon.
fn is_whole_entry(before: &str, after: &str) -> bool {
    let begins_entry = before.ends_with("- ") || before.ends_with(": ");
    let ends_entry = after.starts_with('\n') || after.starts_with(" Or: ");
    begins_entry && ends_entry
}

/// Returns all that the template needs to show one row.
fn card(viewer: &Viewer, table: &str, row: &Columns) -> Value {
    let texts = highlighted_texts(row);
    let links = related_links(viewer, table, row);

    let is_plain = |name: &&String| !texts.contains_key(*name) && *name != "examples" && *name != "turns";
    let as_text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let cells: Vec<_> = row.keys().filter(is_plain).map(|name| (name, as_text(&row[name]))).collect();
    json!({"row": row, "texts": texts, "links": links, "cells": cells})
}

/// Splits each of the row's `TEXTS` into pieces for highlighting.
fn highlighted_texts(row: &Columns) -> Columns {
    let true_sentences = sentences_that_hold(row).unwrap_or_default();

    let mut texts = Columns::new();
    for (name, is_always_code) in TEXTS {
        let Some(whole) = row.get(name).and_then(Value::as_str) else { continue };
        let text = whole[..whole.floor_char_boundary(MAX_TEXT_BYTES)].trim_end();

        let is_code = is_always_code || (name != "prompt" && is_bare_code(text));
        let mut pieces = if is_code { highlight::of_code(text) } else { highlight::of_text(text) };
        if name == "prompt" {
            pieces = pieces.into_iter().flat_map(|piece| marked(piece, &true_sentences)).collect();
        }
        if whole.len() > MAX_TEXT_BYTES {
            pieces.push(("comment", "\n… the rest is not shown"));
        }
        texts.insert(name.into(), json!(pieces));
    }
    texts
}

/// Whether a text looks like Python code without a Markdown fence.
fn is_bare_code(text: &str) -> bool {
    !text.contains("```") && text.contains("def ")
}

/// Returns the label and the address of each link to related rows. A link that would lead nowhere has no address.
fn related_links(viewer: &Viewer, table: &str, row: &Columns) -> Vec<(&'static str, Option<String>)> {
    let with_same = |target: &str, column: &str| {
        let value = row.get(column).filter(|value| !value.is_null() && *value != "")?;
        let target_exists = viewer.tables.iter().any(|(name, _)| *name == target);
        target_exists.then(|| link(target, "", &format!("{column} == {value}"), 1))
    };

    match table {
        "samples" => vec![
            ("twins", with_same(table, "behaviour")),
            ("family", with_same(table, "family")),
            ("answers", with_same("answers", "id")),
        ],
        "rejections" => vec![("same reason", with_same(table, "reason"))],
        _ => vec![("sample", with_same("samples", "id")), ("all its answers", with_same(table, "id"))],
    }
}
