//! Sends requests to the servers, with a concurrency limit and retries.
//!
//! `retries` sends a request until it is answered, or until every server has failed on it. A pause that a server asks for
//! holds for all requests to it. A prompt that does not fit into a server's `context` is not sent there again, also if the
//! server cuts it silently. `blame` finds the cause of any other failure, and of an unusable answer.

mod batched;
mod blame;
mod context;
mod loading;
mod negotiation;
mod retries;
mod thinking;
mod untagged;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use backon::ExponentialBuilder;
use futures_util::future::join_all;
use records::{answering_models::AnsweringModels, fleet::ServerLoad};
use runtime::{attempt::StageError, error::Failure, log_throttle::LogThrottle};
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use crate::{
    batch::Batches,
    batch_mode::BatchMode,
    budget::{Budget, Usage},
    cache::Cache,
    dialect::Dialect,
    error::{CallError, RequestError},
    http::{Endpoint, ListedModel},
    meter::Meter,
    metrics::Metrics,
    pool::Pool,
    protocol::{Reply, Request},
    recent::RecentReplies,
    servers::Servers,
    settings::{LlmSettings, MAX_WAIT},
};

/// Says whether a reply is of any use. An unusable one counts only once its server is known to be sound.
pub type Check<'a> = Option<&'a (dyn Fn(&Reply) -> bool + Sync)>;

/// A worker keeps its work through a shorter outage.
const MAX_DOWNTIME: Duration = Duration::from_secs(5);

/// The pauses between retries, which double. The jitter keeps requests that failed together from coming back together.
const PAUSES: ExponentialBuilder = ExponentialBuilder::new().with_min_delay(Duration::from_millis(150)).with_jitter();
const MAX_PAUSE: Duration = Duration::from_secs(5);

const CANARY_TIMEOUT: Duration = Duration::from_secs(30);

/// Timeout for the test request at the start. A busy server may take longer, which is no reason to fail.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(3);

/// Sends requests for one model to one or more servers.
#[derive(Debug)]
pub struct Client {
    /// Name of the model.
    pub model: String,
    /// A request with a harmless prompt, to find out whether a server works.
    canary: Request,
    /// The canary with all optional fields, to find out which of them a server accepts.
    probe: Request,
    /// The fields that are `null` in `--extra-body`.
    removed_fields: Vec<String>,
    /// The multiple of `--max-tokens` that the model needs. It is 0 until the first answer.
    limit_factor: AtomicU64,
    /// Set if the token limit may rise. See [`Self::with_rising_limit`].
    easy_request: Option<Request>,
    /// Whether the model answers that request. Known only after another one got nothing but thoughts.
    answers_easy_request: OnceCell<bool>,
    /// Whether the chat template opens `<think>`, so that thoughts begin without a tag.
    opens_thoughts: OnceCell<bool>,
    /// The number of answers that had room, and the tokens of their thoughts.
    thoughts: [AtomicU64; 2],
    is_in_fleet: bool,
    /// Whether a worker with other servers could take a request.
    has_other_workers: AtomicBool,
    context: context::Context,
    /// Whether the provider answers only batches, as Azure's deployments for them do.
    takes_only_batches: AtomicBool,
    pool: Pool,
    max_wait: Duration,
    cache: Option<Cache>,
    /// Set if the run sends batches, or has sent some.
    batches: Option<Batches>,
    /// Keeps this run's replies apart from those of others on the same [`Servers`].
    account: Option<String>,
    /// Set once the model has been asked for the easy task.
    baseline: OnceCell<()>,
    refusals: LogThrottle,
    /// The replies for which a limit was too low. They are never saved, because the server may think less next time.
    cut_by_thinking: RecentReplies,
    metrics: Metrics,
    budget: Budget,
    meter: Arc<Meter>,
}

/// Why a worker that has the model `own` refuses a run.
pub fn other_model(own: &str, wanted: &str, role: &str) -> Failure {
    Failure::Usage(format!("{OTHER_MODEL}{own}, but the run needs {wanted} as its {role}"))
}

/// How the message of [`other_model`] begins.
pub const OTHER_MODEL: &str = "it has the model ";

