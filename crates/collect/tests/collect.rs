//! Tests of `case2code collect`. Each folder in `tests/cases/` is a test case. It contains the command's arguments
//! (`args`, with paths relative to the folder) and the input files. The expected output is `tests/snapshots/CASE.snap`.
//!
//! `INSTA_UPDATE=always cargo test --workspace --test collect` updates it. Check the diff before you commit it.

use std::{
    assert_matches, fs,
    io::Write,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, UNIX_EPOCH},
};

use arrow_array::{
    ArrayRef, Float64Array, Int64Array, RecordBatch, StringArray, TimestampMillisecondArray,
    builder::{Int32Builder, MapBuilder, TimestampMillisecondBuilder},
};
use arrow_ipc::writer::StreamWriter;
use clap::{Args, FromArgMatches};
use collect::{CollectProfile, CollectSettings, Collector, Input, InputIdentity, Item, explain, run_filter};
use parquet::{arrow::ArrowWriter, basic::Compression, file::properties::WriterProperties};
use records::reason::Reason;
use runtime::error::Failure;

type TestResult = Result<(), Box<dyn std::error::Error>>;

#[test]
fn cases_have_the_expected_output() -> TestResult {
    // In a clone, the functions would have its name and its commit.
    let copy = tempfile::tempdir()?;
    let original = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases");
    assert!(std::process::Command::new("cp").arg("-a").args([&original, copy.path()]).status()?.success());
    let root = copy.path().join("cases");
    let mut cases: Vec<PathBuf> =
        fs::read_dir(&root)?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<_>>()?;
    cases.sort();
    assert!(!cases.is_empty(), "no cases in {}", root.display());
    for case in &cases {
        let (name, output) = (case.strip_prefix(&root)?.display().to_string(), output_of(case)?);
        insta::with_settings!({ prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(name, output);
        });
    }
    Ok(())
}

/// Runs a test case and returns all that it writes.
fn output_of(case: &Path) -> Result<String, Box<dyn std::error::Error>> {
    let args = fs::read_to_string(case.join("args"))?;
    let command = CollectSettings::augment_args(clap::Command::new("collect"))
        .arg(clap::Arg::new("explain").long("explain").action(clap::ArgAction::SetTrue))
        .arg(clap::Arg::new("input").num_args(1..).required(true));
    let matches = command.try_get_matches_from(std::iter::once("collect").chain(args.split_whitespace()))?;
    let mut settings = CollectSettings::from_arg_matches(&matches)?;
    for file in settings.decontaminate.iter_mut().chain(&mut settings.exclude) {
        *file = case.join(&*file);
    }
    let inputs: Vec<&String> = matches.get_many("input").unwrap_or_default().collect();
    let paths: Vec<PathBuf> = inputs.iter().map(|input| case.join(input)).collect();

    // Paths and some ids start with the path of the case, which depends on the machine.
    let prefix = format!("{}/", case.display());
    let text = |bytes| String::from_utf8(bytes).map(|text| text.replace(&prefix, ""));
    if matches.get_flag("explain") {
        let mut decisions = Vec::new();
        explain(&paths, &settings, &mut decisions)?;
        Ok(format!("# decisions\n{}", text(decisions)?))
    } else {
        let (mut functions, mut rejected) = (Vec::new(), Vec::new());
        let counts = run_filter(&paths, &settings, &mut functions, Some(&mut rejected))?;
        let (functions, rejected) = (text(unpacked(&functions)?)?, text(rejected)?);
        assert_eq!(counts.passed, functions.lines().count() as u64);
        assert_eq!(counts.rejected, rejected.lines().count() as u64);
        Ok(format!("# functions\n{functions}# rejected\n{rejected}"))
    }
}

