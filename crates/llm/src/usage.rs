//! What a run has spent on its model. It is saved, so that limits apply to all processes of a run together.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    time::Duration,
};

use runtime::{output_folder::state_file, print_note, saved_state};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

use crate::{
    budget::{Budget, Usage},
    compat::StoredLimits,
    settings::{LlmSettings, SpendingLimits},
};

/// The state file with the tokens that the run has used.
pub const FILE: &str = "usage.json";
/// The state file with the run's limits.
pub const LIMIT_FILE: &str = "limit.json";
/// The state file that maps each price flag to the price that was last given with it.
pub const PRICE_FILE: &str = "prices.json";
/// The key of the main model's price in that file.
const MAIN_PRICE: &str = "--price";
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the usage of earlier processes in the output folder `out`.
pub fn saved(out: &Path) -> anyhow::Result<Usage> {
    Ok(saved_state::read_json(&state_file(out, FILE))?.unwrap_or_default())
}

/// Lets the run in the folder `to` go on from the usage in the folder `from`, whose run may be finished.
pub fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    let mut manifest = saved_state::read_json::<serde_json::Value>(&from.join("run.json"))?;
    manifest.iter_mut().for_each(runtime::manifest::restore_home);
    let final_usage = manifest.and_then(|run| RunUsage::deserialize(&run["usage"]).ok());

    let total = match final_usage {
        Some(usage) => usage.total,
        None if state_file(from, FILE).exists() => saved(from)?,
        // `from` has no usage. A file with zeros is not written, because it would keep the usage in the output's backup
        // from being restored.
        None => return Ok(()),
    };
    save_total(to, &total)
}

/// Gives the command each limit of the run in `out` that it does not name itself, and saves the limits.
pub fn keep_limits(out: &Path, llm: &mut LlmSettings) -> anyhow::Result<()> {
    let file = state_file(out, LIMIT_FILE);
    let saved = saved_state::read_json::<StoredLimits>(&file)?.map(SpendingLimits::from).unwrap_or_default();

    if let (None, Some(tokens)) = (llm.limits.max_tokens_total, saved.max_tokens_total) {
        print_note!("the run keeps its limit --max-tokens-total {tokens}");
        llm.limits.max_tokens_total = Some(tokens);
    }
    if let (None, Some(cost)) = (llm.limits.max_cost, saved.max_cost) {
        print_note!("the run keeps its limit --max-cost {cost}");
        llm.limits.max_cost = Some(cost);
        llm.price = llm.price.take().or(saved_prices(out)?.remove(MAIN_PRICE));
    }

    // An invalid limit ends this command, and must not end the next one too.
    if llm.limits != saved && llm.budget(Usage::default()).is_ok() {
        saved_state::replace(&file, &serde_json::to_vec(&llm.limits)?)?;
    }
    Ok(())
}

fn saved_prices(out: &Path) -> anyhow::Result<BTreeMap<String, String>> {
    Ok(saved_state::read_json(&state_file(out, PRICE_FILE))?.unwrap_or_default())
}

/// Saves the command's prices, and warns if one has changed. A run stores tokens and computes their cost, so a new
/// price also applies to the tokens that were used earlier.
pub fn note_prices(out: &Path, budget: &Budget) -> anyhow::Result<()> {
    let saved_prices = saved_prices(out)?;

    let role_prices = budget.prices().of_roles.iter().map(|(role, price)| (format!("--price of --{role}"), *price));
    let main_price = (MAIN_PRICE.to_owned(), budget.prices().main);

    let mut prices = saved_prices.clone();
    for (flag, price) in role_prices.chain([main_price]) {
        let Some(price) = price.map(|price| price.to_string()) else { continue };

        if let Some(before) = saved_prices.get(&flag)
            && *before != price
            && budget.total().tokens() > 0
        {
            tracing::warn!(
                "{flag} was {before} and is now {price}. The new price also counts for the tokens that the run has used so \
                 far, in its cost and for --max-cost"
            );
        }
        prices.insert(flag, price);
    }

    if prices != saved_prices {
        saved_state::replace(&state_file(out, PRICE_FILE), &serde_json::to_vec(&prices)?)?;
    }
    Ok(())
}

