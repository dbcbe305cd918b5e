//! Which arguments a reply to an abduction states.

use replies::{Arguments, AskedFunction};

const PROGRAM: &str = "from datetime import date\n\nRATES = [1, 2]\n\nclass Stop:\n    pass\n\n\
                       def helper(n):\n    return n\n\ndef fare(zones, riders, day=None):\n    return zones\n";

/// Returns the arguments without brackets and spaces, if they are data.
fn read(program: &str, name: &str, answer: &str) -> Option<String> {
    let arguments = AskedFunction::of(program, name).final_arguments("21", answer).filter(Arguments::is_data)?;
    let written = Vec::from_iter(arguments.call.iter().map(|(name, source)| format!("{name}={source}")));
    Some(written.join(",").replace(['(', ')', ' ', '\n'], ""))
}

#[test]
fn latex_and_json_are_read() {
    for (answer, arguments) in [
        ("\\boxed{\\text{is\\_big}\\left(12\\right)}", "*=[12]"),
        ("is_big(2) is too small.\nAnswer: n = 12", "n=12"),
        ("{\"input\": {\"n\": 12}}\nCheck: is_big(n) holds.", "n=12"),
        ("The input is \\boxed{n=12}.", "n=12"),
        ("I tried is_big(3).\n{\"input\": {\"n\": true}}", "n=True"),
        ("is_big({\"input\": 1})", "*=[{\"input\":1}]"),
        ("The input is `'a, b'`.", "*=['a,b']"),
    ] {
        assert_eq!(read("def is_big(n): pass", "is_big", answer).as_deref(), Some(arguments), "{answer}");
    }
}

#[test]
fn arguments_are_read_without_a_call() {
    for answer in [
        "The arguments are `zones=3, riders=[2, 5]`.",
        "The arguments are `zones=3` and `riders=[2, 5]`.",
        "Take zones = 3 and riders = [2, 5], which gives 7.",
        "```python\nzones = 3\nriders = [\n    2, 5]\n```",
        "- `zones`: 3\n- **riders**: `[2, 5]`",
        "```python\nzones = 3  # three\nriders = [2, 5]\nprint(fare(zones=zones, riders=riders))\n```",
        "```python\nfirst = 2\nmany = [first, 5]\nfare(zones=3, riders=many)\n```\nSo many = 4.",
        "fare(1, [1]) is too small.\n\nSo the arguments are zones=3, riders=[2, 5].",
        "With zones=1 it fails. With zones=3 and riders=[2, 5], it works.",
        "```python\nfare(zones=3, riders=[2, 5])\n```\nAfter the loop, the input is zones=0, riders=[].",
    ] {
        assert_eq!(read(PROGRAM, "fare", answer).as_deref(), Some("zones=3,riders=[2,5]"), "{answer}");
    }
    assert_eq!(read(PROGRAM, "fare", "The arguments are `3` and `2`.").as_deref(), Some("*=[3,2]"));
}

#[test]
fn an_explanation_does_not_replace_the_answer() {
    for answer in [
        "The call is `f(n=6)`. When the input is 6, the loop runs until n = 0 and returns 21.",
        "\\boxed{f(n=6)}\nThe input is counted down to n=0.",
        "Answer: n=6\n\nThe loop stops at n = 0.",
        "The argument is n=6. The loop stops at n = 0.",
        "<answer>n=6</answer>\nSo the answer is 21.",
        "{\"input\": {\"n\": 6}}\nWith it the answer is 21.",
    ] {
        assert_eq!(read("def f(n): pass", "f", answer).as_deref(), Some("n=6"), "{answer}");
    }
}

