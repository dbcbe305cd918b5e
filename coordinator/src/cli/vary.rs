//! `case2code vary`: makes samples without a model, from functions with switches.

use std::{ops::RangeInclusive, path::PathBuf};

use assemble::AssembleSettings;
use clap::Args;
use runtime::{
    command::Context,
    error::Failure,
    settings::{Subset, UnreadFlags},
};
use sandbox::ExecSettings;
use variants::{
    command::VaryCommand,
    form::{Form, Size},
    starter::Split,
};

use crate::command::download;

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
    pub(super) assemble: Subset<AssembleSettings, Self>,
    #[command(flatten)]
    exec: ExecSettings,
}

impl UnreadFlags for VaryArgs {
    const UNREAD: &[&str] = &["shown", "min-mutation-score", "max-output-chars"];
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

        let command = VaryCommand {
            inputs: &self.inputs,
            starter_split: self.starter_split(),
            form,
            out: &self.out,
            count: self.count,
            start: self.start,
            rules: self.rules,
            seed: self.seed,
            assemble: &self.assemble,
            assemble_identity: store::identity::of_samples(&self.assemble)?,
            exec: &self.exec,
        };
        command.run(context).await
    }

    fn starter_split(&self) -> Split {
        if self.from_held_out {
            Split::HeldOut
        } else if self.from_validation {
            Split::Validation
        } else {
            Split::Train
        }
    }
}
