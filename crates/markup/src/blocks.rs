//! Splits an answer into blocks at code fences, tags and marks, and separates the model's thoughts from the rest of its
//! answer. A fence, tag or mark means nothing inside a string or a comment.

use super::{
    lexing::{comment_length, inline_code_length, starts_with_any, string_length},
    marks::{
        Mark, MarkContext, has_closing_mark, is_end, is_thought_tag, mark_at, may_begin_mark, without_last_tokens,
    },
    turns::{after_tool, may_begin_tool_text},
};
use crate::{fences::PYTHON_LANGUAGES, normalize};

const ANSWER_TAGS: [&str; 4] = ["answer", "final_answer", "final", "solution"];
const CODE_TAGS: [&str; 3] = ["code", "python", "pre"];
const MAX_TAG_CHARS: usize = 60;
/// After this much white space, a position no longer counts as the start of the answer.
const MAX_LEADING_SPACE_BYTES: usize = 60;
const NO_BREAK_SPACE: &str = "\u{a0}";

/// What the fence or tag around a block says of it.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum BlockKind {
    /// The block has no fence, and no tag for code.
    #[default]
    Prose,
    /// The block is fenced or tagged as Python, or its fence names no language.
    Code,
    /// Its fence names another language.
    OtherLanguage,
}

/// The text between two fences, tags or marks.
#[derive(Clone, Default)]
pub struct Block {
    /// The text, without the fences or tags around it.
    pub text: String,
    /// Whether it is prose or code.
    pub kind: BlockKind,
    /// Whether the block is inside a tag such as `<answer>`.
    pub is_tagged: bool,
    /// The number of the model's turn, from 0. The call or the output of a tool ends a turn.
    pub turn: usize,
}

/// An answer without control tokens, split into the model's thoughts and what it says.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SplitAnswer {
    /// What the model has thought, without the marks around it.
    pub thoughts: String,
    /// The rest of the answer, which is meant for the user.
    pub text: String,
    /// Whether the answer ends in the middle of thoughts.
    pub is_unfinished: bool,
}

impl SplitAnswer {
    /// Splits an answer.
    pub fn of(answer: &str) -> Self {
        let Splitter { answer_so_far, is_in_thoughts, .. } = split(answer);
        Self { is_unfinished: is_in_thoughts, ..answer_so_far }
    }
}

/// Returns the blocks of an answer, without those of its thoughts.
pub fn blocks(answer: &str) -> Vec<Block> {
    split(answer).blocks
}

/// Splits each turn of the answer, and joins the results.
fn split(answer: &str) -> Splitter {
    let text = normalize(without_last_tokens(answer));
    let (mut whole, mut later_turns) = split_turn(&text);

    let mut turn = 0;
    while let Some(rest) = later_turns {
        turn += 1;
        let (next, after_next) = split_turn(rest);
        whole.blocks.extend(next.blocks.into_iter().map(|block| Block { turn, ..block }));
        whole.answer_so_far.thoughts += &next.answer_so_far.thoughts;
        whole.answer_so_far.text += &next.answer_so_far.text;
        whole.is_in_thoughts = next.is_in_thoughts;
        later_turns = after_next;
    }
    whole
}

/// Splits the first turn of `text`. Also returns the text of the later turns, if there are any.
fn split_turn(text: &str) -> (Splitter, Option<&str>) {
    let mut splitter = Splitter::default();
    let mut cursor = LineCursor { text, offset: 0, line_start: 0, is_line_blank: true };
    let mut later_turns = None;

    while !cursor.rest().is_empty() {
        let rest = cursor.rest();

        // For speed, copy a whole stretch of plain text at once. This is not done at the start of the answer, where
        // ordinary words can be a mark.
        let plain = if splitter.is_at_start() { "" } else { plain_prefix(rest) };
        if !plain.is_empty() {
            splitter.add_text(plain);
            cursor.skip_text(plain);
            continue;
        }

        later_turns = after_tool(rest, splitter.is_in_thoughts);
        if later_turns.is_some() || (is_end(text, rest) && splitter.has_text()) {
            break;
        }
        splitter.read_next(&mut cursor);
    }

    splitter.start_block(BlockKind::Prose);
    (splitter, later_turns)
}

