//! Serves tasks whose difficulty adapts to the *trainee*, the model in training. The module `levels` chooses each task,
//! and this module saves the state in a file.
//!
//! A *group* is the rewards of all answers to one task. An assignment is the function, the level and the seed chosen
//! for a task.

mod compat;
mod ladder;
mod levels;
mod rounds;

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    slice,
};

use anyhow::Context as _;
use assemble::{AssembleSettings, Assembler};
use records::Sample;
use runtime::{error::Failure, saved_state};
use serde::{Deserialize, Serialize};

pub use self::rounds::{Groups, Reporter};
use self::{
    ladder::{LEVELS, Level, levels_of},
    levels::{Assignment, Curriculum, FunctionIds},
    rounds::Rounds,
};
use crate::{
    form::Size,
    lab::Workshop,
    sequence::Sequence,
    source::VariantSource,
    starter::{self, Split},
};

/// The version of the file's format.
const FORMAT: u64 = 2;

/// Functions, and the file that says how hard their tasks should be. Several servers may share that file.
pub struct Tasks {
    small: Vec<VariantSource>,
    normal: Vec<VariantSource>,
    file: PathBuf,
}

/// The content of the file.
#[derive(Serialize, Deserialize)]
struct Saved {
    format: u64,
    #[serde(flatten)]
    curriculum: Curriculum,
    #[serde(default)]
    rounds: Rounds,
}

/// How far the trainee has come.
#[derive(Debug, Serialize)]
pub struct Status {
    /// The number of groups of rewards so far.
    pub scored: u64,
    /// The number of the round at which the requesting training run starts.
    pub round: u64,
    /// The number of small functions at each of their levels.
    pub small_functions_by_level: Vec<u64>,
    /// The number of functions of normal size at each of their levels.
    pub functions_by_level: Vec<u64>,
}

/// The number of symbolic links that are followed at most, in case they form a loop.
const MAX_LINKS: usize = 39;

/// Follows symbolic links to the real file, which need not exist yet. Saving to a link would replace the link itself.
fn resolve_symlinks(file: &Path) -> PathBuf {
    let mut path = file.to_owned();
    for _ in 0..MAX_LINKS {
        let Some(folder) = path.parent() else { break };
        let Ok(target) = fs::read_link(&path) else { break };
        path = folder.join(target);
    }
    path
}

impl Tasks {
    /// Opens or creates the file. Without `own` functions, it takes the starter set in both sizes. Functions of the
    /// validation split are left out.
    ///
    /// # Errors
    /// The file cannot be used, or no function is left.
    pub fn open(file: &Path, own: Option<Vec<VariantSource>>) -> Result<Self, Failure> {
        let built_in = |size| starter::functions(Split::Train, size);
        let (small, mut normal) = match own {
            Some(own) => (Vec::new(), own),
            None => (built_in(Size::Small), built_in(Size::Normal)),
        };
        normal.retain(|source| !source.is_for_validation);
        normal.iter_mut().for_each(VariantSource::forget_taken);
        if normal.is_empty() {
            return Err(Failure::Usage("--curriculum-from: all functions are in the validation split".into()));
        }

        let tasks = Self { small, normal, file: resolve_symlinks(file) };
        let folder_created = fs::create_dir_all(tasks.file.parent().unwrap_or(file));
        // An update that changes nothing creates the file, or shows that the existing one can be used.
        let opened = folder_created.map_err(Into::into).and_then(|()| tasks.update(|_, _| ()));
        opened.map_err(|error| Failure::Usage(format!("--curriculum {}: {error:#}", file.display())))?;
        Ok(tasks)
    }

    /// Changes the file under a lock.
    fn update<T>(&self, change: impl FnOnce(&mut Saved, &FunctionIds) -> T) -> anyhow::Result<T> {
        let lock = File::create(self.file.with_added_extension("lock")).context("creating its lock")?;
        lock.lock()?;

        let new = || Saved { format: FORMAT, curriculum: Curriculum::default(), rounds: Rounds::default() };
        let mut saved = saved_state::read_json::<Saved>(&self.file)?.unwrap_or_else(new);
        anyhow::ensure!(saved.format <= FORMAT, "a newer version has written it");
        compat::upgrade(&mut saved.curriculum, saved.format);
        saved.format = FORMAT;

        let small = self.small.iter().map(|source| source.id.as_str()).collect();
        let normal = self.normal.iter().map(|source| source.id.as_str()).collect();
        let result = change(&mut saved, &FunctionIds { small, normal });
        saved_state::replace(&self.file, &serde_json::to_vec(&saved)?)?;
        Ok(result)
    }

