//! Estimates how many calls and tokens a model would need, and what they would cost, without sending a request.

use std::collections::BTreeSet;

use assemble::{Task, review::is_hopeless};
use llm::{budget::estimated_tokens, price::Tokens};
use records::{
    Function,
    review::{Judgement, Judgements, Listing},
};
use review::writing::Heuristics;
use runtime::error::Failure;

use crate::{
    derive, known_calls,
    model::Prompts,
    prompt::{PromptTemplate, PromptVariables},
    questions,
    roles::Role,
    settings::{ReviewMode, Structured, WriterKind, WriterSettings},
    structured::InputsSchema,
};

/// The approximate number of tokens in the calls that a request shows, and in the blind reader's prompt.
const CALL_TOKENS: u64 = 400;

/// With `--frugal`, the heuristics turn out too weak for about this share of the functions, which then go to the model.
const SHARE_WITH_FRUGAL: f64 = 0.35;

/// A function with switches adds about this many tokens to each question of its review, because all of them show the
/// sentences that describe the switches.
const SWITCH_TOKENS: u64 = 500;

/// What runs with a strong model have shown about one step.
#[derive(Clone, Copy)]
struct StepExperience {
    /// The share of the functions that reach the step.
    share: f64,
    /// The usual length of the answer.
    answer_tokens: u64,
}

/// A step that no function reaches.
const SKIPPED: StepExperience = StepExperience { share: 0.0, answer_tokens: 0 };

/// What runs with a strong model have shown about one kind of function.
struct Experience {
    /// The writer gives inputs, or derives the function.
    writing: StepExperience,
    /// The reviewer judges the function.
    review: StepExperience,
    /// The writer adds calls, a generator and a rewrite. A function with switches has none of these steps.
    further_calls: StepExperience,
    generator: StepExperience,
    rewrite: StepExperience,
    /// The blind reader, which sees only the prompt, tries to write the function.
    attempt: StepExperience,
    /// The reviewer looks at the new calls of the prompt, and at the reader's questions.
    questions: StepExperience,
    /// The share of the functions that give a sample.
    accepted: f64,
}

/// Functions from scripts and small applications. Many of them are rejected on the way.
const COLLECTED: Experience = Experience {
    writing: StepExperience { share: 1.0, answer_tokens: 200 },
    review: StepExperience { share: 0.85, answer_tokens: 45 },
    further_calls: StepExperience { share: 0.5, answer_tokens: 120 },
    generator: StepExperience { share: 0.55, answer_tokens: 300 },
    rewrite: StepExperience { share: 0.5, answer_tokens: 80 },
    attempt: StepExperience { share: 0.5, answer_tokens: 150 },
    questions: StepExperience { share: 0.45, answer_tokens: 20 },
    accepted: 0.35,
};

/// The share of the collected functions that give a sample if no model judges them, and with the reference profile.
const ACCEPTED_WITHOUT_REVIEW: f64 = 0.6;
const ACCEPTED_BY_REFERENCE: f64 = 0.95;

/// Functions of `--derive`.
const DERIVED: Experience = Experience {
    writing: StepExperience { share: 1.0, answer_tokens: 450 },
    review: StepExperience { share: 1.0, answer_tokens: 45 },
    further_calls: StepExperience { share: 0.95, answer_tokens: 200 },
    generator: StepExperience { share: 1.0, answer_tokens: 350 },
    rewrite: SKIPPED,
    attempt: StepExperience { share: 0.95, answer_tokens: 250 },
    questions: StepExperience { share: 0.95, answer_tokens: 30 },
    accepted: 0.9,
};

/// Functions of `--variants`, which have switches.
const SWITCHED: Experience = Experience {
    writing: StepExperience { share: 1.0, answer_tokens: 900 },
    review: StepExperience { share: 1.0, answer_tokens: 50 },
    further_calls: SKIPPED,
    generator: SKIPPED,
    rewrite: SKIPPED,
    attempt: StepExperience { share: 1.0, answer_tokens: 350 },
    questions: StepExperience { share: 0.3, answer_tokens: 100 },
    accepted: 0.95,
};

