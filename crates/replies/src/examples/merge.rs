//! Merges the lists `examples` of several blocks or answers.

use std::collections::BTreeSet;

use markup::{fences::closed_python_blocks, normalize};
use python::{
    Module,
    examples::entries::{ListChange, entries, entry_of},
    scope::defined_names,
    syntax::Nodes,
    with_module,
};
use records::{Call, reason::Reason};
use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::Ranged;

use super::block::{ExamplesBlock, examples_block, gives_entries};

/// Works like [`examples_block`], but also accepts an answer that only extends the list: `examples += […]`. The entries
/// of later blocks count too, because a model may continue or correct its list in a later block.
///
/// # Errors
/// The same as for [`examples_block`].
pub fn follow_up_examples_block(completion: &str) -> Result<ExamplesBlock, Reason> {
    let mut result = match examples_block(completion) {
        Ok(block) => block,
        Err(_) if completion.contains("examples +=") => {
            examples_block(&completion.replacen("examples +=", "examples =", 1))?
        }
        Err(reason) => return Err(reason),
    };

    let blocks = closed_python_blocks(&normalize(completion));
    if blocks.len() < 2 {
        // There is no later block, so the only one need not be parsed again.
        return Ok(result);
    }

    // The first block that gives entries is `result` itself, and is skipped.
    for later_block in blocks.iter().filter(|block| gives_entries(block)).skip(1) {
        if let Some(source) = merged(&result.source, &without_usage(later_block)) {
            result.source = source;
        }
    }
    Ok(result)
}

/// Keeps the statements of a block that fill the list, and those that define what they need. The other statements show
/// how to use the list, and may import the function from a module that does not exist.
fn without_usage(block: &str) -> String {
    let needed_statements = with_module(block, |module| {
        let mut kept = Vec::<&str>::new();
        for statement in module.statements.iter().rev() {
            let is_used_later = |name: &str| kept.iter().any(|later| has_word(later, name));
            if defined_names(statement.node).into_iter().any(is_used_later) || changes_list(statement.node) {
                kept.push(&module.source[statement.node.range()]);
            }
        }
        kept.into_iter().rev().map(|source| format!("{source}\n")).collect()
    });
    needed_statements.unwrap_or_default()
}

fn has_word(source: &str, wanted: &str) -> bool {
    source.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == wanted)
}

/// Whether the statement, or one inside it, changes the list.
fn changes_list(statement: &Stmt) -> bool {
    Nodes::of([statement]).statements.into_iter().any(|inner| ListChange::of(inner).is_some())
}

/// Appends the block `next` to the block `first`, without the entries that `first` already has. Returns `None` if that
/// adds no entry, or if `next` does not parse.
pub fn merged(first: &str, next: &str) -> Option<String> {
    let readable_entries = entries(first).unwrap_or_default().into_iter().flatten();
    let mut list = MergedList {
        source: format!("{}\n", first.trim_end()),
        known_keys: readable_entries.map(key).collect(),
        has_grown: false,
    };

    let parsed = with_module(next, |module| {
        for statement in &module.statements {
            list.add_statement(module, statement.node);
        }
    });
    if parsed.is_ok() && list.has_grown { Some(list.source) } else { None }
}

/// The code that builds the list, while the statements of another block are added to it.
struct MergedList {
    source: String,
    /// The [`key`] of each entry in the list.
    known_keys: BTreeSet<String>,
    /// Whether an added statement puts entries into the list.
    has_grown: bool,
}

impl MergedList {
    fn add_statement(&mut self, module: &Module, statement: &Stmt) {
        let change = ListChange::of(statement);
        let Some(ListChange::Assign(value) | ListChange::Extend(value)) = change else {
            self.add_line(&module.source[statement.range()]);
            self.has_grown |= matches!(change, Some(ListChange::Append(_)));
            return;
        };

        if let Expr::List(list) = value {
            self.add_new_entries(module, &list.elts);
            return;
        }

        // The entries are computed, so they cannot be compared. `examples = examples + […]` already keeps the old ones.
        let value_source = &module.source[value.range()];
        if value_source.starts_with("examples +") {
            self.add_line(&module.source[statement.range()]);
        } else {
            self.add_line(&format!("examples += {value_source}"));
        }
        self.has_grown = true;
    }

