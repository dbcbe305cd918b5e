//! `case2code show`: prints what became of one function, or lists the functions that have a given name or come from a
//! given file.

use std::path::{Path, PathBuf};

use clap::Args;
use dataset::input::Dataset;
use runtime::{
    command::{Context, print},
    error::Failure,
    output_folder::{UNFINISHED, is_unfinished, shard_manifest},
};
use store::{destination::names::shard_of, items::item_keys, sink::manifest::Manifest, snapshot::Readable};

use crate::command::download;

#[derive(Debug, Args)]
pub(crate) struct ShowArgs {
    /// An output folder, one of its splits, or a table of samples
    #[arg(value_name = "DIR")]
    out: PathBuf,
    /// Id of a function or a sample, name of a function, or a file of the corpus [default: the first sample]
    #[arg(value_name = "ID", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    id: Option<String>,
}

impl ShowArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download([&mut self.out], remote::Needed::ToLookAt, context).await?;
        let readable = Readable::of(&self.out)?;
        let dataset = Dataset::open(&readable.path)?;

        match inspect::show::describe(&dataset, self.id.as_deref(), may_have_id)? {
            Some(text) => print(&text),
            None => Err(self.nothing_found(&readable)),
        }
    }

    fn nothing_found(&self, readable: &Readable) -> Failure {
        let problem = if readable.is_unfinished() || is_unfinished(&self.out) {
            format!("nothing matches so far; {UNFINISHED}")
        } else if let Some(id) = &self.id {
            format!(
                "there is no function or sample with the id, name or file `{id}`; `case2code view` searches all text"
            )
        } else {
            "the run has no samples".to_owned()
        };
        Failure::Usage(format!("{}: {problem}", self.out.display()))
    }
}

/// Whether a table of rejections may have this id. The manifest of the table's shard lists the hashes of its ids, so
/// the table need not be read. If the manifest is missing, or the table has changed since it was written, the result is
/// `true`.
fn may_have_id(out: &Path, table: &Path, id: &str) -> anyhow::Result<bool> {
    let name = table.strip_prefix(out)?.to_string_lossy();
    let Some(shard) = shard_of(&name) else { return Ok(true) };
    let Some(manifest) = Manifest::open(&shard_manifest::path(out, shard))? else { return Ok(true) };
    if !manifest.head.has_unchanged(out, &name) {
        return Ok(true);
    }

    // Only the hash of the id is used, so the other arguments do not matter.
    let id_hash = item_keys::key(id, "", false).id;
    Ok(manifest.items()?.iter().any(|item| item.key.id == id_hash))
}
