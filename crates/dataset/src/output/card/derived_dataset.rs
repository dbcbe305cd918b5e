//! Makes the dataset card for the commands `select`, `solve` and `vary`. Each command supplies its own text, and the
//! card lists the tables that the command has written.

use std::{fmt::Write, path::Path};

use records::{Rejection, Sample};
use runtime::{manifest::Manifest, output_folder::numbered_files};
use serde::Serialize;

use super::{ABOUT_DERIVED_FUNCTIONS, CITATION, TAGS, add_columns, sample_columns};
use crate::output::{
    Layout,
    answers::{Demonstration, Preference, ScoredAnswer, Transcript},
    columns::Column,
    credits::Credits,
    documents::{self, Document},
    features,
    rows::Row,
};

/// Returns a card with this title and text. The card describes each kind of table that has files in `out`.
///
/// # Errors
/// The folder cannot be read.
pub fn of_tables(
    run: &Manifest<impl Serialize>,
    layout: Layout,
    out: &Path,
    credits: &Credits,
    title: &str,
    text: &str,
) -> anyhow::Result<String> {
    let mut header = format!("---\npretty_name: {title}\n{}{TAGS}configs:\n", credits.header());

    let has_derived_functions = run.identity.derive > 0;
    let mut body =
        if has_derived_functions { [text.trim_end(), ABOUT_DERIVED_FUNCTIONS, "\n"].concat() } else { text.to_owned() };
    body += &credits.section();
    body += CITATION;

    let format = &run.identity.format;
    for config in CardConfiguration::all(layout, format) {
        let data_files = config.data_files(out)?;
        if data_files.is_empty() {
            continue;
        }

        header += &config.header_entry(format, &run.digest(), &data_files);
        add_columns(&mut body, config.name, config.folders[0], &config.columns)?;
    }

    Ok(header + "---\n" + &body)
}

/// A kind of table that the library `datasets` can load by its name.
struct CardConfiguration {
    name: &'static str,
    /// The folder of the training split, followed by that of the validation split if there can be one.
    folders: &'static [&'static str],
    columns: Vec<Column>,
}

impl CardConfiguration {
    fn all(layout: Layout, format: &str) -> [Self; 6] {
        let has_documents = format == documents::FORMAT;
        let columns = if has_documents { Document::columns(layout) } else { sample_columns(layout, format) };
        [
            Self { name: "samples", folders: Sample::FOLDERS, columns },
            Self::of::<Demonstration>("sft", layout),
            Self::of::<Preference>("dpo", layout),
            Self::of::<Transcript>("transcripts", layout),
            Self::of::<ScoredAnswer>("answers", layout),
            Self::of::<Rejection>("rejected", layout),
        ]
    }

    fn of<R: Row>(name: &'static str, layout: Layout) -> Self {
        Self { name, folders: R::FOLDERS, columns: R::columns(layout) }
    }

    /// Returns the entries of `data_files` for the splits that have shard files in `out`.
    fn data_files(&self, out: &Path) -> anyhow::Result<String> {
        let mut entries = String::new();
        for (folder, split) in self.folders.iter().zip(["train", "validation"]) {
            let shard_files = numbered_files(&out.join(folder), &["parquet", "jsonl"])?;
            if !shard_files.is_empty() {
                writeln!(entries, "  - split: {split}\n    path: {folder}/*")?;
            }
        }
        Ok(entries)
    }

    /// Returns the entry of `configs` in the header.
    fn header_entry(&self, format: &str, digest: &str, data_files: &str) -> String {
        let name = self.name;
        let default = if name == "samples" { "  default: true\n" } else { "" };
        let features = if self.needs_features(format) { features::declaration(&self.columns) } else { String::new() };

        format!("- config_name: {name}\n{default}  description: run {digest}\n{features}  data_files:\n{data_files}")
    }

    /// Whether the header declares the types of the columns. See [`features`].
    fn needs_features(&self, format: &str) -> bool {
        match self.name {
            "transcripts" => true,
            // The format `reference` is JSON Lines too. But its samples may have further columns that the card does
            // not know, so their types are not declared.
            "samples" => format == "jsonl" || format == documents::FORMAT,
            _ => format == "jsonl" || format == "reference",
        }
    }
}