/// The functions in some records, as the next stage reads them.
fn unpacked(records: &[u8]) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    let mut functions = Vec::new();
    for line in records.split_inclusive(|byte| *byte == b'\n') {
        let function = collect::read_function("records", 1, line).map_err(|rejection| rejection.detail)?;
        functions.extend(records::line(&function)?);
    }
    Ok(functions)
}

/// Nesting that is 50,000 levels deep is a syntax error. 50,000 elements side by side are not.
#[test]
fn nesting_is_bounded() {
    const N: usize = 50_000;
    let repeat = |text: &str| text.repeat(N);
    let deep = [
        format!("x = {}{}", repeat("("), repeat(")")),
        repeat("["),
        format!("x = {}1", repeat("-")),
        format!("x = {}1", repeat("not ")),
        format!("x = {}1", repeat("1 + ")),
        format!("x = {}1", repeat("2 ** ")),
        format!("x = a{}", repeat(".b")),
        format!("x = a{}", repeat("()")),
        format!("x = a{}", repeat("[0]")),
        format!("x = {}1", repeat("lambda: ")),
        format!("x = {}1", repeat("lambda a, b: ")),
        format!("x = {}1", repeat("a if b else ")),
        format!("x = {}1{}", repeat("f'{"), repeat("}'")),
        (0..N / 100).map(|level| format!("{}if a:\n", " ".repeat(level))).collect(),
    ];
    for source in &deep {
        assert!(python::with_module(source, |_| ()).is_err(), "accepted: {:.40}", source);
    }
    let flat = [
        format!("x = [{}]", repeat("-1, ")),
        format!("x = [{}]", repeat("lambda a, b: a, ")),
        format!("x = {}a", repeat("a < ")),
        format!("x = {}a", repeat("a and ")),
        format!("x = {}", repeat("'a' ")),
        format!("{}1", repeat("a = ")),
        format!("if a: pass\n{}", repeat("elif a: pass\n")),
        repeat("x = 1 + 1\n"),
        format!("x = {}1", "1 + ".repeat(2_900)),
        format!("x = {}1", "lambda: ".repeat(2_900)),
    ];
    for source in &flat {
        assert_eq!(python::with_module(source, |_| ()), Ok(()), "refused: {:.40}", source);
    }
}

/// A line that exceeds the limit is skipped, and the next one is read normally.
#[test]
fn a_long_line_is_one_rejection() -> TestResult {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("long.jsonl");
    let function = r#"{"id": "after", "content": "def f(a):\n    return a"}"#;
    fs::write(&path, format!("{{\"content\": \"{}\"}}\n{function}\n", "x".repeat(10_000_000)))?;
    let items: Vec<_> = Collector::new(&[path], &CollectSettings::default())?.collect::<Result<_, _>>()?;
    let [long, after] = items.as_slice() else { return Err(format!("{} items", items.len()).into()) };
    let rejection = long.outcome.as_ref().err().ok_or("the long line was accepted")?;
    assert_eq!((rejection.reason, rejection.id.as_str()), (Reason::TooLarge, "long.jsonl:1"));
    assert!(serde_json::to_string(rejection)?.len() < 1_000);
    assert_eq!((after.index, after.outcome.is_ok()), (1, true));
    Ok(())
}

/// In a module where each function calls the next, the contexts would grow quadratically.
#[test]
fn long_chains_of_functions_are_rejected() -> TestResult {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("chain.py");
    let chain = |at: usize| format!("def f{at}(a):\n    return f{}(a)\n", at + 1);
    fs::write(&path, (0..400).map(chain).chain(["def f400(a):\n    return a\n".into()]).collect::<String>())?;
    let items: Vec<_> = Collector::new(&[path], &CollectSettings::default())?.collect::<Result<_, _>>()?;
    let reasons = items.iter().map(|item| item.outcome.as_ref().err().map(|rejection| rejection.reason));
    let expected = (0..=400).map(|at| match at {
        ..100 => Some(Reason::TooLarge),
        100..397 => Some(Reason::ContextTooLong),
        _ => None,
    });
    assert!(reasons.eq(expected));
    Ok(())
}

