//! Random choices from lists that may be empty.

use basics::random::Random;

/// Chooses an item, or returns `None` if there is none. It draws one random number even then. Skipping that draw would
/// shift all later ones, and so change the inputs of every dataset.
pub fn pick_if_any<'a, T>(items: &'a [T], random: &mut Random) -> Option<&'a T> {
    items.get(random.below(items.len()))
}
