//! Finds the value that answers a deduction, or the arguments that answer an abduction. Both must be data, not code.

use super::{
    blocks::{Block, BlockKind, blocks, bracketed, code_chars, inline_code},
    data::{Arguments, with_expression},
    equations::{Asked, Equation, calls_of, equations, may_be_same, other_sentences},
    notation::{BOX, field, last_object, with_plain_boxes, with_types_of},
};
use crate::literals::Literal;

/// What precedes the value in a sentence or an equation.
const LEADS: [&str; 8] = ["=", ":", "->", "=>", "→", " is ", " returns ", " be "];
/// What precedes the result of a call in a sentence, which may go on after it.
const RESULT_LEADS: [&str; 11] = [
    "answer:",
    "answer is",
    "result:",
    "result is",
    "output:",
    "output is",
    "return value is",
    "returns",
    "outputs",
    "will return",
    "evaluates to",
];
/// With these words, a sentence is about the result and not about a step.
const SUMMARIES: [&str; 5] = ["answer", "result", "output", "it returns", "function returns"];
/// "4 or 5" and "4 times 2" do not give the value 4.
const CONTINUATIONS: [&str; 6] = ["or ", "times ", "plus ", "minus ", "divided ", "multiplied "];
/// With these words, prose takes back an earlier block.
const CORRECTIONS: [&str; 5] = ["wait", "actually", "correction", "wrong", "mistake"];
/// Bounds the places in a block at which a value or a call is looked for.
const MAX_STARTS: usize = 16;

/// Turns the LaTeX in the boxes of the blocks into Python.
fn with_python_in_boxes(mut blocks: Vec<Block>) -> Vec<Block> {
    blocks.iter_mut().for_each(|block| block.text = with_plain_boxes(&block.text));
    blocks
}

/// Reads the last turn that holds an answer.
fn last_answer(blocks: &[Block], read: impl Fn(&str) -> Option<Arguments>) -> Option<Arguments> {
    blocks.chunk_by(|a, b| a.turn == b.turn).rev().find_map(|turn| answer_in_turn(turn.to_vec(), &read))
}

/// Reads the last block that holds an answer. Tagged blocks come first, then code and prose that announces an answer.
fn answer_in_turn(mut blocks: Vec<Block>, read: impl Fn(&str) -> Option<Arguments>) -> Option<Arguments> {
    if blocks.iter().any(|block| block.is_tagged) {
        blocks.retain(|block| block.is_tagged);
    }
    let announced = |block: &Block| {
        if block.kind != BlockKind::Prose {
            return read(&block.text);
        }
        let lower = block.text.to_ascii_lowercase();
        let start = ["answer:", "answer is", "answer**", BOX].iter().filter_map(|it| lower.rfind(it)).max();
        let corrected = || {
            let correction = CORRECTIONS.iter().filter_map(|word| lower.find(word)).min()?;
            RESULT_LEADS.iter().filter_map(|lead| lower.rfind(lead)).max().filter(|start| *start > correction)
        };
        let start = start.or_else(corrected);
        let object = ["output", "input"].iter().find_map(|key| last_object(&block.text, key));
        if let Some((at, _)) = object.filter(|(at, _)| start.is_none_or(|start| *at > start)) {
            return read(&block.text[at..]);
        }
        let start = start?;
        // The words may be part of a string that is the answer.
        code_chars(&block.text).find(|(at, ..)| *at == start)?;
        read(block.text[start..].lines().next()?)
    };
    blocks.iter().rev().find_map(announced).or_else(|| blocks.iter().rev().find_map(|block| read(&block.text)))
}

/// The text as the only argument of a call, if it is a value.
fn value(text: &str) -> Option<Arguments> {
    with_expression(text.trim(), |_| Some(()))?;
    Arguments::read(&format!("({text}\n)"), false).filter(|it| it.imports.is_some())
}

/// The value after the last sign or word that leads to one.
fn after_lead(text: &str) -> Option<Arguments> {
    let outside = code_chars(text).filter(|(.., depth)| *depth == 0);
    let rest =
        |(at, ..): (usize, char, usize)| Some((at, LEADS.iter().rev().find_map(|it| text[at..].strip_prefix(it))?));
    let (at, rest) = outside.filter_map(rest).last().unwrap_or((0, text));
    // `!=` says what the value is not.
    value(undecorated(rest)).filter(|_| !text[..at].ends_with(['!', '<', '>']))
}

/// In "it returns 4 for x=2", the last value is not the result.
fn in_sentence(line: &str) -> Option<Arguments> {
    let lower = line.to_ascii_lowercase();
    let leads = code_chars(line)
        .filter_map(|(at, ..)| Some(at + RESULT_LEADS.iter().find(|it| lower[at..].starts_with(**it))?.len()));
    let leads: Vec<usize> = leads.collect();
    // A reason comes after the result.
    let reason = [" because ", " since "].iter().filter_map(|it| lower.find(it)).min();
    let lead = leads.iter().rfind(|at| reason.is_some_and(|reason| **at < reason)).or(leads.last())?;
    first_value(&line[*lead..])
}

