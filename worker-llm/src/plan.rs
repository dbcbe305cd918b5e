//! The settings in a run's plan that worker-llm follows.
//!
//! The coordinator announces a draft of the plan, and fills in what only the workers know from their [`Offer`]s: the
//! names of the models, and the result of the review test.

use std::collections::BTreeMap;

use llm::{
    budget::Usage,
    is_same_model,
    settings::{LlmSettings, RoleOfModel, Sampling},
};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    grade::Grade,
    prompts::Prompts,
    role::Role,
    settings::{ReviewMode, WriterKind, WriterOutput, WriterSettings},
};

/// Everything that changes the results of worker-llm.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WritingPlan {
    #[serde(flatten)]
    output: WriterOutput,
    /// The writer's model, and the model of each role that has its own. Empty for the builtin writer.
    models: BTreeMap<Role, ModelPlan>,
    /// The result of the test of `--review auto`.
    pub grade: Option<Grade>,
    /// See [`WriterSettings::earlier_grade`]. It is used up once the reviewer has its name.
    #[serde(skip)]
    earlier_grade: Option<Grade>,
}

/// Everything that changes a model's answers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct ModelPlan {
    /// `None` until a worker has offered a model.
    name: Option<String>,
    /// The value of `--n`.
    answers: u32,
    #[serde(flatten)]
    sampling: Sampling,
}

/// What a worker-llm offers for a plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Offer {
    /// The roles that the worker serves, each with the name of its model.
    pub models: BTreeMap<Role, String>,
    /// The result of the test of `--review auto`, if the worker was asked to take it.
    pub grade: Option<Grade>,
}

/// The field `usage` in the report of a worker-llm.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WorkerUsage {
    /// The worker's calls and tokens.
    pub usage: Usage,
    /// How the worker has changed the requests to suit its servers.
    pub adaptations: Vec<String>,
}

impl ModelPlan {
    fn of(settings: &LlmSettings) -> Self {
        Self { name: settings.model.clone(), answers: settings.n, sampling: settings.sampling.clone() }
    }

    /// Returns the settings with which a worker asks its own servers for this model.
    fn applied_to(&self, worker: &LlmSettings) -> LlmSettings {
        let Self { name, answers, sampling } = self.clone();
        // Records name their model, so the plan's spelling wins over the worker's.
        let is_workers_model = |planned: &String| worker.model.as_ref().is_none_or(|own| is_same_model(own, planned));
        let model = name.filter(is_workers_model).or_else(|| worker.model.clone());
        LlmSettings { model, n: answers, sampling, ..worker.clone() }
    }
}

impl WritingPlan {
    /// Drafts the plan of a run with these settings.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong setting or template.
    pub fn draft(settings: &WriterSettings) -> Result<Self, Failure> {
        settings.check()?;

        let mut models = BTreeMap::new();
        // Workers cannot read the folder of templates, so the plan carries their texts.
        let mut output = WriterOutput { prompts_dir: None, ..settings.output.clone() };
        if settings.output.writer != WriterKind::Builtin {
            models.insert(Role::Writer, ModelPlan::of(&settings.llm));
            models.extend(settings.own_models.iter().map(|(role, llm)| (*role, ModelPlan::of(llm))));
            output.templates = Prompts::load(settings)?.own_texts;
        }

        Ok(Self { output, models, grade: None, earlier_grade: settings.earlier_grade.clone() })
    }

    /// The name of a role's model, once it is known. A role without its own model has that of the role before it.
    pub fn model_of(&self, role: Role) -> Option<&str> {
        let (_, model) = self.models.range(..=role).next_back()?;
        model.name.as_deref()
    }

    /// Fills in each missing model name by calling `name_of`.
    pub fn name_models(&mut self, name_of: impl Fn(Role) -> Option<String>) {
        for (role, model) in &mut self.models {
            if model.name.is_none() {
                model.name = name_of(*role);
            }
        }

        if self.needs_test()
            && let Some(reviewer) = self.model_of(Role::Reviewer).map(str::to_owned)
        {
            self.grade = self.earlier_grade.take().filter(|grade| grade.is_of(&reviewer));
        }
    }

    /// Whether all models have their names.
    pub fn has_models(&self) -> bool {
        self.models.values().all(|model| model.name.is_some())
    }

    /// Whether the run still needs a result for the test of `--review auto`.
    pub fn needs_test(&self) -> bool {
        !self.models.is_empty() && self.output.review == ReviewMode::Auto && self.grade.is_none()
    }

    /// The roles that some worker must serve.
    pub fn roles(&self) -> &'static [Role] {
        let has_reviews = !self.models.is_empty() && self.output.review != ReviewMode::Off;
        if has_reviews { &Role::ALL } else { &[Role::Writer] }
    }

    /// Returns what [`crate::Writer::identity`] would return if the run had only one process. `settings` must be those
    /// from which the plan was drafted.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong template.
    pub fn identity(&self, settings: &WriterSettings) -> Result<Value, Failure> {
        if self.models.is_empty() {
            return Ok(json!({ "model": "builtin" }));
        }

        let prompts = Prompts::load(&self.applied_to(settings))?;
        Ok(prompts.identity(Role::ALL.map(|role| self.model_of(role))))
    }

    /// Returns the settings with which a worker follows the plan. The `worker`'s own settings give only its servers and
    /// its role.
    pub(crate) fn applied_to(&self, worker: &WriterSettings) -> WriterSettings {
        let mut llm = worker.llm.clone();
        let mut own_models = Vec::new();

        for (role, model) in &self.models {
            let workers_llm = worker.llm_of(worker.only_role.unwrap_or(*role));
            let planned_llm = model.applied_to(workers_llm);
            if *role == Role::Writer {
                llm = planned_llm;
            } else {
                let role_of_model = RoleOfModel { name: role.name(), key_variable: workers_llm.key_variable() };
                own_models.push((*role, LlmSettings { role: Some(role_of_model), ..planned_llm }));
            }
        }

        WriterSettings {
            output: self.output.clone(),
            llm,
            own_models,
            only_role: worker.only_role,
            earlier_grade: None,
        }
    }
}
