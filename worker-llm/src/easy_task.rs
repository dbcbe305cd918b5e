//! The easy task of this crate is a question for inputs. It shows whether a server makes sense, and how its model thinks.

use llm::{EasyTask, Reply, settings::Api};
use markup::without_reasoning;
use replies::follow_up_examples_block;
use serde_json::{Value, json};

const PROMPT: &str = include_str!("../../prompts/easy-task.txt");

/// A model without a chat template only continues a text, so its prompt ends with this start of the answer.
const ANSWER_START: &str = "```python\nexamples = [";

/// `prompt_of_run` asks about an easy function in the words of the run.
pub(crate) fn easy_task(prompt_of_run: String, needs_schemas: bool) -> EasyTask {
    EasyTask { prompt, prompt_of_run, schema, needs_schemas, is_solved }
}

fn prompt(api: Api, number: u64) -> String {
    let prompt = PROMPT.replace("{number}", &number.to_string());
    match api {
        Api::Chat => prompt,
        Api::Completion => format!("{prompt}\n{ANSWER_START}"),
    }
}

fn schema() -> Value {
    let call = json!({
        "type": "object",
        "properties": { "x": { "type": "integer" } },
        "required": ["x"],
        "additionalProperties": false,
    });
    json!({
        "type": "object",
        "properties": { "examples": { "type": "array", "items": call, "minItems": 1, "maxItems": 3 } },
        "required": ["examples"],
        "additionalProperties": false,
    })
}

/// Inputs in any form make sense.
fn is_solved(api: Api, reply: &Reply) -> bool {
    let text = without_reasoning(&reply.text);
    let has_examples = |text: &str| follow_up_examples_block(text).is_ok();
    let has_json_examples = serde_json::from_str::<Value>(&text).is_ok_and(|json| json["examples"][0].is_object());
    if has_examples(&text) || has_json_examples {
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
            (Api::Chat, r#"{"examples": [{"x": 7}]}"#, true),
            (Api::Chat, r#"{"examples": []}"#, false),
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
