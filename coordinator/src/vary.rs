//! `case2code vary`: further variants of the functions with switches in some datasets, without a model.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    ops::RangeInclusive,
    path::PathBuf,
    sync::Arc,
};

use assemble::{AssembleSettings, Assembler, variants::of_variant};
use clap::Args;
use collect::InputIdentity;
use dataset::{input::Dataset, output::Layout};
use evaluate::runner::{NotRun, ProgramRunner};
use futures_util::{StreamExt, stream};
use python::switches::Switched;
use records::{
    Sample,
    variants::{Setting, Variant},
};
use review::switched::{SEEDS, calls_of};
use runtime::{
    error::Failure,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
    print_note,
    random::Random,
    shutdown::unless_stopped,
};
use sandbox::{ExecSettings, Executor};
use select::{Counts, Step, output::Output, pages};
use serde_json::json;
use variants::{Progress, Varier, order};

use crate::{
    command::{Context, download},
    identity,
};

/// A function makes at most so many variants before the next one has its turn. This bounds the memory.
const VARIANTS_PER_TURN: usize = 32;

#[derive(Debug, Args)]
pub(crate) struct VaryArgs {
    /// Samples from `run --derive --variants`. No variant that one of them has is made again
    #[arg(id = "datasets", value_name = "DATASET", required = true)]
    inputs: Vec<PathBuf>,
    /// Output folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Number of variants in all. The functions share it evenly
    #[arg(id = "variant_count", long = "n", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// How many rules are on in each variant: a number, or a range such as 2-4. More make it harder
    #[arg(long, value_name = "N|A-B", default_value = "1-16", value_parser = range)]
    rules: RangeInclusive<u32>,
    /// Seed for the choice of variants, their examples and their wording
    #[arg(long, default_value_t = 0)]
    seed: u64,
    #[command(flatten)]
    assemble: AssembleSettings,
    #[command(flatten)]
    exec: ExecSettings,
}

fn range(text: &str) -> Result<RangeInclusive<u32>, &'static str> {
    let (first, last) = text.split_once("..").or_else(|| text.split_once('-')).unwrap_or((text, text));
    let range = first.trim().parse().ok().zip(last.trim().parse().ok()).map(|(first, last)| first..=last);
    range.filter(|it: &RangeInclusive<u32>| !it.is_empty()).ok_or("write a number such as 3, or a range such as 2-4")
}

/// A function with switches.
struct Source {
    /// One of its samples, without prompt and examples.
    shared: Sample,
    switched: Switched,
    is_for_validation: bool,
    /// The settings that the inputs have.
    taken: HashSet<Setting>,
    progress: Progress,
    is_exhausted: bool,
}

/// The functions of the datasets, in the order of their first samples.
fn sources_of(datasets: &[Dataset]) -> Result<Vec<Source>, Failure> {
    let (mut sources, mut places, mut ids, mut others) = (Vec::<Source>::new(), HashMap::new(), HashSet::new(), 0);
    for sample in datasets.iter().flat_map(Dataset::samples) {
        let (sample, is_for_validation) = sample?;
        let (Some(code), Some(_)) = (&sample.traits.switched_code, &sample.traits.generator) else {
            others += 1;
            continue;
        };
        let place = *places.entry(blake3::hash(code.as_bytes())).or_insert(sources.len());
        if place == sources.len() {
            let switched = Switched::read(code)
                .map_err(|problem| Failure::Usage(format!("{}: `switched_code`: {problem}", sample.id)))?;
            // Two runs may have given one id to different functions.
            let id = sample.function_id();
            let id = if ids.insert(id.to_owned()) { id.to_owned() } else { format!("{id}@{place}") };
            let shared = Sample {
                id,
                traits: sample.traits.clone(),
                meta: sample.meta.clone(),
                provenance: sample.provenance.clone(),
                ..Sample::default()
            };
            sources.push(Source {
                shared,
                switched,
                is_for_validation,
                taken: HashSet::new(),
                progress: Progress::default(),
                is_exhausted: false,
            });
        }
        let Source { switched, taken, .. } = &mut sources[place];
        let values = sample
            .traits
            .switches
            .as_ref()
            .ok_or_else(|| Failure::Usage(format!("{}: the column `switches` is empty", sample.id)))?;
        let on = switched
            .switches
            .iter()
            .enumerate()
            .filter(|(_, it)| values.get(&it.name).is_some_and(|is_on| *is_on == true));
        taken.insert(on.map(|(bit, _)| 1 << bit).sum());
    }
    if sources.is_empty() {
        return Err(Failure::Usage("no sample has `switched_code` and `generator`; `case2code run INPUT --derive --variants N` makes such samples".into()));
    }
    if others > 0 {
        print_note!("{others} samples are no variants, and are not used");
    }
    Ok(sources)
}

