//! `case2code vary`: variants of functions with switches, without a model.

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
    output::{self, Counts},
    pages,
    sequence::Sequence,
    source::Source,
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
    /// Begin with the variant that has this index, from 0. With the number of earlier ones, it gives only new variants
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

pub(crate) fn rule_range(text: &str) -> Result<RangeInclusive<u32>, &'static str> {
    let (first, last) = text.split_once("..").or_else(|| text.split_once('-')).unwrap_or((text, text));
    let range = first.trim().parse().ok().zip(last.trim().parse().ok()).map(|(first, last)| first..=last);
    range.filter(|it: &RangeInclusive<u32>| !it.is_empty()).ok_or("write a number such as 3, or a range such as 2-4")
}

impl VaryArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let unfair = || Failure::Usage("--hide-rules: only tasks of --size small are fair without their list".into());
        let form = Form::new(self.size, !self.hide_rules).ok_or_else(unfair)?;
        download(&mut self.inputs, remote::Needed::Samples, context).await?;
        let (assembler, inputs) = (Assembler::new(&self.assemble, self.seed)?, Inputs::open(&self.inputs)?);
        let (sources, functions) = tokio::task::block_in_place(|| self.sources(&inputs))?;
        let imports = Vec::from_iter(inputs.datasets.iter().flat_map(|it| it.identity.imports.clone()));
        // The card says then that a model has written functions.
        let derive = u32::from(inputs.files.is_empty() || !inputs.datasets.is_empty());
        let identity = Identity::new(json!({
            "command": "vary", "functions": functions, "n": self.count, "start": self.start, "rules": self.rules,
            "seed": self.seed, "derive": derive, "imports": imports,
            "size": self.size, "hide_rules": self.hide_rules,
        }))?;
        let folder = OutputFolder::open(&self.out, Command::Vary)?;
        let identity = identity.with(identity::of_samples(&self.assemble)?)?.continuing(folder.saved_identity())?;
        let layout = Layout::of(&self.assemble).for_run(&identity);
        let Some(folder) = folder.resume(&identity)? else { return Ok(()) };
        let runner = ProgramRunner::start_local(&self.exec.clone().with_imports(&imports), &context.telemetry).await?;
        let lab = Lab::default();
        let sequence =
            Sequence::new(Workshop { runner: &runner, lab: &lab }, &sources, self.rules.clone(), form, &assembler);
        let counts = unless_stopped(&context.stop, self.write(&sequence, &folder, &identity)).await;
        runner.shutdown().await;
        let run = Manifest::new(identity, counts?);
        folder.finish(&run, &pages::report(&run, &self.out)?, &pages::card(&run, layout, &self.out)?)?;
        let (out, report) = (self.out.display(), self.out.join("report.html"));
        print_note!("{}\nreport: {}\nto read them: case2code view {out}", run.counts, report.display());
        Ok(())
    }

    /// The functions, and what identifies them.
    fn sources(&self, inputs: &Inputs) -> Result<(Vec<Source>, Value), Failure> {
        let (split, name) = match (self.from_held_out, self.from_validation) {
            (true, _) => (Split::HeldOut, "held_out"),
            (_, true) => (Split::Validation, "validation"),
            _ => (Split::Train, "starter_set"),
        };
        if self.inputs.is_empty() {
            return Ok((starter::functions(split, self.size), json!({ name: VERSION })));
        }
        let tables = Vec::from_iter(inputs.datasets.iter().flat_map(|it| &it.files).map(|file| file.path.clone()));
        let mut identity = if tables.is_empty() { json!({}) } else { json!(InputIdentity::of_files(&tables)?) };
        for file in &inputs.files {
            identity[format!("the text of {}", file.path)] = json!(blake3::hash(file.text.as_bytes()).to_hex()[..8]);
        }
        Ok((inputs.sources()?, identity))
    }

    async fn write(
        &self,
        sequence: &Sequence<'_>,
        folder: &OutputFolder,
        identity: &Identity,
    ) -> Result<Counts, Failure> {
        sequence.check_files().await?;
        let wanted = self.start.saturating_add(self.count);
        let end = sequence.length_up_to(wanted).await?;
        if end <= self.start {
            return Err(Failure::Usage(match end {
                0 => "no function has a further variant with so many --rules".into(),
                _ => format!("--start {}: the functions have only {end} variants with these --rules", self.start),
            }));
        }
        if end < wanted {
            let made = end - self.start;
            tracing::warn!("the functions have only {made} further variants, not {}", self.count);
        }
        folder.begin(identity)?;
        let show =
            |it: &Sample| print(&format!("The first sample:\n\n{}\n{}\n\n", it.prompt, it.completion.trim_end()));
        let counts =
            output::write(sequence, self.start..end, folder, Layout::of(&self.assemble).for_run(identity), show)
                .await?;
        if counts.samples == 0 {
            return Err(Failure::Usage(counts.to_string()));
        }
        Ok(counts)
    }
}
