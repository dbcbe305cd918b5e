//! Recognises the marks with which chat templates delimit the turns of a conversation and the model's thoughts.

use super::lexing::starts_with_any;
use Mark::{Close, Control, Open};
use MarkScope::{Anywhere, AtStart, InThoughts};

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

/// Where a mark counts. Some marks are plain words, which mean nothing special elsewhere in an answer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MarkScope {
    Anywhere,
    AtStart,
    InThoughts,
}

/// Describes the position at which a mark is looked for. The default is a position in the middle of what the model
/// says.
#[derive(Clone, Copy, Default)]
pub(super) struct MarkContext {
    /// Whether the answer has no text before the position.
    pub is_at_start: bool,
    pub is_in_thoughts: bool,
}

impl MarkContext {
    fn is_in(self, scope: MarkScope) -> bool {
        match scope {
            Anywhere => true,
            AtStart => self.is_at_start,
            InThoughts => self.is_in_thoughts,
        }
    }
}

/// The names of tags for thoughts, as in `<thinking>…</thinking>`. See also [`is_thought_tag`].
const THOUGHT_TAGS: [&str; 5] = ["thinking", "thought", "reasoning", "scratchpad", "analysis"];

/// The known marks. The first match counts, so a mark stands before any shorter one with which it begins.
/// [`may_begin_mark`] must accept each mark whose scope is not `AtStart`.
const MARKS: &[(&str, Mark, MarkScope)] = &[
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

/// These tokens begin the user's next turn or another document. What a model writes after them is not its answer.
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

/// A control token has at most this many characters.
const MAX_TOKEN_CHARS: usize = 60;

/// Tells quickly whether a mark or a tag such as `<answer>` may begin with these bytes. The marks that count only at
/// the start of an answer are not covered.
#[inline]
pub(super) fn may_begin_mark(rest: &[u8]) -> bool {
    match rest {
        [b'<' | b'[', next, ..] => next.is_ascii_alphabetic() || b"/_:|".contains(next) || !next.is_ascii(),
        [b'a', ..] => rest.starts_with(b"assistant"),
        [b'H', ..] => rest.starts_with(b"Here"),
        _ => rest.starts_with("◁".as_bytes()),
    }
}

/// Returns the meaning and the length of the mark at the start of `rest`.
pub(super) fn mark_at(rest: &str, context: MarkContext) -> Option<(Mark, usize)> {
    if !context.is_at_start && !may_begin_mark(rest.as_bytes()) {
        return None;
    }

    let first_byte = rest.as_bytes().first();
    for (text, mark, scope) in MARKS {
        // Comparing the first byte alone is much faster, and rules out most marks.
        if text.as_bytes().first() == first_byte && rest.starts_with(text) && context.is_in(*scope) {
            return Some((*mark, text.len()));
        }
    }

    if context.is_at_start
        && let Some(channel) = decoded_channel(rest)
    {
        return Some(channel);
    }
    Some((Control, special_token_length(rest)?))
}

/// Recognises the start of an answer of gpt-oss that was decoded without special tokens. Such an answer begins with the
/// name of a channel, and the text follows without a space, as in `finalThe result is 4`.
fn decoded_channel(text: &str) -> Option<(Mark, usize)> {
    let channels = [("analysis", Open), ("final", Control)];
    let (name, mark) = channels.into_iter().find(|(name, _)| text.starts_with(name))?;
    let rest = &text[name.len()..];

    let is_glued_to_text =
        rest.starts_with(|c: char| c.is_uppercase() || c.is_ascii_digit() || c == '`') || rest.starts_with("def ");
    let is_channel = is_glued_to_text || (mark == Open && rest.contains("assistantfinal"));
    is_channel.then_some((mark, name.len()))
}

/// Returns the length of a token such as `<|im_end|>` at the start of `text`. The token need not be in [`MARKS`].
fn special_token_length(text: &str) -> Option<usize> {
    if !starts_with_any(text, &["<|", "<｜", "<SPECIAL_", "<unused"]) {
        return None;
    }

    let mut line = text.char_indices().take(MAX_TOKEN_CHARS).take_while(|(_, c)| *c != '\n');
    let (closing_bracket, _) = line.find(|(_, c)| *c == '>')?;
    Some(closing_bracket + 1)
}

/// Whether a tag with this lowercase name encloses thoughts. Besides the [`THOUGHT_TAGS`], these are all tags that have
/// `think` as a part of their name, such as `<think>`, `<seed:think>` and `<ifm|think_fast>`.
pub(super) fn is_thought_tag(name: &str) -> bool {
    THOUGHT_TAGS.contains(&name) || name.split([':', '_', '|']).any(|section| section == "think")
}

/// Whether `text` contains a mark that ends thoughts.
pub(super) fn has_closing_mark(text: &str) -> bool {
    MARKS.iter().any(|(mark, meaning, _)| *meaning == Close && text.contains(mark))
}

/// Whether `rest`, a remainder of `answer`, begins the user's next turn, which ends the answer. In the transcript of a
/// whole conversation it ends nothing, because the model's answer comes after the user's turn there.
pub(super) fn is_end(answer: &str, rest: &str) -> bool {
    rest.starts_with('<') && starts_with_any(rest, &NEXT_TURNS) && !is_transcript(answer)
}

/// Whether the text begins with a turn of the system or the user.
fn is_transcript(text: &str) -> bool {
    let start = text.chars().take(MAX_TOKEN_CHARS).collect::<String>().to_lowercase();
    let names_role = |role: &str| start.contains(&format!(">{role}")) || start.contains(&format!("|{role}"));
    start.starts_with('<') && (names_role("system") || names_role("user"))
}

/// Some chat templates end the prompt with a mark that opens the model's thoughts. Returns that mark, if the prompt has
/// one.
pub fn opening_of_thoughts(prompt: &str) -> Option<&str> {
    let prompt = prompt.trim_end().trim_end_matches("<|message|>");
    short_suffixes(prompt).find(|suffix| match mark_at(suffix, MarkContext::default()) {
        Some((mark, length)) => mark == Open && length == suffix.len(),
        None => is_opening_thought_tag(suffix),
    })
}

/// Whether the whole text is a tag such as `<think>` or `[THINK]`.
fn is_opening_thought_tag(text: &str) -> bool {
    let name = text.strip_prefix(['<', '[']).and_then(|rest| rest.strip_suffix(['>', ']'])).unwrap_or_default();
    !name.contains(['/', '<', '>', ' ']) && is_thought_tag(&name.to_lowercase())
}

/// Removes the control tokens at the end of an answer. This happens before the answer is split, because a comment on
/// its last line would otherwise include them.
pub(super) fn without_last_tokens(mut text: &str) -> &str {
    let is_control_token = |suffix: &&str| mark_at(suffix, MarkContext::default()) == Some((Control, suffix.len()));
    loop {
        let trimmed = text.trim_end();
        let Some(longest_token) = short_suffixes(trimmed).filter(is_control_token).last() else { return text };
        text = &trimmed[..trimmed.len() - longest_token.len()];
    }
}

/// Returns the suffixes of `text` that are short enough to be a token, the shortest first.
fn short_suffixes(text: &str) -> impl Iterator<Item = &str> {
    text.char_indices().rev().take(MAX_TOKEN_CHARS).map(|(start, _)| &text[start..])
}

#[cfg(test)]
mod tests {
    use super::{AtStart, InThoughts, MARKS, MarkContext, mark_at};

    #[test]
    fn every_mark_is_found_in_its_place() {
        for (text, mark, scope) in MARKS {
            let context = MarkContext { is_at_start: *scope == AtStart, is_in_thoughts: *scope == InThoughts };
            assert_eq!(mark_at(text, context), Some((*mark, text.len())), "{text}");
        }
    }
}