impl VaryArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download(&mut self.inputs, remote::Needed::Samples, context).await?;
        let assembler = Assembler::new(&self.assemble, self.seed)?;
        let datasets: Vec<Dataset> =
            self.inputs.iter().map(|path| Dataset::open_finished(path)).collect::<Result<_, _>>()?;
        let mut sources = tokio::task::block_in_place(|| sources_of(&datasets))?;
        let imports = Vec::from_iter(datasets.iter().flat_map(|it| it.identity.imports.clone()));
        let files = Vec::from_iter(datasets.iter().flat_map(|it| &it.files).map(|file| file.path.clone()));
        let layout = Layout::of(&self.assemble);
        let identity = Identity::new(json!({
            "command": "vary", "inputs": InputIdentity::of_files(&files)?, "n": self.count, "rules": self.rules,
            "seed": self.seed, "derive": 1, "imports": imports, "first_format": layout.first_format,
        }))?;
        let identity = identity.with(identity::of_samples(&self.assemble)?)?;
        let Some(folder) = OutputFolder::open(&self.out, Command::Select)?.resume(&identity)? else { return Ok(()) };
        let executor = Arc::new(Executor::start(&self.exec.clone().with_imports(&imports)).await?);
        folder.begin(&identity)?;
        let output = Output::new(&self.out, layout, false)?;
        let counts = unless_stopped(&context.stop, self.write(&mut sources, &executor, &assembler, output)).await;
        executor.shutdown().await;
        let run = Manifest::new(identity, counts?);
        folder.finish(&run, &pages::report(&run, &self.out)?, &pages::card(&run, layout, &self.out)?)?;
        print_note!("{}\nreport: {}", run.counts, self.out.join("report.html").display());
        Ok(())
    }

    async fn write(
        &self,
        sources: &mut [Source],
        executor: &Arc<Executor>,
        assembler: &Assembler,
        mut output: Output,
    ) -> Result<Counts, Failure> {
        let (runner, mut counts) = (ProgramRunner::local(Arc::clone(executor)), Counts::default());
        let (mut left, mut bar) = (self.count as usize, runtime::progress::Progress::start("variants"));
        while left > 0 && sources.iter().any(|it| !it.is_exhausted) {
            let mut active: Vec<&mut Source> = sources.iter_mut().filter(|it| !it.is_exhausted).collect();
            Random::new(self.seed, "turns").shuffle(&mut active);
            let (share, extra) = (left / active.len(), left % active.len());
            let turns = active
                .into_iter()
                .enumerate()
                .map(|(at, source)| (source, (share + usize::from(at < extra)).min(VARIANTS_PER_TURN)));
            let turns = turns
                .filter(|(_, count)| *count > 0)
                .map(|(source, count)| self.take_turn(source, count, executor, &runner));
            let mut turns = stream::iter(turns).buffered(2 * executor.slots());
            while let Some(turn) = turns.next().await {
                let (source, variants) = turn?;
                left -= variants.len();
                for mut sample in
                    variants.iter().flat_map(|it| of_variant(&source.shared, &source.switched, it, assembler))
                {
                    sample.provenance.extend([
                        ("run_seed".to_owned(), json!(self.seed)),
                        ("python".to_owned(), json!(executor.info().python)),
                    ]);
                    let id = sample.id.clone();
                    counts.add(&sample, &id, source.is_for_validation);
                    output.add(sample, id, source.is_for_validation)?;
                }
                bar.update(self.count - left as u64, self.count, String::new());
            }
        }
        output.finish()?;
        let mut skipped = BTreeMap::new();
        for (skip, count) in sources.iter().flat_map(|it| &it.progress.skipped) {
            *skipped.entry(skip.describe()).or_default() += count;
        }
        counts.items = counts.samples + skipped.values().sum::<u64>();
        counts.removed = skipped.into_iter().map(|(why, rows)| Step { rows, ..Step::new(why) }).collect();
        if left > 0 {
            tracing::warn!(
                "the functions have only {} further variants with these --rules, and --n asks for {}",
                self.count - left as u64,
                self.count
            );
        }
        Ok(counts)
    }

    async fn take_turn<'s>(
        &self,
        source: &'s mut Source,
        count: usize,
        executor: &Executor,
        runner: &ProgramRunner,
    ) -> Result<(&'s Source, Vec<Variant>), Failure> {
        let Source { shared, switched, taken, progress, .. } = source;
        let generator = shared.traits.generator.as_deref().unwrap_or_default();
        let draws = runner.draw("", generator, SEEDS, false).await?.ok_or(NotRun::SandboxFailed)?;
        let variants = match draws.and_then(|draws| calls_of(draws, switched)) {
            Ok(calls) => {
                let mut order = order::in_turns(switched, &self.rules, &mut Random::new(self.seed, &shared.id));
                order.retain(|setting| !taken.contains(setting));
                let made =
                    Varier::new(executor, &shared.id, switched, &calls).make(&order, count, self.seed, progress).await;
                made.map_err(|error| Failure::Unavailable(error.to_string()))?
            }
            Err(problem) => {
                tracing::warn!(
                    id = shared.id,
                    "a function gives no variants, because its generator is of no use: {problem}"
                );
                Vec::new()
            }
        };
        source.is_exhausted = variants.len() < count;
        Ok((source, variants))
    }
}
