//! `/run_code`: runs a script, as SandboxFusion does.
//!
//! SandboxFusion is a code execution service whose HTTP interface this path imitates. verl is a reinforcement learning
//! trainer that uses that interface.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    extract::{Request, State},
    http::StatusCode,
    response::Response,
};
use records::{ScriptOptions, ScriptRun};
use reward::{null_as_default, runner::NotRun};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::timeout;

use super::{Refusal, Server, sessions::SessionId};

/// A script gets a response within twice its time limit plus this time. verl waits only one second longer than that,
/// and then gives the reward 0.
const SCRIPT_SPARE_TIME: Duration = Duration::from_secs(9);
/// Time limit of a script if the request names none, as in SandboxFusion.
const DEFAULT_TIMEOUT_S: f64 = 10.0;
/// The most entries in `files`, and in `fetch_files`. It stays well below the 1024 files and folders that the sandbox's
/// scratch folder can hold.
const MAX_FILES: usize = 500;
const MAX_PATH_BYTES: usize = 1024;

/// A request for `/run_code`, as SandboxFusion defines it. Fields that are not listed here are ignored.
#[derive(Deserialize)]
pub(super) struct ScriptRequest {
    pub code: String,
    #[serde(default, deserialize_with = "null_as_default")]
    pub stdin: String,
    #[serde(default = "python")]
    language: String,
    #[serde(default = "default_timeout")]
    run_timeout: f64,
    #[serde(default, deserialize_with = "null_as_default")]
    files: BTreeMap<String, Option<String>>,
    #[serde(default, deserialize_with = "null_as_default")]
    fetch_files: Vec<String>,
    /// SandboxFusion's default is -1, for no limit.
    #[serde(default, rename = "memory_limit_MB", deserialize_with = "null_as_default")]
    memory_limit_mib: f64,
}

fn python() -> String {
    "python".to_owned()
}

fn default_timeout() -> f64 {
    DEFAULT_TIMEOUT_S
}

/// Whether the path is a valid relative path that stays inside the folder of the script.
fn is_inside(path: &str) -> bool {
    (1..=MAX_PATH_BYTES).contains(&path.len())
        && !path.starts_with('/')
        && !path.contains('\0')
        && path.split('/').all(|part| part != "..")
}

/// Whether the text looks like Base64. The sandbox decodes it, and would skip other characters silently.
fn is_base64(text: &str) -> bool {
    let mut digits = text.bytes().filter(|byte| !byte.is_ascii_whitespace());
    digits.clone().count().is_multiple_of(4)
        && digits.all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte))
}

impl ScriptRequest {
    pub fn read(message: Value) -> Result<Self, String> {
        let request: Self = serde_path_to_error::deserialize(message).map_err(|error| error.to_string())?;
        if request.language != "python" {
            return Err(format!("language {:?}: this server runs only \"python\"", request.language));
        }
        if request.files.len().max(request.fetch_files.len()) > MAX_FILES {
            return Err(format!("`files` and `fetch_files` may name at most {MAX_FILES} files each"));
        }
        if let Some(path) = request.files.keys().chain(&request.fetch_files).find(|path| !is_inside(path)) {
            return Err(format!(
                "file {path:?}: must be a relative path of at most {MAX_PATH_BYTES} bytes, without `..`"
            ));
        }
        let is_damaged = |content: &Option<String>| content.as_deref().is_some_and(|text| !is_base64(text));
        if let Some((path, _)) = request.files.iter().find(|(_, content)| is_damaged(content)) {
            return Err(format!("files: the content of {path:?} must be Base64"));
        }
        if !(request.run_timeout > 0.0 && request.run_timeout <= 60.0) {
            return Err(format!("run_timeout {}: must be more than 0 and at most 60 seconds", request.run_timeout));
        }
        Ok(request)
    }

    fn options(&self) -> ScriptOptions {
        ScriptOptions {
            files: self.files.iter().filter_map(|(path, content)| Some((path.clone(), content.clone()?))).collect(),
            fetch_files: self.fetch_files.clone(),
            memory_limit_mib: (self.memory_limit_mib > 0.0).then_some(self.memory_limit_mib.ceil() as u64),
        }
    }

    pub fn cpu_limit_ms(&self) -> u64 {
        (self.run_timeout * 1000.0).ceil() as u64
    }
}

/// The response to `/run_code`.
pub(super) fn script_response(run: ScriptRun) -> Value {
    json!({
        "status": if run.return_code == Some(0) { "Success" } else { "Failed" },
        "message": run.message,
        "compile_result": null,
        "run_result": {
            "status": if run.return_code.is_some() { "Finished" } else { "TimeLimitExceeded" },
            "execution_time": run.wall_ms as f64 / 1000.0,
            "return_code": run.return_code,
            "stdout": run.stdout,
            "stderr": run.stderr,
        },
        "executor_pod_name": null,
        "files": run.files,
    })
}

/// Runs a script, as SandboxFusion does.
pub(super) async fn run_code(State(server): State<Arc<Server>>, request: Request) -> Response {
    let started = Instant::now();
    let session = SessionId::of(request.headers());

    let result = server.handle(request, async |message| {
        // The cookie belongs to an episode (a task that a model solves with tools), so the model itself might have sent
        // this request. The model is only allowed to use the tools of its episode.
        if session.is_some() {
            return Err(Refusal::no_tool());
        }
        let request = ScriptRequest::read(message).map_err(Refusal::invalid)?;
        let run = server.runner.run_script(&request.code, &request.stdin, request.cpu_limit_ms(), request.options());
        let max_time = Duration::from_millis(2 * request.cpu_limit_ms()) + SCRIPT_SPARE_TIME;
        let time_left = max_time.saturating_sub(started.elapsed());
        let Ok(result) = timeout(time_left, run).await else { return Err(Refusal::busy()) };

        match result? {
            // `SandboxFailed` means that the sandbox failed on this script, although it can run others. So the script
            // is to blame, and is reported as failed.
            Err(why @ NotRun::SandboxFailed) => {
                Ok(script_response(ScriptRun { stderr: why.to_string(), return_code: Some(1), ..ScriptRun::default() }))
            }
            Ok(run) => Ok(script_response(run)),
            Err(why) => Err(Refusal::invalid(why.to_string())),
        }
    });
    // verl repeats a request only after the status 504, so this path does not use 503 as the others do.
    server.respond("/run_code", started, StatusCode::GATEWAY_TIMEOUT, result.await)
}
