//! Runs the scripts of `/run_code`.

use records::{EvaluationRequest, RunMode, RunResult, ScriptOptions, ScriptRun, json_size};
use runtime::error::Failure;

use super::{MAX_REQUEST_BYTES, ProgramRunner, request, wrong_reply};

impl ProgramRunner {
    /// Runs a script with text on its stdin. The inner error says why this one script cannot be run.
    pub async fn run_script(
        &self,
        script: &str,
        stdin: &str,
        cpu_limit_ms: u64,
        options: ScriptOptions,
    ) -> Result<Result<ScriptRun, String>, Failure> {
        let files = options.files.iter().flat_map(|(path, content)| [path, content]).chain(&options.fetch_files);
        if files.map(String::as_str).chain([script, stdin]).map(json_size::text_bytes).sum::<usize>()
            > MAX_REQUEST_BYTES
        {
            return Ok(Err(format!("the code, stdin and files are longer than {MAX_REQUEST_BYTES} bytes")));
        }
        let request = request("script", "", script, stdin, RunMode::Script);
        match self.run(EvaluationRequest { cpu_limit_ms: Some(cpu_limit_ms), script: Some(options), ..request }).await?
        {
            Ok(RunResult::Script(script)) => Ok(Ok(script)),
            Ok(_) => Err(wrong_reply()),
            Err(problem) => Ok(Err(problem)),
        }
    }
}
