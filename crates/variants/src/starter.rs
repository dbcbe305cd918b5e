//! The functions with switches that are built into the program. `starter/README.md` says how they were made.

use inputs::wide;
use python::switches::Switched;
use records::{Sample, Traits};
use runtime::format::VERSION;
use serde_json::{Map, json};

use crate::source::Source;

// The name and the text of each file, in `TRAIN`, `VALIDATION` and `HELD_OUT`.
include!(concat!(env!("OUT_DIR"), "/starter.rs"));

/// In a file, this line stands between the function and its generator.
const GENERATOR_MARK: &str = "# The generator of its calls.\n";

/// The functions for training.
pub fn for_training() -> Vec<Source> {
    TRAIN.iter().map(|(name, text)| source(name, text, false)).collect()
}

/// The functions on which users tune their training. Their samples are in the validation split.
pub fn for_validation() -> Vec<Source> {
    VALIDATION.iter().map(|(name, text)| source(name, text, true)).collect()
}

/// The functions of the benchmark. Their samples are in the validation split.
pub fn held_out() -> Vec<Source> {
    HELD_OUT.iter().map(|(name, text)| source(name, text, true)).collect()
}

fn source(name: &str, text: &str, is_held_out: bool) -> Source {
    let (code, generator) = text.split_once(GENERATOR_MARK).expect("a test reads all files");
    let (switched, id) = (Switched::read(code).expect("a test reads all files"), format!("starter/{name}"));
    let traits = Traits {
        reviewed: true,
        level: 1,
        family: Some(blake3::hash(id.as_bytes()).to_hex()[..16].to_owned()),
        generator: Some(wide::combined(generator)),
        switched_code: Some(switched.source()),
        ..Traits::default()
    };
    let meta = Map::from_iter([("license".to_owned(), json!("Apache-2.0"))]);
    let provenance = Map::from_iter([("starter_set".to_owned(), json!(VERSION))]);
    Source::new(Sample { id, traits, meta, provenance, ..Sample::default() }, switched, is_held_out)
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn all_files_are_read_and_no_function_is_in_two_parts() {
        let (training, validation, held_out) = (for_training(), for_validation(), held_out());
        assert_eq!((training.len(), validation.len(), held_out.len()), (140, 20, 40));
        let all = || training.iter().chain(&validation).chain(&held_out);
        assert_eq!(all().map(|it| &it.switched.name).collect::<HashSet<_>>().len(), 200);
        assert!(all().all(|it| it.switched.rule_count() >= 5 && !it.switched.summary.is_empty()));
        let mut generators = all().filter_map(|it| it.shared.traits.generator.as_deref());
        assert!(generators.all(|it| wide::is_wide(it) && wide::inputs_sentence(it).is_some()));
    }
}
