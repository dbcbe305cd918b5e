//! `case2code vary`: makes samples without a model, from functions with switches.
//!
//! The starter set is a collection of such functions that is built into the program.

use std::{ops::RangeInclusive, path::PathBuf};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use collect::InputIdentity;
use dataset::output::Layout;
use evaluate::runner::ProgramRunner;
use records::Sample;
use runtime::{
    error::Failure,
    format::VERSION,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
    print_note,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use serde_json::{Value, json};
use variants::{
    Lab, Workshop,
    form::{Form, Size},
    output::{self, VariantCounts},
    pages,
    sequence::Sequence,
    source::VariantSource,
    starter::{self, Split},
    user_input::Inputs,
};

use crate::{
    command::{Context, download, print},
    identity,
};

#[derive(Debug, Args)]
pub(crate) struct VaryArgs {
    /// Python files that each have a function with switches, folders of such files, or samples from `run --derive
    /// --variants`. No variant that these samples have is made again [default: the starter set, which is built in]
    #[arg(id = "datasets", value_name = "DATASET")]
    inputs: Vec<PathBuf>,
    /// Take the functions that the starter set holds out for `benchmark`, in place of those for training
    #[arg(long, conflicts_with = "datasets")]
    from_held_out: bool,
    /// Take the functions that the starter set keeps for validation, in place of those for training
    #[arg(long, conflicts_with_all = ["datasets", "from_held_out"])]
    from_validation: bool,
    /// The size of the tasks. For a DATASET, it only decides how short the prompts are
    #[arg(long, value_enum, default_value_t = Size::Normal)]
    size: Size,
    /// With `--size small`, show only the signature and the examples, without the list of rules
    #[arg(long, conflicts_with = "distractors")]
    hide_rules: bool,
    /// Output folder
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Number of variants in all. The functions share it evenly
    #[arg(id = "variant_count", long = "n", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Start at the variant with this index, from 0. Pass the number of earlier variants to get only new ones
    #[arg(long, value_name = "K", default_value_t = 0)]
    start: u64,
    /// How many rules are on in each variant: a number, or a range such as 2-4. More make it harder
    #[arg(long, value_name = "N|A-B", default_value = "1-16", value_parser = rule_range)]
    rules: RangeInclusive<u32>,
    /// Seed for the order of the variants, their examples and their wording. All seeds draw from the same variants
    #[arg(long, default_value_t = 0)]
    seed: u64,
    #[command(flatten)]
    assemble: AssembleSettings,
    #[command(flatten)]
    exec: ExecSettings,
}

/// Parses the value of `--rules`, which is `N`, `A-B` or `A..B`.
pub(crate) fn rule_range(text: &str) -> Result<RangeInclusive<u32>, &'static str> {
    const ADVICE: &str = "write a number such as 3, or a range such as 2-4";

    let (first, last) = text.split_once("..").or_else(|| text.split_once('-')).unwrap_or((text, text));
    let first: u32 = first.trim().parse().map_err(|_| ADVICE)?;
    let last: u32 = last.trim().parse().map_err(|_| ADVICE)?;
    if first <= last { Ok(first..=last) } else { Err(ADVICE) }
}

