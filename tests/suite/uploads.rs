//! `--out URL`. `tests/services/s3` does the same with a real S3 server.

use std::fs;

use crate::process::{case2code, corpus, counts, parts, program, succeed};

#[test]
fn a_killed_run_goes_on_uploading_and_frees_its_disk() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name);
    let text = |name: &str| path(name).display().to_string();
    let input = corpus(folder.path(), 42).display().to_string();
    let run = ["run", &input, "--writer", "builtin", "--shard-size", "7"];
    succeed(&[&run[..], &["--out", &text("local")]].concat());
    let (url, work) = (format!("file://{}", text("store")), text("work"));
    let upload = [&run[..], &["--out", &url, "--work-dir", &work]].concat();
    let killed = program("case2code").args(&upload).env("CASE2CODE_FAILPOINT", "shard.done=4").output();
    assert_eq!(killed.expect("it starts").status.code(), None);
    assert!(!path("store/run.json").exists());
    // A kill during an upload leaves such a file.
    fs::create_dir_all(path("store/data")).expect("a folder");
    fs::write(path("store/data/part-00003.parquet#2"), "PAR1").expect("a file");
    let killed = program("case2code").args(&upload).env("CASE2CODE_FAILPOINT", "report.downloaded=1").output();
    assert_eq!(killed.expect("it starts").status.code(), None);
    let names = |name: &str| parts(&path(name)).into_keys().collect::<Vec<_>>();
    for _ in 0..2 {
        succeed(&upload);
        assert_eq!((names("store"), names("work/run")), (names("local"), Vec::new()));
        assert!(parts(&path("store")) == parts(&path("local")));
        assert_eq!(counts(&path("store")), counts(&path("local")));
    }
    assert!(fs::read_to_string(path("store/report.html")).expect("a report").contains("class=\"sample\""));
    succeed(&["assemble", &text("store"), "--out", &text("again")]);
    assert!(parts(&path("again")) == parts(&path("local")), "stages/ is incomplete");

    // Each of these shards has other files as well. The run is checked before it ends, and when it is repeated.
    for (name, is_published) in [("stages/outcomes/part-00005.jsonl.zst", true), ("data/part-00000.parquet", false)] {
        let file = path("store").join(name);
        let bytes = fs::read(&file).expect("a file");
        if !is_published {
            fs::remove_file(path("store/run.json")).expect("a file");
        }
        for is_deleted in [false, true] {
            if is_deleted { fs::remove_file(&file) } else { fs::write(&file, &bytes[1..]) }.expect("a file");
            let failed = case2code(&upload);
            let error = String::from_utf8_lossy(&failed.stderr);
            assert!(failed.status.code() == Some(3) && error.contains(name), "{error}");
            assert_eq!(path("store/run.json").exists(), is_published);
        }
        fs::write(&file, bytes).expect("a file");
        succeed(&upload);
    }

    // The work folder belongs to this output, but a finished output needs none.
    let elsewhere = format!("file://{}", text("elsewhere"));
    for (url, work, code) in [(&elsewhere, &work, 2), (&url, &text("new"), 0)] {
        let ended = case2code(&[&run[..], &["--out", url, "--work-dir", work]].concat());
        assert_eq!(ended.status.code(), Some(code), "{}", String::from_utf8_lossy(&ended.stderr));
    }
}
