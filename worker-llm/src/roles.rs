//! The settings of a role that has its own model.
//!
//! Each task has a [`Role`]. A role without its own model uses that of the role before it: the reader uses the
//! reviewer's model, and the reviewer uses the main model, which is the writer's.
//!
//! In a fleet, all tasks reach the writers' queues. A worker that does not serve a task's role passes the task on to
//! the queue `.reviews` or `.attempts`.

use clap::{ArgMatches, Args, Command, FromArgMatches, parser::ValueSource};
use llm::{
    batch_mode::BatchArgs,
    settings::{KEY_VARIABLE, LlmSettings, RoleOfModel},
};
use runtime::error::Failure;
use serde_json::{Value, json};

pub use crate::role::Role;
use crate::settings::{ReviewMode, WriterKind, WriterSettings};

/// The flags that give a role its own model.
#[derive(Clone, Default, Args)]
#[command(next_help_heading = "Roles")]
pub struct RoleArgs {
    /// The flags of another model that judges functions, as one quoted string, e.g. '--model NAME --price 2,8'. Other flags are
    /// those of
    /// the main model, or their defaults if the string has --llm-url. The key is in CASE2CODE_REVIEWER_API_KEY
    #[arg(long, value_name = "FLAGS", allow_hyphen_values = true)]
    reviewer: Option<String>,
    /// The flags of another model as the blind reader, like --reviewer. The key is in CASE2CODE_READER_API_KEY
    /// [default: the reviewer]
    #[arg(long, value_name = "FLAGS", allow_hyphen_values = true)]
    reader: Option<String>,
}

/// Omits the values of both flags, because they might contain secrets.
impl std::fmt::Debug for RoleArgs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RoleArgs").finish_non_exhaustive()
    }
}

/// These flags hold for all models of a run together, so a role cannot set them.
const SHARED_FLAGS: [&str; 4] = ["cache", "max_cost", "max_tokens_total", "n"];

impl RoleArgs {
    /// The roles that have their own model, with its settings.
    fn models(&self, main: &LlmSettings) -> Result<Vec<(Role, LlmSettings)>, Failure> {
        let mut models = Vec::new();
        for (role, text) in [(Role::Reviewer, &self.reviewer), (Role::Reader, &self.reader)] {
            let Some(text) = text.as_deref().filter(|text| !text.trim().is_empty()) else { continue };
            let settings = settings_of(role, text, main)
                .map_err(|problem| Failure::Usage(format!("--{}: {problem}", role.name())))?;
            models.push((role, settings));
        }
        Ok(models)
    }
}

impl WriterSettings {
    /// Adds the models of `--reviewer` and `--reader`. They inherit from [`Self::llm`] as it is now.
    ///
    /// # Errors
    /// [`Failure::Usage`] for wrong flags, and for a role that would have nothing to do.
    pub fn with_roles(self, roles: &RoleArgs) -> Result<Self, Failure> {
        let own_models = roles.models(&self.llm)?;

        if self.output.writer == WriterKind::Builtin
            && let Some((role, _)) = own_models.first()
        {
            return Err(Failure::Usage(format!(
                "--{}: --writer builtin has no reviews; with --frugal, heuristics write most inputs",
                role.name()
            )));
        }
        // Without reviews, nobody asks a reviewer or a reader, so their models are left out.
        if self.output.review == ReviewMode::Off {
            return Ok(self);
        }
        Ok(Self { own_models, ..self })
    }

    /// The settings of the model that has this role. That may be the model of an earlier role.
    pub fn llm_of(&self, role: Role) -> &LlmSettings {
        match self.own_models.iter().rfind(|(owner, _)| *owner <= role) {
            Some((_, llm)) => llm,
            None => &self.llm,
        }
    }

    /// Like [`Self::llm_of`], for changing the settings.
    pub(crate) fn llm_of_mut(&mut self, role: Role) -> &mut LlmSettings {
        match self.own_models.iter_mut().rfind(|(owner, _)| *owner <= role) {
            Some((_, llm)) => llm,
            None => &mut self.llm,
        }
    }

    /// Whether this process answers the requests of this role. Without `--role`, it answers all.
    pub fn serves(&self, role: Role) -> bool {
        self.only_role.is_none_or(|only| only == role)
    }

    /// The settings of each model that this process asks. They are in the order writer, reviewer, reader.
    pub fn models(&self) -> Vec<&LlmSettings> {
        let served = Role::ALL.into_iter().filter(|role| self.serves(*role));
        let mut models: Vec<_> = served.map(|role| self.llm_of(role)).collect();
        models.dedup_by_key(|settings| settings.role_name());
        models
    }

    /// Makes this a worker for one role. If a reviewer or reader has no model of its own, the main flags describe its
    /// model, and the role's API key is used for it.
    pub fn serving(mut self, role: Option<Role>) -> Self {
        self.only_role = role;
        let Some(role) = role else { return self };

        let uses_main_flags = self.llm_of(role).role.is_none();
        if role != Role::Writer && uses_main_flags {
            self.llm.role = Some(RoleOfModel { name: role.name(), key_variable: role.key_variable() });
        }
        self
    }

    /// The settings that change the answers of a role's own model. Null if the role has none.
    pub(crate) fn identity_of(&self, role: Role) -> Value {
        match self.own_models.iter().find(|(owner, _)| *owner == role) {
            Some((_, llm)) => llm.with_sampling(json!({})),
            None => Value::Null,
        }
    }
}

