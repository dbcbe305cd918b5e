//! What a large run needs: shards that grow, rejections that are stored once, and paid work that outlives the work folder.

use std::{
    collections::BTreeMap,
    fs,
    os::unix::process::CommandExt as _,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
    time::{Duration, SystemTime},
};

use dataset::output::read_rejections;
use serde_json::json;

use crate::{
    batch_provider::{Fate, Provider},
    batches, chat, histories,
    process::{HIGH_LIMIT, Running, command, corpus, counts, crash, expect_exit, parts, wait_until},
    review::Scene,
    standing::{DEADLINE, Fleet, ONE_REQUEST_EACH},
    view::Viewer,
};

const CHEAP: &str = "--writer builtin --mutants 0";

/// One in 500 items is a function that the collector takes.
fn sparse_corpus(folder: &Path, items: usize) {
    let source = |item: usize| match item % 500 {
        7 => format!(
            "def scale_{item}(size: int):\n    if size > 9:\n        return size - 9\n    return size * 3 + {item}\n"
        ),
        _ => format!("def notify_{item}(desk):\n    desk.post('parcel {item} has reached gate {}')\n", item % 37),
    };
    let row =
        |first: usize| json!({ "content": String::from_iter((first..first + 50).map(source)) }).to_string() + "\n";
    fs::write(folder.join("corpus.jsonl"), String::from_iter((0..items).step_by(50).map(row))).expect("a corpus");
}

pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

/// When each file of a shard was written.
fn stamps(out: &Path) -> BTreeMap<PathBuf, SystemTime> {
    let is_of_shard = |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("part-"));
    let stamp = |path: PathBuf| Some((path.clone(), path.metadata().ok()?.modified().ok()?));
    files_below(out).into_iter().filter(is_of_shard).filter_map(stamp).collect()
}

fn assert_unchanged(out: &Path, before: &BTreeMap<PathBuf, SystemTime>) {
    let now = stamps(out);
    assert!(before.iter().all(|(path, stamp)| now.get(path) == Some(stamp)), "{before:?} became {now:?}");
}

fn stdout(folder: &Path, line: &str) -> String {
    let output = command(folder, line).output().expect("it starts");
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn shards_grow_in_the_same_way_in_parts_and_after_a_crash() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, run) = (folder.path(), format!("run corpus.jsonl {CHEAP}"));
    sparse_corpus(folder, 16_000);
    expect_exit(0, folder, &format!("{run} --out whole"));
    let whole = parts(&folder.join("whole"));
    assert_eq!(whole.keys().filter(|name| name.starts_with("rejected/")).count(), 13, "10 * 1000 + 2000 + 3000 + 1000");

    crash(folder, &format!("{run} --out stopped"), "shard.done=11");
    assert!(expect_exit(2, folder, &format!("{run} --out stopped --shard-size 1000")).contains("max_shard_size"));
    assert!(!expect_exit(0, folder, &format!("{run} --out stopped")).contains("other items"));
    assert!(parts(&folder.join("stopped")) == whole);

    expect_exit(0, folder, &format!("{run} --out divided --parts 2 --part 1"));
    let fixed = format!("{run} --out divided --parts 2 --part 0 --shard-size 1000");
    assert!(expect_exit(2, folder, &fixed).contains("max_shard_size"));
    expect_exit(0, folder, &format!("{run} --out divided --parts 2 --part 0"));
    assert!(parts(&folder.join("divided")) == whole);

    let forecast = stdout(folder, &format!("{run} --out any --dry-run"));
    let figure = |name: &str| forecast.lines().find_map(|line| line.strip_prefix(name)?.trim().parse::<f64>().ok());
    let files = files_below(&folder.join("whole"));
    assert_eq!(figure("files"), Some(files.len() as f64), "{forecast}");

    let viewer = Viewer::start(folder, "whole");
    viewer.expect("/rejections?page=700", "notify_14009");
    viewer.expect("/rejections?search=%22parcel+15999+%22", "1–1 of 1");
    viewer.expect("/samples?where='15507'+in+code", "1–1 of 1");
}

#[test]
fn a_run_with_a_fixed_size_keeps_it() {
    let folder = tempfile::tempdir().expect("a folder");
    let (folder, run) = (folder.path(), format!("run corpus.jsonl {CHEAP} --out out"));
    sparse_corpus(folder, 12_000);
    crash(folder, &format!("{run} --shard-size 1000"), "shard.done=2");
    expect_exit(0, folder, &run);
    assert_eq!(fs::read_dir(folder.join("out/rejected")).expect("rejections").count(), 12);
}

