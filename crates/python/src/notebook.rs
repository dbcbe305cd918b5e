//! Turns the code cells of a notebook into plain Python.

use crate::{
    SyntaxError,
    code_blocks::{OpeningFence, python_blocks},
    normalize, with_module,
};

/// After these cell magics, the cell is still Python.
const PYTHON_CELL_MAGICS: [&str; 6] = ["time", "timeit", "capture", "prun", "file", "writefile"];

/// The source of a cell without IPython's commands. Empty if the cell is in another language.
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
    let mut lines: Vec<String> = cell.lines().map(str::to_owned).collect();
    // A line that looks like a command may be part of a text or an expression. So only syntax errors are replaced.
    loop {
        let source = lines.join("\n") + "\n";
        let Err(error) = with_module(&source, |_| ()) else { return Ok(source) };
        let line = error.line.and_then(|line| lines.get_mut((line as usize).checked_sub(1)?));
        match line.and_then(|line| Some((without_command(line)?, line))) {
            Some((plain, line)) => *line = plain,
            None => return Err(error),
        }
    }
}

/// The fenced Python blocks of a Markdown text. `None` if it has no fence, or is Python that has one in a string.
pub fn fenced_code(text: &str) -> Option<Vec<String>> {
    let may_have_fence = text.contains("```") || text.contains("~~~");
    // Before a fence in a docstring, the quotes are open.
    let start = text.split_inclusive('\n').take_while(|line| OpeningFence::of(line).is_none()).map(str::len);
    let start = text.get(..may_have_fence.then(|| start.sum())?).filter(|start| start.len() < text.len())?;
    let is_in_string = ["\"\"\"", "'''"].iter().any(|quotes| start.matches(quotes).count() % 2 == 1);
    if is_in_string || with_module(&normalize(text), |_| ()).is_ok() {
        return None;
    }
    // A block without a language may be the output of a program.
    let is_code = |source: &String| source.contains("def ") || cell_source(source).is_ok();
    let blocks: Vec<String> = python_blocks(text).into_iter().map(|block| block.source).filter(is_code).collect();
    Some(blocks).filter(|blocks| blocks.iter().any(|block| !block.trim().is_empty()))
}

/// Returns `None` if the line has no command.
fn without_command(line: &str) -> Option<String> {
    let code = line.trim();
    let indent = &line[..line.len() - line.trim_start().len()];
    let is_assigned = code.split_once('=').is_some_and(|(_, value)| value.trim_start().starts_with(['%', '!']));
    let is_bare = code.split_once(' ').is_some_and(|(name, _)| ["pip", "conda", "cd", "ls"].contains(&name));
    (code.starts_with(['%', '!', '?']) || code.ends_with('?') || is_assigned || is_bare)
        .then(|| format!("{indent}pass"))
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
