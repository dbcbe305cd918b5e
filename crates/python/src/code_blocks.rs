//! Finds Python code in a model's answer.

pub(crate) const PYTHON_LANGUAGES: [&str; 6] = ["", "python", "python3", "py", "py3", "ipython"];

/// A code block without its fences.
pub(crate) struct CodeBlock {
    pub source: String,
    /// Whether it has a closing fence.
    pub closed: bool,
}

/// The code of the fenced Python blocks that are complete.
pub fn closed_python_blocks(text: &str) -> Vec<String> {
    python_blocks(text).into_iter().filter(|block| block.closed).map(|block| block.source).collect()
}

/// The fenced Python blocks, or the whole text if it has no fences.
pub(crate) fn python_blocks(text: &str) -> Vec<CodeBlock> {
    let (mut blocks, mut has_fence) = (Vec::new(), false);
    let mut lines = text.split_inclusive('\n');
    while let Some(line) = lines.next() {
        let Some(fence) = OpeningFence::of(line) else { continue };
        has_fence = true;
        let (mut source, mut closed) = (String::new(), false);
        for line in lines.by_ref() {
            closed = fence.is_closed_by(line);
            if closed {
                break;
            }
            source.push_str(fence.dedented(line));
        }
        if fence.is_python {
            blocks.push(CodeBlock { source, closed });
        }
    }
    if has_fence { blocks } else { vec![CodeBlock { source: text.to_owned(), closed: false }] }
}

/// The line that opens a fenced block.
pub(crate) struct OpeningFence {
    mark: char,
    length: usize,
    /// Spaces before the fence. In a list item, the whole block is indented.
    indent: usize,
    pub is_python: bool,
}

impl OpeningFence {
    pub fn of(line: &str) -> Option<Self> {
        let trimmed = line.trim_start_matches(' ');
        let mark = trimmed.chars().next().filter(|mark| matches!(mark, '`' | '~'))?;
        let length = trimmed.chars().take_while(|c| *c == mark).count();
        let language = trimmed[length..].split_whitespace().next().unwrap_or_default().to_ascii_lowercase();
        // ```x``` is inline code.
        let is_fence = length >= 3 && !(mark == '`' && trimmed[length..].contains('`'));
        is_fence.then(|| Self {
            mark,
            length,
            indent: line.len() - trimmed.len(),
            is_python: PYTHON_LANGUAGES.contains(&language.as_str()),
        })
    }

    pub fn is_closed_by(&self, line: &str) -> bool {
        let line = line.trim();
        line.chars().count() >= self.length && line.chars().all(|c| c == self.mark)
    }

    fn dedented<'a>(&self, line: &'a str) -> &'a str {
        let spaces = line.bytes().take_while(|byte| *byte == b' ').count();
        &line[spaces.min(self.indent)..]
    }
}
