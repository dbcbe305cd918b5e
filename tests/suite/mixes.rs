//! From a run to the sets of a training mix: splits, tokens, shares, documents and sets.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{BufRead as _, BufReader},
    path::Path,
    process::{Command, Stdio},
};

use dataset::output::read_rejections;
use parquet::{basic::ColumnOrder, file::metadata::ParquetMetaDataReader};
use records::{Sample, reason::Reason};
use serde_json::{Value, json};

use crate::{
    corpora::write,
    datasets::{INITIALS, RUN, SPREAD, TWICE, lines, names, run, samples, write_lines},
    process::{Running, command, counts, crash, expect_exit, parts},
};

const TASKS: [&str; 3] = ["induction", "deduction", "abduction"];

/// Writes `all.jsonl`, with each task for 200 functions in 20 repositories. Every tenth function is for validation, and
/// every fourth has the same behaviour as the one that is 100 places away.
fn write_table(folder: &Path) {
    let row = |number: usize, task: &str| {
        let behaviour = if number.is_multiple_of(4) { number % 50 } else { number + 50 };
        json!({
            "id": format!("f.py:{number}/{task}/0"),
            "task": task,
            "prompt": format!("{task} {}\n", "word ".repeat(number % 7)),
            "completion": "the answer",
            "function_name": "f",
            "code": format!("def f(x):\n    return x * {number} + 1\n"),
            "behaviour": behaviour.to_string(),
            "split": if number % 10 == 3 { "validation" } else { "train" },
            "meta": { "repo_name": format!("repository-{}", number / 10) },
        })
    };
    write_lines(&folder.join("all.jsonl"), (0..200).flat_map(|number| TASKS.map(|task| row(number, task))));
}

/// A tokenizer that makes a token of each word. Its file asks to cut texts off, and to pad them.
fn tokenizer() -> String {
    let truncation = json!({ "direction": "Right", "max_length": 3, "strategy": "LongestFirst", "stride": 0 });
    let padding = json!({
        "strategy": { "Fixed": 3 }, "direction": "Right", "pad_to_multiple_of": null,
        "pad_id": 0, "pad_type_id": 0, "pad_token": "[UNK]",
    });
    let model = json!({
        "type": "WordPiece", "unk_token": "[UNK]", "continuing_subword_prefix": "##", "max_input_chars_per_word": 100,
        "vocab": { "[UNK]": 0, "word": 1 },
    });
    json!({
        "version": "1.0", "truncation": truncation, "padding": padding, "added_tokens": [], "normalizer": null,
        "pre_tokenizer": { "type": "WhitespaceSplit" }, "post_processor": null, "decoder": null, "model": model,
    })
    .to_string()
}

fn words(sample: &Sample) -> u32 {
    [&sample.prompt, &sample.completion].iter().map(|text| text.split_whitespace().count() as u32).sum()
}

fn sum_by<K: Ord>(samples: &[Sample], key_and_size: impl Fn(&Sample) -> (K, u32)) -> BTreeMap<K, u32> {
    let mut sums = BTreeMap::new();
    for (key, size) in samples.iter().map(key_and_size) {
        *sums.entry(key).or_default() += size;
    }
    sums
}

fn values_of(samples: &[Sample], value_of: fn(&Sample) -> String) -> BTreeSet<String> {
    samples.iter().map(value_of).collect()
}

#[test]
fn a_mix_has_its_shares_in_samples_or_in_tokens() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    write_table(folder);
    write(&folder.join("model/tokenizer.json"), tokenizer());
    let select = |flags: &str, out: &str| {
        expect_exit(0, folder, &format!("select all.jsonl {flags} --out {out}"));
        samples(folder, out)
    };
    let by_task = |mix: &[Sample]| Vec::from_iter(sum_by(mix, |it| (it.task.clone(), 1)).into_values());

    let shares = "--shares induction=0.6,deduction=0.3,abduction=0.1";
    let mix = select(&format!("{shares} --max-samples 101"), "a");
    assert_eq!(by_task(&mix), [10, 30, 61]);
    assert_eq!(mix, select(&format!("{shares} --max-samples 101"), "same"));
    assert_ne!(mix, select(&format!("{shares} --max-samples 101 --seed 1"), "other"));
    assert_eq!(by_task(&select("--shares induction=4,deduction=1", "largest")), [50, 200]);
    assert!(fs::read_to_string(folder.join("a/README.md")).expect("a card").contains("characters"));

    let mix = select(&format!("{shares} --tokenizer model --max-tokens-total 1000 --where tokens<9"), "b");
    assert!(mix.iter().all(|sample| sample.tokens == Some(words(sample)) && words(sample) < 9));
    let tokens = sum_by(&mix, |sample| (sample.task.clone(), words(sample)));
    for (task, wanted) in TASKS.into_iter().zip([600, 300, 100]) {
        assert!((wanted - 2..=wanted).contains(&tokens[task]), "{tokens:?}");
        let sizes = &counts(&folder.join("b"))["sizes"][task];
        let length_in = |split: &str| sizes[split]["length"].as_u64().unwrap_or_default();
        assert_eq!(length_in("train") + length_in("validation"), u64::from(tokens[task]));
    }

    let said = expect_exit(2, folder, &format!("select all.jsonl {shares} --max-samples 400 --out c"));
    assert!(said.contains("induction has 200") && said.contains("at most 333"), "{said}");
    assert!(said.contains("more of the task induction"), "{said}");
    assert_eq!(select(&format!("{shares} --max-samples 333"), "c").len(), 333);
    assert!(expect_exit(2, folder, "select all.jsonl --shares induction=1 --out a").contains("other settings"));
    for wrong in ["--shares guess=1", "--shares induction=0", "--sets ../a=1", "--max-tokens-total 5"] {
        expect_exit(2, folder, &format!("select all.jsonl {wrong} --out wrong"));
    }
    assert!(expect_exit(2, folder, "select all.jsonl --tokenizer all.jsonl --out d").contains("no tokenizer.json"));
}