/// Wrong arguments are reported before anything is read, and have the right exit code.
#[test]
fn wrong_inputs_are_clear_errors() -> TestResult {
    let folder = tempfile::tempdir()?;
    let file = |name: &str| -> std::io::Result<PathBuf> {
        let path = folder.path().join(name);
        fs::write(&path, "")?;
        Ok(path)
    };
    let empty = folder.path().join("empty");
    fs::create_dir(&empty)?;
    let cases = [
        (folder.path().join("missing.jsonl"), 3),
        (empty, 3),
        (file("rows.csv")?, 3),
        (file("rows")?, 3),
        (file("rows.jsonl")?, 3),
        (file("rows.gz")?, 3),
        (folder.path().join("part-*.jsonl"), 3),
    ];
    let settings = CollectSettings::default();
    for (path, code) in cases {
        let failure =
            Input::discover(std::slice::from_ref(&path), &settings).err().ok_or_else(|| path.display().to_string())?;
        assert_eq!(failure.exit_code(), code, "{failure}");
        assert!(failure.to_string().contains(&path.display().to_string()), "{failure}");
    }
    let stdin = [PathBuf::from("-")];
    assert!(matches!(
        InputIdentity::of(&stdin, &Input::discover(&stdin, &settings)?, &settings),
        Err(Failure::Usage(_))
    ));
    Ok(())
}

/// Parquet files are read like rows of JSON. A file without source code is an error, and a truncated one is a
/// rejection.
#[test]
fn parquet_is_read_like_rows() -> TestResult {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("rows.parquet");
    let codes: Vec<Option<String>> =
        (0..200).map(|k| (k != 7).then(|| format!("def f(a):\n    return a + {k}\n"))).collect();
    let ids: ArrayRef = Arc::new((0..200).map(|k| Some(format!("id-{k}"))).collect::<StringArray>());
    let stars: ArrayRef = Arc::new(Int64Array::from_iter(0..200));
    let unused: ArrayRef = Arc::new(Float64Array::from_iter((0..200).map(f64::from)));
    let columns = vec![
        ("id", ids),
        ("source", Arc::new(StringArray::from(codes)) as ArrayRef),
        ("stars", stars),
        ("unused", unused),
    ];
    let batch = RecordBatch::try_from_iter(columns)?;
    let properties =
        WriterProperties::builder().set_compression(Compression::SNAPPY).set_max_row_group_row_count(Some(50)).build();
    let mut writer = ArrowWriter::try_new(fs::File::create(&path)?, batch.schema(), Some(properties))?;
    writer.write(&batch)?;
    writer.close()?;

    let settings = |column: &str| CollectSettings {
        content_column: column.into(),
        keep_columns: vec!["stars".into()],
        ..CollectSettings::default()
    };
    let collect = |path: &Path, column: &str| -> Result<Vec<Item>, Failure> {
        Collector::new(&[path.to_owned()], &settings(column))?.collect()
    };
    let items = collect(&path, "source")?;
    assert_eq!(items.len(), 200);
    for (k, item) in items.iter().enumerate() {
        match &item.outcome {
            Ok(function) => {
                assert_eq!((&*function.id, &function.meta["stars"]), (&*format!("id-{k}"), &serde_json::json!(k)));
                assert_eq!(function.code, format!("def f(a):\n    return a + {k}\n"));
                assert!(!function.meta.contains_key("unused"));
            }
            Err(rejection) => assert_eq!((k, rejection.reason), (7, Reason::Unreadable)),
        }
    }
    for (column, words) in [("content", "no column `content`, only id, source, stars, unused"), ("stars", "not text")] {
        let failure = collect(&path, column).err().ok_or("read without its column")?;
        assert!(failure.exit_code() == 2 && failure.to_string().contains(words), "{failure}");
    }
    let whole = fs::read(&path)?;
    let damaged = folder.path().join("damaged.parquet");
    for bytes in [6, whole.len() / 2] {
        fs::write(&damaged, &whole[..bytes])?;
        let failure = collect(&damaged, "source").err().ok_or("nothing is readable")?;
        assert_eq!(failure.exit_code(), 3, "{failure}");
        let items: Vec<_> = Collector::new(&[damaged.clone(), path.clone()], &settings("source"))?.collect();
        let [Ok(Item { outcome: Err(rejection), .. }), rest @ ..] = &items[..] else { return Err("read".into()) };
        assert_eq!((rejection.reason, rest.len()), (Reason::Unreadable, 200));
    }
    // The end of the file, with its metadata, is intact. The data before it is damaged.
    let mut bytes = whole;
    bytes[200..600].fill(0x55);
    fs::write(&damaged, &bytes)?;
    let items: Vec<_> = Collector::new(&[path, damaged], &settings("source"))?.collect::<Result<_, _>>()?;
    let last = items.last().and_then(|item| item.outcome.as_ref().err()).ok_or("no rejection")?;
    assert!(last.reason == Reason::Unreadable && last.detail.contains("damaged"), "{}", last.detail);
    Ok(())
}

