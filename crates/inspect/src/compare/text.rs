//! Writes a comparison of two runs for the terminal.

use std::fmt;

use super::{
    Agreement, Difference, RunComparison,
    side::{RunFigures, Verdict},
};

const MAX_LISTED: usize = 20;
const MAX_DETAIL_CHARS: usize = 160;

impl fmt::Display for RunComparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_figures(f)?;
        for agreement in [&self.agreement].into_iter().chain(&self.further_tasks) {
            agreement.write(f)?;
        }

        if !self.differences.is_empty() {
            let task = self.agreement.task.as_str();
            writeln!(f, "\nFunctions with different verdicts on their {task}; `case2code show RUN ID` prints one:")?;
        }
        for Difference { id, first, second } in self.differences.iter().take(MAX_LISTED) {
            writeln!(f, "{id}\n  A  {first}\n  B  {second}")?;
        }
        if self.differences.len() > MAX_LISTED {
            writeln!(f, "and {} more, which --json lists", self.differences.len() - MAX_LISTED)?;
        }
        Ok(())
    }
}

impl RunComparison {
    fn write_figures(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut row = |name: &str, cell: &dyn Fn(&RunFigures) -> Option<String>| {
            let [first, second] = self.runs.each_ref().map(|run| cell(run).unwrap_or_else(|| "-".into()));
            writeln!(f, "{name:<26}{first:>22}  {second:>22}")
        };

        row("", &|run| Some(format!("{}: {}", if std::ptr::eq(run, &self.runs[0]) { "A" } else { "B" }, run.path)))?;
        row("writer", &|run| run.writer.clone())?;
        row("reviewer", &|run| run.reviewer.clone())?;
        if self.runs.iter().any(|run| run.retries > 0) {
            row("retries, see run.json", &|run| Some(run.retries.to_string()))?;
        }
        row("accepted functions", &|run| share(run.accepted, run.functions))?;
        row("failed functions", &|run| share(run.failed, run.functions))?;
        row("samples", &|run| Some(run.samples.to_string()))?;
        row("tokens for a sample", &|run| run.tokens_per_sample.map(|tokens| format!("{tokens:.0}")))?;
        row("cost for a sample", &|run| run.cost_per_sample.map(|cost| format!("{cost:.6}")))?;
        if self.runs.iter().any(|run| run.cached_answers > 0) {
            row("free answers from --cache", &|run| Some(run.cached_answers.to_string()))?;
        }

        for (position, step) in self.runs[0].unusable.iter().enumerate() {
            let cell = |run: &RunFigures| share(run.unusable[position].unusable, run.unusable[position].tried);
            row(&format!("unusable {}", step.step), &cell)?;
        }
        Ok(())
    }
}

impl Agreement {
    fn write(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let agreeing = share(self.both_accept + self.both_reject, self.judged()).unwrap_or_else(|| "none".into());
        let kappa = self.kappa.map(|kappa| format!("; kappa {kappa:.2}, where 0 is chance and 1 is perfect"));
        writeln!(f, "\nFor {}s, the verdicts agree on {agreeing}{}.", self.task.as_str(), kappa.unwrap_or_default())?;

        let rows = [
            (self.both_accept, "accepted by both"),
            (self.both_reject, "rejected by both"),
            (self.only_first_accepts, "accepted only by A"),
            (self.only_second_accepts, "accepted only by B"),
        ];
        let left_out = [
            (self.failed, "left out, because they have failed in a run"),
            (self.unpaired, "left out, because only one run has them"),
        ];
        for (count, what) in rows.into_iter().chain(left_out.into_iter().filter(|(count, _)| *count > 0)) {
            writeln!(f, "  {count:>6}  {what}")?;
        }
        Ok(())
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(reason) = self.reason else {
            return f.write_str(if self.is_accepted { "accepted" } else { "has only samples of other tasks" });
        };
        write!(f, "{reason}: {:.MAX_DETAIL_CHARS$}", self.detail.lines().next().unwrap_or_default())
    }
}

fn share(count: u64, all: u64) -> Option<String> {
    (all > 0).then(|| format!("{count} of {all} ({:.0}%)", 100.0 * count as f64 / all as f64))
}
