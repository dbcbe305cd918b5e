//! Keeps Parquet files readable for Polars 1.42 and older, and for DataFusion 46.
//!
//! The footer of a file ends with the sort order of each column. For floats, the crate `parquet` names a new order, and those
//! readers then refuse the whole file. This module writes the old order in its place. The two differ only for NaN and for
//! the sign of zero, and our floats are shares from 0 to 1.

use arrow_schema::Schema;
use parquet::arrow::{ArrowSchemaConverter, ArrowWriter};
use runtime::new_file::NewFile;

/// `ColumnOrder::TYPE_DEFINED_ORDER` in Thrift's compact form. Each other order has as many bytes.
const TYPE_DEFINED_ORDER: [u8; 3] = [0x1c, 0, 0];
/// After the orders come the end of the footer's struct, its length, and `PAR1`.
const BYTES_AFTER_ORDERS: u64 = 1 + 4 + 4;

/// Writes the footer of a file with this schema, and returns the complete file.
pub(super) fn finish(writer: ArrowWriter<NewFile>, schema: &Schema) -> anyhow::Result<NewFile> {
    let orders = TYPE_DEFINED_ORDER.repeat(ArrowSchemaConverter::new().convert(schema)?.num_columns());

    let mut file = writer.into_inner()?;
    file.overwrite_near_end(&orders, BYTES_AFTER_ORDERS)?;
    Ok(file)
}
