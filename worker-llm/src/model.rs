//! Lets a model write inputs for one function, with retries and repairs for unusable answers.

use std::time::Instant;

use llm::{CallError, Check, Client, Reply, Request, budget::Budget, settings::Api};
use python::{entries, follow_up_examples_block, literals::Literal, merged, without_reasoning};
use queue::stage::{StageDecision, StageError};
use records::{
    Function, GeneratedInputs, Generation, Rejection, RepairRequest, WriteMethod, reason::Reason, review::Fault,
};
use runtime::error::Failure;
use serde_json::Value;
use tokio::sync::OnceCell;

pub use crate::prompts::Prompts;
use crate::{
    easy_task::EASY_TASK,
    fitness::{Fitness, NoInputs, Written},
    metrics::Metrics,
    opinion::declined,
    prompt::{LAST_RELEASE, PromptTemplate, PromptVariables, RELEASES, easy_function},
    servers::SharedServers,
    settings::{ReviewMode, Structured, WriterSettings},
    structured::{ExtractedInputs, InputsSchema},
};

/// How often a question is sent while its answers are cut short or unusable.
const MAX_ATTEMPTS: u64 = 3;

/// Distance between the seeds of two rounds. Attempts within a round add 1 each.
const SEEDS_PER_ROUND: u64 = 1_000;

/// If a server gives fewer answers than `--n`, each of them adds this to the seed of the request for the rest.
const SEEDS_PER_ANSWER: u64 = 500;

/// Distance between the seeds of the rounds, of repaired answers, and of repairs after an execution.
const SEEDS_PER_PHASE: u64 = 500_000;

/// Maximum length of the failed inputs that a repair prompt shows.
const MAX_SHOWN_CHARS: usize = 4_000;

/// With the plain completion API, the prompt ends with `BLOCK_START`, and the answer at `BLOCK_END`.
pub(crate) const BLOCK_START: &str = "\n```python\n";
const BLOCK_END: &str = "\n```";

/// Writes inputs with a model.
#[derive(Debug)]
pub struct ModelWriter {
    settings: WriterSettings,
    client: Client,
    prompts: Prompts,
    metrics: Metrics,
    /// Whether the server accepts JSON schemas. Empty until it refuses a question that has one.
    accepts_schemas: OnceCell<bool>,
    fitness: Fitness,
}

/// A question about one function, and how to ask it.
struct Question<'t, 'a> {
    function: &'a Function,
    python_template: &'t PromptTemplate,
    json_template: &'t PromptTemplate,
    variables: PromptVariables<'a>,
    /// `None` asks for Python code.
    schema: Option<&'a InputsSchema>,
    seed: u64,
    max_attempts: u64,
    answer_count: usize,
    deadline: Instant,
}

/// The model's answer to a question, with its inputs or the reason why it has none.
struct Answer<'t> {
    reply: Reply,
    inputs: Result<ExtractedInputs, Reason>,
    template: &'t PromptTemplate,
}

impl Answer<'_> {
    /// Why the function is of no use, if the model says so in place of inputs.
    fn declined(&self) -> Option<Fault> {
        (self.inputs.is_err() && self.reply.is_complete()).then(|| declined(&without_reasoning(&self.reply.text)))?
    }
}

impl ModelWriter {
    /// Connects to the servers.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server can be used, [`Failure::Usage`] for a wrong setting.
    pub(crate) async fn start(
        settings: &WriterSettings,
        servers: &SharedServers,
        metrics: &Metrics,
        budget: &Budget,
    ) -> Result<Self, Failure> {
        let prompts = Prompts::load(settings)?;
        let client = servers.connect(&settings.llm, &metrics.client, budget).await?;
        let easy_prompt = prompts.python.render(&easy_function(), PromptVariables::default()).unwrap_or_default();
        let client = client.with_rising_limit(&easy_prompt).with_easy_task(EASY_TASK);
        let (settings, metrics) = (settings.clone(), metrics.clone());
        Ok(Self { settings, client, prompts, metrics, accepts_schemas: OnceCell::new(), fitness: Fitness::default() })
    }

