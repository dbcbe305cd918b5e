//! The same rows, however a file saves them.

use std::{
    io::{self, Cursor, ErrorKind, Read, Seek, SeekFrom, Write},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use arrow_array::{ArrayRef, RecordBatch, StringArray};
use proptest::{prelude::*, test_runner::RngSeed};
use serde_json::{Value, json};
use tables::{Options, Row, RowError};

type TestResult<T = ()> = Result<T, Box<dyn std::error::Error>>;

const CODE: &str = "def f(a):\n    return \"é], {\\\" + a\n";

fn read(bytes: &[u8], max_row_bytes: u64) -> io::Result<Vec<io::Result<Row>>> {
    let options = Options { max_row_bytes, list_columns: &["tags"], ..Options::new(&["id", "code", "tags", "meta.a"]) };
    Ok(tables::open_stream(Box::new(Cursor::new(bytes.to_vec())), &options)?.collect())
}

/// The column `name` of each row, or a word for what went wrong.
fn column(bytes: &[u8], name: &str, max_row_bytes: u64) -> TestResult<Vec<Value>> {
    let value = |row: io::Result<Row>| match row.map(|row| row.columns) {
        Ok(Ok(columns)) => columns.get(name).cloned().unwrap_or_default(),
        Ok(Err(RowError::TooLarge { .. })) => json!("too large"),
        Ok(Err(RowError::Invalid { .. })) => json!("invalid"),
        Err(_) => json!("damaged"),
    };
    Ok(read(bytes, max_row_bytes)?.into_iter().map(value).collect())
}

/// A table with the ids `a` and `b` and these texts as `code`, in every format.
fn formats(one: &str, two: &str) -> TestResult<Vec<(&'static str, Vec<u8>)>> {
    let (a, b) = (json!({"id": "a", "code": one}), json!({"id": "b", "code": two}));
    let lines = format!("{a}\n{b}\n");
    let csv = |header: &str, separator: &str, end: &str| {
        let [one, two] = [one, two].map(|text| text.replace('"', "\"\""));
        format!("{header}{end}a{separator}\"{one}\"{end}{separator}{end}{end}b{separator}\"{two}\"")
    };
    let texts = [
        ("lines", lines.clone()),
        ("Windows", format!("\u{feff}{a}\r\n\r\n{b}")),
        ("carriage returns", format!("{a}\r{b}\r")),
        ("upper case", lines.replace("\"code\"", "\"CODE\"")),
        ("NaN", lines.replace("\"id\"", "\"x\":[NaN,-Infinity],\"id\"")),
        ("list", json!([a, b]).to_string()),
        ("indented list", format!("{:#}", json!([a, b]))),
        ("indented rows", format!("{a:#}\n{b:#}\n")),
        ("columns", json!({"id": {"0": "a", "1": "b"}, "code": {"0": one, "1": two}}).to_string()),
        ("index", format!("{:#}", json!({"0": a, "1": b}))),
        ("split", json!({"columns": ["id", "code"], "index": [0, 1], "data": [["a", one], ["b", two]]}).to_string()),
        ("table", json!({"schema": {"fields": []}, "data": [a, b]}).to_string()),
        ("lists", json!({"id": ["a", "b"], "code": [one, two]}).to_string()),
        ("CSV", csv("id,code", ",", "\n")),
        ("spreadsheet", csv("\u{feff}My functions;\r\n\r\nID; Code", ";", "\r\n")),
        ("tabs", csv("id\tcode", "\t", "\n")),
    ];
    let mut files: Vec<_> = texts.into_iter().map(|(name, text)| (name, text.into_bytes())).collect();
    files.push(("UTF-16", format!("\u{feff}{lines}").encode_utf16().flat_map(u16::to_le_bytes).collect()));
    let texts = |texts: [&str; 2]| Arc::new(StringArray::from(texts.to_vec())) as ArrayRef;
    let batch = RecordBatch::try_from_iter([("id", texts(["a", "b"])), ("Code", texts([one, two]))])?;
    let mut parquet = parquet::arrow::ArrowWriter::try_new(Vec::new(), batch.schema(), None)?;
    let mut stream = arrow_ipc::writer::StreamWriter::try_new(Vec::new(), &batch.schema())?;
    let mut file = arrow_ipc::writer::FileWriter::try_new(Vec::new(), &batch.schema())?;
    parquet.write(&batch)?;
    stream.write(&batch)?;
    file.write(&batch)?;
    files.extend([("Parquet", parquet.into_inner()?), ("stream", stream.into_inner()?), ("Arrow", file.into_inner()?)]);
    Ok(files)
}

fn compressions(bytes: Vec<u8>) -> TestResult<[Vec<u8>; 5]> {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    let mut bzip2 = bzip2::write::BzEncoder::new(Vec::new(), bzip2::Compression::fast());
    gzip.write_all(&bytes)?;
    bzip2.write_all(&bytes)?;
    let twice = zstd::encode_all(&zstd::encode_all(&bytes[..], 1)?[..], 1)?;
    Ok([gzip.finish()?, bzip2.finish()?, zstd::encode_all(&bytes[..], 1)?, twice, bytes])
}

/// A file in which one read fails. It gives few bytes at a time.
struct FailingFile {
    file: Cursor<Vec<u8>>,
    reads_before: usize,
    kind: ErrorKind,
    has_failed: Arc<AtomicBool>,
}

impl Read for FailingFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.reads_before == 0 && !self.has_failed.swap(true, Ordering::SeqCst) {
            return Err(io::Error::new(self.kind, "the disk is broken"));
        }
        self.reads_before = self.reads_before.saturating_sub(1);
        (&mut self.file).take(100).read(buffer)
    }
}

