//! Runs an episode. The model can call the hidden function, and can submit a draft of its answer for a *check*, which
//! looks for a counterexample. Its final answer gets a reward.
//!
//! The function runs only on values, and never in a process with code of the model. An episode is a [`Row`] and a small
//! [`EpisodeState`], so a client can carry it from one server to the next.

mod call;
mod row;

use std::sync::Arc;

use python::keyword_arguments;
use records::{Call, Comparison, Difference, Example, Unknown};
use reward::{Judgement, Reward, Task, comparison::Referee, runner::NotRun};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::call::{MAX_OUTPUT_CHARS, inputs_of, shortened, visible_result};

pub use self::row::{COLUMNS, Row};

/// The number of calls that are allowed in an episode whose row has no `max_calls`.
pub const DEFAULT_CALLS: u32 = 20;
/// The number of checks that are allowed in an episode whose row has no `max_checks`.
pub const DEFAULT_CHECKS: u32 = 1;
/// Largest `max_calls`.
pub const MAX_CALLS: u32 = 1_000;
/// Largest `max_checks`.
pub const MAX_CHECKS: u32 = 20;
/// At most this many of the model's own calls become tests of its answer.
const MAX_OWN_CALLS: usize = 100;
/// The history of an episode keeps at most this many turns.
const MAX_TURNS: usize = 100;
/// The history keeps this many characters of each argument.
const MAX_TURN_CHARS: usize = 8_000;

/// What has happened in an episode. The model must not see it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct EpisodeState {
    /// Distinguishes the episode from all others.
    pub id: u64,
    /// Chooses the fresh calls on which drafts and the answer are compared with the function.
    seed: u32,
    calls_left: u32,
    checks_left: u32,
    /// The counterexamples that checks have given. They become further tests.
    counterexamples: Vec<Example>,
    /// The model's calls that resemble the examples. They test its answer too. Empty if the prompt says which inputs count.
    own_calls: Vec<Example>,
    /// Each use of a tool, for the log.
    pub turns: Vec<Value>,
    /// The hash of the final answer, and its reward.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    verdict: Option<(String, Reward)>,
}

/// An episode. A method that fails changes nothing.
pub struct Episode {
    /// The hidden function.
    pub row: Arc<Row>,
    /// What has happened.
    pub state: EpisodeState,
}

/// How an answer does on fresh calls.
struct FreshResult {
    /// The share of the fresh calls that the answer gets right.
    share: f64,
    /// The first fresh call on which the answer differs, or else one of the calls that the model has seen.
    difference: Option<Example>,
}

impl Episode {
    /// Continues an episode from `state`, or begins a new one.
    pub fn new(row: Arc<Row>, state: Option<EpisodeState>) -> Self {
        let state = state.unwrap_or_else(|| EpisodeState {
            // Some clients keep numbers as floats, which are exact up to 53 bits. So 11 of the 64 bits are dropped.
            id: getrandom::u64().unwrap_or_default() >> 11,
            seed: row.new_seed(),
            calls_left: row.max_calls,
            checks_left: row.max_checks,
            counterexamples: Vec::new(),
            own_calls: Vec::new(),
            turns: Vec::new(),
            verdict: None,
        });
        Self { row, state }
    }

    /// Begins an episode whose fresh calls depend on `number` alone, so that it can be repeated.
    pub fn numbered(row: Arc<Row>, number: u32) -> Self {
        let mut episode = Self::new(row, None);
        // A counterexample adds 1 to the seed. Episodes begin with even seeds, so that adding 1 does not give the seed
        // of the next episode.
        episode.state.seed = number.wrapping_mul(2);
        episode
    }

    /// Calls the function. `message` is what the model has given to the tool. Returns what the model reads.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn call(&mut self, referee: Referee<'_>, message: &Value) -> Result<Value, Failure> {
        if self.state.calls_left == 0 {
            return Ok(json!({ "error": "no calls are left", "calls_left": 0 }));
        }

        let (result, call) = match inputs_of(message, &self.row.signature) {
            Ok((inputs, call)) => (visible_result(self.row.run(referee, &inputs).await?), call),
            Err(problem) => (Err(problem), None),
        };
        if let Ok(output) = &result
            && let Some(call) = &call
        {
            self.keep_as_test(call, output);
        }

