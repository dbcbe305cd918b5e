//! Gives tasks whose difficulty follows the trainee. `levels` decides, and this module keeps its state in a file.

mod levels;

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

pub use self::levels::{Assignment, Curriculum, LEVELS};
use crate::{lab::Workshop, sequence::Sequence, source::Source};

const FORMAT: u64 = 1;

/// Functions, and the file that says how hard their tasks should be. Several servers may share that file.
pub struct Tasks {
    sources: Vec<Source>,
    file: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct Saved {
    format: u64,
    #[serde(flatten)]
    curriculum: Curriculum,
}

/// The file at the end of any links, which need not exist yet. Saving replaces a file, and would replace a link.
fn behind_links(file: &Path) -> PathBuf {
    let follow = |link: &PathBuf| Some(link.parent()?.join(fs::read_link(link).ok()?));
    std::iter::successors(Some(file.to_owned()), follow).take(40).last().unwrap_or_default()
}

impl Tasks {
    /// Opens or creates the file. Functions of the validation split are left out.
    ///
    /// # Errors
    /// The file cannot be used, or no function is left.
    pub fn open(file: &Path, mut sources: Vec<Source>) -> Result<Self, Failure> {
        sources.retain(|source| !source.is_for_validation);
        sources.iter_mut().for_each(Source::forget_taken);
        if sources.is_empty() {
            return Err(Failure::Usage("--curriculum-from: all functions are in the validation split".into()));
        }
        let tasks = Self { sources, file: behind_links(file) };
        let folder = fs::create_dir_all(tasks.file.parent().unwrap_or(file));
        let opened = folder.map_err(Into::into).and_then(|()| tasks.update(|_| ()));
        opened.map_err(|error| Failure::Usage(format!("--curriculum {}: {error:#}", file.display())))?;
        Ok(tasks)
    }

    /// The functions.
    pub fn sources(&self) -> &[Source] {
        &self.sources
    }

    /// Changes the curriculum under a lock. Also returns the number of functions at each level.
    ///
    /// # Errors
    /// The file cannot be read or written.
    pub fn update<T>(&self, change: impl FnOnce(&mut Curriculum) -> T) -> anyhow::Result<(T, [u64; LEVELS.len()])> {
        let lock = File::create(self.file.with_added_extension("lock")).context("creating its lock")?;
        lock.lock()?;
        let saved = saved_state::read_json::<Saved>(&self.file)?;
        let mut saved = saved.unwrap_or(Saved { format: FORMAT, curriculum: Curriculum::default() });
        anyhow::ensure!(saved.format <= FORMAT, "a newer version has written it");
        let result = change(&mut saved.curriculum);
        saved_state::replace(&self.file, &serde_json::to_vec(&saved)?)?;
        let mut functions = [0; LEVELS.len()];
        for source in &self.sources {
            functions[saved.curriculum.level_of(&source.id).round() as usize] += 1;
        }
        Ok((result, functions))
    }

    /// The first task of the sequence that an assignment names, so every server makes the same one. A function that lacks the
    /// level gets the nearest one. If it gives no variant at all, the next function takes its place, so that the training goes on.
    ///
    /// # Errors
    /// The sandboxes failed, or no function gives a variant.
    pub async fn sample_for(&self, workshop: Workshop<'_>, assignment: &Assignment) -> Result<Sample, Failure> {
        let &Assignment { seed, level, ref function, .. } = assignment;
        let mut levels: Vec<usize> = (0..LEVELS.len()).collect();
        levels.sort_by_key(|other| other.abs_diff(level));
        let (before, after) = self.sources.split_at(self.sources.iter().position(|it| it.id == *function).unwrap_or(0));
        for source in after.iter().chain(before) {
            for level in &levels {
                let (rules, distractors) = LEVELS[*level];
                let settings = AssembleSettings { distractors: Some(distractors), ..AssembleSettings::default() };
                let assembler = Assembler::new(&settings, seed)?;
                let sequence = Sequence::new(workshop, slice::from_ref(source), rules..=rules, &assembler);
                if sequence.length_up_to(1).await? == 1
                    && let Ok(mut samples) = sequence.tasks(&[0], |_| ()).await?.remove(0).samples
                {
                    return Ok(samples.remove(0));
                }
            }
            tracing::warn!(function = source.id, "a function gives no variant, so another one takes its turn");
        }
        Err(Failure::Unavailable("no function gives a variant".into()))
    }
}
