//! Reads settings from their sources. A flag wins over the environment, which wins over the settings file and the
//! defaults.
//!
//! Values from the environment and from the settings file are added to the command line as flags, so that clap checks
//! all of them. The variable of a flag is named `CASE2CODE_…` after it, and so is its key in the settings file.

mod python;
mod unread;
mod values;

use std::{
    ffi::OsString,
    path::{Path, PathBuf},
    sync::OnceLock,
    time::{Duration, Instant},
};

use clap::{
    Arg, ArgAction, ArgMatches, Args, Command,
    builder::Resettable,
    error::{ContextKind, ContextValue},
    parser::ValueSource,
};
use config::{Config, File, FileFormat};
use serde_json::{Map, Value};

pub use self::unread::suggestion;
use crate::{error::Failure, log_throttle::LogThrottle};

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
    TYPED.get().cloned().unwrap_or_else(|| std::env::args_os().collect()).into_iter().skip(1)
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
    let command = without_empty_variables(command);
    let mut arguments: Vec<OsString> = std::env::args_os().collect();
    let switched_off = python::add_options(&command, &mut arguments)?;
    let is_open = |flag: &&Arg| !switched_off.contains(flag.get_id());
    TYPED.get_or_init(|| arguments.clone());
    unread::warn_of_variables(&command);
    let matches = command.clone().get_matches_from(&arguments);
    let mut file = matches.get_one::<PathBuf>("config").map(|file| read_file(file)).transpose()?.unwrap_or_default();
    for key in ONLY_ON_THE_COMMAND_LINE.into_iter().filter(|key| file.remove(*key).is_some()) {
        tracing::warn!("`{key}` has no effect in a settings file; give it on the command line");
    }
    let (subcommand, matches) = match matches.subcommand() {
        Some((name, matches)) => (command.find_subcommand(name), matches),
        None => (None, &matches),
    };
    let mut added = Vec::new();
    // A subcommand may have its own copy of a global flag.
    let own_flags = subcommand.into_iter().flat_map(Command::get_arguments).filter(|flag| !flag.is_global_set());
    let flags: Vec<&Arg> = command.get_arguments().chain(own_flags).collect();
    for flag in flags.iter().copied().filter(is_open) {
        added.extend(further_arguments(flag, matches, &file)?);
    }
    ADDED.get_or_init(|| added.clone());
    // In the containers of a fleet, a variable names the file for every command.
    if subcommand.is_none() || has_flag(typed_arguments(), "config") {
        let read = flags.iter().filter(|flag| flag.get_long().is_some() && !flag.is_hide_set());
        unread::note_keys(&file, &Vec::from_iter(read.map(|flag| flag.get_id().as_str())));
    }
    // After `--` come no more flags.
    let end = arguments.iter().position(|argument| argument == "--").unwrap_or(arguments.len());
    arguments.splice(end..end, added.iter().cloned());
    let parse = |arguments: &[OsString]| {
        command.clone().try_get_matches_from(arguments).unwrap_or_else(|error| with_source(error, &added).exit())
    };
    let all = parse(&arguments);
    let (Some(subcommand), Some((name, given))) = (subcommand, all.subcommand()) else { return Ok(all) };
    let mut saved = saved(name, given)?;
    saved.retain(|key, _| !file.contains_key(key));
    let mut inherited = Vec::new();
    for flag in subcommand.get_arguments().filter(is_open) {
        if saved.get(flag.get_id().as_str()).is_some_and(|value| !is_default(flag, value)) {
            inherited.extend(further_arguments(flag, given, &saved)?);
        }
    }
    if inherited.is_empty() {
        return Ok(all);
    }
    crate::print_note!("settings taken from the run: {}", inherited.join(" ".as_ref()).display());
    INHERITED.get_or_init(|| inherited.clone());
    arguments.splice(end..end, inherited);
    Ok(parse(&arguments))
}

fn is_default(flag: &Arg, value: &Value) -> bool {
    let defaults: Vec<_> = flag.get_default_values().iter().map(|text| text.to_string_lossy()).collect();
    match (defaults.as_slice(), value.as_f64()) {
        ([default], Some(number)) => default.parse() == Ok(number),
        _ => values::texts(flag.get_id().as_str(), value) == defaults,
    }
}

/// Says where a wrong value comes from if the user did not give its flag. `added` holds the flags from elsewhere.
fn with_source(mut error: clap::Error, added: &[OsString]) -> clap::Error {
    if let Some(ContextValue::String(flag)) = error.get(ContextKind::InvalidArg) {
        let name = flag.split([' ', '=']).next().unwrap_or_default();
        if added.iter().any(|added| added.to_string_lossy().starts_with(&format!("{name}="))) {
            let variable = name.trim_start_matches('-').replace('-', "_").to_uppercase();
            let source = format!("the value comes from the variable CASE2CODE_{variable} or from the settings file");
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![source.into()]));
        }
    }
    error
}