    fn add_new_entries(&mut self, module: &Module, entries: &[Expr]) {
        let mut lines = String::new();
        for entry in entries {
            let source = &module.source[entry.range()];
            let entry_key = entry_of(module, entry).map_or_else(|| source.to_owned(), key);
            let is_new = self.known_keys.insert(entry_key);
            if is_new {
                lines += &format!("    {source},\n");
            }
        }

        if !lines.is_empty() {
            self.add_line(&format!("examples += [\n{lines}]"));
            self.has_grown = true;
        }
    }

    fn add_line(&mut self, code: &str) {
        self.source.extend([code, "\n"]);
    }
}

/// Returns a text that is the same for equal entries, whatever the order of their arguments.
fn key(entry: Call) -> String {
    let mut arguments: Vec<String> = entry.iter().map(|(name, value)| format!("{name}={value}")).collect();
    arguments.sort();
    arguments.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_are_merged_without_repeated_entries() {
        let cases = [
            // Repeated entries are dropped, in either notation.
            (
                "examples = [dict(a=1), dict(a=2)]\n",
                "examples = [\n    dict(a=2),\n    {'a': 1},\n    dict(a=3),  # new\n]\n",
                Some("examples = [dict(a=1), dict(a=2)]\nexamples += [\n    dict(a=3),\n]\n"),
            ),
            // Code around the list is kept.
            (
                "import math\nexamples = [dict(a=math.pi)]\n",
                "from fractions import Fraction\ndef half(n):\n    return n / 2\nexamples += [dict(a=half(3))]\n",
                Some(
                    "import math\nexamples = [dict(a=math.pi)]\nfrom fractions import Fraction\ndef half(n):\n    return \
                     n / 2\nexamples += [\n    dict(a=half(3)),\n]\n",
                ),
            ),
            (
                "examples = [dict(a=1)]\n",
                "examples = [dict(a=n) for n in range(3)]\n",
                Some("examples = [dict(a=1)]\nexamples += [dict(a=n) for n in range(3)]\n"),
            ),
            ("examples = [dict(a=1)]\n", "examples = [dict(a=1)]\n", None),
            ("examples = [dict(a=1)]\n", "examples = [dict(a=1", None),
        ];
        for (first, next, expected) in cases {
            assert_eq!(merged(first, next).as_deref(), expected, "{next}");
        }
    }

    #[test]
    fn entries_in_later_blocks_count_but_no_sketch_does() {
        let cases = [
            (["examples = [dict(a=1), ...]", "examples = [dict(a=2)]"], "a=2"),
            (["examples = [dict(a=1)]", "examples = [dict(a=2), ...]"], "a=1"),
            (["examples = [dict(n=1)]", "examples = [dict(a=2)]"], "n=1 a=2"),
            (["examples = [dict(a=1)]", "examples += [dict(a=2)]"], "a=1 a=2"),
            (["examples = [dict(a=1)]", "examples.append(dict(a=2))"], "a=1 a=2"),
            (["examples = [dict(a=1)]", "for example in examples: f(**example)"], "a=1"),
        ];
        for (blocks, expected) in cases {
            let answer = blocks.map(|block| format!("Here:\n```python\n{block}\n```\n")).concat();
            let source = follow_up_examples_block(&answer).map(|block| block.source).unwrap_or_default();
            let calls = entries(&source).into_iter().flatten().flatten().map(key);
            assert_eq!(Vec::from_iter(calls).join(" "), expected, "{blocks:?}");
        }
    }

    #[test]
    fn a_later_block_keeps_only_what_its_entries_need() {
        let needed = "import math\nhalf = math.pi / 2\nexamples = [dict(a=half)]\n";
        let block = format!("from solution import f\n{needed}for example in examples:\n    print(f(**example))\n");
        assert_eq!(without_usage(&block), needed);
    }

    #[test]
    fn a_follow_up_answer_may_only_extend_the_list() {
        let block = follow_up_examples_block("```python\nexamples += [dict(a=1)]\n```").map(|block| block.source);
        assert_eq!(block.as_deref(), Ok("examples = [dict(a=1)]\n"));
        assert_eq!(follow_up_examples_block("examples -= 1"), Err(Reason::NoExamples));
    }
}
