//! Extracts the inputs from each `tests/completions/<case>/completion.txt` and compares them with `expected.json`.

use std::path::Path;

use markup::without_reasoning;
use python::entries;
use replies::examples_block;
use serde_json::{Value, json};

fn read(completion: &str) -> Value {
    match examples_block(&without_reasoning(completion)) {
        Ok(block) => json!({
            "source": block.source,
            "salvaged": block.salvaged,
            "entries": entries(&block.source),
        }),
        Err(reason) => json!({ "reason": reason }),
    }
}

#[test]
fn all_cases_give_the_expected_inputs() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/completions");
    let (mut cases, mut wrong) = (0, Vec::new());
    for entry in std::fs::read_dir(&folder).expect("tests/completions is part of the crate") {
        let case = entry.expect("the folder can be read").path();
        let file = |name: &str| {
            let path = case.join(name);
            std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
        };
        let expected: Value = serde_json::from_str(&file("expected.json")).expect("expected.json is JSON");
        let found = read(&file("completion.txt"));
        cases += 1;
        if found != expected {
            wrong.push(format!("{}\n  expected {expected}\n  found    {found}", case.display()));
        }
    }
    assert!(cases > 0, "no case in {}", folder.display());
    assert!(wrong.is_empty(), "{} of {cases} cases:\n{}", wrong.len(), wrong.join("\n"));
}
