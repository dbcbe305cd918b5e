//! Estimates how many calls and tokens a model would need, and what they would cost, without sending a request.

use assemble::review::is_hopeless;
use llm::budget::estimated_tokens;
use records::{Function, review::Listing};
use runtime::error::Failure;

use crate::{
    derive, known_calls,
    model::Prompts,
    prompt::{PromptVariables, RELEASES},
    questions,
    settings::{ReviewMode, Structured, WriterKind, WriterSettings},
    structured::InputsSchema,
};

/// The calls that the reviewer sees and the prompt of a blind attempt have about so many tokens together.
const CALL_TOKENS: u64 = 1_200;

/// A function with switches adds about so many to them, because each question shows its sentences.
const SWITCH_TOKENS: u64 = 3_000;

/// Adds up the prompts for all functions of a run.
#[derive(Debug)]
pub struct Estimate {
    /// `None` for the builtin writer, which has no prompts.
    prompts: Option<Prompts>,
    settings: WriterSettings,
    /// Functions for which rules go first.
    left_to_rules: u64,
    /// Functions that may be reviewed, and the prompt tokens for that.
    reviews: u64,
    review_tokens: u64,
    /// Whether the run has `--variants`.
    pub has_switches: bool,
    /// The run's seed.
    seed: u64,
    /// Calls that derive a function. They are among `calls`.
    seeds: u64,
    calls: u64,
    prompt_tokens: u64,
}

impl Estimate {
    /// Starts an estimate for these settings.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong template.
    pub fn new(settings: &WriterSettings, seed: u64) -> Result<Self, Failure> {
        let prompts = (settings.writer != WriterKind::Builtin).then(|| Prompts::load(settings)).transpose()?;
        Ok(Self {
            prompts,
            settings: settings.clone(),
            left_to_rules: 0,
            reviews: 0,
            review_tokens: 0,
            seed,
            seeds: 0,
            has_switches: false,
            calls: 0,
            prompt_tokens: 0,
        })
    }

    /// Adds a function. Returns the first prompt about it, or `None` if rules write its inputs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the template fails on this function.
    pub fn add(&mut self, function: &Function) -> Result<Option<String>, Failure> {
        let Some(prompts) = &self.prompts else { return Ok(None) };
        let is_seed = function.lineage.is_some();
        let function = &mut function.clone();
        known_calls::prepare(function, self.settings.ignores_calls);
        if !is_seed && self.settings.rules().spare_model(function) {
            return Ok(None);
        }
        if self.settings.review != ReviewMode::Off && (is_seed || !is_hopeless(function)) {
            let listing = Listing { program: function.program(), calls: Vec::new() };
            let prompt = questions::prompt(&prompts.review, &function.name, &listing, PromptVariables::default());
            self.reviews += 1;
            self.review_tokens +=
                estimated_tokens(&prompt.map_err(|error| Failure::Usage(error.to_string()))?) + CALL_TOKENS;
            let second =
                questions::prompt(&prompts.review_questions, &function.name, &listing, PromptVariables::default());
            self.review_tokens +=
                estimated_tokens(&second.unwrap_or_default()) + estimated_tokens(questions::QUESTIONS);
        }
        if is_seed {
            let template = if self.has_switches { &prompts.switches } else { &prompts.derive };
            if self.has_switches && self.settings.review != ReviewMode::Off {
                self.review_tokens += SWITCH_TOKENS;
            }
            let prompt = derive::prompt(template, function, PromptVariables::default(), self.seed)
                .map_err(|error| Failure::Usage(format!("prompt template derive: {error:#}")))?;
            (self.calls, self.seeds) = (self.calls + 1, self.seeds + 1);
            self.prompt_tokens += estimated_tokens(&prompt);
            return Ok(Some(prompt));
        }
        if self.settings.rules().go_first(function) {
            self.left_to_rules += 1;
            // With `--frugal`, only the sandbox can tell which functions need the model, so all are counted.
            if !self.settings.frugal {
                return Ok(None);
            }
        }
        let structured = self.settings.structured == Structured::Json && InputsSchema::of_function(function).is_some();
        let template = if structured { &prompts.json } else { &prompts.python };
        let variables = PromptVariables {
            structured,
            release: self.settings.ignores_calls.then_some(RELEASES[0]),
            may_decline: self.settings.review != ReviewMode::Off,
            ..PromptVariables::default()
        };
        let prompt = template.render(function, variables).map_err(|error| {
            Failure::Usage(format!("prompt template {}: {error:#} (function {})", template.name, function.id))
        })?;
        let rounds = u64::from(self.settings.rounds);
        self.calls += rounds;
        self.prompt_tokens += rounds * estimated_tokens(&prompt);
        Ok(Some(prompt))
    }

    /// The estimate as text for the user, with what it leaves out.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong price.
    pub fn describe(&self) -> Result<String, Failure> {
        if self.prompts.is_none() {
            return Ok("the builtin writer uses no model: no prompts, no calls, no tokens\n".to_owned());
        }
        let Self { calls, prompt_tokens, .. } = self;
        let answers = (calls - self.seeds) * u64::from(self.settings.llm.n.0) + self.seeds * questions::LIMIT_FACTOR;
        let completion_tokens = answers * u64::from(self.settings.llm.max_tokens);
        // Each function gets a review with its generator, a blind attempt, and a look at the reader's questions.
        let review_calls = 3 * self.reviews;
        let review_completions = review_calls * questions::LIMIT_FACTOR * u64::from(self.settings.llm.max_tokens);
        let reviews = match review_calls {
            0 => String::new(),
            _ => format!(
                "for reviews        also {review_calls} calls, about {} prompt and at most {review_completions} \
                 completion tokens, if all functions get that far\n",
                self.review_tokens
            ),
        };
        let cost = match self.settings.llm.price()? {
            Some(price) => {
                let cost = price.of(prompt_tokens + self.review_tokens, completion_tokens + review_completions);
                format!("cost               about {cost:.4}, if every answer has the maximum length\n")
            }
            None => String::new(),
        };
        let auto = match self.settings.writer {
            _ if self.seeds > 0 => "An answer with a derived function may take twice --max-tokens.\n".to_owned(),
            WriterKind::Auto if self.settings.frugal => {
                "With --frugal, many functions need no call, so a run costs less.\n".to_owned()
            }
            WriterKind::Auto => format!(
                "Rules go first for {} functions. These need a call only if their inputs are too weak.\n",
                self.left_to_rules
            ),
            _ => String::new(),
        };
        Ok(format!(
            "calls              {calls}\n\
             prompt tokens      about {prompt_tokens} (characters of the prompts / 4)\n\
             completion tokens  at most {completion_tokens} (--max-tokens for every answer)\n\
             {reviews}{cost}\
             The estimate does not include retries and repairs, the test of --review auto, second blind attempts, \
             questions about finds of the search, the inputs that prompts of further rounds show, or the \
             text that a chat template adds, or a higher limit for a model that thinks. \
             It does not subtract answers in --cache or the work of earlier processes.\n{auto}"
        ))
    }
}
