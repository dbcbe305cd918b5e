//! Finds out how exact the floats of a computation are. Only the syntax tree decides, so a comment or a docstring that
//! mentions `float32` has no effect.

use ruff_python_ast::{Expr, ExprCall, Stmt};
use ruff_text_size::{Ranged, TextRange};

use crate::{
    Module,
    scope::defined_names,
    statement::is_import,
    syntax::{Nodes, first_name, last_name, text_of},
    with_module,
};

/// The kinds of computations, from the most to the least exact. So `max` returns the lower of two precisions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precision {
    #[default]
    Double,
    LinearAlgebra,
    Single,
    Half,
}

/// The names with which code asks for a lower precision.
const NAMES: [(&str, Precision); 4] = [
    ("linalg", Precision::LinearAlgebra),
    ("float32", Precision::Single),
    ("complex64", Precision::Single),
    ("float16", Precision::Half),
];

impl Precision {
    /// The relative difference that rounding may cause, beyond that of ordinary floats.
    pub fn tolerance(self) -> f64 {
        match self {
            Self::Double | Self::LinearAlgebra => 0.0,
            Self::Single => 1e-5,
            Self::Half => 4e-3,
        }
    }

    /// The rounding error that may remain in a sum that should be 0, relative to the size of its terms.
    pub fn residue(self) -> f64 {
        match self {
            Self::Double => 0.0,
            Self::LinearAlgebra => 1e-12,
            Self::Single => 1e-6,
            Self::Half => 1e-4,
        }
    }

    /// Returns the lowest precision that a program computes with.
    pub fn of_program(code: &str) -> Self {
        Self::find_in(code, |module| {
            let nodes = Nodes::of_module(module);
            let imports = || nodes.statements.iter().copied().filter(|statement| is_import(statement));

            // An attribute counts only if it belongs to something imported. `options.float16` is no type of numpy.
            let imported_names = Vec::from_iter(imports().flat_map(defined_names));
            let is_attribute_of_variable =
                |node: &Expr| node.is_attribute_expr() && !imported_names.contains(&first_name(node));
            let mut expressions = nodes.expressions.clone();
            expressions.retain(|node| !is_attribute_of_variable(node));

            let lowest_in_expressions = Self::used_in(&expressions);
            imports().flat_map(name_parts_in_import).map(Self::named).fold(lowest_in_expressions, Self::max)
        })
    }

    /// Returns the lowest precision among some values, which are the arguments of a call or a result.
    pub fn of_values(source: &str) -> Self {
        Self::find_in(&format!("f({source}\n)"), |module| {
            // The first expression is the call of `f` around the values. It is left out, because a keyword `dtype` of
            // that call is a parameter of the function and no option of numpy.
            Self::used_in(Nodes::of_module(module).expressions.get(1..).unwrap_or_default())
        })
    }

    /// Parses `source` and passes it to `find`. Most sources contain none of the [`NAMES`], and need not be parsed.
    fn find_in(source: &str, find: impl FnOnce(&Module) -> Self) -> Self {
        let may_have_lower_precision = NAMES.iter().any(|(name, _)| source.contains(name));
        if may_have_lower_precision { with_module(source, find).unwrap_or_default() } else { Self::Double }
    }

    fn named(name: &str) -> Self {
        NAMES.iter().find(|(known, _)| *known == name).map_or(Self::Double, |(_, precision)| *precision)
    }

    /// Returns the lowest precision that is mentioned in the expressions. Type checks such as `isinstance(x,
    /// np.float32)` are ignored.
    fn used_in(expressions: &[&Expr]) -> Self {
        let type_tests: Vec<TextRange> =
            expressions.iter().filter(|expression| is_type_test(expression)).map(|test| test.range()).collect();
        let is_in_type_test = |expression: &Expr| type_tests.iter().any(|test| test.contains_range(expression.range()));

        let computations = expressions.iter().copied().filter(|expression| !is_in_type_test(expression));
        computations.map(Self::named_by).max().unwrap_or_default()
    }

    fn named_by(expression: &Expr) -> Self {
        match expression {
            Expr::Attribute(attribute) => Self::named(&attribute.attr),
            Expr::Call(call) => dtype_texts(call).map(|text| Self::named(&text)).max().unwrap_or_default(),
            _ => Self::Double,
        }
    }
}

/// Whether an expression only asks for the type of a value, as in `a.dtype == np.float16`.
fn is_type_test(expression: &Expr) -> bool {
    match expression {
        Expr::Compare(comparison) => last_name(comparison.first_operand()) == "dtype",
        Expr::Call(call) => matches!(last_name(&call.func), "isinstance" | "issubdtype"),
        _ => false,
    }
}

/// Returns the strings with which a call may name a type of numpy, as in `astype("float32")` or `dtype="float32"`.
fn dtype_texts(call: &ExprCall) -> impl Iterator<Item = String> {
    let positional = &call.arguments.args[..];
    let by_position = if matches!(last_name(&call.func), "astype" | "dtype") {
        positional
    } else if matches!(first_name(&call.func), "np" | "numpy") {
        // The first argument is the data or the shape, as in `np.zeros(3, 'float32')`.
        positional.get(1..).unwrap_or_default()
    } else {
        &[]
    };
    let by_keyword = call.arguments.find_keyword("dtype").map(|keyword| &keyword.value);

    let dtypes = by_position.iter().chain(by_keyword);
    dtypes.flat_map(|dtype| Nodes::of_expression(dtype).expressions).filter_map(text_of)
}

/// Returns the parts of all dotted names in an import statement.
fn name_parts_in_import(statement: &Stmt) -> Vec<&str> {
    let (module, aliases) = match statement {
        Stmt::Import(import) => (None, &import.names),
        Stmt::ImportFrom(import) => (import.module.as_deref(), &import.names),
        _ => return Vec::new(),
    };
    let dotted_names = module.into_iter().chain(aliases.iter().map(|alias| alias.name.as_str()));
    dotted_names.flat_map(|name| name.split('.')).collect()
}

#[cfg(test)]
mod tests {
    use super::Precision::{self, *};

    #[test]
    fn only_code_that_computes_sets_the_precision() {
        let cases = [
            ("return np.asarray(a, dtype=np.float32)", Single),
            ("return a.astype('float16')", Half),
            ("return np.zeros(3, 'complex64')", Single),
            ("return np.linalg.norm(a)", LinearAlgebra),
            ("from numpy.linalg import norm", LinearAlgebra),
            ("'Also takes np.float16.'", Double),
            ("return a  # not np.float16", Double),
            ("raise ValueError('np.float16 is too coarse')", Double),
            ("return a + '#' if a else np.float32(1)", Single),
            ("b: np.float16 = a", Double),
            ("return 2.5 if a.float16 else 4.5", Double),
            ("return isinstance(a, np.float16) or a.dtype == np.float32", Double),
        ];
        for (body, expected) in cases {
            assert_eq!(
                Precision::of_program(&format!("import numpy as np\ndef f(a):\n    {body}\n")),
                expected,
                "{body}"
            );
        }
    }

    #[test]
    fn a_text_among_the_values_sets_no_precision() {
        let cases = [
            ("a=np.array([1.5], dtype='float32')", Single),
            ("pd.DataFrame({'a': [1.5]}).astype({'a': 'float16'})", Half),
            ("name='np.float16', dtype='float16'", Double),
            ("np.array(['float16'])", Double),
        ];
        for (values, expected) in cases {
            assert_eq!(Precision::of_values(values), expected, "{values}");
        }
    }
}
