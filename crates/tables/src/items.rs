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

/// The column whose objects become rows. An empty list counts if it has the name `usual`.
pub(crate) fn list_in(row: &Columns, usual: &str, options: &Options) -> Option<String> {
    let has_field = |list: &str, item: &Value| {
        item.as_object().is_some_and(|it| it.keys().any(|field| is_item_field(list, field, options)))
    };
    let is_list = |(name, value): &(&String, &Value)| {
        value
            .as_array()
            .is_some_and(|items| items.is_empty() && *name == usual || items.iter().any(|it| has_field(name, it)))
    };
    let (name, _) = row.iter().find(is_list).filter(|_| !options.item_columns.is_empty())?;
    options.item_columns.iter().all(|own| find(row, own).is_none_or(|value| value.is_null())).then(|| name.clone())
}

/// The row of one object. Its fields win over the other columns, and are also there as `list.field`.
pub(crate) fn joined(others: &Columns, list: &str, item: Columns, options: &Options) -> Columns {
    let mut row = others.clone();
    if options.columns.iter().any(|name| name.split_once('.').is_some_and(|(outer, _)| is_same(list, outer))) {
        row.insert(list.to_owned(), item.clone().into());
    }
    row.extend(item.into_iter().filter(|(_, value)| !value.is_null()));
    row
}
