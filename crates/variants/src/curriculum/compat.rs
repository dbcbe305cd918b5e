//! Converts the curriculum files that older releases have written.

use super::{ladder::SMALL_LEVELS, levels::Curriculum};

/// Format 1 had no small functions, and counted its levels from the first one of normal size.
pub fn upgrade(curriculum: &mut Curriculum, format: u64) {
    if format == 1 {
        curriculum.shift_levels(SMALL_LEVELS);
    }
}
