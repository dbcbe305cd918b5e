//! The condition of `--where`, which chooses rows by their columns.
//!
//! The template engine minijinja evaluates the condition. That engine accepts comparisons that a user cannot have
//! meant, such as comparing an empty value with a number. So this module finds such comparisons in the text of the
//! condition and handles them itself.

mod scan;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

use minijinja::{Environment, Expression, UndefinedBehavior, value::Serde};
use serde_json::Value;
use tables::Columns;

use self::scan::{ConstantKind, compared_constants, is_followed_by, mask_strings, with_dotted_fields};

static ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Chainable);
    // Empty cells are passed as undefined, so that the filter `default` replaces them. `is none` must still be true for them.
    environment.add_test("none", |value: &minijinja::Value| value.is_none() || value.is_undefined());
    environment
});

/// Advice that is added to each error of minijinja.
const EXAMPLES: &str = "join conditions with `and`, `or` and `not`; examples: lines > 4 and not prints; 'sort' in function_name; meta.path is startingwith 'src/'";

/// If one of these tests follows a name, the user's condition already handles the case that the value is empty. The
/// tests are written without spaces and in lower case.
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
    /// The row meets the condition.
    Met,
    /// The row does not meet the condition.
    Failed,
    /// A column that the condition needs is empty. Such a row does not meet the condition either.
    Unknown,
}

/// A condition on the columns of a row. Here, a name is a column or a field in one, such as `meta.stars`.
pub struct Condition {
    /// The condition as the user wrote it.
    pub text: String,
    expression: Expression<'static, 'static>,
    /// The columns that the condition reads.
    pub columns: BTreeSet<String>,
    /// The names whose values must not be empty. minijinja would take an empty value for less than any number.
    required_names: Vec<String>,
    /// minijinja would silently compare a text with a number, so the types in these comparisons are checked first.
    comparisons: Vec<ComparisonWithConstant>,
    /// Whether the condition has `== none` or `!= none`. Empty values are then passed as none, and not as undefined.
    compares_with_none: bool,
}

/// A comparison such as `lines > 4` or `task == 'induction'`.
struct ComparisonWithConstant {
    name: String,
    constant: ConstantKind,
}

impl Condition {
    /// Compiles a condition on rows that have the `known` columns. The error is a message for the user.
    pub fn new(text: &str, known: &[impl AsRef<str>]) -> Result<Self, String> {
        let source = with_dotted_fields(text);
        let expression = ENVIRONMENT.compile_expression_owned(source.clone()).map_err(|error| describe(&error))?;
        let columns: BTreeSet<String> = expression.undeclared_variables(false).into_iter().collect();
        ensure_columns_exist(&columns, known)?;

        let code = mask_strings(&source);
        let mut required_names = Vec::new();
        let mut comparisons = Vec::new();
        let mut compares_with_none = false;

        let includes_fields = true;
        for name in expression.undeclared_variables(includes_fields) {
            for constant in compared_constants(&code, &name) {
                comparisons.push(ComparisonWithConstant { name: name.clone(), constant });
            }
            compares_with_none |= is_followed_by(&code, &name, &["==none", "!=none"]);
            if !is_followed_by(&code, &name, &TESTS_FOR_EMPTY) {
                required_names.push(name);
            }
        }

        Ok(Self { text: text.to_owned(), expression, columns, required_names, comparisons, compares_with_none })
    }

    /// Evaluates the condition. The error is a message for the user.
    pub fn check(&self, row: &Columns) -> Result<ConditionResult, String> {
        for comparison in &self.comparisons {
            comparison.check_types(row)?;
        }
        if self.required_names.iter().any(|name| value_of(row, name).is_none()) {
            return Ok(ConditionResult::Unknown);
        }

        let variables: BTreeMap<_, _> =
            self.columns.iter().map(|column| (column.clone(), self.variable_for(row, column))).collect();
        let value = self.expression.eval(minijinja::Value::from_object(variables)).map_err(|error| describe(&error))?;
        Ok(if value.is_true() { ConditionResult::Met } else { ConditionResult::Failed })
    }

    /// Converts a cell for minijinja. An empty cell or field becomes undefined, unless the condition compares with none.
    fn variable_for(&self, row: &Columns, column: &str) -> minijinja::Value {
        let cell = row.get(column).unwrap_or(&Value::Null);
        if self.compares_with_none {
            return Serde(cell).into();
        }

        match cell {
            Value::Null => minijinja::Value::UNDEFINED,
            Value::Object(fields) => {
                let filled_fields: BTreeMap<_, _> = fields.iter().filter(|(_, value)| !value.is_null()).collect();
                Serde(filled_fields).into()
            }
            _ => Serde(cell).into(),
        }
    }
}

impl ComparisonWithConstant {
    /// Fails with a message for the user if only one side of the comparison is a text.
    fn check_types(&self, row: &Columns) -> Result<(), String> {
        let name = &self.name;
        match value_of(row, name) {
            Some(Value::Number(_) | Value::Bool(_)) if self.constant == ConstantKind::Text => {
                Err(format!("`{name}` is no text; leave out the quotes"))
            }
            Some(Value::String(_)) if self.constant == ConstantKind::Number => {
                Err(format!("`{name}` is a text; use quotes, or `{name}|float`"))
            }
            _ => Ok(()),
        }
    }
}

/// Fails with a message for the user if one of the `used` columns is not `known`.
fn ensure_columns_exist(used: &BTreeSet<String>, known: &[impl AsRef<str>]) -> Result<(), String> {
    let known: BTreeSet<&str> = known.iter().map(AsRef::as_ref).filter(|name| !name.is_empty()).collect();
    let Some(unknown) = used.iter().find(|name| !known.contains(name.as_str())) else { return Ok(()) };

    let hint = match unknown.as_str() {
        "pass_rate" | "attempts" => "`case2code solve` adds it",
        "len" => "write `examples|length`",
        _ => "a text needs quotes, and a field of `meta` is written as `meta.path`",
    };
    let known_list = known.into_iter().collect::<Vec<_>>().join(", ");
    Err(format!("there is no column `{unknown}`; {hint}. The columns are: {known_list}"))
}

/// Returns the value of a column or a field, or `None` if it is empty.
fn value_of<'a>(row: &'a Columns, name: &str) -> Option<&'a Value> {
    let (column, field) = name.split_once('.').unwrap_or((name, ""));
    match row.get(column)? {
        Value::Null => None,
        Value::Object(fields) if !field.is_empty() => value_of(fields, field),
        value => Some(value),
    }
}

/// Turns an error of minijinja into a message for the user.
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
