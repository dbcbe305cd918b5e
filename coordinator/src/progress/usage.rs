//! What a run has spent on its model. It is saved, so that limits apply to all processes of a run together.

use std::{collections::BTreeMap, convert::Infallible, path::Path, time::Duration};

use llm::{
    budget::{Budget, StepUsage, Usage},
    settings::LlmSettings,
};
use runtime::{output_folder::state_file, saved_state};
use serde::{Deserialize, Serialize};

pub const FILE: &str = "usage.json";
pub const LIMIT_FILE: &str = "limit.json";
pub const PRICE_FILE: &str = "prices.json";
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// The usage of earlier processes in the output folder `out`.
pub fn saved(out: &Path) -> anyhow::Result<Usage> {
    Ok(saved_state::read_json(&state_file(out, FILE))?.unwrap_or_default())
}

/// Lets the folder `to` go on from the usage in `from`, whose run may be finished.
pub fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    let finished = saved_state::read_json::<serde_json::Value>(&from.join("run.json"))?;
    let usage = match finished.and_then(|run| RunUsage::deserialize(&run["usage"]).ok()) {
        Some(usage) => usage.total,
        None if state_file(from, FILE).exists() => saved(from)?,
        None => return Ok(()), // the backup may have it
    };
    save_total(to, &usage)
}

/// A command without a limit lifts that of its run. This warns of it, because it may be a slip.
pub fn note_limits(out: &Path, llm: &LlmSettings) -> anyhow::Result<()> {
    let file = state_file(out, LIMIT_FILE);
    let of_tokens = llm.limits.max_tokens_total.map(|tokens| format!("--max-tokens-total {tokens}"));
    if let Some(limit) = llm.limits.max_cost.map(|cost| format!("--max-cost {cost}")).or(of_tokens) {
        return saved_state::replace(&file, &serde_json::to_vec(&limit)?);
    }
    if let Some(limit) = saved_state::read_json::<String>(&file)? {
        tracing::warn!("the run goes on without a limit; to keep it, repeat {limit}");
    }
    Ok(())
}

/// A run stores tokens, and computes their cost. So another price also counts for earlier tokens, which this warns of.
pub fn note_prices(out: &Path, budget: &Budget) -> anyhow::Result<()> {
    let file = state_file(out, PRICE_FILE);
    let earlier: BTreeMap<String, String> = saved_state::read_json(&file)?.unwrap_or_default();
    let of_roles = budget.prices().of_roles.iter().map(|(role, price)| (format!("--price of --{role}"), *price));

    let mut prices = earlier.clone();
    for (flag, price) in of_roles.chain([("--price".to_owned(), budget.prices().main)]) {
        let Some(price) = price.map(|price| price.to_string()) else { continue };
        if let Some(before) = earlier.get(&flag).filter(|before| **before != price && budget.total().tokens() > 0) {
            tracing::warn!(
                "{flag} was {before} and is now {price}. The new price also counts for the tokens that the run has used so \
                 far, in its cost and for --max-cost"
            );
        }
        prices.insert(flag, price);
    }
    if prices == earlier { Ok(()) } else { saved_state::replace(&file, &serde_json::to_vec(&prices)?) }
}

pub fn save_total(out: &Path, total: &Usage) -> anyhow::Result<()> {
    saved_state::replace(&state_file(out, FILE), &serde_json::to_vec(total)?)
}

pub fn save(out: &Path, budget: &Budget) {
    if let Err(error) = save_total(out, &budget.total()) {
        tracing::warn!(error = format!("{error:#}"), "could not save the token usage; limits may count too little");
    }
}

pub async fn keep_saving(out: &Path, budget: &Budget) -> Infallible {
    loop {
        tokio::time::sleep(SAVE_INTERVAL).await;
        save(out, budget);
    }
}

/// The field `usage` in the `run.json` of a run. It includes what was spent on rejected functions and on retries.
#[derive(Serialize, Deserialize)]
pub struct RunUsage {
    #[serde(flatten)]
    pub total: Usage,
    pub model: String,
    #[serde(skip_deserializing)]
    seconds_waiting: f64,
    pub cost: Option<f64>,
    #[serde(skip_deserializing)]
    tokens_per_accepted: Option<u64>,
    /// How the requests were changed to suit the server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    adaptations: Vec<String>,
}

impl RunUsage {
    pub fn new(budget: &Budget, model: String, accepted: u64, adaptations: Vec<String>) -> Self {
        Self::of(budget.total(), budget.cost(), model, accepted, adaptations)
    }

    /// Adds the usage of another part. `accepted` counts the functions of both.
    pub fn with(mut self, other: Self, accepted: u64) -> Self {
        self.total.add(&other.total);
        self.adaptations.extend(other.adaptations);
        self.adaptations.sort();
        self.adaptations.dedup();
        let cost = self.cost.zip(other.cost).map(|(own, other)| own + other);
        Self::of(self.total, cost, self.model, accepted, self.adaptations)
    }

    fn of(total: Usage, cost: Option<f64>, model: String, accepted: u64, adaptations: Vec<String>) -> Self {
        let (seconds_waiting, tokens_per_accepted) =
            (total.waiting_ms as f64 / 1000.0, total.tokens().checked_div(accepted));
        Self { total, model, seconds_waiting, cost, tokens_per_accepted, adaptations }
    }
}

/// The field `usage` in the `run.json` of `solve`.
#[derive(Serialize)]
pub struct SolveUsage {
    #[serde(flatten)]
    pub total: Usage,
    pub cost: Option<f64>,
}

/// For the summary of `solve`: a line with the total, and one for each step.
pub fn describe(total: &Usage, cost: Option<f64>) -> String {
    let Usage { calls, cache_hits, prompt_tokens, completion_tokens, steps, .. } = total;
    let cost = cost.map(|cost| format!(", cost {cost:.4}")).unwrap_or_default();
    let cached = match total.cached_tokens {
        0 => String::new(),
        tokens => format!("; {}% of the prompt tokens were cached", 100 * tokens / tokens.max(*prompt_tokens)),
    };
    let step = |(name, StepUsage { answers, prompt_tokens, cached_tokens, completion_tokens }): (
        &String,
        &StepUsage,
    )| {
        format!(
            "\n  {name:<10}{answers} answers, {prompt_tokens} prompt ({cached_tokens} cached) and {completion_tokens} \
             completion tokens"
        )
    };
    let steps: String = steps.iter().map(step).collect();
    format!(
        "{calls} calls, {cache_hits} answers from the cache, {prompt_tokens} prompt and {completion_tokens} completion \
         tokens{cost}{cached}{steps}"
    )
}
