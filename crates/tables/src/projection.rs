//! Chooses which columns and row groups of a Parquet or Arrow file to decode.
//!
//! Parquet stores each field of a nested column on its own, as a leaf. The leaves of all columns are numbered in order.
//!
//! A column is wanted if the caller has asked for it by name, and needed if it has to be decoded for any reason.

use std::{collections::BTreeMap, iter, ops::Range};

use arrow_schema::{DataType, Field, Fields, Schema};
use parquet::file::metadata::ParquetMetaData;

use crate::{
    Options,
    columns::{fields_within, holds, is_same, is_wanted},
    items::{is_item_field, takes_place_of_row},
};

/// Finds the columns whose objects become rows ([`Options::item_columns`]). Returns the fields of those objects, by the
/// position of the column.
pub(crate) fn item_lists<'a>(schema: &'a Schema, options: &Options) -> BTreeMap<usize, &'a Fields> {
    let has_plain_column =
        |name: &str| schema.fields().iter().any(|column| holds(column.name(), name) && !column.data_type().is_list());

    let mut lists = BTreeMap::new();
    for (position, column) in schema.fields().iter().enumerate() {
        let (DataType::List(item) | DataType::LargeList(item)) = column.data_type() else { continue };
        let DataType::Struct(fields) = item.data_type() else { continue };

        let has_item_field = fields.iter().any(|field| is_item_field(column.name(), field.name(), options));
        if has_item_field && takes_place_of_row(column.name(), has_plain_column, options) {
            lists.insert(position, fields);
        }
    }
    lists
}

/// Returns the positions of the columns of which anything is needed.
pub(crate) fn needed_columns(schema: &Schema, options: &Options) -> Vec<usize> {
    let lists = item_lists(schema, options);
    let is_needed = |position: &usize| {
        options.reads_all || lists.contains_key(position) || is_wanted(schema.field(*position).name(), &options.columns)
    };

    (0..schema.fields().len()).filter(is_needed).collect()
}

/// Returns the numbers of the needed leaves.
pub(crate) fn needed_leaves(schema: &Schema, options: &Options) -> Vec<usize> {
    let columns = needed_columns(schema, options);
    let lists = item_lists(schema, options);

    let mut is_leaf_needed = Vec::new();
    let mut add_leaves =
        |field: &Field, is_needed| is_leaf_needed.extend(iter::repeat_n(is_needed, count_leaves(field)));

    for (position, column) in schema.fields().iter().enumerate() {
        let is_wanted_whole = options.reads_all || options.columns.iter().any(|name| is_same(column.name(), name));
        // These are the fields that the caller has named as `column.field`.
        let wanted_fields: Vec<String> = fields_within(column.name(), &options.columns).map(str::to_owned).collect();

        if let Some(item_fields) = lists.get(&position) {
            for field in *item_fields {
                add_leaves(field, is_wanted(field.name(), &wanted_fields) || is_wanted(field.name(), &options.columns));
            }
        } else if !is_wanted_whole && let DataType::Struct(fields) = column.data_type() {
            for field in fields {
                add_leaves(field, is_wanted(field.name(), &wanted_fields));
            }
        } else {
            add_leaves(column, columns.contains(&position));
        }
    }

    (0..is_leaf_needed.len()).filter(|leaf| is_leaf_needed[*leaf]).collect()
}

fn count_leaves(field: &Field) -> usize {
    use DataType::{FixedSizeList, LargeList, LargeListView, List, ListView, Map, Struct};

    match field.data_type() {
        Struct(fields) => fields.iter().map(|field| count_leaves(field)).sum(),
        List(item) | LargeList(item) | ListView(item) | LargeListView(item) | FixedSizeList(item, _) | Map(item, _) => {
            count_leaves(item)
        }
        _ => 1,
    }
}

/// Returns the row groups that have these rows, and how many rows of the first group come before them.
pub(crate) fn row_groups(metadata: &ParquetMetaData, rows: &Range<u64>) -> (Vec<usize>, usize) {
    let mut groups = Vec::new();
    let mut skipped_rows = 0;
    let mut group_start = 0;

    for (position, group) in metadata.row_groups().iter().enumerate() {
        let group_end = group_start + group.num_rows().max(0) as u64;
        if group_start < rows.end && group_end > rows.start {
            groups.push(position);
            // This is 0 for all groups but the first.
            skipped_rows += rows.start.saturating_sub(group_start) as usize;
        }
        group_start = group_end;
    }
    (groups, skipped_rows)
}

/// Returns the byte ranges that these leaves occupy in the file, sorted by their start.
pub(crate) fn byte_ranges(metadata: &ParquetMetaData, leaves: &[usize]) -> Vec<Range<u64>> {
    let mut ranges = Vec::new();

    for group in metadata.row_groups() {
        for leaf in leaves {
            let (start, length) = group.column(*leaf).byte_range();
            ranges.push(start..start.saturating_add(length));
        }
    }

    ranges.sort_by_key(|range| range.start);
    ranges
}
