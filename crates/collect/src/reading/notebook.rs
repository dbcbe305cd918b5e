//! Reads the code cells of a Jupyter notebook, or the fenced code blocks of a Markdown text, as one module.
//!
//! The prose of a notebook is its text outside the code cells.

use std::io::{self, BufRead as _, BufReader, Read};

use records::{RawCode, Rejection, reason::Reason};
use serde_json::json;

use super::{
    cells::{CodeCell, Notebook},
    location::SourceLocation,
    row::{self, CodeOrRejection},
};
use crate::{CollectSettings, origin::Origin};

/// The cells of a notebook after they have been parsed.
struct JoinedCells {
    /// The code of the cells that are valid Python.
    module: String,
    /// A rejection for each of the other cells.
    rejections: Vec<CodeOrRejection>,
}

/// Reads a notebook file. Returns its module, followed by a rejection for each cell that is not valid Python.
pub(crate) fn read(
    file: impl Read,
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> io::Result<Vec<CodeOrRejection>> {
    let unreadable = |message: String| Ok(vec![Err(location.reject(Reason::Unreadable, message, &json!(null)))]);

    let mut file = BufReader::new(file);
    if tables::is_lfs_pointer(file.fill_buf()?) {
        return unreadable(tables::LFS_POINTER.into());
    }

    let notebook: Notebook = match serde_json::from_reader(BufReader::new(runtime::text::reader(file))) {
        Ok(notebook) => notebook,
        Err(error) if error.is_io() => return Err(error.into()),
        Err(error) => return unreadable(format!("not a notebook: {error}")),
    };
    if !notebook.has_cells() {
        return unreadable("not a notebook: it has no cells".into());
    }
    if let Some(language) = notebook.other_language() {
        return unreadable(format!("the language of the notebook is {language:.40}"));
    }

    Ok(code_of_notebook(notebook, origin, location, settings))
}

fn code_of_notebook(
    notebook: Notebook,
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> Vec<CodeOrRejection> {
    // The prose is searched for a licence.
    let mut prose = notebook.prose();
    let is_python_2 = notebook.is_python_2();
    let cells = notebook.code_cells();

    let code_bytes = cells.iter().map(|cell| cell.code.len() as u64).sum();
    if code_bytes > settings.max_line_bytes {
        return vec![Err(location.reject_too_large(code_bytes, cells[0].code.as_bytes(), settings))];
    }

    // The module will lack the cells that are not valid Python, but the comments at their start may name a licence. It
    // is not known yet which cells those are, so the first comments of every cell are added to the prose.
    for cell in &cells {
        let first_comments = cell.code.lines().take_while(|line| line.starts_with(['#', '%']));
        prose.extend(first_comments.map(|line| format!("{line}\n")));
    }

    let JoinedCells { module, rejections } = join_cells(cells, "cell", &location.file, location);
    let mut code = row::of_module(module, &prose, origin, location, settings);
    if is_python_2 {
        code = code.and_then(|raw| row::reject_as_python_2(raw, location, settings));
    }
    [code].into_iter().chain(rejections).collect()
}

/// If the code of a row is a notebook or Markdown, returns the row with only the Python code of its cells or blocks,
/// followed by a rejection for each invalid cell. If no valid code is left, only the rejections are returned. Other code
/// is returned as it is. Returns `None` for a notebook in another language.
pub(crate) fn unwrapped(
    mut raw: RawCode,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> Option<Vec<CodeOrRejection>> {
    let notebook = Notebook::in_text(&raw.content);
    let is_python_2 = notebook.as_ref().is_some_and(Notebook::is_python_2);

    let JoinedCells { module, rejections } = if let Some(notebook) = notebook {
        if notebook.other_language().is_some() {
            return None;
        }
        join_cells(notebook.code_cells(), "cell", &raw.id, location)
    } else if let Some(blocks) = python::notebook::fenced_code(&raw.content) {
        let cells = (1..).zip(blocks).map(|(number, code)| CodeCell { number, code }).collect();
        join_cells(cells, "block", &raw.id, location)
    } else {
        return Some(vec![Ok(raw)]);
    };

    // If all code was rejected, an empty module would only add one more rejection.
    let is_all_rejected = !rejections.is_empty() && module.trim().is_empty();
    if is_all_rejected {
        return Some(rejections);
    }

    raw.content = module;
    let code = if is_python_2 { row::reject_as_python_2(raw, location, settings) } else { Ok(raw) };
    Some([code].into_iter().chain(rejections).collect())
}

/// Joins the valid cells into one module, and rejects the others. `noun` is what ids and messages call a cell. The ids
/// begin with `id_prefix`.
fn join_cells(cells: Vec<CodeCell>, noun: &str, id_prefix: &str, location: &SourceLocation) -> JoinedCells {
    let mut module = String::new();
    let mut rejections = Vec::new();

    for CodeCell { number, code } in cells {
        match python::notebook::cell_source(&code) {
            Ok(source) => {
                module.push_str(&source);
                module.push('\n');
            }
            Err(error) => {
                let id = format!("{id_prefix}:{noun}-{number}");
                let detail = location.detail(format!("{noun} {number}: {error}"));
                let record = json!({"id": id, "content": code});
                rejections.push(Err(Box::new(Rejection::new(&id, Reason::SyntaxError, detail, &record))));
            }
        }
    }
    JoinedCells { module, rejections }
}
