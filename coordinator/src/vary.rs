//! `case2code vary`: variants of functions with switches, without a model.

use std::{collections::BTreeMap, ops::RangeInclusive, path::PathBuf};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use collect::InputIdentity;
use dataset::{input::Dataset, output::Layout};
use evaluate::runner::ProgramRunner;
use futures_util::{StreamExt, stream};
use runtime::{
    error::Failure,
    format::VERSION,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
    print_note,
    random::Random,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use select::{Counts, Step, output::Output, pages};
use serde_json::json;
use variants::{
    Progress,
    source::{Source, Workshop},
    starter,
};

use crate::{
    command::{Context, download, print},
    identity,
};

/// A function makes at most so many variants before the next one has its turn. This bounds the memory.
const VARIANTS_PER_TURN: usize = 32;

#[derive(Debug, Args)]
pub(crate) struct VaryArgs {
    /// Samples from `run --derive --variants`. No variant that one of them has is made again [default: the starter
    /// set, which is built in]
    #[arg(id = "datasets", value_name = "DATASET")]
    inputs: Vec<PathBuf>,
    /// Take the 40 functions that the starter set holds out for `benchmark`, in place of the 140 for training
    #[arg(long, conflicts_with = "datasets")]
    from_held_out: bool,
    /// Take the 20 functions that the starter set keeps for validation, in place of the 140 for training
    #[arg(long, conflicts_with_all = ["datasets", "from_held_out"])]
    from_validation: bool,
    /// Output folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Number of variants in all. The functions share it evenly
    #[arg(id = "variant_count", long = "n", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// How many rules are on in each variant: a number, or a range such as 2-4. More make it harder
    #[arg(long, value_name = "N|A-B", default_value = "1-16", value_parser = rule_range)]
    rules: RangeInclusive<u32>,
    /// Seed for the choice of variants, their examples and their wording
    #[arg(long, default_value_t = 0)]
    seed: u64,
    #[command(flatten)]
    assemble: AssembleSettings,
    #[command(flatten)]
    exec: ExecSettings,
}

pub(crate) fn rule_range(text: &str) -> Result<RangeInclusive<u32>, &'static str> {
    let (first, last) = text.split_once("..").or_else(|| text.split_once('-')).unwrap_or((text, text));
    let range = first.trim().parse().ok().zip(last.trim().parse().ok()).map(|(first, last)| first..=last);
    range.filter(|it: &RangeInclusive<u32>| !it.is_empty()).ok_or("write a number such as 3, or a range such as 2-4")
}

/// A function, and how far it has got.
struct Turns {
    source: Source,
    progress: Progress,
    is_exhausted: bool,
}