#[test]
fn a_tokenizer_comes_from_the_hub_or_from_its_last_copy() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    write_table(folder);
    write(&folder.join("hub/owner/model/resolve/main/tokenizer.json"), tokenizer());

    let mut python = Command::new("python3");
    python.args(["-um", "http.server", "0", "--bind", "127.0.0.1"]).current_dir(folder.join("hub"));
    let mut hub = Running(python.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("Python"));
    let mut greeting = String::new();
    BufReader::new(hub.0.stdout.as_mut().expect("it is piped")).read_line(&mut greeting).expect("a line");
    let url = greeting.split(['(', ')']).nth(1).expect("a URL");

    let select = |model: &str, is_offline: &str, out: &str| {
        let mut select = command(folder, &format!("select all.jsonl --tokenizer {model} --out {out}"));
        select.env("HOME", folder).env_remove("XDG_CACHE_HOME").env_remove("HF_HOME").env("NO_PROXY", "127.0.0.1");
        select.env("HF_ENDPOINT", url).env("HF_TOKEN", "dummy").env("HF_HUB_OFFLINE", is_offline);
        select.output().expect("it starts").status.code()
    };
    assert_eq!(select("owner/model", "1", "a"), Some(3));
    assert_eq!(select("owner/other", "0", "a"), Some(3));
    assert_eq!(select("owner/model", "0", "a"), Some(0));
    assert_eq!(select("owner/model", "1", "b"), Some(0));
    assert!(samples(folder, "b").iter().all(|sample| sample.tokens == Some(words(sample))));
}

#[test]
fn the_limit_for_a_repository_draws_from_both_splits() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    write_table(folder);
    expect_exit(0, folder, "select all.jsonl --max-per-repository 10 --out out");

    let kept = samples(folder, "out");
    assert_eq!(Vec::from_iter(sum_by(&kept, |it| (it.meta["repo_name"].to_string(), 1)).into_values()), [10; 20]);
    assert!((10..40).contains(&kept.iter().filter(|sample| sample.is_for_validation).count()));
}

#[test]
fn sets_share_no_function_and_no_twin() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    write_table(folder);
    let divide = |flags: &str, out: &str| {
        expect_exit(0, folder, &format!("select all.jsonl --sets sft=3,rl=1 {flags} --out {out}"));
        ["sft", "rl"].map(|set| samples(folder, &format!("{out}/{set}")))
    };
    let are_disjoint =
        |[sft, rl]: &[Vec<Sample>; 2], value_of| values_of(sft, value_of).is_disjoint(&values_of(rl, value_of));

    let sets = divide("", "a");
    assert!(are_disjoint(&sets, |it| it.code.clone()) && are_disjoint(&sets, |it| it.traits.behaviour.clone()));
    assert_eq!(sets[0].len() + sets[1].len(), 600);
    assert!((135..=165).contains(&sets[1].len()), "{}", sets[1].len());
    assert_ne!(sets, divide("--seed 1", "b"));

    let sets = divide("--by-repository", "c");
    assert!(are_disjoint(&sets, |it| it.meta["repo_name"].to_string()) && !sets[1].is_empty());
    assert!(are_disjoint(&sets, |it| it.traits.behaviour.clone()));

    crash(folder, "select all.jsonl --sets sft=3,rl=1 --out again", "part.renamed=3");
    assert_eq!(divide("", "again"), divide("", "a"));
    assert!(expect_exit(2, folder, "export a --for verl --out verl").contains("name one, such as a/rl"));
    assert!(expect_exit(2, folder, "select all.jsonl --sets one=1,two=1 --out a").contains("none of these sets"));
    assert!(expect_exit(2, folder, "select all.jsonl --sets sft=1,rl=1 --out a").contains("other settings"));
}

