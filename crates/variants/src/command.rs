//! `case2code vary`: makes samples without a model, from functions with switches.
//!
//! The starter set is a collection of such functions that is built into the program.

use std::{
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

use assemble::{AssembleSettings, Assembler};
use collect::InputIdentity;
use dataset::output::Layout;
use records::Sample;
use reward::runner::ProgramRunner;
use runtime::{
    command::{Context, print},
    error::Failure,
    format::VERSION,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
    print_note,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use serde_json::{Value, json};

use crate::{
    form::Form,
    lab::{Lab, Workshop},
    output::{self, VariantCounts},
    pages,
    sequence::Sequence,
    source::VariantSource,
    starter::{self, Split},
    user_input::Inputs,
};

/// The flags of `vary`. All paths are local.
pub struct VaryCommand<'a> {
    /// Python files, folders of them, or datasets. Without any, the functions are those of the starter set.
    pub inputs: &'a [PathBuf],
    /// The split of the starter set that is taken without `inputs`.
    pub starter_split: Split,
    /// The form of the prompts.
    pub form: Form,
    /// The output folder.
    pub out: &'a Path,
    /// The number of variants.
    pub count: u64,
    /// The index of the first variant.
    pub start: u64,
    /// How many rules are on in each variant.
    pub rules: RangeInclusive<u32>,
    /// The seed for the order of the variants, their examples and their wording.
    pub seed: u64,
    /// How the samples are worded and written.
    pub assemble: &'a AssembleSettings,
    /// What the output's identity says about `assemble`.
    pub assemble_identity: Identity,
    /// The sandboxes.
    pub exec: &'a ExecSettings,
}

impl VaryCommand<'_> {
    /// Makes the variants, writes them, and prints a summary.
    pub async fn run(&self, context: &Context) -> Result<(), Failure> {
        let assembler = Assembler::new(self.assemble, self.seed)?;
        let inputs = Inputs::open(self.inputs)?;
        let (functions, function_identity) = tokio::task::block_in_place(|| self.functions(&inputs))?;
        let imports = Vec::from_iter(inputs.datasets.iter().flat_map(|dataset| dataset.identity.imports.clone()));

        let identity = self.identity(&inputs, function_identity, &imports)?;
        let folder = OutputFolder::open(self.out, Command::Vary)?;
        let identity = identity.with(&self.assemble_identity)?.continuing(folder.saved_identity())?;
        let Some(folder) = folder.resume(&identity)? else { return Ok(()) };

        let runner = ProgramRunner::start_local(&self.exec.clone().with_imports(&imports), &context.telemetry).await?;
        let lab = Lab::default();
        let workshop = Workshop { runner: &runner, lab: &lab };
        let sequence = Sequence::new(workshop, &functions, self.rules.clone(), self.form, &assembler);
        let counts = unless_stopped(&context.stop, self.write(&sequence, &folder, &identity)).await;
        runner.shutdown().await;

        self.finish(folder, &Manifest::new(identity, counts?))
    }

    /// Returns the functions to vary, and a JSON value that identifies them, so that a restart can detect changed
    /// input.
    fn functions(&self, inputs: &Inputs) -> Result<(Vec<VariantSource>, Value), Failure> {
        if self.inputs.is_empty() {
            let name = match self.starter_split {
                Split::Train => "starter_set",
                Split::Validation => "validation",
                Split::HeldOut => "held_out",
            };
            return Ok((starter::functions(self.starter_split, self.form.size()), json!({ name: VERSION })));
        }

        let sample_files = inputs.datasets.iter().flat_map(|dataset| &dataset.files);
        let tables = Vec::from_iter(sample_files.map(|file| file.path.clone()));
        let mut identity = if tables.is_empty() { json!({}) } else { json!(InputIdentity::of_files(&tables)?) };
        for file in &inputs.files {
            identity[format!("the text of {}", file.path)] = json!(blake3::hash(file.text.as_bytes()).to_hex()[..8]);
        }
        Ok((inputs.sources()?, identity))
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
            "size": self.form.size(),
            "hide_rules": self.form == Form::Unlisted,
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
        let layout = Layout::of(self.assemble).for_run(identity);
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
        let layout = Layout::of(self.assemble).for_run(&run.identity);
        folder.finish(run, &pages::report(run, self.out)?, &pages::card(run, layout, self.out)?)?;

        let out = self.out.display();
        let report = self.out.join("report.html");
        print_note!("{}\nreport: {}\nto read them: case2code view {out}", run.counts, report.display());
        Ok(())
    }
}

fn print_first_sample(sample: &Sample) -> Result<(), Failure> {
    print(&format!("The first sample:\n\n{}\n{}\n\n", sample.prompt, sample.completion.trim_end()))
}
