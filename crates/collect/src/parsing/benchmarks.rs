//! Finds the functions that occur in a benchmark (`--decontaminate`).
//!
//! A function occurs there if the benchmark has a function with the same fingerprint, which is a hash of the code's
//! canonical form. It also occurs there if both share an n-gram: a sequence of [`NGRAM_WORDS`] words.

use std::{collections::HashMap, io, path::PathBuf};

use extraction::{CanonicalFunction, Fingerprint, NGRAM_WORDS, SimilarityHashes, ngram_hashes, word_hashes};
use python::Module;
use records::Rejection;
use remote::hub::Commits;
use runtime::error::Failure;
use serde_json::Value;

use super::benchmark_tables::tables_of;
use crate::Input;

const COLUMNS: [&str; 6] = ["prompt", "canonical_solution", "code", "original_code", "text", "task_id"];

/// Prompts and solutions of benchmarks (`--decontaminate`).
#[derive(Debug, Default)]
pub struct Benchmarks {
    names: Vec<String>,
    /// The tasks of all benchmarks. Each map below has a hash as its key, and the index of the first task with that
    /// hash as its value.
    tasks: Vec<BenchmarkTask>,
    /// The hashes of the n-grams in prompts and solutions.
    ngrams: HashMap<u64, usize>,
    /// The fingerprints of the functions in solutions.
    fingerprints: HashMap<Fingerprint, usize>,
}

/// One row of a benchmark.
#[derive(Debug)]
struct BenchmarkTask {
    /// The position of its benchmark in [`Benchmarks::names`].
    benchmark: usize,
    /// Its name in messages, such as `task 12` or `row 3`.
    name: String,
}

/// What a function has in common with a benchmark.
pub struct Overlap {
    /// The position of the benchmark in [`Benchmarks::names`].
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

        // Each argument is one benchmark, and may stand for several tables.
        let mut tables_by_benchmark = Vec::new();
        for argument in files {
            tables_by_benchmark.push(tables_of(std::slice::from_ref(argument), commits)?);
        }