    /// Name of the model.
    pub fn model(&self) -> &str {
        &self.client.model
    }

    /// The name of its role, unless it is the main model.
    pub(crate) fn role_name(&self) -> Option<&'static str> {
        self.settings.llm.role_name()
    }

    /// See [`Client::adaptations`].
    pub fn adaptations(&self) -> Vec<String> {
        let schema = (self.accepts_schemas.get() == Some(&false)).then(|| "response_format is left out".to_owned());
        self.client.adaptations().into_iter().chain(schema).collect()
    }

    /// How many functions keep the servers busy at the moment.
    pub fn capacity(&self) -> usize {
        self.client.capacity()
    }

    /// Says why if no server works.
    pub fn outage(&self) -> Option<String> {
        self.client.outage()
    }

    /// Sends the requests.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// The templates of all questions.
    pub fn prompts(&self) -> &Prompts {
        &self.prompts
    }

    /// Writes inputs for a function, or rejects it if the model gives none. If the model `may_decline` and does, the
    /// record says why, and has no inputs.
    ///
    /// # Errors
    /// A server fails, or the model gives inputs for no function at all. One unusable answer is no error.
    pub async fn write(
        &self,
        function: Function,
        seed: u64,
        may_decline: bool,
    ) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let written = self.write_or_reject(function, seed, may_decline).await?;
        let try_easy = || self.write_or_reject(easy_function(), 1, false);
        if let Some(cause) = self.fitness.objection(&written, try_easy).await? {
            self.client.budget().halt(&cause);
            return Err(StageError::Unavailable(cause));
        }
        match written {
            Ok(inputs) => Ok(StageDecision::Pass(inputs)),
            Err(NoInputs { rejection, is_refused: true, .. }) => Err(StageError::Refused(rejection.detail)),
            Err(NoInputs { rejection, .. }) => Ok(rejection.into()),
        }
    }

    async fn write_or_reject(&self, function: Function, seed: u64, may_decline: bool) -> Result<Written, StageError> {
        let schema =
            (self.settings.output.structured == Structured::Json).then(|| self.schema_for(&function)).flatten();
        let deadline = self.client.deadline();
        let mut record = self.empty_record(function, seed);
        let mut first_failure = None;
        for round in 0..self.settings.output.rounds {
            let so_far = record.examples.clone();
            let question = Question {
                function: &record.function,
                python_template: &self.prompts.python,
                json_template: &self.prompts.json,
                variables: PromptVariables {
                    so_far: (!so_far.is_empty()).then_some(&*so_far),
                    may_decline,
                    may_mend: record.function.is_mendable,
                    packages: &self.settings.output.packages,
                    ..PromptVariables::default()
                },
                schema: schema.as_ref(),
                seed: seed + u64::from(round) * SEEDS_PER_ROUND,
                max_attempts: MAX_ATTEMPTS,
                answer_count: self.settings.llm.n.0 as usize,
                deadline,
            };
            match self.ask(&question).await {
                Ok(answers) => {
                    let declined = answers.iter().find_map(Answer::declined).filter(|_| may_decline);
                    let failures =
                        answers.into_iter().filter_map(|answer| Some(*add_answer(&mut record, answer).err()?));
                    let closest = failures.reduce(|closest, next| if closest.0 < next.0 { next } else { closest });
                    first_failure = first_failure.or(closest);
                    if declined.is_some() && record.examples.is_empty() {
                        return Ok(Ok(GeneratedInputs { declined, ..record }));
                    }
                }
                // The inputs of the earlier rounds are enough.
                Err(CallError::OnlyThoughts(_)) if !record.examples.is_empty() => break,
                Err(ref error @ (CallError::Refused(ref detail) | CallError::OnlyThoughts(ref detail))) => {
                    let rejection = Rejection::of(&record.function, Reason::RequestRefused, detail);
                    let is_refused = matches!(error, CallError::Refused(_));
                    return Ok(Err(NoInputs { rejection, is_cut_off: false, is_refused }));
                }
                Err(error) => return Err(error.into()),
            }
        }
        record.repairs_left = self.settings.output.repair;
        while let (true, Some((reason, reply))) = (record.examples.is_empty(), &first_failure) {
            let problem = match reply.finish_reason.as_str() {
                "" | "stop" => reason.describe().to_owned(),
                finish_reason => format!("{} (finish reason {finish_reason})", reason.describe()),
            };
            if record.repairs_left == 0 {
                let rejection = Rejection::of(&record.function, *reason, problem);
                return Ok(Err(NoInputs { rejection, is_cut_off: reply.finish_reason == "length", is_refused: false }));
            }
            let seed = seed + SEEDS_PER_PHASE + u64::from(record.repairs_left);
            let failed = without_reasoning(&reply.text);
            self.ask_for_repair(&mut record, "answer", (&failed, &problem), seed, deadline).await?;
            record.repairs_left -= 1;
        }
        Ok(Ok(record))
    }

    /// Replaces inputs that all failed when they were executed, or adds to inputs that show too little of the function.
    /// Without a usable answer, the inputs stay as they are.
    ///
    /// # Errors
    /// See [`Self::write`].
    pub async fn repair(
        &self,
        request: RepairRequest,
        seed: u64,
    ) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let RepairRequest { inputs: mut old, problem, keep } = request;
        let mut record = old.clone();
        if !keep {
            record = self.empty_record(old.function.clone(), seed);
            record.wants_review = old.wants_review;
            record.generation.prompt_tokens = old.generation.prompt_tokens;
            record.generation.completion_tokens = old.generation.completion_tokens;
        }
        let seed = seed + 2 * SEEDS_PER_PHASE + u64::from(old.repairs_left);
        let failed = (&*old.examples, &*problem);
        self.ask_for_repair(&mut record, "sandbox", failed, seed, self.client.deadline()).await?;
        old.repairs_left = old.repairs_left.saturating_sub(1);
        record.repairs_left = old.repairs_left;
        Ok(StageDecision::Pass(if record.examples.is_empty() { old } else { record }))
    }

    /// Shows the model its failed answer or inputs and the problem with them. Adds the inputs of its new answer to the
    /// record, if there are any.
    async fn ask_for_repair(
        &self,
        record: &mut GeneratedInputs,
        cause: &str,
        (failed, problem): (&str, &str),
        seed: u64,
        deadline: Instant,
    ) -> Result<(), StageError> {
        let failed = match failed.char_indices().nth(MAX_SHOWN_CHARS) {
            Some((end, _)) => &format!("{}\n…", &failed[..end]),
            None => failed,
        };
        // JSON cannot express tuples, sets or objects. It helps a model that cannot write Python, so it is used if the
        // failed inputs have nothing of the kind.
        let is_json =
            |source: &String| Literal::parse(source).is_some_and(|it| it.to_json().is_some() && !has_tuple(&it));
        let mut arguments = entries(failed).into_iter().flatten().flatten().flatten();
        let suits_json = self.settings.output.structured == Structured::Json
            || !record.wants_review && arguments.all(|it| is_json(&it.1));
        let schema = self.schema_for(&record.function).filter(|_| suits_json);
        let question = Question {
            function: &record.function,
            python_template: &self.prompts.repair,
            json_template: &self.prompts.repair,
            variables: PromptVariables {
                answer: Some(failed),
                problem: Some(problem),
                packages: &self.settings.output.packages,
                ..PromptVariables::default()
            },
            schema: schema.as_ref(),
            seed,
            max_attempts: 1,
            answer_count: 1,
            deadline,
        };
        let answer = match self.ask(&question).await.map(|mut answers| answers.pop()) {
            Ok(Some(Answer { inputs: Ok(inputs), reply, template })) => {
                let inputs = ExtractedInputs { method: WriteMethod::Repaired, ..inputs };
                Some(Answer { inputs: Ok(inputs), reply, template })
            }
            Ok(_) | Err(CallError::OnlyThoughts(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let outcome = if answer.is_some() { "mended" } else { "useless" };
        self.metrics.repairs.with_label_values(&[cause, outcome]).inc();
        answer.map(|answer| add_answer(record, answer));
        Ok(())
    }

    /// `None` if JSON is switched off or cannot express the function's parameters.
    fn schema_for(&self, function: &Function) -> Option<InputsSchema> {
        if self.settings.output.structured == Structured::Off { None } else { InputsSchema::of_function(function) }
    }

    /// Asks for JSON if the question has a schema and the server accepts schemas, otherwise for Python code.
    async fn ask<'t>(&self, question: &Question<'t, '_>) -> Result<Vec<Answer<'t>>, CallError> {
        if question.schema.is_some() && self.accepts_schemas.get() != Some(&false) {
            match self.ask_until_complete(question, question.schema).await {
                Err(error) => self.allow_request_without_schema(error).await?,
                answer => return answer,
            }
        }
        self.ask_until_complete(question, None).await
    }

    /// Sends a request whose answer may take `factor` times as many tokens as usual.
    pub(crate) async fn ask_at_length(
        &self,
        plain: &Request,
        schema: Option<&Value>,
        factor: u64,
        is_usable: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<Reply, CallError> {
        let check = |reply: &Reply| is_usable(&without_reasoning(&reply.text));
        let (mut request, deadline) = (plain.clone(), self.client.deadline());
        request.change_limit(|limit| limit.saturating_mul(factor));
        match self.ask_under_schema(&request, schema, Some(&check), deadline).await {
            // The higher limit may be more than the model's context holds.
            Err(refusal @ CallError::Refused(_)) => {
                let reply = self.client.reply_to(plain, Some(&check), deadline).await?;
                // A server with a larger context would not have cut the answer off.
                if reply.finish_reason == "length" && self.client.has_other_workers() {
                    Err(refusal)
                } else {
                    Ok(reply)
                }
            }
            reply => reply,
        }
    }

    /// Sends a request under a schema if there is one and the server accepts it, and otherwise as it is.
    async fn ask_under_schema(
        &self,
        request: &Request,
        schema: Option<&Value>,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        let is_allowed =
            self.settings.output.structured != Structured::Off && self.accepts_schemas.get() != Some(&false);
        if let Some(schema) = schema.filter(|_| is_allowed) {
            let mut request = request.clone();
            request.set_schema(schema);
            match self.client.reply_to(&request, check, deadline).await {
                Err(error) => self.allow_request_without_schema(error).await?,
                reply => return reply,
            }
        }
        self.client.reply_to(request, check, deadline).await
    }

    /// After a request with a schema got no answer: returns the error, unless the request may be sent without its schema.
    /// The server may refuse all schemas, only this one, or the function. The first call finds out whether it accepts any.
    async fn allow_request_without_schema(&self, error: CallError) -> Result<(), CallError> {
        let (reason, is_timeout) = match &error {
            CallError::Refused(reason) | CallError::OnlyThoughts(reason) => (reason, false),
            CallError::Failed { reason, is_timeout } => (reason, *is_timeout),
            CallError::Service(_) => return Err(error),
        };
        self.metrics.schemas_refused.inc_by((!is_timeout).into());

        let find_out = async || {
            let accepts_schemas = self.client.accepts_schemas(self.client.deadline()).await?;
            if !accepts_schemas {
                tracing::warn!(reason, "the LLM server accepts no JSON schema; asking without one");
            }
            Ok(accepts_schemas)
        };
        let accepts_schemas = *self.accepts_schemas.get_or_try_init(find_out).await.map_err(CallError::Service)?;
        // A quicker server can answer the request as it is, and another request would give another sample.
        if is_timeout && accepts_schemas { Err(error) } else { Ok(()) }
    }

    /// Repeats a question until an answer is complete. If none is, it returns those of the attempt that came closest.
    async fn ask_until_complete<'t>(
        &self,
        question: &Question<'t, '_>,
        schema: Option<&InputsSchema>,
    ) -> Result<Vec<Answer<'t>>, CallError> {
        let template = if schema.is_some() { question.json_template } else { question.python_template };
        let begins_block = self.settings.llm.sampling.api == Api::Completion && schema.is_none();
        let request_of = |variables: PromptVariables, seed: u64, answer_count: usize| {
            let variables = PromptVariables { structured: schema.is_some(), ..variables };
            let prompt = template.render(question.function, variables).map_err(|error| {
                CallError::Service(StageError::Failed(format!("prompt template {}: {error:#}", template.name)))
            })?;
            let prompt = prompt + if begins_block { BLOCK_START } else { "" };
            let mut request = self.client.request(&prompt, seed & 0x7fff_ffff);
            request.step = Some(if question.variables.problem.is_some() { "repair" } else { "inputs" });
            request.fixed_bytes = Some(template.fixed_start(&prompt, variables).len());
            request.set_answer_count(answer_count);
            if let Some(schema) = schema {
                request.set_schema(&schema.to_json());
            }
            if begins_block {
                request.add_stop(BLOCK_END);
            }
            Ok(request)
        };
        // Salvaged inputs are better than none. The later `Reason` lists a reason, the closer the answer came to being usable.
        let quality = |answers: &[Answer]| {
            answers.iter().map(|answer| (answer.inputs.is_ok(), answer.inputs.as_ref().err().copied())).max()
        };
        let answer_of = |reply| Answer { inputs: extract_inputs(&reply, schema, begins_block), reply, template };
        let is_usable = |reply: &Reply| {
            reply.clone().split().map(answer_of).any(|answer| answer.inputs.is_ok() || answer.declined().is_some())
        };
        let mut best = Vec::new();
        for attempt in 0..question.max_attempts {
            let mut answers = Vec::new();
            // Some servers always give one answer.
            while answers.len() < question.answer_count {
                let missing = question.answer_count - answers.len();
                let seed = question.seed + attempt + SEEDS_PER_ANSWER * answers.len() as u64;
                let mut request = request_of(question.variables, seed, missing)?;
                // It may have been asked in the batch with the test for reviews, which the model has then failed.
                if self.settings.output.review == ReviewMode::Auto && !question.variables.may_decline {
                    let ahead = request_of(PromptVariables { may_decline: true, ..question.variables }, seed, missing)?;
                    if self.client.is_answered_in_batch(&ahead).await {
                        request = ahead;
                    }
                }
                // A cache may have the answer to the question of an earlier release.
                let without_packages = PromptVariables { packages: &[], ..question.variables };
                let older = PromptVariables { release: Some(LAST_RELEASE), ..question.variables };
                for variables in [without_packages, older, PromptVariables { may_mend: false, ..older }] {
                    let released = request_of(variables, seed, missing)?;
                    if released != request && self.is_paid(&released).await && !self.is_paid(&request).await {
                        request = released;
                    }
                }
                for release in RELEASES {
                    let variables = PromptVariables { release: Some(release), ..question.variables };
                    let released = request_of(variables, seed, missing)?;
                    if self.settings.output.ignores_calls || self.client.is_cached(&released).await {
                        request = released;
                        break;
                    }
                }
                let reply = self.client.ask(&request, Some(&is_usable), question.deadline).await?;
                answers.extend(reply.split().take(missing).map(answer_of));
            }
            let has_declined = question.variables.may_decline && answers.iter().any(|it| it.declined().is_some());
            if has_declined || answers.iter().flat_map(|it| &it.inputs).any(|it| it.method != WriteMethod::Salvaged) {
                return Ok(answers);
            }
            if attempt + 1 < question.max_attempts {
                let reason = quality(&answers).and_then(|(_, reason)| reason).map_or("salvaged", Reason::as_str);
                self.metrics.asked_again.with_label_values(&[reason]).inc();
            }
            if quality(&best) < quality(&answers) {
                best = answers;
            }
        }
        Ok(best)
    }

    /// Whether the cache or a batch has the answer.
    pub(crate) async fn is_paid(&self, request: &Request) -> bool {
        self.client.is_cached(request).await || self.client.is_answered_in_batch(request).await
    }

    /// A record without inputs. `seed` is that of the function's first request, so the record does not depend on
    /// retries.
    fn empty_record(&self, function: Function, seed: u64) -> GeneratedInputs {
        GeneratedInputs {
            function,
            examples: String::new(),
            generation: self.empty_generation(seed),
            repairs_left: 0,
            wants_review: false,
            declined: None,
        }
    }

    /// The value of `--repair`.
    pub(crate) fn repairs(&self) -> u32 {
        self.settings.output.repair
    }

    pub(crate) fn empty_generation(&self, seed: u64) -> Generation {
        Generation {
            model: self.client.model.clone(),
            prompt: String::new(),
            prompt_sha256: String::new(),
            temperature: self.settings.llm.sampling.temperature,
            top_p: self.settings.llm.sampling.top_p,
            seed: Some(seed),
            prompt_tokens: 0,
            completion_tokens: 0,
            finish_reason: String::new(),
            completion: String::new(),
            method: WriteMethod::Plain.into(),
            ..Generation::default()
        }
    }
}

/// Adds the inputs of an answer to a record, except those that it has already. An answer without inputs adds only its
/// tokens, and is returned with the reason.
fn add_answer(record: &mut GeneratedInputs, answer: Answer) -> Result<(), Box<(Reason, Reply)>> {
    let (generation, reply) = (&mut record.generation, answer.reply);
    generation.prompt_tokens += reply.prompt_tokens;
    generation.completion_tokens += reply.completion_tokens;
    let inputs = match answer.inputs {
        Ok(inputs) => inputs,
        Err(reason) => return Err(Box::new((reason, reply))),
    };
    if record.examples.is_empty() {
        record.examples = inputs.source;
        if let Some(sent) = &reply.sent {
            // Records need numbers here, so a field that was left out has the API's default.
            generation.temperature = sent["temperature"].as_f64().unwrap_or(1.0);
            generation.top_p = sent["top_p"].as_f64().unwrap_or(1.0);
            generation.seed = generation.seed.filter(|_| !sent["seed"].is_null());
        }
        generation.prompt.clone_from(&answer.template.name);
        generation.prompt_sha256.clone_from(&answer.template.sha256);
        generation.completion = reply.text;
        generation.method = inputs.method.into();
    } else if let Some(all) = merged(&record.examples, &inputs.source) {
        record.examples = all;
        generation.completion = format!("{}\n{}", generation.completion, reply.text);
        if matches!(inputs.method, WriteMethod::Salvaged | WriteMethod::Repaired) {
            generation.method.write = inputs.method;
        }
    }
    generation.finish_reason = reply.finish_reason;
    Ok(())
}

fn has_tuple(value: &Literal) -> bool {
    let mut found = false;
    value.walk(&mut |part| found |= matches!(part, Literal::Tuple(_) | Literal::Set(_)));
    found
}

/// Extracts the inputs from an answer. Python code is accepted even if JSON was requested, because some servers ignore
/// schemas. `begins_block` says that the prompt ended with the opening fence of the code block.
fn extract_inputs(reply: &Reply, schema: Option<&InputsSchema>, begins_block: bool) -> Result<ExtractedInputs, Reason> {
    let mut text = without_reasoning(&reply.text);
    match schema.map(|schema| schema.convert_answer(&text)) {
        None | Some(Err(Reason::UnparsableCompletion)) => {}
        Some(result) => return result,
    }
    if begins_block && !text.trim().is_empty() && !text.contains("```python") {
        text.insert_str(0, BLOCK_START);
    }
    let block = follow_up_examples_block(&text)?;
    let is_cut_short = block.salvaged || (!block.closed && reply.finish_reason == "length");
    let method = if is_cut_short { WriteMethod::Salvaged } else { WriteMethod::Plain };
    Ok(ExtractedInputs { source: block.source, method })
}
