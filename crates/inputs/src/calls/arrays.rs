//! Decides which numpy arrays and pandas data frames are accepted as arguments of the calls found in a repository. One
//! is accepted only if its constructor is certain not to raise an error.

use python::{AllowedImports, Module, imports_of, literals::Literal};

use super::value::{GlobalName, StaticArguments, StaticValue};

const PACKAGES: [&str; 2] = ["numpy", "pandas"];
/// A larger array would give a result that is too long for a prompt.
const MAX_ENTRIES: i64 = 36;

/// A test of whether a value can be an entry of an array.
type EntryTest = fn(&StaticValue) -> bool;

/// Returns the value of `np.nan` or `np.inf`, and `None` for any other attribute.
pub(super) fn constant(owner: &GlobalName, attribute: &str) -> Option<StaticValue> {
    let is_constant = matches!(attribute, "nan" | "inf") && &*owner.module == "numpy" && owner.attributes.is_empty();
    is_constant.then(|| StaticValue::Code(format!("float('{attribute}')")))
}

/// Turns `dtype=np.float32` into `dtype='float32'`, and `dtype=float` into `dtype='float'`.
pub(super) fn spell_dtype(arguments: &mut StaticArguments) {
    for (_, dtype) in arguments.keywords.iter_mut().filter(|(name, _)| name == "dtype") {
        match dtype {
            StaticValue::Global(name) if &*name.module == "numpy" => {
                *dtype = StaticValue::of_text(name.attributes.as_str())
            }
            StaticValue::Code(name) => *dtype = StaticValue::of_text(name.as_str()),
            _ => {}
        }
    }
}

/// Whether a function of numpy or pandas is certain to accept the arguments.
pub(super) fn is_valid(function: &str, arguments: &StaticArguments) -> bool {
    let known_keywords: &[&str] = match function {
        "pandas.DataFrame" => &["dtype", "index", "columns"],
        "pandas.Series" => &["dtype", "index", "name"],
        _ => &["dtype"],
    };
    if arguments.keywords.iter().any(|(name, _)| !known_keywords.contains(&name.as_str())) {
        return false;
    }
    let Some(fits) = entry_test(keyword(arguments, "dtype")) else { return false };

    match (function, &arguments.positional[..]) {
        ("numpy.array" | "numpy.asarray", [values]) => shape(values, fits).is_some(),
        ("numpy.zeros" | "numpy.ones", [StaticValue::Tuple(lengths)]) => is_small(lengths),
        ("numpy.eye", [length]) => is_small(&[length.clone(), length.clone()]),
        ("numpy.zeros" | "numpy.ones" | "numpy.arange", [length]) => is_length(length),
        ("numpy.arange", [start, stop]) => is_length(start) && is_length(stop),
        ("numpy.linspace", [start, stop, length]) => is_number(start) && is_number(stop) && is_length(length),
        ("pandas.Series", [values]) => {
            length(values, fits).is_some_and(|rows| labels_fit(arguments, "index", rows))
                && keyword(arguments, "name").is_none_or(is_scalar)
        }
        ("pandas.DataFrame", [data]) => is_valid_frame(data, arguments, fits),
        _ => false,
    }
}

fn keyword<'a>(arguments: &'a StaticArguments, wanted: &str) -> Option<&'a StaticValue> {
    arguments.keywords.iter().find(|(name, _)| name == wanted).map(|(_, value)| value)
}

/// Returns the test for the entries of an array with this `dtype`, or `None` if the `dtype` is not known here.
fn entry_test(dtype: Option<&StaticValue>) -> Option<EntryTest> {
    let Some(dtype) = dtype else { return Some(is_scalar) };
    match dtype.text()? {
        "float" | "float32" | "float64" => Some(is_number),
        "int" | "int32" | "int64" => Some(|entry| entry.integer().is_some_and(|number| i32::try_from(number).is_ok())),
        "uint8" => Some(|entry| entry.integer().is_some_and(|number| u8::try_from(number).is_ok())),
        _ => None,
    }
}

/// Whether the keyword argument `axis` is missing, or is a list of `count` labels.
fn labels_fit(arguments: &StaticArguments, axis: &str, count: usize) -> bool {
    keyword(arguments, axis).is_none_or(|labels| length(labels, is_scalar) == Some(count))
}

