//! `case2code status OUT` for a run with `--parts`, or for a finished one. Each part keeps a status file in the output, and
//! nothing else is read.

use std::{fmt, path::Path};

use runtime::error::Failure;
use serde::Serialize;
use store::{
    destination::board::{self, PartState, PartStatus},
    run_status::UsageStatus,
};

/// What `status --json` prints for such a run.
#[derive(Serialize)]
pub struct PartsStatus {
    /// Whether `run.json` is written, and no file is lost.
    complete: bool,
    parts: Vec<PartLine>,
    /// The parts that are neither finished nor running.
    missing: Vec<u64>,
    /// How many functions have failed in all parts.
    failed: u64,
    /// The sum of the usage that the parts have reported.
    usage: Option<UsageStatus>,
    /// The reason why `--review auto` has switched reviews off, or `None` if it has not.
    reviews_off: Option<String>,
}

#[derive(Serialize)]
struct PartLine {
    part: u64,
    /// `None` if no process has begun the part.
    stage: Option<PartState>,
    outcomes: u64,
    items: Option<u64>,
    problem: Option<String>,
}

impl PartsStatus {
    pub async fn read(out: &Path) -> Result<Self, Failure> {
        let mut begun_parts = board::read_checked(out).await?;
        let is_published = board::is_published(out).await?;
        let complete = is_published && begun_parts.values().all(|status| status.stage != PartState::Stopped);

        let part_count = begun_parts.values().map(|status| status.identity.parts).max().unwrap_or(0);
        if part_count == 0 && !complete {
            return Err(Failure::Unavailable(format!("{}: no run has begun here", out.display())));
        }

        let usage = UsageStatus::sum(begun_parts.values().filter_map(|status| status.usage));
        let failed = begun_parts.values().map(|status| status.failed).sum();
        let reviews_off = begun_parts.values().find_map(|status| status.reviews_off.clone());

        let mut parts = Vec::new();
        for part in 0..part_count {
            parts.push(match begun_parts.remove(&part) {
                None => PartLine { part, stage: None, outcomes: 0, items: None, problem: None },
                // In a complete dataset, every part is finished, whatever its status file said last.
                Some(PartStatus { outcomes, items, .. }) if complete => {
                    PartLine { part, stage: Some(PartState::Finished), outcomes, items, problem: None }
                }
                Some(PartStatus { stage, outcomes, items, problem, .. }) => {
                    PartLine { part, stage: Some(stage), outcomes, items, problem }
                }
            });
        }

        let missing = parts.iter().filter(|line| line.is_missing()).map(|line| line.part).collect();
        Ok(Self { complete, parts, missing, failed, usage, reviews_off })
    }
}

impl PartLine {
    /// Whether the part is neither finished nor running.
    fn is_missing(&self) -> bool {
        matches!(self.stage, None | Some(PartState::Collected | PartState::Stopped))
    }

    fn text(&self) -> String {
        let Self { part, stage, outcomes, items, problem } = self;
        let stage = stage.map_or("not begun".into(), |stage| format!("{stage:?}").to_lowercase());
        let progress = match items {
            Some(items) => format!("{outcomes} of {items} items"),
            None if *outcomes > 0 => format!("{outcomes} items so far"),
            None => String::new(),
        };
        // An LLM server may have written a part of the problem, and control codes must not reach the terminal.
        let problem = problem.as_deref().unwrap_or_default().replace(char::is_control, " ");

        format!("part {part:<5}{stage:<12}{progress:<26}{problem}")
    }
}

impl fmt::Display for PartsStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for line in &self.parts {
            writeln!(f, "{}", line.text().trim_end())?;
        }

        if self.failed > 0 {
            writeln!(f, "failed functions: {}, which `case2code retry` can try again", self.failed)?;
        }
        if let Some(usage) = self.usage.filter(|usage| usage.tokens > 0) {
            writeln!(f, "usage: {usage}")?;
        }
        if let Some(reason) = &self.reviews_off {
            writeln!(f, "{}", reason.replace(char::is_control, " "))?;
        }

        let missing: Vec<String> = self.missing.iter().map(u64::to_string).collect();
        if self.complete {
            writeln!(f, "the dataset is complete")
        } else if !missing.is_empty() {
            writeln!(f, "missing parts: {}", missing.join(","))
        } else if self.parts.iter().all(|line| line.stage == Some(PartState::Finished)) {
            writeln!(f, "run.json is missing; run any part again to write it")
        } else {
            writeln!(f, "no part is missing")
        }
    }
}