/// The columns of all files are checked before the run starts.
/// The library `datasets` saves each split in a folder of its own, in Arrow's streaming format.
#[test]
fn saved_datasets_are_read() -> TestResult {
    let folder = tempfile::tempdir()?;
    for (split, codes) in [("test", ["def f(a):\n    return a - 1\n"]), ("train", ["def f(a):\n    return a + 1\n"])] {
        fs::create_dir(folder.path().join(split))?;
        fs::write(folder.path().join(split).join("state.json"), "{}")?;
        let batch = RecordBatch::try_from_iter([("content", Arc::new(StringArray::from(codes.to_vec())) as ArrayRef)])?;
        let file = fs::File::create(folder.path().join(split).join("data-00000-of-00001.arrow"))?;
        let mut writer = StreamWriter::try_new(file, &batch.schema())?;
        writer.write(&batch)?;
        writer.finish()?;
    }
    let items =
        Collector::new(&[folder.path().to_owned()], &CollectSettings::default())?.collect::<Result<Vec<_>, _>>()?;
    let ids: Vec<&str> = items.iter().filter_map(|item| Some(item.outcome.as_ref().ok()?.id.as_str())).collect();
    assert_eq!(ids, ["test/data-00000-of-00001.arrow:1", "train/data-00000-of-00001.arrow:1"]);
    Ok(())
}

#[test]
fn a_file_without_the_column_is_reported_at_the_start() -> TestResult {
    let folder = tempfile::tempdir()?;
    for (name, column) in [("part-0.parquet", "content"), ("part-1.parquet", "body")] {
        let code: ArrayRef = Arc::new(StringArray::from(vec!["def f(a):\n    return a\n"]));
        write_parquet(&folder.path().join(name), vec![(column, code)])?;
    }
    let failure = Input::discover(&[folder.path().to_owned()], &CollectSettings::default()).err().ok_or("taken")?;
    let words = failure.to_string();
    assert!(words.contains("part-1.parquet: no column `content`") && words.contains("leave this file out"), "{words}");
    Ok(())
}