    /// Returns the status for the training run with this name.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn status(&self, training: &str) -> anyhow::Result<Status> {
        self.update(|Saved { curriculum, rounds, .. }, functions| {
            let count_by_level = |size| {
                let levels = Vec::from_iter(functions.of(size).iter().map(|id| curriculum.level_of(id, size).round()));
                let count_at = |wanted: usize| levels.iter().filter(|level| **level == wanted as f64).count() as u64;
                levels_of(size).map(count_at).collect()
            };
            Status {
                scored: curriculum.scored,
                round: rounds.next(training),
                small_functions_by_level: count_by_level(Size::Small),
                functions_by_level: count_by_level(Size::Normal),
            }
        })
    }

    /// Takes rewards. With a `reporter`, they wait for the rest of their round. Returns the mean reward of each group
    /// that has counted, and whether its key was known.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn learn(&self, groups: Groups, reporter: Option<&Reporter>) -> anyhow::Result<Vec<(f64, bool)>> {
        self.update(|Saved { curriculum, rounds, .. }, functions| {
            let complete = match reporter {
                Some(reporter) => rounds.add(reporter, groups),
                None => vec![groups],
            };
            let mut counted = Vec::new();
            for (key, rewards) in complete.into_iter().flatten().filter(|(_, rewards)| !rewards.is_empty()) {
                let mean = rewards.iter().sum::<f64>() / rewards.len() as f64;
                counted.push((mean, curriculum.learn(&key, mean, functions)));
            }
            counted
        })
    }

    /// The task that has this key. Every server makes the same one.
    ///
    /// # Errors
    /// The file cannot be used, the sandboxes failed, or no function gives a variant.
    pub async fn task(&self, workshop: Workshop<'_>, key: &str) -> Result<Sample, Failure> {
        let assign = || self.update(|saved, functions| saved.curriculum.assign(key, functions));
        let assigned = tokio::task::block_in_place(assign)?;
        let (given, sample) = self.nearest(workshop, &assigned).await?;
        if given != assigned {
            tokio::task::block_in_place(|| self.update(|saved, _| saved.curriculum.replace(&given)))?;
        }
        Ok(sample)
    }

    /// Makes the task for an assignment, at the nearest level for which the function has a variant. If the function
    /// gives no variant at all, the next function takes its place, so that the training goes on.
    async fn nearest(&self, workshop: Workshop<'_>, assigned: &Assignment) -> Result<(Assignment, Sample), Failure> {
        let sources = if assigned.size() == Size::Small { &self.small } else { &self.normal };
        let mut levels = Vec::from_iter(levels_of(assigned.size()));
        levels.sort_by_key(|other| other.abs_diff(assigned.level));
        let assigned_index = sources.iter().position(|source| source.id == assigned.function).unwrap_or(0);
        let (before, after) = sources.split_at(assigned_index);

        for source in after.iter().chain(before) {
            for level in levels.iter().copied() {
                let Level { form, rules, distractors } = LEVELS[level];
                let settings = AssembleSettings { distractors: Some(distractors), ..AssembleSettings::default() };
                let assembler = Assembler::new(&settings, assigned.seed)?;
                let sequence = Sequence::new(workshop, slice::from_ref(source), rules..=rules, form, &assembler);
                if sequence.length_up_to(1).await? == 1
                    && let Ok(mut samples) = sequence.tasks(&[0], |_| ()).await?.remove(0).samples
                {
                    let given = Assignment { function: source.id.clone(), level, ..assigned.clone() };
                    return Ok((given, samples.remove(0)));
                }
            }
            tracing::warn!(function = source.id, "a function gives no variant, so another one takes its turn");
        }
        Err(Failure::Unavailable("no function gives a variant".into()))
    }
}
