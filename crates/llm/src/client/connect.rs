//! Makes a [`Client`]: finds the model, and tests the servers with a short request.

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use runtime::{error::Failure, log_throttle::LogThrottle, timers};
use serde_json::Value;
use tokio::{sync::OnceCell, time::timeout};

use super::{
    Client,
    context::{ContextObservations, limit_too_high},
    loading::wait_while_loading,
    thinking::ThinkingObservations,
};
use crate::{
    batch::Batches,
    budget::Budget,
    cache::Cache,
    dialect::AcceptedFields,
    error::RequestError,
    health::is_same_model,
    http::{Endpoint, ListedModel},
    meter::UsageMeter,
    metrics::Metrics,
    pool::ServerPool,
    protocol::Request,
    servers::Servers,
    settings::LlmSettings,
};

/// Timeout for the test request at the start. A busy server may take longer, which is no reason to fail.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(3);

/// How the message of [`other_model`] begins.
pub const OTHER_MODEL: &str = "it has the model ";

/// The failure with which a worker refuses a run, because it has the model `available` and the run needs `wanted`.
pub fn other_model(available: &str, wanted: &str, role: &str) -> Failure {
    Failure::Usage(format!("{OTHER_MODEL}{available}, but the run needs {wanted} as its {role}"))
}

/// The model that a client will ask.
struct ChosenModel {
    name: String,
    /// Whether the server's list of models has failed or lacks the name. Only a request can then show whether the model
    /// exists.
    is_in_doubt: bool,
    /// The names that the server lists instead, separated by commas. It is empty if the list has the model under any
    /// spelling, or has failed.
    listed_instead: String,
}

