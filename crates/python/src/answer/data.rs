//! Finds the value that answers a deduction, or the arguments that answer an abduction. Both must be data, not code.

use ruff_python_ast::{Expr, Number, Operator, UnaryOp};
use ruff_text_size::Ranged;

use super::blocks::{Block, BlockKind, blocks, code_chars, inline_code};
use crate::{literals::strings::quote, with_module};

/// The names that data may use, each with the import that it needs.
const NAMES: [(&str, &str); 8] = [
    ("set frozenset dict list tuple range bytes bytearray float complex Ellipsis", ""),
    ("inf nan", "from math import inf, nan\n"),
    ("math.inf math.nan", "import math\n"),
    ("Counter OrderedDict deque", "from collections import Counter, OrderedDict, deque\n"),
    ("Decimal", "from decimal import Decimal\n"),
    ("Fraction", "from fractions import Fraction\n"),
    ("datetime.date datetime.time datetime.datetime datetime.timedelta", "import datetime\n"),
    ("np.array np.inf np.nan", "import numpy as np\n"),
];
/// What precedes the value in a sentence or an equation.
const LEADS: [&str; 8] = ["=", ":", "->", "=>", "→", " is ", " returns ", " be "];
/// What precedes the result of a call in a sentence, which may go on after it.
const RESULT_LEADS: [&str; 11] = [
    "answer:",
    "answer is",
    "result:",
    "result is",
    "output:",
    "output is",
    "return value is",
    "returns",
    "outputs",
    "will return",
    "evaluates to",
];
/// With these words, prose takes back an earlier block.
const CORRECTIONS: [&str; 5] = ["wait", "actually", "correction", "wrong", "mistake"];
/// Bounds the places in a block at which a value or a call is looked for.
const MAX_STARTS: usize = 16;

/// The arguments of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Arguments {
    /// A dict of the keyword arguments, as source. Positional arguments are a list under the key `*`.
    pub example: String,
    /// The imports that the arguments need. `None` unless they are data.
    pub imports: Option<String>,
}

impl Arguments {
    /// Reads what stands between the parentheses of a call.
    pub fn parse(text: &str) -> Option<Self> {
        Self::read(text, true)
    }

    fn read(text: &str, allows_arithmetic: bool) -> Option<Self> {
        let source = format!("f({text}\n)");
        with_expression(&source, |expression| {
            let arguments = &expression.as_call_expr().filter(|call| call.func.is_name_expr())?.arguments;
            let mut items = Vec::new();
            if !arguments.args.is_empty() {
                let values: Vec<&str> = arguments.args.iter().map(|it| &source[it.range()]).collect();
                items.push(format!("'*': [{}]", values.join(", ")));
            }
            for keyword in &arguments.keywords {
                let key = keyword.arg.as_ref().map_or("**".to_owned(), |name| quote(name) + ": ");
                items.push(format!("{key}({})", &source[keyword.value.range()]));
            }
            let mut check = DataCheck { source: &source, allows_arithmetic, imports: String::new() };
            let is_data = check.all(arguments.args.iter().chain(arguments.keywords.iter().map(|it| &it.value)));
            Some(Self { example: format!("{{{}}}", items.join(", ")), imports: is_data.then_some(check.imports) })
        })
    }
}

fn with_expression<R>(source: &str, work: impl FnOnce(&Expr) -> Option<R>) -> Option<R> {
    let found = with_module(source, |module| match &module.statements[..] {
        [only] => work(&only.node.as_expr_stmt()?.value),
        _ => None,
    });
    found.ok()?
}

struct DataCheck<'a> {
    source: &'a str,
    allows_arithmetic: bool,
    imports: String,
}

