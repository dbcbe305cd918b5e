//! With `--derive`, reads a text file in which each line is a subject: a topic on which a model writes functions.
//!
//! A subject is treated as a seed without code (see `seeds`).

use std::{io::Read as _, sync::Arc};

use extraction::Fingerprint;
use records::{Function, Meta, RawCode, derive::Lineage, reason::Reason};
use runtime::{error::Failure, random::Random};

use super::{entry::LocatedCode, location::SourceLocation, row::CodeOrRejection};
use crate::{
    CollectSettings, Input,
    listing::probe,
    numbering::near_duplicates,
    parsing::parsed::{Candidate, EnclosingSource, Hashes, ParsedFunction, Similarity},
};

const MAX_SUBJECT_CHARS: usize = 1_000;

/// The family of a subject is this many hexadecimal digits of its hash.
const FAMILY_DIGITS: usize = 16;

/// Whether a file that the user has named is a list of subjects.
pub(crate) fn is_list(input: &Input, settings: &CollectSettings) -> bool {
    if settings.derive == 0 || !input.name.to_ascii_lowercase().ends_with(".txt") {
        return false;
    }

    // A table with code may end in `.txt` too.
    let has_column_of_code = input.open_table(settings).is_ok_and(|table| probe::has_column_of_code(table, settings));
    let is_table = has_column_of_code || probe::has_code(input, settings);
    !is_table
}

/// Reads the subjects of a file. Empty lines and comments are left out.
pub(crate) fn read(input: &Input) -> Result<Vec<LocatedCode>, Failure> {
    let mut bytes = Vec::new();
    input.open().and_then(|mut file| file.read_to_end(&mut bytes)).map_err(|error| input.unavailable(&error))?;
    input.check()?;
    let text = runtime::text::decode_lossy(&bytes);

    let mut subjects = Vec::new();
    for (line, number) in text.replace("\r\n", "\n").split(['\n', '\r']).map(str::trim).zip(1..) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let location = SourceLocation { row: Some(number), ..SourceLocation::of_file(&input.name) };
        let code = raw_code_of(line, &location);
        subjects.push(LocatedCode { location, code, repository: None });
    }
    Ok(subjects)
}

fn raw_code_of(line: &str, location: &SourceLocation) -> CodeOrRejection {
    let shortened_line: String = line.chars().take(MAX_SUBJECT_CHARS).collect();
    if line.contains([char::REPLACEMENT_CHARACTER, '\0']) {
        return Err(location.reject(Reason::Unreadable, "the line is not UTF-8", &shortened_line));
    }
    if shortened_line != line {
        let message = format!("a subject has at most {MAX_SUBJECT_CHARS} characters");
        return Err(location.reject(Reason::TooLong, message, &shortened_line));
    }

    let meta = Meta::from_iter([("path".to_owned(), location.file.as_str().into())]);
    Ok(RawCode { id: location.id(), content: shortened_line, meta, is_subject: true, ..RawCode::default() })
}

/// Makes the seed for a subject. Its code is only a comment that names the subject.
pub(crate) fn seed_of(source: &Arc<EnclosingSource>) -> Candidate {
    let RawCode { id, content, meta, .. } = &source.raw;

    // Two subjects are duplicates if they have the same words, whatever their case.
    let lowercase = content.to_lowercase();
    let words: Vec<&str> = lowercase.split_whitespace().collect();
    let hash = blake3::hash(words.join(" ").as_bytes());
    let fingerprint = Fingerprint(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"));

    // A random number that a word has seeded serves as the hash of that word.
    let word_hashes = Vec::from_iter(words.iter().map(|word| Random::of(word).below(usize::MAX) as u64));
    let similarity = Similarity { signature: near_duplicates::signature(&word_hashes), shape: fingerprint };
    let hashes = Hashes { fingerprint, similarity: Some(similarity), unnamed: None };

    let code = format!("# There is no code yet. The subject: {content}\n");
    let family = hash.to_hex()[..FAMILY_DIGITS].to_owned();
    let lineage = Lineage { parent: id.clone(), level: 1, family, seed: code.clone(), ..Lineage::default() };
    let function = Function {
        id: id.clone(),
        name: "subject".into(),
        code,
        meta: meta.clone(),
        lineage: Some(Box::new(lineage)),
        ..Function::default()
    };
    Ok(ParsedFunction::boxed(function, hashes, source, 1))
}
