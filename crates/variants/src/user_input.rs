//! Reads functions with switches from Python files and from datasets.

use std::{
    collections::{HashMap, HashSet},
    fs,
    path::{Path, PathBuf},
};

use dataset::input::Dataset;
use inputs::wide;
use records::Sample;
use runtime::{error::Failure, output_folder::is_written_by_us, print_note};

use crate::{
    source::{File, Function, Source},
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

    /// The functions of the files, and then those of the datasets in the order of their first samples. Each comes once.
    ///
    /// # Errors
    /// A file has a fault, a dataset cannot be read, or there is no function.
    pub fn sources(&self) -> Result<Vec<Source>, Failure> {
        let mut found = Found::default();
        for file in &self.files {
            let id = Path::new(&file.path).file_stem().unwrap_or_default().to_string_lossy().into_owned();
            let function = Function::read(file)?;
            let code = function.switched.source();
            if !wide::is_wide(function.generator()) {
                tracing::warn!("{} has no `generate_wide`, so its wide tests are stretched from `generate`", file.path);
            }
            found.place_of(&code, || Ok(Source { file: Some(file.clone()), ..Source::new(id, false, || function) }))?;
        }
        let mut others = 0;
        for sample in self.datasets.iter().flat_map(Dataset::samples) {
            let (sample, is_for_validation) = sample?;
            let invalid = |problem: String| Failure::Usage(format!("{}: {problem}", sample.id));
            let (Some(code), Some(_)) = (&sample.traits.switched_code, &sample.traits.generator) else {
                others += 1;
                continue;
            };
            let Source { function, taken, .. } = found.place_of(code, || {
                let switched = Switched::read(&python::normalize(code))
                    .map_err(|problem| invalid(format!("`switched_code`: {problem}")))?;
                let (id, Sample { traits, meta, provenance, .. }) = (sample.function_id().to_owned(), sample.clone());
                let shared = Sample { traits, meta, provenance, ..Sample::default() };
                Ok(Source::new(id, is_for_validation, || Function { shared, switched }))
            })?;
            let values = sample.traits.switches.as_ref().ok_or_else(|| invalid("`switches` is empty".into()))?;
            let switched = &function.switched;
            let mut setting = 0;
            for (bit, switch) in switched.switches.iter().enumerate() {
                let unclear = || invalid(format!("`switches`: {} is neither true nor false", switch.name));
                setting |= u32::from(values.get(&switch.name).map_or(Some(false), is_on).ok_or_else(unclear)?) << bit;
            }
            taken.insert(setting);
        }
        if found.sources.is_empty() {
            let remedy = "`case2code run INPUT --derive --variants N` makes such samples";
            return Err(Failure::Usage(format!("no sample has `switched_code` and `generator`; {remedy}")));
        }
        if others > 0 {
            print_note!("{others} samples are no variants, and are not used");
        }
        Ok(found.sources)
    }
}

/// The file itself, or the files directly in a folder that is no output. Their names begin with neither `_` nor a dot.
fn python_files(path: &Path) -> Vec<PathBuf> {
    let is_python = |path: &Path| path.extension().is_some_and(|it| it == "py") && !path.is_dir();
    if is_python(path) {
        return vec![path.to_owned()];
    }
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let visible = entries.filter(|it| !it.file_name().to_string_lossy().starts_with(['_', '.']));
    let mut files: Vec<PathBuf> = visible.map(|it| it.path()).filter(|it| is_python(it)).collect();
    files.sort();
    if is_written_by_us(path) { Vec::new() } else { files }
}

/// The functions so far.
#[derive(Default)]
struct Found {
    sources: Vec<Source>,
    /// By the hash of `switched_code`.
    places: HashMap<blake3::Hash, usize>,
    ids: HashSet<String>,
}

impl Found {
    fn place_of(&mut self, code: &str, read: impl FnOnce() -> Result<Source, Failure>) -> Result<&mut Source, Failure> {
        // Other programs change line ends, and trim cells.
        let lines = Vec::from_iter(code.trim().split(['\r', '\n']).map(str::trim_end).filter(|line| !line.is_empty()));
        let place = *self.places.entry(blake3::hash(lines.join("\n").as_bytes())).or_insert(self.sources.len());
        if place == self.sources.len() {
            let mut source = read()?;
            // Two runs or folders may have given one id to different functions.
            if !self.ids.insert(source.id.clone()) {
                source.id += &format!("@{place}");
            }
            self.sources.push(source);
        }
        Ok(&mut self.sources[place])
    }
}
