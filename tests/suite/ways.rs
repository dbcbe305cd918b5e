//! The scripted corpus takes every path of a function. Every way to run it gives the same bytes, also if it is interrupted.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use dataset::output::{read_rejections, read_samples};
use records::{Origin, reason::Reason, review::Attempt};
use review::Phase;
use serde_json::{Value, json};
use testing::script::{self, Course};

use crate::{
    batch_provider::{Fate, Provider},
    broker::Broker,
    chat,
    process::{HIGH_LIMIT, Running, command, counts, crash, expect_exit, parts},
    review::Scene,
    standing::json,
};

/// What a run makes samples of.
#[derive(Clone, Copy, Debug)]
enum Functions {
    Collected,
    Derived,
    /// The collected functions, with deductions and abductions too.
    AllTasks,
    /// The collected functions that give the first six samples.
    FirstSamples,
}

const BOTH: [Functions; 2] = [Functions::Collected, Functions::Derived];

impl Functions {
    fn scene(self) -> Scene {
        let Self::Derived = self else { return Scene::scripted(script::corpus(0)) };
        let courses = [Course::Mended, Course::Repaired, Course::Unusable, Course::Buggy];
        let mut parents =
            Vec::from_iter(courses.into_iter().zip(10..).map(|(course, number)| course.numbered(number).source()));
        // The function that is derived from this one is a duplicate.
        parents.push(Course::Kept.numbered(10).source());
        Scene::scripted(parents)
    }

    fn line(self, url: &str, out: &str) -> String {
        let flags = match self {
            Self::Collected => format!("--shard-size {}", script::SHARD_SIZE),
            Self::AllTasks => format!("--shard-size {} --task induction,deduction,abduction", script::SHARD_SIZE),
            Self::FirstSamples => format!("--shard-size {} --max-samples 6", script::SHARD_SIZE),
            Self::Derived => "--derive 1 --shard-size 1".into(),
        };
        format!("run corpus --out {out} --model any --llm-url {url} --slots 1 {flags}")
    }

    /// The output of an undisturbed run in one process. The file `log` is beside it.
    fn undisturbed(self) -> PathBuf {
        let folder = testing::shared_folder(&format!("undisturbed-{self:?}"), |folder| {
            let scene = self.scene();
            let mut run = command(scene.path(), &self.line(&scene.url, &folder.join("out").to_string_lossy()));
            let ended = run.env("CASE2CODE_LOG", "review=debug").output().expect("it starts");
            assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
            fs::write(folder.join("log"), ended.stderr).expect("a file");
        });
        folder.join("out")
    }

    fn assert_same_bytes(self, scene: &Scene, out: &str) {
        let expected = parts(&self.undisturbed());
        let found = parts(&scene.path().join(out));
        let names: BTreeSet<_> = expected.keys().chain(found.keys()).collect();
        let differing = Vec::from_iter(names.into_iter().filter(|name| expected.get(*name) != found.get(*name)));
        assert!(differing.is_empty(), "{self:?}, {out}: other bytes in {differing:?}");
        assert_eq!(counts(&scene.path().join(out)), counts(&self.undisturbed()), "{self:?}, {out}");
    }

    /// The reason of each rejection after collecting, by the name of its function.
    fn rejections(self) -> BTreeMap<String, Reason> {
        let rejections = read_rejections(&self.undisturbed()).expect("rejections");
        let named = rejections.iter().filter_map(|rejection| Some((rejection.record["name"].as_str()?, rejection)));
        named.map(|(name, rejection)| (name.to_owned(), rejection.reason)).collect()
    }
}

/// Stops a run at its budget, lets it crash several times, and then finishes it.
fn interrupt_and_finish(scene: &Scene, line: &str) {
    expect_exit(5, scene.path(), &format!("{line} --max-tokens-total 8000"));
    let line = &format!("{line} {HIGH_LIMIT}");
    for failpoint in ["journal.half_written=2", "part.renamed=1", "shard.done=1"] {
        crash(scene.path(), line, failpoint);
    }
    expect_exit(0, scene.path(), line);
}

#[test]
fn every_phase_of_a_review_is_reached() {
    let log = fs::read_to_string(Functions::AllTasks.undisturbed().with_file_name("log")).expect("a log");
    let events = log.lines().flat_map(serde_json::from_str::<Value>);
    let reached: BTreeSet<String> =
        events.filter_map(|event| Some(event["fields"]["phase"].as_str()?.into())).collect();
    assert_eq!(reached, BTreeSet::from_iter(Phase::all_names()), "add a course to crates/testing/src/script/");
}