/// The share of the collected functions that give a deduction, and of those that give an abduction.
const SHARE_WITH_DEDUCTION: f64 = 0.55;
const SHARE_WITH_ABDUCTION: f64 = 0.3;

/// Each further rendering of a question needs another good call. This share of the functions has one more.
const SHARE_WITH_FURTHER_CALL: f64 = 0.9;

/// Most providers cache the start of a prompt only if it has at least this many tokens.
const MIN_CACHED_TOKENS: u64 = 1_024;

/// The likely number of answers for a collected function.
pub(crate) fn answers_per_function() -> f64 {
    let Experience { writing, review, further_calls, generator, rewrite, attempt, questions, .. } = COLLECTED;
    [writing, review, further_calls, generator, rewrite, attempt, questions].iter().map(|step| step.share).sum()
}

/// The samples that a run makes of each function.
#[derive(Clone, Debug)]
pub struct WantedSamples {
    /// The value of `--task`.
    pub tasks: BTreeSet<Task>,
    /// The value of `--renderings`.
    pub renderings: u32,
    /// The value of `--variants`.
    pub variants: u32,
}

impl Default for WantedSamples {
    fn default() -> Self {
        Self { tasks: [Task::Induction].into(), renderings: 1, variants: 0 }
    }
}

impl WantedSamples {
    /// The likely number of samples from a function. `accepted` is the share of such functions that give an induction.
    fn likely_count(&self, function: &Function, accepted: f64) -> f64 {
        let questions = (1.0 - SHARE_WITH_FURTHER_CALL.powf(self.renderings.into())) / (1.0 - SHARE_WITH_FURTHER_CALL);
        let of_task = |task: &Task| match task {
            Task::Induction if function.has_long_context => 0.0,
            Task::Induction => accepted * f64::from(self.renderings),
            // A model writes its functions so that they give samples.
            _ if function.lineage.is_some() => accepted * questions,
            Task::Deduction => SHARE_WITH_DEDUCTION * questions,
            Task::Abduction => SHARE_WITH_ABDUCTION * questions,
        };
        self.tasks.iter().map(of_task).sum::<f64>() * f64::from(self.variants.max(1))
    }
}

/// The length of a prompt.
#[derive(Clone, Copy)]
struct PromptTokens {
    total: u64,
    /// The tokens at its start that are the same for all functions, so that a provider can cache them.
    fixed: u64,
}

/// The writer's prompt about a function.
struct FirstPrompt {
    text: String,
    tokens: PromptTokens,
}

impl FirstPrompt {
    fn new(text: String, fixed_tokens: u64) -> Self {
        Self { tokens: PromptTokens { total: estimated_tokens(&text), fixed: fixed_tokens }, text }
    }
}

/// One step of one function.
struct ExpectedStep {
    role: Role,
    /// The number of requests to the model if the function reaches the step.
    calls: u32,
    /// Only a request for inputs has several answers. All other requests have a higher token limit.
    asks_for_inputs: bool,
    prompt: PromptTokens,
    experience: StepExperience,
}

/// The sum of the requests to the model of one role.
#[derive(Clone, Copy, Debug, Default)]
struct RequestTotals {
    calls: f64,
    prompt_tokens: f64,
    /// The prompt tokens that the provider reads from its cache.
    cached_tokens: f64,
    /// The prompt tokens that the provider writes to its cache.
    cache_write_tokens: f64,
    completion_tokens: f64,
}

impl RequestTotals {
    fn add(&mut self, calls: f64, prompt_tokens: u64, completion_tokens: u64) {
        self.calls += calls;
        self.prompt_tokens += calls * prompt_tokens as f64;
        self.completion_tokens += calls * completion_tokens as f64;
    }

    /// Counts the fixed start of some calls' prompts. The first call writes it to the cache, and the others read it.
    fn add_fixed_start(&mut self, calls: f64, fixed_tokens: u64) {
        let tokens_of_all_calls = calls * fixed_tokens as f64;
        let not_yet_in_cache = fixed_tokens as f64 - self.cache_write_tokens;
        let written = not_yet_in_cache.clamp(0.0, tokens_of_all_calls);

        self.cache_write_tokens += written;
        self.cached_tokens += tokens_of_all_calls - written;
    }
}

