//! Finalizes ("fixes") the plan of a run, which all its workers must follow. The flags give a draft with gaps. The
//! workers fill in what only they know: the models and their dialects, the version of Python, and the reviewer's grade. A
//! worker replies to a draft with an offer, which says which models or which Python it has.
//!
//! If `--parts` divides the run, all parts use the first complete plan that one of them stores. Messages carry the
//! plan's id, so no result of another plan counts.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use llm::Dialect;
use records::fleet::{Plan, WorkerState};
use runtime::{error::Failure, failpoint, manifest::Identity, output_folder::state_file, saved_state, timers};
use serde_json::json;
use store::destination::names::PLAN_NOTE;
use tokio::time::sleep;
use worker_exec::plan::ExecutionPlan;
use worker_llm::{Grade, plan::WritingPlan, roles::Role, task::GRADE_FILE};

use super::{
    link::{FleetLink, PlanStage},
    roster::Roster,
};
use crate::{progress::review_test, run::admission::headroom};

const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long to wait for the offers of slower workers after the first offers have arrived.
const OFFER_TIME: Duration = Duration::from_millis(500);

pub type RunPlan = Plan<WritingPlan, ExecutionPlan>;

/// Announces `plan` to the workers, in place of the last announcement.
pub fn announce(link: &FleetLink<'_>, plan: &RunPlan, stage: PlanStage) {
    let as_json =
        Plan { version: plan.version.clone(), writing: json!(plan.writing), execution: json!(plan.execution) };
    link.announce(as_json, plan.writing.roles(), stage);
}

/// Completes the draft and stores the plan in the output. `saved` is the identity of the run if it has begun, and `derives`
/// says whether the run has `--derive`.
pub async fn fix(
    link: &FleetLink<'_>,
    mut draft: RunPlan,
    saved: Option<&Identity>,
    derives: bool,
) -> Result<RunPlan, Failure> {
    let destination = link.destination;
    let state_folder = state_file(&destination.folder, "");
    let grade_file = state_folder.join(GRADE_FILE);

    if let Some(saved) = saved {
        fill_from_identity(&mut draft, saved);
        draft.writing.read_dialects(&state_folder)?;
        if draft.writing.needs_test() {
            draft.writing.grade = saved_state::read_json(&grade_file)?;
        }
    }

    let proposal = propose(link, draft.clone(), saved.is_some()).await?;
    if derives && let Some(objection) = proposal.writing.grade.as_ref().and_then(Grade::objection_to_deriving) {
        return Err(Failure::Usage(objection));
    }

    failpoint::pass("plan.before_write");
    let stored = destination.first_note(PLAN_NOTE, proposal.clone()).await?;
    failpoint::pass("plan.written");

    // Another part may have stored its plan meanwhile. The stored plan fills the gaps first, so it wins over the proposal.
    let mut plan = draft;
    plan.writing.forget_doubtful_dialects();
    fill_from_plan(&mut plan, &stored);
    fill_from_plan(&mut plan, &proposal);
    if saved.is_none() {
        ensure_same_plan(stored, &plan)?;
    }

    // The work folder keeps the findings too, because the run may go on without the fleet.
    plan.writing.save_dialects(&state_folder)?;
    if let Some(grade) = &plan.writing.grade {
        grade.log();
        saved_state::replace(&grade_file, &serde_json::to_vec(grade)?)?;
    }
    Ok(plan)
}

/// Fills all gaps of a draft: from the plan in the output if there is one, and then by asking the workers.
async fn propose(link: &FleetLink<'_>, mut plan: RunPlan, has_begun: bool) -> Result<RunPlan, Failure> {
    // A run without parts that has not begun is not bound by the plan of an earlier attempt.
    let follows_stored_plan = has_begun || link.destination.part.count > 1;
    if follows_stored_plan && let Some(stored) = link.destination.read_note(PLAN_NOTE).await? {
        fill_from_plan(&mut plan, &stored);
    }

    // Parts have to agree, so they keep even such a dialect.
    if link.destination.part.count == 1 && !is_budget_overrun(link) {
        plan.writing.forget_doubtful_dialects();
    }

    // A round leaves gaps if a worker fails meanwhile.
    let mut failed_tests = FailedTests::default();
    while has_gaps(&plan) {
        fill_from_offers(link, &mut plan, &failed_tests).await;
        if plan.writing.needs_test() && plan.writing.has_models() {
            try_review_test(link, &mut plan, &mut failed_tests).await?;
        }

        if (plan.writing.needs_test() || !plan.writing.has_models()) && is_budget_overrun(link) {
            link.wait_for_last_requests().await;
            return Err(link.budget.failure().unwrap_or(Failure::Interrupted));
        }
    }
    Ok(plan)
}

fn has_gaps(plan: &RunPlan) -> bool {
    !plan.writing.has_models() || plan.execution.python().is_none() || plan.writing.needs_test()
}

