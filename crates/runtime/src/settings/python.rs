//! Turns the options of a call from Python into flags.
//!
//! The Python package passes options that are not plain texts or numbers as a JSON object in an environment variable.
//! Their values mean the same as in a settings file.

use std::ffi::OsString;

use clap::{Arg, Command};
use serde_json::{Map, Value};

use super::{unread::suggestion, values};
use crate::error::Failure;

const VARIABLE: &str = "_CASE2CODE_PYTHON_OPTIONS";

/// Appends the flags for the Python options to `arguments`. Returns the ids of the flags that the call has set to
/// `False`. No other source of settings may set these flags.
pub(super) fn add_options(program: &Command, arguments: &mut Vec<OsString>) -> Result<Vec<clap::Id>, Failure> {
    let Some(command) = arguments.get(1).and_then(|name| program.find_subcommand(name)) else { return Ok(Vec::new()) };
    let Ok(options) = std::env::var(VARIABLE) else { return Ok(Vec::new()) };
    let flags: Vec<&Arg> = command.get_arguments().chain(program.get_arguments()).collect();

    let mut switched_off = Vec::new();
    for (key, value) in serde_json::from_str::<Map<String, Value>>(&options)? {
        let Some(flag) = flags.iter().find(|flag| python_name(flag).as_ref() == Some(&key)) else {
            return Err(unknown_option(command, &flags, &key));
        };
        if value.is_object() && !values::TAKING_OBJECTS.contains(&key.as_str()) {
            return Err(Failure::Usage(format!("`{key}` takes no dict")));
        }

        if value == false {
            switched_off.push(flag.get_id().clone());
        }
        arguments.extend(values::arguments(flag, &value)?);
    }
    Ok(switched_off)
}

/// The name of a flag as a keyword argument in Python.
fn python_name(flag: &Arg) -> Option<String> {
    Some(flag.get_long()?.replace('-', "_"))
}

/// The error for an option `key` that none of the `flags` has.
fn unknown_option(command: &Command, flags: &[&Arg], key: &str) -> Failure {
    let known: Vec<String> = flags.iter().filter_map(|flag| python_name(flag)).collect();
    let hint = suggestion(key, known.iter().map(String::as_str));
    Failure::Usage(format!("`{}` has no option `{key}`{hint}", command.get_name()))
}
