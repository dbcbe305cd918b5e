//! Decodes source files as CPython does. A coding line is a comment such as `# coding: latin-1` that declares the
//! encoding of its file.

use std::borrow::Cow;

use encoding_rs::{Encoding, KOI8_U, UTF_8, WINDOWS_1252};
use markup::normalize;

/// The bytes are not Python source code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes are not UTF-8, and no coding line names another encoding.
    #[error("not UTF-8 at byte {0}, and no coding line names another encoding")]
    NotUtf8(usize),
    /// The bytes are UTF-16, which Python does not read.
    #[error("encoding `UTF-16` is not supported; save the file as UTF-8")]
    Utf16,
    /// The coding line names an unsupported encoding.
    #[error("encoding `{0}` is not supported; save the file as UTF-8")]
    UnsupportedEncoding(String),
    /// The bytes do not fit the coding line.
    #[error("not valid in the encoding `{0}`, which the coding line names")]
    InvalidBytes(String),
}

/// Decodes the bytes of a source file, and applies [`normalize`]. A coding line can name the encoding (PEP 263).
///
/// # Errors
/// The bytes are not valid in the declared encoding, or in UTF-8 if none is declared.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, DecodeError> {
    if Encoding::for_bom(bytes).is_some_and(|(encoding, _)| encoding != UTF_8) {
        return Err(DecodeError::Utf16);
    }

    let declared = declared_encoding(bytes).unwrap_or_else(|| "utf-8".to_owned());
    let name = declared.to_ascii_lowercase().replace(['-', '.'], "_");
    if is_read_as_utf_8(&name) {
        return std::str::from_utf8(bytes).map(normalize).map_err(|error| DecodeError::NotUtf8(error.valid_up_to()));
    }

    let text = match encoding_in_python(&name) {
        Some(encoding) if encoding == WINDOWS_1252 && is_stand_in(encoding, &name) => {
            encoding_rs::mem::decode_latin1(bytes)
        }
        Some(encoding) if !differs_from_python(encoding, &name, bytes) => {
            decode_strictly(encoding, bytes).ok_or(DecodeError::InvalidBytes(declared))?
        }
        _ => return Err(DecodeError::UnsupportedEncoding(declared)),
    };
    Ok(Cow::Owned(normalize(&text).into_owned()))
}

/// Whether this is one of Python's names for UTF-8, or for ASCII, which is a part of UTF-8.
fn is_read_as_utf_8(name: &str) -> bool {
    name.starts_with("utf_8") || ["utf8", "utf", "u8", "cp65001", "ascii", "us_ascii", "646"].contains(&name)
}

/// Returns the encoding that the coding line names. The coding line is line 1, or line 2 if line 1 has no code. A UTF-8
/// byte order mark counts as code here, so a file that starts with one is always read as UTF-8.
fn declared_encoding(bytes: &[u8]) -> Option<String> {
    // A line may end with `\n`, `\r\n` or `\r`.
    let lines = bytes.split(|byte| *byte == b'\n');
    let lines = lines.flat_map(|line| line.strip_suffix(b"\r").unwrap_or(line).split(|byte| *byte == b'\r'));

    let is_blank_or_comment = |line: &&[u8]| matches!(line.trim_ascii(), [] | [b'#', ..]);
    lines.take(2).take_while(is_blank_or_comment).find_map(encoding_in_comment)
}

/// Looks up the name in a coding line. The decoders for Chinese, Japanese and Korean differ from Python's in a few
/// punctuation marks.
fn encoding_in_python(name: &str) -> Option<&'static Encoding> {
    // Emacs appends the kind of line ends to the name, as in `latin-1-unix`. A `_` is appended to the name here, so
    // that a prefix such as `iso_8859_1_` matches the name with and without that suffix, but does not match
    // `iso_8859_15`.
    let terminated_name = format!("{name}_");
    let is_latin_1 =
        ["latin_1_", "iso_8859_1_", "iso_latin_1_"].iter().any(|prefix| terminated_name.starts_with(prefix));
    let encoding = basics::text::encoding_named(if is_latin_1 { "latin1" } else { name })?;

    // The coding line was ASCII, so the file cannot be in UTF-16. Only web browsers know the third encoding.
    let impossible = [encoding_rs::UTF_16LE, encoding_rs::UTF_16BE, encoding_rs::X_USER_DEFINED];
    (!impossible.contains(&encoding)).then_some(encoding)
}

