//! Reads the code cells of a Jupyter notebook as one module.

use std::io::{self, BufRead as _, BufReader, Read};

use records::{Rejection, reason::Reason};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    CollectSettings,
    location::SourceLocation,
    row::{self, Code},
};

/// Outputs are left out, so their size does not count.
#[derive(Deserialize)]
struct Notebook {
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

/// The module, and then a rejection for each cell that is not valid Python.
pub(super) fn read(file: impl Read, location: &SourceLocation, settings: &CollectSettings) -> io::Result<Vec<Code>> {
    let unreadable = |message: String| Ok(vec![Err(location.reject(Reason::Unreadable, message, &json!(null)))]);
    let mut file = BufReader::new(file);
    if tables::is_lfs_pointer(file.fill_buf()?) {
        return unreadable(tables::LFS_POINTER.into());
    }
    if file.fill_buf()?.starts_with(b"\xef\xbb\xbf") {
        file.consume(3);
    }
    let Notebook { cells, worksheets, metadata } = match serde_json::from_reader(file) {
        Ok(Notebook { cells: None, worksheets, .. }) if worksheets.is_empty() => {
            return unreadable("not a notebook: it has no cells".into());
        }
        Ok(notebook) => notebook,
        Err(error) if error.is_io() => return Err(error.into()),
        Err(error) => return unreadable(format!("not a notebook: {error}")),
    };
    let language = metadata["language_info"]["name"].as_str().or(metadata["kernelspec"]["language"].as_str());
    if let Some(language) = language.filter(|it| !it.is_empty() && !it.to_ascii_lowercase().contains("python")) {
        return unreadable(format!("the language of the notebook is {language:.40}"));
    }
    let cells = cells.into_iter().chain(worksheets.into_iter().filter_map(|sheet| sheet.cells)).flatten();
    let text_of = |source: &Value| match source {
        Value::Array(lines) => lines.iter().filter_map(Value::as_str).collect(),
        other => other.as_str().unwrap_or_default().to_owned(),
    };
    let cells: Vec<(usize, String)> = (1..)
        .zip(cells)
        .filter(|(_, cell)| cell.cell_type == "code")
        .map(|(at, cell)| (at, text_of(&cell.source)))
        .collect();
    let bytes = cells.iter().map(|(_, text)| text.len() as u64).sum();
    if bytes > settings.max_line_bytes {
        return Ok(vec![Err(location.reject_too_large(bytes, cells[0].1.as_bytes(), settings))]);
    }
    let (mut module, mut rejections) = (String::new(), Vec::new());
    for (number, content) in cells {
        match python::notebook::cell_source(&content) {
            Ok(source) => module += &(source + "\n"),
            Err(error) => {
                let id = format!("{}:cell-{number}", location.file);
                let detail = location.detail(format!("cell {number}: {error}"));
                let rejection =
                    Rejection::new(&id, Reason::SyntaxError, detail, &json!({"id": id, "content": content}));
                rejections.push(Err(Box::new(rejection)));
            }
        }
    }
    Ok([row::of_module(module, location, settings)].into_iter().chain(rejections).collect())
}
