//! Estimates how many calls and tokens a model would need, and what they would cost, without sending a request.

use assemble::review::is_hopeless;
use llm::{budget::estimated_tokens, price::Tokens};
use records::{Function, review::Listing};
use runtime::error::Failure;

use crate::{
    derive, known_calls,
    model::Prompts,
    prompt::{PromptTemplate, PromptVariables, RELEASES},
    questions,
    roles::Role,
    settings::{ReviewMode, Structured, WriterKind, WriterSettings},
    structured::InputsSchema,
};

/// The calls that the reviewer sees have about so many tokens, and so has the prompt of a blind attempt.
const CALL_TOKENS: u64 = 600;

/// A function with switches adds about so many to each of its three questions, which all show its sentences.
const SWITCH_TOKENS: u64 = 500;

/// What runs with a strong model have shown, for one kind of function.
struct Experience {
    /// The usual lengths of the first answer, of a review, of a blind attempt, and of a look at the reader's questions.
    answer_tokens: [u64; 4],
    /// The shares of the functions that reach a review, a blind attempt, and such a look.
    shares: [f64; 3],
    /// The share of the functions that give a sample.
    accepted: f64,
}

/// Scripts and small applications. Many of their functions are rejected on the way.
const COLLECTED: Experience =
    Experience { answer_tokens: [200, 350, 150, 40], shares: [0.7, 0.5, 0.25], accepted: 0.45 };
const DERIVED: Experience = Experience { answer_tokens: [450, 400, 250, 40], shares: [1.0, 0.95, 0.6], accepted: 0.9 };
const SWITCHED: Experience = Experience { answer_tokens: [900, 50, 350, 100], shares: [1.0, 1.0, 0.3], accepted: 0.95 };

/// Most providers cache no shorter start of a prompt.
const MIN_CACHED_TOKENS: u64 = 1_024;

/// The likely number of answers for a collected function.
pub(crate) fn answers_per_function() -> f64 {
    1.0 + COLLECTED.shares.iter().sum::<f64>()
}

/// The requests to the model of one role.
#[derive(Clone, Copy, Debug, Default)]
struct Requests {
    calls: f64,
    prompt_tokens: f64,
    /// The parts of them that the provider reads from its cache, and writes to it.
    cached_tokens: f64,
    cache_write_tokens: f64,
    completion_tokens: f64,
}

impl Requests {
    fn add(&mut self, calls: f64, prompt_tokens: u64, completion_tokens: u64) {
        self.calls += calls;
        self.prompt_tokens += calls * prompt_tokens as f64;
        self.completion_tokens += calls * completion_tokens as f64;
    }

    /// The first of the calls writes their fixed text to the cache, and the others read it.
    fn add_fixed(&mut self, calls: f64, tokens: u64) {
        let written = (tokens as f64 - self.cache_write_tokens).clamp(0.0, calls * tokens as f64);
        self.cache_write_tokens += written;
        self.cached_tokens += calls * tokens as f64 - written;
    }
}

/// Adds up the requests for all functions of a run.
#[derive(Debug)]
pub struct Estimate {
    /// `None` for the builtin writer, which has no prompts.
    prompts: Option<Prompts>,
    settings: WriterSettings,
    /// The value of `--variants`.
    variants: u32,
    /// The run's seed.
    seed: u64,
    /// For each role: the likely requests, and those if every function takes every step with the longest answer.
    likely: [Requests; 3],
    at_most: [Requests; 3],
    likely_samples: f64,
}

impl Estimate {
    /// Starts an estimate for these settings.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong template.
    pub fn new(settings: &WriterSettings, seed: u64, variants: u32) -> Result<Self, Failure> {
        let prompts = (settings.output.writer != WriterKind::Builtin).then(|| Prompts::load(settings)).transpose()?;
        let (likely, at_most) = Default::default();
        Ok(Self { prompts, settings: settings.clone(), variants, seed, likely, at_most, likely_samples: 0.0 })
    }

