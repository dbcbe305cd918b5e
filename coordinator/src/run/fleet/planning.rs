//! Fixes the plan of a run. The flags give a draft. The workers add what only they know: the names of the models, the
//! version of Python, and the result of the review test.
//!
//! The first part that stores a complete plan fixes it for all. Messages carry the plan's id, so no result of another
//! plan counts.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use queue::standing::REPORT_INTERVAL;
use records::fleet::{Plan, WorkerState};
use runtime::{error::Failure, failpoint, manifest::Identity, output_folder::state_file, saved_state};
use serde_json::json;
use tokio::time::sleep;
use worker_exec::plan::ExecutionPlan;
use worker_llm::{Grade, plan::WritingPlan, roles::Role, task::GRADE_FILE};

use super::{link::Link, name::PLAN_FILE};
use crate::{progress::review_test, run::admission::headroom};

const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// After the first offers, slower workers have this long for theirs.
const OFFER_TIME: Duration = Duration::from_millis(500);
/// They have this long while no server has solved the easy task, because the quickest one may be broken.
const PROOF_TIME: Duration = Duration::from_secs(40);

pub type RunPlan = Plan<WritingPlan, ExecutionPlan>;

/// See [`Link::announce`].
pub fn announce(link: &Link<'_>, plan: &RunPlan, id: Option<String>, examiner: Option<String>) {
    let untyped =
        Plan { version: plan.version.clone(), writing: json!(plan.writing), execution: json!(plan.execution) };
    link.announce(untyped, plan.writing.roles(), id, examiner);
}

/// Completes the draft and stores it in the output. `saved` is the identity of the run if it has begun.
pub async fn fix(
    link: &Link<'_>,
    mut draft: RunPlan,
    saved: Option<&Identity>,
    derives: bool,
) -> Result<RunPlan, Failure> {
    let destination = link.destination;
    let grade_file = state_file(&destination.folder, GRADE_FILE);
    if let Some(saved) = saved {
        adopt_identity(&mut draft, saved);
        if draft.writing.needs_test() {
            draft.writing.grade = saved_state::read_json(&grade_file)?;
        }
    }
    let mut plan = draft.clone();
    if (saved.is_some() || destination.part.count > 1)
        && let Some(stored) = destination.read_note(PLAN_FILE).await?
    {
        adopt(&mut plan, &stored);
    }
    let mut exam = Exam::default();
    while !plan.writing.has_models() || plan.execution.python().is_none() || plan.writing.needs_test() {
        ask_workers(link, &mut plan, &mut exam).await?;
        if plan.writing.needs_test() && is_overrun(link) {
            link.wait_for_last_requests().await;
            return Err(link.budget.failure().unwrap_or(Failure::Interrupted));
        }
    }
    if derives && let Some(objection) = plan.writing.grade.as_ref().and_then(Grade::objection_to_deriving) {
        return Err(Failure::Usage(objection));
    }
    failpoint::pass("plan.before_write");
    let mut first = destination.first_note(PLAN_FILE, plan.clone()).await?;
    failpoint::pass("plan.written");
    adopt(&mut draft, &first);
    adopt(&mut draft, &plan);
    first.writing.proven_models.clone_from(&draft.writing.proven_models); // they change no result
    let differences = saved_state::differences("", &json!(first), &json!(draft));
    if saved.is_none() && first.version == draft.version && !differences.is_empty() {
        return Err(Failure::Usage(format!(
            "--out: another part has fixed a different plan: {:.600}; use the same settings, or choose another place",
            differences.join(", ")
        )));
    }
    if let Some(grade) = &draft.writing.grade {
        grade.log();
        saved_state::replace(&grade_file, &serde_json::to_vec(grade)?)?; // the run may go on without the fleet
    }
    Ok(draft)
}

/// Fills the gaps of a draft from a run that may have begun without a fleet.
fn adopt_identity(draft: &mut RunPlan, saved: &Identity) {
    let text = |key: &str| saved.settings().get(key)?.as_str().map(str::to_owned);
    draft.execution.adopt_python(text("python").as_deref());
    draft.writing.name_models(|role| match role {
        Role::Writer => text("model"),
        _ => text(&format!("{}_model", role.name())),
    });
}