/// The value at the start of a text that may go on with words.
fn first_value(text: &str) -> Option<Arguments> {
    let rest = undecorated(text);
    let goes_on = |at: &usize| {
        let after = rest[*at..].trim_start_matches(['`', '*', '$', ',', ';', '.']);
        after.strip_prefix(' ').is_some_and(|it| it.starts_with(|c: char| c.is_alphabetic() || c == '('))
    };
    let end = code_chars(rest).filter(|(.., depth)| *depth == 0).map(|(at, ..)| at).find(goes_on);
    let next = |at: &usize| rest[*at..].trim_start_matches(['`', '*', '$', ',', ' ']);
    let end = end.filter(|at| !CONTINUATIONS.iter().any(|it| next(at).starts_with(it)));
    value(rest).or_else(|| value(&rest[..end?]))
}

fn boxed(text: &str) -> Option<&str> {
    bracketed(&text[text.rfind(BOX)? + BOX.len() - 1..])
}

/// The values that an equation gives its call. Steps of a calculation are left out, and words end it.
fn values_of(equation: &Equation) -> Vec<Arguments> {
    let mut values: Vec<Arguments> = equation.left.iter().find_map(|it| value(it)).into_iter().collect();
    for side in &equation.right {
        let side = boxed(side).unwrap_or(side);
        if let Some(whole) = value(undecorated(side)) {
            values.push(whole);
        } else if let Some(first) = first_value(side) {
            values.push(first);
            break;
        } else if with_expression(undecorated(side), |_| Some(())).is_none() {
            break;
        }
    }
    values
}

/// The value that an answer finally gives for the call that it was asked about, as the only argument of a call.
pub fn final_value(asked: &Asked, answer: &str) -> Option<Arguments> {
    let is_claim = |it: &Equation| it.is_asked && !values_of(it).is_empty();
    let blocks = blocks(answer);
    let has_claim = blocks.iter().any(|block| equations(asked, &block.text).iter().any(is_claim));
    last_answer(&with_python_in_boxes(blocks), |text| {
        let all = equations(asked, text);
        let claim = all.iter().rfind(|it| is_claim(it));
        let object = last_object(text, "output").filter(|(at, _)| claim.is_none_or(|it| *at > it.line.start));
        if let Some((_, object)) = object {
            let is_asked = field(&object, "input").and_then(keywords).is_none_or(|it| may_be_same(&it, asked.input));
            return value(&json_output(&object, asked.output).source()).filter(|_| is_asked);
        }
        if let Some(claim) = claim {
            // What follows may sum up or correct it, but an explanation does not.
            let is_remark = |line: &&str| {
                ["==", "because", "since", &format!("{}(", asked.name)].iter().any(|it| line.contains(it))
            };
            let sums_up = |line: &str| SUMMARIES.iter().any(|it| line.to_ascii_lowercase().contains(it));
            let mut later = text[claim.line.end..].lines().rev().take(MAX_STARTS).filter(|it| !is_remark(it));
            let summary = later.find_map(|it| {
                value(boxed(it).unwrap_or(undecorated(it))).or_else(|| in_sentence(it).filter(|_| sums_up(it)))
            });
            let mut values = values_of(claim);
            values.dedup_by_key(|it| it.entry().replace([' ', '\n'], ""));
            return summary.or_else(|| values.pop().filter(|_| values.is_empty()));
        }
        let mut rest = text.to_owned();
        for other in
            all.iter().filter(|it| !it.is_asked).map(|it| it.clause.clone()).chain(other_sentences(asked, text))
        {
            rest.replace_range(other.clone(), &" ".repeat(other.len()));
        }
        let has_comparison = code_chars(&rest).any(|(at, ..)| rest[at..].starts_with("=="));
        if has_claim && has_comparison { None } else { last_value(&rest) }
    })
}

/// Writes `{"x": 2}` as `x=2`. `None` unless it is a dict whose keys are texts.
fn keywords(object: &Literal) -> Option<String> {
    let Literal::Dict(entries) = object else { return None };
    let keyword = |(name, value): &(Literal, Literal)| match name {
        Literal::Str(name) => Some(format!("{name}={}", value.source())),
        _ => None,
    };
    Some(entries.iter().map(keyword).collect::<Option<Vec<_>>>()?.join(", "))
}

/// What an object with the field `output` says. The function's own result may have that field too.
fn json_output(object: &Literal, expected: &str) -> Literal {
    let depth = |value: &Literal| std::iter::successors(Some(value), |it| field(it, "output")).count();
    let expected = Literal::parse(expected).unwrap_or(Literal::None);
    let output = field(object, "output").filter(|_| depth(object) > depth(&expected));
    with_types_of(output.unwrap_or(object), &expected)
}

