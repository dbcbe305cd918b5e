//! Splits an answer at fences, tags and end tokens. Such marks mean nothing inside strings and comments.

use super::marks::{Mark, has_closing_mark, is_end, is_thought_tag, mark_at, may_begin_mark, without_last_tokens};
use super::turns::{after_tool, may_begin_tool_text};
use crate::{code_blocks::PYTHON_LANGUAGES, normalize};

const ANSWER_TAGS: [&str; 4] = ["answer", "final_answer", "final", "solution"];
const CODE_TAGS: [&str; 3] = ["code", "python", "pre"];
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
#[derive(Clone, Default)]
pub(super) struct Block {
    pub text: String,
    pub kind: BlockKind,
    /// Whether it is inside a tag such as `<answer>`.
    pub is_tagged: bool,
    /// The number of the model's turn. The output of a tool ends one.
    pub turn: usize,
}

/// An answer without control tokens, in two parts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parts {
    /// What the model has thought, without the marks around it.
    pub thoughts: String,
    /// What it has said.
    pub text: String,
    /// Whether the answer ends in the middle of thoughts.
    pub is_unfinished: bool,
}

impl Parts {
    /// Splits an answer.
    pub fn of(answer: &str) -> Self {
        let Splitter { parts, is_reasoning, .. } = split(answer);
        Self { is_unfinished: is_reasoning, ..parts }
    }
}

#[derive(Default)]
struct Splitter {
    parts: Parts,
    blocks: Vec<Block>,
    current: Block,
    is_reasoning: bool,
    has_reasoned: bool,
    /// Whether the open fence is in a quotation, whose lines start with `>`.
    is_quoted: bool,
}

/// The blocks of an answer, without its reasoning.
pub(super) fn blocks(answer: &str) -> Vec<Block> {
    split(answer).blocks
}

fn split(answer: &str) -> Splitter {
    let text = normalize(without_last_tokens(answer));
    let (mut all, mut rest) = split_turn(&text);
    for turn in 1.. {
        let Some((next, after)) = rest.map(split_turn) else { break };
        all.blocks.extend(next.blocks.into_iter().map(|block| Block { turn, ..block }));
        all.parts.thoughts += &next.parts.thoughts;
        all.parts.text += &next.parts.text;
        (all.is_reasoning, rest) = (next.is_reasoning, after);
    }
    all
}

