//! Reads the arguments of a call, and distinguishes data from other code. *Data* is a value that is written out, such
//! as `[1, 2]` or `Decimal('1.5')`.

use std::borrow::Cow;

use python::{dict_of, literals::repr::to_expression, with_module};
use records::Call;
use ruff_python_ast::{self as ast, Expr, Number, Operator, UnaryOp};
use ruff_text_size::Ranged;

use super::names::ProgramNames;

/// The names that data may use. Each row has some names, separated by spaces, and the import that they need.
const NAMES: [(&str, &str); 10] = [
    ("set frozenset dict list tuple range bytes bytearray float complex Ellipsis", ""),
    ("inf nan", "from math import inf, nan\n"),
    ("math.inf math.nan", "import math\n"),
    ("Counter OrderedDict deque", "from collections import Counter, OrderedDict, deque\n"),
    ("Decimal", "from decimal import Decimal\n"),
    ("decimal.Decimal", "import decimal\n"),
    ("fractions.Fraction", "import fractions\n"),
    ("Fraction", "from fractions import Fraction\n"),
    ("datetime.date datetime.time datetime.datetime datetime.timedelta datetime.timezone.utc", "import datetime\n"),
    ("np.array np.inf np.nan", "import numpy as np\n"),
];

/// The arguments of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arguments {
    /// The name and the source of each argument. The source of a keyword argument is in parentheses. All positional
    /// arguments form one list with the name `*`.
    pub call: Call,
    /// The imports that the arguments need. `None` unless they are data.
    pub imports: Option<String>,
    /// Whether the data uses names of the program.
    pub needs_program: bool,
}

/// What data stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// Arguments may have operators, as `[0] * 3` does, and may pass the program's variables and functions.
    Arguments,
    /// A result must be worked out, so it may have neither.
    Result,
}

impl Arguments {
    /// Reads what stands between the parentheses of a call.
    pub fn parse(text: &str) -> Option<Self> {
        Self::parse_for(text, &ProgramNames::default())
    }

    /// Like [`Self::parse`], but data may also use these names.
    pub fn parse_for(text: &str, names: &ProgramNames) -> Option<Self> {
        Self::read(text, Purpose::Arguments, names)
    }

    /// Returns the arguments without the parentheses that `parse` has put around the source of each keyword argument.
    pub fn without_brackets(self) -> Call {
        let unwrapped = |source: &str| Some(source.strip_prefix('(')?.strip_suffix(')')?.to_owned());
        self.call.into_iter().map(|(name, source)| (name, unwrapped(&source).unwrap_or(source))).collect()
    }

    /// Writes the arguments as a Python dict, the form of an entry in the list `examples` in which a model writes its
    /// inputs.
    pub fn entry(&self) -> String {
        dict_of(&self.call)
    }

    /// Whether all values are written out.
    pub fn is_data(&self) -> bool {
        self.imports.is_some()
    }

    fn read(text: &str, purpose: Purpose, names: &ProgramNames) -> Option<Self> {
        let source = format!("f({text}\n)");
        with_expression(&source, |expression| {
            // A text such as `1)(2` makes the callee something other than `f`.
            let call = expression.as_call_expr().filter(|call| call.func.is_name_expr())?;

            let mut check = DataCheck { source: &source, purpose, names, imports: String::new(), needs_program: false };
            let is_data = check.are_data(argument_values(&call.arguments));
            let DataCheck { imports, needs_program, .. } = check;
            Some(Self {
                call: named_sources(&call.arguments, &source),
                imports: is_data.then_some(imports),
                needs_program,
            })
        })
    }
}

/// Parses a text such as `[1, 2]` as one value. A calculation such as `1 + 2` gives `None`.
///
/// The value is returned as the only argument of a call, so that the sandbox can build it like any other input.
pub fn value(text: &str, names: &ProgramNames) -> Option<Arguments> {
    // Python prints an enum's member and a `defaultdict` in forms that are no code.
    let is_printed_form = text.contains("defaultdict(") || (text.contains('<') && !is_expression(text.trim()));
    let text = if is_printed_form { Cow::Owned(to_expression(text)) } else { Cow::Borrowed(text) };
    if !is_expression(text.trim()) {
        return None;
    }
    Arguments::read(&format!("({text}\n)"), Purpose::Result, names).filter(Arguments::is_data)
}

