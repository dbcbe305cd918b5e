//! Prepares a program for a reader: what a prompt shows of it, and how its answer is written.
//!
//! No function here fails. A source that does not parse comes back unchanged, or gives an empty result. `name` means
//! the last top-level function of that name.

mod annotations;
mod constants;
mod environment;
mod given;
mod imports;
mod layout;
mod readable;
pub mod syntax;
#[cfg(test)]
mod tests;
mod triviality;

pub use constants::{Constant, constants};
pub use environment::{interpreter_detail, scrambling_module};
pub use given::{Given, given};
pub use readable::{readable_imports, with_imports};
pub use triviality::{triviality, unused_parameters};

use syntax::{Names, rewritten};

/// The program as people write it: the imports that it uses at the top, no annotations with undefined names, and the
/// blank lines of PEP 8.
pub fn tidy(program: &str) -> String {
    let program = rewritten(program, annotations::without_undefined);
    let program = rewritten(&program, imports::without_private_aliases);
    arranged(&program, &Names::new())
}

/// Orders imports and blank lines. The imports of `kept` stay even if nothing uses them.
fn arranged(program: &str, kept: &Names) -> String {
    rewritten(&rewritten(program, |module| imports::at_the_top(module, kept)), layout::with_usual_blank_lines)
}
