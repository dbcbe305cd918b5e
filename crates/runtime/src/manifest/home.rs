//! Keeps the user's home folder out of `run.json` and the report, which may be published. A path in it is written as
//! `$HOME/…`, and is a whole path again when it is read.

use serde::Serialize;
use serde_json::{Value, json};

const MARK: &str = "$HOME";

/// Converts a value to JSON, and writes `$HOME` in place of the home folder at the start of each path.
pub fn without_home(value: impl Serialize) -> Value {
    let mut value = json!(value);
    if let Some(home) = home_folder() {
        replace_folder(&mut value, &home, MARK);
    }
    value
}

/// Undoes [`without_home`].
pub fn restore_home(value: &mut Value) {
    if let Some(home) = home_folder() {
        replace_folder(value, MARK, &home);
    }
}

/// `None` if it is unknown, or if it is the root, as in some containers.
fn home_folder() -> Option<String> {
    let home = std::env::home_dir()?;
    let home = home.to_str()?.trim_end_matches('/');
    (!home.is_empty()).then(|| home.to_owned())
}

fn replace_folder(value: &mut Value, old_folder: &str, new_folder: &str) {
    match value {
        Value::String(text) => {
            if text.strip_prefix(old_folder).is_some_and(|rest| rest.is_empty() || rest.starts_with('/')) {
                text.replace_range(..old_folder.len(), new_folder);
            }
        }
        Value::Array(entries) => entries.iter_mut().for_each(|entry| replace_folder(entry, old_folder, new_folder)),
        Value::Object(fields) => fields.values_mut().for_each(|field| replace_folder(field, old_folder, new_folder)),
        _ => {}
    }
}
