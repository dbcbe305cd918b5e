//! Reads a model's judgement: labelled values, a block of calls, and a block with a rewrite. An answer is read whole or
//! not at all. If it can be understood in two ways, the model is asked again.

mod fields;
mod numbers;

use python::{
    answer::{generator_in, program_in},
    closed_python_blocks, follow_up_examples_block, merged,
};
use records::{
    reason::Reason,
    review::{Fault, Listing, Opinion},
};

use self::fields::{Field, fields};

/// Longest explanation in `rejected/`.
const MAX_SENTENCE_CHARS: usize = 400;

/// The verdicts, and the fault that each stands for.
pub const VERDICTS: [(&str, Option<Reason>); 4] = [
    ("keep", None),
    ("buggy", Some(Reason::Buggy)),
    ("trivial", Some(Reason::Trivial)),
    ("not_inferable", Some(Reason::NotInferable)),
];

/// The verdict with its reason and its calls. `None` if there is none, if it is unclear, or if it keeps the function
/// without a word about its calls.
pub fn read(text: &str, listing: &Listing) -> Option<Opinion> {
    let all = fields(text);
    let last = all.iter().rposition(|field| field.label == "verdict")?;
    let (fault, mut prose) = verdict(&all[last].text)?;
    // What a draft with another verdict says does not count.
    let is_other = |field: &Field| field.label == "verdict" && verdict(&field.text).is_none_or(|it| it.0 != fault);
    let own = if all.iter().any(is_other) { &all[last..] } else { &all[..] };
    let find = |label: &str| own.iter().rfind(|field| field.label == label);
    let opinion = match fault {
        Some(reason) => {
            Opinion { fault: Some(Fault { reason, sentence: sentence(find("reason")) }), ..Opinion::default() }
        }
        None => {
            let has_own_list = all[last..].iter().any(|field| field.label == "drop");
            let (dropped, after_drop) = dropped(if has_own_list { &all[last..] } else { own }, listing)?;
            let (invalid, after_invalid) = find("invalid").map_or(Some(Default::default()), |it| calls(it, listing))?;
            let is_last = |label| all[last..].iter().any(|field| field.label == label);
            prose.extend(
                [("drop", after_drop), ("invalid", after_invalid)]
                    .into_iter()
                    .filter(|it| is_last(it.0))
                    .map(|it| it.1 + "\n"),
            );
            Opinion { kept: others(&dropped, listing), invalid, ..Opinion::default() }
        }
    };
    let reasons = all[last..].iter().filter(|field| matches!(field.label, "reason" | "mask"));
    prose.extend(reasons.filter_map(|field| Some(field.text.trim().split_once("\n\n")?.1)));
    (!is_contradicted(fault, &words(&prose))).then_some(opinion)
}

/// Whether a review says that the function's name is to be masked.
pub fn masks_name(text: &str) -> bool {
    let said = fields(text).into_iter().rfind(|field| field.label == "mask").map(|field| words(&field.text));
    said.is_some_and(|words| matches!(words[0].as_str(), "yes" | "true"))
}

/// Why a function is of no use, if the answer to the request for its inputs says so.
pub fn declined(text: &str) -> Option<Fault> {
    let all = fields(text);
    let find = |label: &str| all.iter().rfind(|field| field.label == label);
    let said = words(find("skip")?.text.trim().lines().next()?).join("_");
    let mut reasons = VERDICTS.into_iter().filter_map(|(_, fault)| fault).chain([Reason::NeedsObjects]);
    let reason = reasons.find(|it| said.starts_with(it.as_str()))?;
    Some(Fault { reason, sentence: sentence(find("reason")) })
}

/// Adds the code in the answer to an opinion about the function `name`.
pub fn with_code(opinion: Opinion, text: &str, name: &str) -> Opinion {
    let blocks = closed_python_blocks(text);
    Opinion {
        examples: blocks
            .iter()
            .filter_map(|block| calls_in(block))
            .reduce(|all, more| merged(&all, &more).unwrap_or(all)),
        rewrite: program_in(text, name),
        generator: generator_in(text, name).filter(|_| opinion.fault.is_none()),
        ..opinion
    }
}

/// The list `examples` of a block. A list of calls counts under any name, or without one.
fn calls_in(block: &str) -> Option<String> {
    let start = block.find("dict(").filter(|at| !block[..*at].contains(['(', ':']));
    let entries = start.map(|at| block[at..].trim_end().trim_end_matches(']'));
    let source = |text: &str| Some(follow_up_examples_block(text).ok()?.source);
    source(block).or_else(|| source(&format!("examples = [{}\n]", entries?)))
}

/// The indices of the executions whose calls the answer does not drop.
pub fn kept_calls(text: &str, listing: &Listing) -> Option<Vec<usize>> {
    Some(others(&dropped(&fields(text), listing)?.0, listing))
}

