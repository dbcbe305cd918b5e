//! What becomes of stored state after one of its places is lost. `histories` tries random combinations.

use std::{
    fs,
    sync::{Arc, OnceLock, atomic::Ordering},
    time::Duration,
};

use serde_json::{Value, json};

use crate::{
    histories::{delete_visible, scene, write_corpus},
    operator::{Kind, Operator, Place},
    process::{Running, command, counts, crash, expect_exit, parts, wait_until},
    review::Scene,
};

const BUILTIN: &str = "run corpus --writer builtin --mutants 0 --shard-size 2 --out out";
const NO_REFUSAL: [&str; 0] = [];

fn operator(scene: &Scene, kind: Kind, has_batches: bool) -> Operator<'_> {
    write_corpus(&scene.path().join("corpus"), &[1, 2, 3, 4, 5, 6]);
    Operator::new(scene, kind, has_batches, "--shard-size 2")
}

#[test]
fn a_deleted_trial_leaves_neither_its_items_nor_its_settings() {
    for (kind, stop) in [(Kind::SharedIndex, "shard.done=1"), (Kind::Whole, "shard.done=1"), (Kind::Uploaded, "")] {
        let (scene, _) = scene();
        let mut whole = operator(&scene, kind, false);
        let mut trial = whole.clone();
        trial.settings += " --max-functions 2";
        assert_eq!(trial.start(0, stop).is_ok(), stop.is_empty());
        delete_visible(&whole.path(Place::Output));
        assert_eq!(whole.complete(), NO_REFUSAL, "{kind:?}");
        assert_eq!(counts(&whole.path(Place::Output))["samples"], 6, "{kind:?}");
    }
}

#[test]
fn a_process_that_outlives_its_output_leaves_the_next_run_alone() {
    for keeps_hidden_files in [false, true] {
        let may_answer = Arc::new(OnceLock::new());
        let gate = Arc::clone(&may_answer);
        let scene = Scene::new("def old(x):\n    return x * 2\n", move |_, _| {
            let () = *gate.wait();
            "```python\nexamples = [dict(x=1)]\n```".into()
        });
        let line = scene.line("out", "--writer openai --review off");
        let mut old = Running(command(scene.path(), &line).spawn().expect("it starts"));
        wait_until("the model is asked", Duration::from_secs(300), || !scene.asked("inputs").is_empty());
        let out = scene.path().join("out");
        write_corpus(&scene.path().join("corpus"), &[1, 2, 3]);
        if keeps_hidden_files {
            delete_visible(&out);
        } else {
            fs::rename(&out, scene.path().join("trash")).expect("a folder");
            crash(scene.path(), BUILTIN, "journal.synced=2");
        }
        may_answer.get_or_init(|| ());
        assert_eq!(old.wait(Duration::from_secs(300)), Some(3));
        expect_exit(0, scene.path(), BUILTIN);
        expect_exit(0, scene.path(), &BUILTIN.replace("--out out", "--out clean"));
        assert_eq!(parts(&out), parts(&scene.path().join("clean")));
    }
}

#[test]
fn the_answers_of_a_deleted_output_become_a_cache() {
    let (scene, paid_twice) = scene();
    let mut operator = operator(&scene, Kind::Parts, false);
    assert_eq!(operator.start(0, "shard.done=1"), Err(None));
    fs::remove_dir_all(operator.path(Place::Output)).expect("a folder");
    operator.settings += " --cache .case2code-sink/out/paid-answers";
    assert_eq!(operator.complete(), NO_REFUSAL);
    assert_eq!(paid_twice.load(Ordering::Relaxed), 0);
}

#[test]
fn a_lost_index_and_a_lost_work_folder_are_made_again_without_the_model() {
    let (scene, _) = scene();
    let mut operator = operator(&scene, Kind::SharedIndex, false);
    assert_eq!(operator.start(0, ""), Ok(()));
    // Each of its two shards has a manifest, records and a table. In any order, only a table is left.
    assert_eq!(operator.start(1, "upload.done=5"), Err(None));
    for place in [Place::Index, Place::Work] {
        fs::remove_dir_all(operator.path(place)).expect("a folder");
    }
    assert_eq!(operator.complete(), NO_REFUSAL);
    assert_eq!(counts(&operator.path(Place::Output))["samples"], 6);
    assert_eq!(scene.asked("inputs").len(), 6);
}

