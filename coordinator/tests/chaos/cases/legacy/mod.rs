//! The cases of `submit`, `sink` and workers with `--run`.

pub mod crashes;
pub mod operations;

use crate::{
    context::{CaseContext, DEADLINE},
    fleet::{Fleet, WORKERS},
    process::wait_until,
    work::Work,
};

/// Starts `submit` and the sink. `submit` then waits for the workers, which start after the fault.
fn with_waiting_submit(context: &CaseContext, work: &Work, cause_fault: impl FnOnce(&Fleet)) -> Fleet {
    let fleet = context.start_fleet(work, &WORKERS);
    wait_until("submit has published a part, and the sink has begun", DEADLINE, || {
        let cursor = std::fs::read_to_string(context.folder.join("state/cursor.json")).unwrap_or_default();
        cursor.contains(r#""next":256"#) && fleet.out().join("rejected").exists()
    });
    cause_fault(&fleet);
    WORKERS.iter().for_each(|role| fleet.start_again(role));
    fleet
}
