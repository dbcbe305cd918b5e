//! Splits an answer at fences, tags and end tokens. Such marks mean nothing inside strings and comments.

use crate::{code_blocks::PYTHON_LANGUAGES, normalize};

const REASONING_TAGS: [&str; 7] = ["think", "thinking", "thought", "reasoning", "scratchpad", "analysis", "seed:think"];
const ANSWER_TAGS: [&str; 4] = ["answer", "final_answer", "final", "solution"];
const CODE_TAGS: [&str; 3] = ["code", "python", "pre"];
const END_TAGS: [&str; 2] = ["eos", "end_of_turn"];
/// Special tokens that stand for a tag.
const TAG_TOKENS: [(&str, &str); 6] = [
    ("<|channel|>analysis", "think"),
    ("<|channel|>final", "/think"),
    ("<|begin_of_thought|>", "think"),
    ("<|end_of_thought|>", "/think"),
    ("◁think▷", "think"),
    ("◁/think▷", "/think"),
];
/// The words that a string can follow without a space. After others, a quote is an apostrophe.
const BEFORE_STRING: [&str; 15] =
    ["", "r", "b", "f", "u", "rb", "br", "rf", "fr", "return", "in", "if", "else", "and", "or"];
const MAX_TAG_CHARS: usize = 60;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum BlockKind {
    #[default]
    Prose,
    /// Fenced or tagged as Python, or without a language.
    Code,
    OtherLanguage,
}

/// The text between two marks.
#[derive(Default)]
pub(super) struct Block {
    pub text: String,
    pub kind: BlockKind,
    /// Whether it is inside a tag such as `<answer>`.
    pub is_tagged: bool,
}

#[derive(Default)]
struct Splitter {
    blocks: Vec<Block>,
    current: Block,
    is_reasoning: bool,
    has_reasoned: bool,
    /// Whether the open fence is in a quotation, whose lines start with `>`.
    is_quoted: bool,
}

/// The blocks of an answer, without its reasoning.
pub(super) fn blocks(answer: &str) -> Vec<Block> {
    let text = normalize(answer);
    let (mut splitter, mut at, mut line_start, mut is_blank) = (Splitter::default(), 0, 0, true);
    while let Some(first) = text[at..].chars().next() {
        let (line, rest) = (&text[line_start..at], &text[at..]);
        let is_code = splitter.current.kind == BlockKind::Code
            || ["  ", "\t", "def "].iter().any(|start| line.starts_with(start));
        // What a model writes after the end of its text belongs to another document.
        if rest.starts_with("<|endoftext|>") && !(splitter.blocks.is_empty() && splitter.current.text.is_empty()) {
            break;
        }
        if let Some(length) = splitter.fence(line, rest).or_else(|| splitter.tag(rest, is_blank, is_code)) {
            at += length;
            (line_start, is_blank) = (at, true);
            continue;
        }
        let length = match first {
            '\'' | '"' => string_length(line, rest),
            '#' if is_code => Some(comment_length(rest)),
            '`' if !is_code => inline_code_length(rest),
            '\\' if rest[1..].starts_with(['\'', '"']) => Some(2),
            _ => None,
        };
        let length = length.unwrap_or(first.len_utf8());
        splitter.current.text.push_str(if first == '\u{a0}' { " " } else { &rest[..length] });
        at += length;
        is_blank &= first.is_whitespace();
        if first == '\n' {
            (line_start, is_blank) = (at, true);
        }
    }
    splitter.start(BlockKind::Prose);
    splitter.blocks
}

impl Splitter {
    /// Ends the current block and starts the next.
    fn start(&mut self, kind: BlockKind) {
        let next = Block { text: String::new(), kind, is_tagged: self.current.is_tagged };
        let mut block = std::mem::replace(&mut self.current, next);
        if std::mem::take(&mut self.is_quoted) {
            let lines = block.text.split_inclusive('\n');
            block.text = lines.map(|line| line.trim_start().strip_prefix('>').unwrap_or(line)).collect();
        }
        if !self.is_reasoning && !block.text.trim().is_empty() {
            self.blocks.push(block);
        }
    }