#[test]
fn each_function_is_counted_with_its_tokens_at_the_step_that_ended_it() {
    let run = json(&Functions::Collected.undisturbed().join("run.json"));
    let steps = run["counts"]["by_step"].as_object().expect("steps");
    let reasons = Value::from_iter(steps.iter().map(|(name, step)| (name, step["reasons"].clone())));
    let expected = json!({
        "review": {"buggy": 3, "trivial": 1},
        "filters": {"duplicate": 1},
        "failed": {"request_failed": 1, "unreviewed": 1},
        "accepted": null,
    });
    assert_eq!(reasons, expected);

    // Only the tests of the model belong to no function.
    let tokens = |step: &Value| ["prompt_tokens", "completion_tokens"].map(|kind| step[kind].as_u64().expect("tokens"));
    let requests = run["usage"]["steps"].as_object().expect("steps").iter();
    let used: u64 = requests.filter(|(name, _)| *name != "exam").flat_map(|(_, step)| tokens(step)).sum();
    assert_eq!(steps.values().filter_map(|step| step["tokens"].as_u64()).sum::<u64>(), used, "{run:#}");
}

#[test]
fn each_function_ends_as_its_name_says() {
    let rejected = [
        ("mended_10", Reason::Duplicate),
        ("mended_11", Reason::Buggy),
        ("declined_13", Reason::Trivial),
        ("unusable_15", Reason::RequestFailed),
        ("unreviewed_16", Reason::Unreviewed),
        ("buggy_17", Reason::Buggy),
        ("badly_mended_18", Reason::Buggy),
    ];
    assert_eq!(Functions::Collected.rejections(), rejected.map(|(name, reason)| (name.to_owned(), reason)).into());
    let out = Functions::Collected.undisturbed();
    assert_eq!(counts(&out)["rejected_by_reason"]["duplicate"], 2);
    let samples = read_samples(&out).expect("samples");
    let names = |is_meant: fn(&records::Sample) -> bool| {
        Vec::from_iter(samples.iter().filter(|sample| is_meant(sample)).map(|sample| sample.function_name.as_str()))
    };
    assert_eq!(names(|sample| sample.traits.mended), ["mended_10", "mended_late_19"]);
    assert_eq!(names(|sample| sample.traits.rewritten), ["rewritten_20", "questioned_25"]);
    assert_eq!(names(|sample| !sample.traits.reviewed), [""; 0]);
    assert_eq!(names(|sample| sample.traits.generator.is_none()), ["rewritten_20", "searched_21"]);
    assert_eq!(names(|sample| sample.traits.blind_attempt == Attempt::Failed), ["unsolved_22"]);
    assert_eq!(names(|sample| sample.traits.blind_attempt == Attempt::Differed), ["misread_23"]);
    let questioned = names(|sample| sample.examples.iter().any(|call| call.origin == Some(Origin::Question)));
    assert!(questioned.contains(&"questioned_25"), "{questioned:?}");
    assert_eq!(crate::batches::usage(&out)["steps"]["repair"]["answers"], 2);

    let rejected = [
        ("unusable_12", Reason::RequestFailed),
        ("derived_buggy_13", Reason::Buggy),
        ("derived_kept_10", Reason::Duplicate),
    ];
    assert_eq!(Functions::Derived.rejections(), rejected.map(|(name, reason)| (name.to_owned(), reason)).into());
    let derived = read_samples(&Functions::Derived.undisturbed()).expect("samples");
    assert_eq!(Vec::from_iter(derived.iter().map(|sample| sample.traits.mended)), [true, false]);
    assert_eq!(counts(&Functions::Derived.undisturbed())["review"]["mended"], 1);
}

#[test]
fn one_process_gives_the_same_bytes() {
    for functions in BOTH {
        let scene = functions.scene();
        interrupt_and_finish(&scene, &functions.line(&scene.url, "interrupted"));
        functions.assert_same_bytes(&scene, "interrupted");
    }
}

#[test]
fn parts_give_the_same_bytes() {
    for functions in BOTH {
        let scene = functions.scene();
        let line = |out: &str, part: u32| format!("{} --parts 2 --part {part}", functions.line(&scene.url, out));
        std::thread::scope(|together| {
            together.spawn(|| expect_exit(0, scene.path(), &line("calm", 0)));
            together.spawn(|| expect_exit(0, scene.path(), &line("calm", 1)));
        });
        functions.assert_same_bytes(&scene, "calm");
        interrupt_and_finish(&scene, &line("interrupted", 0));
        crash(scene.path(), &line("interrupted", 1), "upload.done=3");
        fs::remove_dir_all(scene.path().join(".case2code-sink")).expect("the work folders");
        expect_exit(0, scene.path(), &line("interrupted", 1));
        functions.assert_same_bytes(&scene, "interrupted");
    }
}

