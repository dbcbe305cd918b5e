//! Finds the comments and docstrings of a source file by its lines. The file has not been parsed yet, and need not be
//! valid.

/// A docstring, or consecutive comment lines.
pub(super) struct CommentBlock {
    /// The lines, without the marks around them.
    pub text: String,
    /// Whether the block stands before the first function or class.
    pub is_at_top: bool,
}

/// Returns the blocks of a file. At the first function or class, `may_matter` is called with the rest of the source. If
/// it returns false, the rest is not read.
pub(super) fn comment_blocks(source: &str, may_matter: impl Fn(&str) -> bool) -> Vec<CommentBlock> {
    let source = runtime::text::without_mark(source);
    let line_end = if source.contains('\n') { '\n' } else { '\r' };

    let mut scanner = BlockScanner::default();
    let mut rest = source;
    for line in source.split_inclusive(line_end) {
        if !scanner.is_below_top && !scanner.is_in_long_string && begins_definition(line) {
            if !may_matter(rest) {
                break;
            }
            scanner.is_below_top = true;
        }

        scanner.add_line(line);
        rest = &rest[line.len()..];
    }
    scanner.blocks
}

#[derive(Default)]
struct BlockScanner {
    blocks: Vec<CommentBlock>,
    /// Whether the first function or class has begun.
    is_below_top: bool,
    /// Whether a string in triple quotes is open.
    is_in_long_string: bool,
    /// Whether the current line belongs to a docstring.
    is_in_docstring: bool,
    follows_comment: bool,
}

impl BlockScanner {
    fn add_line(&mut self, line: &str) {
        let trimmed = line.trim();
        // Empty lines do not end a block of comments.
        let continues_comment = trimmed.is_empty() && self.follows_comment;
        let is_comment = !self.is_in_long_string && (trimmed.starts_with('#') || continues_comment);

        if !self.is_in_long_string {
            self.is_in_docstring = begins_docstring(line);
            let begins_comment = is_comment && !self.follows_comment;
            if self.is_in_docstring || begins_comment {
                self.blocks.push(CommentBlock { text: String::new(), is_at_top: !self.is_below_top });
            }
        }

        if (self.is_in_docstring || is_comment)
            && let Some(block) = self.blocks.last_mut()
        {
            block.text.extend([trimmed.trim_matches(['#', '"', '\'', '*', '|', ' ', '\t']), "\n"]);
        }

        self.follows_comment = is_comment;
        if !is_comment && opens_or_closes_long_string(trimmed) {
            self.is_in_long_string = !self.is_in_long_string;
        }
    }
}

/// Whether a line begins a function or a class of the module.
pub(super) fn begins_definition(line: &str) -> bool {
    ["def ", "class ", "async def "].iter().any(|start| line.starts_with(start))
}

/// A variable such as `__license__` counts as a docstring too. An indented string counts only if it has triple quotes.
fn begins_docstring(line: &str) -> bool {
    let begins_string = |text: &str, quotes: [&str; 2]| {
        let after_prefix = text.trim_start_matches(['r', 'u']);
        quotes.iter().any(|quote| after_prefix.starts_with(quote))
    };

    begins_string(line, ["\"", "'"])
        || begins_string(line.trim(), ["\"\"\"", "'''"])
        || ["LICENSE = ", "__licen", "__copyright"].iter().any(|variable| line.starts_with(variable))
}

fn opens_or_closes_long_string(line: &str) -> bool {
    let triple_quotes = line.matches("\"\"\"").count() + line.matches("'''").count();
    triple_quotes % 2 == 1
}
