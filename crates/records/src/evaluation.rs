use std::{collections::BTreeMap, ops::Range};

use serde::{Deserialize, Serialize};

use crate::{Draws, ExecutedFunction, Function, Outcome, SandboxInfo};

/// Asks a worker to run a program for an evaluation: a model's answer, or the code of the test item itself. The
/// expected outputs are not sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EvaluationRequest {
    /// The program. Its id is that of the test item. Only [`RunMode::Measured`] needs its context.
    pub function: Function,
    /// Python code that builds the list `examples`. For a script, the text on its stdin.
    pub examples: String,
    /// How the function is called.
    pub manner: CallStyle,
    /// How many times the program runs.
    pub runs: RunMode,
    /// CPU time that each call may take, in milliseconds, if that is less than the limit of the worker.
    pub cpu_limit_ms: Option<u64>,
    /// Whether all calls together have only 15 s of wall time beyond the limit of one. Older workers ignore it.
    #[serde(default, skip_serializing_if = "crate::function::is_false")]
    pub is_timed: bool,
    /// What a script needs besides its code and stdin. Older workers ignore it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<ScriptOptions>,
}

/// The files and the memory of a script.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ScriptOptions {
    /// Files to create before the script starts: their content in Base64, by path.
    pub files: BTreeMap<String, String>,
    /// Paths of the files to return.
    pub fetch_files: Vec<String>,
    /// Limit of memory in MiB, if that is less than the limit of the worker.
    pub memory_limit_mib: Option<u64>,
}

/// How an evaluation calls a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CallStyle {
    /// Like the published evaluation script, which has its own names in the same module as the program.
    Published,
    /// As in all other executions: nothing but the program can change the program's names.
    Apart,
}

/// How many times a program of an evaluation runs, and on which examples.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunMode {
    /// Once, in a single process, on all examples or on those with these indices.
    Once(Option<Vec<usize>>),
    /// Twice on all examples, the second time under different conditions.
    Twice,
    /// Once as a script. No function is called.
    Script,
    /// As a run executes a function, with its lines and mutants, but without a search for further inputs.
    Measured,
    /// The same, but a mutant stops running once several examples have killed it.
    Screened,
    /// `examples` is a generator, which runs after the program. The function is not called.
    Draw {
        /// One for each call.
        seeds: Range<u64>,
        /// Whether some seeds run again, to show that the generator is stable.
        is_checked: bool,
    },
}

/// The answer to an [`EvaluationRequest`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EvaluationAnswer {
    /// What the program did.
    pub ran: RunResult,
    /// The environment it ran in.
    pub place: ExecutionEnvironment,
}

/// What a program of an evaluation did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunResult {
    /// The result of [`RunMode::Once`].
    Once(SingleRun),
    /// The result of [`RunMode::Twice`].
    Twice(RepeatedRun),
    /// The result of [`RunMode::Script`].
    Script(ScriptRun),
    /// The result of [`RunMode::Measured`]. Null if the function was never called.
    Measured(Option<Box<ExecutedFunction>>),
    /// The result of [`RunMode::Draw`], or why the generator is of no use.
    Drawn(Result<Draws, String>),
}

/// What a script did.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ScriptRun {
    /// What it printed.
    pub stdout: String,
    /// What it wrote to stderr.
    pub stderr: String,
    /// The exit status, negative for a signal. Null if it hit the time limit.
    pub return_code: Option<i32>,
    /// Wall-clock time in milliseconds.
    pub wall_ms: u64,
    /// The fetched files in Base64, by path. Null from older workers, which ignore [`ScriptOptions`].
    #[serde(default)]
    pub files: Option<BTreeMap<String, String>>,
    /// What the sandbox could not do for the script.
    #[serde(default)]
    pub message: String,
}

/// What a program did in a single process.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SingleRun {
    /// Length of the list `examples`. None if the program ended before the list was complete.
    pub examples: Option<usize>,
    /// The calls in the order in which they began. If the process ended during a call, the outcome says what ended it.
    pub calls: Vec<ExampleCall>,
    /// All printed text. Only for [`CallStyle::Published`], and only if the process finished within the published
    /// script's time limit.
    pub printed: Option<String>,
    /// Why the process did not finish.
    pub problem: Option<String>,
}

/// What a program did in two executions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RepeatedRun {
    /// One of the executions made no call, for this reason.
    Failed(String),
    /// Both executions called the function.
    Called {
        /// The calls of the first execution, in the order of the examples.
        first: Vec<ExampleCall>,
        /// The calls of the second execution, in the same order.
        second: Vec<ExampleCall>,
        /// CPU time of the first execution in milliseconds. Null if a call ended its process or took long.
        cpu_ms: Option<u64>,
    },
}

/// One call of an evaluated function.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExampleCall {
    /// Index of the example.
    pub index: usize,
    /// The `repr` of the keyword arguments. Empty if the process ended before it was taken.
    pub input: String,
    /// How the call ended.
    pub outcome: Outcome,
    /// See [`super::Execution::literal`].
    pub literal: bool,
}

/// The environment in which an evaluation runs its programs. It is the same for all of them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExecutionEnvironment {
    /// The sandbox.
    pub sandbox: SandboxInfo,
    /// Limit of CPU time for one input.
    pub timeout_s: f64,
    /// Limit of a program's address space.
    pub memory_limit_mib: u64,
}

impl SingleRun {
    /// The call on the example with this index, if there was one.
    pub fn call(&self, index: usize) -> Option<&ExampleCall> {
        self.calls.iter().find(|call| call.index == index)
    }
}
