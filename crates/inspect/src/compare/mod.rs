//! Compares two runs on the same functions, for `case2code compare`.
//!
//! - `side` reads the figures and the verdicts of one run.
//! - `text` writes the comparison as a table.

mod side;
mod text;

use assemble::Task;
use runtime::error::Failure;
use serde::Serialize;

pub use self::side::StoredRun;
use self::side::{RunFigures, Side, Verdict};

/// Two runs side by side.
#[derive(Serialize)]
pub struct RunComparison {
    runs: [RunFigures; 2],
    /// The agreement in the first task that both runs have.
    agreement: Agreement,
    /// The agreements in their other tasks.
    further_tasks: Vec<Agreement>,
    /// In the first task, the functions that only one run has accepted, and then those that both have rejected for different reasons.
    differences: Vec<Difference>,
}

/// Counts the functions by their two verdicts in one task.
#[derive(Default, Serialize)]
struct Agreement {
    task: Task,
    both_accept: u64,
    both_reject: u64,
    only_first_accepts: u64,
    only_second_accepts: u64,
    /// Functions that have failed in a run, and so have no verdict there.
    failed: u64,
    /// Functions that only one of the runs has.
    unpaired: u64,
    /// Cohen's kappa: 1 if the runs always agree, and 0 if they agree only as often as chance would have it. `None` if
    /// both give all functions the same verdict.
    kappa: Option<f64>,
}

#[derive(Serialize)]
struct Difference {
    id: String,
    first: Verdict,
    second: Verdict,
}

impl RunComparison {
    /// Reads both runs, and compares their verdicts.
    ///
    /// # Errors
    /// A path is not the output of a run, or the runs have no task or no function in common.
    pub fn of(first: StoredRun, second: StoredRun) -> Result<Self, Failure> {
        let first = Side::read(first)?;
        let second = Side::read(second)?;

        let common_tasks = first.tasks.iter().filter(|task| second.tasks.contains(task));
        let mut by_task = common_tasks.map(|task| compare(&first, &second, *task));
        let Some((agreement, differences)) = by_task.next() else {
            return Err(Failure::Usage("the runs have no task in common; give both the same --task".into()));
        };
        let further_tasks = by_task.map(|(agreement, _)| agreement).collect();

        if agreement.judged() + agreement.failed == 0 {
            return Err(Failure::Usage(
                "the runs have no function in common; give both the same input and --sample".into(),
            ));
        }
        Ok(Self { runs: [first.figures, second.figures], agreement, further_tasks, differences })
    }
}

/// Compares the verdicts of two runs in one task.
fn compare(first: &Side, second: &Side, task: Task) -> (Agreement, Vec<Difference>) {
    let mut agreement = Agreement { task, ..Agreement::default() };
    let mut differences = Vec::new();

    for (id, ending) in &first.endings {
        let Some(other_ending) = second.endings.get(id) else { continue };
        let [first, second] = [ending, other_ending].map(|ending| ending.verdict_for(task));
        agreement.add(&first, &second);

        let differs = first.is_accepted != second.is_accepted || first.reason != second.reason;
        if differs && !first.has_failed() && !second.has_failed() {
            differences.push(Difference { id: id.clone(), first, second });
        }
    }

    let paired = agreement.judged() + agreement.failed;
    agreement.unpaired = (first.endings.len() + second.endings.len()) as u64 - 2 * paired;
    agreement.kappa = agreement.find_kappa();
    differences.sort_by_key(|difference| difference.first.is_accepted == difference.second.is_accepted);
    (agreement, differences)
}

impl Agreement {
    fn add(&mut self, first: &Verdict, second: &Verdict) {
        let count = match (first.is_accepted, second.is_accepted) {
            _ if first.has_failed() || second.has_failed() => &mut self.failed,
            (true, true) => &mut self.both_accept,
            (true, false) => &mut self.only_first_accepts,
            (false, true) => &mut self.only_second_accepts,
            (false, false) => &mut self.both_reject,
        };
        *count += 1;
    }

    /// The functions that have a verdict in both runs.
    fn judged(&self) -> u64 {
        self.both_accept + self.both_reject + self.only_first_accepts + self.only_second_accepts
    }

    fn find_kappa(&self) -> Option<f64> {
        let share = |count: u64| count as f64 / self.judged() as f64;
        let first_accepts = share(self.both_accept + self.only_first_accepts);
        let second_accepts = share(self.both_accept + self.only_second_accepts);

        let by_chance = first_accepts * second_accepts + (1.0 - first_accepts) * (1.0 - second_accepts);
        let kappa = (share(self.both_accept + self.both_reject) - by_chance) / (1.0 - by_chance);
        kappa.is_finite().then_some(kappa)
    }
}
