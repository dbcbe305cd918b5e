//! Answers of several turns, with the calls and the output of tools.

use crate::{AskedCall, final_value, program_in};

use markup::SplitAnswer;

const ROLLOUTS: [&str; 7] = [
    "FIRST<tool_call>{}</tool_call>\nuser\n<tool_response>\nOUTPUT\n</tool_response>\nassistant\nLAST",
    "FIRST<|im_end|>\n<|im_start|>user\n<tool_response>\nOUTPUT\n</tool_response><|im_end|>\n<|im_start|>assistant\nLAST<|im_end|>",
    "FIRST\n<tool_call>\n<parameter=draft>\nOUTPUT\n</parameter>\n</tool_call><|observation|>ok<|assistant|>LAST",
    "FIRST<|eot_id|><|start_header_id|>ipython<|end_header_id|>\n\nOUTPUT<|eot_id|><|start_header_id|>assistant<|end_header_id|>\n\nLAST",
    "FIRST\nipython\n\nOUTPUTassistant\n\nLAST",
    "FIRST[TOOL_RESULTS]OUTPUT[/TOOL_RESULTS]LAST</s>",
    "FIRST<｜tool▁output▁begin｜>OUTPUT<｜tool▁output▁end｜>LAST",
];

#[test]
fn the_last_turn_with_an_answer_counts_and_a_tool_never_does() {
    let code = |number: u8| format!("```python\ndef f(x):\n    return {number}\n```\n");
    let tagged = format!("<answer>{}</answer>", code(1));
    for rollout in ROLLOUTS {
        let text = |first: &str, output: &str, last: &str| {
            rollout.replace("FIRST", first).replace("OUTPUT", output).replace("LAST", last)
        };
        let returned = |text: String| program_in(&text, "f").and_then(|program| program.trim_end().chars().last());
        assert_eq!(returned(text(&tagged, &code(2), &code(3))), Some('3'), "{rollout}");
        assert_eq!(returned(text(&tagged, &code(2), "That is my answer.")), Some('1'), "{rollout}");
        assert_eq!(returned(text("Let me see.", &code(2), "I cannot tell.")), None, "{rollout}");
        let value = |text: String| {
            final_value(&AskedCall { name: "f", input: "x=1", output: "3", names: &Default::default() }, &text)
                .map(|found| found.entry())
        };
        assert_eq!(value(text("<answer>1</answer>", "Answer: 2", "3")), value("3".into()), "{rollout}");
        assert_eq!(value(text("Let me see.", "Answer: 2\n", "I cannot tell.")), None, "{rollout}");
    }
}

#[test]
fn open_thoughts_end_with_their_turn_and_code_may_have_the_marks() {
    let SplitAnswer { text, is_unfinished, .. } =
        SplitAnswer::of("<think>Try 7.\n<tool_response>21</tool_response>Done.");
    assert_eq!((&*text, is_unfinished), ("Done.", false));
    let code = "def f(x):\n    return '<tool_response>' + x\n";
    assert_eq!(program_in(code, "f").as_deref().map(str::trim), Some(code.trim()));
}