impl DataCheck<'_> {
    fn all<'e>(&mut self, expressions: impl IntoIterator<Item = &'e Expr>) -> bool {
        expressions.into_iter().all(|it| self.is_data(it))
    }

    fn is_data(&mut self, expression: &Expr) -> bool {
        match expression {
            Expr::List(it) => self.all(&it.elts),
            Expr::Tuple(it) => self.all(&it.elts),
            Expr::Set(it) => self.all(&it.elts),
            Expr::Dict(it) => self.all(it.items.iter().flat_map(|item| item.key.iter().chain([&item.value]))),
            Expr::Starred(it) => self.allows_arithmetic && self.is_data(&it.value),
            Expr::UnaryOp(it) => matches!(it.op, UnaryOp::USub | UnaryOp::UAdd) && self.is_data(&it.operand),
            Expr::BinOp(it) => {
                let is_complex = matches!(it.op, Operator::Add | Operator::Sub)
                    && it.right.as_number_literal_expr().is_some_and(|it| matches!(it.value, Number::Complex { .. }));
                (self.allows_arithmetic || is_complex) && self.all([&*it.left, &*it.right])
            }
            Expr::Call(it) => {
                let keywords = it.arguments.keywords.iter().map(|keyword| &keyword.value);
                self.is_data(&it.func) && self.all(it.arguments.args.iter().chain(keywords))
            }
            Expr::Name(_) | Expr::Attribute(_) => {
                let name = &self.source[expression.range()];
                let known = NAMES.iter().find(|(names, _)| names.split(' ').any(|it| it == name));
                let import = known.map(|(_, import)| *import).filter(|import| !self.imports.contains(import));
                self.imports.extend(import);
                known.is_some()
            }
            other => other.is_literal_expr(),
        }
    }
}

/// Reads the last block that holds an answer. Tagged blocks come first, then code and prose that announces an answer.
fn last_answer(answer: &str, read: impl Fn(&str) -> Option<Arguments>) -> Option<Arguments> {
    let mut blocks = blocks(answer);
    if blocks.iter().any(|block| block.is_tagged) {
        blocks.retain(|block| block.is_tagged);
    }
    let announced = |block: &Block| {
        if block.kind != BlockKind::Prose {
            return read(&block.text);
        }
        let lower = block.text.to_ascii_lowercase();
        let start = ["answer:", "answer is", "answer**", "\\boxed{"].iter().filter_map(|it| lower.rfind(it)).max();
        let corrected = || {
            let correction = CORRECTIONS.iter().filter_map(|word| lower.find(word)).min()?;
            RESULT_LEADS.iter().filter_map(|lead| lower.rfind(lead)).max().filter(|start| *start > correction)
        };
        let start = start.or_else(corrected)?;
        // The words may be part of a string that is the answer.
        code_chars(&block.text).find(|(at, ..)| *at == start)?;
        read(block.text[start..].lines().next()?)
    };
    blocks.iter().rev().find_map(announced).or_else(|| blocks.iter().rev().find_map(|block| read(&block.text)))
}

/// The final value in an answer, as the only argument of a call.
pub fn final_value(answer: &str) -> Option<Arguments> {
    let value = |text: &str| {
        with_expression(text.trim(), |_| Some(()))?;
        Arguments::read(&format!("({text}\n)"), false).filter(|it| it.imports.is_some())
    };
    let after_lead = |text: &str| {
        let outside = code_chars(text).filter(|(.., depth)| *depth == 0);
        let rest =
            |(at, ..): (usize, char, usize)| Some((at, LEADS.iter().rev().find_map(|it| text[at..].strip_prefix(it))?));
        let (at, rest) = outside.filter_map(rest).last().unwrap_or((0, text));
        // `!=` says what the value is not.
        value(undecorated(rest)).filter(|_| !text[..at].ends_with(['!', '<', '>']))
    };
    // In "it returns 4 for x=2", the last value is not the result.
    let in_sentence = |line: &str| {
        let lower = line.to_ascii_lowercase();
        let leads = code_chars(line)
            .filter_map(|(at, ..)| Some(at + RESULT_LEADS.iter().find(|it| lower[at..].starts_with(**it))?.len()));
        let rest = undecorated(&line[leads.last()?..]);
        let goes_on = |at: &usize| {
            let after = rest[*at..].trim_start_matches(['`', '*', '$', ',', ';', '.']);
            after.strip_prefix(' ').is_some_and(|it| it.starts_with(|c: char| c.is_alphabetic() || c == '('))
        };
        let end = code_chars(rest).filter(|(.., depth)| *depth == 0).map(|(at, ..)| at).find(goes_on);
        // "4 or 5" is no answer.
        let end = end.filter(|at| !rest[*at..].trim_start_matches(['`', '*', '$', ',', ' ']).starts_with("or "));
        value(rest).or_else(|| value(&rest[..end?]))
    };
    let in_line = |line: &str| {
        let comment = code_chars(line).find(|(_, c, _)| *c == '#').map(|(at, ..)| line[at..].trim_start_matches('#'));
        let boxed = line.rfind("\\boxed{").and_then(|at| bracketed(&line[at + "\\boxed".len()..])).map(without_latex);
        let marked = || boxed.as_deref().or(comment).or_else(|| inline_code(line).last()).and_then(after_lead);
        in_sentence(line).or_else(|| after_lead(line)).or_else(marked)
    };
    last_answer(answer, |text| {
        // A block that repeats the function is no answer.
        let lines = text.trim().lines().rev().filter(|line| !line.starts_with("    "));
        let starts = code_chars(text).filter(|(_, c, depth)| *c == '\n' && *depth == 0);
        let last_start = starts.map(|(at, ..)| at + 1).take_while(|at| *at < text.trim_end().len()).last();
        let last = Some(&text[last_start.unwrap_or(0)..]).filter(|last| !last.starts_with("    "));
        value(text)
            .or_else(|| in_sentence(last?.trim_end()))
            .or_else(|| after_lead(last?))
            .or_else(|| lines.take(MAX_STARTS).find_map(in_line))
    })
}

