//! A service that the workers need is down for a while. No item may be rejected for that.

use std::process::{Command, Stdio};

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s, wait_until_working},
    llm::Condition,
    process::wait_until,
    test_broker::BrokerVersion,
    work::Work,
};

pub const CASES: &[Case] = &[
    Case { name: "llm-down", is_quick: true, broker: BrokerNeeds::VirtualHost, run: llm_down },
    Case { name: "llm-nonsense", is_quick: false, broker: BrokerNeeds::Any, run: llm_nonsense },
    Case { name: "engine-restarted", is_quick: false, broker: BrokerNeeds::Any, run: engine_restarted },
];

fn llm_down(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("the LLM is killed and restarted", &[], |context, fleet, work| {
        let llm = &mut work.llm;
        llm.kill();
        wait_until("the workers notice", DEADLINE, || {
            (fleet.log("llm-0") + &fleet.log("llm-1")).contains("it gets no work")
        });
        wait_until("the status says so", DEADLINE, || {
            let status = context.case2code("status").stdout;
            String::from_utf8_lossy(&status).contains("worker-llm cannot work: no LLM server works")
        });
        llm.restart();
    })
}

fn llm_nonsense(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::LogContains("run", "answers with nonsense")];
    context.run_with_fault("the LLM writes nonsense for a while", &evidence, |context, fleet, work| {
        work.llm.set_condition(Condition::Nonsense);
        work.llm.release();
        wait_until("the status and the coordinator say so", DEADLINE, || {
            let status = String::from_utf8_lossy(&context.case2code("status").stdout).into_owned();
            [status, fleet.log("run")].iter().all(|text| text.contains("answers with nonsense"))
        });
        work.llm.set_condition(Condition::Sound);
    })
}

/// Restarts the Docker engine of this machine while sandboxes run in it.
fn engine_restarted(context: &mut CaseContext) -> Result<CaseReport, String> {
    if context.version == BrokerVersion::Container {
        return Err("the broker would go down with the engine: run it with --broker 3.10".into());
    }
    let work = Work { sandbox: "docker", ..Work::usual() };
    let mut fleet = context.start_fleet(&work, &[]);
    wait_until_working(&fleet);
    // `service docker stop` would do nothing if the engine was started in another way.
    let stopped = Command::new("pkill").args(["-TERM", "-x", "dockerd"]).status();
    if !stopped.is_ok_and(|status| status.success()) {
        return Err("there is no dockerd process on this machine to stop".into());
    }
    // The engine stops answering long before its process ends, because it stops all containers first.
    wait_until("the engine has ended", DEADLINE, || !is_running("dockerd"));
    sleep_s(5);
    let mut engine = Command::new("setsid");
    engine.arg("dockerd").stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // The engine must outlive this test, so nothing waits for it.
    drop(engine.spawn().expect("setsid is there"));
    wait_until("the engine is back", DEADLINE, is_engine_ready);
    let evidence = [Evidence::LogContains("exec-0", "sandbox")];
    context.finish(&mut fleet, &work, "engine stopped and started", &evidence)
}

fn is_running(program: &str) -> bool {
    Command::new("pgrep").args(["-x", program]).output().is_ok_and(|output| output.status.success())
}

fn is_engine_ready() -> bool {
    Command::new("docker").arg("info").output().is_ok_and(|output| output.status.success())
}