/// Makes the settings of a role's model from the `text` of `--reviewer` or `--reader`.
fn settings_of(role: Role, text: &str, main: &LlmSettings) -> Result<LlmSettings, String> {
    let matches = parse(text)?;
    if let Some(name) = SHARED_FLAGS.into_iter().find(|name| is_given(&matches, name)) {
        return Err(format!("--{} belongs to the whole run; give it outside the quotes", name.replace('_', "-")));
    }

    let mut settings = LlmSettings::from_arg_matches(&matches).map_err(|error| error.to_string())?;
    settings.batch = BatchArgs::from_arg_matches(&matches).map_err(|error| error.to_string())?.mode();
    if !is_given(&matches, "llm_url") {
        settings = inherit_from_main(settings, &matches, main)?;
    }

    settings.role = Some(RoleOfModel { name: role.name(), key_variable: choose_key_variable(role, &settings, main) });
    settings.servers.cache = main.servers.cache.clone();
    settings.is_in_fleet = main.is_in_fleet;
    settings.max_wait = main.max_wait;

    settings.check().map_err(|failure| failure.to_string())?;
    settings.price().map_err(|failure| failure.to_string())?;
    Ok(settings)
}

/// Parses the text of `--reviewer` or `--reader` like a command line.
fn parse(text: &str) -> Result<ArgMatches, String> {
    let words = shlex::split(text).ok_or("a quote is not closed")?;
    if words.first().is_some_and(|word| !word.starts_with("--")) {
        return Err("give the flags of a model as one text, such as '--model NAME'".into());
    }

    let command = Command::new("role").no_binary_name(true).disable_help_flag(true);
    let command = BatchArgs::augment_args(LlmSettings::augment_args(command));
    // The address in the environment belongs to the main model.
    let command = command.mut_arg("llm_url", |url| url.env(None::<&str>));

    command.try_get_matches_from(words).map_err(|error| {
        let message = error.to_string();
        let first_line = message.lines().next().unwrap_or_default();
        first_line.trim_start_matches("error: ").to_owned()
    })
}

/// Whether the role's text itself has this flag, as opposed to a default or the environment.
fn is_given(matches: &ArgMatches, name: &str) -> bool {
    matches.value_source(name) == Some(ValueSource::CommandLine)
}

/// Returns the settings of the `main` model, overridden by each flag that occurs in the role's text. `parsed` is
/// what that text gives on its own.
fn inherit_from_main(parsed: LlmSettings, matches: &ArgMatches, main: &LlmSettings) -> Result<LlmSettings, String> {
    // In JSON, each field has the name of its flag.
    let mut fields = json!(main);
    for (name, value) in json!(parsed).as_object().into_iter().flatten() {
        if is_given(matches, name) {
            fields[name] = value.clone();
        }
    }
    let mut merged: LlmSettings = serde_json::from_value(fields).map_err(|error| error.to_string())?;

    // The headers and the batch mode do not pass through JSON.
    merged.servers.llm_header =
        if is_given(matches, "llm_header") { parsed.servers.llm_header } else { main.servers.llm_header.clone() };
    merged.batch = parsed.batch.or_else(|| main.batch.clone());

    // Another model does not inherit the main model's price.
    if merged.model != main.model {
        merged.price = parsed.price;
    }
    Ok(merged)
}

/// Chooses the environment variable with the role's API key. A role without a key gets the main key, but only if all
/// its servers are those of the main model.
fn choose_key_variable(role: Role, settings: &LlmSettings, main: &LlmSettings) -> &'static str {
    let is_main_server = |url: &String| {
        main.servers.llm_url.iter().any(|main_url| main_url.trim_end_matches('/') == url.trim_end_matches('/'))
    };
    let has_own_key = std::env::var(role.key_variable()).is_ok_and(|key| !key.trim().is_empty());

    let shares_main_key = !has_own_key && settings.servers.llm_url.iter().all(is_main_server);
    if shares_main_key { KEY_VARIABLE } else { role.key_variable() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reviewer(text: &str) -> Result<LlmSettings, String> {
        let main = "--llm-url http://main/v1 --model small --price 1,2 --max-tokens 77 --llm-header 'a: b' --cache c";
        let main = LlmSettings::from_arg_matches(&parse(main)?).map_err(|error| error.to_string())?;
        settings_of(Role::Reviewer, text, &main)
    }

    #[test]
    fn a_role_inherits_only_on_the_same_server() -> Result<(), String> {
        let same = reviewer("--model large")?;
        assert_eq!(
            (same.sampling.max_tokens, same.servers.llm_header.len(), same.key_variable()),
            (77, 1, KEY_VARIABLE)
        );
        assert_eq!((same.price, reviewer("--temperature 1")?.price.as_deref()), (None, Some("1,2")));
        let other = reviewer("--llm-url http://other/v1")?;
        assert_eq!((other.sampling.max_tokens, other.servers.llm_header.len(), &other.model), (1024, 0, &None));
        assert_eq!((other.key_variable(), other.servers.cache.is_some()), ("CASE2CODE_REVIEWER_API_KEY", true));
        Ok(())
    }

    #[test]
    fn wrong_flags_are_named() {
        let cases =
            [("large", "--model NAME"), ("--modl x", "--modl"), ("--max-cost 1", "whole run"), ("--stop 'a", "quote")];
        for (text, expected) in cases.into_iter().chain([("--price 1", "IN,OUT")]) {
            assert!(reviewer(text).is_err_and(|problem| problem.contains(expected)), "{text}");
        }
    }
}