impl Client {
    /// Connects to the servers and finds the model: `--model`, or the only one that the first server has.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server can be used, [`Failure::Usage`] for a wrong setting.
    pub async fn connect(settings: &LlmSettings, metrics: &Metrics, budget: &Budget) -> Result<Self, Failure> {
        Self::connect_to(Servers::start(settings, metrics)?, None, settings, metrics, budget).await
    }

    /// Like [`Self::connect`], with `servers` that several runs share. `account` identifies the run.
    ///
    /// # Errors
    /// See there.
    pub async fn connect_to(
        servers: Arc<Servers>,
        account: Option<&str>,
        settings: &LlmSettings,
        metrics: &Metrics,
        budget: &Budget,
    ) -> Result<Self, Failure> {
        settings.check_batch_provider()?;
        let endpoints = servers.endpoints();
        let cache = settings.servers.cache.as_deref().map(Cache::open).transpose()?;
        loading::wait_while_loading(&endpoints, settings, || servers.doubt(settings)).await;
        let (model, other_models) = match settings.model.clone() {
            wanted if !matches!(settings.batch, Some(BatchMode::Files(_))) => {
                let chosen = choose_model(&endpoints, wanted, Request::canary(settings, "")?.limit()).await;
                if matches!(chosen, Err(Failure::Unavailable(_))) {
                    servers.doubt(settings);
                }
                chosen?
            }
            Some(model) => (model, None),
            None => return Err(Failure::Usage("--batch-dir needs --model, because no server is asked".into())),
        };
        if let (Some(role), Some(listed)) =
            (settings.planned_for, other_models.as_ref().filter(|names| !names.is_empty()))
        {
            return Err(other_model(listed, &model, role));
        }

        let price = settings.price()?;
        let main_price = price.filter(|_| settings.role.is_none());
        endpoints.iter().for_each(|endpoint| metrics.initialize(&model, &endpoint.url, main_price));
        if price.is_some() {
            metrics.cost.with_label_values(&[&model]);
        }
        let canary = Request::canary(settings, &model)?;
        let mut probe = Request { fixed_bytes: Some("Say".len()), ..canary.clone() };
        // Some servers treat the seed 0 like none.
        probe.body.insert("seed".into(), Value::from(1 << 30));
        probe.set_answer_count(settings.n.0 as usize);
        let removed_fields = settings.extra_fields()?.into_iter().filter(|(_, value)| value.is_null());
        let circuits = servers.circuits(&model, settings.sampling.api);
        let meter = Meter {
            model: model.clone(),
            role: settings.role_name(),
            budget: budget.clone(),
            metrics: metrics.clone(),
        };
        let client = Self {
            canary,
            probe,
            removed_fields: removed_fields.map(|(name, _)| name).collect(),
            limit_factor: AtomicU64::new(0),
            easy_request: None,
            answers_easy_request: OnceCell::new(),
            opens_thoughts: OnceCell::new(),
            thoughts: Default::default(),
            is_in_fleet: settings.is_in_fleet,
            has_other_workers: false.into(),
            context: context::Context::default(),
            takes_only_batches: false.into(),
            pool: Pool::new(servers, endpoints, circuits),
            max_wait: settings.max_wait.unwrap_or(MAX_WAIT),
            cache,
            batches: Batches::open(settings, budget)?,
            account: account.map(str::to_owned),
            baseline: OnceCell::new(),
            refusals: LogThrottle::default(),
            meter: Arc::new(meter),
            cut_by_thinking: RecentReplies::default(),
            metrics: metrics.clone(),
            budget: budget.clone(),
            model,
        };
        // The test request would be the only call of a run that finds all its answers in the cache.
        // But a batch with a field that the server refuses would lose hours.
        let needs_test = client.cache.is_none() || other_models.is_some() || client.sends_batches();
        if needs_test && !budget.exhausted().is_cancelled() {
            client.check_servers().await.map_err(|error| match other_models {
                Some(listed) if !listed.is_empty() && error.may_be_about_model() => {
                    Failure::Usage(format!("{error}; the LLM server lists these names for --model: {listed}"))
                }
                _ => Failure::Unavailable(error.to_string()),
            })?;
        }
        Ok(client)
    }

