//! `run --max-samples` makes the first samples of a corpus, and a small run says how much of the corpus it has seen.

use std::{fs, path::Path};

use dataset::output::read_samples;
use testing::script::Course;

use crate::{
    batch_provider::{Fate, Provider},
    process::{command, corpus, counts, crash, expect_exit, parts},
    review::Scene,
};

const RUN: &str = "run corpus.jsonl --writer builtin --mutants 0 --shard-size 25";

/// A folder with a corpus of 100 rows, and with all its samples in `all`.
fn folder_with_full_run(flags: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    fs::rename(corpus(folder.path(), 100), folder.path().join("corpus.jsonl")).expect("a corpus");
    expect_exit(0, folder.path(), &format!("{RUN} --out all {flags}"));
    folder
}

fn ids(out: &Path) -> Vec<String> {
    read_samples(out).expect("samples").into_iter().map(|sample| sample.id).collect()
}

#[test]
fn a_run_ends_with_the_function_that_fills_it_and_the_next_one_goes_on_there() {
    let temporary = folder_with_full_run("--renderings 2");
    let folder = temporary.path();
    let all = ids(&folder.join("all"));

    let said = expect_exit(0, folder, &format!("{RUN} --renderings 2 --max-samples 41 --out first"));
    assert_eq!(ids(&folder.join("first")), all[..42]);
    let last_row: u64 = all[41].trim_start_matches("row-").split('/').next().expect("a row").parse().expect("a number");
    assert_eq!(counts(&folder.join("first"))["items"], last_row + 1);

    let advice = format!("--sample 0.{}", last_row + 1);
    let report = fs::read_to_string(folder.join("first/report.html")).expect("a report");
    assert!(said.contains(&advice) && report.contains(&advice), "{said}");

    let said = expect_exit(0, folder, &format!("{RUN} --renderings 2 --max-samples 500 --exclude first --out rest"));
    assert_eq!(ids(&folder.join("rest")), all[42..]);
    assert!(said.contains(&format!("run out at {} of the 500 samples", all.len() - 42)) && !said.contains("--sample"));

    let refusal = expect_exit(2, folder, &format!("{RUN} --max-samples 41 --out all --renderings 2"));
    assert!(refusal.contains("max_samples"), "{refusal}");
}

#[test]
fn a_crash_at_any_step_changes_no_byte() {
    let temporary = folder_with_full_run("");
    let folder = temporary.path();
    // With the first count, the run ends at the last item of a shard.
    let in_first_shard = ids(&folder.join("all")).iter().position(|id| id == "row-49").expect("a sample") + 1;

    for count in [in_first_shard, in_first_shard + 3] {
        let line = |out: &str| format!("{RUN} --max-samples {count} --out {out}-{count}");
        expect_exit(0, folder, &line("calm"));
        for failpoint in ["journal.half_written=1", "shard.done=1", "part.renamed=1", "shard.done=1"] {
            crash(folder, &line("crashed"), failpoint);
        }
        expect_exit(0, folder, &line("crashed"));

        let [calm, crashed] = ["calm", "crashed"].map(|out| folder.join(format!("{out}-{count}")));
        assert!(parts(&calm) == parts(&crashed) && ids(&calm).len() == count, "{count}");
        assert_eq!(counts(&calm), counts(&crashed));
    }
}

#[test]
fn parts_make_equal_shares() {
    let temporary = folder_with_full_run("");
    let folder = temporary.path();
    for part in 0..2 {
        expect_exit(0, folder, &format!("{RUN} --max-samples 9 --parts 2 --part {part} --out out"));
    }

    let all = ids(&folder.join("all"));
    let second_shard = all.iter().position(|id| id == "row-25").expect("a sample");
    assert_eq!(ids(&folder.join("out")), [&all[..5], &all[second_shard..][..5]].concat());
}

#[test]
fn only_needed_functions_are_paid_for_also_in_batches() {
    let courses = [Course::Kept, Course::Declined].into_iter().cycle();
    let scene = Scene::scripted(courses.zip(10..70).map(|(course, number)| course.numbered(number).source()).collect());
    let line = |out: &str| format!("run corpus --out {out} --model any --writer openai --review on --max-samples 4");

    expect_exit(0, scene.path(), &format!("{} --llm-url {}", line("direct"), scene.url));
    let asked = scene.asked("inputs").len();
    assert!((7..15).contains(&asked), "{asked}");

    let provider = Provider::start(&scene, |_, _| Fate::Answered);
    expect_exit(0, scene.path(), &format!("{} --llm-url {} --batch", line("batched"), provider.url));
    assert_eq!(ids(&scene.path().join("batched")), ids(&scene.path().join("direct")));
}

#[test]
fn a_run_that_has_its_samples_ends_although_most_functions_have_failed() {
    let course_of = |number| if number < 35 { Course::Unreviewed } else { Course::Kept };
    let scene = Scene::scripted((10..60).map(|number| course_of(number).numbered(number).source()).collect());
    let line =
        format!("run corpus --out out --model any --llm-url {} --writer openai --review on --max-samples 2", scene.url);

    // Each stop doubles the failures that the next start tolerates.
    let has_finished = (0..4).any(|_| command(scene.path(), &line).output().expect("it starts").status.success());
    assert!(has_finished && counts(&scene.path().join("out"))["samples"] == 2);
}

#[test]
fn every_limit_says_how_much_of_the_input_was_seen() {
    let scene = Scene::scripted((10..50).map(|number| Course::Kept.numbered(number).source()).collect());
    let folder = scene.path();
    let run = format!("run corpus --model any --llm-url {} --writer openai --review off", scene.url);

    let said = expect_exit(0, folder, &format!("{run} --max-functions 4 --out few"));
    assert!(said.contains("about 10% of its input") && said.contains("--sample 0.10 "), "{said}");

    let said = expect_exit(5, folder, &format!("{run} --max-tokens-total 3000 --out cheap"));
    expect_exit(0, folder, "report cheap");
    let report = fs::read_to_string(folder.join("cheap/report.html")).expect("a report");
    assert!(said.contains("--sample 0.") && report.contains("--sample 0."), "{said}");
}

#[test]
fn a_run_finishes_if_its_last_function_also_spends_the_budget() {
    let scene = crate::healing::scene_with(12);
    let run = format!("run corpus --model any --llm-url {} --writer openai --review off --max-samples 3", scene.url);

    // The first function may always begin, and each takes 1,000 tokens.
    expect_exit(0, scene.path(), &format!("{run} --max-tokens-total 2900 --out out"));
    assert_eq!(counts(&scene.path().join("out"))["samples"], 3);
}
