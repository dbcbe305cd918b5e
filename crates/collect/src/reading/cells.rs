//! Reads the cells and the metadata from the JSON of a Jupyter notebook.

use serde::Deserialize;
use serde_json::Value;

/// A notebook without the outputs of its cells. They are never kept, so their size does not count.
#[derive(Deserialize)]
pub(crate) struct Notebook {
    cells: Option<Vec<Cell>>,
    /// Version 3 of the notebook format has its cells in worksheets.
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

/// A cell with code.
pub(crate) struct CodeCell {
    /// Its number among all cells, from 1.
    pub number: usize,
    pub code: String,
}

impl Notebook {
    /// Returns `None` if the text is not a notebook.
    pub fn in_text(text: &str) -> Option<Self> {
        let text = runtime::text::without_mark(text).trim_start();
        if !text.starts_with('{') {
            return None;
        }
        serde_json::from_str(text).ok().filter(Self::has_cells)
    }

    pub fn has_cells(&self) -> bool {
        self.cells.is_some() || !self.worksheets.is_empty()
    }

    /// Returns the text cells and the licence in the metadata as Python comments, in which a licence can be searched for.
    pub fn prose(&self) -> String {
        let text_cells = self.cells.iter().flatten().filter(|cell| cell.cell_type != "code");
        let license_line = self.metadata["license"].as_str().map(|name| format!("License: {name}"));

        let texts = text_cells.map(Cell::text).chain(license_line);
        // `pass` ends each comment, so that two cells do not merge into one block of comments.
        texts.map(|text| format!("# {}\npass\n", text.replace('\n', "\n# "))).collect()
    }

    /// Returns the [`Self::prose`], followed by the code of all cells.
    pub fn into_source_with_prose(self) -> String {
        let mut source = self.prose();
        for cell in self.code_cells() {
            source.push_str(&cell.code);
            source.push('\n');
        }
        source
    }

    /// Returns the language of the notebook, if it names one that is not Python.
    pub fn other_language(&self) -> Option<&str> {
        let language =
            self.metadata["language_info"]["name"].as_str().or(self.metadata["kernelspec"]["language"].as_str());
        language.filter(|name| !name.is_empty() && !name.to_ascii_lowercase().contains("python"))
    }

    /// Whether the notebook is for Python 2. The version that has run it counts more than the kernel that it names.
    pub fn is_python_2(&self) -> bool {
        match self.metadata["language_info"]["version"].as_str().filter(|version| !version.is_empty()) {
            Some(version) => version.starts_with("2."),
            None => self.metadata["kernelspec"]["name"] == "python2",
        }
    }

    pub fn code_cells(self) -> Vec<CodeCell> {
        let lists_in_worksheets = self.worksheets.into_iter().filter_map(|worksheet| worksheet.cells);
        let all_cells = self.cells.into_iter().chain(lists_in_worksheets).flatten();

        let code_cells = (1..).zip(all_cells).filter(|(_, cell)| cell.cell_type == "code");
        code_cells.map(|(number, cell)| CodeCell { number, code: cell.text() }).collect()
    }
}

impl Cell {
    fn text(&self) -> String {
        match &self.source {
            Value::Array(lines) => lines.iter().filter_map(Value::as_str).collect(),
            other => other.as_str().unwrap_or_default().to_owned(),
        }
    }
}