    /// Raises the token limit for a model that thinks. `easy_prompt` is like the others, and every usable model answers it.
    pub fn with_rising_limit(self, easy_prompt: &str) -> Self {
        Self { easy_request: Some(self.request(easy_prompt, 1)), ..self }
    }

    /// How the requests differ from what the settings say, in words.
    pub fn adaptations(&self) -> Vec<String> {
        let mut changes: Vec<_> = self.pool.endpoints().flat_map(|endpoint| endpoint.dialect().changes()).collect();
        changes.extend(self.dialect_of_batches().changes());
        if let (factor @ 2.., Some(limit)) = (self.limit_factor.load(Ordering::Relaxed), self.canary.limit()) {
            changes.push(format!("--max-tokens is raised to {}", limit.saturating_mul(factor)));
        }
        changes.sort();
        changes.dedup();
        changes
    }

    fn is_out_of_quota(&self) -> bool {
        self.pool.endpoints().all(|endpoint| endpoint.is_out_of_quota.load(Ordering::Relaxed))
    }

    /// Sends a short test request to all servers at once, because some list their models even with a wrong API key. A busy
    /// or failing server passes.
    async fn check_servers(&self) -> Result<(), RequestError> {
        let mut request = self.probe.clone();
        request.change_limit(|_| 1);
        let results = join_all(self.pool.endpoints().map(|endpoint| self.check_server(endpoint, &request))).await;
        let is_fatal = |error: &RequestError| error.is_refusal() || self.is_out_of_quota() && !self.is_in_fleet;
        results.into_iter().filter_map(Result::err).find(is_fatal).map_or(Ok(()), Err)
    }

    async fn check_server(&self, endpoint: &Endpoint, request: &Request) -> Result<(), RequestError> {
        if self.sends_batches() {
            return self.check_batch_provider(endpoint).await;
        }
        match tokio::time::timeout(STARTUP_TIMEOUT, self.send(endpoint, request)).await {
            Ok(Err(error)) if error.is_about_body() => self.negotiate(endpoint).await,
            Ok(result) => result.map(drop),
            Err(_) => Ok(()),
        }
    }

    /// How many functions keep the servers busy at the moment: one and a half times as many as they take at once. So the
    /// next one is always at hand, and the servers' limits can grow.
    pub fn capacity(&self) -> usize {
        let limit = if self.sends_batches() { batched::CONCURRENCY } else { self.pool.limit() };
        limit + limit / 2
    }

    /// Says why if no server works.
    pub fn outage(&self) -> Option<String> {
        self.pool.outage().filter(|_| !self.sends_batches())
    }

    /// The servers that fail, each with the reason.
    pub fn failing_servers(&self) -> Vec<String> {
        self.pool.failing()
    }

    /// Notes whether a worker with other servers could take a request. If so, a small context counts as a refusal even
    /// where it only cuts an answer off.
    pub fn note_other_workers(&self, has_other_workers: bool) {
        self.has_other_workers.store(has_other_workers, Ordering::Relaxed);
    }

    /// See [`Self::note_other_workers`].
    pub fn has_other_workers(&self) -> bool {
        self.has_other_workers.load(Ordering::Relaxed)
    }

    /// Whether at least one server works for this client.
    pub fn has_working_server(&self) -> bool {
        self.pool.has_working_server()
    }

    /// Whether the servers have lately timed out or failed on all requests of this step.
    pub fn is_too_slow_for(&self, step: &str) -> bool {
        self.pool.is_too_slow_for(step)
    }

    /// The load of each server.
    pub fn server_loads(&self) -> Vec<ServerLoad> {
        self.pool.loads()
    }

    /// Equal in all workers of a run that have the same servers. It does not show their addresses.
    pub fn server_group(&self) -> String {
        let account = self.account.as_deref().unwrap_or_default();
        blake3::keyed_hash(self.pool.servers.id.as_bytes(), account.as_bytes()).to_hex()[..10].to_owned()
    }

    /// Whether this is a worker of a fleet that should leave its work to others, because none of its servers works.
    pub fn is_down(&self) -> bool {
        self.is_in_fleet && self.pool.downtime() > Some(MAX_DOWNTIME)
    }

