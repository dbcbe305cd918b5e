use std::{collections::HashMap, path::PathBuf};

use python::{CanonicalFunction, Fingerprint, NGRAM_WORDS, SimilarityHashes, ngram_hashes, word_hashes};
use records::Rejection;
use remote::{Named, hub::Commits};
use runtime::{error::Failure, output_folder::SampleFiles};
use serde_json::Value;

use super::{Input, input::InputKind};

/// Prompts and solutions of benchmarks (`--decontaminate`).
#[derive(Debug, Default)]
pub struct Benchmarks {
    names: Vec<String>,
    /// The position of each task's benchmark, and the task's name. The tables below lead to the first task that fits.
    tasks: Vec<(usize, String)>,
    /// N-grams of prompts and solutions.
    ngrams: HashMap<u64, usize>,
    fingerprints: HashMap<Fingerprint, usize>,
    /// What runs of 0.7.0 and older compare in place of fingerprints.
    structures: HashMap<Fingerprint, usize>,
}

/// What a function has in common with a benchmark.
pub struct Overlap {
    /// The position of the benchmark.
    pub benchmark: usize,
    /// A description for a rejection.
    pub detail: String,
}

impl Benchmarks {
    /// Reads benchmark files. Their rows have the columns of HumanEval (`prompt`, `canonical_solution`), of MBPP
    /// (`text` or `prompt`, `code`, `task_id`), or of Case2Code tests and samples (`code`).
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if a file cannot be read. [`Failure::Usage`] if a row has other columns.
    pub fn read(files: &[PathBuf], commits: &Commits) -> Result<Self, Failure> {
        let mut benchmarks = Self { names: records::benchmark_names(files), ..Self::default() };
        let mut tables = Vec::new();
        for (position, argument) in files.chunks(1).enumerate() {
            tables.extend(tables_of(argument, commits, true)?.into_iter().map(|table| (position, table)));
        }
        for (position, file) in tables {
            let name = file.display_path();
            let unavailable = |error: std::io::Error| Failure::Unavailable(format!("--decontaminate {name}: {error}"));
            let usage = |message: String| Failure::Usage(format!("--decontaminate {name}: {message}"));
            let options =
                tables::Options::new(&["prompt", "canonical_solution", "code", "original_code", "text", "task_id"]);
            let mut is_empty = true;
            let table = file
                .object
                .as_ref()
                .map_or_else(|| tables::open_path(&file.path, &options), |it| it.open_table(&options));
            for row in table.map_err(unavailable)? {
                let tables::Row { number, columns, .. } = row.map_err(unavailable)?;
                let columns = columns.map_err(|error| usage(format!("row {number}: {error}")))?;
                let id = columns.get("task_id").map(|id| format!("task {:.80}", id.to_string().trim_matches('"')));
                benchmarks.tasks.push((position, id.unwrap_or_else(|| format!("row {number}"))));
                if !benchmarks.add_row(&Value::Object(columns)) {
                    return Err(usage(format!(
                        "row {number} does not have the columns of HumanEval (prompt, canonical_solution), MBPP (text \
                         or prompt, code) or a Case2Code test (code)"
                    )));
                }
                is_empty = false;
            }
            if is_empty {
                return Err(usage("it has no rows".into()));
            }
        }
        Ok(benchmarks)
    }

    /// Returns false if the row does not have the columns of a benchmark. It belongs to the last of the tasks.
    fn add_row(&mut self, row: &Value) -> bool {
        let column = |name: &str| row[name].as_str();
        if let (Some(prompt), Some(solution)) = (column("prompt"), column("canonical_solution")) {
            self.add_words(&word_hashes(prompt));
            self.add_code(&format!("{prompt}{solution}"));
            return true;
        }
        let Some(code) = column("code") else { return false };
        self.add_code(code);
        if let Some(original) = column("original_code") {
            self.add_code(original);
        }
        if row.get("task_id").is_some() {
            for text in [column("text"), column("prompt")].into_iter().flatten() {
                self.add_words(&word_hashes(text));
            }
        }
        true
    }

    fn add_words(&mut self, words: &[u64]) {
        for ngram in ngram_hashes(words) {
            self.ngrams.entry(ngram).or_insert(self.tasks.len() - 1);
        }
    }

