//! The servers of a fleet's worker. They outlive its runs, and so does their health.

use std::sync::Arc;

use llm::{Client, Servers, budget::Budget, settings::LlmSettings};
use runtime::error::Failure;

use crate::settings::WriterSettings;

/// The default has no servers, so each client gets its own.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedServers {
    /// By [`LlmSettings::server_group`].
    groups: Vec<Arc<Servers>>,
    /// Identifies the run that uses them.
    account: Option<String>,
}

impl SharedServers {
    /// Begins to watch the servers of each model, and notes in `settings` which these are.
    pub fn start(settings: &mut WriterSettings, metrics: &llm::Metrics) -> Result<Self, Failure> {
        let mut groups = Vec::new();
        for llm in settings.own_models.iter_mut().map(|(_, llm)| llm).chain([&mut settings.llm]) {
            llm.server_group = Some(groups.len());
            groups.push(Servers::start(llm, metrics)?);
        }
        Ok(Self { groups, account: None })
    }

    pub fn for_run(&self, account: &str) -> Self {
        Self { groups: self.groups.clone(), account: Some(account.to_owned()) }
    }

    /// Whether all servers of some model fail.
    pub fn are_down(&self) -> bool {
        self.groups.iter().any(|servers| servers.are_down())
    }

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
