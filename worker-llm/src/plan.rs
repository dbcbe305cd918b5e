//! The settings in a run's plan that worker-llm follows.
//!
//! The coordinator announces a draft of the plan, and fills in what only the workers know from their [`Offer`]s: the
//! names of the models, their dialects, and the result of the review test.

use std::{collections::BTreeMap, path::Path};

use llm::{
    Dialect,
    budget::Usage,
    is_same_model,
    settings::{LlmSettings, RoleOfModel, Sampling},
};
use runtime::{error::Failure, saved_state};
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
    /// `None` until a worker has found it.
    dialect: Option<Dialect>,
    #[serde(flatten)]
    sampling: Sampling,
}

/// What a worker-llm offers for a plan.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Offer {
    /// The roles that the worker serves, each with the name of its model.
    pub models: BTreeMap<Role, String>,
    /// The dialect that the worker has for each of these roles.
    #[serde(default)]
    pub dialects: BTreeMap<Role, Dialect>,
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
        Self { name: settings.model.clone(), answers: settings.n, dialect: None, sampling: settings.sampling.clone() }
    }

    /// Returns the settings with which a worker asks its own servers for this model.
    fn applied_to(&self, worker: &LlmSettings) -> LlmSettings {
        let Self { name, answers, dialect, sampling } = self.clone();
        // Records name their model, so the plan's spelling wins over the worker's.
        let is_workers_model = |planned: &String| worker.model.as_ref().is_none_or(|own| is_same_model(own, planned));
        let model = name.filter(is_workers_model).or_else(|| worker.model.clone());
        LlmSettings { model, n: answers, dialect, sampling, ..worker.clone() }
    }

    /// The name under which a work folder keeps the dialect.
    fn dialect_file(&self) -> Option<String> {
        Some(Dialect::file_name(self.name.as_deref()?, self.answers, &self.sampling))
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

    /// Fills in each missing dialect by calling `dialect_of` with the role and the name of its model.
    pub fn choose_dialects(&mut self, dialect_of: impl Fn(Role, &str) -> Option<Dialect>) {
        for (role, model) in &mut self.models {
            if let Some(name) = &model.name
                && model.dialect.is_none()
            {
                model.dialect = dialect_of(*role, name);
            }
        }
    }

    /// The dialect of a role that has this model of its own.
    pub fn dialect_of(&self, role: Role, name: &str) -> Option<Dialect> {
        self.models.get(&role).filter(|model| model.name.as_deref() == Some(name))?.dialect.clone()
    }

    /// The dialects that are decided.
    pub fn dialects(&self) -> impl Iterator<Item = &Dialect> {
        self.models.values().filter_map(|model| model.dialect.as_ref())
    }

    /// Removes the dialects that a broken server may have decided.
    pub fn forget_doubtful_dialects(&mut self) {
        for model in self.models.values_mut() {
            model.dialect.take_if(|dialect| dialect.is_in_doubt);
        }
    }

    /// Fills in the dialects that the folder `state` has, because the run may have begun without a fleet.
    ///
    /// # Errors
    /// A file cannot be read.
    pub fn read_dialects(&mut self, state: &Path) -> Result<(), Failure> {
        for model in self.models.values_mut().filter(|model| model.dialect.is_none()) {
            let Some(file) = model.dialect_file() else { continue };
            model.dialect = saved_state::read_json(&state.join(file))?;
        }
        Ok(())
    }

    /// Saves the dialects in the folder `state`, because the run may go on without the fleet.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn save_dialects(&self, state: &Path) -> Result<(), Failure> {
        for model in self.models.values() {
            let Some((file, dialect)) = model.dialect_file().zip(model.dialect.as_ref()) else {
                continue;
            };
            saved_state::replace(&state.join(file), &serde_json::to_vec(dialect)?)?;
        }
        Ok(())
    }

    /// Whether all models have their names and their dialects.
    pub fn has_models(&self) -> bool {
        self.models.values().all(|model| model.name.is_some() && model.dialect.is_some())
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
