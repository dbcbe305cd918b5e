//! Reads the answer of a reviewer, which has one line for each judgement:
//!
//! ```text
//! reason: It counts the runs of equal values.
//! buggy: no
//! trivial: no
//! not_inferable: no
//! mask: yes
//! drop: 2, 5
//! ```
//!
//! One line such as `verdict: keep` or `verdict: buggy` can stand for the three faults. The review of switches asks for that.
//!
//! Each line is read whole or not at all. If it can be understood in two ways, the model is asked again.
//!
//! `fields` splits the answer at its labels. `verdict` reads the verdict and its reason. `calls` reads the list of
//! calls, with the help of `numbers` and `tokens`.

mod calls;
mod fields;
mod numbers;
mod tokens;
mod verdict;

use markup::fences::closed_python_blocks;
use records::review::{Fault, Judgement, Judgements, Listing, Opinion};
use replies::{follow_up_examples_block, merged};

use self::{
    fields::{LabelledField, fields},
    verdict::{ReviewerVerdict, explanation, lowercase_words},
};

pub use self::verdict::VERDICTS;

/// The label of a judgement's line.
pub fn label_of(judgement: Judgement) -> &'static str {
    match judgement {
        Judgement::Correct => "buggy",
        Judgement::Nontrivial => "trivial",
        Judgement::Inferable => "not_inferable",
        Judgement::Realistic => "drop",
        Judgement::Name => "mask",
    }
}

/// What a reviewer has clearly said.
#[derive(Debug, Default)]
pub struct Answers {
    /// The judgements that it has made.
    answered: Judgements,
    /// Those of them to which it has said yes.
    objections: Judgements,
    /// The indices of the executions that it does not drop.
    pub kept: Option<Vec<usize>>,
    sentence: String,
}

impl Answers {
    /// Whether the model has said yes to a judgement's question. `None` if that is unclear.
    pub fn objects(&self, judgement: Judgement) -> Option<bool> {
        self.answered.contains(judgement).then(|| self.objections.contains(judgement))
    }

    /// The number of judgements that the model has made.
    pub fn count(&self) -> usize {
        self.answered.iter().count()
    }

    /// Whether the model has named a fault, and has left out one of the `wanted` judgements.
    pub fn stops_at_fault_before(&self, wanted: Judgements) -> bool {
        self.objections.iter().any(|judgement| judgement.fault().is_some()) && !wanted.without(self.answered).is_empty()
    }

    /// Returns the opinion that follows from the `asked` judgements, or `None` if one that matters is missing. After a
    /// fault, none does. Neither does the name, which stays unless the model clearly objects.
    pub fn opinion(&self, asked: Judgements, listing: &Listing) -> Option<Opinion> {
        let objections = || asked.iter().filter(|judgement| self.objections.contains(*judgement));
        if let Some(reason) = objections().find_map(Judgement::fault) {
            return Some(Opinion {
                fault: Some(Fault { reason, sentence: self.sentence.clone() }),
                ..Opinion::default()
            });
        }
        if !asked.without(self.answered.with(Judgement::Name)).is_empty() {
            return None;
        }

        let judged_calls = self.kept.clone().filter(|_| asked.contains(Judgement::Realistic));
        let masks_name = objections().any(|judgement| judgement == Judgement::Name);
        Some(Opinion { kept: judged_calls.unwrap_or_else(|| listing.indices()), masks_name, ..Opinion::default() })
    }

    fn note(&mut self, judgement: Judgement, objects: bool) {
        self.answered = self.answered.with(judgement);
        if objects {
            self.objections = self.objections.with(judgement);
        }
    }
}

/// Reads all judgements that an answer makes clearly.
pub fn read(text: &str, listing: &Listing) -> Answers {
    let all_fields = fields(text);
    let verdict = last_verdict(&all_fields);
    // If the model has changed its verdict, the fields before the last one are ignored.
    let valid_fields = verdict.map_or(&all_fields[..], |(_, valid_fields)| valid_fields);

    let mut answers = Answers { sentence: explanation(last_field(valid_fields, "reason")), ..Answers::default() };
    for judgement in Judgements::ALL.iter().filter(|judgement| *judgement != Judgement::Realistic) {
        let by_verdict = || Some(verdict?.0.fault() == Some(judgement.fault()?));
        if let Some(objects) = yes_or_no(valid_fields, label_of(judgement)).or_else(by_verdict) {
            answers.note(judgement, objects);
        }
    }

    answers.kept = calls::kept_calls(valid_fields, listing);
    if answers.kept.is_some() {
        answers.note(Judgement::Realistic, false);
    }
    answers
}

/// Reads the lines with this label that begin with yes or no. Returns `None` unless they agree.
fn yes_or_no(fields: &[LabelledField], label: &str) -> Option<bool> {
    let read_word = |field: &LabelledField| match &lowercase_words(&field.text)[..] {
        // The model has copied the question.
        [yes, or, no, ..] if [yes, or, no] == ["yes", "or", "no"] => None,
        [first, ..] if first == "yes" || first == "true" => Some(true),
        [first, ..] if first == "no" || first == "false" => Some(false),
        _ => None,
    };

    let mut words = fields.iter().filter(|field| field.label == label).filter_map(read_word);
    let first = words.next()?;
    words.all(|word| word == first).then_some(first)
}

