//! Compares two runs on the same functions, for `case2code compare`.
//!
//! - `side` reads the figures and the verdicts of one run.
//! - `text` writes the comparison as a table.

mod side;
mod text;

use runtime::error::Failure;
use serde::Serialize;

pub use self::side::StoredRun;
use self::side::{RunFigures, Side, Verdict};

/// Two runs side by side.
#[derive(Serialize)]
pub struct RunComparison {
    runs: [RunFigures; 2],
    agreement: Agreement,
    /// The functions that only one run has accepted, and then those that both have rejected for different reasons.
    differences: Vec<Difference>,
}

/// Counts the functions by their two verdicts.
#[derive(Default, Serialize)]
struct Agreement {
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
    /// A path is not the output of a run, or the runs have no function in common.
    pub fn of(first: StoredRun, second: StoredRun) -> Result<Self, Failure> {
        let (first, mut second) = (Side::read(first)?, Side::read(second)?);
        let mut agreement = Agreement::default();
        let mut differences = Vec::new();

        for (id, first) in first.verdicts {
            let Some(second) = second.verdicts.remove(&id) else {
                agreement.unpaired += 1;
                continue;
            };
            agreement.add(&first, &second);
            if first.reason != second.reason && !first.has_failed() && !second.has_failed() {
                differences.push(Difference { id, first, second });
            }
        }
        agreement.unpaired += second.verdicts.len() as u64;
        agreement.kappa = agreement.find_kappa();
        differences.sort_by_key(|difference| difference.first.reason.is_some() && difference.second.reason.is_some());

        if agreement.judged() + agreement.failed == 0 {
            return Err(Failure::Usage(
                "the runs have no function in common; give both the same input and --sample".into(),
            ));
        }
        Ok(Self { runs: [first.figures, second.figures], agreement, differences })
    }
}

impl Agreement {
    fn add(&mut self, first: &Verdict, second: &Verdict) {
        let count = match (first.reason, second.reason) {
            _ if first.has_failed() || second.has_failed() => &mut self.failed,
            (None, None) => &mut self.both_accept,
            (None, Some(_)) => &mut self.only_first_accepts,
            (Some(_), None) => &mut self.only_second_accepts,
            (Some(_), Some(_)) => &mut self.both_reject,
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