    /// A request with this prompt, and with the settings that all requests of a run share.
    pub fn request(&self, prompt: &str, seed: u64) -> Request {
        self.canary.with_prompt(prompt, seed)
    }

    /// The deadline for all requests for one function, of which the first is sent now.
    pub fn deadline(&self) -> Instant {
        Instant::now() + self.max_wait
    }

    /// Whether the servers accept JSON schemas.
    ///
    /// # Errors
    /// No server works.
    pub async fn accepts_schemas(&self, deadline: Instant) -> Result<bool, StageError> {
        let mut canary = self.canary.clone();
        canary.set_schema(&json!({
            "type": "object",
            "properties": { "answer": { "type": "string", "enum": ["yes"] } },
            "required": ["answer"],
            "additionalProperties": false,
        }));
        match self.ask(&canary, None, deadline).await {
            Ok(_) => Ok(true),
            // Some servers fail on a schema instead of refusing it.
            Err(CallError::Refused(_) | CallError::Failed { .. } | CallError::OnlyThoughts(_)) => Ok(false),
            Err(CallError::Service(error)) => Err(error),
        }
    }

    /// Whether the cache has an answer to this request.
    pub async fn is_cached(&self, request: &Request) -> bool {
        match &self.cache {
            Some(cache) => cache.get(request).await.is_some(),
            None => false,
        }
    }

    /// The usage so far and its limits.
    pub fn budget(&self) -> &Budget {
        &self.budget
    }

    /// The latest answers. Without a cache, only they are not paid for again.
    pub fn recent(&self) -> &RecentReplies {
        &self.pool.servers.recent
    }

    fn key_in_memory(&self, request: &Request) -> blake3::Hash {
        match &self.account {
            Some(account) => blake3::hash(&[account.as_bytes(), request.hash().as_bytes()].concat()),
            None => request.hash(),
        }
    }

    /// Returns the answer to a request, from the cache, from memory or from a server. With a rising limit, a reply with
    /// nothing but thoughts is an error.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn ask(&self, request: &Request, check: Check<'_>, deadline: Instant) -> Result<Reply, CallError> {
        let reply = self.reply_to(request, check, deadline).await?;
        if self.is_only_thoughts(&reply) {
            Err(CallError::OnlyThoughts(thinking::only_thoughts("its")))
        } else {
            Ok(reply)
        }
    }

    fn is_only_thoughts(&self, reply: &Reply) -> bool {
        self.easy_request.is_some() && reply.has_only_thoughts()
    }

    /// Like [`Self::ask`], but also returns a reply that has nothing but thoughts.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn reply_to(&self, request: &Request, check: Check<'_>, deadline: Instant) -> Result<Reply, CallError> {
        let hash = self.key_in_memory(request);
        let known = match &self.cache {
            Some(cache) => {
                let mut reply = cache.get(request).await;
                // Earlier releases took untagged thoughts for an answer, and stored them.
                if let Some(reply) = reply.as_mut().filter(|_| self.easy_request.is_some()) {
                    self.tag_thoughts(reply, deadline).await?;
                }
                let reply = reply.filter(|reply| !self.is_only_thoughts(reply));
                self.metrics.cache.with_label_values(&[if reply.is_some() { "hit" } else { "miss" }]).inc();
                reply
            }
            None => self.recent().get(&hash),
        };
        if let Some(reply) = known {
            self.budget.spend(&Usage { cache_hits: 1, ..Usage::default() });
            return Ok(reply);
        }
        let reply = match &self.easy_request {
            Some(easy) => self.ask_with_room(request, easy, check, deadline).await?,
            None => self.ask_servers(request, check, deadline).await?,
        };
        match &self.cache {
            _ if self.is_only_thoughts(&reply) => {}
            Some(cache) => cache.put(request, &reply).await,
            None if self.is_doubtful(&reply, check) => {}
            None => self.recent().put(hash, &reply),
        }
        Ok(reply)
    }

    /// Sends a request once.
    async fn send(&self, endpoint: &Endpoint, request: &Request) -> Result<Reply, RequestError> {
        self.send_in(&endpoint.dialect(), endpoint, request).await
    }

    async fn send_in(&self, dialect: &Dialect, endpoint: &Endpoint, request: &Request) -> Result<Reply, RequestError> {
        let adapted = dialect.apply(request, &self.removed_fields);
        endpoint.wait_out_pause().await;
        self.record(endpoint, &Usage { calls: 1, ..Usage::default() });
        let _under_way = self.budget.begin_request();
        let sent = Instant::now();
        let result = endpoint.send(&adapted, |timeout| self.with_time_to_think(request, timeout)).await;
        endpoint.is_out_of_quota.store(result.as_ref().is_err_and(|error| error.is_out_of_quota), Ordering::Relaxed);
        if let Some(refusal) = result.as_ref().err().filter(|error| error.has_client_status()) {
            self.metrics.refusals.with_label_values(&[&endpoint.url, &refusal.status.to_string()]).inc();
        }

        let (mut reply, first_byte) = result?;
        reply.sent = Some(adapted.sampling());
        self.context.note(&reply);
        self.metrics.first_byte_s.with_label_values(&[&endpoint.url]).observe(first_byte.as_secs_f64());
        self.metrics.answer_s.with_label_values(&[&endpoint.url]).observe(sent.elapsed().as_secs_f64());
        self.record(endpoint, &reply.usage(request.step, || request.estimated_tokens()));
        Ok(reply)
    }

    /// Counts an answer that is used, under the name that the server has given its model.
    fn record_name(&self, request: &Request, reply: &Reply) {
        if let Some(name) = reply.model.as_deref().filter(|_| request.step.is_some()) {
            self.budget
                .spend(&Usage { answered_by: AnsweringModels::of_answer(&self.model, name), ..Usage::default() });
        }
    }

    fn record(&self, endpoint: &Endpoint, usage: &Usage) {
        self.meter.record(&endpoint.url, usage);
    }
}

