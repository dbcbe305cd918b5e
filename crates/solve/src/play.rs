//! Lets a model play an episode through an API with tools.

use std::sync::Arc;

use dataset::output::episodes::episode_row;
use evaluate::{
    comparison::Referee,
    episode::{Episode, Row},
    make_episodes::chat_tools,
    model::Model,
};
use llm::{Answer, store::AnswerStore};
use records::Sample;
use runtime::error::Failure;
use serde_json::{Value, json};

/// An episode ends after so many tool calls that cannot be read, or after so many beyond its budget.
const MAX_MISTAKES: u32 = 3;

/// How an episode has ended. Only an answer can win.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Answer,
    CutOff,
    GarbledCalls,
    TooManyCalls,
    ContextFull,
}

impl Ending {
    /// The value of the column `finish_reason`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Answer => "stop",
            Self::CutOff => "length",
            Self::GarbledCalls => "garbled_calls",
            Self::TooManyCalls => "too_many_calls",
            Self::ContextFull => "context_full",
        }
    }

    fn describe(self) -> &'static str {
        match self {
            Self::Answer => "",
            Self::CutOff => "the answer is cut off",
            Self::GarbledCalls => "its tool calls cannot be read",
            Self::TooManyCalls => "it went on calling tools when none was left",
            Self::ContextFull => "the server refused a later turn, so the context is probably full",
        }
    }
}

/// A finished episode.
pub(crate) struct Played {
    pub ending: Ending,
    /// The model's last turn.
    pub answer: Answer,
    /// `None` if it has won.
    pub failure: Option<String>,
    /// All turns, in the form that chat templates take.
    pub messages: Vec<Value>,
    /// Whether a tool call was garbled, or beyond the budget.
    pub has_mistakes: bool,
}

/// The episodes of one row.
pub(crate) struct Game<'a> {
    referee: Referee<'a>,
    sample: &'a Sample,
    row: Arc<Row>,
    /// In the form of OpenAI's chat API.
    pub tools: Vec<Value>,
}

/// The tool calls of an episode that did not count.
#[derive(Default)]
struct Mistakes {
    garbled: u32,
    beyond_budget: u32,
}

impl<'a> Game<'a> {
    /// The inner error says why nobody could win.
    pub async fn prepare(referee: Referee<'a>, sample: &'a Sample) -> Result<Result<Self, String>, Failure> {
        let mut row = match Row::read(episode_row(sample)) {
            Ok(row) => row,
            Err(problem) => return Ok(Err(problem)),
        };
        let tools = chat_tools(row.max_calls, row.max_checks);
        Ok(row.prepare(referee).await?.map(|()| Self { referee, sample, row: Arc::new(row), tools }))
    }

    /// Scores an answer that was given without tools, or elsewhere.
    pub async fn score(&self, answer: Answer) -> Result<Played, Failure> {
        let ending = if answer.is_unfinished() { Ending::CutOff } else { Ending::Answer };
        self.end(Episode::numbered(Arc::clone(&self.row), 0), ending, answer, Vec::new()).await
    }

