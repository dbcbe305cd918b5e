use std::{collections::HashSet, path::PathBuf};

use python::{Fingerprint, NGRAM_WORDS, SimilarityHashes, ngram_hashes, word_hashes};
use remote::{Named, hub::Commits};
use runtime::{error::Failure, output_folder::SampleFiles};
use serde_json::Value;

use super::{Input, input::InputKind};

/// Prompts and solutions of benchmarks (`--decontaminate`).
#[derive(Debug, Default)]
pub struct Benchmarks {
    /// N-grams of prompts and solutions.
    ngrams: HashSet<u64>,
    /// Structures of the solutions.
    structures: HashSet<Fingerprint>,
}

impl Benchmarks {
    /// Reads benchmark files. Their rows have the columns of HumanEval (`prompt`, `canonical_solution`), of MBPP
    /// (`text` or `prompt`, `code`, `task_id`), or of Case2Code tests and samples (`code`).
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if a file cannot be read. [`Failure::Usage`] if a row has other columns.
    pub fn read(files: &[PathBuf], commits: &Commits) -> Result<Self, Failure> {
        let mut benchmarks = Self::default();
        for file in &tables_of(files, commits, true)? {
            let name = file.display_path();
            let unavailable = |error: std::io::Error| Failure::Unavailable(format!("--decontaminate {name}: {error}"));
            let usage = |message: String| Failure::Usage(format!("--decontaminate {name}: {message}"));
            let options = tables::Options::new(&["prompt", "canonical_solution", "code", "text", "task_id"]);
            let mut is_empty = true;
            let table = file
                .object
                .as_ref()
                .map_or_else(|| tables::open_path(&file.path, &options), |it| it.open_table(&options));
            for row in table.map_err(unavailable)? {
                let tables::Row { number, columns, .. } = row.map_err(unavailable)?;
                let columns = columns.map_err(|error| usage(format!("row {number}: {error}")))?;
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

    /// Returns false if the row does not have the columns of a benchmark.
    fn add_row(&mut self, row: &Value) -> bool {
        let column = |name: &str| row[name].as_str();
        if let (Some(prompt), Some(solution)) = (column("prompt"), column("canonical_solution")) {
            self.add_text(prompt);
            self.add_code(&format!("{prompt}{solution}"));
            return true;
        }
        let Some(code) = column("code") else { return false };
        self.add_code(code);
        if row.get("task_id").is_some() {
            for text in [column("text"), column("prompt")].into_iter().flatten() {
                self.add_text(text);
            }
        }
        true
    }

    fn add_text(&mut self, text: &str) {
        self.ngrams.extend(ngram_hashes(&word_hashes(text)));
    }

    fn add_code(&mut self, code: &str) {
        let functions = python::with_module(&python::normalize(code), |module| {
            module.definitions().iter().map(|definition| module.similarity_hashes(definition, None)).collect::<Vec<_>>()
        });
        match functions {
            Ok(functions) if !functions.is_empty() => {
                for SimilarityHashes { code_words, docstring_words, structure, .. } in functions {
                    let texts = [code_words].into_iter().chain(docstring_words);
                    texts.for_each(|words| self.ngrams.extend(ngram_hashes(&words)));
                    self.structures.insert(structure);
                }
            }
            // A class, or code that does not parse. It is compared as text.
            _ => self.add_text(code),
        }
    }

    /// Whether there is no benchmark.
    pub fn is_empty(&self) -> bool {
        self.ngrams.is_empty() && self.structures.is_empty()
    }

    /// Describes what a function has in common with a benchmark.
    pub fn overlap(&self, function: &SimilarityHashes) -> Option<String> {
        let is_known = |words: &[u64]| ngram_hashes(words).any(|ngram| self.ngrams.contains(&ngram));
        if is_known(&function.code_words) {
            return Some(format!("{NGRAM_WORDS} consecutive words of its code occur in a benchmark"));
        }
        if function.docstring_words.iter().any(|words| is_known(words)) {
            return Some(format!("{NGRAM_WORDS} consecutive words of a docstring occur in a benchmark"));
        }
        let has_same_structure = self.structures.contains(&function.structure);
        has_same_structure.then(|| "a benchmark has the same solution with other names".to_owned())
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
