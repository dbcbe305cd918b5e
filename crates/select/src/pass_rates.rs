//! Pass rates from the logs of `serve --episode-log`, and from outputs of `solve`.

use std::{
    collections::{HashMap, HashSet},
    path::{Path, PathBuf},
};

use dataset::input::{self, Dataset};
use records::{Difficulty, Sample};
use runtime::error::Failure;

use crate::hashes::hash;

/// The attempts at each sample, by the hash of its id.
#[derive(Default)]
pub(crate) struct PassRates {
    by_id: HashMap<u64, AttemptTally>,
}

#[derive(Clone, Copy, Default)]
struct AttemptTally {
    attempts: u32,
    won: u32,
}

impl PassRates {
    /// Reads episode logs and output folders of `solve`. Returns `None` if there are no paths.
    pub fn read(paths: &[PathBuf]) -> Result<Option<Self>, Failure> {
        if paths.is_empty() {
            return Ok(None);
        }

        let mut rates = Self::default();
        for folder in paths.iter().filter(|path| path.is_dir()) {
            rates.add_solved(folder)?;
        }
        let mut seen_episodes = HashSet::new();
        for log in paths.iter().filter(|path| !path.is_dir()) {
            rates.add_log(log, &mut seen_episodes)?;
        }
        Ok(Some(rates))
    }

    fn add_solved(&mut self, folder: &Path) -> Result<(), Failure> {
        for row in Dataset::open_finished(folder)?.samples() {
            let sample = row?;
            let Some(Difficulty { attempts, pass_rate, .. }) = sample.difficulty else {
                return Err(Failure::Usage(format!("--pass-rates {}: it is no output of `solve`", folder.display())));
            };
            let won = (pass_rate.unwrap_or_default() * f64::from(attempts)).round() as u32;
            self.add(&sample.id, attempts, won);
        }
        Ok(())
    }

    fn add_log(&mut self, log: &Path, seen_episodes: &mut HashSet<u64>) -> Result<(), Failure> {
        for (number, row) in input::episode_log(log)? {
            // A request that was sent again may have reached two servers. Its episode counts only once.
            if let Some(episode) = row.get("episode").and_then(|episode| episode.as_str()) {
                let is_new = seen_episodes.insert(hash(&[episode]));
                if !is_new {
                    continue;
                }
            }

            let reward = row.get("reward").and_then(|reward| reward.as_f64());
            let (Some(id), Some(reward)) = (row.get("id"), reward) else {
                return Err(Failure::Usage(format!(
                    "--pass-rates {}:{number}: the row has no `id` or no `reward`",
                    log.display()
                )));
            };
            let id = id.as_str().map_or_else(|| id.to_string(), str::to_owned);
            self.add(&id, 1, u32::from(reward == 1.0));
        }
        Ok(())
    }

    fn add(&mut self, id: &str, attempts: u32, won: u32) {
        let tally = self.by_id.entry(hash(&[id])).or_default();
        tally.attempts += attempts;
        tally.won += won;
    }

    /// Replaces what the sample says about its difficulty.
    pub fn apply(&self, sample: &mut Sample) {
        let AttemptTally { attempts, won } = self.by_id.get(&hash(&[&sample.id])).copied().unwrap_or_default();
        let pass_rate = (attempts > 0).then(|| f64::from(won) / f64::from(attempts));
        sample.difficulty = Some(Difficulty { attempts, pass_rate, model: "episodes".into() });
    }
}
