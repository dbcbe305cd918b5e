//! The options of a call from Python that are no plain texts or numbers. They come as a JSON object in a variable, and
//! count as flags. So they mean the same as in a settings file.

use std::ffi::OsString;

use clap::{Arg, Command};
use serde_json::{Map, Value};

use super::{unread::suggestion, values};
use crate::error::Failure;

const VARIABLE: &str = "_CASE2CODE_PYTHON_OPTIONS";

/// Appends their flags to `arguments`. Returns the ids of the flags that are switched off, which no other source may set.
pub(super) fn add_options(program: &Command, arguments: &mut Vec<OsString>) -> Result<Vec<clap::Id>, Failure> {
    let command = arguments.get(1).and_then(|name| program.find_subcommand(name));
    let (Some(command), Ok(options)) = (command, std::env::var(VARIABLE)) else { return Ok(Vec::new()) };
    let flags = command.get_arguments().chain(program.get_arguments());
    let flags: Vec<(String, &Arg)> =
        flags.filter_map(|flag| Some((flag.get_long()?.replace('-', "_"), flag))).collect();
    let mut switched_off = Vec::new();
    for (key, value) in serde_json::from_str::<Map<String, Value>>(&options)? {
        let Some((_, flag)) = flags.iter().find(|(known, _)| *known == key) else {
            let nearest = suggestion(&key, flags.iter().map(|(known, _)| known.as_str()));
            let problem = format!("`{}` has no option `{key}`{nearest}", command.get_name());
            // Releases have accepted these values under any name.
            if value != false && !values::texts(&key, &value).is_empty() {
                return Err(Failure::Usage(problem));
            }
            tracing::warn!("{problem}");
            continue;
        };
        if value.is_object() && !values::TABLES.contains(&key.as_str()) {
            return Err(Failure::Usage(format!("`{key}` takes no dict")));
        }
        if value == false {
            switched_off.push(flag.get_id().clone());
        }
        arguments.extend(values::arguments(flag, &value)?);
    }
    Ok(switched_off)
}