        self.state.calls_left -= 1;
        let response = match result {
            Ok(output) => json!({ "output": shortened(output), "calls_left": self.state.calls_left }),
            Err(error) => json!({ "error": shortened(error), "calls_left": self.state.calls_left }),
        };
        Ok(self.note("call", message.get("input").unwrap_or(message), response))
    }

    /// Keeps a call of the model as a test of its answer, if the call is a fair test.
    fn keep_as_test(&mut self, call: &Call, output: &str) {
        // An output that was cut, or that holds a memory address, cannot be compared.
        let is_comparable = output.len() <= MAX_OUTPUT_CHARS && !output.contains(" at 0x");
        let has_room = self.state.own_calls.len() < MAX_OWN_CALLS;
        if is_comparable && has_room && !self.row.names_its_inputs() && self.row.is_ordinary(call) {
            let input = keyword_arguments(call);
            self.state.own_calls.push(Example { input, output: Some(output.to_owned()), error: None, origin: None });
        }
    }

    /// Looks for an input on which a draft differs from the function. Returns what the model reads.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn check(&mut self, referee: Referee<'_>, draft: &Value) -> Result<Value, Failure> {
        if self.state.checks_left == 0 {
            return Ok(json!({ "error": "no checks are left", "checks_left": 0 }));
        }

        let mut response = match draft.as_str() {
            None => json!({ "error": "`draft` must be a text with Python code" }),
            Some(draft) => self.check_draft(referee, draft).await?,
        };

        self.state.checks_left -= 1;
        response["checks_left"] = self.state.checks_left.into();
        Ok(self.note("check", draft, response))
    }

    /// Returns the response to a draft. A counterexample becomes a further test.
    async fn check_draft(&mut self, referee: Referee<'_>, draft: &str) -> Result<Value, Failure> {
        let Some(example) = self.counterexample(referee, draft).await? else {
            return Ok(json!({ "counterexample": null }));
        };

        let failure = referee.failure_on(&self.task_for(draft), &example).await?;
        let (key, result) =
            if example.output.is_some() { ("output", &example.output) } else { ("error", &example.error) };
        let response = json!({ "counterexample": { "input": example.input, key: result }, "failure": failure });

        // The answer gets another selection of fresh calls than the draft did.
        self.state.seed = self.state.seed.wrapping_add(1);
        if self.tests().all(|test| test.input != example.input) {
            self.state.counterexamples.push(example);
        }
        Ok(response)
    }

    /// Adds the use of a tool to the history, and hands the response back.
    fn note(&mut self, tool: &str, argument: &Value, response: Value) -> Value {
        let argument = argument.as_str().map_or_else(|| argument.to_string(), str::to_owned);
        if self.state.turns.len() < MAX_TURNS {
            let argument: String = argument.chars().take(MAX_TURN_CHARS).collect();
            self.state.turns.push(json!({ "tool": tool, "argument": argument, "response": response }));
        }
        response
    }

    fn tests(&self) -> impl Iterator<Item = &Example> {
        self.row.sample.examples.iter().chain(&self.state.counterexamples).take(sandbox::protocol::MAX_EXAMPLES)
    }

    /// Returns the task of scoring an answer on the tests so far.
    fn task_for(&self, answer: &str) -> Task {
        Task { completion: answer.to_owned(), ..self.row.task.with_examples(self.tests()) }
    }

    /// Finds an input on which a draft differs from the function: the shortest test that fails, or else a fresh call.
    async fn counterexample(&self, referee: Referee<'_>, draft: &str) -> Result<Option<Example>, Failure> {
        let task = self.task_for(draft);
        let judgement = referee.judge(&task).await?.known()?;
        match judgement.failed().filter_map(|index| self.tests().nth(index)).min_by_key(|test| test.input.len()) {
            Some(test) => Ok(Some(test.clone())),
            None => Ok(self.on_fresh_calls(referee, &task).await?.difference),
        }
    }

    /// Compares an answer on the fresh calls, and then on those whose results the model has seen.
    async fn on_fresh_calls(&self, referee: Referee<'_>, task: &Task) -> Result<FreshResult, Failure> {
        let seen = || self.state.own_calls.iter().chain(&self.state.counterexamples);
        let is_unseen = |call: &Example| seen().all(|seen_call| seen_call.input != call.input);
        let mut calls = self.row.fresh_calls(referee, self.state.seed).await?;
        calls.retain(is_unseen);
        let unseen = calls.len();
        calls.extend(seen().cloned());

        let Difference { compared, fresh, .. } = match referee.on_fresh_calls(task, &calls).await? {
            Comparison::Equal { compared } => Difference { compared, ..Difference::default() },
            Comparison::Differs(difference) => difference,
            Comparison::Unknown(Unknown::SandboxFailed) => return Err(NotRun::SandboxFailed.into()),
            Comparison::Unknown(Unknown::TooFewInputs { compared }) => {
                return Err(Failure::Unavailable(format!("the answer could be compared on only {compared} inputs")));
            }
        };

        let unseen_failures = fresh.iter().filter(|call| is_unseen(call)).count();
        // Only unseen calls earn a share. They come first in `calls`, so `compared.min(unseen)` of them were compared.
        let right = compared.min(unseen).saturating_sub(unseen_failures);
        // The 1 in the divisor keeps the share below 1, and avoids a division by zero.
        Ok(FreshResult { share: right as f64 / (unseen + 1) as f64, difference: fresh.into_iter().next() })
    }

    /// The calls and the checks that are left.
    pub fn left(&self) -> (u32, u32) {
        (self.state.calls_left, self.state.checks_left)
    }

    /// Whether the episode has had its final answer.
    pub fn is_over(&self) -> bool {
        self.state.verdict.is_some()
    }

    /// Ends the episode. The reward is 1 if the answer passes the tests and equals the function on fresh calls. Otherwise it is
    /// 0, or with `partial` the share of the fresh calls that it gets right.
    ///
    /// An ended episode takes no other answer, because the reward has revealed what fails. A repeated request gets the
    /// same reward. A client that carries the state can still go back to an earlier one.
    ///
    /// # Errors
    /// Fails if no sandbox or worker can run the code.
    pub async fn verify(&mut self, referee: Referee<'_>, answer: &str, code: Option<&str>) -> Result<Reward, Failure> {
        let hash = blake3::hash(answer.as_bytes()).to_string();
        let refused = |failure: &str| Reward { reward: 0.0, passed: 0, tests: 0, failure: Some(failure.into()) };
        // NeMo Gym lets a model post to any path, so the model could have begun an episode with a function of its own.
        // `code` is the function that the trainer expects, and must be that of this episode.
        if code.is_some_and(|code| code != self.row.sample.code) {
            return Ok(refused("the cookie belongs to the episode of another row"));
        }
        if let Some((first_hash, reward)) = &self.state.verdict {
            return Ok(if *first_hash == hash { reward.clone() } else { refused("the episode has had its answer") });
        }

        let reward = self.final_reward(referee, answer).await?;
        self.state.calls_left = 0;
        self.state.checks_left = 0;
        self.state.verdict = Some((hash, reward.clone()));
        Ok(reward)
    }

    /// Scores an answer on the tests, and then on fresh calls if these can still change its reward.
    async fn final_reward(&self, referee: Referee<'_>, answer: &str) -> Result<Reward, Failure> {
        let task = self.task_for(answer);
        let Judgement { mut reward, unfinished, .. } = referee.judge(&task).await?.known()?;
        let passes_tests = reward.failure.is_none();
        let may_earn_share = self.row.task.partial && unfinished.is_empty();
        if !passes_tests && !may_earn_share {
            return Ok(reward);
        }

        let FreshResult { share, difference } = self.on_fresh_calls(referee, &task).await?;
        if passes_tests && let Some(example) = difference {
            // The fresh call on which the answer differs counts as one more test, which has failed.
            reward.tests += 1;
            reward.failure = Some(referee.failure_on(&task, &example).await?);
        }
        if reward.failure.is_some() {
            reward.reward = if self.row.task.partial { share } else { 0.0 };
        }
        Ok(reward)
    }
}
