//! Runs the Python package `variants_lab` on one function, inside a sandbox.

use std::fmt::Write as _;

use evaluate::runner::ProgramRunner;
use python::{dict_of, examples_code, literals::strings::quote, marshalled_examples, switches::Switched};
use records::variants::{DrawnCalls, Skip};
use runtime::error::Failure;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

macro_rules! modules {
    ($($name:literal),+) => { &[$(include_str!(concat!("../variants_lab/", $name, ".py"))),+] };
}

/// A function of the lab, and the modules that it needs.
pub struct Work {
    call: &'static str,
    modules: &'static [&'static str],
    has_other_seed: bool,
}

pub const SURVEY: Work =
    Work { call: "survey(MEMBERS)", modules: modules!("members", "survey"), has_other_seed: false };
pub const PREPARE: Work = Work {
    call: "prepare(MEMBERS, TASK['steps'][index])",
    modules: modules!("members", "trees", "fold", "branches", "variables", "detours", "conditions", "prepare"),
    has_other_seed: false,
};
/// It has another hash seed, which shows whether a variant depends on the order of a set.
pub const CHOOSE: Work = Work {
    call: "choose(MEMBERS, TASK['steps'][index])",
    modules: modules!("members", "choose"),
    has_other_seed: true,
};

/// A step calls the function some thousand times. It gets this multiple of `--timeout`, and more beyond 10 switches.
const LIMIT_FACTOR: u8 = 3;

/// One function with the calls of its generator.
pub struct Lab<'a> {
    runner: &'a ProgramRunner,
    id: &'a str,
    task: Value,
    limit_factor: u8,
}

impl<'a> Lab<'a> {
    pub fn new(runner: &'a ProgramRunner, id: &'a str, switched: &Switched, calls: &DrawnCalls) -> Self {
        let hexadecimal = |bytes: Vec<u8>| {
            let mut text = String::with_capacity(2 * bytes.len());
            bytes.iter().for_each(|byte| _ = write!(text, "{byte:02x}"));
            text
        };
        let marshalled =
            marshalled_examples(&examples_code(calls.all.iter().map(|call| dict_of(call)))).unwrap_or_default();
        let task = json!({
            "name": switched.name,
            "program": switched.program,
            "switches": Vec::from_iter(switched.switches.iter().map(|it| &it.name)),
            "rule_count": switched.rule_count(),
            "fixed": Map::from_iter(switched.fixed.iter().map(|(name, is_on)| (name.clone(), json!(is_on)))),
            "calls": Vec::from_iter(marshalled.into_iter().map(hexadecimal)),
            "ordinary": calls.ordinary,
        });
        Self { runner, id, task, limit_factor: LIMIT_FACTOR + ((1_u32 << switched.switches.len()) / 8192) as u8 }
    }

    /// Does the work once for each of `steps`.
    pub async fn run<T: DeserializeOwned>(
        &self,
        work: &Work,
        steps: Vec<Value>,
    ) -> Result<Vec<Result<T, Skip>>, Failure> {
        if steps.is_empty() {
            return Ok(Vec::new());
        }
        let (count, mut task) = (steps.len(), self.task.clone());
        task["steps"] = steps.into();
        let library: String = work.modules.iter().map(|module| without_own_imports(module)).collect();
        let (task, call) = (quote(&task.to_string()), work.call);
        let program = format!(
            "from __future__ import annotations
import json
{library}
TASK = json.loads({task})
MEMBERS = Members(TASK)

def step(index):
    try:
        return json.dumps({{'Ok': {call}}})
    except Skip as skip:
        return json.dumps({{'Err': str(skip)}})
    except (MemoryError, RecursionError):
        raise
    except Exception as error:
        return repr(error)
"
        );
        let steps =
            records::Work::Steps { count, limit_factor: self.limit_factor, has_other_seed: work.has_other_seed };
        let mut texts = self.runner.run_steps(self.id, &program, steps).await?;
        texts.resize(count, None);
        Ok(texts.into_iter().map(|text| read_step(self.id, text)).collect())
    }
}

/// Reads the output of one step. It is JSON if the step has ended, the `repr` of the exception if it has crashed, and
/// `None` if it has hit a limit of the sandbox.
fn read_step<T: DeserializeOwned>(id: &str, text: Option<String>) -> Result<T, Skip> {
    let text = text.ok_or(Skip::Limit)?;
    serde_json::from_str(&text).unwrap_or_else(|_| {
        tracing::warn!(id, error = format!("{text:.300}"), "the analysis of a function with switches has failed");
        Err(Skip::Failed)
    })
}

/// The modules are joined into one program, so their imports of each other must go.
fn without_own_imports(module: &str) -> String {
    let (mut kept, mut is_in_import) = (String::new(), false);
    for line in module.split_inclusive('\n') {
        if is_in_import {
            is_in_import = !line.contains(')');
        } else if line.starts_with("from .") || line.starts_with("from __future__") {
            is_in_import = line.trim_end().ends_with('(');
        } else {
            kept += line;
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::{Skip, read_step};

    #[test]
    fn an_exception_of_the_lab_is_not_called_a_limit() {
        let read = |text: Option<&str>| read_step::<u8>("f", text.map(str::to_owned));
        assert_eq!(read(Some(r#"{"Ok": 1}"#)), Ok(1));
        assert_eq!(read(Some(r#"{"Err": "twin"}"#)), Err(Skip::Twin));
        assert_eq!(read(Some("KeyError('x')")), Err(Skip::Failed));
        assert_eq!(read(None), Err(Skip::Limit));
    }

    #[test]
    fn an_import_of_several_lines_goes_whole() {
        let module = "import ast\nfrom .a import b\nfrom .c import (\n    d,\n)\nx = (1)\n";
        assert_eq!(super::without_own_imports(module), "import ast\nx = (1)\n");
    }
}
