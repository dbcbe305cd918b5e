//! The search for faults that overlap. A history is a run on a fleet whose timers go ten times as fast, with faults
//! that its seed chooses. The same seed gives the same faults, but not the same order of events.
//!
//! - `schedule`: draws the fleet, its model and its faults
//! - `stage`: the processes and servers of a history, and how a fault strikes them
//! - `watch`: checks, while the faults last, that the run goes on or `status` says why not
//! - `audit`: checks the bill, the rate limit and the messages afterwards
//! - `clock`: the fleet's time

mod audit;
mod clock;
mod schedule;
mod stage;
mod watch;

use std::time::Duration;

use testing::script::Course;

use self::{schedule::Schedule, stage::Stage, watch::Watch};
use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport},
    llm::{Condition, Llm},
    oracle::expected_output,
    work::{Job, Work},
};

/// The histories that CI plays.
pub const SEEDS_IN_CI: [u64; 3] = [1, 2, 3];

const NAME_START: &str = "history-";
const TICK: Duration = Duration::from_millis(25);

const COURSES: [Course; 10] = [
    Course::Kept,
    Course::Unusable,
    Course::Mended,
    Course::Declined,
    Course::Repaired,
    Course::Buggy,
    Course::Kept,
    Course::Unreviewed,
    Course::Questioned,
    Course::Kept,
];

pub fn case(seed: u64) -> Case {
    let name = format!("{NAME_START}{seed}").leak();
    Case { name, is_quick: true, broker: BrokerNeeds::VirtualHost, run: play }
}

fn play(context: &mut CaseContext) -> Result<CaseReport, String> {
    let seed = context.name.trim_start_matches(NAME_START).parse().expect("a seed");
    let schedule = Schedule::draw(seed);
    play_schedule(context, &schedule).map_err(|problem| format!("{problem}\n{schedule}"))
}

fn play_schedule(context: &CaseContext, schedule: &Schedule) -> Result<CaseReport, String> {
    let work = Work {
        job: job_for(schedule),
        neighbour: None,
        llm: Llm::with_model(schedule.model, Duration::ZERO),
        sandbox: testing::sandbox(),
    };
    let expected = expected_output(&work, &work.job);

    let mut stage = Stage::start(context, schedule, &work);
    let mut watch = Watch::default();
    while !stage.fleet.is_done("run") && stage.fleet.unexpected_exit_codes().is_empty() {
        stage.apply_faults();
        watch.check(&stage)?;
        std::thread::sleep(TICK);
    }
    stage.end_faults();

    let faults = format!("{} faults", schedule.faults.len());
    let report = context.finish_without_comparison(&mut stage.fleet, &work, &faults, &[])?;
    let answers = Vec::from_iter(stage.servers.iter().flat_map(Llm::bill));
    expected.compare_requests(&answers)?;

    let has_flapped = schedule.has_condition(Condition::Flapping);
    if has_flapped || schedule.has_condition(Condition::Nonsense) || schedule.has_condition(Condition::WithoutSchemas) {
        expected.compare_after_bad_answers(&stage.fleet.out(), &answers, has_flapped)?;
    } else {
        expected.compare(&stage.fleet.out())?;
    }
    audit::check(&stage)?;
    Ok(CaseReport { repeated_requests: stage.answers().len() - stage.distinct_answers(), ..report })
}

fn job_for(schedule: &Schedule) -> Job {
    if !schedule.has_condition(Condition::WithoutSchemas) {
        return Job { flags: "--mutants 0", ..Job::of_courses(&COURSES) };
    }

    let sources = COURSES.iter().zip(70..).map(|(course, number)| course.numbered(number).annotated_source());
    Job { flags: "--mutants 0 --writer openai --structured json", ..Job::of(sources.collect()) }
}
