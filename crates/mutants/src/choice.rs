//! Chooses which mutants to keep when a program has more than the caller wants.

use std::collections::HashSet;

use basics::random::Random;
use python::{Module, syntax::Nodes};
use records::MutantKind;
use ruff_text_size::Ranged;

use crate::sites::Site;

/// Code outside of functions, such as constants and classes, gets one in this many mutants. It gets more only if the
/// functions leave room.
const MUTANTS_PER_OUTSIDE_MUTANT: usize = 4;

/// How much a mutant is wanted. Earlier variants are kept first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum MutantPriority {
    FirstOfStatement,
    Condition,
    OutsideWithinShare,
    OtherInFunction,
    OutsideBeyondShare,
}

/// Keeps at most `max` sites, by their [`MutantPriority`]. Among equal ones, `random` decides.
pub fn choose(module: &Module, mut sites: Vec<Site>, max: usize, random: &mut Random) -> Vec<Site> {
    remove_useless(module, &mut sites);

    // This is a shuffle. `Random::shuffle` draws in the opposite order, so using it would change which mutants a given
    // seed chooses.
    for last in 1..sites.len() {
        sites.swap(last, random.below(last + 1));
    }

    // Conditions move to the front, so that a condition is the first mutant of its statement.
    sites.sort_by_key(|site| site.kind != MutantKind::Condition);

    let mut prioritized = with_priorities(module, sites, max);
    prioritized.sort_by_key(|(priority, _)| *priority);
    prioritized.into_iter().take(max).map(|(_, site)| site).collect()
}

/// Removes the sites that change nothing, or that make the same change as an earlier site.
fn remove_useless(module: &Module, sites: &mut Vec<Site>) {
    let mut seen_edits = HashSet::new();
    sites.retain(|site| {
        if module.source[site.edit] == site.replacement {
            return false;
        }
        seen_edits.insert((site.edit, site.replacement.clone(), site.others.len()))
    });
}

fn with_priorities(module: &Module, sites: Vec<Site>, max: usize) -> Vec<(MutantPriority, Site)> {
    let functions: Vec<_> =
        module.statements.iter().filter_map(|statement| statement.node.as_function_def_stmt()).collect();
    let statements = Nodes::of_module(module).statements;

    let mut seen_statements = HashSet::new();
    let mut sites_outside = 0;
    let mut prioritized = Vec::new();
    for site in sites {
        let is_outside = !functions.iter().any(|function| function.range().contains_range(site.whole));
        // The statements are sorted by their starts, so this identifies the last one that starts at or before the edit.
        let statement_number = statements.partition_point(|statement| statement.start() <= site.edit.start());
        let is_first_of_statement = seen_statements.insert(statement_number);
        sites_outside += usize::from(is_outside);

        let priority = if is_outside && sites_outside <= max / MUTANTS_PER_OUTSIDE_MUTANT {
            MutantPriority::OutsideWithinShare
        } else if is_outside {
            MutantPriority::OutsideBeyondShare
        } else if is_first_of_statement {
            MutantPriority::FirstOfStatement
        } else if site.kind == MutantKind::Condition {
            MutantPriority::Condition
        } else {
            MutantPriority::OtherInFunction
        };
        prioritized.push((priority, site));
    }
    prioritized
}
