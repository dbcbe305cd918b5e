//! With `--derive`, each line of a text file is a subject: a seed without code.

use std::{io::Read as _, sync::Arc};

use python::Fingerprint;
use records::{Function, Meta, RawCode, derive::Lineage, reason::Reason};
use runtime::{error::Failure, random::Random};

use super::{
    CollectSettings, Input,
    entry::LocatedCode,
    location::SourceLocation,
    near_duplicates,
    parsed::{Candidate, Hashes, ParsedFunction, Similarity, Source},
    probe,
};

const MAX_SUBJECT_CHARS: usize = 1_000;

/// Whether a file that the user has named holds subjects. A table with code may end in `.txt` too.
pub(super) fn is_list(input: &Input, settings: &CollectSettings) -> bool {
    let is_table = || {
        let has_column = input.open_table(settings).is_ok_and(|table| probe::has_column_of_code(table, settings));
        has_column || probe::has_code(input, settings)
    };
    settings.derive > 0 && input.name.to_ascii_lowercase().ends_with(".txt") && !is_table()
}

/// The lines of the file, without empty ones and comments.
pub(super) fn read(input: &Input) -> Result<Vec<LocatedCode>, Failure> {
    let mut bytes = Vec::new();
    input.open().and_then(|mut file| file.read_to_end(&mut bytes)).map_err(|error| input.unavailable(&error))?;
    input.check()?;
    let (text, ..) = encoding_rs::UTF_8.decode(&bytes);
    let mut subjects = Vec::new();
    for (line, row) in text.replace("\r\n", "\n").split(['\n', '\r']).map(str::trim).zip(1..) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let location = SourceLocation { row: Some(row), ..SourceLocation::of_file(&input.name) };
        let start: String = line.chars().take(MAX_SUBJECT_CHARS).collect();
        let code = if line.contains([char::REPLACEMENT_CHARACTER, '\0']) {
            Err(location.reject(Reason::Unreadable, "the line is not UTF-8", &start))
        } else if start != line {
            Err(location.reject(
                Reason::TooLong,
                format!("a subject has at most {MAX_SUBJECT_CHARS} characters"),
                &start,
            ))
        } else {
            let meta = Meta::from_iter([("path".to_owned(), input.name.as_str().into())]);
            Ok(RawCode { id: location.id(), content: start, meta, is_subject: true, ..RawCode::default() })
        };
        subjects.push(LocatedCode { location, code, repository: None });
    }
    Ok(subjects)
}

/// Two subjects are duplicates if they have the same words.
pub(super) fn seed_of(source: &Arc<Source>) -> Candidate {
    let RawCode { id, content, meta, .. } = &source.raw;
    let lowercase = content.to_lowercase();
    let words: Vec<&str> = lowercase.split_whitespace().collect();
    let hash = blake3::hash(words.join(" ").as_bytes());
    let fingerprint = Fingerprint(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"));
    let word_hashes = Vec::from_iter(words.iter().map(|word| Random::of(word).below(usize::MAX) as u64));
    let similarity = Similarity { signature: near_duplicates::signature(&word_hashes), shape: fingerprint };
    let code = format!("# There is no code yet. The subject: {content}\n");
    let family = hash.to_hex()[..16].to_owned();
    let lineage = Lineage { parent: id.clone(), level: 1, family, seed: code.clone(), ..Lineage::default() };
    let function = Function {
        id: id.clone(),
        name: "subject".into(),
        code,
        meta: meta.clone(),
        lineage: Some(Box::new(lineage)),
        ..Function::default()
    };
    let hashes = Hashes { fingerprint, similarity: Some(similarity), unnamed: None };
    Ok(Box::new(ParsedFunction { function, hashes, source: Arc::clone(source), line: 1, path_in_project: None }))
}
