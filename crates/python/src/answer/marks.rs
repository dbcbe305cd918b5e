//! The marks with which chat templates set off a model's thoughts and its turns.

/// What a mark means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    /// Thoughts begin.
    Open,
    /// Thoughts end. The prompt may have begun them.
    Close,
    /// A control token that means nothing to a reader.
    Control,
}

/// Where a mark counts. Some are plain words, which an answer may have too.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Anywhere,
    AtStart,
    InThoughts,
}

use Mark::{Close, Control, Open};
use Place::{Anywhere, AtStart, InThoughts};

/// Tags for thoughts, as in `<think>…</think>` or `[THINK]…[/THINK]`. So is any tag that has `think` as a part of its name,
/// such as `<seed:think>`, `<mm:think>` and `<ifm|think_fast>`.
const THOUGHT_TAGS: [&str; 5] = ["thinking", "thought", "reasoning", "scratchpad", "analysis"];

/// Of two marks that begin alike, the longer one stands first. Any other `<|…|>` is a control token too.
const MARKS: &[(&str, Mark, Place)] = &[
    // gpt-oss, llm-jp
    ("<|start|>assistant to=self", Open, Anywhere),
    ("<|start|>assistant to=user", Close, Anywhere),
    ("<|start|>assistant", Control, Anywhere),
    ("<|channel|>analysis", Open, Anywhere),
    ("<|channel|>commentary", Open, Anywhere),
    ("<|channel|>final", Close, Anywhere),
    ("<|constrain|>json", Control, Anywhere),
    ("to=self<|message|>", Open, AtStart),
    ("to=user<|message|>", Control, AtStart),
    // The same, decoded without special tokens. See also `decoded_channel`.
    ("assistantanalysis", Open, Anywhere),
    ("assistantcommentary", Open, Anywhere),
    ("assistantfinal", Close, Anywhere),
    ("assistant to=user", Close, Anywhere),
    // Gemma
    ("<|channel>thought", Open, Anywhere),
    ("<channel|>", Close, Anywhere),
    ("<|turn>model", Control, Anywhere),
    ("<turn|>", Control, Anywhere),
    ("<start_of_turn>model", Control, Anywhere),
    ("<end_of_turn>", Control, Anywhere),
    // Kimi
    ("◁think▷", Open, Anywhere),
    ("◁/think▷", Close, Anywhere),
    ("<|open|>think<|sep|>", Open, Anywhere),
    ("<|close|>think<|sep|>", Close, Anywhere),
    ("<|open|>response<|sep|>", Control, Anywhere),
    ("<|close|>response<|sep|>", Control, Anywhere),
    ("<|close|>message<|sep|>", Control, Anywhere),
    // Command
    ("<|START_THINKING|>", Open, Anywhere),
    ("<|END_THINKING|>", Close, Anywhere),
    // Apertus
    ("<|inner_prefix|>", Open, Anywhere),
    ("<|inner_suffix|>", Close, Anywhere),
    // Inkling
    ("<|content_thinking|>", Open, Anywhere),
    ("<|content_text|>", Close, Anywhere),
    // Solar
    ("<|think|>", Open, Anywhere),
    ("<|begin|>assistant", Control, Anywhere),
    ("<|content|>", Close, Anywhere),
    // OpenThinker, Sky-T1
    ("<|begin_of_thought|>", Open, Anywhere),
    ("<|end_of_thought|>", Close, Anywhere),
    // Apriel
    ("Here are my reasoning steps:", Open, AtStart),
    ("[BEGIN FINAL RESPONSE]", Close, Anywhere),
    ("[END FINAL RESPONSE]", Control, Anywhere),
    // Granite, ERNIE
    ("Here is my thought process:", Open, AtStart),
    ("Here's my thought process:", Open, AtStart),
    ("Here is my response:", Close, InThoughts),
    ("Here's my response:", Close, InThoughts),
    ("<response>", Control, Anywhere),
    ("</response>", Control, Anywhere),
    // The starts and ends of turns: Qwen, Llama, MiniMax, Seed, EXAONE, Laguna, Reka, Mistral and others.
    ("<|im_start|>assistant", Control, Anywhere),
    ("<|start_header_id|>assistant", Control, Anywhere),
    ("[e~[", Control, Anywhere),
    ("<end_of_sentence>", Control, Anywhere),
    ("<seed:cot_budget_reflect>", Control, Anywhere),
    ("</seed:cot_budget_reflect>", Control, Anywhere),
    ("<seed:eos>", Control, Anywhere),
    ("[|endofturn|]", Control, Anywhere),
    ("</assistant>", Control, Anywhere),
    ("<sep>", Control, Anywhere),
    ("<bos>", Control, Anywhere),
    ("<eos>", Control, Anywhere),
    ("<pad>", Control, Anywhere),
    ("[PAD]", Control, AtStart),
    ("<s>", Control, AtStart),
    ("</s>", Control, Anywhere),
];
/// What a model writes after one of these belongs to another turn or another document.
const NEXT_TURNS: [&str; 8] = [
    "<|endoftext|>",
    "<|im_start|>user",
    "<|user|>",
    "<|start|>user",
    "<|start_header_id|>user",
    "<｜User｜>",
    "<|turn>user",
    "<start_of_turn>user",
];
/// Longest control token.
const MAX_CHARS: usize = 60;

