//! Decodes source files as CPython does. A coding line is a comment such as `# coding: latin-1` that declares the
//! encoding of its file.

use std::borrow::Cow;

use encoding_rs::Encoding;
use markup::normalize;

/// The bytes are not Python source code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes are not UTF-8, and no coding line names another encoding.
    #[error("not UTF-8 at byte {0}, and no coding line names another encoding")]
    NotUtf8(usize),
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
    let has_utf_16_mark = bytes.starts_with(b"\xff\xfe") || bytes.starts_with(b"\xfe\xff");
    if has_utf_16_mark {
        return Err(DecodeError::UnsupportedEncoding("UTF-16".to_owned()));
    }

    let declared = declared_encoding(bytes).unwrap_or_else(|| "utf-8".to_owned());
    let name = declared.to_ascii_lowercase().replace(['-', '.'], "_");
    if is_read_as_utf_8(&name) {
        return std::str::from_utf8(bytes).map(normalize).map_err(|error| DecodeError::NotUtf8(error.valid_up_to()));
    }

    let text: Option<String> = if let Some(page) = code_page(&name) {
        bytes.iter().map(|byte| page[usize::from(*byte)]).collect()
    } else if let Some(encoding) = multi_byte_encoding(&name) {
        encoding.decode_without_bom_handling_and_without_replacement(bytes).map(Cow::into_owned)
    } else {
        return Err(DecodeError::UnsupportedEncoding(declared));
    };
    let text = text.ok_or(DecodeError::InvalidBytes(declared))?;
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

/// Returns the character of each byte in a single-byte encoding, with `None` for an invalid byte.
///
/// The characters come from `code_pages.txt`, because `encoding_rs` follows web browsers, whose tables differ from
/// Python's.
fn code_page(name: &str) -> Option<Vec<Option<char>>> {
    // Emacs appends the kind of line ends to the name, as in `latin-1-unix`. A `_` is appended to the name here, so
    // that a prefix such as `iso_8859_1_` matches the name with and without that suffix, but does not match
    // `iso_8859_15`.
    let terminated_name = format!("{name}_");
    let is_latin_1 =
        ["latin_1_", "iso_8859_1_", "iso_latin_1_"].iter().any(|prefix| terminated_name.starts_with(prefix));
    let name = if is_latin_1 { "latin_1" } else { name };

    // A line has the names of one encoding, a colon, and the hexadecimal code points of the bytes from 0x80 on.
    let lines = include_str!("code_pages.txt").lines().filter(|line| !line.starts_with('#'));
    let mut pages = lines.filter_map(|line| line.split_once(':'));
    let (_, codes) = pages.find(|(names, _)| names.split(' ').any(|listed| listed == name))?;

    let ascii_half = ('\0'..='\x7f').map(Some);
    let upper_half = codes.split(' ').map(|code| char::from_u32(u32::from_str_radix(code, 16).ok()?));
    Some(ascii_half.chain(upper_half).collect())
}

/// Looks up an encoding of Chinese, Japanese or Korean. These decoders of `encoding_rs` differ from Python's in a few
/// punctuation marks.
fn multi_byte_encoding(name: &str) -> Option<&'static Encoding> {
    Some(match name.replace('_', "").as_str() {
        "gbk" | "cp936" | "ms936" | "936" | "gb2312" | "gb231280" | "euccn" | "chinese" | "gb18030" => {
            encoding_rs::GB18030
        }
        "big5" | "big5tw" | "cp950" | "ms950" | "950" | "big5hkscs" | "hkscs" => encoding_rs::BIG5,
        "shiftjis" | "sjis" | "cp932" | "ms932" | "932" | "mskanji" | "windows31j" => encoding_rs::SHIFT_JIS,
        "eucjp" | "ujis" => encoding_rs::EUC_JP,
        "iso2022jp" => encoding_rs::ISO_2022_JP,
        "euckr" | "cp949" | "ms949" | "949" | "uhc" | "korean" | "ksc5601" | "ksc56011987" | "ksx1001" => {
            encoding_rs::EUC_KR
        }
        _ => return None,
    })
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
    use super::decode;

    #[test]
    fn encodings_are_read_as_python_reads_them() {
        let cases: &[(&[u8], Option<char>)] = &[
            (b"# coding: Latin-1-unix\n\x80", Some('\u{80}')),
            (b"#!python\r\n# coding=windows-1252\r\n\x80", Some('€')),
            (b"\r# the coding is coding: iso-8859-15\r\xa4", Some('€')),
            (b"# coding: cp437\n\x80", Some('Ç')),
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
}