/// The totals of each role, in the order of [`Role::ALL`].
type TotalsByRole = [RequestTotals; 3];

/// Adds up the requests for all functions of a run.
#[derive(Debug)]
pub struct Estimate {
    /// `None` for the builtin writer, which has no prompts.
    prompts: Option<Prompts>,
    settings: WriterSettings,
    wanted: WantedSamples,
    /// The run's random seed.
    seed: u64,
    /// The requests that experience suggests.
    likely: TotalsByRole,
    /// The requests if every function takes every step, and every answer has the maximum length.
    at_most: TotalsByRole,
    likely_samples: f64,
}

impl Estimate {
    /// Starts an estimate for these settings.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong template.
    pub fn new(settings: &WriterSettings, seed: u64, wanted: WantedSamples) -> Result<Self, Failure> {
        let has_model = settings.output.writer != WriterKind::Builtin;
        Ok(Self {
            prompts: if has_model { Some(Prompts::load(settings)?) } else { None },
            settings: settings.clone(),
            wanted,
            seed,
            likely: TotalsByRole::default(),
            at_most: TotalsByRole::default(),
            likely_samples: 0.0,
        })
    }

    /// Adds a function. Returns the first prompt about it, or `None` if the heuristics write its inputs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the template fails on this function.
    pub fn add(&mut self, function: &Function) -> Result<Option<String>, Failure> {
        let Some(prompts) = &self.prompts else {
            self.likely_samples += self.wanted.likely_count(function, COLLECTED.accepted);
            return Ok(None);
        };
        let mut function = function.clone();
        known_calls::prepare(&mut function, self.settings.output.is_for_reference);

        let is_seed = function.lineage.is_some();
        if !is_seed && self.settings.heuristics().spare_model(&function, self.settings.output.asks_questions) {
            return Ok(None);
        }
        let experience = self.experience_with(&function);

        let mut steps = Vec::new();
        let first_prompt = if is_seed {
            Some(self.prompt_for_deriving(prompts, &function)?)
        } else {
            self.prompt_for_inputs(prompts, &function)?
        };
        if let Some(prompt) = &first_prompt {
            let calls = if is_seed { 1 } else { self.settings.output.rounds };
            let is_frugal = !is_seed && self.settings.heuristics() == Heuristics::First;
            let share = if is_frugal { SHARE_WITH_FRUGAL } else { experience.writing.share };
            steps.push(ExpectedStep {
                role: Role::Writer,
                calls,
                asks_for_inputs: !is_seed,
                prompt: prompt.tokens,
                experience: StepExperience { share, ..experience.writing },
            });
        }
        if self.settings.output.review != ReviewMode::Off
            && (is_seed || !(is_hopeless(&function, false) || function.has_long_context))
        {
            steps.extend(self.steps_of_review(prompts, &function, &experience)?);
        }

        for step in steps {
            self.add_step(&step);
        }
        self.likely_samples += self.wanted.likely_count(&function, experience.accepted);
        Ok(first_prompt.map(|prompt| prompt.text))
    }

    fn experience_with(&self, function: &Function) -> Experience {
        match function.lineage {
            None if self.settings.output.is_for_reference => {
                Experience { accepted: ACCEPTED_BY_REFERENCE, ..COLLECTED }
            }
            None if self.settings.output.review == ReviewMode::Off => {
                Experience { accepted: ACCEPTED_WITHOUT_REVIEW, ..COLLECTED }
            }
            None => COLLECTED,
            Some(_) if self.wanted.variants == 0 => DERIVED,
            Some(_) => SWITCHED,
        }
    }

    fn prompt_for_deriving(&self, prompts: &Prompts, seed: &Function) -> Result<FirstPrompt, Failure> {
        let template = if self.wanted.variants > 0 { &prompts.switches } else { &prompts.derive };
        let text = derive::prompt(template, seed, PromptVariables::default(), self.seed)
            .map_err(|error| Failure::Usage(format!("prompt template derive: {error:#}")))?;

        let fixed_tokens = estimated_tokens(derive::fixed_start(template, seed, &text));
        Ok(FirstPrompt::new(text, fixed_tokens))
    }

