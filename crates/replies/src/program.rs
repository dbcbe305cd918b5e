//! Turns an answer into a program that can run. It consists of the final definition of the function, and what that
//! needs.

use markup::{
    blocks::{Block, BlockKind, blocks},
    lexing::{contains_any, inline_code},
};
use python::literals::strings::quote;

use super::{
    selection::PieceSelector,
    statements::{Piece, pieces},
};

/// Bounds the work for an answer whose blocks must be parsed again from each of their lines.
const MAX_PARSED_BYTES: usize = 16 << 20;
/// The flag of Python's `compile` for `from __future__ import annotations`.
const LAZY_ANNOTATIONS: u32 = 0x100_0000;

/// The code of an answer that runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Program {
    /// The statements as the model wrote them.
    pub statements: String,
    /// The code to run. Its annotations are not evaluated. Statements that the function might not need are wrapped in
    /// `try`, so that their errors are ignored.
    pub source: String,
}

impl Program {
    /// Finds the final definition of the function `name` in an answer. `given` is the code of the prompt, which runs
    /// before the program. `inputs` is the code that builds the arguments, which runs after it.
    pub fn defining(name: &str, answer: &str, given: &str, inputs: &str) -> Option<Self> {
        let mut budget_bytes = MAX_PARSED_BYTES;
        let answer = ParsedAnswer::within_budget(answer, &mut budget_bytes)?;
        let given = pieces(given, &mut budget_bytes)?;
        let inputs = pieces(inputs, &mut budget_bytes)?;

        let selector = PieceSelector::new(name, &answer.blocks, &answer.pieces, &given)?;
        let required = selector.required();
        let names_read_outside = given.iter().chain(&inputs).flat_map(|piece| &piece.reads);

        let mut program = Self::default();
        for index in selector.all_that_may_be_needed(&required, names_read_outside) {
            let piece = &answer.pieces[index];
            program.statements += &format!("{}\n", piece.source);
            program.source += &if required.contains(&index) { as_required(piece) } else { as_optional(piece) };
        }
        Some(program)
    }
}

/// Writes a piece so that the program fails if the piece does.
fn as_required(piece: &Piece) -> String {
    if piece.has_annotation { with_lazy_annotations(piece) } else { format!("{}\n", piece.source) }
}

/// Writes a piece so that the program goes on if the piece fails.
fn as_optional(piece: &Piece) -> String {
    format!("try: {}except (Exception, SystemExit): pass\n", with_lazy_annotations(piece))
}

/// Writes one line that runs the piece without evaluating its annotations.
fn with_lazy_annotations(piece: &Piece) -> String {
    format!("exec(__import__('builtins').compile({}, '<program>', 'exec', {LAZY_ANNOTATIONS}))\n", quote(&piece.source))
}

/// The blocks of an answer, and the statements in them.
pub(super) struct ParsedAnswer {
    /// The first block is artificial: it holds the [`quoted_code`] of the answer. The answer's own blocks follow.
    pub blocks: Vec<Block>,
    pub pieces: Vec<Piece>,
}

impl ParsedAnswer {
    /// Returns `None` if parsing the answer would take too long.
    pub fn of(answer: &str) -> Option<Self> {
        let mut budget_bytes = MAX_PARSED_BYTES;
        Self::within_budget(answer, &mut budget_bytes)
    }

    fn within_budget(answer: &str, budget_bytes: &mut usize) -> Option<Self> {
        let mut blocks = blocks(answer);
        let quoted = blocks.iter().flat_map(quoted_code).collect::<Vec<_>>().join("\n");
        blocks.insert(0, Block { text: quoted, kind: BlockKind::OtherLanguage, ..Block::default() });

        let mut all_pieces = Vec::new();
        for (index, block) in blocks.iter().enumerate() {
            let block_pieces = pieces(&block.text, budget_bytes)?;
            all_pieces.extend(block_pieces.into_iter().map(|piece| Piece { block: index, ..piece }));
        }
        Some(Self { blocks, pieces: all_pieces })
    }

    /// Returns the final definition of `name` and the statements that it needs, in an order in which they can run.
    pub fn needed_by(&self, name: &str) -> Option<Vec<&Piece>> {
        let selector = PieceSelector::new(name, &self.blocks, &self.pieces, &[])?;
        Some(selector.definition_with_needs().into_iter().map(|index| &self.pieces[index]).collect())
    }
}

/// Returns the code inside the sentences of a block, and the code after the prompts of an interactive session.
fn quoted_code(block: &Block) -> Vec<&str> {
    let text = &block.text;
    let mut code = Vec::new();

    if block.kind == BlockKind::Prose {
        code.extend(inline_code(text).filter(|inline| contains_any(inline, &["def ", "import ", "lambda"])));
        if let Some(colon) = text.find(": def ") {
            code.push(&text[colon + ": ".len()..]);
        }
    }

    code.extend(text.lines().filter_map(|line| line.strip_prefix(">>> ").or_else(|| line.strip_prefix("... "))));
    code
}