/// Returns the start of `text`, up to the first character that may mean something to the splitter.
fn plain_prefix(text: &str) -> &str {
    let bytes = text.as_bytes();
    let may_mean_something = |offset: &usize| {
        let rest = &bytes[*offset..];
        matches!(rest[0], b'\n' | b'`' | b'~' | b'\'' | b'"' | b'#' | b'\\')
            || rest.starts_with(NO_BREAK_SPACE.as_bytes())
            || may_begin_mark(rest)
            || may_begin_tool_text(rest)
    };
    let length = (0..bytes.len()).find(may_mean_something).unwrap_or(bytes.len());
    &text[..length]
}

/// A position in a text. What follows a fence or a tag counts as a new line.
struct LineCursor<'a> {
    text: &'a str,
    offset: usize,
    line_start: usize,
    /// Whether the line has only white space before the position.
    is_line_blank: bool,
}

impl<'a> LineCursor<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.offset..]
    }

    fn line_so_far(&self) -> &'a str {
        &self.text[self.line_start..self.offset]
    }

    /// Moves past `text`. A new line begins only if `text` is exactly one line break. A line break in a longer `text`
    /// is inside a string literal, and does not count.
    fn skip_text(&mut self, text: &str) {
        if text == "\n" {
            self.skip_to_new_line(text.len());
        } else {
            self.offset += text.len();
            self.is_line_blank = self.is_line_blank && text.chars().all(char::is_whitespace);
        }
    }

    fn skip_to_new_line(&mut self, length: usize) {
        self.offset += length;
        self.line_start = self.offset;
        self.is_line_blank = true;
    }
}

/// Collects the blocks and the [`SplitAnswer`] of one turn.
#[derive(Default)]
struct Splitter {
    answer_so_far: SplitAnswer,
    /// The finished blocks.
    blocks: Vec<Block>,
    current: Block,
    is_in_thoughts: bool,
    /// Whether a tag or mark has opened or closed thoughts before.
    has_seen_thoughts: bool,
    /// Whether the open fence is in a quotation, whose lines start with `>`.
    is_quoted: bool,
}

impl Splitter {
    /// Whether the model has neither thought nor said anything yet.
    fn is_at_start(&self) -> bool {
        let said = &self.answer_so_far.text;
        !self.has_seen_thoughts && said.len() < MAX_LEADING_SPACE_BYTES && said.trim().is_empty()
    }

    fn has_text(&self) -> bool {
        !self.blocks.is_empty() || !self.current.text.is_empty()
    }

    /// Reads one fence, tag, string, comment or other character, and moves the cursor past it.
    fn read_next(&mut self, cursor: &mut LineCursor) {
        let line = cursor.line_so_far();
        let rest = cursor.rest();
        let is_code = self.current.kind == BlockKind::Code || starts_with_any(line, &["  ", "\t", "def "]);

        if let Some(length) = self.read_fence(line, rest) {
            self.add_to_answer(&rest[..length]);
            cursor.skip_to_new_line(length);
        } else if let Some(length) = self.read_tag(rest, cursor.is_line_blank, is_code) {
            cursor.skip_to_new_line(length);
        } else {
            let text = &rest[..self.unbroken_length(line, rest, is_code)];
            self.add_text(if text == NO_BREAK_SPACE { " " } else { text });
            cursor.skip_text(text);
        }
    }

    /// Returns the length of the string, comment or inline code at the start of `rest`, or else of its first character.
    fn unbroken_length(&self, line: &str, rest: &str, is_code: bool) -> usize {
        let Some(first) = rest.chars().next() else { return 0 };
        let length = match first {
            '\'' | '"' => string_length(line, rest),
            '#' if is_code => Some(comment_length(rest)),
            '`' if !is_code => inline_code_length(rest),
            '\\' if rest[1..].starts_with(['\'', '"']) => Some(2),
            _ => None,
        };
        let Some(length) = length else { return first.len_utf8() };

        // A stray quote or `#` in thoughts must not hide the mark that ends them.
        let hides_end_of_thoughts = self.is_in_thoughts && has_closing_mark(&rest[..length]);
        if hides_end_of_thoughts { first.len_utf8() } else { length }
    }

    fn add_text(&mut self, text: &str) {
        self.current.text.push_str(text);
        self.add_to_answer(text);
    }

    fn add_to_answer(&mut self, text: &str) {
        let section = if self.is_in_thoughts { &mut self.answer_so_far.thoughts } else { &mut self.answer_so_far.text };
        section.push_str(text);
    }

