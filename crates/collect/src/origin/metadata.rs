//! Finds the licence in the metadata of a Python package.

use config::{Config, File, FileFormat};
use python::syntax::{Nodes, last_name, text_of};

use super::small_files::{IniEntry, ini_entries};

/// The files that can have the metadata of a package.
pub(super) const FILES: [&str; 4] = ["pyproject.toml", "setup.cfg", "setup.py", "PKG-INFO"];

/// Returns the licence fields and licence classifiers in one of the [`FILES`]. A file that does not parse has none.
pub(super) fn licenses_in(file: &str, text: &str) -> Vec<String> {
    let metadata = match file {
        "pyproject.toml" => of_pyproject(text).unwrap_or_default(),
        "setup.py" => of_setup(text).unwrap_or_default(),
        "setup.cfg" => of_lines(text, "metadata", |entry| {
            // An indented line may belong to a description, such as `License: see below`.
            entry.key == "license" || !entry.is_indented && entry.key.eq_ignore_ascii_case("license")
        }),
        _ => {
            // In `PKG-INFO`, the description of the package follows the first empty line.
            let headers = text.split("\n\n").next().unwrap_or_default();
            of_lines(headers, "", |entry| matches!(entry.key, "License" | "License-Expression"))
        }
    };

    // A classifier ends with the name of the licence: `License :: OSI Approved :: MIT License`.
    let classifiers = metadata.possible_classifiers.iter().filter(|text| text.starts_with("License ::"));
    let classified = classifiers.filter_map(|classifier| classifier.rsplit("::").next());

    let mut licenses = metadata.license_fields;
    licenses.extend(classified.map(str::to_owned));
    licenses.retain(|license| !matches!(license.trim(), "" | "UNKNOWN"));
    licenses
}

/// Like [`licenses_in`], for the file `METADATA` of an installed package. There, a field may hold a whole licence text,
/// which goes on in indented lines.
pub(super) fn licenses_of_package(text: &str) -> Vec<String> {
    // While the fields are read, this character stands for the line breaks inside a field.
    const FOLD: &str = "\u{1}";
    let unfolded = text.replace("\n ", FOLD).replace("\n\t", FOLD);

    let licenses = licenses_in("PKG-INFO", &unfolded);
    licenses.into_iter().map(|field| field.replace(FOLD, "\n")).collect()
}

#[derive(Default)]
struct LicenseMetadata {
    license_fields: Vec<String>,
    /// All classifiers of the package, perhaps among other texts.
    possible_classifiers: Vec<String>,
}

fn of_pyproject(text: &str) -> Option<LicenseMetadata> {
    let toml = Config::builder().add_source(File::from_str(text, FileFormat::Toml)).build().ok()?;

    let license_keys = ["project.license", "project.license.text", "project.license.file", "tool.poetry.license"];
    let license_fields = license_keys.iter().filter_map(|key| toml.get_string(key).ok()).collect();

    let classifier_keys = ["project.classifiers", "tool.poetry.classifiers"];
    let classifier_lists = classifier_keys.map(|key| toml.get::<Vec<String>>(key).unwrap_or_default());

    Some(LicenseMetadata { license_fields, possible_classifiers: classifier_lists.concat() })
}

/// Reads `setup(license=…)`. Any string in the file may be a classifier.
fn of_setup(text: &str) -> Option<LicenseMetadata> {
    let metadata = python::with_module(text, |module| {
        let expressions = Nodes::of_module(module).expressions;

        let setup_calls = expressions
            .iter()
            .filter(|expression| last_name(expression) == "setup")
            .filter_map(|expression| expression.as_call_expr());
        let arguments = setup_calls.filter_map(|call| call.arguments.find_keyword("license"));
        // A value that is no plain string still says that the package has a licence of its own. So it is kept, as a
        // placeholder that names no known licence.
        let license_fields =
            arguments.map(|argument| text_of(&argument.value).unwrap_or_else(|| "computed".to_owned())).collect();

        let possible_classifiers = expressions.iter().filter_map(|expression| text_of(expression)).collect();
        LicenseMetadata { license_fields, possible_classifiers }
    });
    metadata.ok()
}

/// Reads the licence fields in one section of an INI file. Any line of the file may be a classifier.
fn of_lines(text: &str, section: &str, is_license: impl Fn(&IniEntry) -> bool) -> LicenseMetadata {
    let license_fields = ini_entries(text)
        .into_iter()
        .filter(|entry| entry.section == section && is_license(entry))
        .map(|entry| entry.value.to_owned())
        .collect();
    let possible_classifiers =
        text.lines().map(|line| line.trim_start_matches("Classifier:").trim().to_owned()).collect();

    LicenseMetadata { license_fields, possible_classifiers }
}