    /// Adds a function. Returns the first prompt about it, or `None` if rules write its inputs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the template fails on this function.
    pub fn add(&mut self, function: &Function) -> Result<Option<String>, Failure> {
        let Some(prompts) = &self.prompts else { return Ok(None) };
        let is_seed = function.lineage.is_some();
        let function = &mut function.clone();
        known_calls::prepare(function, self.settings.output.ignores_calls);
        if !is_seed && self.settings.rules().spare_model(function) {
            return Ok(None);
        }
        let experience = match (is_seed, self.variants) {
            (false, _) => COLLECTED,
            (true, 0) => DERIVED,
            (true, _) => SWITCHED,
        };
        let prompt = self.first_prompt(prompts, function)?;
        let [first_answer, review, attempt, look] = experience.answer_tokens;
        // The role, the number of calls at most, the likely share of them, the tokens of a prompt and of its fixed start, and those of an answer.
        let mut steps = Vec::new();
        if let Some((prompt, fixed)) = &prompt {
            let calls = if is_seed { 1 } else { self.settings.output.rounds };
            steps.push((Role::Writer, calls, 1.0, (estimated_tokens(prompt), *fixed), first_answer));
        }
        if self.settings.output.review != ReviewMode::Off && (is_seed || !is_hopeless(function)) {
            let listing = Listing { program: function.program(), ..Listing::default() };
            let shown = CALL_TOKENS + if self.variants > 0 { SWITCH_TOKENS } else { 0 };
            let tokens_of = |template: &PromptTemplate| {
                let fixed = |prompt: &str| estimated_tokens(template.fixed_start(prompt, PromptVariables::default()));
                let prompt = questions::prompt(template, &function.name, &listing, PromptVariables::default());
                prompt
                    .map(|prompt| (estimated_tokens(&prompt) + shown, fixed(&prompt)))
                    .map_err(|error| Failure::Usage(error.to_string()))
            };
            let (first, second) = match self.variants {
                0 => (&prompts.review, &prompts.review_questions),
                _ => (&prompts.review_switches, &prompts.clarify_switches),
            };
            let [reviewed, attempted, looked_at] = experience.shares;
            steps.push((Role::Reviewer, 1, reviewed, tokens_of(first)?, review));
            steps.push((Role::Reader, 1, attempted, (shown + estimated_tokens(questions::QUESTIONS), 0), attempt));
            steps.push((Role::Reviewer, 1, looked_at, tokens_of(second)?, look));
        }
        for (role, calls, share, (prompt_tokens, fixed), answer_tokens) in steps {
            let llm = self.settings.llm_of(role);
            let (answers, limit) = match role {
                Role::Writer if !is_seed => (u64::from(llm.n.0), u64::from(llm.sampling.max_tokens)),
                _ => (1, questions::LIMIT_FACTOR * u64::from(llm.sampling.max_tokens)),
            };
            self.likely[role as usize].add(f64::from(calls) * share, prompt_tokens, answers * answer_tokens.min(limit));
            let has_cache = !llm.servers.llm_url.iter().any(|url| url.contains("//api.anthropic.com"));
            if has_cache && fixed >= MIN_CACHED_TOKENS {
                self.likely[role as usize].add_fixed(f64::from(calls) * share, fixed);
            }
            self.at_most[role as usize].add(f64::from(calls), prompt_tokens, answers * limit);
        }
        self.likely_samples += experience.accepted * f64::from(self.variants.max(1));
        Ok(prompt.map(|(prompt, _)| prompt))
    }