/// Fails if another part has stored a plan that differs from `plan`. The plans of different versions are not compared.
fn ensure_same_plan(stored: RunPlan, plan: &RunPlan) -> Result<(), Failure> {
    let differences = saved_state::differences("", &json!(stored), &json!(plan));
    if stored.version == plan.version && !differences.is_empty() {
        return Err(Failure::Usage(format!(
            "--out: another part has fixed a different plan: {:.600}; use the same settings, or choose another place",
            differences.join(", ")
        )));
    }
    Ok(())
}

/// Fills the gaps of a draft from the identity of a run that may have begun without a fleet.
fn fill_from_identity(draft: &mut RunPlan, saved: &Identity) {
    let setting = |key: &str| saved.settings().get(key)?.as_str().map(str::to_owned);

    draft.execution.adopt_python(setting("python").as_deref());
    draft.writing.name_models(|role| match role {
        Role::Writer => setting("model"),
        _ => setting(&format!("{}_model", role.name())),
    });
}

/// Fills the gaps of a draft from a complete plan.
fn fill_from_plan(draft: &mut RunPlan, complete: &RunPlan) {
    draft.execution.adopt_python(complete.execution.python());
    draft.writing.name_models(|role| complete.writing.model_of(role).map(str::to_owned));
    draft.writing.choose_dialects(|role, name| complete.writing.dialect_of(role, name));

    let has_same_reviewer = draft.writing.model_of(Role::Reviewer) == complete.writing.model_of(Role::Reviewer);
    if draft.writing.needs_test() && has_same_reviewer {
        draft.writing.grade.clone_from(&complete.writing.grade);
    }
}

/// Announces the draft, and fills in the models, their dialects and the version of Python that the workers offer.
async fn fill_from_offers(link: &FleetLink<'_>, draft: &mut RunPlan, failed_tests: &FailedTests) {
    announce(link, draft, PlanStage::Draft { examiner: None });
    while link.missing_workers().is_some() && (draft.writing.has_models() || !is_budget_overrun(link)) {
        sleep(CHECK_INTERVAL).await;
    }

    // After a failed test, the wait is longer, so that a slow worker with other servers is not overlooked.
    let time_for_offers =
        if failed_tests.server_groups.is_empty() { OFFER_TIME } else { timers::REPORT_INTERVAL.get() };
    sleep(time_for_offers).await;
    draft.execution.adopt_python(link.roster().python().as_deref());
    draft.writing.name_models(|role| link.roster().model(role));

    // The quickest worker must not decide if its server is broken or takes little.
    loop {
        let mut writing = draft.writing.clone();
        writing.choose_dialects(|role, name| link.roster().dialect(role, name));

        if writing == draft.writing || !may_get_better_dialect(link, &writing) {
            draft.writing = writing;
            return;
        }
        sleep(CHECK_INTERVAL).await;
    }
}

/// Whether a further worker is worth waiting for. One whose server is still loading is so only if a dialect is in doubt.
fn may_get_better_dialect(link: &FleetLink<'_>, writing: &WritingPlan) -> bool {
    if is_budget_overrun(link) {
        return false;
    }
    if writing.dialects().any(|dialect| dialect.is_in_doubt) {
        return link.expects_more_workers();
    }

    let roster = link.roster();
    let is_another_trying = roster.has_starting_worker() && roster.failing_servers().is_empty();
    is_another_trying && writing.dialects().any(Dialect::omits_something)
}

/// The review tests that went wrong through the fault of a server. The test is taken again on other servers, if there are any.
#[derive(Default)]
struct FailedTests {
    /// The ids of the server groups on which the tests were taken.
    server_groups: BTreeSet<String>,
    /// The reason that the last halted examiner gave.
    last_halt: Option<String>,
}

/// A worker that can take the review test.
struct Examiner {
    worker: String,
    server_group: String,
}

/// How a review test has ended.
enum ReviewTestEnd {
    Graded(Grade),
    /// The examiner has given no grade, or the budget is spent.
    Abandoned,
    /// The examiner has halted for this reason.
    Halted(String),
}

/// Lets one worker take the review test, and puts the grade into the draft unless a server was at fault.
async fn try_review_test(
    link: &FleetLink<'_>,
    draft: &mut RunPlan,
    failed_tests: &mut FailedTests,
) -> Result<(), Failure> {
    let examiner = loop {
        match choose_examiner(link, draft, failed_tests) {
            Some(examiner) => break examiner,
            None if link.expects_more_workers() => sleep(CHECK_INTERVAL).await,
            // No other servers are left to try.
            None => return failed_tests.last_halt.take().map_or(Ok(()), |reason| Err(Failure::Unavailable(reason))),
        }
    };

    announce(link, draft, PlanStage::Draft { examiner: Some(examiner.worker.clone()) });
    match review_test::with_progress(link.budget, wait_for_test(link, &examiner.worker)).await {
        ReviewTestEnd::Halted(reason) => {
            failed_tests.last_halt = Some(reason);
            failed_tests.server_groups.insert(examiner.server_group);
        }
        ReviewTestEnd::Graded(grade) => draft.writing.grade = Some(grade),
        ReviewTestEnd::Abandoned => draft.writing.grade = None,
    }
    Ok(())
}

