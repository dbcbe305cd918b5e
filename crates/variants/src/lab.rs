//! Runs the Python package `variants_lab`, the *lab*, on one function, inside a sandbox.
//!
//! Here, a job is one program sent to a sandbox. It consists of steps, each of which calls a lab function once.

use std::collections::BTreeMap;

use python::{dict_of, examples_code, literals::strings::quote, marshalled_examples};
use records::Call;
use reward::runner::ProgramRunner;
use runtime::error::Failure;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use tokio::sync::OnceCell;

use crate::switches::Switched;

macro_rules! modules {
    ($($name:literal),+) => { &[$(($name, include_str!(concat!("../variants_lab/", $name, ".py")))),+] };
}

const MODULES: &[(&str, &str)] =
    modules!("members", "survey", "trees", "fold", "branches", "variables", "detours", "prepare", "measure");
const LOADER: &str = include_str!("loader.py");
/// A step calls the function some thousand times, so it gets this multiple of `--timeout`.
const LIMIT_FACTOR: u8 = 3;

/// A Python function of the lab.
pub struct LabFunction {
    function: &'static str,
    /// The modules that it needs. Each comes after those that it imports, and the last one defines the function.
    modules: &'static [&'static str],
    /// Whether Python runs it with another hash seed than usual.
    has_other_seed: bool,
}

const SURVEY: &[&str] = &["members", "survey"];
pub const TRY_CALLS: LabFunction = LabFunction { function: "try_calls", modules: SURVEY, has_other_seed: false };
/// Another hash seed shows whether a result depends on the order of a set.
pub const TRY_CALLS_AGAIN: LabFunction = LabFunction { has_other_seed: true, ..TRY_CALLS };
pub const EFFECT: LabFunction = LabFunction { function: "effect_of", ..TRY_CALLS };
pub const CLASSES: LabFunction = LabFunction { function: "classes", ..TRY_CALLS };
pub const PREPARE: LabFunction = LabFunction {
    function: "prepare",
    modules: &["members", "trees", "fold", "branches", "variables", "detours", "prepare"],
    has_other_seed: false,
};
pub const MEASURE: LabFunction =
    LabFunction { function: "measure", modules: &["members", "measure"], has_other_seed: false };

/// Caches the bytecode of the lab's modules, compiled by the Python version of one runner.
#[derive(Default)]
pub struct Lab {
    compiled: OnceCell<BTreeMap<&'static str, String>>,
}

/// What is needed to run the lab: a runner, and the modules compiled for it.
#[derive(Clone, Copy)]
pub struct Workshop<'a> {
    /// Where programs run.
    pub runner: &'a ProgramRunner,
    /// The compiled modules. A lab must always be used with the same runner, whose Python has compiled them.
    pub lab: &'a Lab,
}

fn steps(count: usize, has_other_seed: bool) -> records::Work {
    records::Work::Steps { count, limit_factor: LIMIT_FACTOR, has_other_seed }
}

impl Workshop<'_> {
    /// The number of simultaneous jobs that keeps the sandboxes busy.
    pub(crate) fn concurrency(self) -> usize {
        self.runner.concurrency(1).clamp(1, 256)
    }

    /// Compiles each module in the sandbox. Returns the marshalled code in hexadecimal, by the name of the module.
    async fn compile(self) -> Result<BTreeMap<&'static str, String>, Failure> {
        let sources = quote(&json!(MODULES).to_string());
        let program = format!(
            "import json, marshal\nMODULES = json.loads({sources})\ndef step(index):\n    name, source = MODULES[index]\n    \
             return marshal.dumps(compile(source, f'variants_lab/{{name}}.py', 'exec', optimize=2)).hex()\n"
        );
        let codes = self.runner.run_steps("lab", &program, steps(MODULES.len(), false)).await?;
        let compiled =
            BTreeMap::from_iter(MODULES.iter().zip(codes).filter_map(|((name, _), code)| Some((*name, code?))));
        if compiled.len() < MODULES.len() {
            return Err(Failure::Usage(
                "the sandbox cannot load the code that makes variants; is --timeout too low?".into(),
            ));
        }
        Ok(compiled)
    }

    /// Calls `work` once for each of `inputs`, as the steps of one job. The steps refer to `calls` by their indices.
    /// Returns the output of each step, or why it failed.
    pub(crate) async fn run<T: DeserializeOwned>(
        self,
        work: &LabFunction,
        switched: &Switched,
        calls: Vec<(usize, &Call)>,
        inputs: Vec<Value>,
    ) -> Result<Vec<Result<T, String>>, Failure> {
        let count = inputs.len();
        if count == 0 {
            return Ok(Vec::new());
        }
        let compiled = self.lab.compiled.get_or_try_init(|| self.compile()).await?;
        let modules: String = work.modules.iter().map(|name| format!("('{name}', '{}'), ", compiled[name])).collect();
        let job = json!({ "work": work.function, "function": described(switched, &calls), "steps": inputs });
        let program = format!("{LOADER}\n\nbegin([{modules}], {})\n", quote(&job.to_string()));

        let mut texts = self.runner.run_steps(&switched.name, &program, steps(count, work.has_other_seed)).await?;
        texts.resize(count, None);
        Ok(texts.into_iter().map(read_step).collect())
    }
}

/// Describes the function and its calls, as the lab's class `Members` expects them.
fn described(switched: &Switched, calls: &[(usize, &Call)]) -> Value {
    let marshalled = marshalled_examples(&examples_code(calls.iter().map(|(_, call)| dict_of(call))));
    let with_index = |((index, _), bytes): (&(usize, &Call), Vec<u8>)| json!([index, hexadecimal(&bytes)]);
    json!({
        "name": switched.name,
        "program": switched.program,
        "switches": Vec::from_iter(switched.switches.iter().map(|switch| &switch.name)),
        "rule_count": switched.rule_count(),
        "fixed": Map::from_iter(switched.fixed.iter().map(|(name, is_on)| (name.clone(), json!(is_on)))),
        "calls": Vec::from_iter(calls.iter().zip(marshalled.unwrap_or_default()).map(with_index)),
    })
}

fn hexadecimal(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(2 * bytes.len());
    for byte in bytes {
        text.push(b"0123456789abcdef"[usize::from(byte >> 4)].into());
        text.push(b"0123456789abcdef"[usize::from(byte & 15)].into());
    }
    text
}

/// Reads the output of one step, which is `None` if the step has hit a limit.
fn read_step<T: DeserializeOwned>(text: Option<String>) -> Result<T, String> {
    let text = text.ok_or("it hits a limit of the sandbox, such as --timeout")?;
    serde_json::from_str(&text).map_err(|error| format!("the lab's output cannot be read: {error}"))?
}
