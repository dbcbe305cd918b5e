//! With `--derive`, finds the seeds in raw code and in the rows of finished datasets.

use std::sync::Arc;

use python::{Module, SeedSource};
use records::{
    Function, Rejection, Sample,
    derive::{Ancestor, Lineage},
    reason::Reason,
};

use super::{
    CollectSettings,
    benchmarks::Benchmarks,
    parsed::{Candidate, Hashes, ParsedFunction, Problem, Similarity, Source},
};

/// The model sees so much of a seed.
const MAX_SEED_BYTES: usize = 4_000;

/// One candidate for each function and method. A sample has only its own function.
pub(super) fn seeds_of(source: &Arc<Source>, benchmarks: &Benchmarks, settings: &CollectSettings) -> Vec<Candidate> {
    let Source { raw, location, .. } = &**source;
    let reject_all = |reason, detail| vec![Err(Box::new(Rejection::new(&raw.id, reason, detail, raw)))];
    let text = python::normalize(&raw.content);
    // A row may hold one method with its indentation.
    let as_method = |error| {
        let seeds = python::with_module(&format!("class _:\n{text}"), |module| module.seeds()).map_err(|_| error)?;
        Ok(seeds.into_iter().map(|seed| SeedSource { line: seed.line - 1, ..seed }).collect())
    };
    let mut seeds: Vec<SeedSource> = match python::with_module(&text, |module| module.seeds()).or_else(as_method) {
        Ok(seeds) => seeds,
        Err(error) => return reject_all(Reason::SyntaxError, location.syntax_error_detail(&error, 0)),
    };
    if let Some(ancestor) = &raw.ancestor {
        seeds = seeds
            .into_iter()
            .rfind(|seed| ancestor.name.is_empty() || seed.name == ancestor.name)
            .into_iter()
            .collect();
    }
    if seeds.is_empty() {
        return reject_all(Reason::NoFunction, location.detail("no function and no method"));
    }
    let is_alone = seeds.len() == 1;
    let candidate = |seed: SeedSource| {
        let line = seed.line;
        let id = if is_alone { Sample::function_id_of(&raw.id).to_owned() } else { format!("{}#{line}", raw.id) };
        let checked = check(&seed, raw.ancestor.is_some(), benchmarks, settings);
        let function = function_of(id, seed, source);
        match checked {
            Err((reason, message)) => Err(source.reject_function(&function, line, reason, &message)),
            Ok(hashes) => Ok(Box::new(ParsedFunction {
                function,
                hashes,
                source: Arc::clone(source),
                line,
                path_in_project: None,
            })),
        }
    };
    seeds.into_iter().map(candidate).collect()
}

fn check(
    seed: &SeedSource,
    is_sample: bool,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Hashes, Problem> {
    if seed.is_boilerplate && !is_sample {
        return Err((Reason::Boilerplate, "it is a test, or has too little logic".into()));
    }
    let (chars, limit) = (seed.code.chars().count(), settings.max_code_chars);
    if chars > limit {
        return Err((Reason::TooLong, format!("{chars} characters, over --max-code-chars {limit}")));
    }
    let hashes = |module: &Module| Some(Hashes::of(module, module.definitions().first()?, None, benchmarks, settings));
    let hashes = python::with_module(&seed.code, hashes).ok().flatten();
    hashes.unwrap_or_else(|| Err((Reason::SyntaxError, "it cannot be read outside of its module".into())))
}

fn function_of(id: String, SeedSource { name, code, .. }: SeedSource, Source { raw, .. }: &Source) -> Function {
    let Ancestor { level, family, validation, .. } = raw.ancestor.clone().unwrap_or_default();
    let lineage = Lineage {
        parent: id.clone(),
        level: level.saturating_add(1),
        family: family.or_else(|| python::family_of(&code, &name)).unwrap_or_default(),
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

/// The `count` items of a seed. Each is a duplicate only of an item with the same number.
pub(super) fn variants(candidate: Candidate, count: u32) -> Vec<Candidate> {
    let seed = match candidate {
        Ok(seed) if count > 0 => seed,
        other => return vec![other],
    };
    let variant = |number: u32| {
        let mut function = Function { id: format!("{}~{number}", seed.function.id), ..seed.function.clone() };
        function.lineage.get_or_insert_default().variant = number;
        let mut fingerprint = seed.hashes.fingerprint;
        fingerprint.0.iter_mut().zip(number.to_le_bytes()).for_each(|(byte, salt)| *byte ^= salt);
        let similarity = seed.hashes.similarity.as_ref().map(|Similarity { signature, shape }| Similarity {
            signature: Box::new(signature.map(|hash| hash ^ number)),
            shape: *shape,
        });
        let (hashes, source) = (Hashes { fingerprint, similarity, unnamed: None }, Arc::clone(&seed.source));
        Ok(Box::new(ParsedFunction { function, hashes, source, line: seed.line, path_in_project: None }))
    };
    (1..=count).map(variant).collect()
}
