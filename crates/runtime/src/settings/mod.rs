//! Reads settings from their sources. A flag wins over the environment, which wins over the settings file and the
//! defaults.
//!
//! Values from the environment and from the settings file are added to the command line as flags, so that clap checks
//! all of them. A flag such as `--max-tokens` has the variable `CASE2CODE_MAX_TOKENS`, and the key `max_tokens` in
//! the settings file.

mod file;
mod python;
mod startup;
mod subset;
mod unread;
mod values;

use std::{ffi::OsString, path::PathBuf, sync::OnceLock};

use clap::{
    Arg, ArgAction, ArgMatches, Args, Command,
    builder::Resettable,
    error::{ContextKind, ContextValue},
    parser::ValueSource,
};
use serde_json::{Map, Value};

use self::file::read_file;
pub use self::{
    file::check_keys,
    startup::retry_while_unavailable,
    subset::{Subset, UnreadFlags},
    unread::suggestion,
};
use crate::error::Failure;

/// Options that say what a single command does. They have no effect in a settings file.
const ONLY_ON_THE_COMMAND_LINE: [&str; 4] = ["dry_run", "out", "raw", "until_eof"];

/// The flags that this process has taken from the run that it continues.
pub static INHERITED: OnceLock<Vec<OsString>> = OnceLock::new();
/// The command line, with the options of a call from Python.
static TYPED: OnceLock<Vec<OsString>> = OnceLock::new();
/// The flags that stand for variables and for keys of the settings file.
static ADDED: OnceLock<Vec<OsString>> = OnceLock::new();

/// The arguments of this process after the program's name, with the options of a call from Python.
pub fn typed_arguments() -> impl Iterator<Item = OsString> {
    let command_line = TYPED.get().cloned().unwrap_or_else(|| std::env::args_os().collect());
    command_line.into_iter().skip(1)
}

/// Reads the settings of this process. `command` may have subcommands, and a flag `--config` for the settings file.
/// Ends the process after `--help` and after wrong flags.
pub fn read(command: Command) -> Result<ArgMatches, Failure> {
    read_with_saved(command, |_, _| Ok(Map::new()))
}

/// Like [`read`], for subcommands that continue earlier work. `saved` gets the name of the subcommand and what the user
/// gave, and returns the settings of that work. They take the place of the defaults.
pub fn read_with_saved(
    command: Command,
    saved: impl FnOnce(&str, &ArgMatches) -> Result<Map<String, Value>, Failure>,
) -> Result<ArgMatches, Failure> {
    // First, parse only what the user has typed. This determines the subcommand and the path of the settings file.
    let program = without_empty_variables(command);
    let mut arguments: Vec<OsString> = std::env::args_os().collect();
    let switched_off = python::add_options(&program, &mut arguments)?;
    TYPED.get_or_init(|| arguments.clone());
    unread::warn_of_variables(&program);
    let typed = program.clone().get_matches_from(&arguments);
    let file = settings_in_file(&typed)?;

    // Then add the flags from the environment and the settings file. They must stand before a `--`.
    let added = added_arguments(&program, &typed, &file, &switched_off)?;
    let end_of_flags = arguments.iter().position(|argument| argument == "--").unwrap_or(arguments.len());
    arguments.splice(end_of_flags..end_of_flags, added.iter().cloned());
    let matches = parse_or_exit(&program, &arguments, &added);

    // Last, add the saved settings of the work that a subcommand continues.
    let Some((name, given)) = matches.subcommand() else { return Ok(matches) };
    let Some(subcommand) = program.find_subcommand(name) else { return Ok(matches) };
    let mut saved_settings = saved(name, given)?;
    // The settings file wins over the saved settings.
    saved_settings.retain(|key, _| !file.contains_key(key));
    let inherited = inherited_arguments(subcommand, given, &saved_settings, &switched_off)?;
    if inherited.is_empty() {
        return Ok(matches);
    }

    crate::print_note!("settings taken from the run: {}", inherited.join(" ".as_ref()).display());
    INHERITED.get_or_init(|| inherited.clone());
    arguments.splice(end_of_flags..end_of_flags, inherited);
    Ok(parse_or_exit(&program, &arguments, &added))
}

/// The settings in the file of `--config`, without those that only the command line may give.
fn settings_in_file(typed: &ArgMatches) -> Result<Map<String, Value>, Failure> {
    let Some(path) = typed.get_one::<PathBuf>("config") else { return Ok(Map::new()) };

    let mut settings = read_file(path)?;
    for key in ONLY_ON_THE_COMMAND_LINE {
        if settings.remove(key).is_some() {
            tracing::warn!("`{key}` has no effect in a settings file; give it on the command line");
        }
    }
    Ok(settings)
}