impl ChosenModel {
    fn without_doubt(name: String) -> Self {
        Self { name, is_in_doubt: false, listed_instead: String::new() }
    }
}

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
    /// See [`Self::connect`].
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

        wait_while_loading(&endpoints, settings, || servers.doubt(settings)).await;
        let model = choose_model(&servers, &endpoints, settings).await?;
        // Some servers answer under any name, so a test request would prove nothing. So if the model's name comes only
        // from the run's plan, the name must appear in the server's list of models.
        if let Some(role) = settings.planned_for
            && !model.listed_instead.is_empty()
        {
            return Err(other_model(&model.listed_instead, &model.name, role));
        }

        initialize_metrics(metrics, &model.name, &endpoints, settings)?;
        let mut client = Self::new(&model.name, servers, endpoints, settings, metrics, budget)?;
        client.cache = cache;
        client.account = account.map(str::to_owned);
        client.adopt_dialect(settings)?;

        // A run with a cache skips the test, because it may need no server at all. A run with batches never skips it,
        // because a batch with a field that the server refuses would lose hours.
        let needs_test = client.cache.is_none() || model.is_in_doubt || client.sends_batches();
        if needs_test && !budget.exhausted().is_cancelled() {
            client.check_servers().await.map_err(|error| failure_of_test(&error, &model))?;
        }
        Ok(client)
    }

    /// Returns a client without a cache and without an account.
    fn new(
        model: &str,
        servers: Arc<Servers>,
        endpoints: Vec<Endpoint>,
        settings: &LlmSettings,
        metrics: &Metrics,
        budget: &Budget,
    ) -> Result<Self, Failure> {
        let canary = Request::canary(settings, model)?;
        let full_canary = with_all_optional_fields(&canary, settings);
        let removed_fields = settings.removed_fields()?;
        let circuits = servers.circuits(model, settings.sampling.api);
        let meter = UsageMeter {
            model: model.to_owned(),
            role: settings.role_name(),
            budget: budget.clone(),
            metrics: metrics.clone(),
        };

        Ok(Self {
            model: model.to_owned(),
            canary,
            full_canary,
            removed_fields,
            easy_task: None,
            dialect: OnceCell::new(),
            fields: OnceCell::new(),
            lacks_schemas: OnceCell::new(),
            dialect_file: None,
            pool: ServerPool::new(servers, endpoints, circuits),
            max_wait: settings.max_wait.unwrap_or(timers::MAX_SERVER_WAIT.get()),
            is_in_fleet: settings.is_in_fleet,
            cache: None,
            account: None,
            batches: Batches::open(settings, budget)?,
            takes_only_batches: false.into(),
            repeats_unusable: false,
            last_unusable: Default::default(),
            thinking: ThinkingObservations::default(),
            context: ContextObservations::default(),
            refusal_warnings: LogThrottle::default(),
            metrics: metrics.clone(),
            budget: budget.clone(),
            meter: Arc::new(meter),
        })
    }

    /// Sends a short test request to all servers at once, because some servers list their models even with a wrong API
    /// key. A server that is only busy or failing passes the test, and so does one that refuses fields which another takes.
    async fn check_servers(&self) -> Result<(), RequestError> {
        let results = join_all(self.pool.endpoints().map(|endpoint| self.check_server(endpoint))).await;
        let refuses_body = |result: &Result<(), RequestError>| result.as_ref().is_err_and(RequestError::is_about_body);
        let do_all_refuse = results.iter().all(refuses_body);

        let mut errors = Vec::from_iter(results.into_iter().filter_map(Result::err));
        if do_all_refuse && let Some(endpoint) = self.pool.endpoints().next() {
            errors = Vec::from_iter(self.examine_refusal(endpoint).await.err());
        } else {
            errors.retain(|error| !error.is_about_body());
        }
        errors.into_iter().find(|error| error.is_refusal() || self.must_stop_for_quota()).map_or(Ok(()), Err)
    }

    async fn check_server(&self, endpoint: &Endpoint) -> Result<(), RequestError> {
        if self.sends_batches() {
            return self.check_batch_provider(endpoint).await;
        }

        let mut request = self.full_canary.clone();
        request.change_limit(|_| 1);
        let Ok(result) = timeout(STARTUP_TIMEOUT, self.send(endpoint, &request)).await else {
            return Ok(()); // the server is busy
        };

        result?;
        self.fields.get_or_init(async || AcceptedFields::default()).await;
        Ok(())
    }

    /// After a server has refused the body of the test request, fails if it refuses the requests of the run too.
    async fn examine_refusal(&self, endpoint: &Endpoint) -> Result<(), RequestError> {
        match self.fields.get() {
            Some(fields) => self.refusal_of(endpoint, fields).await?.map_or(Ok(()), Err),
            None => self.negotiate(endpoint).await,
        }
    }
}

/// Returns the model of `--model`, or else the only one that the first server has.
async fn choose_model(
    servers: &Servers,
    endpoints: &[Endpoint],
    settings: &LlmSettings,
) -> Result<ChosenModel, Failure> {
    let wanted = settings.model.clone();
    if settings.has_batch_folder() {
        let name =
            wanted.ok_or_else(|| Failure::Usage("--batch-dir needs --model, because no server is asked".into()))?;
        return Ok(ChosenModel::without_doubt(name));
    }

    let token_limit = Request::canary(settings, "")?.limit();
    let chosen = choose_on_first_server(endpoints, wanted, token_limit).await;
    if matches!(chosen, Err(Failure::Unavailable(_))) {
        servers.doubt(settings);
    }
    chosen
}

/// Chooses from the models of the first server that can be used.
async fn choose_on_first_server(
    endpoints: &[Endpoint],
    wanted: Option<String>,
    token_limit: Option<u64>,
) -> Result<ChosenModel, Failure> {
    let mut failure = Failure::Usage(
        "no LLM server: give --llm-url URL, set OPENAI_BASE_URL, or use --writer builtin, which needs no model".into(),
    );

    for endpoint in endpoints {
        let error = match endpoint.models().await {
            Ok(models) => {
                let models = models.unwrap_or_default();
                check_context_size(&models, wanted.as_deref(), token_limit)?;
                return choose_from_list(models, wanted);
            }
            Err(error) => error,
        };

        // A server whose list fails may still answer requests for the model that the user has named.
        if let Some(name) = &wanted
            && !error.is_unreachable
        {
            return Ok(ChosenModel { name: name.clone(), is_in_doubt: true, listed_instead: String::new() });
        }
        failure = failure_of_listing(&endpoint.url, &error);
    }
    Err(failure)
}

