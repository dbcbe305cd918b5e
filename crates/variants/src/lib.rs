//! Makes the variants of a function with switches. It needs a sandbox, and no model.
//!
//! The Python package `variants_lab` does the work inside the sandbox, in two jobs for some settings at once:
//!
//! 1. `prepare` writes and cleans the code of each variant. This crate then lays it out, and makes its mutants.
//! 2. `choose` runs that code, and picks the calls that rule out all other settings and the mutants.
//!
//! A [`source`] of variants is a function from a dataset or from the [`starter`] set. A [`curriculum`] chooses among them.

pub mod curriculum;
mod lab;
pub mod order;
pub mod source;
pub mod starter;

use std::collections::{BTreeMap, HashSet};

use evaluate::runner::ProgramRunner;
use mutants::{Mutants, mutants_of};
use python::{presentation::tidy, reformatted, switches::Switched};
use records::{
    MutantKind,
    variants::{DrawnCalls, Effect, Setting, Skip, Variant},
};
use runtime::{error::Failure, random::Random};
use serde::Deserialize;
use serde_json::json;

use crate::lab::{CHOOSE, Lab, PREPARE, SURVEY};

const MAX_MUTANTS: usize = 60;
/// A line of this length is recognised in other variants by its text alone.
const MIN_TELLING_CHARS: usize = 16;
/// The settings of one job. Several show which of their statements can act at all.
const BATCH: std::ops::RangeInclusive<usize> = 6..=32;
/// A function is given up after so many settings in a row without a variant.
const MAX_SKIPPED_IN_A_ROW: usize = 96;

#[derive(Deserialize)]
struct Prepared {
    code: String,
    /// Of its results on some calls.
    digest: u32,
}

#[derive(Deserialize)]
struct Chosen {
    /// The index of each call, and the `repr` of its result.
    calls: Vec<(usize, String)>,
    shown: usize,
    /// The mutants that no call kills.
    survivors: Vec<usize>,
    behaviour: u32,
}

/// A variant, and for each mutant of a statement or a condition its hash and whether it is killed.
type Measured = (Variant, Vec<(u64, bool)>);

/// How far the settings of one function have been tried.
#[derive(Debug, Default)]
pub struct Progress {
    /// So many settings of the order are used up.
    pub tried: usize,
    /// The settings among them that gave no variant.
    pub skipped: BTreeMap<Skip, u64>,
    skipped_in_a_row: usize,
    /// The statements and conditions that act in some variant. Where one of them does not, it is a leftover.
    acting: HashSet<u64>,
}

/// Makes variants of one function.
pub struct Varier<'a> {
    lab: Lab<'a>,
    id: &'a str,
    switched: &'a Switched,
    calls: &'a DrawnCalls,
}

impl<'a> Varier<'a> {
    /// `calls` are those of the function's generator.
    pub fn new(runner: &'a ProgramRunner, id: &'a str, switched: &'a Switched, calls: &'a DrawnCalls) -> Self {
        Self { lab: Lab::new(runner, id, switched, calls), id, switched, calls }
    }

    /// Tries a new function with many settings. Returns a call for each switch, or a sentence about a fault.
    ///
    /// # Errors
    /// The sandboxes failed. So it is for all methods.
    pub async fn survey(&self) -> Result<Result<Vec<Effect>, String>, Failure> {
        #[derive(Deserialize)]
        #[serde(rename_all = "snake_case")]
        enum Survey {
            Effects(Vec<Effect>),
            Problem(String),
        }
        Ok(match self.lab.run(&SURVEY, vec![json!(null)]).await?.pop() {
            Some(Ok(Survey::Effects(effects))) => Ok(effects),
            Some(Ok(Survey::Problem(problem))) => Err(problem),
            _ => Err("it cannot be defined, or some setting does not finish a call".into()),
        })
    }