#[test]
fn arguments_may_hold_the_objects_of_the_program_but_call_none_of_its_functions() {
    for call in ["fare(Stop(), RATES, date(2024, 1, 2))", "fare(Stop.FIRST, helper)"] {
        assert!(read(PROGRAM, "fare", call).is_some(), "{call}");
    }
    for answer in [
        "fare(helper(3), 2)",
        "fare(Stop.find(3), 2)",
        "fare(Stop.__init__, 2)",
        "fare(date.today(), 2)",
        "zones = helper(3)\nriders = 2\nfare(zones, riders)",
        "```python\nzones = 3\nriders = [1]\nriders.append(2)\nfare(zones, riders)\n```",
        "Take zones = 3 and riders = 2.\n```python\nfare(3, 2, day=lambda day: day)\n```",
        "The arguments are zones=3 or 4, riders=2.",
        "The arguments are `zones=3` and something else.",
    ] {
        let arguments = read(PROGRAM, "fare", answer);
        assert!(arguments.is_none_or(|found| !found.contains("riders") && !found.contains('*')), "{answer}");
    }
}

#[test]
fn variables_may_be_assigned_in_any_way() {
    for (assignments, expected) in [
        ("a, b = 3, [2]", "3,[2]"),
        ("(a, b) = (3, [2])", "3,[2]"),
        ("a: int = 3; b = [a]", "3,[3]"),
        ("a = b = 3", "3,3"),
        ("a = 3\nb = [2]\na += 5\nb += [1]", "3+5,[2]+[1]"),
        ("a, b = [2], 3\na, b = b, a", "3,[2]"),
        ("if __name__ == '__main__':\n    a = 3\n    b = [2]", "3,[2]"),
    ] {
        for call in ["fare(a, b)", "result = fare(a, b)", "print(fare(a, b))  # 21", "assert fare(a, b) == 21"] {
            for (opening, closing) in [("```python", "```"), ("<answer>", "</answer>")] {
                let reply = format!("{opening}\n{assignments}\n{call}\n{closing}");
                assert_eq!(read(PROGRAM, "fare", &reply), Some(format!("*=[{expected}]")), "{reply}");
            }
        }
    }
}

#[test]
fn a_conclusion_replaces_an_attempt() {
    for conclusion in
        ["That is too small. So the call is `f(n=6)`.", "**Final Answer:**\n\n`f(n=6)`", "So `f(n=6)` works."]
    {
        let reply = format!("A first try:\n```python\nf(n=1)\n```\n{conclusion}");
        assert_eq!(read("def f(n): pass", "f", &reply).as_deref(), Some("n=6"), "{reply}");
    }
}

#[test]
fn a_call_that_is_only_tried_or_offered_beside_another_is_no_answer() {
    for reply in [
        "I cannot find an input. I tried n = 6.",
        "I cannot find an input. I tried:\n```python\nf(6)\n```",
        "No input gives 21. Even f(6) fails.",
        "No input gives 21. f(6) returns 20.",
        "f(6) does not give 21.",
        "It is f(5) or f(6).",
        "Could it be f(6)?",
        "I cannot find an input. I tested n = 6.",
        "<answer>f(5) or f(6)</answer>",
        "<answer>f(5), f(6)</answer>",
        "<answer>f(5); f(6)</answer>",
        "<answer>f(6)</answer> No: <answer>none exists</answer>",
        "```python\nassert f(6) != 21\n```",
        "The answer is not \\boxed{6}.",
        "This does not work:\n```python\nf(6)\n```",
        "```python\nn = 5\nfor _ in range(3):\n    n += 1\nf(n)\n```",
        "```python\nf(5)\nf(6)\n```",
        "```python\nf(6)\n```\nBut that does not work.",
    ] {
        assert_eq!(read("def f(n): pass", "f", reply), None, "{reply}");
    }
}

#[test]
fn words_around_a_stated_call_do_not_hide_it() {
    for reply in [
        "Let n = 6.\n<answer>f(n)</answer>",
        "<answer>f(6)</answer>\nThis has the form <answer>f(...)</answer>.",
        "<answer>`6`</answer>",
        "After trying a few values, the answer is f(6).",
        "I tried several values, and the answer is:\n```python\nf(6)\n```",
        "The answer is f(6), which does not raise.",
        "```python\nf(6)\n```\nOther values do not work.",
        "```python\nassert f(6) == 21.0\n```",
    ] {
        assert_eq!(read("def f(n): pass", "f", reply).as_deref(), Some("*=[6]"), "{reply}");
    }
}
