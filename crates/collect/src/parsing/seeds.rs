//! With `--derive`, finds the seeds in raw code and in the samples of finished datasets.
//!
//! A seed itself never runs, so it needs no context and passes only a few checks.

use std::sync::Arc;

use extraction::{Fingerprint, SeedSource};
use python::{Module, SyntaxError};
use records::{
    Function, RawCode, Sample,
    derive::{Ancestor, Lineage},
    reason::Reason,
};

use super::{
    benchmarks::Benchmarks,
    parsed::{Candidate, EnclosingSource, Hashes, ParsedFunction, Problem, Similarity},
};
use crate::CollectSettings;

/// The model sees at most this much of a seed.
const MAX_SEED_BYTES: usize = 4_000;

/// Returns one candidate for each function and method. If the code is a sample of a finished dataset, only its main
/// function becomes a seed, and its helper functions do not.
pub(crate) fn seeds_of(
    source: &Arc<EnclosingSource>,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Vec<Candidate> {
    let EnclosingSource { raw, location, .. } = &**source;
    let reject_all = |reason, detail| vec![Err(source.reject_all(reason, detail))];

    let mut seeds = match find_seeds(&markup::normalize(&raw.content)) {
        Ok(seeds) => seeds,
        Err(error) => return reject_all(Reason::SyntaxError, location.syntax_error_detail(&error, 0)),
    };
    if let Some(ancestor) = &raw.ancestor {
        // If the sample names no function, its last one is taken.
        let function_of_sample = seeds.into_iter().rfind(|seed| ancestor.name.is_empty() || seed.name == ancestor.name);
        seeds = Vec::from_iter(function_of_sample);
    }
    if seeds.is_empty() {
        return reject_all(Reason::NoFunction, location.detail("no function and no method"));
    }

    let is_only_seed = seeds.len() == 1;
    let candidate_of = |seed: SeedSource| {
        let line = seed.line;
        let id = if is_only_seed { Sample::function_id_of(&raw.id).to_owned() } else { format!("{}#{line}", raw.id) };
        let checked = check(&seed, raw, benchmarks, settings);
        let function = function_of(id, seed, raw);
        match checked {
            Ok(hashes) => Ok(ParsedFunction::boxed(function, hashes, source, line)),
            Err((reason, message)) => Err(source.reject_function(&function, line, reason, &message)),
        }
    };
    seeds.into_iter().map(candidate_of).collect()
}

/// Lists the functions and methods of a module.
fn find_seeds(code: &str) -> Result<Vec<SeedSource>, SyntaxError> {
    let error = match python::with_module(code, extraction::seeds) {
        Ok(seeds) => return Ok(seeds),
        Err(error) => error,
    };

    // A row may hold one method with its indentation. That parses if a line with a class is put before it. The
    // added line is then taken off the line numbers.
    let Ok(seeds) = python::with_module(&format!("class _:\n{code}"), extraction::seeds) else {
        return Err(error);
    };
    Ok(seeds.into_iter().map(|seed| SeedSource { line: seed.line - 1, ..seed }).collect())
}

fn check(
    seed: &SeedSource,
    raw: &RawCode,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Hashes, Problem> {
    let is_sample = raw.ancestor.is_some();
    if seed.is_boilerplate && !is_sample {
        return Err((Reason::Boilerplate, "it is a test, or has too little logic".into()));
    }

    let chars = seed.code.chars().count();
    let limit = settings.max_code_chars;
    if chars > limit {
        return Err((Reason::TooLong, format!("{chars} characters, over --max-code-chars {limit}")));
    }

    let unreadable = || (Reason::SyntaxError, "it cannot be read outside of its module".to_owned());
    let hash_function = |module: &Module| {
        let definitions = extraction::definitions(module);
        let definition = definitions.first().ok_or_else(unreadable)?;
        Hashes::of(module, definition, None, benchmarks, settings)
    };
    python::with_module(&seed.code, hash_function).map_err(|_| unreadable())?
}

/// Makes the function that stands for a seed. Its lineage is the one that the derived functions will have.
fn function_of(id: String, seed: SeedSource, raw: &RawCode) -> Function {
    let SeedSource { name, code, .. } = seed;
    let Ancestor { level, family, validation, .. } = raw.ancestor.clone().unwrap_or_default();

    let lineage = Lineage {
        parent: id.clone(),
        level: level.saturating_add(1),
        family: family.or_else(|| extraction::family_of(&code, &name)).unwrap_or_default(),
        seed: code[..code.floor_char_boundary(MAX_SEED_BYTES)].to_owned(),
        ..Lineage::default()
    };
    Function {
        id,
        name,
        code,
        validation,
        meta: raw.meta.clone(),
        lineage: Some(Box::new(lineage)),
        ..Function::default()
    }
}

/// Returns `count` numbered copies of a seed, one for each function that is derived from it. If the candidate is a
/// rejection, or if `count` is 0, the candidate is returned once.
pub(crate) fn variants(candidate: Candidate, count: u32) -> Vec<Candidate> {
    let seed = match candidate {
        Ok(seed) if count > 0 => seed,
        other => return vec![other],
    };

    let variant = |number: u32| {
        let mut function = Function { id: format!("{}~{number}", seed.function.id), ..seed.function.clone() };
        function.lineage.get_or_insert_default().variant = number;
        Ok(ParsedFunction::boxed(function, hashes_of_variant(&seed.hashes, number), &seed.source, seed.line))
    };
    (1..=count).map(variant).collect()
}

/// Mixes the number of a copy into the hashes of its seed. So the copies of one seed are no duplicates of each other, and
/// each can only be a duplicate of a copy with the same number.
fn hashes_of_variant(seed_hashes: &Hashes, number: u32) -> Hashes {
    let Fingerprint(mut bytes) = seed_hashes.fingerprint;
    for (byte, number_byte) in bytes.iter_mut().zip(number.to_le_bytes()) {
        *byte ^= number_byte;
    }

    let similarity = seed_hashes.similarity.as_ref().map(|Similarity { signature, shape }| Similarity {
        signature: Box::new(signature.map(|hash| hash ^ number)),
        shape: *shape,
    });
    Hashes { fingerprint: Fingerprint(bytes), similarity, unnamed: None }
}
