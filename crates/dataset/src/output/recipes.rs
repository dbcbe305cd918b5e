//! The Python snippets in dataset cards that show how to train on the samples. They are taken from `docs/training.md`,
//! because the test `tests/package/python` runs the snippets of that page.

const MANUAL: &str = include_str!("../../../../docs/training.md");

/// Returns the code block that follows the comment `<!-- card: NAME -->` in the manual. The folders that the manual names
/// are replaced by `PATH`, which a card uses for its own folder.
pub fn recipe(name: &str) -> String {
    let (_, rest) = MANUAL.split_once(&format!("<!-- card: {name} -->\n")).unwrap_or_default();
    let (block, _) = rest.split_once("\n```\n").unwrap_or_default();
    block.replace("\"OUT\"", "\"PATH\"").replace("\"SOLVED\"", "\"PATH\"") + "\n```\n"
}
