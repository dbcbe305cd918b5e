//! Makes the variants of some settings, in two jobs: one writes their code, and one runs it with its mutants.
//!
//! The lab does both jobs in a sandbox. The mutants measure how much the calls detect.

use std::collections::BTreeSet;

use mutants::mutants_of;
use presentation::tidy;
use python::reformatted;
use records::variants::{Setting, Variant};
use runtime::{error::Failure, random::Random};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    form::Size,
    lab::{MEASURE, PREPARE, Workshop},
    plan::CallSplit,
    survey::Survey,
    switches::Switched,
};

const MAX_MUTANTS: usize = 40;
/// The number of settings that share a job.
pub const BATCH: usize = 24;

/// What the lab reports after it has run a variant and its mutants.
#[derive(Deserialize)]
struct Measured {
    /// The index of each call, and the `repr` of its result.
    calls: Vec<(usize, String)>,
    shown: usize,
    killed: u32,
}

/// The code of a variant that has not been run yet.
struct WrittenVariant {
    setting: Setting,
    code: String,
    mutant_count: u32,
}

/// Makes variants of one function. A variant depends only on these fields and on its own setting.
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
    /// A variant for each setting, or why there is none. Pass at most [`BATCH`] settings.
    pub async fn make(self, settings: &[Setting]) -> Result<Vec<Result<Variant, String>>, Failure> {
        let mut variants = self.try_making(settings, true).await?;

        // Cleaning up the code may have changed a result, so each failed variant is made again without cleaning.
        let failed = Vec::from_iter((0..settings.len()).filter(|index| variants[*index].is_err()));
        let failed_settings = Vec::from_iter(failed.iter().map(|index| settings[*index]));
        let uncleaned = self.try_making(&failed_settings, false).await?;
        for (index, variant) in failed.into_iter().zip(uncleaned) {
            let cause = variants[index].as_ref().err();
            tracing::debug!(id = self.id, setting = settings[index], cause, "the code of a variant cannot be cleaned");
            variants[index] = variant;
        }
        Ok(variants)
    }

    async fn try_making(self, settings: &[Setting], is_cleaned: bool) -> Result<Vec<Result<Variant, String>>, Failure> {
        let Self { workshop, switched, survey, .. } = self;
        let inputs = settings.iter().map(|setting| json!([setting, is_cleaned])).collect();
        let codes = workshop.run::<String>(&PREPARE, switched, Vec::new(), inputs).await?;

        let mut programs = Vec::new();
        let mut plans = Vec::new();
        let mut needed_calls = BTreeSet::new();
        for (setting, code) in settings.iter().copied().zip(codes) {
            match code {
                Ok(code) => {
                    let (written, plan) = self.plan_measuring(setting, code, &mut needed_calls);
                    programs.push(Ok(written));
                    plans.push(plan);
                }
                Err(cause) => programs.push(Err(cause)),
            }
        }

        // Only the settings whose code could be written have a measurement.
        let calls = survey.calls.at(needed_calls);
        let mut measurements = workshop.run::<Option<Measured>>(&MEASURE, switched, calls, plans).await?.into_iter();
        let with_next_measurement = |written: Result<WrittenVariant, String>| {
            let written = written?;
            let measured = measurements.next().transpose()?.flatten();
            let measured = measured.ok_or("its code differs from the function with switches")?;
            Ok(self.variant(written, measured))
        };
        Ok(programs.into_iter().map(with_next_measurement).collect())
    }

    /// Tidies the code of a variant, and chooses its calls and mutants. Returns the code, and the input for the lab's
    /// `measure`. Adds the indices of the chosen calls to `needed_calls`.
    fn plan_measuring(
        self,
        setting: Setting,
        code: String,
        needed_calls: &mut BTreeSet<usize>,
    ) -> (WrittenVariant, Value) {
        let Self { id, switched, survey, size, seed, .. } = self;
        let code = tidy(&reformatted(&code).unwrap_or(code));

        let mut random = Random::new(seed, &format!("{id}/{setting}"));
        let split = CallSplit::new(survey, switched, setting, size, &mut random);
        let mutants = mutants_of(&code, &switched.name, MAX_MUTANTS, &mut random);
        let (program, count) = mutants.map(|mutants| (mutants.program, mutants.changes.len())).unwrap_or_default();
        needed_calls.extend(split.calls());

        let mut plan = json!(split);
        plan["code"] = json!(code);
        plan["mutants"] = json!(program);
        plan["mutant_count"] = json!(count);
        (WrittenVariant { setting, code, mutant_count: count as u32 }, plan)
    }

    fn variant(self, written: WrittenVariant, measured: Measured) -> Variant {
        let Self { switched, survey, .. } = self;
        let WrittenVariant { setting, code, mutant_count } = written;
        let Measured { calls, shown, killed } = measured;

        let with_arguments = |(index, result): (usize, String)| Some((survey.calls.all.get(index)?.clone(), result));
        let calls: Vec<_> = calls.into_iter().filter_map(with_arguments).collect();
        let hash = blake3::hash(&[switched.program.as_bytes(), survey.results(setting)].concat());
        let behaviour = hash.to_hex()[..16].to_owned();

        Variant { setting, code, shown: shown.min(calls.len()), calls, mutants: mutant_count, killed, behaviour }
    }
}

/// Shuffles the settings, and orders them in turns. A turn has one setting with no rule on, one with one rule on, and
/// so on, as far as such settings are left. So the first settings of the result already cover all numbers of rules.
pub fn in_turns(mut settings: Vec<Setting>, switched: &Switched, random: &mut Random) -> Vec<Setting> {
    random.shuffle(&mut settings);

    let rule_bits: Setting = (1 << switched.rule_count()) - 1;
    let mut turns_by_rules_on = vec![0_usize; switched.rule_count() + 1];
    let mut with_turns = Vec::with_capacity(settings.len());
    for setting in settings {
        let rules_on = (setting & rule_bits).count_ones() as usize;
        turns_by_rules_on[rules_on] += 1;
        with_turns.push((turns_by_rules_on[rules_on], setting));
    }

    with_turns.sort_by_key(|(turn, _)| *turn);
    with_turns.into_iter().map(|(_, setting)| setting).collect()
}