    /// Returns the prompt that asks for the function's inputs, or `None` if the heuristics write them.
    fn prompt_for_inputs(&self, prompts: &Prompts, function: &Function) -> Result<Option<FirstPrompt>, Failure> {
        let output = &self.settings.output;
        // With `--frugal`, only the sandbox can tell which functions need the model, so each gets a prompt.
        if self.settings.heuristics().go_first(function) && !output.frugal {
            return Ok(None);
        }

        let structured = output.structured == Structured::Json && InputsSchema::of_function(function).is_some();
        let template = if structured { &prompts.json } else { &prompts.python };
        let variables = PromptVariables {
            structured,
            is_for_reference: output.is_for_reference,
            packages: &output.packages,
            ..PromptVariables::default()
        };
        let text = template.render(function, variables).map_err(|error| {
            Failure::Usage(format!("prompt template {}: {error:#} (function {})", template.name, function.id))
        })?;

        let fixed_tokens = estimated_tokens(template.fixed_start(&text, variables));
        Ok(Some(FirstPrompt::new(text, fixed_tokens)))
    }

    /// Returns the steps of a review that some functions reach.
    fn steps_of_review(
        &self,
        prompts: &Prompts,
        function: &Function,
        experience: &Experience,
    ) -> Result<Vec<ExpectedStep>, Failure> {
        // The function has no calls yet, so the prompts are rendered without them, and their usual length is added.
        let listing = Listing { program: function.program(), ..Listing::default() };
        let added_tokens = if self.wanted.variants > 0 { CALL_TOKENS + SWITCH_TOKENS } else { CALL_TOKENS };
        let tokens_of = |template: &PromptTemplate, asked, added_tokens| -> Result<PromptTokens, Failure> {
            let variables = PromptVariables { asked, ..PromptVariables::default() };
            let prompt = questions::prompt(template, &function.name, &listing, variables)
                .map_err(|error| Failure::Usage(error.to_string()))?;
            let fixed_start = template.fixed_start(&prompt, variables);
            Ok(PromptTokens { total: estimated_tokens(&prompt) + added_tokens, fixed: estimated_tokens(fixed_start) })
        };
        let of_writer = |template, added_tokens| tokens_of(template, Judgements::default(), added_tokens);

        let (first_opinion, second_opinion) = match self.wanted.variants {
            0 => (&prompts.judge, &prompts.judge),
            _ => (&prompts.review_switches, &prompts.clarify_switches),
        };
        let of_calls = Judgements::only(Judgement::Realistic);
        let attempt = PromptTokens { total: added_tokens + estimated_tokens(questions::QUESTIONS), fixed: 0 };
        let steps = [
            (Role::Reviewer, tokens_of(first_opinion, Judgements::ALL, added_tokens)?, experience.review),
            // The writer sees only some of the calls.
            (Role::Writer, of_writer(&prompts.further_calls, CALL_TOKENS / 2)?, experience.further_calls),
            (Role::Writer, of_writer(&prompts.generator, CALL_TOKENS / 2)?, experience.generator),
            (Role::Writer, of_writer(&prompts.rewrite, 0)?, experience.rewrite),
            (Role::Reader, attempt, experience.attempt),
            (Role::Reviewer, tokens_of(second_opinion, of_calls, added_tokens)?, experience.questions),
        ];

        let reached = steps.into_iter().filter(|(_, _, experience)| experience.share > 0.0);
        Ok(reached
            .map(|(role, prompt, experience)| ExpectedStep {
                role,
                calls: 1,
                prompt,
                experience,
                asks_for_inputs: false,
            })
            .collect())
    }

