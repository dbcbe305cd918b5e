//! Faults in files and folders, and two processes that want the same one.

use std::{
    fs::{self, File},
    io::Write,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence},
    process::{expect_exit, wait_until},
    work::Work,
};

pub const CASES: &[Case] = &[
    Case { name: "input-changed", is_quick: false, broker: BrokerNeeds::Any, run: input_changed },
    Case { name: "disk-full", is_quick: false, broker: BrokerNeeds::Any, run: disk_full },
    Case { name: "torn-journal", is_quick: false, broker: BrokerNeeds::Any, run: torn_journal },
    Case { name: "second-coordinator", is_quick: false, broker: BrokerNeeds::Any, run: second_coordinator },
];

/// The coordinator is killed. It must refuse to continue with a changed input, and continue with the old one.
fn input_changed(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual().with_own_input(context.folder);
    context.disturb(work, "killed, input changed", &[Evidence::Restarts(1)], |context, fleet, work| {
        fleet.kill_and_hold("run");
        refuses_changed_input(context, work, "run --fleet --out out");
        fleet.start_again("run");
    })
}

/// Checks that a command is refused while the input has a further file.
pub fn refuses_changed_input(context: &CaseContext, work: &Work, command: &str) {
    let added = work.job.input.join("added.py");
    fs::write(&added, "def f(a):\n    return a\n").expect("a file");
    let message = context.refusal_of(&format!("{command} {}", work.job.arguments()));
    assert!(message.contains("settings: inputs"), "{message}");
    fs::remove_file(added).expect("our own file");
}

fn disk_full(context: &mut CaseContext) -> Result<CaseReport, String> {
    let disk = SmallDisk::mount(&context.folder.join("out"), "8m")?;
    context.run_with_fault("the disk is full for a while", &[], |_, fleet, work| {
        let ballast = disk.0.join(".ballast");
        let mut file = File::create(&ballast).expect("a file");
        // The coordinator frees some room whenever it deletes a journal.
        wait_until("the coordinator notices", DEADLINE, || {
            while file.write_all(&[0; 4096]).is_ok() {}
            work.llm.release();
            fleet.log("run").contains("cannot write to disk")
        });
        fs::remove_file(ballast).expect("our own file");
    })
}

/// A disk in memory. It is unmounted when dropped.
struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(at: &Path, size: &str) -> Result<Self, String> {
        fs::create_dir_all(at).expect("our own folder");
        run_as_root(Command::new("mount").args(["-t", "tmpfs", "-o", &format!("size={size}"), "tmpfs"]).arg(at))?;
        Ok(Self(at.to_owned()))
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

fn run_as_root(command: &mut Command) -> Result<(), String> {
    let output = command.output().map_err(|error| error.to_string())?;
    let message = String::from_utf8_lossy(&output.stderr);
    if output.status.success() { Ok(()) } else { Err(format!("{command:?} (needs root): {message}")) }
}

/// Every journal of the sink ends with an incomplete line, as a power cut may leave it.
fn torn_journal(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::Restarts(1), Evidence::LogContains("run", "removed an incomplete line")];
    context.run_with_fault("a torn journal", &evidence, |context, fleet, _| {
        let state = context.folder.join("out/.state");
        fleet.kill_and_hold("run");
        let journals = fs::read_dir(&state).expect("a state").map(|entry| entry.expect("an entry").path());
        let journals = journals.filter(|path| path.extension().is_some_and(|end| end == "jsonl"));
        for journal in journals {
            let mut file = fs::OpenOptions::new().append(true).open(journal).expect("a journal");
            file.write_all(br#"{"index":5,"type":"executed_fun"#).expect("half a line");
        }
        fleet.start_again("run");
    })
}

/// A second coordinator must be refused if it has the same name, and if it has the same output.
fn second_coordinator(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("a second coordinator: refused", &[], |context, _, work| {
        let line = format!("run {} --fleet --startup-wait 1", work.job.arguments());
        context.refusal_of(&format!("{line} --out other"));
        expect_exit(2, context.folder, &format!("{line} --out out --run other --amqp-url {}", context.proxy.url()));
    })
}
