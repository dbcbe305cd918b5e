//! Tells the user about settings that nothing reads.

use clap::Command;
use serde_json::{Map, Value};

/// Variables with a shorter name are not checked, because such a name is close to many others.
const MIN_VARIABLE_CHARS: usize = 5;
/// A name is suggested only if its Jaro-Winkler similarity, from 0 to 1, is above this.
const MIN_SIMILARITY: f64 = 0.75;

/// The end of a message about an unknown name. It suggests the most similar known name, or is empty.
pub fn suggestion<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let similarity = |other: &str| strsim::jaro_winkler(&name.to_lowercase(), &other.to_lowercase());
    let similar = known.into_iter().filter(|other| similarity(other) > MIN_SIMILARITY);

    // Unlike `max_by`, `min_by` with the reversed order takes the first of several names that are equally similar.
    let nearest = similar.min_by(|one, other| similarity(other).total_cmp(&similarity(one)));
    nearest.map(|nearest| format!("; did you mean `{nearest}`?")).unwrap_or_default()
}

/// Warns of each variable that is one typing error away from the variable of a flag. Other unknown variables may be
/// meant for another program.
pub(super) fn warn_of_variables(program: &Command) {
    let flags = program.get_subcommands().chain([program]).flat_map(Command::get_arguments);
    let known: Vec<String> = flags.map(|flag| flag.get_id().as_str().to_uppercase()).collect();

    for (variable, _) in std::env::vars_os() {
        let Some(name) = variable.to_str().and_then(|name| name.strip_prefix("CASE2CODE_")) else { continue };
        if name.len() < MIN_VARIABLE_CHARS || known.iter().any(|known_name| known_name == name) {
            continue;
        }
        if let Some(meant) = known.iter().find(|known_name| strsim::damerau_levenshtein(known_name, name) == 1) {
            tracing::warn!("the variable CASE2CODE_{name} has no effect; did you mean CASE2CODE_{meant}?");
        }
    }
}

/// Logs the keys of a settings file that are not among the keys that the command has `read`. They are no error, because
/// one file may serve several commands.
pub(super) fn note_keys(file: &Map<String, Value>, read: &[&str]) {
    let mut unread: Vec<&str> = file.keys().map(String::as_str).filter(|key| !read.contains(key)).collect();
    unread.sort_unstable();

    if unread.contains(&"sample") && read.contains(&"select_sample") {
        tracing::warn!("the key `sample` is for `run`; that of `select` is `select_sample`");
    }
    if !unread.is_empty() {
        tracing::info!("this command does not read these keys of the settings file: {}", unread.join(", "));
    }
}
