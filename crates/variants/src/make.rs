//! Makes the variants of some settings, in two jobs: one writes their code, and one runs it with its mutants.

use std::collections::BTreeSet;

use mutants::mutants_of;
use python::{presentation::tidy, reformatted};
use records::variants::{Setting, Variant};
use runtime::{error::Failure, random::Random};
use serde::Deserialize;
use serde_json::json;

use crate::{
    form::Size,
    lab::{MEASURE, PREPARE, Workshop},
    plan::CallSplit,
    survey::Survey,
    switches::Switched,
};

const MAX_MUTANTS: usize = 40;
/// So many settings share a job.
pub const BATCH: usize = 24;

#[derive(Deserialize)]
struct Measured {
    /// The index of each call, and the `repr` of its result.
    calls: Vec<(usize, String)>,
    shown: usize,
    killed: u32,
}

/// Makes variants of one function. Each depends only on these fields and on its setting.
#[derive(Clone, Copy)]
pub struct Maker<'a> {
    pub workshop: Workshop<'a>,
    pub id: &'a str,
    pub switched: &'a Switched,
    pub survey: &'a Survey,
    pub size: Size,
    pub seed: u64,
}

impl Maker<'_> {
    /// A variant for each setting, or why there is none. There should be at most [`BATCH`] of them.
    pub async fn make(self, settings: &[Setting]) -> Result<Vec<Result<Variant, String>>, Failure> {
        let mut variants = self.try_making(settings, true).await?;
        // A rule of cleaning need not be sound. Where one has changed a result, the code stays as it is.
        let failed = Vec::from_iter((0..settings.len()).filter(|at| variants[*at].is_err()));
        let again = self.try_making(&Vec::from_iter(failed.iter().map(|at| settings[*at])), false).await?;
        for (at, variant) in failed.into_iter().zip(again) {
            let cause = std::mem::replace(&mut variants[at], variant).err();
            tracing::debug!(id = self.id, setting = settings[at], cause, "the code of a variant cannot be cleaned");
        }
        Ok(variants)
    }

    async fn try_making(self, settings: &[Setting], is_cleaned: bool) -> Result<Vec<Result<Variant, String>>, Failure> {
        let Self { workshop, id, switched, survey, size, seed } = self;
        let inputs = settings.iter().map(|setting| json!([setting, is_cleaned])).collect();
        let codes = workshop.run::<String>(&PREPARE, switched, Vec::new(), inputs).await?;
        let (mut programs, mut plans, mut needed) = (Vec::new(), Vec::new(), BTreeSet::new());
        for (setting, code) in settings.iter().copied().zip(codes) {
            programs.push(code.map(|code| {
                let code = tidy(&reformatted(&code).unwrap_or(code));
                let mut random = Random::new(seed, &format!("{id}/{setting}"));
                let plan = CallSplit::new(survey, switched, setting, size, &mut random);
                let mutants = mutants_of(&code, &switched.name, MAX_MUTANTS, &mut random);
                let (program, count) = mutants.map(|it| (it.program, it.changes.len())).unwrap_or_default();
                needed.extend(plan.calls());
                let mut plan = json!(plan);
                (plan["code"], plan["mutants"], plan["mutant_count"]) = (json!(code), json!(program), json!(count));
                plans.push(plan);
                (setting, code, count as u32)
            }));
        }
        let measured = workshop.run::<Option<Measured>>(&MEASURE, switched, survey.calls.at(needed), plans).await?;
        let mut measured = measured.into_iter();
        let variant = |program: Result<_, String>| {
            let (setting, code, mutants) = program?;
            let measured = measured.next().transpose()?.flatten();
            let Measured { calls, shown, killed } =
                measured.ok_or("its code differs from the function with switches")?;
            let with_arguments = |(at, result): (usize, String)| Some((survey.calls.all.get(at)?.clone(), result));
            let calls: Vec<_> = calls.into_iter().filter_map(with_arguments).collect();
            let results = blake3::hash(&[switched.program.as_bytes(), survey.results(setting)].concat());
            let behaviour = results.to_hex()[..16].to_owned();
            Ok(Variant { setting, code, shown: shown.min(calls.len()), calls, mutants, killed, behaviour })
        };
        Ok(programs.into_iter().map(variant).collect())
    }
}

/// The settings in a random order in which the numbers of rules take turns.
pub fn in_turns(mut settings: Vec<Setting>, switched: &Switched, random: &mut Random) -> Vec<Setting> {
    random.shuffle(&mut settings);
    let rule_bits: Setting = (1 << switched.rule_count()) - 1;
    let mut seen = vec![0; switched.rule_count() + 1];
    let with_turn = |setting: Setting| {
        let turn = &mut seen[(setting & rule_bits).count_ones() as usize];
        *turn += 1;
        (*turn, setting)
    };
    let mut settings: Vec<(usize, Setting)> = settings.into_iter().map(with_turn).collect();
    settings.sort_by_key(|(turn, _)| *turn);
    settings.into_iter().map(|(_, setting)| setting).collect()
}
