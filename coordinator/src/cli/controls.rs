//! The hidden command `case2code controls`. It is no part of the public interface.
//!
//! The training recipe of the Python package trains a control model on prompts whose outputs are shuffled. It calls this
//! command to have those prompts rendered.

use std::{
    io::{BufWriter, Write, stdin, stdout},
    path::PathBuf,
};

use assemble::control::Controls;
use runtime::error::Failure;

#[derive(Debug, clap::Args)]
pub(super) struct ControlsArgs {
    /// The file with which the prompts were worded
    #[arg(long, value_name = "FILE")]
    wording: Option<PathBuf>,
}

impl ControlsArgs {
    pub fn run(self) -> Result<(), Failure> {
        let controls = Controls::new(self.wording.as_deref())?;
        Ok(answer_lines(&controls)?)
    }
}

/// Reads a request in JSON from each line of stdin, and prints its pair of prompts, or null if it has none.
fn answer_lines(controls: &Controls) -> anyhow::Result<()> {
    let mut out = BufWriter::new(stdout().lock());
    for line in stdin().lines() {
        let pair = serde_json::from_str(&line?).ok().and_then(|request| controls.pair(&request));
        writeln!(out, "{}", serde_json::to_string(&pair)?)?;
    }
    Ok(out.flush()?)
}
