//! Finds the licence in the metadata of a Python package.

use config::{Config, File, FileFormat};
use python::presentation::syntax::{Nodes, last_name, text_of};

use super::small_files::ini_entries;

pub(super) const FILES: [&str; 4] = ["pyproject.toml", "setup.cfg", "setup.py", "PKG-INFO"];

/// The licence fields and classifiers in one of the [`FILES`]. A file that does not parse has none.
pub(super) fn licenses_in(file: &str, text: &str) -> Vec<String> {
    let (mut fields, classifiers) = match file {
        "pyproject.toml" => of_pyproject(text).unwrap_or_default(),
        "setup.py" => of_setup(text).unwrap_or_default(),
        "setup.cfg" => of_lines(text, "metadata", &["license"]),
        _ => of_lines(text.split("\n\n").next().unwrap_or_default(), "", &["License", "License-Expression"]),
    };
    let classifiers = classifiers.iter().filter(|classifier| classifier.starts_with("License ::"));
    fields.extend(classifiers.filter_map(|classifier| classifier.rsplit("::").next()).map(str::to_owned));
    fields.retain(|field| !matches!(field.trim(), "" | "UNKNOWN"));
    fields
}

/// The same for the file `METADATA` of an installed package, in which a field may hold a whole licence text.
pub(super) fn licenses_of_package(text: &str) -> Vec<String> {
    const FOLD: &str = "\u{1}";
    let fields = licenses_in("PKG-INFO", &text.replace("\n ", FOLD).replace("\n\t", FOLD));
    fields.into_iter().map(|field| field.replace(FOLD, "\n")).collect()
}

/// The fields, and texts among which the classifiers are.
type Found = (Vec<String>, Vec<String>);

fn of_pyproject(text: &str) -> Option<Found> {
    let table = Config::builder().add_source(File::from_str(text, FileFormat::Toml)).build().ok()?;
    let keys = ["project.license", "project.license.text", "project.license.file", "tool.poetry.license"];
    let lists =
        ["project.classifiers", "tool.poetry.classifiers"].map(|key| table.get::<Vec<String>>(key).unwrap_or_default());
    Some((keys.iter().flat_map(|key| table.get_string(key)).collect(), lists.concat()))
}

fn of_setup(text: &str) -> Option<Found> {
    let found = python::with_module(text, |module| {
        let all = Nodes::of_module(module).expressions;
        let calls = all.iter().filter(|call| last_name(call) == "setup").filter_map(|call| call.as_call_expr());
        let fields = calls.filter_map(|call| call.arguments.find_keyword("license"));
        // A value that is computed still says that the package has a licence of its own.
        let fields = fields.map(|field| text_of(&field.value).unwrap_or_else(|| "computed".to_owned()));
        (fields.collect(), all.iter().filter_map(|expression| text_of(expression)).collect())
    });
    found.ok()
}

fn of_lines(text: &str, wanted: &str, keys: &[&str]) -> Found {
    let fields = ini_entries(text).into_iter().filter(|(section, key, _)| *section == wanted && keys.contains(key));
    let lines = text.lines().map(|line| line.trim_start_matches("Classifier:").trim().to_owned());
    (fields.map(|(.., value)| value.to_owned()).collect(), lines.collect())
}
