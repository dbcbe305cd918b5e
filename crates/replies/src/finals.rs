//! Finds the block that has a model's final answer, and reads the answer to a deduction: the result of the asked call.
//!
//! A box is LaTeX's `\boxed{...}`. An *assertion* is an equation that gives a value for the asked call.

use markup::{
    blocks::{Block, BlockKind, blocks},
    lexing::{code_offsets, contains_any},
};
use python::literals::Literal;

use super::{
    data::Arguments,
    equations::{AskedCall, Equation, equations, may_be_same, other_sentences},
    notation::{BOX, boxed, field, last_object, with_plain_boxes, with_types_of},
    values::{MAX_TRIES, RESULT_LEADS, last_value, result_in_sentence, undecorated, value, values_of},
};

/// With these words, prose announces the final answer.
const ANNOUNCEMENTS: [&str; 4] = ["answer:", "answer is", "answer**", BOX];
/// With these words, a sentence is about the result and not about a step.
const SUMMARIES: [&str; 5] = ["answer", "result", "output", "it returns", "function returns"];
/// With these words, prose takes back an earlier block.
const CORRECTIONS: [&str; 5] = ["wait", "actually", "correction", "wrong", "mistake"];

/// Returns the value that an answer finally gives for the call that it was asked about. The value is wrapped in
/// `Arguments`, as their only argument.
pub fn final_value(asked: &AskedCall, answer: &str) -> Option<Arguments> {
    let blocks = blocks(answer);
    let answer_has_assertion =
        blocks.iter().any(|block| equations(asked, &block.text).iter().any(|equation| is_assertion(equation, asked)));
    last_answer(&with_python_in_boxes(blocks), |text| value_in_text(asked, text, answer_has_assertion))
}

/// Turns the LaTeX in the boxes of the blocks into Python.
pub(super) fn with_python_in_boxes(mut blocks: Vec<Block>) -> Vec<Block> {
    for block in &mut blocks {
        block.text = with_plain_boxes(&block.text);
    }
    blocks
}

/// Returns the answer of the last turn that has one. `read` finds an answer in a text.
pub(super) fn last_answer(blocks: &[Block], read: impl Fn(&str) -> Option<Arguments>) -> Option<Arguments> {
    let turns = blocks.chunk_by(|block, next| block.turn == next.turn);
    turns.rev().find_map(|turn| answer_in_turn(turn, &read))
}

/// Returns the answer of the last block that has one. If some blocks are inside a tag such as `<answer>`, only these
/// are read. Code, and prose that announces an answer, are preferred to other prose.
fn answer_in_turn(blocks: &[Block], read: impl Fn(&str) -> Option<Arguments>) -> Option<Arguments> {
    let has_tagged_block = blocks.iter().any(|block| block.is_tagged);
    let candidates = || blocks.iter().rev().filter(|block| block.is_tagged || !has_tagged_block);

    let preferred = candidates().find_map(|block| match block.kind {
        BlockKind::Prose => read(announced_part(&block.text)?),
        BlockKind::Code | BlockKind::OtherLanguage => read(&block.text),
    });
    preferred.or_else(|| candidates().find_map(|block| read(&block.text)))
}

/// Returns the part of prose that is marked as the answer. It begins at the last announcement or at the last JSON
/// object, whichever comes later.
fn announced_part(prose: &str) -> Option<&str> {
    let announcement = start_of_announcement(prose);
    let object = last_object(prose, "output").or_else(|| last_object(prose, "input"));
    if let Some(object) = object
        && announcement.is_none_or(|start| object.start > start)
    {
        return Some(&prose[object.start..]);
    }

    // The words announce nothing if they are inside a string, which may itself be the answer.
    let start = announcement?;
    let is_outside_strings = code_offsets(prose).any(|offset| offset == start);
    if is_outside_strings { prose[start..].lines().next() } else { None }
}

/// Finds the last of the [`ANNOUNCEMENTS`]. If there is none, a result that follows one of the [`CORRECTIONS`] counts.
fn start_of_announcement(prose: &str) -> Option<usize> {
    let lowercase = prose.to_ascii_lowercase();
    let start_of_last = |phrases: &[&str]| phrases.iter().filter_map(|phrase| lowercase.rfind(phrase)).max();
    if let Some(start) = start_of_last(&ANNOUNCEMENTS) {
        return Some(start);
    }

    let first_correction = CORRECTIONS.iter().filter_map(|word| lowercase.find(word)).min()?;
    start_of_last(&RESULT_LEADS).filter(|start| *start > first_correction)
}

/// Whether the equation is an assertion.
fn is_assertion(equation: &Equation, asked: &AskedCall) -> bool {
    equation.is_asked && !values_of(equation, asked.names).is_empty()
}