    /// Makes `count` further variants from the settings in `order`. There are fewer only if no more can be made.
    pub async fn make(
        &self,
        order: &[Setting],
        count: usize,
        seed: u64,
        progress: &mut Progress,
    ) -> Result<Vec<Variant>, Failure> {
        let mut variants = Vec::new();
        while variants.len() < count && progress.tried < order.len() && progress.skipped_in_a_row < MAX_SKIPPED_IN_A_ROW
        {
            let (rest, size) = (&order[progress.tried..], (count - variants.len()).clamp(*BATCH.start(), *BATCH.end()));
            let batch = self.try_settings(&rest[..size.min(rest.len())], seed).await?;
            let killed = batch.iter().flatten().flat_map(|(_, parts)| parts).filter(|(_, is_killed)| *is_killed);
            progress.acting.extend(killed.map(|(part, _)| *part));
            for result in batch {
                if variants.len() == count {
                    break;
                }
                progress.tried += 1;
                let is_leftover = |(part, is_killed): &(u64, bool)| !is_killed && progress.acting.contains(part);
                match result
                    .and_then(|(it, parts)| if parts.iter().any(is_leftover) { Err(Skip::Leftover) } else { Ok(it) })
                {
                    Ok(variant) => {
                        variants.push(variant);
                        progress.skipped_in_a_row = 0;
                    }
                    Err(skip) => {
                        *progress.skipped.entry(skip).or_default() += 1;
                        progress.skipped_in_a_row += 1;
                    }
                }
            }
        }
        Ok(variants)
    }

    async fn try_settings(&self, settings: &[Setting], seed: u64) -> Result<Vec<Result<Measured, Skip>>, Failure> {
        let prepared = self.lab.run::<Prepared>(&PREPARE, settings.iter().map(|it| json!(it)).collect()).await?;
        let (mut programs, mut plans) = (Vec::new(), Vec::new());
        for (setting, prepared) in settings.iter().zip(prepared) {
            programs.push(prepared.and_then(|Prepared { code, digest }| {
                let code = tidy(&reformatted(&code).unwrap_or(code));
                let mut random = Random::new(seed, &format!("{}/{setting}", self.id));
                let mutants = mutants_of(&code, &self.switched.name, MAX_MUTANTS, &mut random).ok_or(Skip::IdleRule)?;
                plans.push(json!({
                    "setting": setting, "seed": random.below(1 << 31), "code": code, "digest": digest,
                    "mutants": mutants.program, "mutant_count": mutants.changes.len(),
                }));
                Ok((*setting, code, mutants))
            }));
        }
        let mut chosen = self.lab.run::<Chosen>(&CHOOSE, plans).await?.into_iter();
        let measured = |program: Result<_, Skip>| self.measured(program?, chosen.next().ok_or(Skip::Limit)??);
        Ok(programs.into_iter().map(measured).collect())
    }

    fn measured(&self, (setting, code, mutants): (Setting, String, Mutants), chosen: Chosen) -> Result<Measured, Skip> {
        let lines: Vec<&str> = code.lines().collect();
        let mut parts = Vec::new();
        for (at, mutant) in mutants.changes.iter().enumerate() {
            if matches!(mutant.kind, MutantKind::Statement | MutantKind::Condition) {
                let mut own = Vec::from_iter(lines.iter().take(mutant.line as usize).rev().take(2).map(|it| it.trim()));
                // A line such as `continue` says too little, so then the one before it counts too.
                if own.first().is_some_and(|line| line.len() >= MIN_TELLING_CHARS) {
                    own.truncate(1);
                }
                let text: String = own.into_iter().chain([mutant.code.trim()]).collect();
                parts.push((Random::of(&text).below(usize::MAX) as u64, !chosen.survivors.contains(&at)));
            }
        }
        let with_arguments = |(call, result): (usize, String)| Some((self.calls.all.get(call)?.clone(), result));
        let calls: Vec<_> = chosen.calls.into_iter().map(with_arguments).collect::<Option<_>>().ok_or(Skip::Limit)?;
        let count = mutants.changes.len() as u32;
        let variant = Variant {
            setting,
            shown: chosen.shown.min(calls.len()),
            calls,
            mutants: count,
            killed: count.saturating_sub(chosen.survivors.len() as u32),
            behaviour: format!("{:08x}{:08x}", Random::of(&self.switched.program).below(1 << 32), chosen.behaviour),
            code,
        };
        Ok((variant, parts))
    }
}