    /// Also returns the tokens of its fixed start.
    fn first_prompt(&self, prompts: &Prompts, function: &Function) -> Result<Option<(String, u64)>, Failure> {
        if function.lineage.is_some() {
            let template = if self.variants > 0 { &prompts.switches } else { &prompts.derive };
            let prompt = derive::prompt(template, function, PromptVariables::default(), self.seed);
            let prompt = prompt.map_err(|error| Failure::Usage(format!("prompt template derive: {error:#}")))?;
            let fixed = estimated_tokens(derive::fixed_start(template, function, &prompt));
            return Ok(Some((prompt, fixed)));
        }
        // With `--frugal`, only the sandbox can tell which functions need the model, so all are counted.
        if self.settings.rules().go_first(function) && !self.settings.output.frugal {
            return Ok(None);
        }
        let structured =
            self.settings.output.structured == Structured::Json && InputsSchema::of_function(function).is_some();
        let template = if structured { &prompts.json } else { &prompts.python };
        let variables = PromptVariables {
            structured,
            release: self.settings.output.ignores_calls.then_some(RELEASES[0]),
            may_decline: self.settings.output.review != ReviewMode::Off,
            may_mend: true,
            packages: &self.settings.output.packages,
            ..PromptVariables::default()
        };
        let prompt = template.render(function, variables).map_err(|error| {
            Failure::Usage(format!("prompt template {}: {error:#} (function {})", template.name, function.id))
        })?;
        let fixed = estimated_tokens(template.fixed_start(&prompt, variables));
        Ok(Some((prompt, fixed)))
    }

    /// `None` if a model has no price.
    fn cost_of(&self, requests: &[Requests; 3]) -> Result<Option<f64>, Failure> {
        let mut cost = 0.0;
        for (role, requests) in Role::ALL.into_iter().zip(requests) {
            let Some(price) = self.settings.llm_of(role).billed_price()? else { return Ok(None) };
            let mut tokens = Tokens::new(requests.prompt_tokens as u64, requests.completion_tokens as u64);
            if price.cached < price.prompt {
                tokens.cached_tokens = requests.cached_tokens as u64;
                tokens.cache_write_tokens = requests.cache_write_tokens as u64;
            }
            cost += price.of(tokens);
        }
        Ok(Some(cost))
    }

    /// Makes it the estimate for an input that is so many times as large.
    pub fn scale(&mut self, factor: f64) {
        for requests in self.likely.iter_mut().chain(&mut self.at_most) {
            requests.calls *= factor;
            requests.prompt_tokens *= factor;
            requests.cached_tokens *= factor;
            requests.completion_tokens *= factor;
        }
        self.likely_samples *= factor;
    }

    /// What the figures of [`Self::describe`] leave out.
    pub fn limits(&self) -> &'static str {
        if self.prompts.is_none() {
            return "";
        }
        "`likely` is from runs of a strong model on scripts and small applications. `at most` is reached if every function \
         takes every step, and every answer has the maximum length. Both leave out thinking, retries, repairs and the test \
         of --review auto, and subtract nothing for --cache or earlier work. Cached tokens cost the third number of --price.\n"
    }

    /// The estimate as a table.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong price.
    pub fn describe(&self) -> Result<String, Failure> {
        if self.prompts.is_none() {
            return Ok("the builtin writer uses no model: no prompts, no calls, no tokens\n".to_owned());
        }
        let row = |name: &str, count: fn(&Requests) -> f64| {
            let [likely, at_most] = [self.likely, self.at_most].map(|all| all.iter().map(count).sum::<f64>());
            format!("{name:<19}{likely:>12.0}{at_most:>14.0}\n")
        };
        let mut text = format!("{:<19}{:>12}{:>14}\n", "", "likely", "at most");
        text += &row("calls", |it| it.calls);
        text += &row("prompt tokens", |it| it.prompt_tokens);
        text += &row("  of them cached", |it| it.cached_tokens);
        text += &row("completion tokens", |it| it.completion_tokens);
        let costs = self.cost_of(&self.likely)?.zip(self.cost_of(&self.at_most)?);
        text.extend(costs.map(|(likely, at_most)| format!("{:<19}{likely:>12.4}{at_most:>14.4}\n", "cost")));
        text += &format!("{:<19}{:>12.0}\n", "samples", self.likely_samples);
        if let Some((likely, _)) = costs.filter(|_| self.likely_samples > 0.0) {
            text += &format!("{:<19}{:>12.6}\n", "cost for a sample", likely / self.likely_samples);
        }
        if costs.is_none() && self.settings.models().iter().any(|model| model.price.is_some()) {
            text += "The cost is unknown, because one of the models has no --price.\n";
        }
        Ok(text)
    }
}