impl Seek for FailingFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to)
    }
}

#[test]
fn a_failed_read_is_neither_damage_nor_the_end_in_any_format() -> TestResult {
    let options = Options::new(&["id", "code"]);
    // Decoders use the last two for damage and for the end of a stream.
    let kinds = [ErrorKind::StaleNetworkFileHandle, ErrorKind::Other, ErrorKind::UnexpectedEof];
    for (name, bytes) in formats(CODE, "x")? {
        for bytes in compressions(bytes)? {
            for (kind, is_stream) in kinds.into_iter().flat_map(|kind| [(kind, false), (kind, true)]) {
                for reads_before in 0.. {
                    let has_failed = Arc::new(AtomicBool::new(false));
                    let file = FailingFile {
                        file: Cursor::new(bytes.clone()),
                        reads_before,
                        kind,
                        has_failed: Arc::clone(&has_failed),
                    };
                    let table = if is_stream {
                        tables::open_stream(Box::new(file), &options)
                    } else {
                        tables::open(file, &options)
                    };
                    let rows = table.and_then(Iterator::collect::<io::Result<Vec<Row>>>);
                    if !has_failed.load(Ordering::SeqCst) {
                        assert_eq!(rows?.len(), 2, "{name}");
                        break;
                    }
                    let error = rows.expect_err(name);
                    assert!(!tables::is_damage(&error), "{name}, read {reads_before}: {error}");
                    assert_eq!(error.to_string(), "the disk is broken", "{name}");
                }
            }
        }
    }
    Ok(())
}

#[test]
fn every_format_and_compression_gives_the_same_rows() -> TestResult {
    for (name, bytes) in formats(CODE, "x")? {
        for bytes in compressions(bytes)? {
            assert_eq!(column(&bytes, "code", 1000)?, [CODE, "x"], "{name}");
            assert_eq!(column(&bytes, "id", 1000)?, ["a", "b"], "{name}");
        }
    }
    Ok(())
}

#[test]
fn a_large_row_costs_only_itself_in_every_format() -> TestResult {
    for (name, bytes) in formats(&"x".repeat(9000), CODE)? {
        assert_eq!(column(&bytes, "code", 1000)?, ["too large", CODE], "{name}");
    }
    Ok(())
}

