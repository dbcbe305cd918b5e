//! Records which settings of a function have the same result on each of some calls. With this table, the examples that
//! rule out all other settings are chosen without running any of them again.

use std::{
    borrow::Cow,
    collections::{BTreeSet, HashMap},
    ops::RangeInclusive,
};

use anyhow::Context as _;
use futures_util::future::try_join_all;
use records::variants::Setting;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    check::{Calls, Checked, Fault, check},
    lab::{CLASSES, Workshop},
    switches::Switched,
};

/// Beside the telling calls, the table has so many from the shorter two thirds, and so many longer ones.
const SHORT_CALLS: usize = 30;
const LONG_CALLS: usize = 4;
/// With at most so many settings, a table is cheap. It then has so many times more calls, and prompts repeat them less.
const FEW_SETTINGS: usize = 32;
const MORE_CALLS: usize = 5;
/// So many further ordinary calls are kept for tests.
const FURTHER_CALLS: usize = 48;
/// The results of a step must fit into one frame of the sandbox.
const SETTINGS_PER_STEP: usize = 4_096;
const STEPS_PER_JOB: usize = 24;
const COMPRESSION_LEVEL: i32 = 9;
/// The class of a call that crashes.
const CRASH: u8 = 0;

/// All that the variants of a function are chosen from.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Survey {
    /// It draws ordinary and wide calls.
    pub generator: String,
    /// Those of the table come first among the ordinary ones.
    pub calls: Calls,
    /// The number of calls in the table.
    pub tabled: usize,
    /// For each setting, a byte for each of these calls. Equal results have the same byte, and others nearly never.
    #[serde(skip)]
    classes: Vec<u8>,
}

/// `count` indices that are spread evenly over a range.
fn spread(indices: &[usize], count: usize) -> impl Iterator<Item = usize> {
    let count = count.min(indices.len());
    (0..count).map(move |at| indices[at * indices.len() / count])
}

impl Survey {
    /// Checks a function, and runs all its settings.
    pub async fn of(
        workshop: Workshop<'_>,
        switched: &Switched,
        generator: &str,
    ) -> Result<Result<Self, Fault>, Failure> {
        let Checked { generator, calls: drawn, effects, .. } = match check(workshop, switched, generator).await? {
            Ok(checked) => checked,
            Err(fault) => return Ok(Err(fault)),
        };
        let ordinary = Vec::from_iter(0..drawn.ordinary);
        let (short, long) = ordinary.split_at(2 * ordinary.len() / 3);
        let mut chosen: BTreeSet<usize> = effects.into_iter().flat_map(|it| it.telling).collect();
        let settings = 1_usize << switched.switches.len();
        let times = if settings <= FEW_SETTINGS { MORE_CALLS } else { 1 };
        chosen.extend(spread(short, times * SHORT_CALLS).chain(spread(long, times * LONG_CALLS)));
        let others = Vec::from_iter(ordinary.iter().copied().filter(|at| !chosen.contains(at)));
        let (tabled, mut kept) = (chosen.len(), Vec::from_iter(chosen));
        kept.extend(spread(&others, FURTHER_CALLS));
        let (ordinary, wide) = (kept.len(), drawn.ordinary..drawn.all.len());
        let calls = Calls { all: kept.into_iter().chain(wide).map(|at| drawn.all[at].clone()).collect(), ordinary };

        let per_step = settings.min(SETTINGS_PER_STEP);
        let starts = |call| (0..settings).step_by(per_step).map(move |first| (call, first));
        let steps: Vec<(usize, usize)> = (0..tabled).flat_map(starts).collect();
        let mut jobs = Vec::new();
        for own in steps.chunks(STEPS_PER_JOB) {
            let needed = calls.at(BTreeSet::from_iter(own.iter().map(|(call, _)| *call)));
            let inputs = own.iter().map(|(call, first)| json!([call, first, first + per_step])).collect();
            jobs.push(workshop.run::<String>(&CLASSES, switched, needed, inputs));
        }
        let mut classes = vec![CRASH; settings * tabled];
        for ((call, first), found) in steps.iter().zip(try_join_all(jobs).await?.into_iter().flatten()) {
            let found = match found {
                Ok(found) => found,
                Err(cause) => return Ok(Err(format!("its settings cannot be compared: {cause}").into())),
            };
            for at in 0..per_step {
                let class = found.get(2 * at..2 * at + 2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
                classes[(first + at) * tabled + call] = class.unwrap_or(CRASH);
            }
        }
        Ok(Ok(Self { generator, calls, tabled, classes }))
    }

    /// The number of settings.
    pub fn settings(&self) -> Setting {
        (self.classes.len() / self.tabled) as Setting
    }

    /// The classes of a setting's results, one for each call of the table.
    pub fn results(&self, setting: Setting) -> &[u8] {
        &self.classes[setting as usize * self.tabled..][..self.tabled]
    }

    /// The settings that give a variant. They never crash, and no lower one has the same results. So each of their rules acts.
    pub fn distinct_settings(&self) -> Vec<Setting> {
        let mut first = HashMap::new();
        let is_distinct = |setting: &Setting| {
            let results = self.results(*setting);
            !results.contains(&CRASH) && *first.entry(results).or_insert(*setting) == *setting
        };
        (0..self.settings()).filter(is_distinct).collect()
    }
}

/// A survey in about 13 KB. The first line has a letter for each setting, and the rest is compressed.
#[derive(Clone, Debug)]
pub struct Packed(pub Cow<'static, [u8]>);

/// The letter of a setting without a variant, and of one without a rule. Each rule that is on gives the next letter.
const NO_VARIANT: u8 = b'-';
const NO_RULE: u8 = b'a';

impl Packed {
    pub fn new(survey: &Survey, switched: &Switched) -> anyhow::Result<Self> {
        let mut letters = vec![NO_VARIANT; survey.settings() as usize];
        for setting in survey.distinct_settings() {
            letters[setting as usize] = NO_RULE + switched.rules_on(setting) as u8;
        }
        // Neighbouring settings mostly have the same result on a call, so this order compresses best.
        let mut rest = serde_json::to_vec(survey)?;
        rest.push(b'\n');
        for call in 0..survey.tabled {
            rest.extend(survey.classes.iter().skip(call).step_by(survey.tabled));
        }
        let rest = zstd::encode_all(&rest[..], COMPRESSION_LEVEL)?;
        Ok(Self([letters, rest].join(&b'\n').into()))
    }

    fn part(&self, number: usize) -> &[u8] {
        self.0.splitn(2, |byte| *byte == b'\n').nth(number).unwrap_or_default()
    }

    /// Those of [`Survey::distinct_settings`] that have so many rules on.
    pub fn settings_with(&self, rules: &RangeInclusive<u32>) -> Vec<Setting> {
        let is_wanted = |letter: u8| letter.checked_sub(NO_RULE).is_some_and(|on| rules.contains(&on.into()));
        (0..).zip(self.part(0)).filter(|(_, letter)| is_wanted(**letter)).map(|(setting, _)| setting).collect()
    }

    pub fn unpack(&self) -> anyhow::Result<Survey> {
        let rest = zstd::decode_all(self.part(1))?;
        let end = rest.iter().position(|byte| *byte == b'\n').context("a survey has no table")?;
        let (mut survey, by_call): (Survey, _) = (serde_json::from_slice(&rest[..end])?, &rest[end + 1..]);
        let settings = by_call.len() / survey.tabled;
        survey.classes = vec![CRASH; by_call.len()];
        for (at, class) in by_call.iter().enumerate() {
            survey.classes[at % settings * survey.tabled + at / settings] = *class;
        }
        Ok(survey)
    }
}