#[test]
fn assemble_needs_no_rejections() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    corpus(folder, 21);
    expect_exit(0, folder, &format!("run corpus.jsonl {CHEAP} --shard-size 9 --out out"));
    let mut expected = parts(&folder.join("out"));
    expected.retain(|name, _| name.starts_with("data/"));
    fs::remove_dir_all(folder.join("out/rejected")).expect("rejections");
    for (from, to) in [("out", "second"), ("second", "third")] {
        assert!(
            expect_exit(0, folder, &format!("assemble {from} --out {to}")).contains("6 rejections by the collector")
        );
        assert_eq!(counts(&folder.join(to)), counts(&folder.join("out")));
        assert!(parts(&folder.join(to)).iter().filter(|(name, _)| name.starts_with("data/")).eq(&expected));
        let card = fs::read_to_string(folder.join(to).join("README.md")).expect("a card");
        assert_eq!(card.contains("config_name: rejected"), folder.join(to).join("rejected").exists());
    }
}

#[test]
fn exclude_gets_from_the_manifests_what_the_tables_say() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    corpus(folder, 21);
    expect_exit(0, folder, &format!("run corpus.jsonl {CHEAP} --shard-size 9 --min-lines 2 --out old"));
    corpus(folder, 28);
    let new_items = || {
        let functions = stdout(folder, "collect corpus.jsonl --exclude old --rejected rejected.jsonl");
        (functions, fs::read_to_string(folder.join("rejected.jsonl")).expect("rejections"))
    };
    let expected = new_items();
    assert_eq!([&expected.0, &expected.1].map(|lines| lines.lines().count()), [5, 2]);

    fs::rename(folder.join("old/stages"), folder.join("stages")).expect("a folder");
    assert_eq!(new_items(), expected);
    fs::rename(folder.join("stages"), folder.join("old/stages")).expect("a folder");
    for (name, bytes) in parts(&folder.join("old")) {
        fs::write(folder.join("old").join(name), vec![0; bytes.len()]).expect("a table");
    }
    assert_eq!(new_items(), expected, "no table is opened");

    fs::remove_dir_all(folder.join("old/rejected")).expect("rejections");
    assert_eq!(new_items().1.lines().count(), 8, "what is deleted is not excluded");
    assert!(expect_exit(0, folder, "collect corpus.jsonl --exclude old").contains("are not excluded"));
}

/// The scripted model with a corpus of 12 functions. It gives no answer about the seventh until the cell is set.
fn with_a_slow_function() -> (Scene, String, Arc<OnceLock<()>>) {
    let (scene, _) = histories::scene();
    histories::write_corpus(&scene.path().join("corpus"), &Vec::from_iter(1..=12));
    let mut files = files_below(&scene.path().join("corpus"));
    files.sort();
    let slow = fs::read_to_string(&files[6]).expect("a function");
    let slow = slow.split(['(', ' ']).find(|word| word.starts_with("kept_")).expect("its name").to_owned() + "(";
    let may_answer = Arc::new(OnceLock::new());
    let (gate, complete) = (Arc::clone(&may_answer), Arc::clone(&scene.complete));
    let url = chat::serve(async move |body: String| {
        while body.contains(&slow) && gate.get().is_none() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        complete(body)
    });
    (scene, url, may_answer)
}

