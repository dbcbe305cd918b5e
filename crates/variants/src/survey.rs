//! Records which settings of a function have the same result on each of some calls, the surveyed calls.
//!
//! A result is stored as one byte, its *class*. With the classes, the examples that rule out all other settings can be
//! chosen without running any code again.
//!
//! A switch *acts* on a call if flipping it changes the result.

use std::{
    borrow::Cow,
    collections::{BTreeSet, HashSet},
    ops::RangeInclusive,
};

use anyhow::Context as _;
use futures_util::future::try_join_all;
use records::variants::Setting;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    check::{Calls, Checked, Effect, Fault, check},
    lab::{CLASSES, Workshop},
    switches::Switched,
};

/// Besides the calls on which a switch acts, a survey runs this many short calls. They are taken from the shortest two
/// thirds of all calls.
const SHORT_CALLS: usize = 30;
/// A survey also runs this many of the longest third.
const LONG_CALLS: usize = 4;
/// With at most this many settings a survey is cheap, so it runs `CALLS_FACTOR` times as many calls. The variants then
/// have more calls to choose their examples from, and their prompts share fewer.
const FEW_SETTINGS: usize = 32;
const CALLS_FACTOR: usize = 5;
/// The number of ordinary calls that are not surveyed, but kept for tests.
const FURTHER_CALLS: usize = 48;
/// A step runs one call with at most this many settings, so that its results fit into one message from the sandbox.
const SETTINGS_PER_STEP: usize = 4_096;
const STEPS_PER_JOB: usize = 24;
const COMPRESSION_LEVEL: i32 = 9;
/// The class of a call that crashes.
const CRASH: u8 = 0;

/// The calls of a function and their result classes, from which its variants and their examples are chosen.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Survey {
    /// The Python code that draws ordinary and wide calls.
    pub generator: String,
    /// The surveyed calls come first among the ordinary ones.
    pub calls: Calls,
    /// The number of surveyed calls.
    #[serde(rename = "tabled")]
    pub surveyed: usize,
    /// For each setting, the class of each surveyed call. Different results nearly never share a class.
    #[serde(skip)]
    classes: Vec<u8>,
}

/// Picks up to `count` of the indices, at even distances.
fn spread(indices: &[usize], count: usize) -> impl Iterator<Item = usize> {
    let count = count.min(indices.len());
    (0..count).map(move |at| indices[at * indices.len() / count])
}

/// Returns the calls that a survey keeps, and how many of them it runs. The calls that it runs come first.
fn choose_calls(drawn: &Calls, effects: Vec<Effect>, settings: usize) -> (Calls, usize) {
    let ordinary = Vec::from_iter(0..drawn.ordinary);
    let (short, long) = ordinary.split_at(2 * ordinary.len() / 3);
    let factor = if settings <= FEW_SETTINGS { CALLS_FACTOR } else { 1 };
    let mut chosen: BTreeSet<usize> = effects.into_iter().flat_map(|effect| effect.telling).collect();
    chosen.extend(spread(short, factor * SHORT_CALLS).chain(spread(long, factor * LONG_CALLS)));
    let surveyed = chosen.len();

    let others = Vec::from_iter(ordinary.iter().copied().filter(|index| !chosen.contains(index)));
    let mut kept = Vec::from_iter(chosen);
    kept.extend(spread(&others, FURTHER_CALLS));
    let kept_ordinary = kept.len();

    let wide = drawn.ordinary..drawn.all.len();
    let all = kept.into_iter().chain(wide).map(|index| drawn.all[index].clone()).collect();
    (Calls { all, ordinary: kept_ordinary }, surveyed)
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
        let settings = 1_usize << switched.switches.len();
        let (calls, surveyed) = choose_calls(&drawn, effects, settings);

        // A step runs one call with `per_step` consecutive settings.
        let per_step = settings.min(SETTINGS_PER_STEP);
        let steps_of_call = |call| (0..settings).step_by(per_step).map(move |first_setting| (call, first_setting));
        let steps: Vec<(usize, usize)> = (0..surveyed).flat_map(steps_of_call).collect();
        let mut jobs = Vec::new();
        for job_steps in steps.chunks(STEPS_PER_JOB) {
            let needed = calls.at(BTreeSet::from_iter(job_steps.iter().map(|(call, _)| *call)));
            let inputs = job_steps.iter().map(|(call, first)| json!([call, first, first + per_step])).collect();
            jobs.push(workshop.run::<String>(&CLASSES, switched, needed, inputs));
        }
        let outputs = try_join_all(jobs).await?.into_iter().flatten();

        // The output of a step has two hexadecimal digits for each of its settings.
        let mut classes = vec![CRASH; settings * surveyed];
        for ((call, first_setting), output) in steps.iter().zip(outputs) {
            let output = match output {
                Ok(output) => output,
                Err(cause) => return Ok(Err(format!("its settings cannot be compared: {cause}").into())),
            };
            for offset in 0..per_step {
                let digits = output.get(2 * offset..2 * offset + 2);
                let class = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok());
                classes[(first_setting + offset) * surveyed + call] = class.unwrap_or(CRASH);
            }
        }
        Ok(Ok(Self { generator, calls, surveyed, classes }))
    }

    /// The number of settings.
    pub fn settings(&self) -> Setting {
        (self.classes.len() / self.surveyed) as Setting
    }

    /// The classes of a setting's results, one for each surveyed call.
    pub fn results(&self, setting: Setting) -> &[u8] {
        &self.classes[setting as usize * self.surveyed..][..self.surveyed]
    }

    /// Returns the settings that give a variant: they never crash, and no lower setting has the same results. So each rule
    /// that is on in such a setting changes some result.
    pub fn distinct_settings(&self) -> Vec<Setting> {
        let mut seen_results = HashSet::new();
        let mut distinct = Vec::new();
        for setting in 0..self.settings() {
            let results = self.results(setting);
            if results.contains(&CRASH) {
                continue;
            }
            let is_new = seen_results.insert(results);
            if is_new {
                distinct.push(setting);
            }
        }
        distinct
    }
}