    /// Handles a fence at the start of `rest` and returns its length. `line` is what precedes it on its line.
    fn fence(&mut self, line: &str, rest: &str) -> Option<usize> {
        if !(rest.starts_with("```") || rest.starts_with("~~~") && line.trim_end().is_empty()) {
            return None;
        }
        let after = rest.trim_start_matches(['`', '~']);
        let label = after.trim_start_matches(' ');
        let tail = label.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "+-".contains(c));
        let language = label[..label.len() - tail.len()].to_ascii_lowercase();
        let (kind, after) = if !language.is_empty() && PYTHON_LANGUAGES.contains(&language.as_str()) {
            (BlockKind::Code, tail.trim_start_matches(' '))
        } else if self.current.kind != BlockKind::Prose && !self.current.text.trim().is_empty() {
            (BlockKind::Prose, after)
        } else if language.starts_with(char::is_alphabetic) && tail.starts_with('\n') {
            (BlockKind::OtherLanguage, tail)
        } else {
            (BlockKind::Code, label)
        };
        self.start(kind);
        self.is_quoted = kind != BlockKind::Prose && line.trim() == ">";
        Some(rest.len() - after.len())
    }

    /// Handles a tag or a special token at the start of `rest` and returns its length.
    fn tag(&mut self, rest: &str, starts_line: bool, is_code: bool) -> Option<usize> {
        let (tag, length) = tag_at(rest)?;
        let (name, is_closing) = tag.strip_prefix('/').map_or((tag.as_str(), false), |name| (name, true));
        let is_known = [&REASONING_TAGS[..], &ANSWER_TAGS, &CODE_TAGS].iter().any(|tags| tags.contains(&name));
        // `a<code>b` and `table[ANSWER]` are Python.
        let is_tag = if rest.starts_with('[') {
            is_known && (is_closing || !is_code && !rest[..length].contains(char::is_lowercase))
        } else {
            is_closing || name.is_empty() || END_TAGS.contains(&name) || starts_line || is_known && !is_code
        };
        let is_reasoning_tag = REASONING_TAGS.contains(&name);
        let is_mention = is_reasoning_tag && !starts_line && self.current.text.ends_with(' ');
        let next_words: &[&str] = if is_closing { &[" tag", " token", " marker"] } else { &[" "] };
        if !is_tag || is_mention && !self.is_reasoning && next_words.iter().any(|it| rest[length..].starts_with(it)) {
            return None;
        }
        self.start(if CODE_TAGS.contains(&name) && !is_closing { BlockKind::Code } else { BlockKind::Prose });
        if is_reasoning_tag {
            // The prompt may have opened the reasoning.
            if is_closing && !self.has_reasoned {
                self.blocks.clear();
            }
            (self.is_reasoning, self.has_reasoned, self.current.is_tagged) = (!is_closing, true, false);
        } else if ANSWER_TAGS.contains(&name) {
            self.current.is_tagged = !is_closing;
        }
        Some(length)
    }
}

/// Name and length of the tag at the start of a text. A token such as `<|im_end|>` has an empty name.
fn tag_at(text: &str) -> Option<(String, usize)> {
    if !text.starts_with(['<', '[', '◁']) {
        return None;
    }
    if let Some((token, name)) = TAG_TOKENS.iter().find(|(token, _)| text.starts_with(token)) {
        return Some(((*name).to_owned(), token.len()));
    }
    let close = if text.starts_with('[') { ']' } else { '>' };
    let (end, _) = text.char_indices().take(MAX_TAG_CHARS).take_while(|it| it.1 != '\n').find(|it| it.1 == close)?;
    let inner = text.get(1..end)?;
    if inner.starts_with(['|', '｜']) {
        return Some((String::new(), end + 1));
    }
    let name = if inner.contains('=') { inner.split(' ').next()? } else { inner };
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic() || "/_:".contains(c));
    is_name.then(|| (name.to_ascii_lowercase(), end + 1))
}

/// The length of the string that the quote at the start of `rest` opens, if it opens one.
pub(super) fn string_length(before: &str, rest: &str) -> Option<usize> {
    let word = &before[before.trim_end_matches(char::is_alphanumeric).len()..];
    if !BEFORE_STRING.iter().any(|allowed| allowed.eq_ignore_ascii_case(word)) {
        return None;
    }
    let bytes = rest.as_bytes();
    let is_triple = bytes.starts_with(&[bytes[0]; 3]);
    let quote = &bytes[..if is_triple { 3 } else { 1 }];
    let mut at = quote.len();
    while !bytes.get(at..)?.starts_with(quote) {
        at += match bytes.get(at)? {
            b'\n' if !is_triple => return None,
            b'\\' => 2,
            _ => 1,
        };
    }
    // If a draft breaks off inside a string, the next quotes usually open the docstring of another function.
    let last_line = rest[..at].trim_end().rsplit_once('\n').map_or("", |(_, line)| line);
    (!(last_line.starts_with("def ") && last_line.ends_with(':'))).then_some(at + quote.len())
}

/// A comment ends with its line, or with a fence if no indented code follows.
fn comment_length(text: &str) -> usize {
    let end = text.find('\n').unwrap_or(text.len());
    let fence = text[..end].rfind("```").filter(|at| matches!(text[at + 3..end].chars().next(), None | Some('<')));
    fence.filter(|_| !["\n ", "\n\t", "\n```\n"].iter().any(|next| text[end..].starts_with(next))).unwrap_or(end)
}

fn inline_code_length(text: &str) -> Option<usize> {
    let end = 1 + text[1..].find(['`', '\n'])?;
    (text[end..].starts_with('`') && !text[end..].starts_with("``")).then_some(end + 1)
}

/// The parts of a text that stand between single backticks.
pub(super) fn inline_code(text: &str) -> impl Iterator<Item = &str> {
    text.lines().flat_map(|line| line.split('`').skip(1).step_by(2))
}

/// The characters outside of strings and comments, each with its offset and the number of brackets open after it.
pub(super) fn code_chars(text: &str) -> impl Iterator<Item = (usize, char, usize)> {
    let (mut at, mut depth) = (0, 0usize);
    std::iter::from_fn(move || {
        let (start, rest) = (at, &text[at..]);
        let first = rest.chars().next()?;
        at += match first {
            '\'' | '"' => string_length(&text[..start], rest).unwrap_or(1),
            '#' => rest.find('\n').unwrap_or(rest.len()),
            '\\' if rest[1..].starts_with(['\n', '\'', '"']) => 2,
            _ => first.len_utf8(),
        };
        depth = (depth + usize::from("([{".contains(first))).saturating_sub(usize::from(")]}".contains(first)));
        Some((start, first, depth))
    })
}