        for (benchmark, tables) in tables_by_benchmark.into_iter().enumerate() {
            for table in tables {
                benchmarks.add_table(benchmark, &table)?;
            }
        }
        Ok(benchmarks)
    }

    /// Adds each row of a table as a task of the benchmark at the position `benchmark`.
    fn add_table(&mut self, benchmark: usize, file: &Input) -> Result<(), Failure> {
        let path = file.display_path();
        let unavailable = |error: io::Error| Failure::Unavailable(format!("--decontaminate {path}: {error}"));
        let usage = |message: String| Failure::Usage(format!("--decontaminate {path}: {message}"));

        let options = tables::Options::new(&COLUMNS);
        let table = match &file.object {
            Some(object) => object.open_table(&options),
            None => tables::open_path(&file.path, &options),
        };

        let tasks_before = self.tasks.len();
        for row in table.map_err(unavailable)? {
            let tables::Row { number, columns, .. } = row.map_err(unavailable)?;
            let columns = columns.map_err(|error| usage(format!("row {number}: {error}")))?;
            let name = match columns.get("task_id") {
                Some(id) => format!("task {:.80}", id.to_string().trim_matches('"')),
                None => format!("row {number}"),
            };

            let task = self.tasks.len();
            self.tasks.push(BenchmarkTask { benchmark, name });
            let has_known_columns = self.add_row(task, &Value::Object(columns));
            if !has_known_columns {
                return Err(usage(format!(
                    "row {number} does not have the columns of HumanEval (prompt, canonical_solution), MBPP (text \
                     or prompt, code) or a Case2Code test (code)"
                )));
            }
        }

        if self.tasks.len() == tasks_before {
            return Err(usage("it has no rows".into()));
        }
        Ok(())
    }

    /// Adds the prompt and the solution of a task. Returns false if the row does not have the columns of a benchmark.
    fn add_row(&mut self, task: usize, row: &Value) -> bool {
        let column = |name: &str| row[name].as_str();

        // In HumanEval, the prompt is the start of the code.
        if let (Some(prompt), Some(solution)) = (column("prompt"), column("canonical_solution")) {
            self.add_words(task, &word_hashes(prompt));
            self.add_code(task, &format!("{prompt}{solution}"));
            return true;
        }

        let Some(code) = column("code") else { return false };
        self.add_code(task, code);
        if let Some(original_code) = column("original_code") {
            self.add_code(task, original_code);
        }

        let is_from_mbpp = row.get("task_id").is_some();
        if is_from_mbpp {
            for description in [column("text"), column("prompt")].into_iter().flatten() {
                self.add_words(task, &word_hashes(description));
            }
        }
        true
    }

    fn add_words(&mut self, task: usize, words: &[u64]) {
        for ngram in ngram_hashes(words) {
            self.ngrams.entry(ngram).or_insert(task);
        }
    }

    fn add_code(&mut self, task: usize, code: &str) {
        let parsed = python::with_module(&markup::normalize(code), hashes_and_functions_of);
        let (hashes, functions) = parsed.unwrap_or_default();

        // A class, or code that does not parse, is compared as text.
        if hashes.is_empty() {
            self.add_words(task, &word_hashes(code));
        }

        for SimilarityHashes { code_words, docstring_words, .. } in hashes {
            self.add_words(task, &code_words);
            for words in &docstring_words {
                self.add_words(task, words);
            }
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

    /// Returns what a program has in common with a benchmark.
    ///
    /// `functions` returns the helpers of the program, followed by its main function. It is only called if there is a
    /// benchmark.
    pub fn overlap(
        &self,
        words: &SimilarityHashes,
        functions: impl FnOnce() -> Vec<CanonicalFunction>,
    ) -> Option<Overlap> {
        if self.is_empty() {
            return None;
        }

        for (position, function) in functions().iter().rev().enumerate() {
            if let Some(task) = self.fingerprints.get(&function.fingerprint()) {
                let is_main_function = position == 0;
                let subject =
                    if is_main_function { "it".to_owned() } else { format!("its helper `{}`", function.name) };
                return Some(self.overlap_with(*task, &format!("{subject} is a function of")));
            }
        }
        self.overlap_in_words(words)
    }

    /// Looks for a shared n-gram, first in the code of a function and then in its docstrings.
    fn overlap_in_words(&self, function: &SimilarityHashes) -> Option<Overlap> {
        let search = |place: &str, words: &[u64]| {
            let task = ngram_hashes(words).find_map(|ngram| self.ngrams.get(&ngram))?;
            Some(self.overlap_with(*task, &format!("{NGRAM_WORDS} consecutive words of {place} occur in")))
        };

        search("its code", &function.code_words)
            .or_else(|| function.docstring_words.iter().find_map(|words| search("a docstring", words)))
    }

    /// Describes an overlap. The names of the task and of its benchmark complete the sentence.
    fn overlap_with(&self, task: usize, sentence_start: &str) -> Overlap {
        let BenchmarkTask { benchmark, name } = &self.tasks[task];
        let detail = format!("{sentence_start} {name}{}{}", Rejection::BENCHMARK, self.names[*benchmark]);
        Overlap { benchmark: *benchmark, detail }
    }
}

/// Returns the hashes and the canonical forms of the functions in a solution.
fn hashes_and_functions_of(module: &Module) -> (Vec<SimilarityHashes>, Vec<CanonicalFunction>) {
    let definitions = extraction::definitions(module);
    let hashes =
        Vec::from_iter(definitions.iter().map(|definition| extraction::similarity_hashes(module, definition, None)));

    // Each function is listed twice: alone, and together with its context. The input functions of `--derive` have no
    // context, so they can match only the form without one.
    let mut functions =
        Vec::from_iter(definitions.iter().map(|definition| extraction::canonical(module, definition, None)));
    functions.extend(extraction::canonical_functions(module));
    (hashes, functions)
}