/// Waits until the output has two shards, the backup has all other functions but one, and `usage_file` counts all eleven.
fn wait_for_backup(out: &Path, usage_file: &str) {
    wait_until("the backup", DEADLINE, || {
        let files = files_below(&out.join("parts/0.backup"));
        let pieces = files.iter().filter(|path| path.extension().is_some_and(|extension| extension == "zst"));
        let lines = |piece| zstd::decode_all(&fs::read(piece).unwrap_or_default()[..]).unwrap_or_default();
        let of_second_shard = pieces.filter(|path| path.to_string_lossy().contains("journal-00001"));
        let outcomes = of_second_shard.flat_map(lines).filter(|byte| *byte == b'\n').count();
        let usage = fs::read_to_string(out.join(usage_file)).unwrap_or_default();
        outcomes == 4 && stamps(out).len() == 6 && usage.contains(r#""completion_tokens":9900"#)
    });
}

#[test]
fn a_lost_work_folder_costs_only_the_function_in_progress() {
    let (scene, url, may_answer) = with_a_slow_function();
    let (folder, out) = (scene.path(), scene.path().join("out"));
    let run = format!("run corpus {ONE_REQUEST_EACH} --shard-size 5 --model any --llm-url {url}");
    let line = format!("{run} --out file://{} --work-dir work", out.display());
    let killed = Running(command(folder, &line).spawn().expect("it starts"));
    wait_for_backup(&out, "parts/0.backup/usage.json");
    drop(killed);
    fs::remove_dir_all(folder.join("work")).expect("the work folder");
    assert!(expect_exit(0, folder, "select out --out early").contains("11 samples = 11 kept"));
    for unfinished in ["out".to_owned(), format!("file://{}", out.display())] {
        let rest = stdout(folder, &format!("run corpus --out any --exclude {unfinished} --dry-run"));
        assert!(rest.contains("; 1 of them are functions"), "{rest}");
        assert!(
            expect_exit(0, folder, &format!("select early --exclude {unfinished} --out rest")).contains("= 0 kept")
        );
        fs::remove_dir_all(folder.join("rest")).expect("the selection");
    }
    assert!(expect_exit(2, folder, &format!("{line} --seed 1")).contains("seed"));

    crash(folder, &line, "backup.before_restore=1");
    let before = stamps(&out);
    may_answer.get_or_init(|| ());
    expect_exit(0, folder, &line);
    assert_unchanged(&out, &before);
    assert_eq!(batches::usage(&out)["completion_tokens"], 12 * 900);
    assert!(scene.asked("inputs").len() <= 13 && !out.join("parts/0.backup").exists());
    expect_exit(0, folder, &format!("{run} --out direct"));
    assert!(parts(&out) == parts(&folder.join("direct")));
    expect_exit(0, folder, &format!("assemble file://{} --out again", out.display()));
    assert_eq!(counts(&folder.join("again")), counts(&out));
}

#[test]
fn a_coordinator_without_its_work_folder_keeps_the_queued_work() {
    let (scene, url, may_answer) = with_a_slow_function();
    let fleet = Fleet::new(scene);
    let out = fleet.scene.path().join("out");
    let _workers =
        [fleet.worker("worker-llm", &format!("--model any --llm-url {url}")), fleet.worker("worker-exec", "")];
    let line =
        format!("run corpus --fleet {ONE_REQUEST_EACH} --shard-size 5 --out file://{} --work-dir work", out.display());
    let killed = fleet.start(&line);
    wait_for_backup(&out, "parts/0.usage.json");
    drop(killed);
    fs::remove_dir_all(fleet.scene.path().join("work")).expect("the work folder");

    let before = stamps(&out);
    may_answer.get_or_init(|| ());
    fleet.expect_exit(0, &line);
    assert_unchanged(&out, &before);
    assert_eq!((fleet.scene.asked("inputs").len(), &counts(&out)["accepted"]), (12, &12.into()));
    assert_eq!(batches::usage(&out)["completion_tokens"], 12 * 900);
}

#[test]
fn a_stop_at_the_budget_leaves_everything_in_the_output() {
    let (scene, _) = histories::scene();
    histories::write_corpus(&scene.path().join("corpus"), &Vec::from_iter(1..=12));
    let (folder, out) = (scene.path(), scene.path().join("out"));
    let places = format!("--out file://{} --work-dir work", out.display());
    let line = format!("run corpus {ONE_REQUEST_EACH} --model any --llm-url {} {places}", scene.url);
    for _ in 0..2 {
        expect_exit(5, folder, &format!("{line} --max-tokens-total 5000"));
        assert!((4..7).contains(&scene.asked("inputs").len()));
        fs::remove_dir_all(folder.join("work")).expect("the work folder");
    }
    assert!(expect_exit(5, folder, &line).contains("keeps its limit"));
    expect_exit(0, folder, &format!("{line} {HIGH_LIMIT}"));
    assert_eq!((scene.asked("inputs").len(), &batches::usage(&out)["completion_tokens"]), (12, &(12 * 900).into()));
}

#[test]
fn batches_are_paid_once_with_a_new_work_folder_for_each_round() {
    let scene = batches::scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let places = format!("--out file://{} --work-dir work", scene.path().join("out").display());
    let line =
        format!("run code.py --model any --review on --llm-url {} --batch --price 0,2000 {places}", provider.url);
    for cost in [2.5, 4.0] {
        expect_exit(5, scene.path(), &format!("{line} --max-cost {cost}"));
        fs::remove_dir_all(scene.path().join("work")).expect("the work folder");
    }
    assert!(provider.books().paid.len() > 2);
    expect_exit(0, scene.path(), &format!("{line} --max-cost 1000"));
    batches::assert_paid_once(&provider);
    batches::assert_same_as_direct(&scene, "--review on");
}

#[test]
fn a_new_work_folder_backs_up_the_batches_that_it_takes_before_the_run_is_open() {
    let scene = batches::scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let places = format!("--out file://{} --work-dir work", scene.path().join("out").display());
    let line = format!("run code.py --model any --review on --llm-url {} --batch --no-wait {places}", provider.url);
    provider.books().first_running = 0;
    expect_exit(4, scene.path(), &line);
    fs::remove_dir_all(scene.path().join("work")).expect("the work folder");

    provider.books().first_running = usize::MAX;
    expect_exit(3, scene.path(), &format!("{line} --python /no/such/python"));
    assert!(provider.books().files.iter().all(String::is_empty), "the results are taken");
    fs::remove_dir_all(scene.path().join("work")).expect("the work folder");
    expect_exit(0, scene.path(), &line);
    batches::assert_paid_once(&provider);
}

#[test]
fn samples_stay_in_the_output_while_their_shard_is_made_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let out = folder.join("out");
    corpus(folder, 21);
    let line = format!("run corpus.jsonl {CHEAP} --shard-size 9 --out file://{} --work-dir work", out.display());
    crash(folder, &line, "report.downloaded=1");
    let expected = parts(&out);
    let before = stamps(&out.join("data"));
    fs::remove_dir_all(folder.join("work")).expect("the work folder");
    // An earlier version of a shard may have had a table that the new one lacks.
    fs::rename(out.join("rejected"), out.join("validation")).expect("rejections");

    crash(folder, &line, "part.before_rename=1");
    assert_unchanged(&out, &before);
    expect_exit(0, folder, &line);
    assert!(parts(&out) == expected);
    assert!(files_below(&out.join("validation")).is_empty());
}