/// Compose files pass a variable that is not set as an empty text.
fn without_empty_variables(command: Command) -> Command {
    let is_empty = |flag: &Arg| flag.get_env().and_then(std::env::var_os).is_some_and(|value| value.is_empty());
    let reset = move |flag: Arg| if is_empty(&flag) { flag.env(Resettable::Reset) } else { flag };
    command.mut_args(reset).mut_subcommands(without_empty_variables)
}

/// The arguments that set a flag to its value from the environment or the settings file, unless the user gave the flag.
fn further_arguments(flag: &Arg, matches: &ArgMatches, file: &Map<String, Value>) -> Result<Vec<OsString>, Failure> {
    let id = flag.get_id().as_str();
    let variable = format!("CASE2CODE_{}", id.to_uppercase());
    let source = matches.value_source(id);
    let value = match std::env::var(&variable).ok().filter(|text| !text.is_empty()) {
        _ if source == Some(ValueSource::CommandLine) || flag.get_long().is_none() => Value::Null,
        Some(text) if matches!(flag.get_action(), ArgAction::Append) => text.split(',').map(str::trim).collect(),
        Some(text) => text.into(),
        // clap reads some variables under other names, such as AMQP_URL.
        None if source == Some(ValueSource::EnvVariable) => Value::Null,
        None => file.get(id).cloned().unwrap_or_default(),
    };
    values::arguments(flag, &value)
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

/// Warns of those flags that are on the command line. A settings file and the environment may serve other commands too.
pub fn warn_of(flags: impl IntoIterator<Item = impl AsRef<str>>, circumstance: &str) {
    for flag in flags.into_iter().filter(|flag| has_flag(typed_arguments(), flag.as_ref())) {
        tracing::warn!("--{} has no effect {circumstance}", flag.as_ref());
    }
}

/// Whether the user has set a flag: on the command line, by a variable or in the settings file.
pub fn is_set(flag: &str) -> bool {
    has_flag(ADDED.get().into_iter().flatten().cloned().chain(typed_arguments()), flag)
}

fn has_flag(arguments: impl Iterator<Item = OsString>, flag: &str) -> bool {
    let mut words = arguments.filter_map(|word| word.into_string().ok()).take_while(|word| word != "--");
    words.any(|word| word.strip_prefix("--").and_then(|rest| rest.split('=').next()) == Some(flag))
}

/// Fails if the file contains a key that is not in `known`. Otherwise a misspelt setting would silently have no effect.
pub fn check_keys(file: &Path, known: &[String]) -> Result<(), Failure> {
    for (key, value) in read_file(file)? {
        let problem = if value.is_object() && !values::TABLES.contains(&key.as_str()) {
            format!("settings cannot be in a section, but there is `{key}`")
        } else if known.contains(&key) {
            continue;
        } else {
            format!("unknown setting `{key}`{}", suggestion(&key, known.iter().map(String::as_str)))
        };
        return Err(Failure::Usage(format!("--config {}: {problem}", file.display())));
    }
    Ok(())
}

fn read_file(path: &Path) -> Result<Map<String, Value>, Failure> {
    let file = Config::builder().add_source(File::from(path).format(FileFormat::Toml)).build();
    let table = file.and_then(Config::try_deserialize);
    table.map_err(|error| {
        // The parser quotes the wrong line behind a `|`. It may hold a password.
        let is_quote =
            |line: &&str| line.trim_start_matches(|it: char| it == ' ' || it.is_ascii_digit()).starts_with('|');
        let error = error.to_string();
        let lines: Vec<&str> = error.lines().filter(|line| !line.trim().is_empty() && !is_quote(line)).collect();
        Failure::Usage(format!("--config {}: {}", path.display(), lines.join(": ")))
    })
}

/// Reads a number from the command line. `nan` and `inf` are refused: JSON cannot express them, so the setting would be
/// lost.
pub fn finite(text: &str) -> Result<f64, String> {
    text.parse().ok().filter(|number: &f64| number.is_finite()).ok_or_else(|| "not a finite number".to_owned())
}

/// Calls `start` again for up to `timeout_s`, as long as it returns [`Failure::Unavailable`]. Workers may start before
/// the services that they need.
pub async fn retry_while_unavailable<T, F>(timeout_s: u64, mut start: impl FnMut() -> F) -> Result<T, Failure>
where
    F: Future<Output = Result<T, Failure>>,
{
    let (begun, log_throttle) = (Instant::now(), LogThrottle::default());
    loop {
        match start().await {
            Err(Failure::Unavailable(reason)) if begun.elapsed().as_secs() < timeout_s => {
                if log_throttle.allows(&reason) {
                    tracing::warn!(reason, "a service is not available yet; trying again");
                }
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            result => return result,
        }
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
