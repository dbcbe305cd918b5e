//! Turns the bytes of a file into text.
//!
//! A file is UTF-8, unless it begins with the byte order mark of UTF-16. The mark is no part of the text.

use std::{
    borrow::Cow,
    fs::File,
    io::{self, Read},
    path::Path,
};

use encoding_rs::Encoding;
use encoding_rs_io::DecodeReaderBytesBuilder;

/// The character with which some programs begin a file.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Reads bytes as UTF-8. Invalid UTF-8 passes unchanged, so that the caller can reject only the row that has it.
pub fn reader<R: Read>(bytes: R) -> impl Read + use<R> {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes)
}

/// Returns the text of a file.
///
/// # Errors
/// The file cannot be read, or has invalid UTF-8.
pub fn read_file(path: &Path) -> io::Result<String> {
    io::read_to_string(reader(File::open(path)?))
}

/// Returns the text in `bytes`, with U+FFFD in the place of invalid ones.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    encoding_rs::UTF_8.decode(bytes).0
}

/// Removes the byte order mark from a text that another program has decoded, such as a file in a table's cell.
pub fn without_mark(text: &str) -> &str {
    text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text)
}

/// Finds an encoding by one of its names on the web or in Python. As on the web, the names of ISO-8859-1, -9 and -11
/// give the code pages of Windows that extend them.
pub fn encoding_named(name: &str) -> Option<&'static Encoding> {
    let joined_name = name.to_ascii_lowercase().replace(['-', '_'], "");
    let web_name = match joined_name.as_str() {
        "cp936" | "ms936" | "936" | "euccn" | "gb231280" => "gbk",
        "cp950" | "ms950" | "950" | "big5tw" | "big5hkscs" | "hkscs" => "big5",
        "cp932" | "932" | "shiftjis" | "mskanji" | "windows31j" => "shift_jis",
        "cp949" | "ms949" | "949" | "euckr" | "uhc" | "ksc56011987" | "ksx1001" => "euc-kr",
        "eucjp" | "ujis" => "euc-jp",
        "iso2022jp" => "iso-2022-jp",
        "cp874" => "windows-874",
        "latin" => "latin1",
        "latin7" => "iso-8859-13",
        "latin8" => "iso-8859-14",
        "latin9" => "iso-8859-15",
        "latin10" | "iso885916" => "iso-8859-16",
        "macroman" => "macintosh",
        "maccyrillic" => "x-mac-cyrillic",
        other => other,
    };

    [name, &name.replace('_', "-"), web_name].iter().find_map(|label| Encoding::for_label(label.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_however_it_is_saved() -> io::Result<()> {
        let marked = "\u{feff}é = '表'\n";
        let text = without_mark(marked);
        let files: [Vec<u8>; 4] = [
            text.into(),
            marked.into(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ];

        for bytes in files {
            assert_eq!(io::read_to_string(reader(&bytes[..]))?, "é = '表'\n");
            assert_eq!(decode_lossy(&bytes), "é = '表'\n");
        }
        Ok(())
    }

    #[test]
    fn invalid_bytes_are_refused_or_replaced() {
        assert!(io::read_to_string(reader(&b"caf\xe9"[..])).is_err());
        assert_eq!(decode_lossy(b"caf\xe9"), "caf\u{fffd}");
    }
}