impl VaryArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let Some(form) = Form::new(self.size, !self.hide_rules) else {
            return Err(Failure::Usage("--hide-rules: only tasks of --size small are fair without their list".into()));
        };

        download(&mut self.inputs, remote::Needed::Samples, context).await?;
        let assembler = Assembler::new(&self.assemble, self.seed)?;
        let inputs = Inputs::open(&self.inputs)?;
        let (functions, function_identity) = tokio::task::block_in_place(|| self.functions(&inputs))?;
        let imports = Vec::from_iter(inputs.datasets.iter().flat_map(|dataset| dataset.identity.imports.clone()));

        let identity = self.identity(&inputs, function_identity, &imports)?;
        let folder = OutputFolder::open(&self.out, Command::Vary)?;
        let identity = identity.with(identity::of_samples(&self.assemble)?)?.continuing(folder.saved_identity())?;
        let Some(folder) = folder.resume(&identity)? else { return Ok(()) };

        let runner = ProgramRunner::start_local(&self.exec.clone().with_imports(&imports), &context.telemetry).await?;
        let lab = Lab::default();
        let workshop = Workshop { runner: &runner, lab: &lab };
        let sequence = Sequence::new(workshop, &functions, self.rules.clone(), form, &assembler);
        let counts = unless_stopped(&context.stop, self.write(&sequence, &folder, &identity)).await;
        runner.shutdown().await;

        self.finish(folder, &Manifest::new(identity, counts?))
    }

    /// Returns the functions to vary, and a JSON value that identifies them, so that a restart can detect changed
    /// input.
    fn functions(&self, inputs: &Inputs) -> Result<(Vec<VariantSource>, Value), Failure> {
        if self.inputs.is_empty() {
            let (split, name) = self.starter_split();
            return Ok((starter::functions(split, self.size), json!({ name: VERSION })));
        }

        let sample_files = inputs.datasets.iter().flat_map(|dataset| &dataset.files);
        let tables = Vec::from_iter(sample_files.map(|file| file.path.clone()));
        let mut identity = if tables.is_empty() { json!({}) } else { json!(InputIdentity::of_files(&tables)?) };
        for file in &inputs.files {
            identity[format!("the text of {}", file.path)] = json!(blake3::hash(file.text.as_bytes()).to_hex()[..8]);
        }
        Ok((inputs.sources()?, identity))
    }

    /// The chosen split of the starter set, and its name in `run.json`.
    fn starter_split(&self) -> (Split, &'static str) {
        if self.from_held_out {
            (Split::HeldOut, "held_out")
        } else if self.from_validation {
            (Split::Validation, "validation")
        } else {
            (Split::Train, "starter_set")
        }
    }

    /// The input and the settings that decide which variants are made.
    fn identity(&self, inputs: &Inputs, function_identity: Value, imports: &[String]) -> anyhow::Result<Identity> {
        // With `derive`, the dataset card says that a model has written functions. That holds for the starter set and for
        // the samples of `run --derive`, but not for the user's own Python files.
        let has_only_python_files = !inputs.files.is_empty() && inputs.datasets.is_empty();
        let derive = u32::from(!has_only_python_files);

        Identity::new(json!({
            "command": "vary",
            "functions": function_identity,
            "n": self.count,
            "start": self.start,
            "rules": self.rules,
            "seed": self.seed,
            "derive": derive,
            "imports": imports,
            "size": self.size,
            "hide_rules": self.hide_rules,
        }))
    }

    /// Makes the samples and writes them to the folder.
    async fn write(
        &self,
        sequence: &Sequence<'_>,
        folder: &OutputFolder,
        identity: &Identity,
    ) -> Result<VariantCounts, Failure> {
        sequence.check_files().await?;
        let end = self.end_of_variants(sequence).await?;

        folder.begin(identity)?;
        let layout = Layout::of(&self.assemble).for_run(identity);
        let counts = output::write(sequence, self.start..end, folder, layout, print_first_sample).await?;
        if counts.samples == 0 {
            return Err(Failure::Usage(counts.to_string()));
        }
        Ok(counts)
    }

    /// The index after the last variant to make. Warns if there are fewer variants than `--n`, and fails if there are none.
    async fn end_of_variants(&self, sequence: &Sequence<'_>) -> Result<u64, Failure> {
        let wanted_end = self.start.saturating_add(self.count);
        let end = sequence.length_up_to(wanted_end).await?;
        if end <= self.start {
            return Err(Failure::Usage(match end {
                0 => "no function has a further variant with so many --rules".into(),
                _ => format!("--start {}: the functions have only {end} variants with these --rules", self.start),
            }));
        }

        if end < wanted_end {
            let available = end - self.start;
            tracing::warn!("the functions have only {available} further variants, not {}", self.count);
        }
        Ok(end)
    }

    /// Finishes the folder and prints a summary.
    fn finish(&self, folder: OutputFolder, run: &Manifest<VariantCounts>) -> Result<(), Failure> {
        let layout = Layout::of(&self.assemble).for_run(&run.identity);
        folder.finish(run, &pages::report(run, &self.out)?, &pages::card(run, layout, &self.out)?)?;

        let out = self.out.display();
        let report = self.out.join("report.html");
        print_note!("{}\nreport: {}\nto read them: case2code view {out}", run.counts, report.display());
        Ok(())
    }
}

fn print_first_sample(sample: &Sample) -> Result<(), Failure> {
    print(&format!("The first sample:\n\n{}\n{}\n\n", sample.prompt, sample.completion.trim_end()))
}
