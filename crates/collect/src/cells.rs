//! The JSON of a notebook.

use serde::Deserialize;
use serde_json::Value;

/// Outputs are left out, so their size does not count.
#[derive(Deserialize)]
pub(super) struct Notebook {
    cells: Option<Vec<Cell>>,
    /// Format 3 has its cells here.
    #[serde(default)]
    worksheets: Vec<Notebook>,
    #[serde(default)]
    metadata: Value,
}

#[derive(Deserialize)]
struct Cell {
    cell_type: String,
    /// A text, or a list of lines.
    #[serde(default, alias = "input")]
    source: Value,
}

impl Notebook {
    /// `None` if the text is no notebook.
    pub fn in_text(text: &str) -> Option<Self> {
        let text = text.trim_start_matches('\u{feff}').trim_start();
        text.starts_with('{').then(|| serde_json::from_str(text).ok())?.filter(Self::has_cells)
    }

    pub fn has_cells(&self) -> bool {
        self.cells.is_some() || !self.worksheets.is_empty()
    }

    /// The cells with text, as comments. They may name a licence.
    pub fn prose(&self) -> String {
        let texts = self.cells.iter().flatten().filter(|cell| cell.cell_type != "code");
        let field = self.metadata["license"].as_str().map(|name| format!("License: {name}"));
        let texts = texts.map(|cell| text_of(&cell.source)).chain(field);
        texts.map(|text| format!("# {}\npass\n", text.replace('\n', "\n# "))).collect()
    }

    pub fn into_source_with_prose(self) -> String {
        self.prose() + &String::from_iter(self.code_cells().into_iter().map(|(_, code)| code + "\n"))
    }

    pub fn other_language(&self) -> Option<&str> {
        let language =
            self.metadata["language_info"]["name"].as_str().or(self.metadata["kernelspec"]["language"].as_str());
        language.filter(|it| !it.is_empty() && !it.to_ascii_lowercase().contains("python"))
    }

    /// The version that has run a notebook counts more than the kernel that it names.
    pub fn is_python_2(&self) -> bool {
        match self.metadata["language_info"]["version"].as_str().filter(|version| !version.is_empty()) {
            Some(version) => version.starts_with("2."),
            None => self.metadata["kernelspec"]["name"] == "python2",
        }
    }

    /// Each with its number among all cells.
    pub fn code_cells(self) -> Vec<(usize, String)> {
        let cells = self.cells.into_iter().chain(self.worksheets.into_iter().filter_map(|sheet| sheet.cells)).flatten();
        (1..)
            .zip(cells)
            .filter(|(_, cell)| cell.cell_type == "code")
            .map(|(at, cell)| (at, text_of(&cell.source)))
            .collect()
    }
}

fn text_of(source: &Value) -> String {
    match source {
        Value::Array(lines) => lines.iter().filter_map(Value::as_str).collect(),
        other => other.as_str().unwrap_or_default().to_owned(),
    }
}
