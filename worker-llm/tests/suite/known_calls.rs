//! How the writer uses the calls that people wrote, and when rules go first.

use clap::Parser;
use llm::budget::Usage;
use queue::stage::{Stage, StageDecision};
use records::{Function, GeneratedInputs, RepairRequest};
use runtime::profile::Profile;
use worker_llm::{WriteTask, Writer, settings::WriterSettings};

use crate::fake::{ONE_MODEL, Reply, serve};

const ANSWER: &str = "examples = [dict(a='model')]\n";
const WITH_CALL: &str = "examples = [dict(a='model')]\nexamples += [\n    dict(a='x:y'),\n]\n";

#[derive(Parser)]
struct Cli {
    #[command(flatten)]
    writer: WriterSettings,
}

fn documented() -> WriteTask {
    let code = "def f(a):\n    \"\"\">>> f('x:y')\"\"\"\n    return a.split(':')[1]\n".into();
    WriteTask::Write(Function { name: "f".into(), parameters: vec!["a".into()], code, ..Function::default() })
}

/// Returns the inputs and the text of all requests.
async fn write(flag: &str, profile: Profile, task: WriteTask) -> (GeneratedInputs, String) {
    let (url, script) = serve(ONE_MODEL, &[Reply::Text(ANSWER)]).await;
    let settings = Cli::parse_from(["test", "--llm-url", &url, flag]).writer.under(profile);
    let writer =
        Writer::start(&settings, settings.budget(Usage::default()).expect("no limit")).await.expect("a server");
    let Ok(StageDecision::Pass(inputs)) = writer.process(task, 7).await else { panic!("no inputs") };
    (inputs, script.requests.lock().expect("no panic").iter().map(ToString::to_string).collect())
}

#[tokio::test]
async fn calls_are_shown_and_added_except_under_the_reference_profile() {
    let (inputs, requests) = write("--writer=auto", Profile::Strict, documented()).await;
    assert_eq!(inputs.examples, WITH_CALL);
    assert!(requests.contains("dict(a='x:y')"), "{requests}");
    let (inputs, requests) = write("--writer=auto", Profile::Reference, documented()).await;
    assert_eq!(inputs.examples.trim(), ANSWER.trim());
    assert!(!requests.contains("dict(a='x:y')"), "{requests}");
}

#[tokio::test]
async fn frugal_tries_rules_first_and_the_model_replaces_their_inputs() {
    let (inputs, requests) = write("--frugal", Profile::Strict, documented()).await;
    assert_eq!(requests, "");
    let repair = WriteTask::Repair(Box::new(RepairRequest { inputs, problem: "weak".into(), keep: true }));
    assert_eq!(write("--frugal", Profile::Strict, repair).await.0.examples, WITH_CALL);
}
