//! Answers as other tools write them, batches, and the recipes of the dataset cards.

use std::{fs, path::Path, process::Command};

use dataset::output::read_samples;
use records::Sample;
use runtime::random::Random;
use serde_json::{Value, json};

use crate::{
    chat,
    process::{counts, expect_exit, parts},
};

const CODE: &str = "def fee(weight: int):\n    if weight > 11:\n        return weight * 3\n    return weight + 1\n";
const SOLVE: &str = "solve out --format jsonl --no-improve --model m";

fn dataset(tasks: &str) -> (tempfile::TempDir, Vec<Sample>) {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("code.py"), CODE).expect("a file");
    expect_exit(0, folder.path(), &format!("run code.py --out out --writer builtin --task {tasks}"));
    let samples = read_samples(&folder.path().join("out")).expect("samples");
    (folder, samples)
}

fn write(path: &Path, rows: &[Value]) {
    fs::write(path, rows.iter().map(|row| format!("{row}\n")).collect::<String>()).expect("a file");
}

fn rows(file: &Path) -> Vec<Value> {
    fs::read_to_string(file).unwrap_or_default().lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

fn pass_rates(out: &Path) -> Vec<(u32, Option<f64>)> {
    let samples = read_samples(out).expect("samples").into_iter();
    samples.filter_map(|it| it.difficulty).map(|it| (it.attempts, it.pass_rate)).collect()
}

struct Attempt {
    thoughts: String,
    text: String,
    is_cut_off: bool,
    is_right: bool,
}

impl Attempt {
    /// Its thoughts always have the other verdict. One that is cut off would be right.
    fn random(sample: &Sample, number: usize, random: &mut Random) -> Self {
        let (is_cut_off, is_right) = [(false, true), (false, false), (true, false)][(number + random.below(2)) % 3];
        let (right, wrong) =
            (format!("Try {number}.\n{}", sample.completion), "```python\ndef fee(weight): fee(-99)\n```".to_owned());
        let (thoughts, text) = if is_right || is_cut_off { (wrong, right) } else { (right, wrong) };
        Self { thoughts, text, is_cut_off, is_right }
    }

    fn reason(&self, [stop, length]: [&'static str; 2]) -> &'static str {
        if self.is_cut_off { length } else { stop }
    }

    fn finish(&self) -> &'static str {
        self.reason(["stop", "length"])
    }

    fn tagged(&self) -> String {
        format!("<think>{}</think>{}<|im_end|>", self.thoughts, self.text)
    }

    /// For forms without a finish reason.
    fn marked(&self) -> String {
        if self.is_cut_off { format!("<think>{}", self.text) } else { self.tagged() }
    }

    fn message(&self) -> Value {
        json!({ "role": "assistant", "content": self.text, "reasoning_content": self.thoughts })
    }

    fn choice(&self) -> Value {
        json!({ "message": self.message(), "finish_reason": self.finish() })
    }
}

type Form = fn(&Sample, &[Attempt]) -> Vec<Value>;

fn each(attempts: &[Attempt], value: impl Fn(&Attempt) -> Value) -> Vec<Value> {
    attempts.iter().map(value).collect()
}

const FORMS: [(&str, Form); 15] = [
    ("rows", |s, all| {
        each(
            all,
            |it| json!({ "id": s.id, "completion": it.text, "reasoning": it.thoughts, "finish_reason": it.finish() }),
        )
    }),
    ("null", |s, all| {
        each(
            all,
            |it| json!({ "id": s.id, "completion": (!it.is_cut_off).then_some(&it.text), "finish_reason": { "type": it.finish() } }),
        )
    }),
    ("published", |s, all| {
        each(
            all,
            |it| json!({ "gen_answer_id": s.id, "completions": it.text.clone() + it.reason(["", "<|NONSTOP|>"]) }),
        )
    }),
    ("open-r1", |s, all| {
        let (texts, reasons) = (each(all, |it| json!(it.tagged())), each(all, |it| json!(it.finish())));
        vec![
            json!({ "id": s.id, "prompt": s.prompt, "completion": s.completion, "generations": texts, "finish_reasons": reasons }),
        ]
    }),
    ("kept-columns", |s, all| {
        each(all, |it| json!({ "id": s.id, "completion": s.completion, "response": it.marked() }))
    }),
    ("lm-eval", |s, all| {
        let row = |filter| json!({ "doc_id": 0, "doc": { "id": s.id }, "filter": filter, "resps": [each(all, |it| json!(it.marked()))] });
        vec![row("none"), row("strict")]
    }),
    ("list-as-text", |s, all| {
        vec![json!({ "id": s.id, "completion": json!(each(all, |it| json!(it.marked()))).to_string() })]
    }),
    ("choices", |s, all| vec![json!({ "id": s.id, "completion": each(all, Attempt::choice) })]),
    ("messages", |s, all| {
        vec![
            json!({ "id": s.id, "completions": each(all, |it| json!({ "role": "assistant", "content": it.marked() })) }),
        ]
    }),
    ("conversations", |s, all| {
        each(
            all,
            |it| json!({ "id": s.id, "messages": [{ "role": "user", "content": s.completion }, it.message()], "finish_reason": it.finish() }),
        )
    }),
    ("batch", |s, all| {
        let row =
            |response, error| json!({ "id": "batch_req_1", "custom_id": s.id, "response": response, "error": error });
        let answered = json!({ "status_code": 200, "body": { "choices": each(all, Attempt::choice) } });
        let refused = json!({ "status_code": 400, "body": { "error": { "message": "no" } } });
        vec![
            row(answered, Value::Null),
            row(refused, Value::Null),
            row(Value::Null, json!({ "code": "batch_expired" })),
        ]
    }),
    ("responses", |s, all| {
        each(all, |it| {
            let thoughts = json!({ "type": "reasoning", "summary": [{ "type": "summary_text", "text": it.thoughts }] });
            let text = json!({ "type": "message", "role": "assistant", "content": [{ "type": "output_text", "text": it.text }] });
            let details = it.is_cut_off.then(|| json!({ "reason": "max_output_tokens" }));
            json!({ "custom_id": s.id, "response": { "body": { "output": [thoughts, text], "incomplete_details": details } } })
        })
    }),
    ("anthropic", |s, all| {
        each(all, |it| {
            let content = json!([{ "type": "thinking", "thinking": it.thoughts }, { "type": "text", "text": it.text }]);
            let message = json!({ "role": "assistant", "content": content, "stop_reason": it.reason(["end_turn", "max_tokens"]) });
            json!({ "custom_id": s.id, "result": { "type": "succeeded", "message": message } })
        })
    }),
    ("vllm", |s, all| {
        let output = |it: &Attempt| json!({ "text": format!("analysis{}assistantfinal{}", it.thoughts, it.text), "finish_reason": it.finish() });
        vec![json!({ "id": s.id, "outputs": each(all, output) })]
    }),
    ("gemini", |s, all| {
        let candidate = |it: &Attempt| {
            let parts = json!([{ "text": it.thoughts, "thought": true }, { "text": it.text }]);
            json!({ "content": { "role": "model", "parts": parts }, "finishReason": it.reason(["STOP", "MAX_TOKENS"]) })
        };
        vec![json!({ "id": s.id, "response": { "candidates": each(all, candidate) } })]
    }),
];

#[test]
fn the_same_answers_get_the_same_pass_rates_in_every_form() {
    let (folder, samples) = dataset("induction,deduction,abduction");
    let (folder, mut random) = (folder.path(), Random::new(51, "forms"));
    let mut draw =
        |sample| (0..3 + random.below(4)).map(|number| Attempt::random(sample, number, &mut random)).collect();
    let attempts: Vec<Vec<Attempt>> = samples.iter().map(&mut draw).collect();
    let rate = |all: &Vec<Attempt>| {
        (all.len() as u32, Some(all.iter().filter(|it| it.is_right).count() as f64 / all.len() as f64))
    };
    let expected: Vec<_> = attempts.iter().map(rate).collect();
    let right = attempts.iter().flatten().filter(|it| it.is_right).count();
    assert!(right > 0 && attempts.iter().flatten().any(|it| it.is_cut_off));
    for (name, form) in FORMS {
        let all: Vec<Value> = samples.iter().zip(&attempts).flat_map(|(sample, all)| form(sample, all)).collect();
        write(&folder.join(format!("{name}.jsonl")), &all);
    }
    let files = FORMS.map(|(name, _)| (name, format!("{name}.jsonl")));
    for (name, file) in files.into_iter().chain([("ours", "rows/answers".to_owned())]) {
        expect_exit(0, folder, &format!("{SOLVE} --completions {file} --out {name}"));
        assert_eq!(pass_rates(&folder.join(name)), expected, "{name}");
        let sft = rows(&folder.join(name).join("sft/train/part-00000.jsonl"));
        let is_clean = |row: &Value| ["<|", "assistantfinal"].iter().all(|it| !row.to_string().contains(it));
        assert!(sft.len() == right && sft.iter().all(is_clean), "{name}: {sft:?}");
        let has_thoughts = sft
            .iter()
            .all(|row| row["completion"][0]["content"].as_str().is_some_and(|it| it.starts_with("<think>\n```")));
        assert_eq!(has_thoughts, !["null", "published"].contains(&name), "{name}");
    }
}

#[test]
fn an_unclear_file_is_refused_and_a_useless_one_gets_warnings() {
    let (folder, samples) = dataset("induction");
    let (folder, Sample { id, completion, .. }) = (folder.path(), &samples[0]);
    let slip = completion.replace("\n```", "\nThat is all, I think!\n```");
    let said = |text| json!({ "role": "assistant", "content": text });
    let cases = [
        (
            json!({ "id": id, "completion": "a", "generations": ["b"] }),
            2,
            "has the columns `completion`, `generations`",
        ),
        (json!({ "id": id, "text": "a" }), 2, "has no `completion`; it has `id`, `text`"),
        (json!({ "id": id, "completion": { "code": "a" } }), 2, "the fields `code`"),
        (json!({ "id": id, "completions": ["a", "b"], "finish_reasons": ["stop"] }), 2, "not as many `finish_reasons`"),
        (
            json!({ "id": id, "completion": completion }),
            0,
            "1 of the 1 answers in `completion` equal the dataset's own",
        ),
        (json!({ "id": id, "completion": completion, "generation": null }), 0, "no `sft` or `dpo`"),
        (json!({ "id": id, "completion": "a", "answer": "b" }), 0, "not from `answer`"),
        (json!({ "id": id, "completion": "<think>Hm" }), 0, "raise --max-tokens"),
        (json!({ "id": id, "completion": slip }), 0, "rows for SFT: 0"),
        (json!({ "id": id, "completion": format!("{CODE}That is all, ok.") }), 0, "rows for SFT: 0"),
        (
            json!({ "id": id, "custom_id": "x", "completion": CODE, "error": "none", "generation": 1 }),
            0,
            "rows for SFT: 1",
        ),
        (json!({ "id": id, "completion": [said("Hm."), said(CODE)] }), 0, "that passed: 1 of 1"),
    ];
    for (number, (row, code, message)) in cases.into_iter().enumerate() {
        write(&folder.join("a.jsonl"), &[row]);
        let log = expect_exit(code, folder, &format!("{SOLVE} --completions a.jsonl --out o{number}"));
        assert!(log.contains(message), "{message}: {log}");
    }
    let log = expect_exit(0, folder, &format!("{SOLVE} --completions a.jsonl --pass-rate 0.1..0.9 --out none"));
    assert!(log.contains("no sample is kept") && log.contains("widen --pass-rate"), "{log}");
}

#[test]
fn a_batch_gives_the_same_result_as_a_server() {
    let (folder, _) = dataset("induction,deduction");
    let folder = folder.path();
    let respond = |request: &Value| {
        let code =
            if request["seed"].as_u64().expect("a seed").is_multiple_of(2) { CODE } else { "def fee(weight): pass" };
        json!({ "choices": [{ "message": { "content": format!("{code}\n# {}", request["seed"]) }, "finish_reason": "stop" }] })
    };
    let complete =
        move |body: String| std::future::ready(respond(&serde_json::from_str(&body).expect("JSON")).to_string());
    let url = chat::serve(complete);
    expect_exit(0, folder, &format!("{SOLVE} --llm-url {url} --out served"));

    assert!(expect_exit(2, folder, "solve out --requests r.jsonl").contains("--model"));
    expect_exit(0, folder, r#"solve out --requests r.jsonl --model m --extra-body {"top_p":null}"#);
    let requests = rows(&folder.join("r.jsonl"));
    assert!(
        requests.iter().all(|it| it["method"] == "POST"
            && it["url"] == "/v1/chat/completions"
            && it["body"].get("top_p").is_none())
    );
    let result = |it: &Value| json!({ "custom_id": it["custom_id"], "response": { "status_code": 200, "body": respond(&it["body"]) } });
    let results: Vec<Value> = requests.iter().rev().map(result).collect();
    fs::create_dir(folder.join("results")).expect("a folder");
    write(&folder.join("results/a.jsonl"), &results[..5]);
    write(&folder.join("results/b.jsonl"), &results[5..]);
    expect_exit(0, folder, &format!("{SOLVE} --completions results --out batched"));
    assert_eq!(parts(&folder.join("batched")), parts(&folder.join("served")));
    for table in ["answers/part-00000.jsonl", "sft/train/part-00000.jsonl"] {
        assert_eq!(rows(&folder.join("batched").join(table)), rows(&folder.join("served").join(table)));
    }
    assert!(counts(&folder.join("batched"))["answers"] == 16 && counts(&folder.join("batched"))["sft_rows"] != 0);
    let card = fs::read_to_string(folder.join("batched/README.md")).expect("a card");
    assert!(card.contains(r#"load_dataset("PATH", "dpo""#) && card.contains("max_length=None"), "{card}");
}

/// Runs verl's reward on the samples' own answers, with the labels that `export` writes.
const VERL: &str = r#"
import json, sys
from case2code.verl_reward import compute_score
pairs = zip(json.loads(sys.argv[1]), open("exported/train.jsonl"))
print([compute_score("", sample["completion"], json.loads(line)["label"])["score"] for sample, line in pairs])
"#;

#[test]
fn the_reward_for_verl_scores_every_task() {
    let (folder, samples) = dataset("induction,deduction,abduction");
    expect_exit(0, folder.path(), "export out --for slime --out exported");
    let programs = Path::new(env!("CARGO_BIN_EXE_case2code")).parent().expect("a folder").display().to_string();
    let mut python = Command::new("python3");
    python.args(["-B", "-c", VERL, &json!(samples).to_string()]).current_dir(&folder);
    python.env("PYTHONPATH", crate::process::repository().join("python")).env("CASE2CODE_SANDBOX", testing::sandbox());
    let output =
        python.env("PATH", format!("{programs}:{}", std::env::var("PATH").expect("a PATH"))).output().expect("Python");
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "[1.0, 1.0, 1.0]\n",
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
}