/// Saves this usage in the output folder `out`.
pub fn save_total(out: &Path, total: &Usage) -> anyhow::Result<()> {
    saved_state::replace(&state_file(out, FILE), &serde_json::to_vec(total)?)
}

/// Saves the usage so far. An error is only logged.
pub fn save(out: &Path, budget: &Budget) {
    if let Err(error) = save_total(out, &budget.total()) {
        tracing::warn!(error = format!("{error:#}"), "could not save the token usage; limits may count too little");
    }
}

/// Saves the usage at short intervals, so that a process that is killed leaves it to the next one.
pub async fn keep_saving(out: &Path, budget: &Budget) -> ! {
    loop {
        tokio::time::sleep(SAVE_INTERVAL).await;
        save(out, budget);
    }
}

/// Saves the usage of a budget at short intervals, and once more when it is dropped.
pub struct UsageSaver {
    out: PathBuf,
    budget: Budget,
    _task: JoinSet<!>,
}

impl UsageSaver {
    /// Begins to save in the output folder `out`.
    pub fn start(out: &Path, budget: &Budget) -> Self {
        let (folder, shared_budget) = (out.to_owned(), budget.clone());
        let mut task = JoinSet::new();
        task.spawn(async move { keep_saving(&folder, &shared_budget).await });
        Self { out: out.to_owned(), budget: budget.clone(), _task: task }
    }
}

impl Drop for UsageSaver {
    fn drop(&mut self) {
        save(&self.out, &self.budget);
    }
}

/// The field `usage` in the `run.json` of a run. It includes what was spent on rejected functions and on retries.
#[derive(Serialize, Deserialize)]
pub struct RunUsage {
    /// The calls and tokens.
    #[serde(flatten)]
    pub total: Usage,
    /// The name of the writer.
    pub model: String,
    #[serde(skip_deserializing)]
    seconds_waiting: f64,
    /// What was paid. `None` without a price.
    pub cost: Option<f64>,
    #[serde(skip_deserializing)]
    tokens_per_accepted: Option<u64>,
    /// How the requests were changed to suit the server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    adaptations: Vec<String>,
    /// The result of the review test, which `retry` keeps. It is null if the run took none.
    #[serde(default, skip_serializing_if = "serde_json::Value::is_null")]
    pub review_test: serde_json::Value,
}

impl RunUsage {
    /// `accepted` is the number of functions that became samples.
    pub fn new(budget: &Budget, model: String, accepted: u64, adaptations: Vec<String>) -> Self {
        Self::from_total(budget.total(), budget.cost(), model, accepted, adaptations)
    }

    /// Adds the usage of another part. `accepted` counts the functions of both.
    pub fn with(mut self, other: Self, accepted: u64) -> Self {
        self.total.add(&other.total);
        let cost = self.cost.zip(other.cost).map(|(cost, other_cost)| cost + other_cost);

        self.adaptations.extend(other.adaptations);
        self.adaptations.sort();
        self.adaptations.dedup();

        let review_test = if self.review_test.is_null() { other.review_test } else { self.review_test };
        Self { review_test, ..Self::from_total(self.total, cost, self.model, accepted, self.adaptations) }
    }

    fn from_total(total: Usage, cost: Option<f64>, model: String, accepted: u64, adaptations: Vec<String>) -> Self {
        let seconds_waiting = total.waiting_ms as f64 / 1000.0;
        let tokens_per_accepted = total.tokens().checked_div(accepted);
        Self {
            total,
            model,
            seconds_waiting,
            cost,
            tokens_per_accepted,
            adaptations,
            review_test: serde_json::Value::Null,
        }
    }
}
