//! `case2code retry` gives the samples of an undisturbed run.

use std::{
    collections::BTreeSet,
    fs,
    os::unix::fs::MetadataExt as _,
    path::Path,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use dataset::output::{read_rejections, read_samples};
use records::Sample;
use serde_json::Value;
use testing::script::{self, Course, Subject};

use crate::{
    failover::{Fault, faulty},
    process::{command, counts, crash, expect_exit, parts},
    review::Scene,
    standing::{Fleet, json},
};

/// The numbers of the functions whose requests a server refuses.
type Refused = Arc<Mutex<BTreeSet<u32>>>;

/// Twelve functions with the numbers 10 to 21, and a server that refuses some of them.
fn scene_refusing(numbers: &[u32]) -> (Scene, String, Refused) {
    let courses = [Course::Kept, Course::Kept, Course::Declined, Course::Mended].into_iter().cycle();
    let mut sources = Vec::from_iter(courses.zip(10..22).map(|(course, number)| course.numbered(number).source()));
    sources.insert(3, "def no_value(x):\n    print(x)\n".into());
    let scene = Scene::scripted(sources);

    let refused = Refused::new(Mutex::new(numbers.iter().copied().collect()));
    let shared = Arc::clone(&refused);
    let (url, _) = faulty(&scene, move |_, request| {
        let subject = Subject::named_in(request["messages"][0]["content"].as_str()?)?;
        shared.lock().expect("no panic").contains(&subject.number).then_some(Fault::TooLong)
    });
    (scene, url, refused)
}

fn run_line(url: &str, out: &str, flags: &str) -> String {
    format!("run corpus --out {out} --model any --llm-url {url} --writer openai --review on --shard-size 4 {flags}")
}

fn printed_command(summary: &str) -> &str {
    summary.lines().find_map(|line| line.strip_prefix("  case2code ")).expect("a command")
}

fn sorted_samples(out: &Path) -> Vec<Sample> {
    let mut samples = read_samples(out).expect("samples");
    samples.sort_by(|one, other| one.id.cmp(&other.id));
    samples
}

fn assert_same_result(out: &Path, calm: &Path) {
    assert_eq!(sorted_samples(out), sorted_samples(calm));

    let rejected = |out: &Path| {
        let rejections = read_rejections(out).expect("rejections").into_iter();
        BTreeSet::from_iter(rejections.map(|rejection| (rejection.id, rejection.reason)))
    };
    assert_eq!(rejected(out), rejected(calm));
    for name in ["items", "accepted", "rejected", "samples", "rejected_by_stage", "rejected_by_reason", "review"] {
        assert_eq!(counts(out)[name], counts(calm)[name], "{name}");
    }
}

#[test]
fn two_printed_retries_give_a_run_that_every_command_reads() {
    let (scene, url, refused) = scene_refusing(&[11, 12, 17, 21]);
    let folder = scene.path();
    expect_exit(0, folder, &run_line(&scene.url, "calm", "--renderings 2 --seed 7"));
    let said = expect_exit(0, folder, &run_line(&url, "out", "--renderings 2 --seed 7"));
    let before = parts(&folder.join("out"));
    fs::rename(folder.join("corpus"), folder.join("moved")).expect("a folder");

    refused.lock().expect("no panic").retain(|number| *number == 17);
    for failpoint in ["journal.half_written=1", "shard.done=1", "part.renamed=1"] {
        crash(folder, printed_command(&said), failpoint);
    }
    let said = expect_exit(0, folder, printed_command(&said));
    refused.lock().expect("no panic").clear();
    let last_said = expect_exit(0, folder, printed_command(&said));
    assert!(
        !last_said.contains("failed, and")
            && expect_exit(0, folder, printed_command(&said)).contains("complete already")
    );

    let [out, new, calm] = ["out", "out-retry2", "calm"].map(|name| folder.join(name));
    assert_same_result(&new, &calm);
    assert!(parts(&out) == before && !new.join(".state").exists());
    let inode = |out: &Path| fs::metadata(out.join("data/part-00000.parquet")).expect("a table").ino();
    assert_eq!(inode(&out), inode(&new));

    let said = expect_exit(0, folder, "assemble out-retry2 --renderings 2 --out again");
    assert_same_result(&folder.join("again"), &calm);
    assert!(!said.contains("lacks") && !said.contains("lost"), "{said}");

    fs::rename(folder.join("moved"), folder.join("corpus")).expect("a folder");
    assert!(expect_exit(0, folder, &run_line(&url, "more", "--exclude out-retry2")).contains("nothing is new"));
    let shown = command(folder, "show out-retry2 declined_12").output().expect("it starts").stdout;
    assert!(String::from_utf8_lossy(&shown).contains("rejected by review: trivial"));

    for (line, problem) in [
        ("out --out calm", "another output"),
        ("out --out out/new", "outside"),
        ("corpus --out new", "no finished run"),
    ] {
        assert!(expect_exit(2, folder, &format!("retry {line}")).contains(problem), "{line}");
    }
    assert!(expect_exit(2, folder, &format!("retry out --out file://{}/new", out.display())).contains("outside"));
}

#[test]
fn it_warns_of_a_missing_table() {
    let (scene, url, refused) = scene_refusing(&[14]);
    let folder = scene.path();
    expect_exit(0, folder, &run_line(&url, "out", ""));
    refused.lock().expect("no panic").clear();

    let retry = |out: &str| expect_exit(0, folder, &format!("retry out --llm-url {url} --out {out}"));
    let said = retry("whole");
    assert!(!said.contains("missing"), "{said}");

    fs::remove_file(folder.join("out/data/part-00000.parquet")).expect("a table");
    let said = retry("damaged");
    assert!(said.contains("have changed since the run: 1, such as data/part-00000.parquet"), "{said}");
}

#[test]
fn it_works_after_parts_without_stages_and_in_a_store() {
    let (scene, url, refused) = scene_refusing(&[14, 15]);
    let folder = scene.path();
    expect_exit(0, folder, &run_line(&scene.url, "calm", "--format jsonl"));

    let out = format!("file://{}/out", folder.display());
    let flags = |part| format!("--format jsonl --no-stages --parts 2 --part {part}");
    let said = [0, 1].map(|part| expect_exit(0, folder, &run_line(&url, &out, &flags(part)))).concat();
    refused.lock().expect("no panic").clear();

    crash(folder, printed_command(&said), "part.renamed=2");
    crash(folder, printed_command(&said), "report.downloaded=1");
    expect_exit(0, folder, printed_command(&said));
    expect_exit(0, folder, printed_command(&said));
    assert_same_result(&folder.join("out-retry1"), &folder.join("calm"));
    assert_eq!(scene.asked("inputs").iter().filter(|prompt| prompt.contains("kept_14(")).count(), 2);
}

#[test]
fn it_works_on_a_fleet_and_for_derived_functions() {
    let (scene, url, refused) = scene_refusing(&[11, 14]);
    let fleet = Fleet::new(scene);
    let folder = fleet.scene.path();
    let _workers =
        [fleet.worker("worker-llm", &format!("--model any --llm-url {url}")), fleet.worker("worker-exec", "")];

    let flags = "--derive 1 --max-functions 5";
    expect_exit(0, folder, &run_line(&fleet.scene.url, "calm", flags));
    expect_exit(0, folder, &run_line(&url, "out", flags));
    assert_eq!(counts(&folder.join("out"))["rejected_by_reason"]["request_refused"], 2);

    refused.lock().expect("no panic").clear();
    fleet.expect_exit(0, "retry out --fleet --out new");
    assert_same_result(&folder.join("new"), &folder.join("calm"));
}

#[test]
fn the_writer_does_not_silently_replace_a_reviewer() {
    let (scene, url, refused) = scene_refusing(&[11]);
    let folder = scene.path();
    expect_exit(0, folder, &run_line(&url, "out", "--max-functions 2 --reviewer=--model=big"));

    refused.lock().expect("no panic").clear();
    let retry = format!("retry out --llm-url {url} --out new");
    assert!(expect_exit(2, folder, &retry).contains("--reviewer '--model big'"));
    expect_exit(0, folder, &format!("{retry} --reviewer=--model=big"));
    assert_eq!(counts(&folder.join("new"))["accepted"], 2);
}

#[test]
fn an_unusable_review_in_the_cache_is_asked_again_with_the_given_settings() {
    let is_mended = Arc::new(AtomicBool::new(false));
    let shared = Arc::clone(&is_mended);
    let code = [10, 11].map(|number| Course::Kept.numbered(number).source()).concat();
    let scene = Scene::new(&code, move |step, prompt| {
        let is_unusable = step != "inputs" && prompt.contains("kept_11") && !shared.load(Ordering::SeqCst);
        if is_unusable { "Hm.".into() } else { script::answer(prompt) }
    });
    assert_eq!(scene.run("out", "--writer openai --review on --cache cache").len(), 1);

    is_mended.store(true, Ordering::SeqCst);
    let retry = format!("retry out --llm-url {} --cache cache", scene.url);
    expect_exit(0, scene.path(), &format!("{retry} --out new"));
    assert_eq!((counts(&scene.path().join("new"))["accepted"].clone(), scene.asked("inputs").len()), (2.into(), 2));

    expect_exit(0, scene.path(), &format!("{retry} --max-tokens 2000 --out longer"));
    let identity: Value = json(&scene.path().join("longer/run.json"))["identity"].clone();
    assert_eq!((&identity["max_tokens"], &identity["retries"][0]["max_tokens"]), (&1024.into(), &2000.into()));
}

#[test]
fn a_retry_into_a_bucket_pays_for_nothing_twice_after_it_has_lost_its_work_folder() {
    let (scene, url, refused) = scene_refusing(&[10, 11, 14, 15, 18, 19]);
    let folder = scene.path();
    expect_exit(0, folder, &run_line(&url, "out", "").replace("--review on", "--review off"));
    refused.lock().expect("no panic").clear();
    let asked_before = scene.asked("inputs").len();

    let line = format!("retry out --llm-url {url} --out file://{}/new --work-dir work", folder.display());
    expect_exit(5, folder, &format!("{line} --max-tokens-total 3000"));
    fs::remove_dir_all(folder.join("work")).expect("the work folder");
    expect_exit(0, folder, &format!("{line} {}", crate::process::HIGH_LIMIT));

    assert_eq!(scene.asked("inputs").len(), asked_before + 6);
    assert_eq!(counts(&folder.join("new"))["accepted"], 12);
    assert!(crate::sizes::files_below(&folder.join("new/.retry")).is_empty());
}