#[test]
fn the_backup_gets_the_answers_of_batches_that_were_finished_without_one() {
    let scene = batches::scene();
    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    let places = format!("--out file://{} --work-dir work", scene.path().join("out").display());
    let line =
        format!("run code.py --model any --review on --llm-url {} --batch --price 0,2000 {places}", provider.url);
    expect_exit(5, scene.path(), &format!("{line} --max-cost 2.5"));
    let mut packed = files_below(scene.path());
    packed.retain(|path| path.to_string_lossy().ends_with(".answers.jsonl"));
    assert!(packed.len() >= 2, "{packed:?}");
    packed.iter().try_for_each(fs::remove_file).expect("the files that older runs lack");
    expect_exit(5, scene.path(), &format!("{line} --max-cost 4"));
    fs::remove_dir_all(scene.path().join("work")).expect("the work folder");
    expect_exit(0, scene.path(), &format!("{line} --max-cost 1000"));
    batches::assert_paid_once(&provider);
}

#[test]
fn open_shards_hold_no_files() {
    let scene = Scene::new("", |_, _| String::new());
    corpus(scene.path(), 1400);
    let line = "run corpus.jsonl --out out --shard-size 7 --writer openai --model any --review off --batch-dir batches \
                --no-wait --slots 1";
    for _ in 0..2 {
        let mut run = command(scene.path(), line);
        let limit = libc::rlimit { rlim_cur: 128, rlim_max: 128 };
        // SAFETY: the call allocates nothing, and only reads `limit`.
        unsafe { run.pre_exec(move || Ok(_ = libc::setrlimit(libc::RLIMIT_NOFILE, &limit))) };
        assert_eq!(Running(run.spawn().expect("it starts")).wait(DEADLINE), Some(4));
    }
    assert!(stdout(scene.path(), "show out row-1398").contains("rejected by collect"));
    assert!(read_rejections(&scene.path().join("out")).expect("no table").is_empty());
}