/// The arguments that stand for the environment and the settings file. They are also stored in [`ADDED`]. Flags that a
/// call from Python has `switched_off` get none.
fn added_arguments(
    program: &Command,
    typed: &ArgMatches,
    file: &Map<String, Value>,
    switched_off: &[clap::Id],
) -> Result<Vec<OsString>, Failure> {
    let (subcommand, given) = match typed.subcommand() {
        Some((name, given)) => (program.find_subcommand(name), given),
        None => (None, typed),
    };
    let mut flags: Vec<&Arg> = program.get_arguments().collect();
    if let Some(subcommand) = subcommand {
        flags.extend(subcommand.get_arguments());
    }

    let mut added = Vec::new();
    for flag in flags.iter().filter(|flag| !switched_off.contains(flag.get_id())) {
        added.extend(further_arguments(flag, given, file)?);
    }
    ADDED.get_or_init(|| added.clone());

    // In a deployment with containers, all subcommands get the same settings file through an environment variable.
    // Keys that a subcommand does not read are normal there, so they are mentioned only if `--config` is typed.
    if subcommand.is_none() || has_flag(typed_arguments(), "config") {
        let named_flags = flags.iter().filter(|flag| flag.get_long().is_some());
        let read_keys: Vec<&str> = named_flags.map(|flag| flag.get_id().as_str()).collect();
        unread::note_keys(file, &read_keys);
    }
    Ok(added)
}

/// The arguments for the `saved` settings that differ from the defaults, and that the user has not `given`.
fn inherited_arguments(
    subcommand: &Command,
    given: &ArgMatches,
    saved: &Map<String, Value>,
    switched_off: &[clap::Id],
) -> Result<Vec<OsString>, Failure> {
    let mut inherited = Vec::new();
    for flag in subcommand.get_arguments().filter(|flag| !switched_off.contains(flag.get_id())) {
        if saved.get(flag.get_id().as_str()).is_some_and(|value| !is_default(flag, value)) {
            inherited.extend(further_arguments(flag, given, saved)?);
        }
    }
    Ok(inherited)
}

fn is_default(flag: &Arg, value: &Value) -> bool {
    let defaults: Vec<_> = flag.get_default_values().iter().map(|text| text.to_string_lossy()).collect();

    // Numbers are compared by their values, because `1` and `1.0` have different texts.
    if let [default] = defaults.as_slice()
        && let Some(number) = value.as_f64()
    {
        return default.parse() == Ok(number);
    }
    values::texts(flag.get_id().as_str(), value) == defaults
}

/// Parses the `arguments`, of which the user has not typed the `added` ones. Ends the process if they are wrong.
fn parse_or_exit(program: &Command, arguments: &[OsString], added: &[OsString]) -> ArgMatches {
    program.clone().try_get_matches_from(arguments).unwrap_or_else(|error| with_source(error, added).exit())
}

/// If the error is about a flag that is among the `added` ones, adds a hint that says where its value comes from.
fn with_source(mut error: clap::Error, added: &[OsString]) -> clap::Error {
    let Some(ContextValue::String(flag)) = error.get(ContextKind::InvalidArg) else { return error };
    let name = flag.split([' ', '=']).next().unwrap_or_default();

    let is_added = added.iter().any(|argument| argument.to_string_lossy().starts_with(&format!("{name}=")));
    if is_added {
        let variable = name.trim_start_matches('-').replace('-', "_").to_uppercase();
        let source = format!("the value comes from the variable CASE2CODE_{variable} or from the settings file");
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![source.into()]));
    }
    error
}

/// Keeps clap from reading variables that are empty. Compose files pass a variable that is not set as an empty text.
fn without_empty_variables(command: Command) -> Command {
    let ignore_empty_variable = |flag: Arg| {
        let value = flag.get_env().and_then(std::env::var_os);
        if value.is_some_and(|value| value.is_empty()) { flag.env(Resettable::Reset) } else { flag }
    };
    command.mut_args(ignore_empty_variable).mut_subcommands(without_empty_variables)
}

/// The arguments that set a flag to its value from the environment or from `file`, unless the user gave the flag.
/// `file` has the keys of the settings file, or the saved settings of a run.
fn further_arguments(flag: &Arg, matches: &ArgMatches, file: &Map<String, Value>) -> Result<Vec<OsString>, Failure> {
    values::arguments(flag, &further_value(flag, matches, file))
}

