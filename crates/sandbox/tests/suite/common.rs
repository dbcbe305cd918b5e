//! Code that several tests share: reads the test cases, makes records from them, and starts an executor.

use std::{
    fs,
    path::{Path, PathBuf},
};

use queue::stage::StageDecision;
use records::{Function, GeneratedInputs, Generation, WriteMethod};
use sandbox::{
    ExecSettings, Executor,
    settings::{CheckArgs, ExecOutput, SandboxChoice},
};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use testing::{Need, need};

/// Base image of the docker backend. Attacks without protection run in it, too.
pub const IMAGE: &str = "python:3.13-slim-trixie";

/// A program, its examples and the expected results.
pub struct Case {
    pub name: String,
    pub program: String,
    /// The code that builds `examples`. Without it, there is one call without arguments.
    pub examples: Option<String>,
    pub file: CaseFile,
}

/// `case.json` of an attack.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaseFile {
    /// What the attack tries to do.
    #[expect(dead_code, reason = "for people who read the file")]
    pub tries: String,
    /// What shows that the attack succeeds without a sandbox. `is_observed` in `unprotected.rs` explains the keys. `why_not`
    /// says why this cannot be shown.
    pub unprotected: Map<String, Value>,
    /// The expected record when the attack runs in a sandbox. `differences` in `sandbox.rs` compares them.
    pub expected: Value,
    /// What differs with `--sandbox process`, which is weaker than the others.
    pub process: Option<Difference>,
    /// What differs in a pod of Kubernetes.
    pub pod: Option<Difference>,
    /// What differs on gVisor.
    pub gvisor: Option<Difference>,
    /// Capabilities that the attack needs to succeed, in addition to those that root has in a container.
    #[serde(default)]
    pub capabilities: Vec<String>,
    /// Texts that are too long for a file. Maps a placeholder to a text and how often to repeat it.
    #[serde(default)]
    pub repeated_texts: Map<String, Value>,
}

/// The expected record in a weaker sandbox.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Difference {
    /// Why it differs.
    #[expect(dead_code, reason = "for people who read the file")]
    pub why: String,
    pub expected: Value,
}

fn folders(name: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(name);
    let mut folders: Vec<_> = fs::read_dir(folder).expect("cases").flatten().map(|entry| entry.path()).collect();
    folders.retain(|path| path.is_dir());
    folders.sort();
    folders
}

fn read(folder: &Path, file: &str) -> String {
    fs::read_to_string(folder.join(file)).unwrap_or_else(|error| panic!("{folder:?} {file}: {error}"))
}

fn name_of(folder: &Path) -> String {
    folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The cases in `tests/attacks/`: programs that try to break out, or to disturb the sandbox.
pub fn attacks() -> Vec<Case> {
    let case = |folder: PathBuf| {
        let file: CaseFile =
            serde_json::from_str(&read(&folder, "case.json")).unwrap_or_else(|error| panic!("{folder:?}: {error}"));
        let fill_in = |text: String| {
            file.repeated_texts.iter().fold(text, |text, (placeholder, repeated)| {
                let part = repeated[0].as_str().expect("a text");
                let count = repeated[1].as_u64().expect("a count");
                text.replace(placeholder.as_str(), &part.repeat(count as usize))
            })
        };
        let examples = folder.join("examples.py").exists().then(|| fill_in(read(&folder, "examples.py")));
        Case { name: name_of(&folder), program: fill_in(read(&folder, "program.py")), examples, file }
    };
    folders("attacks").into_iter().map(case).collect()
}

/// The cases in `tests/cases/`: ordinary programs.
pub fn behaviours() -> Vec<Case> {
    let case = |folder: PathBuf| {
        let expected = serde_json::from_str(&read(&folder, "expected.json")).expect("expected.json is JSON");
        let (tries, unprotected, repeated_texts) = (String::new(), Map::new(), Map::new());
        let file = CaseFile {
            tries,
            unprotected,
            expected,
            process: None,
            pod: None,
            gvisor: None,
            capabilities: Vec::new(),
            repeated_texts,
        };
        let examples = Some(read(&folder, "examples.py"));
        Case { name: name_of(&folder), program: read(&folder, "program.py"), examples, file }
    };
    folders("cases").into_iter().map(case).collect()
}

/// The sandbox for tests that only need some sandbox.
pub fn any_sandbox() -> SandboxChoice {
    testing::sandbox().parse().expect("the name of a sandbox")
}

/// Settings for one program at a time, with short limits. Leaves the test out if this machine lacks the sandbox.
pub fn settings(sandbox: SandboxChoice) -> ExecSettings {
    match sandbox {
        SandboxChoice::Docker => need(Need::Docker),
        SandboxChoice::Namespace => need(Need::Namespaces),
        SandboxChoice::Process => need(Need::Landlock),
        _ => {}
    }
    // `deploy/tests/gvisor` sets this.
    let runtime = std::env::var("TEST_RUNTIME").ok().filter(|_| sandbox == SandboxChoice::Docker);
    ExecSettings {
        has_only_keywords: false,
        sandbox_programs: 20_000,
        sandbox,
        // An ordinary user must be able to run it too.
        python: Some(testing::python().into()),
        sandbox_image: IMAGE.into(),
        runtime,
        slots: Some(1),
        output: ExecOutput {
            timeout: 0.5,
            memory_limit: 256,
            checks: CheckArgs { mutants: 0, ..CheckArgs::default() },
            imports: Vec::new(),
        },
    }
}

/// Like [`settings`], with up to so many mutants.
pub fn with_mutants(sandbox: SandboxChoice, mutants: usize) -> ExecSettings {
    let mut settings = settings(sandbox);
    settings.output.checks.mutants = mutants;
    settings
}

/// Like [`settings`], but each function runs only once.
pub fn without_stability(sandbox: SandboxChoice) -> ExecSettings {
    let mut settings = settings(sandbox);
    settings.output.checks.stability = false;
    settings
}

/// Starts an executor. Fails the test if this machine does not support the sandbox.
pub async fn start(settings: &ExecSettings) -> Executor {
    match Executor::start(settings).await {
        Ok(executor) => executor,
        Err(failure) => panic!("this test needs a {:?} sandbox: {failure}", settings.sandbox),
    }
}

/// A record for the executor with the function `name`.
pub fn record(id: &str, name: &str, code: String, examples: String) -> GeneratedInputs {
    let function = Function {
        id: id.into(),
        name: name.into(),
        parameters: Vec::new(),
        code,
        context: String::new(),
        validation: false,
        lineage: None,
        extraction: None,
        is_mendable: false,
        has_long_context: false,
        calls: Vec::new(),
        meta: Map::new(),
    };
    let generation = Generation {
        model: "test".into(),
        prompt: "test".into(),
        prompt_sha256: String::new(),
        temperature: 0.0,
        top_p: 1.0,
        seed: None,
        prompt_tokens: 0,
        completion_tokens: 0,
        finish_reason: "stop".into(),
        completion: String::new(),
        method: WriteMethod::Plain.into(),
        ..Generation::default()
    };
    GeneratedInputs { function, examples, generation, repairs_left: 0, wants_review: false }
}

/// Runs a record and returns the result as JSON.
pub async fn run_record(executor: &Executor, record: GeneratedInputs) -> Value {
    match executor.execute(&record, sandbox::Extent::Full).await {
        Ok(StageDecision::Pass(executed)) => json!(executed),
        Ok(StageDecision::Reject(rejection)) => json!(rejection),
        Err(error) => json!({"broken": error.to_string()}),
    }
}
