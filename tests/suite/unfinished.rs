//! The finished functions of an unfinished run can be read, and the run can go on.

use std::{fs, path::Path};

use dataset::output::read_samples;
use serde_json::{Value, json};

use crate::{
    histories::{scene, write_corpus},
    process::{HIGH_LIMIT, Running, command, counts, expect_exit},
};

#[test]
fn what_is_paid_for_can_be_read() {
    for (places, loses_work_folder) in [("", false), ("--parts 2 --part 0", false), ("--parts 2 --part 0", true)] {
        let (scene, _) = scene();
        let folder = scene.path();
        write_corpus(&folder.join("corpus"), &Vec::from_iter(1..=12));
        fs::write(folder.join("own.toml"), "instructions = ['Our own words.']").expect("a file");
        let flags = format!("--writer openai --review off --repair 0 --shard-size 3 --wording own.toml {places}");
        let line = scene.line("out", &flags).replace("code.py", "corpus");
        // Each part has its share of the limit.
        let limit = format!("--max-tokens-total {}", if places.is_empty() { 4_500 } else { 9_000 });
        expect_exit(5, folder, &format!("{line} {limit}"));

        fs::rename(folder.join("own.toml"), folder.join("moved.toml")).expect("a file");
        if loses_work_folder {
            fs::remove_dir_all(folder.join(".case2code-sink")).expect("the work folder");
            expect_exit(0, folder, &format!("select file://{}/out --out downloaded", folder.display()));
            assert_eq!(counts(&folder.join("downloaded"))["samples"], 5);
            // The new work folder ends at the budget, before it has taken over the backup.
            expect_exit(5, folder, &format!("{} {limit}", line.replace("own.toml", "moved.toml")));
        }
        assert!(expect_exit(0, folder, "select out --out kept").contains("unfinished"));
        let kept = read_samples(&folder.join("kept")).expect("samples");
        assert_eq!((kept.len(), scene.asked("inputs").len()), (5, 5), "{places}");
        let shown = command(folder, &format!("show out {}", kept[4].id)).output().expect("it starts");
        assert!(String::from_utf8_lossy(&shown.stdout).contains("Our own words."), "{shown:?}");
        assert!(expect_exit(0, folder, "assemble out --wording moved.toml --out again").contains("unfinished"));
        assert_eq!(read_samples(&folder.join("again")).expect("samples"), kept);
        for card in ["kept/README.md", "again/README.md"] {
            assert!(fs::read_to_string(folder.join(card)).expect("a card").contains("unfinished run"), "{card}");
        }
        expect_exit(0, folder, "report out");
        let report = || fs::read_to_string(folder.join("out/report.html")).expect("a report");
        assert!(report().contains("5 samples from 5 functions") && report().contains("unfinished run"));

        let line = format!("{line} {HIGH_LIMIT}");
        expect_exit(0, folder, &line.replace("own.toml", "moved.toml"));
        assert_eq!(read_samples(&folder.join("out")).expect("samples")[..5], kept);
        expect_exit(0, folder, &line.replace("own.toml", "moved.toml").replace("--part 0", "--part 1"));
        assert!(report().contains("12 samples from") && !report().contains("unfinished run"));
        assert!(expect_exit(2, folder, "assemble out --wording moved.toml --out again").contains("unfinished run"));
    }
}

fn status(folder: &Path, arguments: &str) -> String {
    let output = command(folder, &format!("status {arguments}")).output().expect("it starts");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn status_counts_what_follows_a_damaged_line_of_the_state() {
    let (scene, _) = scene();
    let folder = scene.path();
    write_corpus(&folder.join("corpus"), &Vec::from_iter(1..=12));
    let line = scene.line("out", "--writer openai --review off --repair 0 --shard-size 3").replace("code.py", "corpus");
    expect_exit(5, folder, &format!("{line} --max-tokens-total 4500"));

    let events = folder.join("out/.state/run.jsonl");
    let damaged = fs::read_to_string(&events).expect("the events").replacen('\n', "\ndamaged\n", 1);
    fs::write(events, damaged).expect("a file");

    let text = status(folder, "out");
    assert!(text.contains("5 done; the complete shards have 3 samples"), "{text}");
}

#[test]
fn status_shows_the_progress_of_a_stopped_run_and_knows_a_live_one() {
    for is_uploaded in [false, true] {
        let (scene, _) = scene();
        let folder = scene.path();
        write_corpus(&folder.join("corpus"), &Vec::from_iter(1..=12));
        let out = if is_uploaded { format!("file://{}/out", folder.display()) } else { "out".into() };
        let line =
            scene.line(&out, "--writer openai --review off --repair 0 --shard-size 3").replace("code.py", "corpus");

        expect_exit(5, folder, &format!("{line} --max-tokens-total 4500"));
        let stopped: Value = serde_json::from_str(&status(folder, &format!("{out} --json"))).expect("JSON");
        let fields = ["complete", "is_running", "functions", "samples"].map(|name| &stopped[name]);
        assert_eq!(json!(fields), json!([false, false, 5, 3]), "{stopped}");
        assert!(stopped["usage"]["tokens"].as_u64() > Some(0), "{stopped}");
        assert!(status(folder, &out).contains("run its command again"));

        // This server never answers.
        let line = format!("{line} {HIGH_LIMIT}");
        let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        let silent_url = format!("http://{}/v1", silent.local_addr().expect("it is bound"));
        let live = Running(command(folder, &line.replace(&scene.url, &silent_url)).spawn().expect("it starts"));
        let _request = silent.accept().expect("the run asks its server");
        let text = status(folder, &out);
        assert!(text.contains("5 done") && text.contains("is running") && !text.contains("again"), "{text}");

        drop(live);
        expect_exit(0, folder, &line);
        assert!(status(folder, &out).contains("the dataset is complete"));
        assert_eq!(folder.join("out/parts").exists(), is_uploaded);

        assert!(expect_exit(3, folder, &format!("status {out}-typo")).contains("no such folder"));
        assert!(!folder.join("out-typo").exists());
    }
}