    fn add_code(&mut self, code: &str) {
        let task = self.tasks.len() - 1;
        let read = python::with_module(&python::normalize(code), |module| {
            let definitions = module.definitions();
            let hashes =
                Vec::from_iter(definitions.iter().map(|definition| module.similarity_hashes(definition, None)));
            // A seed has no context.
            let mut functions = Vec::from_iter(definitions.iter().map(|definition| module.canonical(definition, None)));
            functions.extend(module.canonical_functions());
            (hashes, functions)
        });
        let (hashes, functions) = read.unwrap_or_default();
        // A class, or code that does not parse, is compared as text.
        if hashes.is_empty() {
            self.add_words(&word_hashes(code));
        }
        for SimilarityHashes { code_words, docstring_words, structure, .. } in hashes {
            [code_words].iter().chain(&docstring_words).for_each(|words| self.add_words(words));
            self.structures.entry(structure).or_insert(task);
        }
        for function in functions {
            self.fingerprints.entry(function.fingerprint()).or_insert(task);
        }
    }

    /// Whether there is no benchmark.
    pub fn is_empty(&self) -> bool {
        self.tasks.is_empty()
    }

    /// The name of each benchmark.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// What a program has in common with a benchmark. `functions` gives its helpers, and last its own function.
    pub fn overlap(
        &self,
        words: &SimilarityHashes,
        functions: impl FnOnce() -> Vec<CanonicalFunction>,
    ) -> Option<Overlap> {
        self.tasks.first()?;
        for (position, function) in functions().iter().rev().enumerate() {
            if let Some(task) = self.fingerprints.get(&function.fingerprint()) {
                let subject = if position == 0 { "it".to_owned() } else { format!("its helper `{}`", function.name) };
                return Some(self.with_task(*task, &format!("{subject} is a function of")));
            }
        }
        self.shared_words(words)
    }

    /// The same by the rules of 0.7.0 and older.
    pub(super) fn older_overlap(&self, function: &SimilarityHashes) -> Option<Overlap> {
        self.shared_words(function)
            .or_else(|| Some(self.with_task(*self.structures.get(&function.structure)?, "it is a function of")))
    }

    fn shared_words(&self, function: &SimilarityHashes) -> Option<Overlap> {
        let docstrings = function.docstring_words.iter().map(|words| ("a docstring", words));
        [("its code", &function.code_words)].into_iter().chain(docstrings).find_map(|(place, words)| {
            let task = ngram_hashes(words).find_map(|ngram| self.ngrams.get(&ngram))?;
            Some(self.with_task(*task, &format!("{NGRAM_WORDS} consecutive words of {place} occur in")))
        })
    }

    fn with_task(&self, task: usize, start: &str) -> Overlap {
        let (benchmark, task) = &self.tasks[task];
        let detail = format!("{start} {task}{}{}", Rejection::BENCHMARK, self.names[*benchmark]);
        Overlap { benchmark: *benchmark, detail }
    }
}

/// The tables that `--decontaminate` names. A folder stands for the tables in it. With `has_subfolders`, so does
/// one that the pattern of a URL matches.
pub(super) fn tables_of(arguments: &[PathBuf], commits: &Commits, has_subfolders: bool) -> Result<Vec<Input>, Failure> {
    let mut tables = Vec::new();
    for argument in arguments {
        if let Some(url) = argument.to_str().filter(|text| remote::is_url(text)) {
            let (found, before) = (remote::find(url, commits)?, tables.len());
            let subfolders = found.subfolders.into_iter().filter(|_| has_subfolders);
            for object in found.objects.into_iter().chain(subfolders.flat_map(|it| it.objects)) {
                let (kind, name) = (InputKind::of_name(&object.key), object.key.clone());
                let below = &name[found.folder.len()..];
                let is_other = !SampleFiles::may_hold_samples(below) || below.ends_with(".md");
                let is_table = matches!(kind, InputKind::Rows | InputKind::Data) || found.named == Named::Pattern;
                if found.named == Named::File || is_table && !is_other {
                    tables.push(Input {
                        origin: None,
                        path: object.url.clone().into(),
                        name,
                        kind,
                        object: Some(object),
                        version: None,
                    });
                } else if !is_other {
                    runtime::print_note!(
                        "--decontaminate: {} does not have the name of a table, so it is not read",
                        object.url
                    );
                }
            }
            if tables.len() == before {
                return Err(Failure::Unavailable(format!("--decontaminate {url}: it has no table")));
            }
            continue;
        }
        let files = match argument.is_dir() {
            true => SampleFiles::find(argument)?.files.into_iter().map(|file| file.path).collect(),
            false => vec![argument.clone()],
        };
        for file in files {
            let metadata = file
                .metadata()
                .map_err(|error| Failure::Unavailable(format!("--decontaminate {}: {error}", file.display())));
            let metadata = if file.as_os_str() == "-" { None } else { Some(metadata?) };
            tables.push(Input::local(file, String::new(), metadata.as_ref()));
        }
    }
    Ok(tables)
}
