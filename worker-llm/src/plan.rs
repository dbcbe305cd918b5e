//! The part of a run's plan for worker-llm.

use std::collections::{BTreeMap, BTreeSet};

use llm::{
    budget::Usage,
    settings::{AnswersPerRequest, LlmSettings, RoleOfModel, Sampling},
};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    prompts::Prompts,
    questions::exam::Grade,
    role::Role,
    settings::{ReviewMode, WriterKind, WriterOutput, WriterSettings},
};

/// All that changes the results of worker-llm.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WritingPlan {
    #[serde(flatten)]
    output: WriterOutput,
    /// The writer's model, and those of the roles that have their own. Empty for the builtin writer.
    models: BTreeMap<Role, ModelPlan>,
    /// The result of the test of `--review auto`.
    pub grade: Option<Grade>,
    /// The models that have solved the easy task on some server. Another server of theirs is broken if it does not.
    #[serde(default)]
    pub proven_models: BTreeSet<String>,
}

/// All that changes a model's answers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct ModelPlan {
    /// `None` until a worker has offered a model.
    name: Option<String>,
    answers: u32,
    #[serde(flatten)]
    sampling: Sampling,
}

/// What a worker-llm offers for a plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Offer {
    /// The roles that it serves, each with the name of its model.
    pub models: BTreeMap<Role, String>,
    /// The result of the review test, if it was asked to take that.
    pub grade: Option<Grade>,
    /// Those of its models that have solved the easy task.
    #[serde(default)]
    pub proven_models: BTreeSet<String>,
}

/// The field `usage` in the report of a worker-llm.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WorkerUsage {
    /// Its calls and tokens.
    pub usage: Usage,
    /// How it has changed the requests to suit its servers.
    pub adaptations: Vec<String>,
}

impl ModelPlan {
    fn of(settings: &LlmSettings) -> Self {
        Self { name: settings.model.clone(), answers: settings.n.0, sampling: settings.sampling.clone() }
    }

    /// The settings with which a worker asks its `own` servers for this model.
    fn on(&self, own: &LlmSettings) -> LlmSettings {
        let Self { name, answers, sampling } = self.clone();
        let model = own.model.clone().or(name);
        let n = AnswersPerRequest(answers);
        LlmSettings { model, n, sampling, ..own.clone() }
    }
}

impl WritingPlan {
    /// The plan of a run with these settings.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong setting or template.
    pub fn draft(settings: &WriterSettings) -> Result<Self, Failure> {
        settings.check()?;
        let mut models = BTreeMap::new();
        let mut output = WriterOutput { prompts_dir: None, ..settings.output.clone() };
        if settings.output.writer != WriterKind::Builtin {
            models.insert(Role::Writer, ModelPlan::of(&settings.llm));
            models.extend(settings.own_models.iter().map(|(role, llm)| (*role, ModelPlan::of(llm))));
            output.templates = Prompts::load(settings)?.own_texts;
        }
        Ok(Self { output, models, grade: None, proven_models: BTreeSet::new() })
    }

    /// The name of a role's model, once it is known.
    pub fn model_of(&self, role: Role) -> Option<&str> {
        self.models.range(..=role).next_back()?.1.name.as_deref()
    }

    /// Names the models that have no name yet.
    pub fn name_models(&mut self, name_of: impl Fn(Role) -> Option<String>) {
        for (role, model) in &mut self.models {
            model.name = model.name.take().or_else(|| name_of(*role));
        }
    }

    /// Whether all models have their names.
    pub fn has_models(&self) -> bool {
        self.models.values().all(|model| model.name.is_some())
    }

    /// Whether all models are known to solve the easy task.
    pub fn has_proven_models(&self) -> bool {
        self.models.values().all(|model| model.name.as_ref().is_some_and(|name| self.proven_models.contains(name)))
    }

    /// Whether the review test has yet to be taken.
    pub fn needs_test(&self) -> bool {
        !self.models.is_empty() && self.output.review == ReviewMode::Auto && self.grade.is_none()
    }

    /// The roles that some worker must serve.
    pub fn roles(&self) -> &'static [Role] {
        let has_failed = self.grade.as_ref().is_some_and(|grade| !grade.has_passed);
        if self.models.is_empty() || self.output.review == ReviewMode::Off || has_failed {
            &[Role::Writer]
        } else {
            &Role::ALL
        }
    }

    /// What [`crate::Writer::identity`] is in one process. `settings` are those of the draft.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong template.
    pub fn identity(&self, settings: &WriterSettings) -> Result<Value, Failure> {
        if self.models.is_empty() {
            return Ok(json!({ "model": "builtin" }));
        }
        Ok(Prompts::load(&self.on(settings))?.identity(Role::ALL.map(|role| self.model_of(role))))
    }

    /// The settings with which a worker follows the plan. Of its `own`, only the servers and the role count.
    pub(crate) fn on(&self, own: &WriterSettings) -> WriterSettings {
        let mut llm = own.llm.clone();
        let mut own_models = Vec::new();
        for (role, model) in &self.models {
            let servers = own.llm_of(own.only_role.unwrap_or(*role));
            if *role == Role::Writer {
                llm = model.on(servers);
            } else {
                let account = RoleOfModel { name: role.name(), key_variable: servers.key_variable() };
                own_models.push((*role, LlmSettings { role: Some(account), ..model.on(servers) }));
            }
        }
        WriterSettings { output: self.output.clone(), llm, own_models, only_role: own.only_role }
    }
}