fn unavailable(reason: String) -> CallError {
    CallError::Service(StageError::Unavailable(reason))
}

/// Returns `wanted`, or the only model that the first server has. Servers that cannot be reached are skipped.
///
/// If the server's list of models fails or lacks `wanted`, the listed names are returned too. Only a request can tell
/// then whether the model exists.
/// Fails if the model's context cannot hold the token `limit`.
async fn choose_model(
    endpoints: &[Endpoint],
    wanted: Option<String>,
    limit: Option<u64>,
) -> Result<(String, Option<String>), Failure> {
    let mut failure = Failure::Usage(
        "no LLM server: give --llm-url URL, set OPENAI_BASE_URL, or use --writer builtin, which needs no model".into(),
    );
    for endpoint in endpoints {
        let models = match endpoint.models().await {
            Ok(models) => models.unwrap_or_default(),
            Err(error) => {
                if let (Some(wanted), false) = (&wanted, error.is_unreachable) {
                    return Ok((wanted.clone(), Some(String::new())));
                }
                let url = &endpoint.url;
                let hint = match &error {
                    _ if error.is_untrusted || error.is_about_account() || error.is_proxy_down() => "",
                    _ if error.is_unreachable => "; check --llm-url",
                    _ => "; check --llm-url, or name the model with --model",
                };
                failure = Failure::Unavailable(format!("cannot use the LLM server at {url} ({error}){hint}"));
                continue;
            }
        };
        let is_wanted = |model: &&ListedModel| wanted.as_ref().map_or(models.len() == 1, |name| *name == model.name);
        let context = models.iter().find(is_wanted).and_then(|model| model.context);
        if let Some((limit, context)) = limit.zip(context).filter(|(limit, context)| limit >= context) {
            return Err(Failure::Usage(context::limit_too_high(limit, context)));
        }
        let models: Vec<String> = models.into_iter().map(|model| model.name).collect();
        let listed = models.join(", ");
        return match (wanted, &models[..]) {
            (Some(wanted), _) if models.is_empty() || models.contains(&wanted) => Ok((wanted, None)),
            (Some(wanted), _) => Ok((wanted, Some(listed))),
            (None, [only]) => Ok((only.clone(), None)),
            (None, []) => Err(Failure::Usage(
                "the LLM server lists no models: name the model with --model, and check that --llm-url ends with /v1"
                    .into(),
            )),
            _ => Err(Failure::Usage(format!("choose a model that the LLM server has with --model: {listed}"))),
        };
    }
    Err(failure)
}
