//! Adds changed copies of a function's inputs, if fewer were written than `--inputs` asks for.

use std::collections::BTreeSet;

use inputs::Variations;
use python::{entries, literals::Literal};
use records::{Call, GeneratedInputs};
use runtime::random::Random;

/// Once the added inputs have this size together, no more are added, because the record has to fit into a message.
const MAX_ADDED_BYTES: usize = 256 << 10;

/// How often to look for the missing inputs. Some functions do not have that many: a bool has two values.
const MAX_ATTEMPTS: usize = 6;

/// The name and source of each argument. Equal inputs have equal keys, however their arguments are ordered or spelled.
type InputKey = BTreeSet<(String, String)>;

/// Adds inputs until `wanted` of them are distinct, and returns how many it has added.
///
/// Only inputs whose arguments are written out can be changed, not those that code computes. The same record and seed
/// always give the same inputs.
pub(crate) fn fill(record: &mut GeneratedInputs, wanted: usize, seed: u64) -> usize {
    let Some(written) = entries(&record.examples) else { return 0 };
    let computed_count = written.iter().filter(|entry| entry.is_none()).count();
    let known: BTreeSet<InputKey> = written.into_iter().flatten().map(key_of).collect();

    let missing = wanted.saturating_sub(known.len() + computed_count);
    if missing == 0 {
        return 0;
    }
    let Some(variations) = Variations::new(&record.function, &record.examples, Random::new(seed, "")) else { return 0 };

    let lines = new_input_lines(variations, known, missing);
    if !lines.is_empty() {
        record.examples = format!("{}\nexamples += [\n{}]\n", record.examples.trim_end(), lines.concat());
        record.generation.method.mutated = true;
    }
    lines.len()
}

/// Draws up to `missing` inputs that are not `known`, and returns a line of Python code for each.
fn new_input_lines(mut variations: Variations, mut known: BTreeSet<InputKey>, missing: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut added_bytes = 0;

    for input in (0..MAX_ATTEMPTS).flat_map(|_| variations.take(missing)) {
        let arguments = &input.0;
        let key = arguments.iter().map(|(name, value)| (name.clone(), value.source())).collect();
        let is_new = known.insert(key);
        if is_new {
            let line = input.line();
            added_bytes += line.len();
            lines.push(line);
        }

        if lines.len() == missing || added_bytes >= MAX_ADDED_BYTES {
            break;
        }
    }
    lines
}

fn key_of(call: Call) -> InputKey {
    call.into_iter().map(|(name, source)| (name, in_standard_spelling(source))).collect()
}

/// Spells a literal in the standard way. Any other expression stays as it is.
fn in_standard_spelling(source: String) -> String {
    match Literal::parse(&source) {
        Some(literal) => literal.source(),
        None => source,
    }
}
