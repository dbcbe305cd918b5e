//! The LLM servers of a fleet's worker. All runs share them, so what is known of their health outlives each run.

use std::sync::Arc;

use llm::{Client, Servers, budget::Budget, settings::LlmSettings};
use runtime::error::Failure;

use crate::settings::WriterSettings;

/// The servers of each model of a worker. The default value has none, so that each client starts its own.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedServers {
    /// The servers of each model. [`LlmSettings::server_group`] is an index into this list.
    groups: Vec<Arc<Servers>>,
    /// Identifies the run that uses the servers.
    account: Option<String>,
}

impl SharedServers {
    /// Begins to watch the servers of each model, and stores their index in that model's settings.
    pub fn start(settings: &mut WriterSettings, metrics: &llm::Metrics) -> Result<Self, Failure> {
        let mut groups = Vec::new();
        for llm in settings.all_models_mut() {
            llm.server_group = Some(groups.len());
            groups.push(Servers::start(llm, metrics)?);
        }
        Ok(Self { groups, account: None })
    }

    /// Returns the same servers for the run that `account` identifies.
    pub fn for_run(&self, account: &str) -> Self {
        Self { groups: self.groups.clone(), account: Some(account.to_owned()) }
    }

    /// Whether all servers of some model fail.
    pub fn are_down(&self) -> bool {
        self.groups.iter().any(|servers| servers.are_down())
    }

    /// The servers that fail, each with the reason.
    pub fn failing(&self) -> Vec<String> {
        self.groups.iter().flat_map(|servers| servers.failing()).collect()
    }

    /// Connects a client to the shared servers of its model. If there are none, the client starts its own.
    pub async fn connect(
        &self,
        settings: &LlmSettings,
        metrics: &llm::Metrics,
        budget: &Budget,
    ) -> Result<Client, Failure> {
        match settings.server_group.and_then(|group| self.groups.get(group)) {
            Some(servers) => {
                Client::connect_to(Arc::clone(servers), self.account.as_deref(), settings, metrics, budget).await
            }
            None => Client::connect(settings, metrics, budget).await,
        }
    }
}
