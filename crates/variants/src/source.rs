//! Reads functions with switches from Python files and from datasets.

use std::{
    collections::{HashMap, HashSet},
    fs,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    sync::LazyLock,
};

use dataset::input::Dataset;
use inputs::wide;
use python::{answer::generator_in, with_module};
use records::{Sample, Traits, variants::Setting};
use runtime::{error::Failure, output_folder::is_written_by_us, print_note};
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;

use crate::{
    check::Fault,
    lab::Workshop,
    survey::{Packed, Survey},
    switches::Switched,
};

/// A Python file with one function with switches, and its generator.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct File {
    /// Messages name it. Its last part without `.py` is the id of the function.
    pub path: String,
    /// Its content.
    pub text: String,
}

impl File {
    /// Names the fault with its place in the file.
    fn blame(&self, fault: &Fault) -> Failure {
        let is_line = |text: &str| fault.line.as_deref() == Some(text.trim());
        let line = self.text.lines().position(is_line).map(|at| format!(":{}", at + 1)).unwrap_or_default();
        Failure::Usage(format!("{}{line}: {fault}", self.path))
    }
}

/// The code of a function with switches, and the columns that all its samples share.
pub(crate) struct Function {
    pub shared: Sample,
    pub switched: Switched,
}

impl Function {
    /// Reads a file. The error names it and what is wrong with it.
    pub fn read(file: &File) -> Result<Self, Failure> {
        let (text, refusal) = (python::normalize(&file.text), |problem: String| file.blame(&problem.into()));
        if let Err(error) = with_module(&text, |_| ()) {
            let line = error.line.map(|line| format!(":{line}")).unwrap_or_default();
            return Err(Failure::Usage(format!("{}{line}: it is not valid Python: {}", file.path, error.message)));
        }
        let switched = Switched::read(&text).map_err(refusal)?;
        if switched.summary.is_empty() {
            return Err(refusal("it has no text SUMMARY, which says what all variants do".into()));
        }
        let generator = generator_in(&text, &switched.name);
        let generator = generator.ok_or_else(|| refusal("it has no function `generate`".into()))?;
        let traits = Traits {
            family: Some(blake3::hash(switched.program.as_bytes()).to_hex()[..16].to_owned()),
            generator: Some(generator),
            switched_code: Some(switched.source()),
            ..Traits::default()
        };
        Ok(Self { shared: Sample { traits, ..Sample::default() }, switched })
    }

    pub fn generator(&self) -> &str {
        self.shared.traits.generator.as_deref().unwrap_or_default()
    }
}

/// A function with switches, from which variants are made.
pub struct Source {
    /// The ids of its samples begin with this.
    pub id: String,
    /// The split of its samples.
    pub is_for_validation: bool,
    /// A built-in function is parsed only once it is needed.
    pub(crate) function: LazyLock<Function, Box<dyn FnOnce() -> Function + Send>>,
    /// The settings of which its datasets have samples.
    taken: HashSet<Setting>,
    /// A fault in a file ends the command. Any other function is only left out.
    file: Option<File>,
    /// `None` if the function is left out.
    pub(crate) survey: OnceCell<Option<Packed>>,
}

impl Source {
    pub(crate) fn new(id: String, is_for_validation: bool, read: impl FnOnce() -> Function + Send + 'static) -> Self {
        let (function, survey) = (LazyLock::new(Box::new(read) as _), OnceCell::new());
        Self { id, is_for_validation, function, taken: HashSet::new(), file: None, survey }
    }

    /// Whether it is from a user's file.
    pub(crate) fn is_file(&self) -> bool {
        self.file.is_some()
    }

    /// The first call takes a few seconds. `None` if the function is of no use.
    pub(crate) async fn survey(&self, workshop: Workshop<'_>) -> Result<Option<&Packed>, Failure> {
        let survey = async || {
            let (switched, generator) = (&self.function.switched, self.function.generator());
            match (Survey::of(workshop, switched, generator).await?, &self.file) {
                (Ok(survey), _) => Ok(Some(Packed::new(&survey, switched)?)),
                (Err(fault), Some(file)) => Err(file.blame(&fault)),
                (Err(fault), None) => {
                    tracing::warn!(id = self.id, "a function gives no variants: {fault}");
                    Ok(None)
                }
            }
        };
        Ok(self.survey.get_or_try_init(survey).await?.as_ref())
    }

    /// The settings with so many rules on that give a variant, without those that are taken.
    pub(crate) async fn settings(
        &self,
        workshop: Workshop<'_>,
        rules: &RangeInclusive<u32>,
    ) -> Result<Vec<Setting>, Failure> {
        let mut settings = self.survey(workshop).await?.map(|it| it.settings_with(rules)).unwrap_or_default();
        if !self.taken.is_empty() {
            settings.retain(|setting| !self.taken.contains(setting));
        }
        Ok(settings)
    }

    /// Lets it give the variants that its datasets have, too.
    pub fn forget_taken(&mut self) {
        self.taken.clear();
    }
}

/// What some arguments of a command name.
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
                let switched =
                    Switched::read(code).map_err(|problem| invalid(format!("`switched_code`: {problem}")))?;
                let (id, Sample { traits, meta, provenance, .. }) = (sample.function_id().to_owned(), sample.clone());
                let shared = Sample { traits, meta, provenance, ..Sample::default() };
                Ok(Source::new(id, is_for_validation, || Function { shared, switched }))
            })?;
            let values = sample.traits.switches.as_ref().ok_or_else(|| invalid("`switches` is empty".into()))?;
            let switched = &function.switched;
            let is_on = |bit: &usize| values.get(&switched.switches[*bit].name).is_some_and(|it| *it == true);
            taken.insert((0..switched.switches.len()).filter(is_on).map(|bit| 1 << bit).sum());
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
        let place = *self.places.entry(blake3::hash(code.as_bytes())).or_insert(self.sources.len());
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
