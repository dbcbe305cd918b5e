//! Makes a row of each object in a list, such as each file of a repository.

use serde_json::Value;

use crate::{
    Columns, Options,
    columns::{find, is_same},
};

/// Whether the objects in the column `list` become rows if they have this field.
pub(crate) fn is_item_field(list: &str, field: &str, options: &Options) -> bool {
    let is_named = |(outer, inner)| is_same(list, outer) && is_same(field, inner);
    options.item_columns.iter().any(|name| is_same(field, name) || name.split_once('.').is_some_and(is_named))
}

/// This list counts even if it is empty, and even if its row has a text of its own, such as a description.
pub(crate) const FILES: &str = "files";

/// Whether the objects in the column `list` become rows, given which columns their row `has`.
pub(crate) fn takes_place_of_row(list: &str, has: impl Fn(&str) -> bool, options: &Options) -> bool {
    let own = options.item_columns.iter().filter(|name| !is_same(list, FILES) || *name != "text");
    !options.item_columns.is_empty() && !own.into_iter().any(|name| has(name))
}

/// The columns whose objects become rows. An empty list counts if it is `known`.
pub(crate) fn lists_in(row: &Columns, known: &[String], options: &Options) -> Vec<String> {
    let has_field = |list: &str, item: &Value| {
        item.as_object().is_some_and(|it| it.keys().any(|field| is_item_field(list, field, options)))
    };
    let is_list = |(name, value): &(&String, &Value)| {
        let Some(items) = value.as_array() else { return false };
        let has = |own: &str| find(row, own).is_some_and(|value| !value.is_null());
        let is_known = known.contains(name) || *name == FILES && !has("text");
        (items.is_empty() && is_known || items.iter().any(|it| has_field(name, it)))
            && takes_place_of_row(name, has, options)
    };
    row.iter().filter(is_list).map(|(name, _)| name.clone()).collect()
}

/// The row of one object. Its fields win over the other columns, and are also there as `list.field`.
pub(crate) fn joined(others: &Columns, list: &str, item: Columns, options: &Options) -> Columns {
    let mut row = others.clone();
    let is_in = |group: &[&str], column: &str| group.iter().any(|name| is_same(column, name));
    for group in options
        .synonyms
        .iter()
        .filter(|group| item.iter().any(|(field, value)| !value.is_null() && is_in(group, field)))
    {
        row.retain(|column, _| !is_in(group, column));
    }
    if options.columns.iter().any(|name| name.split_once('.').is_some_and(|(outer, _)| is_same(list, outer))) {
        row.insert(list.to_owned(), item.clone().into());
    }
    row.extend(item.into_iter().filter(|(_, value)| !value.is_null()));
    row
}