#[test]
fn batches_give_the_same_bytes() {
    for functions in BOTH {
        let scene = functions.scene();
        let provider = Provider::start(&scene, |_, _| Fate::Answered);
        for (out, failpoints) in [("calm", &[][..]), ("interrupted", &["batch-sent=2", "shard.done=2"])] {
            let line = functions.line(&provider.url, out) + " --batch";
            failpoints.iter().for_each(|failpoint| crash(scene.path(), &line, failpoint));
            expect_exit(0, scene.path(), &line);
            functions.assert_same_bytes(&scene, out);
        }
    }
}

#[test]
fn a_fleet_gives_the_same_bytes() {
    let broker = Broker::shared();
    let url = broker.url();
    let scenes = BOTH.map(Functions::scene);
    let _workers = [
        Running::start("worker-llm", &["--amqp-url", &url, "--model", "any", "--llm-url", &scenes[0].url]),
        Running::start("worker-exec", &["--amqp-url", &url, "--slots", "1"]),
    ];
    for (functions, scene) in BOTH.into_iter().zip(&scenes) {
        let line = |out: &str| format!("{} --fleet --amqp-url {url}", functions.line(&scene.url, out));
        std::thread::scope(|together| {
            together.spawn(|| expect_exit(0, scene.path(), &line("calm")));
            together.spawn(|| interrupt_and_finish(scene, &line("interrupted")));
        });
        functions.assert_same_bytes(scene, "calm");
        functions.assert_same_bytes(scene, "interrupted");
    }
}

#[test]
fn a_fleet_gives_the_same_questions() {
    let broker = Broker::shared();
    let url = broker.url();
    let scene = Functions::AllTasks.scene();
    let _workers = [
        Running::start("worker-llm", &["--amqp-url", &url, "--model", "any", "--llm-url", &scene.url]),
        Running::start("worker-exec", &["--amqp-url", &url, "--slots", "1"]),
    ];

    let line = format!("{} --fleet --amqp-url {url}", Functions::AllTasks.line(&scene.url, "out"));
    interrupt_and_finish(&scene, &line);
    Functions::AllTasks.assert_same_bytes(&scene, "out");
    let samples = read_samples(&scene.path().join("out")).expect("samples");
    assert!(samples.iter().any(|sample| sample.task == "abduction"));
    assert_eq!(samples.iter().find(|sample| assemble::questions::is_unchecked(sample)), None);
}

#[test]
fn max_samples_gives_the_same_bytes_in_every_way() {
    let functions = Functions::FirstSamples;
    let all = read_samples(&Functions::Collected.undisturbed()).expect("samples");
    assert_eq!(read_samples(&functions.undisturbed()).expect("samples"), all[..6]);

    let broker = Broker::shared();
    let url = broker.url();
    let scene = functions.scene();
    let _workers = [
        Running::start("worker-llm", &["--amqp-url", &url, "--model", "any", "--llm-url", &scene.url]),
        Running::start("worker-exec", &["--amqp-url", &url, "--slots", "1"]),
    ];
    for (out, flags) in [("alone", String::new()), ("fleet", format!("--fleet --amqp-url {url}"))] {
        interrupt_and_finish(&scene, &format!("{} {flags}", functions.line(&scene.url, out)));
        functions.assert_same_bytes(&scene, out);
    }
}

/// The model waits with the first function, until the sink has saved its copy and written the shard between them.
#[test]
fn a_copy_that_is_finished_before_the_mended_function_is_a_duplicate() {
    let subject = Course::Mended.numbered(10);
    let scene = Scene::scripted(vec![subject.source(), script::filler(1), subject.without_bug()]);
    let state = scene.path().join("out/.state");
    let complete = Arc::clone(&scene.complete);
    let url = chat::serve(async move |body: String| {
        let has_copy = || ["journal-00002.jsonl", "keys-00002.json"].iter().any(|name| state.join(name).exists());
        while body.contains("items[1:]") && !has_copy() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        complete(body)
    });
    expect_exit(0, scene.path(), &format!("run corpus --out out --model any --llm-url {url} --shard-size 1"));
    let samples = read_samples(&scene.path().join("out")).expect("samples");
    assert_eq!(Vec::from_iter(samples.iter().map(|sample| sample.traits.mended)), [true]);
}