/// Whether the answer ends before `rest`. A whole transcript begins with a role, and has its answer at the end.
pub(super) fn is_end(answer: &str, rest: &str) -> bool {
    let is_transcript = || {
        let start: String = answer.chars().take(MAX_CHARS).collect::<String>().to_lowercase();
        start.starts_with('<')
            && ["system", "user"]
                .iter()
                .any(|role| start.contains(&format!(">{role}")) || start.contains(&format!("|{role}")))
    };
    rest.starts_with('<') && NEXT_TURNS.iter().any(|it| rest.starts_with(it)) && !is_transcript()
}

/// The mark at the end of a prompt with which its chat template has begun the model's thoughts.
pub fn opening_of_thoughts(prompt: &str) -> Option<&str> {
    let prompt = prompt.trim_end().trim_end_matches("<|message|>");
    let mut ends = prompt.char_indices().rev().take(MAX_CHARS).map(|(at, _)| &prompt[at..]);
    let is_opening_tag = |end: &str| {
        let name = end.strip_prefix(['<', '[']).and_then(|it| it.strip_suffix(['>', ']'])).unwrap_or_default();
        !name.contains(['/', '<', '>', ' ']) && is_thought_tag(&name.to_lowercase())
    };
    ends.find(|end| mark_at(end, false, false).map_or(is_opening_tag(end), |mark| mark == (Open, end.len())))
}

pub(super) fn is_thought_tag(name: &str) -> bool {
    THOUGHT_TAGS.contains(&name) || name.split([':', '_', '|']).any(|part| part == "think")
}

/// Tells quickly whether a mark or a tag such as `<answer>` may begin with these bytes. The marks that count only at the
/// start of an answer are not covered.
#[inline]
pub(super) fn may_begin_mark(rest: &[u8]) -> bool {
    match rest {
        [b'<' | b'[', next, ..] => next.is_ascii_alphabetic() || b"/_:|".contains(next) || !next.is_ascii(),
        [b'a', ..] => rest.starts_with(b"assistant"),
        [b'H', ..] => rest.starts_with(b"Here"),
        _ => rest.starts_with("◁".as_bytes()),
    }
}

/// The mark at the start of `rest`, and its length. `is_at_start` says that the answer has no text before it.
pub(super) fn mark_at(rest: &str, is_at_start: bool, is_in_thoughts: bool) -> Option<(Mark, usize)> {
    if !is_at_start && !may_begin_mark(rest.as_bytes()) {
        return None;
    }

    let counts = |place| place == Anywhere || place == AtStart && is_at_start || place == InThoughts && is_in_thoughts;
    // Comparing the first byte alone is much faster, and rules out most marks.
    let first_byte = rest.as_bytes().first();
    let mut candidates = MARKS.iter().filter(|(text, ..)| text.as_bytes().first() == first_byte);
    let known = candidates.find(|(text, _, place)| rest.starts_with(text) && counts(*place));
    let known = known.map(|(text, mark, _)| (*mark, text.len()));
    known.or_else(|| decoded_channel(rest).filter(|_| is_at_start)).or_else(|| Some((Control, token_length(rest)?)))
}

/// Without special tokens, gpt-oss begins with the name of a channel, and no space follows it.
fn decoded_channel(text: &str) -> Option<(Mark, usize)> {
    let (name, mark) = [("analysis", Open), ("final", Control)].into_iter().find(|it| text.starts_with(it.0))?;
    let rest = &text[name.len()..];
    let is_glued =
        rest.starts_with(|c: char| c.is_uppercase() || c.is_ascii_digit() || c == '`') || rest.starts_with("def ");
    (is_glued || mark == Open && rest.contains("assistantfinal")).then_some((mark, name.len()))
}

/// The length of a token such as `<|im_end|>`.
fn token_length(text: &str) -> Option<usize> {
    ["<|", "<｜", "<SPECIAL_", "<unused"].iter().any(|it| text.starts_with(it)).then_some(())?;
    let mut line = text.char_indices().take(MAX_CHARS).take_while(|it| it.1 != '\n');
    line.find(|it| it.1 == '>').map(|(end, _)| end + 1)
}

/// Whether a mark in this text ends thoughts. A stray quote or `#` in thoughts must not hide it.
pub(super) fn has_closing_mark(text: &str) -> bool {
    MARKS.iter().any(|(mark, meaning, _)| *meaning == Close && text.contains(mark))
}

/// The answer without the control tokens at its end, where even a comment may run into them.
pub(super) fn without_last_tokens(mut text: &str) -> &str {
    loop {
        let trimmed = text.trim_end();
        let is_last = |at: &usize| mark_at(&trimmed[*at..], false, false) == Some((Control, trimmed.len() - at));
        match trimmed.char_indices().rev().take(MAX_CHARS).map(|it| it.0).filter(is_last).last() {
            Some(start) => text = &trimmed[..start],
            None => return text,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{AtStart, InThoughts, MARKS, mark_at};

    #[test]
    fn every_mark_is_found_in_its_place() {
        for (text, mark, place) in MARKS {
            assert_eq!(mark_at(text, *place == AtStart, *place == InThoughts), Some((*mark, text.len())), "{text}");
        }
    }
}