impl VaryArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download(&mut self.inputs, remote::Needed::Samples, context).await?;
        let assembler = Assembler::new(&self.assemble, self.seed)?;
        let datasets: Vec<Dataset> =
            self.inputs.iter().map(|path| Dataset::open_finished(path)).collect::<Result<_, _>>()?;
        let files = Vec::from_iter(datasets.iter().flat_map(|it| &it.files).map(|file| file.path.clone()));
        let (sources, inputs) = match (datasets.is_empty(), self.from_held_out) {
            (true, true) => (starter::held_out(), json!({ "held_out": VERSION })),
            _ if self.from_validation => (starter::for_validation(), json!({ "validation": VERSION })),
            (true, false) => (starter::for_training(), json!({ "starter_set": VERSION })),
            _ => (tokio::task::block_in_place(|| Source::all_in(&datasets))?, json!(InputIdentity::of_files(&files)?)),
        };
        let imports = Vec::from_iter(datasets.iter().flat_map(|it| it.identity.imports.clone()));
        let layout = Layout::of(&self.assemble);
        let identity = Identity::new(json!({
            "command": "vary", "functions": inputs, "n": self.count, "rules": self.rules,
            "seed": self.seed, "derive": 1, "imports": imports, "first_format": layout.first_format,
        }))?;
        let identity = identity.with(identity::of_samples(&self.assemble)?)?;
        let Some(folder) = OutputFolder::open(&self.out, Command::Select)?.resume(&identity)? else { return Ok(()) };
        let runner = ProgramRunner::start_local(&self.exec.clone().with_imports(&imports), &context.telemetry).await?;
        folder.begin(&identity)?;
        let workshop = Workshop { runner: &runner, assembler: &assembler, seed: self.seed };
        let output = Output::new(&self.out, layout, false)?;
        let counts = unless_stopped(&context.stop, self.write(sources, workshop, output)).await;
        runner.shutdown().await;
        let run = Manifest::new(identity, counts?);
        if run.counts.samples == 0 {
            let skipped = if run.counts.items > 0 { format!(": {}", run.counts) } else { String::new() };
            let problem = "no function has a further variant with these --rules (most functions have 6 rules)";
            return Err(Failure::Usage(format!("{problem}{skipped}")));
        }
        folder.finish(&run, &pages::report(&run, &self.out)?, &pages::card(&run, layout, &self.out)?)?;
        let (out, report) = (self.out.display(), self.out.join("report.html"));
        print_note!("{}\nreport: {}\nto read them: case2code view {out}", run.counts, report.display());
        Ok(())
    }

    async fn write(&self, sources: Vec<Source>, workshop: Workshop<'_>, mut output: Output) -> Result<Counts, Failure> {
        let with_progress = |source| Turns { source, progress: Progress::default(), is_exhausted: false };
        let mut functions: Vec<Turns> = sources.into_iter().map(with_progress).collect();
        Random::new(self.seed, "turns").shuffle(&mut functions);
        let (mut counts, mut made) = (Counts::default(), 0);
        let mut bar = runtime::progress::Progress::start("variants");
        while made < self.count && functions.iter().any(|it| !it.is_exhausted) {
            let active: Vec<&mut Turns> = functions.iter_mut().filter(|it| !it.is_exhausted).collect();
            // The first variant is made alone, so that the user sees it at once.
            let (wanted, count) = (if made == 0 { 1 } else { (self.count - made) as usize }, active.len());
            let share =
                |at: usize| (wanted / count + usize::from(count - 1 - at < wanted % count)).min(VARIANTS_PER_TURN);
            let take_turn = async |(at, turns): (usize, &mut Turns)| {
                let variants = turns.source.vary(workshop, &self.rules, share(at), &mut turns.progress).await?;
                turns.is_exhausted = variants.len() < share(at);
                Ok::<_, Failure>((variants, turns.source.is_for_validation))
            };
            let turns = active.into_iter().enumerate().filter(|(at, _)| share(*at) > 0).map(take_turn);
            let mut turns = stream::iter(turns).buffered(2 * self.exec.slots());
            while let Some(turn) = turns.next().await {
                let (variants, is_for_validation) = turn?;
                made += variants.len() as u64;
                for sample in variants.into_iter().flatten() {
                    if counts.samples == 0 {
                        print(&format!(
                            "The first sample:\n\n{}\n{}\n\n",
                            sample.prompt,
                            sample.completion.trim_end()
                        ))?;
                    }
                    let id = sample.id.clone();
                    counts.add(&sample, &id, is_for_validation);
                    output.add(sample, id, is_for_validation)?;
                }
                bar.update(made, self.count, String::new());
            }
            drop(turns);
            // Whoever has had the smaller share gets the larger one next.
            functions.rotate_right(wanted % count);
        }
        output.finish()?;
        let mut skipped = BTreeMap::new();
        for (skip, count) in functions.iter().flat_map(|it| &it.progress.skipped) {
            *skipped.entry(skip.describe()).or_default() += count;
        }
        counts.items = counts.samples + skipped.values().sum::<u64>();
        counts.removed = skipped.into_iter().map(|(why, rows)| Step { rows, ..Step::new(why) }).collect();
        if (1..self.count).contains(&made) {
            tracing::warn!("the functions have only {made} further variants with these --rules, not {}", self.count);
        }
        Ok(counts)
    }
}