/// Splits the first turn. Also returns the text of the later ones.
fn split_turn(text: &str) -> (Splitter, Option<&str>) {
    let mut later = None;
    let (mut splitter, mut at, mut line_start, mut is_blank) = (Splitter::default(), 0, 0, true);
    while let Some(first) = text[at..].chars().next() {
        let (line, rest) = (&text[line_start..at], &text[at..]);
        // At the start of an answer, plain words can be marks too.
        let plain = if splitter.is_at_start() { "" } else { plain_prefix(rest) };
        if !plain.is_empty() {
            splitter.current.text.push_str(plain);
            splitter.note(plain);
            at += plain.len();
            is_blank = is_blank && plain.chars().all(char::is_whitespace);
            continue;
        }

        let is_code = splitter.current.kind == BlockKind::Code
            || ["  ", "\t", "def "].iter().any(|start| line.starts_with(start));
        later = after_tool(rest, splitter.is_reasoning);
        if later.is_some() || is_end(text, rest) && !(splitter.blocks.is_empty() && splitter.current.text.is_empty()) {
            break;
        }
        let fence = splitter.fence(line, rest).inspect(|length| splitter.note(&rest[..*length]));
        if let Some(length) = fence.or_else(|| splitter.tag(rest, is_blank, is_code)) {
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
        let hides_mark = |length: &usize| splitter.is_reasoning && has_closing_mark(&rest[..*length]);
        let length = length.filter(|it| !hides_mark(it)).unwrap_or(first.len_utf8());
        let piece = if first == '\u{a0}' { " " } else { &rest[..length] };
        splitter.current.text.push_str(piece);
        splitter.note(piece);
        at += length;
        is_blank &= first.is_whitespace();
        if first == '\n' {
            (line_start, is_blank) = (at, true);
        }
    }
    splitter.start(BlockKind::Prose);
    (splitter, later)
}

/// Returns the start of `text` up to the first character that may mean something to the splitter.
fn plain_prefix(text: &str) -> &str {
    let bytes = text.as_bytes();
    let may_mean_something = |at: &usize| {
        let rest = &bytes[*at..];
        matches!(rest[0], b'\n' | b'`' | b'~' | b'\'' | b'"' | b'#' | b'\\')
            || rest.starts_with("\u{a0}".as_bytes())
            || may_begin_mark(rest)
            || may_begin_tool_text(rest)
    };
    &text[..(0..bytes.len()).find(may_mean_something).unwrap_or(bytes.len())]
}

impl Splitter {
    /// Whether the model has neither thought nor said anything yet.
    fn is_at_start(&self) -> bool {
        !self.has_reasoned && self.parts.text.len() < MAX_TAG_CHARS && self.parts.text.trim().is_empty()
    }

    fn note(&mut self, text: &str) {
        if self.is_reasoning { &mut self.parts.thoughts } else { &mut self.parts.text }.push_str(text);
    }

    /// Ends the current block and starts the next.
    fn start(&mut self, kind: BlockKind) {
        let next = Block { text: String::new(), kind, is_tagged: self.current.is_tagged, turn: 0 };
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
        let mark = mark_at(rest, self.is_at_start(), self.is_reasoning);
        let (tag, length) = match mark {
            Some((Mark::Open, length)) => ("think".to_owned(), length),
            Some((Mark::Close, length)) => ("/think".to_owned(), length),
            Some((Mark::Control, length)) => (String::new(), length),
            None => tag_at(rest)?,
        };
        let (name, is_closing) = tag.strip_prefix('/').map_or((tag.as_str(), false), |name| (name, true));
        let is_reasoning_tag = is_thought_tag(name);
        let is_known = is_reasoning_tag || ANSWER_TAGS.contains(&name) || CODE_TAGS.contains(&name);
        // `a<code>b` and `table[ANSWER]` are Python.
        let is_tag = if mark.is_some() {
            true
        } else if rest.starts_with('[') {
            is_known && (is_closing || !is_code && !rest[..length].contains(char::is_lowercase))
        } else {
            is_closing || starts_line || is_known && !is_code
        };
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
                self.parts.thoughts = std::mem::take(&mut self.parts.text);
            }
            (self.is_reasoning, self.has_reasoned, self.current.is_tagged) = (!is_closing, true, false);
        } else if mark.is_none() {
            self.current.is_tagged = if ANSWER_TAGS.contains(&name) { !is_closing } else { self.current.is_tagged };
            self.note(&rest[..length]);
        }
        Some(length)
    }
}

/// Name and length of the tag at the start of a text.
fn tag_at(text: &str) -> Option<(String, usize)> {
    if !text.starts_with(['<', '[']) {
        return None;
    }
    let close = if text.starts_with('[') { ']' } else { '>' };
    let (end, _) = text.char_indices().take(MAX_TAG_CHARS).take_while(|it| it.1 != '\n').find(|it| it.1 == close)?;
    let inner = text.get(1..end)?;
    let name = if inner.contains('=') { inner.split(' ').next()? } else { inner };
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic() || "/_:|".contains(c));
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

/// What is inside the bracket at the start of a text.
pub(super) fn bracketed(text: &str) -> Option<&str> {
    code_chars(text).find(|(.., depth)| *depth == 0).and_then(|(end, ..)| text.get(1..end))
}

#[cfg(test)]
mod tests {
    use super::Parts;