/// Chooses the worker for the review test. The worker must have the reviewer's model, and is passed over if its servers
/// gave no usable answer in an earlier test. The whole run waits for the test, so the worker with the most capacity is
/// chosen.
fn choose_examiner(link: &FleetLink<'_>, draft: &RunPlan, failed_tests: &FailedTests) -> Option<Examiner> {
    let reviewer = draft.writing.model_of(Role::Reviewer)?;
    let roster = link.roster();

    let candidates = roster.llm_offers().filter_map(|(worker, offer)| {
        let has_model = offer.models.get(&Role::Reviewer).is_some_and(|model| model == reviewer);
        let server_group = roster.server_group_of(worker, Role::Reviewer).unwrap_or_default();

        let is_suitable = has_model && !failed_tests.server_groups.contains(&server_group);
        is_suitable.then(|| Examiner { worker: worker.clone(), server_group })
    });
    candidates.max_by_key(|examiner| roster.capacity_of(&examiner.worker))
}

/// Waits until the worker with the id `examiner` has ended the review test.
async fn wait_for_test(link: &FleetLink<'_>, examiner: &str) -> ReviewTestEnd {
    let asked_at = Instant::now();
    loop {
        sleep(CHECK_INTERVAL).await;

        if let Some(end) = end_of_test(&link.roster(), examiner, asked_at.elapsed(), is_budget_overrun(link)) {
            return end;
        }
    }
}

/// How the review test has ended, or `None` while it goes on. `waited` is the time since the examiner was asked.
fn end_of_test(roster: &Roster, examiner: &str, waited: Duration, is_budget_overrun: bool) -> Option<ReviewTestEnd> {
    match roster.state_of(examiner) {
        // The examiner says that it is starting for as long as it takes the test.
        Some(WorkerState::Starting) => is_budget_overrun.then_some(ReviewTestEnd::Abandoned),
        Some(WorkerState::Halted(reason)) => Some(ReviewTestEnd::Halted(reason.clone())),
        // The examiner has not answered yet, or has stopped before it could. A new announcement would make all workers
        // connect again, so on a busy fleet the next examiner would be late too.
        None if !roster.has_heard_from(examiner) && waited < timers::WORKER_SILENCE.get() => None,
        // The examiner has finished, refuses, has signed off, or has been silent for too long.
        _ => {
            let grade = roster.llm_offers().find_map(|(_, offer)| offer.grade);
            Some(grade.map_or(ReviewTestEnd::Abandoned, ReviewTestEnd::Graded))
        }
    }
}

/// Whether the usage is so far beyond the limit that the workers begin no further request.
fn is_budget_overrun(link: &FleetLink<'_>) -> bool {
    headroom(link.budget, &link.budget.total()) == Some(0)
}

#[cfg(test)]
mod tests {
    use records::{RecordType, fleet::Report};

    use super::*;

    const EXAMINER: &str = "examiner";

    fn roster_with(worker: &str, state: WorkerState) -> Roster {
        let mut roster = Roster::default();
        roster.enter(RecordType::LlmReport, Report { worker: worker.into(), state, ..Report::default() });
        roster
    }

    #[test]
    fn a_late_examiner_has_as_long_to_answer_as_any_worker() {
        let roster = roster_with("another worker", WorkerState::Gone);
        let silence = timers::WORKER_SILENCE.get();

        assert!(end_of_test(&roster, EXAMINER, silence - CHECK_INTERVAL, false).is_none());
        assert!(matches!(end_of_test(&roster, EXAMINER, silence, false), Some(ReviewTestEnd::Abandoned)));
    }

    #[test]
    fn the_run_does_not_wait_for_an_examiner_that_has_signed_off() {
        let roster = roster_with(EXAMINER, WorkerState::Gone);

        assert!(matches!(end_of_test(&roster, EXAMINER, Duration::ZERO, false), Some(ReviewTestEnd::Abandoned)));
    }

    #[test]
    fn a_slow_review_test_goes_on_until_the_budget_is_overrun() {
        let roster = roster_with(EXAMINER, WorkerState::Starting);
        let waited = 100 * timers::WORKER_SILENCE.get();

        assert!(end_of_test(&roster, EXAMINER, waited, false).is_none());
        assert!(matches!(end_of_test(&roster, EXAMINER, waited, true), Some(ReviewTestEnd::Abandoned)));
    }
}
