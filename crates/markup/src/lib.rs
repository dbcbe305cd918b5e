//! Splits text at its markup: Markdown's fences, tags, and the marks of chat templates. It does not parse Python.
//!
//! - A mark is a special token or phrase of a chat template, such as `<|im_end|>`.
//! - A model's thoughts are its reasoning before the answer. [`SplitAnswer`] sets them apart from what it says.
//! - A turn is what a model says until it calls a tool, or reads a tool's output.
//! - A block is the text between two fences, tags or marks.
//!
//! [`fences`] reads well-formed Markdown line by line. [`blocks`] reads an answer that is scored, where a fence may
//! stand anywhere and may be missing, so that a right answer wins in any form.

pub mod blocks;
mod control_tokens;
pub mod fences;
pub mod lexing;
mod marks;
mod turns;

use std::borrow::Cow;

pub use blocks::SplitAnswer;
pub use control_tokens::control_token_in;
pub use marks::opening_of_thoughts;
pub use turns::BETWEEN_TURNS;

/// Returns what a model has said, without its thoughts and its control tokens.
pub fn without_reasoning(answer: &str) -> String {
    SplitAnswer::of(answer).text
}

/// Removes a byte order mark and converts all newlines to `\n`, even in string literals, as CPython does.
pub fn normalize(text: &str) -> Cow<'_, str> {
    let text = basics::text::without_mark(text);
    if text.contains('\r') { Cow::Owned(text.replace("\r\n", "\n").replace('\r', "\n")) } else { Cow::Borrowed(text) }
}