/// The list `drop` with the prose after it, unless another such list or a later remark says otherwise.
fn dropped(fields: &[Field], listing: &Listing) -> Option<(Vec<usize>, String)> {
    let (from_list, count) = (&fields[fields.iter().position(|field| field.label == "drop")?..], listing.calls.len());
    let named = numbers::read(&from_list[0].text, count)?.0;
    let agrees = |field: &Field| match field.label {
        "drop" if numbers::read(&field.text, count).is_none_or(|(other, _)| other != named) => false,
        "invalid" => {
            numbers::read(&field.text, count).is_none_or(|(_, prose)| !numbers::may_amend(&prose, &named, count))
        }
        _ => !numbers::may_amend(&field.text, &named, count),
    };
    calls(&from_list[0], listing).filter(|_| from_list.iter().all(agrees))
}

fn others(named: &[usize], listing: &Listing) -> Vec<usize> {
    listing.calls.iter().map(|(index, _)| *index).filter(|index| !named.contains(index)).collect()
}

/// The indices of the executions that a field names, and the prose after them.
fn calls(field: &Field, listing: &Listing) -> Option<(Vec<usize>, String)> {
    let (numbers, prose) = numbers::read(&field.text, listing.calls.len())?;
    let named = listing.calls.iter().zip(1..).filter(|(_, number)| numbers.contains(number));
    Some((named.map(|((index, _), _)| *index).collect(), prose))
}

/// The words in lower case. `not inferable` is one.
fn words(text: &str) -> Vec<String> {
    let text = text
        .to_lowercase()
        .split(|it: char| !it.is_alphabetic())
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join(" ");
    text.replace("not inferable", "not_inferable").split(' ').map(str::to_owned).collect()
}

fn named(word: &str) -> Option<Option<Reason>> {
    VERDICTS.iter().find(|(name, _)| *name == word).map(|(_, fault)| *fault)
}

/// The verdict at the start of a text, and the text after its line.
fn verdict(text: &str) -> Option<(Option<Reason>, String)> {
    let mut lines = text.lines().skip_while(|line| !line.contains(char::is_alphabetic));
    let words = words(lines.next()?);
    let words = words.strip_prefix(&["reject".to_owned()]).unwrap_or(&words);
    let fault = named(words.first()?)?;
    (!is_contradicted(fault, words)).then(|| (fault, lines.flat_map(|line| [line, "\n"]).collect()))
}

/// Whether the words name a fault although the verdict is to keep, or the other way round.
fn is_contradicted(fault: Option<Reason>, words: &[String]) -> bool {
    let is_opposite = |at: usize| named(&words[at]).is_some_and(|other| other.is_some() != fault.is_some());
    (0..words.len()).any(|at| is_opposite(at) && (at == 0 || words[at - 1] != "not"))
}

