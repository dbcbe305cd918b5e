//! The requests with which `eval`, `solve` and `serve` let a worker run a program, and the worker's answers.

use std::{collections::BTreeMap, ops::Range};

use serde::{Deserialize, Serialize};

use crate::{Draws, ExecutedFunction, Function, Outcome, SandboxInfo};

/// Asks a worker to run a program for an evaluation: a model's answer, or the code of the test item itself. The
/// expected outputs are not sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EvaluationRequest {
    /// The program. Its id is that of the test item. Only [`Work::Measure`] needs its context.
    pub function: Function,
    /// What is done with the program.
    pub work: Work,
    /// CPU time that each call may take, in milliseconds, if that is less than the limit of the worker.
    pub cpu_limit_ms: Option<u64>,
}

/// What an evaluation does with a program. Each field `examples` holds Python code that builds a list named `examples`,
/// with the arguments of the calls.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum Work {
    /// Calls the function in a single process.
    Once(Calls),
    /// Calls the function twice on all examples, the second time under different conditions.
    Twice { examples: String, style: CallStyle },
    /// Executes the function as the pipeline does. This measures line coverage and runs the mutants. It does not search
    /// for further inputs.
    Measure { examples: String },
    /// Runs the program as a script. No function is called.
    Script { stdin: String, options: ScriptOptions },
    /// Runs a generator of inputs after the program, once for each random seed. With `is_checked`, some seeds run
    /// twice.
    Draw { generator: String, seeds: Range<u64>, is_checked: bool },
    /// Calls `step(index)` for each index below `count`, with `limit_factor` times the usual time for each. With
    /// `has_other_seed`, Python's hash seed is the one that the second execution of [`Work::Twice`] has.
    Steps { count: usize, limit_factor: u8, has_other_seed: bool },
}

/// The calls of [`Work::Once`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Calls {
    /// Python code that builds the list `examples`.
    pub examples: String,
    /// The examples to call the function on. `None` means all of them.
    pub indices: Option<Vec<usize>>,
    /// How the function is called.
    pub style: CallStyle,
    /// Whether the calls share a limit of wall time, which is the limit of one call plus 15 s.
    pub is_timed: bool,
    /// Whether the results are scored by value. The sandbox then does three things differently:
    ///
    /// - It passes the entry `*` as positional arguments.
    /// - It marks a call that does not fit the function's signature.
    /// - It sets `literal` for every value whose `__repr__` and `__eq__` are not defined by the program.
    pub is_scored: bool,
}

/// The files and the memory of a script.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ScriptOptions {
    /// Files to create before the script starts: their content in Base64, by path.
    pub files: BTreeMap<String, String>,
    /// Paths of the files to return.
    pub fetch_files: Vec<String>,
    /// Limit of memory in MiB, if that is less than the limit of the worker.
    pub memory_limit_mib: Option<u64>,
}

/// How an evaluation calls a function.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CallStyle {
    /// Like the published evaluation script, which defines its own variables in the same Python module as the program.
    Published,
    /// As in all other executions: nothing but the program can change the program's names.
    #[default]
    Apart,
}

/// The answer to an [`EvaluationRequest`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EvaluationAnswer {
    /// What the program did.
    pub ran: RunResult,
    /// The environment that the program ran in.
    pub place: ExecutionEnvironment,
}

/// What a program of an evaluation did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunResult {
    /// The result of [`Work::Once`].
    Once(SingleRun),
    /// The result of [`Work::Twice`].
    Twice(RepeatedRun),
    /// The result of [`Work::Script`].
    Script(ScriptRun),
    /// The result of [`Work::Measure`]. Null if the function was never called.
    Measured(Option<Box<ExecutedFunction>>),
    /// The result of [`Work::Draw`], or why the generator is of no use.
    Drawn(Result<Draws, String>),
    /// The texts that the calls of [`Work::Steps`] return. Null for one that fails or hits a limit.
    Steps(Vec<Option<String>>),
}

/// What a script did.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ScriptRun {
    /// What the script printed.
    pub stdout: String,
    /// What the script wrote to stderr.
    pub stderr: String,
    /// The exit status, negative for a signal. Null if the script hit the time limit.
    pub return_code: Option<i32>,
    /// Wall-clock time in milliseconds.
    pub wall_ms: u64,
    /// The fetched files in Base64, by path.
    pub files: BTreeMap<String, String>,
    /// What the sandbox could not do for the script.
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
    /// Whether `problem` is a limit on time, memory or output.
    #[serde(default, skip_serializing_if = "crate::is_false")]
    pub hit_limit: bool,
    /// Whether the sandboxes failed, so that nothing is known about the program. No worker sends this.
    #[serde(skip)]
    pub is_void: bool,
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

/// The environment in which an evaluation runs its programs. It is the same for all programs.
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