/// Reads the result of the asked call from the last JSON object or assertion of `text`, or else from its last value.
fn value_in_text(asked: &AskedCall, text: &str, answer_has_assertion: bool) -> Option<Arguments> {
    let equations = equations(asked, text);
    let last_assertion = equations.iter().rfind(|equation| is_assertion(equation, asked));

    if let Some(object) = last_object(text, "output")
        && last_assertion.is_none_or(|assertion| object.start > assertion.line.start)
    {
        return value_in_object(asked, &object.value);
    }
    if let Some(assertion) = last_assertion {
        return later_summary(asked, &text[assertion.line.end..]).or_else(|| only_value_of(assertion, asked));
    }

    // If the answer has an assertion elsewhere, a comparison in this text does not replace it.
    let rest = without_other_calls(asked, text, &equations);
    if answer_has_assertion && code_offsets(&rest).any(|offset| rest[offset..].starts_with("==")) {
        return None;
    }
    last_value(&rest, asked.names)
}

/// Reads the field `output` of a JSON object, unless its field `input` shows that it is about another call.
fn value_in_object(asked: &AskedCall, object: &Literal) -> Option<Arguments> {
    if let Some(input) = field(object, "input").and_then(as_keyword_arguments)
        && !may_be_same(&input, asked.input)
    {
        return None;
    }

    // The function's own result may be a dict with the key `output`. Then the object may be that result itself. It
    // is a wrapper only if it nests `output` more deeply than the expected result does.
    let expected = Literal::parse(asked.output).unwrap_or(Literal::None);
    let result = match field(object, "output") {
        Some(output) if nested_outputs(object) > nested_outputs(&expected) => output,
        _ => object,
    };
    value(&with_types_of(result, &expected).source(), asked.names)
}

/// Counts how often the field `output` can be followed from a value. That is twice for `{"output": {"output": 3}}`.
fn nested_outputs(value: &Literal) -> usize {
    std::iter::successors(field(value, "output"), |inner| field(inner, "output")).count()
}

/// Writes `{"x": 2}` as `x=2`. Returns `None` unless the value is a dict whose keys are strings.
pub(super) fn as_keyword_arguments(object: &Literal) -> Option<String> {
    let Literal::Dict(entries) = object else { return None };

    let mut arguments = Vec::new();
    for (key, value) in entries {
        let Literal::Str(name) = key else { return None };
        arguments.push(format!("{name}={}", value.source()));
    }
    Some(arguments.join(", "))
}

/// Reads the last line after an assertion that sums up or corrects the assertion. Lines that only explain it are left
/// out.
fn later_summary(asked: &AskedCall, after_assertion: &str) -> Option<Arguments> {
    let call_opening = format!("{}(", asked.name);
    for line in after_assertion.lines().rev().take(MAX_TRIES) {
        let is_explanation = contains_any(line, &["==", "because", "since", &call_opening]);
        if is_explanation {
            continue;
        }

        if let Some(lone_value) = value(boxed(line).unwrap_or(undecorated(line)), asked.names) {
            return Some(lone_value);
        }
        if contains_any(&line.to_ascii_lowercase(), &SUMMARIES)
            && let Some(result) = result_in_sentence(line, asked.names)
        {
            return Some(result);
        }
    }
    None
}

/// Returns the value of an assertion, or `None` if it gives different values, as `f(2) == 5 == 4` does.
fn only_value_of(assertion: &Equation, asked: &AskedCall) -> Option<Arguments> {
    let mut values = values_of(assertion, asked.names);
    values.dedup_by_key(|value| value.entry().replace([' ', '\n'], ""));
    if values.len() == 1 { values.pop() } else { None }
}

/// Overwrites the equations and sentences that are not about the asked call with spaces.
fn without_other_calls(asked: &AskedCall, text: &str, equations: &[Equation]) -> String {
    let other_equations = equations.iter().filter(|equation| !equation.is_asked);
    let other_clauses = other_equations.map(|equation| equation.clause.clone());

    let mut rest = text.to_owned();
    for range in other_clauses.chain(other_sentences(asked, text)) {
        let spaces = " ".repeat(range.len());
        rest.replace_range(range, &spaces);
    }
    rest
}

#[cfg(test)]
mod tests {
    use super::{Arguments, AskedCall};

    fn value_for(output: &str, answer: &str) -> Option<Arguments> {
        super::final_value(&AskedCall { name: "f", input: "x=2", output, names: &Default::default() }, answer)
    }

    fn final_value(answer: &str) -> Option<Arguments> {
        value_for("4", answer)
    }

