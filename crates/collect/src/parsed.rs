//! A function that has been found, with the hashes by which its duplicates are recognised.

use std::sync::Arc;

use python::{Definition, Dependencies, Fingerprint, Module, UnnamedCode};
use records::{Function, KnownCall, Origin, RawCode, Rejection, reason::Reason};

use super::{
    CollectProfile, CollectSettings,
    benchmarks::Benchmarks,
    location::SourceLocation,
    near_duplicates::{self, Signature},
    projects::ProjectIndex,
    secrets::{self, KnownSecrets},
    splits,
};

/// The reason for a rejection, and a description.
pub(super) type Problem = (Reason, String);

/// A function or a rejection, before duplicates are removed.
pub(super) type Candidate = Result<Box<ParsedFunction>, Box<Rejection>>;

/// A function that passed all checks of its own.
pub(super) struct ParsedFunction {
    pub function: Function,
    pub hashes: Hashes,
    pub source: Arc<Source>,
    /// Line of `def` in the row's source.
    pub line: u32,
    /// The path of the function's file. `None` without a project, or once the project's calls have been added.
    pub path_in_project: Option<String>,
}

/// By which duplicates are found.
pub(super) struct Hashes {
    /// Equal for functions with the same code and context.
    pub fingerprint: Fingerprint,
    /// Only if the settings need it.
    pub similarity: Option<Similarity>,
    /// By this, near twins are found. Short functions have none.
    pub unnamed: Option<UnnamedCode>,
}

impl Hashes {
    /// Fails if the function is part of a benchmark.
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
            let hashes = module.similarity_hashes(definition, dependencies);
            let overlap = match settings.is_older() {
                true => benchmarks.older_overlap(&hashes),
                false => benchmarks.overlap(&hashes, || module.canonical_with_helpers(definition, dependencies)),
            };
            if let Some(overlap) = overlap {
                return Err((Reason::Contaminated, overlap.detail));
            }
            // A function shows the source of its helpers, so it follows one that is for validation.
            let mut helpers = dependencies.into_iter().flat_map(|it| module.shapes_of_helpers(it));
            let shape = settings.validation.and_then(|share| helpers.find(|it| splits::position(*it) < share));
            let shape = shape.unwrap_or(hashes.shape);
            similarity = needs_similarity
                .then(|| Similarity { signature: near_duplicates::signature(&hashes.code_words), shape });
        }
        if !settings.is_older() && settings.collect != CollectProfile::Reference {
            let function = module.canonical(definition, dependencies);
            return Ok(match settings.rejects_renamed_copies() {
                true => Self { fingerprint: function.duplicate_key(), similarity, unnamed: function.into_unnamed() },
                false => Self { fingerprint: function.with_names(&function.name), similarity, unnamed: None },
            });
        }
        let unnamed =
            settings.rejects_renamed_copies().then(|| module.unnamed_code(definition, dependencies)).flatten();
        let fingerprint =
            unnamed.as_ref().map_or_else(|| module.token_hash(definition, dependencies), UnnamedCode::fingerprint);
        Ok(Self { fingerprint, similarity, unnamed })
    }
}

/// The part of a fingerprint that an index keeps.
pub(super) fn short(fingerprint: Fingerprint) -> u64 {
    u128::from_le_bytes(fingerprint.0) as u64
}

/// By which similar functions are found.
pub(super) struct Similarity {
    /// Nearly the same for functions with nearly the same words.
    pub signature: Signature,
    /// The same for functions that differ only in names, numbers and texts.
    pub shape: Fingerprint,
}

impl ParsedFunction {
    /// Adds the calls in its project.
    pub fn add_project(&mut self, project: &ProjectIndex) {
        if let Some(path) = self.path_in_project.take() {
            self.add_calls(project.calls.calls_of(&self.function, &path, self.line));
        }
    }

    /// Adds the secrets of other files that it repeats. Returns whether there are any.
    pub fn add_secrets(&mut self, known: &KnownSecrets) -> bool {
        let mut repeated = known.in_function(&self.function, self.source.code_for(&self.function));
        repeated.retain(|value| !self.source.secrets.contains(value));
        if repeated.is_empty() {
            return false;
        }
        Arc::make_mut(&mut self.source).secrets.extend(repeated);
        true
    }

    /// A call of a method says nothing about the attributes, so it is only a hint.
    pub fn add_calls(&mut self, mut calls: Vec<KnownCall>) {
        if !self.function.attributes().is_empty() {
            calls.iter_mut().for_each(|call| call.origin = Origin::Rules);
        }
        self.function.calls.extend(calls);
    }

    pub fn reject(&self, reason: Reason, message: &str) -> Box<Rejection> {
        self.source.reject_function(&self.function, self.line, reason, message)
    }
}

/// A piece of raw code, and where it is in the input.
#[derive(Clone)]
pub(super) struct Source {
    pub raw: RawCode,
    pub location: SourceLocation,
    /// See [`secrets::values_in`].
    pub secrets: Vec<String>,
    /// Whether a rejection lacks these secrets from the start. The items of a run of 0.9.0 or older depend on that.
    pub masks_at_once: bool,
}

impl Source {
    /// The code in the rejection of a function: the whole row if it has no other one. Copying that for each of its
    /// functions would take quadratic time.
    pub fn code_for<'a>(&'a self, function: &'a Function) -> &'a str {
        if function.id == self.raw.id { &self.raw.content } else { &function.code }
    }

    pub fn reject_function(&self, function: &Function, line: u32, reason: Reason, message: &str) -> Box<Rejection> {
        let detail = self.location.detail_at(line, format!("`{}`: {message}", function.name));
        let (import_code, meta) = (self.raw.import_code.clone(), self.raw.meta.clone());
        let masked: &[String] = if self.masks_at_once { &self.secrets } else { &[] };
        let content = secrets::without_repeats(self.code_for(function), masked);
        let record = RawCode { id: function.id.clone(), content, import_code, meta, ..RawCode::default() };
        Box::new(Rejection::new(&function.id, reason, detail, &record))
    }
}

/// Rejects a function that contains a secret.
pub(super) fn without_secret(candidate: Candidate, settings: &CollectSettings) -> Candidate {
    let parsed = candidate?;
    match secrets::secret_in(&parsed.function, &parsed.source.secrets, settings) {
        Some(detail) => Err(parsed.reject(Reason::Secret, &detail)),
        None => Ok(parsed),
    }
}