    /// Ends the current block and starts the next. A block is dropped if it is blank or belongs to thoughts.
    fn start_block(&mut self, kind: BlockKind) {
        let next = Block { text: String::new(), kind, is_tagged: self.current.is_tagged, turn: 0 };
        let mut finished = std::mem::replace(&mut self.current, next);

        if self.is_quoted {
            let lines = finished.text.split_inclusive('\n');
            finished.text = lines.map(|line| line.trim_start().strip_prefix('>').unwrap_or(line)).collect();
            self.is_quoted = false;
        }
        if !self.is_in_thoughts && !finished.text.trim().is_empty() {
            self.blocks.push(finished);
        }
    }

    /// If `rest` begins with a fence, starts the next block and returns the length of the fence with its language.
    /// `line` is what precedes `rest` on its line.
    fn read_fence(&mut self, line: &str, rest: &str) -> Option<usize> {
        let is_fence = rest.starts_with("```") || (rest.starts_with("~~~") && line.trim_end().is_empty());
        if !is_fence {
            return None;
        }

        let after_fence = rest.trim_start_matches(['`', '~']);
        let after_spaces = after_fence.trim_start_matches(' ');
        let after_language = after_spaces.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "+-".contains(c));
        let language = after_spaces[..after_spaces.len() - after_language.len()].to_ascii_lowercase();

        let opens_python = !language.is_empty() && PYTHON_LANGUAGES.contains(&language.as_str());
        let closes_block = self.current.kind != BlockKind::Prose && !self.current.text.trim().is_empty();
        let opens_other_language = language.starts_with(char::is_alphabetic) && after_language.starts_with('\n');
        let (next_kind, next_text) = if opens_python {
            (BlockKind::Code, after_language.trim_start_matches(' '))
        } else if closes_block {
            (BlockKind::Prose, after_fence)
        } else if opens_other_language {
            (BlockKind::OtherLanguage, after_language)
        } else {
            (BlockKind::Code, after_spaces)
        };

        self.start_block(next_kind);
        self.is_quoted = next_kind != BlockKind::Prose && line.trim() == ">";
        Some(rest.len() - next_text.len())
    }

    /// If `rest` begins with a tag or a mark, starts the next block and returns the length of the tag or mark.
    fn read_tag(&mut self, rest: &str, starts_line: bool, is_code: bool) -> Option<usize> {
        let context = MarkContext { is_at_start: self.is_at_start(), is_in_thoughts: self.is_in_thoughts };
        let tag = MarkupTag::at_start_of(rest, context)?;
        let after_tag = &rest[tag.text.len()..];
        if !tag.is_markup(starts_line, is_code) || self.only_mentions(&tag, after_tag, starts_line) {
            return None;
        }

        let opens_code = tag.is_among(&CODE_TAGS) && !tag.is_closing;
        self.start_block(if opens_code { BlockKind::Code } else { BlockKind::Prose });

        if tag.is_for_thoughts() {
            self.open_or_close_thoughts(&tag);
        } else if !tag.is_mark {
            if tag.is_among(&ANSWER_TAGS) {
                self.current.is_tagged = !tag.is_closing;
            }
            self.add_to_answer(tag.text);
        }
        Some(tag.text.len())
    }

    /// Whether a sentence only speaks of a tag for thoughts, as in "I close the </think> tag".
    fn only_mentions(&self, tag: &MarkupTag, after_tag: &str, starts_line: bool) -> bool {
        let follows_word = !starts_line && self.current.text.ends_with(' ');
        let next_words: &[&str] = if tag.is_closing { &[" tag", " token", " marker"] } else { &[" "] };
        !self.is_in_thoughts && follows_word && tag.is_for_thoughts() && starts_with_any(after_tag, next_words)
    }

    fn open_or_close_thoughts(&mut self, tag: &MarkupTag) {
        // A closing tag without an opening tag means that the opening tag was in the prompt. Then all text so far was
        // thoughts.
        if tag.is_closing && !self.has_seen_thoughts {
            self.blocks.clear();
            self.answer_so_far.thoughts = std::mem::take(&mut self.answer_so_far.text);
        }

        self.is_in_thoughts = !tag.is_closing;
        self.has_seen_thoughts = true;
        self.current.is_tagged = false;
    }
}

/// Something that looks like a tag, such as `<answer>` or `[/ANSWER]`, or a mark of a chat template.
struct MarkupTag<'a> {
    /// The tag as it is written.
    text: &'a str,
    /// The name in lowercase. It is `think` for a mark that opens or closes thoughts, and empty for other marks.
    name: String,
    is_closing: bool,
    is_mark: bool,
}

impl<'a> MarkupTag<'a> {
    fn at_start_of(text: &'a str, context: MarkContext) -> Option<Self> {
        let Some((mark, length)) = mark_at(text, context) else { return Self::in_brackets(text) };
        let name = if mark == Mark::Control { "" } else { "think" };
        Some(Self { text: &text[..length], name: name.to_owned(), is_closing: mark == Mark::Close, is_mark: true })
    }

