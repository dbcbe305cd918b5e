//! Finds the columns of a row, also under the names that they have in well-known corpora: The Stack, StarCoder data,
//! CodeParrot, CodeSearchNet, The Pile, and what datatrove writes.

use records::Meta;
use serde_json::Value;
use tables::Columns;

use super::{ancestor, collected};
use crate::{CollectSettings, listing::input::InputKind};

/// The default name of a column, and its other names. Another name counts only if no column has the default name.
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

/// The column with the programming language of a row.
pub(crate) const LANGUAGE: &str = "language";
/// The column that marks a file as a copy from another project.
pub(crate) const VENDORED: &str = "is_vendor";
/// The column with the id of a file at Software Heritage.
pub(crate) const BLOB_ID: &str = "blob_id";
/// The column with the encoding of a file at Software Heritage.
pub(crate) const BLOB_ENCODING: &str = "src_encoding";

// The next three lists have the origin columns, which say where code comes from. They are always copied to `meta`,
// under the name that they have in the row. Each list begins with the default name.

/// Columns with the name of a repository.
const REPOSITORY: [&str; 2] = ["repo_name", "max_stars_repo_name"];
/// Columns with the path of a file in its repository.
const PATH: [&str; 2] = ["path", "max_stars_repo_path"];
/// Columns with the licence of a row.
pub(crate) const LICENSE: [&str; 4] = ["license", "licenses", "max_stars_repo_licenses", "detected_licenses"];

/// A path or the name of a repository is ignored if it is longer than this.
const MAX_PATH_BYTES: usize = 4096;

fn other_names(column: &str) -> &'static [&'static str] {
    OTHER_NAMES.iter().find(|(name, _)| *name == column).map_or(&[], |(_, others)| others)
}

/// Returns the name under which a row or table has this column. If it lacks the column, returns `column` itself.
pub(crate) fn name_of(column: &str, has_column: impl Fn(&str) -> bool) -> &str {
    if has_column(column) {
        return column;
    }
    other_names(column).iter().copied().find(|name| has_column(name)).unwrap_or(column)
}

/// Returns the value of a column, which may have another name in the row. A null counts as no value.
pub(crate) fn value_of<'a>(row: &'a Columns, column: &str) -> Option<&'a Value> {
    let value_named = |name: &str| row.get(name).filter(|value| !value.is_null());
    let name_in_row = name_of(column, |name| value_named(name).is_some());
    value_named(name_in_row)
}

/// Returns the licence, the repository and the path, if the row stores them in columns other than the origin columns.
/// Each value is paired with the default name of its column. For example, the value in `metadata.license` is paired
/// with `license`.
pub(crate) fn origin_under_other_names(row: &Columns) -> impl Iterator<Item = (&'static str, &Value)> {
    [LICENSE[0], REPOSITORY[0], PATH[0]].into_iter().filter_map(|default_name| {
        let name_in_row = name_of(default_name, |name| row.contains_key(name));
        if is_origin_column(name_in_row) {
            return None;
        }
        Some((default_name, value_of(row, default_name)?))
    })
}

/// Removes the path of a table from a row. datatrove notes in `file_path` from which table it has read a row, and that is
/// not the path of the code.
pub(crate) fn remove_path_of_table(row: &mut Columns) {
    for name in other_names(PATH[0]).iter().filter(|name| name.ends_with("file_path")) {
        let kind = row.get(*name).and_then(Value::as_str).map(InputKind::of_name);
        if matches!(kind, Some(InputKind::Rows | InputKind::Data)) {
            row.shift_remove(*name);
        }
    }
}

fn is_origin_column(name: &str) -> bool {
    LICENSE.contains(&name) || REPOSITORY.contains(&name) || PATH.contains(&name)
}

/// Reads the name of the repository, and the file's path in that repository, from the `meta` of a row.
pub(crate) fn repository_and_path(meta: &Meta) -> Option<(&str, &str)> {
    let text_in = |columns: [&str; 2]| {
        let text = columns.iter().find_map(|name| meta.get(*name)?.as_str())?;
        let is_usable = !text.is_empty() && text.len() <= MAX_PATH_BYTES;
        is_usable.then_some(text)
    };
    Some((text_in(REPOSITORY)?, text_in(PATH)?))
}

impl CollectSettings {
    /// Returns the options with which the tables of the input are read.
    pub(crate) fn table_options(&self) -> tables::Options {
        let content = self.content_column.as_str();
        tables::Options {
            synonyms: OTHER_NAMES.iter().map(|(name, others)| [&[*name], *others].concat()).collect(),
            item_columns: [content].iter().chain(other_names(content)).map(|name| (*name).to_owned()).collect(),
            list_columns: &["import_code", "license", "licenses", "max_stars_repo_licenses", "detected_licenses"],
            max_row_bytes: self.max_line_bytes,
            repairs_text: false,
            ..tables::Options::new(&self.columns_to_read())
        }
    }

    /// Lists every column that this run may use, under all its names. A row need not have all of them.
    fn columns_to_read(&self) -> Vec<&str> {
        let mut columns = vec![self.content_column.as_str(), &self.id_column, &self.license_column, "import_code"];
        columns.extend(self.kept_columns());
        columns.extend([LANGUAGE, VENDORED, BLOB_ID, BLOB_ENCODING]);
        if self.derive > 0 {
            columns.extend(ancestor::SAMPLE_COLUMNS);
        }
        if collected::are_read(self) {
            columns.extend(collected::COLUMNS);
        }

        let synonyms: Vec<&str> = columns.iter().flat_map(|column| other_names(column)).copied().collect();
        columns.extend(synonyms);
        columns.sort_unstable();
        columns.dedup();
        columns
    }

    /// Lists the columns to copy to `meta`: those of `--keep-columns`, and the origin columns.
    pub(crate) fn kept_columns(&self) -> impl Iterator<Item = &str> {
        self.keep_columns.iter().map(String::as_str).chain(LICENSE).chain(REPOSITORY).chain(PATH)
    }
}