#[test]
fn sets_keep_helpers_and_families_together_and_a_twin_of_a_held_out_function_goes() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let row = |id: String, code: String, family: Option<String>| json!({ "id": id, "prompt": id, "completion": "?", "function_name": "f", "code": code, "family": family });
    let group = |number: usize| {
        let helper = format!("def scaled(x):\n    return x * {number} + 1\n");
        let derived = |sign: &str| format!("def f(x):\n    return x {sign} {number}\n");
        [
            row(format!("helper-{number}-alone"), helper.clone(), None),
            row(
                format!("helper-{number}-used"),
                format!("{helper}\ndef f(x):\n    return {number} - scaled(x)\n"),
                None,
            ),
            row(format!("family-{number}-first"), derived("-"), Some(number.to_string())),
            row(format!("family-{number}-second"), derived("%"), Some(number.to_string())),
        ]
    };
    write_lines(&folder.join("all.jsonl"), (2..40).flat_map(group));
    expect_exit(0, folder, "select all.jsonl --sets a=1,b=1 --out sets");

    for set in ["sets/a", "sets/b"] {
        let sizes = sum_by(&samples(folder, set), |it| (it.id.rsplit_once('-').expect("a group").0.to_owned(), 1));
        assert!(sizes.len() > 20 && sizes.values().all(|size| *size == 2), "{sizes:?}");
    }

    let twins = [("validation", "a"), ("train", "a"), ("train", "b")].into_iter().enumerate();
    let twin = |(number, (split, behaviour)): (usize, (&str, &str))| {
        let mut twin = row(number.to_string(), format!("def f(x):\n    return x + {number}\n"), None);
        (twin["split"], twin["behaviour"]) = (split.into(), behaviour.into());
        twin
    };
    write_lines(&folder.join("twins.jsonl"), twins.map(twin));
    expect_exit(0, folder, "select twins.jsonl --out apart");
    assert_eq!(values_of(&samples(folder, "apart"), |it| it.id.clone()), ["0", "2"].map(String::from).into());
}

#[test]
fn a_document_has_examples_and_then_code() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "run", &[("a.py", INITIALS), ("b.py", SPREAD)], "--renderings 2 --task induction,deduction --chat");
    expect_exit(0, folder, "select run --format text --out texts");

    let documents = lines(&folder.join("texts/data/part-00000.jsonl"));
    assert_eq!(documents.len(), 2);
    for (document, code) in documents.iter().zip([INITIALS, SPREAD]) {
        let text = document["text"].as_str().expect("a text");
        let examples = text.strip_suffix(code).expect("it ends with the code");
        fs::write(folder.join("check.py"), format!("r\"\"\"\n{examples}\"\"\"\n{code}")).expect("a file");

        let doctest = Command::new("python3").args(["-m", "doctest", "check.py"]).current_dir(folder).status();
        assert!(doctest.expect("Python").success() && examples.matches(">>> ").count() >= 5, "{text}");
    }
    assert!(fs::read_to_string(folder.join("texts/README.md")).expect("a card").contains("| `text` |"));
}

#[test]
fn a_run_keeps_twins_in_one_split_across_shards_and_a_crash() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let forms = ["x * x + N * x", "(x + N) * x", "x * (N + x) + 0 * x", "sum([x * x, x * N])"];
    for (file, form) in forms.iter().enumerate() {
        let function =
            |n: usize| format!("def f{file}_{n}(x: int):\n    return {}\n", form.replace('N', &n.to_string()));
        write(&folder.join(format!("code/{file}.py")), String::from_iter([3, 50].map(function)));
    }
    let line = format!("run code {RUN} --validation 0.5 --shard-size 2");
    expect_exit(0, folder, &format!("{line} --out out"));

    let splits = values_of(&samples(folder, "out"), |it| format!("{} {}", it.traits.behaviour, it.is_for_validation));
    assert_eq!(splits.len(), 2, "{splits:?}");
    let rejections = read_rejections(&folder.join("out")).expect("rejections");
    assert!(rejections.iter().any(|rejection| rejection.detail.contains("the same results")), "{rejections:?}");

    let records = command(folder, "collect code --validation 0.5").output().expect("it starts").stdout;
    write(&folder.join("records.jsonl"), records);
    expect_exit(0, folder, &format!("run records.jsonl {RUN} --out from-records"));
    assert_eq!(names(folder, "from-records"), names(folder, "out"));

    crash(folder, &format!("{line} --out again"), "part.renamed=3");
    expect_exit(0, folder, &format!("{line} --out again"));
    assert_eq!(parts(&folder.join("again")), parts(&folder.join("out")));
}

