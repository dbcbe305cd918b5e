//! Merges the examples of several answers.

use std::collections::BTreeSet;

use records::Call;
use records::reason::Reason;
use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange};

use super::{
    block::{ExamplesBlock, examples_block, gives_entries},
    entries::{ListChange, entries, entry_of},
};
use crate::{closed_python_blocks, normalize, presentation::syntax::Nodes, scope::defined_names, with_module};

/// Same as [`examples_block`], but the answer may only extend the list: `examples += […]`. The entries of its later blocks
/// count too, because a model may go on there, or correct itself.
///
/// # Errors
/// The same as for [`examples_block`].
pub fn follow_up_examples_block(completion: &str) -> Result<ExamplesBlock, Reason> {
    let first = match examples_block(completion) {
        Err(_) if completion.contains("examples +=") => {
            examples_block(&completion.replacen("examples +=", "examples =", 1))
        }
        block => block,
    }?;

    let blocks = closed_python_blocks(&normalize(completion));
    if blocks.len() < 2 {
        // There is no later block, so the only one need not be parsed again.
        return Ok(first);
    }

    let later_blocks = blocks.iter().filter(|block| gives_entries(block)).skip(1);
    let source = later_blocks.fold(first.source, |all, later| merged(&all, &without_usage(later)).unwrap_or(all));
    Ok(ExamplesBlock { source, ..first })
}

/// The statements of a block that fill the list, and those that define what they need. The others show how to use the list,
/// and may import the function from a module that does not exist.
fn without_usage(block: &str) -> String {
    let needed_statements = with_module(block, |module| {
        let mut kept = Vec::<&str>::new();
        for statement in module.statements.iter().rev() {
            let source = &module.source[statement.node.range()];
            let words = || kept.iter().flat_map(|later| later.split(|it: char| !it.is_alphanumeric() && it != '_'));
            let is_needed = defined_names(statement.node).into_iter().any(|name| words().any(|word| word == name));
            let inner_statements = Nodes::of([statement.node]).statements;
            if is_needed || inner_statements.into_iter().any(|inner| ListChange::of(inner).is_some()) {
                kept.push(source);
            }
        }
        kept.into_iter().rev().map(|source| format!("{source}\n")).collect()
    });
    needed_statements.unwrap_or_default()
}

/// Appends `next` to `first`, without entries that `first` already has. Returns none if that adds no entry.
pub fn merged(first: &str, next: &str) -> Option<String> {
    let mut known: BTreeSet<String> = entries(first).into_iter().flatten().flatten().map(key).collect();
    let (mut text, mut added) = (format!("{}\n", first.trim_end()), 0);
    let parsed = with_module(next, |module| {
        let source_of = |range: TextRange| &module.source[range];
        for statement in &module.statements {
            match ListChange::of(statement.node) {
                Some(ListChange::Assign(Expr::List(list)) | ListChange::Extend(Expr::List(list))) => {
                    let key_of =
                        |entry| entry_of(module, entry).map_or_else(|| source_of(entry.range()).to_owned(), key);
                    let new_entries: Vec<_> = list.elts.iter().filter(|entry| known.insert(key_of(entry))).collect();
                    if !new_entries.is_empty() {
                        let lines = new_entries.iter().map(|entry| format!("    {},\n", source_of(entry.range())));
                        text.push_str(&format!("examples += [\n{}]\n", lines.collect::<String>()));
                        added += new_entries.len();
                    }
                }
                // The entries are computed, so they cannot be compared. `examples = examples + […]` is copied as it is.
                Some(ListChange::Assign(value) | ListChange::Extend(value))
                    if !source_of(value.range()).starts_with("examples +") =>
                {
                    text.push_str(&format!("examples += {}\n", source_of(value.range())));
                    added += 1;
                }
                other => {
                    text.push_str(&format!("{}\n", source_of(statement.node.range())));
                    added += usize::from(other.is_some());
                }
            }
        }
    });
    (parsed.is_ok() && added > 0).then_some(text)
}

/// Equal entries have the same key, whatever the order of their arguments.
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