#[test]
fn a_batch_folder_may_move_and_serves_a_new_run() {
    let (scene, _) = scene();
    let mut operator = operator(&scene, Kind::Whole, true);
    assert_eq!(operator.start(0, "round=1"), Err(None));
    fs::rename(operator.path(Place::Batches), scene.path().join("moved")).expect("a folder");
    operator.names[Place::Batches as usize] = "moved".into();
    assert_eq!(operator.complete(), NO_REFUSAL);
    write_corpus(&scene.path().join("corpus"), &[10]);
    assert_eq!(operator.complete().len(), 1);
    assert_eq!(scene.asked("inputs").len(), 7);
}

#[test]
fn status_names_the_part_that_has_lost_a_file_and_its_job_makes_it_again() {
    let (scene, _) = scene();
    let mut operator = operator(&scene, Kind::Parts, false);
    assert_eq!(operator.start(0, ""), Ok(()));
    let out = operator.path(Place::Output);
    let before = parts(&out);
    fs::remove_file(out.join("data/part-00000.jsonl")).expect("a file");
    operator.corpus = "./corpus/";
    assert!(operator.start(1, "").is_err_and(|said| said.is_some_and(|said| said.contains("command of part 0"))));
    let status = command(scene.path(), "status out --json").output().expect("it starts");
    assert_eq!(serde_json::from_slice::<Value>(&status.stdout).expect("JSON")["missing"], json!([0]));
    assert_eq!(operator.start(0, ""), Ok(()));
    assert_eq!(parts(&out)["data/part-00000.jsonl"], before["data/part-00000.jsonl"]);
    assert_eq!(json!([counts(&out)["samples"], scene.asked("inputs").len()]), json!([6, 6]));
}

#[test]
fn two_runs_cannot_share_a_work_folder() {
    let folder = tempfile::tempdir().expect("a folder");
    write_corpus(&folder.path().join("corpus"), &[1, 2]);
    let flags = "--parts 2 --part 0 --shared-index index --collect-only --work-dir work";
    expect_exit(0, folder.path(), &format!("{BUILTIN} {flags}"));
    assert!(expect_exit(2, folder.path(), &format!("{BUILTIN}2 {flags}")).contains("another --work-dir"));
}

#[test]
fn of_parts_that_start_together_with_different_settings_only_one_goes_on() {
    for _ in 0..5 {
        let folder = tempfile::tempdir().expect("a folder");
        write_corpus(&folder.path().join("corpus"), &[1, 2, 3, 4]);
        let jobs = [0, 1, 2, 3].map(|part| {
            let line = format!("{BUILTIN} --parts 4 --part {part} --seed {part} --shared-index index --collect-only");
            Running(command(folder.path(), &line).spawn().expect("it starts"))
        });
        let mut codes = jobs.map(|mut job| job.wait(Duration::from_secs(300)));
        codes.sort();
        assert_eq!(codes, [0, 2, 2, 2].map(Some));
    }
}

#[test]
fn solve_and_vary_notice_lost_files_and_start_anew_in_an_emptied_folder() {
    let (scene, _) = scene();
    assert_eq!(operator(&scene, Kind::Whole, false).complete(), NO_REFUSAL);
    let solve = format!("solve out --attempts 1 --no-improve --model any --llm-url {}", scene.url);
    for (name, line, stop) in [("solved", &*solve, "solve.part_done=1"), ("varied", "vary --n 6", "journal.synced=1")] {
        let line = format!("{line} --out {name}");
        let out = scene.path().join(name);
        crash(scene.path(), &line, stop);
        fs::remove_dir_all(out.join("data")).expect("a folder");
        assert!(expect_exit(3, scene.path(), &line).contains("data/part-00000 is gone"));
        delete_visible(&out);
        expect_exit(0, scene.path(), &line);
        assert_eq!(dataset::output::read_samples(&out).expect("samples").len(), 6);
    }
}

#[test]
fn eval_names_old_answers_and_forgets_them_with_its_output() {
    let (scene, _) = scene();
    assert_eq!(operator(&scene, Kind::Whole, false).complete(), NO_REFUSAL);
    let line = format!("eval --data out --out scores --model any --llm-url {}", scene.url);
    let names_old_answers = || expect_exit(0, scene.path(), &line).contains("6 answers are old");
    assert_eq!([names_old_answers(), names_old_answers()], [false, true]);
    delete_visible(&scene.path().join("scores"));
    assert!(!names_old_answers());
}
