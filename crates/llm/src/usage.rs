//! What a run has spent on its model. It is saved, so that limits apply to all processes of a run together.

use std::{collections::BTreeMap, path::Path, time::Duration};

use runtime::{output_folder::state_file, saved_state};
use serde::{Deserialize, Serialize};

use crate::{
    budget::{Budget, Usage},
    settings::LlmSettings,
};

/// The state file with the tokens that the run has used.
pub const FILE: &str = "usage.json";
/// The state file with the flag of the run's last limit, such as `--max-cost 5`.
pub const LIMIT_FILE: &str = "limit.json";
/// The state file that maps each price flag to the price that was last given with it.
pub const PRICE_FILE: &str = "prices.json";
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the usage of earlier processes in the output folder `out`.
pub fn saved(out: &Path) -> anyhow::Result<Usage> {
    Ok(saved_state::read_json(&state_file(out, FILE))?.unwrap_or_default())
}

/// Lets the run in the folder `to` go on from the usage in the folder `from`, whose run may be finished.
pub fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    let manifest = saved_state::read_json::<serde_json::Value>(&from.join("run.json"))?;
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

/// Saves the command's limit. If the run had a limit and the command has none, the run continues without a limit. That
/// may be a mistake, so a warning is logged.
pub fn note_limits(out: &Path, llm: &LlmSettings) -> anyhow::Result<()> {
    let file = state_file(out, LIMIT_FILE);

    let cost_limit = llm.limits.max_cost.map(|cost| format!("--max-cost {cost}"));
    let token_limit = llm.limits.max_tokens_total.map(|tokens| format!("--max-tokens-total {tokens}"));
    if let Some(limit) = cost_limit.or(token_limit) {
        return saved_state::replace(&file, &serde_json::to_vec(&limit)?);
    }

    if let Some(limit) = saved_state::read_json::<String>(&file)? {
        tracing::warn!("the run goes on without a limit; to keep it, repeat {limit}");
    }
    Ok(())
}

/// Saves the command's prices, and warns if one has changed. A run stores tokens and computes their cost, so a new
/// price also applies to the tokens that were used earlier.
pub fn note_prices(out: &Path, budget: &Budget) -> anyhow::Result<()> {
    let file = state_file(out, PRICE_FILE);
    let saved_prices: BTreeMap<String, String> = saved_state::read_json(&file)?.unwrap_or_default();

    let role_prices = budget.prices().of_roles.iter().map(|(role, price)| (format!("--price of --{role}"), *price));
    let main_price = ("--price".to_owned(), budget.prices().main);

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
        saved_state::replace(&file, &serde_json::to_vec(&prices)?)?;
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