/// `--keep-columns` supports all types of columns.
#[test]
fn parquet_columns_of_any_type_are_kept() -> TestResult {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("rows.parquet");
    let time = TimestampMillisecondArray::from(vec![1_700_000_000_000]).with_timezone("UTC");
    let mut map = MapBuilder::new(None, Int32Builder::new(), TimestampMillisecondBuilder::new().with_timezone("UTC"));
    map.keys().append_value(7);
    map.values().append_value(0);
    map.append(true)?;
    let columns: Vec<(&str, ArrayRef)> = vec![
        ("content", Arc::new(StringArray::from(vec!["def f(a):\n    return a\n"]))),
        ("time", Arc::new(time)),
        ("map", Arc::new(map.finish())),
    ];
    write_parquet(&path, columns)?;
    let settings = CollectSettings { keep_columns: vec!["time".into(), "map".into()], ..CollectSettings::default() };
    let items: Vec<Item> = Collector::new(&[path], &settings)?.collect::<Result<_, _>>()?;
    let [Item { outcome: Ok(function), .. }] = &items[..] else { return Err(format!("{items:?}").into()) };
    let kept = serde_json::json!({"time": "2023-11-14T22:13:20Z", "map": {"7": "1970-01-01T00:00:00Z"}});
    assert_eq!(serde_json::json!(function.meta), kept);
    Ok(())
}

fn write_parquet(path: &Path, columns: Vec<(&str, ArrayRef)>) -> TestResult {
    let batch = RecordBatch::try_from_iter(columns)?;
    let mut writer = ArrowWriter::try_new(fs::File::create(path)?, batch.schema(), None)?;
    writer.write(&batch)?;
    writer.close()?;
    Ok(())
}

/// The items are always the same, also if the collector stops early.
#[test]
fn threads_change_nothing() -> TestResult {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let collect = |max_functions| -> Result<Vec<Item>, Failure> {
        let settings = CollectSettings { max_functions, ..CollectSettings::default() };
        let files = ["cases/bad-rows/rows.jsonl", "cases/screens/screens.py", "cases/sample/rows.jsonl"];
        let mut inputs: Vec<PathBuf> = files.iter().map(|file| corpus.join(file)).collect();
        // Part of Python's standard library, read twice. The second time, all of its functions are duplicates.
        inputs.extend(["/usr/lib/python3.11/json", "/usr/lib/python3.11/json"].map(PathBuf::from));
        inputs.retain(|input| input.exists());
        Collector::new(&inputs, &settings)?.collect()
    };
    let all = collect(None)?;
    assert!(collect(None)? == all);
    let first = collect(Some(20))?;
    assert_eq!(first.iter().filter(|item| item.outcome.is_ok()).count(), 20);
    assert!(all.starts_with(&first));
    Ok(())
}

/// Functions that an earlier run accepted or rejected are skipped and do not count as items.
#[test]
fn earlier_outputs_are_excluded() -> TestResult {
    let folder = tempfile::tempdir()?;
    let out = folder.path().join("out");
    fs::create_dir_all(out.join("rejected"))?;
    let rows = folder.path().join("rows.jsonl");
    let row = |k: u32| format!("{{\"id\": \"{k}\", \"content\": \"def f(a):\\n    return a + {k}\"}}\n");
    fs::write(&rows, (0..4).map(row).collect::<String>())?;
    let rejection = r#"{"id": "2", "stage": "collect", "reason": "duplicate", "detail": "", "record": null}"#;
    fs::write(out.join("rejected/part-00000.jsonl"), format!("{rejection}\n"))?;
    let settings = CollectSettings { exclude: vec![out.clone()], ..CollectSettings::default() };
    let items: Vec<Item> = Collector::new(std::slice::from_ref(&rows), &settings)?.collect::<Result<_, _>>()?;
    let ids: Vec<_> =
        items.iter().filter_map(|item| item.outcome.as_ref().ok()).map(|function| &*function.id).collect();
    assert_eq!(ids, ["0", "1", "2", "3"], "it is no duplicate any more");

    let before = settings.identity()?;
    fs::write(out.join("rejected/part-00001.jsonl"), format!("{}\n", rejection.replace('2', "3")))?;
    assert_ne!(settings.identity()?, before);
    let nothing = CollectSettings { exclude: vec![folder.path().to_owned()], ..CollectSettings::default() };
    assert!(matches!(Collector::new(&[rows], &nothing), Err(Failure::Usage(_))));
    Ok(())
}

