//! Rules decide by what a function means. Its layout, its comments, the direction of its comparisons and the names of
//! its local variables change nothing.
//!
//! `tests/rewrites/cases.txt` has a function for each rule of `not_inferable`, and some that pass all rules. The line
//! before each has the start of its verdict, and the values of `x`. `PROPTEST_CASES` sets the number of rewrites.

use std::{io::Seek as _, process::Command};

use assemble::{AssembleSettings, Assembler, assemble};
use basics::random::Random;
use records::{ExecutedFunction, Execution, Function, Generation, SandboxInfo};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const REWRITES: usize = 6;
/// More than any case has, so that chance drops none.
const MAX_MUTANTS: usize = 500;

/// Calls a function of `helper.py` with each list of arguments.
fn python<T: DeserializeOwned>(name: &str, requests: impl Iterator<Item = Value>) -> Result<Vec<T>> {
    let mut input = tempfile::tempfile()?;
    serde_json::to_writer(std::io::BufWriter::new(&input), &requests.collect::<Value>())?;
    input.rewind()?;
    let helper = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rewrites/helper.py");
    let output = Command::new("python3").args([helper, name]).stdin(input).output()?;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// The verdict about a function, and all else that must not depend on how it is written.
fn facts(executed: ExecutedFunction) -> Result<(String, Value)> {
    let mut kinds: Vec<String> = executed.mutants.iter().flatten().map(|it| format!("{:?}", it.kind)).collect();
    kinds.sort();
    let inputs = format!("{:?}", inputs::first_inputs(&executed.function, &mut Random::of("")));
    Ok(match assemble(executed, &Assembler::new(&AssembleSettings::default(), 0)?) {
        Ok(samples) => {
            let samples: Value =
                samples.iter().map(|it| json!([it.examples, it.shown, it.measures, it.given.is_empty()])).collect();
            ("accepted".into(), json!([kinds, inputs, samples]))
        }
        Err(rejection) => {
            // A detail quotes code between backticks.
            let detail = rejection.detail.split('`').next().unwrap_or_default();
            (format!("{}: {detail}", rejection.reason), json!([kinds, inputs]))
        }
    })
}

#[test]
fn rewrites_with_the_same_meaning_have_the_same_facts() -> Result {
    let rewrites = std::env::var("PROPTEST_CASES").map_or(Ok(REWRITES), |it| it.parse())?;
    let mut wrong = Vec::new();
    for case in format!("\n{}", include_str!("rewrites/cases.txt")).split("\n### ").skip(1) {
        let (header, program) = case.split_once('\n').ok_or("no program")?;
        let (expected, inputs) = header.split_once(" ### ").ok_or("no inputs")?;
        // Seed 0 changes nothing.
        let (mut functions, mut requests) = (Vec::new(), Vec::new());
        for (context, code) in python::<(String, String)>("rewrite", (0..=rewrites).map(|seed| json!([program, seed])))?
        {
            let function =
                Function { name: "f".into(), parameters: vec!["x".into()], code, context, ..Function::default() };
            let program = function.program();
            let mutants = mutants::mutants_of(&program, "f", MAX_MUTANTS, &mut Random::of("")).ok_or("no mutants")?;
            let first_line = 1 + program.lines().count() - function.code.lines().count();
            requests.push(json!([program, first_line, mutants.program, mutants.changes.len(), inputs]));
            functions.push((function, mutants.changes));
        }
        let mut original = None;
        for ((function, mutants), executions) in
            functions.into_iter().zip(python::<Vec<Execution>>("execute", requests.into_iter())?)
        {
            let (program, generation) = (function.program(), Generation::default());
            let sandbox = SandboxInfo { backend: "none".into(), python: String::new(), ..SandboxInfo::default() };
            let found = facts(ExecutedFunction {
                behaviour: String::new(),
                review: None,
                lacks_verdict: false,
                needs_wide_tests: false,
                mismatch: None,
                variants: None,
                original: None,
                function,
                generation,
                executions,
                stable: Some(true),
                mutants: Some(mutants),
                sandbox,
            })?;
            let original = original.get_or_insert_with(|| found.clone());
            if !found.0.starts_with(expected) || found != *original {
                wrong.push(format!("{program}\nexpected {expected}: {}\nfound {}: {}", original.1, found.0, found.1));
                break;
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    Ok(())
}