/// Whether `DataFrame` is certain to accept `data`. The data must be a matrix, or else contain the column names, as a
/// dict of columns or a list of records does.
fn is_valid_frame(data: &StaticValue, arguments: &StaticArguments, fits: EntryTest) -> bool {
    if let Some(&[columns, rows]) = shape(data, fits).as_deref() {
        return labels_fit(arguments, "columns", columns) && labels_fit(arguments, "index", rows);
    }
    keyword(arguments, "columns").is_none()
        && named_rows(data, fits).is_some_and(|rows| labels_fit(arguments, "index", rows))
}

/// The number of rows in a dict of columns, or in a list of records with the same fields.
fn named_rows(data: &StaticValue, fits: EntryTest) -> Option<usize> {
    match data {
        StaticValue::Dict(columns) => {
            let (_, first_column) = columns.first()?;
            let rows = length(first_column, fits)?;
            let is_column = |(name, values): &(StaticValue, StaticValue)| {
                name.text().is_some() && length(values, fits) == Some(rows)
            };
            columns.iter().all(is_column).then_some(rows)
        }
        StaticValue::List(records) => {
            let field_names = records.first()?.items();
            let is_record = |record: &StaticValue| {
                let StaticValue::Dict(fields) = record else { return false };
                record.items() == field_names && fields.iter().all(|(name, value)| name.text().is_some() && fits(value))
            };
            records.iter().all(is_record).then_some(records.len())
        }
        _ => None,
    }
}

/// The length of a flat list whose entries fit.
fn length(value: &StaticValue, fits: EntryTest) -> Option<usize> {
    let [length] = shape(value, fits)?[..] else { return None };
    Some(length)
}

/// The lengths of nested lists, from the inside out. `None` if the rows differ, or an entry does not fit.
fn shape(value: &StaticValue, fits: EntryTest) -> Option<Vec<usize>> {
    let (StaticValue::List(rows) | StaticValue::Tuple(rows)) = value else {
        // A single entry has no dimensions.
        return fits(value).then(Vec::new);
    };
    let Some((first, others)) = rows.split_first() else { return Some(vec![0]) };

    let mut lengths = shape(first, fits)?;
    if others.iter().any(|row| shape(row, fits).as_ref() != Some(&lengths)) {
        return None;
    }
    lengths.push(rows.len());
    Some(lengths)
}

fn is_length(value: &StaticValue) -> bool {
    value.integer().is_some_and(|length| (0..=MAX_ENTRIES).contains(&length))
}

/// Whether an array with these lengths has at most three dimensions and [`MAX_ENTRIES`] entries.
fn is_small(lengths: &[StaticValue]) -> bool {
    let entries = || lengths.iter().filter_map(StaticValue::integer).product::<i64>();
    lengths.len() <= 3 && lengths.iter().all(is_length) && entries() <= MAX_ENTRIES
}

fn is_number(value: &StaticValue) -> bool {
    match value {
        StaticValue::Code(source) => source.trim_start_matches('-').starts_with("float("),
        _ => matches!(value, StaticValue::Literal(Literal::Int(_) | Literal::Float(_))),
    }
}

fn is_scalar(value: &StaticValue) -> bool {
    is_number(value) || matches!(value, StaticValue::Literal(Literal::Str(_) | Literal::Bool(_) | Literal::None))
}

/// For each of the [`PACKAGES`], the expression by which an input can name it, such as `np`.
#[derive(Default)]
pub(super) struct Aliases {
    by_package: [Option<String>; 2],
}

impl Aliases {
    /// `context` is the code around the function, and `code` is the function itself.
    pub fn of(context: &Module, code: &str) -> Self {
        let allowed = AllowedImports::all();
        let imports: Vec<_> =
            context.statements.iter().flat_map(|statement| imports_of(statement.node, &allowed)).collect();

        let alias_of = |package: &str| match imports.iter().find(|(_, import)| import.full_name() == package) {
            Some((alias, _)) => Some((*alias).to_owned()),
            // Only the body of the function imports the package, so an input has to import it itself.
            None if python::imports_package(code, &[package]) => Some(format!("__import__('{package}')")),
            None => None,
        };
        Self { by_package: PACKAGES.map(alias_of) }
    }

