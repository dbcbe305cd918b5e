//! Chooses the columns and row groups of a Parquet or Arrow file that are decoded.

use std::{collections::BTreeMap, ops::Range};

use arrow_schema::{DataType, Field, Fields, Schema};
use parquet::file::metadata::ParquetMetaData;

use crate::{
    Options,
    columns::{holds, is_same, is_wanted},
    items::{is_item_field, takes_place_of_row},
};

/// The positions of the columns whose objects become rows, and their fields.
pub(crate) fn item_lists<'a>(schema: &'a Schema, options: &Options) -> BTreeMap<usize, &'a Fields> {
    let has =
        |name: &str| schema.fields().iter().any(|column| holds(column.name(), name) && !column.data_type().is_list());
    let lists = schema.fields().iter().enumerate().filter_map(|(at, column)| {
        let (DataType::List(item) | DataType::LargeList(item)) = column.data_type() else { return None };
        let DataType::Struct(fields) = item.data_type() else { return None };
        let has_field = fields.iter().any(|field| is_item_field(column.name(), field.name(), options));
        (has_field && takes_place_of_row(column.name(), has, options)).then_some((at, fields))
    });
    lists.collect()
}

/// The positions of the needed columns.
pub(crate) fn roots(schema: &Schema, options: &Options) -> Vec<usize> {
    let lists = item_lists(schema, options);
    let is_needed = |at: &usize| {
        options.reads_all || lists.contains_key(at) || is_wanted(schema.field(*at).name(), &options.columns)
    };
    (0..schema.fields().len()).filter(is_needed).collect()
}

/// The positions of the needed leaves. Parquet stores each field of an object as a column of its own.
pub(crate) fn leaves(schema: &Schema, options: &Options) -> Vec<usize> {
    let (roots, lists, mut needed) = (roots(schema, options), item_lists(schema, options), Vec::new());
    for (at, column) in schema.fields().iter().enumerate() {
        let is_list = lists.contains_key(&at);
        let is_whole = options.reads_all || options.columns.iter().any(|name| is_same(column.name(), name));
        let fields = match (column.data_type(), lists.get(&at)) {
            (_, Some(fields)) => *fields,
            (DataType::Struct(fields), _) if !is_whole => fields,
            _ => {
                needed.extend(std::iter::repeat_n(roots.contains(&at), count_leaves(column)));
                continue;
            }
        };
        let inner = options.columns.iter().filter_map(|name| name.split_once('.'));
        let inner: Vec<String> =
            inner.filter(|(outer, _)| is_same(column.name(), outer)).map(|it| it.1.into()).collect();
        for field in fields {
            let is_needed = is_wanted(field.name(), &inner) || is_list && is_wanted(field.name(), &options.columns);
            needed.extend(std::iter::repeat_n(is_needed, count_leaves(field)));
        }
    }
    (0..needed.len()).filter(|at| needed[*at]).collect()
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

/// The row groups that have these rows, and how many rows of the first one come before them.
pub(crate) fn row_groups(metadata: &ParquetMetaData, rows: &Range<u64>) -> (Vec<usize>, usize) {
    let (mut groups, mut skipped, mut start) = (Vec::new(), 0, 0);
    for (at, group) in metadata.row_groups().iter().enumerate() {
        let end = start + group.num_rows().max(0) as u64;
        if start < rows.end && end > rows.start {
            groups.push(at);
            skipped += rows.start.saturating_sub(start) as usize;
        }
        start = end;
    }
    (groups, skipped)
}

/// Where these leaves are in the file.
pub(crate) fn byte_ranges(metadata: &ParquetMetaData, leaves: &[usize]) -> Vec<Range<u64>> {
    let chunks =
        metadata.row_groups().iter().flat_map(|group| leaves.iter().map(|leaf| group.column(*leaf).byte_range()));
    let mut ranges: Vec<_> = chunks.map(|(start, length)| start..start.saturating_add(length)).collect();
    ranges.sort_by_key(|range| range.start);
    ranges
}