    /// `expected` is empty if the answer has no value.
    fn assert_values(cases: &[(&str, &str)]) {
        let plain = |found: Option<Arguments>| found.map(|value| value.entry().replace([' ', '\n'], ""));
        for (answer, expected) in cases {
            assert_eq!(
                plain(value_for(expected, answer)),
                plain(super::value(expected, &Default::default())),
                "{answer}"
            );
        }
    }

    #[test]
    fn the_value_of_the_asked_call_counts() {
        assert_values(&[
            ("assert 4 == f(2)", "4"),
            ("So `[1, 'a b'] == f(x=2)`.", "[1, 'a b']"),
            ("assert f(2) == 4, 'message'", "4"),
            ("f(2) == 4\n\nThis is because 2 % 2 == 0.", "4"),
            ("f(2) == 4 because 2 % 2 == 0", "4"),
            ("```python\nassert f(2) == 4\n```\n```python\nassert 2 % 2 == 0\n```", "4"),
            ("```python\nassert f(2) == [\n    4,\n]\nassert f(3) == 6\n```", "[4,]"),
            ("f(2) returns 4, while f(3) returns 6.", "4"),
            ("f(2) = f(1) + 2 = 4", "4"),
            ("f(2) == 5\nNo.\nf(2) == 4", "4"),
            ("f(2) = 2 times 2\nSo the result is 4.", "4"),
            ("f(2) == 5\nf(3) == 4", "5"),
            ("f(x) == 4", "4"),
            ("The answer is 4 because f(1) == 2.", "4"),
            ("f(1) = 2, so result = 4", "4"),
            ("f(1) returns 2, so the function returns 4.", "4"),
            ("It returns 4 for x=2. For x=3 it returns 6.", "4"),
            ("f(2) == 4\nThe helper returns 1 first.", "4"),
            ("It returns False, since `x > 2` evaluates to True.", "False"),
            ("f(2) == 'a? is false'", "'a? is false'"),
            ("If f(2) == 4 the test would pass, but I get five.", ""),
            ("f(2) == 4 is false", ""),
            ("It is not true that f(2) == 4.", ""),
            ("f(2) returns 4 times 2", ""),
            ("For x=3, it returns 4.", ""),
            ("{\"input\": {\"x\": 3}, \"output\": 4}", ""),
            (">>> f(3)\n4", ""),
            ("print(f(3))  # 4", ""),
            ("f(3) is 4", ""),
            ("f(f(2)) == 4", ""),
            ("f(2) + 1 == 4", ""),
            ("f(3) == 4", ""),
            ("f(2) == 5 == 4", ""),
            ("2 + 2 == f(2)", ""),
        ]);
    }

    #[test]
    fn latex_and_json_are_read() {
        assert_values(&[
            ("\\[\n\\boxed{\\left[2,\\ \\mathbf{4}\\right]\n}\n\\]", "[2, 4]"),
            ("$f(2) = \\boxed{1{,}000}$", "1000"),
            ("\\boxed{\\text{'a\\_b\\n'}}", "'a_b\\n'"),
            ("\\boxed{\\{\\text{'a'}: -\\frac{1}{4}\\}}", "{'a': -0.25}"),
            ("\\boxed{{'a': '}'}}", "{'a': '}'}"),
            ("```python\n3\n```\nSo: {\"output\": null}", "None"),
            ("```json\n{\n  \"why\": \"x\",\n  \"output\": [true, \"null\\/\"]\n}\n```", "[True, 'null/']"),
            ("{\"output\": {\"1\": [2, 3]}}", "{1: (2, 3)}"),
            ("{\"output\": 3}", "{'output': 3}"),
            ("{\"output\": {\"output\": 3}}", "{'output': 3}"),
        ]);
    }

    #[test]
    fn the_result_in_a_sentence_counts() {
        let cases = [
            ("The function returns 4 for x=2.", "4"),
            ("The result is `4`, since `x` is `2`.", "4"),
            ("So `f(2)` returns **4** (since `x = 2`).", "4"),
            ("It returns 4, not 5.", "4"),
            ("It returns 2 * 2 = 4.", "4"),
            ("It returns 'a b' because x is 2.", "'a b'"),
            ("Answer: [1, None] (a list)", "[1, None]"),
            ("```python\n5\n```\nWait, that is wrong. It returns 4.", "4"),
            ("```python\n4\n```\nThis is because `len` returns 2.", "4"),
            ("\\boxed{\\texttt{True}}", "True"),
            ("\\boxed{\\{1, 2\\}}", "{1, 2}"),
        ];
        for (answer, value) in cases {
            assert_eq!(final_value(answer), Some(final_value(value).expect("a literal")), "{answer}");
        }
        for answer in ["f(2) != 4", "It returns 4 or 5."] {
            assert_eq!(final_value(answer), None, "{answer}");
        }
    }
}
