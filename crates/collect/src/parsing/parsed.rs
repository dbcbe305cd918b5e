//! A function that the parser has found, with its source and with the hashes by which its duplicates are recognised.

use std::sync::Arc;

use extraction::{Definition, Dependencies, Fingerprint, SimilarityHashes, UnnamedCode};
use python::Module;
use records::{Function, KnownCall, Origin, RawCode, Rejection, reason::Reason};

use super::benchmarks::Benchmarks;
use crate::{
    CollectProfile, CollectSettings,
    numbering::{
        near_duplicates::{self, Signature},
        splits,
    },
    reading::location::SourceLocation,
    surroundings::{
        projects::ProjectIndex,
        secrets::{self, KnownSecrets},
    },
};

/// The reason for a rejection, and a description.
pub(crate) type Problem = (Reason, String);

/// A function or a rejection, before duplicates are removed.
pub(crate) type Candidate = Result<Box<ParsedFunction>, Box<Rejection>>;

/// A function that has passed the checks that need no other function.
pub(crate) struct ParsedFunction {
    pub function: Function,
    pub hashes: Hashes,
    pub source: Arc<EnclosingSource>,
    /// The line of its `def` in the source.
    pub line: u32,
    /// The path of its file, until the calls in its project are added. `None` after that, or if it has no project.
    pub path_in_project: Option<String>,
}

/// The row or file in which functions were found.
#[derive(Clone)]
pub(crate) struct EnclosingSource {
    pub raw: RawCode,
    pub location: SourceLocation,
    /// The secrets, such as passwords, that are defined or repeated in the code.
    pub secrets: Vec<String>,
    /// Whether its functions must pass the project's tests. That is not so with `--collect reference`.
    pub must_pass_tests: bool,
}

/// The hashes by which the duplicates of a function are found.
pub(crate) struct Hashes {
    /// Equal for functions with the same code and context.
    pub fingerprint: Fingerprint,
    /// Only with `--near-duplicates` or `--validation`.
    pub similarity: Option<Similarity>,
    /// The code without its names, which shows whether two functions of a file are nearly the same. Short functions have
    /// none.
    pub unnamed: Option<UnnamedCode>,
}

/// The hashes by which similar functions are found.
pub(crate) struct Similarity {
    /// Nearly the same for functions with nearly the same words.
    pub signature: Signature,
    /// The same for functions that differ only in names, numbers and texts.
    pub shape: Fingerprint,
}

impl Hashes {
    /// Hashes a function with its `dependencies`.
    ///
    /// # Errors
    /// The function occurs in a benchmark. That is checked here, because it needs the same hashes.
    pub fn of(
        module: &Module,
        definition: &Definition,
        dependencies: Option<&Dependencies>,
        benchmarks: &Benchmarks,
        settings: &CollectSettings,
    ) -> Result<Self, Problem> {
        let needs_similarity = settings.near_duplicates.is_some() || settings.validation.is_some();
        let mut similarity = None;

        if needs_similarity || !benchmarks.is_empty() {
            let words = extraction::similarity_hashes(module, definition, dependencies);
            let functions = || extraction::canonical_with_helpers(module, definition, dependencies);
            if let Some(overlap) = benchmarks.overlap(&words, functions) {
                return Err((Reason::Contaminated, overlap.detail));
            }

            if needs_similarity {
                similarity = Some(Similarity::of(&words, module, dependencies, settings));
            }
        }

        if settings.collect == CollectProfile::Reference {
            let fingerprint = extraction::token_hash(module, definition, dependencies);
            return Ok(Self { fingerprint, similarity, unnamed: None });
        }

        let function = extraction::canonical(module, definition, dependencies);
        Ok(if settings.rejects_renamed_copies() {
            Self { fingerprint: function.duplicate_key(), similarity, unnamed: function.into_unnamed() }
        } else {
            Self { fingerprint: function.with_names(&function.name), similarity, unnamed: None }
        })
    }
}