/// Fills the gaps of a draft from a fixed plan.
fn adopt(draft: &mut RunPlan, fixed: &RunPlan) {
    draft.execution.adopt_python(fixed.execution.python());
    draft.writing.proven_models.extend(fixed.writing.proven_models.iter().cloned());
    draft.writing.name_models(|role| fixed.writing.model_of(role).map(str::to_owned));
    if draft.writing.needs_test() && draft.writing.model_of(Role::Reviewer) == fixed.writing.model_of(Role::Reviewer) {
        draft.writing.grade.clone_from(&fixed.writing.grade);
    }
}

/// The review tests whose result was the fault of a server. The test is taken again on other servers, if there are any.
#[derive(Default)]
struct Exam {
    failed_servers: BTreeSet<String>,
    /// The last of those results.
    grade: Option<Grade>,
    /// Why the last examiner that has halted cannot follow the plan.
    halt: Option<String>,
}

/// One round of offers and of the test. It leaves gaps if a worker fails meanwhile.
async fn ask_workers(link: &Link<'_>, plan: &mut RunPlan, exam: &mut Exam) -> Result<(), Failure> {
    announce(link, plan, None, None);
    while link.missing().is_some() {
        sleep(CHECK_INTERVAL).await;
    }
    // A slow worker with other servers must not be overlooked.
    sleep(if exam.failed_servers.is_empty() { OFFER_TIME } else { REPORT_INTERVAL }).await;
    plan.execution.adopt_python(link.roster().python().as_deref());
    plan.writing.name_models(|role| link.roster().model(role));
    let asked = Instant::now();
    loop {
        plan.writing.proven_models.extend(link.roster().llm_offers().flat_map(|(_, offer)| offer.proven_models));
        if plan.writing.has_proven_models() || !link.roster().has_starting() || asked.elapsed() >= PROOF_TIME {
            break;
        }
        sleep(CHECK_INTERVAL).await;
    }
    if !plan.writing.needs_test() {
        return Ok(());
    }

    let Some((examiner, servers)) = examiner_for(link, plan, exam) else {
        if link.roster().has_starting() {
            return Ok(());
        }
        plan.writing.grade = exam.grade.take();
        return exam
            .halt
            .take()
            .filter(|_| plan.writing.needs_test())
            .map_or(Ok(()), |why| Err(Failure::Unavailable(why)));
    };
    announce(link, plan, None, Some(examiner.clone()));
    match review_test::shown(link.budget, wait_for_grade(link, &examiner)).await {
        Ok(Some(grade)) if grade.is_fault_of_server() => exam.grade = Some(grade),
        Err(reason) => exam.halt = Some(reason),
        Ok(grade) => {
            plan.writing.grade = grade;
            return Ok(());
        }
    }
    exam.failed_servers.insert(servers);
    Ok(())
}

/// A worker with the reviewer's model, if possible one that has solved the easy task. Also returns the id of its servers.
fn examiner_for(link: &Link<'_>, plan: &RunPlan, exam: &Exam) -> Option<(String, String)> {
    let reviewer = plan.writing.model_of(Role::Reviewer)?;
    let roster = link.roster();

    let mut candidates = Vec::new();
    for (worker, offer) in roster.llm_offers() {
        let has_model = offer.models.get(&Role::Reviewer).is_some_and(|model| model == reviewer);
        let servers = roster.servers_of(worker, Role::Reviewer).unwrap_or_default();
        if has_model && !exam.failed_servers.contains(&servers) {
            candidates.push((offer.proven_models.contains(reviewer), worker.clone(), servers));
        }
    }
    candidates.into_iter().max().map(|(_, worker, servers)| (worker, servers))
}

/// Whether the workers begin no further request.
fn is_overrun(link: &Link<'_>) -> bool {
    headroom(link.budget, &link.budget.total()) == Some(0)
}

/// `None` if the examiner has gone, or the budget is spent. The error says why the examiner has halted.
async fn wait_for_grade(link: &Link<'_>, examiner: &str) -> Result<Option<Grade>, String> {
    let asked = Instant::now();
    loop {
        sleep(CHECK_INTERVAL).await;
        let roster = link.roster();
        match roster.state_of(examiner) {
            Some(WorkerState::Starting) if is_overrun(link) => return Ok(None),
            Some(WorkerState::Starting) => {}
            Some(WorkerState::Halted(reason)) => return Err(reason.clone()),
            None if asked.elapsed() < 2 * REPORT_INTERVAL => {}
            _ => return Ok(roster.llm_offers().find_map(|(_, offer)| offer.grade)),
        }
    }
}