#[test]
fn bad_rows_and_cut_files_are_reported() -> TestResult {
    let cases: [(&[u8], &[&str]); 6] = [
        (b"oops\n{\"code\": \"x\"}\n[1]\n", &["invalid", "x", "invalid"]),
        (b"[{\"code\": \"x\"}, 3, {oops}, {\"code\": \"y\"}]", &["x", "invalid", "invalid", "y"]),
        (b"[{\"code\": \"x\"}, {\"code\": \"y", &["x", "damaged"]),
        (b"[{\"code\": \"x\"}", &["x", "damaged"]),
        (b"code,id\nx,1,2\n\xe9,1\ny\n", &["invalid", "invalid", "y"]),
        (b"code\nx\n\"def f(", &["x", "damaged"]),
    ];
    for (bytes, expected) in cases {
        assert_eq!(column(bytes, "code", 1000)?, expected, "{}", bytes.escape_ascii());
    }
    let pointer = read(b"version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 1\n", 1000);
    assert!(pointer.is_err_and(|error| tables::is_damage(&error) && error.to_string().contains("git lfs pull")));
    Ok(())
}

#[test]
fn a_title_never_changes_how_the_table_below_it_is_read() -> TestResult {
    let titles = [
        "",
        "Functions\n",
        "Functions, May 2026\n\n",
        "Functions,May 2026\r\n",
        "Functions, May 2026\nChecked, in part; see below\n",
        "\"Functions, May 2026\",,\n,,\n",
        "Functions, \"new\" and old\n",
        "Code, May 2026\n",
        "Code, May, 2026, checked\n",
        "Export, code,\n",
    ];
    let tables = [
        "id,code\na,\"x, y\"\nb,z\n",
        "id, code\na, \"x, y\"\nb, z\n",
        "id, code,\na, \"x, y\",\nb, z,\n",
        "note, id, code\r\n, a, \"x, y\"\r\nold, b, z\r\n",
        "\"id\", \"code\"\n\"a\", \"x, y\"\n\"b\", \"z\"\n",
        "id; code\na; x, y\nb; z\n",
        "id\tnote\tcode\na\t\tx, y\nb\told\tz\n",
    ];

    for title in titles {
        for table in tables {
            let file = format!("{title}{table}");
            assert_eq!(column(file.as_bytes(), "id", 1000)?, ["a", "b"], "{file}");
            assert_eq!(column(file.as_bytes(), "code", 1000)?, ["x, y", "z"], "{file}");
        }
    }
    Ok(())
}

#[test]
fn a_row_with_the_names_of_columns_is_not_taken_for_the_header() -> TestResult {
    assert_eq!(column(b"code,kind,place\nx,id,tags\ny,id,tags\n", "code", 1000)?, ["x", "y"]);
    assert_eq!(
        column(b"code\n\"x\n| id | tags |\n| 1 | 2 |\"\ny\n", "code", 1000)?,
        ["x\n| id | tags |\n| 1 | 2 |", "y"]
    );
    Ok(())
}

#[test]
fn nested_values_are_found() -> TestResult {
    let csv = b"tags,meta\n\"['x', None]\",{'a': 1}\n\"[\"\"y\"\"]\",\"{\"\"a\"\": 2}\"\n";
    assert_eq!(column(csv, "tags", 1000)?, [json!(["x", null]), json!(["y"])]);
    assert_eq!(column(b"tags\n\"['a b'\n 'c']\"\n[1 2]", "tags", 1000)?, [json!(["a b", "c"]), json!([1, 2])]);
    assert_eq!(column(csv, "meta.a", 1000)?, [1, 2]);
    assert_eq!(column(br#"{"id": "a", "meta": {"a": 3}}"#, "meta.a", 1000)?, [3]);
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..Default::default() })]

    #[test]
    fn any_text_comes_back(text in "[a-c\"',;\\\\{}\\[\\] \r\n\té]{1,30}") {
        for (name, bytes) in formats(&text, "x").expect("the files are written") {
            prop_assert_eq!(column(&bytes, "code", 1000).expect("it opens"), [&text, "x"], "{}", name);
        }
    }
}
