//! Completes the mutants that older releases have stored without a kind and an offset.

use std::collections::HashMap;

use python::{Module, with_module};
use records::{Mutant, MutantKind};
use ruff_text_size::{Ranged, TextSize};

use crate::operators::find_sites;

/// Finds kind and offset of the mutants that an older release has recorded without them. A mutant that is no longer
/// made stays unknown, and gets the offset at which the code of its line starts.
pub fn classified(program: &str, mutants: &[Mutant]) -> Vec<Mutant> {
    if mutants.iter().all(|mutant| mutant.kind != MutantKind::Unknown) {
        return mutants.to_vec();
    }

    let classified = with_module(program, |module| {
        let (sites, _) = find_sites(module);
        let current = sites.into_iter().map(|site| site.describe(module));
        let by_line_and_code: HashMap<_, _> =
            current.map(|mutant| ((mutant.line, mutant.code.clone()), mutant)).collect();

        let classify = |old: &Mutant| match by_line_and_code.get(&(old.line, old.code.clone())) {
            Some(current) => current.clone(),
            None => Mutant { offset: start_of_code(program, module, old.line).into(), ..old.clone() },
        };
        mutants.iter().map(classify).collect()
    });
    classified.unwrap_or_else(|_| mutants.to_vec())
}

/// Returns the start of the first visible token in or after `line`, or 0 if there is none.
fn start_of_code(program: &str, module: &Module, line: u32) -> TextSize {
    let visible_tokens = module.tokens.iter().filter(|token| !program[token.range()].trim().is_empty());
    visible_tokens.map(Ranged::start).find(|start| module.line(*start) >= line).unwrap_or_default()
}
