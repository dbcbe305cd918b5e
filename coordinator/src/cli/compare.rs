//! `case2code compare`: tests whether two evaluations differ by more than chance.

use std::path::PathBuf;

use clap::Args;
use evaluate::compare::compare;
use runtime::error::Failure;

use crate::command::print;

#[derive(Debug, Args)]
pub(crate) struct CompareArgs {
    /// Output folder of `eval` or `benchmark`
    #[arg(value_name = "A")]
    first: PathBuf,
    /// Output folder of the second evaluation, with the same tasks
    #[arg(value_name = "B")]
    second: PathBuf,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl CompareArgs {
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let comparison = compare(&self.first, &self.second)?;
        if self.json {
            return print(&format!("{:#}\n", serde_json::json!(comparison)));
        }
        print(&comparison.to_string())
    }
}