fn sentence(reason: Option<&Field>) -> String {
    let line = reason.and_then(|field| field.text.lines().find(|line| line.contains(char::is_alphanumeric)));
    let line =
        line.unwrap_or("the model gave no reason").trim_matches(|it: char| it.is_whitespace() || "*|,}".contains(it));
    let unquoted = ['"', '\''].iter().find_map(|quote| line.strip_prefix(*quote)?.strip_suffix(*quote));
    unquoted.unwrap_or(line).chars().take(MAX_SENTENCE_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing() -> Listing {
        Listing { calls: [10, 20, 30, 40].map(|index| (index, String::new())).into(), ..Listing::default() }
    }

    #[test]
    fn calls_are_named_in_the_usual_ways() {
        let cases: [(&[usize], &[&str]); 4] = [
            (
                &[10],
                &[
                    "**Drop:** 2–4.",
                    "drop: 2\u{2011}4",
                    "drop: 2 to 4",
                    "drop: calls 2, 3 and 4",
                    "drop: #2, #3, #4 – absurd numbers",
                    "drop: 2 (f(1) is absurd), 3 (x), 4",
                    "drop: 2 - absurd; 3: garbled, 4 - x=1 crashes",
                    "drop: 2 3 4 because nobody passes 7771",
                    "drop:\n- 2, 3, 4 (absurd)",
                    "## Drop\n\n- Call 2: absurd\n- 3: 1 is no text\n\n* **4**: [1] is too short\ninvalid:\n- 1",
                    "{\"drop\": [\"2\", \"3\", \"4\"], \"invalid\": [1]}",
                    "```json\n{\n \"drop\": [\n  2,\n  3,\n  4\n ],\n \"invalid\": [1]\n}\n```",
                    "| drop | 2, 3, 4 |",
                    "<drop>2, 3, 4</drop>",
                    "2. drop: 2-4\n3. invalid: 1",
                    "drop:\n- 2: absurd\n  since it is odd\n- Call 3\n  - garbled\n- 4",
                    "drop: [2, 3, 4]  # 1 is fine",
                    "drop: 2, 3, 4\n- 3: absurd\n\n1. Further calls follow.",
                ],
            ),
            (&[20, 30, 40], &["2. drop: [1, 9] (call 2 is fine)", "Calls to drop: (1)", "```\ndrop: 1\n```"]),
            (&[10, 20, 30, 40], &["drop: []", "drop:\nNone.", "drop: -"]),
            (&[], &["drop: all"]),
        ];
        for (expected, text) in cases.iter().flat_map(|(kept, texts)| texts.iter().map(move |text| (kept, text))) {
            assert_eq!(kept_calls(text, &listing()).as_deref(), Some(*expected), "{text}");
        }
    }

    #[test]
    fn half_of_a_list_is_never_used() {
        for text in [
            "drop: the odd ones",
            "drop: 1, and perhaps 3",
            "drop: 1 – absurd, and so is 3",
            "drop: all except 2",
            "drop: all calls are fine",
            "drop: none but 2",
            "drop: none\n- 2 is odd",
            "drop:\n- 1: absurd\n- the last one",
            "drop:\n- 1: absurd, like call 3",
            "drop:\n- 1: keep\n- 2: absurd",
            "drop:\n1. call 3\n2. call 4",
            "drop: 1 - 3 items are too many",
            "drop:",
            "drop:\n- Call 1\n  Reason: absurd\n- Call 4\n  Reason: garbled",
            "drop: 1\ndrop: 4",
            "drop: 1\nAlso drop: 4",
            "drop: 1\n\nExplanation:\n- Drop: No other calls.",
            "drop: 1\ninvalid: none\n\nOn second thought, also drop 3.",
            "drop: 1, 4\n\nCorrection: call 4 is fine.",
            "drop:\n- Call 1: absurd\n- Call 2: this is fine",
            "drop: 2 calls (1 and 4)",
            "drop: 1-4 (except 2)",
            "drop: 1 (same for 4)",
            "drop: 1 and the last one",
            "```python\ndrop: 1\n```",
        ] {
            assert_eq!(kept_calls(text, &listing()), None, "{text}");
        }
    }

    #[test]
    fn the_last_verdict_counts_if_it_is_clear() {
        let fault = |text: &str| read(text, &listing()).map(|it| it.fault.map(|it| (it.reason, it.sentence)));
        let found = fault("Hm.\n**Verdict:** Not inferable\n**Reason:** `k` is arbitrary.");
        assert_eq!(found, Some(Some((Reason::NotInferable, "`k` is arbitrary.".into()))));
        for text in [
            "Verdict: keep, at first sight.\nReason: Fine.\nDrop: none\nBut no.\n\nFinal verdict: buggy\nReason: It is off.",
            "{'verdict': 'buggy', 'reason': 'It is off.'}",
            "```json\n{\n  \"verdict\": \"buggy\", // see call 9\n  \"reason\": \"It is off.\",\n}\n```",
            "reason: It is off.\nverdict: reject (buggy)",
            "### Verdict\n\n`buggy`\n\n### Reason\nIt is off.",
            "<verdict>buggy</verdict><reason>It is off.</reason>",
        ] {
            assert_eq!(fault(text), Some(Some((Reason::Buggy, "It is off.".into()))), "{text}");
        }
        for text in ["verdict: keep, it is not buggy\ndrop: none", "verdict: keep; reason: Nothing trivial. drop: 1"] {
            assert_eq!(fault(text), Some(None), "{text}");
        }
        for unclear in [
            "",
            "It is buggy.",
            "verdict: keep",
            "verdict: fine\ndrop: none",
            "verdict: not buggy\ndrop: none",
            "verdict: keep or buggy\ndrop: none",
            "verdict: keep\ndrop: none\ninvalid: some",
            "verdict: keep\ndrop: none\n\nWait, it is buggy after all.",
            "verdict: buggy\ndrop: 1\n\nFinal verdict: keep",
        ] {
            assert_eq!(fault(unclear), None, "{unclear}");
        }
    }

    #[test]
    fn a_name_is_masked_only_on_a_clear_yes() {
        let cases = [
            ("mask: yes", true),
            ("**Mask:** Yes, it says all.", true),
            ("mask: no", false),
            ("mask:", false),
            ("", false),
        ];
        for (line, expected) in cases {
            for text in [format!("verdict: keep\n{line}\ndrop: 1"), format!("verdict: keep\ndrop: 1\n{line}")] {
                assert_eq!(read(&text, &listing()).map(|opinion| opinion.kept), Some(vec![20, 30, 40]), "{text}");
                assert_eq!(masks_name(&text), expected, "{text}");
            }
        }
    }

    #[test]
    fn added_calls_count_in_any_block() {
        let text =
            "```python\n[dict(a=1)]\n```\n```python\nmore = [dict(a=2)]\n```\n```python\nexamples += [dict(a=3)]\n```";
        let examples = with_code(Opinion::default(), text, "f").examples.unwrap_or_default();
        assert_eq!(python::entries(&examples).map(|it| it.len()), Some(3), "{examples}");
    }

    #[test]
    fn a_review_has_calls_and_a_rewrite() {
        let text = "verdict: keep\ndrop: 1\ninvalid: 2\n```python\nexamples = [dict(a=1)]\n```\n```python\ndef f(a):\n    return a\n```";
        let Opinion { kept, invalid, examples, rewrite, .. } =
            with_code(read(text, &listing()).expect("it is clear"), text, "f");
        assert_eq!((kept, invalid), (vec![20, 30, 40], vec![20]));
        assert_eq!(
            [examples, rewrite].map(Option::unwrap_or_default),
            ["examples = [dict(a=1)]\n", "def f(a):\n    return a\n"]
        );
    }
}
