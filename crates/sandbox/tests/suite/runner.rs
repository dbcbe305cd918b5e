//! The Python runner's own tests, and its protocol with the worker.

use std::{
    io::Write,
    process::{Command, Stdio},
    time::Duration,
};

use inputs::search::{CallStatus, Goal};
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};
use sandbox::{
    job::{Job, JobKind, MutantJob, Run, ScriptJob},
    protocol::{frame_kind::*, result_kind::*, *},
    report::{ProcessExit, ProcessReport},
};
use serde_json::{Value, json};

/// Runs a module in the folder of the package and returns what it prints.
fn python(arguments: &[&str], input: &[u8]) -> Vec<u8> {
    let mut command = Command::new("python3");
    command.arg("-SBm").args(arguments).current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/sandbox-init/runner"));
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = command.spawn().expect("Python starts");
    process.stdin.take().expect("a pipe").write_all(input).expect("Python reads");
    let output = process.wait_with_output().expect("Python ends");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

#[test]
fn modules_pass_their_tests() {
    python(&["unittest", "tests.test_modules"], b"");
}

#[test]
fn rust_and_python_agree() {
    let mutants = MutantJob::default();
    let job = Job { mutants: Some(&mutants), ..Job::new("f", "", "", Duration::ZERO) };
    // The first three numbers are for `sandbox-init`.
    let constants = python(&["tests.contract"], &job.message()[12..]);
    let expected = json!({
        "MAX_REPR_BYTES": MAX_REPR_BYTES,
        "MAX_EXAMPLES": MAX_EXAMPLES,
        "EXIT_OUT_OF_MEMORY": EXIT_OUT_OF_MEMORY,
        "CONTROL_FD": CONTROL_FD,
        "RESTRICTED": RESTRICTED,
        "DEFINED": DEFINED,
        "FAILURE": FAILURE,
        "EXAMPLE_COUNT": EXAMPLE_COUNT,
        "CALL": CALL,
        "EFFECTS": EFFECTS,
        "RESULT": RESULT,
        "SEARCH": JobKind::Search.number(),
        "DRAW": JobKind::Draw { generator: "", seeds: &[] }.number(),
        "MEASURE": Goal::Measure as u8,
        "EXPLORE": Goal::Explore as u8,
        "WEIGH": Goal::Weigh as u8,
        "SHRINK": Goal::Shrink as u8,
        "TRIAL_RETURNED": CallStatus::Returned as u8,
        "TRIAL_RAISED": CallStatus::Raised as u8,
        "TRIAL_FAILED": CallStatus::Failed as u8,
        "MUTANT": MUTANT,
        "CANDIDATE": CANDIDATE,
        "STEPS": STEPS,
        "OBSERVATION": OBSERVATION,
        "PRINTED": PRINTED,
        "SUMMARY": SUMMARY,
        "NOTE": NOTE,
        "WAITING": WAITING,
        "FINISHED": FINISHED,
        "RETURNED": RETURNED,
        "RAISED": RAISED,
        "HIT_LIMIT": HIT_LIMIT,
        "CALLS": JobKind::Calls.number(),
        "EVALUATION": JobKind::Evaluation.number(),
        "SCRIPT": JobKind::Script(ScriptJob { stdin: "", options: &Default::default(), memory_limit_mib: 0, is_extended: false }).number(),
        "ONLY_RUN": Run::Only as u8,
        "FIRST_RUN": Run::First as u8,
        "SECOND_RUN": Run::Second as u8,
    });
    assert_eq!(serde_json::from_slice::<Value>(&constants).expect("JSON"), expected);
}

/// Any frame. Known kinds and small numbers are frequent, so that some frames are valid.
fn frame() -> impl Strategy<Value = (u8, Vec<u8>)> {
    let known = select(vec![FAILURE, EXAMPLE_COUNT, CALL, RESULT, MUTANT, CANDIDATE, STEPS, OBSERVATION]);
    let start = select(vec![vec![], vec![RETURNED, 1], vec![RAISED, 0], vec![HIT_LIMIT]]);
    let numbers = (start, vec((0..3u32).prop_map(u32::to_le_bytes), 0..5));
    let plausible = numbers.prop_map(|(start, numbers)| [start, numbers.concat()].concat());
    (prop_oneof![3 => known, 1 => any::<u8>()], prop_oneof![plausible, vec(any::<u8>(), 0..40)])
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn frames_of_any_bytes_never_panic(valid in 0..5usize, frames in vec(frame(), 0..60), cause in 0..8u8) {
        let start: [(u8, &[u8]); 4] = [(RESTRICTED, &[]), (DEFINED, &[]), (EXAMPLE_COUNT, &[3, 0, 0, 0]), (CALL, &[0; 8])];
        let mut report = ProcessReport::default();
        for (kind, payload) in &start[..valid] {
            report.add_frame(*kind, payload);
        }
        for (kind, payload) in frames {
            let mut next = report.clone();
            next.add_frame(kind, &payload);
            let next = next.finish(ProcessExit::read(&[vec![cause], payload].concat()).unwrap_or_default());
            prop_assert!(next.calls.iter().all(|call| Some(call.index) < next.example_count));
            prop_assert!(next.calls.iter().rev().skip(1).all(|call| call.is_finished));
            // A forged report would ignore all further frames.
            if !next.is_forged {
                report = next;
            }
        }
    }
}
