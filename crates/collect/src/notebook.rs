//! Reads the code cells of a Jupyter notebook, or the fenced code of a text, as one module.

use std::io::{self, BufRead as _, BufReader, Read};

use records::{RawCode, Rejection, reason::Reason};
use serde_json::json;

use super::{
    CollectSettings,
    cells::Notebook,
    location::SourceLocation,
    origin::Origin,
    row::{self, Code},
};

/// The module, and then a rejection for each cell that is not valid Python.
pub(super) fn read(
    file: impl Read,
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> io::Result<Vec<Code>> {
    let unreadable = |message: String| Ok(vec![Err(location.reject(Reason::Unreadable, message, &json!(null)))]);
    let mut file = BufReader::new(file);
    if tables::is_lfs_pointer(file.fill_buf()?) {
        return unreadable(tables::LFS_POINTER.into());
    }
    if file.fill_buf()?.starts_with(b"\xef\xbb\xbf") {
        file.consume(3);
    }
    let notebook: Notebook = match serde_json::from_reader(file) {
        Ok(notebook) if !Notebook::has_cells(&notebook) => {
            return unreadable("not a notebook: it has no cells".into());
        }
        Ok(notebook) => notebook,
        Err(error) if error.is_io() => return Err(error.into()),
        Err(error) => return unreadable(format!("not a notebook: {error}")),
    };
    if let Some(language) = notebook.other_language() {
        return unreadable(format!("the language of the notebook is {language:.40}"));
    }
    let mut prose = if settings.is_older() { String::new() } else { notebook.prose() };
    let is_python_2 = notebook.is_python_2();
    let cells = notebook.code_cells();
    let bytes = cells.iter().map(|(_, text)| text.len() as u64).sum();
    if bytes > settings.max_line_bytes {
        return Ok(vec![Err(location.reject_too_large(bytes, cells[0].1.as_bytes(), settings))]);
    }
    // The module will lack broken cells.
    let first_comments =
        cells.iter().flat_map(|(_, code)| code.lines().take_while(|line| line.starts_with(['#', '%'])));
    prose.extend(first_comments.filter(|_| !settings.is_older()).map(|line| format!("{line}\n")));
    let (module, rejections) = joined(cells, "cell", &location.file, location);
    let module = row::of_module(module, &prose, origin, location, settings)
        .and_then(|raw| row::without_python_2(is_python_2, raw, location, settings));
    Ok([module].into_iter().chain(rejections).collect())
}

/// The valid cells as one module, and a rejection for each of the others.
fn joined(cells: Vec<(usize, String)>, kind: &str, name: &str, location: &SourceLocation) -> (String, Vec<Code>) {
    let (mut module, mut rejections) = (String::new(), Vec::new());
    for (number, content) in cells {
        match python::notebook::cell_source(&content) {
            Ok(source) => module += &(source + "\n"),
            Err(error) => {
                let (id, detail) =
                    (format!("{name}:{kind}-{number}"), location.detail(format!("{kind} {number}: {error}")));
                let rejection =
                    Rejection::new(&id, Reason::SyntaxError, detail, &json!({"id": id, "content": content}));
                rejections.push(Err(Box::new(rejection)));
            }
        }
    }
    (module, rejections)
}

/// If the code of a row is a notebook or Markdown, replaces it by the Python in it. Rejections of bad cells follow. Returns
/// `None` for a notebook in another language.
pub(super) fn unwrapped(mut raw: RawCode, location: &SourceLocation, settings: &CollectSettings) -> Option<Vec<Code>> {
    let notebook = Notebook::in_text(&raw.content);
    let is_python_2 = notebook.as_ref().is_some_and(Notebook::is_python_2);
    let (cells, kind) = match notebook {
        Some(notebook) if notebook.other_language().is_some() => return None,
        Some(notebook) => (notebook.code_cells(), "cell"),
        None => match python::notebook::fenced_code(&raw.content) {
            Some(blocks) => ((1..).zip(blocks).collect(), "block"),
            None => return Some(vec![Ok(raw)]),
        },
    };
    let (module, rejections) = joined(cells, kind, &raw.id, location);
    let has_module = rejections.is_empty() || !module.trim().is_empty();
    raw.content = module;
    let module = has_module.then(|| row::without_python_2(is_python_2, raw, location, settings));
    Some(module.into_iter().chain(rejections).collect())
}
