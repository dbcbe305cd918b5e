//! The summary of an evaluation, `summary.json`. The same evaluation always gives the same file.
//!
//! The field names call the excluded inputs "set aside".

use std::{collections::BTreeMap, fmt};

use records::SandboxInfo;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    format::FORMAT,
    published::RawVerdict,
    reference::{ExcludedInputs, Exclusion},
    scores::{
        Totals, count_each, list_counts,
        pass_at_k::{Score, Scoring, pass_at_k},
    },
    verdict::{CleanVerdict, JudgedItem, Verdict},
};

const RAW_VERDICTS: [RawVerdict; 5] =
    [RawVerdict::Correct, RawVerdict::Wrong, RawVerdict::NoOutput, RawVerdict::Truncated, RawVerdict::Missing];
const CLEAN_VERDICTS: [CleanVerdict; 3] = [CleanVerdict::Correct, CleanVerdict::Wrong, CleanVerdict::Unscoreable];

/// The kinds of verdicts, each with a function that says whether the answer is correct. The function returns `None` if
/// the item has no scoreable input for that kind of verdict.
#[expect(clippy::type_complexity, reason = "it is used only here")]
pub const VERDICT_KINDS: [(&str, fn(&Verdict) -> Option<bool>); 4] = [
    ("raw", |verdict| Some(verdict.raw == RawVerdict::Correct)),
    ("clean", |verdict| verdict.clean.is_correct()),
    ("shown", |verdict| verdict.shown.is_correct()),
    ("held_out", |verdict| verdict.held_out.is_correct()),
];

/// pass@k for one k, by each kind of verdict.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Scores {
    /// By raw verdict, over all items.
    pub raw: Score,
    /// By clean verdict, over all items with a scoreable input.
    pub clean: Score,
    /// By clean verdict on shown inputs only.
    pub shown: Score,
    /// By clean verdict on held-out inputs only.
    pub held_out: Score,
}

/// How many inputs of each kind all items have together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputCounts {
    /// All inputs.
    pub all: usize,
    /// Inputs that a prompt shows.
    pub shown: usize,
    /// Inputs that are not shown themselves, but equal a shown one.
    pub repeats: usize,
    /// All other inputs.
    pub held_out: usize,
    /// Inputs that are excluded from scoring.
    pub set_aside: usize,
}

/// The content of `summary.json`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Summary {
    /// Version of the format of the evaluation.
    pub format: u64,
    /// Version of this program.
    pub version: String,
    /// The name of the model, or of the file with its answers.
    pub model: String,
    /// What has become of all attempts. The fields below leave out the items that the server has refused.
    pub result: Totals,
    /// Everything that the verdicts depend on.
    pub identity: Value,
    /// The sandbox in which the answers ran.
    pub sandbox: SandboxInfo,
    /// Number of items in the test set.
    pub items: usize,
    /// Number of completions that belong to these items.
    pub completions: usize,
    /// Number of ignored completions, which belong to no item.
    pub unknown: usize,
    /// Largest number of completions for one item. If an item has fewer completions, the rest get the verdict
    /// `missing`.
    pub completions_per_item: usize,
    /// Number of completions for each raw verdict.
    pub raw: BTreeMap<RawVerdict, usize>,
    /// Number of completions for each clean verdict.
    pub clean: BTreeMap<CleanVerdict, usize>,
    /// The scores for each k.
    pub pass_at: BTreeMap<usize, Scores>,
    /// Numbers of inputs.
    pub inputs: InputCounts,
    /// Number of excluded inputs for each reason.
    pub set_aside: BTreeMap<Exclusion, usize>,
    /// Number of items of which all inputs are excluded.
    pub items_set_aside: usize,
    /// The items with excluded inputs.
    pub aside: Vec<ExcludedInputs>,
}