#[test]
fn identity_follows_names_and_bytes() -> TestResult {
    let folder = tempfile::tempdir()?;
    let (one, inside) = (folder.path().join("one.py"), folder.path().join("sub"));
    fs::create_dir(&inside)?;
    let write = |text: &str, seconds: u64| -> TestResult {
        fs::write(&one, text)?;
        Ok(fs::File::open(&one)?.set_modified(UNIX_EPOCH + Duration::from_secs(seconds))?)
    };
    let identity = || {
        let arguments = [folder.path().to_owned()];
        let settings = CollectSettings::default();
        InputIdentity::of(&arguments, &Input::discover(&arguments, &settings)?, &settings).map(|(identity, _)| identity)
    };
    write("a = 1\n", 100)?;
    let first = identity()?;
    assert_eq!((first.files, first.bytes), (1, 6));
    write("a = 2\n", 100)?;
    assert_ne!(identity()?, first);
    write("a = 22\n", 100)?;
    assert_ne!(identity()?, first);
    write("a = 1\n", 200)?;
    assert_eq!(identity()?, first);
    fs::write(inside.join("newer.py"), "a = 3\n")?;
    let two = identity()?;
    write("a = 4\n", 99)?;
    assert_ne!(identity()?, two, "a file was replaced by an older one of the same size");
    fs::rename(&one, inside.join("one.py"))?;
    assert_ne!(identity()?, two);
    Ok(())
}

/// A file that changes between discovery and reading ends the run with an error.
#[test]
fn a_file_that_changes_during_a_run_is_an_error() -> TestResult {
    let folder = tempfile::tempdir()?;
    let settings = CollectSettings::default();
    let changes: [fn(&Path) -> std::io::Result<()>; 3] = [
        |path| fs::write(path, "{}\n{}\n"),
        |path| fs::remove_file(path),
        |path| fs::File::open(path)?.set_modified(UNIX_EPOCH),
    ];
    for name in ["rows.jsonl", "source.py"] {
        let path = folder.path().join(name);
        for change in changes {
            fs::write(&path, "{\"content\": \"\"}\n")?;
            let inputs = Input::discover(std::slice::from_ref(&path), &settings)?;
            change(&path)?;
            let found: Result<Vec<Item>, Failure> = Collector::from_inputs(inputs, &settings)?.collect();
            let failure = found.err().ok_or("it was read")?;
            assert!(failure.exit_code() == 3 && failure.to_string().contains("it changed"), "{failure}");
        }
    }

    // The same applies to a file from which another one imports. Nothing comes after the error.
    let folder = tempfile::tempdir()?;
    let settings = CollectSettings { collect: CollectProfile::Broad, ..settings };
    fs::write(folder.path().join("a.py"), "from c import helper\ndef f(x):\n    return helper(x)\n")?;
    fs::write(folder.path().join("b.py"), "def g(x):\n    return x\n")?;
    fs::write(folder.path().join("c.py"), "def helper(x):\n    return x\n")?;
    let inputs = Input::discover(&[folder.path().to_owned()], &settings)?;
    fs::write(folder.path().join("c.py"), "def helper(x):\n    return x + 1\n")?;
    let items: Vec<Result<Item, Failure>> = Collector::from_inputs(inputs, &settings)?.collect();
    assert_matches!(&items[..], [Err(failure)] if failure.to_string().contains("it changed"));

    // The same applies to a file that changes while it is being read.
    let path = folder.path().join("rows.jsonl");
    fs::write(&path, "{\"content\": \"\"}\n".repeat(10_000))?;
    let mut items = Collector::new(std::slice::from_ref(&path), &settings)?;
    assert!(items.next().is_some_and(|item| item.is_ok()));
    fs::OpenOptions::new().append(true).open(&path)?.write_all(b"{}\n")?;
    assert!(items.last().is_some_and(|item| item.is_err()));
    Ok(())
}
