//! Finds the fenced blocks of Python code in Markdown text, such as a model's answer.

/// The languages after an opening fence that count as Python. A block without a language counts too.
pub(crate) const PYTHON_LANGUAGES: [&str; 6] = ["", "python", "python3", "py", "py3", "ipython"];

/// A code block without its fences.
pub struct CodeBlock {
    /// The lines between the fences.
    pub source: String,
    /// Whether the block has a closing fence.
    pub closed: bool,
}

/// Returns the code of the Python blocks that have a closing fence.
pub fn closed_python_blocks(text: &str) -> Vec<String> {
    python_blocks(text).into_iter().filter(|block| block.closed).map(|block| block.source).collect()
}

/// Returns the fenced Python blocks. A text without any fence counts as one block that is not closed.
pub fn python_blocks(text: &str) -> Vec<CodeBlock> {
    let mut blocks = Vec::new();
    let mut has_fence = false;

    let mut lines = text.split_inclusive('\n');
    while let Some(line) = lines.next() {
        let Some(fence) = OpeningFence::of(line) else { continue };
        has_fence = true;

        let block = fence.read_block(&mut lines);
        if fence.is_python() {
            blocks.push(block);
        }
    }

    if has_fence { blocks } else { vec![CodeBlock { source: text.to_owned(), closed: false }] }
}

/// The line that opens a fenced block.
pub struct OpeningFence {
    /// The character of which the fence consists: a backtick or a tilde.
    mark: char,
    /// How often the mark is repeated.
    length: usize,
    /// The number of spaces before the fence. In a list item, the whole block is indented.
    indent: usize,
    /// The word after the fence, in lower case. It may be empty.
    pub language: String,
}

impl OpeningFence {
    /// Returns `None` if the line opens no block.
    pub fn of(line: &str) -> Option<Self> {
        let trimmed = line.trim_start_matches(' ');
        let mark = trimmed.chars().next().filter(|mark| matches!(mark, '`' | '~'))?;
        let length = trimmed.chars().take_while(|character| *character == mark).count();
        let after_marks = &trimmed[length..];

        // With more backticks on the same line, as in ```x```, this is inline code.
        let is_inline_code = mark == '`' && after_marks.contains('`');
        if length < 3 || is_inline_code {
            return None;
        }

        let language = after_marks.split_whitespace().next().unwrap_or_default().to_ascii_lowercase();
        Some(Self { mark, length, indent: line.len() - trimmed.len(), language })
    }

    /// Whether the fence names Python, or no language.
    pub fn is_python(&self) -> bool {
        PYTHON_LANGUAGES.contains(&self.language.as_str())
    }

    /// Whether `line` is the closing fence of this block.
    pub fn is_closed_by(&self, line: &str) -> bool {
        let line = line.trim();
        line.chars().count() >= self.length && line.chars().all(|character| character == self.mark)
    }

    /// Takes the lines of the block from `lines`, up to and including the closing fence.
    fn read_block<'a>(&self, lines: &mut impl Iterator<Item = &'a str>) -> CodeBlock {
        let mut source = String::new();
        for line in lines {
            if self.is_closed_by(line) {
                return CodeBlock { source, closed: true };
            }
            source.push_str(self.dedented(line));
        }
        CodeBlock { source, closed: false }
    }

    /// Removes the indentation of the fence from a line of the block.
    fn dedented<'a>(&self, line: &'a str) -> &'a str {
        let spaces = line.bytes().take_while(|byte| *byte == b' ').count();
        &line[spaces.min(self.indent)..]
    }
}