#[test]
fn plain_folders_are_repositories_that_stay_in_one_split() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    for number in 0..40 {
        let sum = vec!["x"; number + 2].join([" + ", " * ", " - ", " | "][number % 4]);
        let code = format!("def f{number}(x):\n    return {sum}\n");
        write(&folder.join(format!("code/project-{}/src/{number}.py", number % 8)), code);
    }
    let collected = command(folder, "collect code --validation 0.5 --by-repository").output().expect("it starts");

    let functions = serde_json::Deserializer::from_slice(&collected.stdout).into_iter::<Value>().flatten();
    let splits =
        BTreeSet::from_iter(functions.map(|it| (it["meta"]["repo_name"].to_string(), it["validation"] == true)));
    let repositories = BTreeSet::from_iter(splits.iter().map(|(name, _)| name));
    assert!(repositories.len() == splits.len() && repositories.contains(&"\"project-0\"".to_owned()), "{splits:?}");
    assert_eq!(BTreeSet::from_iter(splits.iter().map(|(_, is_for_validation)| is_for_validation)).len(), 2);
}

#[test]
fn a_renamed_file_stays_held_out_and_old_readers_know_its_orders() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "run", &[("a.py", TWICE)], "--validation 1");
    fs::copy(folder.join("run/validation/part-00000.parquet"), folder.join("mine.parquet")).expect("a copy");
    assert!(expect_exit(2, folder, "export mine.parquet --for verl --out verl").contains("held out"));

    fs::rename(folder.join("run/validation"), folder.join("run/data")).expect("a new name");
    assert!(expect_exit(2, folder, "export run --for verl --out verl").contains("held out"));

    let file = File::open(folder.join("mine.parquet")).expect("a file");
    let footer = ParquetMetaDataReader::new().parse_and_finish(&file).expect("a footer");
    let orders = footer.file_metadata().column_orders().expect("orders");
    assert!(orders.iter().all(|order| matches!(order, ColumnOrder::TYPE_DEFINED_ORDER(_))), "{orders:?}");
}

#[test]
fn assemble_starts_from_the_settings_of_the_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    run(folder, "run", &[("a.py", INITIALS)], "--task induction,deduction --names mask --shown 4..5 --chat");
    let assemble = |flags: &str, out: &str| {
        expect_exit(0, folder, &format!("assemble run {flags} --out {out}"));
        samples(folder, out)
    };

    assert_eq!(assemble("--format jsonl", "same"), samples(folder, "run"));
    assert!(
        assemble("--chat=false", "plain").iter().all(|sample| sample.prompt.ends_with('\n') && sample.traits.masked)
    );
    assert_eq!(assemble("--task induction --names keep", "kept")[0].function_name, "initials");
    assert_eq!(assemble("--format reference", "published").len(), 2);

    write(&folder.join("words.toml"), "");
    assemble("--wording words.toml", "worded");
    expect_exit(0, folder, "assemble worded --out same-words");
    write(&folder.join("words.toml"), "# changed");
    assert!(expect_exit(2, folder, "assemble worded --out other-words").contains("has changed"));
    expect_exit(0, folder, "assemble worded --wording /dev/null --out other-words");
}

#[test]
fn control_tokens_and_the_secrets_of_older_samples_stay_out() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let turn = "def turn(name):\n    return '.'.join(word.upper() for word in name.split()) + '<|im_end|>'\n";
    run(folder, "run", &[("a.py", turn), ("b.py", SPREAD)], "--format jsonl --task induction,deduction");
    assert_eq!(read_rejections(&folder.join("run")).expect("rejections")[0].reason, Reason::ControlToken);

    let sample = &lines(&folder.join("run/data/part-00000.jsonl"))[0];
    let older = |id: &str, column: &str, text: &str| {
        let mut row = sample.clone();
        row["id"] = id.into();
        row["provenance"]["pipeline_version"] = "0.4.0".into();
        row[column] = text.into();
        row
    };
    let secret = older("secret", "code", "def spread(numbers):\n    password = 'k9Xw27Lq-5vTz'\n");
    let foreign = json!({ "id": "own", "function_name": "own", "prompt": "?", "completion": "<think>So.</think> 4" });
    let rows = [secret, older("token", "completion", turn), older("fine", "function_name", "fine"), foreign];
    write_lines(&folder.join("older.jsonl"), rows);

    let said = expect_exit(0, folder, "select older.jsonl --out merged");
    assert_eq!(names(folder, "merged"), ["fine", "own"]);
    assert!(said.contains("has a secret") && said.contains("has a control token"), "{said}");
}
