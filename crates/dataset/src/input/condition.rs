//! The expression of `--where`. minijinja evaluates it.

use std::{collections::BTreeSet, sync::LazyLock};

use minijinja::{Environment, Expression, UndefinedBehavior, value::Serde};
use serde_json::Value;
use tables::Columns;

static ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Chainable);
    // An empty value is undefined, so that `default` replaces it.
    environment.add_test("none", |value: &minijinja::Value| value.is_none() || value.is_undefined());
    environment
});

const EXAMPLES: &str = "join conditions with `and`, `or` and `not`; examples: lines > 4 and not prints; 'sort' in function_name; meta.path is startingwith 'src/'";

/// What follows a name that may be empty, without spaces and in lower case.
const TESTS_FOR_EMPTY: [&str; 10] = [
    "isnone",
    "isnotnone",
    "isdefined",
    "isnotdefined",
    "isundefined",
    "isnotundefined",
    "==none",
    "!=none",
    "|default",
    "|d(",
];

/// What a condition says about a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConditionResult {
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
    /// Whether it compares something with `none`.
    keeps_none: bool,
}

impl Condition {
    /// Compiles a condition on rows with these columns. The error is a message for the user.
    pub fn new(text: &str, known: &[impl AsRef<str>]) -> Result<Self, String> {
        let source = with_dotted_fields(text);
        let expression = ENVIRONMENT.compile_expression_owned(source.clone()).map_err(|error| describe(&error))?;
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
        let (code, names) = (without_texts(&source), expression.undeclared_variables(true));
        let is_tested =
            |name: &str, tests: &[&str]| uses(&code, name).any(|after| tests.iter().any(|it| after.starts_with(it)));
        let required = names.iter().filter(|name| !is_tested(name, &TESTS_FOR_EMPTY)).cloned().collect();
        let keeps_none = names.iter().any(|name| is_tested(name, &["==none", "!=none"]));
        let compared = names.iter().flat_map(|name| comparisons(&code, name)).collect();
        Ok(Self { text: text.to_owned(), compared, expression, columns, required, keeps_none })
    }

    /// Evaluates the condition. The error is a message for the user.
    pub fn check(&self, row: &Columns) -> Result<ConditionResult, String> {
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
            return Ok(ConditionResult::Unknown);
        }
        let cell = |name: &String| match row.get(name).unwrap_or(&Value::Null) {
            Value::Null if !self.keeps_none => minijinja::Value::UNDEFINED,
            Value::Object(fields) if !self.keeps_none => {
                Serde(fields.iter().filter(|(_, it)| !it.is_null()).collect::<std::collections::BTreeMap<_, _>>())
                    .into()
            }
            value => Serde(value).into(),
        };
        let cells = self.columns.iter().map(|name| (name.clone(), cell(name)));
        let cells = minijinja::Value::from_object(cells.collect::<std::collections::BTreeMap<_, _>>());
        let value = self.expression.eval(cells).map_err(|error| describe(&error))?;
        Ok(if value.is_true() { ConditionResult::Met } else { ConditionResult::Failed })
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

/// The condition with `_` for each byte between quotes.
fn without_texts(text: &str) -> String {
    let (mut code, mut quote, mut is_escaped) = (String::new(), None, false);
    for char in text.chars() {
        let is_inside = quote.is_some_and(|open| is_escaped || open != char);
        is_escaped = is_inside && !is_escaped && char == '\\';
        if is_inside {
            code += &"_".repeat(char.len_utf8());
        } else {
            quote = Some(char).filter(|it| quote.is_none() && "'\"".contains(*it));
            code.push(char);
        }
    }
    code
}

/// Writes `meta['stars']` as `meta.stars`, the form in which minijinja lists the fields that it reads.
fn with_dotted_fields(text: &str) -> String {
    let (code, mut text) = (without_texts(text), text.to_owned());
    for (start, _) in code
        .rmatch_indices('[')
        .filter(|(at, _)| code[..*at].ends_with(|it: char| it.is_alphanumeric() || "_]".contains(it)))
    {
        let Some(end) = code[start..].find(']').map(|length| start + length) else { continue };
        let name = text.get(start + 1..end).and_then(|it| it.strip_prefix(['\'', '"'])?.strip_suffix(['\'', '"']));
        let is_name = |it: &&str| {
            it.starts_with(char::is_alphabetic) && it.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
        };
        if let Some(field) = name.filter(is_name).map(|name| format!(".{name}")) {
            text.replace_range(start..=end, &field);
        }
    }
    text
}

/// What follows each use of a name, without spaces and in lower case.
fn uses<'a>(code: &'a str, name: &'a str) -> impl Iterator<Item = String> + 'a {
    let is_whole = |at: &usize| !code[..*at].ends_with(|it: char| it.is_alphanumeric() || "_.".contains(it));
    let starts = code.match_indices(name).map(|(at, _)| at).filter(is_whole);
    starts.map(|at| code[at + name.len()..].replace(' ', "").to_lowercase())
}

/// Finds where `name` is followed by a comparison with a text or a number.
fn comparisons(code: &str, name: &str) -> Vec<(String, bool)> {
    let constant = |after: String| {
        let first = after.strip_prefix(['<', '>', '=', '!'])?.trim_start_matches('=').chars().next()?;
        (first.is_ascii_digit() || "'\"".contains(first)).then(|| (name.to_owned(), !first.is_ascii_digit()))
    };
    uses(code, name).filter_map(constant).collect()
}

fn describe(error: &minijinja::Error) -> String {
    let detail = error.detail().map(|detail| format!(": {detail}")).unwrap_or_default();
    format!("{}{detail} ({EXAMPLES})", error.kind())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Condition, ConditionResult};

    fn check(text: &str) -> Result<ConditionResult, String> {
        let row = json!({"pass_rate": null, "lines": 5, "id": "a.py#3", "meta": {"path": "src/a.py"}, "shown": [1, 2]});
        let row = row.as_object().expect("a row");
        Condition::new(text, &row.keys().collect::<Vec<_>>())?.check(row)
    }

    #[test]
    fn an_empty_value_meets_no_comparison() {
        for (text, verdict) in [
            ("lines > 4 and shown|length == 2 and meta.path is startingwith 'src/'", ConditionResult::Met),
            ("lines > 5.5", ConditionResult::Failed),
            ("pass_rate < 0.3", ConditionResult::Unknown),
            ("pass_rate < 0.3 and id != 'none'", ConditionResult::Unknown),
            ("meta.stars < 3", ConditionResult::Unknown),
            ("pass_rate is none or pass_rate > 0.3", ConditionResult::Met),
            ("meta.stars is undefined", ConditionResult::Met),
            ("pass_rate == None", ConditionResult::Met),
            ("'x is None:' not in id and pass_rate < 0.3", ConditionResult::Unknown),
            ("meta.stars is none and pass_rate < 0.3", ConditionResult::Unknown),
            ("meta['stars'] < 3", ConditionResult::Unknown),
            ("pass_rate is defined and pass_rate < 0.3", ConditionResult::Failed),
            ("pass_rate|default(1) < 0.3", ConditionResult::Failed),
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