/// Whether `encoding` is a code page of Windows that only extends the encoding `name`.
fn is_stand_in(encoding: &'static Encoding, name: &str) -> bool {
    encoding.name().strip_prefix("windows-").is_some_and(|number| !name.ends_with(number))
}

/// Whether the file has a byte for which the library, which follows web browsers, has another character than Python.
fn differs_from_python(encoding: &'static Encoding, name: &str, bytes: &[u8]) -> bool {
    if encoding == KOI8_U {
        return bytes.iter().any(|byte| matches!(byte, 0xae | 0xbe));
    }
    is_stand_in(encoding, name) && bytes.iter().any(|byte| matches!(byte, 0x80..=0x9f))
}

/// Returns `None` if a byte is not valid in the encoding.
fn decode_strictly<'b>(encoding: &'static Encoding, bytes: &'b [u8]) -> Option<Cow<'b, str>> {
    let text = encoding.decode_without_bom_handling_and_without_replacement(bytes)?;

    // The library fills the gaps in the code pages of Windows with control characters.
    let has_gap =
        encoding.name().starts_with("windows-") && text.contains(|character| matches!(character, '\u{80}'..='\u{9f}'));
    (!has_gap).then_some(text)
}

/// Returns the encoding after `coding:` or `coding=`, if the line is a comment that has one.
pub(super) fn encoding_in_comment(line: &[u8]) -> Option<String> {
    let line = String::from_utf8_lossy(line.trim_ascii());
    let comment = line.strip_prefix('#')?;
    let after_keyword = comment.split("coding").skip(1).find_map(|rest| rest.strip_prefix([':', '=']))?;

    let is_in_name = |character: char| character.is_ascii_alphanumeric() || "-_.".contains(character);
    let name = after_keyword.trim_start().split(|character| !is_in_name(character)).next()?;
    (!name.is_empty()).then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::{DecodeError, decode};

    #[test]
    fn encodings_are_read_as_python_reads_them() {
        let cases: &[(&[u8], Option<char>)] = &[
            (b"# coding: Latin-1-unix\n\x80", Some('\u{80}')),
            (b"#!python\r\n# coding=windows-1252\r\n\x80", Some('€')),
            (b"\r# the coding is coding: iso-8859-15\r\xa4", Some('€')),
            (b"# coding: iso-8859-9\n\xfe", Some('ş')),
            (b"# coding: latin_2\n\xb3", Some('ł')),
            (b"# coding: mac_roman\n\x8e", Some('é')),
            (b"# coding: koi8-u\n\xa7", Some('ї')),
            (b"# coding: KOI8-R\n\xd1", Some('я')),
            (b"# coding: GBK\n\xd6\xd0", Some('中')),
            (b"# coding: shift_jis\n\x95\x5c", Some('表')),
            (b"# coding: euc-kr\n\xc7\xd1", Some('한')),
            (b"a = 1\n# coding: latin-1\n\xc3\xa9", Some('é')),
            (b"# coding: cp1252\n\x81", None),
            (b"\xff\xfea\0", None),
        ];
        for (bytes, last) in cases {
            assert_eq!(decode(bytes).ok().and_then(|text| text.chars().last()), *last, "{}", bytes.escape_ascii());
        }
    }

    #[test]
    fn an_encoding_that_the_library_lacks_is_refused() {
        for (name, byte) in
            [("cp437", 0x80), ("iso-8859-9", 0x80), ("tis-620", 0x85), ("koi8-u", 0xae), ("utf-16", b'a')]
        {
            let file = [format!("# coding: {name}\n").as_bytes(), &[byte]].concat();
            assert_eq!(decode(&file), Err(DecodeError::UnsupportedEncoding(name.to_owned())));
        }
    }
}