/// The value of a flag in the environment, or else in `file`. It is null if there is none, or if clap has one already.
fn further_value(flag: &Arg, matches: &ArgMatches, file: &Map<String, Value>) -> Value {
    let id = flag.get_id().as_str();
    let source = matches.value_source(id);
    if source == Some(ValueSource::CommandLine) || flag.get_long().is_none() {
        return Value::Null;
    }

    if let Ok(text) = std::env::var(format!("CASE2CODE_{}", id.to_uppercase()))
        && !text.is_empty()
    {
        let takes_list = matches!(flag.get_action(), ArgAction::Append);
        return if takes_list { text.split(',').map(str::trim).collect() } else { text.into() };
    }

    // clap reads some variables under other names, such as AMQP_URL. These also win over the file.
    if source == Some(ValueSource::EnvVariable) {
        return Value::Null;
    }
    file.get(id).cloned().unwrap_or_default()
}

/// The long names of the flags that a struct declares.
pub fn flags_of<T: Args>() -> Vec<String> {
    let command = T::augment_args(Command::new("group"));
    command.get_arguments().filter_map(Arg::get_long).map(str::to_owned).collect()
}

/// The defaults of the flags that a struct declares. None of them may be required.
pub fn defaults<T: Args>() -> T {
    let matches = T::augment_args(Command::new("group")).get_matches_from(["group"]);
    T::from_arg_matches(&matches).expect("no flag is required")
}

/// Warns that each of these flags "has no effect" in the `circumstance`, if the user has typed it. A value from the
/// settings file or the environment causes no warning, because it may be meant for another command.
pub fn warn_of(flags: impl IntoIterator<Item = impl AsRef<str>>, circumstance: &str) {
    for flag in flags.into_iter().filter(|flag| has_flag(typed_arguments(), flag.as_ref())) {
        tracing::warn!("--{} has no effect {circumstance}", flag.as_ref());
    }
}

/// Whether the user has set a flag: on the command line, by a variable or in the settings file.
pub fn is_set(flag: &str) -> bool {
    let added = ADDED.get().into_iter().flatten().cloned();
    has_flag(added.chain(typed_arguments()), flag)
}

/// Whether `--FLAG` or `--FLAG=VALUE` is among the arguments before a `--`.
fn has_flag(arguments: impl Iterator<Item = OsString>, flag: &str) -> bool {
    let mut words = arguments.filter_map(|word| word.into_string().ok()).take_while(|word| word != "--");
    words.any(|word| long_name_in(&word) == Some(flag))
}

fn long_name_in(word: &str) -> Option<&str> {
    word.strip_prefix("--")?.split('=').next()
}

/// Reads a number from the command line. `nan` and `inf` are refused: JSON cannot express them, so the setting would be
/// lost.
pub fn finite(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(number) if number.is_finite() => Ok(number),
        _ => Err("not a finite number".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use clap::{Arg, ArgAction, Command, value_parser};
    use serde_json::{Map, json};

    use super::{further_arguments, read_file, with_source};

    #[test]
    fn a_syntax_error_names_its_line_and_does_not_quote_it() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, "seed = 1\nllm_url = \"http://bob:hunter2@host/v1\n").expect("a file");
        let error = read_file(file.path()).expect_err("a quote is missing").to_string();
        assert!(error.contains("line 2") && !error.contains("hunter2"), "{error}");
    }

    #[test]
    fn the_settings_file_completes_the_command_line() -> Result<(), Box<dyn std::error::Error>> {
        let url = Arg::new("llm_url").long("llm-url").action(ArgAction::Append);
        let flags = [url, Arg::new("n").long("n"), Arg::new("again").long("again").action(ArgAction::SetTrue)];
        let matches = Command::new("test").args(&flags).try_get_matches_from(["test", "--n", "1"])?;
        let file = [("llm_url", json!(["a", "b"])), ("n", json!(2)), ("again", json!(true))];
        let file: Map<_, _> = file.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        let mut arguments = Vec::new();
        for flag in &flags {
            arguments.extend(further_arguments(flag, &matches, &file)?);
        }
        assert_eq!(arguments, ["--llm-url=a", "--llm-url=b", "--again"]);
        Ok(())
    }

    #[test]
    fn errors_say_where_a_value_comes_from() {
        let command = Command::new("test").arg(Arg::new("n").long("n").value_parser(value_parser!(u8)));
        let error = command.try_get_matches_from(["test", "--n=x"]).expect_err("x is no number");
        assert!(with_source(error, &["--n=x".into()]).to_string().contains("CASE2CODE_N"));
    }
}