/// Returns the last verdict and the fields that belong to it. Returns `None` if there is none, or if it is unclear.
fn last_verdict(all_fields: &[LabelledField]) -> Option<(ReviewerVerdict, &[LabelledField])> {
    let position = all_fields.iter().rposition(|field| field.label == "verdict")?;
    let final_fields = &all_fields[position..];
    let (verdict, mut later_prose) = ReviewerVerdict::read(&final_fields[0].text)?;

    // The model might retract its verdict in free text, as in "Wait, it is buggy after all."
    for field in &final_fields[1..] {
        later_prose += field.text.trim().split_once("\n\n").map_or("", |(_, further_paragraphs)| further_paragraphs);
        later_prose.push('\n');
    }
    if verdict.is_contradicted_by(&lowercase_words(&later_prose)) {
        return None;
    }

    let is_other_verdict = |field: &LabelledField| {
        field.label == "verdict" && ReviewerVerdict::read(&field.text).is_none_or(|(other, _)| other != verdict)
    };
    Some((verdict, if all_fields.iter().any(is_other_verdict) { final_fields } else { all_fields }))
}

fn last_field<'a>(fields: &'a [LabelledField], label: &str) -> Option<&'a LabelledField> {
    fields.iter().rfind(|field| field.label == label)
}

/// Returns the calls in all code blocks of an answer, as code that builds the list `examples`.
pub fn examples_in(text: &str) -> Option<String> {
    let blocks = closed_python_blocks(text);
    let lists = blocks.iter().filter_map(|block| examples_in_block(block));
    lists.reduce(|so_far, next| merged(&so_far, &next).unwrap_or(so_far))
}

/// Returns the inputs in a code block, as code that builds the list `examples`.
fn examples_in_block(block: &str) -> Option<String> {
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
    use records::reason::Reason;

    use super::*;

    fn listing() -> Listing {
        Listing { calls: [10, 20, 30, 40].map(|index| (index, String::new())).into(), ..Listing::default() }
    }

    fn kept_calls(text: &str, listing: &Listing) -> Option<Vec<usize>> {
        read(text, listing).kept
    }

    fn opinion(text: &str) -> Option<Opinion> {
        read(text, &listing()).opinion(Judgements::ALL, &listing())
    }

    #[test]
    fn each_judgement_is_read_apart() {
        let text =
            "reason: It adds.\n\n**Buggy:** No, it is fine.\ntrivial: yes\nNot inferable: yes or no.\ndrop: some";
        let answers = read(text, &listing());
        let expected = [Some(false), Some(true), None, None, None];
        assert_eq!(Vec::from_iter(Judgements::ALL.iter().map(|judgement| answers.objects(judgement))), expected);

        let fault = |asked| answers.opinion(asked, &listing()).map(|opinion| opinion.fault.map(|fault| fault.reason));
        assert_eq!(fault(Judgements::ALL), Some(Some(Reason::Trivial)));
        assert_eq!(
            fault(Judgements::only(Judgement::Correct)),
            Some(None),
            "an answer that nobody asked for is ignored"
        );
        assert_eq!(fault(Judgements::only(Judgement::Inferable)), None);
        assert_eq!(read("buggy: no\nbuggy: yes", &listing()).objects(Judgement::Correct), None);
        assert_eq!(read(r#"{"buggy": true}"#, &listing()).objects(Judgement::Correct), Some(true));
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
                    "## Drop\n\n- Call 2: absurd\n- 3: 1 is no text\n\n* **4**: [1] is too short\nmask:\nno",
                    "{\"drop\": [\"2\", \"3\", \"4\"], \"mask\": false}",
                    "```json\n{\n \"drop\": [\n  2,\n  3,\n  4\n ],\n \"mask\": false\n}\n```",
                    "| drop | 2, 3, 4 |",
                    "drop: 2-4\nmask: no\n```python\n~~~~\ndrop: 1\n```",
                    "<drop>2, 3, 4</drop>",
                    "2. drop: 2-4\n3. mask: no",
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
            "drop: 1\nmask: no\n\nOn second thought, also drop 3.",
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
        let fault = |text: &str| opinion(text).map(|opinion| opinion.fault.map(|fault| (fault.reason, fault.sentence)));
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
                let read = opinion(&text).map(|opinion| (opinion.kept, opinion.masks_name));
                assert_eq!(read, Some((vec![20, 30, 40], expected)), "{text}");
            }
        }
    }

    #[test]
    fn added_calls_count_in_any_block() {
        let text =
            "```python\n[dict(a=1)]\n```\n```python\nmore = [dict(a=2)]\n```\n```python\nexamples += [dict(a=3)]\n```";
        let examples = examples_in(text).unwrap_or_default();
        assert_eq!(python::entries(&examples).map(|entries| entries.len()), Some(3), "{examples}");
    }
}
