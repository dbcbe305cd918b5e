//! Converts only some fields of a record to JSON. A sample has over forty, and most readers need few.

use serde::{
    Serialize, Serializer,
    ser::{Error as _, Impossible, SerializeMap, SerializeStruct},
};
use serde_json::{Error, Result, Value};
use tables::Columns;

/// Returns the wanted fields, as [`serde_json::to_value`] would give them. Fails if the record is no struct or map.
pub(crate) fn of(record: &impl Serialize, is_wanted: impl Fn(&str) -> bool) -> Result<Columns> {
    record.serialize(Picker { is_wanted, fields: Columns::new(), next_name: None })
}

struct Picker<F> {
    is_wanted: F,
    fields: Columns,
    /// The name of the value that comes next, if it is wanted.
    next_name: Option<String>,
}

/// Writes the methods of a serializer for the values that have no fields.
macro_rules! refuse {
    ($($method:ident $(<$generic:ident>)? ($($argument:ty),*) -> $result:ident;)*) => {$(
        fn $method $(<$generic: ?Sized + Serialize>)? (self, $(_: $argument),*) -> Result<Self::$result> {
            Err(Error::custom("a record must have fields"))
        }
    )*};
}

impl<F: Fn(&str) -> bool> Serializer for Picker<F> {
    type Ok = Columns;
    type Error = Error;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeSeq = Impossible<Columns, Error>;
    type SerializeTuple = Impossible<Columns, Error>;
    type SerializeTupleStruct = Impossible<Columns, Error>;
    type SerializeTupleVariant = Impossible<Columns, Error>;
    type SerializeStructVariant = Impossible<Columns, Error>;

    fn serialize_map(self, _: Option<usize>) -> Result<Self> {
        Ok(self)
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Self> {
        Ok(self)
    }

    refuse! {
        serialize_bool(bool) -> Ok;
        serialize_i8(i8) -> Ok;
        serialize_i16(i16) -> Ok;
        serialize_i32(i32) -> Ok;
        serialize_i64(i64) -> Ok;
        serialize_u8(u8) -> Ok;
        serialize_u16(u16) -> Ok;
        serialize_u32(u32) -> Ok;
        serialize_u64(u64) -> Ok;
        serialize_f32(f32) -> Ok;
        serialize_f64(f64) -> Ok;
        serialize_char(char) -> Ok;
        serialize_str(&str) -> Ok;
        serialize_bytes(&[u8]) -> Ok;
        serialize_none() -> Ok;
        serialize_some<T>(&T) -> Ok;
        serialize_unit() -> Ok;
        serialize_unit_struct(&str) -> Ok;
        serialize_unit_variant(&str, u32, &str) -> Ok;
        serialize_newtype_struct<T>(&str, &T) -> Ok;
        serialize_newtype_variant<T>(&str, u32, &str, &T) -> Ok;
        serialize_seq(Option<usize>) -> SerializeSeq;
        serialize_tuple(usize) -> SerializeTuple;
        serialize_tuple_struct(&str, usize) -> SerializeTupleStruct;
        serialize_tuple_variant(&str, u32, &str, usize) -> SerializeTupleVariant;
        serialize_struct_variant(&str, u32, &str, usize) -> SerializeStructVariant;
    }
}

impl<F: Fn(&str) -> bool> SerializeMap for Picker<F> {
    type Ok = Columns;
    type Error = Error;

    fn serialize_key<T: ?Sized + Serialize>(&mut self, key: &T) -> Result<()> {
        self.next_name = match serde_json::to_value(key)? {
            Value::String(name) if (self.is_wanted)(&name) => Some(name),
            _ => None,
        };
        Ok(())
    }

    fn serialize_value<T: ?Sized + Serialize>(&mut self, value: &T) -> Result<()> {
        if let Some(name) = self.next_name.take() {
            self.fields.insert(name, serde_json::to_value(value)?);
        }
        Ok(())
    }

    fn end(self) -> Result<Columns> {
        Ok(self.fields)
    }
}

impl<F: Fn(&str) -> bool> SerializeStruct for Picker<F> {
    type Ok = Columns;
    type Error = Error;

    fn serialize_field<T: ?Sized + Serialize>(&mut self, name: &str, value: &T) -> Result<()> {
        self.serialize_entry(name, value)
    }

    fn end(self) -> Result<Columns> {
        Ok(self.fields)
    }
}