    /// Replaces `__import__('numpy')` and the like in the source of an argument with the program's aliases. Returns
    /// `None` if the source needs a package that the program does not import, because the sandbox may lack that
    /// package.
    pub fn applied_to(&self, mut source: String) -> Option<String> {
        for (package, alias) in PACKAGES.iter().zip(&self.by_package) {
            let import = format!("__import__('{package}')");
            if source.contains(&import) {
                source = source.replace(&import, alias.as_ref()?);
            }
        }
        Some(source)
    }
}

#[cfg(test)]
mod tests {
    use records::Function;

    use crate::calls::doctest_calls;

    /// What is recorded of an argument in a doctest.
    fn recorded(context: &str, argument: &str) -> Option<String> {
        let doctest = format!("    >>> import numpy, pandas\n    >>> f({argument})\n");
        let code = format!("def f(x):\n    '''\n{doctest}    '''\n    return x\n");
        let function = Function { name: "f".into(), context: context.into(), code, ..Function::default() };
        doctest_calls(&function).pop().map(|mut call| call.arguments.remove(0).1)
    }

    const IMPORTS: &str = "import numpy as np\nimport pandas as pd\n";

    #[test]
    fn arrays_and_frames_get_the_names_of_the_program() {
        for (argument, expected) in [
            ("numpy.array([[1, 2], [3, 4]])", "np.array([[1, 2], [3, 4]])"),
            ("np.array([1.5, np.nan], dtype=np.float32)", "np.array([1.5, float('nan')], dtype='float32')"),
            ("[np.zeros((2, 3)), numpy.arange(4)]", "[np.zeros((2, 3)), np.arange(4)]"),
            ("pandas.DataFrame({'a': [1, 2], 'b': ['x', None]})", "pd.DataFrame({'a': [1, 2], 'b': ['x', None]})"),
        ] {
            assert_eq!(recorded(IMPORTS, argument).as_deref(), Some(expected));
        }
    }

    #[test]
    fn an_array_imports_its_package_if_only_the_body_does() {
        let doctest = "    >>> import numpy\n    >>> f(numpy.array([1, 2]))\n";
        let code = format!("def f(x):\n    '''\n{doctest}    '''\n    import numpy as np\n    return np.cumsum(x)\n");
        let calls = doctest_calls(&Function { name: "f".into(), code, ..Function::default() });
        assert_eq!(calls[0].arguments[0].1, "__import__('numpy').array([1, 2])");
    }

    #[test]
    fn frames_may_have_rows_and_labels() {
        for argument in [
            "pd.DataFrame([['x', 2]], columns=['k', 'v'])",
            "pd.DataFrame([{'k': 'a'}, {'k': 'b'}], index=[3, 4])",
            "pd.Series([1, 2], index=['a', 'b'], name='sold')",
        ] {
            assert_eq!(recorded(IMPORTS, argument).as_deref(), Some(argument));
        }
    }

    #[test]
    fn an_array_that_was_changed_is_not_recorded() {
        let after = |statement: &str| recorded(&format!("{IMPORTS}a = np.eye(2)\n{statement}\n"), "a");
        assert_eq!(after("print(a.sum())").as_deref(), Some("np.eye(2)"));
        for change in ["a.flat[0] = 3", "a.shape = 4", "a[0].fill(3)", "np.fill_diagonal(a, 2)", "a *= 2"] {
            assert_ne!(after(change).as_deref(), Some("np.eye(2)"), "{change}");
        }
    }

    #[test]
    fn what_might_fail_is_not_recorded() {
        for argument in [
            "np.array([[1, 2], [3]])",
            "np.array([300], dtype=np.uint8)",
            "np.array(['a'], dtype=float)",
            "np.zeros(10**12)",
            "pd.DataFrame([['x', 2]], columns=['k'])",
            "pd.Series([1, 2], index=['a'])",
            "pd.DataFrame({'a': [1, 2], 'b': [3]})",
        ] {
            assert_eq!(recorded(IMPORTS, argument), None, "{argument}");
        }
        assert_eq!(recorded("", "numpy.array([1])"), None);
    }
}
