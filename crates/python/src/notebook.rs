//! Turns the code cells of a notebook into plain Python.

use markup::{
    fences::{OpeningFence, python_blocks},
    normalize,
};

use crate::{SyntaxError, with_module};

/// A cell that starts with one of these IPython commands (cell magics), such as `%%time`, still contains Python.
const PYTHON_CELL_MAGICS: [&str; 6] = ["time", "timeit", "capture", "prun", "file", "writefile"];

/// Returns the source of a cell with `pass` in place of IPython's commands. The result is empty if the cell is in
/// another language.
///
/// # Errors
/// The cell is not valid Python.
pub fn cell_source(cell: &str) -> Result<String, SyntaxError> {
    let cell = normalize(cell);
    if let Some(magic) = cell.trim_start().strip_prefix("%%").and_then(|rest| rest.split_whitespace().next())
        && !PYTHON_CELL_MAGICS.contains(&magic)
    {
        return Ok(String::new());
    }

    // A line that looks like a command may be part of a string or an expression. So a line is replaced only when the
    // parser reports an error in it.
    let mut lines: Vec<String> = cell.lines().map(str::to_owned).collect();
    loop {
        let source = lines.join("\n") + "\n";
        let Err(error) = with_module(&source, |_| ()) else { return Ok(source) };

        let line_index = error.line.and_then(|number| (number as usize).checked_sub(1));
        match line_index.and_then(|index| lines.get_mut(index)) {
            Some(line) if is_command(line) => *line = pass_instead_of(line),
            _ => return Err(error),
        }
    }
}

/// Returns the fenced Python blocks of a Markdown text. Returns `None` if there are none, or if the text is Python that
/// has a fence inside a string.
pub fn fenced_code(text: &str) -> Option<Vec<String>> {
    let before_fence = text_before_first_fence(text)?;

    // If a fence is inside a docstring, the text before it has an odd number of triple quotes.
    let is_in_string = ["\"\"\"", "'''"].iter().any(|quotes| before_fence.matches(quotes).count() % 2 == 1);
    if is_in_string || with_module(&normalize(text), |_| ()).is_ok() {
        return None;
    }

    // `python_blocks` also returns blocks without a language tag, and such a block may be the output of a program. So a
    // block counts only if it has a `def` or parses.
    let is_code = |source: &String| source.contains("def ") || cell_source(source).is_ok();
    let blocks: Vec<String> = python_blocks(text).into_iter().map(|block| block.source).filter(is_code).collect();

    let has_code = blocks.iter().any(|block| !block.trim().is_empty());
    has_code.then_some(blocks)
}

/// Returns `None` if the text has no fence.
fn text_before_first_fence(text: &str) -> Option<&str> {
    if !text.contains("```") && !text.contains("~~~") {
        return None;
    }

    let lines_before = text.split_inclusive('\n').take_while(|line| OpeningFence::of(line).is_none());
    let length: usize = lines_before.map(str::len).sum();
    (length < text.len()).then(|| &text[..length])
}

/// Whether a line looks like a command of IPython, such as `%time`, `len?`, `files = !ls` or `pip install x`.
fn is_command(line: &str) -> bool {
    let code = line.trim();
    let is_marked = code.starts_with(['%', '!', '?']) || code.ends_with('?');
    let is_assigned = code.split_once('=').is_some_and(|(_, value)| value.trim_start().starts_with(['%', '!']));
    let is_shell_command = code.split_once(' ').is_some_and(|(name, _)| ["pip", "conda", "cd", "ls"].contains(&name));
    is_marked || is_assigned || is_shell_command
}

/// Returns `pass` with the indentation of `line`.
fn pass_instead_of(line: &str) -> String {
    let indent = &line[..line.len() - line.trim_start().len()];
    format!("{indent}pass")
}

#[cfg(test)]
mod tests {
    use super::cell_source;

    #[test]
    fn commands_are_removed() {
        let cases = [
            ("%matplotlib inline\n!pip install x\nimport re", Some("pass\npass\nimport re\n")),
            ("if a:\n    files = !ls\nlen?", Some("if a:\n    pass\npass\n")),
            ("%%time\na = (7\n  % 2)", Some("pass\na = (7\n  % 2)\n")),
            ("%%bash\necho a b", Some("")),
            ("def f(:", None),
        ];
        for (cell, expected) in cases {
            assert_eq!(cell_source(cell).ok().as_deref(), expected, "{cell}");
        }
    }
}
