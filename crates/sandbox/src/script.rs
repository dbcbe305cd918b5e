//! Runs the scripts that clients send to the server's endpoint `/run_code`. See `docs/server.md`.
//!
//! A plain script runs with the same restricted rights as the functions of a dataset, which is fastest. An *extended*
//! script also gets files, packages, timers, threads and child processes, and may have a memory limit of its own.
//! Neither kind can look up the names of users, or execute files that it has written.

use std::{collections::BTreeMap, time::Duration};

use records::{EvaluationRequest, ScriptOptions, ScriptRun, json_size};
use runtime::attempt::StageError;

use crate::{
    evaluate::MAX_ANSWER_BYTES,
    executor::Executor,
    job::{Job, JobKind, ScriptJob},
    protocol::{ExitCause, MAX_SCRIPT_TASKS},
    report::ProcessReport,
    script_queue::ROUND_LIMITS,
};

/// Longest time limit that a request can give a script.
const MAX_SCRIPT_TIME: Duration = Duration::from_secs(60);
/// Longest message about a script. The message is made of notes, which the script may have forged.
const MAX_MESSAGE_CHARS: usize = 4000;
/// Modules that work with the rights of a function.
const PLAIN_MODULES: &str = "__future__ abc array ast atexit base64 binascii bisect builtins calendar cmath collections \
    contextlib copy dataclasses datetime decimal difflib enum fractions functools hashlib heapq io itertools json math \
    numbers operator os queue random re statistics string struct sys textwrap time traceback types typing unicodedata";
/// A script that contains one of these words is extended, whatever it imports.
const EXTENDED_WORDS: &str = "/dev /proc __import__ exec( execl execv fork spawn system popen kill( killpg closerange \
    abort environ getenv cpu_count help(";

impl Executor {
    /// Runs a script.
    pub(crate) async fn run_script(
        &self,
        request: &EvaluationRequest,
        stdin: &str,
        options: &ScriptOptions,
    ) -> Result<ScriptRun, StageError> {
        let code = &request.function.code;
        let memory_limit_mib = options.memory_limit_mib.unwrap_or(u64::MAX).min(self.memory_limit_mib);
        let has_files = !options.files.is_empty() || !options.fetch_files.is_empty();
        let is_extended = has_files || memory_limit_mib < self.memory_limit_mib || !is_plain(code);
        let script = ScriptJob { stdin, options, memory_limit_mib, is_extended };

        let cpu_limit = match request.cpu_limit_ms {
            Some(limit_ms) => Duration::from_millis(limit_ms).min(MAX_SCRIPT_TIME),
            None => self.cpu_limit,
        };
        let job = Job { kind: JobKind::Script(script), is_urgent: true, ..Job::new("", code, "", cpu_limit) };

        let report = self.run_in_rounds(&request.function.id, &job).await?;
        Ok(script_run(report, script))
    }

    /// Runs a script with a short time limit first. Starts it again with more time until it ends or has had its full
    /// limit. Limits that the same script has exceeded in an earlier request are skipped.
    async fn run_in_rounds(&self, id: &str, job: &Job<'_>) -> Result<ProcessReport, StageError> {
        let exceeded_limit = self.pool.scripts().exceeded_limit(job);

        // A quick run, which has a very short time limit, comes first, unless this script is already known to have
        // exceeded a limit.
        if exceeded_limit.is_zero()
            && let Some(report) = self.pool.run_quickly(job).await?
            && report.is_restricted
            && has_ended(&report)
            && !report.exit.may_be_machine_fault()
        {
            return Ok(report);
        }

        for cpu_limit in ROUND_LIMITS {
            let is_at_most_half_of_full_limit = cpu_limit * 2 <= job.cpu_limit;
            if cpu_limit <= exceeded_limit || !is_at_most_half_of_full_limit {
                continue;
            }

            let report = self.pool.run_undisturbed(id, &Job { cpu_limit, ..job.clone() }).await?;
            if has_ended(&report) {
                return Ok(report);
            }
        }

        self.pool.run_undisturbed(id, job).await
    }
}

/// Whether the script has exited or run out of memory. More time would change neither.
fn has_ended(report: &ProcessReport) -> bool {
    report.exit.cause == ExitCause::Exited || report.is_out_of_memory
}