/// The last value of a block that has no equation about the call.
fn last_value(text: &str) -> Option<Arguments> {
    let in_line = |line: &str| {
        let comment = code_chars(line).find(|(_, c, _)| *c == '#').map(|(at, ..)| line[at..].trim_start_matches('#'));
        let marked = || boxed(line).or(comment).or_else(|| inline_code(line).last()).and_then(after_lead);
        in_sentence(line).or_else(|| after_lead(line)).or_else(marked)
    };
    // A block that repeats the function is no answer.
    let lines = text.trim().lines().rev().filter(|line| !line.starts_with("    "));
    let starts = code_chars(text).filter(|(_, c, depth)| *c == '\n' && *depth == 0);
    let last_start = starts.map(|(at, ..)| at + 1).take_while(|at| *at < text.trim_end().len()).last();
    let last = Some(&text[last_start.unwrap_or(0)..]).filter(|last| !last.starts_with("    "));
    value(text)
        .or_else(|| in_sentence(last?.trim_end()))
        .or_else(|| after_lead(last?))
        .or_else(|| lines.take(MAX_STARTS).find_map(in_line))
}

/// The arguments of the final call of `name` in an answer. Without a call, the answer may be the arguments alone.
pub fn final_arguments(name: &str, answer: &str) -> Option<Arguments> {
    let call = |text: &str| {
        let calls = calls_of(name, text);
        let is_data = |it: &&(_, &str)| Arguments::parse(it.1).is_some_and(|it| it.imports.is_some());
        let last_data = calls.iter().rev().take(MAX_STARTS).find(is_data);
        let object = last_object(text, "input").filter(|(at, _)| last_data.is_none_or(|it| *at >= it.0.end));
        match object.as_ref().and_then(|(_, object)| field(object, "input")) {
            Some(object @ Literal::Dict(_)) => Arguments::parse(&keywords(object)?),
            Some(only) => Arguments::parse(&only.source()),
            None => calls.into_iter().rev().take(MAX_STARTS).find_map(|(_, arguments)| Arguments::parse(arguments)),
        }
    };
    let bare = |text: &str| {
        let text = boxed(text).unwrap_or(undecorated(text));
        let inner = text.strip_prefix("dict(").and_then(|rest| rest.strip_suffix(')'));
        Arguments::parse(inner.unwrap_or(text))
            .filter(|it| it.imports.is_some() && (inner.is_some() || !it.call.is_empty()))
    };
    // "Answer: x = 3" replaces a call that was only tried.
    let announced = |text: &str| {
        let lead = ["answer:", "answer is", BOX]
            .into_iter()
            .find(|it| text.get(..it.len()).is_some_and(|text| text.eq_ignore_ascii_case(it)))?;
        bare(if lead == BOX { text } else { &text[lead.len()..] })
            .filter(|it| it.call.iter().all(|(name, _)| name != "*"))
    };
    let blocks = with_python_in_boxes(blocks(answer));
    last_answer(&blocks, |text| call(text).or_else(|| announced(text))).or_else(|| last_answer(&blocks, bare))
}

/// Removes Markdown and the full stop around a value.
fn undecorated(text: &str) -> &str {
    let is_mark = |c: char| c.is_whitespace() || "`*$".contains(c);
    text.trim_start_matches(is_mark).trim_end_matches(|c| is_mark(c) || c == '.')
}

#[cfg(test)]
mod tests {
    use super::{Arguments, Asked, final_arguments};

    fn value_for(output: &str, answer: &str) -> Option<Arguments> {
        super::final_value(&Asked { name: "f", input: "x=2", output }, answer)
    }

    fn final_value(answer: &str) -> Option<Arguments> {
        value_for("4", answer)
    }

    /// `expected` is empty if the answer has no value.
    fn assert_values(cases: &[(&str, &str)]) {
        let plain = |it: Option<Arguments>| it.map(|it| it.entry().replace([' ', '\n'], ""));
        for (answer, expected) in cases {
            assert_eq!(plain(value_for(expected, answer)), plain(super::value(expected)), "{answer}");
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
        let calls = [
            ("\\boxed{\\text{is\\_big}\\left(12\\right)}", "12"),
            ("is_big(2) is too small.\nAnswer: n = 12", "n=12"),
            ("{\"input\": {\"n\": 12}}\nCheck: is_big(n) holds.", "n=12"),
            ("The input is \\boxed{n=12}.", "n=12"),
            ("I tried is_big(3).\n{\"input\": {\"n\": true}}", "n=True"),
            ("is_big({\"input\": 1})", "{\"input\": 1}"),
        ];
        for (answer, arguments) in calls {
            assert_eq!(final_arguments("is_big", answer), Arguments::parse(arguments), "{answer}");
        }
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
