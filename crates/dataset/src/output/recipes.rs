//! The snippets for trainers in dataset cards. They stand in `docs/training.md`, where `tests/package/python` runs them.

const MANUAL: &str = include_str!("../../../../docs/training.md");

/// The fenced block after the comment `<!-- card: NAME -->`, for the folder `PATH`.
pub fn recipe(name: &str) -> String {
    let (_, rest) = MANUAL.split_once(&format!("<!-- card: {name} -->\n")).unwrap_or_default();
    let (block, _) = rest.split_once("\n```\n").unwrap_or_default();
    block.replace("\"OUT\"", "\"PATH\"").replace("\"SOLVED\"", "\"PATH\"") + "\n```\n"
}