/// Fails if the server says that the model's context is too small for `token_limit`.
fn check_context_size(models: &[ListedModel], wanted: Option<&str>, token_limit: Option<u64>) -> Result<(), Failure> {
    let model = match wanted {
        Some(name) => models.iter().find(|model| is_same_model(&model.name, name)),
        None if models.len() == 1 => models.first(),
        None => None,
    };

    if let Some(limit) = token_limit
        && let Some(context) = model.and_then(|model| model.context)
        && limit >= context
    {
        return Err(Failure::Usage(limit_too_high(limit, context)));
    }
    Ok(())
}

fn choose_from_list(models: Vec<ListedModel>, wanted: Option<String>) -> Result<ChosenModel, Failure> {
    let names: Vec<String> = models.into_iter().map(|model| model.name).collect();
    let listed = names.join(", ");

    if let Some(name) = wanted {
        // An empty list says nothing against the name.
        if names.is_empty() || names.contains(&name) {
            return Ok(ChosenModel::without_doubt(name));
        }
        let has_other_spelling = names.iter().any(|listed| is_same_model(listed, &name));
        let listed_instead = if has_other_spelling { String::new() } else { listed };
        return Ok(ChosenModel { name, is_in_doubt: true, listed_instead });
    }

    match names.as_slice() {
        [only] => Ok(ChosenModel::without_doubt(only.clone())),
        [] => Err(Failure::Usage(
            "the LLM server lists no models: name the model with --model, and check that --llm-url ends with /v1"
                .into(),
        )),
        _ => Err(Failure::Usage(format!("choose a model that the LLM server has with --model: {listed}"))),
    }
}

/// The failure for a server whose list of models cannot be read.
fn failure_of_listing(url: &str, error: &RequestError) -> Failure {
    let error_has_advice = error.is_untrusted || error.is_about_account() || error.is_proxy_down();
    let hint = if error_has_advice {
        ""
    } else if error.is_unreachable {
        "; check --llm-url"
    } else {
        "; check --llm-url, or name the model with --model"
    };
    Failure::Unavailable(format!("cannot use the LLM server at {url} ({error}){hint}"))
}

/// The failure for a server that has refused the test request.
fn failure_of_test(error: &RequestError, model: &ChosenModel) -> Failure {
    let listed = &model.listed_instead;
    if !listed.is_empty() && error.may_be_about_model() {
        return Failure::Usage(format!("{error}; the LLM server lists these names for --model: {listed}"));
    }
    Failure::Unavailable(error.to_string())
}

/// Creates the model's series in Prometheus, so that they start at 0.
fn initialize_metrics(
    metrics: &Metrics,
    model: &str,
    endpoints: &[Endpoint],
    settings: &LlmSettings,
) -> Result<(), Failure> {
    let price = settings.price()?;
    let is_main_model = settings.role.is_none();
    let main_price = if is_main_model { price } else { None };

    for endpoint in endpoints {
        metrics.initialize(model, &endpoint.url, main_price);
    }
    if price.is_some() {
        metrics.cost.with_label_values(&[model]);
    }
    Ok(())
}

fn with_all_optional_fields(canary: &Request, settings: &LlmSettings) -> Request {
    // The canary's prompt is "Say yes.". Its first word is declared as the prefix that never changes, so that the
    // request gets a breakpoint for the server's prompt cache, as real requests do.
    let mut request = Request { fixed_bytes: Some("Say".len()), ..canary.clone() };
    // The canary has the seed 0, which some servers treat like no seed.
    request.body.insert("seed".into(), Value::from(1 << 30));
    request.set_answer_count(settings.n as usize);
    request
}
