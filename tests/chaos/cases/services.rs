//! A service that the workers need is down for a while. No item may be rejected for that.

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s, wait_until_working},
    engine::Engine,
    fleet::{Fleet, FleetPlan},
    llm::Condition,
    process::wait_until,
    work::Work,
};

/// The default of `--sandbox-image`.
const SANDBOX_IMAGE: &str = "python:3.13-slim-trixie";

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

/// Restarts a Docker engine while sandboxes run in it.
fn engine_restarted(context: &mut CaseContext) -> Result<CaseReport, String> {
    let mut engine = Engine::start_with(SANDBOX_IMAGE);
    let work = Work { sandbox: "docker", ..Work::usual() };
    let plan = FleetPlan::new(&work, context.name, &context.proxy.url(), context.folder);
    let mut fleet = Fleet::start(plan.with_docker_host(engine.host()), &[]);
    wait_until_working(&fleet);
    wait_until("a sandbox runs in that engine", DEADLINE, || engine.running_containers() > 0);

    engine.stop();
    sleep_s(5);
    engine.restart();

    let evidence = [Evidence::LogContains("exec-0", "sandbox")];
    context.finish(&mut fleet, &work, "engine stopped and started", &evidence)
}
