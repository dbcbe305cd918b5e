//! Which result a reply to a deduction states.

use replies::{Arguments, AskedCall, written_result};

fn value_for(output: &str, answer: &str) -> Option<Arguments> {
    replies::final_value(&AskedCall { name: "f", input: "x=2", output, names: &Default::default() }, answer)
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
            plain(written_result(expected, &Default::default())),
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

#[test]
fn the_last_answer_between_tags_counts_whatever_else_the_reply_says() {
    assert_values(&[
        ("<answer>4</answer>\nWait, that is wrong. The function returns 5.", "4"),
        ("<answer>5</answer>\nNo.\n<answer>\n```python\n4\n```\n</answer>", "4"),
        ("<answer>5</answer><answer>4</answer>", "4"),
        ("I will put it between <answer> and </answer>.\n<answer>'a</answer>'</answer>", "'a</answer>'"),
        ("<answer>4</answer> stands between <answer> and </answer>.", "4"),
        ("<think><answer>5</answer></think>It returns 4.", "4"),
        ("[ANSWER]\nassert f(2) == 4\n[/ANSWER]", "4"),
        ("It returns 4. <answer>4 or 5</answer>", ""),
        ("<answer>4</answer> No: <answer>I do not know</answer>", ""),
        ("<answer>2\n3\n4</answer>", ""),
        ("`<answer>4</answer>`", "4"),
        ("I will use the form <answer>value</answer>.\nSo the output is 4.", "4"),
        ("<answer>4</answer> is in the <answer> tags.", "4"),
    ]);
}

#[test]
fn an_explanation_leaves_a_marked_answer_as_it_is() {
    for marked in ["```python\n4\n```\n", "Output: 4\n", "**4**\n\n", "### Final Answer: 4\n", "\\boxed{4}\n"] {
        for explanation in [
            "The answer is based on the fact that x is 2.",
            "The branch actually runs, because `x > 1` evaluates to `True`.",
            "Try it:\n```python\nx = 2\nprint(f(x))\n```",
            "For comparison, `f(3)` would return:\n```python\n6\n```",
            "With x = 7, the result would be:\n```python\n14\n```",
            "Without the doubling, it would return 2.",
            "For an empty input the function returns 0.",
            "If x is negative, it returns -1.",
            "At first the result is 2. Doubling gives 4.",
            "Explanation: the step is x + 1 = 3",
            "Explanation: `g` is called first, and it returns `6`.",
            "The checksum is incorrect.",
            "This also works for 7.",
            "Wait, let me check that x is 2.",
            "```python\ndef f(x):\n    result = 0\n    return 5\n```",
        ] {
            assert_values(&[(&format!("{marked}{explanation}"), "4")]);
        }
    }
}

#[test]
fn a_conclusion_replaces_the_steps() {
    for steps in ["```python\nbase = 3\n```\n", "First:\n```python\n3\n```\n", "The sum is 3.\n"] {
        for conclusion in [
            "Therefore, the function returns `[4]`.",
            "So `f(x=2) == [4]`.",
            "**Final Answer:**\n\n`[4]`",
            "Finally, the function returns the list [4].",
            "Therefore, the output is a list of integers [4], where each is even.",
            "It is not 1, 3, or 5, so the function will always return [4].",
            "Thus, for the given input, `f` would return \\( [4] \\).",
            "The function returns the new list, which is [4].",
            "The output of the function will be [4]. Let me know if that helps!",
            "Wait, I made a mistake. The correct output is [4].\nThis is because `x` is 2.",
            "$$\\boxed{f(2) = [4]}$$",
            "The answer is [4] ✅",
            "Result:\n```python\n[\n\n    4]\n```",
        ] {
            assert_values(&[(&format!("{steps}{conclusion}"), "[4]")]);
        }
    }
}

#[test]
fn a_value_that_is_denied_or_offered_beside_another_is_no_answer() {
    for reply in [
        "It does not return 4.",
        "The answer is not 4.",
        "I don't think the result is 4.",
        "It might return 4.",
        "Is the answer 4?",
        "The answer is either 4 or 5.",
        "Answer: 4 (or 5)",
        "It returns 4, or maybe 5.",
        "It returns 4. Or maybe 5.",
        "It returns 4. It could also be 5.",
        "Answer: 4\nOr it could be 5, I am not sure.",
        "Answer: 4\nAlternatively, 5.",
        "<answer>5; 4</answer>",
        "Either\n```python\n4\n```\nor\n```python\n5\n```",
        "```python\n5\n4\n```",
        "```python\n4\n```\nWait, that is wrong.",
        "```python\n4\n```\nOn second thought, the answer is not 4.",
        "The answer is 4. No wait, it is 5.",
        "Answer: 4\nWait, I miscounted. It should be 5.",
        "Answer: 4\nCorrection: 5",
        "The answer is 4. Actually it raises an IndexError.",
        "The answer is 4, but it could be 5.",
        "The answer is 4 (maybe 5).",
        "At first I thought the output is 4, but that is wrong.",
        "Either \\boxed{5} or \\boxed{4}.",
        "It returns 5 or it returns 4.",
        "The result is not:\n```python\n4\n```",
        "The function returns the length of 'abcd'.",
        "The function returns the string 'ab' reversed.",
    ] {
        assert_eq!(final_value(reply), None, "{reply}");
    }
}

#[test]
fn a_huge_reply_is_read() {
    for noise in ["(", "(\n", "it returns ", "'a' = ", "f(2) ", "4\n", "def f(x):\n", "\\boxed{", "1 + ", "\\\""] {
        let reply = format!("{}\n\nAnswer: 4", noise.repeat(200_000 / noise.len()));
        assert_values(&[(&reply, "4")]);
    }
}
