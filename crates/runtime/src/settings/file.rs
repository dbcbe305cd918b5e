//! Reads the settings file, which is TOML, and checks its keys.

use std::path::Path;

use config::{Config, File, FileFormat};
use serde_json::{Map, Value};

use super::{unread::suggestion, values};
use crate::error::Failure;

/// Fails if the file contains a key that is not in `known`. Otherwise a misspelt setting would silently have no effect.
pub fn check_keys(file: &Path, known: &[String]) -> Result<(), Failure> {
    for (key, value) in read_file(file)? {
        if value.is_object() && !values::TAKING_OBJECTS.contains(&key.as_str()) {
            return Err(refusal(file, &format!("settings cannot be in a section, but there is `{key}`")));
        }
        if !known.contains(&key) {
            let hint = suggestion(&key, known.iter().map(String::as_str));
            return Err(refusal(file, &format!("unknown setting `{key}`{hint}")));
        }
    }
    Ok(())
}

pub(super) fn read_file(path: &Path) -> Result<Map<String, Value>, Failure> {
    let config = Config::builder().add_source(File::from(path).format(FileFormat::Toml)).build();
    let settings = config.and_then(Config::try_deserialize);
    settings.map_err(|error| refusal(path, &without_quoted_lines(&error.to_string())))
}

/// Makes one line of the parser's message. The text that the parser quotes from the file is left out, because it may
/// hold a password.
fn without_quoted_lines(message: &str) -> String {
    let lines: Vec<&str> = message.lines().filter(|line| !line.trim().is_empty() && !is_quoted_line(line)).collect();
    lines.join(": ")
}

/// The parser quotes a line of the file as in `2 | seed = x`.
fn is_quoted_line(line: &str) -> bool {
    line.trim_start_matches(|character: char| character == ' ' || character.is_ascii_digit()).starts_with('|')
}

fn refusal(file: &Path, problem: &str) -> Failure {
    Failure::Usage(format!("--config {}: {problem}", file.display()))
}
