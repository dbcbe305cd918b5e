//! The levels of a curriculum, from easy to hard.

use std::ops::Range;

use crate::form::{Form, Size};

/// What the tasks of a level look like.
#[derive(Clone, Copy)]
pub struct Level {
    pub form: Form,
    /// The number of rules that are on.
    pub rules: u32,
    /// A prompt lists at most this many rules that are off.
    pub distractors: usize,
}

const fn level(form: Form, rules: u32, distractors: usize) -> Level {
    Level { form, rules, distractors }
}

/// A number of distractors that lists all rules, because no function has more switches.
const ALL: usize = 16;
/// The number of levels with small functions. They come first.
pub const SMALL_LEVELS: usize = 6;
pub const LEVELS: [Level; 15] = [
    level(Form::Small, 1, 0),
    level(Form::Small, 1, ALL),
    level(Form::Unlisted, 1, ALL),
    level(Form::Small, 2, ALL),
    level(Form::Unlisted, 2, ALL),
    level(Form::Small, 3, ALL),
    level(Form::Normal, 0, 0),
    level(Form::Normal, 1, 0),
    level(Form::Normal, 1, 2),
    level(Form::Normal, 2, 1),
    level(Form::Normal, 2, ALL),
    level(Form::Normal, 3, ALL),
    level(Form::Normal, 4, ALL),
    level(Form::Normal, 5, ALL),
    level(Form::Normal, 6, ALL),
];

/// The indices of the levels whose tasks have this size.
pub fn levels_of(size: Size) -> Range<usize> {
    if size == Size::Small { 0..SMALL_LEVELS } else { SMALL_LEVELS..LEVELS.len() }
}
