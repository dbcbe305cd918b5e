//! Finds the columns of a row, also under the names that they have in well-known corpora: The Stack, StarCoder data,
//! CodeParrot, CodeSearchNet, The Pile, and what datatrove writes.

use records::Meta;
use serde_json::Value;
use tables::Columns;

use super::{CollectSettings, ancestor, collected};

/// The default name of a column, and its other names. They count if there is no column with the default name.
const OTHER_NAMES: [(&str, &[&str]); 7] = [
    ("content", &["code", "func_code_string", "whole_func_string", "text"]),
    ("id", &["hexsha", "blob_id"]),
    (
        "license",
        &[
            "licenses",
            "max_stars_repo_licenses",
            "detected_licenses",
            "metadata.license",
            "metadata.licenses",
            "metadata.max_stars_repo_licenses",
            "metadata.detected_licenses",
            "meta.license",
        ],
    ),
    (
        "repo_name",
        &[
            "max_stars_repo_name",
            "metadata.repo_name",
            "metadata.max_stars_repo_name",
            "meta.repo_name",
            "repo",
            "repository",
            "repository_name",
            "repo_path",
            "repo_full_name",
            "nwo",
            "metadata.repo",
            "metadata.repository",
            "metadata.repo_path",
            "meta.repo",
        ],
    ),
    (
        "path",
        &[
            "max_stars_repo_path",
            "metadata.path",
            "metadata.max_stars_repo_path",
            "meta.path",
            "file_path",
            "file_name",
            "func_path_in_repository",
            "metadata.file_path",
            "meta.file_path",
        ],
    ),
    (LANGUAGE, &["lang", "programming_language", "metadata.language", "metadata.lang", "meta.language"]),
    (VENDORED, &["metadata.is_vendor", "meta.is_vendor"]),
];

pub(super) const LANGUAGE: &str = "language";
pub(super) const VENDORED: &str = "is_vendor";
/// The id of a file at Software Heritage, and its encoding.
pub(super) const BLOB_ID: &str = "blob_id";
pub(super) const BLOB_ENCODING: &str = "src_encoding";

/// Columns with the name of a repository, and with the path of a file in it.
const REPOSITORY: [&str; 2] = ["repo_name", "max_stars_repo_name"];
const PATH: [&str; 2] = ["path", "max_stars_repo_path"];

/// Columns with the licence of a row.
pub(super) const LICENSE: [&str; 4] = ["license", "licenses", "max_stars_repo_licenses", "detected_licenses"];

fn other_names(column: &str) -> &'static [&'static str] {
    OTHER_NAMES.iter().find(|(name, _)| *name == column).map_or(&[], |(_, others)| others)
}

/// The name under which a row has this column. `has` says whether it has a column.
pub(super) fn name_of(column: &str, has: impl Fn(&str) -> bool) -> &str {
    let other = || other_names(column).iter().copied().find(|name| has(name));
    if has(column) { column } else { other().unwrap_or(column) }
}

/// The value of a column, which may have another name in the row.
pub(super) fn value_of<'a>(columns: &'a Columns, name: &str) -> Option<&'a Value> {
    let value = |name: &str| columns.get(name).filter(|value| !value.is_null());
    value(name_of(name, |name| value(name).is_some()))
}

/// The licence, repository and path, if the row has them only under a name that is not copied as it is.
pub(super) fn other_origin(columns: &Columns) -> impl Iterator<Item = (&'static str, &Value)> {
    let is_copied = |name| [&LICENSE[..], &REPOSITORY, &PATH].iter().any(|names| names.contains(&name));
    let is_elsewhere = move |name: &&'static str| !is_copied(name_of(name, |name| columns.contains_key(name)));
    let names = [LICENSE[0], REPOSITORY[0], PATH[0]].into_iter().filter(is_elsewhere);
    names.filter_map(|name| Some((name, value_of(columns, name)?)))
}

impl CollectSettings {
    /// How tables are read. A row need not have all of the columns.
    pub(super) fn table_options(&self) -> tables::Options {
        let mut columns = vec![self.content_column.as_str(), &self.id_column, &self.license_column, "import_code"];
        columns.extend(self.kept_columns().chain([LANGUAGE, VENDORED, BLOB_ID, BLOB_ENCODING]));
        columns.extend(ancestor::SAMPLE_COLUMNS.into_iter().filter(|_| self.derive > 0));
        columns.extend(collected::COLUMNS.into_iter().filter(|_| collected::are_read(self)));
        let others: Vec<&str> = columns.iter().flat_map(|column| other_names(column)).copied().collect();
        columns.extend(others);
        columns.sort_unstable();
        columns.dedup();
        let content = self.content_column.as_str();
        tables::Options {
            synonyms: OTHER_NAMES.iter().map(|(name, others)| [&[*name], *others].concat()).collect(),
            item_columns: [content].iter().chain(other_names(content)).map(|name| (*name).to_owned()).collect(),
            list_columns: &["import_code", "license", "licenses", "max_stars_repo_licenses", "detected_licenses"],
            max_row_bytes: self.max_line_bytes,
            repairs_text: false,
            ..tables::Options::new(&columns)
        }
    }

    /// The columns to copy to `meta`. Those that say where code comes from are always copied.
    pub(super) fn kept_columns(&self) -> impl Iterator<Item = &str> {
        self.keep_columns.iter().map(String::as_str).chain(LICENSE).chain(REPOSITORY).chain(PATH)
    }
}

/// Longer paths are ignored.
const MAX_PATH_BYTES: usize = 4096;

/// The repository that a row names, and the path in it.
pub(super) fn origin(meta: &Meta) -> Option<(&str, &str)> {
    let is_usable = |text: &&str| !text.is_empty() && text.len() <= MAX_PATH_BYTES;
    let text = |names: [&str; 2]| names.iter().find_map(|name| meta.get(*name)?.as_str()).filter(is_usable);
    Some((text(REPOSITORY)?, text(PATH)?))
}