    /// Plays one episode. Each turn is stored, so a second process repeats it without the model. `None` if the server has
    /// failed, which says nothing about the model.
    pub async fn play(&self, model: &Model, attempt: u32, store: &AnswerStore) -> Result<Option<Played>, Failure> {
        let (mut episode, mut mistakes) = (Episode::numbered(Arc::clone(&self.row), attempt), Mistakes::default());
        let mut request = model.request(self.sample, &format!("episode/{attempt}"))?;
        request.set_tools(&self.tools);
        let mut messages = vec![json!({ "role": "user", "content": model.question(self.sample)?.trim_end() })];
        loop {
            let answer = match model.model.ask(&request, &request.hash().to_string(), store).await? {
                Some(answer) if !answer.is_filtered => answer,
                Some(answer) if answer.is_refused && messages.len() > 1 => {
                    return self.end(episode, Ending::ContextFull, answer, messages).await.map(Some);
                }
                _ => return Ok(None),
            };
            let mut said = json!({ "role": "assistant", "content": answer.with_reasoning() });
            if answer.is_unfinished() || answer.tool_calls.is_empty() {
                messages.push(said);
                let ending = if answer.is_unfinished() { Ending::CutOff } else { Ending::Answer };
                let has_mistakes = mistakes.garbled + mistakes.beyond_budget > 0;
                return Ok(Some(Played { has_mistakes, ..self.end(episode, ending, answer, messages).await? }));
            }
            let calls = Vec::from_iter(answer.tool_calls.iter().map(ToolCall::read));
            said["tool_calls"] = calls.iter().map(ToolCall::for_template).collect();
            messages.push(said);
            let sent = Vec::from_iter(calls.iter().map(ToolCall::for_server));
            request
                .add_message(json!({ "role": "assistant", "content": answer.without_reasoning(), "tool_calls": sent }));
            for call in calls {
                let content = self.use_tool(&mut episode, &call, &mut mistakes).await?.to_string();
                request.add_message(json!({ "role": "tool", "tool_call_id": call.sent["id"], "content": content }));
                messages.push(json!({ "role": "tool", "name": call.name, "content": content }));
                if let Some(ending) = mistakes.ending() {
                    return self.end(episode, ending, answer, messages).await.map(Some);
                }
            }
        }
    }

    /// Returns what the model reads.
    async fn use_tool(
        &self,
        episode: &mut Episode,
        call: &ToolCall,
        mistakes: &mut Mistakes,
    ) -> Result<Value, Failure> {
        let (calls_left, checks_left) = episode.left();
        let (response, left) = match (call.name.as_str(), &call.arguments) {
            ("call", Some(arguments)) => (episode.call(self.referee, arguments).await?, calls_left),
            ("check", Some(arguments)) => (episode.check(self.referee, &arguments["draft"]).await?, checks_left),
            _ => {
                mistakes.garbled += 1;
                return Ok(
                    json!({ "error": "name the tool `call` or `check`, and give its arguments as a JSON object" }),
                );
            }
        };
        mistakes.beyond_budget += u32::from(left == 0);
        Ok(response)
    }

    async fn end(
        &self,
        mut episode: Episode,
        mut ending: Ending,
        answer: Answer,
        messages: Vec<Value>,
    ) -> Result<Played, Failure> {
        // The server leaves a call in the text if it cannot read it.
        if ending == Ending::Answer && answer.text.contains("<tool_call>") {
            ending = Ending::GarbledCalls;
        }
        let failure = match ending {
            Ending::Answer => episode.verify(self.referee, &answer.text, None).await?.failure,
            other => Some(other.describe().to_owned()),
        };
        Ok(Played { ending, answer, failure, messages, has_mistakes: false })
    }
}

impl Mistakes {
    fn ending(&self) -> Option<Ending> {
        let ending = if self.garbled >= MAX_MISTAKES { Ending::GarbledCalls } else { Ending::TooManyCalls };
        (self.garbled.max(self.beyond_budget) >= MAX_MISTAKES).then_some(ending)
    }
}

struct ToolCall {
    /// As the server has sent it. Some providers need their own fields back.
    sent: Value,
    name: String,
    /// `None` if they are no JSON object.
    arguments: Option<Value>,
}

impl ToolCall {
    fn read(sent: &Value) -> Self {
        let arguments = match &sent["function"]["arguments"] {
            Value::String(text) => serde_json::from_str(text).ok(),
            other => Some(other.clone()),
        };
        let name = sent["function"]["name"].as_str().unwrap_or_default().to_owned();
        let sent =
            if sent["function"].is_object() { sent.clone() } else { json!({ "id": sent["id"], "function": {} }) };
        Self { sent, name, arguments: arguments.filter(Value::is_object) }
    }

    /// Servers parse the arguments of earlier turns, and would refuse garbled ones.
    fn for_server(&self) -> Value {
        let mut call = self.sent.clone();
        call["type"] = "function".into();
        call["function"] = json!({ "name": self.name, "arguments": self.arguments_or_none().to_string() });
        call
    }

    fn for_template(&self) -> Value {
        json!({ "type": "function", "function": { "name": self.name, "arguments": self.arguments_or_none() } })
    }

    fn arguments_or_none(&self) -> Value {
        self.arguments.clone().unwrap_or_else(|| json!({}))
    }
}
