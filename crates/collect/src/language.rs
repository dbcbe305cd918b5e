//! Finds the rows that a corpus marks as vendored, or as written in another language.

use records::SkippedRows;
use serde_json::Value;
use tables::Columns;

use super::{
    CollectSettings, Files,
    columns::{LANGUAGE, VENDORED, value_of},
};

pub(super) const OTHER_LANGUAGE: SkippedRows = SkippedRows { other_language: 1, vendored: 0 };
const PYTHON_EXTENSIONS: [&str; 5] = ["py", "pyw", "pyi", "py3", "ipynb"];
/// Other labels of two letters are those of human languages.
const SHORT_NAMES: [&str; 14] = ["go", "js", "ts", "rb", "rs", "sh", "md", "cs", "hs", "ml", "kt", "jl", "py", "qs"];

/// Counts the row if it is skipped.
pub(super) fn skip_of(row: &Columns, settings: &CollectSettings) -> Option<SkippedRows> {
    let text = |name| value_of(row, name).and_then(Value::as_str).map(|text| text.trim());
    let extension = text("path").and_then(|path| path.rsplit(['/', '\\']).next()?.rsplit_once('.'));
    let extension = extension.map(|(_, extension)| extension.to_ascii_lowercase());
    let is_python = match (extension, text(LANGUAGE).and_then(names_python)) {
        _ if settings.files == Files::Legacy => return None,
        (Some(extension), _) if PYTHON_EXTENSIONS.contains(&extension.as_str()) => true,
        (_, Some(is_python)) => is_python,
        // The column may hold something else than a path, such as the name of a module.
        (Some(_), None) => value_of(row, &settings.content_column).and_then(Value::as_str).is_some_and(may_be_python),
        (None, None) => true,
    };
    let is_vendored = value_of(row, VENDORED)
        .is_some_and(|it| it == true || it == 1 || it.as_str().is_some_and(|it| it.eq_ignore_ascii_case("true")));
    match is_python {
        false => Some(OTHER_LANGUAGE),
        true => {
            (is_vendored && settings.files == Files::Project).then_some(SkippedRows { other_language: 0, vendored: 1 })
        }
    }
}

/// `None` if the label is not that of a programming language, as in corpora of text.
fn names_python(label: &str) -> Option<bool> {
    let label = label.to_ascii_lowercase();
    let (code, variant) = label.split_once(['_', '-']).unwrap_or((&label, ""));
    let is_code = code.bytes().all(|byte| byte.is_ascii_alphabetic()) && !SHORT_NAMES.contains(&code);
    let is_human = is_code && (code.len() == 2 || code.len() == 3 && variant.len() == 4);
    if is_human || ["", "eng", "english", "unknown", "none", "null", "nan", "code"].contains(&label.as_str()) {
        return None;
    }
    Some(
        ["py", "py3", "ipynb", "numpy"].contains(&label.as_str())
            || ["python", "jupyter", "notebook"].iter().any(|it| label.contains(it)),
    )
}

fn may_be_python(content: &str) -> bool {
    let parses = |code: &str| python::with_module(&python::normalize(code), |_| ()).is_ok();
    content.contains("def ") && (parses(content) || python::standalone(content, &Default::default()).is_some())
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
            assert_eq!(skipped.map(|it| (it.other_language, it.vendored)), expected, "{row}");
        }
    }
}
