//! Lets a model play an episode through an API with tools.

use std::sync::Arc;

use dataset::output::episodes::episode_row;
use llm::{Answer, Request, store::AnswerStore};
use records::Sample;
use reward::comparison::Referee;
use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{
    attempt::{Attempt, Ending, Judged},
    episode::{Episode, Row},
    judge::Finding,
    make_episodes::chat_tools,
    model::Model,
};

/// An episode ends after this many tool calls that cannot be read, or after this many beyond its budget.
const MAX_MISTAKES: u32 = 3;

/// A row that is ready to be played, any number of times.
pub struct Game<'a> {
    referee: Referee<'a>,
    pub(crate) sample: &'a Sample,
    row: Arc<Row>,
    /// The tools that the model may use, in the form of OpenAI's chat API.
    pub tools: Vec<Value>,
}

/// The tool calls of an episode that did not count.
#[derive(Default)]
struct Mistakes {
    garbled: u32,
    beyond_budget: u32,
}

/// The conversation of an episode so far, in the three forms that are needed.
struct PlayedTurns {
    /// The next request, without the model's thoughts.
    request: Request,
    /// The same request with them, for servers that insist on that.
    with_thoughts: Request,
    /// The transcript, in the form that chat templates take.
    messages: Vec<Value>,
}

impl PlayedTurns {
    /// Adds a turn in which the model calls tools.
    fn add_calls(&mut self, answer: &Answer, calls: &[ToolCall]) {
        let mut message = assistant_message(answer);
        message["tool_calls"] = calls.iter().map(ToolCall::for_template).collect();
        self.messages.push(message);

        let sent = Vec::from_iter(calls.iter().map(ToolCall::for_server));
        let mut turn = json!({ "role": "assistant", "content": answer.without_reasoning(), "tool_calls": sent });
        self.request.add_message(turn.clone());
        turn["reasoning_content"] = answer.reasoning.as_str().into();
        self.with_thoughts.add_message(turn);
    }

    /// Adds what a tool has returned.
    fn add_result(&mut self, call: &ToolCall, content: &str) {
        let result = json!({ "role": "tool", "tool_call_id": call.sent["id"], "content": content });
        self.request.add_message(result.clone());
        self.with_thoughts.add_message(result);
        self.messages.push(json!({ "role": "tool", "name": call.name, "content": content }));
    }
}

fn assistant_message(answer: &Answer) -> Value {
    json!({ "role": "assistant", "content": answer.with_reasoning() })
}

impl<'a> Game<'a> {
    /// Checks the row of a sample and runs its function. The inner error says why no model could win its episodes.
    pub async fn prepare(referee: Referee<'a>, sample: &'a Sample) -> Result<Result<Self, String>, Failure> {
        let mut row = match Row::read(episode_row(sample)) {
            Ok(row) => row,
            Err(problem) => return Ok(Err(problem)),
        };
        let tools = chat_tools(row.max_calls, row.max_checks);
        Ok(row.prepare(referee).await?.map(|()| Self { referee, sample, row: Arc::new(row), tools }))
    }

    /// Scores an answer that was given without tools, or elsewhere.
    pub async fn score(&self, answer: Answer) -> Result<Judged, Failure> {
        let ending = Ending::of(&answer);
        self.end(Episode::numbered(Arc::clone(&self.row), 0), ending, answer, Vec::new()).await
    }

    /// Plays one episode. Each turn is stored, so a later process can replay the episode without asking the model
    /// again.
    pub async fn play(&self, model: &Model, attempt: u32, store: &AnswerStore) -> Result<Attempt, Failure> {
        let mut episode = Episode::numbered(Arc::clone(&self.row), attempt);
        let mut mistakes = Mistakes::default();
        let mut turns = self.first_turn(model, attempt)?;

        loop {
            let answer = match model.ask_in_conversation(&turns.request, &turns.with_thoughts, store).await? {
                Ok(answer) => answer,
                Err(outcome) => return Ok(Err(outcome)),
            };
            if answer.is_unfinished() || answer.tool_calls.is_empty() {
                turns.messages.push(assistant_message(&answer));
                let ending = Ending::of(&answer);
                let has_mistakes = mistakes.garbled + mistakes.beyond_budget > 0;
                let judged = self.end(episode, ending, answer, turns.messages).await?;
                return Ok(Ok(Judged { has_mistakes, ..judged }));
            }

            let calls = Vec::from_iter(answer.tool_calls.iter().map(ToolCall::read));
            turns.add_calls(&answer, &calls);
            for call in calls {
                let content = self.use_tool(&mut episode, &call, &mut mistakes).await?.to_string();
                turns.add_result(&call, &content);
                if let Some(ending) = mistakes.ending() {
                    return self.end(episode, ending, answer, turns.messages).await.map(Ok);
                }
            }
        }
    }

