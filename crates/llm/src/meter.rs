//! Counts what one client uses, for the limits of its run and for Prometheus.

use crate::{
    budget::{Budget, Usage},
    metrics::Metrics,
};

#[derive(Debug)]
pub(crate) struct Meter {
    pub model: String,
    /// The role that this model serves, such as `reviewer`. `None` for the main model.
    pub role: Option<&'static str>,
    pub budget: Budget,
    pub metrics: Metrics,
}

impl Meter {
    /// Counts the usage of a request to the server at `url`.
    pub fn record(&self, url: &str, usage: &Usage) {
        match self.role {
            Some(role) => self.spend(url, &usage.clone().booked(role, self.role, false)),
            None => self.spend(url, usage),
        }
    }

    /// The same for usage that is on its account already.
    pub fn spend(&self, place: &str, usage: &Usage) {
        self.budget.spend(usage);
        self.metrics.record(&self.model, place, usage);
        if let Some(cost) = usage.cost(self.budget.prices()) {
            self.metrics.cost.with_label_values(&[&self.model]).inc_by(cost);
        }
    }
}