/// The arguments of the final call of `name` in an answer. Without a call, the answer may be the arguments alone.
pub fn final_arguments(name: &str, answer: &str) -> Option<Arguments> {
    let opening = format!("{name}(");
    let call = |text: &str| {
        let (mut calls, mut end) = (Vec::new(), 0);
        for (at, ..) in code_chars(text).filter(|(at, ..)| text[*at..].starts_with(&opening)) {
            let before = &text[..at];
            if at >= end && !before.ends_with(|c: char| c.is_alphanumeric() || c == '_') && !before.ends_with("def ") {
                let Some(inner) = bracketed(&text[at + name.len()..]) else { break };
                end = at + opening.len() + inner.len();
                calls.push(inner);
            }
        }
        calls.into_iter().rev().take(MAX_STARTS).find_map(Arguments::parse)
    };
    let bare = |text: &str| {
        let text = undecorated(text);
        let inner = text.strip_prefix("dict(").and_then(|rest| rest.strip_suffix(')'));
        Arguments::parse(inner.unwrap_or(text))
            .filter(|it| it.imports.is_some() && (inner.is_some() || it.example != "{}"))
    };
    last_answer(answer, call).or_else(|| last_answer(answer, bare))
}

/// Removes Markdown and the full stop around a value.
fn undecorated(text: &str) -> &str {
    let is_mark = |c: char| c.is_whitespace() || "`*$".contains(c);
    text.trim_start_matches(is_mark).trim_end_matches(|c| is_mark(c) || c == '.')
}

/// The content of `\boxed{…}` as Python.
fn without_latex(text: &str) -> String {
    let inner = ["\\text", "\\texttt", "\\mathrm"]
        .iter()
        .find_map(|it| text.strip_prefix(it)?.strip_prefix('{')?.strip_suffix('}'));
    inner.unwrap_or(text).replace("\\{", "{").replace("\\}", "}")
}

/// What is inside the bracket at the start of a text.
fn bracketed(text: &str) -> Option<&str> {
    code_chars(text).find(|(.., depth)| *depth == 0).and_then(|(end, ..)| text.get(1..end))
}

#[cfg(test)]
mod tests {
    use super::final_value;

    #[test]
    fn the_result_in_a_sentence_counts() {
        let cases = [
            ("The function returns 4 for x=2.", "4"),
            ("The result is `4`, since `x` is `2`.", "4"),
            ("So `f(2)` returns **4** (since `x = 2`).", "4"),
            ("It returns 4, not 5.", "4"),
            ("It returns 2 * 2 = 4.", "4"),
            ("It returns 'a b' because x is 2.", "'a b'"),
            ("Answer: [1, None] (a list)", "[1, None]"),
            ("```python\n5\n```\nWait, that is wrong. It returns 4.", "4"),
            ("```python\n4\n```\nThis is because `len` returns 2.", "4"),
            ("\\boxed{\\texttt{True}}", "True"),
            ("\\boxed{\\{1, 2\\}}", "{1, 2}"),
        ];
        for (answer, value) in cases {
            assert_eq!(final_value(answer), Some(final_value(value).expect("a literal")), "{answer}");
        }
        for answer in ["f(2) != 4", "It returns 4 or 5."] {
            assert_eq!(final_value(answer), None, "{answer}");
        }
    }
}
