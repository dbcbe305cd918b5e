//! The *easy task*: a question for inputs that tests a server when its answers turn unusable. No setting of a run can
//! change its prompt.

use llm::{EasyTask, Reply, settings::Api};
use python::{follow_up_examples_block, without_reasoning};

const PROMPT: &str = include_str!("../../prompts/easy-task.txt");

/// A model without a chat template only continues a text, so its prompt ends with this start of the answer.
const ANSWER_START: &str = "```python\nexamples = [";

pub(crate) const EASY_TASK: EasyTask = EasyTask { prompt, is_solved };

fn prompt(api: Api, number: u64) -> String {
    let prompt = PROMPT.replace("{number}", &number.to_string());
    match api {
        Api::Chat => prompt,
        Api::Completion => format!("{prompt}\n{ANSWER_START}"),
    }
}

fn is_solved(api: Api, reply: &Reply) -> bool {
    let text = without_reasoning(&reply.text);
    let has_examples = |text: &str| follow_up_examples_block(text).is_ok();
    if has_examples(&text) {
        return true;
    }

    // With the completion API, the start of the answer was part of the prompt.
    api == Api::Completion && has_examples(&format!("{ANSWER_START}{text}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_inputs_solve_the_task() {
        let cases = [
            (Api::Chat, "```python\nexamples = [dict(x=7)]\n```", true),
            (Api::Completion, "dict(x=7), dict(x=9)]\n```\nThat is all.", true),
            (Api::Chat, "!!!!!!!!", false),
            (Api::Completion, "!!!!!!!!", false),
            (Api::Completion, "the the the the", false),
            (Api::Chat, "", false),
        ];
        for (api, text, expected) in cases {
            assert_eq!(is_solved(api, &Reply { text: text.into(), ..Reply::default() }), expected, "{text}");
        }
    }
}
