//! Reads the cases of a test from its decorator `pytest.mark.parametrize`.

use ruff_python_ast::Expr;

use super::{evaluate::Environment, scan::last_name, value::StaticValue};

/// The names of some parameters of a test, and their values in each case.
pub(super) struct ParametrizedCases {
    names: Vec<String>,
    /// There is at least one case, and each has one value for each name.
    cases: Vec<Vec<StaticValue>>,
}

impl ParametrizedCases {
    /// Returns `None` if the decorator is another one, or if none of its cases is known.
    pub fn of(decorator: &Expr, variables: &Environment) -> Option<Self> {
        let call = decorator.as_call_expr().filter(|call| last_name(&call.func) == "parametrize")?;
        // With `indirect`, the values go to fixtures, and the test gets something else.
        if call.arguments.find_keyword("indirect").is_some() {
            return None;
        }

        // The names are either one text with commas, or a list of texts.
        let header = variables.value(call.arguments.find_argument_value("argnames", 0)?);
        let names: Vec<String> = match header.text() {
            Some(text) => text.replace(',', " ").split_whitespace().map(str::to_owned).collect(),
            None => header.items()?.iter().map(|name| name.text().map(str::to_owned)).collect::<Option<_>>()?,
        };

        // With a single name in a text, each case is the value itself and no tuple.
        let has_bare_values = names.len() == 1 && header.text().is_some();
        let entries = variables.items(call.arguments.find_argument_value("argvalues", 1)?)?;
        let cases =
            entries.into_iter().filter_map(|entry| if has_bare_values { Some(vec![entry]) } else { entry.items() });
        let cases: Vec<_> = cases.filter(|values| values.len() == names.len()).collect();

        if cases.is_empty() { None } else { Some(Self { names, cases }) }
    }

    pub fn has(&self, parameter: &str) -> bool {
        self.names.iter().any(|name| name == parameter)
    }

    pub fn count(&self) -> usize {
        self.cases.len()
    }

    /// Binds the parameters to the values of one case. After the last case, the first one follows again.
    pub fn bind(&self, case_number: usize, variables: &mut Environment) {
        for (name, value) in self.names.iter().zip(&self.cases[case_number % self.cases.len()]) {
            variables.bind(name, value.clone());
        }
    }
}