    fn first_turn(&self, model: &Model, attempt: u32) -> Result<PlayedTurns, Failure> {
        let mut request = model.request(self.sample, &format!("episode/{attempt}"))?;
        request.begin_conversation();
        request.set_tools(&self.tools);
        let question = json!({ "role": "user", "content": model.question(self.sample)?.trim_end() });
        Ok(PlayedTurns { with_thoughts: request.clone(), request, messages: vec![question] })
    }

    /// Carries out a tool call, and counts it if it is a mistake. Returns the response that the model reads.
    async fn use_tool(
        &self,
        episode: &mut Episode,
        call: &ToolCall,
        mistakes: &mut Mistakes,
    ) -> Result<Value, Failure> {
        let (calls_left, checks_left) = episode.left();
        let (response, uses_left_before) = match (call.name.as_str(), &call.arguments) {
            ("call", Some(arguments)) => (episode.call(self.referee, arguments).await?, calls_left),
            ("check", Some(arguments)) => (episode.check(self.referee, &arguments["draft"]).await?, checks_left),
            _ => {
                mistakes.garbled += 1;
                return Ok(
                    json!({ "error": "name the tool `call` or `check`, and give its arguments as a JSON object" }),
                );
            }
        };
        mistakes.beyond_budget += u32::from(uses_left_before == 0);
        Ok(response)
    }

    /// Ends an episode and judges its last answer.
    async fn end(
        &self,
        mut episode: Episode,
        mut ending: Ending,
        answer: Answer,
        messages: Vec<Value>,
    ) -> Result<Judged, Failure> {
        // The server leaves a call in the text if it cannot read it.
        if ending == Ending::Answer && answer.text.contains("<tool_call>") {
            ending = Ending::GarbledCalls;
        }
        let failure = match ending {
            Ending::Answer => episode.verify(self.referee, &answer.text, None).await?.failure,
            other => Some(other.describe().to_owned()),
        };
        Ok(Judged { ending, answer, finding: Finding::of_failure(failure), messages, has_mistakes: false })
    }
}

impl Mistakes {
    /// Returns the ending of the episode if it has had too many mistakes of one kind.
    fn ending(&self) -> Option<Ending> {
        if self.garbled >= MAX_MISTAKES {
            Some(Ending::GarbledCalls)
        } else if self.beyond_budget >= MAX_MISTAKES {
            Some(Ending::TooManyCalls)
        } else {
            None
        }
    }
}

struct ToolCall {
    /// The call as the server has sent it. Some providers require their own fields of the call to be sent back in later
    /// requests.
    sent: Value,
    name: String,
    /// The arguments, or `None` if they are no JSON object.
    arguments: Option<Value>,
}

impl ToolCall {
    fn read(sent: &Value) -> Self {
        let arguments = match &sent["function"]["arguments"] {
            Value::String(text) => serde_json::from_str(text).ok(),
            other => Some(other.clone()),
        };
        let name = sent["function"]["name"].as_str().unwrap_or_default().to_owned();
        // Of a malformed call, only the id is kept. `for_server` can then rely on `sent` being an object.
        let sent =
            if sent["function"].is_object() { sent.clone() } else { json!({ "id": sent["id"], "function": {} }) };
        Self { sent, name, arguments: arguments.filter(Value::is_object) }
    }

    /// Returns the call for the next request. Garbled arguments become an empty object, because servers parse the arguments
    /// of earlier turns and would refuse them.
    fn for_server(&self) -> Value {
        let mut call = self.sent.clone();
        call["type"] = "function".into();
        call["function"] = json!({ "name": self.name, "arguments": self.arguments_or_empty_object().to_string() });
        call
    }

    /// Returns the call in the form that chat templates take.
    fn for_template(&self) -> Value {
        let arguments = self.arguments_or_empty_object();
        json!({ "type": "function", "function": { "name": self.name, "arguments": arguments } })
    }

    fn arguments_or_empty_object(&self) -> Value {
        self.arguments.clone().unwrap_or_else(|| json!({}))
    }
}