impl Similarity {
    fn of(
        words: &SimilarityHashes,
        module: &Module,
        dependencies: Option<&Dependencies>,
        settings: &CollectSettings,
    ) -> Self {
        // A sample shows the source of its helpers. So if a helper is for validation, the function takes the shape of that
        // helper, which puts it into the same split.
        let mut helper_shapes =
            dependencies.into_iter().flat_map(|needed| extraction::shapes_of_helpers(module, needed));
        let shape_for_validation =
            settings.validation.and_then(|share| helper_shapes.find(|shape| splits::is_for_validation(*shape, share)));

        let shape = shape_for_validation.unwrap_or(words.shape);
        Self { signature: near_duplicates::signature(&words.code_words), shape }
    }
}

/// Returns the 64 bits of a fingerprint that an index keeps.
pub(crate) fn short(Fingerprint(bytes): Fingerprint) -> u64 {
    u128::from_le_bytes(bytes) as u64
}

impl ParsedFunction {
    /// A function that has no project yet.
    pub fn boxed(function: Function, hashes: Hashes, source: &Arc<EnclosingSource>, line: u32) -> Box<Self> {
        Box::new(Self { function, hashes, source: Arc::clone(source), line, path_in_project: None })
    }

    /// Adds the calls of this function that were found in its project, unless they have been added already.
    pub fn add_calls_in_project(&mut self, project: &ProjectIndex) {
        if let Some(path) = self.path_in_project.take() {
            self.add_calls(project.calls.calls_of(&self.function, &path, self.line));
        }
    }

    /// Adds calls that were found in source code.
    pub fn add_calls(&mut self, mut calls: Vec<KnownCall>) {
        // The call of a method does not show the attributes of its object. So if the function needs attributes, the
        // call is only a hint for the heuristics that write inputs.
        if !self.function.attributes().is_empty() {
            for call in &mut calls {
                call.origin = Origin::Rules;
            }
        }
        for call in &mut calls {
            call.is_binding &= self.source.must_pass_tests && call.origin.is_test();
        }
        self.function.calls.extend(calls);
    }

    /// Finds the secrets of other files that also occur in this function, and adds them to the secrets of the
    /// function's source. Returns whether any of those secrets is new.
    pub fn add_secrets(&mut self, known: &KnownSecrets) -> bool {
        let mut repeated = known.in_function(&self.function, self.source.code_for(&self.function));
        repeated.retain(|value| !self.source.secrets.contains(value));
        if repeated.is_empty() {
            return false;
        }

        Arc::make_mut(&mut self.source).secrets.extend(repeated);
        true
    }

    pub fn reject(&self, reason: Reason, message: &str) -> Box<Rejection> {
        self.source.reject_function(&self.function, self.line, reason, message)
    }
}

impl EnclosingSource {
    /// Returns the code that the rejection of a function shows.
    ///
    /// The only function of a row has the id of that row, and shows all of it. Any other function shows only its own
    /// code, because copying the row for each function would take quadratic time.
    pub fn code_for<'a>(&'a self, function: &'a Function) -> &'a str {
        if function.id == self.raw.id { &self.raw.content } else { &function.code }
    }

    /// Rejects the function whose `def` is in this line.
    pub fn reject_function(&self, function: &Function, line: u32, reason: Reason, message: &str) -> Box<Rejection> {
        let detail = self.location.detail_at(line, format!("`{}`: {message}", function.name));

        let record = RawCode {
            id: function.id.clone(),
            content: self.code_for(function).to_owned(),
            import_code: self.raw.import_code.clone(),
            meta: self.raw.meta.clone(),
            ..RawCode::default()
        };
        Box::new(Rejection::new(&function.id, reason, detail, &record))
    }

    /// Rejects the whole row or file.
    pub fn reject_all(&self, reason: Reason, detail: String) -> Box<Rejection> {
        Box::new(Rejection::new(&self.raw.id, reason, detail, &self.raw))
    }
}

/// Rejects a function if it contains a secret.
pub(crate) fn reject_if_secret(candidate: Candidate, settings: &CollectSettings) -> Candidate {
    let parsed = candidate?;
    match secrets::secret_in(&parsed.function, &parsed.source.secrets, settings) {
        Some(detail) => Err(parsed.reject(Reason::Secret, &detail)),
        None => Ok(parsed),
    }
}
