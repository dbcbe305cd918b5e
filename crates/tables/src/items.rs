//! Makes a row of each object in a list, such as each file of a repository. Such an object is called an *item*. See
//! [`Options::item_columns`].

use serde_json::Value;

use crate::{
    Columns, Options,
    columns::{fields_within, find, is_same},
};

/// A list with this name is special in two ways. It counts as a list of items even if it is empty. And its items become
/// rows even if their row has a `text` of its own, such as a description.
const FILES: &str = "files";

/// Whether an object in the column `list` counts as an item if it has this field.
pub(crate) fn is_item_field(list: &str, field: &str, options: &Options) -> bool {
    options.item_columns.iter().any(|name| is_same(field, name))
        || fields_within(list, &options.item_columns).any(|name| is_same(field, name))
}

/// Whether the items in the column `list` take the place of their row. They do unless the row has one of the item
/// columns itself.
pub(crate) fn takes_place_of_row(list: &str, row_has: impl Fn(&str) -> bool, options: &Options) -> bool {
    if options.item_columns.is_empty() {
        return false;
    }

    let is_description = |name: &str| name == "text" && is_same(list, FILES);
    !options.item_columns.iter().any(|name| !is_description(name) && row_has(name))
}

/// Returns the columns of a row whose items become rows. An empty list counts if its name is among `known_lists`.
pub(crate) fn lists_in(row: &Columns, known_lists: &[String], options: &Options) -> Vec<String> {
    let row_has = |name: &str| find(row, name).is_some_and(|value| !value.is_null());

    let mut lists = Vec::new();
    for (name, value) in row {
        let Some(entries) = value.as_array() else { continue };

        let is_item_list = if entries.is_empty() {
            known_lists.contains(name) || (name == FILES && !row_has("text"))
        } else {
            entries.iter().any(|entry| is_item(name, entry, options))
        };
        if is_item_list && takes_place_of_row(name, row_has, options) {
            lists.push(name.clone());
        }
    }
    lists
}

fn is_item(list: &str, entry: &Value, options: &Options) -> bool {
    entry.as_object().is_some_and(|object| object.keys().any(|field| is_item_field(list, field, options)))
}

/// Returns the row for one item of the column `list`. The fields of the item win over the `other_columns` of the
/// original row.
pub(crate) fn joined(other_columns: &Columns, list: &str, item: Columns, options: &Options) -> Columns {
    let mut row = other_columns.clone();

    // A field of the item also wins over a column of the row that means the same under another name.
    for synonyms in &options.synonyms {
        let is_synonym = |column: &str| synonyms.iter().any(|name| is_same(column, name));
        let item_has_one = item.iter().any(|(field, value)| !value.is_null() && is_synonym(field));
        if item_has_one {
            row.retain(|column, _| !is_synonym(column));
        }
    }

    // If the caller asks for `list.field`, the item also stands under the name of its list.
    if fields_within(list, &options.columns).next().is_some() {
        row.insert(list.to_owned(), item.clone().into());
    }

    row.extend(item.into_iter().filter(|(_, value)| !value.is_null()));
    row
}
