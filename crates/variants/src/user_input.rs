//! Reads functions with switches from Python files and from datasets.
//!
//! Each becomes a source: the function with its id and the settings that are already used.

use std::{
    collections::{HashMap, HashSet},
    fs,
    path::{Path, PathBuf},
};

use dataset::input::Dataset;
use inputs::wide;
use records::{Sample, variants::Setting};
use runtime::{error::Failure, output_folder::is_written_by_us, print_note};

use crate::{
    source::{File, Function, VariantSource},
    switches::{Switched, is_on},
};

/// The Python files and datasets that the user has named as input.
#[derive(Default)]
pub struct Inputs {
    /// The Python files.
    pub files: Vec<File>,
    /// The datasets.
    pub datasets: Vec<Dataset>,
}

impl Inputs {
    /// Each path is a Python file, a folder of such files, or a dataset.
    ///
    /// # Errors
    /// One of them cannot be read.
    pub fn open(paths: &[PathBuf]) -> Result<Self, Failure> {
        let mut inputs = Self::default();
        for path in paths {
            let files = python_files(path);
            if files.is_empty() {
                inputs.datasets.push(Dataset::open_finished(path)?);
            }
            for file in files {
                let path = file.display().to_string();
                let bytes = fs::read(&file).map_err(|error| Failure::Unavailable(format!("{path}: {error}")))?;
                let text = python::decode(&bytes).map_err(|error| Failure::Usage(format!("{path}: {error}")))?;
                inputs.files.push(File { text: text.into_owned(), path });
            }
        }
        Ok(inputs)
    }

    /// Returns the functions without duplicates: first those from files, then those from datasets, in sample order.
    ///
    /// # Errors
    /// A file has a fault, a dataset cannot be read, or there is no function.
    pub fn sources(&self) -> Result<Vec<VariantSource>, Failure> {
        let mut distinct = DistinctSources::default();
        for file in &self.files {
            distinct.add_file(file)?;
        }

        let mut unused_samples = 0;
        for sample in self.datasets.iter().flat_map(Dataset::samples) {
            let sample = sample?;
            if let Some(code) = &sample.traits.switched_code
                && sample.traits.generator.is_some()
            {
                distinct.add_variant(&sample, code)?;
            } else {
                unused_samples += 1;
            }
        }

        if distinct.sources.is_empty() {
            let remedy = "`case2code run INPUT --derive --variants N` makes such samples";
            return Err(Failure::Usage(format!("no sample has `switched_code` and `generator`; {remedy}")));
        }
        if unused_samples > 0 {
            print_note!("{unused_samples} samples are no variants, and are not used");
        }
        Ok(distinct.sources)
    }
}

/// Returns `path` if it is a Python file, or else the Python files directly in this folder. In a folder, names that
/// begin with `_` or a dot are skipped. An output folder of this program gives no files.
fn python_files(path: &Path) -> Vec<PathBuf> {
    let is_python = |path: &Path| path.extension().is_some_and(|extension| extension == "py") && !path.is_dir();
    if is_python(path) {
        return vec![path.to_owned()];
    }

    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let visible = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with(['_', '.']));
    let mut files: Vec<PathBuf> = visible.map(|entry| entry.path()).filter(|file| is_python(file)).collect();
    files.sort();

    if is_written_by_us(path) { Vec::new() } else { files }
}

/// The different functions that have been read so far.
#[derive(Default)]
struct DistinctSources {
    sources: Vec<VariantSource>,
    /// The index in `sources` of each function, by the hash of its code.
    index_by_code: HashMap<blake3::Hash, usize>,
    ids: HashSet<String>,
}

impl DistinctSources {
    fn add_file(&mut self, file: &File) -> Result<(), Failure> {
        let id = Path::new(&file.path).file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let function = Function::read(file)?;
        let code = function.switched.source();
        if !wide::is_wide(function.generator()) {
            tracing::warn!("{} has no `generate_wide`, so its wide tests are stretched from `generate`", file.path);
        }

        self.get_or_read(&code, || {
            Ok(VariantSource { file: Some(file.clone()), ..VariantSource::new(id, false, || function) })
        })?;
        Ok(())
    }

    /// Adds the function of a sample, and marks the sample's setting as used. `code` is its `switched_code`.
    fn add_variant(&mut self, sample: &Sample, code: &str) -> Result<(), Failure> {
        let source = self.get_or_read(code, || {
            let switched = Switched::read(&markup::normalize(code))
                .map_err(|problem| invalid(sample, &format!("`switched_code`: {problem}")))?;
            let id = sample.function_id().to_owned();
            let Sample { traits, meta, provenance, .. } = sample.clone();
            let shared = Sample { traits, meta, provenance, ..Sample::default() };
            Ok(VariantSource::new(id, sample.is_for_validation, || Function { shared, switched }))
        })?;

        let setting = setting_of(sample, &source.function.switched)?;
        source.taken.insert(setting);
        Ok(())
    }

    /// Returns the function with this code. Calls `read` only if the code is new.
    fn get_or_read(
        &mut self,
        code: &str,
        read: impl FnOnce() -> Result<VariantSource, Failure>,
    ) -> Result<&mut VariantSource, Failure> {
        // The hash ignores line ends and trailing space, because other programs change them when they save a dataset.
        let lines = Vec::from_iter(code.trim().split(['\r', '\n']).map(str::trim_end).filter(|line| !line.is_empty()));
        let hash = blake3::hash(lines.join("\n").as_bytes());
        let index = *self.index_by_code.entry(hash).or_insert(self.sources.len());

        let is_new = index == self.sources.len();
        if is_new {
            let mut source = read()?;
            // Two runs or folders may have given one id to different functions.
            if !self.ids.insert(source.id.clone()) {
                source.id += &format!("@{index}");
            }
            self.sources.push(source);
        }
        Ok(&mut self.sources[index])
    }
}

fn invalid(sample: &Sample, problem: &str) -> Failure {
    Failure::Usage(format!("{}: {problem}", sample.id))
}

/// Reads the column `switches` of a sample. A switch that the column does not name is off.
fn setting_of(sample: &Sample, switched: &Switched) -> Result<Setting, Failure> {
    let values = sample.traits.switches.as_ref().ok_or_else(|| invalid(sample, "`switches` is empty"))?;

    let mut setting = 0;
    for (bit, switch) in switched.switches.iter().enumerate() {
        let Some(value) = values.get(&switch.name) else { continue };
        let Some(is_set) = is_on(value) else {
            return Err(invalid(sample, &format!("`switches`: {} is neither true nor false", switch.name)));
        };
        setting |= u32::from(is_set) << bit;
    }
    Ok(setting)
}