    #[test]
    fn every_family_of_templates_is_split() {
        let forms = [
            "<think>T</think>A<|im_end|><|endoftext|><pad>",
            "T\n</think>\nA<｜end▁of▁sentence｜>",
            "<|channel|>analysis<|message|>T<|end|><|start|>assistant<|channel|>final<|message|>A<|return|>",
            "analysisTassistantfinalA",
            "TassistantfinalA",
            " to=self<|message|>T<|eom|><|start|>assistant to=user<|message|>A<|eot|>",
            "<|channel>thought\nT<channel|>A<turn|>\n",
            "[THINK]T[/THINK]A</s>",
            "<seed:think>T</seed:think>A<seed:eos>",
            "<mm:think>T</mm:think>A[e~[\n",
            "T</ifm|think_fast>A<|ifm|im_end|>",
            "◁think▷T◁/think▷A",
            "T<|close|>think<|sep|><|open|>response<|sep|>A<|close|>response<|sep|><|close|>message<|sep|><|end_of_msg|>",
            "T<|END_THINKING|><|START_TEXT|>A<|END_TEXT|><|END_OF_TURN_TOKEN|>",
            "<|inner_prefix|>T<|inner_suffix|>A<|assistant_end|>",
            "<|content_thinking|>T<|end_message|><|message_model|><|content_text|>A<|end_message|>",
            "Here are my reasoning steps:\nT\n[BEGIN FINAL RESPONSE]\nA\n[END FINAL RESPONSE]\n<|end|>",
            "Here is my thought process:\nT\nHere is my response:\nA",
            "<think>T</think><response>A</response>",
            "<thought>T</thought>A[|endofturn|]",
        ];
        let (thoughts, text) = ("Try `x`. It's 5.", "def f(x):\n    return '<|im_end|></think>' # done");
        for form in forms {
            let at = |letter: char| {
                form.match_indices(letter).map(|it| it.0).find(|at| {
                    let is_upper = |c: char| c.is_ascii_uppercase() || c == '_';
                    !form[..*at].ends_with(is_upper) && !form[at + 1..].starts_with(is_upper)
                })
            };
            let (first, second) = at('T').zip(at('A')).expect("both letters");
            let answer = [&form[..first], thoughts, &form[first + 1..second], text, &form[second + 1..]].concat();
            let Parts { thoughts: found, text: said, is_unfinished } = Parts::of(&answer);
            assert_eq!((found.trim(), said.trim(), is_unfinished), (thoughts, text, false), "{form}");
        }
    }

    #[test]
    fn a_prompt_may_end_with_the_beginning_of_thoughts() {
        for end in ["<think>\n", "<seed:think>", "[THINK]", "◁think▷", "<|channel|>analysis<|message|>"] {
            let opening =
                crate::answer::opening_of_thoughts(&format!("Write f.<｜Assistant｜>{end}")).map(str::to_owned);
            assert_eq!(Parts::of(&format!("{}\ndef f(): pass", opening.expect(end))).text.trim(), "", "{end}");
        }
        for prompt in ["<think>\n\n</think>\n\n", "Use <think> tags.<|im_start|>assistant\n", "[/THINK]", ""] {
            assert_eq!(crate::answer::opening_of_thoughts(prompt), None, "{prompt}");
        }
    }

    #[test]
    fn plain_words_are_no_marks_and_open_thoughts_are_no_text() {
        for answer in ["analysis = 1", "finally, 4", "Here is my response: 4", "a<sep and b>c", "<answer>4</answer>"] {
            assert_eq!(Parts::of(answer), Parts { text: answer.into(), ..Parts::default() });
        }
        for answer in ["<think>It is 4", "analysisIt is 4", "<|channel|>analysis<|message|>It is 4"] {
            assert_eq!(
                Parts::of(answer),
                Parts { thoughts: "It is 4".into(), text: String::new(), is_unfinished: true }
            );
        }
        assert_eq!(Parts::of("4<SPECIAL_12><|im_end|><|im_start|>user\nAnd 5?").text, "4");
        assert!(Parts::of("<|im_start|>system\nHi<|im_start|>user\nf?<|im_start|>assistant\n4").text.ends_with('4'));
        assert_eq!(Parts::of("analysisA ' is odd.assistantfinal'a'").text, "'a'");
    }
}
