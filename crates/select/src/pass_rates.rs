//! Pass rates from the logs of `serve --episode-log`, and from outputs of `solve`.

use std::{
    collections::{HashMap, HashSet},
    path::PathBuf,
};

use dataset::input::{self, Dataset};
use records::{Difficulty, Sample};
use runtime::error::Failure;

use crate::hashes::hash;

/// For the hash of each id, the numbers of its episodes and of those that were won.
pub(crate) struct PassRates(HashMap<u64, (u32, u32)>);

impl PassRates {
    /// `None` without a log.
    pub fn read(logs: &[PathBuf]) -> Result<Option<Self>, Failure> {
        let mut counts = HashMap::<u64, (u32, u32)>::new();
        let mut seen = HashSet::new();
        for solved in logs.iter().filter(|it| it.is_dir()) {
            for sample in Dataset::open_finished(solved)?.samples() {
                let Sample { id, difficulty, .. } = sample?.0;
                let no_rates =
                    || Failure::Usage(format!("--pass-rates {}: it is no output of `solve`", solved.display()));
                let Difficulty { attempts, pass_rate, .. } = difficulty.ok_or_else(no_rates)?;
                let (episodes, won) = counts.entry(hash(&[&id])).or_default();
                *episodes += attempts;
                *won += (pass_rate.unwrap_or_default() * f64::from(attempts)).round() as u32;
            }
        }
        for log in logs.iter().filter(|it| !it.is_dir()) {
            for (number, row) in input::episode_log(log)? {
                // A request that was sent again may have reached two servers.
                if row.get("episode").and_then(|it| it.as_str()).is_some_and(|it| !seen.insert(hash(&[it]))) {
                    continue;
                }
                let (Some(id), Some(reward)) = (row.get("id"), row.get("reward").and_then(|it| it.as_f64())) else {
                    return Err(Failure::Usage(format!(
                        "--pass-rates {}:{number}: the row has no `id` or no `reward`",
                        log.display()
                    )));
                };
                let (episodes, won) =
                    counts.entry(hash(&[&id.as_str().map_or_else(|| id.to_string(), Into::into)])).or_default();
                (*episodes, *won) = (*episodes + 1, *won + u32::from(reward == 1.0));
            }
        }
        Ok((!logs.is_empty()).then_some(Self(counts)))
    }

    /// Replaces what the sample says about its difficulty.
    pub fn apply(&self, sample: &mut Sample) {
        let (attempts, won) = self.0.get(&hash(&[&sample.id])).copied().unwrap_or_default();
        let pass_rate = (attempts > 0).then(|| f64::from(won) / f64::from(attempts));
        sample.difficulty = Some(Difficulty { attempts, pass_rate, model: "episodes".into() });
    }
}