/// Whether the rights of a function are enough for this code. In doubt the answer is no, which only costs time.
fn is_plain(code: &str) -> bool {
    if EXTENDED_WORDS.split(' ').any(|word| code.contains(word)) {
        return false;
    }

    let statements = code.split(['\n', '\r', ';']);
    statements.filter(|statement| statement.contains("import")).all(imports_only_plain_modules)
}

fn imports_only_plain_modules(statement: &str) -> bool {
    match statement.trim().split_once(' ') {
        Some(("import", modules)) => {
            let continues_on_next_line = modules.ends_with('\\');
            !continues_on_next_line && modules.split(',').all(starts_with_plain_module)
        }
        Some(("from", rest)) => starts_with_plain_module(rest),
        _ => false,
    }
}

fn starts_with_plain_module(text: &str) -> bool {
    let first_name = text.trim_start().split([' ', '.']).next().unwrap_or_default();
    PLAIN_MODULES.split(' ').any(|module| module == first_name)
}

/// Turns the report of a script's process into the answer for the client.
fn script_run(report: ProcessReport, script: ScriptJob) -> ScriptRun {
    let mut stdout = String::from_utf8_lossy(&report.printed).into_owned();
    let mut stderr = String::from_utf8_lossy(&report.printed_errors).into_owned();
    let summary = String::from_utf8_lossy(&report.summary);

    let mut return_code = return_code_of(&report, &summary);
    let mut files = fetched_files(&summary, script.options);

    let mut notes = report.notes;
    notes.sort();
    notes.dedup();
    notes.extend(report.failure);
    add_hints(&mut notes, &stderr, report.is_out_of_memory, script);

    let answer_bytes =
        json_size::text_bytes(&stdout) + json_size::text_bytes(&stderr) + json_size::text_bytes(&summary);
    if answer_bytes > MAX_ANSWER_BYTES {
        stdout = String::new();
        stderr = format!("output limit: it printed more than {MAX_ANSWER_BYTES} bytes");
        files = BTreeMap::new();
        return_code = Some(1);
        notes.push(stderr.clone());
    }

    ScriptRun {
        stdout,
        stderr,
        return_code,
        wall_ms: report.exit.wall_time.as_millis() as u64,
        files,
        message: notes.join("; ").chars().take(MAX_MESSAGE_CHARS).collect(),
    }
}

/// Returns `None` if the sandbox has stopped the script, for example at its time limit.
fn return_code_of(report: &ProcessReport, summary: &str) -> Option<i32> {
    if report.failure.is_some() {
        return Some(1);
    }
    if !has_ended(report) {
        return None;
    }

    // An extended script reports its return code in the first line of its summary, the text that its process sends
    // about the return code and the files.
    let reported_code = summary.split('\n').next().and_then(|line| line.parse().ok());
    Some(reported_code.unwrap_or(report.exit.return_code()))
}

/// Returns the requested files in Base64, by their paths. After its first line, the summary has one line for each
/// requested file: its content, or `-` if it could not be fetched.
fn fetched_files(summary: &str, options: &ScriptOptions) -> BTreeMap<String, String> {
    let contents = summary.split('\n').skip(1);
    let fetched = options.fetch_files.iter().zip(contents).filter(|(_, content)| *content != "-");
    fetched.map(|(path, content)| (path.clone(), content.to_owned())).collect()
}

/// Adds notes about the limits of the sandbox that may explain an error. Matching the text of an error is harmless here,
/// because it only chooses a hint.
fn add_hints(notes: &mut Vec<String>, stderr: &str, is_out_of_memory: bool, script: ScriptJob) {
    if is_out_of_memory || stderr.contains("MemoryError") {
        notes.push(format!("the memory limit is {} MiB", script.memory_limit_mib));
    }
    if stderr.contains("can't start new thread") || stderr.contains("BlockingIOError") {
        notes.push(format!("a script may have at most {MAX_SCRIPT_TASKS} threads and processes"));
    }
    if stderr.contains("[Errno 1] ") {
        notes.push("the sandbox denies some system calls, such as those for the network".into());
    }
}
