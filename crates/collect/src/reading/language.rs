//! Finds the rows to skip: those in another language than Python, and those that the corpus marks as vendored, which
//! means copied from another project.

use records::SkippedRows;
use serde_json::Value;
use tables::Columns;

use super::columns::{LANGUAGE, VENDORED, value_of};
use crate::{CollectSettings, Files};

pub(crate) const ONE_IN_OTHER_LANGUAGE: SkippedRows = SkippedRows { other_language: 1, vendored: 0 };
const ONE_VENDORED: SkippedRows = SkippedRows { other_language: 0, vendored: 1 };

const PYTHON_EXTENSIONS: [&str; 5] = ["py", "pyw", "pyi", "py3", "ipynb"];

/// The labels of programming languages that have two letters. Any other label of two letters names a human language.
const SHORT_NAMES: [&str; 14] = ["go", "js", "ts", "rb", "rs", "sh", "md", "cs", "hs", "ml", "kt", "jl", "py", "qs"];

/// Further labels that name no programming language.
const UNHELPFUL_LABELS: [&str; 8] = ["", "eng", "english", "unknown", "none", "null", "nan", "code"];

/// Returns `None` if the row is to be read. If it is skipped, returns counts with a 1 in the field for the reason.
pub(crate) fn skip_of(row: &Columns, settings: &CollectSettings) -> Option<SkippedRows> {
    if settings.files == Files::Legacy {
        return None;
    }
    if !is_python(row, settings) {
        return Some(ONE_IN_OTHER_LANGUAGE);
    }
    if settings.files == Files::Project && is_vendored(row) {
        return Some(ONE_VENDORED);
    }
    None
}

/// Decides by the path of a row, by its language label, or else by its code. Without any sign, a row counts as Python.
fn is_python(row: &Columns, settings: &CollectSettings) -> bool {
    let text = |column| value_of(row, column).and_then(Value::as_str);

    let extension = text("path").and_then(|path| extension_of(path.trim()));
    if extension.as_deref().is_some_and(|extension| PYTHON_EXTENSIONS.contains(&extension)) {
        return true;
    }

    if let Some(label) = text(LANGUAGE).map(|label| label.trim().to_ascii_lowercase())
        && names_programming_language(&label)
    {
        return names_python(&label);
    }

    // Another extension proves nothing, because `path` may hold the name of a module, such as `shop.fees`. So the code
    // decides.
    if extension.is_some() {
        return text(&settings.content_column).is_some_and(may_be_python);
    }
    true
}

/// Returns the extension of a path, in lower case.
fn extension_of(path: &str) -> Option<String> {
    let file_name = path.rsplit(['/', '\\']).next()?;
    let (_, extension) = file_name.rsplit_once('.')?;
    Some(extension.to_ascii_lowercase())
}

/// Whether a label in the column `language` is the name of a programming language. Corpora of text put human languages
/// there.
fn names_programming_language(label: &str) -> bool {
    !names_human_language(label) && !UNHELPFUL_LABELS.contains(&label)
}

/// Whether a label looks like `en`, `pt-br` or `deu_latn`.
fn names_human_language(label: &str) -> bool {
    let (language, variant) = label.split_once(['_', '-']).unwrap_or((label, ""));
    if !language.bytes().all(|byte| byte.is_ascii_alphabetic()) || SHORT_NAMES.contains(&language) {
        return false;
    }

    let has_three_letters_and_script = language.len() == 3 && variant.len() == 4;
    language.len() == 2 || has_three_letters_and_script
}

fn names_python(label: &str) -> bool {
    ["py", "py3", "ipynb", "numpy"].contains(&label)
        || ["python", "jupyter", "notebook"].iter().any(|word| label.contains(word))
}

/// Whether a text has `def`, and parses as a module or as a single method.
fn may_be_python(content: &str) -> bool {
    if !content.contains("def ") {
        return false;
    }
    let is_module = python::with_module(&markup::normalize(content), |_| ()).is_ok();
    is_module || extraction::standalone(content, &Default::default()).is_some()
}

fn is_vendored(row: &Columns) -> bool {
    let Some(cell) = value_of(row, VENDORED) else { return false };
    cell == true || cell == 1 || cell.as_str().is_some_and(|text| text.eq_ignore_ascii_case("true"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn labels_and_paths_decide_what_is_skipped() {
        let python = "def f(x):\n    return x";
        for (row, expected) in [
            (json!({"language": "JavaScript", "content": python}), Some((1, 0))),
            (json!({"metadata.language": "Go"}), Some((1, 0))),
            (json!({"lang": "C#", "path": "a.cs"}), Some((1, 0))),
            (json!({"path": "a.rb", "content": "def f(x)\n  x\nend"}), Some((1, 0))),
            (json!({"language": "Python", "is_vendor": true}), Some((0, 1))),
            (json!({"language": "Starlark", "path": "rules.py", "is_vendor": false}), None),
            (json!({"language": "en", "content": "def f(:"}), None),
            (json!({"language": "deu_Latn"}), None),
            (json!({"language": "Jupyter Notebook"}), None),
            (json!({"path": "shop.fees", "content": python}), None),
            (json!({"path": "bin.d/tool"}), None),
        ] {
            let skipped = super::skip_of(row.as_object().expect("a row"), &Default::default());
            assert_eq!(skipped.map(|rows| (rows.other_language, rows.vendored)), expected, "{row}");
        }
    }
}