/// A survey in about 13 KB. The first line has a letter for each setting. The rest is compressed, and holds a line with
/// the survey as JSON, and then the classes.
#[derive(Clone, Debug)]
pub struct Packed(pub Cow<'static, [u8]>);

/// The letter of a setting that gives no variant.
const NO_VARIANT: u8 = b'-';
/// The letter of a variant with no rule on. `b` stands for one rule, `c` for two, and so on.
const NO_RULE: u8 = b'a';

impl Packed {
    pub fn new(survey: &Survey, switched: &Switched) -> anyhow::Result<Self> {
        let mut letters = vec![NO_VARIANT; survey.settings() as usize];
        for setting in survey.distinct_settings() {
            letters[setting as usize] = NO_RULE + switched.rules_on(setting) as u8;
        }

        // The classes are stored call by call. That compresses best, because neighbouring settings mostly agree on a call.
        let mut rest = serde_json::to_vec(survey)?;
        rest.push(b'\n');
        for call in 0..survey.surveyed {
            rest.extend(survey.classes.iter().skip(call).step_by(survey.surveyed));
        }
        let rest = zstd::encode_all(&rest[..], COMPRESSION_LEVEL)?;
        Ok(Self([letters, rest].join(&b'\n').into()))
    }

    /// Part 0 is the line of letters, and part 1 is the compressed rest.
    fn part(&self, number: usize) -> &[u8] {
        self.0.splitn(2, |byte| *byte == b'\n').nth(number).unwrap_or_default()
    }

    /// Returns those of [`Survey::distinct_settings`] whose number of rules that are on is in the range.
    pub fn settings_with(&self, rules: &RangeInclusive<u32>) -> Vec<Setting> {
        let mut settings = Vec::new();
        for (setting, letter) in (0..).zip(self.part(0)) {
            // `NO_VARIANT` comes before `NO_RULE` in ASCII, so the subtraction fails for it.
            let Some(rules_on) = letter.checked_sub(NO_RULE) else { continue };
            if rules.contains(&rules_on.into()) {
                settings.push(setting);
            }
        }
        settings
    }

    pub fn unpack(&self) -> anyhow::Result<Survey> {
        let rest = zstd::decode_all(self.part(1))?;
        let end = rest.iter().position(|byte| *byte == b'\n').context("a survey has no table")?;
        let mut survey: Survey = serde_json::from_slice(&rest[..end])?;

        // The classes are stored call by call, and a survey holds them setting by setting.
        let by_call = &rest[end + 1..];
        let settings = by_call.len() / survey.surveyed;
        survey.classes = vec![CRASH; by_call.len()];
        for (index, class) in by_call.iter().enumerate() {
            let call = index / settings;
            let setting = index % settings;
            survey.classes[setting * survey.surveyed + call] = *class;
        }
        Ok(survey)
    }
}