/// Returns the arguments in the form of [`Arguments::call`].
fn named_sources(arguments: &ast::Arguments, source: &str) -> Call {
    let mut call = Vec::new();
    if !arguments.args.is_empty() {
        let values: Vec<&str> = arguments.args.iter().map(|value| &source[value.range()]).collect();
        call.push(("*".to_owned(), format!("[{}]", values.join(", "))));
    }
    for keyword in &arguments.keywords {
        let name = keyword.arg.as_ref().map_or("**".to_owned(), ToString::to_string);
        call.push((name, format!("({})", &source[keyword.value.range()])));
    }
    call
}

fn argument_values(arguments: &ast::Arguments) -> impl Iterator<Item = &Expr> {
    arguments.args.iter().chain(arguments.keywords.iter().map(|keyword| &keyword.value))
}

/// Parses `source` and passes it to `work`. Returns `None` unless the source is exactly one expression.
pub(super) fn with_expression<R>(source: &str, work: impl FnOnce(&Expr) -> Option<R>) -> Option<R> {
    let found = with_module(source, |module| match &module.statements[..] {
        [only] => work(&only.node.as_expr_stmt()?.value),
        _ => None,
    });
    found.ok()?
}

fn is_expression(source: &str) -> bool {
    with_expression(source, |_| Some(())).is_some()
}

/// Checks whether expressions are data, and collects the imports that they need on the way.
struct DataCheck<'a> {
    source: &'a str,
    purpose: Purpose,
    names: &'a ProgramNames,
    imports: String,
    needs_program: bool,
}

impl DataCheck<'_> {
    fn are_data<'e>(&mut self, expressions: impl IntoIterator<Item = &'e Expr>) -> bool {
        expressions.into_iter().all(|expression| self.is_data(expression))
    }

    fn is_data(&mut self, expression: &Expr) -> bool {
        let allows_arithmetic = self.purpose == Purpose::Arguments;
        match expression {
            Expr::List(list) => self.are_data(&list.elts),
            Expr::Tuple(tuple) => self.are_data(&tuple.elts),
            Expr::Set(set) => self.are_data(&set.elts),
            Expr::Dict(dict) => self.are_data(dict.items.iter().flat_map(|item| item.key.iter().chain([&item.value]))),
            Expr::Starred(starred) => allows_arithmetic && self.is_data(&starred.value),
            Expr::UnaryOp(unary) => matches!(unary.op, UnaryOp::USub | UnaryOp::UAdd) && self.is_data(&unary.operand),
            Expr::BinOp(binary) => {
                (allows_arithmetic || is_complex_number(binary)) && self.are_data([&*binary.left, &*binary.right])
            }
            Expr::Call(call) => self.is_type_or_constant(&call.func) && self.are_data(argument_values(&call.arguments)),
            // An explanation may name a class, which is never the result.
            Expr::Name(name) if !allows_arithmetic && self.names.is_class(&name.id) => false,
            Expr::Name(_) | Expr::Attribute(_) => {
                self.is_value_of_program(expression) || self.is_type_or_constant(expression)
            }
            other => other.is_literal_expr(),
        }
    }

    /// Whether the expression names something of the program that data may hold, but not call.
    fn is_value_of_program(&mut self, expression: &Expr) -> bool {
        let name = &self.source[expression.range()];
        let is_value =
            self.names.is_member(name) || (self.purpose == Purpose::Arguments && self.names.is_passable(name));
        self.needs_program |= is_value;
        is_value
    }

    fn is_type_or_constant(&mut self, expression: &Expr) -> bool {
        let name = &self.source[expression.range()];
        if self.names.is_type_or_constant(name) {
            self.needs_program = true;
            return true;
        }

        let Some(import) = import_for(name) else { return false };
        if !self.imports.contains(import) {
            self.imports.push_str(import);
        }
        true
    }
}

/// Whether the operation has the form in which Python writes a complex number: `1+2j`.
fn is_complex_number(operation: &ast::ExprBinOp) -> bool {
    let right = operation.right.as_number_literal_expr();
    let is_right_imaginary = right.is_some_and(|number| matches!(number.value, Number::Complex { .. }));
    matches!(operation.op, Operator::Add | Operator::Sub) && is_right_imaginary
}

/// Returns the import that a name needs, which is empty for a builtin. Returns `None` if data may not use the name.
fn import_for(name: &str) -> Option<&'static str> {
    let (_, import) = NAMES.iter().find(|(names, _)| names.split(' ').any(|known| known == name))?;
    Some(import)
}
