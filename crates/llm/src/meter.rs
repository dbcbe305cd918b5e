//! Counts what one client uses, for the limits of its run and for Prometheus.

use crate::{
    budget::{Budget, Usage},
    metrics::Metrics,
};

#[derive(Debug)]
pub(crate) struct UsageMeter {
    pub model: String,
    /// The role that this model serves, such as `reviewer`. `None` for the main model.
    pub role: Option<&'static str>,
    pub budget: Budget,
    pub metrics: Metrics,
}

impl UsageMeter {
    /// Counts the usage of a request to the server at `url`. The tokens of a role are booked on that role's account,
    /// because they have their own price.
    pub fn record(&self, url: &str, usage: &Usage) {
        let Some(role) = self.role else { return self.spend(url, usage) };

        let is_half_price = false;
        self.spend(url, &usage.clone().booked(role, Some(role), is_half_price));
    }

    /// Counts usage that is booked on the right account already. The metrics show it under `endpoint_label`.
    pub fn spend(&self, endpoint_label: &str, usage: &Usage) {
        self.budget.spend(usage);
        self.metrics.record(&self.model, endpoint_label, usage);
        if let Some(cost) = usage.cost(self.budget.prices()) {
            self.metrics.cost.with_label_values(&[&self.model]).inc_by(cost);
        }
    }
}