impl Summary {
    /// Summarises the verdicts on all items.
    pub fn new(
        items: &[&JudgedItem],
        model: String,
        result: Totals,
        identity: Value,
        sandbox: SandboxInfo,
        unknown: usize,
        scoring: &Scoring,
    ) -> Self {
        let verdicts = || items.iter().flat_map(|item| &item.verdicts);
        let per_item = items.iter().map(|item| item.verdicts.len()).max().unwrap_or(0);

        Self {
            format: FORMAT,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            model,
            result,
            identity,
            sandbox,
            items: items.len(),
            completions: verdicts().filter(|verdict| verdict.raw != RawVerdict::Missing).count(),
            unknown,
            completions_per_item: per_item,
            raw: count_each(&RAW_VERDICTS, verdicts().map(|verdict| verdict.raw)),
            clean: count_each(&CLEAN_VERDICTS, verdicts().map(|verdict| verdict.clean)),
            pass_at: scoring.ks(per_item).into_iter().map(|k| (k, Scores::of(items, k))).collect(),
            inputs: InputCounts::of(items),
            set_aside: count_each(&[], items.iter().flat_map(|item| item.excluded.reasons.values().copied())),
            items_set_aside: items.iter().filter(|item| item.excluded.excludes_all_inputs()).count(),
            aside: items.iter().map(|item| item.excluded.clone()).filter(|item| !item.reasons.is_empty()).collect(),
        }
    }
}

impl Scores {
    /// Computes pass@k by each kind of verdict. Items on which a verdict cannot be given are left out of its score.
    fn of(items: &[&JudgedItem], k: usize) -> Self {
        let score = |is_correct: fn(&Verdict) -> Option<bool>| {
            // An item is void if the sandboxes failed on one of its programs.
            let judged = items.iter().filter(|item| !item.is_void).filter_map(|item| {
                let correct: Option<Vec<bool>> = item.verdicts.iter().map(is_correct).collect();
                Some((item.excluded.id.as_str(), correct?))
            });
            pass_at_k(&Vec::from_iter(judged), k)
        };

        let [raw, clean, shown, held_out] = VERDICT_KINDS.map(|(_, is_correct)| score(is_correct));
        Self { raw, clean, shown, held_out }
    }
}

impl InputCounts {
    fn of(items: &[&JudgedItem]) -> Self {
        let mut inputs = Self::default();
        for JudgedItem { excluded, .. } in items {
            inputs.all += excluded.inputs;
            inputs.shown += excluded.shown;
            inputs.held_out += excluded.held_out;
            inputs.set_aside += excluded.reasons.len();
        }
        inputs.repeats = inputs.all - inputs.shown - inputs.held_out;
        inputs
    }
}

/// Renders the summary as a few short tables.
impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { items, completions, completions_per_item, sandbox, inputs, .. } = self;
        writeln!(f, "{}", self.result)?;
        writeln!(f, "{items} items, {completions} completions, up to {completions_per_item} per item")?;
        writeln!(f, "Python {} ({})", sandbox.python, sandbox.backend)?;

        writeln!(f, "\n{:9}{:>23}{:>23}{:>23}{:>23}", "", "raw", "clean", "shown inputs", "held-out inputs")?;
        for (k, Scores { raw, clean, shown, held_out }) in &self.pass_at {
            writeln!(f, "{:9}{raw:>23}{clean:>23}{shown:>23}{held_out:>23}", format!("pass@{k}"))?;
        }

        if self.result.all != self.result.scored {
            writeln!(
                f,
                "pass@k and the verdicts below leave out items with a failed request. As published, an answer that a file lacks is wrong."
            )?;
        }

        writeln!(f, "\nraw verdicts    {}", counts(&self.raw))?;
        writeln!(f, "clean verdicts  {}", counts(&self.clean))?;
        let InputCounts { all, shown, repeats, held_out, set_aside } = inputs;
        writeln!(f, "inputs          {shown} shown, {held_out} held out, {repeats} equal to a shown one")?;
        writeln!(f, "not scoreable   {set_aside} of {all} inputs, and all inputs of {} items", self.items_set_aside)?;
        if *set_aside > 0 {
            writeln!(f, "                {}", counts(&self.set_aside))?;
        }
        Ok(())
    }
}

/// Lists counts by their names in `summary.json`.
fn counts(counts: &BTreeMap<impl Serialize, usize>) -> String {
    list_counts(json!(counts).as_object().into_iter().flatten())
}
