//! Writes `README.md` of an output folder, the dataset card.
//!
//! The YAML header of a card lists configurations, such as `samples` and `rejected`. Each tells the library `datasets`
//! which files to load. The text below the header describes the dataset for people.
//!
//! [`render`] makes the card of a run, and [`of_tables`] that of the commands that derive a dataset from another one. This
//! file has the texts that both kinds of card share.

mod derived_dataset;
mod run;

use std::fmt::{self, Write};

use records::Sample;

pub use self::{derived_dataset::of_tables, run::render};
use super::{
    Format, Layout,
    columns::{Column, DIFFICULTY, LEGACY},
    recipes::recipe,
    rows::Row,
};

/// The lines of a card's header by which the Hugging Face Hub lists a dataset.
const TAGS: &str = "task_categories:\n- text-generation\ntags:\n- code\n- synthetic\n";

/// The paragraph of a card whose functions were written by a model.
const ABOUT_DERIVED_FUNCTIONS: &str = "

A model wrote the functions whose `level` is above 0. Each is derived from the code that `parent` names, and has its licence.
A trained model has shown only the effect of the small built-in tasks. Unless you train with episodes, leave out the rows with `episodes_only`.";

/// The paragraph of a card whose samples were read before their run had ended.
pub const ABOUT_SNAPSHOT: &str = "\n\nSamples were taken from an unfinished run, so its later ones are missing.";

const CITATION: &str = "
## Citation

The method is from [Case2Code: Scalable Synthetic Data for Code Generation](https://arxiv.org/abs/2407.12504), by Yunfan Shao
and others (2024). These samples were made with Case2Code Fleet, and are not the authors' dataset.
";

/// Returns a sentence and a snippet that show how the library TRL trains on samples with this layout.
pub fn for_trl(layout: Layout) -> String {
    let (condition, preparation) = if layout.format == Format::Reference {
        ("once `output` is renamed", r#".rename_column("output", "completion")"#)
    } else if layout.legacy_columns {
        ("without the legacy columns", r#".select_columns(["prompt", "completion"])"#)
    } else {
        ("as they are", "")
    };

    let snippet = recipe("sft").replace("train_dataset=samples", &format!("train_dataset=samples{preparation}"));
    format!("TRL takes the samples {condition}:\n\n{snippet}")
}

/// Returns a paragraph that says how many samples are variants, and of how many functions. It is empty if `functions`
/// is 0.
pub fn about_variants(functions: u64, samples: u64) -> String {
    if functions == 0 {
        return String::new();
    }
    format!(
        "\n\n{samples} samples are variants of {functions} functions with switches. The variants of a function share most of their \
         code, so they are no substitute for more functions. `select --max-per-function N` keeps at most N of each."
    )
}

/// Returns the columns that the files of samples have. `format` is the name of their file format.
fn sample_columns(layout: Layout, format: &str) -> Vec<Column> {
    let mut columns = Sample::columns(layout);
    if format != Format::Reference.as_str() {
        return columns;
    }

    // The format of the paper has only an id, a prompt and an output.
    let [output, _messages] = LEGACY;
    columns.retain(|column| ["id", "prompt"].contains(&column.name));
    columns.push(Column { description: "the answer", ..output });
    if layout.has_difficulty {
        columns.extend(DIFFICULTY);
    }
    columns
}

/// Adds a section that describes the columns of a configuration.
fn add_columns(card: &mut String, config: &str, folder: &str, columns: &[Column]) -> fmt::Result {
    write!(card, "\n## Columns of `{config}` (`{folder}/`)\n\n| column | type | description |\n| --- | --- | --- |\n")?;
    for Column { name, column_type, description, .. } in columns {
        writeln!(card, "| `{name}` | {} | {description} |", column_type.name_in_card())?;
    }
    Ok(())
}
