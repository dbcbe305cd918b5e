//! Runs the scripts of `/run_code`. A plain script runs with the rights of a function, which is fastest. An extended
//! one gets files, packages, timers, threads and child processes. Neither has user names, or can execute its own files.
//! See `docs/server.md`.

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
/// Longest message about a script. The script may have forged the notes.
const MAX_MESSAGE_CHARS: usize = 4000;
/// Modules that work with the rights of a function.
const PLAIN_MODULES: &str = "__future__ abc array ast atexit base64 binascii bisect builtins calendar cmath collections \
    contextlib copy dataclasses datetime decimal difflib enum fractions functools hashlib heapq io itertools json math \
    numbers operator os queue random re statistics string struct sys textwrap time traceback types typing unicodedata";
/// Signs that a script needs more, whatever it imports.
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
        let limit = request.cpu_limit_ms.map_or(self.cpu_limit, |ms| Duration::from_millis(ms).min(MAX_SCRIPT_TIME));
        let job = Job { kind: JobKind::Script(script), is_urgent: true, ..Job::new("", code, "", limit) };
        Ok(script_run(self.run_in_rounds(&request.function.id, &job).await?, script))
    }

    /// Starts a script again with more time until it ends or has had its full limit.
    async fn run_in_rounds(&self, id: &str, job: &Job<'_>) -> Result<ProcessReport, StageError> {
        let exceeded = self.pool.scripts().exceeded_limit(job);
        if exceeded.is_zero()
            && let Some(report) = self.pool.run_quickly(job).await?
            && report.is_restricted
            && has_ended(&report)
            && !report.exit.may_be_machine_fault()
        {
            return Ok(report);
        }
        for cpu_limit in ROUND_LIMITS.into_iter().filter(|limit| exceeded < *limit && *limit * 2 <= job.cpu_limit) {
            let round = Job { cpu_limit, ..job.clone() };
            let report = self.pool.run_undisturbed(id, &round).await?;
            if has_ended(&report) {
                return Ok(report);
            }
        }
        self.pool.run_undisturbed(id, job).await
    }
}

fn has_ended(report: &ProcessReport) -> bool {
    report.exit.cause == ExitCause::Exited || report.is_out_of_memory
}

/// Whether the rights of a function are enough for this code. In doubt they are not, which only costs time.
fn is_plain(code: &str) -> bool {
    let is_plain_module = |text: &str| {
        let name = text.trim_start().split([' ', '.']).next();
        PLAIN_MODULES.split(' ').any(|module| Some(module) == name)
    };
    let mut imports = code.split(['\n', '\r', ';']).filter(|statement| statement.contains("import"));
    !EXTENDED_WORDS.split(' ').any(|word| code.contains(word))
        && imports.all(|statement| match statement.trim().split_once(' ') {
            Some(("import", modules)) => !modules.ends_with('\\') && modules.split(',').all(is_plain_module),
            Some(("from", rest)) => is_plain_module(rest),
            _ => false,
        })
}

fn script_run(report: ProcessReport, script: ScriptJob) -> ScriptRun {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (mut stdout, mut stderr, summary) =
        (text(&report.printed), text(&report.printed_errors), text(&report.summary));
    let mut lines = summary.split('\n');
    let reported_code = lines.next().and_then(|line| line.parse().ok());
    let mut return_code = has_ended(&report).then(|| reported_code.unwrap_or(report.exit.return_code()));
    let fetched = script.options.fetch_files.iter().zip(lines).filter(|(_, content)| *content != "-");
    let mut files: BTreeMap<_, _> = fetched.map(|(path, content)| (path.clone(), content.to_owned())).collect();
    let mut notes = report.notes;
    notes.sort();
    notes.dedup();
    if let Some(failure) = report.failure {
        notes.push(failure);
        return_code = Some(1);
    }
    // The text of an error only chooses a hint.
    if report.is_out_of_memory || stderr.contains("MemoryError") {
        notes.push(format!("the memory limit is {} MiB", script.memory_limit_mib));
    }
    if stderr.contains("can't start new thread") || stderr.contains("BlockingIOError") {
        notes.push(format!("a script may have at most {MAX_SCRIPT_TASKS} threads and processes"));
    }
    if stderr.contains("[Errno 1] ") {
        notes.push("the sandbox denies some system calls, such as those for the network".into());
    }
    if [&stdout, &stderr, &summary].map(|text| json_size::text_bytes(text)).iter().sum::<usize>() > MAX_ANSWER_BYTES {
        stderr = format!("output limit: it printed more than {MAX_ANSWER_BYTES} bytes");
        notes.push(stderr.clone());
        (stdout, files, return_code) = (String::new(), BTreeMap::new(), Some(1));
    }
    let message = notes.join("; ").chars().take(MAX_MESSAGE_CHARS).collect();
    ScriptRun {
        stdout,
        stderr,
        return_code,
        wall_ms: report.exit.wall_time.as_millis() as u64,
        files: Some(files),
        message,
    }
}
