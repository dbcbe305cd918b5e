//! `case2code assemble OUT --out OUT2`: makes samples again from the saved records of a run.

use std::path::Path;

use dataset::{
    assemble::{AssembleSettings, Assembler},
    shard::{ShardSummary, Target, write_parts},
    stages,
};
use runtime::{error::Failure, format::FORMAT};
use serde_json::{Value, json};

use crate::{
    finish,
    identity::{self, to_map},
    resume::saved,
    run_status::{RunStatus, unix_time},
    sink::output_folder::OutputFolder,
};

/// Makes samples from the run in `from` and writes them to `out`. The default `seed` is that of the run.
pub fn reassemble(from: &Path, out: &Path, settings: &AssembleSettings, seed: Option<u64>) -> Result<(), Failure> {
    let status = RunStatus { started_unix_s: unix_time(), ..RunStatus::default() };
    let run = finish::read_run_json(from)?;
    let seed = seed.or_else(|| run["identity"]["seed"].as_u64()).unwrap_or(0);
    let assembler = Assembler::new(settings, seed)?;
    let parts = stages::outcome_parts(from)?;
    if parts.is_empty() {
        return Err(Failure::Usage(format!("{} holds no records", from.join(stages::FOLDER).display())));
    }
    let mut identity = to_map(run["identity"].clone());
    identity.extend(identity::of_samples(settings));
    identity.insert("seed".into(), json!(seed));
    let folder = OutputFolder::open(out)?;
    // Formats 1 and 2 lack some settings. They cannot have differed.
    let mut comparable = identity.clone();
    if finish::read_run_json(out).is_ok_and(|before| saved::format_of(&before["identity"]) < FORMAT) {
        comparable.retain(|key, _| run["identity"].get(key).is_some());
    }
    if !folder.is_finished(&comparable, None)? {
        if finish::is_unfinished(out) {
            return Err(Failure::Usage(format!("--out {}: {}", out.display(), finish::UNFINISHED)));
        }
        finish::write_initial_card(out)?;
        let mut summaries: Vec<ShardSummary> = Vec::new();
        for (shard, part) in parts {
            let target = Target { out, shard, keep_stages: false };
            summaries.push(write_parts(target, stages::records(&part)?, &assembler)?);
        }
        let usage = Some(run["usage"].clone()).filter(|usage| !usage.is_null());
        finish::write_results(
            out,
            out,
            &Value::Object(identity),
            &saved::versions_after(&run),
            usage,
            &ShardSummary::sum(&summaries),
            &status,
        )?;
    }
    Ok(folder.remove_state().map_err(anyhow::Error::from)?)
}
