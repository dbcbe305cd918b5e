//! Reads which tables the card of a dataset names.
//!
//! The *card* is the `README.md` of a dataset on the Hugging Face Hub. Its YAML header lists configurations, and each
//! of them has patterns for its tables.

use std::io::Read as _;

use runtime::text;
use yaml_rust2::{Yaml, YamlLoader};

use crate::Input;

/// Only this much of a card is read. The header comes first.
const MAX_BYTES: u64 = 4 << 20;

/// The patterns for the tables of the default configuration, or of all configurations if there is no default.
pub(crate) struct CardPatterns(Vec<glob::Pattern>);

impl CardPatterns {
    /// Reads the card among the files of a dataset. Returns `None` if there is none, or if it names none of the files.
    pub fn among(inputs: &[Input]) -> Option<Self> {
        let card = inputs.iter().find(|input| input.name == "README.md")?;
        let mut bytes = Vec::new();
        card.object.as_ref()?.open().take(MAX_BYTES).read_to_end(&mut bytes).ok()?;

        let patterns = Self(patterns_in(&text::decode_lossy(&bytes))?);
        let names_any_file = inputs.iter().any(|input| patterns.matches(input));
        names_any_file.then_some(patterns)
    }

    /// Whether the card names this file.
    pub fn matches(&self, input: &Input) -> bool {
        let options = glob::MatchOptions { require_literal_separator: true, ..glob::MatchOptions::new() };
        self.0.iter().any(|pattern| pattern.matches_with(&input.name, options))
    }
}

fn patterns_in(card: &str) -> Option<Vec<glob::Pattern>> {
    let header_text = card.trim_start().strip_prefix("---")?.split("\n---").next()?;
    let header = YamlLoader::load_from_str(header_text).ok()?.pop()?;
    let configs = header["configs"].as_vec()?;

    let has_default = configs.iter().any(is_default);
    let chosen_configs = configs.iter().filter(|config| !has_default || is_default(config));
    Some(chosen_configs.flat_map(patterns_of_config).collect())
}

fn is_default(config: &Yaml) -> bool {
    config["default"].as_bool() == Some(true) || config["config_name"].as_str() == Some("default")
}

/// Returns the valid patterns of one configuration. If it names only a folder, all files in that folder count.
fn patterns_of_config(config: &Yaml) -> Vec<glob::Pattern> {
    let folder = match config["data_dir"].as_str() {
        Some(folder) => format!("{}/", folder.trim_end_matches('/')),
        None => String::new(),
    };

    let mut paths = paths_in(&config["data_files"]);
    if paths.is_empty() && !folder.is_empty() {
        paths.push("**/*");
    }

    let pattern_of = |path: &str| glob::Pattern::new(&[&folder, path.trim_start_matches("./")].concat()).ok();
    paths.into_iter().filter_map(pattern_of).collect()
}

/// Lists the paths in `data_files`, which is a path, a list of paths, or a list of splits that each have a `path`.
fn paths_in(files: &Yaml) -> Vec<&str> {
    match files {
        Yaml::String(path) => vec![path],
        Yaml::Array(entries) => entries.iter().flat_map(paths_in).collect(),
        Yaml::Hash(_) => paths_in(&files["path"]),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::patterns_in;

    #[test]
    fn the_default_configuration_names_the_tables() {
        let patterns = |configs: &str| -> Vec<String> {
            patterns_in(&format!("---\r\nconfigs:\n{configs}\n---\nText"))
                .into_iter()
                .flatten()
                .map(|pattern| pattern.to_string())
                .collect()
        };
        let other = "- {config_name: other, data_dir: more}\n";
        assert_eq!(patterns(&format!("{other}- {{config_name: b, data_files: [x.csv]}}")), ["more/**/*", "x.csv"]);
        let default = "- config_name: default\n  data_files:\n  - split: train\n    path: data/train-*";
        assert_eq!(patterns(&format!("{other}{default}")), ["data/train-*"]);
    }
}
