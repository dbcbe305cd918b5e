//! Writes literals in the format of Python's module `marshal`. There, each value begins with a byte that names its
//! type.

use super::Literal;

const DICT_START: u8 = b'{';
const DICT_END: u8 = b'0';

/// An integer of more than 32 bits is written as digits of this many bits.
const DIGIT_BITS: u32 = 15;
const DIGIT_MASK: u16 = (1 << DIGIT_BITS) - 1;

impl Literal {
    /// Writes a dict with these entries in the format of Python's module `marshal`.
    pub fn marshalled_dict<'a>(entries: impl Iterator<Item = (&'a str, &'a Self)>) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(128);
        bytes.push(DICT_START);
        for (key, value) in entries {
            write_bytes(&mut bytes, b'u', key.as_bytes());
            value.marshal(&mut bytes);
        }
        bytes.push(DICT_END);
        bytes
    }

    /// Appends the value in the format of Python's module `marshal`. Code becomes a string.
    pub fn marshal(&self, output: &mut Vec<u8>) {
        match self {
            Self::Code { .. } => Self::Str(self.source()).marshal(output),
            Self::None => output.push(b'N'),
            Self::Bool(true) => output.push(b'T'),
            Self::Bool(false) => output.push(b'F'),
            Self::Int(value) => write_int(output, *value),
            Self::Float(value) => {
                output.push(b'g');
                output.extend(value.to_le_bytes());
            }
            Self::Str(text) => write_bytes(output, b'u', text.as_bytes()),
            Self::Bytes(bytes) => write_bytes(output, b's', bytes),
            Self::List(items) => write_items(output, b'[', items),
            Self::Tuple(items) => write_items(output, b'(', items),
            Self::Set(items) => write_items(output, b'<', items),
            Self::Dict(entries) => {
                output.push(DICT_START);
                for (key, value) in entries {
                    key.marshal(output);
                    value.marshal(output);
                }
                output.push(DICT_END);
            }
        }
    }
}

fn write_int(output: &mut Vec<u8>, value: i64) {
    if let Ok(small) = i32::try_from(value) {
        output.push(b'i');
        output.extend(small.to_le_bytes());
        return;
    }

    // The number of digits comes first, and carries the sign of the value.
    let magnitude = value.unsigned_abs();
    let digit_count = (u64::BITS - magnitude.leading_zeros()).div_ceil(DIGIT_BITS);
    output.push(b'l');
    output.extend((digit_count as i32 * value.signum() as i32).to_le_bytes());

    for position in 0..digit_count {
        let digit = (magnitude >> (DIGIT_BITS * position)) as u16 & DIGIT_MASK;
        output.extend(digit.to_le_bytes());
    }
}

fn write_bytes(output: &mut Vec<u8>, type_byte: u8, bytes: &[u8]) {
    write_header(output, type_byte, bytes.len());
    output.extend(bytes);
}

fn write_items(output: &mut Vec<u8>, type_byte: u8, items: &[Literal]) {
    write_header(output, type_byte, items.len());
    for item in items {
        item.marshal(output);
    }
}

fn write_header(output: &mut Vec<u8>, type_byte: u8, length: usize) {
    output.push(type_byte);
    output.extend((length as u32).to_le_bytes());
}
