//! Reads the answer of a reviewer, which looks like this and may be followed by blocks of Python code:
//!
//! ```text
//! verdict: keep
//! reason: It counts the runs of equal values.
//! drop: 2, 5
//! invalid: none
//! ```
//!
//! An answer is read whole or not at all. If it can be understood in two ways, the model is asked again.
//!
//! `fields` splits the answer at its labels. `verdict` reads the verdict and its reason. `calls` reads the lists of
//! calls, with the help of `numbers` and `tokens`.
//!
//! `drop` and `invalid` refer to the numbers of the calls in the `Listing` that the reviewer was shown.

mod calls;
mod fields;
mod numbers;
mod tokens;
mod verdict;

use markup::fences::closed_python_blocks;
use records::{
    reason::Reason,
    review::{Fault, Listing, Opinion},
};
use replies::{follow_up_examples_block, generator_in, merged, program_in};

use self::{
    calls::ListedCalls,
    fields::{LabelledField, fields},
    verdict::{ReviewerVerdict, explanation, lowercase_words},
};

pub use self::verdict::VERDICTS;

/// Reads the last verdict of an answer, with its reason or its lists of calls. Returns `None` if there is no verdict,
/// if it is unclear, or if it keeps the function without a word about its calls.
pub fn read(text: &str, listing: &Listing) -> Option<Opinion> {
    let all_fields = fields(text);
    let last_verdict = all_fields.iter().rposition(|field| field.label == "verdict")?;
    let final_fields = &all_fields[last_verdict..];
    let (verdict, mut later_prose) = ReviewerVerdict::read(&final_fields[0].text)?;

    // If the model has changed its mind, the fields before its last verdict are ignored.
    let has_changed_mind = all_fields.iter().any(|field| is_other_verdict(field, verdict));
    let valid_fields = if has_changed_mind { final_fields } else { &all_fields };

    let opinion = match verdict {
        ReviewerVerdict::Keep => read_lists_of_calls(valid_fields, final_fields, listing, &mut later_prose)?,
        ReviewerVerdict::Reject(reason) => {
            let sentence = explanation(last_field(valid_fields, "reason"));
            Opinion { fault: Some(Fault { reason, sentence }), ..Opinion::default() }
        }
    };

    // The model might retract its verdict in free text, as in "Wait, it is buggy after all."
    for field in final_fields.iter().filter(|field| matches!(field.label, "reason" | "mask")) {
        if let Some((_, further_paragraphs)) = field.text.trim().split_once("\n\n") {
            later_prose += further_paragraphs;
        }
    }
    if verdict.is_contradicted_by(&lowercase_words(&later_prose)) {
        return None;
    }
    Some(opinion)
}

/// Whether the field is a verdict that is unclear, or differs from `verdict`.
fn is_other_verdict(field: &LabelledField, verdict: ReviewerVerdict) -> bool {
    field.label == "verdict" && ReviewerVerdict::read(&field.text).is_none_or(|(other, _)| other != verdict)
}

/// Reads the lists `drop` and `invalid` of an answer that keeps the function. `final_fields` are those from the last
/// verdict on. If a list is among them, the prose after that list is appended to `later_prose`.
fn read_lists_of_calls(
    valid_fields: &[LabelledField],
    final_fields: &[LabelledField],
    listing: &Listing,
    later_prose: &mut String,
) -> Option<Opinion> {
    let is_final = |label| last_field(final_fields, label).is_some();

    let fields_with_drop = if is_final("drop") { final_fields } else { valid_fields };
    let dropped = ListedCalls::read_dropped(fields_with_drop, listing)?;
    let invalid = match last_field(valid_fields, "invalid") {
        Some(field) => ListedCalls::read(field, listing)?,
        None => ListedCalls::default(),
    };

    for (label, list) in [("drop", &dropped), ("invalid", &invalid)] {
        if is_final(label) {
            later_prose.push_str(&list.prose);
            later_prose.push('\n');
        }
    }
    Some(Opinion { kept: dropped.other_indices(listing), invalid: invalid.indices, ..Opinion::default() })
}

/// Reads an answer that only has a list `drop`. Returns the indices of the executions that it does not drop.
pub fn kept_calls(text: &str, listing: &Listing) -> Option<Vec<usize>> {
    let dropped = ListedCalls::read_dropped(&fields(text), listing)?;
    Some(dropped.other_indices(listing))
}

/// Whether a review says that the function's name is to be hidden from the prompt.
pub fn masks_name(text: &str) -> bool {
    let all_fields = fields(text);
    let Some(field) = last_field(&all_fields, "mask") else { return false };
    lowercase_words(&field.text).first().is_some_and(|word| word == "yes" || word == "true")
}

/// Reads an answer to the request for inputs. If it says `skip` in place of inputs, returns the function's fault.
pub fn declined(text: &str) -> Option<Fault> {
    let all_fields = fields(text);
    let skip_line = last_field(&all_fields, "skip")?.text.trim().lines().next()?;
    let in_snake_case = lowercase_words(skip_line).join("_");

    let faults_of_review = VERDICTS.into_iter().filter_map(|(_, verdict)| verdict.fault());
    let mut allowed_reasons = faults_of_review.chain([Reason::NeedsObjects]);
    let reason = allowed_reasons.find(|reason| in_snake_case.starts_with(reason.as_str()))?;
    Some(Fault { reason, sentence: explanation(last_field(&all_fields, "reason")) })
}

fn last_field<'a>(fields: &'a [LabelledField], label: &str) -> Option<&'a LabelledField> {
    fields.iter().rfind(|field| field.label == label)
}

/// Adds the code in the answer `text` to an opinion about the function `name`: further inputs, a rewrite of the
/// function, and a generator of inputs.
pub fn with_code(opinion: Opinion, text: &str, name: &str) -> Opinion {
    let blocks = closed_python_blocks(text);
    let lists_of_inputs = blocks.iter().filter_map(|block| examples_in(block));
    let examples = lists_of_inputs.reduce(|so_far, next| merged(&so_far, &next).unwrap_or(so_far));

    let rewrite = program_in(text, name);
    let generator = if opinion.fault.is_none() { generator_in(text, name) } else { None };
    Opinion { examples, rewrite, generator, ..opinion }
}

/// Returns the inputs in a code block, as code that builds the list `examples`.
fn examples_in(block: &str) -> Option<String> {
    if let Ok(examples) = follow_up_examples_block(block) {
        return Some(examples.source);
    }

    // A list of `dict(…)` also counts under another name, or without a name. After `(` or `:`, such a `dict` would be
    // a part of other code.
    let (before, from_first_entry) = block.split_at(block.find("dict(")?);
    if before.contains(['(', ':']) {
        return None;
    }
    let entries = from_first_entry.trim_end().trim_end_matches(']');
    let examples = follow_up_examples_block(&format!("examples = [{entries}\n]")).ok()?;
    Some(examples.source)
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
                    "drop: 2-4\ninvalid: 1\n```python\n~~~~\ndrop: 1\n```",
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
            "drop: none 2",
            "drop: nothing, 2",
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
        let fault = |text: &str| {
            read(text, &listing()).map(|opinion| opinion.fault.map(|fault| (fault.reason, fault.sentence)))
        };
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
        assert_eq!(python::entries(&examples).map(|entries| entries.len()), Some(3), "{examples}");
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
