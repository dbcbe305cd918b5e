//! The expression of `--where`. minijinja evaluates it.

use std::{collections::BTreeSet, sync::LazyLock};

use minijinja::{Environment, Expression, UndefinedBehavior, value::Serde};
use serde_json::Value;
use tables::Columns;

static ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Chainable);
    environment
});

const EXAMPLES: &str = "join conditions with `and`, `or` and `not`; examples: lines > 4 and not prints; 'sort' in function_name; meta.path is startingwith 'src/'";

/// What a condition says about a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The row meets it.
    Met,
    /// It does not.
    Failed,
    /// A column that it names is empty, so it is not met.
    Unknown,
}

/// A condition on the columns of a row.
pub struct Condition {
    /// As the user wrote it.
    pub text: String,
    expression: Expression<'static, 'static>,
    /// The columns that it reads.
    pub columns: BTreeSet<String>,
    /// The columns and fields, such as `meta.stars`, that must not be empty. minijinja would take an empty value for
    /// less than any number.
    required: Vec<String>,
    /// The columns and fields that are compared with a constant, and whether that is a text. minijinja would compare a
    /// text with a number without a word.
    compared: Vec<(String, bool)>,
}

impl Condition {
    /// Compiles a condition on rows with these columns. The error is a message for the user.
    pub fn new(text: &str, known: &[impl AsRef<str>]) -> Result<Self, String> {
        let expression = ENVIRONMENT.compile_expression_owned(text.to_owned()).map_err(|error| describe(&error))?;
        let columns: BTreeSet<String> = expression.undeclared_variables(false).into_iter().collect();
        let known: BTreeSet<&str> = known.iter().map(AsRef::as_ref).filter(|name| !name.is_empty()).collect();
        if let Some(unknown) = columns.iter().find(|name| !known.contains(name.as_str())) {
            let hint = match unknown.as_str() {
                "pass_rate" | "attempts" => "`case2code solve` adds it",
                "len" => "write `examples|length`",
                _ => "a text needs quotes, and a field of `meta` is written as `meta.path`",
            };
            let known = known.into_iter().collect::<Vec<_>>().join(", ");
            return Err(format!("there is no column `{unknown}`; {hint}. The columns are: {known}"));
        }
        let words: Vec<&str> = text.split(|it: char| !it.is_alphanumeric() && !"_'\"".contains(it)).collect();
        let tests_for_empty = ["none", "None", "defined", "undefined", "default"].iter().any(|it| words.contains(it));
        let required = expression.undeclared_variables(true).into_iter().filter(|_| !tests_for_empty).collect();
        let compared =
            expression.undeclared_variables(true).into_iter().flat_map(|name| comparisons(text, name)).collect();
        Ok(Self { text: text.to_owned(), compared, expression, columns, required })
    }

    /// Evaluates the condition. The error is a message for the user.
    pub fn check(&self, row: &Columns) -> Result<Verdict, String> {
        for (name, with_text) in &self.compared {
            match (value_of(row, name), with_text) {
                (Some(Value::Number(_) | Value::Bool(_)), true) => {
                    return Err(format!("`{name}` is no text; leave out the quotes"));
                }
                (Some(Value::String(_)), false) => {
                    return Err(format!("`{name}` is a text; use quotes, or `{name}|float`"));
                }
                _ => {}
            }
        }
        if self.required.iter().any(|name| value_of(row, name).is_none()) {
            return Ok(Verdict::Unknown);
        }
        let cell = |name: &String| minijinja::Value::from(Serde(row.get(name).unwrap_or(&Value::Null)));
        let cells = self.columns.iter().map(|name| (name.clone(), cell(name)));
        let cells = minijinja::Value::from_object(cells.collect::<std::collections::BTreeMap<_, _>>());
        let value = self.expression.eval(cells).map_err(|error| describe(&error))?;
        Ok(if value.is_true() { Verdict::Met } else { Verdict::Failed })
    }
}

/// The value of a column or a field, unless it is empty.
fn value_of<'a>(row: &'a Columns, name: &str) -> Option<&'a Value> {
    let (column, field) = name.split_once('.').unwrap_or((name, ""));
    match row.get(column)? {
        Value::Null => None,
        Value::Object(fields) if !field.is_empty() => value_of(fields, field),
        value => Some(value),
    }
}

/// Finds where `name` is followed by a comparison with a text or a number.
fn comparisons(text: &str, name: String) -> Vec<(String, bool)> {
    let constant = |(at, _): (usize, &str)| {
        let is_whole = !text[..at].ends_with(|it: char| it.is_alphanumeric() || "_.".contains(it));
        let is_quoted = text[..at].matches(['\'', '"']).count() % 2 == 1;
        let rest = text[at + name.len()..]
            .trim_start()
            .strip_prefix(['<', '>', '=', '!'])
            .filter(|_| is_whole && !is_quoted)?;
        let first = rest.trim_start_matches(['=', ' ']).chars().next()?;
        (first.is_ascii_digit() || "'\"".contains(first)).then(|| (name.clone(), !first.is_ascii_digit()))
    };
    text.match_indices(&name).filter_map(constant).collect()
}

fn describe(error: &minijinja::Error) -> String {
    let detail = error.detail().map(|detail| format!(": {detail}")).unwrap_or_default();
    format!("{}{detail} ({EXAMPLES})", error.kind())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Condition, Verdict};

    fn check(text: &str) -> Result<Verdict, String> {
        let row = json!({"pass_rate": null, "lines": 5, "id": "a.py#3", "meta": {"path": "src/a.py"}, "shown": [1, 2]});
        let row = row.as_object().expect("a row");
        Condition::new(text, &row.keys().collect::<Vec<_>>())?.check(row)
    }

    #[test]
    fn an_empty_value_meets_no_comparison() {
        for (text, verdict) in [
            ("lines > 4 and shown|length == 2 and meta.path is startingwith 'src/'", Verdict::Met),
            ("lines > 5.5", Verdict::Failed),
            ("pass_rate < 0.3", Verdict::Unknown),
            ("pass_rate < 0.3 and id != 'none'", Verdict::Unknown),
            ("meta.stars < 3", Verdict::Unknown),
            ("pass_rate is none or pass_rate > 0.3", Verdict::Met),
            ("meta.stars is undefined", Verdict::Met),
        ] {
            assert_eq!(check(text), Ok(verdict), "{text}");
        }
    }

    #[test]
    fn mistakes_are_named() {
        for (text, message) in [
            ("line > 4", "no column `line`"),
            ("lines < '3'", "leave out the quotes"),
            ("meta.path == 3", "is a text"),
            ("lines = 4", "syntax error"),
            ("", "syntax error"),
            ("id.startswith('a')", "unknown method"),
        ] {
            assert!(check(text).is_err_and(|error| error.contains(message)), "{text}: {:?}", check(text));
        }
    }
}