    /// Adds one step to the likely totals, and to the highest possible ones.
    fn add_step(&mut self, step: &ExpectedStep) {
        let llm = self.settings.llm_of(step.role);
        let max_tokens = u64::from(llm.sampling.max_tokens);

        let asks_for_inputs = step.asks_for_inputs;
        let answers = if asks_for_inputs { u64::from(llm.n) } else { 1 };
        let token_limit = if asks_for_inputs { max_tokens } else { questions::LIMIT_FACTOR * max_tokens };

        let likely = &mut self.likely[step.role as usize];
        let likely_calls = f64::from(step.calls) * step.experience.share;
        likely.add(likely_calls, step.prompt.total, answers * step.experience.answer_tokens.min(token_limit));

        // Anthropic's OpenAI-compatible API caches no prompts.
        let has_cache = !llm.servers.llm_url.iter().any(|url| url.contains("//api.anthropic.com"));
        if has_cache && step.prompt.fixed >= MIN_CACHED_TOKENS {
            likely.add_fixed_start(likely_calls, step.prompt.fixed);
        }

        self.at_most[step.role as usize].add(f64::from(step.calls), step.prompt.total, answers * token_limit);
    }

    /// Returns the cost of these requests, or `None` if a model has no price.
    fn cost_of(&self, requests: &TotalsByRole) -> Result<Option<f64>, Failure> {
        let mut cost = 0.0;
        for (role, requests) in Role::ALL.into_iter().zip(requests) {
            let Some(price) = self.settings.llm_of(role).billed_price()? else { return Ok(None) };
            let mut tokens = Tokens::new(requests.prompt_tokens as u64, requests.completion_tokens as u64);
            // The cache is counted only if the price gives a discount for it.
            if price.cached < price.prompt {
                tokens.cached_tokens = requests.cached_tokens as u64;
                tokens.cache_write_tokens = requests.cache_write_tokens as u64;
            }
            cost += price.of(tokens);
        }
        Ok(Some(cost))
    }

    /// The guess for the number of samples.
    pub fn likely_samples(&self) -> f64 {
        self.likely_samples
    }

    /// Scales the estimate to an input that is `factor` times as large.
    pub fn scale(&mut self, factor: f64) {
        for requests in self.likely.iter_mut().chain(&mut self.at_most) {
            requests.calls *= factor;
            requests.prompt_tokens *= factor;
            // `cache_write_tokens` stays, because the cache is written only once however large the input is.
            requests.cached_tokens *= factor;
            requests.completion_tokens *= factor;
        }
        self.likely_samples *= factor;
    }

    /// A note for the user on what the figures of [`Self::describe`] do not include.
    pub fn limits(&self) -> &'static str {
        if self.prompts.is_none() {
            return "";
        }
        "The number of samples is a guess: a corpus may give half as many, so measure it with --sample. `likely` is from runs \
         of a strong model on scripts and small applications. `at most` is reached if every function \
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

        let row = |name: &str, count_of: fn(&RequestTotals) -> f64| {
            let likely: f64 = self.likely.iter().map(count_of).sum();
            let at_most: f64 = self.at_most.iter().map(count_of).sum();
            format!("{name:<19}{likely:>12.0}{at_most:>14.0}\n")
        };
        let mut text = format!("{:<19}{:>12}{:>14}\n", "", "likely", "at most");
        text += &row("calls", |totals| totals.calls);
        text += &row("prompt tokens", |totals| totals.prompt_tokens);
        text += &row("  of them cached", |totals| totals.cached_tokens);
        text += &row("completion tokens", |totals| totals.completion_tokens);

        let costs = self.cost_of(&self.likely)?.zip(self.cost_of(&self.at_most)?);
        if let Some((likely, at_most)) = costs {
            text += &format!("{:<19}{likely:>12.4}{at_most:>14.4}\n", "cost");
        }
        text += &format!("{:<19}{:>12.0}\n", "samples", self.likely_samples);
        if let Some((likely, _)) = costs
            && self.likely_samples > 0.0
        {
            text += &format!("{:<19}{:>12.6}\n", "cost for a sample", likely / self.likely_samples);
        }

        if costs.is_none() && self.settings.models().iter().any(|model| model.price.is_some()) {
            text += "The cost is unknown, because one of the models has no --price.\n";
        }
        Ok(text)
    }
}