    /// Reads a name in angle or square brackets at the start of `text`.
    fn in_brackets(text: &'a str) -> Option<Self> {
        let closing_bracket = match text.chars().next()? {
            '<' => '>',
            '[' => ']',
            _ => return None,
        };
        let mut line = text.char_indices().take(MAX_TAG_CHARS).take_while(|(_, c)| *c != '\n');
        let (end, _) = line.find(|(_, c)| *c == closing_bracket)?;

        let inside = text.get(1..end)?;
        let has_attributes = inside.contains('=');
        let name = if has_attributes { inside.split(' ').next()? } else { inside };
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphabetic() || "/_:|".contains(c)) {
            return None;
        }

        Some(Self {
            text: &text[..=end],
            name: name.strip_prefix('/').unwrap_or(name).to_ascii_lowercase(),
            is_closing: name.starts_with('/'),
            is_mark: false,
        })
    }

    fn is_among(&self, names: &[&str]) -> bool {
        names.contains(&self.name.as_str())
    }

    fn is_for_thoughts(&self) -> bool {
        is_thought_tag(&self.name)
    }

    /// Whether this is meant as a tag. Python can look the same, as in `a<code>b` and `table[ANSWER]`.
    fn is_markup(&self, starts_line: bool, is_code: bool) -> bool {
        if self.is_mark {
            return true;
        }

        let is_known = self.is_for_thoughts() || self.is_among(&ANSWER_TAGS) || self.is_among(&CODE_TAGS);
        if self.text.starts_with('[') {
            let is_uppercase_in_prose = !is_code && !self.text.contains(char::is_lowercase);
            is_known && (self.is_closing || is_uppercase_in_prose)
        } else {
            self.is_closing || starts_line || (is_known && !is_code)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::SplitAnswer;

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
                form.match_indices(letter).map(|(at, _)| at).find(|at| {
                    let is_upper = |c: char| c.is_ascii_uppercase() || c == '_';
                    !form[..*at].ends_with(is_upper) && !form[at + 1..].starts_with(is_upper)
                })
            };
            let (first, second) = at('T').zip(at('A')).expect("both letters");
            let answer = [&form[..first], thoughts, &form[first + 1..second], text, &form[second + 1..]].concat();
            let SplitAnswer { thoughts: found, text: said, is_unfinished } = SplitAnswer::of(&answer);
            assert_eq!((found.trim(), said.trim(), is_unfinished), (thoughts, text, false), "{form}");
        }
    }

    #[test]
    fn a_prompt_may_end_with_the_beginning_of_thoughts() {
        for end in ["<think>\n", "<seed:think>", "[THINK]", "◁think▷", "<|channel|>analysis<|message|>"] {
            let opening = crate::opening_of_thoughts(&format!("Write f.<｜Assistant｜>{end}")).map(str::to_owned);
            assert_eq!(SplitAnswer::of(&format!("{}\ndef f(): pass", opening.expect(end))).text.trim(), "", "{end}");
        }
        for prompt in ["<think>\n\n</think>\n\n", "Use <think> tags.<|im_start|>assistant\n", "[/THINK]", ""] {
            assert_eq!(crate::opening_of_thoughts(prompt), None, "{prompt}");
        }
    }

    #[test]
    fn plain_words_are_no_marks_and_open_thoughts_are_no_text() {
        for answer in ["analysis = 1", "finally, 4", "Here is my response: 4", "a<sep and b>c", "<answer>4</answer>"] {
            assert_eq!(SplitAnswer::of(answer), SplitAnswer { text: answer.into(), ..SplitAnswer::default() });
        }
        for answer in ["<think>It is 4", "analysisIt is 4", "<|channel|>analysis<|message|>It is 4"] {
            assert_eq!(
                SplitAnswer::of(answer),
                SplitAnswer { thoughts: "It is 4".into(), text: String::new(), is_unfinished: true }
            );
        }
        assert_eq!(SplitAnswer::of("4<SPECIAL_12><|im_end|><|im_start|>user\nAnd 5?").text, "4");
        assert!(
            SplitAnswer::of("<|im_start|>system\nHi<|im_start|>user\nf?<|im_start|>assistant\n4").text.ends_with('4')
        );
        assert_eq!(SplitAnswer::of("analysisA ' is odd.assistantfinal'a'").text, "'a'");
    }
}
